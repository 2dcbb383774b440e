# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._name_matching import NameMatcher

HOSTS = NameMatcher(["alpha-1", "beta-1", "cpu-voter-1", "lambda-gh200-1", "Twin-1", "twin_1"], in_text=True)


@pytest.mark.parametrize(
    "written",
    [
        "alpha-1",
        "Alpha-1",
        "ALPHA_1",
        " alpha-1 ",
        "alpha-1,",
        "'alpha-1'",
        "\u201calpha-1\u201d",
        "alpha–1",
        "alpha 1",
        "alpha-1\u200b",
        "ａｌｐｈａ－１",
        "<alpha-1>",
        "alpha-1.",
    ],
)
def test_case_quotes_and_separators_do_not_matter(written):
    assert HOSTS.match(written) == ("alpha-1", [])


@pytest.mark.parametrize("written", ["alhpa-1", "alpha1", "alpa-1", "alpha.1", "\u0430lpha-1", "alpha-l", "alpha-01"])
def test_a_typing_error_suggests_the_similar_name(written):
    assert HOSTS.match(written) == (None, ["alpha-1"])


@pytest.mark.parametrize("written", ["alpha-1.example.org", "root@alpha-1", "alpha-1:8770", "alpha-1 (main)", "alpha"])
def test_an_embedded_or_partial_name_gets_a_suggestion(written):
    assert HOSTS.match(written) == (None, ["alpha-1"])


def test_missing_separators_are_noticed_in_short_words():
    assert NameMatcher(["gpu-h100"], in_text=True).match("gpuh100") == (None, ["gpu-h100"])


@pytest.mark.parametrize("written", ["alpha-2", "gpu-voter-1", "lambda-gh200-11", "mac-studio", "b"])
def test_another_machines_name_is_not_a_typing_error(written):
    assert HOSTS.match(written) == (None, [])


def test_two_similar_names_are_both_suggested():
    assert HOSTS.match("TWIN-1") == (None, ["Twin-1", "twin_1"])
    assert HOSTS.match("twin_1") == ("twin_1", [])
