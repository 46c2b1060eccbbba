"""Liveness with many batches, demands and levels, and under budgets."""

import functools
import itertools
from collections.abc import Callable

import networkx as nx
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from model.explore import Exploration, explore
from model.explore.graph import Graph
from model.explore.kernels.analyses import DEGREE_BITS
from model.explore.liveness.liveness import Liveness
from model.explore.search.budget import Budget
from model.explore.traces.recover import Recovery
from model.language import Expr, Fairness, Machine, Sort, all_, any_, each, require, strong, weak
from model.language.terms.fairness import Each
from model.results.verdict import Outcome, PropertyVerdict
from model.semantics import Semantics
from model.semantics.liveness import refutes

pytestmark = pytest.mark.extended


class Cell(Sort):
    """A wheel."""


class Row(Sort):
    """A row."""


class Column(Sort):
    """A column."""


def wheels(cells: int, size: int, *, exit_on_all: bool = False, apart: bool = True) -> Machine:
    """Wheels turn, and a run may leave while any of them, or with ``exit_on_all`` each, is at 1."""
    m = Machine("wheels")
    m.sort(Cell, cells)
    x = m.variable("x", Cell, range(size), init=0)
    out = m.scalar("out", bool, init=False)

    @m.action
    def turn(c: Cell) -> None:
        require(~out)
        x[c] = (x[c] + 1) % size

    @m.action
    def leave() -> None:
        at_one = all_(x[c] == 1 for c in Cell) if exit_on_all else any_(x[c] == 1 for c in Cell)
        require(~out, at_one)
        out.next = True

    @m.terminal
    def over() -> Expr:
        return out

    @m.eventually(fairness=[weak(each(turn)) if apart else weak(turn), strong(leave)])
    def leaves() -> Expr:
        return out

    return m


def checked_verdict(machine: Machine, name: str) -> PropertyVerdict:
    """The verdict, after checking that its lasso, if any, is a fair counterexample."""
    answer = explore(machine)[name]
    if answer.trace is not None:
        p = next(p for p in machine.properties if p.name == name)
        assert refutes(Semantics(machine), p, answer.trace) is None
    return answer


def test_fair_wheels_in_many_batches() -> None:
    """100,000 states. Each wheel passes 1 infinitely often, so strong fairness forces the exit."""
    assert checked_verdict(wheels(5, 10), "leaves").outcome is Outcome.HOLDS


def test_wheels_that_never_agree() -> None:
    """The wheels need never be at 1 together. On a fair loop, each makes ten steps."""
    answer = checked_verdict(wheels(5, 10, exit_on_all=True), "leaves")
    assert answer.outcome is Outcome.VIOLATED
    assert answer.how == "a fair run repeats a loop of 50 steps for ever, after 0 steps"


def test_wheels_with_shared_fairness() -> None:
    """Even a loop that turns only one wheel passes 1."""
    assert checked_verdict(wheels(3, 10, apart=False), "leaves").outcome is Outcome.HOLDS


def board(kind: Callable[[Each], Fairness]) -> Machine:
    """81 lamps, one of which is lit, and a demand for each; the last one can only be lit after lamp 40."""
    m = Machine("board")
    m.sort(Row, 9)
    m.sort(Column, 9)
    lit = m.scalar("lit", range(81), init=0)
    lamp = m.constant("lamp", (Row, Column), [[9 * i + j for j in range(9)] for i in range(9)])

    @m.action
    def light(r: Row, c: Column) -> None:
        require((lamp[r, c] < 80) | (lit == 40))
        lit.next = lamp[r, c]

    @m.eventually(fairness=[kind(each(light))])
    def last_lamp() -> Expr:
        return lit == 80

    return m


def test_more_demands_than_one_word_holds() -> None:
    """A weakly fair loop must light all the other lamps."""
    assert checked_verdict(board(strong), "last_lamp").outcome is Outcome.HOLDS
    answer = checked_verdict(board(weak), "last_lamp")
    assert answer.outcome is Outcome.VIOLATED
    assert answer.how == "a fair run repeats a loop of 80 steps for ever, after 0 steps"


