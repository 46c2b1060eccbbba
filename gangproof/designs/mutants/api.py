"""Checks that the properties of a spec catch injected faults."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any, Literal, overload

from gangproof.designs.mutants.answer import MutantReport
from gangproof.designs.mutants.generated import MutationReport, try_generated_mutants
from gangproof.designs.spec_functions import needs_a_function
from gangproof.designs.specs import FixedParametersError, Instance, Spec, machine
from gangproof.runtime.arguments import with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import counting, shows_progress
from model.language import Machine
from specs._support.own_mutants import load_mutants
from specs._support.trials import run_in_process, run_trials
from specs.mutant import Mutant
from specs.registry import SHIPPED


def list_mutants(
    spec: str | Callable[..., Machine] | None = None, *, mutant: str | None = None, reported: bool = False
) -> dict[tuple[str, str], Mutant]:
    """Return the mutants that `mutants` would run, by spec and name."""
    if isinstance(spec, Machine):
        raise UsageError(needs_a_function("a list of mutants", spec))
    specs = {name: name for name in SHIPPED} if spec is None else {getattr(spec, "__name__", str(spec)): spec}
    found = [(name, each) for name, source in specs.items() for each in load_mutants(source)]
    spec = None if spec is None else next(iter(specs))
    found = [(name, each) for name, each in found if each.report or not reported]
    chosen = {(name, each.name): each for name, each in found if mutant in (None, each.name)}
    if not chosen and mutant is None:
        raise UsageError(f"{spec} has no mutant of a reported bug")
    if not chosen and spec is None:
        raise UsageError(f"no bundled spec has a mutant {mutant!r}")
    if not chosen:
        raise UsageError(f"{spec} has no mutant {mutant!r}; it has {', '.join(m.name for _, m in found) or 'none'}")
    return chosen


@overload
def mutants(
    spec: Spec,
    *,
    generated: Literal[True],
    scopes: bool | None = None,
    workers: int | None = None,
    time_limit: float | None = None,
    progress: Callable[[int, int], None] | None = None,
    **parameters: Any,
) -> MutationReport: ...
@overload
def mutants(
    spec: str | Callable[..., Machine] | None = None,
    *,
    mutant: str | None = None,
    reported: bool = False,
    workers: int | None = None,
    time_limit: float | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> MutantReport: ...
@with_checked_limits
@shows_progress(counting("mutants"))
def mutants(
    spec: Spec | None = None,
    *,
    generated: bool = False,
    scopes: bool | None = None,
    mutant: str | None = None,
    reported: bool = False,
    workers: int | None = None,
    time_limit: float | None = None,
    progress: Callable[[int, int], None] | None = None,
    **parameters: Any,
) -> MutantReport | MutationReport:
    """Check that the properties of a spec, by default of every bundled one, catch its mutants.

    The mutants of a function are the entries of ``MUTANTS`` in its file or notebook that build it. ``reported`` is
    ``--reports``. With ``generated``, the mutants are made from the spec's guards, writes, comparisons, constants,
    variables and helpers. With ``scopes``, such a mutant survives only if it survives in every scope of the spec.
    The spec then takes ``parameters`` or may be a machine, and ``time_limit`` is for all mutants together.
    """
    if generated:
        if spec is None or mutant is not None or reported:
            raise UsageError("`generated` needs a spec, and cannot be combined with `mutant` or `reported`")
        options: dict[str, Any] = {"scopes": scopes, "workers": workers, "time_limit": time_limit, "progress": progress}
        given = {name: value for name, value in options.items() if value is not None}
        return try_generated_mutants(spec, **given, **parameters)
    if scopes:
        raise UsageError("`scopes` needs `generated`; a listed mutant has its own parameters")
    if isinstance(spec, Machine | Instance):
        raise UsageError(needs_a_function("without `generated`, mutants", machine(spec)))
    if parameters:
        raise FixedParametersError(
            f"unexpected keyword {', '.join(parameters)}: a listed mutant has its own parameters"
        )
    chosen = list_mutants(spec, mutant=mutant, reported=reported)
    trials = {}
    workers = workers or os.cpu_count() or 1
    if callable(spec):
        running = run_in_process(spec.__name__, list(chosen.values()), time_limit, workers)
    else:
        running = run_trials(list(chosen), workers=workers, time_limit=time_limit)
    for trial in running:
        trials[trial.spec, trial.name] = trial
        if progress:
            progress(len(trials), len(chosen))
    return MutantReport(tuple(trials[key] for key in chosen), chosen, mutant)
