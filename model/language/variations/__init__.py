"""Specs that are derived from other specs. Start at `variation`."""
