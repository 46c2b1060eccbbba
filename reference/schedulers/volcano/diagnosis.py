"""Explain why a job is still pending when the sessions change nothing more."""

import sys
from collections import Counter
from collections.abc import Hashable, Mapping
from functools import cached_property
from typing import Final

from reference.cluster import Reason, ReasonCode, total
from reference.cluster.reasons import clauses
from reference.errors import sample
from reference.framework.reasons import node_count, pod_of, reworded
from reference.schedulers.volcano.actions.preempt import Preemption
from reference.schedulers.volcano.actions.reclaim import Reclamation
from reference.schedulers.volcano.actions.turns import tasks_in_order
from reference.schedulers.volcano.amounts import dimensions, quantity
from reference.schedulers.volcano.api import Failure, Job, PodGroupPhase, Task, TaskStatus
from reference.schedulers.volcano.options import Point
from reference.schedulers.volcano.snapshot import Snapshot
from reference.schedulers.volcano.statement import SessionStepKind, Statement

_TRIAL_BUDGET: Final = 50_000
"""Bound pods to visit in trial evictions. Jobs beyond it get their cause without a remark on preemption."""
_HOLDER_IS: Final = {
    ReasonCode.NO_NODE_FITS: "does not fit on the nodes",
    ReasonCode.NO_TOPOLOGY_DOMAIN: "fits no HyperNode",
    ReasonCode.FAIR_SHARE: "exceeds the share of its queue",
    ReasonCode.SHORT_OF_PODS: "is short of pods",
    ReasonCode.GATED: "is gated",
}


