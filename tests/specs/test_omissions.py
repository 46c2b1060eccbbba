"""The driver of a reference scheduler notices a step that is left out."""

from dataclasses import replace

import pytest

import gangproof
from gangproof.designs.drivers.connecting import connect
from gangproof.designs.drivers.reference import reference_driver
from gangproof.designs.drivers.reference.scopes import SCOPES, scopes_of
from gangproof.designs.specs import Instance
from model.driving.runs import DriverRun, FailureKind
from model.driving.vocabulary import Vocabulary
from reference.schedulers.ray.autoscaler import Autoscaler
from reference.schedulers.ray.instance_manager.subscribers import RayInstaller, RayStopper
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import EventName
from specs.ray.conformance.binding import NEVER_S
from tests.helpers.samples import example_count

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


def assert_misses(spec, action, **parameters):
    failure = gangproof.fuzz_driver(spec, "reference", **parameters).failure
    assert failure.kind is FailureKind.URGENT
    assert action in failure.message


@pytest.mark.extended(only=["allocate_placeholder"])
@pytest.mark.parametrize(
    ("omitted", "action"),
    [
        (EventName.PLACEHOLDER_TIMEOUT, "placeholder_timeout"),
        (EventName.ALLOCATE_PLACEHOLDER, "allocate_placeholder"),
        pytest.param(EventName.WAITING_TIMEOUT, "clean_up", marks=pytest.mark.slow),
        pytest.param(EventName.ALLOCATE_REAL, "allocate_real", marks=pytest.mark.slow),
        pytest.param(EventName.START_REPLACEMENT, "replace", marks=pytest.mark.slow),
    ],
)
def test_yunikorn(monkeypatch, omitted, action):
    enabled = Core.enabled_events
    monkeypatch.setattr(Core, "enabled_events", lambda *given: [e for e in enabled(*given) if e.name is not omitted])
    assert_misses("yunikorn", action)


def never_idle(config):
    return replace(config, idle_timeout_s=NEVER_S)


def waits_for_every_launch(config):
    return replace(config, reconcile=replace(config.reconcile, request_status_timeout_s=NEVER_S))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("slip", "action"),
    [(never_idle, "terminate_idle"), pytest.param(waits_for_every_launch, "request_timed_out", marks=pytest.mark.slow)],
)
def test_ray(monkeypatch, slip, action):
    loop = Autoscaler.loop
    monkeypatch.setattr(Autoscaler, "loop", lambda self, config, now_ms: loop(self, slip(config), now_ms))
    assert_misses("ray", action, instances=2)


def test_volcano(monkeypatch):
    monkeypatch.setattr("reference.schedulers.volcano.scheduler.Scheduler.run_session", lambda _: None)
    assert_misses("predicate_cache", "open_session")


def test_kubernetes(monkeypatch):
    monkeypatch.setattr("reference.schedulers.kubernetes.queue.SchedulingQueue.flush", lambda _: [])
    assert_misses("kubernetes", "backoff_expires")


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", SCOPES)
def test_the_scopes_vary_every_parameter_of_the_driver(spec):
    first, further = scopes_of(Instance.parse(spec, []), {})
    varied = {assignment.partition("=")[0] for scope in further for assignment in scope.assignments}
    assert varied == set(reference_driver(first.machine).func.parameters)


def test_given_parameters_are_the_only_scope():
    assert scopes_of(Instance.parse("volcano", ["jobs=2"]), {})[1] == []


@pytest.mark.slow
def test_a_failure_in_a_further_scope_is_replayed_by_the_same_command(monkeypatch, tmp_path):
    """With the default sizes, a job fails at its first task, so there is nothing to discard."""
    saved = tmp_path / "run.json"
    monkeypatch.setitem(SCOPES, "predicate_cache", SCOPES["predicate_cache"][:1])
    with monkeypatch.context() as slip:
        slip.setattr("reference.schedulers.volcano.statement.Statement.discard", lambda _: None)
        result = gangproof.fuzz_driver("predicate_cache", "reference", inputs=600, output=saved)
        assert (result.outcome, result.parameters["spare_nodes"]) == ("violated", 1)
        assert "spare_nodes=1" in repr(result)
        assert gangproof.fuzz_driver("predicate_cache", "reference", replay=saved).failure
    result = gangproof.fuzz_driver("predicate_cache", "reference", inputs=600)
    assert (result.outcome, result.inputs, result.parameters["spare_nodes"]) == ("passed", 900, 0)
    assert result.scopes == SCOPES["predicate_cache"]
    alone = gangproof.fuzz_driver("predicate_cache", "reference", inputs=600, spare_nodes=0)
    assert (alone.inputs, alone.scopes) == (600, ())


