"""Finds the peers of each pod, from which the default constraints of PodTopologySpread spread it.

As upstream, their selector combines those of all Services that select the pod, and that of its direct owner.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from reference.cluster import Caveat, Cluster, Effect, Node
from reference.cluster.neighbours import NAMESPACE, Selector
from reference.cluster.node import Operator, Requirement
from reference.cluster.reasons import CaveatCode
from reference.cluster.spreading import NO_PEERS, SelectorIndex
from reference.manifests.core.neighbours import read_label_selector
from reference.manifests.core.objects import Object, is_stored, texts
from reference.manifests.core.pods import TEMPLATE_HASH, Pod
from reference.manifests.core.templates import text_at
from reference.parsing.document import ManifestError

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

_OWNER_KINDS: Final = ("Deployment", "ReplicaSet", "ReplicationController", "StatefulSet")
"""A Deployment stands for its ReplicaSet, if that does not exist yet."""
_SPREADING_SYSTEMS: Final = ("coscheduling", "kubernetes", "kueue", "volcano")
_Owner = tuple[str, str]


def link_peers(contents: Contents, pods: Sequence[Pod], topology_keys: Collection[str]) -> None:
    """Set the ``default_spread`` of each pod. ``topology_keys`` are those of any scheduler's default constraints."""
    finder = _Finder(contents, pods)
    spreading = defaultdict[Selector, list[Pod]](list)
    by_template: dict[Hashable, list[Pod]] = defaultdict(list)
    for pod in pods:
        if not pod.is_daemon and not pod.spec.mapping().get("topologySpreadConstraints"):
            by_template[pod.namespace, pod.owners, pod.role, tuple(pod.labels.raw.items())].append(pod)
    for equal in by_template.values():
        if selector := finder.selector_of(equal[0]):
            spreading[selector] += equal
    # Operators create a Service for each pod. Such selectors must not make the equal pods of a gang differ.
    lone = _without_peers(spreading, pods)
    for_lone = NO_PEERS if _differ_in_keys(contents.nodes.values(), topology_keys) else ()
    for selector, selected in spreading.items():
        own = for_lone if selector in lone else selector
        for pod in selected:
            pod.default_spread = own


def note_missing_services(contents: Contents, cluster: Cluster, pods: Iterable[Pod]) -> None:
    """Add a caveat if the cluster has Services that are not in the input."""
    if any(is_stored(service.field) for service in contents.unindexed.services):
        return
    is_scored = cluster.system in _SPREADING_SYSTEMS and bool(cluster.applications)
    if contents.snapshots.unlisted_services:
        why = f"the snapshot could not list services ({contents.snapshots.unlisted_services})"
    elif is_scored and contents.snapshots.predate_services:
        why = "this snapshot is from an earlier release of gangproof, and has no Services"
    elif (
        is_scored
        and contents.snapshots.taken_at is None
        and not contents.unindexed.services
        and any(map(_lacks_its_service, pods))
    ):
        why = "a pod has a subdomain, but the input has no Services"
    else:
        return
    text = f"{why}, so the scheduler may spread the pods of a Service over other nodes"
    contents.diagnostics.general_caveat(Caveat.of(CaveatCode.SERVICES, text, effects=Effect.NONE))


def _lacks_its_service(pod: Pod) -> bool:
    """A subdomain is the name of a headless Service. An operator's is known without the object."""
    is_known = pod.default_spread or _direct_owner(pod) or _controller_keys(pod)
    return pod.is_waiting and not is_known and bool(pod.spec.mapping().get("subdomain"))


