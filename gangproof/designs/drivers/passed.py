"""Keeps the drawn sets of parameter values at which a driver has passed, so that the answer claims no others.

A run without a failure is not enough. If a driver answers every ``submit(app3)`` with "cannot do that now", which is
called *declining* the input, then a test with three gangs has tested only two. Such a set is *skipped*:

    PASSED: ... in 41 sets within apps=1..2 quota=0..8.
    Not tested: 12 drawn sets. For example, with apps=3, the driver declined every submit(app3)
"""

from collections.abc import Collection

from gangproof.runtime.arguments import value_text
from model.driving.concurrency import ConcurrencyLimit
from model.driving.declined import kind_text
from model.driving.search import DriverSearch
from model.language import Machine
from model.parameters.points import Point
from model.parameters.tuples import has_flags, is_numeric, items_of
from model.results.verdict import changed
from model.results.wording import format_values


class PassedSets:
    """``first`` is the search that has passed at the ``given`` values."""

    def __init__(self, first: DriverSearch, given: Point) -> None:
        self._first = first
        self._given = given
        self._passed: list[tuple[Point, Machine]] = []
        self.skipped: list[str] = []
        """Why each skipped set was skipped."""

    @property
    def points(self) -> list[Point]:
        """The sets that the answer may claim."""
        return [point for point, _ in self._passed]

    def add(self, point: Point, search: DriverSearch) -> bool:
        """Record a set at which no run of ``search`` has failed, and return whether it has passed."""
        declined = self._newly_declined(search)
        if declined:
            self.skip(search.vocabulary.machine, f"the driver declined every {declined[0]}")
            return False
        has_compared_something = bool(search.counts.steps or search.counts.observations)
        if has_compared_something:
            self._passed.append((point, search.vocabulary.machine))
        return has_compared_something

    def withdraw_beyond(self, limit: ConcurrencyLimit) -> None:
        """Skip the sets with more elements than the driver takes at once. One set has too few runs to show that."""
        passed, self._passed = self._passed, []
        for point, machine in passed:
            if limit.is_exceeded_in(machine):
                self.skip(machine, f"the driver declined every {limit.declined}")
            else:
                self._passed.append((point, machine))

    def skip(self, machine: Machine, cause: str) -> None:
        """Record that the set for which ``machine`` was built does not count."""
        self.skipped.append(f"with {self.values_of(machine)}, {cause}")

    def values_of(self, machine: Machine) -> str:
        """Return the values in which ``machine`` differs from the first set, as on a command line."""
        return format_values(changed(machine.parameters, self._first.vocabulary.machine.parameters))

    def ranges(self, fixed: Collection[str]) -> dict[str, str]:
        """Describe the values of each parameter that has had several, apart from the ``fixed`` ones."""
        ranges = {}
        for name, given in self._given.items():
            values = [point[name] for point in self.points]
            if name not in fixed and any(value != given for value in values):
                ranges[name] = _range_text([given, *values])
        return ranges

    def _newly_declined(self, search: DriverSearch) -> list[str]:
        """The inputs that the driver has always declined in ``search``, but not always at the first set."""
        never_at_first = self._first.counts.acceptance.never_applied()
        # A kind is a whole action, such as ("timeout",), or an action with one argument. `kind[:1]` is its action.
        return [
            kind_text(kind)
            for kind in search.counts.acceptance.never_applied()
            if kind not in never_at_first and kind[:1] not in never_at_first
        ]


def _range_text(values: list[object]) -> str:
    """Describe the values that one parameter has had: numbers as ``1..4``, and others as ``a|b``."""
    if all(map(has_flags, values)):
        values = [flag for flags in values for flag in items_of(flags)]  # type: ignore[arg-type]
    if not all(map(is_numeric, values)):
        return "|".join(dict.fromkeys(map(value_text, values)))
    numbers = [number for value in values for number in items_of(value)]  # type: ignore[arg-type]
    return f"{min(numbers)}..{max(numbers)}"
