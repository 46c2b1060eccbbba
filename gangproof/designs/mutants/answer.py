"""Mutants and their trials as text."""

from __future__ import annotations

from collections.abc import Sequence

from gangproof.designs.check.answer import heading, trace_text
from gangproof.designs.mutants.api import MutantReport
from gangproof.output.text import paragraph, table
from model.explain.evidence import with_evidence
from specs._support.design_rules import cited_rules
from specs._support.parameters import shown
from specs._support.subjects import subjects_text
from specs._support.trials import Fate, Trial
from specs.mutant import Mutant
from specs.registry import SHIPPED


def mutants_text(result: MutantReport) -> str:
    """Return the trial of each selected mutant, or a table of all."""
    if result.selected:
        return "\n\n".join(trial_text(result.mutants[trial.spec, trial.name], trial) for trial in result.trials)
    return trials_text(result.trials)


def trials_text(trials: Sequence[Trial]) -> str:
    """Return the number of caught mutants, and a table for each spec."""
    parts = [paragraph(_summary(trials), indent="  ")]
    for spec in dict.fromkeys(t.spec for t in trials):
        mine = [t for t in trials if t.spec == spec]
        rows = [(t.name, "-" if t.steps is None else t.steps, _breaks(t)) for t in mine]
        title = heading(f"{spec}: {len(mine)}", {}, subjects_text(trial.about for trial in mine))
        parts += ["", title, "", table(["mutant", "steps", "violates"], rows)]
    return "\n".join(parts)


def _summary(trials: Sequence[Trial]) -> str:
    caught = sum(t.fate is Fate.CAUGHT for t in trials)
    reports = len({t.report for t in trials if t.report})
    how_many = "all" if caught == len(trials) > 1 else f"{caught} of"
    survive = [t.name for t in trials if t.fate is Fate.SURVIVES]
    unknown = [t.name for t in trials if t.fate is Fate.UNKNOWN]
    words = [f"{how_many} {len(trials)} mutants are caught ({sum(t.seconds for t in trials):.0f} s of exploration)"]
    words += [f"reported bugs reproduced: {reports}"]
    words += [f"SURVIVE: {', '.join(survive)}"] if survive else []
    words += [f"UNKNOWN: {', '.join(unknown)}"] if unknown else []
    return f"{'; '.join(words)}."


def _breaks(trial: Trial) -> str:
    if trial.fate is not Fate.CAUGHT:
        return f"{trial.fate.value.upper()}: {trial.because}"
    return f"{trial.told.name} ({trial.report})" if trial.report else trial.told.name


def trial_text(mutant: Mutant, trial: Trial) -> str:
    """Return the source, the fault and the trace of one mutant."""
    parameters = {name: shown(value) for name, value in mutant.parameters.items()}
    lines = [
        heading(trial.spec, parameters, trial.about),
        paragraph(f"{trial.report + ': ' if trial.report else ''}{trial.source}", indent="  "),
        *(paragraph(each, indent="  ") for each in cited_rules(trial.source) if trial.spec in SHIPPED),
        paragraph(f"fault: {trial.what}", indent="  "),
        paragraph(f"{trial.fate.value}: {trial.told.name}, {trial.told.how}", indent="  "),
    ]
    lines += [paragraph(f"{trial.because}.", indent="  ")] if trial.because else []
    lines += [paragraph(f"It also violates {', '.join(trial.also)}.", indent="  ")] if trial.also else []
    if trial.told.trace is None:
        return "\n".join(lines)
    machine = mutant.make()
    return "\n".join([*lines, "", *trace_text(machine, *with_evidence(machine, [trial.told]))])


def listed_text(pairs: Sequence[tuple[str, Mutant]]) -> str:
    """Return a table of the mutants of each spec."""
    parts: list[str] = []
    for spec in dict.fromkeys(s for s, _ in pairs):
        rows = [(m.name, m.report or "-", f"{m.violated}: {m.source}") for s, m in pairs if s == spec]
        parts += [f"{spec}: {len(rows)}", "", table(["mutant", "report", "violates"], rows), ""]
        if spec in SHIPPED and (rules := cited_rules(" ".join(row[-1] for row in rows))):
            parts += [*(paragraph(each, indent="  ") for each in rules), ""]
    return "\n".join(parts[:-1])


__all__ = ["listed_text", "trial_text", "trials_text"]
