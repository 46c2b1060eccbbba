"""Requires the timeouts, idle drains and installations that are due. The spec has no clock, and only allows them."""

from __future__ import annotations

import clock
from cluster import Gcs
from records import Records
from settings import IDLE_SECONDS, Settings
from steps import Step

_TIMEOUTS = (
    "request_timed_out",
    "request_given_up",
    "allocation_timed_out",
    "install_timed_out",
    "drain_timed_out",
    "termination_timed_out",
)
_DECISIONS = ("queue_instance", "cancel_queued", "terminate_unstarted", "terminate_idle", "drain_over_maximum")
_REQUESTS = ("terminate", "launch", "install")


def with_due_steps(steps: list[Step], settings: Settings, records: Records, gcs: Gcs) -> list[Step | dict[str, str]]:
    """Add to the steps of a whole loop what must not be left to do at the end of each phase."""
    deciding = _position(steps, _DECISIONS + _REQUESTS)
    requesting = _position(steps, _REQUESTS)
    reports: list[Step | dict[str, str]] = [*steps[:deciding]]
    for record in records:
        if record.deadline and record.deadline < clock.now():
            reports += [{"loop": "STUCK"}, ("!" + "|".join(_TIMEOUTS), record.name)]
    reports += steps[deciding:requesting]
    for name in _spare_records(records, gcs):
        reports += [{"loop": "SCALE"}, ("!terminate_idle", name)]
    reports += steps[requesting:]
    if not settings.kuberay:
        reports += [{"loop": "INSTALL"}, ("!install",)]
    return reports


def _position(steps: list[Step], actions: tuple[str, ...]) -> int:
    return next((at for at, step in enumerate(steps) if step[0] in actions), len(steps))


def _spare_records(records: Records, gcs: Gcs) -> list[str]:
    """Return those past the idle timeout. With any demand, Ray may keep one although a starting node would do."""
    if gcs.pending or gcs.requested_nodes:
        return []
    idle = (record for record in records.having("RAY_RUNNING") if gcs.status(record.machine) == "IDLE")
    return [record.name for record in idle if clock.now() - gcs.nodes[record.machine].since > IDLE_SECONDS]
