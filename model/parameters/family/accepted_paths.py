"""The ways through a spec's function that build a machine, and ordinary values that lead down them.

The function is called on *stand-ins* for its open parameters, once for each outcome of its comparisons. With
``if size > quota: raise ValueError`` there are two such *paths*. The `Region` of a path is its outcomes as terms, here
``size <= quota`` for the one that is *accepted*: it builds a machine. A *union* is a list of regions.

- A `Term` is a formula over open parameters, such as ``("<=", "size", "quota")``. In it, the name of a tuple means any
  one of its items.
- A `Form` is the machine of a path, with terms in place of numbers. An *end* is a bound of a variable's range.
- A `Point` has an ordinary value for each parameter. `built` gives its machine, or None if the function raises.
- A parameter such as ``size`` may be one number, or a tuple with an item for each job. Each way has its own paths.

Unreadable is raised if a path can be neither followed nor left out. `subject` explains the `OpenParameters`.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from model.language import Sort
from model.language.terms.sizes import Term
from model.parameters.family.forms import EndTerms, Form
from model.parameters.family.paths import Path, paths
from model.parameters.family.regions import Region
from model.parameters.family.subject import FEW, OpenParameters
from model.parameters.family.terms import with_equal_items
from model.parameters.points import Point, built, value_of
from model.parameters.rejections import is_crash
from model.parameters.smt.terms import Unreadable
from model.parameters.tuples import changed


@dataclass(frozen=True, slots=True, kw_only=True)
class Accepted:
    """A path that builds a machine, on which the parameters in ``tuples`` have a value for each element."""

    path: Path
    tuples: tuple[str, ...]
    form: Form
    text: tuple[str, ...]
    """The printed parts of the machine, by which machines are compared."""


class AcceptedPaths:
    """The paths of the spec. At first, only parameters that are always tuples are given as tuples."""

    def __init__(self, parameters: OpenParameters) -> None:
        self._parameters: Final = parameters
        self.tuple_sorts: dict[str, type[Sort]] = {}
        """The sort of each parameter that the spec accepts with a value for each element. `element_values` sets it."""
        self.followed: Final[list[Path]] = []
        """All paths so far, accepted or not."""
        self.accepted: Final = self.follow(())
        if not self.accepted:
            raise Unreadable("the spec rejects the stand-ins for its parameters; it may be testing their type")
        if not parameters.regions.is_inhabited(self.with_equal_items(self.union())):
            raise Unreadable("the spec rejects all tuples of equal items, so it cannot be compared at other values")
        self.widest: Final = max(self.accepted, key=lambda accepted: len(accepted.text))
        """The path with the most actions. Its machine is *the open machine*, of which the others may lack actions."""

    def follow(self, tuples: tuple[str, ...]) -> list[Accepted]:
        """Follow every path with the parameters in ``tuples`` given as tuples. Return those that build a machine."""
        parameters = self._parameters
        counts = self.counts([*parameters.lengths, *tuples]) if parameters.subject.follows_tuples else None
        accepted = []
        for path in paths(parameters.build, self._point(parameters.carried, tuples), parameters.regions, counts):
            self.followed.append(path)
            if path.machine is None:
                self._check_is_rejection(path, tuples)
            else:
                form = Form(path.machine)
                accepted.append(Accepted(path=path, tuples=tuples, form=form, text=form.text()))
        return accepted

    def _check_is_rejection(self, path: Path, tuples: Collection[str]) -> None:
        """The function has raised on ``path``. Its values may be left out of the claim only if that is the spec's own
        rejection, and if the spec refuses ordinary values there too."""
        parameters = self._parameters
        point = self.point_in(path.region, tuples)
        # Our points repeat one number in each tuple, so a path that needs unequal items has none.
        is_on_path = parameters.regions.is_inhabited(self.with_equal_items([path.region]))
        if path.error and is_crash(path.error) and is_on_path and not built(parameters.build, point):
            raise Unreadable(f"the spec crashes at {parameters.shown(point)}: {path.error}")
        if not path.is_rejection or (is_on_path and built(parameters.build, point)):
            place = f"at {parameters.shown(point)}" if is_on_path else "for a tuple of unequal items"
            raise Unreadable(f"cannot trace how the spec uses its parameters {place}: {path.error}", points=[point])

    @property
    def narrower(self) -> list[Accepted]:
        """The accepted paths whose machines lack some actions."""
        return [accepted for accepted in self.accepted if len(accepted.text) < len(self.widest.text)]

    def union(self, without_tuple: str = "") -> list[Region]:
        """The regions of the accepted paths, except those on which the parameter ``without_tuple`` is a tuple."""
        return [accepted.path.region for accepted in self.accepted if without_tuple not in accepted.tuples]

    def with_equal_items(self, union: Sequence[Region], tuples: Collection[str] | None = None) -> list[Region]:
        """``union`` for the case that each of ``tuples`` repeats one number. None means all tuples that are known."""
        counts = self.counts([*self._parameters.lengths, *self.tuple_sorts] if tuples is None else tuples)
        return [tuple(with_equal_items(comparison, counts) for comparison in region) for region in union]

    def counts(self, tuples: Collection[str]) -> dict[str, Term]:
        """The length that the stand-in for each of ``tuples`` has."""
        return {
            name: self._parameters.lengths.get(name) or self.widest.form.size_of(self.tuple_sorts[name])
            for name in tuples
        }

    def numbers_on(self, accepted: Accepted) -> list[str]:
        """The parameters that could be tuples, but are numbers on this path."""
        return [name for name in self.tuple_sorts if name not in (*accepted.tuples, *self._parameters.lengths)]

    def is_passed_to(self, function: str, name: str) -> bool:
        """Whether the spec calls the built-in ``function`` on the tuple ``name``, on any path."""
        return any((function, name) in path.record.summaries for path in self.followed)

    def ends(self) -> EndTerms:
        """For each variable with an open range, the lower and upper end that all paths agree on, or None."""
        return {name: (self._common_end(name, 0), self._common_end(name, 1)) for name in self.widest.form.ends}

    def _common_end(self, variable: str, side: int) -> Term | None:
        """A term that gives each path's own end, or None. ``side`` is 0 for the lower end and 1 for the upper.

        ``max(size)`` also gives the end ``size`` of a path on which that parameter is one number.
        """
        own_ends = [(path.form.ends[variable][side], self.counts(self.numbers_on(path))) for path in self.accepted]
        for end, _ in own_ends:
            if end is not None and all(with_equal_items(end, counts) == own for own, counts in own_ends):
                return end
        return None

    def ends_at(self, point: Point) -> EndTerms:
        """`ends`, simplified for the parameters that could be tuples but are numbers at ``point``."""
        counts = self.counts([name for name in self.tuple_sorts if not isinstance(point[name], tuple)])
        return {
            name: tuple(None if end is None else with_equal_items(end, counts) for end in ends)
            for name, ends in self.ends().items()
        }

    # ---- ordinary values

    def _point(self, values: Mapping[str, int], tuples: Collection[str] = (), step: int = 0) -> dict[str, Any]:
        """All parameters, with ``values`` for the open ones. Each of ``tuples`` repeats its value for each element,
        with ``step`` added to every second item."""
        point = changed(self._parameters.base, values, self._parameters.lengths)
        for name, count in self.counts(tuples).items():
            point[name] = tuple(values[name] + step * (number % FEW) for number in range(value_of(count, point)))
        return point

    def point_in(self, region: Region, tuples: Collection[str]) -> Point:
        """A point of ``region``. If that needs a tuple of unequal items, then the point of the carried values."""
        union = self.with_equal_items([region])
        is_found = self._parameters.regions.is_inhabited(union)
        return self._point(
            self._parameters.regions.member(union, self._parameters.carried) if is_found else self._parameters.carried,
            tuples,
        )

    def nearest(self, values: Mapping[str, int], tuples: Collection[str] = (), step: int = 0) -> Point:
        """A point of an accepted path. In order, each of ``values`` is kept if it can be, and is otherwise replaced by
        the least possible one."""
        return self._point(self._parameters.regions.member(self.with_equal_items(self.union()), values), tuples, step)

    def with_value(self, name: str, value: int) -> Point:
        """`nearest` with ``value`` for ``name``. That comes first, so that the other parameters adapt to it."""
        return self.nearest(
            {name: value}
            | {other: self._parameters.carried[other] for other in self._parameters.carried if other != name}
        )

    def samples(self) -> list[Point]:
        """Values at which lemmas are guessed. They differ from each other, so that no number is taken for a law."""
        sizes = {name: self._parameters.carried[name] for name in self._parameters.sizes}
        larger = {
            name: self._parameters.carried[name] + number for number, name in enumerate(self._parameters.values, 1)
        }
        points = [self.nearest(sizes | values) for values in (dict.fromkeys(self._parameters.values, 1), larger)]
        if self.tuple_sorts:
            smaller = {name: max(1, self._parameters.carried[name] - 1) for name in self.tuple_sorts}
            points += [self.nearest(self._parameters.carried | smaller, self.tuple_sorts, step=1)]
        return [*points, self.nearest(sizes | dict.fromkeys(self._parameters.values, 0))]
