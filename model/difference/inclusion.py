"""Finds the shortest run that one spec allows and another does not, which shows what a change has added or removed.

The spec whose runs are searched is the *leader*. The *follower* tries to take the same steps, to states that look the
same in the variables that both have:

    leader     submit(a)  restart(a)  restart(a)
    follower   submit(a)  restart(a)  -            so only the leader allows this run of 3 steps

There are two methods, and the first is only a shortcut:

1. Usually each state of the leader has one *partner* in the follower that looks the same and can take all its steps.
   One pass over the states shows that, and then there is no such run.
2. Otherwise we search breadth-first over pairs: a state of the leader, and all states that the follower can be in by
   then (`pairs`). A step that leaves the follower without a state ends the run.

A `Side` is the explored graph of one spec. Its steps have *labels*, which are equal for the same call in both specs,
and its states have *classes*, which are equal for states that look the same.
"""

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
"""The default limit of the search for a run, in pairs of states. So many take about a gigabyte."""
_MAX_INITIAL_STATES: Final = 1000
"""The nearest initial state is only sought for a message, and each costs a call of the interpreter."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnfollowedRun:
    """A run of the leader whose last step the follower cannot take."""

    start: int
    instances: list[int]
    """The steps, each as the number of an action with its arguments."""
    end: int
    stuck: int | None
    """A state of the follower before the last step. None if it lacks even the initial state."""


class RunComparison:
    """Compares the runs of two complete searches. Its methods raise OutOfBudget.

    Steps match by action, parameters and effect; in a refinement, by effect alone. Messages use the two names in
    ``called``.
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
        self._explored: Final = old, new
        self._observed: Final = observed
        self._check: Final = check
        self._titles: Final = dict(zip(("old", "new"), called, strict=True))
        self._followed_in_step: Final[set[str]] = set()
        """The leaders for which the first method has succeeded. It saves `have_same_graph` a pass."""

    @functools.cached_property
    def sides(self) -> dict[str, Side]:
        """The "old" and the "new" side."""
        return {side.name: side for side in sides_of(*self._explored, self._observed, self._check)}

    def run_of_only(self, leader_name: str, follower_name: str) -> Inclusion | None:
        """Return a shortest run of the leader that the follower lacks, if there is one."""
        leader = self.sides[leader_name]
        follower = self.sides[follower_name]
        if _follows_in_step(leader, follower, self._check):
            self._followed_in_step.add(leader_name)
            return None
        run = _shortest_unfollowed_run(leader, follower, self._check)
        if run is None:
            return None
        trace = leader.semantics.run(leader.raw(run.start), run.instances)
        if self._observed.is_refinement:
            why = Parting(len(trace), self._why_no_refinement(run))
        else:
            title = self._titles[follower_name]
            other_effect = Parting(len(trace), f"In the {title}, the last step has another effect")
            why = parting(trace, follower.semantics, title) or other_effect
        return Inclusion(leader_name, Outcome.VIOLATED, trace, why=str(why), parting=why)

    def _why_no_refinement(self, run: UnfollowedRun) -> str:
        """Say what the last step of the new spec does, in the variables of the old one."""
        old = self.sides["old"]
        observed = self._observed
        end = np.array([self.sides["new"].raw(run.end)], np.int64)
        wanted = observed.named(observed.of_new(end)[0])

        def differing_cells(state: State) -> dict[str, str]:
            values = observed.named(observed.of_old(np.array([state], np.int64))[0])
            return {cell: value for cell, value in values.items() if value != wanted[cell]}

        if run.stuck is None:
            nearest = min(map(differing_cells, old.semantics.initial_states()[:_MAX_INITIAL_STATES]), key=len)
            return f"The old spec does not start with {', '.join(f'{cell} = {wanted[cell]}' for cell in nearest)}"
        before = differing_cells(old.raw(run.stuck))
        changes = "; ".join(f"{cell}: {value} -> {wanted[cell]}" for cell, value in before.items())
        return f"Under the mapping, the last step is {changes}. No action of the old spec does that"

    def have_same_graph(self) -> bool:
        """Return whether both machines have the same states, and the same steps that change a state.

        No property can break then, so HOLDS says nothing of the change.
        """
        old, new = self.sides.values()
        if old.steps.count != new.steps.count or self._hides_a_change(old) or self._hides_a_change(new):
            return False
        if self._followed_in_step == {"old", "new"}:
            return True
        # Nothing is hidden, so each class has at most one state on each side.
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
        shared_cells_of = self._observed.of_old if side.name == "old" else self._observed.of_new
        first = side.steps.raw(np.array([0]))
        for states in chunks(side.steps.count, self._check):
            values = side.steps.raw(states)
            differences = np.count_nonzero(values != first)
            visible_differences = np.count_nonzero(shared_cells_of(values) != shared_cells_of(first))
            if differences > visible_differences:
                return True
        return False


