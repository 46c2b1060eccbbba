"""Collects the gangs that the reader for one scheduler finds. The state of every gang is decided here.

Each scheduler groups pods in its own way, but what follows from a group is the same for all. So its reader only passes
the pods to ``add``, sorted into `Part`s of identical pods. For a gang of 4 workers, of which 1 is bound and 3 wait,
``add`` then takes these steps:

1. It defines the whole gang, as an `Application` with one task group for each part.
2. It counts the pods by state, in a `Census`. This gang is partly placed, and 3 pods are left to place.
3. It reports what keeps the gang waiting. A *hold* is a reason why no scheduler can act on it, such as a missing queue.
   A *caveat* says what the model leaves out. Both go to ``diagnostics``, which also collects the warnings.
4. It judges whether the gang ends, and charges the bound pod to the gang's queue.

An `Object` is a Kubernetes object of the input, and a `Field` is a value with its place in a file. An object is
*stored* if it comes from an API server. A `Pod` may be a *template*, which stands for ``count`` pods that a controller
has yet to create. At the end, ``cluster.build_cluster`` makes the ``Cluster`` from the builder.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from reference.cluster import (
    Application,
    Caveat,
    Effect,
    GangState,
    GangStatus,
    Reason,
    ReasonCode,
)
from reference.cluster.status import Lifetime, required_pods
from reference.manifests.assembly.bound_pods import BoundPods
from reference.manifests.assembly.census import Census
from reference.manifests.assembly.controllers import gang_controller
from reference.manifests.assembly.gang_caveats import note_added_pods, note_caveats, note_last_pods
from reference.manifests.assembly.gang_lifetimes import gang_lifetime, mark_losses
from reference.manifests.assembly.gang_list import GangList
from reference.manifests.assembly.gangs import WEIGHT, Part, pod_count, replicas, task_groups, unset_minimum, weight_of
from reference.manifests.assembly.missing_objects import report_missing_object
from reference.manifests.assembly.origins import gang_origin
from reference.manifests.assembly.owners import ownership
from reference.manifests.assembly.placeable import placeable_part
from reference.manifests.assembly.scheduler_setup import SchedulerSetup
from reference.manifests.assembly.unenforced import Unenforced
from reference.manifests.assembly.unread import waiting_pods
from reference.manifests.core.empty_spread import counts_empty_spread
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.priorities import Priorities
from reference.manifests.core.releases import Version, running_tag, version_of
from reference.manifests.core.shapes import Shapes
from reference.parsing.document import Field, ManifestError

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

_PRIORITY_CLASSES: Final = (("scheduling.k8s.io", "PriorityClass"), ("kueue.x-k8s.io", "WorkloadPriorityClass"))


class ClusterBuilder:
    """A scheduler's reader fills in ``setup``, and calls ``add`` for each of its gangs."""

    def __init__(self, collection: Contents, pods: Sequence[Pod], system: str) -> None:
        # The input, and the helpers that read it.
        self.collection = collection
        self.index = collection.index
        self.diagnostics = collection.diagnostics
        self.pods = pods
        """All pods of the input, whichever scheduler they belong to."""
        self.nodes = dict(collection.nodes)
        self.priorities = Priorities([self.index.of(*kind) for kind in _PRIORITY_CLASSES], self.diagnostics)
        self.shapes = Shapes(
            pods, self.index, self.priorities, counts_empty_spread=counts_empty_spread(self.index, system)
        )
        """Reads what a pod asks for, and where it may run."""

        # What the scheduler's reader has found.
        self.setup = SchedulerSetup(system=system)
        self.gangs = GangList(self.diagnostics)
        self.bound = BoundPods(pods, self.nodes, self.index, self.shapes, self.priorities)

        # What it leaves for the steps that follow it.
        self.unenforced = Unenforced()
        """The jobs that ask for a queue or a gang, and do not get it."""
        self.contested_namespaces: set[str] = set()
        """The namespaces whose ResourceQuota has no room for all jobs, although no pod is on hold for it."""
        self.unmodelled: dict[Pod, str] = {}
        """The waiting pods whose scheduler is not modelled, each with what its caveat says about that scheduler."""
        self.stand_ins: dict[tuple[str, str], Pod] = {}
        """By Kueue Workload and pod set, a pod in place of a job that the input lacks, so that its volumes count."""

    @functools.cached_property
    def release(self) -> Version:
        """The release of the scheduler that runs. It is empty if the input does not show it."""
        return version_of(running_tag(self.index, self.setup.system))

    def add(
        self,
        source: Object | Pod,
        header: Application,
        parts: Sequence[Part],
        pods: Sequence[Pod],
        *,
        minimum: int | None = None,
        hold: Reason | None = None,
        holds_quota: bool = False,
        finished: bool = False,
        message: str = "",
        outlives_owner: bool = False,
        counts_succeeded: bool = True,
        lifetime: Lifetime | None = None,
    ) -> GangStatus:
        """Add a gang in whatever state it is.

        Args:
            source: The object that defines the gang, such as its PodGroup.
            header: The gang without task groups. In place of a queue it may have a ``Reason``, which is then its hold.
            parts: Its task groups, with their pods.
            pods: All its pods, including those that are in no part.
            minimum: How many pods must run in all. By default, that is the sum of the parts' minima.
            hold: Why no scheduler can act on it, if the reader knows a reason.
            holds_quota: Whether it has passed admission.
            finished: Whether the reader knows that it has finished.
            message: What the real scheduler reports about it. By default, that is the message of a waiting pod.
            outlives_owner: Whether a group without pods still counts after its workload has finished.
            counts_succeeded: Whether succeeded pods count towards the minimum.
            lifetime: Whether it ends. By default, its pods tell.
        """
        field = _field(source)
        if isinstance(header.queue, Reason):
            hold = header.queue
            header = replace(header, queue="")
        gang = self._define(source, header, parts, pods, minimum)
        owners = ownership(gang.name, source, pods)
        if owners.owner or owners.others:
            self.gangs.ownerships.append(owners)

        census = Census(parts, pods, max(required_pods(gang), minimum or 0), counts_succeeded)
        is_empty = not pods and not census.size
        is_obsolete = is_empty and not outlives_owner and self._expects_no_pods(source, minimum)
        if finished or census.has_ended or is_obsolete:
            state, hold = GangState.FINISHED, None
        else:
            state, hold = census.state(hold)
        left = None
        if state in (GangState.WAITING, GangState.PARTLY_PLACED) and hold is None:
            left, hold = placeable_part(gang, parts, census, self.nodes)

        if state not in (GangState.RUNNING, GangState.FINISHED):
            message = message or _first_message(census.unbound)
        if hold is not None:
            hold = report_missing_object(
                self.collection, hold, gang=gang.name, field=field, message=message, system=self.setup.system
            )
        if state is GangState.RUNNING:
            note_added_pods(self.diagnostics, field, gang.name, pods)
        elif state is not GangState.FINISHED:
            note_caveats(self.index, source, gang.name, parts, pods)
        if state is not GangState.FINISHED and not counts_succeeded:
            note_last_pods(self.diagnostics, field, gang.name, pods, census.minimum)

        # The first two calls mark pods whose peers fail. That changes their lifetimes, which the third call records.
        mark_losses(gang, state, census, self.diagnostics)
        lifetime = lifetime or gang_lifetime(gang.name, census, self.diagnostics)
        self._charge_bound_pods(gang, parts, census.bound)

        status = GangStatus(
            definition=gang,
            state=state,
            minimum=census.minimum,
            succeeded=census.succeeded,
            hold=None if state is GangState.RUNNING else hold,
            holds_quota=holds_quota,
            kind=_kind(source),
            message=message,
            lifetime=lifetime,
            controller=gang_controller(parts, pods),
            unset_minimum=unset_minimum(pods[0].workload, census.minimum) if pods else "",
            origin=gang_origin(source, pods) if left else None,
        )
        self.gangs.parts[gang.name] = parts
        self.gangs.record(field, source.created, source.number, status, left)
        self.collection.derived.members[gang.name] = pods
        return status

    def add_singly(self, pod: Pod, header: Application) -> None:
        """Add a waiting pod as a gang of one. A template gives one gang for each of its replicas."""
        part = Part(name="pod", least=1, size=1, shape=self.shapes.of(pod))
        for number, replica in enumerate(replicas(pod)):
            named = replace(header, name=f"{header.name}-{number}") if pod.count > 1 else header
            self.add(replica, named, [replace(part, pods=(replica,))], [replica])

    @contextlib.contextmanager
    def isolated(self, source: Object | Pod, name: str, pods: Sequence[Pod] = ()) -> Iterator[None]:
        """Keep an error in one gang of a live cluster from failing the whole load: skip the gang, and report that.

        An error in a hand-written manifest stays an error.
        """
        try:
            yield
        except ManifestError as error:
            if not is_stored(_field(source)) and not any(is_stored(pod.source) for pod in pods):
                raise
            self._skip(source, name, pods, error)

    def _skip(self, source: Object | Pod, name: str, pods: Sequence[Pod], error: ManifestError) -> None:
        """Report a gang that cannot be read. If it waits, it stays visible, with the error as its hold."""
        field = _field(source)
        has_bound_pods = any(pod.is_bound for pod in pods)
        has_waiting_pods = any(pod.is_waiting for pod in pods)
        is_finished = isinstance(source, Object) and source.has_condition("Finished")
        waits = not is_finished and (not pods or has_waiting_pods)
        is_admitted = bool(field.peek("status", "admission")) and not is_finished  # by Kueue
        text = self.diagnostics.skipped(
            field,
            f"gang {name}",
            error,
            is_in_use=has_bound_pods or waits or is_admitted,
            waiting=waiting_pods(source, pods, self.shapes) if waits else (),
        )
        if has_bound_pods and has_waiting_pods:
            partly = f"{name} has both bound and waiting pods, and its minimum cannot be read"
            self.diagnostics.caveats[Caveat("unreadable object", partly, name, effects=Effect.SPLITS_GANG)] = None
        if waits and name not in self.gangs:
            gang = Application(name, "", (), namespace=source.namespace)
            status = GangStatus(gang, GangState.WAITING, pod_count(pods), hold=Reason(text, ReasonCode.UNSUPPORTED))
            self.gangs.record(field, source.created, source.number, status, None)

    def _define(
        self, source: Object | Pod, header: Application, parts: Sequence[Part], pods: Sequence[Pod], minimum: int | None
    ) -> Application:
        """Return the whole gang, bound pods included: ``header`` with its task groups and what its source states."""
        if not minimum and not any(part.least for part in parts):
            minimum = 1  # a gang that states no minimum at all needs one pod
        groups, min_members = task_groups(parts, minimum, header.composites)
        # A task group gets a priority of its own only where its pods differ from the gang's.
        differing = {
            part.name: part.shape.priority for part in parts if part.shape.priority not in (None, header.priority)
        }
        if differing:
            groups = tuple(replace(group, priority=differing.get(group.name, group.priority)) for group in groups)
        waiting = (pod for pod in pods if pod.is_waiting)
        return replace(
            header,
            name=self.gangs.unique_name(header.name, _kind(source)),
            task_groups=groups,
            min_members=min_members,
            weight=_annotated_weight(source, pods),
            namespace=source.namespace,
            created=source.created or 0,
            can_preempt=header.can_preempt and all(self.priorities.can_preempt(pod.spec) for pod in waiting),
        )

    def _expects_no_pods(self, source: Object | Pod, minimum: int | None) -> bool:
        """Return whether a group without pods needs none, is being deleted, or has an owner that has finished."""
        if minimum == 0:
            return True
        if not isinstance(source, Object):
            return False
        is_deleted = source.metadata.get("deletionTimestamp") is not None
        finished = self.gangs.finished_workloads
        return is_deleted or any((source.namespace, *owner) in finished for owner in source.owners())

    def _charge_bound_pods(self, gang: Application, parts: Sequence[Part], bound: Sequence[Pod]) -> None:
        """Charge the bound pods to the gang's queue, if it has one. A pod that is in no part gets no task group."""
        if gang.queue and bound:
            group_of = {pod: part.name for part in parts for pod in part.pods}
            for pod in bound:
                self.bound.charge(pod, gang.queue, gang, group_of.get(pod, ""))


def _annotated_weight(source: Object | Pod, pods: Sequence[Pod]) -> int:
    """Return the value of admitting the gang, which the user may state in an annotation."""
    of_source = source.annotations().first(WEIGHT) if isinstance(source, Object) else source.annotation(WEIGHT)
    of_pods = [pod.annotations.first(WEIGHT) for pod in pods if WEIGHT in pod.annotations.raw]
    return weight_of([of_source, *of_pods])


def _first_message(pods: Sequence[Pod]) -> str:
    messages = (pod.message for pod in pods)
    return next(filter(None, messages), "")


def _field(source: Object | Pod) -> Field:
    return source.field if isinstance(source, Object) else source.source


def _kind(source: Object | Pod) -> str:
    return source.kind if isinstance(source, Object) else "Pod"
