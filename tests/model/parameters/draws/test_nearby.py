"""The draws look one element beyond the given sizes, and say how far they have looked."""

import enum

import pytest

import gangproof
from model.language import Machine, Sort, after, all_, any_, count_, ite, require, sum_, when
from model.results.verdict import Outcome

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


class Phase(enum.Enum):
    WAITING = 0
    RUNNING = 1
    DONE = 2


def reserving(
    size: tuple[int, ...] = (1, 2, 1), priority: tuple[int, ...] = (0, 1, 0), *, any_start_ends_it: bool = False
) -> Machine:
    """A job that does not fit reserves the pool against lower jobs. The slip needs four jobs and three priorities."""
    m = Machine("reserving")
    m.sort(Job, len(size))
    need, rank = m.constant("need", Job, size), m.constant("rank", Job, priority)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    reserves = m.variable("reserves", Job, bool, init=False)
    has_reserved = m.variable("has_reserved", Job, bool, init=False)

    def fits(j):
        return need[j] + sum_(ite(phase[k] == Phase.RUNNING, need[k], 0) for k in Job) <= 2

    @m.action
    def reserve(j: Job):
        require(phase[j] == Phase.WAITING, ~fits(j), need[j] <= 2, ~any_(reserves[k] for k in Job))
        reserves[j] = True
        has_reserved[j] = True

    @m.action
    def start(j: Job):
        require(phase[j] == Phase.WAITING, fits(j), ~any_(reserves[k] & (k != j) & (rank[k] >= rank[j]) for k in Job))
        phase[j] = Phase.RUNNING
        for k in Job:
            with when((k == j) | any_start_ends_it):
                reserves[k] = False

    @m.action
    def finish(j: Job):
        require(phase[j] == Phase.RUNNING)
        phase[j] = Phase.DONE

    @m.step
    def holder_is_not_passed():
        def starts(j):
            return (phase[j] == Phase.WAITING) & (after(phase[j]) == Phase.RUNNING)

        def holds(k):
            return has_reserved[k] & (phase[k] == Phase.WAITING)

        return all_(~(starts(j) & holds(k) & (rank[k] > rank[j])) for j in Job for k in Job)

    @m.terminal
    def settled():
        return ~m.any_enabled()

    return m


def test_a_change_that_breaks_a_property_only_with_one_more_element_is_found():
    slip = {"old_parameters": {"any_start_ends_it": False}, "new_parameters": {"any_start_ends_it": True}}
    assert gangproof.diff(reserving, reserving, **slip).outcome is Outcome.HOLDS
    found = gangproof.diff(reserving, reserving, draws=30, **slip)
    assert found.outcome is Outcome.VIOLATED
    assert len(found.drawn.point["size"]) == 4


class PodGroup(Sort):
    pass


def evicting(preemptible: tuple[bool, ...] = (True, False, False), most: int = 3) -> Machine:
    """It takes for granted that no two groups can be evicted. More than ``most`` groups are rejected."""
    if len(preemptible) > min(most, 4):
        raise ValueError("too many groups")
    m = Machine("evicting")
    m.sort(PodGroup, len(preemptible))
    may_go = m.variable("may_go", PodGroup, bool, init=preemptible)
    is_gone = m.variable("is_gone", PodGroup, bool, init=False)

    @m.action
    def evict(g: PodGroup):
        require(may_go[g], ~is_gone[g])
        is_gone[g] = True

    @m.always
    def one_victim():
        return count_(is_gone[g] for g in PodGroup) <= 1

    @m.always
    def only_preemptible_victims():
        return all_(~is_gone[g] | may_go[g] for g in PodGroup)

    @m.terminal
    def settled():
        return ~m.any_enabled()

    return m


def test_a_tuple_of_bools_is_drawn_and_the_example_repeats():
    result = gangproof.check(evicting, draws=20, most=3)
    assert result.leading_violation.name == "one_victim"
    example = result.scopes[-1].scope.parameters
    assert set(map(type, example["preemptible"])) == {bool}
    assert gangproof.check(evicting, **example).leading_violation.name == "one_victim"


@pytest.mark.parametrize("most", [3, 4])
def test_the_answer_claims_no_more_elements_than_the_spec_has_accepted(most):
    result = gangproof.check(evicting, draws=40, most=most, only="only_preemptible_victims")
    assert result.draws.reach == {"PodGroup": most}
    assert f"up to {most} pod groups" in " ".join(str(result).split())


def with_initial_list(size: tuple[int, ...] = (1, 2)) -> Machine:
    m = Machine("with_initial_list")
    m.sort(Job, len(size))
    runs = m.variable("runs", Job, bool, init=[pods == 1 for pods in size])

    @m.action
    def toggle(j: Job):
        runs[j] = ~runs[j]

    @m.always
    def at_most_two_run():
        return count_(runs[j] for j in Job) <= 2

    return m


def test_a_size_is_drawn_although_a_variable_has_an_initial_value_for_each_element():
    result = gangproof.check(with_initial_list, draws=10)
    assert len(result.scopes[-1].scope.parameters["size"]) == 3


class Queue(Sort):
    pass


def with_few_elements(jobs: int = 1, queues: int = 1, quota: int = 2, is_joint: bool = True) -> Machine:
    """Unless ``is_joint``, it accepts a second job or a second queue, but not both."""
    if max(jobs, queues) > 2 or (jobs == queues == 2 and not is_joint):
        raise ValueError("too many elements")
    m = Machine("with_few_elements")
    m.sort(Job, jobs)
    m.sort(Queue, queues)
    limit = m.constant("limit", Queue, quota)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def toggle(j: Job):
        runs[j] = ~runs[j]

    @m.always
    def within_quota():
        return all_(count_(runs[j] for j in Job) <= limit[q] + 2 for q in Queue)

    return m


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("is_joint", "limit"), [(True, ""), (False, " (but not at once)")])
def test_the_answer_claims_two_sizes_together_only_if_they_were_searched_together(is_joint, limit):
    result = gangproof.check(with_few_elements, draws=60, is_joint=is_joint)
    assert result.draws.how_far == f" with up to 2 jobs and 2 queues{limit}"
