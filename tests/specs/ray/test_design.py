"""design.py stands alone, is what the released spec runs, and has a property for each rule."""

import shutil

import pytest

import gangproof
from model.explore import explore
from model.language import Variation, combine, count_
from model.language.storage.digest import digest
from model.results.verdict import Outcome
from specs._support.walking import SpecWalk
from specs.ray import faults
from specs.ray.crashes import crashing_autoscaler
from specs.ray.current import current
from specs.ray.design import Instance, Loop, Node, Status, design
from specs.ray.snapshots import snapshots
from tests.helpers.paths import ROOT
from tests.helpers.specs.tables import load, vacuous, violated

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


@pytest.mark.slow
def test_a_copy_violates_only_the_order_of_ray_2_48(tmp_path):
    copy = shutil.copy(ROOT / "specs" / "ray" / "design.py", tmp_path)
    machine = gangproof.machine(f"{copy}:design")
    assert digest(machine) == digest(design())
    verdict = explore(machine)
    assert list(violated(verdict)) == ["releases_before_launches"]
    assert (vacuous(verdict), verdict.never_fired, machine.warnings) == ([], (), ())


def test_the_design_edition_without_faults_is_the_design():
    released = load("ray", "edition=design timers=off vanish=false crash=false forget=false")
    assert explore(released).coverage.actions == explore(design(instances=2, jobs=2)).coverage.actions


@pytest.mark.slow
def test_a_snapshot_reaches_the_actions_of_other_variations():
    parts = [current, faults.node_crashes, faults.forgotten_nodes, snapshots]
    base = design(instances=1, max_workers=1, jobs=1)
    first, second = (explore(combine(base, *order)).coverage for order in (parts, parts[::-1]))
    assert first.distinct_states == second.distinct_states
    assert dict(first.actions) == dict(second.actions)


def without(action, guard):
    return lambda new: new.drop_guard(action, guard)


def autoscaler_places_a_job(new):
    @new.extend("ray_running")
    def place(i):
        new.state.node[i] = Node.BUSY


def ignores_the_constraint(new):
    s = new.state
    new.replace_helper("needed", lambda: count_(s.node[i] == Node.BUSY for i in Instance) + s.pending)


def same(machine):
    return machine


ONE = {"instances": 1, "max_workers": 1, "jobs": 1}
TWO = {"instances": 2, "jobs": 2}
# The rule, sizes, a variation that adds the rule, the removal of its enforcement, and the property that then fails.
REMOVALS = [
    ("R1", TWO | {"max_workers": 1}, same, without("queue_instance", "below_maximum"), "queued_within_maximum"),
    ("R2", ONE, same, autoscaler_places_a_job, "autoscaler_only_simulates"),
    ("R3", ONE, crashing_autoscaler, without("begin_loop", "is_alive"), "no_scaling_after_a_crash"),
    ("R4", ONE, same, without("next_phase", "is_done"), "sync_is_complete"),
    ("R5", TWO, same, without("terminate_idle", "is_spare"), "needed_nodes_are_not_idle"),
    (
        "R6",
        ONE,
        faults.aborted_loops,
        lambda new: new.replace_write("abort_loop", "loop", lambda: Loop.SCALE),
        "phases_run_in_order",
    ),
    ("R9", TWO, same, without("next_phase", "is_done"), "needs_are_met"),
    (
        "R10",
        ONE,
        same,
        lambda new: new.replace_write("queue_instance", "status", lambda: Status.REQUESTED),
        "new_rows_begin_as_published",
    ),
    ("R11", ONE, same, without("ray_running", "node_is_up"), "sync_follows_observations"),
    ("R12", ONE | {"kuberay": True}, same, without("install", "in_phase"), "kuberay_installs_nothing"),
    ("R13", TWO, same, lambda new: new.replace_helper("launch_limit", lambda: 2), "launches_within_speed"),
    (
        "R13",
        TWO | {"max_concurrent_launches": 1},
        same,
        lambda new: new.replace_helper("requested", lambda: 0),
        "launches_within_concurrency",
    ),
    ("R14", ONE, same, lambda new: new.remove("drain_rejected"), "sync_is_complete"),
    ("R15", ONE, same, without("launch_failed", "in_phase"), "only_loops_move_rows"),
    ("R16", ONE, same, without("terminated", "is_gone"), "instances_belong_to_rows"),
    ("R17", ONE, same, without("place_job", "node_is_idle"), "placed_jobs_are_not_pending"),
    ("R18", ONE, same, lambda new: new.drop_write("place_job", "pending"), "placed_jobs_are_not_pending"),
    ("R19", ONE | {"largest_request": 1}, same, ignores_the_constraint, "needs_are_met"),
]


def test_only_the_scores_have_no_removal():
    assert {f"R{number}" for number in range(1, 20)} - {rule for rule, *_ in REMOVALS} == {"R7", "R8"}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("rule", "sizes", "add", "remove", "name"), REMOVALS, ids=[row[0] for row in REMOVALS])
