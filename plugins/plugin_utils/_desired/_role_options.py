# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the options and defaults of the collection's roles."""

import functools
import typing as t
from pathlib import Path

from ansible.module_utils.common.yaml import yaml_load

from .._base import _providers
from .._base._settings import DURATIONS, OptionSpec, OptionSpecs, Settings

ROLES = Path(__file__).resolve().parents[3] / "roles"


# `yaml_load` uses libyaml if it is installed, which matters because many processes of a run read these files.
@functools.cache
def defaults(role: str) -> t.Mapping[str, object]:
    """Return the default values of the role's variables."""
    values = yaml_load((ROLES / role / "defaults" / "main.yml").read_text(encoding="utf-8"))
    return dict(values or {})


@functools.cache
def options(role: str) -> OptionSpecs:
    """Return the options in the role's argument specification."""
    specification = yaml_load((ROLES / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8"))
    documented: dict[str, OptionSpec] = specification["argument_specs"]["main"]["options"]
    # A duration is documented as `raw`, because Ansible would reject `3m` as an integer when a play applies the role.
    return {
        name: {**option, "type": "int"} if name in DURATIONS and option["type"] == "raw" else option
        for name, option in documented.items()
    }


def default_settings() -> Settings:
    """Return the settings of a run for which the operator has set nothing."""
    public_options = {name: option for name, option in options("p2p").items() if not option.get("no_log")}
    return t.cast(Settings, {name: option.get("default") for name, option in public_options.items()})


@functools.cache
def variables_of(provider: str | None) -> frozenset[str]:
    """Return the names of the variables that affect a node of this provider."""
    return frozenset(options("orchestrator")) | frozenset(options(provider) if provider in _providers.ROLES else ())
