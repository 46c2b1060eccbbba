"""Each resource of a design is the scarce one in some scope: it alone holds back work that has partly begun.

Otherwise a slip in the handling of that shortage passes `check --scopes`.
"""

import pytest

from model.explore import explore
from model.language import Variation, all_, any_, sum_
from model.results.verdict import Outcome
from specs.kubernetes.design import design as kubernetes
from specs.predicate_cache.design import design as predicate_cache
from specs.ray.design import design as ray
from specs.volcano.design import design as volcano
from specs.yunikorn.design import design as yunikorn

pytestmark = pytest.mark.no_cover

SHORTAGES = []


def shortage(design, scope):
    def register(condition):
        SHORTAGES.append(pytest.param(design, scope, condition, id=condition.__name__))

    return register


# ---- yunikorn


def free_room(s):
    return sum_(s.capacity[n] - s.load(n) for n in s.Node)


def has_pending_pod(s, a):
    return (s.real_asks[a] > 0) & (s.unused_placeholders(a) == 0)


@shortage(yunikorn, "tight_nodes")
def a_reservation_lacks_only_nodes(s):
    return any_(s.is_partly_reserved(a) & (free_room(s) == 0) & (s.free_quota(a) >= s.asks[a]) for a in s.App)


@shortage(yunikorn, "tight_quota")
def a_reservation_lacks_only_quota(s):
    return any_(s.is_partly_reserved(a) & (free_room(s) >= s.asks[a]) & (s.free_quota(a) == 0) for a in s.App)


@shortage(yunikorn, "tight_nodes")
def a_real_pod_lacks_only_a_node(s):
    return any_(has_pending_pod(s, a) & (free_room(s) == 0) & (s.free_quota(a) > 0) for a in s.App)


@shortage(yunikorn, "tight_quota")
def a_real_pod_lacks_only_quota(s):
    return any_(has_pending_pod(s, a) & (free_room(s) > 0) & (s.free_quota(a) == 0) for a in s.App)


# ---- kubernetes


@shortage(kubernetes, "shared_nodes")
def a_cycle_runs_out_of_nodes(s):
    has_enough_pods = s.queued >= s.min_count
    return has_enough_pods & any_(s.is_popped(g) & (s.found(g) > 0) & s.is_out_of_reach(g) for g in s.PodGroup)


@shortage(kubernetes, "one_slot")
def the_only_room_is_nominated(s):
    def is_kept_out(g):
        has_room = any_(s.snapshot[n] + s.proposed[g, n] < s.capacity for n in s.Node)
        return has_room & all_(~s.fits(g, n) for n in s.Node)

    return any_(s.is_popped(g) & (s.todo > 0) & is_kept_out(g) for g in s.PodGroup)


# ---- volcano


def any_job(s, condition):
    return any_(condition(q, n, j) for q in s.Queue for n in s.Namespace for j in s.Job)


def a_turn_lacks(s, *, units, memory):
    def is_stuck(q, n, j):
        lacks_units = s.units_taken() >= s.capacity
        lacks_memory = s.memory_taken() + s.memory[n] > s.memory_capacity
        is_partial = (s.tentative[q, n, j] > 0) & (s.holds(q, n, j) < s.least(q, n, j))
        return is_partial & (lacks_units == units) & (lacks_memory == memory)

    return any_job(s, is_stuck)


def a_preemptor_lacks(s, *, units, memory):
    def is_stuck(q, n, j):
        victims = sum_(s.evicted[k, i] for k in s.Namespace for i in s.Job)
        freed = sum_(s.evicted[k, i] * s.memory[k] for k in s.Namespace for i in s.Job)
        lacks_units = s.occupied() - victims + s.gained >= s.capacity
        lacks_memory = s.memory_taken() - freed + (s.gained + 1) * s.memory[n] > s.memory_capacity
        is_partial = s.preemptor[q, n, j] & (s.gained > 0) & s.needs_more(q, n, j)
        return is_partial & (lacks_units == units) & (lacks_memory == memory)

    return any_job(s, is_stuck)


@shortage(volcano, "large_gangs")
def a_turn_lacks_only_units(s):
    return a_turn_lacks(s, units=True, memory=False)


@shortage(volcano, "tight_memory")
def a_turn_lacks_only_memory(s):
    return a_turn_lacks(s, units=False, memory=True)


@shortage(volcano, "large_gangs")
def a_preemptor_lacks_only_units(s):
    return a_preemptor_lacks(s, units=True, memory=False)


@shortage(volcano, "tight_memory")
def a_preemptor_lacks_only_memory(s):
    return a_preemptor_lacks(s, units=False, memory=True)


@shortage(volcano, "queue_weights")
def a_job_lacks_only_the_share_of_its_queue(s):
    is_open = s.session == s.Session.OPEN
    return is_open & any_job(s, lambda q, n, j: s.has_pending(q, n, j) & s.task_fits(q, n) & ~s.lacks_share(q))


# ---- predicate_cache


def finds_no_node(s, j, r):
    return (s.turn == j) & (s.waiting(j, r) > 0) & all_(s.is_unfit(r, n) for n in s.Node)


def a_job_lacks_only(s, *, gpus):
    def is_the_last(j, r):
        return all_((other == r) | (s.waiting(j, other) == 0) for other in s.Replica)

    return any_(finds_no_node(s, j, r) & is_the_last(j, r) & (s.needs_gpu[r] == gpus) for j in s.Job for r in s.Replica)


@shortage(predicate_cache, "partial_room")
def only_the_master_finds_no_node(s):
    return a_job_lacks_only(s, gpus=0)


@shortage(predicate_cache, "no_free_gpu")
def only_the_master_finds_a_node(s):
    return a_job_lacks_only(s, gpus=1)


@shortage(predicate_cache, "too_few_gpus")
def only_some_workers_find_a_node(s):
    return any_(finds_no_node(s, j, r) & (s.pods_of(j, r) > 0) for j in s.Job for r in s.Replica)


# ---- ray


def a_launch_exceeds(s, *, concurrency, speed):
    waits = (s.loop == s.Loop.LAUNCH) & (s.records(s.Status.QUEUED) > 0)
    is_too_many = s.records(s.Status.REQUESTED) >= s.max_concurrent_launches
    is_too_fast = ~s.is_within_speed(s.chosen + 1, s.records(s.Status.RAY_RUNNING))
    return waits & (is_too_many == concurrency) & (is_too_fast == speed)


@shortage(ray, "maximum")
def only_the_maximum_holds_back_a_worker(s):
    has_record = s.records(s.Status.ABSENT) > 0
    return (s.loop == s.Loop.SCALE) & s.is_too_few(s.workers()) & has_record & (s.workers() >= s.most)


@shortage(ray, "concurrency")
def only_the_concurrency_holds_back_a_launch(s):
    return a_launch_exceeds(s, concurrency=True, speed=False)


@shortage(ray, "speed")
def only_the_speed_holds_back_a_launch(s):
    return a_launch_exceeds(s, concurrency=False, speed=True)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("design", "scope", "condition"), SHORTAGES)
def test_a_scope_reaches_the_shortage(design, scope, condition):
    (sizes,) = (declared.parameters for declared in design().scopes if declared.name == scope)
    new = Variation(design(**sizes))
    s = new.state
    new.properties = []  # they take long to compile

    @new.sometimes
    def is_short():
        return condition(s)

    assert explore(new)["is_short"].outcome is Outcome.HOLDS
