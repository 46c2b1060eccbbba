"""The keep-list: every field that a snapshot may hold, by kind. Nothing else leaves the cluster.

When a reader starts to use a field, add it here with the rule for its type (see ``rules``). A test fails until you do.
"""

from gangproof.review.snapshots.kept.kinds import KINDS, rule_of

__all__ = ["KINDS", "rule_of"]
