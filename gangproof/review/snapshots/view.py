"""What a snapshot shows in a notebook."""

from __future__ import annotations

from collections.abc import Iterator

from gangproof.output.blocks import Block, Table
from gangproof.review.snapshots.collect import Snapshot


def snapshot(result: Snapshot) -> Iterator[Block]:
    """Yield the number of objects of each kind."""
    yield Table(
        ("resource", "objects"), [(name, f"{len(each):,}") for name, each in result.objects.items()], limit=None
    )
