"""Checks a spec in every reachable state, or along random walks."""

from __future__ import annotations

import copy
import functools
import pkgutil
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import model.explore
from gangproof._notebook import attribute_or_advice, short_repr
from gangproof._progress import Status, shows_progress, states
from gangproof.api.options.arguments import StrPath, bytes_of, fields_of, selection_of
from gangproof.api.specs import Instance, Spec, check_properties, instance_for, machine, source_files, takes_parameters
from gangproof.api.verification.scopes import explore_scopes, in_scopes, warnings_of_omitted
from gangproof.api.verification.selection import holding_own_properties, inherited_violations, restricted
from gangproof.errors import UsageError
from gangproof.files import check_empty_directory, check_file, write_text
from gangproof.reproduction.result import Manifests
from model.deadline import Deadline
from model.explore import Progress, Saving
from model.explore.explorer import unexplored
from model.explore.search.checkpoint import check_target, machine_to_resume
from model.language import Machine
from model.language.terms.properties import BUILT_IN
from model.main_properties import main_properties
from model.merging import merged
from model.simulation import Simulation
from model.verdict import Outcome, PropertyVerdict, Verdict, is_true_with_warning
from specs._support.subjects import remark_on_code, subject_of, untested_limits


@dataclass(frozen=True, slots=True, kw_only=True, repr=False)
class Checked(Verdict):
    """A verdict for each property. ``result[name]`` is that of one, with its trace."""

    checkpoint: Path | None = None
    """The checkpoint that this run wrote."""
    manifests: Manifests | None = None
    """What the option ``manifests`` wrote and found."""
    commands: Mapping[str, str] = field(default_factory=dict, compare=False)
    """For each property with a trace, the command or the call in Python that shows that run again."""

    def markdown(self, name: str | None = None) -> str:
        """Return the trace of the property ``name``, or the first counterexample, as a comment that is fit to post."""
        told = self.leading_violation if name is None else self[name]
        if told is None or told.trace is None:
            raise UsageError(f"there is no trace; {f'{told.name}: {told.how}' if told else 'nothing is violated'}")
        render = pkgutil.resolve_name("gangproof.render.markdown:verdict_markdown")
        return str(render(self, told, self.commands[told.name]))

    def __bool__(self) -> bool:
        return is_true_with_warning(self.outcome)

    def __str__(self) -> str:
        text: str = pkgutil.resolve_name("gangproof.render.verdict:summary_text")(self)
        return text

    __repr__ = short_repr
    _repr_pretty_ = Verdict._repr_pretty_  # IPython would prefer a __repr__ of this class
    if not TYPE_CHECKING:  # so that a type checker still reports a misspelt name
        __getattr__ = attribute_or_advice


