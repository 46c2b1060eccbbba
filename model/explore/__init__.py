"""Compiled exhaustive search, with shortest counterexamples. Start at `explorer`.

`packing` lays out a state, `codegen` compiles the successor function, and `search` runs it. `symmetry`, `liveness`,
`possible`, `traces` and `coverage` build on the search. `walks` samples machines that are too large.

States are compared in full, without fingerprints, so none is mistaken for another. Predecessors are not stored: a
trace expands again the batches that found its states, and is then replayed in the interpreter.
"""

from model.explore.explorer import Exploration, explore
from model.explore.search.checkpoint import CheckpointError
from model.explore.search.limits import Progress
from model.explore.search.saving import Saving
from model.explore.search.search import INTERRUPTED
from model.explore.search.spill import SpillError
from model.explore.walks.simulate import simulate

__all__ = ["INTERRUPTED", "CheckpointError", "Exploration", "Progress", "Saving", "SpillError", "explore", "simulate"]
