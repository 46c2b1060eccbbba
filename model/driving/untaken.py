"""Says why a test of a scheduler's code never took an action of the spec, so that the user knows what to do about it.

    reason        for example                                     what helps
    DECLINED      the user's driver refused every `fault`         a driver that can apply it
    IMPOSSIBLE    `retire` needs a switch that is off             other parameters of the spec
    NOT_REACHED   `timeout` needs a state that no run reached     a longer test

To tell the last two apart, we explore the spec. If it has too many states, we try to prove that the action is never
enabled. IMPOSSIBLE needs a complete search or such a proof, so a limit can only turn it into NOT_REACHED.
"""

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
"""The search grows with the test, so that it adds only a small share to the time."""
_MOST_STATES: Final = 2_000_000
"""Beyond this, a proof is the better use of the time."""
_LEAST_STATES: Final = 20_000
"""So many states take hardly longer than compiling the spec does."""
_FREE_ARRANGEMENTS: Final = 36
"""Symmetry compares each state with its rearrangements. Beyond this many, that is so slow that we take fewer states."""
_MEMORY: Final = 300 * 2**20
"""In bytes. The reasons are only a remark in the answer, and must not exhaust a small machine."""
_SAMPLES: Final = 1_000
"""The proof is faster if it begins with values that the search has seen. So many states of a shard show most."""


class Untaken(enum.StrEnum):
    """NOT_REACHED also stands for an action of which the search could not tell whether it is possible."""

    IMPOSSIBLE = "impossible"
    DECLINED = "declined"
    NOT_REACHED = "not_reached"


def reasons(
    machine: Machine, actions: Collection[str], declined: Collection[object], inputs: int, is_late: Callable[[], bool]
) -> dict[str, Untaken]:
    """Return the reason for each of ``actions``, which a test of ``inputs`` inputs never took.

    ``declined`` are the actions that the driver has refused. The search ends when ``is_late`` returns true.
    """
    reason_of = {action: Untaken.DECLINED if action in declined else Untaken.NOT_REACHED for action in actions}
    unexplained = [action for action in actions if action not in declined]
    if unexplained and not is_late():
        max_states = min(max(_STATES_PER_INPUT * inputs, _LEAST_STATES), _MOST_STATES)
        for action in _impossible(machine, unexplained, max_states, is_late):
            reason_of[action] = Untaken.IMPOSSIBLE
    return reason_of


def _impossible(machine: Machine, actions: list[str], states: int, is_late: Callable[[], bool]) -> list[str]:
    """Return those of ``actions`` that a complete search never finds enabled, or else that a proof rules out."""
    try:
        program = pack(machine, symmetry=True)
    except SpecError:  # the spec is not symmetric
        program = pack(machine)
    arrangements = 1 + len(program.canonical.moves) if program.canonical else 1
    states = states * _FREE_ARRANGEMENTS // max(arrangements, _FREE_ARRANGEMENTS)
    search = Search(program, Native(program), Limits(memory=_MEMORY, states=states), stop=is_late)
    search.run()
    fired = {action.name for action, count in zip(machine.actions, search.fired, strict=True) if count}
    unfired = [action for action in actions if action not in fired]
    if search.complete or not unfired:
        return unfired
    if is_late():
        return []
    samples = []
    for shard in search.shards:  # the search keeps its states in several tables
        stride = 1 + len(shard.states) // _SAMPLES
        samples.append(shard.states[::stride])
    seen_states = program.layout.unpack_all(np.concatenate(samples)).tolist()
    return never_enabled(program, unfired, seen_states, Deadline(None, is_late))
