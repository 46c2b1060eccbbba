"""Weak and strong fairness on small machines with known answers."""

import enum
from collections.abc import Callable, Sequence

import pytest

from model.language import Expr, Fairness, Machine, Sort, all_, any_, choose, each, ite, require, strong, weak
from model.results.verdict import Outcome, PropertyVerdict
from tests.helpers.model.lively import check_liveness

HOLDS, VIOLATED, VACUOUS = Outcome.HOLDS, Outcome.VIOLATED, Outcome.VACUOUS


class App(Sort):
    """An application."""


class Node(Sort):
    """A node."""


class Light(enum.Enum):
    RED = 0
    GREEN = 1
    BROKEN = 2


def answer(machine: Machine) -> PropertyVerdict:
    """The verdict of the machine's only liveness property, checked against the interpreter."""
    _, found = check_liveness(machine)
    (p,) = (p for p in machine.properties if p.kind.is_liveness)
    return found[p.name]


def loop_of(found: PropertyVerdict) -> tuple[list[str], list[str]]:
    """The steps of the stem, and those of the loop."""
    assert found.trace is not None
    calls = [step.call for step in found.trace.steps]
    return calls[: found.trace.loop_start], calls[found.trace.loop_start :]


# ---- one light


def light(fairness: Callable[[Machine, dict[str, Callable[..., None]]], Sequence[Fairness]]) -> Machine:
    """A light that alternates between red and green, and can break only while green."""
    m = Machine("light")
    color = m.scalar("color", Light, init=Light.RED)

    @m.action
    def go() -> None:
        require(color == Light.RED)
        color.next = Light.GREEN

    @m.action
    def stop() -> None:
        require(color == Light.GREEN)
        color.next = Light.RED

    @m.action
    def breaks() -> None:
        require(color == Light.GREEN)
        color.next = Light.BROKEN

    @m.action
    def flicker() -> None:
        """Changes nothing."""
        color.next = color

    @m.eventually(fairness=fairness(m, {"go": go, "stop": stop, "breaks": breaks, "flicker": flicker}))
    def broken() -> Expr:
        return color == Light.BROKEN

    return m


def test_without_fairness_a_run_may_stop_at_once() -> None:
    found = answer(light(lambda m, a: []))
    assert found.outcome is VIOLATED
    assert loop_of(found) == ([], [])


def test_a_step_that_changes_nothing_is_no_progress() -> None:
    """Otherwise a run that only flickers would count as progress."""
    found = answer(light(lambda m, a: [m.progress(), strong(a["flicker"])]))
    assert loop_of(found) == ([], ["go()", "stop()"])


def test_weak_fairness_does_not_force_an_intermittent_action() -> None:
    found = answer(light(lambda m, a: [weak(a["go"]), weak(a["stop"]), weak(a["breaks"])]))
    assert found.outcome is VIOLATED
    assert loop_of(found) == ([], ["go()", "stop()"])


def test_strong_fairness_forces_an_intermittent_action() -> None:
    assert answer(light(lambda m, a: [weak(a["go"]), strong(a["breaks"])])).outcome is HOLDS


def test_strong_fairness_does_not_enable_an_action() -> None:
    found = answer(light(lambda m, a: [strong(a["breaks"])]))
    assert loop_of(found) == ([], [])


def test_weak_fairness_forces_an_action_that_stays_enabled() -> None:
    """The light stays green until it breaks."""
    m = Machine("light")
    color = m.scalar("color", Light, init=Light.GREEN)

    @m.action
    def breaks() -> None:
        require(color == Light.GREEN)
        color.next = Light.BROKEN

    @m.eventually(fairness=[weak(breaks)])
    def broken() -> Expr:
        return color == Light.BROKEN

    assert answer(m).outcome is HOLDS


def test_progress_rules_out_stopping_only() -> None:
    found = answer(light(lambda m, a: [m.progress()]))
    assert loop_of(found) == ([], ["go()", "stop()"])


# ---- several applications


def server(
    fairness: Callable[[Callable[..., None]], Sequence[Fairness]], *, forever: bool, some: bool = False
) -> Machine:
    """Applications are served, once or again and again."""
    m = Machine("server")
    m.sort(App, 3, symmetric=True)
    served = m.variable("served", App, range(3), init=0)

    @m.action
    def serve(a: App) -> None:
        require((served[a] < 2) | forever)
        served[a] = (served[a] + 1) % 3 if forever else served[a] + 1

    if some:

        @m.eventually(fairness=fairness(serve))
        def somebody_is_served() -> Expr:
            return any_(served[a] == 2 for a in App)

    else:

        @m.eventually(fairness=fairness(serve))
        def everybody_is_served(a: App) -> Expr:
            return served[a] == 2

    return m


