"""Tests a policy on generated clusters."""

from __future__ import annotations

import json
import math
import pkgutil
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from gangproof._notebook import Viewed
from gangproof.api.arguments import StrPath, with_checked_limits
from gangproof.api.inputs import RAY
from gangproof.errors import UsageError
from gangproof.files import check_file, write_text
from reference.cluster import Cluster
from reference.cluster.features import RULES, Feature
from reference.framework import PolicyLike, get_policy
from reference.manifests.native.write import to_native
from reference.strategies.boundaries import GENERATED_FEATURES
from solver_placement.fuzzing.gap import Gap, measure
from solver_placement.fuzzing.search import Search, smallest_failure
from solver_placement.fuzzing.trial import Subject, Trial

DEFAULT_CLUSTERS = 3000


@dataclass(frozen=True, slots=True, repr=False)
class Fuzzed(Viewed):
    """The ``failure`` of a policy, or else its ``gap`` to the optimum, after ``clusters`` clusters."""

    policy: str
    seed: int
    exhaustive: bool
    clusters: int
    failure: Trial | None
    is_minimal: bool
    """Whether no single step makes the failing cluster smaller."""
    is_cut_short: bool
    """Whether the time limit ended the search early."""
    declared_partial: int
    """The clusters in which the policy listed pods in ``Placement.partial``, as YuniKorn does after a Soft timeout."""
    has_placed: bool
    """Whether the policy placed any pod."""
    gap: Gap | None
    untested: tuple[Feature, ...]
    """The rules that no cluster had."""
    seconds: float
    file: str = ""
    """Where ``cluster`` is saved."""

    def __bool__(self) -> bool:
        """True only for a pass, so that ``assert fuzz(policy)`` is a test."""
        return self.outcome == "passed"

    def __repr__(self) -> str:
        text: str = pkgutil.resolve_name("gangproof.render.fuzz:fuzz_text")(self, {})
        return text

    @property
    def outcome(self) -> str:
        """``violated``, ``unknown`` if the time limit was reached, or ``passed``."""
        return "violated" if self.failure else "unknown" if self.is_cut_short else "passed"

    @property
    def cluster(self) -> Cluster | None:
        """The smallest failing cluster, or else the witness of the worst gap."""
        found = self.failure or (self.gap.witness if self.gap else None)
        return found.cluster if found else None

    def cluster_json(self) -> str:
        """Return ``cluster`` as cluster/v1, which every command accepts."""
        return json.dumps(self.cluster and to_native(self.cluster, omit_defaults=True), indent=1) + "\n"


@with_checked_limits
def fuzz(
    policy: PolicyLike,
    *,
    options: Mapping[str, object] | None = None,
    clusters: int | None = None,
    seed: int = 0,
    exhaustive: bool = False,
    time_limit: float | None = None,
    output: StrPath | None = None,
    progress: Callable[[int], None] | None = None,
) -> Fuzzed:
    """Run a policy on generated clusters, validate each placement, and compare a sample with the optimum.

    The default is 3,000 random ``clusters``; ``exhaustive`` runs all small ones. ``output`` receives the smallest
    failing cluster, or else the witness of the worst gap.
    """
    if exhaustive and clusters is not None:
        raise UsageError("`clusters` cannot be combined with `exhaustive`")
    if policy == RAY:
        raise UsageError("`policy` ray launches nodes and places no pods, so it cannot be fuzzed")
    if output is not None:
        check_file(Path(output), [Path(policy.rpartition(":")[0] or policy)] if isinstance(policy, str) else [])
    subject, started = Subject(get_policy(policy), options), time.monotonic()
    deadline = started + (math.inf if time_limit is None else time_limit)

    def is_late() -> bool:
        return time.monotonic() >= deadline

    search = Search(subject, seed, is_late, progress)
    features = frozenset() if exhaustive else subject.features
    if exhaustive:
        search.all_small_clusters()
    else:
        search.random_clusters(clusters or DEFAULT_CLUSTERS, features)
    failure, is_minimal = smallest_failure(subject, search.failure, is_late) if search.failure else (None, False)
    result = Fuzzed(
        subject.name,
        seed,
        exhaustive,
        search.tried,
        failure,
        is_minimal,
        search.is_cut_short,
        search.declared_partial,
        search.has_placed,
        None if failure or search.is_cut_short else measure(subject, search.sample, is_late),
        tuple(each for each in Feature if each in (RULES & GENERATED_FEATURES) - features),
        time.monotonic() - started,
    )
    return result if output is None or result.cluster is None else saved(result, Path(output))


def saved(result: Fuzzed, file: Path) -> Fuzzed:
    """Write the result's cluster, and return the result with its ``file``."""
    write_text(file, result.cluster_json())
    return replace(result, file=str(file))
