"""The eviction loops that the runs of a cluster have met, each with a change that ends it.

A loop need not violate a check. If it ends when other work does, every gang starts some day. But until then its gangs
get nothing done, so every command names it.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from gangproof.analysis.facts import Facts
from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster import Settings
from reference.dynamics import Action, Event, Model, State
from reference.dynamics.loops import Loop
from reference.dynamics.other_outcomes import other_cycles
from reference.errors import series
from reference.framework.choices import TooManyOutcomes

_SECONDS: Final = 5
"""The limit of the trials of all changes together."""
_CYCLES_PER_TRIAL: Final = 200
_MIN_UNDECIDED: Final = 3
_EFFORT_PER_UNDECIDED: Final = 10
"""Where one change leaves too many races to follow, so do most. A larger cluster, with less effort, gives up sooner.

These two allow about as many undecided trials as ``_SECONDS`` would, if each used all its cycles.
"""
_MAX_WITHDRAWN: Final = 3
"""How many gangs of a loop are tried as the one to suspend."""


@dataclass(frozen=True, slots=True)
class EvictionLoop:
    """Gangs that evict each other again and again, at least until other work ends.

    is_present means that the likeliest run enters it now. condition is the order of victims that it takes, if any.
    ends_with is a change after which the model no longer enters it, or empty if none was found.
    gave_up means that none was found because a limit left some change untried or undecided.
    """

    gangs: tuple[str, ...]
    is_present: bool
    condition: str
    ends_with: str
    gave_up: bool


def eviction_loops(facts: Facts, *, with_endings: bool = True) -> tuple[EvictionLoop, ...]:
    """Return the loops of the runs so far, the present ones first. Those that share a gang count as one.

    Without ``with_endings``, no change that ends a loop is looked for.
    """
    looping, found = facts.present().looping, list[EvictionLoop]()
    _ = facts.loop_doubts  # that plays one more run, in which the model may meet a loop
    if not facts.model.loops:
        return ()

    def is_present(loop: Loop) -> bool:
        return not loop.condition and looping.issuperset(loop.gangs)

    met = dict(_in_separate_parts(facts))
    endings = _Endings(facts)
    for loop in sorted(met, key=lambda each: (not is_present(each), bool(each.condition), each.gangs)):
        if all(set(loop.gangs).isdisjoint(each.gangs) for each in found):
            ending = endings.first(loop, met[loop]) if with_endings else _Ending()
            found.append(EvictionLoop(loop.gangs, is_present(loop), loop.condition, ending.change, ending.gave_up))
    return tuple(found)


def _in_separate_parts(facts: Facts) -> Iterator[tuple[Loop, State]]:
    """A run names all its looping gangs at once, although they may share no node and no quota."""
    model = facts.model
    workloads = {name: gang.workload for name, gang in model.snapshot.gangs.items()}
    parts = facts.parts(model.initial)
    for loop, state in list(model.loops.items()):
        split = [tuple(name for name in loop.gangs if workloads.get(name) in part.workloads) for part in parts]
        if sum(map(len, split)) == len(loop.gangs):
            yield from ((replace(loop, gangs=gangs), state) for gangs in split if gangs)
        else:
            yield loop, state


class _Ending(NamedTuple):
    change: str = ""
    gave_up: bool = False


class _Endings:
    """Tries changes that may end the loops of one cluster. All loops share the limits."""

    def __init__(self, facts: Facts) -> None:
        self._facts = facts
        self._budget = Budget(_SECONDS, _CYCLES_PER_TRIAL)
        self._undecided_left = max(facts.effort // _EFFORT_PER_UNDECIDED, _MIN_UNDECIDED)
        """How many more trials may end without an answer, before the rest are left out."""

    def first(self, loop: Loop, state: State) -> _Ending:
        """Return a change after which ``state`` does not lead to the loop, if a trial shows one."""
        gave_up = sum(name in state.gangs for name in loop.gangs) > _MAX_WITHDRAWN
        for text, settings, changed in self._changes(loop, state):
            avoids = self._avoids(loop, settings, changed)
            if avoids:
                return _Ending(change=text)
            if avoids is None:
                gave_up = True
        return _Ending(gave_up=gave_up)

    def _changes(self, loop: Loop, state: State) -> Iterator[tuple[str, Settings, State]]:
        """Yield each change in words, with the settings and the state after it. Settings come before a gang less."""
        cluster = self._facts.cluster
        for text, change in self._facts.profile.loop_changes(cluster, loop.gangs):
            changed = replace(state, base=replace(state.base, settings=change(state.base.settings)))
            yield text, change(cluster.settings), changed
        gangs = [state.gangs[name] for name in loop.gangs if name in state.gangs]
        gangs.sort(key=lambda gang: gang.definition.priority)
        for gang in gangs[:_MAX_WITHDRAWN]:
            names = series(member.name for member in state.members[gang.workload][0])
            yield f"suspend or delete {names}", cluster.settings, state.without_workloads([gang.workload])

    def _avoids(self, loop: Loop, settings: Settings, state: State) -> bool | None:
        """Return whether no gang of the loop is in one after the next cycles, whichever way their races go.

        None means that a limit was reached first.
        """
        if not self._undecided_left:
            return None
        scheduler = self._facts.model.scheduler
        new_scheduler = type(scheduler)(scheduler.policy, scheduler.options)
        model = Model(replace(self._facts.cluster, settings=settings), new_scheduler)
        start = state.changed()
        try:
            with self._budget.share(_CYCLES_PER_TRIAL).charged():
                # Each outcome takes at least one cycle, so with more of them the budget is sure to run out.
                outcomes = list(other_cycles(model, start, pods_end=False, limit=_CYCLES_PER_TRIAL))
                for first in (start, *outcomes):
                    model.next_state(first, Action(Event.CYCLE))
                    if any(set(loop.gangs).intersection(found.gangs) for found in model.loops):
                        return False
        except Exhausted, TooManyOutcomes:
            self._undecided_left -= 1
            return None
        return True
