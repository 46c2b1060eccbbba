"""The resources of each namespace in each queue as a table, which shows Volcano's fair share."""

from __future__ import annotations

from collections.abc import Sequence

from gangproof.api.usage import Usage
from gangproof.render.amounts import show_resources
from gangproof.render.placement import cut
from reference.cluster import total


def usage_text(rows: Sequence[Usage]) -> str:
    """The rows as a table; a queue and its sum stand in its first row."""
    left = {queue: total(r.allocated for r in rows if r.queue == queue) for queue in {r.queue for r in rows}}
    lines = []
    for row in rows:
        queue = (row.queue, show_resources(left.pop(row.queue))) if row.queue in left else ("", "")
        lines.append((*queue, row.namespace, show_resources(row.requested), show_resources(row.allocated)))
    return cut(["queue", "in all", "namespace", "requested", "allocated"], lines)
