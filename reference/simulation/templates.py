"""The controller that a simulated job follows: that of the gang which it copies, or the one that an option names."""

import enum
from collections.abc import Mapping
from dataclasses import replace

from reference.cluster import Cluster, GangState, GangStatus
from reference.cluster.controller import Needs
from reference.cluster.settings.volcano import PodGroupStatus
from reference.cluster.status import Lifetime
from reference.dynamics.workloads import Workload, workloads_of
from reference.framework.options import parse_choice
from reference.framework.registry import is_external
from reference.simulation.workload import Job


class WorkloadKind(enum.Enum):
    """The option ``workload``: what a job is if it copies no workload of the cluster."""

    PLAIN = "plain"
    """Its pods exist from its arrival, and it restarts as a whole when it loses one."""
    VOLCANO_JOB = "volcano-job"
    """Under Volcano, its pods are created once it is enqueued, and a lost pod is replaced."""


def split_kind(policy: str | None, options: Mapping[str, object] | None) -> tuple[WorkloadKind, dict[str, object]]:
    """Return the option ``workload``, and the policy's own options. A user's policy may have one of that name."""
    own = dict(options or {})
    if "workload" not in own or is_external(policy or ""):
        return WorkloadKind.PLAIN, own
    return parse_choice(WorkloadKind, own.pop("workload"), "option workload"), own


class Templates:
    """The waiting gangs of a cluster, which generated jobs copy."""

    def __init__(self, cluster: Cluster, kind: WorkloadKind = WorkloadKind.PLAIN) -> None:
        self.cluster, self._kind, self._gangs = cluster, kind, cluster.gangs()
        volcano = cluster.settings.volcano
        self._pod_groups = {each.name: each for each in volcano.pod_groups} if volcano else {}
        workloads = workloads_of(cluster).values() if cluster.applications and cluster.statuses else ()
        self._workloads = {w.gangs[0]: w for w in workloads if len(w.gangs) == 1 and not w.pods}

    def gang(self, job: Job) -> GangStatus | None:
        """Return the gang of which the job is a whole copy. That of a partly placed gang has only the missing pods."""
        gang = self._gangs.get(job.template)
        return gang if gang and gang.state is GangState.WAITING else None

    def workload(self, job: Job) -> Workload | None:
        """Return the workload of which the job is a whole copy, if that can end and its controller is known."""
        gang, workload = self.gang(job), self._workloads.get(job.template)
        return workload if gang and gang.controller and workload and workload.lifetime is not Lifetime.SERVICE else None

    def is_volcano_job(self, job: Job) -> bool:
        """Return whether the option makes this job a Volcano Job."""
        return self._kind is WorkloadKind.VOLCANO_JOB and job.template not in self._pod_groups

    def pod_group(self, job: Job) -> PodGroupStatus | None:
        """Return the new Volcano PodGroup of a job, or None for a plain one."""
        groups, stored = job.application.task_groups, self._pod_groups.get(job.template)
        # A Volcano Job that is enqueued already has pods, which have its label.
        is_job = self.is_volcano_job(job) or any("volcano.sh/job-name" in g.neighbours.label_map for g in groups)
        if stored and self.gang(job):
            awaits = stored.awaits_enqueue or is_job
            return replace(stored, name=job.name, phase="", pending=(), uncreated=(), awaits_enqueue=awaits)
        if not is_job:
            return None
        minima, roles = tuple((g.name, g.min_member) for g in groups), tuple((g.name, g.name) for g in groups)
        return PodGroupStatus(job.name, min_task_member=minima, roles=roles, awaits_enqueue=True)

    def with_min_resources(self, job: Job) -> Job:
        """Give a job minResources as Volcano's controllers do. A copy keeps those of its PodGroup, even if none."""
        app = job.application
        if app.min_resources is not None or job.template in self._pod_groups:
            return job
        return replace(job, application=replace(app, min_resources=app.placeholder_ask))

    def needs_model(self, job: Job) -> bool:
        """Return whether the job's controller creates pods late, has a deadline or needs more than the minimum."""
        workload, gang = self.workload(job), self.gang(job)
        if not (workload and gang and (own := gang.controller)):
            return False
        needs_more = workload.kind or workload.may_need is Needs.ALL_PODS
        if needs_more and any(group.max_pods > group.min_member for group in job.application.task_groups):
            return True
        return bool(
            workload.late or own.limits.deadline_seconds or own.limits.active_seconds or own.limits.pending_timeouts
        )
