"""A state of the volcano_reclaim spec as a cluster."""

from typing import Any

from model.scene import Scene


def picture(size: int, minimum: int, room: int, widths: tuple[int, ...], s: Any, cluster: Scene) -> None:
    """Map the values ``s`` to ``cluster``."""
    for n in s.Node:
        cluster.node(n, room)
    for q, width in zip(s.Queue, widths, strict=True):
        cluster.queue(q, status=f"deserves {round(room * len(s.Node) / len(s.Queue), 2):g}")
        for j in s.Job:
            # In this spec, a job stays INQUEUE while it runs.
            cluster.gang((q, j), minimum, queue=q, status="" if s.phase[q, j] == "INQUEUE" else s.phase[q, j])
            pending = size if s.phase[q, j] in ("PENDING", "INQUEUE") else 0
            for n in s.Node:
                at = q, j, n
                counts = {
                    "running": max(s.running[at] + s.binding[at] - s.evicting[at], 0),
                    "tentative": s.tentative[at],
                    "victim": s.evicting[at],
                    "leaving": s.releasing[at],
                    "nominated": s.pipelined[at] + s.piped[at],
                }
                cluster.pods((q, j), n, size=width, **counts)
                pending -= sum(counts.values())
            cluster.pods((q, j), size=width, pending=max(pending, 0))
    if hasattr(s, "priority") and len(s.Job) > 1:
        cluster.note(f"Priority: {' < '.join(s.Job)}")
