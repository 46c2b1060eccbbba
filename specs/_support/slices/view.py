"""Projects the full machine onto its slice: each cell of the slice as an expression."""

import itertools
from collections.abc import Iterator, Mapping
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.export.columns import Columns
from model.language import Expr, Machine, Read, Sort, describe_domain
from model.language.terms.components import Cell
from model.language.terms.expressions import lift
from model.language.terms.types import domain_type
from model.language.terms.walking import walk
from model.results.trace import NamedState, named_state
from model.semantics import State as Raw
from specs._support.slices import Slice, SliceError


def projection_of(slice_: Slice, full: Machine, small: Machine) -> Projection:
    """Return the projection. Raise SliceError unless each part of ``full`` is either mapped or removed."""
    projection = Projection(slice_, full.finish(), small.finish())
    removed, mapped, reads = slice_.removed.keys(), slice_.actions.keys(), projection.reads
    variables = [v.name for v in full.variables]
    found = [
        *(f"variable {name} is neither seen nor removed" for name in variables if name not in reads | removed),
        *(f"variable {name} is both removed and seen" for name in variables if name in reads & removed),
        *(f"action {a.name} is neither mapped nor removed" for a in full.actions if a.name not in mapped | removed),
        *(f"action {a.name} is both removed and mapped" for a in full.actions if a.name in mapped & removed),
    ]
    if found:
        raise SliceError(f"{small.name} is not a slice of {full.name}: " + "; ".join(found))
    return projection


class Projection:
    """From raw states of the full machine to raw states of the slice."""

    def __init__(self, slice_: Slice, full: Machine, small: Machine) -> None:
        self.small: Final = small
        self._columns: Final = Columns(full)
        self._cells: Final = small.cells()
        self._exprs: Final = list(cells_of(slice_, full, small))
        self.reads: Final = {e.variable.name for expr, _ in self._exprs for e in walk(expr) if isinstance(e, Read)}

    def of(self, raw: NDArray[np.int64]) -> NDArray[np.int64]:
        """Map an array of shape (n, full cells) to one of shape (n, slice cells)."""
        return np.stack([self._columns.value(expr, raw, env) for expr, env in self._exprs], axis=1)

    def outside(self, raw: Raw) -> str:
        """Describe a value that is outside its domain in the slice, if there is one."""
        for cell, value in self._both(raw):
            if value not in self.small.values(cell.variable.domain):
                return f"{self.small.show_cell(cell)} is {value}, outside {describe_domain(cell.variable.domain)}"
        return ""

    def named(self, raw: Raw) -> NamedState:
        """Decode a state of the slice. A value outside its domain stays a number."""
        inside = [v if v in (r := self.small.values(c.variable.domain)) else r.start for c, v in self._both(raw)]
        outside = {self.small.show_cell(c): v for (c, v), i in zip(self._both(raw), inside, strict=True) if v != i}
        return {**named_state(self.small, inside), **outside}

    def _both(self, raw: Raw) -> Iterator[tuple[Cell, int]]:
        return zip(self._cells, raw, strict=True)


def cells_of(slice_: Slice, full: Machine, small: Machine) -> Iterator[tuple[Expr, Mapping[int, int]]]:
    """Return each cell of ``small`` as an expression over ``full``, with the values of its symbols."""
    view, names = slice_.view(full), [v.name for v in small.variables]
    if differ := sorted(view.keys() ^ set(names)):
        raise SliceError(f"{small.name}: the view of {full.name} and the slice differ in {', '.join(differ)}")
    for cell in small.cells():
        elements = [
            pair
            for sort, position in zip(cell.variable.sorts, cell.indices, strict=True)
            for pair in _elements(slice_, full, small, sort, position)
        ]
        expr = lift(view[cell.variable.name](*(p if s is None else s for s, p in elements)))
        if expr.type != domain_type(cell.variable.domain):
            raise SliceError(f"{small.name}: the view of {cell.variable.name} is {expr.type}")
        yield expr, {s.uid: p for s, p in elements if s is not None}


def _elements(
    slice_: Slice, full: Machine, small: Machine, sort: type[Sort], position: int
) -> list[tuple[Sort | None, int]]:
    """Return the (symbol, index) pairs of ``full`` for an element of the slice, or no symbol and its own index."""
    if sort not in slice_.elements and sort not in full.sorts:
        return [(None, position)]
    sorts = slice_.elements.get(sort, (sort,))
    every = list(itertools.product(*(range(full.sorts[s].size) for s in sorts)))
    if len(every) != small.sorts[sort].size:
        raise SliceError(f"{small.name} has {small.sorts[sort].size} {sort.__name__}, {full.name} has {len(every)}")
    return [(s(s.__name__.lower()), p) for s, p in zip(sorts, every[position], strict=True)]
