"""The successor and predecessor of an element of an ordered sort."""

from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Expr, Quantified, Symbol
from model.language.terms.indexing import ComputedElement, Selection, bound_symbol
from model.language.terms.sorts import Sort
from model.language.terms.tracing import OPEN


def successor[S: Sort](element: S | ComputedElement[S], *, wrap: bool = False) -> ComputedElement[S]:
    """Get the next job or node.

    If you declared the jobs with `ordered=True`, `successor(j)` is the job that comes after job `j`. You can use the
    result like any other job, as in `phase[successor(j)]`. The last job has no successor, so the result is None. For a
    round robin, pass `wrap=True`, and the last job is followed by the first.

    Args:
        element: A job or a node, of a type declared with `ordered=True`.
        wrap: Whether the successor of the last is the first, instead of None.

    Example:
        require(phase[successor(j, wrap=True)] is Phase.WAITING)
    """
    return _Adjacent(element, forward=True, wrap=wrap)


def predecessor[S: Sort](element: S | ComputedElement[S], *, wrap: bool = False) -> ComputedElement[S]:
    """Get the previous job or node.

    If you declared the jobs with `ordered=True`, `predecessor(j)` is the job that comes before job `j`, or None for the
    first job. Use it, for example, to let a job start only when the job before it is no longer waiting.

    Args:
        element: A job or a node, of a type declared with `ordered=True`.
        wrap: Whether the predecessor of the first is the last, instead of None.

    Example:
        before = predecessor(j)
        require(before is None or phase[before] is not Phase.WAITING)
    """
    return _Adjacent(element, forward=False, wrap=wrap)


class _Adjacent[S: Sort](ComputedElement[S]):
    def __init__(self, element: object, *, forward: bool, wrap: bool) -> None:
        word = "successor" if forward else "predecessor"
        self._selection = Selection((element,))
        (origin,) = self._selection.indices
        if not isinstance(origin, Sort):
            raise SpecError(f"{word}() takes an element of an ordered sort, but got {element!r}", where())
        self._name, self._sort, self._origin = f"{word}({element!r})", type(origin), origin
        self._forward, self._may_be_none = forward, not wrap
        machine = OPEN.recording.machine if OPEN.recording else None
        if machine is not None and self._sort in machine.sorts and not machine.sorts[self._sort].ordered:
            raise SpecError(
                f"{self._name} needs an order, but {self._sort.__name__} is not declared ordered=True. Add that "
                "option to m.sort",
                where(),
            )

    def _holds(self, symbol: Symbol) -> Expr:
        left, right = (self._origin, symbol) if self._forward else (symbol, self._origin)
        other = bound_symbol(self._sort)
        adjacent = (left < right) & Quantified("all", (other,), (other <= left) | (right <= other))
        if not self._may_be_none:
            adjacent |= Quantified("all", (other,), (right <= other) & (other <= left))
        return self._selection.read(adjacent)
