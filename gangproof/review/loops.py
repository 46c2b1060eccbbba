"""Eviction loops in words, for every command about a cluster."""

from collections.abc import Sequence
from typing import Final

from gangproof.analysis.eviction_loops import EvictionLoop
from gangproof.output.document import Lines
from gangproof.runtime.english import counted
from reference.errors import series

_NAMED_LOOPS: Final = 3
"""How many loops a first line names. The text below it has all."""


def loops_clause(loops: Sequence[EvictionLoop]) -> str:
    """Count and name them, as in ``1 eviction loop: a, b and c``."""
    possible = sum(not each.is_present for each in loops)
    count = counted(len(loops), "possible eviction loop" if possible == len(loops) else "eviction loop")
    if 0 < possible < len(loops):
        count += f", {possible} of them only possible"
    names = [series(each.gangs) for each in loops[:_NAMED_LOOPS]]
    return f"{count}: {'; '.join(names)}{'; ...' if loops[_NAMED_LOOPS:] else ''}"


def loop_title(loop: EvictionLoop) -> str:
    """Say who is in the loop, and when."""
    names, is_one = series(loop.gangs), not loop.gangs[1:]
    if loop.is_present:
        return f"{names} {'is' if is_one else 'are'} in an eviction loop"
    when = f"if {loop.condition}" if loop.condition else "in some orders of events"
    return f"{names} can get into an eviction loop {when}"


def loop_ending(loop: EvictionLoop) -> str:
    """Name the change that ends the loop, or say why none is named."""
    if loop.gave_up:
        return "The search for a change that ends the loop gave up at its limit, so one may exist."
    if not loop.ends_with:
        return "No change that ends the loop was found."
    return f"To {'end' if loop.is_present else 'avoid'} the loop, {loop.ends_with}."


def loop_paragraphs(loops: Sequence[EvictionLoop]) -> Lines:
    """Return a paragraph for each loop."""
    return Lines([f"{loop_title(loop)}. {loop_ending(loop)}" for loop in loops])
