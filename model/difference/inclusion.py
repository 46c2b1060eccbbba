"""Finds the shortest run of one machine that another cannot follow.

Usually there is a short one, or each state has a partner that can take all its steps. One pass over the states shows
the latter, so the search over pairs is long only if the follower has hidden choices.
"""

from __future__ import annotations

import functools
from dataclasses import dataclass
from typing import Final

import numpy as np

from model.difference.evidence import Inclusion, Parting
from model.difference.observing import Observer
from model.difference.pairs import EMPTY, Follower, Pairs
from model.difference.parting import parting
from model.difference.sides import CheckLimits, Side, chunks, sides_of, step_keys
from model.explore import Exploration
from model.explore.traces.steps import Numbers
from model.results.verdict import Outcome
from model.semantics import State

MAX_PAIRS: Final = 20_000_000
"""The default limit of the search for a run, in pairs of states."""


@dataclass(frozen=True, slots=True)
class UnfollowedRun:
    """The leader's run from ``start`` by ``instances`` to ``end``. The follower gets as far as ``stuck``."""

    start: int
    instances: list[int]
    end: int
    stuck: int | None


class RunComparison:
    """Compares the runs of two complete searches. Its methods raise OutOfBudget.

    Steps match by action, parameters and effect; in a refinement, by effect alone. ``called`` has the words for the
    two specs in a `Parting`.
    """

    def __init__(
        self,
        old: Exploration,
        new: Exploration,
        observed: Observer,
        check: CheckLimits,
        *,
        called: tuple[str, str] = ("old spec", "new spec"),
    ) -> None:
        self._called: Final = dict(zip(("old", "new"), called, strict=True))
        self._explored: Final = old, new
        self._observed: Final = observed
        self._check: Final = check
        self._in_step: Final[set[str]] = set()

    @functools.cached_property
    def sides(self) -> dict[str, Side]:
        """The "old" and the "new" side."""
        return {side.name: side for side in sides_of(*self._explored, self._observed, self._check)}

    def run_of_only(self, leader: str, follower: str) -> Inclusion | None:
        """Return a shortest run of ``leader`` that ``follower`` lacks, if there is one."""
        sides = self.sides[leader], self.sides[follower]
        if follows_in_step(*sides, self._check):
            self._in_step.add(leader)
            return None
        if (found := witness(*sides, self._check)) is None:
            return None
        trace = sides[0].semantics.run(sides[0].raw(found.start), found.instances)
        if self._observed.is_refinement:
            why: Parting | None = Parting(len(trace), self._why_no_refinement(found))
        else:
            why = parting(trace, sides[1].semantics, self._called[follower])
        why = why or Parting(len(trace), f"In the {self._called[follower]}, the last step has another effect")
        return Inclusion(leader, Outcome.VIOLATED, trace, str(why), why)

    def _why_no_refinement(self, found: UnfollowedRun) -> str:
        old, new, observed = self.sides["old"], self.sides["new"], self._observed
        wanted = observed.named(observed.of_new(np.array([new.raw(found.end)], np.int64))[0])

        def differing(state: State) -> list[tuple[str, str, str]]:
            seen = observed.named(observed.of_old(np.array([state], np.int64))[0])
            return [(cell, value, wanted[cell]) for cell, value in seen.items() if value != wanted[cell]]

        if found.stuck is None:
            nearest = min(map(differing, old.semantics.initial_states()[:1000]), key=len)
            return f"The old spec does not start with {', '.join(f'{cell} = {value}' for cell, _, value in nearest)}"
        changes = "; ".join(f"{cell}: {before} -> {after}" for cell, before, after in differing(old.raw(found.stuck)))
        return f"Under the mapping, the last step is {changes}. No action of the old spec does that"

    def have_same_graph(self) -> bool:
        """Return whether both machines have the same states, and the same steps that change a state.

        No property can break then, so HOLDS says nothing of the change.
        """
        old, new = self.sides.values()
        if old.steps.count != new.steps.count or self._hides_a_change(old) or self._hides_a_change(new):
            return False
        if len(self._in_step) == 2:
            return True
        # Each class now has one state.
        partners = old.partners_in(new)
        if partners.min() < 0 or not np.array_equal(np.sort(partners[old.starts]), new.starts):
            return False
        return all(
            np.array_equal(_changing_steps(old, states), _changing_steps(new, partners[states]))
            for states in chunks(old.steps.count, self._check)
        )

    def _hides_a_change(self, side: Side) -> bool:
        """Whether a cell that the other side lacks takes several values."""
        if len(self._observed.cells) == len(side.semantics.cells):
            return False
        observe = self._observed.of_old if side.name == "old" else self._observed.of_new
        first = side.steps.raw(np.array([0]))
        return any(
            np.count_nonzero(raw != first) > np.count_nonzero(observe(raw) != observe(first))
            for raw in map(side.steps.raw, chunks(side.steps.count, self._check))
        )


def _changing_steps(side: Side, states: Numbers) -> Numbers:
    positions, targets, instances = side.leaving(states)
    keys = step_keys(positions, side.labels[instances], side.classes[targets])
    return np.unique(keys[targets != states[positions]])


def follows_in_step(leader: Side, follower: Side, check: CheckLimits) -> bool:
    """Return whether each state of the leader has one partner that can take all its steps."""
    partners = leader.partners_in(follower)
    if partners.min() < 0 or not np.isin(partners[leader.starts], follower.starts).all():
        return False
    for states in chunks(leader.steps.count, check):
        positions, targets, instances = leader.leaving(states)
        wanted = np.sort(step_keys(positions, leader.labels[instances], partners[targets]))
        positions, targets, instances = follower.leaving(partners[states])
        offered = np.sort(step_keys(positions, follower.labels[instances], targets))
        if np.array_equal(wanted, offered):
            continue
        if not np.array_equal(np.append(offered, -1)[np.searchsorted(offered, wanted)], wanted):
            return False
    return True


def witness(leader: Side, side: Side, check: CheckLimits) -> UnfollowedRun | None:
    """Return a shortest run of ``leader`` that ``side`` cannot follow, if there is one."""
    follower, starts = Follower(side), leader.starts
    sets = follower.start(leader.classes[starts])
    if EMPTY in sets:
        start = int(starts[np.argmax(sets == EMPTY)])
        return UnfollowedRun(start, [], start, None)
    pairs = Pairs(leader, follower)
    pairs.add(starts, sets)
    arrivals = [np.zeros((2, len(starts)), np.int64)]  # for each pair, the pair and the instance that first led to it
    for steps in pairs.expanded():
        check(pairs.count)
        leader.budget.part().take(pairs.memory)
        if EMPTY in steps.sets_after:
            refused = int(np.argmax(steps.sets_after == EMPTY))
            position = int(steps.positions[refused])
            parents, instances = np.concatenate(arrivals, axis=1)
            pair, backwards = steps.first + position, [int(steps.instances[refused])]
            while pair >= len(starts):
                backwards.append(int(instances[pair]))
                pair = int(parents[pair])
            _, members = follower.members(steps.sets[position : position + 1])
            return UnfollowedRun(int(starts[pair]), backwards[::-1], int(steps.targets[refused]), int(members[0]))
        known = pairs.count
        numbers = pairs.add(steps.targets, steps.sets_after)
        fresh = np.flatnonzero(numbers >= known)
        fresh = fresh[np.unique(numbers[fresh], return_index=True)[1]]
        arrivals.append(np.stack([steps.first + steps.positions[fresh], steps.instances[fresh]]))
    return None
