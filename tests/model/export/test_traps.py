"""Small specs that have misled a translation. Each goes through every route."""

from collections import Counter

import pytest

from model.language import (
    Machine,
    Sort,
    after,
    all_,
    among,
    any_,
    count_,
    each,
    implies,
    in_order,
    is_argmin,
    max_,
    min_,
    require,
    share,
    then,
    weak,
    when,
)
from model.lowering.lower import lower_as_released
from model.parameters.smt.solving import Deadline
from model.prove.any_size import prove_any_size
from model.prove.certificate.check import Answer
from model.prove.certificate.write import Invariant, certificate, text_of
from model.results.errors import FileError
from tests.helpers.model.breadth_first import explore
from tests.helpers.model.certificates import checked, lights, with_lemmas, written
from tests.helpers.model.peers import missing_for_spin, missing_for_tlc
from tests.helpers.model.routes import OWN_ROUTES, Budget, Routes
from tests.model.export.test_peers import needs


class Job(Sort):
    pass


class Node(Sort):
    pass


def guard_inside_a_condition():
    m = Machine("lock")
    m.sort(Job, 3, symmetric=True)
    holder = m.element("holder", Job)
    idle = m.scalar("idle", range(4), init=0)

    @m.action
    def acquire(j: Job):
        require(holder.is_none())
        holder.next = j
        idle.next = 0

    @m.action
    def tick():
        with when(holder.is_none() & (idle != 3)):
            idle.next += 1

    @m.always
    def busy_is_not_idle():
        return implies(~holder.is_none(), idle == 0)

    return m


def count_of_argmin():
    m = Machine("tickets")
    m.sort(Job, 2)
    waiting = m.variable("waiting", Job, bool, init=False)
    priority = m.variable("priority", Job, range(2), init=0)

    @m.action
    def flip(j: Job):
        priority[j] = 1 - priority[j]
        waiting[j] = ~waiting[j]

    @m.always
    def no_negative_ties():
        return count_(is_argmin(j, lambda k: priority[k], where=lambda k: waiting[k]) for j in Job) >= 0

    return m


def names_of_helpers_and_tools():
    m = Machine("names")
    m.sort(Job, names=["defined", "ENABLED"])
    first = m.scalar("new_0", range(3), init=1)
    second = m.scalar("new_1", range(3), init=2)
    pairs = m.variable("pairs", (Job, Job), bool, init=False)
    others = [
        m.scalar(name, bool, init=False) for name in ("pairs_", "var_pairs", "holds_kept", "sv", "not", "COROLLARY")
    ]
    m.variable("weight", Job, range(3), init=[1, 2])

    @m.action
    def exchange(j: Job):
        before = first.now
        first.next = second
        second.next = before
        pairs[j, j] = True
        for other in others:
            other.next = True

    @m.always
    def kept():
        return first + second == 3

    @m.step
    def TYPE():  # intended
        return among(first, 1, 2)

    return m


def negative_values_and_shares():
    m = Machine("weights")
    m.sort(Job, 2)
    weight = m.constant("weight", Job, [1, 2])
    used = m.variable("used", Job, range(-2, 3), init=[-2, 0])

    @m.action
    def give(j: Job):
        require(used[j] < weight[j])
        used[j] += 1

    @m.terminal
    def full():
        return all_(used[j] == weight[j] for j in Job)

    @m.leads_to(fairness=[weak(each(give))])
    def catches_up(j: Job):
        return used[j] == 0, all_(share(used[j], weight[j]) >= share(used[k], weight[k]) for k in Job)

    return m


def conflict_before_a_guard(guard=lambda a, b, load, last: a != b):
    m = Machine("move")
    m.sort(Job, 2)
    load = m.variable("load", Job, range(2), init=0)
    last = m.scalar("last", range(2), init=0)

    @m.action
    def move(a: Job, b: Job):
        load[a] = 0
        load[b] = 1
        for _ in in_order(range(1)):
            last.next = load[b]
        then()
        require(guard(a, b, load, last))

    return m


