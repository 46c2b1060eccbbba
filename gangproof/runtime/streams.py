"""Redirects a standard stream. Every package may import this module."""

from __future__ import annotations

import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Final, Literal, TextIO


@dataclass(eq=False)
class _Redirection:
    name: str
    previous: TextIO
    thread: int = field(default_factory=threading.get_ident)


_lock: Final = threading.RLock()
_open: Final[list[_Redirection]] = []


@contextmanager
def redirected(name: Literal["stdout", "stderr"], target: TextIO) -> Iterator[None]:
    """Like `contextlib.redirect_stdout`, but the blocks of several threads may end in any order."""
    with _lock:
        own = _Redirection(name, getattr(sys, name))
        _open.append(own)
        setattr(sys, name, target)
    try:
        yield
    finally:
        _end(own)


@contextmanager
def ending_redirections() -> Iterator[None]:
    """End what this thread redirects in the block. An interrupt can cut short the start or the end of `redirected`."""
    earlier = set(_open)
    try:
        yield
    finally:
        for redirection in set(_open) - earlier:
            if redirection.thread == threading.get_ident():
                _end(redirection)


def _end(own: _Redirection) -> None:
    with _lock:
        if own not in _open:
            return
        later = [other for other in _open[_open.index(own) + 1 :] if other.name == own.name]
        if later:  # the block that began next would restore our target
            later[0].previous = own.previous
        else:
            setattr(sys, own.name, own.previous)
        _open.remove(own)
