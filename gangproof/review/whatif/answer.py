"""The answer of ``what-if``."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.verification import Question
from gangproof.output.document import Block, Headline, Hint, Lines, Medium, Only
from gangproof.placements.compare.answer.moves import plan_details, plan_text
from gangproof.placements.wording.placement import caveat_list, validation_line
from gangproof.placements.wording.reasons import cause_sentence
from gangproof.review.causes import is_same_quota
from gangproof.review.effects import doubt_list, effect_list, paragraphs
from gangproof.review.loops import loop_paragraphs, loops_clause
from gangproof.review.messages import evidence, release_sentence
from gangproof.review.whatif.record import GangAnswer, Moves, WhatIfRecord
from gangproof.review.whatif.timing import StartTime
from gangproof.runtime.english import counted
from reference.cluster import Reason
from reference.errors import one_line, series

_SHOWN: Final = 5
_LISTED: Final = 10
_NEXT_STEP: Final = "To search for a fix, run gangproof review --fixes DIR on the same manifests."
_SOURCES: Final = {"file": "the file", "finished_jobs": "finished jobs in the snapshot", "deadline": "deadlines"}


def what_if_document(result: WhatIfRecord, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the answer for each gang, the harm to others, the other effects, and what to try next."""
    changed, caveats = result.comparison, None if verbose else _SHOWN
    if first_line := _first_line(result):
        yield Headline(one_line(first_line))
    yield loop_paragraphs(result.loops)
    yield from _answers(result, verbose)
    harms = list(_harms(result, verbose))
    yield paragraphs(harms)
    if changed and changed.effects:
        yield effect_list(changed, verbose=verbose)
    elif changed and result.changes_cluster:
        found = f"gangproof found no {'other ' if harms or result.loops else ''}effect of the change"
        if result.may_hide_regression:
            yield f"{found}, but cannot rule one out. To see why, run gangproof review on the same input."
        else:
            yield f"{found}. The change delays no gang that starts now, and alters no verdict of `gangproof review`."
    yield paragraphs(_old_losses(result, verbose))
    if result.has_manifests and _needs_help(result):
        yield Only(Medium.TERMINAL, [Lines([_NEXT_STEP])])
    yield doubt_list(changed, caveats, verbose=verbose) if changed else caveat_list(result.caveats, caveats)
    yield validation_line(verbose and result.has_unapplied_manifests)
    yield release_sentence(result.release)


def _first_line(result: WhatIfRecord) -> str:
    supposed = f"If you {', and '.join(result.supposed)}" if result.supposed else ""
    if not result.loops:
        return f"{supposed}:" if supposed else ""
    opening = f"{supposed}, there" if supposed else "There"
    return f"{opening} {'are' if result.loops[1:] else 'is'} {loops_clause(result.loops)}."


def _answers(result: WhatIfRecord, verbose: bool) -> Iterator[Block]:
    """Yield first the gangs that do not start. A cause that has been given is only referred to."""
    checks = result.comparison.after.checks if result.comparison else ()
    may_starve = {
        name for each in checks if each.result.question is Question.NEVER_STARTS for name in each.result.gangs
    }
    groups = sorted(_alike(result.gangs), key=lambda own: own[0].starts)
    shown, explained = groups if verbose else groups[:_SHOWN], list[Diagnosis]()
    for own in shown:
        if (pending := own[0].diagnosis) is None:
            opening = [_starting(own, may_starve)]
        else:
            opening = list(_pending(own, pending, explained))
            explained += [] if verbose or pending.starts_in_likeliest_order else [pending]
        yield paragraphs([*opening, *_consequences(own)])
        yield paragraphs(_by_moves(own[0], verbose))
        yield from plan_details(own[0].advised_plan, with_commands=verbose)
    if rest := [each for own in groups[len(shown) :] for each in own]:
        waiting = sum(not each.starts for each in rest)
        more = f"... and {counted(len(rest), 'more gang')} ({waiting:,} not starting now)"
        yield Hint(more, command="To list them all, add --verbose", python="The attribute rows has them all")


def _harms(result: WhatIfRecord, verbose: bool) -> Iterator[str]:
    lost, may_be_lost = ([n for n in own if n not in result.lost_anyway] for own in (result.lost, result.may_be_lost))
    harms = (
        (result.refusing_budgets, "The drain may not finish: PodDisruptionBudget {} refuse{s} an eviction."),
        (result.delaying_budgets, "PodDisruptionBudget {} make{s} the drain wait until replacements are ready."),
        (lost, "{} lose{s} pods that nothing creates again."),
        (may_be_lost, "In some orders of events, {} lose{s} pods to an eviction, and nothing creates them again."),
        (result.delays, "{} no longer start{s} now."),
        (result.requeued, "{} lose{s} pods, which are created again."),
        (
            result.unanswered,
            (
                "There is no answer for {}, because gangproof does not read its kind, "
                "or some of its pods go to another scheduler."
            ),
        ),
    )
    for names, text in harms:
        if names:
            yield text.format(series(names, len(names) if verbose else _SHOWN), s="" if names[1:] else "s")


def _old_losses(result: WhatIfRecord, verbose: bool) -> Iterator[str]:
    if names := result.lost_anyway:
        yield (
            "One risk exists with or without the change. To make room for other work, the scheduler can evict pods of "
            f"{series(names, len(names) if verbose else _SHOWN)}, and nothing creates those pods again. "
            "To examine that risk, run gangproof review on the same input."
        )


def _needs_help(result: WhatIfRecord) -> bool:
    """Return whether a gang may never start, or the change makes something worse."""
    pending = (each.diagnosis for each in result.gangs if each.diagnosis)
    is_worse = bool(result.comparison and result.comparison.regressions)
    return is_worse or any(each.outlook in (Outlook.STUCK, Outlook.NEVER) or each.depends_on_order for each in pending)


