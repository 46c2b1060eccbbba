"""The answer of ``diff`` with ranges: the verdict, the counts, the cost, and one run."""

from collections.abc import Iterator

from gangproof.designs.blocks import instance_text
from gangproof.designs.diff.answer import (
    advice_on_doubt,
    healed_names,
    notes,
    other_runs,
    other_violations,
    subject_beside,
)
from gangproof.designs.diff.comment import comment_blocks
from gangproof.designs.diff.costs import cost_table
from gangproof.designs.diff.ranges_counts import cost_in_sound_sets, examples, property_table
from gangproof.designs.diff.ranges_headline import extent, lead_in, remarks
from gangproof.designs.diff.record import RangesDiffRecord
from gangproof.designs.diff.runs import failing_run, healed_briefly
from gangproof.output.document import Block, Code, Headline, Lines, Patch, Section, Table
from gangproof.output.text import to_text
from model.difference.facts import Fact, FactKind
from model.difference.over_ranges.changes import RangeCounts
from model.difference.result import Difference
from model.results.covered import in_sets
from model.results.wording import listed_briefly, with_subject

_MAX_EDIT_LINES = 6
"""Enough for two guards. With more, the counts would scroll out of sight."""


def ranges_blocks(found: RangesDiffRecord, shown: str | None) -> Iterator[Block]:
    """Yield the answer, with the run of the property ``shown`` or of one that is violated."""
    sides = (
        with_subject(f"{side}: {instance_text(spec, found.fixed_parameters(verdict))}", subject_beside(spec, verdict))
        for side, spec, verdict in zip(("old", "new"), found.names, (found.old, found.new), strict=True)
    )
    yield Lines([*sides, Headline(f"{found.label}: {found.reason}."), extent(found)])
    yield Table(*property_table(found.ranges.tally))
    yield Lines(remarks(found))
    yield cost_table(found, _costed_sets(found.ranges))
    yield Lines([" ".join(cost_in_sound_sets(found.ranges))])
    gain, name = _first_gain(found), shown or found.leading_name
    told = [*filter(None, [gain]), Fact(FactKind.BROKE, name), Fact(FactKind.WORSE, name)]
    yield Lines(list(examples(found.ranges.tally, found.where, told=told)))
    if gain is not None:
        part = found.ranges.tally.examples[gain]
        yield healed_briefly(part, str(gain.subject), found.where(part))
    if name:
        part = found.part_with(found[name].latest)
        yield from failing_run(part, name, lead=Lines([f"{lead_in(found, name)}."]), is_in_headline=True)
        yield _edits(part)
        yield Section("To repeat this run:", [Code(found.command_of(part, name))])
        yield advice_on_doubt(found)
        yield other_violations(found, name)
    elif (example := found.example_of_cost) is not None:
        yield _edits(example)
        yield Section("To see that forbidden run, use:", [Code(found.command_of(example))])
    yield from notes(found)
    yield from other_runs(found, failing=name, healed=None)


def ranges_comment(found: RangesDiffRecord, shown: str | None) -> Iterator[Block]:
    """Yield the same as a comment."""
    first_lines = [" ".join([extent(found), *(remark for remark in remarks(found) if isinstance(remark, str))])]
    table = cost_table(found, _costed_sets(found.ranges), prefers_named=True)
    costs = Lines([table, " ".join(cost_in_sound_sets(found.ranges))])
    yield from comment_blocks(found, shown, first_lines=first_lines, costs=costs)
    if name := shown or found.leading_name:
        yield Section(
            f"To repeat the violation of {name}:", [Code(found.command_of(found.part_with(found[name].latest), name))]
        )


def _costed_sets(changes: RangeCounts) -> str:
    if changes.costed == changes.covered.searched and not changes.ended_by:
        return changes.covered.share_searched
    return f"the {in_sets(changes.costed)} that were compared in full"


def _first_gain(found: RangesDiffRecord) -> Fact | None:
    """The fact whose example has the run that no longer fails."""
    parts = found.ranges.tally.examples
    for name in sorted((change.name for change in found.properties), key=found.is_secondary):
        for fact in (Fact(FactKind.HEALED, name), Fact(FactKind.BETTER, name)):
            if fact in parts and name in healed_names(parts[fact]):
                return fact
    return None


def _edits(part: Difference) -> Block:
    """The changed declarations, which have the values of one set. The plain diff of that set has the long ones."""
    edits = Patch([(edit.title, edit.lines) for edit in part.effect.edits])
    if to_text([edits]).count("\n") < _MAX_EDIT_LINES:
        return edits
    return Lines([f"The change affects {listed_briefly([f'{edit.kind} {edit.name}' for edit in part.effect.edits])}."])
