"""``explain-pending``: why each gang waits."""