def pairs(size: int) -> Machine:
    """Properties with more combinations of arguments than one word of conditions holds."""
    m = Machine("pairs")
    m.sort(Row, size)
    m.sort(Column, size)
    row = m.scalar("row", range(size), init=0)
    column = m.scalar("column", range(size), init=0)
    at = m.constant("at", Row, list(range(size)))
    across = m.constant("across", Column, list(range(size)))

    @m.action
    def right() -> None:
        column.next = (column + 1) % size
        row.next = row

    @m.action
    def down() -> None:
        require(column == size - 1)
        row.next = (row + 1) % size
        column.next = 0

    @m.eventually(fairness=[strong(down)])
    def is_visited(r: Row, c: Column) -> Expr:
        return (row == at[r]) & (column == across[c])

    @m.eventually(fairness=[m.progress(), strong(down)])
    def is_visited_at_last(r: Row, c: Column) -> Expr:
        return (row == at[r]) & (column == across[c])

    return m


def test_many_arguments() -> None:
    machine = pairs(7)
    answer = checked_verdict(machine, "is_visited")
    assert answer.outcome is Outcome.VIOLATED
    assert "for r = row1, c = column2" in answer.how
    assert checked_verdict(machine, "is_visited_at_last").outcome is Outcome.HOLDS


def chain(length: int) -> Machine:
    """A long chain, with an edge from the last state but one back to the start."""
    m = Machine("chain")
    x = m.scalar("x", range(length + 1), init=0)

    @m.action
    def up() -> None:
        require(x < length)
        x.next += 1

    @m.action
    def reset() -> None:
        require(x == length - 1)
        x.next = 0

    @m.terminal
    def over() -> Expr:
        return x == length

    @m.leads_to(fairness=[weak(up)])
    def half_leads_to_top() -> tuple[Expr, Expr]:
        return x == length // 2, x == length

    return m


def test_a_long_stem_and_a_long_loop() -> None:
    answer = checked_verdict(chain(1_000), "half_leads_to_top")
    assert answer.trace is not None
    assert (answer.trace.loop_start, len(answer.trace)) == (500, 1_500)


@pytest.mark.slow
def test_the_same_answer_with_any_number_of_threads() -> None:
    """The lasso is also the same."""
    for machine in (wheels(4, 8, exit_on_all=True), pairs(5), chain(300)):
        one, two, four = (explore(machine, threads=n) for n in (1, 2, 4))
        assert one.properties == two.properties == four.properties


# ---- budgets


def test_unknown_where_the_search_was_not_complete() -> None:
    answer = explore(wheels(3, 10), max_states=100)["leaves"]
    assert answer.outcome is Outcome.UNKNOWN
    assert "state budget of 100 ran out" in answer.how


def test_unknown_where_memory_ran_out() -> None:
    machine = wheels(4, 10, exit_on_all=True)
    enough = Exploration(machine).search.memory
    answers = [Exploration(machine, max_memory=enough + extra).verdict for extra in (20_000, 50_000_000)]
    assert answers[0].coverage.complete
    assert answers[0]["leaves"].outcome is Outcome.UNKNOWN
    assert answers[0]["leaves"].how == "memory ran out while checking liveness in all 10,001 states"
    assert answers[1]["leaves"].outcome is Outcome.VIOLATED


def counters() -> Machine:
    """Four cells count to 9."""
    m = Machine("counters")
    m.sort(Cell, 4)
    x = m.variable("x", Cell, range(10), init=0)

    @m.action
    def count(c: Cell) -> None:
        require(x[c] < 9)
        x[c] += 1

    @m.terminal
    def over() -> Expr:
        return all_(x[c] == 9 for c in Cell)

    @m.eventually(fairness=[m.progress()])
    def all_done() -> Expr:
        return all_(x[c] == 9 for c in Cell)

    return m


