"""Handles a user's module that has the name of one of our top-level packages."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from gangproof.runtime.owners import PACKAGES, ROOT, owner_of
from gangproof.runtime.shared_names import SHARED


def prefer_our_packages() -> None:
    """Move each folder that hides one of our packages to the end of ``sys.path``, in a process that we own."""

    def hides(folder: str) -> bool:
        files = (Path(folder, name + ending) for name in PACKAGES for ending in (".py", "/__init__.py"))
        return any(map(os.path.isfile, files)) and Path(folder).resolve() != ROOT.resolve()

    sys.path.sort(key=hides)


@contextmanager
def explain_shadowing() -> Iterator[None]:
    """Name the user's file and the remedy in such an ImportError. Also works as a decorator.

    It is for a user's ``solver_placement``. `_shared_names` explains a clash of the other names.
    """
    try:
        yield
    except ImportError as error:
        name = (error.name or "").partition(".")[0]
        file = getattr(sys.modules.get(name), "__file__", None)
        if name not in PACKAGES or name in SHARED or file is None or owner_of(file).is_ours:
            raise
        raise ImportError(
            f"{file} hides gangproof's package {name!r}. Rename it, move your script to another folder, "
            "or use the gangproof command",
            name=name,
            path=file,
        ) from None
