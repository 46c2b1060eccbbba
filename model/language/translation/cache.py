"""Keeps the translated code of the bundled specs between runs, beside the compiled search.

Parsing and rewriting the functions of a design takes twice as long as the rest of its build, and each command would
repeat it. ``__pycache__`` would not do, because an installation is often read-only. A user's files are not kept,
because they change often.
"""

import atexit
import contextlib
import functools
import hashlib
import marshal
from collections.abc import Callable
from importlib.util import MAGIC_NUMBER
from pathlib import Path
from types import CodeType

from gangproof.runtime import code_cache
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
        self._key: str | None = None
        self._translations: dict[CodeType, CodeType] = {}
        self._has_news = False
        with contextlib.suppress(OSError):  # an installation may lack the sources
            inputs = (Path(source), *map(Path(__file__).with_name, _TRANSLATOR))
            self._key = hashlib.sha256(ascii((MAGIC_NUMBER, source, *map(checksum, inputs))).encode()).hexdigest()
            if (stored := code_cache.load(self._key)) is not None:
                self._translations = dict(marshal.loads(stored))

    def translation(self, code: CodeType, translate: Callable[[CodeType], CodeType]) -> CodeType:
        """Return ``translate(code)``, and remember it."""
        if (found := self._translations.get(code)) is None:
            found = self._translations[code] = translate(code)
            self._has_news = True
        return found

    def save(self) -> None:
        """Store the translations if there is more to keep. A failure only costs time, and so is silent."""
        if self._has_news and self._key is not None:
            code_cache.keep(self._key, marshal.dumps(tuple(self._translations.items())))


@functools.cache
def _cache_of(source: str) -> Cache:
    cache = Cache(source)
    atexit.register(cache.save)
    return cache
