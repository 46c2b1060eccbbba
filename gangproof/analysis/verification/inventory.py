"""Sort a snapshot into work that finishes, services that stay, and gangs that still need their minimum."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.verification.results import Violation
from reference.cluster import Application, Cluster, GangState, GangStatus, Reason, ReasonCode, RunningPod, TaskGroup
from reference.cluster.controller import Needs
from reference.cluster.edits import is_expected_to_finish, is_long_running, without_foreign
from reference.cluster.reasons import clauses
from reference.cluster.reasons import prefixed as with_opening
from reference.cluster.status import Lifetime
from reference.dynamics import Model, state
from reference.dynamics.events import Step, arriving, binding, finishing, listed
from reference.dynamics.pods import is_held, refreshed
from reference.dynamics.workloads import SPARK, is_spare, spark_role

__all__ = ["Inventory", "arriving", "binding", "finishing", "has_minimum", "listed", "prefixed", "violation"]


def needs_peers(gang: GangStatus) -> bool:
    """Return whether the gang makes no progress below its minimum, with or without gang scheduling."""
    return gang.definition.is_gang or (gang.controller is not None and gang.controller.needs is not Needs.ANY_POD)


def has_minimum(gang: GangStatus, pods: Sequence[RunningPod]) -> bool:
    """Return whether the gang has its minimum with these pods. Where pods are independent, one is enough."""
    return state.has_minimum(gang, gang.definition, pods) if needs_peers(gang) else bool(pods)


def may_stay(model: Model, name: str) -> bool:
    """Return whether a workload of the snapshot may keep its pods even if the scheduler places all of them."""
    workload, first = model.workloads[name], model.snapshot
    gangs, pods = first.members[name][0], first.pods_of(name)
    if workload.lifetime is not Lifetime.BATCH:
        return True
    if workload.kind == SPARK:
        roles: list[RunningPod | TaskGroup] = [*pods, *(g for gang in gangs for g in gang.definition.task_groups)]
        if not any(map(workload.is_essential, roles)) and not any(pod.is_placeholder for pod in pods):
            return True
    is_kept_short = any(is_held(gang) or (gang.status.hold and not gang.uncreated) for gang in gangs)
    return name not in first.running and bool(pods) and is_kept_short


def at_worst(model: Model) -> Cluster:
    """Return the snapshot in which all work that may keep its pods is a service."""
    return _for_proofs(model, [name for name in model.snapshot.members if may_stay(model, name)])


def at_best(model: Model) -> Cluster:
    """Return the snapshot in which all work ends that may."""
    cluster, ending = _for_proofs(model, []), {each.subjects[0] for each in model.endings(model.snapshot)}
    done = {gang.name for name in ending - model.snapshot.running for gang in model.snapshot.members[name][0]}
    return replace(cluster, applications=tuple(app for app in cluster.applications if app.name not in done))


def _for_proofs(model: Model, staying: Collection[str]) -> Cluster:
    """All pods exist, and the pods outside the queues that end are work like any other."""
    first, labels = model.snapshot, {node.name: node.labels for node in model.cluster.nodes}
    cut = (gang for gang in first.gangs.values() if gang.uncreated)
    whole = (replace(gang, waiting=Counter(gang.waiting) + Counter(gang.uncreated), uncreated={}) for gang in cut)
    cluster = model.cluster_of(first.with_gangs(refreshed(gang, labels) for gang in whole))
    pods = {pod.name for name in staying for pod in first.pods_of(name)}
    gangs = {gang.name for name in staying for gang in first.members[name][0]}

    def adjusted(pod: RunningPod) -> RunningPod:
        if is_spare(pod):  # it ends at its timeout
            return replace(pod, is_terminating=True, lifetime=Lifetime.BATCH)
        if pod.name not in pods or is_long_running(pod):
            return pod
        if pod.is_terminating:  # it stays, but not as a member of its gang
            pod = replace(pod, is_terminating=False, application="", task_group="")
        return replace(pod, lifetime=Lifetime.SERVICE)

    leaving = {
        p.name: replace(p, queue="", application="")
        for p in cluster.foreign
        if is_expected_to_finish(p) and p.name not in pods
    }
    return replace(
        without_foreign(cluster, leaving),
        running=(*map(adjusted, cluster.running), *leaving.values()),
        statuses=tuple(replace(g, lifetime=Lifetime.SERVICE) if g.name in gangs else g for g in cluster.statuses),
    )


class Inventory:
    """An index of one snapshot."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.gangs = cluster, cluster.gangs()
        self.left = {app.name: app for app in sorted(cluster.applications, key=lambda app: (app.submitted, app.name))}
        self._serving = {pod.application for pod in cluster.running if pod.lifetime is Lifetime.SERVICE}
        self._definitions: dict[str, Application] = {}
        self.pods: dict[str, list[RunningPod]] = {}
        """Bound pods by ``owner``."""
        for pod in cluster.running:
            self.pods.setdefault(self.owner(pod), []).append(pod)
        self.waiting = {
            name: app
            for name, app in self.left.items()
            if name not in self.pods
            or not (has_minimum(self.gangs[name], self.pods[name]) or _has_executor(self.pods[name]))
        }
        """The gangs that still need their minimum, oldest first."""
        self.holders = [name for name in self.waiting if name in self.pods]
        """The waiting gangs that hold a part."""
        self.services = {name for name, pods in self.pods.items() if any(map(is_long_running, pods))}
        """The owners that never finish, whether they run or wait."""
        self.services.update(name for name in self.left if self.gangs[name].lifetime is Lifetime.SERVICE)
        self.running = [name for name in self.pods if name not in self.waiting and name not in self.services]
        """The owners that can finish."""
        self.staying = [name for name in self.pods if name not in self.waiting and name in self.services]
        """The services that have started."""
        self.coming = [name for name in self.left if name in self.services]
        """The services that ask for pods."""

    @cached_property
    def uncreated(self) -> set[str]:
        """The gangs whose controller may create the pods after admission. In a run they would hold quota forever."""
        return {
            name
            for name, hold in self.cluster.on_hold().items()
            if hold.code is ReasonCode.QUOTA or (hold.code is ReasonCode.SHORT_OF_PODS and "limit" not in hold.details)
            if name not in self.pods and not (self.gangs[name].holds_quota or self.gangs[name].is_left_over)
        }

    def owner(self, pod: RunningPod) -> str:
        """Return the name of the work that the pod ends with. A terminating pod ends on its own."""
        gang = self.gangs.get(pod.application)
        is_member = pod.application and not pod.is_terminating and not (gang and gang.state is GangState.WAITING)
        if pod.application in self._serving and not is_long_running(
            pod
        ):  # YuniKorn puts unrelated pods into one application
            is_member = is_member and gang is not None
        return pod.application if is_member else f"pod {pod.name}"

    @cached_property
    def outside(self) -> dict[str, list[RunningPod]]:
        """The pods outside the queues, each as its own owner."""
        return {f"pod {pod.name}": [pod] for pod in self.cluster.foreign}

    def pods_of(self, owner: str) -> Sequence[RunningPod]:
        """Return the bound pods of an owner, inside or outside the queues."""
        return (self.pods if owner in self.pods or owner in self.gangs else self.outside).get(owner, [])

    def definition(self, owner: str) -> Application:
        """Return the gang of this name, or else the pods of the owner as they return after an eviction."""
        if owner in self.gangs:
            return self.gangs[owner].definition
        if owner not in self._definitions:
            self._definitions[owner] = self._returning(owner)
        return self._definitions[owner]

    def _returning(self, owner: str) -> Application:
        pods = self.pods_of(owner)
        kinds = dict.fromkeys((pod.resources, pod.constraints) for pod in pods)
        groups = tuple(TaskGroup(str(i), 1, *kind) for i, kind in enumerate(kinds))
        first = max(pods, key=lambda pod: pod.priority)
        queue = first.queue or next(each.name for each in self.cluster.queues.leaves())
        return Application(owner, queue, groups, priority=first.priority, user=first.user, is_gang=False)

    def without(self, names: Iterable[str]) -> Cluster:
        """Return the cluster without these owners and gangs."""
        gone = set(names)
        return replace(
            self.cluster,
            applications=tuple(app for name, app in self.left.items() if name not in gone),
            running=tuple(pod for name, pods in self.pods.items() if name not in gone for pod in pods),
            statuses=tuple(gang for name, gang in self.gangs.items() if name not in gone),
        )

    def only(self, *names: str) -> Cluster:
        """Return the cluster with no other work in its queues, apart from the services that have started."""
        return self.without({*self.gangs, *self.pods}.difference(names, self.staying))

    def violation(
        self, summary: str, reasons: Mapping[str, Reason], steps: Iterable[Step] = (), *, in_snapshot: bool = False
    ) -> Violation:
        """Return a violation with the queues and resources that the reasons name."""
        return violation(self.cluster, summary, reasons, steps, in_snapshot=in_snapshot)


