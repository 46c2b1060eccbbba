"""``simulate --policy``: jobs that arrive, run and finish."""
