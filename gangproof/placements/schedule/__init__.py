"""``schedule``: one scheduler's placement."""
