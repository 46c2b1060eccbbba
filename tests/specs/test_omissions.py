"""The driver of a reference scheduler notices a step that is left out."""

from dataclasses import replace

import pytest

import gangproof
from gangproof.api.drivers.runs import Kind
from reference.schedulers.ray import Autoscaler
from reference.schedulers.yunikorn import Core, EventName
from specs.ray.conformance.binding import NEVER_S

pytestmark = [pytest.mark.no_cover, pytest.mark.extended]


def assert_misses(spec, action, **parameters):
    failure = gangproof.fuzz_driver(spec, "reference", **parameters).failure
    assert failure.kind is Kind.URGENT
    assert action in failure.message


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


@pytest.mark.parametrize(
    ("slip", "action"),
    [(never_idle, "terminate_idle"), pytest.param(waits_for_every_launch, "request_timed_out", marks=pytest.mark.slow)],
)
def test_ray(monkeypatch, slip, action):
    loop = Autoscaler.loop
    monkeypatch.setattr(Autoscaler, "loop", lambda self, config, now_ms: loop(self, slip(config), now_ms))
    assert_misses("ray", action, instances=2)


def test_volcano(monkeypatch):
    monkeypatch.setattr("reference.schedulers.volcano.Scheduler.run_session", lambda _: None)
    assert_misses("predicate_cache", "open_session")


def test_kubernetes(monkeypatch):
    monkeypatch.setattr("reference.schedulers.kubernetes.queue.SchedulingQueue.flush", lambda _: [])
    assert_misses("kubernetes", "backoff_expires")


@pytest.mark.slow
def test_the_runs_of_ray_are_whole():
    result = gangproof.fuzz_driver("ray", "reference")
    assert result, result
    assert result.outgrown < result.runs / 20
