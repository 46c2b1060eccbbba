"""Simulates jobs that arrive, run and finish on a cluster."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from gangproof._notebook import Viewed
from gangproof.api.arguments import StrPath, with_checked_limits
from gangproof.api.inputs import Input, paths_of, policy_name, reading
from gangproof.files import check_file, write_text
from reference.cluster import PODS, Caveat, Cluster, Node
from reference.cluster.features import reduce_to
from reference.framework import PolicyLike, get_policy
from reference.manifests import LoadResult
from reference.parsing.files import find_files
from reference.simulation import Run, Settings, Workload, make, simulate
from reference.simulation.log import lines
from reference.simulation.ray_autoscaler import RayAutoscaler
from reference.simulation.schedulers import simulated_features
from reference.simulation.settings_file import read_settings
from reference.simulation.traces import generate, read_trace


@dataclass(frozen=True, slots=True)
class Simulated(Viewed):
    """``run`` has the metrics, the jobs and the event log."""

    run: Run = field(repr=False)
    cluster: Cluster = field(repr=False)
    policy: str
    order: str
    strict: bool
    seed: int
    seconds: float
    caveats: tuple[Caveat, ...]
    warnings: tuple[str, ...]


@with_checked_limits
def simulate_cluster(
    cluster: Input,
    policy: PolicyLike,
    *,
    options: Mapping[str, object] | None = None,
    trace: StrPath | None = None,
    order: str = "fifo",
    strict: bool = False,
    seed: int = 0,
    settings: StrPath | None = None,
    steps_per_second: int = 10,
    log: StrPath | None = None,
    system: str | None = None,
) -> Simulated:
    """Simulate the jobs of ``trace``, by default random ones, under a policy."""
    policy = policy_name(policy)
    if log is not None:
        inputs = [] if isinstance(cluster, Cluster | LoadResult) else [f for f, _ in find_files(paths_of(cluster))]
        check_file(Path(log), [*inputs, *(Path(each) for each in (trace, settings) if each)])
    given = read_settings(None if settings is None else os.fspath(settings), seed)
    with reading(cluster, system) as loaded:
        reduced, dropped = reduce_to(
            loaded.cluster, simulated_features(get_policy(policy), options), f"the simulation of {policy}"
        )
    warnings = [*loaded.warnings, *dropped]
    caveats = [*(each for each in reduced.caveats if not each.gang), *(Caveat("policy", text) for text in dropped)]
    if reduced.settings.kueue is not None:
        caveats.append(Caveat("kueue", "a simulation adds up the quotas of all flavors and uses no queue policies"))
    if trace is None:
        workload = generate(reduced, given.generator, seed)
    else:
        found = read_trace(os.fspath(trace), reduced, steps_per_second)
        workload = found.workload
        warnings += map(str, found.warnings)
    warnings += _missing_resources(reduced, workload, given.settings)
    warnings += _missing_labels(reduced, workload, given.settings)
    scaling = given.settings.autoscaler
    if scaling and any(near.required for job in workload.jobs for near in job.application.all_topology):
        warnings.append("the autoscaler ignores required topology: a gang may wait for nodes of one domain")
    scheduler = make(policy, reduced, order, strict=strict, release_ms=given.release_ms, options=options)
    started = time.monotonic()
    run = simulate(reduced, workload, scheduler, given.settings, RayAutoscaler(scaling) if scaling else None)
    seconds = time.monotonic() - started
    if log is not None:
        head = {"policy": policy, "order": order, "strict": strict, "seed": seed}
        write_text(Path(log), (line + "\n" for line in lines(head, run.log)))
    return Simulated(run, reduced, policy, order, strict, seed, seconds, tuple(caveats), tuple(warnings))


def _missing_resources(cluster: Cluster, workload: Workload, settings: Settings) -> list[str]:
    """Warn about resources that jobs need and no node has. The usual cause is a misspelt column."""
    kinds = settings.autoscaler.node_types if settings.autoscaler else ()
    offered = {name for node in _all_nodes(cluster, workload) for name in node.capacity}
    offered |= {name for kind in kinds for name in kind.resources}
    asked = {name for job in workload.jobs for name, amount in job.application.placeholder_ask.items() if amount}
    have = ", ".join(sorted(offered)) or "nothing"
    return [
        f"no node has {name!r}, so the jobs that ask for it never start; nodes have {have}"
        for name in sorted(asked - offered - {PODS})
    ]


def _missing_labels(cluster: Cluster, workload: Workload, settings: Settings) -> list[str]:
    """Warn about labels of a required topology that no node has."""
    kinds = settings.autoscaler.node_types if settings.autoscaler else ()
    offered = {key for node in _all_nodes(cluster, workload) for key in node.labels}
    offered |= {key for kind in kinds for key in kind.labels}
    asked = {
        key for job in workload.jobs for near in job.application.all_topology if near.required for key in near.keys
    }
    return [
        f"no node has the label {key!r}, so pods whose topology requires it never start"
        for key in sorted(asked - offered)
    ]


def _all_nodes(cluster: Cluster, workload: Workload) -> list[Node]:
    return [*cluster.nodes, *(change.node for change in workload.node_changes if change.node)]
