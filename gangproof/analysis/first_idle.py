"""What the scheduler and the controllers can do before any work ends."""

from collections.abc import Collection
from typing import Final

from gangproof.analysis.facts import Facts
from gangproof.analysis.reductions import Immediate, is_small
from gangproof.analysis.regions import Region
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.parts import Part
from reference.dynamics import Model, State, Transitions

_MIN_STEPS: Final = 12


class FirstIdleStates:
    """The states in which the scheduler can first become idle. There is one, unless the snapshot leaves a race open.

    With ``has_sequel``, ``ends`` has every state in which work can first end. Otherwise states count once if they
    would differ only after that.
    """

    def __init__(self, facts: Facts, *, has_sequel: bool = False) -> None:
        model, self._facts, self._has_sequel = facts.model, facts, has_sequel
        self._view = Immediate(Transitions(model, staying=() if has_sequel else model.workloads.keys()))
        part = Part(set(model.initial.gangs), set(model.initial.members))
        self._region = Region(self._view, part, is_small=is_small(model, model.initial, part.workloads))
        self.ends: list[State] = []
        self._paused: list[State] = []
        """The states in which evictions are due, but come only after a delay."""
        self._is_complete: bool | None = None

    def is_complete(self, budget: Budget) -> bool:
        """Search as far as the size allows, and return whether ``ends`` has all. Raises Exhausted."""
        if self._is_complete is None and self._facts.present().is_idle:
            share = budget.share(max(2 * self._region.effort, _MIN_STEPS))
            try:
                for found in self._region.explore(self, lambda state, action: True, share):
                    if not (found.state.is_idle or found.state.is_settling):
                        (self.ends if self._has_sequel else self._paused).append(found.state)
                    elif found.state.is_idle and not self._view.actions(found.state):
                        self.ends.append(found.state)
                self._is_complete = True
            except Exhausted:
                if not share.is_share_spent:
                    raise
                self._is_complete = False
        return bool(self._is_complete)

    def overtaken(self, names: Collection[str]) -> dict[str, State]:
        """Return those of the gangs that have not started in one of ``ends``, each with that state."""
        return {n: state for state in reversed(self.ends) for n in names if not starts_in(self._facts.model, state, n)}

    def delayed(self, names: Collection[str]) -> set[str]:
        """Return those of the gangs that wait for a delayed eviction. Work can end first, and free room for others."""
        return {n for state in self._paused for n in names if not starts_in(self._facts.model, state, n)}


def starts_in(model: Model, state: State, name: str) -> bool:
    """Return whether a gang of the snapshot has got the pods that it needs for now, and kept them."""
    gang = state.gangs.get(name)
    if gang is None:  # it has failed, perhaps only after its start
        return state.has_started(name) and not model.snapshot.gangs[name].has_started
    workload = model.workloads[gang.workload]
    has_kept = gang.has_started and (not gang.losses or gang.workload in state.running)
    is_running = has_kept or gang.awaits_stage or model.controllers.progress.has(state, workload, workload.needs)
    return is_running and name not in state.looping
