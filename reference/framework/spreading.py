"""Shortcuts for the score of PodTopologySpread: which nodes need it, and which nodes it cannot tell apart."""
# float: Volcano's scores are floats; they only order nodes that fit

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Mapping, Sequence

from reference.cluster import Cluster, InterPodConstraints, Node, RunningPod
from reference.cluster.neighbours import Selector
from reference.cluster.spreading import SYSTEM_CONSTRAINTS, SelectorIndex
from reference.framework.scores import HOSTNAME


def domains_of(node: Node, keys: Iterable[str]) -> Hashable:
    """Return a value that is equal for nodes which score the same if they have equally many peers."""
    return tuple(key in node.labels if key == HOSTNAME else node.labels.get(key) for key in keys)


def group_places(values: Iterable[Hashable]) -> list[list[int]]:
    """Group the positions of equal values."""
    groups = defaultdict[Hashable, list[int]](list)
    for place, value in enumerate(values):
        groups[value].append(place)
    return list(groups.values())


def shortlist(
    scores: Sequence[float | None], groups: Iterable[Sequence[int]], peers: Mapping[int, int]
) -> dict[int, int]:
    """Return the places of the nodes that can win, each with the number of feasible nodes that it stands for.

    ``scores`` are the other scores by place, and None where the pod does not fit. The nodes of a group are in the same
    domains, so those with equally many ``peers`` get the same score for spreading. The best of them stands for all.
    """
    found: dict[int, int] = {}
    for places in groups:
        feasible = [place for place in places if scores[place] is not None]
        by_peers = defaultdict[int, list[int]](list)
        for place in filter(peers.__contains__, feasible):
            by_peers[peers[place]].append(place)
        without_peers = [place for place in feasible if place not in peers] if by_peers else feasible
        for equal in filter(None, (without_peers, *by_peers.values())):
            found[max(equal, key=scores.__getitem__)] = len(equal)  # type: ignore[arg-type]
    return found


class Spreading:
    """What the scores for spreading can see when ``pods`` are placed in a cluster. It is false if they see nothing."""

    def __init__(self, cluster: Cluster, pods: Iterable[InterPodConstraints]) -> None:
        self._nodes = cluster.nodes
        kubernetes = cluster.settings.kubernetes
        configured = kubernetes.profile.default_spread if kubernetes else None
        default_keys = [key for key, _ in (*SYSTEM_CONSTRAINTS, *(configured or ()))]
        selectors: set[Selector] = set()
        self._keys: set[str] = set()
        for pod in pods:
            if pod.default_spread:
                selectors.add(pod.default_spread)
                self._keys.update(default_keys)
            for rule in pod.preferred_spread:
                selectors.add(rule.selector)
                self._keys.add(rule.topology_key)
        self._selectors = SelectorIndex(selectors)

    def __bool__(self) -> bool:
        return bool(self._keys)

    def counting(self, pod: InterPodConstraints) -> frozenset[Selector]:
        """Return the selectors that count a pod."""
        return frozenset(self._selectors.matching(pod.label_map) if self._selectors else ())

    def node_kinds(self, bound: Iterable[RunningPod]) -> dict[str, Hashable]:
        """Return a value for each node that is equal for nodes in the same domains, and with the same peers."""
        if not self:
            return dict.fromkeys(node.name for node in self._nodes)
        peers = defaultdict[str, Counter[Selector]](Counter)
        for pod in bound:
            if not pod.is_terminating and (selectors := self.counting(pod.neighbours)):
                peers[pod.node].update(selectors)
        return {node.name: (domains_of(node, self._keys), frozenset(peers[node.name].items())) for node in self._nodes}
