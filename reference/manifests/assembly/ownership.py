"""Links pods to their top-level workloads, and adds the pods that controllers have yet to create."""

from __future__ import annotations

import copy
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster.controller import DRIVER_LABEL
from reference.manifests.assembly.missing_pods import missing_pods
from reference.manifests.assembly.object_counts import refused_objects
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, is_stored, sole_owner, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.workloads import ADAPTERS, PodSet, Workload
from reference.manifests.workloads.cron import RUN_KINDS, with_schedule
from reference.parsing.document import Field, ManifestError

_MAX_DEPTH: Final = 16
# These name an owner even if the objects between it and the pod are not in the input.
_OWNER_LABELS: Final = {
    "batch.kubernetes.io/job-name": "Job",
    "volcano.sh/job-name": "Job",
    "jobset.sigs.k8s.io/jobset-name": "JobSet",
    "ray.io/cluster": "RayCluster",
    "leaderworkerset.sigs.k8s.io/name": "LeaderWorkerSet",
    "sparkoperator.k8s.io/app-name": "SparkApplication",
}
_SET_NAME: Final = "leaderworkerset.sigs.k8s.io/name"
_SET_REVISION: Final = "leaderworkerset.sigs.k8s.io/template-revision-hash"
_Owner = tuple[str, str]


def link_workloads(index: Index, pods: Sequence[Pod], now: int | None = None) -> tuple[list[Pod], list[Workload]]:
    """Return ``pods`` with their workloads set, then template pods; and all top-level workloads.

    The missing replicas of a service are created at the time ``now``.
    """
    objects = sorted((each for group, kind in ADAPTERS for each in index.of(group, kind)), key=lambda o: o.number)
    owners = _Owners(objects, pods, index.of("scheduling.volcano.sh", "PodGroup"))
    workloads: list[Workload] = []
    for each in owners.top_level():
        try:
            made = ADAPTERS[each.group, each.kind](each, index)
            workloads += [_with_deadlines(with_schedule(own, index)) for own in made]
        except ManifestError as error:
            _skip(each, index, error)
    finder = _Finder(workloads)
    members: dict[int, list[Pod]] = {id(each): [] for each in workloads}
    for pod in pods:
        pod.owners = owners.of_pod(pod)
        if workloads and (workload := finder.workload_of(pod)) is not None:
            pod.workload, pod.role = workload, _role(pod, workload)
            if (workload.source.kind, workload.source.name) not in pod.owners:
                pod.owners += owners.lineage(workload.source)
            members[id(workload)].append(pod)
    _mark_rollouts(pods, workloads)
    _name_client_drivers(pods)
    result = list(pods)
    refused = dict(refused_objects(index, workloads, pods))
    for position, workload in enumerate(workloads):
        existing = members[id(workload)]
        if hold := refused.get(workload.source.number):
            workload = workloads[position] = replace(workload, hold=hold)
        try:
            for pod in list(missing_pods(workload, existing, index)):
                pod.owners = owners.lineage(workload.source)
                pod.created = now or None if pod.follows else pod.created
                result.append(pod)
        except ManifestError as error:
            _skip(workload.source, index, error)
    return result, workloads


def _mark_rollouts(pods: Sequence[Pod], workloads: Sequence[Workload]) -> None:
    """Mark the services that have pods of several revisions, or more pods than replicas. Some of those will go."""
    services: dict[tuple[str, str, str], list[tuple[Pod, str]]] = {}
    for pod in (each for each in pods if each.owners and each.is_active and not each.is_terminating):
        (kind, name), labels = pod.owners[0], pod.labels.raw
        if group := labels.get(_SET_NAME):
            kind, name, revision = "LeaderWorkerSet", group, labels.get(_SET_REVISION, "")
        elif kind == "ReplicaSet":  # it is named after its Deployment and revision, so neither has to be in the input
            kind, name, revision = "Deployment", name.removesuffix(f"-{labels.get('pod-template-hash')}"), name
        elif kind == "StatefulSet":
            revision = labels.get("controller-revision-hash", "")
        else:
            continue
        services.setdefault((pod.namespace, kind, name), []).append((pod, revision))
    sizes = Counter[int]()
    for each in workloads:
        sizes[each.source.number] += sum(pod_set.count for pod_set in each.pod_sets)
    for (namespace, kind, name), own in services.items():
        workload = next((pod.workload for pod, _ in own if pod.workload), None)
        has_surplus = workload is not None and len(own) > sizes[workload.source.number]
        is_mixed = len({revision for _, revision in own}) > 1
        text = f"{kind} {namespace}/{name} is in a rollout: {_fate_of_old_pods(kind, workload)}" if is_mixed else ""
        if has_surplus or is_mixed:
            for pod, _ in own:
                pod.is_rolling_out, pod.rollout = True, text


