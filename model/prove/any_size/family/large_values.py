"""A second guard: compares a family with the ordinary machines at large values, and at those that the spec mentions.

It needs no stand-in, so it notices a parameter that has got past them, as through a cache or a library's array. It is
a sample, and cannot replace `probes`.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from typing import Final

from model.language import Machine
from model.language.machine.checks import MAX_ELEMENTS
from model.language.printing.describe import describe
from model.language.python import stack
from model.parameters.points import RELOADING, Build, Point
from model.prove.any_size.family.metering import Meter, TooMuchWork
from model.prove.any_size.logic.terms import Unreadable
from model.prove.solving import OutOfTime

# A size and a value. If the spec rejects them or needs too much work, the next pair is tried.
_LARGE: Final = ((200, 1_000_000), (30, 10_000), (12, 100), (6, 12))
# Smaller numbers are compared in any case.
_LEAST_MENTIONED: Final = 4
# Calls of Python functions, after which no further comparison begins. They take about a second.
_MAX_CALLS: Final = 200_000
_ADVICE: Final = "A spec must keep nothing from an earlier call, and by_size must change no object"


@dataclass
class LargeValues:
    """The guard for the family of ``build`` around ``given``, whose ``sizes`` and ``values`` are open.

    ``point_near`` completes some of those to a point of the family. ``mismatch`` says how a machine differs from the
    family at its point, if it does.
    """

    build: Build
    given: Point
    sizes: Collection[str]
    values: Collection[str]
    point_near: Callable[[Mapping[str, int]], Point]
    mismatch: Callable[[Point, Machine], str | None]
    _meters: list[Meter] = field(default_factory=list, init=False)

    def check(self) -> None:
        """Raise Unreadable if a machine differs."""
        self._compare_large(self.values or self.sizes)
        if not self._has_users_code():  # the bundled specs have their own tests
            return
        self._compare_large(self.sizes if self.values else ())
        for group in (self.values, self.sizes):
            for name in group:
                if len(group) > 1 and self._has_budget():
                    self._compare_large([name])
        mentioned = {number for meter in self._meters for number in meter.numbers if number >= _LEAST_MENTIONED}
        for number in sorted(mentioned | {number + 1 for number in mentioned}, reverse=True):
            for group in (self.values, self.sizes if number <= MAX_ELEMENTS else ()):
                if group and self._has_budget():
                    self._compare(dict.fromkeys(group, number))

    def _has_users_code(self) -> bool:
        return any(meter.has_users_code for meter in self._meters)

    def _has_budget(self) -> bool:
        return sum(meter.calls for meter in self._meters) < _MAX_CALLS

    def _compare_large(self, names: Collection[str]) -> None:
        for size, value in _LARGE if names else ():
            if self._compare({name: size if name in self.sizes else value for name in names}):
                return

    def _compare(self, wanted: Mapping[str, int], *, reloads: bool = True) -> bool:
        """Return whether there was a machine to compare."""
        point = self.point_near(wanted)
        machine = self._built(point, reloads=reloads)
        problem = None if machine is None else self.mismatch(point, machine)
        if reloads and (machine is None or problem) and not self._is_same_after_reloading:
            return self._compare(wanted, reloads=False)
        if problem:
            raise Unreadable(f"{problem}. {_ADVICE}")
        return machine is not None

    @functools.cached_property
    def _is_same_after_reloading(self) -> bool:
        """A program may have configured the spec's module, or its file may have been edited since."""
        if not self._has_users_code():
            return True
        machine = self._built(self.given, reloads=True)
        return machine is not None and describe(machine) == describe(self.build(**self.given))

    def _built(self, point: Point, *, reloads: bool) -> Machine | None:
        meter = Meter()
        self._meters.append(meter)
        token = RELOADING.set(reloads)
        try:
            machine = stack.call_traced(lambda: self.build(**point).finish(), meter.on_call)
        except OutOfTime:
            raise
        except (Exception, TooMuchWork):  # noqa: BLE001 - a `by_size` may fail in any way at such values
            return None
        finally:
            RELOADING.reset(token)
        return None if meter.is_exhausted else machine
