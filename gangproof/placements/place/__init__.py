"""``place``: the best placement."""
