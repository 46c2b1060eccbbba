"""Checks that a spec's function builds one machine, whatever values its open parameters have.

Called on stand-ins for those parameters, the function takes several *paths*, and the one with the most actions gives
*the open machine*. Two things can be wrong with it, and each raises Unreadable:

- Another path builds another machine, as after ``if quota > 5:`` around a guard. It may only lack whole actions.
- The stand-ins have missed a use of a parameter. To notice that, the open machine is filled in at some ordinary values,
  a `Point`, and compared with the machine that `built` gets from the function at those values.

Machines are compared by their printed texts. A *size* is a parameter that sets the number of elements of a sort, and a
stand-in *carries* the ordinary value from which it started. The `Region` of a path is the values that lead down it, and
its `Form` is its machine. `by_size` lets a spec compute anything from open parameters.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from model.language import Machine, Sort
from model.parameters.family.accepted_paths import Accepted, AcceptedPaths
from model.parameters.family.advice import advice_on, advice_on_difference
from model.parameters.family.large_values import LargeValues
from model.parameters.family.paths import NotOpen, StaysFixed
from model.parameters.family.regions import negated
from model.parameters.family.sizes import SIZES, difference
from model.parameters.family.subject import OpenParameters
from model.parameters.points import Point, built, value_of
from model.parameters.smt.terms import Unreadable
from model.parameters.tuples import items_of
from model.results.wording import format_values

_MAX_BUILT: Final = 1_000_000
"""An ordinary machine is not built for larger values, because a `by_size` may list them all."""
_MAX_ELEMENTS_BUILT: Final = 100
"""Nor is one built with more elements of a sort, because its text would take seconds to print."""
_LEAST_VALUES: Final = 2
"""A comparison at one value of a parameter cannot show whether the machine depends on it."""
_SAME_FOR_ALL: Final = (
    "To cover every value, the spec must have the same rules for all of them. Its function may compare this parameter "
    "only to raise ValueError, or for m.excuse. Elsewhere use min_ or max_, or put the parameter in an m.constant and "
    "compare that"
)


class Comparisons:
    """Compares the open machine of ``paths`` with other machines of the spec."""

    def __init__(self, parameters: OpenParameters, paths: AcceptedPaths) -> None:
        self._parameters: Final = parameters
        self._paths: Final = paths
        self.compared: Final[list[Point]] = []
        """The points at which the ordinary machine has agreed with the open one."""
        self.fewer: Final[list[Point]] = []
        """Those of ``compared`` at which the ordinary machine lacks some actions."""

    def check_same(self, others: Sequence[Accepted]) -> None:
        """Raise Unreadable unless each path builds the open machine, or one with fewer actions. Each is checked by its
        text, and then at one ordinary point."""
        for other in others:
            if (line := difference(self._paths.widest.text, other.text)) is not None:
                raise self._difference(other, line)
        for other in others:
            self.compare(self._paths.point_in(other.path.region, other.tuples))

    def _difference(self, other: Accepted, line: str) -> Unreadable:
        """The error for a path whose machine differs in ``line``. If a comparison has gone the other way than on the
        widest path, the error blames that one."""
        point = self._paths.point_in(other.path.region, other.tuples)
        points = [point, self._paths.point_in(self._paths.widest.path.region, ())]
        problem = f"the spec differs at {self._parameters.shown(point)}"
        for taken, use in other.path.branches.items():
            if negated(taken) in self._paths.widest.path.region:
                message = f"{problem}, because {use}: {_readable(line)}. {advice_on(use, _SAME_FOR_ALL)}"
                return NotOpen(message, f"{use}, and the outcome changes the spec", points)
        return Unreadable(f"{problem}: {_readable(line)}", points=points)

    def compare(self, point: Point) -> None:
        """Compare the open machine with the one that the spec builds from ordinary values, unless it rejects them."""
        if point in self.compared or self._is_too_large(point):
            return
        if (plain := built(self._parameters.build, point)) is None:
            return
        mine, theirs = self._paths.widest.form.texts_at(point, plain, self._paths.ends_at(point))
        if (line := difference(mine, theirs)) is not None:
            shown = self._parameters.shown(point)
            problem = f"cannot trace how the spec uses its parameters: at {shown} it has {_readable(line)}"
            raise Unreadable(problem + advice_on_difference(mine, theirs), points=[point])
        self.compared.append(point)
        if len(theirs) < len(mine):
            self.fewer.append(point)

    def _is_too_large(self, point: Point) -> bool:
        counts = self._paths.widest.form.sizes.values()
        return any(
            max(items_of(value_of(name, point)), default=0) > (_MAX_ELEMENTS_BUILT if name in counts else _MAX_BUILT)
            for name in self._parameters.carried
        )

    def compare_at_other_values(self) -> None:
        """Compare at small and large values. A construct may depend on the size of a sort, unseen by stand-ins."""
        parameters, paths = self._parameters, self._paths
        parameters.subject.tell("comparing the open spec with ordinary ones")
        for size in SIZES:
            self.compare(paths.nearest({**parameters.carried, **dict.fromkeys(parameters.sizes, size)}))
        for name in parameters.sizes:
            self.compare(paths.nearest({**parameters.carried, name: 1}))
        for accepted in paths.accepted:
            for sort, size_term in accepted.form.sizes.items():
                if size_term not in parameters.sizes:
                    self._compare_computed_size(accepted, sort)
        for point in paths.samples():
            self.compare(point)
        for name in parameters.carried:
            if name not in parameters.lengths:
                self._compare_at_two_values(name)
        given, sizes, values = parameters.subject.given, parameters.sizes, parameters.values
        LargeValues(parameters.build, given, sizes, values, self._large_point, self._mismatch).check()

    def _compare_computed_size(self, accepted: Accepted, sort: type[Sort]) -> None:
        """Compare where a sort whose size is computed, as in ``pods // 8 + 1``, has one element, and has more."""
        form = accepted.form
        regions = [(*accepted.path.region, ("==" if size == 1 else ">=", form.sizes[sort], size)) for size in SIZES]
        possible = [region for region in regions if self._parameters.regions.is_inhabited([region])]
        points = [self._paths.point_in(region, ()) for region in possible]
        for point in points:
            self.compare(point)
        # `compare` skips a point that is rejected or too large. Only a rejected single element may go uncompared.
        seen = {form.size_at(sort, point) > 1 for point in self.compared}
        for point in points:
            has_several = form.size_at(sort, point) > 1
            if has_several not in seen and (has_several or self._is_too_large(point)):
                problem = f"{sort.__name__} has another size at {self._parameters.shown(point)}"
                raise Unreadable(f"{problem}, where the spec cannot be compared")

    def _compare_at_two_values(self, name: str) -> None:
        """If the parameter has had only one value so far, try its neighbours. If those fail too, it stays fixed."""

        def lacks_values() -> bool:
            return len({value_of(name, point) for point in self.compared}) < _LEAST_VALUES

        carried = self._parameters.carried[name]
        for value in (carried + 1, carried - 1):
            if lacks_values():
                self.compare(self._paths.with_value(name, value))
        if lacks_values():
            raise StaysFixed(name, f"the spec rejects other values of {name}, so they cannot be compared")

    def _large_point(self, wanted: Mapping[str, int]) -> Point:
        """An accepted point for `LargeValues`, with the ``wanted`` values, or the largest that the spec allows. The
        other parameters keep their carried values where they can."""
        union = self._paths.union()
        large = dict(wanted)
        for name, value in wanted.items():
            if not self._parameters.regions.is_inhabited(union, ((">=", name, value),)):
                large[name] = self._parameters.regions.most(union, name) or 0
        return self._paths.nearest(
            large | {name: value for name, value in self._parameters.carried.items() if name not in large}
        )

    def _mismatch(self, point: Point, plain: Machine) -> str | None:
        """For `LargeValues`: how ``plain``, the ordinary machine at ``point``, differs from the open one, or None. It
        may lack actions only if a path or a compared point does too."""
        texts = self._paths.widest.form.texts_at(point, plain, self._paths.ends_at(point))
        line = difference(*texts, may_lack_actions=bool(self._paths.narrower or self.fewer))
        largest = {name: max(items_of(value_of(name, point))) for name in self._parameters.carried}
        return line and f"the spec differs at {format_values(largest)}: {_readable(line)}"


def _readable(line: str) -> str:
    """``line`` for a message: without the mark that tells a parameter from a variable of the same name."""
    return line.replace("local_parameter ", "")
