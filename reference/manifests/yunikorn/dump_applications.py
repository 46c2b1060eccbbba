"""The applications of a REST dump: allocations are bound pods, and requests are pending ones."""

from collections import Counter
from collections.abc import Set
from dataclasses import replace
from functools import reduce
from typing import Final

from reference.cluster import (
    NOBODY,
    PODS,
    Application,
    Caveat,
    Effect,
    GangState,
    GangStatus,
    Reason,
    ReasonCode,
    Resources,
    RunningPod,
    TaskGroup,
    User,
)
from reference.cluster.settings.yunikorn import UndersizedGroup
from reference.cluster.status import remainder, required_pods
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.census import short_of_pods
from reference.manifests.core.amounts import largest
from reference.manifests.quantity import INT64_MAX
from reference.manifests.yunikorn.dump import Dump, amounts
from reference.manifests.yunikorn.placement import PlacementManager
from reference.manifests.yunikorn.queue_parts import int32
from reference.parsing.document import Field

_ENDED: Final = ("Completed", "Failed", "Expired", "Rejected")
_REQUIRED_NODE: Final = "yunikorn.apache.org/requiredNode"
_INCOMPLETE: Final = Caveat(
    "REST dump",
    "selectors, taints, gang styles and timeouts are not read from a REST dump, so gangproof assumes that pods may "
    "use any node, and that gangs are Soft with a timeout of 900 s",
    effects=Effect.HIDES_USAGE,
)


