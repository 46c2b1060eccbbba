"""Liveness: the explorer against the interpreter on random machines, and both against networkx on graphs."""

import itertools
import random
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

import networkx as nx
import pytest
from hypothesis import HealthCheck, given, seed, settings

from model.language import Expr, Fairness, Machine, Scalar, Sort, Table, each, require, strong, weak
from model.language.printing.describe import describe
from model.results.trace import Trace
from model.semantics import Semantics
from model.semantics.liveness import refutes
from model.strategies import live_machines
from tests.helpers.model.breadth_first import explore
from tests.helpers.model.lively import check_liveness
from tests.helpers.samples import example_count

# Coverage tracing is slow here, and other tests cover the same lines.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

SLOW_TO_DRAW = [HealthCheck.too_slow, HealthCheck.data_too_large, HealthCheck.large_base_example]


def agree_on(count: int, most_states: int) -> Counter[str]:
    """Check ``count`` random machines, and count the outcomes and the shapes of lassos."""
    seen: set[str] = set()
    answers: Counter[str] = Counter()
    for number in itertools.count():

        @seed(number)
        @settings(
            max_examples=example_count(2),
            deadline=None,
            suppress_health_check=SLOW_TO_DRAW,
            database=None,
            derandomize=False,
        )
        @given(live_machines(most_states))
        def look(machine: Machine) -> None:
            text = describe(machine)
            if text in seen:
                return
            seen.add(text)
            _, found = check_liveness(machine)
            for p in machine.properties:
                if p.kind.is_liveness:
                    answer = found[p.name]
                    answers[f"{answer.kind} {answer.outcome.value}"] += 1
                    if answer.trace is not None and answer.trace.loop_start is not None:
                        answers["loop" if len(answer.trace) > answer.trace.loop_start else "stay"] += 1
                        answers["stem"] += answer.trace.loop_start > 0

        look()
        if len(seen) >= count:
            return answers
    raise AssertionError


def test_the_explorer_agrees_on_varied_machines(capsys: pytest.CaptureFixture[str]) -> None:
    answers = agree_on(40, 100)
    with capsys.disabled():
        print("\n ", dict(sorted(answers.items())))
    for each_answer in ("eventually holds", "eventually violated", "leads_to holds", "leads_to violated"):
        assert answers[each_answer] >= 5
    assert answers["leads_to vacuous"] >= 1
    assert answers["loop"] >= 5
    assert answers["stem"] >= 5


@pytest.mark.slow
def test_the_explorer_agrees_on_many_machines() -> None:
    count = example_count(120, full=3_000)
    assert agree_on(count, 400)["loop"] >= count // 30


# ---- against networkx, by enumerating the sets of states that a run can visit infinitely often


@dataclass(frozen=True)
class Edge:
    """An edge, labelled with the number of its action."""

    source: int
    target: int
    label: int


@dataclass(frozen=True)
class Case:
    """A graph with initial state 0, a goal, an optional trigger, and fairness conditions."""

    states: int
    edges: tuple[Edge, ...]
    goal: frozenset[int]
    trigger: frozenset[int] | None
    fairness: tuple[tuple[bool, int, bool], ...]  # strong?, label, each edge separately?

    def groups(self) -> Iterator[tuple[bool, set[Edge]]]:
        for is_strong, label, apart in self.fairness:
            own = [e for e in self.edges if e.label == label]
            yield from ((is_strong, {e}) for e in own) if apart else [(is_strong, set(own))]


LABELS = 3


def random_case(rnd: random.Random) -> Case:
    states = rnd.randint(2, 6)
    edges = []
    for _ in range(rnd.randint(states, 3 * states)):
        source = rnd.randrange(states)
        target = rnd.randrange(states) if rnd.random() < 0.5 else (source + 1) % states
        edges.append(Edge(source, target, rnd.randrange(LABELS)))
    goal = frozenset(rnd.sample(range(states), rnd.choice((0, 1, 1, 2))))
    trigger = frozenset(rnd.sample(range(states), rnd.randint(1, 2))) if rnd.random() < 0.5 else None
    fairness = [(rnd.random() < 0.6, label, rnd.random() < 0.4) for label in range(LABELS) if rnd.random() < 0.8]
    return Case(states, tuple(dict.fromkeys(edges)), goal, trigger, tuple(fairness))


def mover(x: Scalar, sort: Any, source: Table[Any], target: Table[Any]) -> Callable[..., None]:
    def move(e: Any) -> None:
        require(x == source[e])
        x.next = target[e]

    move.__annotations__ = {"e": sort}
    return move


