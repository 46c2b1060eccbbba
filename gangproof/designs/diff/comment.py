"""The answer of ``diff`` as a comment for a maintainer, who knows the scheduler and has not seen the spec.

    BETTER: ...                     the headline, and what was compared
    Repairs / Breaks / Still fails  each property, with its own sentence, and in how many sets
    Costs                           the greatest totals in one run
    A run that ...                  one run, with the sentence of each action and the values that it changes

Its words are the docstrings of the spec. It has no guard and no listing, because those are formulas.
"""

import itertools
from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.designs.check.costs import calls_text
from gangproof.designs.diff.answer import healed_names, notes
from gangproof.designs.diff.gains import HiddenByError
from gangproof.designs.diff.record import DiffRecord
from gangproof.designs.diff.runs import begins_with, healing
from gangproof.output.document import Block, Bullets, Heading, Headline, StepRow, Steps
from gangproof.runtime.english import counted
from model.difference import Difference
from model.difference.evidence import Parting
from model.difference.facts import Fact, FactKind, facts_of
from model.difference.tally import Tally
from model.language import Machine
from model.language.printing.statements import doc_summary
from model.language.terms.properties import DEADLOCK_FREE
from model.results.display.runs import constants_of
from model.results.property_verdict import BUILT_IN_CLAIMS
from model.results.trace import NamedState, Trace, show
from model.results.wording import format_values, listed_briefly

_SECTIONS: Final = {
    "What the change fixes": {FactKind.HEALED: "no longer fails", FactKind.BETTER: "still fails, but in fewer runs"},
    "What the change breaks": {
        FactKind.BROKE: "now fails",
        FactKind.ADDED: "is new, and fails",
        FactKind.WORSE: "failed before, and now fails in a new way",
        FactKind.PERHAPS_WORSE: "fails before and after the change, and may have become worse",
        FactKind.BECAME_VACUOUS: "is no longer tested by any run",
    },
    "What still fails": {FactKind.STILL: "fails before and after the change"},
}
"""The sentence for each kind of fact about a property, by heading."""
_MAX_ROWS: Final = 12
"""A longer run loses its middle."""
_MAX_CHANGES: Final = 4
"""In one step. A cycle may change every gang."""


def comment_blocks(
    found: DiffRecord, shown: str | None, *, first_lines: Sequence[Block], costs: Block
) -> Iterator[Block]:
    """Yield the comment, with the run of the property ``shown`` or the one that matters most."""
    yield Headline(f"{found.label}: {found.reason}.")
    yield _what_was_compared(found)
    yield from first_lines
    tally = found.counts or _tally_of_one(found)
    is_complete = found.old.coverage.complete and found.new.coverage.complete
    for heading, sentences in _SECTIONS.items():
        if items := list(_items(found, tally, sentences)):
            yield from (Heading(heading), Bullets(items))
        elif FactKind.STILL not in sentences:
            yield from (
                Heading(heading),
                "None of the checked properties."
                if is_complete
                else "Nothing was found, but the search is incomplete.",
            )
    if found.refines is None:
        yield from (Heading("What the change costs"), costs)
    yield from _one_run(found, shown)
    yield from notes(found)


def _what_was_compared(found: DiffRecord) -> str:
    sides = []
    for name, verdict in zip(found.names, (found.old, found.new), strict=True):
        sides.append(" ".join(filter(None, [name, format_values(found.fixed_parameters(verdict))])))
    changed = [edit.name for edit in found.edits if edit.kind == "action"]
    steps = f" They differ in the step{'s' * (len(changed) > 1)} {listed_briefly(changed)}." if changed else ""
    return f"This compares a model from before the change ({sides[0]}) with one from after it ({sides[1]}).{steps}"


def _where(part: Difference) -> str:
    """The reader knows neither the defaults nor the names of the scopes, so give values."""
    values = part.point or part.new.parameters
    return f"at {format_values(values)}" if values else "at the default values"


def _tally_of_one(found: Difference) -> Tally:
    # `facts_of` reads only the verdicts, and so also has a gain that the record has withdrawn.
    withdrawn = {Fact(FactKind.HEALED, c.name) for c in found.properties if isinstance(c, HiddenByError)}
    tally, facts = Tally(), set(facts_of(found)) - withdrawn
    tally.counts.update(facts)
    tally.offer(found, facts)
    return tally


def _items(found: DiffRecord, tally: Tally, sentences: dict[FactKind, str]) -> Iterator[str]:
    """Yield what became of each property. One that has several facts is described only the first time."""
    described: set[str] = set()
    for kind, sentence in sentences.items():
        counts = tally.of(kind)
        for name in sorted(counts, key=found.is_secondary):
            example = tally.examples.get(Fact(kind, name))
            if example is None or _is_told_elsewhere(tally, kind, name):
                continue
            place = _where(example) if tally.sets > 1 else ""
            # With ranges, only the example of BETTER is certain.
            share = (
                "" if kind is FactKind.BETTER or not place else f" in {counts[name]:,} of {tally.sets:,} configurations"
            )
            where = f"{share}, for example {place}" if place else ""
            claim = "" if name in described else _claim(example, name)
            described.add(name)
            yield f"{name} {sentence}{where}." + (f" This property requires: {claim}" if claim else "")
    if FactKind.BROKE in sentences:
        for name in tally.of(FactKind.FAULT_IN_ADDED_SET) or (name for name in found.broke if name not in described):
            yield f"{name} fails in a configuration that only the new model accepts."


