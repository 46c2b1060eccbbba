"""Replay the runs of a spec in its reference scheduler, and compare each step."""