def test_a_predicate_is_observed_on_the_nodes_that_are_not_chosen(monkeypatch):
    monkeypatch.setattr("reference.schedulers.volcano.plugins.predicates.Predicates.predicate", lambda *_: None)
    assert "checked[" in gangproof.fuzz_driver("predicate_cache", "reference", inputs=10).failure.message


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("ignored", [None, 1])
def test_volcano_must_apply_the_deletion_and_the_change_of_a_quota(monkeypatch, ignored):
    set_quota = Scheduler.set_quota

    def slip(self, namespace, name, weight):
        return set_quota(self, namespace, name, self.quotas.get((namespace, name)) if weight == ignored else weight)

    monkeypatch.setattr(Scheduler, "set_quota", slip)
    result = gangproof.fuzz_driver("volcano", "reference", queues=1, namespace_weight=2, quota_changes=1, inputs=2000)
    assert "weight[" in result.failure.message


def play(spec, inputs, **parameters):
    """Send these inputs to the reference scheduler, and return the kind of failure, if any."""
    machine = gangproof.machine(spec, **parameters)
    driver = connect(reference_driver(machine), {}, {})
    run = DriverRun(Vocabulary(machine, "reference", driver.start(0), ()), driver, 0)
    for call in inputs:
        assert call in run.offers
        run.send(call)
    return run.kind


LOOP = ("loop", True)
INSTALLING = [LOOP, ("submit_job",), LOOP, ("launch_instance", "instance1"), LOOP]
DRAINING = [*INSTALLING, *((action, "instance1") for action in ("start_ray", "place_job", "finish_job")), LOOP]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("subscriber", "inputs"),
    [
        (RayInstaller, [*INSTALLING, ("fail_install", "instance1"), LOOP]),
        (RayStopper, [*DRAINING, ("submit_job",), ("place_job", "instance1"), ("refuse_drain", "instance1"), LOOP]),
    ],
)
def test_a_subscriber_of_ray_must_report_its_own_errors(monkeypatch, subscriber, inputs):
    assert play("ray", inputs) is None
    notify = subscriber.notify

    def forget_errors(self, *arguments):
        notify(self, *arguments)
        self.errors.clear()

    monkeypatch.setattr(subscriber, "notify", forget_errors)
    assert play("ray", inputs) is FailureKind.STATE


def test_a_timeout_in_yunikorn_wakes_a_leaf_that_waits_for_promised_quota():
    inputs = [
        ("SUBMIT", "app1", "", "", 0),
        ("ASK_PLACEHOLDERS", "app1", "members", "", 0),
        ("SUBMIT", "app2", "", "", 0),
        ("ASK_PLACEHOLDERS", "app2", "members", "", 0),
        ("ALLOCATE_PLACEHOLDER", "app1", "members", "node1", 0),
        ("PLACEHOLDER_TIMEOUT", "app1", "", "", 0),
        ("ALLOCATE_PLACEHOLDER", "app2", "members", "node2", 0),
    ]
    assert play("yunikorn", inputs, size=(2, 3), queues="two_leaves", gate="reserves") is None


@pytest.mark.slow
@pytest.mark.parametrize("spec", SCOPES)
def test_every_scope_passes(spec):
    # With fewer than 600 inputs for each, the further scopes are skipped.
    result = gangproof.fuzz_driver(spec, "reference", inputs=example_count(600, full=1000) * len(SCOPES[spec]))
    assert result, result
    assert len(result.scopes) == len(SCOPES[spec])


@pytest.mark.slow
def test_the_runs_of_ray_are_whole():
    first, further = scopes_of(Instance.parse("ray", []), {})
    results = [gangproof.fuzz_driver(first, "reference", inputs=30_000)]
    for scope in further:
        properties = [claim.name for claim in scope.machine.properties]
        results.append(gangproof.fuzz_driver(scope, "reference", inputs=5000, ignore=properties))
    assert all(results), results
    assert sum(result.outgrown for result in results) < sum(result.runs for result in results) / 20
