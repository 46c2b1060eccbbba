"""A review gives its checks by name and its tables as rows, and what is sent to others names no option."""

import re

import pandas as pd
import pytest

import gangproof
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

EXAMPLES = ROOT / "examples"
OPTION = re.compile(r"--(?:verbose|json|fixes|gang|policy|time-limit|workload)\b")


def test_a_check_is_true_only_if_it_holds():
    result = gangproof.review_cluster(EXAMPLES / "stuck-gangs")
    verdicts = pd.DataFrame(result.rows).set_index("question")["verdict"]
    assert {name: bool(result[name]) for name in verdicts.index} == dict(verdicts == "holds")
    assert set(verdicts) == {"holds", "violated"}
    with pytest.raises(KeyError, match="no_deadlock"):
        result["deadlock"]


def test_lint_has_a_row_for_each_finding():
    rows = pd.DataFrame(gangproof.lint(EXAMPLES / "stuck-gangs").rows)
    assert list(rows["rule"]) == ["leaves-starve-each-other"]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("names", [["stranded-gpus"], ["volcano-weights/before", "volcano-weights/after"]])
def test_the_comment_and_the_page_name_no_option(names, tmp_path):
    result = gangproof.review_cluster(*(EXAMPLES / name for name in names), output=tmp_path / "page.html")
    assert OPTION.search(str(result))
    assert OPTION.findall(result.markdown() + (tmp_path / "page.html").read_text()) == []


@pytest.mark.extended
def test_a_review_with_a_violation_is_false() -> None:
    before, after = (EXAMPLES / "volcano-weights" / name for name in ("before", "after"))
    assert gangproof.review_cluster(before)
    assert not gangproof.review_cluster(after)
    unchanged = gangproof.review_cluster(after, after)
    assert (bool(unchanged), "VIOLATED" in str(unchanged)) == (False, True)
    assert gangproof.review_cluster(after, after, require_pair=True)
