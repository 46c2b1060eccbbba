"""A spec as data, and the checks of its declarations. Start at `machine`."""
