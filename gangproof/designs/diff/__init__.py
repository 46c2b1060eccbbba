"""``diff``: judges a change of a spec."""
