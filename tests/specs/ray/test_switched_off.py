"""No parameter leaves out an action that a run or a variation could reach."""

import pytest

import gangproof
from model.explore import explore
from model.language import Variation, all_, one_of
from model.language.mutation import disabled
from model.results.verdict import Outcome
from tests.helpers.specs.tables import load, violated

pytestmark = pytest.mark.extended

ONE = "instances=1 max_workers=1 jobs=1"
TIMERS = (
    "lose_order request_timed_out request_given_up allocation_timed_out install_timed_out drain_timed_out "
    "termination_timed_out"
)
SWITCHES = [
    (ONE, "vanish=false", "vanish=true", "lose_instance"),
    (ONE, "crash=false", "crash=true", "kill_ray"),
    (f"{ONE} edition=design", "crash=false", "crash=true", "kill_ray"),
    (ONE, "forget=false", "forget=true", "forget_node"),
    (ONE, "drains=false", "drains=true", "drain_unasked"),
    (f"{ONE} timers=free", "late_start=false", "late_start=true", "start_ray_late"),
    (ONE, "errors=false", "errors=true", "abort_loop"),
    (ONE, "reconfigure=false", "reconfigure=true", "change_max_workers"),
    (ONE, "request_resources=0", "request_resources=1", "request_resources"),
    (f"{ONE} kuberay=true", "autoscaler_crashes=0", "autoscaler_crashes=1", "crash_autoscaler"),
    # With two launches, timers also let Ray ignore the error of one.
    ("max_concurrent_launches=1", "timers=off", "timers=slow", TIMERS),
]


def runs(machine):
    coverage = explore(machine).coverage
    assert coverage.complete
    return coverage.distinct_states, coverage.depth, {name: count for name, count in coverage.actions.items() if count}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("scope", "off", "on", "actions"), SWITCHES)
def test_a_fault_that_is_off_leaves_all_other_steps(scope, off, on, actions):
    full = Variation(load("ray", f"{scope} {on}")).apply(*map(disabled, actions.split()))
    assert runs(load("ray", f"{scope} {off}")) == runs(full)


def test_the_gcs_forgets_a_drained_node_although_none_crashes():
    assert "running_rows_have_a_node" in violated(explore(load("ray", f"{ONE} edition=design crash=false")))


@pytest.mark.slow
def test_choices_and_sizes_declare_the_same_actions():
    scopes = ("kuberay=true", "retries=0", "timers=free", "request_resources=1")
    actions = [sorted(action.name for action in load("ray", scope).actions) for scope in ("", *scopes)]
    assert actions[1:] == actions[:-1]


@pytest.mark.slow
@pytest.mark.parametrize(("kuberay", "blocked"), [(True, "start_ray"), (False, "install")])
def test_a_slow_timer_ends_an_instance_that_cannot_start(kuberay, blocked):
    new = gangproof.vary("ray", kuberay=kuberay, instances=1, jobs=1, max_workers=1, vanish=False, crash=False)
    s = new.state

    @new.always
    def no_start_times_out():
        return all_(s.status[i] != s.Status.ALLOCATION_TIMEOUT for i in s.Instance)

    assert explore(new).outcome is Outcome.HOLDS
    broken = new.variable("broken", s.Instance, bool, init=one_of(False, True))
    new.add_guard(blocked, lambda i: ~broken[i])

    @new.extend("terminate_instance")
    def replaced(i):
        broken[i] = False

    verdict = explore(new)
    assert verdict["no_start_times_out"].outcome is Outcome.VIOLATED
    assert verdict["everything_can_end"].outcome is Outcome.HOLDS
