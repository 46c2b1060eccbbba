"""The views of the results about a spec. Those of a verdict, a trace and a machine are in ``model.results.display``."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final

from gangproof.designs.sweeps.figure import heat_map
from gangproof.output.blocks import Block, Details, Preformatted, Status, Table, figure, opening, report
from gangproof.output.diagrams import diagram
from gangproof.output.text import counted
from model.results.verdict import Outcome, PropertyVerdict, changes_text, with_subject

if TYPE_CHECKING:
    from gangproof.designs.conform.api import Conformed
    from gangproof.designs.explain import Explained
    from gangproof.designs.export import Exported
    from gangproof.designs.mutants.api import MutantReport
    from gangproof.designs.mutants.generated import MutationReport
    from gangproof.designs.prove.api import Proved
    from gangproof.designs.replay import Replay
    from gangproof.designs.slice import Refinement
    from gangproof.designs.specs import Catalogue
    from gangproof.designs.sweeps.run import Sweep
    from model.prove.certificate.check import Checked
    from model.results.simulation import Simulation
    from model.results.trace import Trace

_MAX_UNFOLDED: Final = 6
"""A reader wants to see a few properties or lemmas at once, but not all of a large spec."""


def proof(result: Proved) -> Iterator[Block]:
    """Yield what is proved, a counterexample, the main properties, what is not covered, and the lemmas."""
    from gangproof.designs.prove import answer as proved
    from gangproof.designs.prove.any_size_text import effort_text, slice_text
    from gangproof.designs.prove.counterexample_text import command_text, searches_text

    family = result.family
    subject = f"the slice of {family.full.name}" if family and family.full else with_subject(result.spec, result.about)
    yield Status(result.outcome.value, f"{subject}: {proved.finding_text(result)}")
    yield from _counterexample(result.leading_violation)
    yield from _preformatted(command_text(result))
    rows = [(verdict.name, Status(verdict.word), verdict.sentence) for verdict in result.main_verdicts]
    yield Table(("property", "verdict", "what it says"), rows, limit=None)
    yield from proved.reasons(result)
    yield from proved.remarks(result, in_python=True)
    yield from proved.warnings_of(result)
    yield from _preformatted(changes_text(result.changes))
    yield from _preformatted(slice_text(family, result.refinement) if family else ())
    yield from _preformatted(proved.failure_text(result, in_python=True))
    yield from _properties([claim for claim in result.properties if claim.outcome in (Outcome.HOLDS, Outcome.VIOLATED)])
    if lemmas := dict.fromkeys(lemma.source or lemma.text for claimed in result.claimed for lemma in claimed.lemmas):
        table = Table(("lemma",), [(text,) for text in lemmas], limit=None)
        yield Details(counted(len(lemmas), "lemma"), [table]) if len(lemmas) > _MAX_UNFOLDED else table
    if family and (searched := list(_preformatted([*effort_text(family, result), *searches_text(result)]))):
        yield Details("What was searched", searched)


def _preformatted(lines: Iterable[str]) -> Iterator[Block]:
    if text := "\n".join(lines).strip():
        yield Preformatted(text)


def walks(result: Simulation) -> Iterator[Block]:
    """Yield the result of random walks."""
    from gangproof.designs.walks import headline

    yield with_subject(result.spec, result.about)
    yield opening(headline(result))
    yield from _counterexample(result.leading_violation)
    yield from _properties(result.properties)
    yield Details("Actions taken", [Table(("action", "taken"), list(result.seen.actions.items()), limit=None)])


def _properties(properties: Sequence[PropertyVerdict]) -> Iterator[Block]:
    folded = [claim for claim in properties if claim.outcome is Outcome.HOLDS]
    reasons = Counter(claim.how for claim in properties if claim.outcome is Outcome.UNKNOWN)
    common = {reason: count for reason, count in reasons.items() if count > _MAX_UNFOLDED}
    yield _verdicts(claim for claim in properties if claim not in folded and claim.how not in common)
    for reason, count in common.items():
        yield Status("unknown", f"{count} properties: {reason}")
    if folded:
        yield Details(counted(len(folded), "property holds", "properties hold"), [_verdicts(folded)])


def _verdicts(properties: Iterable[PropertyVerdict]) -> Table:
    rows = [(claim.name, claim.kind, Status(claim.outcome.value), claim.how) for claim in properties]
    return Table(("property", "kind", "verdict", "because"), rows, limit=None)


def _counterexample(violated: PropertyVerdict | None) -> Iterator[Block]:
    if violated and violated.trace:
        yield violated.trace
        if violated.note:
            yield f"Note on this trace: {violated.note}."


def _with_run(text: str, trace: Trace | None) -> Iterator[Block]:
    yield report(text)
    if trace and trace.has_picture:
        yield trace
    elif trace and trace.steps:
        yield Details("The run as a diagram", [trace])


def explanation(result: Explained) -> Iterator[Block]:
    """Yield how a state is reached, or why an action is disabled."""
    from gangproof.designs.explain_text import explained_text

    yield from _with_run(explained_text(result), result.reached.trace if result.reached else None)


def conformance(result: Conformed) -> Iterator[Block]:
    """Yield whether a log is a run of the spec."""
    from gangproof.designs.conform.answer import conformance_text
    from model.explain.scenes import illustrated

    yield from _with_run(
        conformance_text(result.machine, result, show_run=False),
        illustrated(result.machine, result.run) if result.run and result.matched <= 100 else None,
    )


def replay(result: Replay) -> Iterator[Block]:
    """Yield whether a trace is a run of the spec."""
    from gangproof.designs.replay_text import replay_text

    yield from _with_run(replay_text(result), result.trace)


def refinement(result: Refinement) -> Iterator[Block]:
    """Yield whether a spec refines its slice."""
    from gangproof.designs.slice_text import refinement_text

    yield report(refinement_text(result))


def certificate(result: Checked) -> Iterator[Block]:
    """Yield whether a certificate is valid."""
    from gangproof.designs.prove.certificate_text import certificate_text

    yield report(certificate_text(result))


def mutants(result: MutantReport) -> Iterator[Block]:
    """Yield whether each mutant is caught."""
    from gangproof.designs.mutants.answer import trial_text, trials_text

    if result.selected:
        yield from (report(trial_text(result.mutants[each.spec, each.name], each)) for each in result.trials)
    else:
        yield report(trials_text(result.trials))


def generated_mutants(result: MutationReport) -> Iterator[Block]:
    """Yield the number of each fate, the survivors with their runs, and the untested guards."""
    from gangproof.designs.check.answer import heading
    from gangproof.designs.mutants import generated_answer as text

    yield heading(result.spec, result.parameters, result.about)
    yield report(text.summary(result))
    yield Table(("mutants", "fate"), text.counts(result))
    yield from text.remarks(result)
    for survivor in result.survivors:
        yield Details(
            f"Survives at {text.place(survivor)}: {survivor.mutation.name}", [report(text.survivor_text(survivor))]
        )
    untested = [(text.place(guard), guard.mutation.name) for guard in result.untested_guards]
    yield Table(("untested at these sizes", "changes nothing"), untested, limit=None)


def catalogue(result: Catalogue) -> Iterator[Block]:
    """Yield the bundled specs."""
    rows = [(each.name, each.doc.partition("\n")[0]) for each in result.specs]
    yield Table(("spec", "about"), rows, limit=None)


def export(result: Exported) -> Iterator[Block]:
    """Yield the life cycles as a diagram, and the exported text."""
    drawn = list(figure(f"The life cycles of {result.name}", lambda: diagram(result.dot))) if result.dot else []
    yield from drawn
    yield from result.notes
    yield Details("Source", [Preformatted(result.text)]) if drawn else Preformatted(result.text)


def sweep(result: Sweep) -> Iterator[Block]:
    """Yield the verdicts as a heat map, and as a table with the reasons."""
    from gangproof.designs.sweeps.answer import headline

    axes = result.grid.axes
    yield Status(result.worst.verdict, with_subject(result.spec, result.about))
    yield from headline(result)
    yield from figure(f"The verdict of {result.spec} by {' and '.join(axes)}", lambda: heat_map(result))
    rows = [(*(p.parameters[name] for name in axes), Status(p.verdict), p.states_text, p.reason) for p in result.points]
    yield Details("Verdicts and reasons", [Table((*axes, "verdict", "states", "reason"), rows, limit=None)])
