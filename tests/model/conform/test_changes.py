"""Logs of changes: no value hides within a step, and a broken property is told with the record that breaks it."""

import json

import pytest

from model.conform import Conformance, Ending, Log, Record, conform
from model.conform.jsonl import parse_log
from model.language import Expr, Machine, require


def counted(*values: int, transient: int | None = None) -> Conformance:
    m = Machine("counter")
    x = m.scalar("x", range(6), init=0)

    @m.action
    def up() -> None:
        require(x < 5)
        x.next = x + 1

    @m.always
    def never_two() -> Expr:
        return x != 2

    lines = [{"observed": ["x"]}, *({"state": {"x": v}, "transient": v == transient} for v in values)]
    return conform(m.finish(), parse_log(map(json.dumps, lines), "log"))


@pytest.mark.extended
def test_a_wrong_value_before_the_right_one_is_refused_unless_it_is_transient() -> None:
    assert counted(5, 1).ending is Ending.DIVERGES
    assert counted(5, 1, transient=5).ending is Ending.CONFORMS


def test_a_broken_property_has_its_record_also_before_a_divergence() -> None:
    for found, ending in ((counted(1, 2, 3), Ending.CONFORMS), (counted(1, 2, 5), Ending.DIVERGES)):
        assert (found.ending, [b.where for b in found.broken]) == (ending, ["line 3"])


@pytest.mark.parametrize(
    ("state", "cut", "ending"),
    [({"x": 1}, False, Ending.DIVERGES), ({"x": 1}, True, Ending.CONFORMS), ({"x": 2}, True, Ending.DIVERGES)],
)
def test_a_cut_record_need_not_complete_its_step(state: dict[str, int], cut: bool, ending: Ending) -> None:
    m = Machine("pair")
    x, y = m.scalar("x", range(3), init=0), m.scalar("y", range(3), init=0)

    @m.action
    def up() -> None:
        require(x < 2)
        x.next, y.next = x + 1, y + 1

    assert conform(m.finish(), Log((Record("line 1", state=state, cut=cut),), observed=("x", "y"))).ending is ending
