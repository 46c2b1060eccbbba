"""The picture that users' copies of the design.py of release 0.7.0 import. Today's has its own."""

from __future__ import annotations

from typing import Any

from model.scene import Scene


def picture(quota: int, s: Any, cluster: Scene) -> None:
    """An instance has room from when it joins until it is terminated."""
    cluster.queue("queue", quota)
    for i in s.Instance:
        room = s.capacity[i] if s.status[i] in ("READY", "DRAINING") else 0
        cluster.node(i, room, status=s.status[i])
    for a in s.App:
        cluster.gang(a, s.size[a], queue="queue", status=s.phase[a])
        for i in s.Instance:
            cluster.pods(a, i, placeholder=s.placeholders[a, i], running=s.pods[a, i])
        if s.phase[a] in ("ACCEPTED", "RESERVING"):
            reserved = sum(s.placeholders[a, i] for i in s.Instance)
            cluster.pods(a, pending=max(s.size[a] - reserved, 0))
