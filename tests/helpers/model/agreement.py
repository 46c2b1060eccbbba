"""Compares the compiled explorer with the interpreter."""

from model.explore import Exploration
from model.language import Machine, PropertyKind
from model.results.verdict import Outcome
from model.semantics import Semantics
from tests.helpers.model import breadth_first


def assert_agrees(machine: Machine) -> Exploration:
    """Assert equal states, distances, counts and verdicts, and that every trace is shortest and replays."""
    golden = breadth_first.explore(machine)
    exploration = Exploration(machine)
    verdict = exploration.verdict
    assert verdict.coverage.complete
    found = dict(zip(map(tuple, exploration.states.tolist()), exploration.distances.tolist(), strict=True))
    assert found == golden.distance
    assert verdict.coverage.distinct_states == len(golden.distance)
    assert verdict.coverage.transitions == golden.transitions
    assert verdict.coverage.depth == golden.depth
    assert verdict.coverage.actions == golden.fired
    excused = {each.name for each in machine.properties if not each.must_apply}
    replay = Semantics(machine)
    for p in verdict.properties:
        goal = p.kind == PropertyKind.SOMETIMES.value
        reached = golden.reached if goal else golden.violated
        if p.name in reached:
            assert p.outcome is (Outcome.HOLDS if goal else Outcome.VIOLATED), p
            assert p.trace is not None
            assert len(p.trace) == reached[p.name], p
            assert replay.replay(p.trace) is None, p
        elif not golden.distance or goal or (p.name in golden.unreached_premises and p.name not in excused):
            assert p.outcome is Outcome.VACUOUS, p
        else:
            assert p.outcome is Outcome.HOLDS, p
    return exploration