def test_fairness_of_an_action_may_starve_an_argument() -> None:
    """Serving other applications satisfies the fairness, so one may starve."""
    found = answer(server(lambda serve: [weak(serve)], forever=True))
    assert found.outcome is VIOLATED
    assert "for a = app1" in found.how
    stem, loop = loop_of(found)
    assert stem == []
    assert len(set(loop)) == 1
    assert len(loop) == 3
    assert loop[0] != "serve(app1)"


def test_each_argument_gets_its_turn() -> None:
    assert answer(server(lambda serve: [weak(each(serve))], forever=True)).outcome is HOLDS


def test_some_argument_is_enough_where_the_others_run_out() -> None:
    assert answer(server(lambda serve: [weak(serve)], forever=False)).outcome is HOLDS


def test_some_argument_is_enough_for_somebody() -> None:
    assert answer(server(lambda serve: [weak(serve)], forever=True, some=True)).outcome is HOLDS


def placement(fairness: Callable[[Callable[..., None]], Sequence[Fairness]]) -> Machine:
    """Applications are put on and taken off two nodes, one per node. Each should eventually get a node."""
    m = Machine("placement")
    m.sort(App, 2)
    m.sort(Node, 2)
    on = m.variable("on", (App, Node), bool, init=False)
    had = m.variable("had", App, bool, init=False)

    @m.action
    def put(a: App, n: Node) -> None:
        require(all_(~on[b, n] for b in App), all_(~on[a, k] for k in Node))
        on[a, n] = True
        had[a] = True

    @m.action
    def take(a: App) -> None:
        require(any_(on[a, n] for n in Node))
        for n in Node:
            on[a, n] = False

    @m.eventually(fairness=fairness(put))
    def gets_a_node(a: App) -> Expr:
        return had[a]

    return m


@pytest.mark.parametrize(
    ("fairness", "outcome"),
    [
        (lambda put: [weak(put)], VIOLATED),
        (lambda put: [strong(put)], VIOLATED),
        (lambda put: [weak(each(put, "n"))], VIOLATED),
        (lambda put: [weak(each(put))], VIOLATED),  # the other application moves from node to node
        (lambda put: [weak(each(put, "a"))], HOLDS),  # one node is always free for it
        (lambda put: [strong(each(put))], HOLDS),
        (lambda put: [strong(each(put, "a"))], HOLDS),
    ],
)
def test_each_of_some_parameters(
    fairness: Callable[[Callable[..., None]], Sequence[Fairness]], outcome: Outcome
) -> None:
    assert answer(placement(fairness)).outcome is outcome


# ---- ends


def ending(terminal: bool) -> Machine:
    """Counts down from 2, and may jam at 1."""
    m = Machine("ending")
    left = m.scalar("left", range(3), init=2)
    stuck = m.scalar("stuck", bool, init=False)

    @m.action
    def count() -> None:
        require(left > 0, ~stuck)
        left.next -= 1

    @m.action
    def jam() -> None:
        require(left == 1, ~stuck)
        stuck.next = True

    if terminal:

        @m.terminal
        def may_end() -> bool:
            return True

    @m.eventually(fairness=[strong(count), strong(jam)])
    def counted() -> Expr:
        return left == 0

    return m


@pytest.mark.parametrize("terminal", [True, False])
def test_a_run_that_ends_stays_in_its_last_state(terminal: bool) -> None:
    """The last state repeats forever, whether it is terminal or a deadlock."""
    found = answer(ending(terminal))
    assert found.outcome is VIOLATED
    assert loop_of(found) == (["count()", "jam()"], [])


def test_a_run_that_stops_at_an_invalid_step_decides_nothing() -> None:
    """Fairness demands the step, so the run is no counterexample. It has no successor, so nothing is proved either."""
    m = Machine("overflow")
    x = m.scalar("x", range(2), init=0)

    @m.action
    def grow() -> None:
        x.next += 1

    @m.eventually(fairness=[strong(grow)])
    def never() -> Expr:
        return x == 5

    found = answer(m)
    assert found.outcome is Outcome.UNKNOWN
    assert found.trace is None


def test_an_invalid_step_hides_no_real_loop() -> None:
    m = Machine("both")
    x = m.scalar("x", range(4), init=0)

    @m.action
    def slip() -> None:
        require(x == 1)
        x.next = 9

    @m.action
    def go() -> None:
        require(x != 1)
        x.next = ite(x == 0, choose([1, 2]), 5 - x)

    @m.eventually(fairness=[m.progress()])
    def never() -> Expr:
        return x == 5

    assert loop_of(answer(m)) == (["go(2)"], ["go(1)", "go(1)"])


