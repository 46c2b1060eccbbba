"""What `SymbolicEvaluation` starts from: a spec's function, and the parameters that are to be left open.

Those parameters are *open*. The function gets a *stand-in* for each: an object that records what the function does with
it, and *carries* one ordinary value. A *size* is a parameter that sets the number of elements of a sort, such as
``Job``. A `Point` has an ordinary value for each parameter, and `built` gives its machine, or None if the spec raises.

For ``design(jobs=1, size=(2,), quota=3)`` with all three open, ``jobs`` is a size and the length of the tuple ``size``.
The stand-ins carry 2, 2 and 3, since a spec with one job may be simpler than others.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from model.parameters.family.paths import StaysFixed
from model.parameters.family.regions import Regions
from model.parameters.points import Build, Point, built, value_of
from model.parameters.smt.solving import Deadline
from model.parameters.tuples import Lengths, changed, items_of
from model.results.wording import format_values

FEW: Final = 2
"""A spec may be simpler with one element, so the stand-in of a size carries at least this many."""


@dataclass(frozen=True, slots=True)
class FamilySource:
    """The spec function ``build`` at the parameters ``given``.

    The stand-ins carry the values of ``base``, which has a number in place of a tuple if the spec takes one. ``sizes``
    maps each size to the names of its sorts, and ``size_of`` maps a tuple to the size that is its length. Without
    ``follows_tuples``, the spec may only pass an open tuple on, and not read it. ``tell`` reports progress.
    """

    build: Build
    given: Point
    base: Point
    sizes: Mapping[str, tuple[str, ...]]
    size_of: Mapping[str, str]
    deadline: Deadline
    follows_tuples: bool
    tell: Callable[[str], None] = lambda _: None

    def lengths(self, names: Collection[str]) -> Lengths:
        """The lengths of the tuples among ``names``, if just those parameters are open. Raises Unreadable."""
        for name, size in self.size_of.items():
            if size in names and name not in names:
                raise StaysFixed(size, f"a proof can cover every {size} only if it also covers every {name}")
        found: dict[str, str | int] = {}
        for name in names:
            if not isinstance(self.base.get(name), tuple):
                continue
            if not self.base[name]:
                raise StaysFixed(name, f"{name} is an empty tuple; give it a value to start from")
            found[name] = self.size_of[name] if self.size_of.get(name) in names else len(self.base[name])
        return found


class OpenParameters:
    """The parameters ``names`` of ``subject``. Raises Unreadable if they cannot be open together."""

    def __init__(self, subject: FamilySource, names: Sequence[str]) -> None:
        self.subject: Final = subject
        self.build: Final = subject.build
        self.sizes: Final = {name: sorts for name, sorts in subject.sizes.items() if name in names}
        self.values: Final = [name for name in names if name not in self.sizes]
        """The open parameters that are not sizes."""
        self.lengths: Final = subject.lengths(names)
        """The open parameters that are always tuples. Each has its length: the name of a size, or a number."""
        subject.tell(f"evaluating the spec for any {', '.join(names)}" if names else "evaluating the spec")
        base = {name: subject.base[name] if name in names else value for name, value in subject.given.items()}
        wider = changed(base, {name: max(value_of(name, base), FEW) for name in self.sizes}, self.lengths)
        self.base: Final = wider if built(self.build, wider) else base
        """The point to start from. Its open sizes are at least `FEW`, if the spec accepts that."""
        floor = {name: min(self._floor(name), *items_of(value_of(name, subject.given))) for name in names}
        self.regions: Final = Regions(floor, subject.deadline)
        """Asks z3 which values, from those least ones on, satisfy some comparisons."""
        self.carried: Final = {name: max(items_of(value_of(name, self.base))) for name in names}
        """The number that each stand-in carries. For a tuple, it is the largest item."""

    def _floor(self, name: str) -> int:
        """The least value to consider. It is 0, except for a size at which 0 gives no machine with its sorts."""
        if name not in self.sizes:
            return 0
        machine = built(self.build, changed(self.base, {name: 0}, self.lengths))
        return 0 if machine and {sort.__name__ for sort in machine.sorts} >= set(self.sizes[name]) else 1

    def shown(self, point: Point) -> str:
        """The open parameters of ``point``, for a message."""
        return format_values({name: point[name] for name in self.carried if name in point})
