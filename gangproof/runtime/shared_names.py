"""Lets a user's own ``model``, ``reference`` or ``specs`` stand beside our package of that name.

Python keeps one module for each name. If the user's code asks first, it gets the user's module, as it would without
gangproof. Whichever of the two has the name, the submodules of both stay importable:

    from model.rules import Phase      the user's model/rules.py
    from model.language import Machine ours, even if `model` is the user's model.py

A submodule that exists in both places cannot mean both. The user's code must never get ours, because a test would then
pass on our design, whatever the user's says. Nor must our code get the user's. The one that is imported first keeps the
name, and an import of the other is an error that names the user's file.

Every package may import this module.
"""

import builtins
import functools
import importlib
import os
import pkgutil
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import FrameType, ModuleType
from typing import Any, Final

from gangproof.runtime.owners import PACKAGES, ROOT, Owner, forget_owners, holds_gangproof, owner_of

SHARED: Final = ("model", "reference", "specs")

_projects: Final[set[str]] = set()
"""The folders that hold a user's modules, whether or not they are on ``sys.path``."""

_in_parent: Final[dict[str, bool]] = {}
"""In a worker, whether each shared name is ours in the process that it works for."""


class _Finder:
    """Leaves ordinary imports to the other finders, so that pytest still rewrites the assertions in them."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        package, *below = name.split(".")
        if package in PACKAGES and any(map(_is_users, SHARED)):
            _watch_taken_names(name)
        if package not in SHARED:
            return None
        if name in sys.modules:  # a reload
            forget_owners()
        if not below:
            return _find_as_package(name)
        if len(below) == 1 and _is_module(ROOT / package / below[0]):
            return _find_ours(name)
        if PathFinder.find_spec(name, path):
            return None
        spec = _find_in_users_folders(name)
        if spec is None and len(below) == 1 and (file := _hidden_by_us(package)):  # as for `from model import Net`
            raise ImportError(_we_hide(package, file), name=package, path=file)
        return spec


def _find_as_package(name: str) -> ModuleSpec | None:
    spec = _users_instead(name) or _ask_other_finders(name, [str(ROOT)] if _in_parent.get(name) else None)
    if spec is not None and spec.loader is not None and spec.submodule_search_locations is None:
        if type(spec.loader) is SourceFileLoader:
            spec.loader = WithSubmodules(name, spec.loader.path)
        else:
            spec.submodule_search_locations = []
    return spec


class WithSubmodules(SourceFileLoader):
    """Python asks no finder for a submodule of a plain module, such as the user's model.py."""

    def exec_module(self, module: ModuleType) -> None:
        module.__path__ = []
        super().exec_module(module)


def _users_instead(name: str) -> ModuleSpec | None:
    """Find the user's module that our package must give way to."""
    return None if _in_parent.get(name, owner_of(_importer()).is_ours) else _find_users(name)


def _find_users(name: str) -> ModuleSpec | None:
    """Find what an import would give if gangproof were not installed."""
    spec = _ask_other_finders(name, [entry for entry in sys.path if not holds_gangproof(Path(entry))])
    # The finder of an editable installation ignores the path.
    return None if spec and spec.origin and holds_gangproof(Path(spec.origin).parent.parent) else spec


def _hidden_by_us(package: str) -> str | None:
    """Return the file that the user's code may mean by ``package``, if ours has that name."""
    if _is_users(package) or owner_of(_importer()) is not Owner.USER:
        return None
    spec = _find_users(package)
    return spec.origin if spec else None


def _we_hide(package: str, file: str) -> str:
    return f"gangproof's package {package} was imported first, and hides {file}. Rename yours"


def _ask_other_finders(name: str, path: Sequence[str] | None) -> ModuleSpec | None:
    finders = (finder for finder in sys.meta_path[sys.meta_path.index(FINDER) + 1 :] if hasattr(finder, "find_spec"))
    return next(filter(None, (finder.find_spec(name, path) for finder in finders)), None)


def _find_in_users_folders(name: str) -> ModuleSpec | None:
    """The user's folder may have joined ``sys.path`` after the package was imported."""
    return PathFinder.find_spec(name, list(map(str, _users_folders(name, sys.path))))


def _find_ours(name: str) -> ModuleSpec | None:
    """Find a submodule that we have. None leaves it to Python, which finds the one in the loaded package."""
    package = name.partition(".")[0]
    importer = _importer()
    folders = [*_search_path(), _folder_of(importer)]
    is_in_both = _namesake(name, _with_parents(folders, package)) is not None
    if _is_users(package):
        if not owner_of(importer).is_ours and _namesake(name, _folders_on_path_of(package)):
            if any(map(_taken_by_us, list(sys.modules))):  # otherwise the project may not use gangproof at all
                _check_later_imports()
            return None
        _protect_names_in(package)
    elif not is_in_both:
        return None
    if is_in_both:
        _refuse_namesake(name, importer)
        _check_later_imports()  # no finder is asked for this name again
    return PathFinder.find_spec(name, [str(ROOT / package)])


