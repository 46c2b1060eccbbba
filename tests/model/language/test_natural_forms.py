"""What the first draft of a real proposal says: a named element, a list of choices, and loops in turn or in reverse."""

import enum

import pytest

import gangproof
from gangproof import Outcome
from model.explore import explore
from model.language import (
    Expr,
    Machine,
    Sort,
    SpecError,
    all_,
    any_,
    choose,
    count_,
    in_order,
    let,
    local,
    require,
    sum_,
    then,
    when,
)
from model.semantics import Semantics


class Job(Sort):
    pass


class Queue(Sort):
    pass


class Resource(Sort):
    pass


class Answer(enum.Enum):
    NONE = 0
    RETRY = 1
    READY = 2
    REJECTED = 3


def successors(machine: Machine) -> set[tuple[int, ...]]:
    """The states after one step from the start."""
    semantics = Semantics(machine)
    (start,) = semantics.initial_states()
    return {semantics.fire(i, start) for i in semantics.instances if semantics.is_enabled(i, start)}


# ---- a named element


def with_root(queues: int = 3, is_careless: bool = False) -> Machine:
    """Any queue but the root may close."""
    m = Machine("with_root")
    m.sort(Queue, queues, symmetric=True)
    root = m.named_element("root", Queue, 0)
    closed = m.variable("closed", Queue, bool, init=False)

    @m.action
    def toggle(q: Queue) -> None:
        # The fault needs four queues.
        require((q != root) | (is_careless & (count_(closed[other] for other in Queue) >= 3)))
        closed[q] = ~closed[q]

    @m.always
    def root_stays_open() -> Expr:
        return ~closed[root]

    return m


def test_a_named_element_is_an_index() -> None:
    m = Machine("named")
    m.sort(Resource, names=["cpu", "gpu"])
    gpu = m.named_element("gpu", Resource)
    request = m.constant("request", Resource, [5, 2])
    used = m.variable("used", Resource, range(9), init=0)

    @m.action
    def take() -> None:
        used[gpu] += request[gpu]

    assert successors(m) == {(0, 2)}


def test_symmetry_reduction_leaves_a_named_element_in_place() -> None:
    assert explore(with_root(4), symmetry=True).coverage.distinct_states == 4
    assert explore(with_root(4, is_careless=True), symmetry=True)["root_stays_open"].outcome is Outcome.VIOLATED


@pytest.mark.extended
def test_a_proof_with_a_named_element() -> None:
    assert gangproof.prove(with_root, any_size=True, only="root_stays_open").outcome is Outcome.HOLDS
    careless = gangproof.prove(with_root, is_careless=True, any_size=True, only="root_stays_open")
    assert careless.outcome is Outcome.VIOLATED


def crowded_root(queues: int = 1) -> Machine:
    """At its default size, the root is the only queue. The fault needs more queues than any search tries."""
    m = Machine("crowded_root")
    m.sort(Queue, queues)
    root = m.named_element("root", Queue, 0)
    closed = m.variable("closed", Queue, bool, init=False)

    @m.action
    def close(q: Queue) -> None:
        closed[q] = True

    @m.always
    def few_others_close() -> Expr:
        return count_(closed[q] & (q != root) for q in Queue) < 500

    return m


@pytest.mark.slow
def test_a_proof_does_not_take_every_element_for_the_named_one() -> None:
    proof = gangproof.prove(crowded_root, any_values=True, only="few_others_close", time_limit=20)
    assert proof.outcome is not Outcome.HOLDS


@pytest.mark.parametrize(
    ("index", "advice"),
    [
        (lambda: "gpu", 'gpu = m.named_element("gpu", Resource)'),
        (lambda: Resource["gpu"], 'gpu = m.named_element("gpu", Resource)'),
        (lambda: 1, 'm.named_element("the_resource", Resource, 1)'),
    ],
)
def test_a_literal_element_is_told_how_to_name_it(index, advice: str) -> None:
    m = Machine("literal")
    m.sort(Resource, names=["cpu", "gpu"])
    used = m.variable("used", Resource, bool, init=False)
    with pytest.raises(SpecError) as caught:

        @m.action
        def take() -> None:
            used[index()] = True

    assert advice in caught.value.message


# ---- choices


@pytest.mark.parametrize(
    ("domain", "init", "options"), [(Answer, Answer.NONE, [Answer.REJECTED, Answer.RETRY]), (range(5), 0, (1, 3))]
)
def test_a_choice_from_a_list(domain, init, options) -> None:
    m = Machine("choice")
    answer = m.scalar("answer", domain, init=init)

    @m.action
    def reply() -> None:
        answer.next = choose(options)

    assert successors(m) == {(1,), (3,)}


