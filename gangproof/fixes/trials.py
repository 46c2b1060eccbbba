"""Tries changes on a cluster, and describes those that resolve a problem."""

from __future__ import annotations

import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.lasting import lasting
from gangproof.analysis.support import exceeds_limit
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.editing.source import Source
from gangproof.editing.text import NotEditable
from gangproof.fixes.forecast import Forecast, Prospect, as_changed, prospect_of, remedies_of
from gangproof.fixes.patches import base_directory, patched_texts, unified_diff
from gangproof.fixes.plan import Plan, Refused
from gangproof.fixes.results import Fix
from gangproof.remedies.scope import Scope, is_small, size_of
from gangproof.remedies.setting import Change
from reference.cluster import Cluster, Reason, ReasonCode
from reference.cluster.progress import partly_placed
from reference.errors import InputError, sample

_MAX_CACHED: Final = 50_000
"""The most nodes and pods to keep in the clusters of earlier trials."""
_MAX_STAGES: Final = 24
_MAX_STAGES_IF_LARGE: Final = 3
"""How many states between the steps of a fix are scheduled. With more, any waiting gang may take the room."""


class OutOfTime(Exception):
    """The time or the trials of one problem are used up."""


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


@dataclass(frozen=True, slots=True)
class Obstacle:
    """Why a cluster does not meet a goal. With ``scope``, further remedies may remove it."""

    text: str
    scope: Scope | None = None
    is_timeout: bool = False
    """Whether more time might decide it."""

    @property
    def signature(self) -> object:
        """What tells it from another obstacle. A change of the amounts alone is no progress."""
        if self.scope is None:
            return None
        scope = self.scope
        own = frozenset((name, why.code, _names_in(why)) for name, why in scope.causes.items())
        rules = {g.constraints for gang, _ in scope.with_cause(ReasonCode.NO_NODE_FITS) for g in gang.task_groups}
        exclusions = frozenset(node.why_not(each) for each in rules for node in scope.cluster.nodes)
        return scope.question, own, scope.resources, exclusions


def _names_in(reason: Reason) -> frozenset[tuple[str, str]]:
    """Return the details of a reason without their amounts."""
    return frozenset((key, value if isinstance(value, str) else "") for key, value in reason.details.items())


@dataclass(frozen=True, slots=True)
class Race:
    """What the scheduler does between the steps of a fix, and would not do after all of them."""

    takers: frozenset[str] = frozenset()
    victims: frozenset[str] = frozenset()
    movers: frozenset[str] = frozenset()
    """The gangs that get other nodes, or that may be served out of turn."""
    late: frozenset[str] = frozenset()
    """The gangs whose pods are created at an unknown time."""

    def rivals(self, after: Forecast, gang: str) -> frozenset[str]:
        """Return the gangs that can keep ``gang`` from the start that it has after all steps at once."""
        is_tight = self.movers and gang in after.takers and not after.fits_wherever(gang, self.movers)
        return self.takers.union((*after.takers, *self.movers) if is_tight else ()) - {gang} | (self.late & {gang})


@dataclass(slots=True, eq=False)
class Trial:
    """The cluster after ``plan``."""

    changes: Sequence[Change]
    plan: Plan
    after: Forecast
    names: Mapping[str, str]
    """The new name of each gang that is left."""
    part: Trial | None = None
    """The same changes of the affected part alone. Whether they last is a question about that part."""
    harm: str = ""
    """Why it is no fix, though it meets its goal."""
    race: Race | None = None
    described: Fix | None = None
    fixes: dict[Question | None, Fix | None] = field(default_factory=dict)
    """``described`` for each problem, with whether it lasts."""


def _never_starts(gang: Diagnosis) -> bool:
    return gang.outlook is Outlook.NEVER or (gang.outlook is Outlook.EXTERNAL and exceeds_limit(gang.reason))


