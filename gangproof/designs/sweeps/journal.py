"""Saves finished points as JSON lines.

Each is flushed when it arrives, so a killed sweep loses only the running points, and leaves at most one partial line.
"""

import json
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import asdict
from io import FileIO
from pathlib import Path
from typing import Final

from gangproof.designs.sweeps.earlier_releases import with_missing_fields
from gangproof.designs.sweeps.points import EXIT_STATUS, Point
from gangproof.runtime.errors import explain_platform
from model.results.errors import FileError

with explain_platform("a sweep"):
    import fcntl

_HEADER: Final = b'{"gangproof": "sweep/v1"}\n'


def _fields(point: Point) -> dict[str, object]:
    """Leave out what depends on the release that reads the file."""
    return {name: value for name, value in asdict(point).items() if name not in ("earlier_spec", "about")}


_TYPES: Final = {name: type(value) for name, value in _fields(Point({}, "", "")).items()}


class Journal:
    """An open results file. ``points`` are those that it had when it was opened."""

    def __init__(self, path: Path, file: FileIO) -> None:
        self._path, self._file = path, file
        file.seek(0)
        header = file.read(len(_HEADER))
        if not _HEADER.startswith(header):
            raise FileError(f"{path} exists and is not a results file of sweep; name another file")
        *lines, torn = file.read().split(b"\n")
        self.points: Final = [self._point(line, number) for number, line in enumerate(lines, 2)]
        file.truncate(file.tell() - len(torn))
        self._append(_HEADER[len(header) :])

    def add(self, point: Point) -> None:
        """Append ``point``. Raises FileError."""
        self._append(json.dumps(_fields(point)).encode() + b"\n")

    def _append(self, data: bytes) -> None:
        try:
            while data:
                data = data[self._file.write(data) :]
            os.fsync(self._file.fileno())
        except OSError as error:
            raise FileError(f"{self._path}: cannot be written: {error.strerror}") from None

    def _point(self, line: bytes, number: int) -> Point:
        try:
            found = json.loads(line)
            json.dumps(found, ensure_ascii=False, allow_nan=False).encode()
        except ValueError, RecursionError:
            found = None
        if isinstance(found, dict):
            found = with_missing_fields(found)
        if not (
            isinstance(found, dict)
            and {name: type(value) for name, value in found.items()} == _TYPES
            and found["verdict"] in EXIT_STATUS
            and all(isinstance(v, str) for key in ("parameters", "properties") for v in found[key].values())
        ):
            shown = line[:40].decode(errors="replace")
            raise FileError(f"{self._path}: line {number}: {shown!r} is not a result; delete the line")
        return Point(**found)


@contextmanager
def open_journal(path: Path) -> Iterator[Journal]:
    """Open or create a journal. Raises FileError if the file is not one, or is in use by another sweep."""
    with ExitStack() as stack:
        try:
            file = stack.enter_context(FileIO(path, "a+"))
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            journal = Journal(path, file)
        except BlockingIOError:
            raise FileError(f"{path} is in use by another sweep") from None
        except OSError as error:
            raise FileError(f"{path}: cannot be written: {error.strerror}") from None
        yield journal
