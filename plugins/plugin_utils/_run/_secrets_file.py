# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file on the controller with the cluster's secrets that the operator did not give (`p2p_secrets_file`)."""

from __future__ import annotations

import os
import typing as t

from ansible import constants
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import is_encrypted, match_encrypt_secret

from ...module_utils._node import files
from .._base import _regular_file
from .._base._results import ObserveResult
from .._base._settings import Settings
from .._node_files import _cluster_secrets
from .._report._run_shapes import Judgement, Setup
from . import _inputs


class SecretsFile:
    def __init__(self, settings: Settings, hosts_file: str, loader: DataLoader) -> None:
        """`loader`: Ansible's, which knows the vault passwords of the run."""
        folder, name = os.path.split(os.path.abspath(hosts_file))
        beside = os.path.join(folder, ".secrets", f"{os.path.splitext(name)[0]}.yml")
        self.path = os.path.abspath(os.path.expanduser(settings["p2p_secrets_file"] or beside))
        self._vault = loader._vault

    def read(self) -> _cluster_secrets.Secrets | None:
        """The content of the file. None if there is no file. Raises RunError."""
        try:
            content = _regular_file.read(self.path)
            return _cluster_secrets.read((self._vault.decrypt(content) if is_encrypted(content) else content).decode())
        except FileNotFoundError:
            return None
        except AnsibleError as exc:
            raise _inputs.RunError(f"{self.path} can't be decrypted: run with its vault password") from exc
        except (OSError, ValueError) as exc:
            # The message of a UnicodeError shows the content.
            reason = "save it as UTF-8" if isinstance(exc, UnicodeError) else str(exc)
            raise _inputs.RunError(f"{self.path}, which holds the cluster's secrets: {reason}") from None

    def write(self, secrets: _cluster_secrets.Secrets) -> None:
        """Writes the file for its owner alone, encrypted if the run has a vault password. Raises RunError."""
        content = _cluster_secrets.as_text(secrets).encode()
        folder = os.path.dirname(self.path)
        try:
            if self._vault.secrets:
                vault_id, secret = match_encrypt_secret(self._vault.secrets, constants.DEFAULT_VAULT_ENCRYPT_IDENTITY)
                content = self._vault.encrypt(content, secret, vault_id)
            if not os.path.isdir(folder):
                os.makedirs(folder, 0o700)
                # The folder may be in a repository.
                files.write(os.path.join(folder, ".gitignore"), b"*\n")
            files.write(self.path, content, 0o600)
        except (OSError, AnsibleError) as exc:
            raise _inputs.RunError(
                f"the secrets can't be written to {self.path}: {exc}; p2p_secrets_file names another place"
            ) from exc


def judge_with_secrets(
    file: SecretsFile,
    setup: Setup,
    observed: t.Mapping[str, ObserveResult],
    judge: t.Callable[[t.Mapping[str, str]], Judgement],
    first: bool,
    acts: bool,
) -> Judgement:
    """The judgement with the secrets of the file. Also writes new secrets, and the progress of a rotation.

    `judge` takes the secrets that replace those nobody gave. `first`: the run has not changed anything yet. `acts`: it
    will carry out the judgement. Raises RunError.
    """
    rotation, before = setup["settings"]["p2p_rotation"], file.read()
    secrets = before
    if rotation and first and before is None:
        raise _inputs.RunError(
            f"there are no secrets to change in {file.path}, and a rotation changes those alone. Where "
            "variables give yours, put them there (cluster_token and election_password), and take the variables out"
        )
    if secrets is None:
        if _cluster_secrets.may_generate(setup["scope"], setup["expected"], _inputs.observations(observed)):
            secrets = _cluster_secrets.generate()
    elif rotation == _cluster_secrets.BOTH and first:
        secrets = _cluster_secrets.start_rotation(secrets)
    judgement = judge(secrets.values if secrets else {})
    if secrets is None:
        return judgement
    if rotation == _cluster_secrets.NEW and first and secrets.rotation == _cluster_secrets.BOTH:
        if judgement["behind"]:
            raise _inputs.RunError(
                f"these nodes do not run with the new secrets yet: {', '.join(judgement['behind'])}. Until all "
                "do, the old ones stay accepted, and nothing is lost. Bring them back, or take them out of the "
                "hosts file, then go on from here: `ansible-playbook ringrift.p2p.rotate`"
            )
        secrets = _cluster_secrets.finish_rotation(secrets)
        judgement = judge(secrets.values)
    if secrets.rotation == _cluster_secrets.NEW and not judgement["behind"]:
        secrets = secrets._replace(rotation=None)
    if acts and secrets != before and (before or judgement["makes_secrets"]):
        file.write(secrets)
    return judgement
