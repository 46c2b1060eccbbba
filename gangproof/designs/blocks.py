"""The blocks that several answers about a spec share."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

from gangproof.output.document import Block, Code, Details, Hint, Lines, Medium, Only, Section, Status, Table
from gangproof.runtime.english import counted
from model.language.terms.properties import DEADLOCK_FREE
from model.results.basis import Basis
from model.results.display.runs import run_of
from model.results.exclusion import Exclusion
from model.results.leading import MainVerdict
from model.results.property_verdict import BUILT_IN_CLAIMS
from model.results.verdict import Outcome, PropertyVerdict
from model.results.wording import assignment, listed, listed_briefly, with_subject
from specs._support.design_rules import description

_MAX_NAMED: Final = 4
"""More properties are only counted."""
_HOW_TO_LIST: Final = "To list all properties, add --verbose"


def heading(spec: str, parameters: Mapping[str, object], subject: str) -> str:
    """Return the first line of an answer, which says what it is about."""
    return with_subject(f"spec: {instance_text(spec, parameters)}", subject)


def spec_line(spec: str, subject: str) -> Lines:
    """Say what an answer is about."""
    return Lines([heading(spec, {}, subject)])


def below_spec_line(spec: str, subject: str, blocks: Iterable[Block]) -> Iterator[Block]:
    """Yield the ``blocks`` of an answer, with the `spec_line` directly above the first."""
    rest = iter(blocks)
    yield Lines([spec_line(spec, subject), next(rest, "")])
    yield from rest


def instance_text(spec: str, parameters: Mapping[str, object]) -> str:
    """Return ``SPEC NAME=VALUE ...``, as on a command line."""
    return " ".join([spec, *(assignment(name, value) for name, value in parameters.items())])


def claim_sentences(of: PropertyVerdict, *, is_in_headline: bool = False) -> list[str]:
    """Return what a property with a trace expects. With ``is_in_headline``, the line above has named it."""
    if of.trace is None:
        return [f"There is no run to show for {of.name} ({of.outcome.value}: {of.how})."]
    claim, *cited = description(of.doc, of.file, is_varied=of.is_varied) or [of.trace.claim]
    if of.place and (said := claim or of.source):
        claim = f"{said} ({of.place})"
    elif of.place and is_in_headline:
        return [f"The property is defined at {of.place}."]
    if is_in_headline:
        return [f"The property says: {claim}", *cited] if claim and of.name not in BUILT_IN_CLAIMS else cited
    verb = "violates" if of.outcome is Outcome.VIOLATED else "reaches"
    return [f"This run {verb} {of.name}{f', which says: {claim}' if claim else '.'}", *cited]


def run_blocks(of: PropertyVerdict, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the trace of a property, if it has one. ``verbose`` adds the table of all steps to a story."""
    if of.trace is None:
        return
    verb = "violates" if of.outcome is Outcome.VIOLATED else "reaches"
    yield run_of(of.trace, title=f"A run that {verb} {of.name}")
    if verbose and of.trace.story:
        yield run_of(of.trace, as_table=True)
    if of.note is not None:
        yield f"Note on this run: {of.note}."


def main_table(main: Sequence[MainVerdict]) -> Block:
    """Return a row for each main property. Markdown has no table without a head."""
    rows = [(verdict.name, Status(verdict.word), verdict.sentence) for verdict in main]
    with_head = Table(("property", "verdict", "what it says"), rows)
    legend = meaning_of_vacuous(verdict.result for verdict in main if verdict.word == Outcome.VACUOUS.value)
    return Lines([Only(Medium.COMMENT, [with_head]), Only(~Medium.COMMENT, [Table((), rows)]), legend])


def meaning_of_vacuous(vacuous: Iterable[PropertyVerdict]) -> str:
    """Explain the word, below a table that has it for these properties. Without any, return nothing."""
    results = list(vacuous)
    if any(result.basis is not Basis.GOAL_NOT_REACHED for result in results):
        return (
            '"Vacuous" means that the property tests nothing, usually because the situation that it is about never '
            "arises."
        )
    names = " or ".join(dict.fromkeys(result.name for result in results))
    return names and f'"Vacuous" means here that no run reaches the situation that {names} describes.'


