"""Computed indices, successors, ranges, subsets and group fairness mean the same in every engine and export."""

import enum
import itertools
import runpy
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from gangproof.testing import assert_holds
from model.explore import explore
from model.export.tla import tla
from model.language import (
    Expr,
    Machine,
    Sort,
    SpecError,
    after,
    all_,
    any_,
    choose,
    choose_subset,
    count_,
    each,
    implies,
    ite,
    max_,
    min_,
    one_of,
    predecessor,
    require,
    strong,
    successor,
    sum_,
    weak,
    when,
)
from model.language.printing.describe import describe
from model.prove import prove
from model.prove.any_size.prover import prove_any_size
from model.results.verdict import Outcome
from tests.helpers.model import breadth_first
from tests.helpers.model.peers import missing_for_spin, missing_for_tlc, run_tlc
from tests.helpers.model.peers_agreement import disagreement_of_bounded, expected
from tests.model.export.test_peers import PEERS, needs


class Node(Sort):
    """A node."""


class Colour(enum.Enum):
    WHITE = 0
    BLACK = 1


def ends_anywhere(m: Machine) -> Machine:
    @m.terminal
    def anywhere() -> bool:
        return True

    return m


def termination_detection(nodes: int = 3, blackens: bool = True) -> Machine:
    """The token ring of Dijkstra, Feijen and van Gasteren (EWD 840)."""
    m = Machine("ring")
    m.sort(Node, nodes, ordered=True)
    active = m.variable("active", Node, bool, init=one_of(False, True))
    colour = m.variable("colour", Node, Colour, init=one_of(*Colour))
    token, stained = m.element("token", Node, init=0), m.scalar("stained", bool, init=True)
    at_home, dirty = predecessor(token).is_none(), stained | (colour[token] == Colour.BLACK)

    @m.action
    def probe() -> None:
        require(at_home, dirty)
        stained.next = False
        colour[token] = Colour.WHITE
        token.next = predecessor(token, wrap=True)

    @m.action
    def hand_on() -> None:
        require(~at_home, ~active[token] | dirty)
        stained.next = dirty
        colour[token] = Colour.WHITE
        token.next = predecessor(token)

    @m.action
    def wake(n: Node, other: Node) -> None:
        require(active[n], n != other)
        active[other] = True
        with when((other > n) & blackens):
            colour[n] = Colour.BLACK

    @m.action
    def rest(n: Node) -> None:
        require(active[n])
        active[n] = False

    detected, terminated = at_home & ~dirty & ~active[token], all_(~active[n] for n in Node)

    @m.always
    def detection_is_right() -> Expr:
        return implies(detected, terminated)

    @m.leads_to(fairness=[weak(probe, hand_on)])
    def termination_is_detected() -> tuple[Expr, Expr]:
        return terminated, detected

    return ends_anywhere(m)


def pointers(direct: bool = True) -> Machine:
    """Every kind of computed index or, without ``direct``, the same through chosen symbols."""
    m = Machine("pointers")
    m.sort(Node, 2, symmetric=True)
    head, link = m.element("head", Node), m.element("link", Node, over=Node)
    load, seen = m.variable("load", (Node, Node), range(1, 3), init=1), m.set("seen", Node, over=Node)
    most = m.constant("most", Node, [2, 2])

    def named(element: Any) -> Any:
        if direct:
            require(~element.is_none())
            return element
        symbol = choose(Node)
        require(symbol == element)
        return symbol

    @m.action
    def point(n: Node) -> None:
        head.next = n

    @m.action
    def attach(n: Node) -> None:
        link[named(head)] = n

    @m.action
    def visit() -> None:
        a = named(head)
        b = named(link[a])
        require(load[a, b] < most[b], ~seen[b].contains(a))
        load[a, b] += 1
        seen[a].add(b)

    @m.action
    def forget() -> None:
        a = named(head)
        mine = seen[a]
        require(load[a, a] > 1)
        load[a, a] -= 1
        mine.assign(mine - seen[named(link[a])])

    return m


def quorums(nodes: int = 4) -> Machine:
    m = Machine("quorums")
    m.sort(Node, nodes, symmetric=True)
    voted = m.set("voted", Node)

    @m.action
    def vote() -> None:
        quorum = choose_subset(Node, "quorum")
        require(voted.is_empty(), quorum.size() >= 2)
        voted.assign(quorum)

    @m.always
    def no_lone_voter() -> Expr:
        return all_(voted.size() != k for k in (1, 9))

    return ends_anywhere(m)


def unguarded() -> Machine:
    m = Machine("unguarded")
    m.sort(Node, 3, ordered=True)
    cursor, marks = m.element("cursor", Node, init=-3), m.variable("marks", Node, range(3), init=0)

    @m.action
    def advance() -> None:
        marks[cursor] = choose(range(1, 3))
        cursor.next = successor(cursor)

    return m


