"""Estimates what the search of a machine costs, from the machine alone, so that a budget does not depend on the clock.

The unit is about a second. The factors were measured on the bundled designs, on a pool of up to 500 jobs, and on a
scheduling cycle of up to 8 workloads. An estimate is usually within a factor of three.
"""

import math
from collections.abc import Iterable
from typing import Final

from model.language import Expr, Machine, Quantified, Symbol
from model.language.terms.definitions import expressions_of
from model.language.terms.listed import argument_values, deciding, listed
from model.language.terms.walking import walk
from model.lowering.shapes import Shapes

_BUILD_PART: Final = 5e-4
_BUILD_EXPRESSION: Final = 1e-4
_COMPILE_OPERATOR: Final = 1e-4
_EVALUATE_OPERATOR: Final = 1e-9
_STORE_SUCCESSOR: Final = 1.5e-7
_ANY_SEARCH: Final = 0.015
"""Even a search of one state sets up its tables and its verdict."""


def cost_to_build(machine: Machine) -> float:
    """The cost of calling the spec function. A variation builds its base, and then reads about half of it again."""
    parts = len(machine.actions) + len(machine.properties)
    own = _BUILD_PART * parts + _BUILD_EXPRESSION * len(_expressions(machine))
    base = getattr(machine, "base", None)
    return own if base is None else own / 2 + cost_to_build(base)


class SearchCost:
    """The costs of compiling and searching ``machine``."""

    def __init__(self, machine: Machine) -> None:
        self._instances: Final = sum(
            math.prod(map(len, argument_values(machine, action))) for action in machine.actions
        )
        self._operators: Final = self._instances + _operators(machine) * _repetitions(machine)
        self.to_compile: Final = _COMPILE_OPERATOR * self._operators

    def of(self, states: int, transitions: int) -> float:
        """The cost of a whole search."""
        return self.to_compile + self.to_search(states, transitions)

    def to_search(self, states: int, transitions: int) -> float:
        """The cost of a search that is compiled already."""
        return _ANY_SEARCH + _EVALUATE_OPERATOR * self._operators * states + _STORE_SUCCESSOR * transitions

    def states_within(self, budget: float) -> int:
        """The states that can be visited after compiling, if half of all instances are enabled in each."""
        return int(budget / (_EVALUATE_OPERATOR * self._operators + _STORE_SUCCESSOR * self._instances / 2))


def _cases(machine: Machine, symbols: Iterable[Symbol]) -> int:
    return math.prod(len(machine.values(symbol.domain)) for symbol in symbols)


def _expressions(machine: Machine) -> list[Expr]:
    roots = [claim.condition for claim in machine.properties]
    for action in machine.actions:
        roots += [*(guard.condition for guard in action.guards), *expressions_of(action.updates)]
    return list(walk(*roots)) if roots else []


def _repetitions(machine: Machine) -> float:
    """Each pass of a loop lowers again what the earlier ones have changed, which is about half of a cycle."""
    stages = (update.stage for action in machine.actions for update in action.updates)
    passes = max((_cases(machine, stage.symbols[:1]) for stage in stages if stage), default=1)
    return max(1, passes / 2)


def _operators(machine: Machine) -> int:
    """The size of ``machine`` when it is unrolled. As in lowering, each shape counts once for all values of its free
    symbols."""
    expressions = _expressions(machine)
    symbols = {expr.uid: expr for expr in expressions if isinstance(expr, Symbol)}
    free_symbols = {shape.number: shape.free for shape in map(Shapes().of, expressions)}
    sizes = {uid: len(machine.values(symbol.domain)) for uid, symbol in symbols.items()}
    for action in machine.actions:
        sizes |= {choice.uid: len(options) for choice in action.choices if (options := listed(choice, action))}
    for expr in expressions:
        if isinstance(expr, Quantified):
            sizes |= {symbol.uid: len(options) for symbol in expr.symbols if (options := deciding(symbol, expr))}
    return sum(math.prod(sizes[uid] for uid in free) for free in free_symbols.values())
