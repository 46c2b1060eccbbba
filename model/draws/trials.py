"""Builds a spec at other values, only as far as is needed to learn what its parameters are.

A trial asks whether the spec accepts a point, and which sorts that resizes. Usually `declarations` tells, in a
hundredth of the time of a build. The answer is then the given machine with other sorts, which is good for nothing else.
"""

from __future__ import annotations

import copy
from typing import Any, Final

from model.deadline import OutOfTime
from model.draws.counterexamples import Finder
from model.language import Machine
from model.parameters.cost import cost_to_build
from model.parameters.declarations import declarations_at, is_tested_early


class Trials:
    """``machine`` is the spec at the given point. Only a full build shows whether it ``derives_defaults``."""

    def __init__(self, finder: Finder, machine: Machine, *, derives_defaults: bool) -> None:
        self._finder: Final = finder
        self._machine: Final = machine
        self._derives_defaults: Final = derives_defaults
        declared = declarations_at(finder.build, finder.given)
        self._has_sorts_first: Final = declared is not None and list(declared.sorts) == list(machine.sorts)
        self._is_tested_early: Final[dict[str, bool]] = {}

    def brief(self, /, **values: Any) -> Machine:
        """A stand-in for the machine at ``values``. Raises ValueError if the spec refuses them, or OutOfTime."""
        self._finder.deadline.check()
        changes = self._finder.changes(values)
        if not changes:
            return self._machine
        if not self._has_sorts_first or any(self._needs_bodies(name, value) for name, value in changes.items()):
            return self.full(**values)
        if (declared := declarations_at(self._finder.build, values)) is None:
            raise ValueError("rejected")
        machine = copy.copy(self._machine)
        machine.sorts = dict(declared.sorts)
        return machine

    def full(self, /, **values: Any) -> Machine:
        """The machine at ``values``. A trial passes tuples for numbers, so any error is a refusal."""
        self._finder.deadline.check()
        try:
            machine = self._finder.build(**values)
        except OutOfTime:
            raise
        except Exception as error:
            raise ValueError(str(error)) from error
        self._finder.spent += cost_to_build(machine)
        return machine

    def _needs_bodies(self, name: str, value: object) -> bool:
        if type(value) is not tuple:
            return self._derives_defaults
        if name not in self._is_tested_early:
            self._is_tested_early[name] = is_tested_early(self._finder.build, self._finder.given, name)
        return not self._is_tested_early[name]