class DumpReader:
    """Adds a dump's applications to a builder."""

    def __init__(self, builder: ClusterBuilder, queues: PlacementManager) -> None:
        self._builder, self._diagnostics, self._queues = builder, builder.diagnostics, queues
        self._leaves = {queue.name for queue in queues.tree().leaves()}
        self.undersized: list[UndersizedGroup] = []
        self.required_nodes: dict[str, str] = {}

    def read(self, dump: Dump, known: Set[str]) -> None:
        """Add the applications that are not ``known`` from their pods. Raises ManifestError."""
        seen: dict[str, Field] = {}
        for number, each in dump.applications:
            identifier = each.need("applicationID", "the application's name")
            name = identifier.name()
            if each.optional("applicationState", Field.string, "") in _ENDED or name in known:
                continue
            first = seen.setdefault(name, identifier)
            if first is identifier:
                self._application(each, name, number)
            elif first.document is identifier.document:
                raise identifier.invalid(f"application {name!r} is listed twice (first at {first.location})")

    def _application(self, each: Field, name: str, number: int) -> None:
        queue, hold = each.need("queueName", "the application's queue").name().lower(), None
        if queue not in self._leaves:
            hold = Reason(f"queue {queue} is not a leaf queue of the dump", ReasonCode.MISSING_QUEUE, queue=queue)
            self._diagnostics.finding(each, f"application {name}: {hold}")
            queue = self._queues.recovery_queue()
        login = each.optional("user", Field.string, "") or NOBODY.name
        user = User(login, tuple(group.string() for group in each.list_of("groups")) or (login,))
        header = Application(name, queue, (), user=user, created=_time(each, "submissionTime"))
        state = each.optional("applicationState", Field.string, "")
        pods = [self._pod(request, header) for request in each.list_of("requests")]
        for allocation in each.list_of("allocations"):
            node, pod = allocation.need("nodeId", "the node of an allocation"), self._pod(allocation, header)
            if node.name() not in self._builder.nodes:
                text = f"{pod.name} is allocated on node {node.name()}, which is not in the input: it is not counted"
                self._diagnostics.finding(node, text, "unknown node")
                continue
            leaving = state in ("Failing", "Resuming") or allocation.optional("preempted", Field.boolean, False)
            pod = self._builder.bound.running[pod.name] = replace(pod, node=node.name(), is_terminating=leaving)
            pods += [] if leaving else [pod]
        if each.list_of("placeholderData"):
            if state != "Failing":
                self._gang(each, number, header, pods, hold)
            return
        for pod in (pod for pod in pods if not pod.node):
            group = TaskGroup("pod", 1, pod.resources.without_pods())
            single = replace(header, name=f"{name}/{pod.name}", task_groups=(group,), priority=pod.priority)
            single = replace(single, is_gang=False, application_id=name)
            if pod.name in self.required_nodes:
                self.required_nodes[single.name] = self.required_nodes.pop(pod.name)
            self._record(each, number, GangStatus(single, GangState.WAITING, 1, hold=hold), single)

    def _pod(self, each: Field, app: Application) -> RunningPod:
        """Read a request or an allocation, without its node."""
        key, priority = each.need("allocationKey", "the allocation's key").name(), each.get("priority")
        value = int32(priority.scalar("a priority") or "0") if priority else 0
        if priority and value is None:
            raise priority.error("a priority, a whole number of 32 bits")
        tags: dict[str, str] = each.optional("allocationTags", Field.string_map, {})
        if required := each.optional("requiredNodeId", Field.string, "") or tags.get(_REQUIRED_NODE):
            self.required_nodes[key] = required
        return RunningPod(
            key,
            "",
            app.queue,
            Resources({PODS: 1, **amounts(each.get("resource"))}),
            app.name,
            each.optional("taskGroupName", Field.string, ""),
            value or 0,
            user=app.user,
            is_placeholder=each.optional("placeholder", Field.boolean, False),
            created=_time(each, "requestTime"),
            started=_time(each, "allocationTime"),
        )

    def _gang(self, each: Field, number: int, gang: Application, pods: list[RunningPod], hold: Reason | None) -> None:
        states = [entry.optional("applicationState", Field.string, "") for entry in (each, *each.list_of("stateLog"))]
        runs = any(pod.node and not pod.is_placeholder for pod in pods)
        started = runs or states[0] in ("Running", "Completing")
        reserving = not started and "Resuming" not in states
        groups, lost = self._groups(each, gang.name, pods, started)
        hold = hold or (lost if reserving else None)
        others = Counter(pod.resources for pod in pods if not pod.node and pod.task_group not in groups)
        extra = [
            TaskGroup(f"(no task group)-{i}", 0, size.without_pods(), size=n)
            for i, (size, n) in enumerate(others.items())
        ]
        gang = replace(
            gang,
            task_groups=(*filter(None, groups.values()), *extra),
            min_members=1 if extra and not any(groups.values()) else None,
            priority=max([pod.priority for pod in pods if not pod.node] or [pod.priority for pod in pods], default=0),
            is_gang=reserving or any(pod.node for pod in pods),
        )
        self._record(each, number, *self._status(gang, pods, hold))

    def _groups(
        self, each: Field, gang: str, pods: list[RunningPod], started: bool
    ) -> tuple[dict[str, TaskGroup | None], Reason | None]:
        """Return the task groups by name, and a hold if one has lost a placeholder. The shim does not replace those."""
        groups: dict[str, TaskGroup | None] = {}
        lost = None
        for data in each.list_of("placeholderData"):
            name = data.need("taskGroupName", "the name of a task group")
            if name.name() in groups:
                raise name.invalid(f"task group {name.value!r} is listed twice")
            count = data.need("count", "the number of placeholders").integer(1, 2**31 - 1, "a whole number, 1 or more")
            stated = TaskGroup(name.name(), count, amounts(data.get("minResource")).without_pods())
            own = [pod for pod in pods if pod.task_group == stated.name]
            groups[stated.name] = self._group(gang, stated, own, started)
            if 0 < (left := sum(pod.is_placeholder for pod in own)) < count:
                lost = lost or short_of_pods(left, count, f"placeholders of {stated.name}")
        return groups, lost

    def _status(
        self, gang: Application, pods: list[RunningPod], hold: Reason | None
    ) -> tuple[GangStatus, Application | None]:
        """Return the gang's status, and what is left of it to place."""
        placed = Counter(self._builder.bound.running[pod.name].task_group for pod in pods if pod.node)
        rest = remainder(gang, placed, {}) if gang.task_groups else None
        if rest is None:
            state, hold = GangState.RUNNING if placed else GangState.FINISHED, None
        elif hold is not None and hold.code is ReasonCode.SHORT_OF_PODS:
            state = GangState.SHORT_OF_PODS
        else:
            state = GangState.PARTLY_PLACED if placed else GangState.WAITING
        return GangStatus(gang, state, required_pods(gang), hold=hold), rest

    def _group(self, gang: str, stated: TaskGroup, pods: list[RunningPod], started: bool) -> TaskGroup | None:
        real = [pod for pod in pods if not pod.is_placeholder]
        waiting = [pod.resources.without_pods() for pod in real if not pod.node]
        placeholders = [pod for pod in pods if pod.is_placeholder and pod.node]
        request = reduce(largest, waiting, stated.min_resource)
        if not request.fits_in(stated.min_resource):
            names = tuple(pod.name for pod in placeholders)
            self.undersized.append(UndersizedGroup(gang, stated.name, stated.min_resource, names))
            self._builder.bound.running |= {pod.name: replace(pod, task_group="") for pod in placeholders}
            placeholders = []
        if waiting and not any(pod.is_placeholder for pod in pods):
            request = reduce(largest, waiting)
        size = max(len(real) + max(len(placeholders) - len(waiting), 0), 0 if started else stated.min_member)
        least = min(stated.min_member, size)
        return TaskGroup(stated.name, least, request, size=size if size > least else None) if size else None

    def _record(self, each: Field, number: int, status: GangStatus, left: Application | None) -> None:
        if left is not None:
            self._diagnostics.caveat(each, _INCOMPLETE)
        log = [entry for request in each.list_of("requests") for entry in request.list_of("allocationLog")]
        if newest := max(log, key=lambda entry: _time(entry, "lastOccurrence"), default=None):
            status = replace(status, message=newest.optional("message", Field.string, ""))
        self._builder.gangs.record(
            each, status.definition.created or None, number, status, None if status.hold else left
        )


def _time(each: Field, key: str) -> int:
    return each.optional(key, lambda field: field.integer(0, INT64_MAX), 0) // 1000
