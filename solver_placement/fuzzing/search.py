"""Runs a policy on generated clusters until one fails, and minimises that cluster."""

from __future__ import annotations

import random
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final

import hypothesis

from reference.cluster import Cluster
from reference.cluster.features import Feature
from reference.strategies.boundaries import boundary_clusters
from reference.strategies.small import small_clusters
from solver_placement.fuzzing.gap import is_comparable
from solver_placement.fuzzing.minimise import minimise
from solver_placement.fuzzing.trial import CRASH, TIMEOUT, Subject, Trial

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

    def __post_init__(self) -> None:
        self._comparable, self._random = 0, random.Random(self.seed)

    def random_clusters(self, count: int, features: frozenset[Feature]) -> None:
        """Try ``count`` clusters from Hypothesis."""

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
        @hypothesis.given(boundary_clusters(features))
        def policy_keeps_the_rules(cluster: Cluster) -> None:
            self._try(cluster)

        with suppress(_Stop):
            policy_keeps_the_rules()

    def all_small_clusters(self) -> None:
        """Try every cluster of ``small_clusters``."""
        with suppress(_Stop):
            for cluster in small_clusters():
                self._try(cluster)

    def _try(self, cluster: Cluster) -> None:
        if self.should_stop():
            self.is_cut_short = True
            raise _Stop
        trial = self.subject.run(cluster)
        self.tried += 1
        if trial.kind:
            self.failure = trial
            raise _Stop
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


def smallest_failure(subject: Subject, failure: Trial, should_stop: Callable[[], bool]) -> tuple[Trial, bool]:
    """Return a failure of the same kind on a smaller cluster, and whether it is minimal."""
    if failure.kind == TIMEOUT:  # each step would take as long again
        return failure, False
    has_hung = False

    def fails_alike(cluster: Cluster) -> bool:
        nonlocal failure, has_hung
        trial = subject.run(cluster)
        has_hung |= trial.kind == TIMEOUT
        if trial.kind != failure.kind or (trial.kind == CRASH and _site(trial) != _site(failure)):
            return False
        failure = trial
        return True

    _, is_minimal = minimise(failure.cluster, fails_alike, lambda: has_hung or should_stop())
    return failure, is_minimal


def _site(crash: Trial) -> str:
    """Return the start of the message, which has the line or the exit status."""
    return crash.messages[0].partition("\n")[0].partition(": ")[0] if " crashed at " in crash.messages[0] else ""
