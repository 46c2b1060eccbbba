"""Recognises a run in which a scheduler's code needs more elements than its spec has.

A spec has a fixed number of elements of each sort, such as two nodes and two records of an autoscaler. Code has no such
bound, so a test may get either of these steps:

    create(record3)          no fault: the spec is too small, and the run just ends
    allocate(app1, node3)    a fault: the cluster has no such node

The difference is that ``create`` brings its element into being. We say that an action *creates* an argument if it
assigns a cell of just that element, such as ``status[r]``, and if its guards on the element admit an unused one.

A further element is known by its name, which continues the numbering of the sort. To be too generous here would hide
a real fault, so every other unknown name is one.
"""

import re
import string
from collections.abc import Collection

from model.language import Action, Expr, Read, Sort, Symbol
from model.language.terms.definitions import stage_of
from model.language.terms.walking import free_symbols, operands, walk
from model.semantics import Semantics, State


class SpecTooSmall(Exception):
    """The scheduler has created an element that the spec lacks. The message is about that element."""


class Growth:
    """The elements that the actions of one machine create. Its ``inputs`` do not count, because we choose those."""

    def __init__(self, semantics: Semantics, initial: State, inputs: Collection[str]) -> None:
        self._semantics = semantics
        self._initial = initial
        self._created = [
            symbol
            for action in semantics.machine.actions
            if action.name not in inputs
            for symbol in action.symbols
            if isinstance(symbol, Sort) and self._creates(action, symbol)
        ]
        """The parameters whose action creates them. A parameter is an instance of its sort."""

    def check_argument(self, symbol: Symbol, name: str) -> None:
        """Raise SpecTooSmall if ``name`` is a further element, and the action of ``symbol`` creates it."""
        for created in self._created:
            if symbol is created:  # `==` would build an expression
                self._raise_if_further(type(created), name)

    def check_text(self, text: str) -> None:
        """Raise SpecTooSmall if the driver's observation has a further element of a sort whose elements are created."""
        for name in re.findall(r"\w+", text):
            for created in self._created:
                self._raise_if_further(type(created), name)

    def _raise_if_further(self, sort: type[Sort], name: str) -> None:
        """If the last element of the sort is ``record2``, the further ones are ``record3``, ``record4`` and so on."""
        names = self._semantics.machine.sorts[sort].names
        stem = re.escape(names[-1].rstrip(string.digits))
        last = re.fullmatch(rf"{stem}(\d+)", names[-1])
        given = re.fullmatch(rf"{stem}(\d{{1,9}})", name)  # `int` refuses thousands of digits
        if last and given and int(given[1]) > int(last[1]):
            raise SpecTooSmall(f"{name}, but the spec has only {len(names)} of {sort.__name__}")

    def _creates(self, action: Action, element: Sort) -> bool:
        assignments = (update for update in action.updates if not update.adds)
        if not any(len(update.indices) == 1 and update.indices[0] is element for update in assignments):
            return False
        # The guard of a later substep is about the state in the middle of the action.
        guards = (guard.condition for guard in action.guards if stage_of(guard.condition) is None)
        conditions = [part for guard in guards for part in operands(guard, "&") if _is_only_about(part, element)]
        # The last element in the initial state stands for an unused one.
        last = self._semantics.machine.sorts[type(element)].size - 1
        return all(self._semantics.evaluate(condition, self._initial, {element.uid: last}) for condition in conditions)


def _is_only_about(condition: Expr, element: Symbol) -> bool:
    """Return whether ``condition`` depends on the cells of ``element``, and on nothing else."""
    reads = [part for part in walk(condition) if isinstance(part, Read)]
    reads_only_its_cells = all(any(index is element for index in read.indices) for read in reads)
    has_no_other_parameter = all(symbol is element for symbol in free_symbols(condition))
    return bool(reads) and reads_only_its_cells and has_no_other_parameter
