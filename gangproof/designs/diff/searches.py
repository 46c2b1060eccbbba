"""The four ways in which `diff` covers the values of the parameters, behind one interface, as `check` does."""

import abc
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

from gangproof.designs.diff.repeating import diff_command
from gangproof.designs.diff.sides import Side, declared_scopes, machines_by_scope, machines_of, require_functions
from gangproof.designs.selection import restricted_difference
from gangproof.designs.specs import Condition
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.errors import UsageError
from gangproof.runtime.parallel import limited_to
from model.difference import Change, Difference, PropertyChange, difference
from model.difference.comparing import is_size, why_to_end
from model.difference.observing import RefinementMapping
from model.difference.result import BrokenScope
from model.difference.scopes import difference_in_scopes, uncompared
from model.difference.tally import summary_of
from model.explore import Progress
from model.language import Machine
from model.language.terms.components import DEFAULT_SCOPE, Scope
from model.parameters.budget import WorkBudget
from model.results.drawn import Draws
from model.results.verdict import Outcome
from specs._support.assuming import assuming, is_excluded, nearest_included

_MAX_STATES_IN_A_SUSPECT: Final = 2_000_000
"""Nobody has asked for such a scope, so it must take seconds. With more states, the answer is UNKNOWN."""
_MAX_WORK_TO_COMPILE: Final = 30.0
"""The same for its size, in the units of `SearchCost`. Compiling cannot be interrupted."""


@dataclass(frozen=True, kw_only=True)
class DiffOptions:
    """The options of `diff`, with the meanings that they have there. ``names`` is ``only``."""

    names: Sequence[str]
    mapping: RefinementMapping | None
    assume: Condition | None
    max_states: int | None
    max_memory: int | None
    time_limit: float | None
    progress: Callable[[Progress], None] | None
    tell: Callable[[str], None]
    """Receives the progress of a search over many sets."""
    stop: Callable[[], bool] | None

    @property
    def limits(self) -> dict[str, Any]:
        """The keywords for a comparison."""
        return {
            "max_states": self.max_states,
            "max_memory": self.max_memory,
            "time_limit": self.time_limit,
            "progress": self.progress,
            "stop": self.stop,
        }

    def selected(self, found: Difference) -> Difference:
        """Leave out the properties that do not count."""
        if not self.names:
            return found
        found = restricted_difference(found, self.names)
        left_out = {change.name for change in found.left_out}
        return replace(found, counts=None if found.counts is None else found.counts.without(left_out))


class DiffSearch(abc.ABC):
    """A way to cover values."""

    def __init__(self, sides: list[Side], options: DiffOptions) -> None:
        self._sides = sides
        self._options = options
        self.machines = machines_of(sides)
        """The old and the new machine that the answer is about."""
        self.other_machines: Sequence[Machine] = ()
        """Those of further sets, which may have further properties."""

    @abc.abstractmethod
    def run(self) -> Difference:
        """Return one difference for all the sets that this search covers."""

    def _budget(self) -> WorkBudget:
        options = self._options
        deadline = Deadline(options.time_limit, options.stop)
        return WorkBudget(deadline, options.tell, max_memory=options.max_memory, max_states=options.max_states)

    def _compare(self, old: Machine, new: Machine, budget: WorkBudget) -> Difference:
        """The plain diff of all properties."""
        return difference(
            old,
            new,
            max_states=budget.max_states,
            max_memory=budget.max_memory,
            time_limit=budget.deadline.seconds,
            time_spent=budget.deadline.spent,
            progress=self._options.progress,
            stop=budget.deadline.stop,
        )


def diff_search_for(
    sides: list[Side], options: DiffOptions, *, scopes: bool, draws: int | None, given: Collection[str]
) -> DiffSearch:
    """Choose the search. ``given`` names the parameters that the user has set for both specs."""
    others = {"`refines` or `mapping`": options.mapping is not None, "`draws`": draws, "`scopes`": scopes}
    conflict = next((name for name, is_given in others.items() if is_given), None)
    if any(side.ranges for side in sides):
        if conflict:
            raise UsageError(f"a range cannot be combined with {conflict}")
        return _Ranges(sides, options)
    if draws:
        if options.mapping is not None:
            raise UsageError(f"`draws` cannot be combined with {conflict}")
        return _Draws(sides, options, draws, needs_scopes=scopes)
    if options.assume is not None:
        raise UsageError("`assume` needs `draws` or a range, as in quota=1..6")
    return _Scopes(sides, options) if scopes else _OneSet(sides, options, given)


