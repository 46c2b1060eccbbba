"""Collects what a review needs from a live cluster, through the user's own kubectl."""

from gangproof.review.snapshots.collect import take_snapshot
from gangproof.review.snapshots.result import Missing, Snapshot

__all__ = ["Missing", "Snapshot", "take_snapshot"]
