"""Keeps the files that Hypothesis writes for us out of the user's directory.

Hypothesis caches the constants of every imported module in ``.hypothesis``, even without an example database. Its home
is a setting of the whole process, and the user's own tests keep their examples there, so we move it only for a while.
"""

import os
import tempfile
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Final

from hypothesis.configuration import set_hypothesis_home_dir, storage_directory

from gangproof.runtime import code_cache

_lock: Final = threading.Lock()
_undo: Final = ExitStack()
_users: Final[list[object]] = []
"""The calls that are drawing. Those of several threads may end in any order, and the last one moves the home back."""


@contextmanager
def hypothesis_in_cache() -> Iterator[None]:
    """Let Hypothesis write to our cache, unless the user has named a directory for it."""
    user = object()
    with _lock:
        if not _users and not os.environ.get("HYPOTHESIS_STORAGE_DIRECTORY"):
            _move_home()
        _users.append(user)
    try:
        yield
    finally:
        with _lock:
            _users.remove(user)
            if not _users:
                _undo.close()


def _move_home() -> None:
    home = storage_directory(intent_to_write=False)
    _undo.callback(set_hypothesis_home_dir, home if isinstance(home, Path) else home.path)  # a Path in older releases
    if folder := code_cache.directory():
        set_hypothesis_home_dir(folder / "hypothesis")
    else:
        set_hypothesis_home_dir(_undo.enter_context(tempfile.TemporaryDirectory(prefix="gangproof-")))