@takes_parameters
@shows_progress(states)
def check(
    spec: Spec,
    /,
    *,
    only: str | Sequence[str] | None = None,
    scopes: bool = False,
    draws: int | None = None,
    max_states: int | None = None,
    max_memory: int | str | None = None,
    time_limit: float | None = None,
    stop_at_first: bool = False,
    symmetry: bool = False,
    vacuity: bool = False,
    strict: bool = False,
    checkpoint: StrPath | None = None,
    checkpoint_every: float | None = None,
    resume: StrPath | None = None,
    spill: StrPath | None = None,
    html: StrPath | None = None,
    manifests: StrPath | None = None,
    manifests_for: str | None = None,
    threads: int | None = None,
    coverage: bool = True,
    saving: Saving | None = None,
    progress: Callable[[Progress], None] | None = None,
    mutant_progress: Callable[[int, int], None] | None = None,
    draw_progress: Callable[[str], None] | None = None,
    warn: Callable[[str], None] | None = None,
    stop: Callable[[], bool] | None = None,
    **parameters: object,
) -> Checked:
    """Check the properties of a spec in every reachable state.

    ``only`` names the properties that count, as a list or separated by commas. The built-in checks always count.
    ``coverage`` also reports unused values and blocked actions. ``saving`` applies if no checkpoint is asked for, and
    ``warn`` receives failures to write one. ``html`` is a file for a page that steps through the counterexamples.
    ``manifests`` is a new or empty directory for the manifests of one. ``manifests_for`` names its property.
    ``scopes`` also checks each scope that the spec declares, and merges the verdicts. ``time_limit`` is for all.
    ``draws`` checks those scopes, and then looks for a fault in up to that many drawn sets of sizes and values.
    A parameter may be a `Between`. The verdict then covers every combination of the values.
    """
    if symmetry and vacuity:
        raise UsageError("`vacuity` cannot be combined with `symmetry`")
    if (scopes or draws) and (vacuity or strict or checkpoint or checkpoint_every or resume):
        option = "`draws`" if draws else "`scopes`"
        raise UsageError(f"{option} cannot be combined with `vacuity`, `strict`, `checkpoint` or `resume`")
    ranged = spec if isinstance(spec, Instance) and spec.ranges and not parameters else None
    if ranged is None:
        built = machine(spec, **parameters)
    else:
        from gangproof.api.verification.ranges import check_ranges, typical_machine

        others = {"scopes": scopes, "draws": draws, "symmetry": symmetry, "vacuity": vacuity, "strict": strict}
        files = {"checkpoint": checkpoint or checkpoint_every, "resume": resume, "spill": spill}
        if refused := [name for name, value in (others | files).items() if value]:
            raise UsageError(f"a range cannot be combined with `{refused[0]}`")
        built, saving, coverage = typical_machine(ranged), None, False
    if draws:
        spec = instance_for(spec, "`draws`")
    by_scope = in_scopes(spec, are_required=scopes) if scopes or draws else []
    machines = [instance.machine for _, instance in by_scope]
    memory = bytes_of(max_memory)
    built, notes = (built, ()) if resume is None else machine_to_resume(Path(resume), built)
    if names := selection_of(only):
        goals_of_other_sets = [goal.name for goal in built.omitted_goals] if ranged else []
        check_properties(built, [name for name in names if name not in goals_of_other_sets], *machines)
        if manifests_for not in (None, *names, *BUILT_IN):
            raise UsageError(f"`only` leaves out {manifests_for}")
    if html is not None:
        check_file(Path(html), [*source_files(built), *(Path(each) for each in (checkpoint, resume) if each)])
    if manifests is not None:
        check_properties(built, [manifests_for], *machines)
        check_empty_directory(Path(manifests), [Path(each) for each in (html, checkpoint, spill) if each])
    elif manifests_for is not None:
        raise UsageError("`manifests_for` needs `manifests`")
    if checkpoint is not None or checkpoint_every is not None:
        if (target := checkpoint or resume) is None:
            raise UsageError("`checkpoint_every` needs `checkpoint`")
        check_target(Path(target))
        saving = Saving(Path(target), every=checkpoint_every, warn=warn)
    explore = functools.partial(
        _explore,
        names=names,
        max_states=max_states,
        max_memory=memory,
        stop_at_first=stop_at_first,
        threads=threads,
        symmetry=symmetry,
        progress=progress,
        coverage=coverage,
        stop=stop,
        spill=None if spill is None else Path(spill),
    )
    started = time.monotonic()
    tell = draw_progress or (lambda _: None)
    if ranged is not None:
        from model.parameters.budget import Budget

        budget = Budget(Deadline(time_limit, stop), tell, max_memory=memory, max_states=max_states, threads=threads)
        verdict = check_ranges(ranged, explore, budget, names)
        machines = [part.machine for part in verdict.scopes]
        if verdict.coverage.complete:  # the defaults may have a property that no set of the ranges has
            check_properties(machines[0], names, *machines)
    elif by_scope:
        parts = explore_scopes(by_scope, explore, time_limit=time_limit, stop_at_first=stop_at_first, stop=stop)
        verdict = merged(list(parts))
        notes = warnings_of_omitted(by_scope)
    else:
        verdict = explore(built, time_limit=time_limit, saving=saving, resume=None if resume is None else Path(resume))
        verdict = replace(verdict, unchecked_scopes=tuple(scope.name for scope in built.scopes))
    # If the search had finished before the stop, the verdict must still list the mutants as untried.
    if vacuity and not (stop and stop() and verdict.outcome is Outcome.UNKNOWN):
        from model.explore.vacuity import vacuity as try_mutants
        from model.explore.vacuity import with_vacuity

        found = try_mutants(
            lambda: _with_properties_of(verdict, built),
            verdict,
            time_limit=time_limit,
            stop=stop,
            max_memory=memory,
            threads=threads,
            progress=mutant_progress,
        )
        verdict = with_vacuity(verdict, found)
    written = saving.path if saving and saving.written is not None else None
    verdict = replace(verdict, about=subject_of(built), strict=strict, warnings=(*verdict.warnings, *notes))
    main = {claim.name: claim for scoped in (built, *machines) for claim in main_properties(scoped, names)}
    if not verdict.scopes:
        for name, why in untested_limits(built).items():
            if name in main and verdict[name].outcome is Outcome.HOLDS:
                main[name] = replace(main[name], sentence=f"{main[name].sentence} {why}")
    verdict = replace(verdict, main=tuple(main.values()), see_also=remark_on_code(built))
    verdict = replace(verdict, inherited_violations=inherited_violations(built, verdict))
    if draws:
        from gangproof.api.verification.draws import with_draws

        deadline = Deadline(time_limit, stop, spent=time.monotonic() - started)
        scoped = [instance for _, instance in by_scope]
        verdict = with_draws(verdict, scoped, draws, explore, deadline, tell)
    verdict = replace(verdict, own_properties_hold=holding_own_properties(built, verdict))
    if html is not None:
        from gangproof.views.page import check_page

        write_text(Path(html), check_page(built, verdict))
    folder = None
    if manifests is not None:
        from gangproof.reproduction.folder import write_manifests

        part = verdict.scope_of(verdict[manifests_for] if manifests_for else verdict.first_violation)
        source = (built, verdict) if part is None else (part.machine, part.verdict)
        folder = write_manifests(*source, manifests_for, Path(manifests), time_limit)
    return Checked(**fields_of(verdict), checkpoint=written, manifests=folder, commands=_commands(spec, verdict))


