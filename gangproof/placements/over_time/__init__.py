"""``simulate`` with several policies or seeds."""
