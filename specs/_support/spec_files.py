"""Finds the function of a spec in a user's Python file.

``check mine.py:design`` names it. With ``check mine.py`` it is the file's only candidate: its one public function that
is annotated ``-> Machine``, or else its one machine, or else its one function. The file is always run from its present
source, so an edit counts at once.
"""

import contextlib
import importlib.util
import inspect
import linecache
import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType

from gangproof.runtime.owners import forget_owners
from gangproof.runtime.signatures import annotations_of
from gangproof.runtime.streams import redirected
from gangproof.runtime.user_files import SourceOnly, neighbours_in
from model.language import Machine, SpecError
from specs._support.calling import SpecLoadError, located_error
from specs._support.packages import root_of
from specs.registry import SpecFunction


def function_in(path: str, name: str) -> SpecFunction:
    """Return the function ``name`` of a file, or its only spec."""
    module = _load_file(Path(path))
    candidates = _candidates(module)
    if not name and len(candidates) == 1:
        return next(iter(candidates.values()))
    offered = ", ".join(f"{path}:{candidate}" for candidate in candidates)
    advice = f"Name one of these: {offered}" if offered else "A spec is a function that is annotated '-> Machine'"
    if not name:
        raise SpecLoadError(f"{path} has {'several specs' if candidates else 'no spec'}. {advice}")
    found = getattr(module, name, None)
    if isinstance(found, Machine):
        return _returning(found, name, module)
    if not inspect.isfunction(found):
        raise SpecLoadError(f"{path} has no function {name!r}. {advice}")
    return found


def _returning(machine: Machine, name: str, module: ModuleType) -> Callable[..., Machine]:
    """Return a spec function for a machine that a file builds at its top level."""

    def build() -> Machine:
        return machine

    build.__name__, build.__module__, build.__doc__ = name, module.__name__, machine.doc
    return build


def _candidates(module: ModuleType) -> dict[str, SpecFunction]:
    """Return the module's functions that are annotated '-> Machine', or else its machines, or else its functions."""
    names = vars(module).items()
    own: dict[str, SpecFunction] = {
        name: value for name, value in names if inspect.isfunction(value) and value.__module__ == module.__name__
    }
    annotated = {
        name: function
        for name, function in own.items()
        if annotations_of(function).get("return") in (Machine, "Machine")
    }
    machines = {name: _returning(value, name, module) for name, value in names if isinstance(value, Machine)}
    found = annotated or machines or own
    public = {name: function for name, function in found.items() if not name.startswith("_")}
    return public or found


def _load_file(path: Path) -> ModuleType:
    """Run a file as a module that can import its neighbours. Raise SpecLoadError or SpecError if that fails."""
    if not path.is_file():
        raise SpecLoadError(f"{path}: no such file")
    folder = path.resolve().parent
    root = root_of(path.resolve())  # the folder above its package, if it is in one
    package = () if root is None else folder.relative_to(root).parts
    name = ".".join([*package, f"gangproof_user_spec_{path.stem}"])
    module_spec = importlib.util.spec_from_file_location(name, path, loader=SourceOnly(name, str(path.absolute())))
    if module_spec is None or module_spec.loader is None:
        raise SpecLoadError(f"{path}: not a Python file")
    module = importlib.util.module_from_spec(module_spec)
    forget_owners()  # which files count as the user's is cached, and may change now
    linecache.checkcache(str(path.absolute()))  # the language's checks read the source
    sys.modules[name] = module  # type hints are resolved through it
    try:
        in_package = contextlib.nullcontext() if root is None else neighbours_in(root)
        with in_package, neighbours_in(folder), redirected("stdout", sys.stderr):  # stdout is for the answer
            module_spec.loader.exec_module(module)
    except SpecError, KeyboardInterrupt:
        raise
    except BaseException as error:  # noqa: BLE001 - the user's file may raise anything
        sys.modules.pop(name, None)
        raise SpecLoadError(located_error(error, str(path))) from None
    if root is not None:
        forget_owners()  # an installed package counts as the user's once it has imported the language
    return module
