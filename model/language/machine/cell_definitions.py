"""Finds the machines, functions and classes that a statement of a notebook can reach, and the runs that made them.

An `Environment` may contain too much, which here would doubt a machine because of a helper that it never calls.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from types import CodeType, FunctionType

from gangproof.runtime.cells import CellRun, Notebook
from model.language.python import bytecode
from model.language.python.bindings import Captured
from model.language.python.redirection import code_of
from model.language.terms.environments import Directory, wrapped_by


@dataclass(frozen=True)
class CellDefinition:
    """A global name, and the run that has given it a machine, a function or a class, or a container of functions."""

    name: str
    run: CellRun
    value: object = field(compare=False)
    is_machine: bool
    hides: CellRun | None
    """The run of another cell, whose definition the name would have if all cells ran from the top."""


def used_by(statement: CodeType, notebook: Notebook) -> tuple[frozenset[CellDefinition], set[str]]:
    """Return the definitions of earlier runs, and all global names, that the top-level ``statement`` can reach."""
    namespace = notebook.namespace
    # With a magic such as %%time, the statement is a whole cell, which may not have reached its own definitions yet.
    own = {step.argval for step in bytecode.instructions(statement) if step.opname == "STORE_NAME"}
    defined = {constant.co_name for constant in statement.co_consts if isinstance(constant, CodeType)}
    todo = [(name, namespace[name]) for name in _globals_read(statement) - (own & defined) if name in namespace]
    seen: set[tuple[str, int]] = set()
    found = set()
    for name, value in todo:  # which grows
        if (name, id(value)) in seen:
            continue
        seen.add((name, id(value)))
        held = list(_definitions_in(value, notebook))
        is_machine = issubclass(type(value), Directory)
        if (held or is_machine) and (run := notebook.binder_of(name, value)) is not None:
            expected = notebook.nearest_binder_above(name) if namespace.get(name) is value else None
            is_hidden = expected is not None and expected.cell != run.cell
            found.add(CellDefinition(name, run, value, is_machine, expected if is_hidden else None))
        for definition in held:
            todo.append((definition.__name__, definition))
            if isinstance(definition, FunctionType):
                todo += [(read, namespace[read]) for read in _globals_read(code_of(definition)) if read in namespace]
    return frozenset(found), {name for name, value in todo if namespace.get(name) is value}


def _definitions_in(root: object, notebook: Notebook) -> Iterator[FunctionType | type]:
    """Yield the notebook's functions and classes that ``root`` is or holds."""
    module = notebook.namespace.get("__name__")
    todo = [root]
    seen: dict[int, object] = {}
    while todo:
        value = todo.pop()
        if id(value) in seen:
            continue
        seen[id(value)] = value
        if type(value) is FunctionType:
            if value.__globals__ is notebook.namespace:
                yield value
            todo += [held for cell in value.__closure__ or () for held in Captured(cell, "").values]
            todo += [*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values()]
        elif isinstance(value, type):
            if value.__module__ == module:
                yield value
                todo += [*value.__bases__, *vars(value).values()]
        elif type(value).__module__ == module:
            todo += [type(value), *getattr(value, "__dict__", {}).values()]
        elif isinstance(value, dict):
            todo += value.values()
        elif isinstance(value, list | tuple):
            todo += value
        else:
            todo += wrapped_by(value)


@bytecode.per_code
def _globals_read(code: CodeType) -> frozenset[str]:
    own = (step.argval for step in bytecode.instructions(code) if step.opname == "LOAD_GLOBAL")
    nested = (_globals_read(constant) for constant in code.co_consts if isinstance(constant, CodeType))
    return frozenset(own).union(*nested)
