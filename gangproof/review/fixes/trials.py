"""Tries changes on a copy of the input. One such attempt is a *trial*.

A trial edits the manifests as the fix would, reads them again, and analyses the result like any other cluster. So a
fix cannot rely on anything that the user's files would not say. To try "raise the quota from 4 to 5", for example:

1. A `Plan` turns that `SettingChange` into edits: the 5 is written into a copy of queues.yaml.
2. The copy is read again, which gives a `Source`: the manifests, and the cluster that they describe.
3. That cluster gets a `Forecast`. This is its analysis, which searches only when it is asked for a verdict.
4. The change is refused if it would do harm, such as losing a *gang*, a group of pods that must start together.

The result is a `Trial`, with the forecast as its ``after``. The search for fixes then asks for its ``obstacle``, which
is why it misses a goal such as "no deadlock". If there is none, ``describer`` makes the fix that the user sees.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.text import NotEditable
from gangproof.analysis.policies import policy_doubts, without_policies
from gangproof.analysis.verification import Question, Verdict
from gangproof.analysis.verification.budget import clock, task_out_of_time
from gangproof.analysis.verification.runs import cause_of
from gangproof.review.fixes.describer import Describer
from gangproof.review.fixes.forecast import Forecast, after_changes, remedies_of
from gangproof.review.fixes.goals import Goal
from gangproof.review.fixes.obstacles import Obstacle, Obstacles
from gangproof.review.fixes.plan import Plan, Refused
from gangproof.review.fixes.stage_models import StageModels
from gangproof.review.fixes.trial import Trial
from gangproof.systems.remedies.node_pools import is_visible_to_autoscaler
from gangproof.systems.remedies.scope import is_small, size_of
from gangproof.systems.remedies.setting import SettingChange
from reference.cluster import Cluster
from reference.errors import InputError, series

type Refusal = str
"""Why some changes are no fix, whatever the goal. The user sees this text."""

_MAX_KEPT: Final = 50_000
"""The most nodes and pods in the clusters of the trials that are kept, which bounds their memory."""


class Trials:
    """The trials on the input that ``before`` has analysed. They are kept, as problems try the same changes."""

    def __init__(self, before: Forecast, seconds: float, *, has_files: bool = True) -> None:
        """``seconds`` limits each search of a trial. Without ``has_files``, the fixes get no diff."""
        self.before = before
        self.deadline = 0.0
        """No trial begins after this time of ``clock``. The search for fixes sets it for each problem."""
        self.remedies = remedies_of(before.cluster)
        """What is specific to this cluster's scheduler, such as the harm of restarting it."""
        self.size = size_of(before.cluster)
        """The number of nodes, bound pods and waiting gangs, which the cost of a trial follows."""
        self.is_small = is_small(before.cluster)
        """Whether trials are cheap enough to look for alternatives and for the smallest amounts."""
        self.describer = Describer(before, seconds, has_files=has_files)
        self._seconds = seconds
        self._obstacles = Obstacles(before)
        self._stage_models = StageModels(before)
        self._tried: dict[tuple[str, ...], Trial | Refusal] = {}
        """By the texts of the changes. Each text names the objects that it changes."""

    def on(self, part: Source) -> Trials:
        """Return the trials on a part of the input, such as one pool of nodes. No files have only that part."""
        part = replace(part, cluster=without_policies(part.cluster))
        return Trials(Forecast(part, self._seconds, is_trial=True), self._seconds, has_files=False)

    # --- making a trial ---

    def run(self, changes: Sequence[SettingChange]) -> Trial | Refusal:
        """Return the trial of these changes, or the first reason to refuse them. Raises OutOfTime."""
        key = tuple(sorted(change.text for change in changes))
        if key in self._tried:
            return self._tried[key]
        if clock() >= self.deadline:
            raise task_out_of_time()
        outcome = self._run(changes)
        if len(self._tried) * self.size < _MAX_KEPT:
            self._tried[key] = outcome
        return outcome

    def _run(self, changes: Sequence[SettingChange]) -> Trial | Refusal:
        before = self.before
        if not self._autoscaler_sees_pods(changes):
            return "the node autoscaler sees no pods that need nodes"
        plan = Plan(before.source, changes, self.remedies)
        try:
            _ = plan.patches  # making them raises Refused if a webhook of the cluster would reject one
            changed = before.source.changed(plan.edits, plan.additions)
        except InputError, Refused:
            return "the cluster would refuse it"
        except NotEditable:
            return "the input cannot be changed in this way"
        after = self._forecast(changed, plan)

        # A gang that is deleted and submitted again may get a new name. One without any name is gone.
        staying = before.cluster.gangs().keys() - {name for change in changes for name in change.deletes}
        new_names = before.names_in(after, staying)
        refusal = (
            self.remedies.side_effect(before.cluster, after.cluster, plan.changes)
            or _lost_gangs(staying - new_names.keys(), changes)
            or _gang_turned_away(before.cluster, after.cluster, new_names)
        )
        if refusal:
            return refusal
        return Trial(changes=changes, plan=plan, after=after, names=new_names, policies=policy_doubts(changed.cluster))

    def _forecast(self, changed: Source, plan: Plan) -> Forecast:
        """Return the analysis of the input after the plan's edits."""
        # We cannot tell which requests Kubernetes' admission policies reject. The analysis assumes that they admit
        # all, and the trial keeps the doubts about that in its ``policies``, so that the fix can state them.
        cluster = after_changes(self.before.source, without_policies(changed.cluster), plan.changes)
        # Where the snapshot contradicts our model of the scheduler, no change is known to remove that doubt.
        changed = self.before.with_doubts(replace(changed, cluster=cluster))
        # The scheduler also runs between the operator's steps. The rollout has the cluster after each of them.
        rollout = partial(self._stage_models.rollout, plan)
        return Forecast(changed, self._seconds, rollout=rollout, is_trial=True)

    def _autoscaler_sees_pods(self, changes: Sequence[SettingChange]) -> bool:
        """Return False if the changes count on an autoscaler to launch nodes, but it would see no pod that needs them.

        For example, a job that Kueue has not admitted has no pods yet. The other changes may get it admitted, so they
        are tried first, without the new nodes.
        """
        gangs = [name for change in changes if change.launch for name in change.launch.gangs]  # the nodes are for them
        if not gangs:
            return True
        forecast = self.before
        other_changes = [change for change in changes if not change.launch]
        if other_changes:
            trial = self.run(other_changes)
            if not isinstance(trial, Trial):
                return False
            forecast = trial.after
            gangs = [trial.names.get(name, name) for name in gangs]
        now = forecast.present  # the state after all that the scheduler does before any work ends
        waiting = [name for name in gangs if name in now.gangs and now.gangs[name].lacks_pods]
        return any(is_visible_to_autoscaler(forecast.cluster, name, cause_of(now, name)) for name in waiting)

    # --- judging a trial ---

    def obstacle(self, goal: Goal, trial: Trial | None = None) -> Obstacle | None:
        """Return why the cluster after ``trial``, or else the unchanged one, is not proved to meet the goal."""
        return self._obstacles.first(goal, trial)

    def resume_checks(self, trial: Trial) -> None:
        """Search further for each check that held before the change, and is UNKNOWN after it only for lack of time.

        Such a check counts against the fix, so the limit of one trial would otherwise decide which fix ranks first.
        Each gets half of the time that is left.
        """
        if trial.fixes:  # the describer has already written its verdicts down
            return
        for question in Question:  # the checks, such as whether gangs can deadlock
            if self.before.result(question).verdict is not Verdict.HOLDS:
                continue
            if trial.after.result(question).verdict is Verdict.UNKNOWN and question in trial.after.timed_out:
                trial.after.search(question, max(self.deadline - clock(), 0) / 2)


