"""What verdicts, traces, machines and placements show in a notebook."""

from dataclasses import replace
from html import escape

import pytest
from hypothesis import given
from hypothesis import strategies as st

import gangproof
from model.results.display.charts import SYSTEM, gantt, sequence
from model.results.trace import Step, Trace
from reference.cluster import Assignment, Placement
from specs._support.loading import SpecLoadError
from specs.registry import SHIPPED

MARKUP = "<img src=x>"
CELLS = ("clock", "state[a]", "held[a, n]", "held[b, n]", "row[a].tries")
START = dict.fromkeys(CELLS, 0)


@pytest.mark.extended
@given(st.lists(st.fixed_dictionaries(dict.fromkeys(CELLS, st.integers(0, 2))), max_size=6))
def test_the_run_can_be_read_back_from_its_gantt_chart(states: list[dict[str, int]]) -> None:
    chart = gantt(Trace(START, tuple(Step("act", (), state) for state in states)))
    lanes = {lane.cell: lane.spans for lanes in chart.values() for lane in lanes}
    assert set(lanes) == {cell for state in states for cell, value in state.items() if value}
    for cell, spans in lanes.items():
        drawn = [(i, int(span.value)) for span in spans for i in range(span.first, span.last + 1)]
        assert drawn == list(enumerate(state[cell] for state in (START, *states)))
    assert {lane.label for lane in chart.get("n", [])} <= {"held of a", "held of b"}


def test_who_takes_part_in_a_step() -> None:
    steps = (
        Step("place", (("x", "b"), ("k", "3"), ("y", "n")), START),
        Step("submit", (("x", "b"),), START),
        Step("tick", (), {**START, "state[a]": 1}),
    )
    chart = sequence(Trace(START, steps))
    assert [[chart.entities[i] for i in who] for who in chart.involved] == [["b", "n"], [SYSTEM, "b"], [SYSTEM, "a"]]


@pytest.mark.parametrize(("start", "told"), [(0, "steps repeat"), (2, "stays in this state")])
def test_an_endless_run_says_so(start: int, told: str) -> None:
    assert told in Trace(START, (Step("idle", (), START),) * 2, start)._repr_html_()


def test_names_stay_text() -> None:
    machine = gangproof.machine("gang")
    machine.rename(next(iter(machine.sorts)), [MARKUP, "other"])
    for each in (
        machine,
        replace(gangproof.check(machine), spec=MARKUP),
        Trace({MARKUP: 0}, (Step(MARKUP, (), {MARKUP: MARKUP}, fault=MARKUP),)),
        Placement((Assignment(MARKUP, MARKUP, MARKUP, 1),), (MARKUP,), {MARKUP: MARKUP}),
    ):
        assert MARKUP not in each._repr_html_()
        assert escape(MARKUP) in each._repr_html_()


@pytest.mark.extended(cases=4)
@pytest.mark.no_cover
@pytest.mark.parametrize("spec", SHIPPED)
def test_a_machine_lists_all_its_parts(spec: str) -> None:
    machine = gangproof.machine(spec)
    html = machine._repr_html_()
    assert all(part.name in html for part in (*machine.actions, *machine.properties))


def test_omissions_are_noted() -> None:
    assert "and 5 more" in Placement((), (), {str(i): "no room" for i in range(25)})._repr_html_()
    assert "budget of 10 ran out" in gangproof.check(gangproof.machine("gang", apps=4), max_states=10)._repr_html_()


def test_parameters_may_be_texts() -> None:
    assert gangproof.machine("yunikorn", policy="fair", size="2,3").parameters["size"] == [2, 3]
    with pytest.raises(SpecLoadError, match="lifo"):
        gangproof.machine("yunikorn", policy="lifo")
