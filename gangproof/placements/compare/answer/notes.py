"""What can change the answer of a comparison. A screen may shorten these notes, but never leaves one out."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from gangproof.output.text import percent
from gangproof.placements.compare.answer.finding import Finding, Subject, Topic, verb
from gangproof.placements.compare.answer.gap import (
    doubt_text,
    open_preferences,
    preference_losses,
    tie_loss_text,
    untried_ties_text,
)
from gangproof.placements.compare.answer.regrets import amount_in_phase
from gangproof.placements.compare.dropped_rules import DroppedRule
from gangproof.placements.compare.record import Compared, ComparisonRecord
from gangproof.placements.wording.placement import caveat_lines, doubts_first
from gangproof.runtime.english import counted
from reference.cluster import Caveat
from reference.cluster.features import Feature
from reference.errors import one_line, series
from solver_placement.comparison.results import PolicyResult

type Answers = Sequence[tuple[Sequence[PolicyResult], Finding]]
"""Each finding that is shown, with the policies that have it. It is worded for the first of them."""


class Note(NamedTuple):
    """``brief`` says the same as ``text`` in about a line."""

    text: str
    brief: str
    topic: Topic | None = None


def notes(compared: Compared, answers: Answers, *, is_view: bool = False) -> list[Note]:
    """Return each note once, without those whose topic the ``answers`` cover."""
    found = [Note(rule.text, f"Every row ignores or simplifies {_subject(rule)}.") for rule in compared.dropped_rules]
    for result in compared.comparison.policies:
        prefix = f"{result.name}: " if len(compared.comparison.policies) > 1 else ""
        own = _of_policy(Subject(compared, result, is_view=is_view))
        news = (note for note in own if not _is_covered(note.topic, result, answers))
        found += [Note(prefix + note.text, prefix + note.brief) for note in news]
    return found


def _is_covered(topic: Topic | None, result: PolicyResult, answers: Answers) -> bool:
    covering = [results for results, finding in answers if topic in finding.topics]
    if topic is Topic.DOUBTS:  # those about the input are the same for several policies, whatever else they lose
        return any(_stated_doubts(results[0]) == _stated_doubts(result) for results in covering)
    return any(other is result for results in covering for other in results)


def _stated_doubts(result: PolicyResult) -> tuple[list[str], str]:
    """An answer gives the gangs in doubt, and only the first cause."""
    return list(result.doubts), next(iter(result.doubts.values()))


def _subject(rule: DroppedRule) -> str:
    return Feature[rule.feature.upper()].value


def _of_policy(subject: Subject) -> Iterator[Note]:
    result = subject.result
    yield from _unproved(subject)
    if result.doubts:
        gangs = list(result.doubts)
        brief = f"It is unknown whether {series(gangs, 1)} {verb(gangs, 'start')} now."
        yield Note(doubt_text(result), brief, Topic.DOUBTS)
    if text := tie_loss_text(result):
        brief = f"Random ties between nodes can raise the gap to {percent(result.worst_gap)}."
        yield Note(text, brief, Topic.WORST_TIE)
    elif text := untried_ties_text(result):
        yield Note(text, "The scheduler breaks ties between nodes at random, and not every outcome was tried.")
    names = series(preference.objectives[-1] for preference in result.preferences)
    for sentences_of, topic in ((preference_losses, Topic.PREFERENCE_LOSSES), (open_preferences, None)):
        if sentences := list(sentences_of(result, is_view=subject.is_view)):
            brief = f"The input also states preferences that this comparison leaves out: {names}."
            yield Note(" ".join(sentences), brief, topic)
    if (losses := result.losses) and losses.is_order_assumed and losses.passed_over:
        text = f"gangproof assumes that the policy takes the gangs in {losses.order}."
        if unexplained := losses.unknown_reasons:
            text += (
                f" The policy gives no reason for leaving {series(unexplained, 3)} pending, so that may be on purpose."
            )
        yield Note(text, "The policy may leave gangs pending on purpose, because of its own order or rules.")
    if result.own_optimum:
        text = "This policy has other quotas or rules than the first row, so it is compared with its own optimum."
        yield Note(text, text)


def _unproved(subject: Subject) -> Iterator[Note]:
    sentences = []
    if phase := next((phase for phase in subject.result.standing.best if not phase.proven), None):
        found, bound = (amount_in_phase(value, phase.name, subject.cluster) for value in (phase.value, phase.bound))
        sentences.append(f"The best placement found has {found}, but the optimum may have {bound}.")
    if (losses := subject.result.losses) and losses.undecided:
        gangs = counted(len(losses.undecided), "more gang")
        sentences.append(f"A better choice of nodes may start up to {gangs} before later ones.")
    if sentences:
        opening = "Not proved: the search ended before it was complete."
        advice = f"Raise {subject.time_limit}."
        yield Note(" ".join([opening, *sentences, advice]), f"{opening} {advice}")


def shown_caveats(report: ComparisonRecord) -> list[Caveat]:
    """Return the caveats that no note repeats. Those that can change an answer come first."""
    skipped = set(map(_subject, report.dropped_rules))
    if report.is_of_table and report.snapshot.settings.kueue is None:
        skipped.add("kueue-manager-config")  # a table configures no scheduler, so every row has its defaults
    return doubts_first([caveat for caveat in report.caveats if caveat.subject not in skipped])


def caveat_paragraphs(caveats: Sequence[Caveat], limit: int | None) -> list[str]:
    """Return one example of each of the first ``limit`` kinds, and name the other kinds. None returns every caveat."""
    if limit is None:
        return list(map(one_line, caveat_lines(caveats)))
    kinds: dict[str, list[Caveat]] = {}
    for caveat in caveats:
        kinds.setdefault(caveat.subject, []).append(caveat)
    paragraphs = []
    for alike in list(kinds.values())[:limit]:
        first, *others = caveat_lines(alike)
        paragraphs.append(one_line(first) + (f" (and {len(others):,} more of this kind)" if others else ""))
    if rest := list(kinds)[limit:]:
        paragraphs.append(one_line(f"--verbose has {'more ' * bool(limit)}notes, about {series(rest, 4)}."))
    return paragraphs
