"""The scheduler's nodes, together with all that is derived from them.

A session asks the same questions about the nodes again and again: what they offer in all, which of them share a rack,
and which is best for a pod. The answers are kept in tables, which go stale when a node comes, goes or changes. So every
such change goes through `NodeTable`, which keeps them up to date. With two nodes of 8 GPUs, for example:

    add_task(task)    the task's node has less room, and the index will score that one node again
    remove("n2")      ``total`` falls from 16 GPUs to 8, and the index and the HyperNodes are built anew

A *task* is a pod of a job, and a `NodeInfo` is a node with its tasks and its free room. A *HyperNode* is a network
domain, such as a rack. HyperNodes form a tree, in which a lower *tier* is further down.
"""

from collections.abc import Iterable, Set
from dataclasses import replace

from reference.cluster import Node, Resources, RunningPod
from reference.framework.neighbourhood import Neighbourhood
from reference.schedulers.volcano.amounts import Amounts, change
from reference.schedulers.volcano.api import HyperNode, Task
from reference.schedulers.volcano.hypernodes import TOP, HyperNodes
from reference.schedulers.volcano.index import NodeIndex
from reference.schedulers.volcano.nodes import NodeInfo


class NodeTable:
    """The nodes of one cluster. ``running`` and ``foreign`` are pods outside any job, which never end.

    The two differ in how they are counted. A node comes with an amount that is in use already, ``Node.occupied``. That
    includes the ``foreign`` pods, while the ``running`` ones are added to it.
    """

    by_name: dict[str, NodeInfo]
    """Sorted by name, so that the order in which nodes came does not matter."""
    total: Amounts
    """What all nodes can allocate, including the cordoned ones."""
    index: NodeIndex
    """Remembers the scores of nodes. It must be told of each node that changes, with ``touch``."""
    hyper_nodes: HyperNodes
    """The tree of HyperNodes over the present nodes."""

    def __init__(
        self,
        nodes: Iterable[Node],
        hyper_nodes: Iterable[HyperNode],
        running: Iterable[RunningPod],
        foreign: Iterable[RunningPod],
    ) -> None:
        self.around = Neighbourhood()
        """Which pods are where, for the rules between pods, such as affinity."""
        self._given_hyper_nodes = _lowest_first(hyper_nodes)
        self._held: dict[str, Resources] = {}
        self._rebuild({node.name: NodeInfo(node, self.around) for node in nodes})
        for pod in running:
            self._held[pod.node] = self.held(pod.node) + pod.resources
            if pod.node in self.by_name:
                self.by_name[pod.node].add_other(pod, is_counted=False)
        for pod in foreign:
            if pod.node in self.by_name:
                self.by_name[pod.node].add_other(pod, is_counted=True)

    def add(self, node: Node) -> None:
        """Add an empty node with a new name."""
        self._rebuild({**self.by_name, node.name: NodeInfo(node, self.around)})

    def remove(self, name: str) -> None:
        """Remove a node that has no tasks."""
        self.around.remove_node(name)
        self._rebuild({other: info for other, info in self.by_name.items() if other != name})

    def set_schedulable(self, name: str, is_schedulable: bool) -> None:
        """Cordon or uncordon a node."""
        info = self.by_name[name]
        info.node = replace(info.node, schedulable=is_schedulable)
        self._rebuild(self.by_name)

    def set_hyper_nodes(self, hyper_nodes: Iterable[HyperNode]) -> None:
        """Replace all HyperNodes."""
        given = _lowest_first(hyper_nodes)
        if given != self._given_hyper_nodes:
            self._given_hyper_nodes = given
            self._rebuild(self.by_name)

    def add_task(self, task: Task, *, is_victim: bool = False) -> None:
        """Count a task on ``task.node``, according to its status. ``is_victim`` says that this session evicts it."""
        self.by_name[task.node].add(task, is_victim=is_victim)
        self.index.touch(task.node)

    def remove_task(self, task: Task) -> None:
        """Undo ``add_task``. The task must still have the node and the status with which it was added."""
        self.by_name[task.node].remove(task)
        self.index.touch(task.node)

    def held(self, name: str) -> Resources:
        """Return what the ``running`` pods hold on a node."""
        return self._held.get(name, Resources())

    def lowest_hyper_node_with(self, names: Set[str]) -> str:
        """Return the lowest HyperNode that has all these nodes. That is ``TOP``, the whole cluster, if none does."""
        tree = self.hyper_nodes
        holding_one = tree.holding(min(names))
        return next((domain for domain in holding_one if all(domain in tree.holding(name) for name in names)), TOP)

    def _rebuild(self, nodes: dict[str, NodeInfo]) -> None:
        self.by_name = dict(sorted(nodes.items()))
        in_order = list(self.by_name.values())
        self.index = NodeIndex(in_order)
        self.hyper_nodes = HyperNodes(self._given_hyper_nodes, in_order)
        self.total = {}
        for node in in_order:
            change(self.total, node.allocatable)


def _lowest_first(hyper_nodes: Iterable[HyperNode]) -> list[HyperNode]:
    return sorted(hyper_nodes, key=lambda hyper_node: (hyper_node.tier, hyper_node.name))
