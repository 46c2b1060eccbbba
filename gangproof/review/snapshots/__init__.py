"""Collects what a review needs from a live cluster, through the user's own kubectl."""

from gangproof.review.snapshots.collect import Missing, Snapshot, take_snapshot

__all__ = ["Missing", "Snapshot", "take_snapshot"]
