"""Output files: checked before the work starts, and written whole or not at all."""

from __future__ import annotations

import contextlib
import os
import stat
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from gangproof.runtime.errors import FileError


def check_file(file: Path, taken: Sequence[Path]) -> None:
    """Raise FileError if ``file`` evidently cannot be written, or is one of ``taken``."""
    try:
        if file.is_dir():
            raise FileError(f"{file}: cannot be written: it is a directory")
        if not file.parent.is_dir():
            raise FileError(f"{file}: cannot be written: the directory {file.parent} does not exist")
        if any(other.exists() and file.exists() and file.samefile(other) for other in taken):
            raise FileError(f"{file} would be overwritten, but this command also uses it")
    except OSError as error:
        raise FileError(f"{file}: cannot be written: {error.strerror}") from None
    if os.path.realpath(file) in map(os.path.realpath, taken):
        raise FileError(f"{file} would be written twice")


def check_empty_directory(directory: Path, taken: Iterable[Path] = ()) -> None:
    """Raise FileError unless ``directory`` is new or empty, can be written, and will get none of ``taken``."""
    try:
        if os.path.lexists(directory) and any(directory.iterdir()):
            raise FileError(f"{directory} is not empty; name a new or empty directory")
        if not directory.parent.is_dir():
            raise FileError(f"{directory}: cannot be written: the directory {directory.parent} does not exist")
        if not os.access(directory if directory.exists() else directory.parent, os.W_OK | os.X_OK):
            raise FileError(f"{directory}: cannot be written: Permission denied")
    except OSError as error:
        raise FileError(f"{directory}: cannot be written: {error.strerror}") from None
    for other in taken:
        if Path(os.path.realpath(other)).is_relative_to(os.path.realpath(directory)):
            raise FileError(f"{directory} must be empty, but this command also writes {other}")


def write_directory(directory: Path, texts: Mapping[str, str]) -> None:
    """Write all these files into a new or empty directory, or none. Raises FileError."""
    check_empty_directory(directory)
    is_new = not directory.exists()
    make_directory(directory)
    try:
        for name, text in texts.items():
            write_text(directory / name, text)
    except BaseException:
        with contextlib.suppress(OSError):
            for name in texts:
                (directory / name).unlink(missing_ok=True)
            if is_new:
                directory.rmdir()
        raise


def make_directory(directory: Path) -> bool:
    """Create a directory if needed, and return whether it has entries. Raises FileError."""
    try:
        directory.mkdir(parents=True, exist_ok=True)
        return any(directory.iterdir())
    except OSError as error:
        raise FileError(f"{directory}: cannot be written: {error.strerror}") from None


def write_text(file: Path, text: str | Iterable[str]) -> None:
    """Write all of ``text``, or of its pieces, in UTF-8; or leave the old file as it is and raise FileError.

    A link is followed. A pipe or a device is written to directly.
    """
    pieces = [text] if isinstance(text, str) else text
    try:
        if file.exists() and not file.is_file():
            with file.open("w", encoding="utf-8") as stream:
                stream.writelines(pieces)
            return
        target = Path(os.path.realpath(file))
        part = target.with_name(f".gangproof-{os.urandom(6).hex()}")
        try:
            with part.open("x", encoding="utf-8") as stream:
                stream.writelines(pieces)
            if target.exists():
                part.chmod(stat.S_IMODE(target.stat().st_mode))
            part.replace(target)
        finally:
            part.unlink(missing_ok=True)
    except OSError as error:
        raise FileError(f"{file}: cannot be written: {error.strerror}") from None
