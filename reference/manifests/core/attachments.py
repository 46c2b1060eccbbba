"""The number of volumes that a CSI driver attaches to a node, as kube-scheduler's NodeVolumeLimits plugin counts it.

A limit that the waiting pods can reach becomes a resource of the nodes. Most limits are far away, and change nothing.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from reference.cluster import Effect, Node, Resources
from reference.manifests.core.index import Index
from reference.manifests.core.mounts import Mount
from reference.manifests.core.objects import whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.storage import VOLUME
from reference.manifests.core.templates import at, text_at
from reference.manifests.core.volumes import Candidates, Volumes

ATTACHMENT: Final = ("storage.k8s.io", "VolumeAttachment")
PREFIX: Final = "attachable-volumes-csi-"
_SUBJECT: Final = "attachment limit"
_NO_LIMIT: Final = 10**6
_Users = Mapping[Pod, list[Mount]]


def apply_limits(
    volumes: Volumes, index: Index, nodes: Mapping[str, Node], candidates: Candidates
) -> Iterator[tuple[str, dict[str, int]]]:
    """Add attachments to the requests of the pods. Yield each such resource with its amount on each node."""
    by_driver: dict[str, dict[Pod, list[Mount]]] = {}
    for pod, own in volumes.of_pod.items():
        for mount, volume in own:
            by_driver.setdefault(volume.driver, {}).setdefault(pod, []).append(mount)
    for driver, users in by_driver.items():
        entries = volumes.storage.drivers.get(driver, {})
        limits = {n: whole_number(most, 0) for n, each in entries.items() if (most := at(each, "allocatable", "count"))}
        waiting = [pod for pod in users if pod.is_waiting]
        if not (limits and waiting):
            continue
        charged, left_over = _attachments_by_pod(users), _left_over(driver, users, index)
        used = Counter(left_over)
        for pod, count in charged.items():
            used[pod.node] += count
        if all(used[node] + new <= limits.get(node, _NO_LIMIT) for node, new in _most_new(users, candidates).items()):
            continue
        text, effects = _doubt(driver, volumes, users, has_left_over=bool(left_over))
        if text:
            for pod in waiting:
                pod.claimed = pod.claimed.with_caveat(_SUBJECT, text, effects)
        if not any(map(_has_placeholders, users)):
            for pod, own_mounts in users.items():
                if count := charged.get(pod, len(own_mounts)):
                    pod.claimed = replace(
                        pod.claimed, request=pod.claimed.request + Resources({PREFIX + driver: count})
                    )
            # A node may state its own limit. Bound pods may exceed one that has been lowered.
            limits = {n: node.capacity.get(PREFIX + driver, _NO_LIMIT) for n, node in nodes.items()} | limits
            yield PREFIX + driver, {n: max(limit, used[n]) - left_over[n] for n, limit in limits.items()}


def _attachments_by_pod(users: _Users) -> dict[Pod, int]:
    """Return the attachments of each bound pod. A volume counts once on a node, for the first of its bound pods."""
    seen, charged = set[tuple[str, str]](), {}
    for pod, own in users.items():
        if pod.is_bound:
            charged[pod] = len(new := {(pod.node, each.full_name) for each in own} - seen)
            seen |= new
    return charged


def _left_over(driver: str, users: _Users, index: Index) -> Counter[str]:
    """Count by node the volumes that are still attached, although no pod there uses them."""
    bound = ((pod, each.claim) for pod, own in users.items() if pod.is_bound for each in own if each.claim)
    in_use = {(pod.node, text_at(claim, "spec", "volumeName")) for pod, claim in bound}
    own = (each.spec for each in index.of(*ATTACHMENT) if text_at(each.spec, "attacher") == driver)
    attached = {(text_at(each, "nodeName"), text_at(each, "source", "persistentVolumeName")) for each in own}
    return Counter(node for node, name in attached - in_use if index.find(*VOLUME, name))


def _most_new(users: _Users, candidates: Candidates) -> Counter[str]:
    """Return for each node a bound on the volumes that the waiting pods can bring to it at one time."""
    alike: dict[int, list[Pod]] = {}
    for pod in users:
        if pod.is_waiting:
            alike.setdefault(id(candidates(pod)), []).append(pod)
    most = Counter[str]()
    for pods in alike.values():
        shared = {each.full_name for pod in pods for each in users[pod] if not each.is_per_pod}
        total = len(shared) + sum(pod.count for pod in pods for each in users[pod] if each.is_per_pod)
        largest = max(len(users[pod]) for pod in pods)
        most.update({node: min(total, slots * largest) for node, slots in candidates(pods[0]).items()})
    return most


def _doubt(driver: str, volumes: Volumes, users: _Users, *, has_left_over: bool) -> tuple[str, Effect]:
    limit = f"a node may reach the attachment limit of {driver}"
    if any(map(_has_placeholders, users)):
        return f"{limit}, which YuniKorn's placeholders do not count", Effect.BLOCKS
    if any(volume.is_uncounted for pod in users for _, volume in volumes.of_pod[pod]):
        return f"{limit}, but the scheduler counts a static volume only once it is bound", Effect.BLOCKS | Effect.ADMITS
    groups = (volumes.users[m.namespace, m.name] for own in users.values() for m in own if not m.is_per_pod)
    if any(len(pods) > 1 or pods[0].count > 1 for pods in groups):
        return f"{limit}, and pods that share a volume count once", Effect.BLOCKS_LATER | Effect.ADMITS
    if has_left_over:
        return f"{limit} until it detaches the volumes that no pod uses", Effect.ADMITS
    return "", Effect.NONE


def _has_placeholders(pod: Pod) -> bool:
    marks = ("yunikorn.apache.org/task-groups", "yunikorn.apache.org/task-group-name")
    return pod.requested_system == "yunikorn" or pod.annotations.first(*marks) is not None