def _changing_steps(side: Side, states: Numbers) -> Numbers:
    """Return the sorted keys of the steps from ``states`` that change the state."""
    positions, targets, instances = side.leaving(states)
    keys = step_keys(positions, side.labels[instances], side.classes[targets])
    return np.unique(keys[targets != states[positions]])


def _follows_in_step(leader: Side, follower: Side, check: CheckLimits) -> bool:
    """Return whether each state of the leader has one partner that can take all its steps."""
    partners = leader.partners_in(follower)
    if partners.min() < 0 or not np.isin(partners[leader.starts], follower.starts).all():
        return False
    for states in chunks(leader.steps.count, check):
        positions, targets, instances = leader.leaving(states)
        wanted = np.sort(step_keys(positions, leader.labels[instances], partners[targets]))
        positions, targets, instances = follower.leaving(partners[states])
        offered = np.sort(step_keys(positions, follower.labels[instances], targets))
        if not _is_subset(wanted, offered):
            return False
    return True


def _is_subset(wanted: Numbers, offered: Numbers) -> bool:
    """Both are sorted, and have no negative number. That makes this faster than `np.isin`."""
    if np.array_equal(wanted, offered):  # the usual case
        return True
    padded = np.append(offered, -1)  # for a number beyond the last
    return np.array_equal(padded[np.searchsorted(offered, wanted)], wanted)


def _shortest_unfollowed_run(leader: Side, other: Side, check: CheckLimits) -> UnfollowedRun | None:
    """Return a shortest run of ``leader`` that ``other`` cannot follow, if there is one."""
    follower = Follower(other)
    starts = leader.starts
    sets = follower.start(leader.classes[starts])
    if EMPTY in sets:
        start = int(starts[np.argmax(sets == EMPTY)])
        return UnfollowedRun(start=start, instances=[], end=start, stuck=None)

    pairs = Pairs(leader, follower)
    pairs.add(starts, sets)  # these get the first numbers
    # For each pair, in the order of their numbers: the pair and the instance that first led to it.
    parents = [np.zeros(len(starts), np.int64)]
    instances = [np.zeros(len(starts), np.int64)]
    for steps in pairs.expanded():
        check(pairs.count)
        leader.budget.part().take(pairs.memory)  # raises if that much is not left
        if EMPTY in steps.sets_after:
            refused = int(np.argmax(steps.sets_after == EMPTY))
            position = int(steps.positions[refused])
            root, stem = _way_to(
                steps.first + position, np.concatenate(parents), np.concatenate(instances), len(starts)
            )
            _, follower_states = follower.members(steps.sets[position : position + 1])
            return UnfollowedRun(
                start=int(starts[root]),
                instances=[*stem, int(steps.instances[refused])],
                end=int(steps.targets[refused]),
                stuck=int(follower_states[0]),
            )
        count_before = pairs.count
        numbers = pairs.add(steps.targets, steps.sets_after)
        to_new_pairs = np.flatnonzero(numbers >= count_before)
        _, first_for_each_pair = np.unique(numbers[to_new_pairs], return_index=True)
        arriving = to_new_pairs[first_for_each_pair]
        parents.append(steps.first + steps.positions[arriving])
        instances.append(steps.instances[arriving])
    return None


def _way_to(pair: int, parents: Numbers, instances: Numbers, start_count: int) -> tuple[int, list[int]]:
    """Return the initial pair from which the search has reached ``pair``, and the instances on the way."""
    backwards = []
    while pair >= start_count:
        backwards.append(int(instances[pair]))
        pair = int(parents[pair])
    return pair, backwards[::-1]
