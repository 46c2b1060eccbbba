"""Keeps the content of standard input, of pipes and of objects in memory, which a command may read several times."""

import contextlib
import itertools
from collections.abc import Iterator
from contextvars import ContextVar
from pathlib import Path

_kept: ContextVar[dict[Path, bytes]] = ContextVar("pipes")


@contextlib.contextmanager
def pipes_read_once() -> Iterator[None]:
    """Within this context or decorated function, reading a pipe again gives the same content."""
    token = _kept.set(kept_pipes())
    try:
        yield
    finally:
        _kept.reset(token)


def kept_pipes() -> dict[Path, bytes]:
    """Return the store of the current context. Outside one, nothing is kept."""
    return _kept.get({})


def keep_as_file(name: str, content: bytes) -> str:
    """Return a path such as ``<name>``, or else ``<name 2>``, that has this content in the current context."""
    kept = _kept.get()
    paths = (f"<{name}>" if number == 1 else f"<{name} {number}>" for number in itertools.count(1))
    return next(path for path in paths if kept.setdefault(Path(path), content) == content)
