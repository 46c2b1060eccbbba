"""A machine as the steps and obligations of a proof by induction."""

from __future__ import annotations

from dataclasses import dataclass, field

from model.language import Expr
from model.prove.any_size.logic.effects import (
    Goal,
    Step,
)
from model.prove.any_size.logic.invariant import Candidate
from model.prove.any_size.logic.signature import Words
from model.prove.any_size.logic.sums import Sums


@dataclass(eq=False)
class Translation:
    """A machine as steps and obligations. ``steps`` have only their simple guards. ``candidates`` are the parts of
    state invariants, and ``goals`` has each step's other obligations. ``unread`` gives the reason for each unsupported
    property. ``some_step`` is deadlock freedom."""

    words: Words
    sums: Sums
    steps: list[Step]
    candidates: list[Candidate] = field(default_factory=list)
    goals: list[dict[str, list[Goal]]] = field(default_factory=list)
    unread: dict[str, str] = field(default_factory=dict)
    some_step: Expr | None = None
