"""Finds the open parameters for which a proof may give each element its own value.

With ``m.constant("need", Job, size)``, a spec accepts ``size=2`` for all jobs, and ``size=(1, 3)`` too. The proof may
claim "any size for each Job" only if the function builds the same machine from a stand-in for any such tuple. So its
paths are followed again with that stand-in, in all *mixtures* of numbers and tuples for the earlier such parameters.
If the machines differ, the claim is only for one number that all elements share.

A *sort* is a kind of element, such as ``Job``, and a *size* is a parameter that sets their number. A `Form` is the
machine of one path, and `built` gives the machine for ordinary values, or None if the spec rejects them.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from model.language import Sort
from model.parameters.family.accepted_paths import Accepted, AcceptedPaths
from model.parameters.family.comparisons import Comparisons
from model.parameters.family.mixtures import Mixture, follow_mixtures
from model.parameters.family.paths import Path, StaysFixed
from model.parameters.family.subject import FEW, OpenParameters
from model.parameters.points import built
from model.parameters.smt.terms import Unreadable


@dataclass(frozen=True, slots=True, kw_only=True)
class ElementValues:
    """The open parameters that the spec accepts as tuples."""

    own: dict[str, type[Sort]]
    """Those of which each element of this sort may have its own value in the proof."""
    why_shared: dict[str, str]
    """Those that are covered only as one shared number, each with the reason."""


def open_element_values(parameters: OpenParameters, paths: AcceptedPaths, comparisons: Comparisons) -> ElementValues:
    """Add the paths for tuples to ``paths``. Raises StaysFixed for a parameter that is always a tuple, and fails."""
    return _Tuples(parameters, paths, comparisons).open_all()


class _Tuples:
    def __init__(self, parameters: OpenParameters, paths: AcceptedPaths, comparisons: Comparisons) -> None:
        self._parameters: Final = parameters
        self._paths: Final = paths
        self._comparisons: Final = comparisons

    def open_all(self) -> ElementValues:
        always_tuples = self._parameters.lengths
        sorts = {name: self._sort_of_tuple(name) for name in self._parameters.values}
        self._paths.tuple_sorts = {name: sort for name, sort in sorts.items() if sort is not None}
        own: dict[str, type[Sort]] = {}
        why_shared: dict[str, str] = {}
        for name, sort in self._paths.tuple_sorts.items():
            try:
                self._check_as_tuple(name, [other for other in own if other not in always_tuples])
                own[name] = sort
            except Unreadable as why:
                why_shared[name] = str(why)
        for name in always_tuples:
            if name not in own:
                reason = why_shared.get(name, f"{name} is a tuple that fills no constant and no variable")
                raise StaysFixed(name, reason)
        return ElementValues(own=own, why_shared=why_shared)

    def _sort_of_tuple(self, name: str) -> type[Sort] | None:
        """The sort for whose elements the spec accepts one value of ``name`` each, or None.

        If ``name`` fills constants or initial values, only their sorts are tried. Otherwise all sorts are.
        """
        form = self._paths.widest.form
        filled = [sorts[0] for sorts in form.filled_by(name) if sorts]
        if name in self._parameters.lengths:
            return next(iter(filled), None)
        # Without a hint, only the tuple's length tells its sort, so each sort gets another size.
        different_sizes = {size: number for number, size in enumerate(self._parameters.sizes, FEW)}
        distinct = self._paths.nearest(self._parameters.carried | different_sizes)
        point = self._parameters.base if filled or not built(self._parameters.build, distinct) else distinct
        for sort in filled or form.machine.sorts:
            if built(self._parameters.build, {**point, name: (point[name],) * form.size_at(sort, point)}):
                return sort
        return None

    def _check_as_tuple(self, name: str, earlier: Sequence[str]) -> None:
        """Show that the machine is the same if ``name`` is a tuple, or raise Unreadable and accept no further path.

        ``earlier`` has the parameters for which this has been shown. They may be numbers or tuples in any mixture.
        """
        if any(sorts != (self._paths.tuple_sorts[name],) for sorts in self._paths.widest.form.filled_by(name)):
            raise Unreadable(
                f"{name} fills a table that is not indexed by {self._paths.tuple_sorts[name].__name__} alone"
            )
        if name in self._parameters.lengths:
            self._check_lengths(name)
            return
        self._parameters.subject.tell(f"giving each element its own {name}")
        accepted: list[Accepted] = []

        def follow(mixture: Mixture) -> list[Path]:
            known = len(self._paths.followed)
            accepted.extend(self._paths.follow((*mixture, name)))
            return self._paths.followed[known:]

        follow_mixtures(earlier, follow)
        accepted_before = len(self._paths.accepted)
        self._paths.accepted.extend(accepted)
        try:
            self._comparisons.check_same(accepted)
            self._check_lengths(name)
            if name in self._paths.widest.path.operands:
                raise Unreadable(f"an expression uses {name} as one number")
            self._comparisons.compare(self._paths.nearest(self._parameters.carried, [name], step=1))
        except Unreadable:
            del self._paths.accepted[accepted_before:]
            raise

    def _check_lengths(self, name: str) -> None:
        """Raise Unreadable if the paths may not cover the tuples ``name`` with one item for each element. They do not
        if the spec uses a length that may differ from the sort's size, or zips tuples of different sorts."""
        sort = self._paths.tuple_sorts[name]
        count = self._paths.counts([name])[name]
        is_counted = any(self._paths.is_passed_to(function, name) for function in ("len", "sum", "zip"))
        if is_counted and any(accepted.form.size_of(sort) != count for accepted in self._paths.accepted):
            raise Unreadable(f"the length of {name} is used, but {sort.__name__} may have another size")
        zips = [zipped for path in self._paths.followed for zipped in path.record.zipped if name in zipped]
        for zipped in zips:
            if any(self._paths.tuple_sorts.get(other) is not sort for other in zipped):
                raise Unreadable(f"zip pairs {' with '.join(zipped)}, which are not indexed by the same sort")
