"""Answers about the future of a cluster: the verdicts of a review, and the outlook of each pending gang."""
