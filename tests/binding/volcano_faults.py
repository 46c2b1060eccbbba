"""Faults of the Volcano reference, each as the arguments of ``monkeypatch.setattr``."""

from __future__ import annotations

from reference.schedulers.volcano.plugins.drf import Drf
from reference.schedulers.volcano.plugins.gang import Gang
from reference.schedulers.volcano.plugins.proportion import Proportion
from reference.schedulers.volcano.session import Session

FAULTS: dict[str, tuple[type, str, object]] = {
    "overused": (Proportion, "overused", lambda self, queue: False),
    "namespaces": (Session, "namespace_weight", lambda self, namespace: 1),
    "ready": (Gang, "job_ready", lambda self, job: job.ready_task_num > 0),
    "shares": (Drf, "_change", lambda self, task, sign: None),
    "allocatable": (Proportion, "_has_room", lambda self, queue, task: True),
    "whole": (Session, "bind_fails", lambda self, operation: False),
}
