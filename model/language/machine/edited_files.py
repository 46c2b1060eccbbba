"""Finds the files that a machine depends on, and that were edited after a notebook had imported them.

The search begins at the code that has declared the machine, and follows import statements. So an edit of ``limits.py``
counts if ``design.py`` has ``from limits import QUOTA``, but an edit of the notebook's ``charts.py`` does not.
"""

import ast
import contextlib
import functools
import importlib.util
import itertools
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from types import CodeType

from gangproof.runtime.cells import Notebook
from gangproof.runtime.imports import Import, Imports, Moment, is_editable, source_in
from gangproof.runtime.user_files import SourceOnly
from model.language.python.source import remember

type Scopes = Iterable[tuple[CodeType, Mapping[str, object]]]
"""The functions, modules and cells that have declared a machine, with the values of their names."""


def edited_files(scopes: Scopes, built: Moment, notebook: Notebook) -> Iterator[Path]:
    """Yield the files whose present text is not the one behind a machine that was created at ``built``."""
    imports = notebook.imports
    read_in_cells: set[str] = set()
    modules: set[str] = set()
    for code, values in scopes:
        module = str(values.get("__name__"))
        if module == notebook.namespace.get("__name__"):
            read_in_cells.update(name for part in _nested(code) for name in (part.co_name, *part.co_names))
        elif isinstance(values.get("__loader__"), SourceOnly) and module not in built.loaded:
            # gangproof reads FILE.py:FUNCTION again in each call, but the notebook may have imported its modules.
            modules.update(_imported_by("".join(remember(code)), str(values.get("__package__") or "")))
        elif is_editable(code.co_filename):
            modules.add(module)
            if _is_replaced(code, imports.history(module)):
                yield Path(code.co_filename)
    modules.update(_imported_for(read_in_cells, notebook))
    for version in _with_dependencies(modules, built, imports):
        if source_in(version.file) != version.source:
            yield version.file


def _with_dependencies(modules: Iterable[str], built: Moment, imports: Imports) -> Iterator[Import]:
    """Reloading a module does not renew the values that others have taken from it, so each keeps its own version."""
    todo = [(name, built) for name in sorted(modules)]
    seen: set[Import] = set()
    for name, moment in todo:  # which grows
        version = imports.seen_from(moment, name)
        if version is not None and version not in seen:
            seen.add(version)
            yield version
            package = name if version.file.stem == "__init__" else name.rpartition(".")[0]
            todo += [(other, version.began) for other in _imported_by(version.source, package)]


def _is_replaced(code: CodeType, history: Sequence[Import]) -> bool:
    """Return whether ``code`` is from before a reload, as a function is after ``from design import pool``."""
    return any(code in _compiled(old.source) for old in history[:-1]) and code not in _compiled(history[-1].source)


def _imported_for(names: set[str], notebook: Notebook) -> Iterator[str]:
    """Yield the modules from which the cells may have computed the global ``names``."""
    cells = notebook.namespace.get("_ih", ()) if names else ()  # IPython's history of inputs, as plain Python
    left = [statement for cell in dict.fromkeys(cells) for statement in _parsed(cell).body]
    wanted = {"*", *names}
    while binding := [statement for statement in left if not wanted.isdisjoint(_bound_by(statement))]:
        left = [statement for statement in left if statement not in binding]
        for statement in binding:
            wanted.update(node.id for node in ast.walk(statement) if isinstance(node, ast.Name))
            yield from _modules_in(statement, package="")


def _bound_by(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.FunctionDef | ast.ClassDef):
        yield node.name
    elif isinstance(node, ast.alias):
        yield node.asname or node.name.partition(".")[0]
    elif isinstance(getattr(node, "ctx", None), ast.Store):  # also `sizes` in `sizes["quota"] = limits.QUOTA`
        yield from (part.id for part in ast.walk(node) if isinstance(part, ast.Name))
    else:
        for child in ast.iter_child_nodes(node):
            yield from _bound_by(child)


@functools.cache
def _imported_by(source: str | bytes, package: str) -> tuple[str, ...]:
    return tuple(dict.fromkeys(_modules_in(_parsed(source), package)))


def _modules_in(tree: ast.AST, package: str) -> Iterator[str]:
    """Yield what may be an imported module: for ``from a.b import c``, that is ``a``, ``a.b`` and ``a.b.c``."""
    names = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            with contextlib.suppress(ImportError):  # a relative import outside a package
                module = importlib.util.resolve_name("." * node.level + (node.module or ""), package)
                names += [f"{module}.{alias.name}" for alias in node.names]
        elif isinstance(node, ast.Call) and getattr(node.func, "attr", getattr(node.func, "id", "")) == "import_module":
            names += [str(argument.value) for argument in node.args if isinstance(argument, ast.Constant)]
    for name in names:
        yield from itertools.accumulate(name.split("."), "{}.{}".format)


@functools.lru_cache(maxsize=1000)
def _parsed(source: str | bytes) -> ast.Module:
    with contextlib.suppress(SyntaxError, ValueError), warnings.catch_warnings(action="ignore"):
        return ast.parse(source)
    return ast.Module([], [])


@functools.cache
def _compiled(source: bytes) -> frozenset[CodeType]:
    with contextlib.suppress(SyntaxError, ValueError), warnings.catch_warnings(action="ignore"):
        return frozenset(_nested(compile(source, "", "exec", dont_inherit=True)))
    return frozenset()


def _nested(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _nested(constant)