def _fate_of_old_pods(kind: str, workload: Workload | None) -> str:
    strategy = at(workload.source.spec, "strategy") if workload else None
    if kind != "Deployment" or (strategy and text_at(strategy, "type") == "Recreate"):
        return "when its old pods go is not modelled"
    is_strict = strategy and strategy.peek("rollingUpdate", "maxUnavailable") in (0, "0%")
    return "its old pods stay until a new one is ready" + ("" if is_strict else ", unless maxUnavailable lets more go")


def _name_client_drivers(pods: Sequence[Pod]) -> None:
    """In client mode the driver has no Spark labels, and only the owner of its executors shows which pod it is."""
    spark = [pod for pod in pods if "spark-role" in pod.labels.raw]
    known = {pod.full_name for pod in spark}
    for pod in spark:
        if pod.is_waiting and pod.owners and pod.owners[0][0] == "Pod":
            if (driver := f"{pod.namespace}/{pod.owners[0][1]}") not in known:
                pod.labels = copy.copy(pod.labels)
                pod.labels.raw = {**pod.labels.raw, DRIVER_LABEL: driver}


def _skip(obj: Object, index: Index, error: ManifestError) -> None:
    """Only an object of a live cluster is skipped."""
    if not is_stored(obj.field):
        raise error
    index.notices.skipped(obj.field, f"{obj.kind} {obj.full_name}", error)


def _role(pod: Pod, workload: Workload) -> str:
    if len(workload.pod_sets) == 1:
        return workload.pod_sets[0].name
    marks = {**pod.annotations.raw, **pod.labels.raw}
    matching = [each for each in workload.pod_sets if _matches(each.selector, marks)]

    def rank(each: PodSet) -> tuple[bool, int]:
        return text_at(each.template, "metadata", "name") == pod.name, len(each.selector)

    return (max(matching, key=rank) if matching[1:] else matching[0]).name if matching else ""


def _matches(selector: Mapping[str, str], labels: Mapping[str, str]) -> bool:
    return selector.items() <= labels.items()


def _may_own(workload: Workload, pod: Pod) -> bool:
    """Users choose the selectors of the apps kinds, so these can match the pods of other controllers."""
    if workload.source.group != "apps" or not pod.owners:
        return True
    kind, name = pod.owners[-1]
    return (workload.source.kind, kind, name.rpartition("-")[0]) == ("Deployment", "ReplicaSet", workload.name)