class _Finder:
    def __init__(self, contents: Contents, pods: Sequence[Pod]) -> None:
        self._index = contents.index
        self._service_owners = defaultdict[Selector, set[_Owner]](set)
        # A manifest replaces the cluster's Service of that name.
        in_order = sorted(contents.unindexed.services, key=lambda service: not is_stored(service.field))
        selectors: dict[str, tuple[Selector, list[_Owner]]] = {}
        for service in in_order:
            try:
                selectors[service.full_name] = _service_selector(service), list(service.owners())
            except ManifestError as error:
                contents.diagnostics.add(service.field, f"skipping a Service that cannot be read: {error.cause}")
        for selector, owners in selectors.values():
            if selector:
                self._service_owners[selector].update(owners)
        self._services = SelectorIndex(self._service_owners)
        self._owned = defaultdict[tuple[str, _Owner], list[Pod]](list)
        for pod in pods:
            if pod.owners and pod.owners[0][0] in _OWNER_KINDS:
                self._owned[pod.namespace, pod.owners[0]].append(pod)
        self._owner_selectors: dict[tuple[str, _Owner], Selector] = {}

    def selector_of(self, pod: Pod) -> Selector:
        """Return the selector of a pod's peers, which is empty if nothing spreads it."""
        labels = pod.labels.raw
        services = self._services.matching({**labels, NAMESPACE: pod.namespace}) if self._services else []
        if keys := _controller_keys(pod):
            # These stand for the objects of its operator, so that pods are equal whether or not those exist yet.
            own = _equal_to({key: labels[key] for key in keys})
            operator = {("Pod", pod.name), *pod.owners}
            services = [selector for selector in services if operator.isdisjoint(self._service_owners[selector])]
        else:
            own = self._owner_selector(pod)
        rules = {*own, *(rule for selector in services for rule in selector)}
        if not rules:
            return ()
        rules.update(_equal_to({NAMESPACE: pod.namespace}))
        return tuple(sorted(rules, key=lambda rule: (rule.key, rule.operator.value, rule.values)))

    def _owner_selector(self, pod: Pod) -> Selector:
        if (owner := _direct_owner(pod)) is None:
            return ()
        key = pod.namespace, owner
        if key not in self._owner_selectors:
            stated = self._index.find("apps", *owner, pod.namespace)
            self._owner_selectors[key] = _stated_selector(stated) or _shared_labels(self._owned[key])
        if owner[0] == "Deployment" and (revision := pod.labels.raw.get(TEMPLATE_HASH)):
            return (*self._owner_selectors[key], *_equal_to({TEMPLATE_HASH: revision}))
        return self._owner_selectors[key]


def _direct_owner(pod: Pod) -> _Owner | None:
    """Return the pod's controller if the scheduler knows its kind. OpenKruise, for example, has a StatefulSet too."""
    if not pod.owners or pod.owners[0][0] not in _OWNER_KINDS:
        return None
    metadata = pod.source.get("metadata")
    references = metadata.list_of("ownerReferences") if metadata else []
    versions = {text_at(owner, "apiVersion") for owner in references if text_at(owner, "kind") == pod.owners[0][0]}
    return pod.owners[0] if versions <= {"", "v1", "apps/v1"} else None


def _controller_keys(pod: Pod) -> tuple[str, ...]:
    pod_sets = pod.workload.pod_sets if pod.workload else ()
    keys = next((pod_set.peer_labels for pod_set in pod_sets if pod_set.name == pod.role), ())
    return keys if all(key in pod.labels.raw for key in keys) else ()


def _service_selector(service: Object) -> Selector:
    labels = texts(service.spec, "selector").raw
    return _equal_to({**labels, NAMESPACE: service.namespace}) if labels else ()


def _stated_selector(owner: Object | None) -> Selector:
    stated = owner.spec.get("selector") if owner else None
    return read_label_selector(stated) if stated else ()


def _shared_labels(pods: Sequence[Pod]) -> Selector:
    """Without the owner's object, the labels that all its pods have select the same pods."""
    shared = set(pods[0].labels.raw.items()).intersection(*(pod.labels.raw.items() for pod in pods))
    return _equal_to(dict(shared))


def _equal_to(labels: Mapping[str, str]) -> Selector:
    return tuple(Requirement(key, Operator.IN, (value,)) for key, value in sorted(labels.items()))


def _without_peers(spreading: Mapping[Selector, Sequence[Pod]], pods: Sequence[Pod]) -> set[Selector]:
    """Return the selectors that match at most one pod."""
    suspects = [selector for selector, selected in spreading.items() if sum(map(_staying, selected)) < 2]
    index = SelectorIndex(suspects)
    matches = Counter[Selector]()
    if index:
        for pod in pods:
            for selector in index.matching({**pod.labels.raw, NAMESPACE: pod.namespace}):
                matches[selector] += _staying(pod)
    return {selector for selector in suspects if matches[selector] < 2}


def _staying(pod: Pod) -> int:
    """Return how many pods it stands for in the counts of the score."""
    return pod.count + pod.troubles.missing_replicas if pod.is_active and not pod.is_terminating else 0


def _differ_in_keys(nodes: Iterable[Node], keys: Collection[str]) -> bool:
    return len({tuple(key in node.labels for key in keys) for node in nodes}) > 1
