"""Compiled exhaustive search, with shortest counterexamples. Start at `explorer`.

`packing` lays out a state, `codegen` compiles the spec to bytecode, and `search` runs it with the native `kernels`.
`symmetry`, `traces` and `coverage` build on the search; `liveness` and `possible` share its `graph`. `walks` samples
machines that are too large.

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
