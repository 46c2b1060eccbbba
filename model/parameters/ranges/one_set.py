"""Builds and searches one set of a `Question`, as the plain command does."""

from collections.abc import Callable
from dataclasses import dataclass

from gangproof.runtime.deadline import OutOfRoom, as_stop
from gangproof.runtime.errors import UsageError
from model.explore.search.initial import NoInitialState
from model.language import Machine
from model.parameters.budget import WorkBudget
from model.parameters.building import BuildFailure, machine_at
from model.parameters.cost import SearchCost
from model.parameters.points import Build, Point
from model.parameters.rejections import original_error
from model.results.verdict import Verdict
from model.results.wording import format_values


@dataclass(frozen=True, slots=True)
class Rejection:
    """The spec has no machine at ``point``, or one without an initial state."""

    point: Point
    error: Exception

    def __str__(self) -> str:
        reason = str(original_error(self.error)) or str(self.error)  # an `assert` may have only its line
        return f"{format_values(self.point)}: {reason}"


@dataclass
class PlainCosts:
    """The mean ``work`` for one set, and the most steps that one has had."""

    work: float = 0.0
    most_steps: int = 0
    sets: int = 0

    def add(self, work: float, steps: int) -> None:
        """Count one more set."""
        self.sets += 1
        self.work += (work - self.work) / self.sets
        self.most_steps = max(self.most_steps, steps)


def build_set(build: Build, given: Point, point: Point, budget: WorkBudget) -> Machine | Rejection:
    """Raises UsageError if the spec fails at ``point`` in another way than by rejecting it."""
    machine = machine_at(build, {**given, **point}, budget)
    if not isinstance(machine, BuildFailure):
        return machine
    if machine.is_crash or machine.is_refusal:
        raise UsageError(f"with {format_values(point)}: {machine.error}")
    return Rejection(point, machine.error)


def search_set[T](search: Callable[[], T], point: Point) -> T | Rejection:
    """Return the result of ``search``, unless a machine has no initial state."""
    try:
        return search()
    except NoInitialState as error:
        return Rejection(point, error)


def charge(machine: Machine, verdict: Verdict, budget: WorkBudget) -> None:
    """Count the work of the search that gave ``verdict``."""
    budget.spent += SearchCost(machine).of(verdict.coverage.distinct_states, verdict.coverage.transitions)


def require_complete(verdict: Verdict) -> None:
    """Raise OutOfRoom if a limit has ended the search, or if the spec is out of date."""
    if verdict.what_to_run or not verdict.coverage.complete:
        raise OutOfRoom(verdict.coverage.budget or as_stop(verdict.what_to_run))
