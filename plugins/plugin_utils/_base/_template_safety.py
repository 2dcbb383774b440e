# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mark text from files and nodes as data, so that no version of Ansible renders it as a template."""

from __future__ import annotations

import typing as t

import ansible.template

# Before ansible-core 2.19, every string is a template unless it is marked as data. Since then, it is data by default.
STRINGS_ARE_TEMPLATES = not hasattr(ansible.template, "trust_as_template")


def as_data(value: t.Any) -> t.Any:
    """Return `value` with its strings marked so that Ansible never renders them."""
    if not STRINGS_ARE_TEMPLATES:
        return value
    # Later versions of ansible-core don't have it.
    from ansible.utils.unsafe_proxy import wrap_var

    return wrap_var(value)
