"""Prints a machine as Python source that builds it again, with parameters substituted and helpers inlined.

A checkpoint must notice that its spec has changed, but not that a comment or a helper's name has. So a machine's
*digest* is a hash of this one canonical text. A guard ``fits(j)`` with the parameter ``quota=3`` comes out as::

    @m.action
    def admit(j: Job) -> None:
        require((used + size[j]) <= 3)
        used.next += size[j]

Stored files have those hashes, so **no character of the output may change**.

This file lays out the module, its actions and its properties. The package `source` prints their parts. Besides
`describe`, `describe_parts` prints each action and property alone, so that a proof can compare machines of different
sizes.

Local variables, nested loops and guards that follow writes are printed in full, but not as source that runs.
"""

import copy
import enum
import keyword
from collections.abc import Iterable, Iterator, Mapping, Sequence

from model.language.machine.machine import Machine
from model.language.machine.relinking import inlined
from model.language.printing.source.declarations import declarations
from model.language.printing.source.expressions import ExpressionPrinter
from model.language.printing.source.names import INDENT, Locals, Names, fresh, printed_claims
from model.language.printing.source.writes import WritePrinter
from model.language.terms.components import Action
from model.language.terms.definitions import Definition
from model.language.terms.expressions import Expr, Symbol
from model.language.terms.fairness import Fairness
from model.language.terms.properties import Property, PropertyKind
from model.language.terms.walking import free_symbols

_LISTS_OF_PARTS = ("actions", "properties", "terminals", "initial_constraints")


def describe(machine: Machine, docs: Mapping[str, str] | None = None) -> str:
    """``machine`` as the source of a module with one spec function. ``docs`` replaces all docstrings, by name."""
    # The language shares some expressions of its own accord, as for argmin, and calls them *encodings*. Stored digests
    # have each one written out. That is slow, so it is skipped for a spec with local variables, of which no such digest
    # was stored.
    if not any(update.variable.is_local for action in machine.actions for update in action.updates):
        machine = inlined(machine, lambda definition: definition.is_encoding)
    return "\n".join(_Printer(machine, docs).module()) + "\n"


def describe_parts(machine: Machine) -> list[str]:
    """The source of each enum of the state, each action and each property. None depends on another action."""
    only_state = copy.copy(machine)
    for list_name in _LISTS_OF_PARTS:
        setattr(only_state, list_name, [])
    enums_of_state = Names(only_state).enums
    texts = list(map(_members, enums_of_state))
    for list_name in _LISTS_OF_PARTS:
        for part in getattr(machine, list_name):
            # In a machine of its own, no other part can take a name that this one wants.
            alone = copy.copy(only_state)
            setattr(alone, list_name, [part])
            printer = _Printer(alone, all_actions=machine.actions)
            further_enums = printer.names.enums[len(enums_of_state) :]
            lines = [*printer.actions(), *printer.claims(), *printer.functions, *map(_members, further_enums)]
            texts.append("\n".join(lines).strip())
    return texts


def _members(kind: type[enum.Enum]) -> str:
    return f"{kind.__name__}: {', '.join(member.name for member in kind)}"


def describe_expression(machine: Machine, expr: Expr) -> str:
    """``expr``, of ``machine``, as Python source."""
    return _Printer(machine).expressions.text(expr, _own_names(free_symbols(expr)))


def _own_names(symbols: Iterable[Symbol]) -> Locals:
    """Return the scope in which each of these parameters or bound variables has the name that the spec gave it."""
    return {symbol.uid: symbol.name for symbol in symbols}


