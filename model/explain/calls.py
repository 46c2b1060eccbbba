"""Calls of actions as text: ``allocate(app1, node2)``."""

import ast
from collections.abc import Sequence

from model.explain.query import parsed
from model.language import Action, Machine
from model.language.terms.listed import argument_values
from model.results.errors import QueryError
from model.semantics import Instance, Semantics


def read_call(machine: Machine, text: str) -> tuple[str, tuple[str, ...]]:
    """Parse ``allocate(app1, node2)`` into the action's name and arguments. Raises QueryError for anything else."""
    tree = parsed(text)
    name, arguments = (tree.func, tree.args) if isinstance(tree, ast.Call) else (tree, [])
    if not isinstance(name, ast.Name) or (isinstance(tree, ast.Call) and tree.keywords):
        raise QueryError(f"{text!r}: expected an action with its arguments, as in allocate(app1, node2)")
    if all(a.name != name.id for a in machine.actions):
        known = ", ".join(a.name for a in machine.actions)
        raise QueryError(f"{text!r}: {machine.name} has no action {name.id}; it has {known}")
    return name.id, tuple(_word(text, a) for a in arguments)


def instances_of(semantics: Semantics, action: Action, words: Sequence[str]) -> list[Instance]:
    """Return the instances whose first arguments are ``words``. Raises QueryError for a value that there is not."""
    machine, values = semantics.machine, []
    for symbol, raws, word in zip(action.symbols, argument_values(machine, action), words, strict=False):
        known = {machine.show(symbol.domain, raw): raw for raw in raws}
        if word not in known:
            few = ", ".join(list(known)[:20]) + (f" and {len(known) - 20} more" if len(known) > 20 else "")
            raise QueryError(f"{action.name}: {symbol.name} must be one of {few}, not {word}")
        values.append(known[word])
    return [each for each in semantics.instances if each.action is action and list(each.values[: len(words)]) == values]


def _word(text: str, node: ast.expr) -> str:
    match node:
        case ast.Name(id=word):
            return word
        case ast.Constant(value=bool() as value):
            return str(value).lower()
        case ast.Constant(value=str() | int() as value):
            return str(value)
        case ast.UnaryOp(op=ast.USub(), operand=ast.Constant(value=int() as value)):
            return str(-value)
        case ast.Attribute(attr=member):
            return member
    raise QueryError(f"{text!r}: an argument must be an element, an enum member, a number, true or false")
