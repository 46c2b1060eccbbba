"""Keeps the content of standard input and of pipes for commands that read their input several times."""

from __future__ import annotations

import contextlib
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
