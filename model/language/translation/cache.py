"""Keeps the translated code of the bundled specs where and when Python keeps compiled modules.

Parsing and rewriting the functions of a design takes twice as long as the rest of its build, and each command would
repeat it. A user's files are not kept, because they change often.
"""

import atexit
import contextlib
import functools
import marshal
import os
import sys
from collections.abc import Callable
from importlib.util import cache_from_source
from pathlib import Path
from types import CodeType

from gangproof.runtime.owners import Owner, checksum, owner_of

_TRANSLATOR = ("syntax.py", "compiling.py")
"""The files that decide what translated code looks like."""


def kept(code: CodeType, translate: Callable[[CodeType], CodeType]) -> CodeType:
    """Return ``translate(code)``, which an earlier process may have computed."""
    if owner_of(code) is not Owner.BUNDLED:
        return translate(code)
    return _cache_of(code.co_filename).translation(code, translate)


class Cache:
    """The translations of the functions in one ``source`` file."""

    def __init__(self, source: str) -> None:
        self._file = Path(cache_from_source(source)).with_suffix(".translated")
        self._key: tuple[str | int, ...] | None = None
        self._translations: dict[CodeType, CodeType] = {}
        self._has_news = False
        with contextlib.suppress(OSError, EOFError, ValueError, TypeError):  # a missing or damaged file is empty
            inputs = (Path(source), *map(Path(__file__).with_name, _TRANSLATOR))
            self._key = (source, *map(checksum, inputs))
            key, translations = marshal.loads(self._file.read_bytes())
            if key == self._key:
                self._translations = dict(translations)

    def translation(self, code: CodeType, translate: Callable[[CodeType], CodeType]) -> CodeType:
        """Return ``translate(code)``, and remember it."""
        if (found := self._translations.get(code)) is None:
            found = self._translations[code] = translate(code)
            self._has_news = True
        return found

    def save(self) -> None:
        """Write the file if there is more to keep. Another process sees all of it, or none."""
        if not self._has_news or self._key is None or sys.dont_write_bytecode:
            return
        draft = self._file.with_suffix(f".{os.getpid()}")
        with contextlib.suppress(OSError):
            try:
                draft.write_bytes(marshal.dumps((self._key, tuple(self._translations.items()))))
                draft.replace(self._file)
            finally:
                draft.unlink(missing_ok=True)


@functools.cache
def _cache_of(source: str) -> Cache:
    cache = Cache(source)
    atexit.register(cache.save)
    return cache