@pytest.mark.parametrize("options", [[], [1, Answer.RETRY], [0, None], [0.5]])
def test_other_lists_are_refused(options) -> None:
    m = Machine("choice")
    answer = m.scalar("answer", range(2), init=0)
    with pytest.raises(SpecError, match="members of one enum, or with integers"):

        @m.action
        def reply() -> None:
            answer.next = choose(options)


# ---- loops


def digits() -> tuple[Machine, object, object]:
    """A loop appends the digit of each job to ``seen``."""
    m = Machine("digits")
    m.sort(Job, 4, ordered=True)
    return m, m.scalar("seen", range(10**8), init=0), m.constant("digit", Job, [1, 2, 3, 4])


def test_a_reversed_loop_also_reverses_ties() -> None:
    m, seen, digit = digits()

    @m.action
    def plain() -> None:
        for j in reversed(in_order(Job)):
            seen.next = 10 * seen + digit[j]

    @m.action
    def by_key() -> None:
        for j in reversed(in_order(Job, key=lambda j: digit[j] % 2, where=lambda j: digit[j] != 4)):
            seen.next = 10 * seen + digit[j]

    @m.action
    def numbers() -> None:
        for number in reversed(in_order(range(5, 8))):
            seen.next = 10 * seen + number

    assert successors(m) == {(4321,), (312,), (765,)}


def test_loops_in_turn_share_a_name() -> None:
    m, seen, digit = digits()

    @m.action
    def twice() -> None:
        for j in in_order(Job, where=lambda j: digit[j] < 3):
            seen.next = 10 * seen + digit[j]
        for j in in_order(Job):
            is_this = lambda k: k == j
            seen.next = 10 * seen + sum_(digit[k] * count_([is_this(k)]) for k in Job)

    assert successors(m) == {(121234,)}


def test_the_variable_of_a_finished_loop_has_no_value() -> None:
    m, seen, digit = digits()
    with pytest.raises(SpecError, match=r"\bj\b"):

        @m.action
        def stale() -> None:
            for j in in_order(Job):
                seen.next += digit[j]
            for _ in in_order(range(2)):
                seen.next += digit[j]
                for j in in_order(Job):
                    seen.next += digit[j]


# ---- what cannot be accepted


def test_endless_recursion_is_told_to_count_levels() -> None:
    m = Machine("tree")
    m.sort(Queue, 3)
    parent = m.mapping("parent", Queue, Queue, [0, 0, 1])
    busy = m.variable("busy", Queue, bool, init=False)

    def is_busy(q: Queue) -> Expr:
        return busy[q] | any_((parent[child] == q) & is_busy(child) for child in Queue)

    with pytest.raises(SpecError, match="levels - 1"):

        @m.always
        def idle() -> Expr:
            return all_(~is_busy(q) for q in Queue)


def test_a_float_is_told_to_use_a_smaller_unit() -> None:
    m, seen, _ = digits()
    with pytest.raises(SpecError, match="smaller unit"):
        m.scalar("usage", float, init=0)
    with pytest.raises(SpecError, match="smaller unit"):

        @m.action
        def decay() -> None:
            seen.next = 0.5 * seen


# ---- variations


def sweeping() -> Machine:
    m = Machine("sweeping")
    m.sort(Job, 2, ordered=True)
    m.sort(Queue, 2)
    home = m.mapping("home", Job, Queue, [0, 1])
    root = m.named_element("root", Queue, 0)
    runs = m.variable("runs", Job, bool, init=True)
    seen = m.variable("seen", Queue, bool, init=False)

    def evict(j: Job, did_run: Expr) -> None:
        runs[j] = ~did_run

    def note(j: Job) -> Expr:
        found = local(False)
        was = runs[j]
        runs[j] = False
        then()
        found.next = was
        then()
        return found

    @m.action
    def sweep() -> None:
        before = let(runs)
        for j in in_order(Job):
            with when(home[j] != root):
                evict(j, before[j])
        seen[root] = True

    @m.action
    def first(j: Job) -> None:
        require(note(j))

    return m


def test_a_variation_uses_a_mapping_and_a_named_element() -> None:
    new = gangproof.vary(sweeping)
    s = new.state
    new.remove("sweep")
    new.add_guard("first", lambda j: s.home[j] != s.root)

    @new.extend("first")
    def mark(j) -> None:
        s.seen[s.home[j]] = True

    assert successors(new) == {(1, 0, 0, 1)}


def test_a_variation_replaces_helpers_of_a_loop_and_of_stages() -> None:
    new = gangproof.vary(sweeping)
    new.replace_helper("note", lambda j, old: old(j) & (new.state.home[j] == new.state.root))

    @new.replace_helper("evict")
    def evict(j, did_run, old) -> None:
        old(j, did_run)
        new.state.seen[new.state.home[j]] = did_run

    assert successors(new) == {(1, 0, 1, 1), (0, 1, 0, 0)}
