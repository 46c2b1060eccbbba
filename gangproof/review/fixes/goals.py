"""The problems to find fixes for, in the order in which they get time."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.support import ON_PURPOSE
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.review.fixes.forecast import Forecast, Prospect
from reference.cluster import Cluster
from reference.cluster.reasons import MAY_EXIST
from reference.errors import InputError, sample

_SERIOUS_FIRST: Final = (Question.DEADLOCK, Question.NEVER_STARTS, Question.BELOW_MINIMUM, Question.QUOTA)


@dataclass(frozen=True, slots=True)
class Goal:
    """The checks that must hold after a fix, and a gang that must have at least ``prospect``.

    The gangs that are ``to_start`` must be in no deadlock in any order of events.
    """

    questions: tuple[Question, ...] = ()
    gang: str = ""
    prospect: Prospect = Prospect.WAITS
    to_start: tuple[str, ...] = ()
    deadlocked: tuple[str, ...] = ()
    """These must not all stay blocked. One gang that holds the only slot for ever is no deadlock, but no fix either."""
    only_waits: bool = False

    @property
    def deciding_questions(self) -> set[Question]:
        """The checks whose violation can show that the goal is not met."""
        about_starting = (Question.DEADLOCK, Question.NEVER_STARTS) if self.to_start else ()
        return {*self.questions, *about_starting}


def problem_goals(before: Forecast, quick: bool, asked: Sequence[str]) -> Iterator[Goal]:
    """Yield the violated checks and the blocked gangs, most serious first. Raises InputError for an unknown gang."""
    named = [_gang_named(before.cluster, name) for name in asked]
    violated = [each for each in map(before.result, _SERIOUS_FIRST) if each.verdict is Verdict.VIOLATED]
    # What puts a gang at risk matters more than that it waits.
    waiting = {name for name in named if before.prospect(name) <= Prospect.WAITS}
    first = [each for each in violated if not waiting.isdisjoint(each.gangs)]
    yield from map(_goal_of, first)
    for name in dict.fromkeys(named):
        if (prospect := before.prospect(name)) is not Prospect.RUNS:
            yield Goal((), name, Prospect.RUNS if prospect is Prospect.WAITS else Prospect.WAITS, (name,))
    yield from (_goal_of(each) for each in violated if each not in first)
    if not quick:
        yield from _blocked_gangs(before, named)


def _gang_named(cluster: Cluster, name: str) -> str:
    gangs = cluster.gangs()
    if len(matches := [each for each in cluster.gangs_named(name) if each in gangs]) != 1:
        raise InputError(f"no single gang is named {name!r}; choose one of {sample(matches or list(gangs))}", "")
    return matches[0]


def _blocked_gangs(before: Forecast, named: Collection[str]) -> Iterator[Goal]:
    """Yield the other gangs that cannot start, by priority. Those that are held on purpose come last."""
    gangs = before.cluster.gangs()
    has_leftovers = bool(before.source.collection.derived.leftovers.found)
    behind = before.result(Question.NEVER_STARTS).doubtful if has_leftovers else ()
    lacking = [name for name, hold in before.cluster.on_hold().items() if MAY_EXIST in hold.details]
    suspects = {*before.leaks, *behind, *lacking}
    blocked = [
        each
        for name, each in before.diagnoses.items()
        if name not in named and (before.prospect(name) is Prospect.BLOCKED or name in suspects)
    ]
    blocked.sort(key=lambda each: (each.reason.code in ON_PURPOSE, -gangs[each.gang].definition.priority))
    return (Goal(gang=each.gang, to_start=(each.gang,)) for each in blocked)


def _goal_of(result: Result) -> Goal:
    question, gangs = result.question, result.gangs
    return Goal(
        (question,),
        to_start=gangs if question is Question.NEVER_STARTS else (),
        deadlocked=gangs if question is Question.DEADLOCK else (),
    )


def waiting_goals(before: Forecast, others: set[str]) -> Iterator[Goal]:
    """Yield the remaining pending gangs, by priority."""
    gangs = before.cluster.gangs()
    for name in sorted(before.diagnoses, key=lambda name: -gangs[name].definition.priority):
        if name not in others:
            is_unknown = before.diagnoses[name].outlook is Outlook.UNKNOWN
            prospect = Prospect.WAITS if is_unknown else Prospect.RUNS
            yield Goal(gang=name, prospect=prospect, to_start=(name,), only_waits=True)
