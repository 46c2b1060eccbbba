"""Links pods to their top-level workloads, and adds the pods that controllers have yet to create.

A JobSet owns Jobs, and those own pods. Only the JobSet becomes a ``Workload``, so that no pod is expected twice. Each
pod that exists gets that workload, and a role: the pod set that it comes from. Templates stand for the other pods.
"""

import contextlib
import copy
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster.job_labels import DRIVER_LABEL
from reference.manifests.assembly.missing_pods import missing_pods
from reference.manifests.assembly.object_counts import refused_objects
from reference.manifests.assembly.owner_chains import OwnerChains
from reference.manifests.assembly.rollouts import mark_rollouts
from reference.manifests.assembly.unread import has_ended
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, is_stored, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at, text_at
from reference.manifests.workloads import ADAPTERS, PodSet, Workload
from reference.manifests.workloads.cron import with_schedule
from reference.parsing.document import ManifestError


def link_workloads(index: Index, pods: Sequence[Pod], now: int | None = None) -> tuple[list[Pod], list[Workload]]:
    """Return ``pods`` with their workloads set, then template pods; and all top-level workloads.

    The missing replicas of a service are created at the time ``now``.
    """
    objects = sorted((obj for group, kind in ADAPTERS for obj in index.of(group, kind)), key=lambda obj: obj.number)
    chains = OwnerChains(objects, pods, index.of("scheduling.volcano.sh", "PodGroup"))
    workloads: list[Workload] = []
    for obj in chains.top_level():
        with _skipping_unreadable(obj, index):
            made = ADAPTERS[obj.group, obj.kind](obj, index)
            workloads += [_with_deadlines(with_schedule(workload, index)) for workload in made]
    members = _link_pods(pods, workloads, chains)
    mark_rollouts(pods, workloads)
    _name_client_drivers(pods)

    holds = dict(refused_objects(index, workloads, pods))
    workloads = [replace(w, hold=holds[w.source.number]) if holds.get(w.source.number) else w for w in workloads]
    all_pods = list(pods)
    for workload, existing in zip(workloads, members, strict=True):
        with _skipping_unreadable(workload.source, index):
            for pod in list(missing_pods(workload, existing, index)):  # all or none, if the template is unreadable
                pod.owners = chains.lineage(workload.source)
                if pod.future.follows:
                    pod.created = now or None
                all_pods.append(pod)
    return all_pods, workloads


def _link_pods(pods: Sequence[Pod], workloads: Sequence[Workload], chains: OwnerChains) -> list[list[Pod]]:
    """Set the owners, the workload and the role of each pod. Return the pods of each workload."""
    finder = _WorkloadFinder(workloads)
    members: dict[int, list[Pod]] = {id(workload): [] for workload in workloads}
    for pod in pods:
        pod.owners = chains.of_pod(pod)
        if workloads and (workload := finder.workload_of(pod)) is not None:
            pod.workload, pod.role = workload, _role(pod, workload)
            if (workload.source.kind, workload.source.name) not in pod.owners:  # its labels have shown the workload
                pod.owners += chains.lineage(workload.source)
            members[id(workload)].append(pod)
    return [members[id(workload)] for workload in workloads]


def _name_client_drivers(pods: Sequence[Pod]) -> None:
    """In client mode the driver has no Spark labels, and only the owner of its executors shows which pod it is."""
    spark = [pod for pod in pods if "spark-role" in pod.labels.raw]
    known = {pod.full_name for pod in spark}
    for pod in spark:
        if pod.is_waiting and pod.owners and pod.owners[0][0] == "Pod":
            if (driver := f"{pod.namespace}/{pod.owners[0][1]}") not in known:
                pod.labels = copy.copy(pod.labels)
                pod.labels.raw = {**pod.labels.raw, DRIVER_LABEL: driver}


@contextlib.contextmanager
def _skipping_unreadable(obj: Object, index: Index) -> Iterator[None]:
    """An error in a live object costs only that object. One in a manifest is the user's to correct."""
    try:
        yield
    except ManifestError as error:
        if not is_stored(obj.field):
            raise
        index.diagnostics.skipped(
            obj.field, f"{obj.kind} {obj.full_name}", error, waiting=() if has_ended(obj) else None
        )
        if not obj.field.peek("status", "completionTime"):
            index.diagnostics.unread_work.add("unreadable object")


def _role(pod: Pod, workload: Workload) -> str:
    """Return the pod set whose selector matches. Of several, the one that names the pod wins, or the most specific."""
    if len(workload.pod_sets) == 1:
        return workload.pod_sets[0].name
    marks = {**pod.annotations.raw, **pod.labels.raw}
    matching = [pod_set for pod_set in workload.pod_sets if _matches(pod_set.selector, marks)]
    if len(matching) < 2:
        return matching[0].name if matching else ""

    def closeness(pod_set: PodSet) -> tuple[bool, int]:
        return text_at(pod_set.template, "metadata", "name") == pod.name, len(pod_set.selector)

    return max(matching, key=closeness).name


def _matches(selector: Mapping[str, str], labels: Mapping[str, str]) -> bool:
    return selector.items() <= labels.items()


def _may_own(workload: Workload, pod: Pod) -> bool:
    """Users choose the selectors of the apps kinds, so these can match the pods of other controllers."""
    if workload.source.group != "apps" or not pod.owners:
        return True
    kind, name = pod.owners[-1]
    return (workload.source.kind, kind, name.rpartition("-")[0]) == ("Deployment", "ReplicaSet", workload.name)


class _WorkloadFinder:
    """Finds a pod's workload by its owners, or else by its labels."""

    def __init__(self, workloads: Sequence[Workload]) -> None:
        self._by_source: dict[tuple[str, str, str], list[Workload]] = {}
        self._by_label: dict[tuple[str, str, str], list[Workload]] = {}
        for workload in workloads:
            namespace = workload.source.namespace
            self._by_source.setdefault((namespace, workload.source.kind, workload.source.name), []).append(workload)
            # A pod must have all labels of a selector, so the rarest is enough to find it, and gives few candidates.
            if keys := [(namespace, *label) for label in workload.selector.items()]:
                rarest = min(keys, key=lambda key: len(self._by_label.get(key, ())))
                self._by_label.setdefault(rarest, []).append(workload)

    def workload_of(self, pod: Pod) -> Workload | None:
        labels = pod.labels.raw
        for owner in reversed(pod.owners):
            owned = self._by_source.get((pod.namespace, *owner), [])
            if len(owned) == 1:
                return owned[0]
        candidates = (each for pair in labels.items() for each in self._by_label.get((pod.namespace, *pair), ()))
        return next((each for each in candidates if _matches(each.selector, labels) and _may_own(each, pod)), None)


def _with_deadlines(workload: Workload) -> Workload:
    """Add the time after which the controller ends the job. The kinds state it in different fields."""
    spec = workload.source.spec
    if spec.mapping().keys().isdisjoint(("activeDeadlineSeconds", "runPolicy", "preRunningDeadlineSeconds")):
        return workload
    active = whole_number(spec.get("activeDeadlineSeconds") or at(spec, "runPolicy", "activeDeadlineSeconds"), 0)
    limits = [seconds for seconds in (active, whole_number(spec.get("preRunningDeadlineSeconds"), 0)) if seconds]
    if not limits:
        return workload
    time_limits = replace(workload.controller.limits, deadline_seconds=min(limits), active_seconds=active)
    return replace(workload, controller=replace(workload.controller, limits=time_limits))
