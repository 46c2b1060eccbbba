"""Visits every reachable state of a machine, and finds shortest counterexamples. Start at `explorer`.

A *machine* is a spec as data: variables, the actions that change them, and properties. A *cell* is one variable at one
index, such as ``held[job1]``, and a state gives a value to each cell.

A spec may have a hundred million states, which is too many for Python objects. So a state is packed into a few 64-bit
words, and compiled code does the search. ``explore(machine)`` takes these steps, and returns a `Verdict`:

1. `packing` gives each cell its bits: two jobs with ``held`` in ``range(3)`` take four.
2. `codegen` compiles the actions and properties to a bytecode of our own.
3. `search` runs that breadth-first, with the native loops of `kernels`. `symmetry` can merge states that differ only in
   the names of elements, such as which job is job1.
4. In the `graph` of all states, `liveness` looks for loops that miss a goal for ever, and `possible` for states from
   which a goal cannot be reached.
5. `traces` recovers a run to each violation, and `coverage` finds what never happens.

For example, ``explore(gang())["deadlock_free"].outcome`` is the answer for one property, and ``.trace`` its
counterexample, if any. For a machine that is too large for all this, `walks` takes random runs instead.

States are compared in full, without fingerprints, so none is mistaken for another. Predecessors are not stored. The
search only notes which batch of states it was expanding when it found a state, and `traces` expands that batch again
to find a predecessor. The run is then replayed in the reference interpreter, `model.semantics`.
"""

from gangproof.runtime.deadline import INTERRUPTED
from model.explore.explorer import Exploration, explore
from model.explore.search.checkpoint.file_format import CheckpointError
from model.explore.search.limits import Progress
from model.explore.search.saving import Saving
from model.explore.search.spill import SpillError
from model.explore.walks.simulate import simulate

__all__ = ["INTERRUPTED", "CheckpointError", "Exploration", "Progress", "Saving", "SpillError", "explore", "simulate"]
