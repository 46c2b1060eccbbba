"""Builds a spec at other values, only as far as is needed to learn what its parameters are.

A trial asks whether the spec accepts a set, and which sorts that resizes. Usually `declarations` tells, in a
hundredth of the time of a build. The answer is then the given machine with other sorts, which is good for nothing else.
"""

from typing import Any, Final

from model.language import Machine
from model.parameters.budget import WorkBudget
from model.parameters.building import BuildFailure, machine_at
from model.parameters.declarations import Declarations, declarations_at, is_tested_early
from model.parameters.points import Build, Point


class _StandIn(Machine):
    """``machine`` with the sorts that are ``declared`` at another set."""

    def __init__(self, machine: Machine, declared: Declarations) -> None:
        vars(self).update(vars(machine))
        self.sorts = dict(declared.sorts)

    def finish(self) -> Machine:
        """Nothing is checked, because the rest need not fit these sorts. An ``init`` may have an item too few."""
        return self


class Trials:
    """``machine`` is the spec at ``given``. Only a full build shows whether it ``derives_defaults``."""

    def __init__(
        self, build: Build, given: Point, machine: Machine, budget: WorkBudget, *, derives_defaults: bool
    ) -> None:
        self._build: Final = build
        self._given: Final = given
        self._machine: Final = machine
        self._budget: Final = budget
        self._derives_defaults: Final = derives_defaults
        declared = declarations_at(build, given)
        self._has_sorts_first: Final = declared is not None and list(declared.sorts) == list(machine.sorts)
        self._is_tested_early: Final[dict[str, bool]] = {}

    def brief(self, /, **values: Any) -> Machine:
        """A stand-in for the machine at ``values``. Raises ValueError if the spec refuses them, or OutOfTime."""
        self._budget.deadline.check()
        changes = {name: value for name, value in values.items() if value != self._given.get(name)}
        if not changes:
            return self._machine
        if not self._has_sorts_first or any(self._needs_bodies(name, value) for name, value in changes.items()):
            return self.full(**values)
        if (declared := declarations_at(self._build, values)) is None:
            raise ValueError("rejected")
        return _StandIn(self._machine, declared)

    def full(self, /, **values: Any) -> Machine:
        """The machine at ``values``. A trial passes tuples for numbers, so any error is a refusal."""
        self._budget.deadline.check()
        machine = machine_at(self._build, values, self._budget)
        if isinstance(machine, BuildFailure):
            raise ValueError("rejected") from machine.error
        return machine

    def _needs_bodies(self, name: str, value: object) -> bool:
        if type(value) is not tuple:
            return self._derives_defaults
        if name not in self._is_tested_early:
            self._is_tested_early[name] = is_tested_early(self._build, self._given, name)
        return not self._is_tested_early[name]
