"""The resources of each namespace in each queue as a table, which shows Volcano's fair share."""

from __future__ import annotations

from collections.abc import Sequence

from gangproof.inputs.usage import Usage
from gangproof.placements.wording.amounts import show_resources
from gangproof.placements.wording.placement import cut
from reference.cluster import total


def usage_text(rows: Sequence[Usage], system: str = "volcano") -> str:
    """Return a table in which the first row of each queue has its total."""
    left = {queue: total(r.allocated for r in rows if r.queue == queue) for queue in {r.queue for r in rows}}
    lines = []
    for row in rows:
        queue = (row.queue, show_resources(left.pop(row.queue), system)) if row.queue in left else ("", "")
        lines.append(
            (*queue, row.namespace, show_resources(row.requested, system), show_resources(row.allocated, system))
        )
    return cut(["queue", "total", "namespace", "requested", "allocated"], lines)