def violation(
    cluster: Cluster,
    summary: str,
    reasons: Mapping[str, Reason],
    steps: Iterable[Step] = (),
    *,
    in_snapshot: bool = False,
    predicate: str = "",
) -> Violation:
    """Return a violation with the queues and resources that the reasons name."""
    gangs = cluster.gangs()
    queues = {gangs[name].definition.queue for name in reasons if name in gangs}
    queues.update(str(each.details.get("queue", "")) for each in reasons.values())
    resources = {str(each.details["resource"]) for each in reasons.values() if "resource" in each.details}
    return Violation(
        summary,
        dict(reasons),
        tuple(steps),
        queues=tuple(sorted(queues - {""})),
        resources=tuple(sorted(resources)),
        in_snapshot=in_snapshot,
        predicate=predicate,
    )


def _has_executor(pods: Iterable[RunningPod]) -> bool:
    """A Spark application can finish with its driver and one executor, whatever its minimum."""
    return {"driver", "executor"} <= {spark_role(pod) for pod in pods if not pod.is_placeholder}


def prefixed(text: str, reason: str, **details: int) -> Reason:
    """Return the reason after a ``text`` that says what the gang holds or runs. Keep its code and figures."""
    typed = Reason.of(reason)
    cause = with_opening("it ", typed) if typed.has_gang_subject else typed
    return Reason(clauses(text, cause), typed.code, **{**typed.details, **details}).with_gang_subject()