def test_a_property_of_a_rule_fails_without_its_enforcement(rule, sizes, add, remove, name):
    new = Variation(add(design(**sizes)))
    (claim,) = (claim for claim in new.properties if claim.name == name)
    assert rule in claim.doc
    assert explore(new)[name].outcome is Outcome.HOLDS
    remove(new)
    assert explore(new)[name].outcome is Outcome.VIOLATED


def request_overrides_the_maximum(new):
    s = new.state
    new.replace_guard("queue_instance", "below_maximum", lambda old: old | (s.counted() < s.constraint))


def drains_are_not_counted(new):
    new.replace_helper("count_drain", lambda: None)


def speed_applies_to_an_empty_cluster(new):
    new.replace_helper("launch_limit", lambda: max(1, new.state.upscaling_speed))


def one_launch_too_many(new):
    s = new.state
    new.replace_helper("launch_limit", lambda i: 1 + s.upscaling_speed * s.running_in_group(i))


def concurrency_is_read_once(new):
    s = new.state
    new.replace_guard("launch", "within_concurrency", lambda: s.requested() - s.chosen < s.max_concurrent_launches)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("name", "slip", "broken"),
    [
        ("maximum", request_overrides_the_maximum, "queued_within_maximum"),
        ("minimum", drains_are_not_counted, "needed_nodes_are_not_idle"),
        ("cold_start", speed_applies_to_an_empty_cluster, "launches_within_speed"),
        ("speed", one_launch_too_many, "launches_within_speed"),
        ("concurrency", concurrency_is_read_once, "launches_within_concurrency"),
    ],
)
def test_a_scope_notices_a_slip_in_its_limit(name, slip, broken):
    (scope,) = (scope for scope in design().scopes if scope.name == name)
    new = Variation(design(**scope.parameters))
    findings = {"releases_before_launches", *(["idle_termination_keeps_minimum"] if name == "minimum" else [])}
    assert set(violated(explore(new))) == findings
    slip(new)
    assert broken in violated(explore(new))


def overtaken(scope, rows, *answers):
    """Request ``rows`` instances, one in each loop. After the cloud's ``answers``, the oldest request is served."""
    walk = SpecWalk(load("ray", f"instances={rows} max_workers={rows} jobs={rows} max_concurrent_launches=3 {scope}"))
    for row in walk.machine.sorts[Instance].names:
        walk.fire(("submit_job", ()))
        walk.fire(("begin_loop", ()))
        while walk.shown()["loop"] != "REST":
            calls = [("queue_instance", (row,)), ("launch", (row,)), ("next_phase", ())]
            walk.fire(next(call for call in calls if walk.is_enabled(call)))
    for action, row in answers:
        walk.fire((action, (row,)))
    walk.fire(("begin_loop", ()))
    walk.fire(("allocated", ("instance1",)))
    return walk


@pytest.mark.parametrize(("scope", "order"), [("timers=off", "ASKED"), ("timers=slow", "NONE")])
def test_the_oldest_request_may_get_the_instance_of_a_later_one(scope, order):
    walk = overtaken(scope, 2, ("launch_instance", "instance2"))
    assert walk.shown()["order[instance2]"] == order


def test_an_overtaken_request_times_out_because_ray_ignores_the_other_error():
    walk = overtaken("", 2, ("fail_launch", "instance1"), ("launch_instance", "instance2"))
    walk.fire(("next_phase", ()))
    assert walk.is_enabled(("request_timed_out", ("instance2",)))


def test_one_launch_remains_after_two_requests_were_overtaken():
    walk = overtaken("timers=off", 3, ("launch_instance", "instance2"), ("launch_instance", "instance3"))
    walk.fire(("allocated", ("instance2",)))
    assert [walk.shown()[f"order[instance{row}]"] for row in (1, 2, 3)] == ["NONE", "NONE", "ASKED"]


def test_the_picture_tells_no_fault_that_the_trace_lacks():
    trace = gangproof.check("ray", reconfigure=True, **ONE)["requested_is_left_as_published"].trace
    assert not any(step.state["cloud[instance1]"] for step in trace.steps)
    last = trace.illustration.scenes[-1]
    assert last.nodes["instance1"].status == "asked to drain, not listed by the cloud"
    assert last.notes == ["min_workers 0, max_workers 0"]


def test_a_container_that_restarts_during_a_loop_does_not_stay_stopping():
    scope = "instances=1 max_workers=1 jobs=1 kuberay=true split=true autoscaler_crashes=1 vanish=false crash=false"
    verdict = explore(load("ray", scope))
    assert verdict["everything_can_end"].outcome is Outcome.HOLDS
    assert verdict["terminated_instances_are_idle"].outcome is Outcome.VIOLATED
