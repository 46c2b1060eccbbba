"""The text of ``what-if``."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification import Question
from gangproof.render.messages import evidence
from gangproof.render.owners import showing_owners
from gangproof.render.placement import caveats_text, cut, release_text
from gangproof.render.text import counted, paragraph
from gangproof.whatif.results import GangAnswer, Moves, WhatIf
from gangproof.whatif.timing import StartTime
from reference.cluster import ReasonCode
from reference.errors import one_line, sample

_SHOWN: Final = 10
_SOURCES: Final = {"file": "the file", "finished_jobs": "finished jobs in the snapshot", "deadline": "deadlines"}


def what_if_text(result: WhatIf) -> str:
    """Return the answer for each gang, then the effects on the others."""
    with showing_owners(result.display_names):
        return _text(result) + release_text(result.release)


def _text(result: WhatIf) -> str:
    parts = [_line(f"If you {', and '.join(result.supposed)}:")] if result.supposed else []
    checks = result.comparison.after.checks if result.comparison else ()
    may_starve = {
        name for each in checks if each.result.question is Question.NEVER_STARTS for name in each.result.gangs
    }
    groups = _alike(result.gangs)
    parts += ["\n".join(_gang(each, may_starve)) for each in groups[:_SHOWN]]
    parts += [f"... and {sum(map(len, groups[_SHOWN:]))} more gangs; --json lists all"] * (len(groups) > _SHOWN)
    effects = (
        (result.unanswered, "No answer for {}: its kind is not read, or this scheduler does not get all its pods."),
        (result.delays, "No longer starts now: {}."),
        (result.requeued, "Loses pods, which are created again: {}."),
        (result.lost, "Loses pods that nothing creates again: {}."),
        (result.may_be_lost, "In some orders of events, loses pods that nothing creates again: {}."),
    )
    parts += [_line(text.format(sample(list(names), _SHOWN))) for names, text in effects if names]
    if result.comparison is not None:
        from gangproof.review.summary import effects_text

        parts.append(effects_text(result.comparison))
    elif result.caveats:
        parts.append(caveats_text(result.caveats))
    return "\n\n".join(parts)


def _line(text: str) -> str:
    return paragraph(one_line(text), indent="  ")


def _alike(answers: Sequence[GangAnswer]) -> list[list[GangAnswer]]:
    """Put together the gangs of one workload that get the same answer, such as pods that are placed one by one."""
    groups: dict[object, list[GangAnswer]] = {}
    for each in answers:
        why = each.diagnosis and (each.diagnosis.reason, each.diagnosis.advice)
        key = each.owner or each.gang, why, bool(each.nodes), each.waits_for, each.start_time, each.moves
        groups.setdefault(key, []).append(each)
    return list(groups.values())


def _gang(alike: Sequence[GangAnswer], may_starve: Collection[str]) -> Iterator[str]:
    answer = alike[0]
    name, s = (f"{answer.gang} and {len(alike) - 1} more like it", "") if alike[1:] else (answer.gang, "s")
    if answer.diagnosis is None and answer.nodes:
        nodes, (placed, size) = dict.fromkeys(node for each in alike for node in each.nodes), answer.pods
        part = f" with {placed} of its {size} pods" * (placed < size)
        is_lucky = any(each.gang in may_starve for each in alike)
        doubt = " That relies on the order in which the waiting workloads are submitted." * is_lucky
        yield _line(f"{name} start{s} now{part}, on {sample(list(nodes))}.{doubt}")
    elif answer.diagnosis is None:
        yield _line(f"{name} {'is' if s else 'are'} running.")
    elif answer.diagnosis.reason.code is ReasonCode.UNSUPPORTED:
        yield _line(f"It is unknown whether {name} start{s} now: {answer.diagnosis.reason}.")
        yield _line(answer.diagnosis.advice.removeprefix("Unknown. "))
    else:
        yield _line(f"{name} {'does' if s else 'do'} not start now: {answer.diagnosis.reason}.")
        yield _line(f"Will waiting help? {answer.diagnosis.advice}")
    if answer.diagnosis and answer.diagnosis.outlook is Outlook.UNKNOWN:
        yield from map(_line, evidence(answer.diagnosis))
    yield from _consequences(alike)


def _consequences(alike: Sequence[GangAnswer]) -> Iterator[str]:
    answer, is_one = alike[0], not alike[1:]
    lost = Counter[tuple[str, int]]()
    for victim in (victim for each in alike for victim in each.evicts):
        lost[victim.name, victim.running] += victim.pods
    if lost or answer.nodes:
        victims = [f"{victim} ({pods} of {counted(running, 'pod')})" for (victim, running), pods in lost.items()]
        yield _line(f"{'It evicts' if is_one else 'They evict'} {sample(victims, _SHOWN) or 'nobody'}.")
    if needed := answer.waits_for:
        names = list(needed.workloads)
        doubt = " Other work may do as well." if needed.is_minimal else " Less may be enough: the time ran out."
        yield _line(f"It starts once {sample(names, _SHOWN)} {'has' if len(names) == 1 else 'have'} finished.{doubt}")
        if answer.why_no_time:
            yield _line(f"No time is given, as {answer.why_no_time}.")
    if answer.start_time:
        yield _line(_start(answer.start_time))
    if answer.moves:
        yield _moves(answer.moves)


def _start(time: StartTime) -> str:
    when = " to ".join(dict.fromkeys(map(_clock, (time.earliest, time.latest))))
    sources = Counter(own.source for _, own in time.durations)
    used = " and ".join(f"{_SOURCES[name]} ({counted(count, 'workload')})" for name, count in sources.items())
    text = f"It starts {when} after the snapshot if no new gang arrives, by the durations from {used}."
    if time.assumed_running:
        text += f" Work without a known duration is assumed to keep running: {sample(list(time.assumed_running), 3)}."
    return text


def _clock(seconds: int) -> str:
    hours, minutes = divmod(round(seconds / 60), 60)
    return f"{seconds} s" if seconds < 120 else f"{hours} h {minutes} min".removeprefix("0 h ").removesuffix(" 0 min")


def _moves(found: Moves) -> str:
    if not found.fits:
        return "No move of running pods makes it fit." if found.is_proved else "No moves were found in time."
    if not found.moves:
        return "It fits without a move: only the scheduler's rules keep it waiting."
    text = f"It fits after {counted(len(found.moves), 'move')}{', the fewest possible' if found.is_proved else ''}:"
    lines = [text, cut(["pod", "from", "to"], [(each.pod, each.source, each.target) for each in found.moves])]
    effects = (
        (found.restarts, "That restarts {}, with pods that are not moved."),
        (found.lost, "That ends {} for good."),
    )
    return "\n".join([*lines, *(_line(each.format(sample(list(names)))) for names, each in effects if names)])
