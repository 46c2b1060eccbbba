"""The remedies that remain to be tried for one problem, least risky first."""

import heapq
import itertools
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from gangproof.analysis.editing.edits import END, address
from gangproof.review.fixes.forecast import Prospect
from gangproof.review.fixes.goals import Goal
from gangproof.review.fixes.obstacles import Obstacle
from gangproof.review.fixes.ranking import blocks_other_gangs, is_harmless
from gangproof.review.fixes.results import Fix
from gangproof.review.fixes.trials import Trials
from gangproof.systems.remedies.node_pools import only_waits_for_nodes
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Remedy, Risk, Setting, SettingChange

MAX_CAUSES: Final = 5
"""How many causes in a row one fix may remove."""
_MAX_OBSTACLES: Final = 12
"""How many different obstacles get remedies of their own."""
_MAX_EXTRA_COMBINATIONS: Final = 6
"""How many more combinations of remedies are tried once a harmless fix is known. No costly combination is."""

Values = tuple[tuple[Setting, int], ...]
"""Settings with their steps. Step 0 leaves a setting as it is."""


def changes_of(values: Values) -> list[SettingChange]:
    """Return the different changes that the settings make at their steps."""
    return list({change.text: change for change in (each.at(step) for each, step in values if step)}.values())


class Candidate(NamedTuple):
    """A remedy for the obstacle that remains after ``base``. It removes cause number ``depth``."""

    risk: int
    depth: int
    number: int
    goal: Goal
    base: Values
    remedy: Remedy


class Candidates:
    """A priority queue that may grow while it is iterated. It starts with the remedies of the ``first`` obstacle."""

    def __init__(self, trials: Trials, goal: Goal, first: Obstacle) -> None:
        assert first.scope is not None
        self._trials, self._numbers = trials, itertools.count()
        self._heap: list[Candidate] = []
        self._gangs = first.scope.causes.keys()
        self._seen = {first.signature}
        self._combinations_left: int | None = None
        self._max_risk = Risk.NODES.level
        self.gave_up = False
        """Whether a limit has left the remedies of some obstacle untried."""
        self._add(goal, (), 1, first.scope)

    def __iter__(self) -> Iterator[Candidate]:
        while self._heap:
            candidate = heapq.heappop(self._heap)
            if self._combinations_left is not None and candidate.depth > 1:
                if not self._combinations_left or candidate.risk > self._max_risk:
                    continue
                self._combinations_left -= 1
            yield candidate

    def add_for(self, obstacle: Obstacle, goal: Goal, base: Values, depth: int) -> None:
        """Add the remedies of a new obstacle, which appears once ``base`` has removed ``depth`` causes."""
        if not obstacle.scope or obstacle.signature in self._seen:
            return
        is_small = self._trials.is_small
        may_continue = depth < MAX_CAUSES and len(self._seen) <= (_MAX_OBSTACLES if is_small else 1)
        if may_continue and (obstacle.scope.is_present or is_small):
            self._seen.add(obstacle.signature)
            self._add(goal, base, depth + 1, obstacle.scope)
        else:
            self.gave_up = True

    def limit_after(self, fix: Fix, *, is_proved: bool) -> None:
        """Try only a few more combinations of remedies once there is a good fix."""
        if self._combinations_left is not None:
            return
        if is_proved and is_harmless(fix):
            self._combinations_left, self._max_risk = _MAX_EXTRA_COMBINATIONS, Risk.EVICTION.level - 1
        elif fix.risk is Risk.NODES and not blocks_other_gangs(fix):
            self._combinations_left = _MAX_EXTRA_COMBINATIONS // 2  # another change may save some of the nodes

    def _is_blocked(self) -> bool:
        return any(self._trials.before.prospect(name) is Prospect.BLOCKED for name in self._gangs)

    def _add(self, goal: Goal, base: Values, depth: int, scope: Scope) -> None:
        least = max((each.risk.level for each in changes_of(base)), default=0)
        taken = edited_places(changes_of(base))
        for whole in self._trials.remedies(scope).all():
            # A second change of one value would include the first, or undo it, without saying so.
            remedy = [each for each in whole if not taken or taken.isdisjoint(edited_places([each.at(1)]))]
            if goal.only_waits:  # no reason to end anyone's work
                remedy = [each for each in remedy if not (each.at(1).deletes or each.at(1).evicts)]
            # To wait for nodes completes a change that unblocks a gang. It is no fix on its own.
            if remedy and (not only_waits_for_nodes(remedy) or (base and self._is_blocked())):
                risk = max(least, remedy[0].at(max(remedy[0].guess, 1)).risk.level)
                heapq.heappush(self._heap, Candidate(risk, depth, next(self._numbers), goal, base, remedy))


def edited_places(changes: Iterable[SettingChange]) -> set[object]:
    """Return the values that changes replace."""
    edits = (edit for each in changes for edit in each.edits if END not in edit.keys)
    return {(address(each), each.path) for each in edits}
