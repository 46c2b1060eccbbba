"""A state of the autoscaled_gang spec as a cluster."""

from typing import Any

from model.scene import Scene
from specs.ray.life_cycle import HAS_CLOUD_INSTANCE


def picture(size: int, capacity: int, s: Any, cluster: Scene) -> None:
    """An instance has room while it exists in the cloud."""
    for i in s.Instance:
        room = capacity if s.instance[i] in HAS_CLOUD_INSTANCE else 0
        cluster.node(i, room, rack="Instances", status=s.instance[i])
    for a in s.App:
        cluster.gang(a, size, status=s.app[a])
        state = "running" if s.app[a] == "RUNNING" else "placeholder"
        for i in s.Instance:
            cluster.pods(a, i, **{state: s.placeholders[a, i]})
        if s.app[a] == "ACCEPTED":
            cluster.pods(a, pending=max(size - sum(s.placeholders[a, i] for i in s.Instance), 0))
