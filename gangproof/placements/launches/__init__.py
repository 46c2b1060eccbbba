"""``compare`` for Ray's autoscaler."""
