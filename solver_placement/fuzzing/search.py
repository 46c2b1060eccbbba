"""Runs a policy on generated clusters and histories until one fails, and minimises that input."""

import random
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final

import hypothesis

from reference.cluster import Cluster
from reference.cluster.features import Feature
from reference.framework.findings import Check
from reference.simulation import Workload
from reference.strategies.boundaries import build_limits, shapes
from reference.strategies.boundaries.shape import Aspect, Shape
from reference.strategies.boundaries.victims import with_victims
from reference.strategies.histories import build_history
from reference.strategies.small import small_clusters
from solver_placement.fuzzing.gap import is_comparable
from solver_placement.fuzzing.minimise import minimise
from solver_placement.fuzzing.minimise_history import minimise_history
from solver_placement.fuzzing.trial import TIMEOUT, Subject, Trial

SAMPLE_SIZE: Final = 300
"""The number of clusters that are kept for the solver."""


class _Stop(BaseException):
    """Not an Exception, which Hypothesis would take for a failure and run again."""


@dataclass
class Search:
    """The progress of one run. ``sample`` is a uniform sample of the valid trials that the solver can measure."""

    subject: Subject
    seed: int
    should_stop: Callable[[], bool]
    progress: Callable[[int], None] | None = None
    tried: int = 0
    declared_partial: int = 0
    has_placed: bool = False
    failure: Trial | None = None
    is_cut_short: bool = False
    sample: list[Trial] = field(default_factory=list)
    histories: int = 0
    calls: int = 0
    evicting_calls: int = 0
    counted: Counter[Check] = field(default_factory=Counter)
    """The clusters and histories with each kind of finding that is no violation."""

    def __post_init__(self) -> None:
        self._comparable, self._random = 0, random.Random(self.seed)

    def random_clusters(
        self, count: int, features: frozenset[Feature], without: frozenset[Aspect] = frozenset()
    ) -> None:
        """Try ``count`` clusters from Hypothesis, some again with running victims, and a history after every few."""
        not_simulated = features - self.subject.simulated_features

        @hypothesis.seed(self.seed)
        @hypothesis.settings(
            max_examples=count,
            database=None,
            deadline=None,
            derandomize=False,
            phases=[hypothesis.Phase.generate],
            suppress_health_check=list(hypothesis.HealthCheck),
            verbosity=hypothesis.Verbosity.quiet,
        )
        @hypothesis.given(shapes(features, without))
        def policy_keeps_the_rules(shape: Shape) -> None:
            try:
                self._try_cluster(cluster := build_limits(shape))
                if (full := with_victims(shape, cluster)) is not cluster:
                    self._record(self.subject.run(full))
                if self.tried % self.subject.clusters_per_history == 0 or self.tried == count:
                    self._try_history(*build_history(shape, not_simulated | without))
            except Exception as error:  # noqa: BLE001 - raised below, so that Hypothesis does not run it again
                raise _Stop(error) from None

        try:
            policy_keeps_the_rules()
        except _Stop as stop:
            for error in stop.args:
                raise error from error.__cause__

    def all_small_clusters(self) -> None:
        """Try every cluster of ``small_clusters``."""
        with suppress(_Stop):
            for cluster in small_clusters():
                self._try_cluster(cluster)

    def _try_cluster(self, cluster: Cluster) -> None:
        if self.should_stop():
            self.is_cut_short = True
            raise _Stop
        self.tried += 1
        trial = self._record(self.subject.run(cluster))
        self.declared_partial += bool(trial.placement and trial.placement.partial)
        self.has_placed |= bool(trial.placement and trial.placement.assignments)
        if self.progress:
            self.progress(self.tried)
        if is_comparable(self.subject, trial.cluster):
            self._comparable += 1
            if len(self.sample) < SAMPLE_SIZE:
                self.sample.append(trial)
            elif (index := self._random.randrange(self._comparable)) < SAMPLE_SIZE:
                self.sample[index] = trial

    def _try_history(self, cluster: Cluster, trace: Workload) -> None:
        self.histories += 1
        session = self._record(self.subject.replay(cluster, trace)).session
        self.has_placed |= bool(session and session.timeline and session.timeline.start_ms)

    def _record(self, trial: Trial) -> Trial:
        """Count a trial, or stop the search if it has failed."""
        trial = self.subject.confirmed(trial)
        if trial.kind:
            self.failure = trial
            raise _Stop
        self.counted.update({each.rule for each in trial.findings})
        if trial.session:
            self.calls += trial.session.calls
            self.evicting_calls += trial.session.evicting_calls
        return trial


def smallest_failure(subject: Subject, failure: Trial, should_stop: Callable[[], bool]) -> tuple[Trial, bool]:
    """Return a failure of the same kind on a smaller input, and whether it is minimal.

    A history becomes a single cluster if one of its cycles fails alone.
    """
    if failure.kind == TIMEOUT:  # each step would take as long again
        return failure, False
    has_hung = False

    def is_over() -> bool:
        return has_hung or should_stop()

    def fails_alike(trial: Trial) -> bool:
        nonlocal failure, has_hung
        trial = subject.confirmed(trial)
        has_hung |= trial.kind == TIMEOUT
        if (trial.kind, trial.origin) != (failure.kind, failure.origin):
            return False
        failure = trial
        return True

    if failure.session:
        for cluster in reversed(failure.session.inputs or []):
            if is_over() or fails_alike(subject.run(cluster)):
                break
    if failure.trace:
        is_minimal = minimise_history(
            failure.cluster, failure.trace, lambda cluster, trace: fails_alike(subject.replay(cluster, trace)), is_over
        )
    else:
        _, is_minimal = minimise(failure.cluster, lambda cluster: fails_alike(subject.run(cluster)), is_over)
    return failure, is_minimal
