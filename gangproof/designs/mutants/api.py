"""Checks that the properties of a spec catch injected faults."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal, overload

from gangproof.designs.mutants.answer import MutantReport
from gangproof.designs.mutants.generated import MutationReport, try_generated_mutants
from gangproof.designs.spec_functions import needs_a_function
from gangproof.designs.specs import FixedParametersError, Instance, Spec, machine
from gangproof.runtime.arguments import with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.parallel import allowed_cpus
from gangproof.runtime.progress import counting, shows_progress
from model.language import Machine
from specs._support.own_mutants import load_mutants
from specs._support.trials import run_in_process, run_trials
from specs.mutant import Mutant
from specs.registry import SHIPPED


def list_mutants(
    spec: str | Callable[..., Machine] | None = None, *, mutant: str | None = None, reported: bool = False
) -> dict[tuple[str, str], Mutant]:
    """Return the mutants that `mutants` would check, without checking them.

    A mutant is a copy of a spec with one deliberate mistake, which some property should catch.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, or a function whose file has a list ``MUTANTS``. By
            default, all bundled specs.
        mutant: Return only the mutants with this name.
        reported: Return only the mutants that reproduce a bug that was reported for a real scheduler.

    Returns:
        A dictionary from ``(spec, name)`` to a mutant.

        - ``mutant.violated``: The name of the property that should catch the mistake
        - ``mutant.make()``: The spec with the mistake in it

    Example:
        >>> gangproof.list_mutants("reservation")["reservation", "no_quota"].violated
        'quota_never_exceeded'
    """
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
    """Test the properties of a spec, by checking that they catch deliberate mistakes.

    A property that is too weak holds even for a faulty scheduler. To find such properties, gangproof checks mutants:
    copies of the spec with one deliberate mistake each, such as a dropped quota check. A mutant "survives" if no
    property catches its mistake. By default, gangproof takes the mutants from the list ``MUTANTS`` in the spec's file
    or notebook.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, or a function that returns a machine. By default, all
            bundled specs. With ``generated``, it is required, and may also be a machine.
        generated: Let gangproof make the mutants, by small changes to the spec's guards, writes, comparisons,
            constants, variables and helpers.
        scopes: With ``generated``, also try each configuration that the spec declares. A mutant then survives only if
            it survives in all of them.
        mutant: Check only the listed mutants with this name, and keep their runs.
        reported: Check only the listed mutants that reproduce a bug that was reported for a real scheduler.
        workers: The number of processes. By default, there is one for each core.
        time_limit: The seconds for each check, or with ``generated`` for all together. A mutant that needs longer is
            undecided.
        progress: A function that is called with the number of finished mutants, and the number of all.
        **parameters: With ``generated``, values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A result that is true only if every mutant is caught.

        - ``trials``: By default, an item for each mutant, with its ``name`` and its ``fate`` (caught, survives or
          unknown)
        - ``mutants``: If you passed ``generated=True``, all mutants
        - ``survivors``: If you passed ``generated=True``, the mutants that no property catches

    Example:
        >>> result = gangproof.mutants("reservation", mutant="starts_early", workers=1)
        >>> result.trials[0].fate.value
        'caught'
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
    workers = workers or allowed_cpus()
    if callable(spec):
        running = run_in_process(spec.__name__, list(chosen.values()), time_limit, workers)
    else:
        running = run_trials(list(chosen), workers=workers, time_limit=time_limit)
    for trial in running:
        trials[trial.spec, trial.name] = trial
        if progress:
            progress(len(trials), len(chosen))
    return MutantReport(tuple(trials[key] for key in chosen), chosen, mutant)
