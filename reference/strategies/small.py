"""All small clusters: few enough to run a policy on each, and with every level of a queue tree."""

import itertools
from collections.abc import Iterator
from typing import Final

from reference.cluster import (
    PODS,
    VCORE,
    Application,
    Cluster,
    Node,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
)

DESCRIPTION: Final = (
    "1 or 2 nodes of 1 to 3 CPUs; 1 or 2 gangs of 1 to 3 pods of 1 or 2 CPUs, in the same queue, sibling queues or "
    "unrelated queues; no limit, or a maximum of 1 to 3 CPUs or of 1 application in a leaf, its parent or the root; "
    "with and without a running pod"
)
_LEAVES: Final = ("root.p.a", "root.p.b", "root.c")


def small_clusters() -> Iterator[Cluster]:
    """Yield the clusters of ``DESCRIPTION``, those with one gang first."""
    nodes = [
        tuple(Node(f"node{i}", _cpus(cpus)) for i, cpus in enumerate(sizes, 1))
        for count in (1, 2)
        for sizes in itertools.product((1, 2, 3), repeat=count)
    ]
    groups = [(TaskGroup("group1", pods, _cpus(cpus)),) for pods in (1, 2, 3) for cpus in (1, 2)]
    first = [(Application("gang1", _LEAVES[0], each),) for each in groups]
    second = [(), *((Application("gang2", leaf, each, submitted=1),) for each in groups for leaf in _LEAVES)]
    limits = [*((_cpus(cpus), None) for cpus in (1, 2, 3)), (Resources(), 1)]
    trees = [_tree("", *limits[0]), *(_tree(name, *each) for name in (_LEAVES[0], "root.p", "root") for each in limits)]
    pod = RunningPod("pod1", "node1", _LEAVES[1], Resources({VCORE: 1000, PODS: 1}), "old1", "group1")
    for other, running, gang, each, tree in itertools.product(second, ((), (pod,)), first, nodes, trees):
        yield Cluster(each, tree, (*gang, *other), running)


def _cpus(count: int) -> Resources:
    return Resources({VCORE: 1000 * count})


def _tree(limited: str, maximum: Resources, applications: int | None) -> QueueTree:
    def queue(name: str, *children: Queue) -> Queue:
        if name == limited:
            return Queue(name, maximum, max_applications=applications, children=children)
        return Queue(name, children=children)

    return QueueTree(queue("root", queue("root.p", queue(_LEAVES[0]), queue(_LEAVES[1])), queue(_LEAVES[2])))
