"""The fates of generated mutants as text."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from gangproof.designs.check.answer import heading, warnings_text
from gangproof.output.text import WIDTH, counted, paragraph, table
from model.language import Location
from model.mutants.result import JudgedMutant, MutantFate
from model.results.trace import in_steps

if TYPE_CHECKING:
    from gangproof.designs.mutants.generated import MutationReport

FATES: Final = {
    MutantFate.CAUGHT: "caught by a named property",
    MutantFate.BUILT_IN: "caught only by a range, a deadlock or a check for vacuity",
    MutantFate.UNCHANGED: "change nothing at these sizes",
    MutantFate.SURVIVES: "survive",
    MutantFate.UNDECIDED: "undecided",
}
UNTESTED: Final = "These guards never decide anything, so they are untested at these sizes:"


def report_text(report: MutationReport) -> str:
    """Return the number of each fate, the survivors with their runs, and the untested guards."""
    lines = [heading(report.spec, report.parameters, report.about), paragraph(summary(report)), ""]
    lines.append(table(["mutants", "fate"], counts(report)))
    for remark in remarks(report):
        lines += ["", paragraph(remark)]
    for number, survivor in enumerate(report.survivors, 1):
        lines += ["", f"Survivor {number}, at {place(survivor)}", survivor_text(survivor)]
    if report.untested_guards:
        lines += ["", UNTESTED, *_listed(report.untested_guards)]
    return "\n".join([*lines, *warnings_text(report.warnings)])


def summary(report: MutationReport) -> str:
    """Return the first sentence of the answer."""
    total = counted(len(report.mutants), "generated mutant")
    undecided = len(report.with_fate(MutantFate.UNDECIDED))
    verb = "survives" if len(report.survivors) == 1 else "survive"
    rest = f", and {undecided:,} {'is' if undecided == 1 else 'are'} undecided" if undecided else ""
    scopes = f" in {counted(len(report.scopes), 'scope')}" if report.scopes else ""
    return f"{len(report.survivors):,} of {total} {verb}{scopes}{rest} ({report.seconds:.2f} s)."


def counts(report: MutationReport) -> list[tuple[str, str]]:
    """Return the number of mutants with each fate."""
    return [(f"{len(report.with_fate(fate)):,}", words) for fate, words in FATES.items()]


def remarks(report: MutationReport) -> list[str]:
    """Return what limits the answer: undecided mutants, and properties that cannot catch any."""
    reasons = dict.fromkeys(mutant.why for mutant in report.with_fate(MutantFate.UNDECIDED))
    found = [f"Undecided: {reason}." for reason in reasons]
    if report.failing:
        found.append(f"These fail without a mutation, so they catch nothing: {', '.join(report.failing)}.")
    if report.caught_nothing:
        names = ", ".join(report.caught_nothing)
        found.append(f"These properties caught no mutant, or another check noticed it first: {names}.")
    return found


def place(mutant: JudgedMutant) -> str:
    """Return the file and line of a mutation."""
    return str(Location(mutant.mutation.file, mutant.mutation.line))


def survivor_text(survivor: JudgedMutant) -> str:
    """Return the mutation, and the shortest run that tells it from the spec."""
    assert survivor.trace is not None
    owner = "mutant" if survivor.adds_runs else "spec"
    calls = ", ".join(step.call for step in survivor.trace.steps)
    opening = f"In the scope {survivor.scope}, only" if survivor.scope else "Only"
    run = f"{opening} the {owner} has this run of {in_steps(len(survivor.trace))}: {calls}."
    return "\n".join(map(_indented, (survivor.mutation.name, run, *survivor.why.splitlines())))


def _indented(line: str) -> str:
    margin = " " * (2 + len(line) - len(line.lstrip()))
    return margin + paragraph(line.lstrip(), WIDTH - len(margin), "  ").replace("\n", "\n" + margin)


def _listed(mutants: Sequence[JudgedMutant]) -> list[str]:
    return [_indented(f"{place(mutant)}: {mutant.mutation.name}") for mutant in mutants]
