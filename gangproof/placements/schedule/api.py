"""Runs a scheduler on a snapshot and validates its placement."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.analysis.input_doubts import input_doubts
from gangproof.analysis.one_order import early_deadlines, lost_victims, partial_starts, pending_timeouts, quota_races
from gangproof.analysis.profiles.registry import default_policy, release_of, scheduler_of
from gangproof.analysis.start_status import doubts_of, statuses_in_run, timeouts_of
from gangproof.inputs.job_table import policy_for, with_table
from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import RAY, Input, asks_ray, paths_of, policy_name, reading
from gangproof.inputs.setups import CONFIG, Setups, without_config
from gangproof.output.answer import Json
from gangproof.placements.policy_grid import one_setting
from gangproof.placements.queue_ties import doubts_from_ties
from gangproof.placements.schedule.answer import SCHEDULE, schedule_document
from gangproof.placements.schedule.ray_answer import Autoscaled
from gangproof.placements.schedule.record import ScheduleRecord
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress
from gangproof.systems.one_run import run_scheduler
from reference.cluster import Caveat, Cluster
from reference.framework import PolicyLike
from reference.framework.registry import without_validation
from reference.parsing.pipes import pipes_read_once
from reference.validate import validate

_DESIGN_OPTIONS: Final = frozenset({"gate", "reject_fair", "sort_policy", "strict"})


@dataclass(frozen=True, slots=True, kw_only=True)
class Scheduled(ScheduleRecord):
    """A scheduler's ``placement``. ``refusals`` are the rules that it breaks: none, unless the policy has a bug."""

    document = schedule_document
    json_format = Json("schedule", SCHEDULE)


@shows_progress()
def schedule(
    cluster: Input | Table,
    policy: PolicyLike | None = None,
    *,
    options: Mapping[str, object] | None = None,
    system: str | None = None,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
) -> Scheduled | Autoscaled:
    """Predict which gangs start, where they run, and which pods are evicted.

    Args:
        cluster: Paths of manifests, folders or snapshots, Kubernetes objects, a `Cluster`, or a table of jobs (a file,
            a DataFrame or a list of dictionaries).
        policy: A name such as `"volcano"`, `"FILE.py:NAME"`, or a function. The default is the cluster's own scheduler.
        options: Options of the policy, such as `{"scoring_strategy": "MostAllocated"}`.
        system: The scheduler whose gangs are read, such as `"volcano"`. By default it is the one with waiting gangs.
        gang_seed: The seed that groups the pods of Alibaba's openb trace into gangs.
        shared_gpus: Whether the pods of an openb trace keep their fractions of a GPU. By default they are rounded up.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column of a table that holds each field, such as `{"gpus": "num_gpus"}`.

    Returns:
        The prediction.

        - `placement.admitted`: The gangs that start
        - `placement.pending`: The other gangs, each with the reason why it waits
        - `rows`: A dictionary for each waiting gang
        - `doubts`: The gangs for which gangproof cannot tell whether they start
        - `reply`: The autoscaler's decision, if the input is a Ray cluster

    Example:
        >>> placement = gangproof.schedule(gangproof.example("greedy-loses")).placement
        >>> placement.admitted, list(placement.pending)
        (('tune',), ['train'])
    """
    policy, options = one_setting(policy, options)
    policy = policy_name(policy, RAY)
    with pipes_read_once():
        cluster = with_table(cluster, nodes, columns, system, gang_seed=gang_seed, shared_gpus=shared_gpus)
        policy = policy or policy_for(cluster)
        if asks_ray(cluster, system, policy):
            return _autoscale(paths_of(cluster), options)
        with reading(cluster, system, gang_seed, shared_gpus) as loaded:
            if CONFIG in (options or ()):
                loaded = Setups(cluster, loaded, system, gang_seed, shared_gpus).of(policy, options)
                options = without_config(policy or default_policy(loaded.cluster), options)
            started = time.monotonic()
            chosen = without_validation(policy) if policy else _owner_of(options, loaded.cluster)
            run = run_scheduler(loaded.cluster, chosen, options)
            seconds = time.monotonic() - started
    scheduler = scheduler_of(run.policy, options)
    refusals = tuple(validate(run.cluster, run.placement))
    snapshot = loaded.cluster
    statuses = statuses_in_run(snapshot, run, scheduler)
    later = timeouts_of(statuses)
    notes: list[Caveat] = []
    if not refusals:
        notes += (*quota_races(snapshot, run), *partial_starts(snapshot, run, scheduler))
        notes += (*pending_timeouts(snapshot, run, scheduler), *early_deadlines(snapshot, run, scheduler, later))
        notes += lost_victims(snapshot, run, scheduler)
    of_ties = {} if refusals else doubts_from_ties(snapshot, run, scheduler)
    return Scheduled(
        run.policy,
        run.placement,
        run.log,
        (*run.caveats, *notes),
        cluster=run.cluster,
        snapshot=snapshot,
        refusals=refusals,
        findings=run.findings,
        seconds=seconds,
        after_timeouts=later,
        doubts=of_ties | input_doubts(snapshot, run.placement) | doubts_of(statuses),
        warnings=loaded.warnings_with(run.caveats),
    )


def _owner_of(options: Mapping[str, object] | None, cluster: Cluster) -> str | None:
    """An option that only the policy ``yunikorn`` has selects it. It was the default for YuniKorn's clusters."""
    is_selected = cluster.system == "yunikorn" and _DESIGN_OPTIONS.intersection(options or ())
    return "yunikorn" if is_selected else None


def _autoscale(paths: Sequence[str], options: Mapping[str, object] | None) -> Autoscaled:
    from gangproof.systems.ray.releases import release_caveats
    from reference.schedulers.ray import scheduler as ray
    from reference.schedulers.ray.read import load_request

    if options:
        raise UsageError(f"`options` {next(iter(options))}: the policy ray has no options")
    request, files = load_request(paths)
    started = time.monotonic()
    reply = ray.schedule(request)
    seconds, warnings = time.monotonic() - started, files.warnings
    caveats = (*files.caveats, *release_caveats(request, reply))
    return Autoscaled(
        reply=reply,
        seconds=seconds,
        warnings=warnings,
        caveats=caveats,
        release=release_of(RAY, request.release),
        has_unapplied_manifests=files.has_unapplied_manifests,
    )
