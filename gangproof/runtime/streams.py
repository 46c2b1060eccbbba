"""The standard streams: their redirection, and what may be printed on them. Every package may import this module."""

import os
import re
import stat
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, Literal, TextIO

_UNPRINTABLE: Final = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\ud800-\udfff]")
"""Control characters other than a tab or a newline, the overrides of the direction of writing, and lone surrogates."""


def printable(text: str) -> str:
    r"""Replace each character that could move a cursor, or that UTF-8 lacks, by an escape such as ``\u001b``.

    JSON has the same escapes, so a JSON text keeps its meaning.
    """
    return _UNPRINTABLE.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


def descriptor_of(path: Path) -> int | None:
    """Return 1 or 2 if ``path`` is the file or the pipe to which standard output or standard error goes."""
    for descriptor in (1, 2):
        with suppress(OSError):
            status = os.fstat(descriptor)
            is_redirected = stat.S_ISREG(status.st_mode) or stat.S_ISFIFO(status.st_mode)
            if is_redirected and os.path.samestat(status, path.stat()):
                return descriptor
    return None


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
