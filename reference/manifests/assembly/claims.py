"""Applies the claims of all pods before the gangs are built, and finds the gangs that other gangs' claims put in doubt.

Devices and attachments become resources. Unlike other resources, no queue shares them out and no pod is evicted for a
device, so a gang that has to compete for them may get a caveat.
"""

import functools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Constraints, Effect, Node, Resources, total
from reference.cluster.amounts import resource_name
from reference.cluster.gang import with_one_pod
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.amounts import largest
from reference.manifests.core.attachments import apply_limits
from reference.manifests.core.claimed import both, matching
from reference.manifests.core.constraints import with_name_label
from reference.manifests.core.device_claims import SUBJECT, DeviceClaims
from reference.manifests.core.devices import OF_CLASS, Devices
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import VOLCANO_HANDLES_DRA
from reference.manifests.core.releases import version_of
from reference.manifests.core.volumes import Volumes

_DRA_SWITCH: Final = "predicate.DynamicResourceAllocationEnable"
_VOLUME_SWITCHES: Final = tuple(f"predicate.{n}Enable" for n in ("VolumeBinding", "VolumeZone", "NodeVolumeLimits"))
VOLCANO_SWITCHES: Final = (_DRA_SWITCH, *_VOLUME_SWITCHES)


class Claims:
    """Creating it sets ``Pod.claimed`` and adds resources to the builder's nodes."""

    def __init__(self, builder: ClusterBuilder) -> None:
        self._builder, self._candidates = builder, dict[tuple[Constraints, Resources], Mapping[str, int]]()
        index, pods = builder.index, [*builder.pods, *builder.stand_ins.values()]
        self._devices = Devices(index, is_snapshot=builder.collection.snapshots.taken_at is not None)
        self._device_claims = DeviceClaims(pods, index, self._devices, builder.shapes)
        devices = dict(self._device_claims.apply(builder.nodes, builder.setup.system))
        builder.nodes = {name: self._devices.added_to(node) for name, node in builder.nodes.items()}
        self._add(devices)
        self._named = {name: with_name_label(node) for name, node in builder.nodes.items()}
        self._volumes = Volumes(pods, index, self._named)
        self._volumes.apply(builder.shapes, self.candidates)
        attachments = dict(apply_limits(self._volumes, index, builder.nodes, self.candidates))
        self._add(attachments)
        self._resources = {*devices, *attachments}
        for pod in pods:
            if pod.claimed.hold and pod.is_waiting:
                pod.hold = pod.hold or pod.claimed.hold
                # Kueue does not look at claims, so it still admits the pod's Workload.
                pod.claimed = replace(pod.claimed, may_stray=builder.setup.system == "kueue" and pod.is_template)

    def _add(self, resources: Mapping[str, Mapping[str, int]]) -> None:
        nodes = self._builder.nodes
        if resources:
            for name, node in nodes.items():
                more = {resource: own[name] for resource, own in resources.items() if name in own}
                nodes[name] = replace(node, capacity=Resources({**node.capacity, **more}))

    def candidates(self, pod: Pod) -> Mapping[str, int]:
        """Return the nodes that a pod may use, each with the number of such pods that it holds when it is empty."""
        shape = self._builder.shapes.stated(pod)
        rules = shape.constraints if shape else Constraints()
        rules = replace(rules, affinity_terms=both(rules.affinity_terms, pod.claimed.terms))
        request = with_one_pod(shape.request if shape else Resources())
        if (rules, request) not in self._candidates:
            usable = (node for node in self._named.values() if self._may_admit(node, rules))
            slots = ((node.name, _slots(node.capacity, node.counted(request))) for node in usable)
            self._candidates[rules, request] = {name: count for name, count in slots if count}
        return self._candidates[rules, request]

    def may_use(self, gang: Application, name: str) -> bool:
        """Return whether a node could hold some pod of a gang, if it were empty."""
        node = self._builder.nodes[name]
        groups = (group for group in gang.task_groups if self._may_admit(self._named[name], group.constraints))
        return any(node.counted(group.pod_resource).fits_in(node.capacity) for group in groups)

    def _may_admit(self, node: Node, rules: Constraints) -> bool:
        """Kueue's flavors may add tolerations."""
        return node.admits(rules) or (self._builder.setup.system == "kueue" and not node.why_not_selected(rules))

    def caveats(self, cluster: Cluster) -> Iterator[Caveat]:
        """Yield the caveats that depend on the queues, the scheduler's settings and the other gangs."""
        yield from self._devices.caveats(cluster)
        yield from self._device_claims.evictions()
        members, competition = self._builder.collection.derived.members, _Competition(cluster)
        waiting = {name: [pod for pod in pods if pod.is_waiting] for name, pods in members.items()}
        strays = [name for name, pods in waiting.items() if any(pod.claimed.may_stray for pod in pods)]
        drawn_on = sorted(self._device_claims.nodes_with_uncounted_usage() & self._named.keys())
        for gang in cluster.applications:
            asked = sorted({name for each in gang.task_groups for name in each.min_resource} & self._resources)
            pods = waiting.get(gang.name, ())
            has_devices = any(pod.spec.mapping().get("resourceClaims") for pod in pods)
            has_volumes = any(pod.claimed.has_volumes for pod in pods)
            found = list(_volcano_caveats(cluster, asked, has_devices=has_devices, has_volumes=has_volumes))
            found += self._unlisted_caveats(has_devices=has_devices, has_volumes=has_volumes)
            found += self._usage_caveat(gang, drawn_on)
            if asked and not competition.has_room(gang):
                found += (each for name in asked for each in competition.caveats(gang, name))
            if (tied := next((pod for pod in pods if pod.claimed.origin), None)) and not competition.has_room(gang):
                found += self._affinity_caveat(tied)
            rivals = (name for name in strays if name != gang.name and competition.may_lose_to(gang, name))
            if rival := next(rivals, ""):
                text = f"{rival} may take its room and then wait for a volume"
                found.append(Caveat("volume of another gang", text, effects=Effect.BLOCKS | Effect.MOVES_PODS))
            yield from (replace(each, gang=gang.name) for each in found)

    def _affinity_caveat(self, pod: Pod) -> Iterator[Caveat]:
        """Say which claim limits the pod's nodes. Its reason names only the sort of claim."""
        if (count := len(matching(pod.claimed.terms, self._named.values()))) < len(self._named):
            text = f"{pod.claimed.origin} reaches {count} of {len(self._named)} nodes"
            yield Caveat("volume affinity", text, effects=Effect.NONE)

    def _usage_caveat(self, gang: Application, drawn_on: Sequence[str]) -> Iterator[Caveat]:
        """Yield a caveat if a gang may use a node that has less room than we count, because of its devices."""
        if node := next((name for name in drawn_on if self.may_use(gang, name)), ""):
            text = f"claimed devices may take resources such as CPUs or memory from node {node}, which is not counted"
            yield Caveat("nodeAllocatableResources", text, is_about_input=True)

    def _unlisted_caveats(self, *, has_devices: bool, has_volumes: bool) -> Iterator[Caveat]:
        for resource in self._builder.collection.snapshots.unlisted_for_claims:
            if has_devices if resource.endswith(".resource.k8s.io") else has_volumes:
                text = f"its claims depend on {resource}, which the snapshot could not list"
                yield Caveat(resource, text, is_about_input=True)


