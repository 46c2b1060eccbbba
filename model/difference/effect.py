"""Notices a change that leaves the state graph as it was. No property can break then, so HOLDS says nothing of it."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import numpy as np

from model.difference.inclusion import CHUNK, Side, step_keys
from model.explore.traces.steps import Numbers


def have_same_graph(old: Side, new: Side, check: Callable[[int], None]) -> bool:
    """Compare the states and the steps of two complete searches, apart from steps that change nothing.

    ``check`` gets the number of states that are done, and may raise.
    """
    if old.steps.count != new.steps.count:
        return False
    old_starts, new_starts = (np.sort(side.classes(side.steps.at_depth(0))) for side in (old, new))
    if not np.array_equal(old_starts, new_starts):
        return False
    if _hides_a_change(old, check) or _hides_a_change(new, check):
        return False
    # Each class now has one state, so sorting by class pairs the states of the two sides.
    states = np.arange(old.steps.count)
    old_states, new_states = np.argsort(old.classes(states)), np.argsort(new.classes(states))
    return np.array_equal(old.classes(old_states), new.classes(new_states)) and all(
        np.array_equal(_changing_steps(old, old_states[chunk]), _changing_steps(new, new_states[chunk]))
        for chunk in _chunks(old, check)
    )


def _chunks(side: Side, check: Callable[[int], None]) -> Iterator[Numbers]:
    for first in range(0, side.steps.count, CHUNK):
        check(first)
        yield np.arange(first, min(first + CHUNK, side.steps.count))


def _hides_a_change(side: Side, check: Callable[[int], None]) -> bool:
    """Whether a cell that the other side lacks takes several values."""
    first = side.steps.raw(np.array([0]))
    for chunk in _chunks(side, check):
        states = side.steps.raw(chunk)
        if np.count_nonzero(states != first) > np.count_nonzero(side.observe(states) != side.observe(first)):
            return True
    return False


def _changing_steps(side: Side, states: Numbers) -> Numbers:
    positions, targets, instances = side.leaving(states)
    keys = step_keys(positions, side.labels[instances], side.classes(targets))
    return np.unique(keys[targets != states[positions]])
