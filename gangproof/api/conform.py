"""Validates a log against a spec."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import model.conform
from gangproof.api.arguments import StrPath, check_choice, fields_of
from gangproof.api.specs import Instance, Spec, machine, takes_parameters
from model.conform import Conformance, Limits, Log
from model.errors import FileError
from specs._support import logs

_READERS: Final = {**logs.FORMATS, "simulation": logs.Format("yunikorn", "gangproof.simulated_logs")}
FORMATS: Final = ("auto", "jsonl", *_READERS)


@dataclass(frozen=True, slots=True, kw_only=True)
class Conformed(Conformance):
    """``ending`` is the verdict, ``divergence`` the first record that no run explains, ``broken`` the violations."""

    spec: str
    parameters: Mapping[str, Any]


@takes_parameters
def conform(
    spec: Spec,
    log: StrPath,
    /,
    *,
    format: str = "auto",
    max_candidates: int = 200_000,
    time_limit: float | None = None,
    progress: Callable[[int, int, int], None] | None = None,
    **parameters: object,
) -> Conformed:
    """Validate a log against a spec, and report the first divergence.

    Given a spec's name and no parameters, logs of YuniKorn and Kubernetes may have any size, and are checked against
    the life cycle and accounting rules only.
    """
    check_choice("format", format, FORMATS)
    file = Path(log)
    if not (file == Path("-") or file.is_file() or file.is_fifo()):
        raise FileError(f"{log}: no such file; the last argument must be a log")
    built = machine(spec, **parameters)
    is_unsized = isinstance(spec, Instance) and not spec.assignments
    read = (logs.read_or_audit if is_unsized else logs.read)(built, file, format, _READERS)
    if not isinstance(read, Log):
        return Conformed(**fields_of(read), spec=built.name, parameters={})
    try:
        found = model.conform.conform(built, read, Limits(max_candidates, time_limit), progress)
    except FileError as error:
        raise FileError(f"{log}: {error}") from None
    return Conformed(**fields_of(found), spec=built.name, parameters=dict(built.parameters))
