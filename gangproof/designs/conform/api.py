"""Validates a log against a spec."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Final

import model.conform
from gangproof.designs.blocks import below_spec_line
from gangproof.designs.conform.answer import conformance_blocks
from gangproof.designs.conform.json import CONFORM
from gangproof.designs.specs import Instance, Spec, current_machine, machine, takes_parameters
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block
from gangproof.runtime.arguments import StrPath, check_choice, fields_of
from gangproof.runtime.diagnostic import Diagnostic, first_doubt
from gangproof.runtime.progress import counting, shows_progress
from model.conform import Conformance, Ending, Limits, Log
from model.language import Machine
from model.results.errors import FileError
from specs._support import logs
from specs._support.subjects import subject_of

_READERS: Final = {**logs.FORMATS, "simulation": logs.Format("yunikorn", "gangproof.designs.conform.simulated_logs")}
_EXIT_STATUS: Final = {Ending.CONFORMS: 0, Ending.DIVERGES: 1, Ending.UNKNOWN: 3, Ending.VACUOUS: 4}
FORMATS: Final = ("auto", "jsonl", *_READERS)


@dataclass(frozen=True, slots=True, kw_only=True)
class Conformed(Answer, Conformance):
    """``ending`` is the verdict, ``divergence`` the first record that no run explains, ``broken`` the violations."""

    spec: str
    parameters: Mapping[str, Any]
    machine: Machine = field(repr=False, compare=False)

    json_format = Json("conform", CONFORM)

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """Those of the spec."""
        return self.machine.warnings

    @property
    def exit_status(self) -> int:
        """0 only if the log conforms, and violates no property."""
        return _EXIT_STATUS[self.ending] or int(bool(self.broken))

    def document(self, *, show_run: bool = False, verbose: bool = False) -> Iterator[Block]:
        """Yield the answer. ``show_run`` adds a run that explains the log."""
        blocks = conformance_blocks(self.machine, self, show_run=show_run, verbose=verbose)
        # The log may have been audited without a machine.
        yield from below_spec_line(self.spec, subject_of(self.machine), blocks) if self.parameters else blocks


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
    """Check that a spec allows what a log records, and report the first record that it does not allow.

    By default, a call such as ``conform("yunikorn", "events.json")`` makes only basic checks, which work on a log of
    any size. For example, it checks that each pod goes through its life cycle in a valid order, and that no node is
    overfull. The same default applies to ``"kubernetes"``.

    In a log of YuniKorn or Kubernetes, gangproof does not check by default whether the scheduler made the right
    decisions, such as which gang to start. To ask for that check, describe the logged cluster with at least one of the
    spec's parameters, such as ``quota=4``. gangproof infers the other parameters from the log.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a spec's function, or a machine.
        log: The file with the log, or ``"-"`` for standard input.
        format: The format of the log, such as ``"jsonl"`` or ``"kubernetes"``. ``"auto"`` detects it.
        max_candidates: Answer UNKNOWN if more than this many states of the spec fit the log.
        time_limit: Answer UNKNOWN after this many seconds.
        progress: A function that is called now and then with three counts, of which the first is the records so far.
        **parameters: Values for the parameters of the spec, such as ``quota=4``.

    Returns:
        A result that is true if the spec allows the log, and the log violates no property.

        - ``ending``: The verdict
        - ``divergence``: The first record of the log that the spec does not allow
        - ``broken``: The properties that the log violates

    Example:
        >>> from pathlib import Path
        >>> _ = Path("log.jsonl").write_text('{"action": "finish", "args": {"a": "job-7"}}')
        >>> gangproof.conform("gang", "log.jsonl").divergence.where
        'line 1'
    """
    check_choice("format", format, FORMATS)
    file = Path(log)
    if not (file == Path("-") or file.is_file() or file.is_fifo()):
        problem = "is a directory" if file.is_dir() else "no such file"
        raise FileError(f"{log}: {problem}. The last argument must be a log")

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
    if found.ending is Ending.CONFORMS and first_doubt(built.warnings) is not None:
        found = replace(found, ending=Ending.UNKNOWN, budget="the spec has a likely mistake, and so may allow too much")
    return Conformed(**fields_of(found), spec=built.name, parameters=used, machine=built)
