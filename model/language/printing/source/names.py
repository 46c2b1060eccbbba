"""Gives each class, variable and symbol of a machine a Python name that nothing else has, for `describe`.

A spec may call a variable ``first``, which is also a word of the language, or give a variable the name of an action.
In printed source one would hide the other. So the later one gets a number: ``first2``.

Stored files have hashes of that source, so neither these rules nor the order in which names are given may change.
"""

import enum
import keyword
from collections.abc import Iterable, Iterator
from typing import Any, Final

from model.language.machine.machine import Machine
from model.language.terms.expressions import Expr, Operand, Quantified, Symbol
from model.language.terms.properties import Property
from model.language.terms.types import EnumType, domain_type
from model.language.terms.variables import Table, VariableBase
from model.language.terms.walking import walk

INDENT: Final = "    "

type Locals = dict[int, str]
"""The local names at one place in the source: of symbols by their ``uid``, and of saved expressions by their ``id``."""

# The names that `model.language` exported in the first release. A printed variable or class is renamed to avoid them,
# so a change of this list would change digests.
_WORDS = (
    "Action", "After", "Cell", "Const", "Delivery", "Expr", "Fairness", "Guard", "Ite", "Location", "Lookup",
    "Machine", "Message", "Op", "Operand", "Order", "Property", "PropertyKind", "Quantified", "Read", "Record",
    "RecordType", "Scalar", "Sort", "SortDeclaration", "SpecError", "Symbol", "Table", "Update", "Variable",
    "VariableBase", "Variation", "after", "all_", "among", "any_", "choose", "choose_subset", "count_",
    "describe_domain", "each", "first", "implies", "ite", "max_", "min_", "one_of", "predecessor", "record",
    "require", "strong", "successor", "sum_", "weak", "when",
)  # fmt: skip


class Names:
    """The global names in the source of ``machine``."""

    def __init__(self, machine: Machine) -> None:
        self._machine: Final = machine
        self.words: Final = (*_WORDS, "in_order") if any(action.is_staged for action in machine.actions) else _WORDS
        """The names that the source may import."""
        roots = list(_expressions(machine))
        expressions = list(walk(*roots)) if roots else []
        self.enums: Final = _enums(machine, expressions)

        # Actions, properties and symbols keep their names. Classes and variables must avoid those.
        taken = {*self.words, "Enum", "Machine", "m", *keyword.kwlist}
        taken |= {action.name for action in machine.actions}
        taken |= {claim.name for claim in printed_claims(machine)}
        taken |= {symbol.name for symbol in _symbols(machine, expressions)}
        self.classes: Final[dict[Any, str]] = {cls: fresh(cls.__name__, taken) for cls in (*machine.sorts, *self.enums)}
        """The name of each sort and enum."""
        arrays: list[VariableBase | Table[Any]] = [*machine.variables, *machine.tables]
        self._arrays: Final = {id(array): fresh(array.name, taken) for array in arrays}
        self.taken: Final = taken | {variable.name for variable in machine.variables}

    def of_array(self, array: VariableBase | Table[Any]) -> str:
        """Return the name of a variable or a constant. A variable that is local to an action gets one at first use."""
        if id(array) not in self._arrays:
            self._arrays[id(array)] = fresh(f"local_{array.name}", self.taken)
        return self._arrays[id(array)]

    def for_bound(self, symbol: Symbol, scope: Locals) -> str:
        """Return a name for the variable of a loop, a quantifier or a helper, which hides no other name."""
        return fresh(symbol.name, {*scope.values(), *self._of_state(), *self.words})

    def for_choice(self, choice: Symbol, scope: Locals) -> str:
        """Return a name for the result of a ``choose``. It keeps its own, unless a variable has that."""
        others = {*self.taken, *scope.values()} - {choice.name}
        return fresh(choice.name, others | self._of_state())

    def _of_state(self) -> set[str]:
        return {variable.name for variable in self._machine.variables} | set(self._arrays.values())

    def domain(self, domain: object) -> str:
        """Return the values that a variable or a symbol can take, as source."""
        if isinstance(domain, range):
            return f"range({domain.start}, {domain.stop})"
        return "bool" if domain is bool else self.classes[domain]

    def literal(self, value: Operand) -> str:
        """Return a number, a bool or an enum's member as source."""
        if isinstance(value, enum.Enum):
            return f"{self.classes[type(value)]}.{value.name}"
        is_negative = isinstance(value, int) and value < 0
        return f"({value})" if is_negative else repr(value)


def fresh(name: str, taken: set[str]) -> str:
    """Add ``name`` to ``taken``, or else the first free one of name2, name3, ..., and return it."""
    found = name
    number = 1
    while found in taken:
        number += 1
        found = f"{name}{number}"
    taken.add(found)
    return found


def printed_claims(machine: Machine) -> list[Property]:
    """Return the properties, the terminal conditions and the initial constraints."""
    return [*machine.properties, *machine.terminals, *machine.initial_constraints]


def _expressions(machine: Machine) -> Iterator[Expr]:
    for action in machine.actions:
        yield from (guard.condition for guard in action.guards)
        for update in action.updates:
            yield from (*update.indices, update.condition, update.value)
    for claim in printed_claims(machine):
        yield claim.condition
        if claim.trigger is not None:
            yield claim.trigger


def _enums(machine: Machine, expressions: Iterable[Expr]) -> list[type[enum.Enum]]:
    types = [domain_type(variable.domain) for variable in machine.variables]
    types += [expr.type for expr in expressions]
    types += [symbol.type for action in machine.actions for symbol in action.symbols]
    return list(dict.fromkeys(kind.cls for kind in types if isinstance(kind, EnumType)))


def _symbols(machine: Machine, expressions: Iterable[Expr]) -> Iterator[Symbol]:
    for expr in expressions:
        if isinstance(expr, Symbol):
            yield expr
        elif isinstance(expr, Quantified):
            yield from expr.symbols
    for action in machine.actions:
        yield from action.symbols
        for update in action.updates:
            yield from update.binders
    for claim in machine.properties:
        yield from claim.parameters
