"""Checks a spec in every reachable state, or along random walks."""

from __future__ import annotations

import functools
import pkgutil
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

import model.explore
from gangproof.designs.check.exploring import Exploration, explained
from gangproof.designs.check.outputs import Outputs, saving_to
from gangproof.designs.check.searches import OneSetOptions, Ranges, refuse_conflicts, search_for
from gangproof.designs.reproduction.result import Manifests
from gangproof.designs.selection import holding_own_properties
from gangproof.designs.specs import Condition, Spec, machine, refuse_parameters, takes_parameters, with_assumption
from gangproof.output.answer import short_repr
from gangproof.output.viewed import attribute_or_advice
from gangproof.runtime.arguments import StrPath, bytes_of, fields_of, path_of, selection_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import Status, shows_progress, states
from model.explore import Progress, Saving
from model.results.simulation import Simulation
from model.results.verdict import Verdict, is_true_with_warning
from specs._support.subjects import subject_of


@dataclass(frozen=True, slots=True, kw_only=True, repr=False)
class Checked(Verdict):
    """A verdict for each property. ``result[name]`` is that of one, with its trace."""

    checkpoint: Path | None = None
    """The checkpoint that this run wrote."""
    manifests: Manifests | None = None
    """What the option ``manifests`` wrote and found."""
    commands: Mapping[str, str] = field(default_factory=dict, compare=False)
    """For each property with a trace, the command or the call in Python that shows that run again."""
    find_rows: Callable[[float | None], list[dict[str, object]]] | None = field(default=None, compare=False)

    def rows(self, *, time_limit: float | None = None) -> list[dict[str, object]]:
        """With ranges, one row for each set that the spec accepts, for ``pandas.DataFrame``. This searches them again.

        A row has the parameters with a range, and each property's verdict. Above 100,000 sets, the rows are a seeded
        uniform sample, and a warning says so.
        """
        if self.find_rows is None:
            raise UsageError("`rows` needs a check with a range, as in quota=gangproof.Between(1, 6)")
        return self.find_rows(time_limit)

    def markdown(self, name: str | None = None) -> str:
        """Return the trace of the property ``name``, or the first counterexample, as a comment that is fit to post."""
        told = self.leading_violation if name is None else self[name]
        if told is None or told.trace is None:
            raise UsageError(f"there is no trace; {f'{told.name}: {told.how}' if told else 'nothing is violated'}")
        render = pkgutil.resolve_name("gangproof.designs.check.markdown:verdict_markdown")
        return str(render(self, told, self.commands[told.name]))

    def __bool__(self) -> bool:
        return is_true_with_warning(self.outcome)

    def __str__(self) -> str:
        text: str = pkgutil.resolve_name("gangproof.designs.check.answer:summary_text")(self)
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
    assume: Condition | None = None,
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
    ``assume`` leaves out the sets for which it is false, as in ``"max(size) <= quota"``.
    """
    refuse_parameters(spec, parameters)
    spec = with_assumption(spec, assume)
    refuse_conflicts(
        spec,
        scopes=scopes,
        draws=draws,
        symmetry=symmetry,
        vacuity=vacuity,
        strict=strict,
        checkpoint=checkpoint or checkpoint_every,
        resume=resume,
        spill=spill,
    )
    if checkpoint is not None or checkpoint_every is not None:
        saving = saving_to(checkpoint or resume, every=checkpoint_every, warn=warn)
    exploration = Exploration(
        names=selection_of(only),
        max_states=max_states,
        max_memory=bytes_of(max_memory),
        time_limit=time_limit,
        stop_at_first=stop_at_first,
        symmetry=symmetry,
        coverage=coverage,
        threads=threads,
        spill=path_of(spill),
        progress=progress,
        tell=draw_progress or (lambda _: None),
        stop=stop,
    )
    options = OneSetOptions(
        vacuity=vacuity, strict=strict, saving=saving, resume=path_of(resume), mutant_progress=mutant_progress
    )

    search = search_for(spec, scopes=scopes, draws=draws, options=options)
    search.check_selection(exploration.names)
    outputs = Outputs(html=path_of(html), manifests=path_of(manifests), manifests_for=manifests_for)
    outputs.check(search, exploration, checkpoint=path_of(checkpoint), resume=options.resume)

    verdict = search.run(exploration)
    verdict = replace(verdict, own_properties_hold=holding_own_properties(search.machine, verdict))

    folder = outputs.write(search.machine, verdict, time_limit)
    written = saving.path if saving and saving.written is not None else None
    return Checked(
        **fields_of(verdict),
        checkpoint=written,
        manifests=folder,
        commands=_commands(spec, verdict),
        find_rows=functools.partial(search.rows, exploration, verdict) if isinstance(search, Ranges) else None,
    )


def _commands(spec: Spec, verdict: Verdict) -> dict[str, str]:
    if all(result.trace is None for result in verdict.properties):
        return {}
    from gangproof.designs.repeating import trace_commands

    return trace_commands(spec, verdict)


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
        properties=explained(built, found.properties),
        warnings=built.warnings,
    )
