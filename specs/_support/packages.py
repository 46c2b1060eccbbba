"""Finds a user's spec that lies in a Python package, without importing anything."""

import ast
import functools
import importlib.util
import itertools
import os
from pathlib import Path

from gangproof.runtime.owners import PACKAGES, holds_gangproof, is_installed


def file_of_module(name: str) -> Path | None:
    """Return the source of ``package.module``, from the current folder or else from where Python would import it."""
    top, *below = parts = name.split(".")
    if not all(part.isidentifier() for part in parts):
        return None
    places = [Path(*parts)]
    try:
        found = importlib.util.find_spec(top)
    except ImportError, ValueError:
        found = None
    if found is not None:
        places += [Path(folder, *below) for folder in found.submodule_search_locations or ()]
        if found.origin and not below:
            places.append(Path(found.origin))
    files = (file for place in places for file in (place.with_suffix(".py"), place / "__init__.py"))
    return next(filter(os.path.isfile, files), None)  # unlike Path.is_file, it takes a name of any length


def root_of(file: Path) -> Path | None:
    """Return the folder that holds the package of the absolute ``file``, or None if it can be loaded by itself."""
    try:
        nodes = _imports(file.read_bytes())
    except OSError, SyntaxError, ValueError:
        return None  # loading it will report the error
    folders = file.parents
    # With `from ..helpers import fits`, the package reaches at least two folders up.
    depth = max((node.level for node in nodes if isinstance(node, ast.ImportFrom)), default=0)
    if depth or is_installed(str(file)):
        with_init = itertools.takewhile(lambda folder: (folder / "__init__.py").is_file(), folders)
        depth = max(depth, len(list(with_init)))
    else:
        depth = _depth_of_named_package(file, nodes)
    if not 0 < depth < len(folders) or (holds_gangproof(folders[depth]) and folders[depth - 1].name in PACKAGES):
        return None
    return folders[depth]


@functools.lru_cache(maxsize=32)
def _imports(source: bytes) -> tuple[ast.AST, ...]:
    return tuple(node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Import | ast.ImportFrom))


def _depth_of_named_package(file: Path, nodes: tuple[ast.AST, ...]) -> int:
    """With ``from lab.helpers import fits``, this is 2 for lab/specs/mine.py. It is 0 if no import names a folder."""
    imported = {node.module or "" for node in nodes if isinstance(node, ast.ImportFrom)}
    imported |= {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    modules = [Path(*name.split(".")) for name in imported if name and not _is_in(file.parent, name.split(".")[0])]
    for depth, folder in enumerate(file.parents, 1):
        if any(module.parts[0] == folder.name and _is_in(folder.parent, module) for module in modules):
            return depth
    return 0


def _is_in(folder: Path, module: Path | str) -> bool:
    return (folder / module).is_dir() or (folder / module).with_suffix(".py").is_file()
