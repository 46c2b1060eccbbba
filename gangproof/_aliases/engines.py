"""Released functions of the explorer and the solver."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

if TYPE_CHECKING:
    from model.language import Action, Expr, Operand
    from model.language.mutation import Edit
    from model.language.terms.tracing import Recording, Stage
    from reference.cluster import Cluster
    from solver_placement.classes.kinds import NodeKind

Bits = NDArray[Any]


def strong_components(
    offsets: NDArray[np.int64], targets: NDArray[np.int32], label: NDArray[np.int32]
) -> tuple[NDArray[np.int32], int]:
    """Return the component of each node and their number. Edges count between nodes of one label, unless it is < 0."""
    import networkx as nx

    inside = np.flatnonzero(label[: len(offsets) - 1] >= 0).tolist()
    graph = nx.DiGraph(
        {v: [w for w in targets[offsets[v] : offsets[v + 1]].tolist() if label[w] == label[v]] for v in inside}
    )
    component, count = np.full(len(label), -1, np.int32), 0
    for count, members in enumerate(nx.strongly_connected_components(graph), 1):
        component[list(members)] = count - 1
    return component, count


def find_hopeless(cluster: Cluster, kinds: Sequence[NodeKind], weightless: bool = False) -> dict[str, str]:
    from solver_placement.classes import presolve
    from solver_placement.classes.accounts import Accounts

    return presolve.find_hopeless(cluster, kinds, Accounts(cluster), weightless)


def current_stage() -> tuple[Recording, Stage | None] | None:
    from model.language.terms.tracing import OPEN

    return None if OPEN.recording is None else (OPEN.recording, OPEN.recording.stage)


def note_use(made_in: object, variables: object) -> None:
    """Do nothing: a value keeps its meaning across a loop, so its use needs no check."""


def without_guard(action: str, text: str) -> Edit:
    """Drop the one guard whose expanded text contains ``text``. `drop_guard` takes a name or source text instead."""
    return _guard_edit(action, text, f"{action} without the guard {text}", None)


def with_guard(action: str, text: str, by: Callable[[Expr], Operand]) -> Edit:
    """Replace that guard with ``by(guard)``. `replace_guard` takes a name or source text instead."""
    return _guard_edit(action, text, f"{action} with the guard {text} replaced", by)


def edited(action: Action) -> Action:
    """Return ``action``: edits now apply after a spec is built, so none is pending. The same goes for the next two."""
    return action


def written(machine: object, name: str, body: Callable[..., None]) -> Callable[..., None]:
    return body


def beside(machine: object, name: str) -> list[Callable[..., None]]:
    return []


def _guard_edit(action: str, text: str, what: str, by: Callable[[Expr], Operand] | None) -> Edit:
    from model.language import Guard, SpecError
    from model.language.mutation import Edit
    from model.language.terms.expressions import boolean

    def change(old: Action) -> Action:
        found = [number for number, each in enumerate(old.guards) if text in repr(each.condition)]
        if len(found) != 1:
            guards = "; ".join(repr(each.condition) for each in old.guards)
            raise SpecError(f"{len(found)} guards of {action} contain {text!r}, expected one. It has: {guards}", old.at)
        before, (guard, *after) = old.guards[: found[0]], old.guards[found[0] :]
        new = [] if by is None else [Guard(boolean(by(guard.condition), "with_guard()"), guard.at)]
        return replace(old, guards=(*before, *new, *after))

    return Edit(action, what, change)
