"""The default constraints of PodTopologySpread, which apply to a pod without constraints of its own.

They spread a pod away from its *peers*: the pods that its Services and its ReplicaSet, StatefulSet or
ReplicationController all select. kube-scheduler and Volcano score them, and neither rejects a node for them.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Final

from reference.cluster.gang import Application
from reference.cluster.neighbours import NAMESPACE, InterPodConstraints, Selector, matches_all
from reference.cluster.node import Operator, Requirement

type DefaultConstraints = tuple[tuple[str, int], ...]
"""The topologyKey and maxSkew of each constraint."""
SYSTEM_CONSTRAINTS: Final[DefaultConstraints] = (("kubernetes.io/hostname", 3), ("topology.kubernetes.io/zone", 5))
"""Those of ``defaultingType: System``. Volcano always has these."""
NO_PEERS: Final[Selector] = (Requirement(NAMESPACE, Operator.IN, ()),)
"""For a pod whose Service or owner selects no other pod. The score still prefers nodes that lack a topology key."""
_PEER_GROUP: Final = "gangproof.dev/peer-group"


def with_own_peers(copy: Application) -> Application:
    """Give the copy of a workload its own Service and owner. The copy of a single pod is one more replica."""
    if sum(group.max_pods for group in copy.task_groups) == 1:
        return copy
    if not any(group.neighbours.default_spread for group in copy.task_groups):
        return copy

    def separate(pod: InterPodConstraints) -> InterPodConstraints:
        labels = tuple(sorted({**pod.label_map, _PEER_GROUP: copy.name}.items()))
        peers = pod.default_spread and (*pod.default_spread, Requirement(_PEER_GROUP, Operator.IN, (copy.name,)))
        return replace(pod, labels=labels, default_spread=peers)

    groups = (replace(group, neighbours=separate(group.neighbours)) for group in copy.task_groups)
    return replace(copy, task_groups=tuple(groups))


class SelectorIndex:
    """Finds the selectors that match a pod, without trying each. A cluster can have thousands of Services."""

    def __init__(self, selectors: Iterable[Selector]) -> None:
        self._by_label = defaultdict[tuple[str, str], list[Selector]](list)
        self._others: list[Selector] = []
        for selector in dict.fromkeys(selectors):
            required = [rule for rule in selector if rule.operator is Operator.IN]
            if not required:
                self._others.append(selector)
                continue
            rarest = min(required, key=self._crowding)
            for value in dict.fromkeys(rarest.values):
                self._by_label[rarest.key, value].append(selector)

    def __bool__(self) -> bool:
        return bool(self._by_label or self._others)

    def matching(self, labels: Mapping[str, str]) -> list[Selector]:
        """Return the selectors that match these labels."""
        candidates = [selector for label in labels.items() for selector in self._by_label.get(label, ())]
        return [selector for selector in (*candidates, *self._others) if matches_all(selector, labels)]

    def _crowding(self, rule: Requirement) -> int:
        return sum(len(self._by_label.get((rule.key, value), ())) for value in rule.values)
