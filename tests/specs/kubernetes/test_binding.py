"""The Kubernetes reference, driven by random events, never leaves the kubernetes spec; faults of either are found."""

import pytest

from gangproof.designs.drivers.reference.kubernetes import KubernetesDriver
from reference.schedulers.kubernetes.queue import Place
from specs.kubernetes import Cycle, Edition
from specs.kubernetes.conformance.binding import Setup
from tests.helpers.samples import example_count
from tests.helpers.specs.driving import covered, fuzz
from tests.helpers.specs.kubernetes_faults import FAULTS, Fault, fault_name
from tests.helpers.specs.kubernetes_walk import Parameters, given, machine_for, play, walk

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

TWO = given(pods=2, nodes=2, misfits=0)
SCOPES = [
    TWO,
    given(),
    given(edition=Edition.DESIGN),
    given(pods=2, nodes=2, failures=2, ranked=False),
    given(pods=2, nodes=2, misfits=0, edition=Edition.DESIGN),
    given(capacity=2, nodes=2, misfits=0),
    given(pods=2, nodes=2, capacity=2, memory=3, needs=(1, 2), misfits=0),
    given(groups=3, pods=2, nodes=2, misfits=0, ranked=False, edition=Edition.DESIGN),
]
TINY = given(pods=1, min_count=1, nodes=1, misfits=0, failures=0)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("scope", SCOPES)
def test_every_event_of_long_runs_is_an_enabled_step_of_the_spec(scope: Parameters) -> None:
    covered(machine_for(scope), KubernetesDriver, example_count(700, full=10_000))


FAILS_IN_THE_CYCLE = """
create_pod_group(podgroup1) create_pod_group(podgroup2) create_pod(podgroup1) create_pod(podgroup2)
create_pod(podgroup1) create_pod(podgroup1) pop(podgroup1) create_pod(podgroup2) create_pod(podgroup2) decide()
pop(podgroup2) bind(podgroup1,node2) bind_fails(podgroup1,node1) bind(podgroup1,node1) decide()
"""


def test_a_group_whose_binding_failed_during_the_cycle_is_still_preempted() -> None:
    assert ("preempt", ("podgroup2",)) in play(given(capacity=2, nodes=2, misfits=0), FAILS_IN_THE_CYCLE)


@pytest.mark.slow
def test_every_action_is_taken() -> None:
    taken = {name for scope in (TINY, SCOPES[1]) for name in covered(machine_for(scope), KubernetesDriver, 1200)}
    assert {action.name for action in machine_for(SCOPES[1]).actions if action.must_fire} <= taken


def test_every_run_of_a_tiny_scope() -> None:
    assert {"preempt", "victims_leave", "decide_unschedulable", "finish"} <= walk(TINY).taken


@pytest.mark.slow
@pytest.mark.parametrize("edition", Edition)
def test_every_run_of_a_small_scope(edition: Edition) -> None:
    """Environment and spec allow the same events, so all traces are replayed, up to symmetric nodes and ties."""
    found = walk(given(pods=2, nodes=2, misfits=0, edition=edition))
    actions = {
        action.name
        for action in machine_for(given(pods=2, nodes=2, misfits=0, edition=edition)).actions
        if action.must_fire
    }
    assert actions == found.taken


GIVEN_UP = """
create_pod_group(podgroup1) create_pod_group(podgroup2) create_pod(podgroup2) pop(podgroup2) decide()
create_pod(podgroup1) pop(podgroup1) decide() bind(podgroup2,node1) bind(podgroup1,node1)
create_pod(podgroup2) pop(podgroup2) decide() victims_leave(podgroup1)
create_pod(podgroup1) pop(podgroup1) finish(podgroup2) decide()
"""


def test_a_nomination_that_is_given_up_during_a_cycle_keeps_no_room() -> None:
    """The second pod of podgroup2 is nominated for the room that podgroup1 left; podgroup2 ends while podgroup1 is
    judged anew. Nominations are no part of the snapshot."""
    taken = play(given(pods=2, min_count=1, nodes=1, capacity=2, misfits=0, failures=0), GIVEN_UP)
    assert ("preempt", ("podgroup2",)) in taken
    assert taken[-2:] == [("place_pod", ("podgroup1", "node1")), ("decide_success", ("podgroup1",))]


VICTIM_WAITS = """
create_pod_group(podgroup1) create_pod_group(podgroup2) create_pod(podgroup1) pop(podgroup1) decide()
bind(podgroup1,node1) create_pod(podgroup2) pop(podgroup2) decide()
create_pod(podgroup1) pop(podgroup1) decide() victims_leave(podgroup1)
"""


def test_the_room_that_victims_leave_wakes_what_is_left_of_their_group() -> None:
    scope = given(pods=2, min_count=1, nodes=1, misfits=0, failures=0)
    subject = Setup(machine_for(scope))
    play(scope, VICTIM_WAITS, subject)
    assert subject.scheduler.queue.place("podgroup1") is Place.BACKOFF


def test_unbound_parameters_are_rejected() -> None:
    for scope in (given(late=True, misfits=0), given(cycle=Cycle.POD_BY_POD, misfits=0)):
        with pytest.raises(ValueError, match="late=false and cycle=pod_group"):
            Setup(machine_for(scope))


# ---- faults of the scheduler


@pytest.mark.slow
@pytest.mark.parametrize(("fault", "message"), FAULTS, ids=fault_name)
def test_a_fault_is_found(fault: Fault, message: str, monkeypatch: pytest.MonkeyPatch) -> None:
    fault(monkeypatch)

    def symptoms(seed):
        failure = fuzz(machine_for(given(misfits=0)), KubernetesDriver, 30_000, seed).failure
        return [failure.message, *(f"{ours} in the scheduler but {specs}" for _, ours, specs in failure.differences)]

    # Each seed must find the fault, which may show in several ways.
    assert any(message in each for seed in range(20) for each in symptoms(seed))
