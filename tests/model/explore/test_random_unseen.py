"""The coverage report against the interpreter on random machines."""

from collections import Counter

import pytest
from hypothesis import HealthCheck, Phase, given, settings

from model.explore import Exploration
from model.explore.coverage.blocked import Blockers, conjuncts_of
from model.language import Action, Machine
from model.lowering.grounding import Grounder
from model.semantics import Semantics, State
from model.strategies import machines
from tests.helpers.model.breadth_first import Explored, explore
from tests.helpers.samples import example_count

# Coverage tracing is slow here, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover

RANDOM = settings(
    max_examples=example_count(60),
    deadline=None,
    database=None,
    phases=[Phase.generate, Phase.shrink],
    suppress_health_check=list(HealthCheck),
)


def taken_values(machine: Machine, states: list[State]) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {v.name: set() for v in machine.variables}
    for state in states:
        for cell, value in zip(machine.cells(), state, strict=True):
            found[cell.variable.name].add(machine.show(cell.variable.domain, value))
    return found


def check_values(machine: Machine, exploration: Exploration, golden: Explored) -> None:
    seen = taken_values(machine, list(golden.distance))
    for variable, taken in zip(machine.variables, exploration.unseen.values, strict=True):
        every = [machine.show(variable.domain, raw) for raw in machine.values(variable.domain)]
        missing = [value for value in every if value not in seen[variable.name]]
        report = []
        for run in taken.never:
            first, _, last = run.partition("..")
            report += every[every.index(first) : every.index(last or first) + 1]
        assert (taken.variable, report) == (variable.name, missing)
        assert (taken.taken, taken.size) == (len(every) - len(missing), len(every))


def check_conjuncts(machine: Machine, action: Action, exploration: Exploration, states: list[State]) -> None:
    """Count the conjuncts state by state, also for actions that fired."""
    s = Semantics(machine)
    grounder = Grounder(machine, exploration.program.graph)
    blockers = Blockers(s, exploration.search.native, grounder, len(states), 10**9)
    own = next(a for a in s.machine.actions if a is action)
    shards = [shard.states for shard in exploration.search.shards]
    report = blockers.explain(own, lambda: iter(shards))
    instances = [i for i in s.instances if i.action is action]
    conjuncts = conjuncts_of(action)
    false, alone, patterns = Counter[int](), Counter[int](), set()
    nearest: dict[int, Counter[int]] = {n: Counter() for n in range(len(conjuncts))}
    for number, instance in enumerate(instances):
        for state in states:
            holds = [bool(s.evaluate(c, state, instance.environment())) for c in conjuncts]
            assert all(holds) == s.is_enabled(instance, state)
            patterns.add(tuple(holds))
            for n, each in enumerate(holds):
                false[n] += not each
                if not each and holds.count(False) == 1:
                    alone[n] += 1
                    nearest[n][number] += 1
    assert (report.instances, report.looked_at) == (len(instances), len(instances))
    assert report.cases == len(instances) * len(states)
    for n, conjunct in enumerate(report.conjuncts):
        assert (conjunct.false, conjunct.alone) == (false[n], alone[n])
        assert conjunct.nearest_states == max(nearest[n].values(), default=0)
        if conjunct.nearest is not None:
            chosen = next(i for i, each in enumerate(instances) if s.arguments(each) == conjunct.nearest)
            assert nearest[n][chosen] == conjunct.nearest_states
    for chosen in report.never_together:
        assert not any(all(holds[n] for n in chosen) for holds in patterns)
    fulfilled = {n for n in range(len(conjuncts)) if any(holds[n] for holds in patterns)}
    if len(fulfilled) < len(conjuncts):
        assert {n for (n,) in report.never_together} == set(range(len(conjuncts))) - fulfilled


@pytest.mark.extended
@RANDOM
@given(machines(300))
def test_the_coverage_report(machine: Machine) -> None:
    golden = explore(machine)
    exploration = Exploration(machine)
    unseen = exploration.unseen
    check_values(machine, exploration, golden)
    assert [b.action for b in unseen.blocked] == [name for name, fired in golden.fired.items() if not fired]
    assert {i.action: i.idle for i in unseen.idle} == {name: n for name, n in golden.idle.items() if n}
    assert {i.action: i.fired for i in unseen.idle} == {n: golden.fired[n] for n in golden.fired if golden.idle[n]}
    if not golden.stuck:
        assert unseen.stuck is None
    else:
        assert unseen.stuck is not None
        assert (unseen.stuck.states, len(unseen.stuck.trace)) == (len(golden.stuck), min(golden.stuck))
        assert Semantics(machine).replay(unseen.stuck.trace) is None
    for action in machine.actions:
        check_conjuncts(machine, action, exploration, list(golden.distance))
