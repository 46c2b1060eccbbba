"""Runs a spec's file again in a new namespace, so that its function remembers no earlier call."""

import builtins
import functools
import inspect
import io
from collections.abc import Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from gangproof.runtime.streams import redirected
from model.language.terms.environments import Environment, spec_frames
from specs.registry import SpecFunction

_scripts: Final[set[object]] = set()
# The language analyses each code object once.
_compile: Final = functools.lru_cache(maxsize=20)(compile)


def note_scripts() -> None:
    """Remember the files that are calling us. To run one of them again would repeat its checks and proofs."""
    _scripts.update(frame.f_globals.get("__file__") for frame in spec_frames())


def reloaded(function: SpecFunction, *, is_imported: bool) -> SpecFunction:
    """Return ``function`` from a new load of its file, if possible. A module that ``is_imported`` by the user's program
    may do much else, so it runs again only if the function could keep something in it."""
    note_scripts()
    written = inspect.unwrap(function)
    names = getattr(written, "__globals__", {})
    if not _may_run_again(names) or inspect.unwrap(names.get(written.__name__, len)) is not written:
        return function
    if is_imported and not Environment(written).changeable_names():
        return function
    with redirected("stdout", io.StringIO()):  # the first load has shown it
        found: SpecFunction = getattr(_load(names, {}), written.__name__)
    return found


def _may_run_again(names: Mapping[str, Any]) -> bool:
    file = names.get("__file__", "")
    is_plain_module = names.get("__name__") != "__main__" and "__path__" not in names
    return is_plain_module and file.endswith(".py") and owner_of(file).is_users and file not in _scripts


def _renewed(imported: object, loaded: dict[str, ModuleType]) -> object:
    """A user's package is not run again, but it hands out new loads of its modules."""
    if not isinstance(imported, ModuleType):
        return imported
    names = vars(imported)
    if _may_run_again(names):
        return _load(names, loaded)
    if not any(_may_run_again({"__file__": f"{folder}/__init__.py"}) for folder in names.get("__path__", ())):
        return imported
    package = ModuleType(imported.__name__)
    vars(package)["__getattr__"] = lambda name: _renewed(getattr(imported, name), loaded)
    vars(package)["__all__"] = names.get("__all__", [name for name in names if not name.startswith("_")])
    return package


def _load(names: Mapping[str, Any], loaded: dict[str, ModuleType]) -> ModuleType:
    """The user's modules that it imports are loaded again too. ``sys.modules`` keeps the earlier ones."""

    def import_again(*arguments: Any, **options: Any) -> object:
        return _renewed(__import__(*arguments, **options), loaded)

    file = names["__file__"]
    if file not in loaded:
        loaded[file] = ModuleType(names["__name__"])
        own = vars(loaded[file])
        own.update(__file__=file, __package__=names.get("__package__"))
        own["__builtins__"] = vars(builtins) | {"__import__": import_again}
        exec(_compile(Path(file).read_bytes(), file, "exec", dont_inherit=True), own)  # noqa: S102
    return loaded[file]
