"""Decides whose code a function, class or file is. Every package may import this module.

The answer decides which code is checked for mistakes, followed in a proof, and named in an error. It depends on the
file, and never on the module's name, because a user's own package may be called ``model`` or ``specs`` too.

The project's tests check the bundled specs, which spares every run the time. That holds only for the text that was
tested, so a file in specs/ counts as bundled only while it has the checksum in specs/checksums.json.
"""

import enum
import functools
import json
import os
import re
import sys
import zlib
from collections.abc import Mapping
from pathlib import Path
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import Any, Final

PACKAGES: Final = ("gangproof", "model", "reference", "solver_placement", "specs")
ROOT: Final = Path(os.path.normpath(__file__)).parents[2]
"""The folder that holds the packages: a clone, or site-packages."""
CHECKSUMS: Final = ROOT / "specs" / "checksums.json"

_STANDARD_LIBRARY: Final = Path(os.path.normpath(enum.__file__)).parent
_INSTALLED_PACKAGE: Final = re.compile(r".*[/\\](?:site|dist)-packages[/\\](\w+)")

type Source = str | CodeType | FrameType | FunctionType | type | ModuleType | Mapping[str, Any]
"""The name of a file, something that a file defines, or the global names of a module."""


class Owner(enum.Enum):
    """Whose code something is."""

    MODEL = "the spec language and its engines"
    PRODUCT = "the rest of gangproof, apart from specs/"
    BUNDLED = "a file in specs/, as it was shipped"
    EDITED = "a file that was changed in specs/, or added to it"
    USER = "any other file, a notebook cell, or an installed package that uses the spec language"
    LIBRARY = "Python's own code, or any other installed package"

    def __init__(self, _description: str) -> None:
        # These are no properties, because a tracer would see each of their calls.
        self.is_users = self.name in ("EDITED", "USER")
        """Whether a user has written it, so that it must be checked."""
        self.is_spec = self.name in ("BUNDLED", "EDITED", "USER")
        """Whether it may hold a part of a spec."""
        self.is_shipped = self.name in ("MODEL", "PRODUCT", "BUNDLED")
        """Whether the project's tests have checked it."""
        self.is_ours = self.is_shipped or self.name == "EDITED"
        """Whether it lies in one of our packages, where stored files know it by its path."""


def owner_of(source: Source) -> Owner:
    """Return whose code ``source`` is."""
    if type(source) is str:
        return _owner_of_file(source)
    if type(source) is CodeType:
        return _owner_of_file(source.co_filename)
    if type(source) is FrameType:
        file = source.f_code.co_filename
        # Generated code, such as the methods of a dataclass, has no file of its own.
        return _owner_of_module(source.f_globals) if file[:1] == "<" else _owner_of_file(file)
    if type(source) is FunctionType:
        return _owner_of_module(source.__globals__)  # its code is exchanged while a variation replaces it
    if isinstance(source, type):
        return _owner_of_module(getattr(sys.modules.get(str(source.__module__)), "__dict__", {}))
    return _owner_of_module(source if isinstance(source, Mapping) else vars(source))


def is_installed(file: str) -> bool:
    """Return whether an installer has put ``file`` in its place, so that nobody edits it."""
    return _INSTALLED_PACKAGE.match(file) is not None


def holds_gangproof(folder: Path) -> bool:
    """Return whether ``folder`` is a clone or an installation, which need not be this one."""
    return (folder / "model" / "language").is_dir() and (folder / "gangproof" / "__init__.py").is_file()


def checksum(file: Path) -> int:
    """Return the number by which an edit of ``file`` is noticed."""
    return zlib.crc32(file.read_bytes())


def forget_owners() -> None:
    """Call this before a file is read again. It may have been edited."""
    _owner_of_file.cache_clear()


def _owner_of_module(names: Mapping[str, Any]) -> Owner:
    if isinstance(file := names.get("__file__"), str):
        return _owner_of_file(file)
    # A module without a file is built into Python, or was made by the user.
    name = str(names.get("__name__"))
    if name.partition(".")[0] in sys.stdlib_module_names:
        return Owner.LIBRARY
    package = sys.modules.get(name.rpartition(".")[0])
    return Owner.USER if package is None or vars(package) is names else owner_of(package)


@functools.cache
def _owner_of_file(file: str) -> Owner:
    path = Path(os.path.normpath(file))
    for package in PACKAGES:
        if path.is_relative_to(folder := _folder_of(package)):
            if package == "specs":
                return Owner.BUNDLED if _is_as_shipped(path, folder) else Owner.EDITED
            return Owner.MODEL if package == "model" else Owner.PRODUCT
    if installed := _INSTALLED_PACKAGE.match(file):
        return Owner.USER if _uses_the_language(installed[1]) else Owner.LIBRARY
    return Owner.LIBRARY if _STANDARD_LIBRARY in path.parents or file.startswith("<frozen ") else Owner.USER


def _folder_of(package: str) -> Path:
    """pytest may load our plugin from one installation, and then find the other packages in a clone."""
    file = getattr(sys.modules.get(package), "__file__", None) or __file__
    folder = Path(os.path.normpath(file)).parent
    is_in_clone = folder.name == package and (folder.parent == ROOT or holds_gangproof(folder.parent))
    return folder if is_in_clone else ROOT / package


def _is_as_shipped(file: Path, specs: Path) -> bool:
    name = file.relative_to(specs).as_posix()
    if name.startswith("_"):  # what the specs share
        return True
    try:
        return checksum(file) == _checksums().get(name)
    except OSError:
        return False


@functools.cache
def _checksums() -> dict[str, int]:
    return dict(json.loads(CHECKSUMS.read_bytes()))


def _uses_the_language(package: str) -> bool:
    """A package of specs may be installed too. It is known by importing the language."""
    modules = [module for name, module in list(sys.modules.items()) if name.partition(".")[0] == package]
    imported = (value for module in modules for value in list(getattr(module, "__dict__", {}).values()))
    definitions = (value for value in imported if type(value) in (FunctionType, type))
    return any(str(definition.__module__).startswith("model.language") for definition in definitions)