class _Owners:
    """Follows ownerReferences through the objects of the input."""

    def __init__(self, objects: Sequence[Object], pods: Sequence[Pod], groups: Sequence[Object]) -> None:
        self._groups = {(each.namespace, each.name): each.field for each in groups}
        self._objects = objects
        self._workloads = {(each.namespace, each.kind, each.name): each.field for each in objects}
        self._fields = self._workloads | {(pod.namespace, "Pod", pod.name): pod.source for pod in pods}
        self._chains: dict[tuple[str, _Owner], tuple[_Owner, ...]] = {}

    def top_level(self) -> Iterator[Object]:
        """Yield the workload objects that no other one owns. Each run of a CronJob is a workload of its own."""
        above = [self._above(each) for each in self._objects]
        have_runs = {key for keys in above for key in keys if key[1] in RUN_KINDS}
        for each, keys in zip(self._objects, above, strict=True):
            is_owned = keys and any(key in self._workloads and key not in have_runs for key in keys)
            if not is_owned and not (have_runs and (each.namespace, each.kind, each.name) in have_runs):
                yield each

    def _above(self, obj: Object) -> list[tuple[str, str, str]]:
        chain = self._chain(namespace := obj.namespace, _controller(obj.field))
        return [(namespace, *owner) for owner in chain if owner != (obj.kind, obj.name)] if chain else []

    def lineage(self, obj: Object) -> tuple[_Owner, ...]:
        """Return the object and its owners, nearest first."""
        return ((obj.kind, obj.name), *self._chain(obj.namespace, _controller(obj.field)))

    def of_pod(self, pod: Pod) -> tuple[_Owner, ...]:
        """Return a pod's owners, nearest first."""
        chain, labels = self._chain(pod.namespace, _controller(pod.source)), pod.labels.raw
        for label in filter(labels.get, _OWNER_LABELS):
            if (owner := (_OWNER_LABELS[label], labels[label])) not in chain:
                chain += self._chain(pod.namespace, owner)
        named = pod.annotations.raw.get("scheduling.k8s.io/group-name", "")
        if not chain and (group := self._groups.get((pod.namespace, named))) is not None:
            return self._chain(pod.namespace, _controller(group))
        return chain

    def _chain(self, namespace: str, first: _Owner | None) -> tuple[_Owner, ...]:
        if first is None:
            return ()
        if (namespace, first) not in self._chains:
            chain = [first]
            while len(chain) < _MAX_DEPTH and (field := self._fields.get((namespace, *chain[-1]))) is not None:
                if (owner := _controller(field)) is None or owner in chain:
                    break
                chain.append(owner)
            self._chains[namespace, first] = tuple(chain)
        return self._chains[namespace, first]


def _controller(obj: Field) -> _Owner | None:
    stated = obj.peek("metadata", "ownerReferences")
    if stated in (None, []):
        return None
    if only := sole_owner(stated):
        return only
    references = section(obj, "metadata").list_of("ownerReferences")
    owner = next((each for each in references if each.mapping().get("controller")), references[0])
    return owner.need("kind", "the owner's kind").name(), owner.need("name", "the owner's name").name()


class _Finder:
    """Finds a pod's workload by its owners, or else by its labels."""

    def __init__(self, workloads: Sequence[Workload]) -> None:
        self._by_source: dict[tuple[str, str, str], list[Workload]] = {}
        self._by_label: dict[tuple[str, str, str], list[Workload]] = {}
        for each in workloads:
            namespace = each.source.namespace
            self._by_source.setdefault((namespace, each.source.kind, each.source.name), []).append(each)
            if each.selector:
                rarest = min(each.selector.items(), key=lambda pair: len(self._by_label.get((namespace, *pair), ())))
                self._by_label.setdefault((namespace, *rarest), []).append(each)

    def workload_of(self, pod: Pod) -> Workload | None:
        labels = pod.labels.raw
        for owner in reversed(pod.owners):
            owned = self._by_source.get((pod.namespace, *owner), [])
            if len(owned) == 1:
                return owned[0]
        candidates = (each for pair in labels.items() for each in self._by_label.get((pod.namespace, *pair), ()))
        return next((each for each in candidates if _matches(each.selector, labels) and _may_own(each, pod)), None)


def _with_deadlines(workload: Workload) -> Workload:
    spec = workload.source.spec
    if spec.mapping().keys().isdisjoint(("activeDeadlineSeconds", "runPolicy", "preRunningDeadlineSeconds")):
        return workload
    active = whole_number(spec.get("activeDeadlineSeconds") or at(spec, "runPolicy", "activeDeadlineSeconds"), 0)
    limits = [each for each in (active, whole_number(spec.get("preRunningDeadlineSeconds"), 0)) if each]
    if not limits:
        return workload
    return replace(
        workload, controller=replace(workload.controller, deadline_seconds=min(limits), active_seconds=active)
    )
