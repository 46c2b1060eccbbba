"""Turns the volumes of pods into node affinity, pod affinity, holds and caveats.

kube-scheduler, Volcano and YuniKorn run the same volume plugins. None of them keeps the pods of a ReadWriteOnce volume
together: a pod on a second node is bound, and then waits for the attachment.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Effect, Node, Operator, PodAffinityTerm, Reason, ReasonCode, Requirement, total
from reference.manifests.core.absence import is_reported_missing
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.claimed import SHARED_VOLUME, any_of, both, matching, with_origin
from reference.manifests.core.constraints import NODE_NAME
from reference.manifests.core.index import Index
from reference.manifests.core.mounts import CLAIM, Mount, read_mounts
from reference.manifests.core.objects import CORE, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.shapes import Shapes
from reference.manifests.core.storage import CSI_NODE, Storage, Volume, access_modes, claim_size
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.quantity import INT64_MAX

SUBJECT: Final = "spec.volumes.persistentVolumeClaim"
_HOSTNAME: Final = "kubernetes.io/hostname"
_EXCLUSIVE: Final = "ReadWriteOncePod"
_OF_CLASS: Final = ".storageclass.storage.k8s.io/"
Key = tuple[str, str]
"""The namespace and name of a claim."""
Candidates = Callable[[Pod], Mapping[str, int]]
"""Returns the nodes that a pod may use, each with the number of such pods that it holds when it is empty."""

_NO_VOLUME: Final = ("unbound immediate PersistentVolumeClaims", "didn't find available persistent volumes")
"""What kube-scheduler's VolumeBinding plugin reports about a claim that gets no volume."""