def _is_told_elsewhere(tally: Tally, kind: FactKind, name: str) -> bool:
    if kind is FactKind.STILL:
        is_better = tally.sets == 1 and tally.count(FactKind.BETTER, name)
        return bool(is_better) or tally.count(kind, name) <= sum(
            tally.count(k, name) for k in (FactKind.WORSE, FactKind.PERHAPS_WORSE)
        )
    return kind is FactKind.HEALED and tally.count(kind, name) == tally.count(FactKind.EMPTIED, name)


def _claim(part: Difference, name: str) -> str:
    docs = (claim.doc for machine in reversed(part.machines) for claim in machine.properties if claim.name == name)
    return doc_summary(next(docs, "")) or BUILT_IN_CLAIMS.get(name, "")


# ---- the run


def _one_run(found: DiffRecord, shown: str | None) -> Iterator[Block]:
    """A new fault comes first, then a run that no longer fails, an old fault, and a run that only one spec has."""
    part: Difference
    gains = [(part, name) for part in found.scopes or [found] for name in healed_names(part)]
    name = shown or found.leading_name
    is_old_news = shown is None and (name is None or bool(found[name].counts_as))
    if gains and is_old_news:
        part, name = min(gains, key=lambda gain: found.is_secondary(gain[1]))
        trace = part[name].healed_run
        assert trace is not None
        yield Heading(f"A run that violated {name} before the change")
        yield from _run(found, part, trace, part.machines[0], healing(part, name, trace))
    elif name is not None and (trace := found[name].latest.trace) is not None:
        part, failures = found.part_with(found[name].latest), found[name].failures
        yield Heading(f"A run that {'violates' if trace.violated else 'reaches'} {name} after the change")
        yield from _run(
            found, part, trace, part.machines[1], failures.added.parting if failures and failures.added else None
        )
    elif runs := next((runs for runs in found.comparisons if runs.trace is not None), None):
        assert runs.trace is not None
        part = found.part_with(runs)
        yield Heading(f"A run that is possible only {'before' if runs.side == 'old' else 'after'} the change")
        yield from _run(found, part, runs.trace, part.machines[runs.side == "new"], runs.parting)
        trace = runs.trace
    else:
        return
    if not found.scopes:
        yield from _other_runs(found, trace)


def _other_runs(found: DiffRecord, told: Trace) -> Iterator[str]:
    """Yield a sentence for a run that only one spec has, unless the run that is ``told`` begins with it."""
    for runs in found.comparisons:
        if runs.trace is not None and runs.trace.steps and not begins_with(told, runs.trace):
            calls = calls_text([step.call for step in runs.trace.steps])
            yield f"This run is possible only {'before' if runs.side == 'old' else 'after'} the change: {calls}."


def _run(
    found: DiffRecord, part: Difference, trace: Trace, machine: Machine, parting: Parting | None
) -> Iterator[Block]:
    if len(found.scopes) > 1:
        yield f"This run is {_where(part)}."
    if trace.story is not None:
        yield constants_of(trace.story)
    yield _steps(trace, machine) if trace.steps else "The property fails in the initial state."
    ending = "Then nothing more can happen." if trace.violated == DEADLOCK_FREE and trace.loop_start is None else ""
    yield " ".join(filter(None, [ending, f"{parting.sentence}." if parting else ""]))


def _steps(trace: Trace, machine: Machine) -> Steps:
    """An action is described only the first time. In a long run, calls of one action after each other share a row."""
    docs = {action.name: doc_summary(action.doc) for action in machine.actions}
    states = [trace.initial, *(step.state for step in trace.steps)]
    loop_start = len(trace) if trace.loop_start is None else trace.loop_start
    rows: list[StepRow] = []
    before_loop = 0

    def row_of(number: int) -> tuple[str, bool, int]:
        is_told_singly = len(trace) <= _MAX_ROWS or number > min(loop_start, len(trace) - 1)
        return trace.steps[number - 1].action, number <= loop_start, number if is_told_singly else 0

    for (action, is_in_stem, _), group in itertools.groupby(range(1, len(trace) + 1), row_of):
        numbers = list(group)
        steps = trace.steps[numbers[0] - 1 : numbers[-1]]
        changes = _changes(states[numbers[0] - 1], states[numbers[-1]])
        rows.append(
            StepRow(
                numbers=str(numbers[0]) if len(numbers) == 1 else f"{numbers[0]}-{numbers[-1]}",
                action=", ".join(step.call for step in steps),
                changes=[*changes, *filter(None, [steps[-1].fault])],
                doc=docs.pop(action, ""),
            )
        )
        before_loop += is_in_stem
    if (surplus := len(rows) - _MAX_ROWS) > 1 and before_loop > surplus + 2:
        first = (before_loop - surplus) // 2
        rows[first : first + surplus] = [StepRow(numbers="...", action="", changes=[])]
        before_loop -= surplus - 1
    return Steps(steps=rows, loop_start=None if trace.loop_start is None else before_loop)


def _changes(before: NamedState, after: NamedState) -> list[str]:
    changes = [f"{cell} = {show(value)}" for cell, value in after.items() if before.get(cell) != value]
    if len(changes) <= _MAX_CHANGES + 1:
        return changes
    return [*changes[:_MAX_CHANGES], f"and {counted(len(changes) - _MAX_CHANGES, 'other value')}"]
