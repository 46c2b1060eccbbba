"""Estimates what the search of a machine costs, from the machine alone, so that a budget does not depend on the clock.

The unit is about a second. The factors were measured on the bundled designs and on a pool of up to 500 jobs.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from typing import Final

from model.language import Expr, Machine, Quantified, Symbol
from model.language.terms.definitions import expressions_of
from model.language.terms.walking import children

_BUILD_PART: Final = 5e-3
_COMPILE_OPERATOR: Final = 8e-5
_EVALUATE_OPERATOR: Final = 5e-10
_STORE_SUCCESSOR: Final = 1.5e-7


def cost_to_build(machine: Machine) -> float:
    """The cost of calling the spec function."""
    return _BUILD_PART * (len(machine.actions) + len(machine.properties))


class SearchCost:
    """The costs of compiling and searching ``machine``."""

    def __init__(self, machine: Machine) -> None:
        self._instances: Final = sum(_cases(machine, action.symbols) for action in machine.actions)
        self._operators: Final = self._instances + _operators(machine)
        self.to_compile: Final = _COMPILE_OPERATOR * self._operators

    def of(self, states: int, transitions: int) -> float:
        """The cost of a whole search."""
        return self.to_compile + _EVALUATE_OPERATOR * self._operators * states + _STORE_SUCCESSOR * transitions

    def states_within(self, budget: float) -> int:
        """The states that can be visited after compiling, if half of all instances are enabled in each."""
        return int(budget / (_EVALUATE_OPERATOR * self._operators + _STORE_SUCCESSOR * self._instances / 2))


def _cases(machine: Machine, symbols: Iterable[Symbol]) -> int:
    return math.prod(len(machine.values(symbol.domain)) for symbol in symbols)


def _operators(machine: Machine) -> int:
    """The size of ``machine`` when it is unrolled: each expression once for all values of its free symbols."""
    free: dict[int, dict[int, Symbol]] = {}

    def symbols_of(expr: Expr) -> dict[int, Symbol]:
        if id(expr) not in free:
            inside = {uid: symbol for child in children(expr) for uid, symbol in symbols_of(child).items()}
            for bound in expr.symbols if isinstance(expr, Quantified) else ():
                inside.pop(bound.uid, None)
            free[id(expr)] = {expr.uid: expr} if isinstance(expr, Symbol) else inside
        return free[id(expr)]

    roots = [claim.condition for claim in machine.properties]
    for action in machine.actions:
        roots += [*(guard.condition for guard in action.guards), *expressions_of(action.updates)]
    for root in roots:
        symbols_of(root)
    return sum(_cases(machine, symbols.values()) for symbols in free.values())
