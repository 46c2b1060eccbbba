"""A second guard: compares a family with the ordinary machines at large values.

`probes` follows a stand-in for each open parameter. A parameter can get past its stand-in through a cache, or through a
library's array that `by_size` fills. If a spec then has another rule for ``quota > 50``, its family lacks that rule,
and small values do not show the difference. So the spec is built without stand-ins at large values, and at the numbers
that its source mentions. This is a sample, and cannot replace `probes`.

A cache would give these calls the same old value, so each follows a new load of the spec's file. A notebook or a
running script cannot be loaded again. There is no proof then, if the source shows that the spec may keep something.
"""

import functools
import inspect
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from typing import Final

from model.language import Machine
from model.language.machine.checks import MAX_ELEMENTS
from model.language.printing.describe import describe
from model.language.python import stack
from model.parameters.family.kept_state import kept_state
from model.parameters.family.metering import Meter, TooMuchWork
from model.parameters.points import RELOADING, Build, Point, Reload
from model.parameters.smt.solving import OutOfTime
from model.parameters.smt.terms import Unreadable

# Pairs of a size and a value. If the spec rejects one or needs too much work for it, the next is tried.
_LARGE: Final = ((200, 1_000_000), (30, 10_000), (12, 100), (6, 12))
# Smaller numbers are compared in any case.
_LEAST_MENTIONED: Final = 4
# Calls of Python functions, after which no further comparison begins. They take about a second.
_MAX_CALLS: Final = 200_000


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
    """One for each machine that has been built."""
    _latest_reload: Reload = field(default_factory=Reload, init=False)

    def check(self) -> None:
        """Raise Unreadable if a machine differs from the family, or if a cache could hide that."""
        groups = [names for names in (self.values, self.sizes) if names]
        if not groups:
            return
        first, *others = groups
        self._compare_at_large_values(first)  # which also shows whether any code of the user's runs
        if not any(meter.has_users_code for meter in self._meters):
            return  # the bundled specs have their own tests
        self._refuse_kept_state()
        for names in others:
            self._compare_at_large_values(names)
        for names in groups:
            self._compare_each_alone(names)
        self._compare_at_mentioned_numbers()

    def _compare_at_large_values(self, names: Collection[str]) -> None:
        for size, value in _LARGE:
            if self._compare({name: size if name in self.sizes else value for name in names}):
                return

    def _compare_each_alone(self, names: Collection[str]) -> None:
        """A rule such as ``quota > 9 * size`` does not apply while both are large."""
        if len(names) > 1:
            for name in names:
                if self._has_budget():
                    self._compare_at_large_values([name])

    def _compare_at_mentioned_numbers(self) -> None:
        """Rules such as ``quota == 77`` and ``jobs > 640`` apply at the number that they mention, or at the next."""
        mentioned = {number for meter in self._meters for number in meter.numbers if number >= _LEAST_MENTIONED}
        for number in sorted(mentioned | {number + 1 for number in mentioned}, reverse=True):
            if self.values and self._has_budget():
                self._compare(dict.fromkeys(self.values, number))
            if self.sizes and number <= MAX_ELEMENTS and self._has_budget():
                self._compare(dict.fromkeys(self.sizes, number))

    def _has_budget(self) -> bool:
        return sum(meter.calls for meter in self._meters) < _MAX_CALLS

    def _compare(self, wanted: Mapping[str, int]) -> bool:
        """Compare at the point nearest to ``wanted``. Return False if the spec gives no machine there."""
        point = self.point_near(wanted)
        machine = self._built(point, Reload())
        problem = machine and self.mismatch(point, machine)
        if (machine is None or problem) and not self._is_same_after_reloading:
            # The new load is another spec than the one being proved, so its difference says nothing.
            machine = self._built(point, reload=None)
            problem = machine and self.mismatch(point, machine)
        if problem:
            rules = "A spec must keep nothing from an earlier call, and by_size must change no object"
            raise Unreadable(f"{problem}. {rules}")
        return machine is not None

    def _refuse_kept_state(self) -> None:
        """Raise Unreadable if the spec may write a place that the comparisons cannot renew."""
        reload = self._latest_reload
        spec = reload.before or inspect.unwrap(self.build)
        places = kept_state(spec)
        if places and reload.after and reload.after is not spec and self._is_same_after_reloading:
            # A new load has renewed the places in the spec's own file. Those that both loads share remain.
            remaining = kept_state(reload.after)
            places = [place for place in places if place in remaining]
        if places:
            raise Unreadable(
                f"the spec may keep a value from an earlier call in `{places[0].name}`, and it cannot be loaded again "
                "without that value. Remove the write. Or put the spec in a file that does not call gangproof, and "
                'pass its name, as in prove("FILE.py:FUNCTION")'
            )

    @functools.cached_property
    def _is_same_after_reloading(self) -> bool:
        """False if a program has configured the spec's module or filled its cache, or if the file has been edited."""
        if not any(meter.has_users_code for meter in self._meters):
            return True
        machine = self._built(self.given, Reload())
        return machine is not None and describe(machine) == describe(self.build(**self.given))

    def _built(self, point: Point, reload: Reload | None) -> Machine | None:
        """Return the machine at ``point``, or None if the spec rejects that point or needs too much work for it."""
        meter = Meter()
        self._meters.append(meter)
        self._latest_reload = reload or self._latest_reload
        token = RELOADING.set(reload)
        try:
            machine = stack.call_traced(lambda: self.build(**point).finish(), meter.on_call)
        except OutOfTime:
            raise
        except Exception, TooMuchWork:  # noqa: BLE001 - a `by_size` may fail in any way at such values
            return None
        finally:
            RELOADING.reset(token)
        return None if meter.is_exhausted else machine
