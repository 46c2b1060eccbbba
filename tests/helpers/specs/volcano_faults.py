"""Faults of the Volcano reference, each as the arguments of ``monkeypatch.setattr``."""

from reference.schedulers.volcano.decisions import Decisions
from reference.schedulers.volcano.plugins.capacity import Capacity
from reference.schedulers.volcano.plugins.drf import Drf
from reference.schedulers.volcano.plugins.gang import Gang
from reference.schedulers.volcano.plugins.priority import Priority
from reference.schedulers.volcano.plugins.proportion import Proportion
from reference.schedulers.volcano.session import Session

FAULTS: dict[str, tuple[type, str, object]] = {
    "overused": (Proportion, "overused", lambda self, queue: False),
    "namespaces": (Session, "namespace_weight", lambda self, namespace: 1),
    "ready": (Gang, "job_ready", lambda self, job: job.ready_task_num > 0),
    "shares": (Drf, "_change", lambda self, task, sign: None),
    "allocatable": (Proportion, "_has_room", lambda self, queue, task: True),
    "whole": (Decisions, "bind_fails", lambda self, operation: False),
    "gang_gives_all": (Gang, "preemptable", lambda self, task, candidates: list(candidates)),
    "capacity_gives_all": (Capacity, "reclaimable", lambda self, task, candidates: list(candidates)),
    "priority_gives_all": (Priority, "preemptable", lambda self, task, candidates: list(candidates)),
    "claims_beyond": (Capacity, "preemptive", lambda self, queue, task: True),
    "always_starving": (Gang, "job_starving", lambda self, job: True),
    "always_pipelined": (Gang, "job_pipelined", lambda self, job: True),
}