class Volumes:
    """The volumes of all pods. ``nodes`` have the label ``NODE_NAME``."""

    def __init__(self, pods: Sequence[Pod], index: Index, nodes: Mapping[str, Node]) -> None:
        self._index, self._nodes = index, nodes
        self._lacking: dict[str, list[str]] = {}
        mounts = read_mounts(pods, index)
        counted = ((mount, pod.count) for pod, own in mounts.items() for mount in own)
        self.storage = Storage(index, list(nodes.values()), counted)
        self.of_pod = {pod: [(each, self._volume(each, pod)) for each in own] for pod, own in mounts.items()}
        self.users: dict[Key, list[Pod]] = {}
        """The pods of each claim that is not made for a single pod."""
        for pod, own in mounts.items():
            for each in own:
                if not each.is_per_pod:
                    self.users.setdefault((each.namespace, each.name), []).append(pod)

    def apply(self, shapes: Shapes, candidates: Candidates) -> None:
        """Add the effects of the volumes to ``Pod.claimed``."""
        refusals = dict(self._refusals()) if self.of_pod else {}
        for pod, own in self.of_pod.items():
            for mount, volume in own:
                self._mount(pod, mount, volume, refusals.get((mount.namespace, mount.name), ""))
            if pod.is_waiting:
                self._note_nodes(pod, shapes, candidates(pod))
        shared = {(m.namespace, m.name): (m, v) for own in self.of_pod.values() for m, v in own if not m.is_per_pod}
        for key, (mount, volume) in shared.items():
            if sum(pod.count for pod in self.users[key]) > 1:
                self._share(mount, volume, self.users[key], shapes, candidates)

    def _volume(self, mount: Mount, pod: Pod) -> Volume:
        """Return one volume for all pods of a template, with a doubt if theirs differ."""
        if not mount.kept:
            return self.storage.volume(mount)
        kept = [self.storage.volume(Mount(each.namespace, each.name, each.field)) for each in mount.kept]
        volumes = kept if len(kept) >= pod.count else [*kept, self.storage.volume(mount)]
        if len({replace(each, is_late=False, is_uncounted=False) for each in volumes}) == 1:
            return volumes[0]
        doubt = "stands for claims that differ, because earlier pods have left some of them"
        return Volume(any_of([each.terms for each in volumes]), volumes[0].driver, doubt=doubt)

    def _mount(self, pod: Pod, mount: Mount, volume: Volume, refusal: str) -> None:
        name = f"PersistentVolumeClaim {mount.full_name}"
        is_missing = mount.claim is None and not mount.is_generated and self._is_missing(mount, pod)
        problem, doubt = "does not exist" if is_missing else volume.problem, volume.doubt or refusal
        if volume.suspected_problem and any(words in pod.message for words in _NO_VOLUME):
            problem = volume.suspected_problem
        is_deleted = mount.claim is not None and at(mount.claim, "metadata", "deletionTimestamp") is not None
        terms = with_origin(volume.terms, "volume topology")
        own = replace(pod.claimed, terms=both(pod.claimed.terms, terms), has_volumes=True)
        if volume.terms and not own.origin:
            own = replace(own, origin=name)
        if problem or doubt:
            own = replace(own, is_unlocated=True, lacks_claim=own.lacks_claim or is_missing or is_deleted)
        if pod.is_waiting and problem:
            code, kind = ReasonCode.MISSING_OBJECT, CLAIM[1]
            own = replace(own, hold=own.hold or Reason(f"{name} {problem}", code, kind=kind, name=mount.full_name))
        elif pod.is_waiting and doubt:
            own = own.with_caveat(SUBJECT, f"{name} {doubt}")
        elif pod.is_waiting and pod.message and not self.storage.drivers:
            own = own.with_caveat(CSI_NODE[1], "the input has no CSINodes: no attachment limit applies", Effect.ASSUMES)
        pod.claimed = own

    def _is_missing(self, mount: Mount, pod: Pod) -> bool:
        """Return whether the cluster is known to lack a live pod's claim. Early snapshots have no claims at all."""
        if not is_stored(pod.source):
            return False
        has_others = any(is_stored(claim.field) for claim in self._index.in_namespace(*CLAIM, pod.namespace))
        is_listed = has_others and self._index.lists_all(CLAIM[1])
        return is_listed or is_reported_missing(CLAIM[1], mount.name, pod.message)

    def _note_nodes(self, pod: Pod, shapes: Shapes, candidates: Mapping[str, int]) -> None:
        for mount, volume in self.of_pod[pod]:
            if node := next((name for name in self._nodes_without_driver(volume.driver) if name in candidates), ""):
                text = f"node {node} lacks the driver {volume.driver} of PersistentVolumeClaim {mount.full_name}"
                pod.claimed = pod.claimed.with_caveat(SUBJECT, f"{text}, but the scheduler may choose it")
        if pod.claimed.terms and (shape := shapes.stated(pod)) and shape.neighbours.spread:
            selected = [node for node in self._nodes.values() if not node.why_not_selected(shape.constraints)]
            if len(matching(pod.claimed.terms, selected)) < len(selected):
                text = "its topology spread also counts the nodes that its volumes cannot reach, which is not modelled"
                pod.claimed = pod.claimed.with_caveat(SUBJECT, text, Effect.BLOCKS | Effect.MOVES_PODS)

    def _nodes_without_driver(self, driver: str) -> list[str]:
        """Return the nodes that lack a CSI driver."""
        if driver not in self._lacking:
            nodes = self._index.of(*CSI_NODE) if self.storage.may_be_csi_driver(driver) else ()
            self._lacking[driver] = [n.name for n in nodes if n.name not in self.storage.drivers.get(driver, {})]
        return self._lacking[driver]

    def _share(
        self, mount: Mount, volume: Volume, users: Sequence[Pod], shapes: Shapes, candidates: Candidates
    ) -> None:
        name, count = f"PersistentVolumeClaim {mount.full_name}", sum(pod.count for pod in users)
        waiting, staying = [pod for pod in users if pod.is_waiting], [pod for pod in users if not pod.is_terminating]
        if mount.claim is not None and _EXCLUSIVE in access_modes(mount.claim):
            for pod in waiting:
                text = f"{count} pods use {name}, but {_EXCLUSIVE} admits one at a time"
                pod.claimed = pod.claimed.with_caveat(_EXCLUSIVE, text)
        elif (volume.is_single_node or volume.may_be_single_node) and sum(pod.count for pod in staying) > 1:
            self._keep_together(mount, volume, staying, shapes, candidates)
        elif volume.is_late and len(nodes := _all_nodes(waiting, candidates)) > 1:
            is_zonal = volume.terms[1:] or self.storage.domains(volume, map(self._nodes.__getitem__, nodes)) > 1
            for pod in waiting:
                if is_zonal:
                    text = f"{name} gets its volume near its first pod, and its other pods may find no room there"
                    pod.claimed = pod.claimed.with_caveat(SUBJECT, text)
                elif not volume.is_uncounted and _binds_as_a_gang(
                    pod
                ):  # the volume is created only when the whole gang has nodes
                    text = f"until {name} is bound, all pods of the gang must fit the node of the first one"
                    pod.claimed = pod.claimed.with_caveat(SUBJECT, f"{text}: bind the claim first, with a single pod")

    def _keep_together(
        self, mount: Mount, volume: Volume, users: Sequence[Pod], shapes: Shapes, candidates: Candidates
    ) -> None:
        """Give the pods that share a ReadWriteOnce claim an affinity to each other, and a caveat."""
        waiting, hosts = [pod for pod in users if pod.is_waiting], {pod.node for pod in users if pod.is_bound}
        label = _label_users(mount, users)
        if len(hosts) > 1:
            _mark_unattached(users)
        nodes = hosts | _all_nodes(waiting, candidates)
        if len(nodes) < 2 or (len(hosts) < 2 and all(_stays_with(pod, users, shapes) for pod in waiting)):
            return
        count = sum(pod.count for pod in users)
        if not volume.is_single_node:
            text = f"{count} pods share the ReadWriteOnce claim {mount.full_name}, and need one node if"
            text += f" {volume.driver} attaches its volumes: add its CSIDriver to the input, or use ReadWriteMany"
            for pod in waiting:
                pod.claimed = replace(pod.claimed, may_stray=True).with_caveat("ReadWriteOnce", text)
            return
        text = (
            f"{count} pods share the ReadWriteOnce claim {mount.full_name} and need one node, but the scheduler may "
            f"part them: add pod affinity on {_HOSTNAME}, or use ReadWriteMany"
        )
        # The model's first pod may choose a node that is too small for the others, and the real one may be luckier.
        may_fit = not hosts and self._may_fit_one_node(waiting, shapes, candidates)
        effects = Effect.BLOCKS | Effect.MOVES_PODS | (Effect.SKIPS_FILTERS if may_fit else Effect.NONE)
        key = _HOSTNAME if all(_HOSTNAME in node.labels for node in self._nodes.values()) else NODE_NAME
        together = PodAffinityTerm(key, (Requirement(SHARED_VOLUME, Operator.IN, (label,)),))
        # One pod must match all terms, so the term cannot join others. A second claim may link other pods.
        is_alone = label == mount.full_name and all(pod.claimed.shared_volume == label for pod in users)
        for pod in waiting:
            shape = shapes.stated(pod)
            added = (together,) if is_alone and shape and not shape.neighbours.affinity else pod.claimed.affinity
            claimed = replace(pod.claimed, affinity=added, may_stray=True)
            pod.claimed = claimed.with_caveat("ReadWriteOnce", text, effects)

    def _may_fit_one_node(self, pods: Sequence[Pod], shapes: Shapes, candidates: Candidates) -> bool:
        """Return whether the choice of a node may decide if the pods fit.

        Among equal nodes all the pods must fit one. Among unequal nodes, two pods of each template are enough.
        """
        nodes = [self._nodes[name] for name in candidates(pods[0])]
        if len({node.capacity for node in nodes}) > 1:
            return any(all(candidates(pod).get(node.name, 0) >= min(pod.count, 2) for pod in pods) for node in nodes)
        request = total(shape.request * pod.count for pod in pods if (shape := shapes.stated(pod)))
        return any(request.fits_in(node.capacity) for node in nodes)

    def _refusals(self) -> Iterator[tuple[Key, str]]:
        """Yield the new claims that a ResourceQuota or a LimitRange may refuse."""
        for mount, claim, _ in self.storage.new_claims:
            for limit in self._index.in_namespace(CORE, "LimitRange", mount.namespace):
                for rule in (each for each in limit.spec.list_of("limits") if text_at(each, "type") == CLAIM[1]):
                    sizes = {
                        key: amount_of(size, "memory") for key in ("min", "max") if (size := at(rule, key, "storage"))
                    }
                    if not sizes.get("min", 0) <= claim_size(claim) <= sizes.get("max", INT64_MAX):
                        yield (mount.namespace, mount.name), f"is outside the sizes of LimitRange {limit.full_name}"
        for quota in self._index.of(CORE, "ResourceQuota"):
            for key, hard in section(quota.spec, "hard").members():
                name, _, resource = key.removeprefix("count/").rpartition(_OF_CLASS)
                if resource not in ("requests.storage", "persistentvolumeclaims"):
                    continue
                new = [
                    (mount, count * (claim_size(claim) if resource == "requests.storage" else 1))
                    for mount, claim, count in self.storage.new_claims
                    if mount.namespace == quota.namespace and name in ("", self.storage.class_name(claim))
                ]
                used = amount_of(stated, "memory") if (stated := at(quota.status, "used", key)) else 0
                if used + sum(amount for _, amount in new) > amount_of(hard, "memory", is_limit=True):
                    text = f"may be refused: the new claims exceed {key} of ResourceQuota {quota.full_name}"
                    yield from (((mount.namespace, mount.name), text) for mount, _ in new)


