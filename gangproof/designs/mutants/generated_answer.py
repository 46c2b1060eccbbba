"""The answer of ``mutants --generated``."""

from collections.abc import Iterator
from typing import Final

from gangproof.designs.blocks import heading, warning_lines
from gangproof.designs.mutants.generated_record import MutationRecord
from gangproof.output.document import Block, Fact, Facts, Headline, Hint, Lines, Section, Table
from gangproof.runtime.english import counted
from model.language import Location
from model.mutants.result import JudgedMutant, MutantFate
from model.results.covered import in_sets
from model.results.trace import in_steps

FATES: Final = {
    MutantFate.CAUGHT: "are caught by a property of the spec",
    MutantFate.BUILT_IN: "are caught only by a built-in check, such as that for deadlocks",
    MutantFate.UNCHANGED: "change nothing at these sizes",
    MutantFate.SURVIVES: "survive: the spec behaves differently, but no property notices",
    MutantFate.UNDECIDED: "are undecided",
}
_MAX_TOLD: Final = 2
"""The runs of more survivors would not fit on a screen."""


def report_blocks(report: MutationRecord, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the number of each fate, the survivors with their runs, and the untested guards.

    Unless ``verbose``, only the first survivors have their runs.
    """
    yield Lines([heading(report.spec, report.parameters, report.about), _headline(report)])
    yield Table(("mutants", "result"), [(f"{len(report.with_fate(fate)):,}", phrase) for fate, phrase in FATES.items()])
    yield from remarks(report)
    told = report.survivors if verbose else report.survivors[:_MAX_TOLD]
    for number, survivor in enumerate(told, 1):
        yield Section(f"Survivor {number}, at {place(survivor)}:", survivor_blocks(survivor))
    if others := [f"{place(survivor)}: {survivor.mutation.name}" for survivor in report.survivors[len(told) :]]:
        yield Section("The other survivors:", [Lines([*others, Hint(command="To see their runs, add --verbose")])])
    if untested := [f"{place(guard)}: {guard.mutation.name}" for guard in report.untested_guards]:
        yield Section("These guards never decide anything, so they are untested at these sizes:", [Lines(untested)])
    if report.survivors:
        yield "For each survivor, add a property that forbids its run, or decide that the design allows that run."
    yield warning_lines(report.warnings)


def _headline(report: MutationRecord) -> Headline:
    """Return the first sentence of the answer."""
    total = counted(len(report.mutants), "mutant")
    undecided = len(report.with_fate(MutantFate.UNDECIDED))
    verb = "survives" if len(report.survivors) == 1 else "survive"
    rest = f", and {undecided:,} {'is' if undecided == 1 else 'are'} undecided" if undecided else ""
    scopes = f" in {in_sets(len(report.scopes))}" if report.scopes else ""
    meaning = "A mutant is a copy of the spec with one small mistake, which a property should catch."
    return Headline(f"{len(report.survivors):,} of {total} {verb}{scopes}{rest}. {meaning}")


def remarks(report: MutationRecord) -> list[str]:
    """Return what limits the answer: undecided mutants, and properties that cannot catch any."""
    reasons = dict.fromkeys(mutant.why for mutant in report.with_fate(MutantFate.UNDECIDED))
    found = [f"Some mutants are undecided: {reason}." for reason in reasons]
    if report.failing:
        found.append(
            f"These properties fail even in the unchanged spec, so they catch nothing: {', '.join(report.failing)}."
        )
    if report.caught_nothing:
        names = ", ".join(report.caught_nothing)
        found.append(
            f"These properties were never the first to catch a mutant, so they may be weak or redundant: {names}."
        )
    return found


def place(mutant: JudgedMutant) -> str:
    """Return the file and line of a mutation."""
    return str(Location(mutant.mutation.file, mutant.mutation.line))


def survivor_blocks(survivor: JudgedMutant) -> list[Block]:
    """Return the mutation, and the shortest run that tells it from the spec."""
    assert survivor.trace is not None
    owner = "mutant" if survivor.adds_runs else "unchanged spec"
    calls = ", ".join(step.call for step in survivor.trace.steps)
    start = f"In the configuration {survivor.scope}, only" if survivor.scope else "Only"
    run = f"{start} the {owner} has this run of {in_steps(len(survivor.trace))}: {calls}."
    # Each level of the explanation is indented by two spaces.
    why = [Fact((len(line) - len(line.lstrip())) // 2, line.lstrip()) for line in survivor.why.splitlines()]
    return [Lines([f"The mistake: {survivor.mutation.name}", run]), Facts(why)]
