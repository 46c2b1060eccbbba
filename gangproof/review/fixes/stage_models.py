"""Builds the clusters that exist between the steps of a fix.

An operator applies a fix one step after another, and the scheduler does not wait for the last one. If the steps are
"add node 1" and "add node 2", a small gang may take node 1 before the large gang, for which both were meant, can start.
To find such runs, a `Rollout` plays the scheduler on each *version* of the cluster in turn:

    the snapshot  ->  the cluster with node 1  ->  the cluster with both nodes

The first and the last version exist already. `StageModels` builds those in between, one for each `Stage` of the plan,
which has the edits of the steps so far. A `Model` plays what the scheduler and the controllers do in one version.
"""

from functools import partial
from typing import Final, NamedTuple

from gangproof.analysis.editing.edits import address
from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.review.fixes.forecast import Forecast, remedies_of
from gangproof.review.fixes.plan import Plan, Stage
from gangproof.review.fixes.rollout import Rollout, Version
from gangproof.systems.remedies.scope import size_of
from reference.dynamics import Model

_MAX_KEPT: Final = 50_000
"""The most nodes and pods in the models that are kept, which bounds their memory."""


class _StageKey(NamedTuple):
    """All that the model of a stage depends on, beside the snapshot."""

    changes: str
    """The edits and the new objects, as text, since they contain dictionaries."""
    restarted: frozenset[str]


class StageModels:
    """The rollouts of all fixes for the snapshot that ``before`` has analysed.

    They share their models: adding 16 nodes passes through the same clusters as adding 8, and a model remembers the
    scheduler's results.
    """

    def __init__(self, before: Forecast) -> None:
        self._before = before
        self._models: dict[_StageKey, Model] = {}

    def rollout(self, plan: Plan, last: Model) -> Rollout:
        """Return the versions of the cluster from the snapshot to the ``last`` model, which is after all steps."""
        # The steps stop these gangs, and later start them again.
        paused = {work.gang for change in plan.changes for work in (*change.resubmits, *change.requeues)}
        versions = [Version(build=lambda: self._before.analysis.model, to_stop=paused)]
        for stage in plan.stages():
            restarted = frozenset(paused - stage.to_stop)
            build = partial(self._model_at, stage, restarted)
            versions.append(Version(build=build, to_stop=stage.to_stop, waits=stage.waits, is_looser=stage.is_looser))
        versions.append(Version(build=lambda: last))
        restarts = any("restart" in step.words for step in plan.steps())
        return Rollout(versions, self._before.backing_off - paused, restarts=restarts)

    def _model_at(self, stage: Stage, restarted: frozenset[str]) -> Model:
        """Return the model of a stage. Its scheduler remembers nothing about the ``restarted`` gangs."""
        edits = [(address(edit), edit.path, edit.value) for edit in stage.edits]
        key = _StageKey(changes=repr((edits, stage.additions)), restarted=restarted)
        if key not in self._models:
            source = self._before.source
            if len(self._models) * size_of(source.cluster) >= _MAX_KEPT:
                self._models.clear()
            cluster = source.changed(stage.edits, stage.additions).cluster
            cluster = remedies_of(source.cluster).remembering(source, cluster, restarted)
            self._models[key] = Model(cluster, scheduler_of(default_policy(cluster), None))
        return self._models[key]