def _folders_on_path_of(package: str) -> list[str]:
    """Return the folders in which Python has found the user's ``package``."""
    return [str(Path(folder).parent) for folder in sys.modules[package].__path__]


FINDER: Final = _Finder()


class _UsersPackage(ModuleType):
    """An import of our ``model.export`` must not replace a function ``export`` in the user's model.py."""

    def __setattr__(self, name: str, value: object) -> None:
        if not (name in vars(self) and isinstance(value, ModuleType) and owner_of(value).is_ours):
            super().__setattr__(name, value)


def _protect_names_in(package: str) -> None:
    sys.modules[package].__class__ = _UsersPackage


def install() -> None:
    """Handle the shared names from now on, also if the user's module has been imported already."""
    if FINDER not in sys.meta_path:
        sys.meta_path.append(FINDER)
        put_our_finders_first()
        sys.path_hooks.insert(0, _notice_folder)
        for name in filter(_is_users, SHARED):
            vars(sys.modules[name]).setdefault("__path__", [])  # see `WithSubmodules`


def share(name: str) -> None:
    """Our package ``name`` calls this. Python may have found it before `install`, and so ahead of the user's module."""
    if _users_instead(name) is not None:
        if _is_users(name):
            return  # a user's copy of our package is calling, and would give way to itself for ever
        del sys.modules[name]
        importlib.import_module(name)
        return

    def missing(attribute: str) -> object:
        cause = f"module {name!r} has no attribute {attribute!r}"
        file = None if attribute.startswith("__") else _hidden_by_us(name)
        raise AttributeError(f"{cause}: {_we_hide(name, file)}" if file else cause)

    names = vars(sys.modules[name])
    names["__path__"] = pkgutil.extend_path(names["__path__"], name)  # the user's folder may hold other modules
    names["__getattr__"] = missing


def names_in_use() -> dict[str, bool]:
    """Return whether each shared name that has been imported is ours, for `follow`."""
    return {name: not _is_users(name) for name in SHARED if name in sys.modules}


def follow(parent: Mapping[str, bool]) -> None:
    """Give the shared names of a worker the meaning that they have in its parent, whoever imports them first."""
    _in_parent.update(parent)


def put_our_finders_first() -> None:
    """Precede other import hooks. pytest's loads each package that is installed with a plugin, and so all of ours."""
    sys.meta_path[:] = sorted(sys.meta_path, key=lambda finder: not owner_of(type(finder)).is_ours)


def add_project(folder: Path) -> None:
    """Refuse the namesakes in ``folder`` too. If it is not on ``sys.path``, Python would silently import ours."""
    _projects.add(str(folder))
    watch_namesakes_in(str(folder))


def _search_path() -> list[str]:
    return [*sys.path, *_projects]


def _folder_of(importer: Mapping[str, Any]) -> str:
    """Return where a module lies. A notebook's cells are in the working directory."""
    return str(Path(importer.get("__file__") or "cell").parent)


def _with_parents(folders: Iterable[str], package: str) -> list[str]:
    """For `specs`, add the folders above, up to the root of the project.

    A script in a subfolder cannot import its project's copy of a design, and would silently check ours instead.
    """
    found = list(folders)
    if package == "specs":
        for start in list(found):
            folder = Path(os.path.abspath(start))  # noqa: PTH100 - also removes ".."
            while folder != folder.parent and not _is_project_root(folder):
                folder = folder.parent
                found.append(str(folder))
    return list(dict.fromkeys(found))


def _is_project_root(folder: Path) -> bool:
    return any(os.path.exists(folder / mark) for mark in (".git", "pyproject.toml"))  # noqa: PTH110 - never raises


def watch_namesakes_in(folder: str) -> None:
    """Prepare to refuse the modules in ``folder`` whose names we have taken. No finder is asked for those again."""
    for package in SHARED:
        folders = _with_parents([folder], package) if package in sys.modules else []
        if any(os.path.isdir(Path(each, package)) for each in folders):  # noqa: PTH112 - never raises
            taken = (name for name in _submodules_of(package) if not _is_users(name))
            if any(_namesake(name, folders) for name in taken):
                _check_later_imports()


def _watch_taken_names(loading: str) -> None:
    """Before a module of ours runs, prepare to refuse it the user's modules that have taken our names."""
    if loading.partition(".")[0] in SHARED and not owner_of(_importer()).is_ours:
        return
    if any(_taken_by_user(name) for package in SHARED for name in _submodules_of(package)):
        _check_later_imports()


def _submodules_of(package: str) -> list[str]:
    return [name for name in list(sys.modules) if name.rpartition(".")[0] == package]


def _notice_folder(folder: str) -> Any:
    """Python calls this for each new entry of ``sys.path``, such as pytest adds for a test."""
    watch_namesakes_in(folder)
    raise ImportError  # which passes the folder on to the next hook


