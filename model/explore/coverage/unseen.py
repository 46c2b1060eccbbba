"""Computes the coverage report of `model.results.coverage` from the states of a finished search."""

from collections.abc import Callable, Iterator
from typing import Final

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.deadline import OutOfTime
from model.explore.coverage.blocked import Blockers
from model.explore.coverage.idle import IdleSteps
from model.explore.coverage.values import Values
from model.explore.search.budget import Budget
from model.explore.search.search import Search
from model.lowering.grounding import Grounder
from model.results.coverage import BlockedAction, Idle, Stuck, Unseen
from model.semantics import Semantics

_SAMPLE: Final = 4_000
_SAMPLE_STRIDE: Final = 251
_MIN_CASES: Final = 20_000_000
_CASES_PER_STEP: Final = 2  # a case is much cheaper than a step of the search


def unseen(search: Search, find_idle_steps: Callable[[], IdleSteps], budget: Budget) -> Unseen:
    """The coverage report of ``search``. It has only the values if the search is incomplete or time has run out."""
    machine = search.program.machine
    values = Values(machine, search.program.layout)
    shards = range(len(search.shards))

    def collect_values(stride: int) -> None:
        def values_of(shard: int) -> NDArray[np.uint64]:
            seen = values.blank()
            values.look_into(search.shards[shard].states[::stride], seen)
            return seen

        for seen in search.map(values_of, shards):
            values.merge(seen)

    # A sample often shows every value.
    if is_large := search.count > _SAMPLE * _SAMPLE_STRIDE:
        collect_values(_SAMPLE_STRIDE)
    if not is_large or any(each.never for each in values.taken()):
        collect_values(1)
    if not search.complete:
        return Unseen((), values.taken() if search.count else (), (), None, search.budget)
    grounder = Grounder(machine, search.program.graph)
    most_cases = max(_MIN_CASES, _CASES_PER_STEP * search.transitions)
    never_fired = [a for a, fired in zip(machine.actions, search.fired, strict=True) if a.must_fire and not fired]
    blocked: list[BlockedAction] = []
    idle: tuple[Idle, ...] = ()
    stuck: Stuck | None = None

    def timed() -> Iterator[NDArray[np.uint64]]:
        for shard in shards:
            for _, states in search.parts(shard):
                budget.check_time()
                yield states

    try:
        budget.check_time()
        steps = find_idle_steps()
        idle, stuck = steps.actions, steps.stuck
        semantics = Semantics(machine)
        cases_each = most_cases // max(1, len(never_fired))
        blockers = Blockers(semantics, search.native, grounder, search.count, cases_each)
        for action in never_fired:
            blocked.append(blockers.explain(action, timed))
    except OutOfTime as out:
        return Unseen(tuple(blocked), values.taken(), idle, stuck, str(out))
    return Unseen(tuple(blocked), values.taken(), idle, stuck)
