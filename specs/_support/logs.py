"""Reads the logs of real systems and validates them against a shipped spec."""

from __future__ import annotations

import codecs
import importlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from io import StringIO, TextIOWrapper
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING, Final

from model.results.errors import FileError

if TYPE_CHECKING:
    from model.conform import Conformance, Log
    from model.language import Machine


@dataclass(frozen=True, slots=True)
class Format:
    """A log format of ``spec``.

    ``module`` has ``looks_like(text)`` and ``read(machine, lines, name)``, and is imported only when a file is read. It
    may also have ``audit(lines, name)``, which checks a log of any size, and ``infer(lines, name, given)``.
    """

    spec: str
    module: str
    audits_by_default: bool = False
    """Whether the audit alone answers if the user gives no parameters."""


# In the order in which they are tried: a full state dump may hold objects of Kubernetes.
FORMATS: Final[Mapping[str, Format]] = {
    "yunikorn-dump": Format("yunikorn", "specs.yunikorn.conformance.logs.dumps", audits_by_default=True),
    "yunikorn": Format("yunikorn", "specs.yunikorn.conformance.logs.events", audits_by_default=True),
    "ray": Format("ray", "specs.ray.conformance.logs.instances"),
    "ray-events": Format("ray", "specs.ray.conformance.logs.events"),
    "kubernetes": Format("kubernetes", "specs.kubernetes.conformance.log", audits_by_default=True),
}
_PIECE: Final = 1 << 16


def read(machine: Machine, path: Path, form: str = "auto", formats: Mapping[str, Format] = FORMATS) -> Log:
    """Read a log. ``form`` is a key of ``formats``, jsonl or auto. Raise FileError for a log of another system."""
    with _opened(machine.name, path, form, formats) as (found, lines):
        return _read(machine, found, lines, path)


def validate(
    spec: str,
    assignments: Sequence[str],
    path: Path,
    form: str,
    follow: Callable[[Machine, Log], Conformance],
    formats: Mapping[str, Format] = FORMATS,
) -> tuple[Machine | None, Conformance]:
    """Validate a log against the shipped ``spec``, and infer the parameters that ``assignments`` omits.

    ``follow`` checks a log against one machine. Return that machine, or None if the audit gave the answer.
    """
    from model.conform import Ending
    from model.conform.audit import BeyondSpecError
    from specs._support.loading import load_spec

    with _opened(spec, path, form, formats) as (found, stream):
        reader = importlib.import_module(found.module) if found else None
        if found is None or reader is None or not hasattr(reader, "audit"):
            machine = load_spec(spec, assignments)
            return machine, follow(machine, _read(machine, found, stream, path))
        lines = list(stream)
    audited: Conformance = reader.audit(lines, str(path))
    if audited.ending in (Ending.VACUOUS, Ending.UNKNOWN) or (found.audits_by_default and not assignments):
        return None, audited
    given = {name: value for name, _, value in (each.partition("=") for each in assignments)}
    try:
        scopes: list[dict[str, object]] = reader.infer(lines, str(path), given)
        tried: list[tuple[Machine, Conformance]] = []
        for machine, inferred in _attempts(spec, assignments, scopes, given):
            followed = replace(follow(machine, _read(machine, found, iter(lines), path)), inferred=inferred)
            tried.append((machine, followed))
            if followed.ending is not Ending.DIVERGES:
                break
        else:  # the narrowest scope that explains the most records
            machine, followed = max(tried, key=lambda each: each[1].matched)
    except BeyondSpecError as error:
        note = f"the full spec, because the log has {error}"
        return None, replace(audited, not_checked=(note, *audited.not_checked))
    if audited.ending is Ending.DIVERGES and followed.ending is not Ending.DIVERGES:
        return None, audited
    known = {each.property for each in followed.broken}
    return machine, replace(
        followed, broken=(*followed.broken, *(b for b in audited.broken if b.property not in known))
    )


def _attempts(
    spec: str, assignments: Sequence[str], scopes: Sequence[Mapping[str, object]], given: Mapping[str, str]
) -> Iterator[tuple[Machine, tuple[str, ...]]]:
    """Yield a machine for each distinct scope that the spec accepts, with the parameters that were inferred for it."""
    from model.conform.audit import BeyondSpecError
    from specs._support.loading import SpecLoadError, load_spec

    is_built = False
    edition = [f"edition={scopes[0]['edition']}"] if "edition" in scopes[0] and "edition" not in given else []
    for inferred in dict.fromkeys(tuple(f"{n}={v}" for n, v in each.items() if n not in given) for each in scopes):
        try:
            machine = load_spec(spec, [*assignments, *inferred])
        except SpecLoadError:
            continue
        is_built = True
        yield machine, inferred
    if not is_built:
        try:
            machine = load_spec(spec, [*assignments, *edition])
        except SpecLoadError as error:
            raise SpecLoadError(f"{error}; without parameters, a log of any size can be checked") from None
        if machine.parameters.get("edition") == scopes[0].get("edition", machine.parameters.get("edition")):
            raise BeyondSpecError("sizes beyond the limits of its parameters")
        yield machine, ()  # the reader rejects this edition


def _read(machine: Machine, found: Format | None, lines: Iterator[str], path: Path) -> Log:
    from model.conform import parse_log

    if found is None:
        return parse_log(lines, str(path))
    log: Log = importlib.import_module(found.module).read(machine, lines, str(path))
    return log


@contextmanager
def _opened(
    spec: str, path: Path, form: str, formats: Mapping[str, Format]
) -> Iterator[tuple[Format | None, Iterator[str]]]:
    """Yield the format of the file, or None for JSON lines, and the lines."""
    try:
        with open(0, "rb", closefd=False) if path == Path("-") else path.open("rb") as stream:
            is_utf16 = stream.peek(2).startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
            file = TextIOWrapper(stream, "utf-16" if is_utf16 else "utf-8-sig")
            beginning = file.read(_PIECE)
            lines = chain(StringIO(beginning + file.readline()), file)  # a pipe can be read only once
            found = _detect(beginning, formats) if form == "auto" else form
            if found == "jsonl" and form == "auto" and (own := {n: f for n, f in formats.items() if f.spec == spec}):
                text = "".join(lines)  # a rotated log can start with hours of other lines
                found, lines = _detect(text, own), chain(StringIO(text))
            if found != "jsonl" and spec != formats[found].spec:
                raise FileError(f"{path}: this is a log of {formats[found].spec}, not of {spec}")
            yield None if found == "jsonl" else formats[found], lines
    except OSError as error:
        raise FileError(f"{path}: {error.strerror}") from None
    except UnicodeDecodeError as error:
        raise FileError(f"{path}: not a text file in UTF-8: {error.reason} at byte {error.start}") from None


def _detect(text: str, formats: Mapping[str, Format]) -> str:
    fitting = (name for name, each in formats.items() if importlib.import_module(each.module).looks_like(text))
    return next(fitting, "jsonl")
