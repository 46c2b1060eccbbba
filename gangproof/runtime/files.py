"""Output files: checked before the work starts, and written whole or not at all.

An output replaces only an empty file, or an earlier output of the same kind. So a slip such as
``compare --html *.yaml``, where the first manifest takes the place of the page's name, loses nothing.

The kind of an existing file is recognised by its first bytes: see `OutputKind`. A command calls `check_outputs` before
its work, so that it fails early, and `write_text` after it, which checks again.

An output can also be a directory, which must be new or empty. The last three functions are about those.
"""

import contextlib
import enum
import os
import re
import stat
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Final

from gangproof.runtime import beginnings
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.errors import FileError
from gangproof.runtime.interrupts import cleaning_up_when_ended
from gangproof.runtime.streams import descriptor_of

_HEAD_BYTES: Final = 2**16
"""Every output shows its kind within this many bytes."""


class OutputKind(enum.Enum):
    """A kind of output, with its name in error messages, and the patterns of bytes with which it can begin."""

    PAGE = "a page", beginnings.PAGE
    PLOT = "a plot", beginnings.PLOT
    TRACE = "a trace", beginnings.TRACE
    EXPORT = "an export", beginnings.EXPORT
    CERTIFICATE = "a certificate", beginnings.CERTIFICATE
    JUNIT = "a JUnit report", beginnings.JUNIT
    SARIF = "a SARIF report", beginnings.SARIF
    SWEEP_TABLE = "a table of a sweep", beginnings.SWEEP_TABLE
    JOB_RESULTS = "a table of simulated jobs", beginnings.JOB_RESULTS
    EVENT_LOG = "a log of a simulation", beginnings.EVENT_LOG
    FOUND_INPUT = "a failure or a worst case of a policy", beginnings.FOUND_INPUT
    DRIVER_RUN = "a run of a driver", beginnings.DRIVER_RUN
    SNAPSHOT = "a snapshot", beginnings.SNAPSHOT

    # Enum passes each member's pair here.
    def __init__(self, noun: str, patterns: tuple[bytes, ...]) -> None:
        self.noun = noun
        self.patterns = patterns


def check_outputs(*outputs: tuple[StrPath | None, OutputKind], taken: Iterable[StrPath | None] = ()) -> None:
    """Raise FileError if an output cannot be written, or would replace a file that it must not.

    ``taken`` are further files that the command writes or reads. An input needs to be among them only if an earlier
    run may have written it, as then its kind does not protect it. None stands for an option that was not given.
    """
    named = [(Path(name), kind) for name, kind in outputs if name is not None]
    if not named:
        return
    others = [Path(name) for name in taken if name is not None]
    for file, kind in named:
        _check_file(file, kind, others)
        others.append(file)


def _check_file(file: Path, kind: OutputKind | None, taken: Iterable[Path] = ()) -> None:
    """Raise FileError unless an output of ``kind`` may be written to ``file``, and that is none of the ``taken``."""
    with _as_file_error(file):
        if file.is_dir():
            raise FileError(f"{file}: cannot be written: it is a directory")
        if not file.parent.is_dir():
            raise FileError(f"{file}: cannot be written: the directory {file.parent} does not exist")
        for other in taken:
            if other.exists() and file.exists() and file.samefile(other):
                raise FileError(f"{file} would be overwritten, but this command also uses it")
            if os.path.realpath(file) == os.path.realpath(other):
                raise FileError(f"{file} would be written twice")
        if _is_stream(file):
            return
        if not os.access(Path(os.path.realpath(file)).parent, os.W_OK | os.X_OK):
            raise FileError(f"{file}: cannot be written: its directory is not writable")
        if file.exists():
            _check_content(file, kind)


def _is_stream(file: Path) -> bool:
    """Return whether ``file`` is a pipe, a device, or the file to which the shell sends our output.

    These have no content to lose, so they are written to directly.
    """
    return file.exists() and (not file.is_file() or descriptor_of(file) is not None)


