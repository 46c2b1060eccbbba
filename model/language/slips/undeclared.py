"""Finds functions that are never used, most often because they lack their decorator.

Such an action never fires and such a property is never checked. This reads bytecode, so it needs no source.
"""

from __future__ import annotations

import ast
import itertools
from collections import ChainMap
from collections.abc import Iterator, Mapping
from types import CodeType, FunctionType
from typing import TYPE_CHECKING

from model.language.data.base import Handle
from model.language.python import bytecode
from model.language.python.blocks import is_read
from model.language.python.bytecode import is_module_code
from model.language.python.errors import Location, definition
from model.language.python.source import nodes_in, source_of
from model.language.terms.properties import PropertyKind

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.slips import Audit

_DECORATORS = {"action", "auxiliary", *(each.value for each in PropertyKind)}


def findings(audit: Audit, machine: Machine) -> Iterator[tuple[Location, str]]:
    """Yield the line of each such function, with its problem."""
    spec = [*audit.scopes.values(), *audit.functions.values()]
    found = [function for code, _ in spec if not is_module_code(code) for function in _unused(code)]
    files = audit.files
    for scope, values in audit.scopes.values():
        if scope.co_filename in files or not is_module_code(scope):
            found += _unused_globals(scope, values, [code for code, _ in spec], machine)
    for function in found:
        yield (
            definition(function),
            f"{function.co_name} is never used, so it is not part of the spec. Add a decorator such as @m.action or "
            "@m.always, or call the function",
        )


def _unused(scope: CodeType) -> Iterator[CodeType]:
    """Yield the public functions that the function ``scope`` defines without a decorator and never mentions."""
    found = bytecode.instructions(scope)
    for i, each in enumerate(found):
        if each.opname != "MAKE_FUNCTION":
            continue
        function, rest = found[i - 1].argval, found[i + 1 :]
        if bytecode.makes_generic_function(function):  # which is called at once
            function = [constant for constant in function.co_consts if isinstance(constant, CodeType)][-1]
            rest = rest[[later.opname for later in rest].index("CALL") + 1 :]
        if function.co_name.startswith("_"):
            continue
        store = next(later for later in rest if later.opname != "SET_FUNCTION_ATTRIBUTE")
        if store.opname != "STORE_LOCAL" or store.argval in scope.co_freevars or store.argval.startswith("_"):
            continue
        if _loaded(scope).isdisjoint(("locals", "globals")):
            if store.argval not in _loaded(scope) or not is_read(scope, store.offset, store.argval):
                yield function


def _unused_globals(
    scope: CodeType, values: Mapping[str, object], spec: list[CodeType], machine: Machine
) -> Iterator[CodeType]:
    """A module or notebook also has unrelated functions, so one counts only if it declares or reads parts of a spec."""
    module = values.maps[-1] if isinstance(values, ChainMap) else values
    cells = machine._audit.cells
    is_top_level = is_module_code(scope)
    defined = {
        name: each for name, each in module.items() if isinstance(each, FunctionType) and each.__globals__ is module
    }
    own = {
        name: each
        for name, each in defined.items()
        if each.__code__.co_filename == scope.co_filename
        or (is_top_level and cells.may_be_a_part(each, defined.values()))
    }
    mentioned = frozenset[str]().union(*map(_loaded, (*spec, *(each.__code__ for each in own.values()))))
    mine = {*map(id, (*machine.variables, getattr(machine, "state", machine.variables)))}
    for name, function in own.items():
        code = function.__code__
        is_used = hasattr(function, "__gangproof_declared__") or hasattr(function, "__gangproof_used__")
        if name.startswith("_") or name in mentioned or code in spec or is_used or _is_mentioned_in_its_cell(code):
            continue
        names = cells.names_in(code.co_filename, values)
        variables = {name for name, each in names.items() if id(each) in mine or _is_handle(each, machine)}
        if _declares_into_parameter(code) or (is_top_level and not variables.isdisjoint(_loaded(code))):
            yield code


def _is_mentioned_in_its_cell(function: CodeType) -> bool:
    """A notebook compiles each statement of a cell separately, so only the source shows all that it mentions."""
    source = source_of(function)
    statements = () if source is None else source.tree.body
    top_level = (each for each in statements if not isinstance(each, ast.FunctionDef | ast.ClassDef))
    nodes = (node for statement in top_level for node in nodes_in(statement))
    return any(isinstance(node, ast.Name) and node.id == function.co_name for node in nodes)


def _is_handle(value: object, machine: Machine) -> bool:
    return isinstance(value, Handle) and getattr(value, "__dict__", {}).get("machine") is machine


def _declares_into_parameter(code: CodeType) -> bool:
    """Return whether ``code`` is like ``def add_properties(m): @m.always ...``, and returns nothing."""
    found, parameters = bytecode.instructions(code), code.co_varnames[: code.co_argcount]
    declares = any(
        each.opname == "LOAD_ATTR" and each.argval in _DECORATORS and before.argval in parameters
        for before, each in itertools.pairwise(found)
    )
    return (
        declares
        and any(isinstance(each, CodeType) for each in code.co_consts)
        and None in (found[-1].argval, found[-2].argval)
    )


@bytecode.per_code
def _loaded(code: CodeType) -> frozenset[str]:
    """The names that ``code`` reads, including the outer names that its nested functions read."""
    own = (each.argval for each in bytecode.instructions(code) if each.opname in ("LOAD_LOCAL", "LOAD_GLOBAL"))
    nested = [each for each in code.co_consts if isinstance(each, CodeType)]
    return frozenset(own).union(*(_loaded(each).difference(each.co_varnames) for each in nested))
