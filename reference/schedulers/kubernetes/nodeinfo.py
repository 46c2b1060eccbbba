"""A node and the pods on it (kube-scheduler's NodeInfo)."""

from typing import Self

from reference.cluster import Node
from reference.framework.node_state import NodeState
from reference.framework.ties import Candidate
from reference.schedulers.kubernetes.api import Pod, PodSpec


class NodeInfo(NodeState):
    """``rank`` breaks ties between nodes: the lowest wins."""

    __slots__ = ("pods", "rank")

    def __init__(self, node: Node, rank: int = 0) -> None:
        super().__init__(node)
        self.rank = rank
        self.pods: dict[str, Pod] = {}

    def as_tied(self) -> Candidate:
        """Return what the choice among tied nodes may look at."""
        return Candidate(self.node.name, self.key, self.pods)

    def add(self, pod: Pod) -> None:
        """Put ``pod`` on the node."""
        self.pods[pod.name] = pod
        self.change(pod.spec.resources, 1, pod.name)

    def remove(self, pod: Pod) -> None:
        """Take ``pod`` off the node."""
        del self.pods[pod.name]
        self.change(pod.spec.resources, -1, pod.name)

    def has_room(self, spec: PodSpec) -> bool:
        """Run the NodeResourcesFit filter."""
        return self.short_of(spec.demand) is None

    def copy(self) -> Self:
        """Return a copy that changes independently."""
        other = super().copy()
        other.rank, other.pods = self.rank, dict(self.pods)
        return other

    def state(self) -> tuple[object, ...]:
        """Return everything that a rollback has to restore."""
        used = tuple(sorted((name, self.used(name)) for name in self.free if self.used(name)))
        return self.node.name, used, self.cpu, self.memory, tuple(sorted(self.pods))