def _all_nodes(pods: Sequence[Pod], candidates: Candidates) -> set[str]:
    return set[str]().union(*{id(each): each for each in map(candidates, pods)}.values())


def _binds_as_a_gang(pod: Pod) -> bool:
    """Return whether the scheduler binds the pod only with its whole gang.

    Under YuniKorn only placeholders wait for each other, and they have no volumes.
    """
    if "yunikorn" in (pod.scheduler, pod.requested_system):
        return False
    is_grouped = pod.spec.get("schedulingGroup") or pod.spec.get("workloadRef") or pod.requested_system
    return (
        bool(is_grouped)
        or pod.scheduler not in ("", "default-scheduler")
        or "scheduling.x-k8s.io/pod-group" in pod.labels
    )


def _stays_with(pod: Pod, users: Sequence[Pod], shapes: Shapes) -> bool:
    """Return whether a pod's own affinity asks for the node of all these pods."""
    shape, labels = shapes.stated(pod), {each.neighbours.labels for each in map(shapes.stated, users) if each}
    terms = (term for term in shape.neighbours.affinity if term.topology_key == _HOSTNAME) if shape else ()
    return any(all(rule.matches(dict(own)) for own in labels for rule in term.selector) for term in terms)


def _label_users(mount: Mount, users: Sequence[Pod]) -> str:
    """Give one label to the pods that share a claim, and return it. A pod keeps the label of an earlier claim."""
    label = next((pod.claimed.shared_volume for pod in users if pod.claimed.shared_volume), mount.full_name)
    for pod in users:
        pod.claimed = replace(pod.claimed, shared_volume=pod.claimed.shared_volume or label)
    return label


def _mark_unattached(users: Sequence[Pod]) -> None:
    """These pods are on several nodes, so one that is still Pending may wait for the volume for ever."""
    if any(pod.is_bound and text_at(pod.source, "status", "phase") == "Pending" for pod in users):
        for pod in users:
            pod.mark_failing_peer()
