"""The prover's default limits. They are kept apart from it, so that the command line shows them without a solver."""

from typing import Final

MAX_ATOMS: Final[int | None] = None
"""Comparisons in an invariant. By default there is no limit: each answer states the size of its invariant."""
MAX_K: Final = 5
"""Depth of an induction. A much deeper one amounts to a bounded search, and explains nothing."""
LONGEST_K: Final = 50
"""The greatest depth that can be requested, or stated in a certificate."""
LENGTH: Final = 12
"""Steps of the runs that are searched for counterexamples to unproved properties."""
SAMPLES: Final = 500_000
"""States that are explored for lemmas."""
