"""Enumerate minimal blocking sets and minimal corrections with a monotone oracle.

Corrections are the minimal hitting sets of the blocking sets (Reiter 1987; Liffiton and Sakallah 2008). The search
takes a smallest set that hits all known blocking sets. Either it is a correction, or its complement contains a new
blocking set. Corrections therefore come smallest first.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from solver_placement.explain.fit import Fit

Numbers = frozenset[int]
Oracle = Callable[[Numbers], Fit]
"""Whether the gang fits with these constraints lifted."""


class Memory:
    """A caching oracle that uses monotonicity: lifting more constraints never makes the gang fit less."""

    def __init__(self, oracle: Oracle) -> None:
        self._oracle = oracle
        self._yes: list[Numbers] = []
        self._no: list[Numbers] = []
        self.asked = 0

    def __call__(self, lifted: Numbers) -> Fit:
        if any(known <= lifted for known in self._yes):
            return Fit.YES
        if any(lifted <= known for known in self._no):
            return Fit.NO
        self.asked += 1
        fit = self._oracle(lifted)
        if fit is not Fit.UNKNOWN:
            (self._yes if fit is Fit.YES else self._no).append(lifted)
        return fit


def minimal_subset[Item: (int, str)](
    items: frozenset[Item], suffices: Callable[[frozenset[Item]], bool]
) -> frozenset[Item]:
    """Shrink ``items``, which suffice, until none can be dropped. Later items are dropped first, in halves."""
    kept = items

    def drop(candidates: list[Item]) -> None:
        nonlocal kept
        if suffices(kept - set(candidates)):
            kept -= set(candidates)
        elif len(candidates) > 1:
            half = len(candidates) // 2
            drop(candidates[:half])
            drop(candidates[half:])

    drop(sorted(items, reverse=True))
    return kept


def blocking_set(everything: Numbers, lifted: Numbers, oracle: Oracle) -> tuple[Numbers, bool]:
    """Return a blocking set outside ``lifted``, and whether it is proved minimal. Undecided constraints are kept."""
    undecided: list[Numbers] = []

    def blocks(kept: Numbers) -> bool:
        if (fit := oracle(everything - kept)) is Fit.UNKNOWN:
            undecided.append(kept)
        return fit is Fit.NO

    core = minimal_subset(everything - lifted, blocks)
    return core, not any(len(core - each) == 1 for each in undecided)


@dataclass
class Found:
    """Blocking sets in the order found, and corrections smallest first. ``Explanation`` describes the flags."""

    blocking: list[Numbers] = field(default_factory=list)
    corrections: list[Numbers] = field(default_factory=list)
    complete: bool = False
    minimal: bool = True
    in_time: bool = True


def explore(everything: Numbers, oracle: Oracle, most: int, in_time: Callable[[], bool]) -> Found:
    """Find up to ``most`` blocking sets and corrections while ``in_time()`` holds, and at least one blocking set.

    ``oracle`` must return YES with everything lifted, and NO with nothing lifted.
    """
    found = Found()
    hitting: set[Numbers] = {frozenset()}
    undecided: set[Numbers] = set()
    while waiting := hitting - set(found.corrections) - undecided:
        if max(len(found.corrections), len(found.blocking)) >= most:
            break
        if found.blocking and not in_time():
            found.in_time = False
            break
        candidate = min(waiting, key=lambda s: (len(s), sorted(s)))
        fit = oracle(candidate)
        if fit is Fit.YES:
            found.corrections.append(candidate)
        elif fit is Fit.UNKNOWN:
            undecided.add(candidate)
        else:
            core, minimal = blocking_set(everything, candidate, oracle)
            found.minimal = found.minimal and minimal
            found.blocking.append(core)
            hitting = _hit(hitting, core)
    found.in_time = found.in_time and found.minimal and not undecided
    found.complete = found.in_time and not waiting
    return found


def _hit(hitting: Iterable[Numbers], core: Numbers) -> set[Numbers]:
    """Extend the minimal hitting sets to hit ``core`` too (Berge's algorithm)."""
    candidates = {each if each & core else each | {c} for each in hitting for c in core}
    return {each for each in candidates if not any(other < each for other in candidates)}
