"""An optional disk cache for compiled code: the object code of a search, and the translation of a bundled spec.

A file holds a digest and some code. Its key must cover all that the code depends on. Damaged files and files of other
users are ignored. If the cache cannot be written, every run compiles again.

The directory is GANGPROOF_CACHE, or gangproof/ in XDG_CACHE_HOME or ~/.cache. An empty GANGPROOF_CACHE disables it.
"""

import contextlib
import hashlib
import os
import re
import tempfile
from pathlib import Path

_DIGEST = hashlib.sha256().digest_size
_MAX_BYTES = 256 << 20
_SUFFIX = ".o"
_OWN = re.compile(r"[0-9a-f]{64}(\.o|\w+\.tmp)")
"""Keys are SHA-256 digests. The directory is the user's choice, and may hold other files."""


def directory() -> Path | None:
    """The cache directory, or None if caching is disabled."""
    named = os.environ.get("GANGPROOF_CACHE")
    if named is not None:
        return Path(named) if named else None
    base = os.environ.get("XDG_CACHE_HOME")
    try:
        return (Path(base) if base else Path.home() / ".cache") / "gangproof"
    except RuntimeError:  # the user has no home
        return None


def load(key: str) -> bytes | None:
    """The code stored under ``key``, if the file is intact and belongs to the user."""
    where = directory()
    if where is None:
        return None
    try:
        with (where / (key + _SUFFIX)).open("rb") as file:
            if os.fstat(file.fileno()).st_uid != os.getuid():
                return None
            whole = file.read()
    except OSError:
        return None
    digest, code = whole[:_DIGEST], whole[_DIGEST:]
    return code if hashlib.sha256(code).digest() == digest else None


def keep(key: str, code: bytes) -> str | None:
    """Store ``code`` under ``key``, evicting the oldest files if needed. Returns an error message, or None."""
    where = directory()
    if where is None:
        return None
    try:
        where.mkdir(mode=0o700, parents=True, exist_ok=True)
        # Write and rename, because another process may be reading.
        handle, name = tempfile.mkstemp(dir=where, prefix=key, suffix=".tmp")
        try:
            with os.fdopen(handle, "wb") as file:
                file.write(hashlib.sha256(code).digest() + code)
            Path(name).replace(where / (key + _SUFFIX))
        except BaseException:
            with contextlib.suppress(FileNotFoundError):
                Path(name).unlink()
            raise
        _evict(where)
    except OSError as error:
        return (
            f"compiled code cannot be cached in {where}, so the next run compiles it again: {error.strerror or error}"
        )
    return None


def _evict(where: Path) -> None:
    """Delete our oldest files until the rest fit in _MAX_BYTES."""
    files = []
    for path in (each for each in where.iterdir() if _OWN.fullmatch(each.name)):
        with contextlib.suppress(FileNotFoundError):  # another process may evict it first
            status = path.stat()
            files.append((status.st_mtime_ns, status.st_size, path))
    total = sum(size for _, size, _ in files)
    for _, size, path in sorted(files):
        if total <= _MAX_BYTES:
            break
        path.unlink(missing_ok=True)
        total -= size
