"""`markdown()` of an answer about a spec is fit to post."""

import re

import pytest

import gangproof
from model.language import Machine, require

pytestmark = pytest.mark.extended

OPTION = re.compile(r"(?<![\w-])--[a-z]|draws=|scopes=|NAME")


def pool(most: int = 2, has_shortcut: bool = False) -> Machine:
    m = Machine("pool")
    counters = [m.scalar(f"placeholders_in_the_queue_number_{number}", range(3), init=0) for number in range(8)]
    is_open = m.scalar("is_open", bool, init=False)

    @m.action
    def take() -> None:
        require(counters[0] < most)
        counters[0].next += 1

    @m.action
    def switch() -> None:
        require(has_shortcut | (counters[0] > 0))
        is_open.next = ~is_open

    @m.always
    def at_most_one() -> object:
        return sum(counters) <= 1

    @m.always
    def first_is_small() -> object:
        return counters[0] <= 1

    return m


@pytest.mark.parametrize("most", [1, 2])
def test_a_comment_names_no_option_but_in_the_command_that_repeats_it(most):
    for result in (gangproof.check(pool, most=most), gangproof.diff(pool, old_parameters={"most": 1}, most=most)):
        assert OPTION.search(str(result))
        assert not OPTION.search(result.markdown().partition("To repeat ")[0])


def test_a_comment_has_one_run_and_no_long_formula():
    result = gangproof.diff(pool, old_parameters={"most": 1}, new_parameters={"has_shortcut": True})
    comment = result.markdown()
    assert comment.count("| Step |") == 1
    assert "switch()" in comment
    assert max(map(len, re.findall(r"`([^`\n]+)`", comment))) < 200