def test_acyclic_states_are_trimmed_when_memory_is_scarce() -> None:
    """The whole graph would take 660,000 bytes, which is more than the budget leaves."""
    machine = counters()
    search = Exploration(machine).search
    assert search.count * 48 + 5 * search.transitions > 650_000
    little, some = (Exploration(machine, max_memory=search.memory + more) for more in (-60_000, 300_000))
    for run, least, most, outcome in (
        (little, 30_000, 90_000, Outcome.UNKNOWN),
        (some, 150_000, 350_000, Outcome.HOLDS),
    ):
        assert run.search.complete
        assert least < run.search.growth.limit - run.search.memory < most
        assert run.verdict["all_done"].outcome is outcome


def test_unknown_where_time_ran_out() -> None:
    machine = wheels(2, 10)
    search = Exploration(machine, time_limit=60).search
    (p,) = machine.properties
    assert Liveness(search, Recovery(search), "all states", Budget(search)).verdict(p).outcome is Outcome.HOLDS
    search.clock.seconds = 61.0
    answer = Liveness(search, Recovery(search), "all states", Budget(search)).verdict(p)
    assert answer.outcome is Outcome.UNKNOWN
    assert answer.how == "time limit of 60 s ran out while checking liveness in all states"


# ---- components


@st.composite
def graphs(draw: st.DrawFn) -> tuple[list[list[int]], list[int]]:
    """Targets of each node, and which nodes are inside."""
    n = draw(st.integers(1, 12))
    targets = draw(st.lists(st.lists(st.integers(0, n - 1), max_size=4), min_size=n, max_size=n))
    return targets, draw(st.lists(st.sampled_from((1, 1, 1, 0)), min_size=n, max_size=n))


@functools.cache
def ample() -> Budget:
    return Budget(Exploration(chain(2)).search)


def graph_of(offsets: list[int], targets: list[int]) -> Graph:
    n = len(offsets) - 1
    ranges = np.array([[n // 2, n], [0, n // 2]], np.int64)
    spans = np.array(offsets[:-1], np.int64) << DEGREE_BITS | np.diff(offsets)
    return Graph(spans, np.array(targets, np.int32), np.zeros(len(targets), np.uint8), ranges)


@given(graphs())
@settings(deadline=None)
def test_components(case: tuple[list[list[int]], list[int]]) -> None:
    targets, inside = case
    graph = graph_of(list(itertools.accumulate([0, *map(len, targets)])), [t for ts in targets for t in ts])
    flags = np.array(inside, np.uint8)
    components = graph.components(flags, ample().part())
    kept = nx.DiGraph()
    kept.add_nodes_from(v for v, flag in enumerate(inside) if flag)
    kept.add_edges_from((v, t) for v in kept.nodes for t in targets[v] if inside[t])
    expected = {frozenset(c) for c in nx.strongly_connected_components(kept)}
    found = [frozenset(c) for _, c in itertools.groupby(components.order.tolist(), components.marks.__getitem__)]
    assert (set(found), len(found)) == (expected, len(expected))
    # A component comes after those that it leads to.
    place = {v: i for i, component in enumerate(found) for v in component}
    assert all(place[v] >= place[t] for v, t in kept.edges)
    assert set(np.flatnonzero(graph.cyclic(flags, ample()))) == {v for c in expected if len(c) > 1 for v in c}
    for start in kept.nodes:
        reached = graph.reachable((np.arange(len(inside)) == start).astype(np.uint8), flags, ample().part())
        assert set(np.flatnonzero(reached)) == {start} | nx.descendants(kept, start)


def test_components_of_a_long_path_need_no_recursion() -> None:
    n = 300_000
    graph, inside = graph_of(list(range(n + 1)), [*range(1, n), 0]), np.ones(n, np.uint8)
    assert len(set(graph.components(inside, ample().part()).marks.tolist())) == 1
    inside[n // 2] = 0
    components = graph.components(inside, ample().part())
    assert len(set(components.marks[components.order].tolist())) == n - 1
