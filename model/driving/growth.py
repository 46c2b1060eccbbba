"""Recognises a run that needs more elements than the spec has, such as a third record of an autoscaler.

That is no fault of the scheduler. But a pod on a third of two nodes is one, so only a step that creates its element
counts: an unused element may take it, and it sets the status of that element.
"""

from __future__ import annotations

import re
from collections.abc import Collection

from model.language import Action, Expr, Read, Sort, Symbol
from model.language.terms.definitions import stage_of
from model.language.terms.walking import free_symbols, operands, walk
from model.semantics import Semantics, State


class SpecTooSmall(Exception):
    """The scheduler has created an element that the spec lacks. The message is about that element."""


class Growth:
    """The elements that the actions of one machine create, apart from its ``inputs``."""

    def __init__(self, semantics: Semantics, start: State, inputs: Collection[str]) -> None:
        self._semantics = semantics
        self._start = start
        actions = (action for action in semantics.machine.actions if action.name not in inputs)
        self._created = [symbol for action in actions for symbol in action.symbols if self._creates(action, symbol)]

    def check_argument(self, symbol: Symbol, name: str) -> None:
        """Raise SpecTooSmall if ``name`` is a further element, and the action of ``symbol`` creates it."""
        if any(symbol is created for created in self._created):
            self._check(symbol, name)

    def check_text(self, text: str) -> None:
        """Raise SpecTooSmall if an observation has a further element of a sort whose elements are created."""
        for name in re.findall(r"\w+", text):
            for symbol in self._created:
                self._check(symbol, name)

    def _check(self, symbol: Symbol, name: str) -> None:
        assert isinstance(symbol, Sort)
        names = self._semantics.machine.sorts[type(symbol)].names
        stem = re.escape(names[-1].rstrip("0123456789"))
        last = re.fullmatch(rf"{stem}(\d+)", names[-1])
        further = re.fullmatch(rf"{stem}(\d{{1,9}})", name)
        if last and further and int(further[1]) > int(last[1]):
            raise SpecTooSmall(f"{name}, but the spec has only {len(names)} of {type(symbol).__name__}")

    def _creates(self, action: Action, symbol: Symbol) -> bool:
        if not isinstance(symbol, Sort):
            return False
        assigned = (update.indices for update in action.updates if not update.adds)
        if not any(len(indices) == 1 and indices[0] is symbol for indices in assigned):
            return False
        guards = (guard.condition for guard in action.guards if stage_of(guard.condition) is None)
        own = [part for guard in guards for part in operands(guard, "&") if _is_about(part, symbol)]
        unused = {symbol.uid: self._semantics.machine.sorts[type(symbol)].size - 1}
        return all(self._semantics.evaluate(part, self._start, unused) for part in own)


def _is_about(condition: Expr, element: Symbol) -> bool:
    """Return whether ``condition`` depends on nothing but the cells of ``element``."""
    reads = [part for part in walk(condition) if isinstance(part, Read)]
    is_own = all(any(index is element for index in read.indices) for read in reads)
    return bool(reads) and is_own and all(symbol is element for symbol in free_symbols(condition))
