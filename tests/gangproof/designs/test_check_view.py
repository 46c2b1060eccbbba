"""The view and the page of `check` give each verdict once, and say how to repeat a drawn fault."""

import html
import re

import pytest

import gangproof
from tests.helpers.gangproof.launcher import launcher

pytestmark = pytest.mark.extended


def test_the_main_properties_and_the_others_that_do_not_hold_are_not_folded():
    unfolded, _, _ = gangproof.check(launcher)._repr_html_().partition("<details")
    rows = list(dict.fromkeys(re.findall(r"<tr><td>([a-z]\w+)", unfolded)))
    assert rows == ["within_quota", "deadlock_free", "every_gang_ends"]
    vacuous = gangproof.check(launcher, gate="closed")
    unfolded, _, _ = vacuous._repr_html_().partition("<details")
    untested = [result.name for result in vacuous.properties if result.outcome == "vacuous"]
    assert "whole_gangs" in untested
    assert all(name in unfolded for name in untested)


def test_a_drawn_fault_has_one_row_and_its_command(tmp_path):
    page = tmp_path / "run.html"
    result = gangproof.check(launcher, gate="none", draws=20, html=page)
    command = result.scope_of(result["within_quota"]).command
    for text in (result._repr_html_(), page.read_text()):
        assert command in html.unescape(text)
        assert len(re.findall(r"within_quota(?:</a>)?</td>", text)) == 1
