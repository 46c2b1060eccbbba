"""Tries changes on a copy of the input. One such attempt is a trial.

A trial edits the manifests as the fix would, reads them again, and analyses the result like any other cluster. So a
fix cannot rely on anything that the user's files would not say. For example, to try "raise the quota from 4 to 5", the
5 is written into a copy of queues.yaml.

A change is refused at once if the cluster would not accept it, or if a gang or a queue would be lost by it.
``obstacles.py`` decides whether any other trial meets its goal, and ``effects.py`` describes what else it does.

The second half of `Trials` turns a successful trial into the `Fix` that the user sees: its diff, its effects, and
whether it *lasts*, that is, still holds when more gangs of the same shapes arrive.

A *gang* is a group of pods that must start together. A `Forecast` is the analysis of one version of the cluster, and
gives a verdict for each `Question`, such as whether it can deadlock. A `Plan` turns changes into edits of the input and
into the steps that an operator runs. A `Model` plays what the scheduler and the controllers do next.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from gangproof.analysis.editing.edits import address
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.text import NotEditable
from gangproof.analysis.policies import policy_doubts, without_policies
from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.analysis.verification import Question, Verdict
from gangproof.analysis.verification.budget import OutOfTime, clock
from gangproof.analysis.verification.runs import cause_of
from gangproof.review.fixes.effects import Effects, with_lasting
from gangproof.review.fixes.forecast import Forecast, as_changed, remedies_of
from gangproof.review.fixes.goals import Goal
from gangproof.review.fixes.obstacles import Obstacle, Obstacles
from gangproof.review.fixes.patches import base_directory, patched_texts, unified_diff
from gangproof.review.fixes.plan import Plan, Refused, Stage
from gangproof.review.fixes.results import Fix
from gangproof.review.fixes.rollout import Rollout, Version
from gangproof.review.fixes.trial import Trial
from gangproof.systems.remedies.node_pools import is_visible_to_autoscaler
from gangproof.systems.remedies.scope import is_small, size_of
from gangproof.systems.remedies.setting import Change
from reference.cluster import Cluster
from reference.dynamics import Model
from reference.errors import InputError, sample

_MAX_CACHED: Final = 50_000
"""The most nodes and pods to keep in the clusters of earlier trials."""


def _refusal_of_work(before: Cluster, after: Cluster, new_names: Mapping[str, str]) -> str:
    """Say which gang a change turns away. Such a gang cannot violate anything, but that is no fix."""
    held_before, held_after = before.on_hold(), after.on_hold()
    for name, new_name in new_names.items():
        if new_name in held_after and name not in held_before:
            return f"{name} would be refused: {held_after[new_name]}"
    queued_before, queued_after = _queued(before), _queued(after)
    if any(name in queued_before and new_name not in queued_after for name, new_name in new_names.items()):
        return "a queue would be lost"
    return ""


def _queued(cluster: Cluster) -> set[str]:
    """Return the gangs whose queue exists."""
    queues = {queue.name for queue in cluster.queues}
    return {name for name, gang in cluster.gangs().items() if gang.definition.queue in queues}


class Trials:
    """The trials on one cluster. Related problems try the same changes, so the answers are kept."""

    def __init__(self, before: Forecast, seconds: float, *, has_files: bool = True) -> None:
        """``seconds`` limits each search of a trial. Without ``has_files``, the fixes get no diff."""
        self.before = before
        self.deadline = 0.0
        """No trial begins after this time. The search sets it for each problem."""
        self.remedies = remedies_of(before.cluster)
        """What the search must know about this cluster's scheduling system, such as the harm of restarting it."""
        self.size = size_of(before.cluster)
        self.is_small = is_small(before.cluster)
        self._seconds = seconds
        self._has_files = has_files
        self._obstacles = Obstacles(before)
        self.base = base_directory([root.document.file for root in before.source.collection.documents])
        """The directory to which the paths in a diff are relative."""
        self._tried: dict[tuple[str, ...], Trial | str] = {}
        self._stages: dict[object, Model] = {}
        """The models of the clusters between the steps of a fix.

        Adding 16 nodes passes through the same clusters as adding 8, and a model remembers the scheduler's results.
        """

    def on(self, source: Source) -> Trials:
        """Return the trials on a part of the input, with the same limit for each."""
        source = replace(source, cluster=without_policies(source.cluster))
        return Trials(Forecast(source, self._seconds, is_trial=True), self._seconds, has_files=False)

    def run(self, changes: Sequence[Change]) -> Trial | str:
        """Return the cluster after the changes, or why they cannot be made. Raises OutOfTime."""
        key = tuple(sorted(change.text for change in changes))
        if key in self._tried:
            return self._tried[key]
        if clock() >= self.deadline:
            raise OutOfTime
        found = self._run(changes)
        if len(self._tried) * self.size < _MAX_CACHED:
            self._tried[key] = found
        return found

    def _run(self, changes: Sequence[Change]) -> Trial | str:
        """Apply the changes to a copy, and return the trial or the first reason to refuse it."""
        before = self.before
        if not self._autoscaler_sees_pods(changes):
            return "the node autoscaler sees no pods that need nodes"
        plan = Plan(before.source, changes, self.remedies)
        try:
            _ = plan.patches  # raises Refused if a webhook would
            source = before.source.changed(plan.edits, plan.additions)
        except (InputError, Refused):
            return "the cluster would refuse it"
        except NotEditable:
            return "the input cannot be changed in this way"
        # The copy is analysed as if its admission policies admitted every request. The trial keeps their caveats.
        policies = policy_doubts(source.cluster)
        source = replace(source, cluster=self._as_changed(without_policies(source.cluster), plan))
        after = Forecast(before.with_doubts(source), self._seconds, rollout=partial(self._rollout, plan), is_trial=True)
        harm = self.remedies.side_effect(before.cluster, after.cluster, plan.changes)
        if harm:
            return harm
        expected = before.cluster.gangs().keys() - {name for change in changes for name in change.deletes}
        # A gang that is submitted again may get a new name. This maps old names to new ones, and omits lost gangs.
        new_names = before.names_in(after, expected)
        is_regrouped = any(change.resubmits for change in changes)  # single pods may have become one gang
        if len(new_names) < len(expected) and not is_regrouped:
            return f"{sample(sorted(expected - new_names.keys()))} would be lost"
        refusal = _refusal_of_work(before.cluster, after.cluster, new_names)
        return refusal or Trial(changes=changes, plan=plan, after=after, names=new_names, policies=policies)

    def _autoscaler_sees_pods(self, changes: Sequence[Change]) -> bool:
        """Return False if the changes count on an autoscaler to launch nodes, but it would see no pod that needs them.

        For example, a job that Kueue has not admitted has no pods yet. The other changes may get it admitted, so they
        are tried first, without the new nodes.
        """
        gangs = [name for change in changes if change.launch for name in change.launch.gangs]
        if not gangs:
            return True
        forecast = self.before
        other_changes = [change for change in changes if not change.launch]
        if other_changes:
            trial = self.run(other_changes)
            if isinstance(trial, str):
                return False
            forecast = trial.after
            gangs = [trial.names.get(name, name) for name in gangs]
        present = forecast.present
        lacking = (name for name in gangs if name in present.gangs and present.gangs[name].lacks_pods)
        return any(is_visible_to_autoscaler(forecast.cluster, name, cause_of(present, name)) for name in lacking)

    def _as_changed(self, cluster: Cluster, plan: Plan) -> Cluster:
        """Forget how long the gangs have waited, but keep what the scheduler has decided about them for good."""
        restarted = {work.gang for change in plan.changes for work in change.resubmits}
        return self.remedies.remembering(self.before.source, as_changed(cluster), restarted)

    def _rollout(self, plan: Plan, last: Model) -> Rollout:
        """Return the versions of the cluster from the snapshot to the ``last`` model, one for each step of the plan.

        The scheduler does not wait for the last step, so what it does in one version carries over to the next.
        """
        # The steps stop these gangs, and later start them again.
        paused = {work.gang for change in plan.changes for work in (*change.resubmits, *change.requeues)}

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
        return self._obstacles.first(goal, trial)

    def fix(self, trial: Trial, question: Question | None) -> Fix | None:
        """Return the fix for a trial that resolves ``question``. A question of None means the problem of one gang.

        The result is None if the patched files do not give the cluster that was verified.
        """
        if question not in trial.fixes:
            # The description is made once for all questions. Only whether the fix lasts depends on the question.
            if not trial.fixes:
                trial.described = self._described(trial)
                trial.fixes[question] = None
            known = trial.described
            trial.fixes[question] = known and self._with_lasting(known, trial, question)
        return trial.fixes[question]

    def _with_lasting(self, fix: Fix, trial: Trial, question: Question | None) -> Fix:
        """Return ``fix`` with the verdict on whether it lasts.

        A fix for one gang lasts if all gangs of the same shapes start. If the cluster had a deadlock that can return
        after the fix, they do not, and that verdict is used.
        """
        question = question or Question.NEVER_STARTS
        if question is Question.NEVER_STARTS and self.before.result(Question.DEADLOCK).verdict is Verdict.VIOLATED:
            for_deadlock = self.fix(trial, Question.DEADLOCK)
            if for_deadlock and for_deadlock.lasting and for_deadlock.lasting.violations:
                return replace(fix, lasting=for_deadlock.lasting)
        return with_lasting(fix, trial, question, self._seconds)

    def _described(self, trial: Trial) -> Fix | None:
        """Return the fix with its effects and its diff, or None if the patched files give another cluster.

        Only for a small cluster are the patched files read again to check this.
        """
        plan = trial.plan
        documents = self.before.source.collection.documents
        texts = patched_texts(documents, plan.edits, plan.additions) if self._has_files else {}
        if texts and self.is_small and not self._agrees_with_files(texts, trial):
            return None
        return Effects(self.before, trial).as_fix(diff=unified_diff(texts, self.base))

    def _agrees_with_files(self, texts: Mapping[Path, str], trial: Trial) -> bool:
        """Return False if the patched files can be read again, and do not give the cluster that was verified."""
        try:
            reloaded = self.before.source.reloaded(texts)
        except InputError:
            return False
        if reloaded is None:  # some input is a pipe, which cannot be read twice
            return True
        return replace(self._as_changed(reloaded, trial.plan), caveats=()) == replace(trial.after.cluster, caveats=())
