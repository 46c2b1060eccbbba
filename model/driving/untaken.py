"""Says why a test never took an action."""

from __future__ import annotations

import enum
from collections.abc import Callable, Collection
from typing import Final

import numpy as np

from model.explore.codegen.native import Native
from model.explore.packing import pack
from model.explore.search.limits import Limits
from model.explore.search.search import Search
from model.language import Machine, SpecError
from model.parameters.smt.solving import Deadline
from model.prove.value_sets import never_enabled

_STATES_PER_INPUT: Final = 50
_MOST_STATES: Final = 2_000_000
_LEAST_STATES: Final = 20_000
"""The search grows with the test, between these two bounds."""
_FREE_ARRANGEMENTS: Final = 36
"""Symmetry compares each state with its rearrangements. Beyond this many, they reduce the number of states."""
_MEMORY: Final = 300 * 2**20
_SAMPLES: Final = 1_000
"""So many states of each shard show most values of each variable."""


class Untaken(enum.StrEnum):
    """NOT_REACHED also stands for an action of which the search could not tell whether it is possible."""

    IMPOSSIBLE = "impossible"
    DECLINED = "declined"
    NOT_REACHED = "not_reached"


def reasons(
    machine: Machine, actions: Collection[str], declined: Collection[object], inputs: int, is_late: Callable[[], bool]
) -> dict[str, Untaken]:
    """Return the reason for each of ``actions``, which a test of ``inputs`` inputs never took."""
    found = {action: Untaken.DECLINED if action in declined else Untaken.NOT_REACHED for action in actions}
    unexplained = [action for action in actions if action not in declined]
    if unexplained and not is_late():
        states = min(max(_STATES_PER_INPUT * inputs, _LEAST_STATES), _MOST_STATES)
        found |= dict.fromkeys(_impossible(machine, unexplained, states, is_late), Untaken.IMPOSSIBLE)
    return found


def _impossible(machine: Machine, actions: list[str], states: int, is_late: Callable[[], bool]) -> list[str]:
    """Return those of ``actions`` that a complete search never finds enabled, or else that a proof rules out."""
    try:
        program = pack(machine, symmetry=True)
    except SpecError:
        program = pack(machine)
    arrangements = 1 + len(program.canonical.moves) if program.canonical else 1
    states = states * _FREE_ARRANGEMENTS // max(arrangements, _FREE_ARRANGEMENTS)
    search = Search(program, Native(program), Limits(memory=_MEMORY, states=states), stop=is_late)
    search.run()
    fired = {action.name for action, count in zip(machine.actions, search.fired, strict=True) if count}
    actions = [action for action in actions if action not in fired]
    if search.complete or not actions:
        return actions
    if is_late():
        return []
    some = np.concatenate([shard.states[:: 1 + len(shard.states) // _SAMPLES] for shard in search.shards])
    return never_enabled(program, actions, program.layout.unpack_all(some).tolist(), Deadline(None, is_late))
