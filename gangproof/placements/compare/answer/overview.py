"""The answer for several policies: first who loses what, and then each distinct loss once."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.placements.compare.answer.finding import Finding, Recommendation, Subject, verb
from gangproof.placements.compare.answer.questions import (
    MAX_EXPLAINED_POLICIES,
    answer,
    is_loss_in_doubt,
    worth_an_answer,
)
from gangproof.placements.compare.record import Compared
from gangproof.placements.queue_ties import depends_on_ties
from gangproof.placements.wording.amounts import amount_text
from gangproof.runtime.english import counted
from reference.errors import series
from solver_placement.comparison.results import PolicyResult

_MAX_NAMES: Final = 3
_UNCERTAIN: Final = 7, "give", "an uncertain result, because it is unknown whether some gangs start"
_MAX_CHANGES: Final = 6
"""With running pods, each policy may have steps and a setting of its own."""


def headline(compared: Compared) -> str:
    """Return a sentence for each outcome, the worst first."""
    results = sorted(compared.comparison.policies, key=lambda result: -_packing_loss(result))
    amounts = {_packing_loss(result) for result in results} - {0}
    is_varied = len(amounts) > _MAX_NAMES
    names: dict[tuple[int, str, str], list[str]] = {}
    for result in results:
        is_in_doubt = not result.refusals and (is_loss_in_doubt(compared, result) or depends_on_ties(result.doubts))
        names.setdefault(_UNCERTAIN if is_in_doubt else _outcome(result, is_varied=is_varied), []).append(result.name)
    sentences: list[str] = []
    for (_, plural, rest), alike in sorted(names.items(), key=lambda item: item[0][0]):
        who = series(alike, _MAX_NAMES)
        if len(alike) == len(results) > _MAX_NAMES:
            who = f"All {len(alike):,} policies"
        elif len(sentences) == len(names) - 1 and len(alike) > _MAX_NAMES:
            who = f"The other {len(alike):,} policies"
        sentences.append(f"{who} {verb(alike, plural)} {rest}.")
    if is_varied:
        losers = [(result.name, result.losses.packing) for result in results if result.losses and _packing_loss(result)]
        least, most = (f"{amount_text(loss.resource, loss.value)} ({name})" for name, loss in (losers[-1], losers[0]))
        sentences.append(f"The loss ranges from {least} to {most}.")
    return " ".join(sentences)


def _packing_loss(result: PolicyResult) -> int:
    return result.losses.packing.value if result.losses else 0


def _outcome(result: PolicyResult, *, is_varied: bool) -> tuple[int, str, str]:
    """Return a rank, a verb, and the rest of a sentence. "Nothing" is said only if it is proved for all ties."""
    losses = result.losses
    if result.refusals:
        return 0, "fail", "validation"
    if result.stranding:
        rest = f"{series(result.stranding.gangs, 1)} pending, because running pods are in the way"
        return 1, "leave", rest + ", and a poor choice of nodes loses more" * bool(losses and losses.has_loss)
    if losses and (packing := losses.packing).value:
        amount = "at least " * (packing.value < packing.bound) + amount_text(packing.resource, packing.value)
        return 2, "lose", f"{'gangs' if is_varied else amount} through a poor choice of nodes"
    if losses and losses.passed_over:
        return 3, "skip", "gangs that a better choice of nodes would start"
    if losses and losses.held_back_loss and losses.held_back_loss.value:
        return 4, "hold", "gangs back because of a rule, such as a quota"
    if result.standing.falls_short:
        return 5, "fall", "short of the optimum"
    if result.worst_gap > result.gap:
        return 6, "fall", "short of the optimum if random ties between nodes go badly"
    if result.doubts:
        return _UNCERTAIN
    is_open = losses is None or losses.may_have_loss or result.gap or result.is_cut_short
    if is_open or not result.all_ties_tried:
        return 7, "show", "no loss, but that is not proved"
    return 8, "lose", "nothing" + ", once a timeout has passed" * bool(result.after_timeouts)


def distinct_answers(
    compared: Compared, *, brief: bool, lists_moves: bool, is_view: bool = False
) -> list[tuple[list[PolicyResult], Finding]]:
    """Return the first few losses, each with the policies that have it."""
    by_loss: dict[tuple[str, ...], list[tuple[PolicyResult, Finding]]] = {}
    for result in worth_an_answer(compared):
        finding = answer(Subject(compared, result, brief, lists_moves, is_view))
        by_loss.setdefault(tuple(finding.lost), []).append((result, finding))
    shown = list(by_loss.values())[:MAX_EXPLAINED_POLICIES]
    return [([result for result, _ in alike], _merged(alike, is_whole=lists_moves)) for alike in shown]


def _merged(alike: Sequence[tuple[PolicyResult, Finding]], *, is_whole: bool) -> Finding:
    """Give the cause of the first policy, and the changes of all."""
    first, finding = alike[0]
    why = finding.why
    if why and any(other.why != why for _, other in alike):
        why = [f"Under {first.name}, {why[0]}", *why[1:]]
    changes = list(_merged_changes(alike))
    if not is_whole and (more := changes[_MAX_CHANGES:]):
        changes[_MAX_CHANGES:] = [Recommendation(f"--verbose has {counted(len(more), 'more change')}.")]
    return replace(finding, why=why, changes=changes, states_doubts=finding.states_doubts and why is finding.why)


def _merged_changes(alike: Sequence[tuple[PolicyResult, Finding]]) -> Iterator[Recommendation]:
    """Yield each change once, with its policies. If all have the same effect, that comes once at the end.

    "A. On this input, that starts train." and "B. On this input, that starts train." become "A.", "B." and
    "On this input, each setting starts train."
    """
    options: dict[Recommendation, dict[str, str]] = {}  # by the change without its option, and by policy
    for result, finding in alike:
        for change in finding.changes:
            options.setdefault(change._replace(option=""), {})[result.name] = change.option
    settings = [change.setting for change, own in options.items() if any(own.values())]
    effects = {setting and (setting.condition, setting.effect) for setting in settings}
    common_effect = effects.pop() if len(effects) == 1 < len(settings) else None
    for change, own in options.items():
        if settings and change.needs_own_code:
            continue
        who = f"{series(own, _MAX_NAMES)}: " * (len(own) < len(alike))
        shown = change.setting.instruction if common_effect and change.setting else change.text
        yield Recommendation(who + shown, " ".join(filter(None, own.values())))
    if common_effect:
        condition, effect = common_effect
        yield Recommendation(f"{condition} each setting {effect}")
