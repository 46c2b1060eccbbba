"""Selects the top-level statements of a module or notebook on which the values of some global names depend.

If a spec reads ``LIMIT``, then ``base = room(2)`` and ``LIMIT = base + 1`` matter, but ``print(room(3))`` does not.
"""

import ast
import contextlib
import copy
import functools
import linecache
import sys
import warnings
from collections.abc import Iterator, Mapping, Sequence
from types import CodeType, ModuleType
from typing import Any, NamedTuple, cast

from gangproof.runtime.owners import owner_of
from model.language.python.bytecode import is_module_code
from model.language.python.source import remember, source_of
from model.language.terms.environments import Directory, names_in
from model.language.variations.outside.operations import operations
from model.language.variations.outside.runs import Run, Stretch


class Statement(NamedTuple):
    """A top-level statement, compiled on its own. ``undecorated`` is its ``code`` without decorators."""

    node: ast.stmt
    code: CodeType
    undecorated: CodeType

    def code_in(self, module: Mapping[str, Any]) -> CodeType:
        """Leave out decorators such as ``@pytest.fixture``. They have not called a function that is still callable."""
        node = self.node
        if not isinstance(node, ast.FunctionDef | ast.ClassDef) or not callable(module.get(node.name)):
            return self.code
        origins = [module.get(_first_name(decorator)) for decorator in node.decorator_list]
        are_from_libraries = all(isinstance(origin, ModuleType) and not owner_of(origin).is_spec for origin in origins)
        return self.undecorated if are_from_libraries else self.code


def _first_name(node: ast.expr) -> str:  # `pytest` in `pytest.fixture(scope="module")`
    match node:
        case ast.Call(inner) | ast.Attribute(inner):
            return _first_name(inner)
    return node.id if isinstance(node, ast.Name) else ""


def statements_of(module: Mapping[str, Any], code: CodeType | None) -> list[Statement]:
    """Return the statements of the module with these global names. ``code`` is any of its functions."""
    if "_ih" in module:  # the cells that IPython has run
        return [found for number, cell in enumerate(module["_ih"]) for found in _compiled(f"In[{number}]", cell)]
    if code is not None:
        return _compiled(code.co_filename, "".join(remember(code)))
    file = module.get("__file__") or ""
    return _compiled(file, "".join(linecache.getlines(file)))


@functools.lru_cache(maxsize=1_000)  # enough for the cells of a long notebook
def _compiled(file: str, text: str) -> list[Statement]:
    """Compile each statement on its own, apart from ``if __name__ == ...``."""
    found = []
    with contextlib.suppress(SyntaxError, ValueError), warnings.catch_warnings(action="ignore"):
        for node in ast.parse(text).body:
            match node:
                case ast.If(test=ast.Compare(ast.Name("__name__"))):
                    continue
                case ast.FunctionDef(decorator_list=[first, *_]) | ast.ClassDef(decorator_list=[first, *_]):
                    plain = copy.copy(node)
                    plain.decorator_list = []
                    plain.lineno = first.lineno  # by which its code is identified
                    found.append(Statement(node, _compile(node, file), _compile(plain, file)))
                case _:
                    code = _compile(node, file)
                    found.append(Statement(node, code, code))
    return found


def _compile(node: ast.stmt, file: str) -> CodeType:
    flags = ast.PyCF_ALLOW_TOP_LEVEL_AWAIT  # as in a notebook
    return cast(CodeType, compile(ast.Module([node], []), file, "exec", flags))


def contributing(runs: Sequence[tuple[Statement, Run]], module: Mapping[str, Any], wanted: set[str]) -> list[Run]:
    """Return the runs that assign or change what is ``wanted``. Add the names that they read to that set."""
    changed_by = {run: run.changed_globals() for _, run in runs}
    found: list[Run] = []
    read_at_the_end = wanted.copy()
    while True:  # walk backwards, until a pass finds no further run
        count = len(found)
        read_later = read_at_the_end.copy()
        for statement, run in reversed(runs):
            if run.assigned and all(isinstance(module.get(name), Directory) for name in run.assigned):
                continue  # it assigns machines, which are left to the search of their own scopes
            if run.assigned & read_later or changed_by[run] & wanted:
                if isinstance(statement.node, ast.Assign | ast.FunctionDef | ast.ClassDef):
                    read_later -= run.assigned  # it overwrites what earlier statements gave
                read_later |= _names_read(run.code)
                wanted |= names_in(run.code)
                if isinstance(statement.node, ast.FunctionDef | ast.ClassDef):  # its body runs when it is called
                    read_at_the_end |= _names_read(run.code)
                if run not in found:
                    found.append(run)
        if len(found) == count:
            return found


def _names_read(code: CodeType) -> set[str]:
    nested = (names_in(constant) for constant in code.co_consts if isinstance(constant, CodeType))
    return {step.argument for step in operations(code) if step.opname in ("LOAD_NAME", "LOAD_GLOBAL")}.union(*nested)


def defines(code: CodeType, name: str) -> bool:
    """Return whether ``code`` has the definition of the function or class ``name``."""
    return any(isinstance(constant, CodeType) and constant.co_qualname == name for constant in code.co_consts)


def imported(statement: Statement, module: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    """Yield the global names of each module that ``statement`` imports."""
    if isinstance(statement.node, ast.FunctionDef | ast.ClassDef):
        return
    for node in ast.walk(statement.node):
        names = []
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):  # each imported name may be a submodule
            package = str(module.get("__package__")).rsplit(".", node.level - 1)[0] if node.level else None
            origin = ".".join(filter(None, [package, node.module]))
            names = [origin, *(f"{origin}.{alias.name}" for alias in node.names)]
        yield from (vars(sys.modules[name]) for name in names if name in sys.modules)


def running_statement(caller: Stretch) -> Stretch:
    """Cut the code of a module down to the statement that it was running. `contributing` selects among the others."""
    if not is_module_code(caller.code) or caller.offsets is None or (source := source_of(caller.code)) is None:
        return caller
    steps = operations(caller.code)
    running_line = next(step.line for step in steps if step.end not in caller.offsets)
    first_line = max((node.lineno for node in source.tree.body if node.lineno <= running_line), default=0)
    start = next(step.end for step in steps if step.line >= first_line)
    return caller._replace(offsets=range(start, caller.offsets.stop))


def names_mentioned(stretch: Stretch) -> frozenset[str]:
    """Return the global names and attributes in the part of the code that has run."""
    if stretch.offsets is None or not is_module_code(stretch.code):
        return names_in(stretch.code)
    arguments = [step.argument for step in operations(stretch.code) if step.end in stretch.offsets]
    nested = (names_in(argument) for argument in arguments if isinstance(argument, CodeType))
    return frozenset(argument for argument in arguments if isinstance(argument, str)).union(*nested)
