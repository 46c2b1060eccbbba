"""Makes the `Family` of a spec: its open machine, what a proof may assume of the parameters, and what it then covers.

The two must agree. If the spec rejects ``size > quota``, the proof may assume ``size <= quota``, and the answer states
that condition. If the answer says "any number of Job", the proof may use no upper limit on ``jobs``.

All of this is read off the *paths* through the spec's function that build a machine; see `accepted_paths`. The `Region`
of a path is the comparisons that hold on it, as terms such as ``("<=", "size", "quota")``. Its `Form` is its machine.
A *size* is a parameter that sets the number of elements of a sort, and a *value* is any other open parameter. The
*bounds* of one are its least value, and its greatest or None. `by_size` hides a computation from the proof.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Final

from model.language import Sort
from model.language.machine.checks import MAX_ELEMENTS
from model.language.printing.describe import describe
from model.language.terms.open_values import Open, names_in_term, summary_name, term_of
from model.language.terms.sizes import Term
from model.parameters.family.accepted_paths import AcceptedPaths
from model.parameters.family.comparisons import Comparisons
from model.parameters.family.conditions import Condition
from model.parameters.family.element_values import ElementValues
from model.parameters.family.regions import Region
from model.parameters.family.sizes import Family
from model.parameters.family.subject import OpenParameters
from model.parameters.family.terms import term_text
from model.parameters.points import built, followers
from model.results.proof_extent import OpenValue


class CoveredValues:
    """What the ``paths`` of a spec cover, once ``comparisons`` has found that they build one machine."""

    def __init__(self, parameters: OpenParameters, paths: AcceptedPaths, comparisons: Comparisons) -> None:
        self._parameters: Final = parameters
        self._paths: Final = paths
        self._comparisons: Final = comparisons

    def family(self, tuples: ElementValues) -> Family:
        """The family in which each element has its own value of the parameters ``tuples.own``."""
        parameters, widest, own = self._parameters, self._paths.widest, tuples.own
        machine, opened, known = widest.form.opened(parameters.carried, own, self._paths.ends(), self._from_tuples())
        bounds = {name: self._bounds(name, is_tuple=name in own) for name in parameters.carried}
        condition = Condition(self._general_union(own), _between(bounds), own, parameters.regions)

        # The proof may rely on the bounds of ``numbers``: the parameters that the machine computes with, and the sizes
        # in the condition whose least value is above 1.
        numbers = widest.path.operands | widest.form.numbers()
        numbers |= {name for name in condition.names() & parameters.sizes.keys() if bounds[name][0] > 1}
        values = [
            self._open_value(name, bounds[name], own.get(name), tuples.why_shared.get(name))
            for name in parameters.values
        ]
        for name in parameters.sizes:
            least, most = bounds[name]
            if name in numbers and self._is_limited(name, least, most):
                values.append(OpenValue(name, least, most))
            else:  # the answer says "any number", so the proof may use no upper limit
                bounds[name] = (least, None)

        fewer = self._where_actions_are_missing()
        accepted = condition.expression(known.parameters)
        sizes = self._counted_sizes(numbers | condition.names())
        return Family(
            machine=machine,
            sizes=parameters.sizes,
            compared=len(self._comparisons.compared),
            fewer=fewer,
            open=opened,
            known=replace(known, bounds=bounds, accepted=accepted, sizes=sizes),
            values=tuple(values),
            tuples={name: sort.__name__ for name, sort in self._paths.tuple_sorts.items()},
            samples=tuple(self._paths.samples()),
            lengths=parameters.lengths,
            conditions=(*self._assumed_lengths(own), *condition.texts()),
            derived=self._derived(),
        )

    def _where_actions_are_missing(self) -> tuple[str, ...]:
        """Some values at which the spec has fewer actions than the open machine, as texts."""
        points = [self._paths.point_in(accepted.path.region, ()) for accepted in self._paths.narrower]
        return tuple(dict.fromkeys(map(self._parameters.shown, points or self._comparisons.fewer)))

    def _from_tuples(self) -> set[str]:
        """The variables whose range is computed from a tuple on some path."""
        found = {name for accepted in self._paths.accepted for name in accepted.form.from_tuples}
        for name, ends in self._paths.ends().items():
            if any(end is not None and not names_in_term(end) <= self._parameters.carried.keys() for end in ends):
                found.add(name)
        return found

    def _general_union(self, own: Collection[str]) -> list[Region]:
        """The accepted regions, without those for one number that are special cases of those for a tuple."""
        general = [
            path.path.region for path in self._paths.accepted if set(self._paths.numbers_on(path)).isdisjoint(own)
        ]
        others = []
        for accepted in self._paths.accepted:
            covered = self._paths.with_equal_items(general, self._paths.numbers_on(accepted))
            region = accepted.path.region
            if region not in covered and self._parameters.regions.is_inhabited([region], outside=covered):
                others.append(region)
        return [*general, *others]

    def _assumed_lengths(self, own: Mapping[str, type[Sort]]) -> Iterator[str]:
        """Yield a condition for each length that ``len`` has returned for a stand-in, because the spec may accept other
        lengths too. After ``m.sort(Node, len(capacities))``, the sort has whatever size was assumed. That tuples of one
        sort have the same length is not stated."""
        for name, length in self._paths.counts(own).items():
            of_same_sort = [summary_name("len", other) for other in own if own[other] is own[name]]
            if self._paths.is_passed_to("len", name) and length not in of_same_sort:
                yield f"len({name}) == {term_text(length)}"

    def _derived(self) -> dict[str, str | None]:
        """The parameters that the spec computes from open ones. Each has its formula if that is the same on all paths,
        and otherwise None."""
        given = self._parameters.build(**self._parameters.subject.given)
        machines = [accepted.form.machine for accepted in self._paths.accepted]
        found = {}
        carried = self._parameters.carried
        for name in [name for machine in machines for name in followers(given, machine, carried)]:
            values = [machine.parameters.get(name) for machine in machines]
            formulas = {term_text(term_of(value)) if type(value) is Open else None for value in values}
            found[name] = formulas.pop() if len(formulas) == 1 else None
        return found

    def _open_value(
        self, name: str, bounds: tuple[int, int | None], sort: type[Sort] | None, why_shared: str | None
    ) -> OpenValue:
        """Describe the parameter for the answer. ``sort`` is its sort, if it has a value for each element."""
        if sort is not None:
            return OpenValue(name, *bounds, sort.__name__)
        filled = [sorts for sorts in self._paths.widest.form.filled_by(name) if sorts]
        is_shared = why_shared is not None or bool(filled)
        return OpenValue(
            name,
            *bounds,
            is_shared=is_shared,
            why_shared=why_shared,
            is_unused=self._is_unused(name),
            shared_by=filled[0][0].__name__ if filled else None,
        )

    def _counted_sizes(self, numbers: Collection[str]) -> dict[type[Sort], str]:
        """The sorts whose size is, on every path, one of the parameters ``numbers``."""
        sizes = [
            {sort.__name__: term for sort, term in accepted.form.sizes.items()} for accepted in self._paths.accepted
        ]
        return {
            sort: term
            for sort, term in self._paths.widest.form.sizes.items()
            if isinstance(term, str) and term in numbers and all(own.get(sort.__name__) == term for own in sizes)
        }

    def _is_limited(self, size: str, least: int, most: int | None) -> bool:
        """Whether the size has bounds that the answer would hide by saying "any number". The language's own limits for
        a sort, 1 and `MAX_ELEMENTS`, do not count."""
        is_count = size in self._paths.widest.form.sizes.values()
        return not (is_count and least <= 1 and most == MAX_ELEMENTS)

    def _is_unused(self, name: str) -> bool:
        """Whether the machine ignores ``name``, as when a variation of a spec forgets to pass it on.

        Only `by_size` can use a parameter without leaving a term. To notice that, two ordinary machines are compared.
        """
        terms = [*self._paths.widest.form.sizes.values(), *(term for region in self._paths.union() for term in region)]
        terms += [*self._paths.widest.path.operands, *self._paths.widest.form.numbers()]
        if any(name in names_in_term(term) for term in terms):
            return False
        machines = (
            built(self._parameters.build, self._paths.with_value(name, self._parameters.carried[name] + more))
            for more in (0, 1)
        )
        return len({machine and describe(machine) for machine in machines}) == 1

    def _bounds(self, name: str, *, is_tuple: bool) -> tuple[int, int | None]:
        """The least and the greatest value that the claim covers.

        An item of a tuple may go beyond a shared number: ``sum(size) <= 60`` allows ``10,50``, but two of only 30.
        """
        as_number = self._paths.union(without_tuple=name)
        union = self._paths.union() if is_tuple else as_number
        least = self._parameters.regions.least(union, name)
        may_be_zero = least == 0 and self._parameters.regions.least(as_number, name) == 0
        if may_be_zero and not built(self._parameters.build, self._paths.with_value(name, 0)):
            least = min(1, self._parameters.carried[name])  # a check inside by_size rejects 0
        return least, self._parameters.regions.most(union, name)


def _between(bounds: Mapping[str, tuple[int, int | None]]) -> Region:
    lower: list[Term] = [(">=", name, least) for name, (least, _) in bounds.items()]
    return (*lower, *(("<=", name, most) for name, (_, most) in bounds.items() if most is not None))
