"""Choose the nodes that a neighbourhood search step empties and refills."""

# float: probabilities only
from collections.abc import Sequence
from itertools import compress

import numpy as np

from solver_placement.methods.arrays import Arrays, Column, Floats


def every_node(arrays: Arrays, used: Sequence[Column]) -> list[Column]:
    """Return ``used`` and an empty column for each idle node."""
    idle = arrays.nodes - np.bincount(np.array([c for c, _ in used], np.int64), minlength=len(arrays.nodes))
    return [*used, *((c, ()) for c in np.repeat(np.arange(len(idle)), idle).tolist())]


def split(
    arrays: Arrays, nodes: Sequence[Column], losses: Floats, size: int, chance: np.random.Generator
) -> tuple[list[Column], list[Column]]:
    """Split ``nodes`` into about ``size`` to empty, and the rest.

    Nodes with high ``losses`` (unused value) are drawn more often. With required topology, a node's whole domain is
    chosen, because a gang can only enter or leave a domain as a whole.
    """
    losses = losses.clip(0)
    odds = 1 + losses / max(losses.mean(), 1e-6)
    order = np.argsort(chance.exponential(size=len(nodes)) / odds)
    chosen = np.zeros(len(nodes), np.bool_)
    if arrays.problem.looser is None:
        chosen[order[:size]] = True
    else:
        classes, fits = np.array([c for c, _ in nodes]), arrays.fits > 0
        reach = arrays.nodes @ fits
        for i in order:
            chosen[i] = True
            local = np.flatnonzero(fits[classes[i]] & (reach <= size))
            if len(local):
                chosen |= fits[classes, chance.choice(local)]
            if chosen.sum() >= size:
                break
    return list(compress(nodes, chosen)), list(compress(nodes, ~chosen))
