"""Logs of real systems: which formats there are, and who reads each."""

from __future__ import annotations

import codecs
import importlib
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from io import StringIO, TextIOWrapper
from itertools import chain
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Final

from model.errors import FileError

if TYPE_CHECKING:
    from model.conform import Conformance, Log
    from model.language import Machine


@dataclass(frozen=True, slots=True)
class Format:
    """A format: the ``spec`` that its logs speak of, and the ``module`` with its ``looks_like(text)`` and
    ``read(machine, lines, name)``. That is imported when a file is read, so ``--help`` can list the formats at once."""

    spec: str
    module: str


# In the order in which they are tried: a full state dump may hold objects of Kubernetes.
FORMATS: Final[Mapping[str, Format]] = {
    "yunikorn-dump": Format("yunikorn", "specs.yunikorn.logs.dumps"),
    "yunikorn": Format("yunikorn", "specs.yunikorn.logs.events"),
    "ray": Format("ray", "specs.ray.logs.instances"),
    "ray-events": Format("ray", "specs.ray.logs.events"),
    "kubernetes": Format("kubernetes", "specs.kubernetes.log"),
}
_PIECE: Final = 1 << 16


def read(machine: Machine, path: Path, form: str = "auto", formats: Mapping[str, Format] = FORMATS) -> Log:
    """The log in ``path``: ``form`` is one of ``formats``, jsonl, or auto. FileError where it is none, or one of
    another system's spec."""
    with _opened(machine, path, form, formats) as (reader, lines):
        return _read(machine, reader, lines, path)


def read_or_audit(
    machine: Machine, path: Path, form: str, formats: Mapping[str, Format] = FORMATS
) -> Log | Conformance:
    """Like ``read``, but return the verdict if the format has an ``audit``, which needs no parameters of the spec."""
    with _opened(machine, path, form, formats) as (reader, lines):
        if reader is None or not hasattr(reader, "audit"):
            return _read(machine, reader, lines, path)
        found: Conformance = reader.audit(lines, str(path))
        return found


def _read(machine: Machine, reader: ModuleType | None, lines: Iterator[str], path: Path) -> Log:
    from model.conform import parse_log

    return reader.read(machine, lines, str(path)) if reader else parse_log(lines, str(path))


@contextmanager
def _opened(
    machine: Machine, path: Path, form: str, formats: Mapping[str, Format]
) -> Iterator[tuple[ModuleType | None, Iterator[str]]]:
    """Yield the module that reads the file, or None for JSON lines, and the lines."""
    try:
        with open(0, "rb", closefd=False) if path == Path("-") else path.open("rb") as stream:
            is_utf16 = stream.peek(2).startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
            file = TextIOWrapper(stream, "utf-16" if is_utf16 else "utf-8-sig")
            beginning = file.read(_PIECE)
            lines = chain(StringIO(beginning + file.readline()), file)  # a pipe can be read only once
            fitting = (
                name for name, each in formats.items() if importlib.import_module(each.module).looks_like(beginning)
            )
            found = next(fitting, "jsonl") if form == "auto" else form
            if found != "jsonl" and machine.name != formats[found].spec:
                raise FileError(f"{path}: a log of {formats[found].spec}, expected one of {machine.name}")
            yield None if found == "jsonl" else importlib.import_module(formats[found].module), lines
    except OSError as error:
        raise FileError(f"{path}: {error.strerror}") from None
    except UnicodeDecodeError as error:
        raise FileError(f"{path}: not a text file in UTF-8: {error.reason} at byte {error.start}") from None


__all__ = ["FORMATS", "Format", "read", "read_or_audit"]