# A gang that is lost or turned away cannot violate any check, but that is no fix. Both functions return "" if none is.


def _lost_gangs(missing: set[str], changes: Sequence[SettingChange]) -> Refusal:
    """Name the gangs that are ``missing`` afterwards, although no change deletes them."""
    may_be_merged = any(change.resubmits for change in changes)  # single pods may have come back as one gang
    return f"{series(sorted(missing))} would be lost" if missing and not may_be_merged else ""


def _gang_turned_away(before: Cluster, after: Cluster, new_names: Mapping[str, str]) -> Refusal:
    """Say if the scheduler would no longer consider some gang, because it is put *on hold* or its queue is gone."""
    held_before, held_after = before.on_hold(), after.on_hold()
    for name, new_name in new_names.items():
        if new_name in held_after and name not in held_before:
            return f"{name} would be refused: {held_after[new_name]}"
    queued_before, queued_after = _gangs_with_a_queue(before), _gangs_with_a_queue(after)
    if any(name in queued_before and new_name not in queued_after for name, new_name in new_names.items()):
        return "a queue would be lost"
    return ""


def _gangs_with_a_queue(cluster: Cluster) -> set[str]:
    queues = {queue.name for queue in cluster.queues}
    return {name for name, gang in cluster.gangs().items() if gang.definition.queue in queues}