class _OneSet(DiffSearch):
    """Compares two machines. At the default sizes, a green answer must hold in the declared scopes too."""

    def __init__(self, sides: list[Side], options: DiffOptions, given: Collection[str]) -> None:
        super().__init__(sides, options)
        self._has_sizes = any(is_size(built.parameters.get(name)) for built in self.machines for name in given)

    def run(self) -> Difference:
        options, started = self._options, time.perf_counter()
        at_defaults = difference(*self.machines, options.mapping, **options.limits)
        found = options.selected(at_defaults)
        if self._has_sizes or found.refines is not None or found.outcome not in (Outcome.HOLDS, Outcome.VACUOUS):
            return found
        from gangproof.designs.diff.other_scopes import ScopeSearch  # loads the prover's package

        def must_end() -> bool:
            return why_to_end(time.perf_counter() - started, options.time_limit, options.stop) is not None

        search = ScopeSearch(self._sides, found, options.max_states, options.max_memory, must_end)
        parts = [at_defaults.in_scope(DEFAULT_SCOPE)]
        parts += [self._in_scope(scope, time.perf_counter() - started) for scope in search.suspects()]
        for scope in search.unsettled:
            if any(options.selected(part).outcome is Outcome.VIOLATED for part in parts):
                break
            parts.append(self._in_scope(scope, time.perf_counter() - started))
        if len(parts) == 1:
            return found
        found = options.selected(summary_of(parts))
        return replace(found, broken_scopes=tuple(self._broken(found)))

    def _in_scope(self, scope: Scope, time_spent: float) -> Difference:
        from model.parameters.cost import SearchCost

        options, (old, new) = self._options, machines_of(self._sides, scope)
        why = why_to_end(time_spent, options.time_limit, options.stop)
        if why is None and SearchCost(new).to_compile > _MAX_WORK_TO_COMPILE:
            why = "the spec is too large"
        if why is not None:
            return uncompared(old, new, why, is_refinement=False).in_scope(scope)
        limits: dict[str, Any] = options.limits | {"max_states": options.max_states or _MAX_STATES_IN_A_SUSPECT}
        return difference(old, new, time_spent=time_spent, **limits).in_scope(scope)

    def _broken(self, found: Difference) -> Iterator[BrokenScope]:
        for part in found.scopes[1:]:
            assert part.place.scope is not None
            names = [change.name for change in part.counterexamples if not change.counts_as]
            names += [change.name for change in part.properties if _may_have_broken(change)]
            if names:
                command = diff_command([side.at(part.point) for side in self._sides], self._options.names)
                yield BrokenScope(name=part.place.scope.name, properties=tuple(names), command=command)


def _may_have_broken(change: PropertyChange) -> bool:
    return change.change is Change.UNDECIDED and change.outcome is Outcome.VIOLATED


class _Scopes(DiffSearch):
    """Compares the given set and each scope that either spec declares."""

    def __init__(self, sides: list[Side], options: DiffOptions) -> None:
        super().__init__(sides, options)
        self._by_scope = [(DEFAULT_SCOPE, *self.machines), *machines_by_scope(sides, self.machines)]
        self.other_machines = [built for _, *pair in self._by_scope for built in pair]

    def run(self) -> Difference:
        options = self._options
        return options.selected(difference_in_scopes(self._by_scope, options.mapping, **options.limits))


class _Draws(DiffSearch):
    """Compares the scopes, and then seeks a set at which the change is worse, among up to ``count`` drawn ones."""

    def __init__(self, sides: list[Side], options: DiffOptions, count: int, *, needs_scopes: bool) -> None:
        require_functions(sides, "`draws`")
        new = sides[-1].with_values
        assert new is not None
        self._instance = nearest_included(new if options.assume is None else assuming(new, options.assume))
        self._count = count
        super().__init__(sides, options)
        # The assumption may exclude the defaults.
        start = {name: value for name, value in self._instance.values.items() if name not in new.values}
        main = replace(DEFAULT_SCOPE, parameters=start)
        self.machines = machines_of(sides, main) if start else self.machines
        self._by_scope = [(main, *self.machines)]
        if needs_scopes or declared_scopes(*self.machines):
            for scope, before, after in machines_by_scope(sides, self.machines):
                if not is_excluded(self._instance.given(keywords=sides[-1].at(scope.parameters).given)):
                    self._by_scope.append((scope, before, after))
        self.other_machines = [built for _, *pair in self._by_scope for built in pair]

    def run(self) -> Difference:
        from gangproof.designs.diff.draws import ChangeDrawing

        options, budget = self._options, self._budget()
        found = replace(difference_in_scopes(self._by_scope, **options.limits), draws=Draws(self._count))
        if not found.new.what_to_run:
            drawing = ChangeDrawing(self._sides, self._instance, found, self._compare, options.names, self._count)
            with limited_to(memory=options.max_memory):
                found = drawing.run(budget)
        return options.selected(replace(found, new=replace(found.new, assumption=self._instance.assumption)))


class _Ranges(DiffSearch):
    """Judges every combination of the values in the ranges."""

    def run(self) -> Difference:
        from gangproof.designs.diff.ranges import diff_ranges

        options = self._options

        def compare(old: Machine, new: Machine, budget: WorkBudget) -> Difference:
            return options.selected(self._compare(old, new, budget))

        return diff_ranges(self._sides, self.machines, compare, self._budget(), options.names, options.assume)
