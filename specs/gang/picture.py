"""A state of the gang spec as a cluster."""

from typing import Any

from model.scene import Scene


def picture(size: int, capacity: int, quota: int, s: Any, cluster: Scene) -> None:
    """Map the values ``s`` to ``cluster``."""
    cluster.queue("queue", quota)
    for n in s.Node:
        cluster.node(n, capacity)
    for a in s.App:
        cluster.gang(a, size, queue="queue", status=s.state[a])
        for n in s.Node:
            cluster.pods(a, n, placeholder=s.placeholders[a, n], running=s.reals[a, n])
        if s.state[a] == "PENDING":
            cluster.pods(a, pending=max(size - sum(s.placeholders[a, n] for n in s.Node), 0))