def _explore(built: Machine, names: Sequence[str], ended_by: str | None = None, **options: Any) -> Verdict:
    verdict = model.explore.explore(built, **options) if ended_by is None else unexplored(built, ended_by)
    if names:
        verdict = restricted(built, verdict, built.with_parts(names))
    return replace(verdict, properties=_explained(built, verdict.properties))


def _commands(spec: Spec, verdict: Verdict) -> dict[str, str]:
    if all(result.trace is None for result in verdict.properties):
        return {}
    from gangproof.api.verification.repeating import trace_commands

    return trace_commands(spec, verdict)


def _with_properties_of(verdict: Verdict, built: Machine) -> Machine:
    left_out = {result.name for result in verdict.left_out}
    other = copy.copy(built)
    other.properties = [claim for claim in built.properties if claim.name not in left_out]
    return other


def _explained(built: Machine, verdicts: tuple[PropertyVerdict, ...]) -> tuple[PropertyVerdict, ...]:
    if all(each.trace is None for each in verdicts):
        return verdicts
    from model.explain.evidence import with_evidence

    return with_evidence(built, verdicts)


@takes_parameters
@shows_progress(lambda walks, steps: Status(f"{walks:,} walks  {steps:,} steps"))
def simulate(
    spec: Spec,
    /,
    *,
    walks: int = 1_000,
    steps: int = 100,
    seed: int = 0,
    time_limit: float | None = None,
    threads: int | None = None,
    progress: Callable[[int, int], None] | None = None,
    **parameters: object,
) -> Simulation:
    """Look for violations along random walks. Walks never prove a property. For clusters, see `simulate_cluster`."""
    built = machine(spec, **parameters)
    if steps < 1 or seed < 0:
        raise UsageError("`steps` must be positive, and `seed` must not be negative")
    found = model.explore.simulate(
        built, walks=walks, steps=steps, seed=seed, time_limit=time_limit, threads=threads, progress=progress
    )
    return replace(
        found,
        about=subject_of(built),
        defaults=built.defaults,
        properties=_explained(built, found.properties),
        warnings=built.warnings,
    )
