"""Explains why a state is reachable, or why an action is enabled or not."""
