"""Sort a snapshot into work that finishes, services that stay, and gangs that still need their minimum."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from gangproof.analysis.jobs import can_finish, needs_minimum
from gangproof.analysis.verification.results import Event, Step, Violation
from reference.cluster import Cluster, GangState, GangStatus, Reason, ReasonCode, RunningPod
from reference.cluster.status import Lifetime, is_whole
from reference.errors import sample
from solver_placement.explain.edits import stays


def has_minimum(gang: GangStatus, pods: Sequence[RunningPod]) -> bool:
    """Return whether the gang can run to its end with these pods. Other workloads need only one."""
    if not needs_minimum(gang):
        return bool(pods)
    counts = Counter(pod.task_group for pod in pods)
    return len(pods) + gang.succeeded >= gang.minimum and (gang.succeeded > 0 or is_whole(gang.definition, counts))


class Inventory:
    """An index of one snapshot."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.gangs = cluster, cluster.gangs()
        self.left = {app.name: app for app in sorted(cluster.applications, key=lambda app: (app.submitted, app.name))}
        self._serving = {pod.application for pod in cluster.running if pod.lifetime is Lifetime.SERVICE}
        self.pods: dict[str, list[RunningPod]] = {}
        """Bound pods by ``owner``."""
        for pod in cluster.running:
            self.pods.setdefault(self.owner(pod), []).append(pod)
        self.waiting = {
            name: app
            for name, app in self.left.items()
            if name not in self.pods
            or not (has_minimum(self.gangs[name], self.pods[name]) or can_finish(app, self.pods[name]))
        }
        """The gangs that still need their minimum, oldest first."""
        self.holders = [name for name in self.waiting if name in self.pods]
        """The waiting gangs that hold a part."""
        self.services = {name for name, pods in self.pods.items() if any(map(stays, pods))}
        """The owners that never finish, whether they run or wait."""
        self.services.update(name for name in self.left if self.gangs[name].lifetime is Lifetime.SERVICE)
        self.running = [name for name in self.pods if name not in self.waiting and name not in self.services]
        """The owners that can finish."""
        self.staying = [name for name in self.pods if name not in self.waiting and name in self.services]
        """The services that have started."""
        self.coming = [name for name in self.left if name in self.services]
        """The services that ask for pods."""
        self.uncreated = {
            name
            for name, hold in cluster.on_hold().items()
            if hold.code in (ReasonCode.SHORT_OF_PODS, ReasonCode.QUOTA)
            if name not in self.pods and not self.gangs[name].holds_quota
        }
        """Gangs whose controller may create the pods after admission. In a run they would hold quota forever."""

    def owner(self, pod: RunningPod) -> str:
        """Return the name of the work that the pod ends with. A terminating pod ends on its own."""
        gang = self.gangs.get(pod.application)
        is_member = pod.application and not pod.is_terminating and not (gang and gang.state is GangState.WAITING)
        if pod.application in self._serving and not stays(pod):  # YuniKorn puts unrelated pods into one application
            is_member = is_member and gang is not None
        return pod.application if is_member else f"pod {pod.name}"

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
        queues = {self.gangs[name].definition.queue for name in reasons}
        queues.update(str(each.details.get("queue", "")) for each in reasons.values())
        resources = {str(each.details["resource"]) for each in reasons.values() if "resource" in each.details}
        return Violation(
            summary, dict(reasons), tuple(steps), tuple(sorted(queues - {""})), tuple(sorted(resources)), in_snapshot
        )


def listed(names: Collection[str], singular: str = "", plural: str = "") -> str:
    """Return the first few names, followed by the verb that agrees with them."""
    text = " and ".join(names) if len(names) == 2 else sample(list(names), 3)
    return f"{text} {singular if len(names) == 1 else plural}".rstrip()


def finishing(names: Collection[str]) -> tuple[Step, ...]:
    """Return the step in which these owners finish, or no step if there are none."""
    return (Step(Event.FINISH, tuple(names), listed(names, "finishes", "finish")),) if names else ()


def arriving(names: Collection[str]) -> tuple[Step, ...]:
    """Return the step in which these gangs arrive, or no step if there are none."""
    return (Step(Event.ARRIVE, tuple(names), listed(names, "arrives", "arrive in this order")),) if names else ()


def binding(gang: str, group: str, nodes: Sequence[str], *, placeholders: bool = False) -> Step:
    """Return the step in which a task group gets one pod on each of ``nodes``."""
    noun = "placeholder" if placeholders else "pod"
    text = f"{gang} gets {len(nodes)} {noun}{'s' * (len(nodes) > 1)} for {group} on {listed(dict.fromkeys(nodes))}"
    return Step(Event.BIND, (gang,), text, group, tuple(nodes), placeholders)


def prefixed(text: str, reason: str) -> Reason:
    """Return the reason with ``text`` in front, keeping its code and figures."""
    typed = Reason.of(reason)
    return Reason(f"{text}; {typed}", typed.code, **typed.details)