def workers(fairness: Callable[..., Any]) -> Machine:
    """A worker can always finish, but the way to do so keeps changing."""
    m = Machine("workers")
    m.sort(Node, 2)
    day, done = m.scalar("day", bool, init=False), m.variable("done", Node, bool, init=False)

    @m.action
    def turn() -> None:
        day.next = ~day

    @m.action
    def by_day(n: Node) -> None:
        require(day)
        done[n] = ~done[n]

    @m.action
    def by_night(n: Node, worker: Node) -> None:
        require(~day, n != worker)
        done[worker] = ~done[worker]

    @m.eventually(fairness=fairness(by_day, by_night))
    def finishes(n: Node) -> Expr:
        return done[n]

    return m


MACHINES = [termination_detection, pointers, quorums, unguarded]
FAIRNESS = [
    (lambda a, b: [weak(each(a), each(b, "worker"))], True),
    (lambda a, b: [strong(each(b, "worker"), each(a))], True),
    (lambda a, b: [weak(each(a), each(b, "n"))], False),
    (lambda a, b: [weak(each(a)), weak(each(b))], False),
    (lambda a, b: [weak(a, b)], False),
]


def rebuilt(machine: Machine, folder: Path) -> Machine:
    (folder / "spec.py").write_text(describe(machine))
    again: Machine = runpy.run_path(str(folder / "spec.py"))[machine.name]()
    return again


@pytest.mark.extended
def test_termination_detection_needs_its_colours() -> None:
    assert not breadth_first.explore(termination_detection()).violated
    assert set(breadth_first.explore(termination_detection(blackens=False)).violated) == {"detection_is_right"}


@pytest.mark.extended
def test_computed_indices_equal_chosen_symbols() -> None:
    direct, chosen = breadth_first.explore(pointers()), breadth_first.explore(pointers(direct=False))
    assert (direct.distance, direct.fired) == (chosen.distance, chosen.fired)
    assert all(direct.fired.values())
    assert not direct.violated


def test_every_subset_is_chosen_once() -> None:
    found = breadth_first.explore(quorums())
    assert set(found.distance) == {bits for bits in itertools.product((0, 1), repeat=4) if sum(bits) != 1}
    assert found.transitions == 11


@pytest.mark.extended
def test_a_subset_is_not_proved_for_any_size() -> None:
    proof = prove_any_size(quorums, {"nodes": 3}, time_limit=120)
    assert proof.outcome is Outcome.VIOLATED
    assert proof.claimed[0].found_by.parameters["nodes"] >= 9


def test_selecting_a_property_does_not_hide_an_undefined_index() -> None:
    assert prove(unguarded(), properties=["values_in_range"]).outcome is Outcome.VIOLATED
    with pytest.raises(AssertionError, match="advance_is_well_defined"):
        assert_holds(unguarded(), only=["values_in_range"])


def test_a_write_at_none_is_a_violation() -> None:
    assert breadth_first.explore(unguarded()).violated == {"advance_is_well_defined": 3}


@pytest.mark.parametrize(
    ("claim", "defined"),
    [
        (lambda x, h: x[h], False),
        (lambda x, h: h.is_none() | x[h], True),
        (lambda x, h: x[h] | h.is_none(), False),
        (lambda x, h: ite(h.is_none(), True, x[h]), True),
        (lambda x, h: ite(h.is_none(), x[h], True), False),
        (lambda x, h: all_(implies(h == n, x[h]) for n in Node), True),
        (lambda x, h: after(x[h]), True),
        (lambda x, h: after(x[successor(h)]), False),
        (lambda x, h: after(x[successor(h, wrap=True)]), True),
        (lambda x, h: x[successor(h, wrap=True)], False),
    ],
)
def test_a_read_at_none_is_a_violation_unless_it_is_skipped(claim: Callable[..., Expr], defined: bool) -> None:
    m = Machine("reads")
    m.sort(Node, 2, ordered=True)
    x, holder = m.variable("x", Node, bool, init=True), m.element("holder", Node)

    @m.action
    def take(n: Node) -> None:
        holder.next = n

    @m.step
    def read() -> Expr:  # intended
        return claim(x, holder) | True

    assert set(breadth_first.explore(m).violated) == (set() if defined else {"read_is_well_defined"})