def machine_of(case: Case) -> Machine:
    """One action for each label, one argument for each edge."""
    m = Machine("graph")
    x = m.scalar("x", range(case.states), init=0)
    fairness: list[Fairness] = []
    for label in range(LABELS):
        own = [e for e in case.edges if e.label == label]
        if not own:
            continue
        sort = type(f"Edge{label}", (Sort,), {})
        m.sort(sort, len(own))
        source = m.constant(f"source{label}", sort, [e.source for e in own])
        target = m.constant(f"target{label}", sort, [e.target for e in own])

        move = mover(x, sort, source, target)
        move.__name__ = f"move{label}"
        m.action(move)
        fairness += [
            (strong if is_strong else weak)(each(move) if apart else move)
            for is_strong, of, apart in case.fairness
            if of == label
        ]

    def among(chosen: frozenset[int]) -> Expr | bool:
        result: Expr | bool = False
        for state in sorted(chosen):
            result = (x == state) | result
        return result

    if case.trigger is None:

        @m.eventually(fairness=fairness)
        def claim() -> Expr | bool:
            return among(case.goal)

    else:
        trigger = case.trigger

        @m.leads_to(fairness=fairness)
        def claim() -> tuple[Expr | bool, Expr | bool]:  # intended: a random trigger may equal the goal
            return among(trigger), among(case.goal)

    return m


def shortest_stem(case: Case) -> int | None:
    """The distance to the nearest set of states without the goal that a fair run can stay in, or None."""
    whole = nx.DiGraph()
    whole.add_nodes_from(range(case.states))
    whole.add_edges_from((e.source, e.target) for e in case.edges)
    distance = nx.single_source_shortest_path_length(whole, 0)
    region = whole.subgraph(set(range(case.states)) - case.goal)
    starts = {0: 0} if case.trigger is None else {s: d for s, d in distance.items() if s in case.trigger}
    best: int | None = None
    for size in range(1, case.states + 1):
        for chosen in itertools.combinations(sorted(region.nodes), size):
            inf = set(chosen)
            if not nx.is_strongly_connected(region.subgraph(inf)) or not is_fair(case, inf):
                continue
            for start, d in starts.items():
                if start in region:
                    lengths = nx.single_source_shortest_path_length(region, start)
                    for state in inf & lengths.keys():
                        best = d + lengths[state] if best is None else min(best, d + lengths[state])
    return best


def is_fair(case: Case, inf: set[int]) -> bool:
    for is_strong, group in case.groups():
        changing = {e for e in group if e.source != e.target}
        taken = any(e.source in inf and e.target in inf for e in changing)
        enabled = {e.source for e in changing} & inf
        if not taken and (enabled if is_strong else enabled == inf):
            return False
    return True


def test_the_interpreter_against_all_sets_of_states() -> None:
    rnd = random.Random(7)
    violated, count = 0, example_count(160, full=1200)
    for _ in range(count):
        case = random_case(rnd)
        stem = shortest_stem(case)
        assert explore(machine_of(case)).violated.get("claim") == stem, case
        violated += stem is not None
    assert count / 4 < violated < count * 3 / 4


def test_the_explorer_against_all_sets_of_states() -> None:
    rnd = random.Random(8)
    stems: Counter[int | None] = Counter()
    for _ in range(60):
        case = random_case(rnd)
        _, found = check_liveness(machine_of(case))
        trace = found["claim"].trace
        stem = None if trace is None else trace.loop_start
        assert stem == shortest_stem(case), case
        stems[stem] += 1
    assert len(stems) >= 4


# ---- the lasso checker


def test_wrong_lassos_are_refused() -> None:
    """Truncate valid lassos and move their loop starts. Any variant that is accepted must be a valid loop."""
    rnd = random.Random(9)
    reasons: Counter[str] = Counter()
    for _ in range(40):
        case = random_case(rnd)
        machine = machine_of(case)
        semantics, (p,) = Semantics(machine), machine.properties
        _, found = check_liveness(machine)
        trace = found["claim"].trace
        if trace is None:
            continue
        for length in range(len(trace) + 1):
            for start in (None, *range(length + 1)):
                changed = Trace(trace.initial, trace.steps[:length], start)
                problem = refutes(semantics, p, changed)
                if problem is None:
                    assert start is not None
                    states = [int(s["x"]) for s in (trace.initial, *(step.state for step in changed.steps))]
                    assert not set(states[start:]) & case.goal
                    assert states[start] == states[-1]
                reasons[str(problem).split(":")[0]] += 1
    assert reasons["the loop is not fair"] > 5
    assert reasons["the loop does not close"] > 5
    assert reasons["the trace has no loop"] > 5
    assert reasons["None"] > 10
