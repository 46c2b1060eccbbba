"""Adds an application of YuniKorn that has task groups as one gang, whichever of its pods exist so far.

YuniKorn has two parts: the *shim* watches Kubernetes and creates and binds pods, and the *core* decides where they go.
For a Spark driver that declares 1 driver and 4 executors, the shim creates 5 *placeholders*, which are pods that only
hold room. The *real* pods, which are all the others, replace them later. The gang has *started* once a real pod has had
a node.

The ``origin`` is the pod that defines the task groups. A `Part` is a task group with its pods. The ``header`` is the
gang's `Application` before those are added. A pod is *active* if it waits or is bound.
"""

from dataclasses import replace
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    Effect,
    GangState,
    GangStatus,
    ReasonCode,
)
from reference.cluster.reasons import CaveatCode
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import Part, pod_count, split_by_shape, workload_parts
from reference.manifests.core.objects import is_dumped
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.kubernetes.resource_quotas import note_placeholder_quota
from reference.manifests.schemas.ignored_keys import IgnoredKeys
from reference.manifests.yunikorn.application_queues import ApplicationQueues
from reference.manifests.yunikorn.gang_parts import GangParts
from reference.manifests.yunikorn.labels import (
    POLICY,
    TASK_GROUPS,
    is_placeholder,
    task_group_name,
)
from reference.manifests.yunikorn.lost_pods import minimum_after_losses
from reference.manifests.yunikorn.origins import OriginFinder
from reference.manifests.yunikorn.placeholders import as_admitted, placeholder_security_caveats
from reference.manifests.yunikorn.runs import failed_application_hold
from reference.manifests.yunikorn.task_groups import (
    note_unknown_members,
    note_unknown_parameters,
    read_policy,
)
from reference.manifests.yunikorn.timeouts import age_at_restart
from reference.parsing.document import Field

_CORE_REFUSAL: Final = "request is waiting for cluster resources"
"""The shim's message on a pod that it has submitted to the core, and that has found no node."""


