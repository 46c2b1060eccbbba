"""A batch search must agree with a plain check of each of its points."""

import itertools

import pytest

import gangproof
from model.explore import explore
from model.language import Machine, Sort, all_, in_order, ite, local, one_of, require, sum_, when
from model.parameters.declarations import declarations_at
from model.parameters.draws.batch_search import BatchSearch, point_of
from model.results.verdict import Outcome

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


class Team(Sort):
    pass


def preempting(
    size: tuple[int, ...] = (1, 2), team: tuple[int, ...] = (0, 1), share: tuple[int, ...] = (1, 1)
) -> Machine:
    """A job of a team below its share evicts others in the order of their size."""
    m = Machine("preempting")
    m.sort(Job, len(size), ordered=True)
    m.sort(Team, len(share))
    need, owner = m.constant("need", Job, size), m.mapping("owner", Job, Team, team)
    guaranteed = m.constant("guaranteed", Team, share)
    runs = m.variable("runs", Job, bool, init=[one_of(False, True), *[False] * (len(size) - 1)])

    def used():
        return sum_(ite(runs[k], need[k], 0) for k in Job)

    @m.initially
    def fits():
        return used() <= 3

    @m.action
    def start(j: Job):
        require(~runs[j], sum_(ite(runs[k] & (owner[k] == owner[j]), need[k], 0) for k in Job) < guaranteed[owner[j]])
        free = local(3 - used())
        for k in in_order(Job, key=lambda k: need[k], where=lambda k: runs[k] & (owner[k] != owner[j])):
            with when(free < need[j]):
                runs[k] = False
                free.next += need[k]
        runs[j] = True

    @m.terminal
    def settled():
        return ~m.any_enabled()

    @m.always
    def within_node():
        return used() <= 3

    @m.eventually(fairness=[m.progress()])
    def comes_to_rest():
        return ~m.any_enabled()

    return m


def violated(verdict):
    return {result.name for result in verdict.properties if result.outcome is Outcome.VIOLATED}


def test_a_batch_search_finds_the_violations_of_a_plain_check_alone_and_in_a_batch():
    choices = itertools.product([(1, 2), (2, 2), (4, 1)], [(0, 1), (1, 1)], [(1, 1), (0, 3), (3, 3)])
    points = [dict(zip(("size", "team", "share"), values, strict=True)) for values in choices]
    tables = [declarations_at(preempting, point).tables for point in points]
    batch = BatchSearch(preempting(), tables)
    plain = [explore(preempting(**point)) for point in points]
    assert {frozenset(violated(verdict)) for verdict in plain} == {
        frozenset(),
        frozenset({"within_node"}),
        frozenset({"comes_to_rest"}),
        frozenset({"within_node", "comes_to_rest"}),
    }
    for own, expected in zip(tables, plain, strict=True):
        alone = batch.search([own], 1_000).verdict
        assert violated(alone) == violated(expected)
        assert alone.coverage.actions == expected.coverage.actions
    together = batch.search(tables, 1_000).verdict
    assert together.coverage.distinct_states == sum(verdict.coverage.distinct_states for verdict in plain)
    for name in ("within_node", "comes_to_rest"):
        assert name in violated(plain[point_of(together[name].trace)])


def misleading(size: tuple[int, ...] = (1, 1, 1), room: tuple[int, ...] = (2, 2, 2)) -> Machine:
    """Right at every point. Its guard is left out only where no job is too large, which a batch search cannot know."""
    m = Machine("misleading")
    m.sort(Job, len(size))
    need, capacity = m.constant("need", Job, size), m.constant("capacity", Job, room)
    runs = m.variable("runs", Job, bool, init=False)
    needs_guard = any(own > limit for own, limit in zip(size, room, strict=True))

    @m.action
    def toggle(j: Job):
        runs[j] = ~runs[j] & (need[j] <= capacity[j]) if needs_guard else ~runs[j]

    @m.always
    def fits():
        return all_(~runs[j] | (need[j] <= capacity[j]) for j in Job)

    return m


def test_a_suspect_that_a_plain_check_clears_is_no_fault():
    result = gangproof.check(misleading, draws=40)
    assert result.draws.screened > 0
    assert (violated(result), result.draws.undeclared) == (set(), ())


def computed(kind: tuple[int, ...] = (1, 1, 1, 1, 1), quota: int = 3) -> Machine:
    """Python looks up each size, so no box can open ``kind``. Ten of its 243 small values have a fault."""
    m = Machine("computed")
    m.sort(Job, len(kind))
    need = m.constant("need", Job, [{1: 1, 2: 10, 3: 100}.get(each, 0) for each in kind])
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def toggle(j: Job):
        require(need[j] + quota > 0)
        runs[j] = ~runs[j]

    @m.always
    def never_that_load():
        return sum_(ite(runs[j], need[j], 0) for j in Job) != 320

    return m


def test_the_draws_find_a_rare_fault_in_a_table_that_python_computes():
    result = gangproof.check(computed, draws=30)
    assert sorted(result.scopes[-1].verdict.parameters["kind"]) == [2, 2, 3, 3, 3]
    assert result.scopes[-1].verdict.parameters["quota"] == 3


def test_the_draws_find_a_loop_that_needs_other_tables():
    result = gangproof.check(preempting, draws=10, only="comes_to_rest")
    assert result.leading_violation.name == "comes_to_rest"
    assert violated(gangproof.check(preempting, **result.scopes[-1].scope.parameters)) >= {"comes_to_rest"}
