"""Slices: abstractions of a spec for proofs about any size.

A slice drops variables of the full machine and allows more steps. Its safety properties carry over if the initial
states correspond and each full step is a step of the slice or a stutter. `specs._support.slices.check` checks this for
one size.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from gangproof.runtime.errors import UserError
from model.language import Expr, Machine, Sort
from specs._support.editions import of_edition

type View = Callable[[Machine], Mapping[str, Callable[..., "Expr | int"]]]
"""Maps each variable of the slice to a function from its indices to an expression over the full machine."""


class SliceError(UserError):
    """The slice omits part of the full machine, names something that it lacks, or claims a false implication."""


@dataclass(frozen=True)
class Slice:
    """``small`` is an abstraction of ``full``.

    ``scale`` maps all full parameters to the slice's, or raises ValueError for an unsupported scope. ``view`` gives the
    slice's state in terms of the full state. A sort that both machines have is shared. A sort in ``elements`` is the
    product of the listed full sorts, whose elements the view receives. For any other sort, the view receives an index
    from 0.

    ``actions`` maps each full action to the slice's. ``removed`` gives the reason for each dropped variable and each
    stuttering action. ``follows`` maps a full property to the slice's properties that imply it.
    """

    full: Callable[..., Machine]
    small: Callable[..., Machine]
    scale: Callable[[Mapping[str, Any]], Mapping[str, Any]]
    view: View
    actions: Mapping[str, tuple[str, ...]]
    removed: Mapping[str, str]
    follows: Mapping[str, tuple[str, ...]]
    elements: Mapping[type[Sort], tuple[type[Sort], ...]] = field(default_factory=dict)

    def parameters(self, given: Mapping[str, Any]) -> dict[str, Any]:
        """Return all parameters of the full spec, with defaults filled in."""
        return of_edition(self.full, given)

    def machines(self, given: Mapping[str, Any]) -> tuple[Machine, Machine]:
        """Build the full machine and its slice. Raise ValueError for an invalid or unsupported scope."""
        values = self.parameters(given)
        return self.full(**values), self.small(**self.scale(values))


def one_number(name: str, value: int | Sequence[int]) -> int:
    """Return the value that all elements share, or raise ValueError."""
    values = {value} if isinstance(value, int) else set(value)
    if len(values) != 1:
        raise ValueError(f"a slice needs a single value of {name}, not {value}")
    return int(next(iter(values)))


__all__ = ["Slice", "SliceError", "View", "one_number"]
