"""An action with stages or named values in TLA+: each pass binds names to the new values of the variables."""

import copy
import re
from collections.abc import Iterable, Mapping
from typing import Final

from model.export.tla.expressions import WIDTH, Writer, hanging, indented
from model.export.tla.names import Names
from model.export.tla.updates import Updates
from model.language import After, Expr, Quantified, Update, VariableBase
from model.language.machine.passes import Pass, passes
from model.language.terms.definitions import Definition, expressions_of, uses_in
from model.language.terms.expressions import Let
from model.language.terms.walking import walk

_MAX_OPERATORS: Final = 4
"""A condition with more named values binds them, because TLC evaluates an operator again at each use."""
_FIRST_RESERVED_KEY: Final = -10
"""Names that belong to no symbol get keys from here downwards, clear of uids and of other writers' negative keys."""


class Passes:
    """The passes of one action, as a chain of bound names.

    - ``bindings``: the lines that bind the names.
    - ``final``: the last name of each variable.
    - ``clashes``: the conditions under which a cell is written twice.
    - ``names``: every name that is in scope after the bindings.

    The names are bound by a quantifier, which TLC evaluates once. It may evaluate a ``LET`` at each use.
    """

    def __init__(self, writer: Writer, updates: tuple[Update, ...], names: Names) -> None:
        self.bindings: list[str] = []
        self.final: dict[VariableBase, str] = {}
        self.clashes: list[str] = []
        self.names = dict(names)
        self._writer = writer
        self._in_last_quantifier: set[str] = set()
        local_variables = dict.fromkeys(update.variable for update in updates if update.variable.is_local)
        for variable in local_variables:
            self.final[variable] = self._bind(variable.name, [self._initial_value(variable)])
        for one_pass in passes(writer.naming.machine, updates):
            self._add_pass(one_pass)

    def reading(self, expressions: Iterable[Expr]) -> Writer:
        """Return a writer that reads the latest names. Each definition in ``expressions`` is bound as a function."""
        # The module's definitions read the variables, not the latest names, so they cannot be used.
        writer = self._writer.written_out()
        writer.functions = {}
        writer.naming = copy.copy(writer.naming)
        latest = {id(variable): name for variable, name in self.final.items()}
        writer.naming.variables = writer.naming.variables | latest

        roots = list(expressions)
        uses = uses_in(roots)
        varying = _quantified_symbols(roots) | _substituted_parameters(uses)
        for definition in uses:
            self._bind_function(writer, definition, varying)
        return writer

    def _add_pass(self, one_pass: Pass) -> None:
        """Bind a name to the new value of each variable that the pass writes."""
        if one_pass.stage:
            for symbol in one_pass.stage.symbols:
                self.names[symbol.uid] = self._writer.naming.value(symbol.domain, one_pass.loop_values[symbol.uid])
        writer = self.reading(expressions_of(one_pass.updates))
        # No guards are given, because they say nothing about the state in the middle of the step.
        writes = Updates(writer, one_pass.updates, (), dict(self.names))
        self.clashes += writes.clashes()
        for variable in writes.variables:
            self.final[variable] = self._bind(variable.name, writes.value(variable))

    def _initial_value(self, local: VariableBase) -> str:
        naming = self._writer.naming
        zero = naming.value(local.domain, 0)
        if not local.sorts:
            return zero
        cell = naming.local("cell", self.names)
        return f"[{cell} \\in {self._writer.product(local.sorts)} |-> {zero}]"

    def _bind_function(self, writer: Writer, definition: Definition, varying: set[int]) -> None:
        """Bind ``definition`` as a function of those parameters that have no fixed value here."""
        fixed = self.names.keys() - varying
        positions = [index for index, parameter in enumerate(definition.parameters) if parameter.uid not in fixed]
        parameters = tuple(definition.parameters[index] for index in positions)
        names = writer.naming.bind(parameters, self.names)
        body = body_of(writer, definition, names)
        if parameters:
            value = [f"[{writer.bounds(parameters, names)} |->", *indented(_append_to_last(body, "]"))]
        else:
            # Without parentheses, {x \in S : p} and {e : x \in S} would be other sets.
            value = hanging("(", _append_to_last(body, ")"))
        name = self._bind(definition.name, value)
        writer.functions[definition] = (name, positions)

    def _bind(self, stem: str, value: list[str]) -> str:
        """Bind a new name to the lines ``value``, and return it."""
        name = self._reserve_name(stem)
        words = re.findall(r"\w+", " ".join(value))
        if self._in_last_quantifier and self._in_last_quantifier.isdisjoint(words):
            # Independent names share a quantifier, because TLC needs stack for each level.
            self.bindings[-1] = self.bindings[-1].removesuffix(" :") + ","
            quantifier = "  "
        else:
            self._in_last_quantifier = set()
            quantifier = "\\E"
        self._in_last_quantifier.add(name)
        self.bindings += hanging(f"{quantifier} {name} \\in {{", _append_to_last(value, "} :"))
        return name

    def _reserve_name(self, stem: str) -> str:
        """Add an unused name to the scope, and return it."""
        number = len(self.names)
        # The suffix sets it apart from the names that quantifiers inside the expressions get.
        name = self._writer.naming.local(f"{stem}_v{number}", self.names)
        self.names[_FIRST_RESERVED_KEY - number] = name
        return name


def condition_lines(writer: Writer, condition: Expr, names: Names, room: int = WIDTH) -> list[str]:
    """Return a guard or a property. A long chain of named values is bound, as TLC evaluates an operator at each use."""
    named_values = [definition for definition in uses_in([condition]) if not definition.is_encoding]
    if len(named_values) <= _MAX_OPERATORS or any(isinstance(node, After) for node in walk(condition)):
        return writer.block(condition, names, room)
    values = Passes(writer, (), names)
    lines = values.reading([condition]).block(condition, values.names, room)
    return _as_value([*values.bindings, *indented(lines)])


def body_of(writer: Writer, definition: Definition, names: Names) -> list[str]:
    """Return the value of ``definition``, after the writes that it follows."""
    if definition.stage is None:
        return writer.block(definition.body, names)
    writes = Passes(writer, definition.deciding, names)
    body = writes.reading([definition.body]).block(definition.body, writes.names)
    if writes.clashes:
        clashes = [f"\\/ {clash}" for clash in writes.clashes]
        body = [*clashes, *hanging("\\/ ", body)]
    return _as_value([*writes.bindings, *indented(body)])


def _quantified_symbols(roots: Iterable[Expr]) -> set[int]:
    """Return the uids of the symbols that quantifiers in ``roots`` bind."""
    quantifiers = (node for root in roots for node in walk(root) if isinstance(node, Quantified))
    return {symbol.uid for quantifier in quantifiers for symbol in quantifier.symbols}


def _substituted_parameters(uses: Mapping[Definition, Iterable[Let]]) -> set[int]:
    """Return the uids of the parameters for which some use passes another value."""
    substituted = set()
    for definition, calls in uses.items():
        for call in calls:
            for parameter, argument in zip(definition.parameters, call.arguments, strict=True):
                if argument is not parameter:
                    substituted.add(parameter.uid)
    return substituted


def _as_value(lines: list[str]) -> list[str]:
    """In an action, TLC would take each quantifier and disjunction as a branch, and run out of stack."""
    return hanging("TRUE = (", _append_to_last(lines, ")"))


def _append_to_last(lines: list[str], ending: str) -> list[str]:
    return [*lines[:-1], lines[-1] + ending]
