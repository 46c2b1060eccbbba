"""Each loop of the reference autoscaler is allowed by the spec, in any environment."""

import functools
from typing import Any

import pytest

from gangproof.designs.drivers.reference.ray import RayDriver
from model.language import Machine, Variation
from reference.schedulers.ray.edition import Edition as Release
from reference.schedulers.ray.instance_manager import life_cycle, step, sync
from reference.schedulers.ray.request import InstanceStatus
from specs._support.loading import build_spec
from specs._support.walking import Divergence
from specs.ray import Edition, Timers, ray
from specs.ray.conformance.binding import scope_of
from specs.ray.life_cycle import published
from tests.helpers.samples import example_count
from tests.helpers.specs.driving import covered, fuzz
from tests.helpers.specs.ray_follower import Follower

pytestmark = pytest.mark.extended

SEED = {"edition": Edition.DESIGN, "crash": False, "forget": False}  # 2.48 fails once the GCS has forgotten a node
SCOPES: dict[str, dict[str, Any]] = {
    "current": {"instances": 4},
    "kuberay": {"kuberay": True, "instances": 4, "min_workers": 1},
    "restarts": {"kuberay": True, "instances": 4, "autoscaler_crashes": 2},
    "design": SEED | {"instances": 4, "upscaling_speed": 2},
    "fast": {"upscaling_speed": 2, "instances": 6, "max_workers": 3, "jobs": 4},
    "any timers": {"timers": Timers.FREE, "vanish": False, "crash": False, "instances": 5},
    "request_resources": {"request_resources": 2, "instances": 5},
    "two groups": {"types": 2, "instances": 6, "max_workers": 1},
    "seed, calm": SEED | {"vanish": False, "instances": 5, "min_workers": 1},
}


@functools.cache
def machine_for(name: str) -> Machine:
    return build_spec("ray", {"errors": True, **SCOPES[name]})


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", SCOPES)
def test_long_runs_are_steps_of_the_spec(name: str) -> None:
    taken = covered(machine_for(name), RayDriver, example_count(800, full=3000))
    assert {"launch", "ray_running", "terminated"} <= set(taken)


def started(name: str = "current") -> Follower:
    follower = Follower(machine_for(name))
    follower.loop()
    return follower


def test_a_variation_of_a_direct_call_has_its_scope() -> None:
    scope = scope_of(Variation(ray(Edition.DESIGN, jobs=1, timers=Timers.OFF)))
    assert (scope.current, scope.jobs, scope.timeouts) == (False, 1, False)


def test_a_whole_life() -> None:
    follower = started()
    follower.happen(("submit_job", ()))
    assert ("launch", ("instance1",)) in follower.loop()
    follower.happen(("launch_instance", ("instance1",)))
    assert [call[0] for call in follower.loop() if call[0] != "next_phase"] == ["begin_loop", "allocated", "install"]
    follower.happen(("start_ray", ("instance1",)))
    follower.happen(("place_job", ("instance1",)))
    follower.loop()
    follower.happen(("finish_job", ("instance1",)))
    assert ("terminate_idle", ("instance1",)) in follower.loop()
    follower.happen(("accept_drain", ("instance1",)))
    follower.happen(("stop_ray", ("instance1",)))
    assert ("terminate", ("instance1",)) in follower.loop()
    follower.happen(("terminate_instance", ("instance1",)))
    assert ("terminated", ("instance1",)) in follower.loop()
    assert follower.world.observed()["status[instance1]"] == "TERMINATED"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", ["seed, calm", "kuberay"])
def test_nothing_is_stuck_unless_time_jumps(name: str) -> None:
    """The minimum is asked for at once; the order is still to come, so the spec does not let the row be stuck."""
    follower = started(name)
    assert not follower.may_jump()
    for _ in range(12):
        assert {action for action, _ in follower.loop()} == {"begin_loop", "next_phase"}
    assert follower.world.observed()["status[instance1]"] == "REQUESTED"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", ["design", "fast"])
def test_an_error_that_names_the_request_of_another_row_is_a_lost_order(name: str) -> None:
    """Two requests; the second is granted and Ray gives the instance to the first row, whose request then fails."""
    follower = started(name)
    for _ in range(2):
        follower.happen(("submit_job", ()))
        follower.loop()
    follower.happen(("launch_instance", ("instance2",)))
    follower.loop()
    follower.happen(("start_ray", ("instance2",)))
    follower.happen(("fail_launch", ("instance1",)))
    assert ("request_timed_out", ("instance1",)) in follower.loop(jumps=True)


def test_a_launch_too_many_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(step, "launch_limit", lambda *_: 2)
    follower = started()
    for _ in range(2):
        follower.happen(("submit_job", ()))
    with pytest.raises(Divergence, match="nothing is REQUESTED"):
        follower.loop()
    assert "took launch" in fuzz(follower.machine, RayDriver, 3000).failure.message


def test_an_instance_that_is_gone_and_stays_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    follower = started()
    follower.happen(("submit_job", ()))
    follower.loop()
    follower.happen(("launch_instance", ("instance1",)))
    follower.loop()
    follower.happen(("lose_instance", ("instance1",)))
    monkeypatch.setattr(sync, "terminated", lambda *_: [])
    with pytest.raises(Divergence):
        follower.loop()
    assert fuzz(follower.machine, RayDriver, 3000).failure.kind.name in ("STEP", "STATE")


@pytest.mark.parametrize(("edition", "release"), [(Edition.CURRENT, Release.CURRENT), (Edition.DESIGN, Release.DESIGN)])
def test_the_tables_are_one(edition: Edition, release: Release) -> None:
    ours = {s.value: {t.value for t in targets} for s, targets in life_cycle.transitions(release).items()}
    assert ours == {s.name: {t.name for t in targets} for s, targets in published(edition).items()}
    assert set(ours) | {"UNKNOWN", "ALLOCATION_TIMEOUT"} == {status.value for status in InstanceStatus}
