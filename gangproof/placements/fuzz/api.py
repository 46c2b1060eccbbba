"""Tests a policy on generated clusters and histories."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from pathlib import Path

from gangproof.inputs.loading import RAY
from gangproof.output.answer import Json
from gangproof.placements.compare.decision_order import decision_order
from gangproof.placements.fuzz.answer import fuzz_document
from gangproof.placements.fuzz.json import FUZZ
from gangproof.placements.fuzz.record import FuzzRecord
from gangproof.placements.policy_grid import one_setting
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_files
from gangproof.runtime.progress import counting, shows_progress
from gangproof.runtime.user_files import isolating
from model.explore.hypothesis_home import hypothesis_in_cache
from reference.cluster.features import RULES, Feature
from reference.external.properties import parse_properties
from reference.framework import PolicyLike, get_policy
from reference.framework.findings import Check
from reference.strategies.boundaries import GENERATED_FEATURES
from reference.strategies.boundaries.shape import BEYOND_RESOURCES
from solver_placement.fuzzing.gap import measure
from solver_placement.fuzzing.packing import PackingSearch
from solver_placement.fuzzing.search import Search, smallest_failure
from solver_placement.fuzzing.trial import Subject

DEFAULT_CLUSTERS = 3000


@dataclass(frozen=True, slots=True, repr=False)
class Fuzzed(FuzzRecord):
    """The ``failure`` of a policy, or else its ``gap`` to the optimum, after ``clusters`` clusters."""

    document = fuzz_document
    json_format = Json("fuzz", FUZZ)


@with_checked_limits
@shows_progress(counting("clusters"))
@hypothesis_in_cache()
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
    properties: Sequence[str | Callable[..., object]] = (),
    resources_only: bool = False,
) -> Fuzzed:
    """Test a policy on random clusters and sequences of events.

    gangproof runs your scheduling policy on many random clusters, and checks that each placement is valid, for example
    that no node is overfilled. If the policy fails, gangproof shrinks the cluster to a small example that still fails.
    If the policy always passes, gangproof reports how far some of its placements are from the best possible ones.

    Args:
        policy: A function, `"FILE.py:NAME"`, `"exec:COMMAND"`, or the name of a bundled policy.
        options: Options of the policy, such as `{"scoring_strategy": "MostAllocated"}`.
        clusters: The number of random clusters, by default 3,000. The number of sequences of events grows with it.
        seed: The seed of the clusters.
        exhaustive: Whether to run all small clusters instead of random ones.
        time_limit: The seconds after which the test ends as UNKNOWN.
        output: A file that gets the smallest failing cluster, or else the one on which the policy is furthest from the
            optimum. Failing events are saved beside it.
        progress: A function that is called with the number of clusters so far.
        properties: Your own rules, as functions or `"FILE.py:NAME"`. Each takes a cluster and a placement, or a
            `History`.
        resources_only: Whether the clusters have no quotas, selectors, taints or other rules besides the nodes'
            resources.

    Returns:
        A result that is true if the policy passed, so a test can assert it.

        - `outcome`: The verdict
        - `failure`: What went wrong, if anything, with the failing input as `failure.cluster`
        - `gap`: How far the policy falls short of the best placements

    Example:
        >>> def broken(cluster):
        ...     return {("no such gang", "workers", "node1"): 1}
        >>> gangproof.fuzz(broken, clusters=5).outcome.name
        'VIOLATED'
    """
    if exhaustive and resources_only:
        raise UsageError("`resources_only` cannot be combined with `exhaustive`")
    if exhaustive and clusters is not None:
        raise UsageError("`clusters` cannot be combined with `exhaustive`")
    policy, options = one_setting(policy, options)
    if policy == RAY:
        raise UsageError("`policy` ray launches nodes and places no pods, so it cannot be fuzzed")
    check_outputs((output, OutputKind.FOUND_INPUT))
    # A policy in another process would change only a copy of a caller's list or object.
    can_copy_options = all(isinstance(each, str | int | float | None) for each in (options or {}).values())
    with isolating() if can_copy_options else nullcontext():
        subject, started = Subject(get_policy(policy), options, parse_properties(properties)), time.monotonic()
    deadline = started + (math.inf if time_limit is None else time_limit)

    def is_late() -> bool:
        return time.monotonic() >= deadline

    search = Search(subject, seed, is_late, progress)
    features = frozenset() if exhaustive or resources_only else subject.features
    if exhaustive:
        search.all_small_clusters()
    else:
        search.random_clusters(
            clusters or DEFAULT_CLUSTERS, features, BEYOND_RESOURCES if resources_only else frozenset()
        )
    failure, is_minimal = smallest_failure(subject, search.failure, is_late) if search.failure else (None, False)
    gap = packing = None
    doubt = "" if failure else subject.hangs.doubt
    if not (failure or search.is_cut_short or doubt):
        gap = measure(subject, search.sample, is_late)
        packing = PackingSearch(subject, lambda run: decision_order(run, options), is_late).measure(search.sample, seed)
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
        gap,
        tuple(each for each in Feature if each in (RULES & GENERATED_FEATURES) - features),
        time.monotonic() - started,
        histories=search.histories,
        calls=search.calls,
        evicting_calls=search.evicting_calls,
        counted={each: search.counted[each] for each in Check if search.counted[each]},
        packing=packing,
        resources_only=resources_only,
        doubt=doubt,
    )
    return result if output is None or result.cluster is None else saved(result, Path(output))


def saved(result: Fuzzed, file: Path) -> Fuzzed:
    """Write the result's cluster and trace, and return the result with its ``file`` and ``trace_file``."""
    files = contents(result, file)
    write_files(files, OutputKind.FOUND_INPUT)
    return replace(result, file=str(file), trace_file=str(list(files)[-1]) if len(files) > 1 else "")


def contents(result: Fuzzed, file: Path) -> dict[Path, str]:
    """Return what ``saved`` writes."""
    has_trace = result.trace and (file.is_file() or not file.exists())  # nothing is saved beside a device or a pipe
    trace = {file.with_name(f"{file.stem}-trace.json"): result.trace_json()} if has_trace else {}
    return {file: result.cluster_json(), **trace}