@pytest.mark.parametrize("size", [1, 2, 4])
@pytest.mark.parametrize("wrap", [False, True])
@pytest.mark.parametrize(("adjacent", "step"), [(successor, 1), (predecessor, -1)])
def test_adjacent_elements(size: int, wrap: bool, adjacent: Callable[..., Any], step: int) -> None:
    m = Machine("adjacent")
    m.sort(Node, size, ordered=True)
    link = m.element("link", Node, over=Node)

    @m.action
    def connect() -> None:
        for n in Node:
            link[n] = adjacent(n, wrap=wrap)

    wanted = tuple(int(b == ((a + step) % size if wrap else a + step)) for a in range(size) for b in range(size))
    assert max(breadth_first.explore(m).distance) == wanted


@pytest.mark.parametrize(
    ("ours", "python"), [(sum_, sum), (min_, min), (max_, max), (count_, sum), (all_, all), (any_, any)]
)
def test_quantifiers_over_ranges_equal_pythons(ours: Callable[..., Expr], python: Callable[..., int]) -> None:
    m = Machine("ranges")
    m.sort(Node, 2)
    x, done = m.variable("x", Node, range(4), init=one_of(0, 1, 3)), m.scalar("done", bool, init=False)
    domain, init = (bool, False) if python in (all, any) else (range(-99, 99), 0)
    results = [m.scalar(name, domain, init=init) for name in ("inner", "outer", "nested")]

    of_integers = ours in (sum_, min_, max_)

    def term(value: Any, k: int) -> Any:
        return value * k - k * k if of_integers else value > k

    @m.action
    def compute() -> None:
        results[0].next = ours(term(x[n], k) for n in Node for k in range(3))
        results[1].next = ours(term(x[n], k) for k in range(3) for n in Node)
        results[2].next = (sum_ if ours is count_ else ours)(ours(term(x[n], k) for k in range(3)) for n in Node)
        done.next = True

    pairs = itertools.product((0, 1, 3), repeat=2)
    wanted = {(*pair, 1, *[python(term(v, k) for v in pair for k in range(3))] * 3) for pair in pairs}
    assert {state for state in breadth_first.explore(m).distance if state[2]} == wanted


@pytest.mark.parametrize(("values", "vacuous"), [(range(4, 7), False), (range(5, 7), True)])
def test_a_premise_over_a_range_needs_one_reachable_value(values: range, vacuous: bool) -> None:
    m = quorums()
    voted: Any = m.variables[0]

    @m.always
    def claim() -> Expr:
        return all_(implies(count_(voted[n] for n in Node) == k, k > 0) for k in values)

    assert ("claim" in breadth_first.explore(m).unreached_premises) == vacuous


@pytest.mark.parametrize(("fairness", "holds"), FAIRNESS)
def test_fairness_of_a_group(fairness: Callable[..., Any], holds: bool, tmp_path: Path) -> None:
    machine = workers(fairness)
    assert (not breadth_first.explore(rebuilt(machine, tmp_path)).violated) == holds
    assert explore(machine)["finishes"].outcome is (Outcome.HOLDS if holds else Outcome.VIOLATED)


@pytest.mark.parametrize(
    "fairness", [lambda a, b: weak(each(a), b), lambda a, b: weak(each(a), each(b)), lambda a, b: weak(a, a)]
)
def test_a_group_that_does_not_match(fairness: Callable[..., Any]) -> None:
    with pytest.raises(SpecError, match=r"same sorts|twice"):
        workers(fairness)


@pytest.mark.extended
@pytest.mark.parametrize("build", MACHINES)
def test_the_explorer_agrees(build: Callable[[], Machine], tmp_path: Path) -> None:
    machine = build()
    golden, verdict = breadth_first.explore(rebuilt(machine, tmp_path)), explore(machine)
    assert (verdict.coverage.distinct_states, verdict.coverage.actions) == (len(golden.distance), golden.fired)
    assert {p.name for p in verdict.properties if p.outcome is not Outcome.HOLDS} == set(golden.violated)


@pytest.mark.extended
@pytest.mark.parametrize("build", MACHINES)
def test_bounded_model_checking_agrees(build: Callable[[], Machine]) -> None:
    machine = build()
    names = [p.name for p in machine.properties if p.kind.is_universal]
    assert disagreement_of_bounded(machine, names, expected(machine), 5) is None


@pytest.mark.peers
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize("build", MACHINES)
def test_spin_and_tlc_agree(build: Callable[[], Machine], peer: str, tmp_path: Path) -> None:
    needs(missing_for_spin() if peer == "spin" else missing_for_tlc())
    machine = build()
    assert PEERS[peer](machine, expected(machine), tmp_path) is None


@pytest.mark.peers
@pytest.mark.parametrize(("fairness", "holds"), FAIRNESS)
def test_tlc_agrees_on_groups(fairness: Callable[..., Any], holds: bool, tmp_path: Path) -> None:
    needs(missing_for_tlc())
    assert (run_tlc(tla(workers(fairness)), tmp_path).violated is None) == holds
