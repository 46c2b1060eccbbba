"""Looks for a real counterexample, at other sizes and values.

Each point gets a breadth-first search of a bounded number of states. If that ends before the depth that the point's
numbers call for, random walks follow. The budgets count work and not time, so the same input gives the same answer.
"""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Final

from model.explore import Exploration, simulate
from model.explore.coverage.endless import shows_a_sign
from model.explore.walks.walks import batch_size
from model.language import Machine, SpecError
from model.parameters.budget import WorkBudget
from model.parameters.cost import SearchCost, cost_to_build
from model.parameters.points import Build, Point, built
from model.parameters.tuples import items_of
from model.results.claimed import SearchElsewhere
from model.results.leading import traced_violations
from model.results.verdict import PropertyVerdict
from model.results.wording import format_values

_STATES_PER_UNIT: Final = 65_000
"""A point with a limit of this many states may cost one unit of `parameters.cost`."""
_POINTS_PER_CALL: Final = 4
"""The budget of a call, in points that use up their own. It delays a proof that succeeds later."""
_MAX_TO_COMPILE: Final = 5.0
_MIN_STATES: Final = 10
"""If the budget allows fewer, the machine is huge for it. Compiling it would show little, and cannot be stopped."""
_MAX_WALKS: Final = 50
_STEPS_PER_UNIT: Final = 10
"""A walk also takes steps that undo its progress, so it needs several for each element or unit of a value."""
_MAX_STEPS: Final = 2_500
"""A longer walk takes too long to shorten."""


@dataclass(frozen=True, slots=True)
class ViolatingSet:
    """``search`` has found the ``violations`` of ``machine``, which is the spec at ``point``."""

    machine: Machine
    point: Point
    search: SearchElsewhere
    violations: tuple[PropertyVerdict, ...]
    fired: frozenset[str] = frozenset()
    """The actions that the search has taken."""
    may_hide_a_deadlock: bool = False
    """Whether there is a sign that steps which go on for ever hide a deadlock. See `Finder` for when it is sought."""

    @property
    def violated(self) -> list[str]:
        """The names of the violated properties."""
        return [violation.name for violation in self.violations]

    @property
    def has_zero(self) -> bool:
        """Whether the search has set a number to 0. Such a gang or node says little about real ones."""
        return any(0 in items_of(value) for value in self.search.parameters.values())


class Finder:
    """Searches the machines of ``build``. ``searches`` says where `search` has, relative to ``given``.

    A proof claims only the properties as the language defines them, so only the draws of a check or a diff set
    ``seeks_hidden_deadlocks``.
    """

    def __init__(
        self,
        build: Build,
        given: Point,
        budget: WorkBudget,
        *,
        takes_walks: bool = True,
        seeks_hidden_deadlocks: bool = False,
    ) -> None:
        self.seeks_hidden_deadlocks: Final = seeks_hidden_deadlocks
        self.searches: Final[list[SearchElsewhere]] = []
        self.build: Final = build
        self.given: Final = given
        self.budget: Final = budget
        self._takes_walks: Final = takes_walks
        self._visited: Final[list[tuple[Point, frozenset[str] | None]]] = []

    def note(self, machine: Machine, point: Point, explored: Exploration) -> ViolatingSet:
        """Take over the prover's own search of ``machine``, which was for all its properties."""
        if explored.verdict.coverage.complete:
            self._visited.append((point, None))
        return self._found(machine, point, explored)

    def search(self, points: Iterable[Point], properties: Collection[str], max_states: int) -> Iterator[ViolatingSet]:
        """Yield violations until all ``properties`` have one, or the budget is spent. That follows from
        ``max_states``, the limit at one point. No point is searched twice for a property."""
        left = set(properties)
        end = self.budget.spent + _POINTS_PER_CALL * max_states / _STATES_PER_UNIT
        if not left:
            return
        for point in points:
            self.budget.deadline.check()
            if any(point == known and (names is None or names >= left) for known, names in self._visited):
                continue
            self._visited.append((point, frozenset(left)))
            machine = built(self.build, point)
            self.budget.spent += cost_to_build(machine) if machine else 0
            earlier = len(self.searches)
            if machine:
                for found in self.visit(machine, point, left, max_states):
                    self.searches[earlier:] = [found.search]  # that of the walks includes the one before it
                    left.difference_update(found.violated)
                    yield found
            if not left or self.budget.spent >= end:
                return

    def visit(self, machine: Machine, point: Point, left: Collection[str], max_states: int) -> Iterator[ViolatingSet]:
        """Yield the result of a breadth-first search for the properties ``left``, and then that of any walks."""
        changes = self.changes(point)
        self.tell(point)
        reduced = machine.without_slips()
        reduced.properties = [claim for claim in machine.properties if claim.name in left or claim.is_generated]
        cost = SearchCost(reduced)
        states = max(1, min(max_states, cost.states_within(max_states / _STATES_PER_UNIT)))
        is_affordable = cost.to_compile <= _MAX_TO_COMPILE and states >= min(max_states, _MIN_STATES)
        explored = self._explore(reduced, states) if is_affordable else None
        if explored is None:
            yield ViolatingSet(machine, point, SearchElsewhere(changes, 0, is_complete=False), ())
            return
        coverage = explored.verdict.coverage
        self.budget.spent += cost.of(coverage.distinct_states, coverage.transitions)
        found = self._found(machine, point, explored)
        yield found

        self.budget.deadline.check()
        if not (self._takes_walks and left) or coverage.complete:
            return
        steps = _STEPS_PER_UNIT * found.search.magnitude
        is_too_shallow = coverage.depth < 2 * found.search.magnitude
        if is_too_shallow and steps <= min(_MAX_STEPS, states):
            # A second batch would not run if the full machine violates another property, so there is only one.
            walks = min(_MAX_WALKS, batch_size(steps), states // steps)
            walked = simulate(reduced, walks=walks, steps=steps, time_limit=self.budget.deadline.left)
            self.budget.spent += cost.of(walks * steps, 0)
            search = replace(found.search, walks=walks, steps=steps)
            yield replace(found, search=search, violations=traced_violations(walked.properties))

    def tell(self, point: Point) -> None:
        """Report that the search has come to ``point``."""
        changes = self.changes(point)
        self.budget.tell(f"looking for a counterexample at {format_values(changes) or 'the given parameters'}")

    def changes(self, point: Point) -> dict[str, int | tuple[int, ...]]:
        """The parameters of ``point`` that differ from the given ones."""
        return {name: value for name, value in point.items() if value != self.given.get(name)}

    def _explore(self, machine: Machine, states: int) -> Exploration | None:
        """None if a state is too large for the explorer."""
        deadline = self.budget.deadline
        try:
            return Exploration(machine, max_states=states, time_limit=deadline.left, stop=deadline.stop)
        except SpecError:
            return None

    def _found(self, machine: Machine, point: Point, explored: Exploration) -> ViolatingSet:
        coverage = explored.verdict.coverage
        search = SearchElsewhere(self.changes(point), coverage.distinct_states, coverage.complete)
        found = ViolatingSet(machine, point, search, traced_violations(explored.verdict.properties), coverage.fired)
        if not (self.seeks_hidden_deadlocks and coverage.complete):
            return found
        return replace(found, may_hide_a_deadlock=shows_a_sign(explored.search, machine, found.violated))
