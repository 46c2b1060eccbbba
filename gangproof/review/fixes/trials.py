"""Tries changes on a cluster, and describes those that resolve a problem."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from pathlib import Path
from typing import Final

from gangproof.analysis.conditions import Condition
from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.editing.edits import address
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.text import NotEditable
from gangproof.analysis.lasting import lasting
from gangproof.analysis.policies import admission_conditions, policy_doubts, without_policies
from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.analysis.support import exceeds_limit
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.analysis.verification.budget import OutOfTime, clock
from gangproof.analysis.verification.runs import cause_of
from gangproof.review.fixes.forecast import Forecast, Prospect, as_changed, prospect_of, remedies_of
from gangproof.review.fixes.patches import base_directory, patched_texts, unified_diff
from gangproof.review.fixes.plan import Plan, Refused, Stage
from gangproof.review.fixes.results import Fix, PendingPods
from gangproof.review.fixes.rollout import Rollout, Version
from gangproof.systems.remedies.node_pools import is_visible_to_autoscaler
from gangproof.systems.remedies.scope import Scope, is_small, size_of
from gangproof.systems.remedies.setting import Change
from reference.cluster import Caveat, Cluster, Effect, Reason, ReasonCode, RunningPod
from reference.cluster.progress import partly_placed
from reference.dynamics import Model
from reference.errors import InputError, sample
from reference.manifests.yunikorn.labels import is_placeholder

_MAX_CACHED: Final = 50_000
"""The most nodes and pods to keep in the clusters of earlier trials."""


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


@dataclass(frozen=True, slots=True)
class Obstacle:
    """Why a cluster does not meet a goal. With ``scope``, further remedies may remove it."""

    text: str
    scope: Scope | None = None
    is_timeout: bool = False
    """Whether a longer search might decide it."""
    orders: int = 0
    """If only a proof is missing: in how many orders the goal was tried and met."""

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
    plain: Trial | None = field(default=None, kw_only=True)
    """If it has a safeguard against a deadlock that the snapshot does not have: the fix without that."""
    policies: Sequence[Caveat] = field(default=(), kw_only=True)
    """The caveats of the admission policies, which ``after`` leaves out."""
    harm: str = ""
    """Why it is no fix, though it meets its goal."""
    described: Fix | None = None
    fixes: dict[Question | None, Fix | None] = field(default_factory=dict)
    """``described`` for each problem, with whether it lasts."""


def _never_starts(gang: Diagnosis) -> bool:
    return gang.outlook is Outlook.NEVER or (gang.outlook is Outlook.EXTERNAL and exceeds_limit(gang.reason))


def _not_starting(goal: Goal, after: Forecast, name: str) -> Iterator[Obstacle]:
    if goal.prospect is Prospect.RUNS and (found := after.pending_now(name)):  # a later start would not count
        yield Obstacle(f"{goal.gang} stays pending: {found.reason}", Scope(after.source, None, {name: found.cause}))
    elif after.prospect(name) > goal.prospect and (found := after.diagnosis(name)):
        cause = Scope(after.source, None, {name: found.cause})
        if found.outlook is not Outlook.UNKNOWN:
            yield Obstacle(f"{goal.gang} stays pending: {found.reason}", cause)
        else:
            orders = after.likely_orders(name) if goal.prospect is Prospect.WAITS or after.starts_first(name) else 0
            text = f"{goal.gang} is not sure to start. Will waiting help? {found.advice}"
            yield Obstacle(text, cause, name in after.timed_out, orders)


def _policy_conditions(trial: Trial) -> tuple[Condition, ...]:
    """A policy that matches only evictions and replacements is harmless if no pod can be lost."""
    after = trial.after
    may_lose_pods = trial.policies and (after.may_evict or after.analysis.possible_victims)
    caveats = (caveat for caveat in trial.policies if may_lose_pods or Effect.BLOCKS in caveat.effects)
    return admission_conditions(caveats, "the gangs")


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
        self._tried: dict[tuple[str, ...], Trial | str] = {}
        self._stages: dict[object, Model] = {}
        """Adding 16 nodes passes through the same clusters as adding 8, and a model remembers its cycles."""

    def on(self, source: Source) -> Trials:
        """Return the trials on a part of the input, with the same limit for each."""
        source = replace(source, cluster=without_policies(source.cluster))
        return Trials(Forecast(source, self._seconds, is_trial=True), self._seconds, has_files=False)

    def run(self, changes: Sequence[Change]) -> Trial | str:
        """Return the cluster after the changes, or why they cannot be made. Raises OutOfTime."""
        key = tuple(sorted(each.text for each in changes))
        if (known := self._tried.get(key)) is not None:
            return known
        if clock() >= self.deadline:
            raise OutOfTime
        found = self._run(changes)
        if len(self._tried) * self.size < _MAX_CACHED:
            self._tried[key] = found
        return found

    def _run(self, changes: Sequence[Change]) -> Trial | str:
        before = self.before
        if not self._autoscaler_sees_pods(changes):
            return "the node autoscaler sees no pods that need nodes"
        plan = Plan(before.source, changes, self.remedies)
        try:
            _ = plan.patches
            source = before.source.changed(plan.edits, plan.additions)
        except (InputError, Refused):
            return "the cluster would refuse it"
        except NotEditable:
            return "the input cannot be changed in this way"
        policies = policy_doubts(source.cluster)
        source = replace(source, cluster=self._as_changed(without_policies(source.cluster), plan))
        after = Forecast(before.with_doubts(source), self._seconds, rollout=partial(self._rollout, plan), is_trial=True)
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
        return Trial(changes, plan, after, names, policies=policies)

    def _autoscaler_sees_pods(self, changes: Sequence[Change]) -> bool:
        """Return False if the changes count on a launch, but no pod asks for one as long as the nodes are missing."""
        if not (gangs := [name for each in changes if each.launch for name in each.launch.gangs]):
            return True
        forecast = self.before
        if others := [each for each in changes if not each.launch]:
            if isinstance(trial := self.run(others), str):
                return False
            forecast, gangs = trial.after, [trial.names.get(name, name) for name in gangs]
        present = forecast.present
        lacking = (name for name in gangs if name in present.gangs and present.gangs[name].lacks_pods)
        return any(is_visible_to_autoscaler(forecast.cluster, name, cause_of(present, name)) for name in lacking)

    def _as_changed(self, cluster: Cluster, plan: Plan) -> Cluster:
        restarted = {work.gang for each in plan.changes for work in each.resubmits}
        return self.remedies.remembering(self.before.source, as_changed(cluster), restarted)

    def _rollout(self, plan: Plan, last: Model) -> Rollout:
        paused = {work.gang for each in plan.changes for work in (*each.resubmits, *each.requeues)}

        between = [
            Version(partial(self._model_at, stage, paused - stage.to_stop), stage.to_stop, stage.waits, stage.is_looser)
            for stage in plan.stages()
        ]
        versions = [Version(lambda: self.before.analysis.model, paused), *between, Version(lambda: last)]
        restarts = any("restart" in step.words for step in plan.steps())
        return Rollout(versions, self.before.backing_off - paused, restarts=restarts)

    def _model_at(self, stage: Stage, restarted: set[str]) -> Model:
        """Return the model of the cluster after some of a fix's steps."""
        edits = [(address(edit), edit.path, edit.value) for edit in stage.edits]
        key = (repr((edits, stage.additions)), frozenset(restarted))
        if key not in self._stages:
            if len(self._stages) * self.size >= _MAX_CACHED:
                self._stages.clear()
            source = self.before.source
            cluster = source.changed(stage.edits, stage.additions).cluster
            cluster = self.remedies.remembering(source, cluster, restarted)
            self._stages[key] = Model(cluster, scheduler_of(default_policy(cluster), None))
        return self._stages[key]

    def resume_checks(self, trial: Trial) -> None:
        """Give half of the remaining time to each check that held before the trial, and has run out of time after it.

        Such a check counts against the fix, so the limit of one trial would otherwise decide the ranking.
        """
        for question in Question:
            has_held = self.before.result(question).verdict is Verdict.HOLDS and not trial.fixes
            if (
                has_held
                and trial.after.result(question).verdict is Verdict.UNKNOWN
                and question in trial.after.timed_out
            ):
                trial.after.search(question, max(self.deadline - clock(), 0) / 2)

    def obstacle(self, goal: Goal, trial: Trial | None = None) -> Obstacle | None:
        """Return why the cluster after ``trial``, or the unchanged one, is not proved to meet the goal."""
        unproved: list[Obstacle] = []
        for each in self._obstacles(goal, trial):
            if not each.orders:
                return each
            unproved.append(each)
        return min(unproved, key=lambda each: each.orders, default=None)

    def pods_left(self, goal: Goal, trial: Trial) -> tuple[int, Obstacle | None]:
        """Return how many waiting pods of the goal's gangs do not start with the others, and what stops them."""
        names = (trial.names[name] for name in (*goal.to_start, *goal.deadlocked) if name in trial.names)
        if not (left := list(filter(None, map(trial.after.pods_left, names)))):
            return 0, None
        scope = Scope(trial.after.source, None, {pods.gang: cause for pods, cause in left})
        return sum(pods.pending for pods, _ in left), Obstacle("some pods stay pending", scope)

    def _obstacles(self, goal: Goal, trial: Trial | None) -> Iterator[Obstacle]:
        after = trial.after if trial else self.before
        if goal.gang:
            if (name := trial.names.get(goal.gang) if trial else goal.gang) is None:
                if goal.gang not in self.before.leaks:
                    yield Obstacle(f"{goal.gang} would be deleted")
                return
            yield from _not_starting(goal, after, name)
        if trial and goal.to_start and not self.is_small:  # this is much cheaper than a search for starving gangs
            if not set(map(trial.names.get, goal.to_start)).isdisjoint(after.result(Question.DEADLOCK).gangs):
                yield _violation(after, after.result(Question.DEADLOCK))
        for question in goal.questions:
            if (result := after.result(question)).verdict is Verdict.VIOLATED:
                yield _violation(after, result)
            elif result.verdict is not Verdict.HOLDS:
                # Such as a Workload that Kueue does not retry. A further remedy may remove the doubt.
                doubted = after.doubted() if question is Question.NEVER_STARTS else {}
                if trial and after.cluster.node_pools:  # it may only lack the nodes of a pool
                    found = (after.diagnosis(trial.names[name]) for name in goal.to_start if name in trial.names)
                    doubted |= {each.gang: each.cause for each in found if each and each.outlook is Outlook.UNKNOWN}
                scope = Scope(after.source, None, doubted) if doubted else None
                text = f"'{question.title}' is then unknown: {result.summary}"
                orders = result.orders_tried if result.likely is Verdict.HOLDS else 0
                yield Obstacle(text, scope, question in after.timed_out, orders)
        if trial:
            yield from self._still_blocked(goal, trial)
            yield from self._between_steps(goal, trial)

    def _still_blocked(self, goal: Goal, trial: Trial) -> Iterator[Obstacle]:
        after = trial.after
        if (not_retried := self._not_retried(trial)) and (
            goal.gang in not_retried or Question.NEVER_STARTS in goal.questions
        ):
            scope = Scope(after.source, None, {trial.names[name]: why for name, why in not_retried.items()})
            yield Obstacle(f"{sample(sorted(not_retried))} may not be tried again", scope)
        own = [trial.names[name] for name in goal.deadlocked if name in trial.names]
        if own and all(after.prospect(name) is Prospect.BLOCKED for name in own):
            causes = {name: after.diagnoses[name].cause for name in own}
            yield Obstacle(f"{sample(own)} would still not start", Scope(after.source, None, causes))
        if names := {trial.names[name] for name in goal.to_start if name in trial.names}:
            yield from self._in_some_order(after, names)

    def _in_some_order(self, after: Forecast, names: set[str]) -> Iterator[Obstacle]:
        """Yield the deadlock or starvation that another order of events can bring to these gangs."""
        if not names.isdisjoint((result := after.result(Question.DEADLOCK)).gangs):
            yield _violation(after, result)
        if self.is_small and after.may_starve(names):  # it starts only if it is ahead of another gang
            yield _violation(after, after.result(Question.NEVER_STARTS))
        holding = {each.status.name for each in partly_placed(after.cluster)}
        if result.verdict is Verdict.NOT_CHECKED and len(holding) > 1 and not names.isdisjoint(holding):
            yield Obstacle("several gangs stay partly placed, and whether they deadlock is not checked")

    def _not_retried(self, trial: Trial) -> dict[str, Reason]:
        """Return the gangs that the scheduler may not try again after the steps, with their causes."""
        before, after = self.before, trial.after
        again = {work.gang for each in trial.plan.changes for work in each.resubmits}
        # YuniKorn does not look at a rejected application again, and a Job that replaces its pods may fail first.
        live = (name for name in before.rejected if name in trial.names and name not in again)
        apart = self.remedies.set_aside(after.cluster) if trial.plan.stages() else ()
        names = (*live, *(old for old, new in trial.names.items() if new in apart))
        return {name: found.cause for name in names if (found := before.diagnosis(name))}

    def _between_steps(self, goal: Goal, trial: Trial) -> Iterator[Obstacle]:
        """The forecast begins after the last step, so it leaves out the evictions before that."""
        before, after = self.before, trial.after
        if (before.may_evict or after.may_evict) and trial.plan.stages():
            states, is_complete = after.landings
            victims = after.victims_in(states) - after.victims - before.victims
            if victims and Question.BELOW_MINIMUM in goal.questions:  # these can be evicted without the fix too
                victims -= set(before.result(Question.BELOW_MINIMUM).gangs)
            if victims:
                yield Obstacle(f"{sample(sorted(victims))} would be evicted between its steps")
            if not is_complete:
                yield Obstacle("pods may be evicted between its steps", orders=len(states) + 1)
        if goal.gang and goal.prospect is Prospect.RUNS:
            if (rivals := self._rivals(trial, trial.names[goal.gang])) is None:
                yield Obstacle("another gang may take the room first", orders=after.orders_before_any_end)
            elif rivals:
                yield Obstacle(f"{sample(sorted(rivals))} could take the room between its steps")

    def _rivals(self, trial: Trial, gang: str) -> set[str] | None:
        """Work can end while a Job backs off for minutes, so then any gang may come first."""
        return {gang} if gang in trial.after.backing_off else trial.after.rivals(gang)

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
        if found is None or found.verdict is not Verdict.HOLDS:
            return replace(fix, lasting=found)
        if question is Question.NEVER_STARTS and trial.policies and not fix.provided:  # they may refuse new gangs
            return replace(fix, lasting=Result(question, Verdict.UNKNOWN, trial.policies[0].text))
        if deleted := sorted({name for each in trial.plan.changes for name in each.deletes}):
            text = f"the fix deletes {sample(deleted)}, and another such gang may bring the problem back"
            return replace(fix, lasting=Result(question, Verdict.UNKNOWN, text))
        if fix.edits_workloads:
            found = replace(found, summary=f"if new gangs get the same change: {found.summary}")
        if not trial.part:
            return replace(fix, lasting=found)
        gangs = tuple(after.cluster.gangs())
        text = f"it holds for gangs like {sample(list(gangs), 3)} ({found.summary}), but other gangs were not examined"
        return replace(fix, lasting=Result(question, Verdict.UNKNOWN, text), lasts_for=gangs)

    def _described(self, trial: Trial) -> Fix | None:
        before, after, plan = self.before, trial.after, trial.plan
        texts = patched_texts(before.source.collection.documents, plan.edits, plan.additions) if self._has_files else {}
        if texts and self.is_small and not self._agrees_with_files(texts, trial):
            return None
        verdicts = self._changed_verdicts(trial)
        if not_retried := self._not_retried(trial):
            verdicts = [each for each in verdicts if (each[0], each[2]) != (Question.NEVER_STARTS, Verdict.HOLDS)]
        if names := self._made_hopeless(trial):
            trial.harm = f"{sample(names)} could never start"
            return None
        # A start in the scheduler's own order is no promise if a counterexample has the gang wait forever.
        doubtful = {name for q in (Question.DEADLOCK, Question.NEVER_STARTS) for name in after.result(q).gangs}
        gains, unblocks, likely = self._better_off(trial, doubtful | {trial.names[name] for name in not_retried})
        loses, at_risk, undecided = self._worse_off(trial, [q for q, _, now in verdicts if now is Verdict.VIOLATED])
        violated = (q for q in Question if before.result(q).verdict is Verdict.VIOLATED)
        helped = sorted(gains | unblocks | likely | self._in_resolved_checks(trial))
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
            undecided=tuple(sorted(undecided)),
            likely_holds=tuple(q for q in violated if after.result(q).likely is Verdict.HOLDS),
            likely_starts=tuple(sorted(likely)),
            cautions=tuple(dict.fromkeys(each.caution for each in plan.changes if each.caution)),
            still_pending=tuple(self._still_pending(trial, helped)),
            may_time_out=tuple(n for n in helped if (own := after.diagnosis(trial.names.get(n, n))) and own.risk),
            deleted_pods=len(self._deleted_pods(trial)),
            prices=tuple(dict.fromkeys(each.price for each in plan.changes if each.price)),
            assumptions=tuple(c.launch.assumption for c in plan.changes if c.launch and c.launch.assumption),
            edits_workloads=any(each.edits_workloads for each in plan.changes),
            provided=_policy_conditions(trial),
        )

    def _in_resolved_checks(self, trial: Trial) -> set[str]:
        """Return the gangs that could deadlock or starve, in the checks that hold after the trial."""
        questions = (Question.DEADLOCK, Question.NEVER_STARTS)
        resolved = (each for each in questions if trial.after.result(each).verdict is Verdict.HOLDS)
        return {name for each in resolved for name in self.before.result(each).gangs}

    def _still_pending(self, trial: Trial, gangs: Sequence[str]) -> Iterator[PendingPods]:
        for name in gangs:
            if found := trial.after.pods_left(trial.names.get(name, name)):
                yield replace(found[0], gang=name)

    def _deleted_pods(self, trial: Trial) -> list[RunningPod]:
        """Return the running pods that the steps end, whichever remedy they come from."""
        before, after = self.before.cluster, trial.after.cluster
        kept = {pod.name for pod in (*after.running, *after.foreign)}
        evicted = {name for each in trial.plan.changes for name in each.evicts}
        leftovers = (pod for leftover in self.before.source.collection.leftovers.found for pod in leftover.pods)
        kept.update(pod.full_name for pod in leftovers if is_placeholder(pod))  # they run no work
        real = (pod for pod in (*before.running, *before.foreign) if not (pod.is_placeholder or pod.is_terminating))
        return [pod for pod in real if pod.name not in kept or pod.application in evicted]

    def _agrees_with_files(self, texts: Mapping[Path, str], trial: Trial) -> bool:
        """Return False if the patched files can be read again, and do not give the cluster that was verified."""
        try:
            reloaded = self.before.source.reloaded(texts)
        except InputError:
            return False
        if reloaded is None:
            return True
        return replace(self._as_changed(reloaded, trial.plan), caveats=()) == replace(trial.after.cluster, caveats=())

    def _changed_verdicts(self, trial: Trial) -> list[tuple[Question, Verdict, Verdict]]:
        """Return each verdict before and after. From VIOLATED to UNKNOWN is no change worth reporting."""
        pairs = ((q, self.before.result(q).verdict, trial.after.result(q).verdict) for q in Question)
        return [
            (q, old, new)
            for q, old, new in pairs
            if old is not new and (old, new) != (Verdict.VIOLATED, Verdict.UNKNOWN)
        ]

    def _made_hopeless(self, trial: Trial) -> list[str]:
        """Return the gangs that can never start after the trial, and could before."""
        never = {name for name, each in trial.after.diagnoses.items() if _never_starts(each)}
        outlooks = ((name, self.before.diagnosis(name)) for name, now in trial.names.items() if now in never)
        return [name for name, was in outlooks if was is None or not _never_starts(was)]

    def _better_off(self, trial: Trial, doubtful: set[str]) -> tuple[set[str], set[str], set[str]]:
        """Return the gangs that now start at once, those that start later, and those that are only likely to."""
        before, after = self.before, trial.after
        names = {name: name for name in after.starting - set(trial.names.values())}  # single pods that became a gang
        gains, unblocks, likely = set[str](), set[str](), set[str]()
        for name, now in (pair for pair in (names | dict(trial.names)).items() if pair[1] not in doubtful):
            old = before.prospect(name) if name in trial.names else Prospect.BLOCKED
            was_blocked = old > Prospect.WAITS and not (name in trial.names and before.likely_orders(name))
            if old > Prospect.RUNS and now in after.starting:
                rivals = self._rivals(trial, now)
                if rivals == set():
                    gains.add(name)
                elif old > Prospect.WAITS:  # a gang that can be overtaken is starting only if it is proved to start
                    unblocks.add(name)
                elif rivals is None:
                    likely.add(name)
            elif was_blocked and after.prospect(now) is Prospect.RUNS and name not in before.leaks:
                gains.add(name)  # the pods that it has are enough now
            elif was_blocked and after.prospect(now) is Prospect.WAITS:
                unblocks.add(name)
            elif old > Prospect.RUNS and after.likely_orders(now) and (was_blocked or after.starts_first(now)):
                likely.add(name)
        return gains, unblocks, likely

    def _worse_off(self, trial: Trial, broken: Sequence[Question]) -> tuple[set[str], set[str], set[str]]:
        """Return the gangs that lose, those that can be left behind endless work, and those without an answer."""
        before, after = self.before, trial.after
        old = {name: before.prospect(name) for name in trial.names}
        new = {name: after.prospect(now) for name, now in trial.names.items()}
        old_names = {now: name for name, now in trial.names.items()}

        def renamed(names: Iterable[str]) -> set[str]:
            return {old_names.get(name, name) for name in names}

        victims, possible = after.victims_in_any_order()
        unsure = {name for name in old if new[name] is old[name] is Prospect.UNSURE}
        loses = {name for name in old if new[name] > old[name] and not self._keeps_risk(trial, name)}
        loses |= renamed(victims) - (before.victims_in_any_order()[0] if victims else set())
        loses |= self._stopped(trial)
        for name, is_sure in self._overtaken(trial):
            (loses if is_sure else unsure).add(name)
        blocked = {name for name, was in old.items() if was is Prospect.BLOCKED}
        loses |= renamed(name for question in broken for name in after.result(question).gangs) - blocked
        at_risk = renamed(after.result(Question.NEVER_STARTS).doubtful) - loses
        at_risk.difference_update(before.result(Question.NEVER_STARTS).doubtful)
        return loses, at_risk, (unsure | renamed(possible)) - loses - at_risk

    def _keeps_risk(self, trial: Trial, name: str) -> bool:
        """A gang that may time out both before and after is no worse off, whichever of the two has a proof."""
        found = (self.before.diagnosis(name), trial.after.diagnosis(trial.names[name]))
        return all(each and each.risk for each in found)

    def _stopped(self, trial: Trial) -> set[str]:
        """Return the gangs and the single pods whose work the steps themselves end."""
        deleted = {name for each in trial.plan.changes for name in each.deletes if name in self._with_pods}
        return deleted | {pod.application or pod.name for pod in self._deleted_pods(trial)}

    def _overtaken(self, trial: Trial) -> Iterator[tuple[str, bool]]:
        """Yield the gangs that were sure to start at once and no longer are, each with whether a rival is known."""
        before = self.before
        for name in (app.name for app in before.cluster.applications if app.name in trial.names):
            if before.prospect(name) is Prospect.RUNS:
                if (rivals := trial.after.rivals(trial.names[name])) != set() and before.rivals(name) == set():
                    yield name, bool(rivals)

    @cached_property
    def _with_pods(self) -> set[str]:
        gangs = self.before.cluster.gangs().values()
        holds = self.before.cluster.on_hold().items()
        is_idle = {name for name, hold in holds if hold.code is ReasonCode.SUSPENDED}
        return {each.name for each in gangs if each.definition.task_groups} - is_idle - self.before.leaks