def properties_table(properties: Iterable[PropertyVerdict]) -> Table:
    """Return the verdict of each property."""
    rows = [(result.name, result.kind, Status(result.outcome.value), result.how) for result in properties]
    return Table(("property", "kind", "verdict", "because"), rows)


def all_properties(properties: Sequence[PropertyVerdict]) -> Details:
    """Return the same table, folded away."""
    return Details(counted(len(properties), "property", "properties"), lambda: [properties_table(properties)])


def also_violated(properties: Sequence[PropertyVerdict], told: PropertyVerdict | None, option: str) -> Block:
    """Name the violated properties other than ``told``. The command's ``option`` shows the run of one."""
    others = [p.name for p in properties if p.outcome is Outcome.VIOLATED and (told is None or p.name != told.name)]
    if not others:
        return ""
    which = "its run" if len(others) == 1 else "the run of the first"
    return Hint(
        f"Also violated: {', '.join(others)}",
        command=f"To see {which}, add {option.replace('NAME', others[0])}",
        python=f'To see {which}, print result["{others[0]}"]',
    )


def names_of_interest(properties: Sequence[PropertyVerdict]) -> list[str]:
    """Return the names without the checks for errors, which would spoil a count, unless there are no others."""
    others = [result for result in properties if not result.is_error_check]
    return [result.name for result in others or properties]


def others_text(properties: Sequence[PropertyVerdict]) -> Block:
    """Name or count the properties that are not violated."""
    lines = [holding_text(result for result in properties if result.outcome is Outcome.HOLDS)]
    for outcome, state in ((Outcome.UNKNOWN, "undecided"), (Outcome.VACUOUS, "not put to the test")):
        names = names_of_interest([result for result in properties if result.outcome is outcome])
        if len(names) > _MAX_NAMED:
            lines.append(Hint(f"{len(names)} other properties are {state}", command=_HOW_TO_LIST))
        elif names:
            lines.append(f"{listed(names)} {'is' if len(names) == 1 else 'are'} {state}.")
    return Lines(lines)


def others_hold_text(properties: Iterable[PropertyVerdict], main: Sequence[MainVerdict]) -> Block:
    """Count the properties that hold and have no row among the ``main`` ones."""
    in_table = {verdict.name for verdict in main}
    others = [result for result in properties if result.outcome is Outcome.HOLDS and result.name not in in_table]
    return holding_text(others, are_others=bool(in_table))


def holding_text(properties: Iterable[PropertyVerdict], where: str = "", *, are_others: bool = True) -> Block:
    """Count these properties, which hold, perhaps ``where``. The figure must match the spec, so no built-in one counts.

    ``are_others`` says that the answer has named further properties.
    """
    count = sum(not result.is_error_check and result.name != DEADLOCK_FREE for result in properties)
    other = "other " if are_others else ""
    holding = counted(count, f"{other}property holds", f"{other}properties hold")
    if not count:
        return ""
    return f"{holding}{where}." if where else Hint(holding, command=_HOW_TO_LIST)


def warning_lines(warnings: Iterable[str]) -> Lines:
    """Return each warning."""
    return Lines([f"warning: {warning}" for warning in warnings])


def changes_in_force(changes: Sequence[str]) -> Block:
    """Return the changes that the cells of a notebook have made to a machine, if there are any."""
    title = (
        "Your notebook has made these changes to the spec. If you have since removed one of them, run the cell that "
        "creates the spec again, and then the cells below it."
    )
    return Only(Medium.TERMINAL | Medium.NOTEBOOK, [Section(title, [Lines(changes)])] if changes else [])


def exclusion_lines(exclusion: Exclusion) -> Lines:
    """Return the advice on how to leave out the set of a violation."""
    lines: list[Block] = []
    if exclusion.missing_actions:
        lines.append(f"In this configuration, {listed_briefly(exclusion.missing_actions)} can never happen.")
    lines.append(Section(exclusion.advice, [Code(exclusion.code)]))
    if exclusion.is_guess:
        lines.append("That condition is a guess from only two configurations, so check that it names the real cause.")
    return Lines(lines)
