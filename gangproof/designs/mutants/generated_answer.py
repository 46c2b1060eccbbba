"""The answer of ``mutants --generated``."""

from collections.abc import Iterator
from typing import Final

from gangproof.designs.blocks import heading, warning_lines
from gangproof.designs.mutants.generated_record import MutationRecord
from gangproof.output.document import Block, Duration, Fact, Facts, Headline, Lines, Section, Table, Timed
from gangproof.runtime.english import counted
from model.language import Location
from model.mutants.result import JudgedMutant, MutantFate
from model.results.trace import in_steps

FATES: Final = {
    MutantFate.CAUGHT: "caught by a named property",
    MutantFate.BUILT_IN: "caught only by a range, a deadlock or a check for vacuity",
    MutantFate.UNCHANGED: "change nothing at these sizes",
    MutantFate.SURVIVES: "survive",
    MutantFate.UNDECIDED: "undecided",
}


def report_blocks(report: MutationRecord) -> Iterator[Block]:
    """Yield the number of each fate, the survivors with their runs, and the untested guards."""
    yield Lines([heading(report.spec, report.parameters, report.about), _headline(report)])
    yield Table(("mutants", "fate"), [(f"{len(report.with_fate(fate)):,}", phrase) for fate, phrase in FATES.items()])
    yield from remarks(report)
    for number, survivor in enumerate(report.survivors, 1):
        yield Section(f"Survivor {number}, at {place(survivor)}", survivor_blocks(survivor))
    if untested := [f"{place(guard)}: {guard.mutation.name}" for guard in report.untested_guards]:
        yield Section("These guards never decide anything, so they are untested at these sizes:", [Lines(untested)])
    yield warning_lines(report.warnings)


def _headline(report: MutationRecord) -> Timed:
    """Return the first sentence of the answer."""
    total = counted(len(report.mutants), "generated mutant")
    undecided = len(report.with_fate(MutantFate.UNDECIDED))
    verb = "survives" if len(report.survivors) == 1 else "survive"
    rest = f", and {undecided:,} {'is' if undecided == 1 else 'are'} undecided" if undecided else ""
    scopes = f" in {counted(len(report.scopes), 'scope')}" if report.scopes else ""
    return Timed(Headline(f"{len(report.survivors):,} of {total} {verb}{scopes}{rest}"), Duration(report.seconds), ".")


def remarks(report: MutationRecord) -> list[str]:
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


def survivor_blocks(survivor: JudgedMutant) -> list[Block]:
    """Return the mutation, and the shortest run that tells it from the spec."""
    assert survivor.trace is not None
    owner = "mutant" if survivor.adds_runs else "spec"
    calls = ", ".join(step.call for step in survivor.trace.steps)
    start = f"In the scope {survivor.scope}, only" if survivor.scope else "Only"
    run = f"{start} the {owner} has this run of {in_steps(len(survivor.trace))}: {calls}."
    # Each level of the explanation is indented by two spaces.
    why = [Fact((len(line) - len(line.lstrip())) // 2, line.lstrip()) for line in survivor.why.splitlines()]
    return [Lines([survivor.mutation.name, run]), Facts(why)]