def _starts_in_every_order(forecast: Forecast, gang: str) -> bool:
    """Return whether a gang starts even if others arrive before it. An outlook covers only the present order."""
    return forecast.result(Question.NEVER_STARTS).verdict is Verdict.HOLDS or forecast.is_cleared(gang)


def _queued(cluster: Cluster) -> set[str]:
    queues = {each.name for each in cluster.queues}
    return {name for name, gang in cluster.gangs().items() if gang.definition.queue in queues}


def _violation(forecast: Forecast, result: Result) -> Obstacle:
    causes = {name: Reason.of(why) for each in result.violations for name, why in each.reasons.items()}
    is_present = any(each.in_snapshot for each in result.violations)
    if result.question is Question.NEVER_STARTS and not is_present:
        # In a large cluster, the gangs of a possible deadlock are only an example.
        is_present = is_small(forecast.cluster) or not forecast.result(Question.DEADLOCK).gangs
        is_present = is_present or any(prospect_of(forecast.diagnoses.get(n)) is Prospect.BLOCKED for n in causes)
    scope = Scope(forecast.source, result.question, causes, result.queues, result.resources, is_present)
    return Obstacle(result.summary, scope)


class Trials:
    """The trials on one cluster. Related problems try the same changes, so the answers are kept."""

    def __init__(self, before: Forecast, seconds: float, *, has_files: bool = True) -> None:
        self._has_files = has_files
        self.before, self._seconds, self.deadline = before, seconds, 0.0
        cluster = before.cluster
        self.remedies = remedies_of(cluster)
        self.size, self.is_small = size_of(cluster), is_small(cluster)
        self.base = base_directory([root.document.file for root in before.source.collection.documents])
        self.allowed = sys.maxsize
        """How many more trials may run."""
        self._tried: dict[tuple[str, ...], Trial | str] = {}

    def on(self, source: Source) -> Trials:
        """Return the trials on a part of the input, with the same limit for each."""
        return Trials(Forecast(source, self._seconds), self._seconds, has_files=False)

    def run(self, changes: Sequence[Change]) -> Trial | str:
        """Return the cluster after the changes, or why they cannot be made. Raises OutOfTime."""
        key = tuple(sorted(each.text for each in changes))
        if (known := self._tried.get(key)) is not None:
            return known
        if time.monotonic() >= self.deadline or not self.allowed:
            raise OutOfTime
        self.allowed -= 1
        found = self._run(changes)
        if len(self._tried) * self.size < _MAX_CACHED:
            self._tried[key] = found
        return found

    def _run(self, changes: Sequence[Change]) -> Trial | str:
        before = self.before
        plan = Plan(before.source, changes, self.remedies)
        try:
            _ = plan.patches
            source = before.source.changed(plan.edits, plan.additions)
        except (InputError, Refused):
            return "the cluster would refuse it"
        except NotEditable:
            return "the input cannot be changed in this way"
        source = replace(source, cluster=self._as_changed(source.cluster, plan))
        after = Forecast(before.with_doubts(source), self._seconds)
        if harm := self.remedies.side_effect(before.cluster, after.cluster, plan.changes):
            return harm
        # A gang that is rejected or missing cannot violate anything, but that is no fix. Nor is a lost queue.
        expected = before.cluster.gangs().keys() - {name for each in changes for name in each.deletes}
        names, old, new = before.names_in(after, expected), before.cluster.on_hold(), after.cluster.on_hold()
        is_regrouped = any(each.resubmits for each in changes)  # single pods may have become one gang
        if len(names) < len(expected) and not is_regrouped:
            return f"{sample(sorted(expected - names.keys()))} would be lost"
        if held := [name for name, now in names.items() if now in new and name not in old]:
            return f"{held[0]} would be refused: {new[names[held[0]]]}"
        had, has = _queued(before.cluster), _queued(after.cluster)
        if any(name in had and now not in has for name, now in names.items()):
            return "a queue would be lost"
        return Trial(changes, plan, after, names)

    def _as_changed(self, cluster: Cluster, plan: Plan) -> Cluster:
        restarted = {work.gang for each in plan.changes for work in each.resubmits}
        return self.remedies.remembering(self.before.source, as_changed(cluster), restarted)

    def obstacle(self, goal: Goal, trial: Trial | None = None) -> Obstacle | None:
        """Return why the cluster after ``trial``, or the unchanged one, does not meet the goal."""
        after = trial.after if trial else self.before
        if goal.gang:
            if (name := trial.names.get(goal.gang) if trial else goal.gang) is None:
                return None if goal.gang in self.before.leaks else Obstacle(f"{goal.gang} would be deleted")
            if after.prospect(name) > goal.prospect:
                found = after.diagnosis(name)
                assert found is not None
                cause = Scope(after.source, None, {name: found.reason})
                if found.outlook is Outlook.UNKNOWN:
                    return Obstacle(f"{goal.gang} may stay pending: {found.advice}", cause, name in after.timed_out)
                return Obstacle(f"{goal.gang} stays pending: {found.reason}", cause)
        if trial and goal.to_start and not self.is_small:  # this is much cheaper than a search for starving gangs
            if not set(map(trial.names.get, goal.to_start)).isdisjoint(after.result(Question.DEADLOCK).gangs):
                return _violation(after, after.result(Question.DEADLOCK))
        for question in goal.questions:
            if (result := after.result(question)).verdict is Verdict.VIOLATED:
                return _violation(after, result)
            if result.verdict is not Verdict.HOLDS:
                # Such as a Workload that Kueue does not retry. A further remedy may remove the doubt.
                doubted = after.doubted() if question is Question.NEVER_STARTS else {}
                scope = Scope(after.source, None, doubted) if doubted else None
                text = f"'{question.title}' is then unknown: {result.summary}"
                return Obstacle(text, scope, question in after.timed_out)
        if trial and (failing := self._failing(trial)):
            if goal.gang in failing or Question.NEVER_STARTS in goal.questions:
                scope = Scope(after.source, None, {trial.names[name]: why for name, why in failing.items()})
                return Obstacle(f"{sample(sorted(failing))} may not be tried again", scope)
        if trial and (own := [trial.names[name] for name in goal.deadlocked if name in trial.names]):
            if all(after.prospect(name) is Prospect.BLOCKED for name in own):
                causes = {name: after.diagnoses[name].reason for name in own}
                return Obstacle(f"{sample(own)} would still not start", Scope(after.source, None, causes))
        if trial and (names := {trial.names.get(name) for name in goal.to_start}):
            if not names.isdisjoint((result := after.result(Question.DEADLOCK)).gangs):
                return _violation(after, result)
            if self.is_small and not names.isdisjoint((starving := after.result(Question.NEVER_STARTS)).gangs):
                return _violation(after, starving)  # it starts only if it is ahead of another gang
            partial = {each.status.name for each in partly_placed(after.cluster)}
            if result.verdict is Verdict.NOT_CHECKED and len(partial) > 1 and not names.isdisjoint(partial):
                return Obstacle("several gangs stay partly placed, and whether they deadlock is not checked")
        return self._between_steps(goal, trial) if trial else None

    def _failing(self, trial: Trial) -> dict[str, Reason]:
        """Return the gangs that the scheduler may not try again after the steps, with their causes."""
        before, after = self.before, trial.after
        again = {work.gang for each in trial.plan.changes for work in each.resubmits}
        # YuniKorn does not look at a rejected application again, and a Job that replaces its pods may fail first.
        live = (name for name in before.rejected if name in trial.names and name not in again)
        apart = after.in_separate_cohorts if after.in_separate_cohorts and trial.plan.stages() else ()
        names = (*live, *(old for old, new in trial.names.items() if new in apart))
        return {name: found.reason for name in names if (found := before.diagnosis(name))}

    def _between_steps(self, goal: Goal, trial: Trial) -> Obstacle | None:
        if not (goal.gang or self.before.may_evict or trial.after.may_evict):
            return None
        race = self._race(trial)
        if race.victims:
            return Obstacle(f"{sample(sorted(race.victims))} would be evicted between its steps")
        if goal.gang and (others := race.rivals(trial.after, trial.names[goal.gang])):
            if goal.prospect is Prospect.RUNS or not _starts_in_every_order(trial.after, trial.names[goal.gang]):
                return Obstacle(f"{sample(sorted(others))} could take the room between its steps")
        return None

    def _race(self, trial: Trial) -> Race:
        """Schedule the cluster as it is after each step."""
        if trial.race is None:
            after, stages = trial.after, trial.plan.stages()
            takers, victims, movers = set[str](), set[str](), set[str]()
            anyone = {app.name for app in after.cluster.applications} - after.takers.keys()
            if len(stages) > (_MAX_STAGES if self.is_small else _MAX_STAGES_IF_LARGE):
                stages, takers, movers = [], anyone, set(after.takers)
            if self.remedies.has_placeholders and any("restart" in step.words for step in trial.plan.steps()):
                takers, movers = anyone, set(after.takers)  # the restarted shim submits the pods in any order
            if late := after.backing_off & after.takers.keys():
                takers, movers = anyone, set(after.takers)
            takers, movers = takers | after.overtaking, movers | after.contending
            if self.remedies.has_placeholders and trial.plan.additions:  # a node can join in the middle of a cycle
                movers |= {app.name for app in after.cluster.applications}
            movers |= {trial.names[name] for name in self.before.reserving if name in trial.names}
            for edits, additions, to_stop in stages:
                try:
                    stage = Forecast(self.before.source.changed(edits, additions), self._seconds)
                except (InputError, NotEditable):
                    takers |= anyone
                    continue
                if stage.cluster == self.before.cluster:  # such as after creating an object that nothing uses yet
                    continue
                names = stage.names_in(after, stage.takers.keys() - to_stop)
                takers |= {new for old, new in names.items() if stage.takers[old] > after.takers.get(new, (0, False))}
                movers |= {new for old, new in names.items() if stage.nodes_of(old) - after.nodes_of(new)}
                movers |= set(stage.names_in(after, stage.reserving - to_stop).values())
                victims |= stage.victims.keys() - after.victims.keys() - self.before.victims.keys()
            trial.race = Race(frozenset(takers), frozenset(victims), frozenset(movers), frozenset(late))
        return trial.race

    def fix(self, trial: Trial, question: Question | None) -> Fix | None:
        """Describe a trial that resolves ``question``, or a gang's problem. None if the patched files disagree."""
        if question not in trial.fixes:
            if not trial.fixes:
                trial.described = self._described(trial)
                trial.fixes[question] = None
            known = trial.described
            trial.fixes[question] = known and self._with_lasting(known, trial, question)
        return trial.fixes[question]

    def _with_lasting(self, fix: Fix, trial: Trial, question: Question | None) -> Fix:
        """A gang's fix lasts if all gangs of these shapes start. They do not if a deadlock that it ends can return."""
        question = question or Question.NEVER_STARTS
        if question is Question.NEVER_STARTS and self.before.result(Question.DEADLOCK).verdict is Verdict.VIOLATED:
            if (known := self.fix(trial, Question.DEADLOCK)) and known.lasting and known.lasting.violations:
                return replace(fix, lasting=known.lasting)
        after = (trial.part or trial).after
        found = next(iter(lasting(after.cluster, [after.result(question)], time_limit=self._seconds)), None)
        if not (found and trial.part and found.verdict is Verdict.HOLDS):
            return replace(fix, lasting=found)
        gangs = tuple(after.cluster.gangs())
        text = f"it holds for gangs like {sample(list(gangs), 3)} ({found.summary}), but other gangs were not examined"
        return replace(fix, lasting=Result(question, Verdict.UNKNOWN, text), lasts_for=gangs)

    def _described(self, trial: Trial) -> Fix | None:
        before, after, plan = self.before, trial.after, trial.plan
        texts = patched_texts(before.source.collection.documents, plan.edits, plan.additions) if self._has_files else {}
        try:
            reloaded = before.source.reloaded(texts) if texts and self.is_small else None
        except InputError:
            return None
        if reloaded and replace(self._as_changed(reloaded, plan), caveats=()) != replace(after.cluster, caveats=()):
            return None
        pairs = ((q, before.result(q).verdict, after.result(q).verdict) for q in Question)
        verdicts = [
            each for each in pairs if each[1] is not each[2] and each[1:] != (Verdict.VIOLATED, Verdict.UNKNOWN)
        ]
        if failing := self._failing(trial):
            verdicts = [each for each in verdicts if (each[0], each[2]) != (Question.NEVER_STARTS, Verdict.HOLDS)]
        never = {name for name, each in after.diagnoses.items() if _never_starts(each)}
        outlooks = ((name, before.diagnosis(name)) for name, now in trial.names.items() if now in never)
        if names := [name for name, was in outlooks if was is None or not _never_starts(was)]:
            trial.harm = f"{sample(names)} could never start"
            return None
        old = {name: before.prospect(name) for name in trial.names}
        new = {name: after.prospect(now) for name, now in trial.names.items()}
        # A start in the scheduler's own order is no promise if a counterexample has the gang wait forever.
        doubtful = {name for q in (Question.DEADLOCK, Question.NEVER_STARTS) for name in after.result(q).gangs}
        doubtful |= {trial.names[name] for name in failing}
        better = [name for name, now in trial.names.items() if new[name] < old[name] and now not in doubtful]
        old_names = {now: name for name, now in trial.names.items()}
        loses = {name for name in old if new[name] > old[name]}
        loses |= {old_names.get(name, name) for name in after.victims} - before.victims.keys()
        loses |= {name for each in plan.changes for name in each.evicts if name in old and old[name] is Prospect.RUNS}
        loses |= {name for each in plan.changes for name in each.deletes if name in self._with_pods}
        broken = (after.result(q) for q, _, now in verdicts if now is Verdict.VIOLATED)
        loses |= {old_names.get(name, name) for each in broken for name in each.gangs} - {
            name for name, was in old.items() if was is Prospect.BLOCKED
        }
        at_risk = {old_names.get(name, name) for name in after.result(Question.NEVER_STARTS).doubtful} - loses
        at_risk.difference_update(before.result(Question.NEVER_STARTS).doubtful)
        regrouped = after.starting - old_names.keys() - doubtful
        gains = {*(name for name in better if trial.names[name] in after.starting), *regrouped}
        unblocks = {name for name in better if new[name] is Prospect.WAITS and not before.is_likely(name)}
        if (gains or unblocks) and ((race := self._race(trial)).takers or race.movers):
            now = {name: trial.names.get(name, name) for name in gains | unblocks}
            raced = {name for name in now if race.rivals(after, now[name])}
            sure = {name for name in raced if _starts_in_every_order(after, now[name])}
            gains, unblocks = gains - raced, (unblocks - raced) | {n for n in sure if old.get(n) is not Prospect.WAITS}
        return Fix(
            tuple(each.text for each in plan.changes),
            tuple(sorted(gains)),
            tuple(sorted(loses)),
            tuple(verdicts),
            unified_diff(texts, self.base),
            plan.patches,
            tuple(each.text for each in plan.changes if not plan.is_patched(each)),
            plan.steps(),
            tuple(sorted(unblocks)),
            max((each.risk for each in plan.changes), key=lambda risk: risk.level),
            at_risk=tuple(sorted(at_risk)),
        )

    @cached_property
    def _with_pods(self) -> set[str]:
        gangs = self.before.cluster.gangs().values()
        holds = self.before.cluster.on_hold().items()
        is_idle = {name for name, hold in holds if hold.code is ReasonCode.SUSPENDED}
        return {each.name for each in gangs if each.definition.task_groups} - is_idle - self.before.leaks