TRAPS = [
    guard_inside_a_condition,
    count_of_argmin,
    names_of_helpers_and_tools,
    negative_values_and_shares,
    conflict_before_a_guard,
]


@pytest.mark.extended
@pytest.mark.parametrize("trap", TRAPS)
def test_our_own_routes(trap, tmp_path):
    routes = Routes(trap(), tmp_path, Counter(), seconds=10)
    assert not routes.known.violated
    for route in OWN_ROUTES:
        route(routes)
    assert routes.answers["certificate verified"]


@pytest.mark.peers
@pytest.mark.parametrize("trap", TRAPS)
def test_spin_and_tlc(trap, tmp_path):
    needs(missing_for_spin() or missing_for_tlc())
    routes = Routes(trap(), tmp_path, Counter())
    routes.spin()
    routes.tlc()


@pytest.mark.parametrize("guard", [lambda a, b, load, last: load[a] == 0, lambda a, b, load, last: last == 1])
def test_a_guard_that_depends_on_a_conflict_disables_nothing(guard, tmp_path):
    machine = conflict_before_a_guard(guard)
    assert explore(machine).violated == {"one_write_per_cell": 1}
    Routes(machine, tmp_path, Counter()).explorer()


def test_symmetric_elements_that_start_differently(tmp_path):
    m = Machine("uneven")
    m.sort(Job, 2, symmetric=True)
    held = m.variable("held", Job, range(2), init=[1, 0])

    @m.action
    def take(j: Job):
        require(held[j] == 0)
        held[j] = 1

    @m.step
    def nothing_changes():
        return all_(after(held[j]) == held[j] for j in Job)

    routes = Routes(m, tmp_path, Counter(), seconds=10)
    for route in OWN_ROUTES:
        route(routes)
    assert routes.proof["nothing_changes"].verdict.trace is not None


def test_a_certificate_in_which_any_conflict_enables_a_guard_is_checked_with_our_guards(tmp_path):
    machine = conflict_before_a_guard()
    stored = text_of(certificate(lower_as_released(machine), Invariant(("values_in_range",), 1)))
    assert "|can move(job1, job1)|" in stored
    assert checked(stored, machine, tmp_path).answer is Answer.VERIFIED


@pytest.mark.extended
def test_a_certificate_that_no_solver_reads_is_bad_input(tmp_path):
    with pytest.raises(FileError, match="cvc5 cannot read"):
        checked(with_lemmas(lights(), ("<", ("*", "x", "x"), "4")), lights(), tmp_path)
    early = "(define-fun early () Bool |the start|)\n"
    with pytest.raises(FileError, match=r"smt2:1: .the start. is used before its definition"):
        checked(early + written(lights()), lights(), tmp_path)


@pytest.mark.extended
def test_a_proof_for_any_size_stops_among_its_counters():
    def ranks(jobs: int, nodes: int):
        m = Machine("ranks")
        m.sort(Job, jobs)
        m.sort(Node, nodes)
        bar = m.scalar("bar", range(3), init=2)
        rank = m.variable("rank", Job, range(2), init=0)
        done = m.variable("done", Job, bool, init=False)
        on = m.variable("on", (Job, Node), bool, init=False)

        @m.action
        def cycle():
            require(any_(~done[j] for j in Job))
            for j in Job:
                with when(~done[j]):
                    rank[j] = max_(0, min_(1, count_(~on[j, n] for n in Node) // 2))

        @m.action
        def bind(j: Job, n: Node):
            require(~on[j, n], bar >= rank[j])
            on[j, n] = True

        @m.action
        def finish(j: Job):
            require(~done[j], count_(on[j, n] for n in Node) >= 2)
            done[j] = True

        @m.always
        def few_open():
            return count_(~done[j] for j in Job) <= 3

        @m.always
        def few_above():
            return count_(bar <= rank[j] for j in Job) <= 2

        return m

    budget = Budget(2)
    prove_any_size(ranks, {"jobs": 3, "nodes": 2}, deadline=Deadline(None, budget.is_spent))
    budget.assert_kept()
