"""A state of the design as a cluster."""

from types import SimpleNamespace
from typing import Any

from model.scene import Scene
from specs.yunikorn.parameters import CheckedParameters


def picture(scope: CheckedParameters | SimpleNamespace, s: Any, cluster: Scene) -> None:
    """A placeholder that is being replaced stays a placeholder until the shim confirms."""
    for n in s.Node:
        cluster.node(n, s.capacity[n])
    if scope.hierarchy:
        cluster.queue("parent", scope.quota)
    has_leaves = hasattr(s, "queue") and hasattr(s, "leaf_quota")
    for a in s.App:
        leaf = f"leaf{s.queue[a] + 1}" if has_leaves else "leaf1"
        if leaf not in cluster.queues:
            quota = s.leaf_quota[a] if has_leaves else scope.quota
            cluster.queue(leaf, quota, parent="parent" if scope.hierarchy else None)
        cluster.gang(a, s.size[a], queue=leaf, status=s.state[a])
        cluster.pods(a, pending=s.asks[a] + s.real_asks[a])
        for n in s.Node:
            held = s.placeholders[a, n] + s.replacing[a, n]
            cluster.pods(a, n, running=s.reals[a, n], placeholder=held, leaving=s.releasing[a, n])
            cluster.pods(a, n, nominated=s.replacing[a, n])


def picture_of_design(sizes: dict[str, Any], s: Any, cluster: Scene) -> None:
    """The picture of design.py alone. ``sizes`` has its parameters."""
    picture(SimpleNamespace(**sizes, hierarchy=False), s, cluster)