def _check_content(file: Path, kind: OutputKind | None) -> None:
    """Raise FileError unless ``file`` is empty or begins like an output of ``kind``. With None, it must be empty."""
    with file.open("rb") as stream:
        head = stream.read(_HEAD_BYTES).replace(b"\r\n", b"\n")  # git may have converted the line ends
    if not head:
        return
    if kind is None:
        raise FileError(f"{file} would be overwritten; move it, or choose another name")
    if not any(re.match(pattern, head) for pattern in kind.patterns):
        raise FileError(
            f"{file} would be overwritten, but it is not {kind.noun} that gangproof wrote; "
            "move it, or choose another name"
        )


def remove_earlier(file: Path, kind: OutputKind) -> None:
    """Delete an earlier output of this kind. Raises FileError for any other file."""
    _check_file(file, kind)
    with _as_file_error(file):
        if file.exists() and not _is_stream(file) and file.stat().st_size:
            file.resolve().unlink()


def write_files(texts: Mapping[Path, str], kind: OutputKind) -> None:
    """Write files that belong together. If one of them may not be replaced, none is. Raises FileError."""
    check_outputs(*((file, kind) for file in texts))
    for file, text in texts.items():
        write_text(file, text, kind)


@cleaning_up_when_ended()  # the temporary file is removed even if a signal ends the process
def write_text(file: Path, text: str | Iterable[str], kind: OutputKind | None = None) -> None:
    """Write all of ``text``, or of its pieces, in UTF-8; or leave the old file as it is and raise FileError.

    It replaces only an empty file or, if ``kind`` is given, an earlier output of that kind. A link is followed. A pipe,
    a device or the standard output is written to directly. A lone surrogate, which UTF-8 lacks, is written as its
    escape.
    """
    _check_file(file, kind)
    pieces = [text] if isinstance(text, str) else text
    with _as_file_error(file):
        if _is_stream(file):
            _write_stream(file, pieces)
        else:
            _replace_file(Path(os.path.realpath(file)), pieces)


def _write_stream(file: Path, pieces: Iterable[str]) -> None:
    sys.stdout.flush()
    # If it is our standard output or error, write to that descriptor. Opening the file again would empty it.
    descriptor = descriptor_of(file)
    target = file if descriptor is None else os.dup(descriptor)
    with open(target, "w", encoding="utf-8", errors="backslashreplace") as stream:  # noqa: PTH123
        stream.writelines(pieces)


def _replace_file(file: Path, pieces: Iterable[str]) -> None:
    """Write a temporary file beside the real one and rename it, so that a failure leaves the old file whole."""
    temporary = file.with_name(f".gangproof-{os.urandom(6).hex()}")
    try:
        with temporary.open("x", encoding="utf-8", errors="backslashreplace") as stream:
            stream.writelines(pieces)
        if file.exists():
            temporary.chmod(stat.S_IMODE(file.stat().st_mode))
        temporary.replace(file)
    finally:
        temporary.unlink(missing_ok=True)


@contextlib.contextmanager
def _as_file_error(path: Path) -> Iterator[None]:
    """Turn a failure of the operating system into one message for the user."""
    try:
        yield
    except OSError as error:
        raise FileError(f"{path}: cannot be written: {error.strerror}") from None


def check_empty_directory(directory: Path, taken: Iterable[Path] = ()) -> None:
    """Raise FileError unless ``directory`` is new or empty, can be written, and will get none of ``taken``."""
    with _as_file_error(directory):
        if os.path.lexists(directory) and any(directory.iterdir()):
            raise FileError(f"{directory} is not empty; name a new or empty directory")
        if not directory.parent.is_dir():
            raise FileError(f"{directory}: cannot be written: the directory {directory.parent} does not exist")
        if not os.access(directory if directory.exists() else directory.parent, os.W_OK | os.X_OK):
            raise FileError(f"{directory}: cannot be written: Permission denied")
    for other in taken:
        if Path(os.path.realpath(other)).is_relative_to(os.path.realpath(directory)):
            raise FileError(f"{directory} must be empty, but this command also writes {other}")


@cleaning_up_when_ended()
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
    with _as_file_error(directory):
        directory.mkdir(parents=True, exist_ok=True)
        return any(directory.iterdir())
