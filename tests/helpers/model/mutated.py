"""A mutant in one line."""

from model.language import Variation


def mutated(build, *edits):
    """Build a machine, and return a variation of it with ``edits``."""
    return Variation(build()).apply(*edits)