class GangReader:
    """Adds gangs to a builder."""

    def __init__(self, builder: ClusterBuilder, origins: OriginFinder, queues: ApplicationQueues) -> None:
        self._builder = builder
        self._diagnostics = builder.diagnostics
        self._origins = origins
        self._queues = queues
        self.parts = GangParts(builder)
        self.reserving: list[tuple[Application, list[Pod]]] = []
        """The gangs that have yet to get their placeholders, with their pods."""
        self.without_placeholders: list[str] = []
        """The waiting gangs that will never get any."""

    def add(self, header: Application, origin: Pod, pods: list[Pod]) -> None:
        """Add a gang, whether it still reserves room, runs or has finished. ``pods`` are oldest first."""
        policy = next(filter(None, (pod.annotations.first(POLICY) for pod in (origin, *pods))), None)
        style, timeout = read_policy(policy, self._diagnostics)
        self._note_unknown_keys(header.name, origin, policy)

        active = [pod for pod in pods if pod.is_active]
        undeleted_real = [pod for pod in pods if not is_placeholder(pod) and not pod.is_terminating]
        runs = any(pod.is_bound for pod in undeleted_real)
        # Once a real pod has had a node, the shim creates no more placeholders. If all such pods have ended, the others
        # are simply placed one by one. While one runs, we keep the gang, so that it can be seen to lack its minimum.
        is_one_by_one = not runs and bool(active) and any(pod.state is PodState.SUCCEEDED for pod in undeleted_real)
        started = runs or is_one_by_one
        age = 0 if started else age_at_restart(active, self._builder.index)
        header = replace(
            header,
            style=style,
            placeholder_timeout_seconds=max(timeout - age, 1) if age else timeout,
            priority=self._builder.priorities.value(origin.spec),
            is_gang=not is_one_by_one,
        )

        minimum = None  # the sum of the parts' minima
        groups = self._origins.task_groups(origin)
        if groups:
            parts = self._task_group_parts(header.name, origin, active, undeleted_real, started=started)
            if runs:
                declared = sum(group.min_member for group in groups)
                minimum = minimum_after_losses(header.name, pods, declared, self._diagnostics)
        else:  # an operator will add the task groups, so we derive them from the workload
            parts, _ = workload_parts(pods, self._builder.shapes)

        finished = all(pod.is_terminating for pod in active)
        hold = failed_application_hold(header.name, pods)
        status = self._builder.add(pods[0], header, parts, active, minimum=minimum, hold=hold, finished=finished)
        self._record_placeholders(status, origin, active)
        if age and age >= timeout and status.minimum > 1 and status.name not in self.without_placeholders:
            text = f"{header.name} is {age} s older than the scheduler, so it times out with its first placeholder"
            self._diagnostics.caveats[Caveat("scheduler restart", text, header.name)] = None

    def _note_unknown_keys(self, gang: str, origin: Pod, policy: Field | None) -> None:
        written_in = origin.workload.source.field if origin.workload and origin.is_template else origin.source
        ignored = IgnoredKeys(
            diagnostics=self._diagnostics, scheduler="YuniKorn", is_in_use=is_dumped(written_in), gang=gang
        )
        if self._origins.task_groups(origin):
            note_unknown_members(origin.annotations[TASK_GROUPS], ignored)
        if policy is not None:
            note_unknown_parameters(policy, ignored)

    def _task_group_parts(
        self, gang: str, origin: Pod, active: list[Pod], undeleted_real: list[Pod], *, started: bool
    ) -> list[Part]:
        """Return a part for each task group, and then those of the waiting pods that are in none."""
        groups = self._origins.task_groups(origin)
        members: dict[str, list[Pod]] = {}
        for pod in active:
            if not pod.is_terminating:
                members.setdefault(task_group_name(pod), []).append(pod)
        parts = []
        for group in groups:
            of_group = members.get(group.name, [])
            parts.append(self.parts.of(gang, as_admitted(origin, group, of_group, self._builder), of_group, started))

        defined = {group.name for group in groups}
        outside = (pod for name, named in members.items() if name not in defined for pod in named)
        strays = [pod for pod in outside if pod.is_waiting and not is_placeholder(pod)]
        self._report_strays(gang, strays, undeleted_real)
        text = self.parts.unused_placeholders(gang, groups, members, started)
        if text:
            replaces_none = not started and pod_count(strays) == pod_count(undeleted_real)
            subject = CaveatCode.ONLY_PLACEHOLDERS.value if replaces_none else "unused placeholders"
            self._diagnostics.caveats[Caveat(subject, text, gang, effects=Effect.FREES_ROOM)] = None
        return parts + split_by_shape("(no task group)", strays, 0, self._builder.shapes)

    def _report_strays(self, gang: str, strays: list[Pod], undeleted_real: list[Pod]) -> None:
        """Report the waiting pods that name no task group of the gang, and so can replace no placeholder."""
        if pod_count(strays) > 1 and not any(task_group_name(pod) for pod in undeleted_real):
            text = f"no pod of {gang} has the annotation task-group-name, so none can replace a placeholder"
            self._diagnostics.finding(strays[0].source, text)
            self._diagnostics.caveats[Caveat("task-group-name", text, gang)] = None
        for pod in filter(task_group_name, strays):
            text = f"{gang} does not define the task group {task_group_name(pod)!r}: it has no placeholders"
            self._diagnostics.finding(pod.source, text)

    def _record_placeholders(self, status: GangStatus, origin: Pod, active: list[Pod]) -> None:
        """Record whether a gang has yet to get its placeholders, will never get them, or has some that wait."""
        gang = status.definition
        placeholders = list(filter(is_placeholder, active))
        is_new = status.state is GangState.WAITING and not placeholders
        if is_new and (status.hold is None or status.hold.code is ReasonCode.QUOTA):
            # The shim submits real pods only after the placeholders. These have timed out, or served evicted pods.
            if status.message.startswith(_CORE_REFUSAL) or note_placeholder_quota(self._builder, gang, active):
                self.without_placeholders.append(status.name)
            else:
                self.reserving.append((gang, active))
                for caveat in placeholder_security_caveats(gang.name, origin.namespace, self._builder):
                    self._diagnostics.caveat(origin.source, caveat)
        if any(pod.is_waiting for pod in placeholders):
            self._queues.note_namespace_quota(gang, origin)
