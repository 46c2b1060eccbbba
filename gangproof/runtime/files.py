"""Output files: checked before the work starts, and written whole or not at all.

An output replaces only an empty file, or an earlier output of the same kind. So a slip such as
``compare --html *.yaml``, where the first manifest takes the place of the page's name, loses nothing.

The kind of an existing file is recognised by its first bytes: see `OutputKind`. Checkpoints and the results of a
parameter sweep have no kind here. They are also read back, and the code that reads them refuses any other file.

An output can also be a directory, which must be new or empty.
"""

from __future__ import annotations

import contextlib
import enum
import os
import re
import stat
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Final

from gangproof.runtime.arguments import StrPath
from gangproof.runtime.errors import FileError
from gangproof.runtime.interrupts import cleaning_up_when_ended
from gangproof.runtime.streams import descriptor_of

MARKDOWN_MARK: Final = "<!-- Written by gangproof. -->\n"
"""The first line of our Markdown files, which have no fixed beginning otherwise. It is invisible when rendered."""
_HEAD_BYTES: Final = 2**16
"""Every output shows its kind within this many bytes."""


class OutputKind(enum.Enum):
    """A kind of output, with a pattern for the beginning of each of its formats.

    The patterns include our layout, to tell our files from those of other programs in the same format. When you change
    how an output begins, add a pattern: users still have the files of the last release.
    """

    PAGE = (
        "a page",
        rb"""<!doctype html>\n(<.*\n){4}<meta http-equiv="Content-Security-Policy" content="default-src 'none'; """
        rb"style-src 'unsafe-inline'; (script-src 'sha256-|img-src data:[\";])",
    )
    PLOT = (
        "a plot",
        rb'<svg xmlns="[^>]* font-family="sans-serif" font-size="\d+" role="img">\n?<title>',
        # Matplotlib puts <metadata> first, unless it is told not to.
        rb'<\?xml .*\n<!DOCTYPE svg .*\n.*\n<svg .*\n <defs>\n  <style type="text/css">\*\{stroke-linejoin',
    )
    TRACE = (
        "a trace",
        rb"step  action +what changed\n",
        rb'\{\n  "spec": .*\n  "about": ',
        rb'\{\n  "#meta": \{\n    "format": "ITF",\n.*\n    "source": .*\n    "parameters": ',
        rb"---\ntitle: .*\n---\nsequenceDiagram\n  autonumber\n  participant p0 as ",
        re.escape(MARKDOWN_MARK.encode()),
        rb"\*\*`.+` (is violated|can happen)\*\* in `",
    )
    EXPORT = (
        "an export",
        rb'digraph .*\n  rankdir=LR;\n  node \[shape=box, style=rounded, fontname="Helvetica"\];\n  edge ',
        rb'(---\ntitle: .*\n---\n)?stateDiagram-v2\n  direction LR\n  state ".*" as g0',
        rb"# .*\n((?!#).*\n)*?.*\. Explored: [\d,]+ states, [\d,]+ steps\.\n",
        rb"(-+ MODULE .*\n\\|/)\* The spec (?s:.*?)written\W+by\W+gangproof\.",
        rb"\\\* java .*\n\\\* \(-deadlock turns off TLC's own check",
    )
    CERTIFICATE = "a certificate", rb"((;.*|\(set-.*)?\n)*?\(set-info :gangproof-certificate"
    JUNIT = "a JUnit report", rb'<\?xml .*\n<testsuites [^>]*name="gangproof">'
    SARIF = "a SARIF report", rb'\{\n  "\$schema": .*sarif.*\n(.*\n){5} +"name": "gangproof",'
    SWEEP_TABLE = "a table of a sweep", rb"(.*,)?verdict,reason,distinct_states,transitions,"
    JOB_RESULTS = "a table of simulated jobs", rb"policy,seed,name,queue,state,"
    EVENT_LOG = "a log of a simulation", rb'\{"gangproof": "log/v1", '
    FOUND_INPUT = "a failure or a worst case of a policy", rb'\{\n "gangproof": "(cluster|trace)/v1",\n'
    DRIVER_RUN = "a run of a driver", rb'\{"gangproof": "driver-run/v1", '
    SNAPSHOT = (
        "a snapshot",
        rb'\{"apiVersion":"v1","kind":"List","metadata":\{.*\},"items":\[\n',
        rb'\{\n "gangproof_ray_snapshot": ',
    )

    # Enum passes each member's tuple here: the noun for error messages, and then the patterns.
    def __init__(self, noun: str, *beginnings: bytes) -> None:
        self.noun, self.beginnings = noun, beginnings


def check_outputs(*outputs: tuple[StrPath | None, OutputKind], taken: Iterable[StrPath | None] = ()) -> None:
    """Raise FileError if an output cannot be written, or would replace a file that it must not.

    ``taken`` are other files of the same command: its further outputs, and the inputs that an earlier run may have
    written. Any other input is safe, because it is of another kind. A path of None is skipped in both arguments.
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
    try:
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
    except OSError as error:
        raise FileError(f"{file}: cannot be written: {error.strerror}") from None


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
    if not any(re.match(beginning, head) for beginning in kind.beginnings):
        raise FileError(
            f"{file} would be overwritten, but it is not {kind.noun} that gangproof wrote; "
            "move it, or choose another name"
        )


def remove_earlier(file: Path, kind: OutputKind) -> None:
    """Delete an earlier output of this kind. Raises FileError for any other file."""
    _check_file(file, kind)
    try:
        if file.exists() and not _is_stream(file) and file.stat().st_size:
            file.resolve().unlink()
    except OSError as error:
        raise FileError(f"{file}: cannot be written: {error.strerror}") from None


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
    try:
        directory.mkdir(parents=True, exist_ok=True)
        return any(directory.iterdir())
    except OSError as error:
        raise FileError(f"{directory}: cannot be written: {error.strerror}") from None


def write_files(texts: Mapping[Path, str], kind: OutputKind) -> None:
    """Write files that belong together. If one of them may not be replaced, none is. Raises FileError."""
    check_outputs(*((file, kind) for file in texts))
    for file, text in texts.items():
        write_text(file, text, kind)


@cleaning_up_when_ended()
def write_text(file: Path, text: str | Iterable[str], kind: OutputKind | None = None) -> None:
    """Write all of ``text``, or of its pieces, in UTF-8; or leave the old file as it is and raise FileError.

    It replaces only an empty file or, if ``kind`` is given, an earlier output of that kind. A link is followed. A pipe,
    a device or the standard output is written to directly. A lone surrogate, which UTF-8 lacks, is written as its
    escape.
    """
    _check_file(file, kind)
    pieces = [text] if isinstance(text, str) else text
    try:
        if _is_stream(file):
            sys.stdout.flush()
            # If it is our standard output or error, write to that descriptor. Opening the file again would empty it.
            descriptor = descriptor_of(file)
            target = file if descriptor is None else os.dup(descriptor)
            with open(target, "w", encoding="utf-8", errors="backslashreplace") as stream:  # noqa: PTH123
                stream.writelines(pieces)
            return
        # Write a temporary file beside the real one and rename it, so that a failure leaves the old file whole.
        real = Path(os.path.realpath(file))
        part = real.with_name(f".gangproof-{os.urandom(6).hex()}")
        try:
            with part.open("x", encoding="utf-8", errors="backslashreplace") as stream:
                stream.writelines(pieces)
            if real.exists():
                part.chmod(stat.S_IMODE(real.stat().st_mode))
            part.replace(real)
        finally:
            part.unlink(missing_ok=True)
    except OSError as error:
        raise FileError(f"{file}: cannot be written: {error.strerror}") from None
