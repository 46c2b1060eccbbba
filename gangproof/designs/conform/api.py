"""Validates a log against a spec."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

import model.conform
from gangproof.designs.specs import Instance, Spec, current_machine, machine, takes_parameters
from gangproof.output.viewed import Viewed
from gangproof.runtime.arguments import StrPath, check_choice, fields_of
from gangproof.runtime.progress import counting, shows_progress
from model.conform import Conformance, Limits, Log
from model.language import Machine
from model.results.errors import FileError
from specs._support import logs

_READERS: Final = {**logs.FORMATS, "simulation": logs.Format("yunikorn", "gangproof.designs.conform.simulated_logs")}
FORMATS: Final = ("auto", "jsonl", *_READERS)


@dataclass(frozen=True, slots=True, kw_only=True)
class Conformed(Conformance, Viewed):
    """``ending`` is the verdict, ``divergence`` the first record that no run explains, ``broken`` the violations."""

    spec: str
    parameters: Mapping[str, Any]
    machine: Machine = field(repr=False, compare=False)

    @property
    def warnings(self) -> tuple[str, ...]:
        """Those of the spec."""
        return self.machine.warnings


@takes_parameters
@shows_progress(counting("records"))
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
    the life cycle and accounting rules only. Given some parameters, the others are inferred from the log.
    """
    check_choice("format", format, FORMATS)
    file = Path(log)
    if not (file == Path("-") or file.is_file() or file.is_fifo()):
        problem = "is a directory" if file.is_dir() else "no such file"
        raise FileError(f"{log}: {problem}; the last argument must be a log")

    def follow(built: Machine, read: Log) -> Conformance:
        try:
            return model.conform.conform(built, read, Limits(max_candidates, time_limit), progress)
        except FileError as error:
            raise FileError(f"{log}: {error}") from None

    if isinstance(spec, Instance) and spec.bundled:
        followed, found = logs.validate(spec.bundled, spec.assignments, file, format, follow, _READERS)
        built = followed or machine(spec.spec)
    else:
        followed = built = current_machine(spec, **parameters)
        found = follow(built, logs.read(built, file, format, _READERS))
    used = dict(built.parameters) if followed else {}
    return Conformed(**fields_of(found), spec=built.name, parameters=used, machine=built)