def _alike(answers: Sequence[GangAnswer]) -> list[list[GangAnswer]]:
    """Put together the gangs of one workload that get the same answer, such as pods that are placed one by one."""
    groups: dict[object, list[GangAnswer]] = {}
    for each in answers:
        why = each.diagnosis and (each.diagnosis.reason, each.diagnosis.advice)
        state = each.has_finished, bool(each.nodes), each.pods
        key = each.owner or each.gang, why, state, each.waits_for, each.start_time, each.moves
        groups.setdefault(key, []).append(each)
    return list(groups.values())


def _subject(alike: Sequence[GangAnswer]) -> tuple[str, str]:
    """Return the name of these gangs, and the ending of their verb."""
    return (f"{alike[0].gang} and {len(alike) - 1} more like it", "") if alike[1:] else (alike[0].gang, "s")


def _starting(alike: Sequence[GangAnswer], may_starve: Collection[str]) -> str:
    name, s = _subject(alike)
    if alike[0].has_finished:
        return f"{name} {'has' if s else 'have'} finished."
    if not alike[0].nodes:
        return f"{name} {'is' if s else 'are'} running."
    nodes, (placed, size) = dict.fromkeys(node for each in alike for node in each.nodes), alike[0].pods
    part = f" with {placed} of its {size} pods" if placed < size else ""
    is_lucky = any(each.gang in may_starve for each in alike)
    doubt = " That depends on the order in which the waiting workloads are submitted." if is_lucky else ""
    return f"{name} start{s} now{part}, on {series(nodes)}.{doubt}"


def _pending(alike: Sequence[GangAnswer], gang: Diagnosis, explained: Sequence[Diagnosis]) -> Iterator[str]:
    (name, s), reason = _subject(alike), gang.reason
    if gang.is_race and gang.starts_in_likeliest_order:
        yield f"{name} start{s} now in the likeliest order of events."
        yield f"{'Is it' if s else 'Are they'} sure to start? {gang.advice}"
    elif gang.status.is_open:
        yield f"gangproof cannot tell whether {name} start{s} now. {cause_sentence(reason)}"
        yield f"Will waiting help? {gang.advice}"
    else:
        placed, size = alike[0].pods
        in_part = f"get{s} nodes for {placed} of {'its' if s else 'their'} {size} pods now, but not for the rest"
        what = in_part if 0 < placed < size else f"{'does' if s else 'do'} not start now"
        yield f"{name} {what}. {_cause(reason, explained)}"
        yield f"Will waiting help? {gang.advice}"
    if gang.outlook is Outlook.UNKNOWN:
        yield from evidence(gang)


def _cause(reason: Reason, explained: Sequence[Diagnosis]) -> str:
    for each in explained:
        if reason == each.reason:
            return f"The cause is the same as for {each.gang}."
        if is_same_quota(reason, each.reason):
            return f"It lacks the same quota as {each.gang}."
    return cause_sentence(reason)


def _consequences(alike: Sequence[GangAnswer]) -> Iterator[str]:
    answer, is_one = alike[0], not alike[1:]
    lost = Counter[tuple[str, int]]()
    for victim in (victim for each in alike for victim in each.evicts):
        lost[victim.name, victim.running] += victim.pods
    if lost or answer.nodes:
        victims = [f"{victim} ({pods} of {counted(running, 'pod')})" for (victim, running), pods in lost.items()]
        yield f"{'It evicts' if is_one else 'They evict'} {series(victims, _LISTED) or 'nobody'}."
    if needed := answer.waits_for:
        names = list(needed.workloads)
        finished = f"{series(names, _LISTED)} {'has' if len(names) == 1 else 'have'} finished"
        doubt = "" if needed.is_minimal else " The time ran out, so fewer may be enough."
        yield f"For example, it starts once {finished}.{doubt}"
        if answer.why_no_time:
            yield f"gangproof cannot estimate when, because {answer.why_no_time}."
    if answer.start_time:
        yield _start(answer.start_time)


def _by_moves(answer: GangAnswer, verbose: bool) -> Iterator[str | Hint]:
    if (plan := answer.advised_plan) and (plan.has_room or plan.obstacle):
        opening = f"To make room now, move {counted(len(plan.moves), 'running pod')}. " if plan.turns else ""
        yield opening + plan_text(plan)
        if plan.commands and not verbose:
            yield Hint(command="To get the commands, add --verbose")
    elif answer.moves:
        yield _moves(answer.moves)


def _start(time: StartTime) -> str:
    when = " to ".join(dict.fromkeys(map(_clock, (time.earliest, time.latest))))
    sources = Counter(own.source for _, own in time.durations)
    used = " and ".join(f"{_SOURCES[name]} ({counted(count, 'workload')})" for name, count in sources.items())
    text = f"It starts {when} after the snapshot if no new gang arrives. This estimate uses the durations from {used}."
    if time.assumed_running:
        text += f" Work without a known duration is assumed to keep running: {series(time.assumed_running, 3)}."
    return text


def _clock(seconds: int) -> str:
    hours, minutes = divmod(round(seconds / 60), 60)
    return f"{seconds} s" if seconds < 120 else f"{hours} h {minutes} min".removeprefix("0 h ").removesuffix(" 0 min")


def _moves(found: Moves) -> str:
    if not found.fits:
        return "No move of running pods makes it fit." if found.is_proved else "No moves were found in time."
    if not found.moves:
        return "It fits without moving a pod, so only the scheduler's own rules keep it waiting."
    return (
        f"It fits after {counted(len(found.moves), 'move')}, "
        f"but gangproof found no steps that make the scheduler do that."
    )