class _Competition:
    """Sufficient tests that a gang gets what it needs, whatever the other waiting pods take."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._slots: dict[tuple[Constraints, Resources], int] = {}
        self._nodes: dict[Constraints, dict[str, Node]] = {}
        self._used_by: dict[str, set[tuple[str, int]]] = {}

    @functools.cached_property
    def _waiting(self) -> dict[str, Application]:
        held = (each.definition for each in self._cluster.statuses if each.hold)
        return {each.name: each for each in (*held, *self._cluster.applications)}

    @functools.cached_property
    def _bounds(self) -> tuple[int, Resources, Resources, dict[str, Resources]]:
        """The number of waiting pods, their largest and their total request, and the room on each node."""
        groups = [group for gang in self._waiting.values() for group in gang.task_groups]
        most = functools.reduce(largest, {each.pod_resource for each in groups}, Resources())
        demand = total(each.pod_resource * each.max_pods for each in groups)
        return sum(each.max_pods for each in groups), most, demand, self._cluster.free_by_node()

    def has_room(self, gang: Application) -> bool:
        """Return whether its nodes have a place for every waiting pod, each as large as the largest."""
        count, most, _, free = self._bounds
        for group in gang.task_groups:
            if (key := (group.constraints, group.pod_resource)) not in self._slots:
                size = Resources({name: most[name] for name in group.pod_resource})
                usable = self._admitting_nodes(group.constraints).values()
                fitting = (node for node in usable if node.counted(group.pod_resource).fits_in(free[node.name]))
                self._slots[key] = sum(max(_slots(free[node.name], node.counted(size)), 1) for node in fitting)
            if self._slots[key] < count:
                return False
        return True

    def may_lose_to(self, gang: Application, rival: str) -> bool:
        """Return whether a rival could take nodes or quota that the gang needs."""
        cluster, other = self._cluster, self._waiting.get(rival)
        if other is None:
            return False
        common = {q.name for q in cluster.queues.path(gang.queue)} & {q.name for q in cluster.queues.path(other.queue)}
        if not common.isdisjoint(self._full_queues):
            return True
        own, others = (
            {name for g in each.task_groups for name in self._admitting_nodes(g.constraints)} for each in (gang, other)
        )
        return not self.has_room(gang) and not own.isdisjoint(others)

    @functools.cached_property
    def _full_queues(self) -> set[str]:
        """The queues whose maximum may not hold all waiting pods."""
        limited = (queue for queue in self._cluster.queues if queue.maximum)
        return {
            q.name
            for q in limited
            if not (self._cluster.queue_usage(q.name) + self._bounds[2]).fits_in_limit(q.maximum)
        }

    def _admitting_nodes(self, rules: Constraints) -> dict[str, Node]:
        if rules not in self._nodes:
            self._nodes[rules] = {node.name: node for node in self._cluster.nodes if node.admits(rules)}
        return self._nodes[rules]

    def _users(self, resource: str) -> set[tuple[str, int]]:
        """Return the queue and the priority of everything that has or wants a resource."""
        if resource not in self._used_by:
            pods = (pod for pod in (*self._cluster.running, *self._cluster.foreign) if resource in pod.resources)
            gangs = (e for e in self._cluster.applications if any(resource in g.min_resource for g in e.task_groups))
            self._used_by[resource] = {(p.queue, p.priority) for p in pods} | {(g.queue, g.priority) for g in gangs}
        return self._used_by[resource]

    def caveats(self, gang: Application, resource: str) -> Iterator[Caveat]:
        """Yield where the model treats a device or an attachment like any resource, and the scheduler does not."""
        cluster, users = self._cluster, self._users(resource)
        shares = cluster.system in ("volcano", "kai", "yunikorn")
        if shares and any(queue not in ("", gang.queue) for queue, _ in users):
            text = f"the model shares {resource_name(resource)} between the queues, and {cluster.system} does not"
            yield Caveat(resource, text, effects=Effect.BLOCKS | Effect.MOVES_PODS | Effect.SKIPS_EVICTION)
        elif any(priority < gang.priority for _, priority in users):
            text = f"the scheduler may evict no pod to free {resource_name(resource)}"
            yield Caveat(resource, text, effects=Effect.BLOCKS | Effect.SKIPS_EVICTION)


def _volcano_caveats(
    cluster: Cluster, asked: Sequence[str], *, has_devices: bool, has_volumes: bool
) -> Iterator[Caveat]:
    if cluster.system != "volcano":
        return
    predicates = cluster.settings.volcano.plugin("predicates") if cluster.settings.volcano else None
    switches = dict(predicates.arguments) if predicates else {}
    is_old = VOLCANO_HANDLES_DRA.is_ahead_of(version_of(cluster.release))
    may_read_switch = version_of(cluster.release) not in VOLCANO_HANDLES_DRA
    if has_devices and may_read_switch and switches.get(_DRA_SWITCH, "false" if is_old else "true") == "false":
        text = f"Volcano allocates no ResourceClaim unless {_DRA_SWITCH} is true"
        yield Caveat(SUBJECT, text, effects=Effect.BLOCKS | Effect.SKIPS_FILTERS)
    for key in (each for each in _VOLUME_SWITCHES if has_volumes and switches.get(each) == "false"):
        yield Caveat(
            key,
            f"{key} is false, but gangproof still applies that filter",
            effects=Effect.BLOCKS | Effect.SKIPS_FILTERS,
        )
    for key in (name.replace(OF_CLASS, "deviceclass/") for name in asked if name.startswith(OF_CLASS)):
        if any(key in queue.maximum or key in queue.deserved or key in queue.reserved for queue in cluster.queues):
            yield Caveat(SUBJECT, f"the quota {key} of Volcano's queues is not modelled")


def _slots(room: Resources, request: Resources) -> int:
    return min((max(room.amount(name), 0) // amount for name, amount in request.items() if amount > 0), default=2**31)
