"""Measures the properties of a spec with generated mutants, in this process or in several."""

import functools
import os
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import BrokenExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gangproof.designs.mutants.generated_answer import report_blocks
from gangproof.designs.mutants.generated_json import generated_mutants_answer
from gangproof.designs.mutants.generated_record import MutationRecord
from gangproof.designs.scopes import in_scopes
from gangproof.designs.specs import Instance, Spec, current_machine, machine, takes_parameters
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block
from gangproof.runtime.errors import UsageError
from model.language import Machine
from model.mutants.judging import Jury
from model.mutants.result import JudgedMutant
from model.results.verdict import Outcome
from specs._support.subjects import subject_of
from specs._support.trials import end_with

_SECONDS_ALONE: Final = 2.0
"""A worker takes about this long to start, so a small spec is finished without any."""


@dataclass(frozen=True, slots=True)
class MutationReport(Answer, MutationRecord):
    """The fate of each generated mutant of a spec, in the order of its source."""

    json_format = Json("mutants_generated", generated_mutants_answer)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def document(self) -> Iterator[Block]:
        """Yield the answer."""
        return report_blocks(self)


@takes_parameters
def try_generated_mutants(
    spec: Spec,
    /,
    *,
    scopes: bool = False,
    workers: int | None = None,
    time_limit: float | None = None,
    progress: Callable[[int, int], None] | None = None,
    **parameters: object,
) -> MutationReport:
    """Generate the mutants of a spec, and judge them all within ``time_limit``."""
    started = time.time()
    deadline = None if time_limit is None else started + time_limit
    built = current_machine(spec, **parameters)
    machines = _machines(spec, scopes)
    jury = Jury(machines, deadline, workers)
    # Only a spec with a name can be loaded by other processes.
    task = None
    if isinstance(spec, Instance) and isinstance(spec.spec, str):
        task = _Task(tuple(spec.arguments), scopes, Path.cwd(), deadline)
    judged: list[JudgedMutant] = []
    for mutant in _judged(jury, task, deadline, workers or os.cpu_count() or 1):
        judged.append(mutant)
        if progress is not None:
            progress(len(judged), len(jury.mutations))
    can_catch = {name for judge in jury.judges for name in judge.catchers}
    have_caught = {name for mutant in judged for name in mutant.caught_by}
    verdicts = [judge.verdict for judge in jury.judges]
    results = [result for verdict in verdicts for result in verdict.properties]
    failing = [result.name for result in results if result.outcome in (Outcome.VIOLATED, Outcome.VACUOUS)]
    declared = [claim.name for scoped in machines.values() for claim in scoped.properties if not claim.is_generated]
    return MutationReport(
        built.name,
        dict(built.parameters),
        tuple(judged),
        failing=tuple(name for name in dict.fromkeys(failing) if name not in can_catch),
        warnings=jury.judges[0].verdict.warnings,
        seconds=time.time() - started,
        about=subject_of(built),
        scopes=tuple(machines) if scopes else (),
        caught_nothing=tuple(name for name in dict.fromkeys(declared) if name in can_catch - have_caught),
    )


def _machines(spec: Spec, scopes: bool) -> dict[str, Machine]:
    return {scope.name: instance.machine for scope, instance in in_scopes(spec)} if scopes else {"": machine(spec)}


def _judged(jury: Jury, task: _Task | None, deadline: float | None, workers: int) -> Iterator[JudgedMutant]:
    started = time.monotonic()
    for number in range(len(jury.mutations)):
        is_late = deadline is not None and time.time() > deadline - _SECONDS_ALONE
        if task is not None and workers > 1 and not is_late and time.monotonic() - started > _SECONDS_ALONE:
            yield from _judged_by_workers(jury, task, number, workers)
            return
        yield jury.judge(number)


@dataclass(frozen=True, slots=True)
class _Task:
    """What a worker needs to generate the same mutants. Workers outlive a call, so each task is distinct."""

    arguments: tuple[str, ...]
    scopes: bool
    folder: Path
    deadline: float | None
    token: uuid.UUID = field(default_factory=uuid.uuid4)


def _judged_by_workers(jury: Jury, task: _Task, first: int, workers: int) -> Iterator[JudgedMutant]:
    from joblib import Parallel, delayed, parallel_config

    calls = (
        delayed(_judge_in_worker)(task, number, jury.mutations[number].name)
        for number in range(first, len(jury.mutations))
    )
    try:
        with parallel_config("loky", n_jobs=workers, initializer=end_with, initargs=(os.getpid(),)):
            yield from Parallel(return_as="generator")(calls)
    except BrokenExecutor:
        raise UsageError("a worker died, perhaps for lack of memory; try smaller sizes or fewer workers") from None


def _judge_in_worker(task: _Task, number: int, name: str) -> JudgedMutant:
    jury = _jury_of(task)
    if number >= len(jury.mutations) or jury.mutations[number].name != name:
        raise UsageError(f"{task.arguments[0]} has changed while its mutants were checked")
    return jury.judge(number)


@functools.lru_cache(maxsize=1)
def _jury_of(task: _Task) -> Jury:
    os.chdir(task.folder)
    spec, *assignments = task.arguments
    return Jury(_machines(Instance.parse(spec, assignments), task.scopes), task.deadline, threads=1)
