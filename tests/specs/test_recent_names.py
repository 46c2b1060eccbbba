"""A user's program keeps the names that were free in the bundled specs of version 0.1."""

import pytest

import gangproof
from model.language import SpecError, Variation, require
from model.language.storage.digest import digest
from model.results.verdict import Outcome

pytestmark = pytest.mark.extended

CURRENT = {"edition": "current", "size": 1, "nodes": 1}
both_ways = pytest.mark.parametrize("build", [gangproof.machine, gangproof.vary])


def add_switch(m, action, variable="is_on"):
    cell = m.scalar(variable, bool, init=False)

    def body():
        require(~cell)
        cell.next = True

    body.__name__ = action
    m.action(body)
    return m


def states(m):
    return gangproof.check(m).coverage.distinct_states


def test_a_variable_of_a_variation():
    base = gangproof.machine("yunikorn", **CURRENT)
    before = digest(base)
    assert states(add_switch(Variation(base), "forget", "forgotten")) == 2 * states(base)
    assert digest(base) == before


@pytest.mark.extended(cases=1)
@both_ways
def test_only_a_recent_variable_gives_way(build):
    m = build("yunikorn", **CURRENT)
    m.scalar("forgotten", bool, init=False)
    for name in ("forgotten", "leaving"):
        with pytest.raises(SpecError, match="two variables"):
            m.scalar(name, bool, init=False)


def test_a_python_name_in_an_action():
    m = gangproof.vary("yunikorn", **CURRENT)
    cell = m.scalar("cell", bool, init=False)

    @m.action
    def flip():
        forgotten = ~cell
        cell.next = forgotten

    assert m.warnings == ()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("spec", "name"), [("yunikorn", "reject_oversized"), ("ray", "adopt"), ("ray", "cancel_queued")]
)
def test_an_action_with_other_parameters(spec, name):
    sizes = {"max_workers": 1, "instances": 1} if spec == "ray" else {}
    new, old = (add_switch(gangproof.vary(spec, **sizes, **version), name) for version in ({}, {"legacy": True}))
    assert states(new) == states(old)


@both_ways
def test_a_property(build):
    m = build("yunikorn")
    cell = m.scalar("cell", bool, init=False)

    @m.always
    def gate_blocks_no_other_gang():
        return cell

    assert gangproof.check(m)["gate_blocks_no_other_gang"].outcome is Outcome.VIOLATED
