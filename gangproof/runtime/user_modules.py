"""Gives a user's file a private module name that the workers of its process pool can import.

In the caller's process, mine.py must not be the module ``mine``, which the caller may have imported too. But a worker
of `multiprocessing` is a new interpreter, and imports each function by the name of its module. So the file becomes
``gangproof.runtime.user_modules.policy_mine``. A worker first imports this module, which then finds mine.py.
"""

import importlib.util
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType

__path__: list[str] = []  # only a package has submodules


def private_name(kind: str, file: Path) -> str:
    """Return the name for the file of a ``kind``, such as "policy"."""
    return f"{__name__}.{kind}_{file.stem}"


class _Finder:
    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        package, _, module = name.rpartition(".")
        if package != __name__:
            return None
        _kind, _, stem = module.partition("_")
        for folder in sys.path:  # a worker inherits it, and it begins with the file's folder
            file = Path(folder, f"{stem}.py")
            if file.is_file():
                return importlib.util.spec_from_file_location(name, file)
        return None


sys.meta_path.append(_Finder())