# ---- leads_to


def requests(fairness: Sequence[str], *, lossy: bool = False) -> Machine:
    """Applications ask repeatedly. With ``lossy``, one is answered only while no other asks."""
    m = Machine("requests")
    m.sort(App, 2)
    asking = m.variable("asking", App, bool, init=False)

    @m.action
    def ask(a: App) -> None:
        require(~asking[a])
        asking[a] = True

    @m.action
    def reply(a: App) -> None:
        require(asking[a], True if not lossy else all_((b == a) | ~asking[b] for b in App))
        asking[a] = False

    kinds = {"weak": weak(reply), "weak each": weak(each(reply)), "strong each": strong(each(reply))}

    @m.leads_to(fairness=[kinds[f] for f in fairness])
    def every_request_is_answered(a: App) -> tuple[Expr, Expr]:
        return asking[a], ~asking[a]

    return m


@pytest.mark.parametrize(
    ("fairness", "lossy", "outcome"),
    [
        ([], False, VIOLATED),
        (["weak"], False, VIOLATED),
        (["weak each"], False, HOLDS),
        (["weak each"], True, VIOLATED),
        (["strong each"], True, VIOLATED),  # both ask forever, and neither can be answered
    ],
)
def test_every_premise_is_followed(fairness: Sequence[str], lossy: bool, outcome: Outcome) -> None:
    found = answer(requests(fairness, lossy=lossy))
    assert found.outcome is outcome
    if not fairness:
        assert loop_of(found) == (["ask(app1)"], [])


def levels(goal: int) -> Machine:
    """Counts up to 3, then returns to 1 or alternates between 4 and 5. Two states satisfy the premise."""
    m = Machine("levels")
    x = m.scalar("x", range(6), init=0)

    @m.action
    def up() -> None:
        require(x < 5)
        x.next += 1

    @m.action
    def down() -> None:
        require(x == 5)
        x.next -= 1

    @m.action
    def reset() -> None:
        require(x == 3)
        x.next = 1

    @m.leads_to(fairness=[weak(up), weak(down)])
    def premise_leads_to_goal() -> tuple[Expr, Expr]:
        return (x == 1) | (x == 3), x == goal

    return m


def test_several_premises() -> None:
    """1 leads to 3. From 3, a run returns to 1 or never visits either again."""
    found = answer(levels(0))
    assert found.outcome is VIOLATED
    assert loop_of(found) == (["up()"], ["up()", "up()", "reset()"])
    found = answer(levels(2))
    assert loop_of(found) == (["up()"] * 4, ["up()", "down()"])
    assert answer(levels(3)).outcome is HOLDS


def test_a_premise_inside_the_loop() -> None:
    """The goal must be false on the whole loop, not only after the premise."""
    m = Machine("round")
    x = m.scalar("x", range(4), init=0)

    @m.action
    def step() -> None:
        x.next = (x + 1) % 4

    @m.leads_to(fairness=[weak(step)])
    def two_leads_to_one() -> tuple[Expr, Expr]:
        return x == 2, x == 1

    assert answer(m).outcome is HOLDS


def test_vacuous() -> None:
    m = Machine("idle")
    x = m.scalar("x", range(3), init=0)

    @m.action
    def toggle() -> None:
        x.next = 1 - x

    @m.leads_to(fairness=[weak(toggle)])
    def two_leads_to_one() -> tuple[Expr, Expr]:
        return x == 2, x == 1

    found = answer(m)
    assert (found.outcome, found.how) == (VACUOUS, "its condition is never true: x == 2")


def test_a_trivial_goal_is_reported() -> None:
    m = Machine("idle")
    x = m.scalar("x", range(2), init=0)

    @m.action
    def toggle() -> None:
        x.next = 1 - x

    @m.leads_to(fairness=[])
    def zero_is_less_than_two() -> tuple[Expr, Expr]:
        return x == 0, x < 2

    found = answer(m)
    assert (found.outcome, found.how) == (
        HOLDS,
        "in every fair run through all 2 states, trivially: the goal holds whenever the premise does",
    )


def test_fairness_does_not_apply_to_each_choice() -> None:
    """Fairness does not apply to each choice, so one value may never come up."""
    m = Machine("coin")
    m.sort(App, 1)
    side = m.variable("side", App, range(3), init=0)

    @m.action
    def toss(a: App) -> None:
        up = choose(range(3), "up")
        require(up != side[a])
        side[a] = up

    @m.eventually(fairness=[strong(each(toss))])
    def two(a: App) -> Expr:
        return side[a] == 2

    found = answer(m)
    assert found.outcome is VIOLATED
    assert loop_of(found) == ([], ["toss(app1, 1)", "toss(app1, 0)"])
