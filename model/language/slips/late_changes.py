"""Finds a Python value that changes after an action or a property has read it.

    reasons = [has_room]

    @m.action
    def start(j: Job) -> None:
        require(any_(reason(j) for reason in reasons))

    reasons.append(is_urgent)

A body runs once, when it is declared, so ``start`` never sees ``is_urgent``. An ordinary function would. Many late
changes are harmless, such as a further key in a dictionary. So the body runs again with the present values, and the
change is a slip only if that gives another action or property.

Two kinds of names keep the value that they had at the declaration. One is the variable of a loop, or a name that a loop
assigns so that it can declare a property in each round. The other is a global name, which a later cell of a notebook
may use for something else.
"""

import ast
import contextlib
import copy
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from model.language.python.bindings import Binding, Contents, Entry
from model.language.python.errors import Location, SpecError
from model.language.python.source import nodes_in
from model.language.slips.names import Names
from model.language.terms.amendments import amending
from model.language.terms.components import Action
from model.language.terms.properties import Property
from model.language.terms.shapes import Shapes

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def findings(machine: Machine, names: Names) -> Iterator[tuple[Location, str]]:
    """Yield the line of each action and property that a later change would have affected, with the problem."""
    parts: list[Action | Property] = [*machine.actions, *machine._claims()]
    for part in parts:
        environments = () if part.rerun is None else part.rerun.environments
        rebound = (
            place for environment in environments if not environment.is_bundled for place in environment.rebound()
        )
        changed = [place for place in rebound if not _keeps_its_value(place, names)]
        if changed and _would_differ(machine, part, changed):
            name = changed[0].name or "a default argument"
            yield (
                part.at,
                f"{name} changes after {part.name} is declared, and {part.name} does not see the change. Give {name} "
                "its final value first, or use a second name",
            )


def _keeps_its_value(place: Binding, names: Names) -> bool:
    if isinstance(place, Contents):
        return False
    is_global = isinstance(place, Entry) and "__builtins__" in place.owner
    return is_global or place.name in _assigned_in_loops(names)


def _assigned_in_loops(names: Names) -> Iterator[str]:
    """Yield the variables of loops, and the names and attributes that a loop assigns if it may declare something."""
    loops = (node for file in names.files.values() for node in file.nodes() if isinstance(node, ast.For | ast.While))
    for loop in loops:
        nodes = list(nodes_in(loop))
        if not any(map(_may_declare, nodes)):  # such as a loop that only adds up a limit
            nodes = list(ast.walk(loop.target)) if isinstance(loop, ast.For) else []
        for node in nodes:
            match node:
                case ast.Name(id=name, ctx=ast.Store()) | ast.Attribute(attr=name, ctx=ast.Store()):
                    yield name
                case ast.FunctionDef(name=name):
                    yield name


def _may_declare(node: ast.AST) -> bool:
    """Return whether ``node`` defines a function, or calls one for its effect."""
    is_bare_call = isinstance(node, ast.Expr) and isinstance(node.value, ast.Call)
    return is_bare_call or isinstance(node, ast.FunctionDef | ast.Lambda)


def _would_differ(machine: Machine, part: Action | Property, changed: Iterable[Binding]) -> bool:
    """Return whether ``part`` is something else if its body sees the present values of the ``changed`` places."""
    assert part.rerun is not None
    scratch = machine.without_slips()
    for field in machine._CHANGEABLE:  # a body may add variables to the machine that reads it
        setattr(scratch, field, copy.copy(getattr(machine, field)))
    try:
        with _at_present_values(changed), amending(scratch, scratch._amendments):
            return Shapes(part.name, getattr(machine, "_successors", {})).differ(part, part.rerun())
    except SpecError:
        return True


@contextlib.contextmanager
def _at_present_values(places: Iterable[Binding]) -> Iterator[None]:
    """Keep a rerun from restoring the values that ``places`` had at the declaration."""
    declared = [(place, place.values) for place in places]
    try:
        for place, _ in declared:
            place.values = place.read()
        yield
    finally:
        for place, values in declared:
            place.values = values
