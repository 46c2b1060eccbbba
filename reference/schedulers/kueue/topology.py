"""Topology-aware scheduling: on a flavor with a Topology, Kueue chooses the domains before it admits a Workload."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import PODS, Cluster, Constraints, Node, Reason, ReasonCode, Resources
from reference.cluster.flavors import Flavors, flavor_groups, with_flavors
from reference.cluster.gang import with_one_pod
from reference.cluster.node import NODE_LOSS
from reference.cluster.reasons import clauses
from reference.cluster.settings.kueue import (
    Domain,
    KueueChange,
    PodSet,
    PodSetAssignment,
    ResourceFlavor,
    TopologyRequest,
    Workload,
)
from reference.errors import sample
from reference.framework.scores import HOSTNAME

Path = tuple[str, ...]
"""A domain, as its label values from the widest level down."""
Admission = tuple[PodSetAssignment, ...]


class _Leaves:
    """The narrowest domains of one flavor. ``capacity`` excludes the pods that this flavor did not place."""

    def __init__(self, flavor: ResourceFlavor, cluster: Cluster) -> None:
        self.flavor = flavor
        changes = cluster.settings.kueue.changes if cluster.settings.kueue else ()
        self.packs_parents = KueueChange.PACKS_PARENT_DOMAINS in changes
        self._checks_nodes = KueueChange.CHECKS_NODES_OF_DOMAINS in changes and flavor.levels[-1] != HOSTNAME
        self._node_capacity: dict[str, Counter[str]] = {}
        """Like ``capacity``, by node. Kueue knows only the domain of a Workload, so ``used`` has no such twin."""
        self.capacity: defaultdict[Path, Counter[str]] = defaultdict(Counter)
        self.used: defaultdict[Path, Counter[str]] = defaultdict(Counter)
        self.of_node: dict[str, Path] = {}
        self.of_host: dict[str, Path] = {}
        self._nodes: defaultdict[Path, list[Node]] = defaultdict(list)
        self._eligible: dict[Constraints, dict[Path, list[Node]]] = {}
        self._rooms: dict[tuple[Constraints, Resources, bool], tuple[dict[Path, int], int]] = {}
        """The last room of each kind of pod, with the length of ``_changed`` at that time."""
        self._changed: list[Path] = []
        self.lacking: defaultdict[tuple[str, ...], list[str]] = defaultdict(list)
        """The nodes of the flavor that are in no domain, by the levels that they have no label for."""
        free = cluster.free_by_node()
        for node in cluster.nodes:
            labels = {HOSTNAME: node.name, **node.labels}
            if not labels.items() >= set(flavor.node_labels):
                continue
            if missing := tuple(level for level in flavor.levels if level not in labels):
                self.lacking[missing].append(node.name)
            else:
                path = self.of_host[labels[HOSTNAME]] = tuple(labels[level] for level in flavor.levels)
                # An unavailable node has no capacity, but pods that were assigned to it still wait for it.
                capacity = self.capacity[path]
                if node.schedulable and not any(taint.key in NODE_LOSS for taint in node.taints):
                    self._node_capacity[node.name] = Counter({PODS: 2**31, **free[node.name]})
                    capacity.update(self._node_capacity[node.name])
                    self.of_node[node.name] = path
                    self._nodes[path].append(node)

    def add_capacity(self, node: str, amounts: Resources) -> None:
        """Give back the room of a bound pod that ``used`` will count."""
        self.capacity[self.of_node[node]].update(amounts)
        self._node_capacity[node].update(amounts)

    def charge(self, path: Path, amounts: Iterable[tuple[str, int]], count: int) -> None:
        """Add ``count`` pods to a leaf."""
        used = self.used[path]
        for name, amount in amounts:
            used[name] = used.get(name, 0) + amount * count
        if self._rooms:
            self._changed.append(path)

    def room(self, pod_set: PodSet, taken: Sequence[Mapping[Path, Counter[str]]], *, if_empty: bool) -> dict[Path, int]:
        """Return how many pods each leaf holds beside ``taken``. A search for victims changes few leaves at a time."""
        request = [(name, amount) for name, amount in with_one_pod(pod_set.request).items() if amount > 0]

        def fitting(path: Path, usages: Sequence[Mapping[Path, Counter[str]]]) -> int:
            capacity, used = self.capacity[path], [each[path] for each in usages if path in each]
            count = max(min([(capacity[name] - sum([each[name] for each in used])) // n for name, n in request]), 0)
            if not self._checks_nodes:
                return count
            of_nodes = (self._node_capacity[node.name] for node in self._usable(pod_set)[path])
            return min(count, sum(max(min(free[name] // n for name, n in request), 0) for free in of_nodes))

        key, others = (pod_set.constraints, pod_set.request, if_empty), [] if if_empty else [self.used]
        if key in self._rooms:
            room, seen = self._rooms[key]
            stale = room.keys() & (() if if_empty else self._changed[seen:])
        else:
            room = dict.fromkeys(self._usable(pod_set), 0)
            stale = set(room)
        room.update({path: fitting(path, others) for path in stale})
        self._rooms[key] = room, len(self._changed)
        return room | {path: fitting(path, [*others, *taken]) for each in taken for path in each if path in room}

    def _usable(self, pod_set: PodSet) -> dict[Path, list[Node]]:
        """Return the leaves that may take the pods, with their nodes that may.

        Older releases look at taints and selectors only if the leaves are nodes.
        """
        if pod_set.constraints not in self._eligible:
            rules = with_flavors(pod_set.constraints, pod_set, [self.flavor])
            filters = self._checks_nodes or self.flavor.levels[-1] == HOSTNAME
            self._eligible[pod_set.constraints] = {
                path: admitting
                for path in sorted(self._nodes)
                if (admitting := [node for node in self._nodes[path] if not filters or node.admits(rules)])
            }
        return self._eligible[pod_set.constraints]

    def domains(self, counts: Mapping[Path, int]) -> tuple[Domain, ...]:
        """Return ``counts`` in topology order, which keeps the pods of a slice together."""
        levels = self.flavor.levels
        return tuple(Domain(tuple(zip(levels, path, strict=True)), n) for path, n in sorted(counts.items()) if n)


_Usage = tuple[_Leaves, Path, list[tuple[str, int]], int]
"""A leaf, with the request and the number of the pods on it."""


class Topologies:
    """The free capacity of all flavors that have a Topology."""

    def __init__(self, cluster: Cluster, flavors: Flavors) -> None:
        self._cluster, self._flavors = cluster, flavors
        self._has_levels = flavors.have_topology
        self._pods = cluster.pods_by_gang() if self._has_levels else {}
        self._leaves: dict[str, _Leaves] = {}
        self._usages: dict[str, tuple[Admission, list[_Usage]]] = {}
        """The last admission of each Workload. A search for victims removes and adds it many times."""

    def _of(self, assignment: PodSetAssignment) -> list[_Leaves]:
        if not self._has_levels:
            return []
        names = sorted({name for _, name in assignment.flavors if self._flavors[name].levels})
        for name in set(names) - self._leaves.keys():
            self._leaves[name] = _Leaves(self._flavors[name], self._cluster)
        return [self._leaves[name] for name in names]

    def adopt(self, workload: Workload) -> Admission:
        """Count an admitted Workload by its topology assignment, or by its bound pods if the input has none."""
        admission = list(workload.admission)
        for i, (pod_set, assignment) in enumerate(zip(workload.pod_sets, workload.admission, strict=False)):
            for leaves in self._of(assignment)[:1]:
                bound, assigned = Counter[Path](), Counter[Path]()
                for pod in self._pods.get(workload.name, ()):
                    if pod.task_group in pod_set.task_groups and (path := leaves.of_node.get(pod.node)):
                        leaves.add_capacity(pod.node, pod.resources)
                        bound[path] += 1
                for domain in assignment.domains:
                    path = leaves.of_host.get(dict(domain.labels).get(HOSTNAME, ""), _path(domain))
                    if path in leaves.capacity:
                        assigned[path] += domain.count
                admission[i] = replace(assignment, domains=leaves.domains(assigned or bound))
        self.charge(workload, tuple(admission))
        return tuple(admission)

    def _usage(self, workload: Workload, admission: Admission) -> list[_Usage]:
        if (known := self._usages.get(workload.name)) and known[0] is admission:
            return known[1]
        found: list[_Usage] = []
        for pod_set, assignment in zip(workload.pod_sets, admission, strict=False):
            if assignment.domains:
                for leaves in self._of(assignment)[:1]:
                    pod = list(with_one_pod(pod_set.request).items())
                    found += ((leaves, _path(each), pod, each.count) for each in assignment.domains)
        self._usages[workload.name] = admission, found
        return found

    def charge(self, workload: Workload, admission: Admission, sign: int = 1) -> None:
        """Add the domains of ``admission``, or remove them if ``sign`` is -1."""
        if not self._leaves:
            return
        for leaves, path, pod, count in self._usage(workload, admission):
            leaves.charge(path, pod, count * sign)

    def fits(self, workload: Workload, admission: Admission) -> bool:
        """Return whether the domains of ``admission`` still have room."""
        return all(
            amount * count <= max(leaves.capacity[path][name] - leaves.used[path][name], 0)
            for leaves, path, pod, count in self._usage(workload, admission)
            for name, amount in pod
        )

    def covers(self, assignment: PodSetAssignment) -> bool:
        """Return whether a flavor of the pod set has a Topology."""
        return bool(self._of(assignment))

    def assign(self, workload: Workload, admission: Admission, *, if_empty: bool = False) -> Admission | Reason:
        """Return ``admission`` with domains, or why there are none. ``if_empty`` ignores other Workloads."""
        result = {each.name: each for each in admission}
        assumed: dict[_Leaves, defaultdict[Path, Counter[str]]] = {}
        for group in flavor_groups(workload.pod_sets):
            sized = [replace(each, count=n) for each in group if (n := result[each.name].count)]
            found = {leaves for each in sized for leaves in self._of(result[each.name])}
            if len(found) > 1:
                text = f"pod set {group[0].name} would get more than one flavor with a topology"
                return Reason(text, ReasonCode.REJECTED, pod_set=group[0].name)
            for leaves in found:
                own = assumed.setdefault(leaves, defaultdict(Counter))
                placed = _place_group(leaves, sized, own, if_empty=if_empty)
                if isinstance(placed, Reason):
                    return placed
                for pod_set, counts in placed.items():
                    result[pod_set.name] = replace(result[pod_set.name], domains=leaves.domains(counts))
                    for path, count in counts.items():
                        own[path].update(_pods(pod_set, count))
        return tuple(result.values())


def _place_group(
    leaves: _Leaves, group: list[PodSet], own: Mapping[Path, Counter[str]], *, if_empty: bool
) -> dict[PodSet, dict[Path, int]] | Reason:
    """Place a pod set, or workers with their leader in the tightest domain that holds both."""
    group = sorted(group, key=lambda each: -each.count)
    workers = _Search(leaves, group[0], leaves.room(group[0], [own], if_empty=if_empty))
    if len(group) == 1:
        return {group[0]: counts} if (counts := workers.place()) else workers.reason(leaves)
    for domain in workers.candidates():
        for order in (group, group[::-1]):
            placed: dict[PodSet, dict[Path, int]] = {}
            taken = [own]
            for each in order:
                every = leaves.room(each, taken, if_empty=if_empty)
                room = {path: n for path, n in every.items() if path[: len(domain)] == domain}
                placed[each] = _Search(leaves, each, room).place()
                taken.append({path: _pods(each, n) for path, n in placed[each].items()})
            if all(placed.values()):
                return placed
    names = " and ".join(each.name for each in group)
    text = f"no topology domain of flavor {leaves.flavor.name} has room for pod sets {names} together"
    return Reason(text, ReasonCode.NO_TOPOLOGY_DOMAIN, flavor=leaves.flavor.name)


class _Search:
    """Best fit for a required or preferred level, and least free capacity for an unconstrained pod set."""

    def __init__(self, leaves: _Leaves, pod_set: PodSet, room: Mapping[Path, int]) -> None:
        self.flavor = flavor = leaves.flavor
        self.pod_set = pod_set
        self._packs_parents = leaves.packs_parents
        self.request = request = pod_set.topology or TopologyRequest()
        depths = {level: i + 1 for i, level in enumerate(flavor.levels)}
        self.slice_depth = depths.get(request.slice_level, len(depths))
        self.depth = depths.get(request.level, 1 if request.slice_level else len(depths))
        self.needed = -(-pod_set.count // request.slice_size)
        self.pods, self.slices = Counter(room), Counter[Path]()
        self.children: defaultdict[Path, list[Path]] = defaultdict(list)
        self.levels = {len(depths): list(room)}
        for depth in range(len(depths), 0, -1):
            for path in self.levels[depth]:
                if depth == self.slice_depth:
                    self.slices[path] = self.pods[path] // request.slice_size
                self.pods[path[:-1]] += self.pods[path]
                self.slices[path[:-1]] += self.slices[path]
                self.children[path[:-1]].append(path)
            self.levels[depth - 1] = list(dict.fromkeys(path[:-1] for path in self.levels[depth]))

    def candidates(self) -> Iterator[Path]:
        """Yield the domains that hold all pods, best first. The empty path is the whole flavor."""
        wider = () if self.request.required else range(self.depth - 1, -1, -1) if self.request.level else (0,)
        for depth in (self.depth, *wider):
            fitting = (path for path in self.levels[depth] if self.slices[path] >= self.needed)
            yield from sorted(
                fitting, key=lambda path: (self.slices[path], self.pods[path], self._parents_room(path), path)
            )

    def _parents_room(self, path: Path) -> list[tuple[int, int]]:
        """Return what breaks a tie between domains: the room of those around it, from the narrowest on."""
        depths = range(len(path) - 1, 0, -1) if self._packs_parents else ()
        return [(self.slices[path[:depth]], self.pods[path[:depth]]) for depth in depths]

    def place(self) -> dict[Path, int]:
        """Return the pods per leaf, or nothing if they do not fit."""
        start = next(self.candidates(), None)
        if start is None:
            return {}
        chosen, depth = {start: self.needed}, len(start)
        if not start and not self.request.level:
            chosen = self._fill(self.levels[self.depth], self.needed, self.slices, by_parents=True)
            depth = self.depth
        for _ in range(depth, self.slice_depth):
            chosen = self._fill((c for path in chosen for c in self.children[path]), self.needed, self.slices)
        chosen = {path: slices * self.request.slice_size for path, slices in chosen.items()}
        for _ in range(self.slice_depth, len(self.flavor.levels)):
            parts = [self._fill(self.children[path], count, self.pods) for path, count in chosen.items()]
            chosen = {path: count for part in parts for path, count in part.items()}
        return chosen

    def _fill(
        self, domains: Iterable[Path], needed: int, room: Counter[Path], *, by_parents: bool = False
    ) -> dict[Path, int]:
        """Spread ``needed`` over domains. Kueue breaks ties ``by_parents`` only at the level where it starts."""
        sign = -1 if self.request.level else 1

        def rank(path: Path) -> tuple[int, int, list[tuple[int, int]], Path]:
            return sign * self.slices[path], self.pods[path], self._parents_room(path) if by_parents else [], path

        order = sorted(domains, key=rank)
        chosen = {}
        for i, path in enumerate(order):
            if room[path] >= needed:
                chosen[min((each for each in order[i:] if room[each] >= needed), key=room.__getitem__)] = needed
                break
            if room[path]:
                chosen[path], needed = room[path], needed - room[path]
        return chosen

    def reason(self, leaves: _Leaves) -> Reason:
        """Return why the pods do not fit."""
        request, flavor, count = self.request, self.flavor.name, self.pod_set.count
        domains = self.levels[self.depth if request.required else 0]
        most = max((self.slices[path] for path in domains), default=0) * request.slice_size
        code = ReasonCode.NO_TOPOLOGY_DOMAIN if request.required or request.slice_level else ReasonCode.NO_NODE_FITS
        where = f"no topology domain has room: the best {request.level} of " if request.required else "no room: "
        text = f"{where}flavor {flavor} holds {most} of the {count} pods of {self.pod_set.name}"
        if request.slice_level and request.slice_size > 1:
            text += f", in slices of {request.slice_size} that must each be in one {request.slice_level}"
        details = {"flavor": flavor, "pod_set": self.pod_set.name}
        if leaves.lacking:
            missing, nodes = min(leaves.lacking.items(), key=lambda each: (len(each[0]), -len(each[1])))
            ignored = f"Kueue ignores {sample(nodes, 3)} for lack of the topology label {', '.join(missing)}"
            text = clauses(text, ignored)
            details["missing_label"] = missing[0]
        elif not leaves.capacity:
            text += f" (no node has its nodeLabels {', '.join(map('='.join, self.flavor.node_labels))})"
        elif not self.levels[0]:
            text += " (none of its nodes is ready and matches the selectors and tolerations of the pods)"
        return Reason(text, code, needed=count, available=most, **details)


def _pods(pod_set: PodSet, count: int) -> Counter[str]:
    return Counter({name: amount * count for name, amount in with_one_pod(pod_set.request).items()})


def _path(domain: Domain) -> Path:
    return tuple(value for _, value in domain.labels)