class _Printer:
    """Prints one machine. Most methods yield lines.

    Without ``docs`` it prints the machine's own docstrings. If ``machine`` has only a part of a spec, ``all_actions``
    are those of the whole.
    """

    def __init__(
        self, machine: Machine, docs: Mapping[str, str] | None = None, all_actions: Sequence[Action] | None = None
    ) -> None:
        self._machine = machine
        self._docs = docs
        self._all_actions = machine.actions if all_actions is None else all_actions
        self.names = Names(machine)
        self.expressions = ExpressionPrinter(self.names, self._function_for)
        self._writes = WritePrinter(self.names, self.expressions)
        self.functions: list[str] = []
        """The lines of a function for each shared expression (``let``) that has been printed so far."""
        self._function_names: dict[Definition, str] = {}

    def module(self) -> Iterator[str]:
        """Yield the whole text: the imports, the classes and the spec function."""
        machine = self._machine
        behaviour = [*self.actions(), *self.claims()]  # first, because printing these collects the functions
        body = [*declarations(machine, self.names), *self.functions, *behaviour]
        yield from self._imports("\n".join(body))
        yield from self._classes()
        name = machine.name if machine.name.isidentifier() and not keyword.iskeyword(machine.name) else "spec"
        yield from ("", "", f"def {fresh(name, self.names.taken)}() -> Machine:")
        for line in [f"m = Machine({machine.name!r})", *body, "", "return m"]:
            yield INDENT + line if line else ""

    def _imports(self, body: str) -> Iterator[str]:
        used = [word for word in self.names.words if f"{word}(" in body]
        used += ["Expr"] if printed_claims(self._machine) else []
        used += [word for word in ("Machine", "Sort") if word not in used]
        if self.names.enums:
            yield from ("from enum import Enum", "")
        yield f"from model.language import {', '.join(sorted(used))}"

    def _classes(self) -> Iterator[str]:
        for sort in self._machine.sorts:
            yield from ("", "", f"class {self.names.classes[sort]}(Sort):", f"{INDENT}pass")
        for kind in self.names.enums:
            yield from ("", "", f"class {self.names.classes[kind]}(Enum):")
            yield from (f"{INDENT}{member.name} = {position}" for position, member in enumerate(kind))

    def _function_for(self, definition: Definition) -> str:
        """Print a shared expression as a function, once, and return its name."""
        if definition not in self._function_names:
            name = fresh(f"let_{definition.name}", self.names.taken)
            self._function_names[definition] = name
            scope: Locals = {}
            for symbol in definition.parameters:
                scope[symbol.uid] = self.names.for_bound(symbol, scope)
            lines = list(self._writes.lines(definition.updates, scope))  # a guard that follows writes has those
            lines.append(f"return {self.expressions.bare(definition.body, scope)}")
            self.functions += ["", f"def {name}({', '.join(scope.values())}):", *(INDENT + line for line in lines)]
        return self._function_names[definition]

    def _signature(self, parameters: Iterable[Symbol]) -> str:
        return ", ".join(f"{symbol.name}: {self.names.classes[symbol.domain]}" for symbol in parameters)

    def _docstring(self, part: Action | Property) -> Iterator[str]:
        doc = part.doc if self._docs is None else self._docs.get(part.name)
        if doc:
            yield repr(doc)

    # ---- actions

    def actions(self) -> Iterator[str]:
        """Yield each action with its decorator and its signature."""
        for action in self._machine.actions:
            yield from ("", "@m.action", f"def {action.name}({self._signature(action.parameters)}) -> None:")
            yield from (INDENT + line for line in self._body(action))

    def _body(self, action: Action) -> Iterator[str]:
        yield from self._docstring(action)
        scope = _own_names(action.parameters)
        for choice in action.choices:
            scope[choice.uid] = self.names.for_choice(choice, scope)
            yield f"{scope[choice.uid]} = choose({self.names.domain(choice.domain)}, {choice.name!r})"
        if action.guards:
            guards = [self.expressions.bare(guard.condition, scope) for guard in action.guards]
            yield f"require({', '.join(guards)})"
        yield from self._writes.lines(action.updates, scope)

    # ---- properties

    def claims(self) -> Iterator[str]:
        """Yield the properties, the terminal conditions and the initial constraints."""
        for claim in printed_claims(self._machine):
            decorator = f"@m.{claim.kind.value}"
            if claim.kind.is_liveness:
                decorator += f"(fairness=[{', '.join(map(self._fairness, claim.fairness))}])"
            annotation, results = self._returned(claim)
            yield from ("", decorator, f"def {claim.name}({self._signature(claim.parameters)}) -> {annotation}:")
            yield from (INDENT + line for line in self._docstring(claim))
            yield f"{INDENT}return {', '.join(results)}"

    def _returned(self, claim: Property) -> tuple[str, Sequence[str]]:
        """Return the type of what the function of ``claim`` returns, and the values."""

        def source(condition: Expr) -> str:
            return self.expressions.bare(condition, _own_names(claim.parameters))

        if claim.counted:  # a ``finitely_often`` that returns actions; these are their names
            return "object", claim.counted
        if claim.kind is PropertyKind.FINITELY_OFTEN:  # it returns the event that must stop
            return "Expr | bool", [source(claim.event)]
        if claim.trigger is None:  # of the remaining kinds, only ``leads_to`` has one, and returns a pair
            return "Expr | bool", [source(claim.condition)]
        return "tuple[Expr | bool, Expr | bool]", [source(claim.trigger), source(claim.condition)]

    def _fairness(self, fairness: Fairness) -> str:
        if not fairness.progress:
            return str(fairness)
        # ``m.progress(but=...)`` stores the actions that it covers, but is written with those that it leaves out.
        others = [action.name for action in self._all_actions if not any(action is fair for fair in fairness.actions)]
        return f"m.progress(but=[{', '.join(others)}])" if others else "m.progress()"