class Diagnosis:
    """Asks the plugins in a session that is never closed. ``pipelined`` maps pipelined jobs to the action."""

    def __init__(self, snapshot: Snapshot, pipelined: Mapping[str, str]) -> None:
        self._snapshot, self._pipelined = snapshot, pipelined
        self._session = session = snapshot.scheduler.open_session()
        self._actions = session.configuration.actions
        self._reserved = [(job, held) for job in session.jobs.values() if (held := job.inqueue())]
        self._lowest: dict[str, int] = {}
        for job in session.jobs.values():
            if job.counts[TaskStatus.RUNNING]:
                self._lowest[job.queue] = min(job.spec.priority, self._lowest.get(job.queue, job.spec.priority))
        self._causes: dict[str, Reason] = {}
        self._rejections: dict[Hashable, Counter[str | None]] = {}
        self._budget = _TRIAL_BUDGET

    def reason(self, job: Job) -> Reason:
        """Return the cause, and why no eviction removes it."""
        cause = self._cause(job)
        if self._snapshot.settings is None or not self._lowest or job.name in self._pipelined:
            return cause
        if cause.code in (ReasonCode.QUEUE_CLOSED, ReasonCode.PREDICATE_CACHE, ReasonCode.OTHER):
            return cause
        if int(cause.details.get("needed", 0)) > int(cause.details.get("limit", sys.maxsize)):
            return cause  # no eviction raises a limit
        remark, details = self._eviction_doubts(job)
        return reworded(cause, clauses(cause, remark), **details) if remark else cause

    def _cause(self, job: Job) -> Reason:
        if job.name not in self._causes:
            is_enqueued = job.phase is not PodGroupPhase.PENDING or "enqueue" not in self._actions
            self._causes[job.name] = self._not_allocated(job) if is_enqueued else self._not_enqueued(job)
        return self._causes[job.name]

    def _not_enqueued(self, job: Job) -> Reason:
        refusal = Reason.of(job.reason)
        if not refusal.details.get("inqueue"):
            return refusal
        resource, queue = str(refusal.details["resource"]), refusal.details.get("queue")
        holders = [
            (held[resource], other)
            for other, held in self._reserved
            if resource in held and (queue is None or f"{other.queue}.".startswith(f"{queue}."))
        ]
        if not holders:
            return refusal
        amount, holder = max(holders, key=lambda pair: pair[0])
        if holder.phase is PodGroupPhase.RUNNING:
            state = "runs with less than its minResources"
        else:
            state = _HOLDER_IS.get((self._snapshot.gangs[holder.name].hold or self._cause(holder)).code, "cannot start")
        text = clauses(refusal, f"job {holder.name} holds {quantity(resource, amount)} of that quota and {state}")
        code = ReasonCode.QUOTA_HELD if refusal.code is ReasonCode.QUOTA else refusal.code
        return reworded(refusal, text, code, holder=holder.name)

    def _not_allocated(self, job: Job) -> Reason:
        session, failure = self._session, job.failure
        if (action := self._pipelined.get(job.name, "allocate")) != "allocate":
            text = f"{action} runs before allocate and pipelines its pods in every session, so they are never bound"
            return Reason(text, ReasonCode.NODE_RESERVED, action=action)
        if job.name in self._pipelined:
            return Reason("it is pipelined: it starts when terminating pods are gone", ReasonCode.NODE_RESERVED)
        if invalid := session.votes.job_valid(job):
            return Reason(invalid, ReasonCode.SHORT_OF_PODS)
        action = "backfill" if job.best_effort_pending == job.counts[TaskStatus.PENDING] else "allocate"
        if action not in self._actions:
            return Reason(f"its pods need the action {action}, which is not configured", action=action)
        if failure is None or failure.code is ReasonCode.QUOTA:
            return self._over_quota(job)
        if failure.code is ReasonCode.NO_TOPOLOGY_DOMAIN:
            text = "no HyperNode within the highest tier allowed can hold all pending pods of the job"
            if job.spec.sub_jobs:
                text = "the HyperNodes within the highest tiers allowed cannot hold the job and each of its partitions"
            return Reason(text, failure.code)
        if failure.code is ReasonCode.PREDICATE_CACHE:
            return Reason(
                f"no node for a pod of role {failure.task.role}: {failure.skipped} would take it, but is in the "
                "predicate error cache after rejecting another pod of the role (see predicateErrorCacheEnable)",
                failure.code,
                role=failure.task.role,
                node=failure.skipped,
            )
        return self._no_node(job, failure)

    def _needed(self, job: Job) -> list[Task]:
        """Return the pending tasks that allocate places before the job is ready, at least one."""
        minima = job.spec.min_task_member if job.has_roles else {}
        roles = +Counter({role: least - job.ready_roles.get(role, 0) for role, least in minima.items()})
        tasks, needed = tasks_in_order(self._session, job), list[Task]()
        while tasks and (roles or len(needed) < max(job.min_available - job.ready_task_num, 1)):
            needed.append(tasks.pop())
            roles -= Counter([needed[-1].role])
        return needed

    def _over_quota(self, job: Job) -> Reason:
        session = self._session
        tasks = self._needed(job)
        if job.failure and job.failure.task not in tasks:
            tasks = [*(task for task, _ in job.failure.placed), job.failure.task]
        request = total(task.resreq for task in tasks)
        for name, amount in request.items():
            if name in dimensions(request) and not session.nodes.total.get(name):
                text = f"it needs {quantity(name, amount)} and no node has that resource"
                return Reason(text, ReasonCode.NO_NODE_FITS, resource=name, needed=amount, available=0)
        for plugin in (*session.plugins.at(Point.ALLOCATABLE), *session.plugins.at(Point.OVERUSED)):
            if refusal := plugin.allocation_refusal(session.queues[job.queue], request):
                return refusal
        if self._pipelined:
            return self._behind_pipelined()
        return Reason(f"queue {job.queue} has used its share", ReasonCode.FAIR_SHARE, queue=job.queue)

    def _behind_pipelined(self) -> Reason:
        text = f"the free resources are kept for the pipelined pods of {sample(sorted(self._pipelined))}"
        return Reason(text, ReasonCode.NODE_RESERVED, holder=min(self._pipelined))

    def _no_node(self, job: Job, failure: Failure) -> Reason:
        session, task = self._session, failure.task
        key = tuple((each.shape, each.spec.neighbours, node) for each, node in (*failure.placed, (task, "")))
        if key not in self._rejections:
            statement = Statement(session)
            for each, node in failure.placed:
                if each.status is TaskStatus.PENDING:
                    statement.allocate(each, session.nodes.by_name[node])
            self._rejections[key] = self._count_rejections(task)
            statement.discard()
        counts = self._rejections[key]
        if None in counts and self._pipelined:
            return self._behind_pipelined()
        group, fitting = self._snapshot.groups[task.name], len(failure.placed)
        needed = max(len(self._needed(job)), fitting + 1)
        causes = ", ".join(node_count(count, why) for why, count in counts.most_common(4) if why) or "none is available"
        start = f"only {fitting} of {needed} pods fit; no node for another" if fitting else "no node for a"
        text = f"{start} {pod_of(group)} (nodes: {causes})"
        return Reason(text, ReasonCode.NO_NODE_FITS, task_group=group, needed=needed, available=fitting)

    def _count_rejections(self, task: Task) -> Counter[str | None]:
        session = self._session
        if task.spec.constraints not in self._rejections:
            never = (session.chooser.why_never(task, node) for node in session.nodes.by_name.values())
            self._rejections[task.spec.constraints] = Counter(filter(None, never))
        rules = session.chooser.pre_predicate(task)
        nodes = session.nodes.index.admitting(task, session.chooser.admits)
        rest = Counter(
            session.chooser.why_not(task, node) or (rules.why_not(node.node) if rules else None) for node in nodes
        )
        return rest + self._rejections[task.spec.constraints]

    def _eviction_doubts(self, job: Job) -> tuple[str, Mapping[str, str]]:
        configured = [action for action in ("preempt", "reclaim") if action in self._actions]
        outranks = self._lowest.get(job.queue, job.spec.priority) < job.spec.priority
        if job.phase is PodGroupPhase.PENDING:
            if configured:
                return "Volcano evicts only for jobs that are enqueued", {}
            return "its queue runs jobs of lower priority, but preempt is not among the actions" if outranks else "", {}
        if not self._session.votes.job_starving(job):
            return "it has its minimum, so nothing is evicted for it" if configured else "", {}
        if not any(task.spec.preempts for task in job.in_status(TaskStatus.PENDING)):
            return "its preemptionPolicy is Never" if configured or outranks else "", {}
        for action, applies in (("preempt", outranks), ("reclaim", self._may_reclaim(job))):
            if applies and action not in configured and (victims := self._trial(action, job)):
                text = f"{sample(victims)} could be preempted, but {action} is not among the actions"
                return text, {"action": action, "victim": victims[0]}
        return "; ".join(self._why_no_victims(action, job, outranks) for action in configured), {}

    def _may_reclaim(self, job: Job) -> bool:
        session = self._session
        return not session.votes.overused(job.queue) and any(
            map(session.votes.preemptive, job.in_status(TaskStatus.PENDING))
        )

    def _trial(self, action: str, job: Job) -> list[str]:
        """Return the jobs that would lose pods if ``action`` were configured."""
        session = self._session
        cost = len(self._snapshot.pods) * (job.min_available - job.ready_task_num)
        if cost > self._budget or (action == "preempt" and (job.spec.network_topology or job.spec.sub_jobs)):
            return []
        self._budget -= cost
        statement = (Preemption(session, job.queue) if action == "preempt" else Reclamation(session)).attempt(job)
        victims = {op.task.job.name for op in statement.operations if op.kind is SessionStepKind.EVICT}
        helps = session.votes.job_pipelined(job)
        statement.discard()
        return sorted(victims) if helps else []

    @cached_property
    def _at_minimum(self) -> list[Job]:
        return [job for job in self._session.jobs.values() if 0 < job.ready_task_num <= job.min_available]

    def _why_no_victims(self, action: str, job: Job, outranks: bool) -> str:
        if action == "reclaim":
            others = [self._session.queues[name] for name in self._lowest if name != job.queue]
            if not others:
                return "no other queue has pods to reclaim"
            if not any(queue.reclaimable for queue in others):
                return f"reclaimable is false on {sample([queue.name for queue in others])}"
            if not self._may_reclaim(job):
                return "its queue may not reclaim beyond its deserved share"
        elif job.spec.network_topology or job.spec.sub_jobs:
            return "a job with a networkTopology does not preempt"
        elif not outranks:
            return "preempt finds no job of lower priority in its queue"
        point = Point.PREEMPTABLE if action == "preempt" else Point.RECLAIMABLE
        is_gang_asked = self._session.plugins.by_class_name.get("Gang") in self._session.plugins.at(point)
        note = " (the gang plugin protects minMember)" if is_gang_asked else ""
        if is_gang_asked and action == "reclaim":
            names = [each.name for each in self._at_minimum if each.queue != job.queue]
            note = f" (the gang plugin protects the minMember of {sample(names)})" if names else ""
        return f"the pods that {action} may evict do not make enough room{note}"
