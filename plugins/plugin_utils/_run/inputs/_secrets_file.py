# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write `p2p_secrets_file`, which holds the cluster's generated secrets on the controller."""

from __future__ import annotations

import copy
import os
import pathlib
import typing as t

from ansible import constants
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import is_encrypted, match_encrypt_secret

from ....module_utils._node import files
from ..._base import _regular_file
from ..._base._settings import Settings
from ..._base._task_results import ObserveResult
from ..._node_files import _cluster_secrets
from ..._report._run_types import RunPlan, RunSetup
from . import _inputs, _pause


class SecretsFile:
    """The file with the secrets that the operator has not set in variables."""

    def __init__(self, settings: Settings, hosts_file: str, loader: DataLoader) -> None:
        """Locate the file. `loader` is Ansible's loader, which has the run's vault passwords."""
        folder, name = os.path.split(os.path.abspath(hosts_file))
        default_path = os.path.join(folder, ".secrets", f"{os.path.splitext(name)[0]}.yml")
        self.path = os.path.abspath(os.path.expanduser(settings["p2p_secrets_file"] or default_path))
        self._vault = loader._vault

    def read(self) -> _cluster_secrets.Secrets | None:
        """Return the secrets in the file, or None if it does not exist. Raises RunError."""
        try:
            content = _regular_file.read(self.path)
            return _cluster_secrets.read((self._vault.decrypt(content) if is_encrypted(content) else content).decode())
        except FileNotFoundError:
            return None
        except AnsibleError as exc:
            raise _inputs.RunError(f"{self.path} can't be decrypted: run with its vault password") from exc
        except (OSError, ValueError) as exc:
            # The message of a UnicodeError would reveal the content.
            reason = "save it as UTF-8" if isinstance(exc, UnicodeError) else str(exc)
            raise _inputs.RunError(f"{self.path}, which holds the cluster's secrets: {reason}") from None

    def write(self, secrets: _cluster_secrets.Secrets) -> None:
        """Write the file with mode 0600, encrypted if the run has a vault password. Raises RunError."""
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
                f"the secrets can't be written to {self.path}: {exc}; set p2p_secrets_file to another path"
            ) from exc

    def stage(self, secrets: _cluster_secrets.Secrets, run_id: str) -> None:
        """Keep the secrets until `commit` saves them, or until Ansible exits. Raises RunError."""
        self._staged(run_id).write(secrets)

    def commit(self, run_id: str) -> None:
        """Save the secrets that the run has staged, if there are any. Raises RunError."""
        staged = self._staged(run_id)
        secrets = staged.read()
        if secrets:
            self.write(secrets)
            # The tasks of several nodes commit at the same time.
            pathlib.Path(staged.path).unlink(missing_ok=True)

    def _staged(self, run_id: str) -> SecretsFile:
        staged = copy.copy(self)
        staged.path = os.path.join(constants.DEFAULT_LOCAL_TMP, f"secrets-{run_id}.yml")
        return staged


def evaluate_with_secrets(
    file: SecretsFile,
    setup: RunSetup,
    observed: t.Mapping[str, ObserveResult],
    evaluate: t.Callable[[t.Mapping[str, str]], RunPlan],
    first: bool,
    is_applied: t.Callable[[RunPlan], bool],
) -> RunPlan:
    """Evaluate the cluster with the secrets in the file. Also save new secrets and the progress of a rotation.

    `evaluate` takes the secrets to use where the operator has set none. `first` means that the run has not changed
    anything yet. `is_applied` returns whether the run will carry out a run plan. Raises RunError.
    """
    rotation, stored = setup["settings"]["p2p_rotation"], file.read()
    secrets = stored
    if rotation and first and stored is None:
        raise _inputs.RunError(
            f"there are no secrets to rotate in {file.path}, and a rotation only changes the secrets in that file. If "
            "yours are set in variables, move them there (cluster_token and election_password), and remove the "
            "variables"
        )
    if secrets is None:
        if _cluster_secrets.may_generate(setup["scope"], setup["expected"], _inputs.observations(observed)):
            secrets = _cluster_secrets.generate()
    elif rotation == _cluster_secrets.BOTH and first:
        secrets = _cluster_secrets.start_rotation(secrets)
    run_plan = evaluate(secrets.values if secrets else {})
    if secrets is None:
        return run_plan
    if rotation == _cluster_secrets.NEW and first and secrets.rotation == _cluster_secrets.BOTH:
        outdated = ", ".join(run_plan["outdated_nodes"])
        if outdated:
            raise _inputs.RunError(
                f"these nodes do not run with the new secrets yet: {outdated}. Until all do, the "
                "old secrets are still accepted, and nothing is lost. Bring these nodes back or remove them from the "
                "hosts file, then continue with `ansible-playbook ringrift.p2p.rotate`"
            )
        secrets = _cluster_secrets.finish_rotation(secrets)
        run_plan = evaluate(secrets.values)
    if secrets.rotation == _cluster_secrets.NEW and not run_plan["outdated_nodes"]:
        secrets = secrets._replace(rotation=None)
    if secrets != stored and (stored or run_plan["makes_secrets"]) and is_applied(run_plan):
        pauses = [finding["evidence"] for finding in run_plan["before"]["findings"] if finding["code"] == "PAUSED"]
        replaces_secrets = stored and secrets.values != stored.values
        if pauses and replaces_secrets:
            # The first run after the pause would otherwise restart every node for the new secrets.
            raise _inputs.RunError(_pause.refusal_message(pauses[0]))
        if replaces_secrets and run_plan["configure"]:
            # Another run may hold the leases, and would give its nodes the secrets that are in the file.
            file.stage(secrets, setup["run"]["id"])
        else:
            file.write(secrets)
    return run_plan