@functools.cache
def _check_later_imports() -> None:
    """Replacing the import functions concerns the whole process, so it happens only once a name is in both places."""
    # Users have bound `import_module` to names of their own, so the function behind it is replaced.
    bootstrap: Any = vars(importlib)["_bootstrap"]
    plain_import, plain_import_module = builtins.__import__, bootstrap._gcd_import

    def checked_import(
        name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
    ) -> ModuleType:
        importer = globals or {}
        module = _absolute_name(name, importer.get("__package__"), level)
        if fromlist != []:  # an empty list comes from C code, as when pickle looks up the class of one of our objects
            for wanted in (module, *(f"{module}.{member}" for member in fromlist or ())):
                _refuse_clash(wanted, importer)
        return plain_import(name, globals, locals, fromlist, level)

    def checked_import_module(name: str, package: str | None = None, level: int = 0) -> Any:
        if _submodule(wanted := _absolute_name(name, package, level)):
            _refuse_clash(wanted, _importer())
        return plain_import_module(name, package, level)

    builtins.__import__, bootstrap._gcd_import = checked_import, checked_import_module


def _absolute_name(name: str, package: str | None, level: int) -> str:
    """Unlike `importlib.util.resolve_name`, this leaves the errors to the import."""
    if not (level and package):
        return name
    base = package.rsplit(".", level - 1)[0]
    return f"{base}.{name}" if name else base


def _submodule(name: str) -> str | None:
    """Return the loaded submodule of a shared package that ``name`` is or lies in."""
    package, *below = name.split(".")
    submodule = f"{package}.{below[0]}" if package in SHARED and below else None
    return submodule if submodule in sys.modules else None


def _taken_by_us(name: str) -> bool:
    submodule = _submodule(name)
    return submodule is not None and not _is_users(submodule)


def _taken_by_user(submodule: str) -> bool:
    return _is_users(submodule) and _is_module(ROOT.joinpath(*submodule.split(".")))


def _refuse_clash(name: str, importer: Mapping[str, Any]) -> None:
    """Raise ImportError if ``importer`` would get the other side's module instead of its own."""
    if (submodule := _submodule(name)) is None:
        return
    if not _is_users(submodule):
        _refuse_namesake(submodule, importer)
    elif owner_of(importer).is_ours and _taken_by_user(submodule):
        module = sys.modules[submodule]
        file = str(module.__file__ or _namesake(submodule, _search_path()) or next(iter(module.__path__)))
        raise ImportError(f"{file} hides gangproof's module {submodule}. Rename yours", name=submodule, path=file)


def _refuse_namesake(name: str, importer: Mapping[str, Any]) -> None:
    if owner_of(importer) is not Owner.USER:
        return
    around = _with_parents([_folder_of(importer)], "specs") if name.startswith("specs.") else []
    if file := _namesake(name, [*_search_path(), *around]):
        taken = ROOT.joinpath(*name.split("."))
        raise ImportError(
            f"{file} cannot be imported, because gangproof has a module {name} too. "
            f"Rename your {taken.name}, or move it out of {taken.parent.name}/",
            name=name,
            path=str(file),
        )


def _namesake(name: str, search_path: Iterable[str]) -> Path | None:
    """Return a file of the user's that has the same module name as ``name`` of ours, or as a module below it."""
    package, submodule = name.split(".")
    for folder in _users_folders(name, search_path):
        if holds_gangproof(folder.parent):  # a second clone
            continue
        single = folder / f"{submodule}.py"
        if single.is_file():
            return single
        # Two packages clash only in the files that both have. A single file of ours hides the user's whole package.
        ours_is_single = (ROOT / package / single.name).exists()
        for file in sorted((folder / submodule).glob("*.py")):
            if ours_is_single or (ROOT / package / file.relative_to(folder)).exists():
                return file
    return None


def _users_folders(name: str, search_path: Iterable[str]) -> Iterator[Path]:
    """Yield the folders, other than ours, in which the module ``name`` could lie."""
    for entry in search_path:
        folder = Path(entry, *name.split(".")[:-1])
        if entry != str(ROOT) and os.path.isdir(folder):  # noqa: PTH112 - never raises
            yield folder.absolute()


def _is_module(path: Path) -> bool:
    return path.with_suffix(".py").is_file() or (path / "__init__.py").is_file()


def _is_users(name: str) -> bool:
    return name in sys.modules and not owner_of(sys.modules[name]).is_ours


def _importer() -> Mapping[str, Any]:
    """Return the global names of the code that has asked for the running import, or has let a library ask."""
    machinery = (__name__, "gangproof.runtime.user_files", "specs._support.reloading")
    frame: FrameType = sys._getframe()
    while frame.f_back is not None and (
        frame.f_globals.get("__name__") in machinery
        or frame.f_globals.get("share") is share  # our package, which is about to give way
        or owner_of(frame) is Owner.LIBRARY
    ):
        frame = frame.f_back
    return frame.f_globals
