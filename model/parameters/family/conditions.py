"""The condition under which a spec accepts its parameters, for the proof to assume and the answer to state.

It begins as the union of the accepted paths, and each step here keeps or weakens it. With tuples it holds at every
position. So the paths ``max(sizes) <= quota, jobs > 1`` and ``max(sizes) <= quota, jobs <= 1`` give ``sizes <= quota``
for each Job.
"""

import functools
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from model.language import Expr, Quantified, Sort
from model.language.terms.indexing import bound_symbol
from model.language.terms.open_values import names_in_term, summary_of
from model.language.terms.sizes import Term
from model.language.terms.variables import Parameter
from model.parameters.family.regions import Region, Regions, negated
from model.parameters.family.terms import as_expression, substituted, term_text
from model.parameters.smt.terms import all_of, either
from model.results.wording import listed

_MIRRORED: Final = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}


class Condition:
    """Holds wherever ``union`` and ``bounds`` do. The parameters in ``each`` have a value for each element."""

    def __init__(
        self, union: Sequence[Region], bounds: Region, each: Mapping[str, type[Sort]], regions: Regions
    ) -> None:
        self._bounds: Final = bounds
        self._each: Final = each
        self._regions: Final = regions
        union = self._shortened([tuple(map(_without_quotient, region)) for region in union])
        union = [tuple(map(self._for_each_item, region)) for region in union]
        common = [comparison for comparison in union[0] if all(comparison in region for region in union)]
        rest = [tuple(comparison for comparison in region if comparison not in common) for region in union]
        self._parts: Final[list[Sequence[Region]]] = [[(comparison,)] for comparison in common]
        """Unions, all of which hold."""
        if all(rest):
            self._parts.append(rest)

    def _shortened(self, union: Sequence[Region]) -> list[Region]:
        """``union`` without the comparisons and regions that make no difference within the bounds."""
        if self._is_within((), union):
            return [()]
        found: list[Region] = []
        for region in union:
            if found and self._is_within(region, found):
                continue
            needed = region
            for dropped in region:
                wider = tuple(comparison for comparison in needed if comparison != dropped)
                needed = wider if self._is_within(wider, union) else needed
            found.append(needed)
        return found

    def _is_within(self, region: Region, union: Sequence[Region]) -> bool:
        return not self._regions.is_inhabited([region], self._bounds, outside=union)

    def _for_each_item(self, comparison: Term) -> Term:
        """Solvers do better with ``sizes <= quota`` for each element than with ``max(sizes) <= quota``."""
        for name in sorted(names_in_term(comparison)):
            function, items = summary_of(name)
            if function in ("max", "min") and self._each[items] not in self._sorts_in([(comparison,)]):
                weaker = substituted(comparison, {name: items})
                if not self._regions.is_inhabited([(comparison, negated(weaker))], self._bounds):
                    comparison = weaker
        return comparison

    def _sorts_in(self, union: Sequence[Region]) -> list[type[Sort]]:
        names = set(_names_in(union))
        return list(dict.fromkeys(sort for name, sort in self._each.items() if name in names))

    def names(self) -> set[str]:
        """The parameters that it mentions."""
        return {name for union in self._parts for name in _names_in(union)}

    def texts(self) -> Iterator[str]:
        """Yield its parts in words."""
        for union in self._parts:
            text = " or ".join(" and ".join(map(term_text, region)) for region in union)
            text = f"({text})" if len(union) > 1 else text
            sorts = listed([sort.__name__ for sort in self._sorts_in(union)])
            yield f"{text} for each {sorts}" if sorts else text

    def expression(self, tables: Mapping[str, Parameter]) -> Expr | None:
        """What a proof assumes, if anything. It is all that `texts` states."""
        parts = []
        for union in self._parts:
            elements = {sort: bound_symbol(sort) for sort in self._sorts_in(union)}
            cases = [[as_expression(comparison, tables, elements) for comparison in region] for region in union]
            body = functools.reduce(either, map(all_of, cases))
            parts.append(Quantified("all", tuple(elements.values()), body) if elements else body)
        return all_of(parts) if parts else None


def _names_in(union: Sequence[Region]) -> Iterator[str]:
    return (name for region in union for comparison in region for name in names_in_term(comparison))


def _without_quotient(comparison: Term) -> Term:
    """Write ``size <= quota // request`` as ``size * request <= quota``. A path has only positive divisors."""
    match comparison:
        case (str(sign), other, ("//", dividend, divisor)) if sign in _MIRRORED and names_in_term(divisor):
            if sign in ("<=", ">"):
                return (sign, ("*", other, divisor), dividend)
            return ("<=" if sign == "<" else ">", ("*", ("+", other, 1), divisor), dividend)
        case (str(sign), ("//", _, divisor) as quotient, other) if sign in _MIRRORED and names_in_term(divisor):
            return _without_quotient((_MIRRORED[sign], other, quotient))
    return comparison
