"""Searches for the worst workload of a policy on the user's own nodes and job shapes."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from gangproof.analysis.profiles.registry import default_policy
from gangproof.inputs.job_table import objectives_for, policy_for, with_table
from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import Input, reading
from gangproof.inputs.setups import Setups, unread_settings, without_config
from gangproof.inputs.simulation_input import input_files
from gangproof.output.answer import Json
from gangproof.placements.compare.chosen import chosen_policies
from gangproof.placements.compare.contenders import rows_of
from gangproof.placements.compare.tie_outcomes import draws_ties
from gangproof.placements.place.api import objectives_of
from gangproof.placements.policy_grid import PolicyWithOptions
from gangproof.placements.real_scheduler import scheduler_doubts
from gangproof.placements.worst_case.answer import WORST_CASE, worst_case_document
from gangproof.placements.worst_case.record import WorstCaseRecord
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import Status, shows_progress
from reference.framework import get_policy
from reference.framework.ties import TIE_SEED
from reference.manifests import to_native
from reference.parsing.pipes import pipes_read_once
from solver_placement.comparison.baseline import decisive
from solver_placement.comparison.scarce_resource import checked_resource
from solver_placement.comparison.worst_case import find_worst_workload, worth
from solver_placement.objectives.amount import AMOUNT, counted_resource, with_resource


@dataclass(frozen=True, slots=True)
class WorstCase(WorstCaseRecord):
    """All gangs of ``cluster`` fit, as ``planted`` shows, but the policy leaves out the weight ``loss``.

    That is only a lower bound on the worst case. ``mean_loss`` is over ``samples`` random, full workloads.
    """

    document = worst_case_document
    json_format = Json("compare_worst_case", WORST_CASE)


@with_checked_limits
@shows_progress(lambda tried, loss: Status(f"{tried:,} workloads  worst loss {loss:,}"))
@pipes_read_once()
def worst_case(
    cluster: Input | Table,
    policy: PolicyWithOptions | None = None,
    *,
    output: StrPath | None = None,
    options: Mapping[str, object] | None = None,
    seed: int = 0,
    steps: int = 10_000,
    time_limit: float = 60.0,
    system: str | None = None,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    progress: Callable[[int, int], None] | None = None,
    objectives: Sequence[str] = (),
    resource: str | None = None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
) -> WorstCase:
    """Search for the mix and order of the input's jobs on which a policy loses most.

    Every workload that is tried would fit on the nodes. A worse workload than the result may exist.

    Args:
        cluster: Paths of manifests, folders or snapshots, Kubernetes objects, a `Cluster`, or a table of jobs (a file,
            a DataFrame or a list of dictionaries).
        policy: A name such as `"volcano"`, `"FILE.py:NAME"`, or a function. The default is the cluster's own scheduler.
        output: A file that gets the worst workload, as an input for `compare`.
        options: Options of the policy, such as `{"scoring_strategy": "MostAllocated"}`.
        seed: The seed of the search.
        steps: The number of workloads to try.
        time_limit: The seconds after which the search ends early.
        system: The scheduler whose gangs are read, such as `"volcano"`. By default it is the one with waiting gangs.
        gang_seed: The seed that groups the pods of Alibaba's openb trace into gangs.
        shared_gpus: Whether the pods of an openb trace keep their fractions of a GPU. By default they are rounded up.
        progress: A function that is called with the number of workloads tried and the largest loss so far.
        objectives: `["admission"]` to count the lost gangs by their weight, or `["amount"]` to count `resource`.
        resource: The resource in which amounts are measured, such as `"gpu"`. The default is GPUs, or else the scarcest
            resource.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column of a table that holds each field, such as `{"gpus": "num_gpus"}`.

    Returns:
        The worst workload as `cluster`, the policy's `placement` and `loss` on it, and the `mean_loss` on random
        workloads.

    Example:
        >>> folder = gangproof.example("greedy-loses")
        >>> gangproof.worst_case(folder, "kubernetes", steps=20).loss > 0
        True
    """
    chosen = [] if policy is None else chosen_policies(policy)
    if len(chosen) > 1:
        raise UsageError("the search for the worst case takes one policy, with one value of each option")
    source = with_table(cluster, nodes, columns, system, gang_seed=gang_seed, shared_gpus=shared_gpus)
    check_outputs((output, OutputKind.FOUND_INPUT), taken=input_files(source))
    named = decisive(objectives_of(objectives) or objectives_for(source))
    if named not in ((), ("admission",), (AMOUNT,)):
        raise UsageError(
            f"the search for the worst case has the objective admission or {AMOUNT}, not {','.join(named)}"
        )
    if resource is not None and AMOUNT not in named:
        raise UsageError(f"in the search for the worst case, `resource` needs the objective {AMOUNT}")
    with reading(source, system, gang_seed, shared_gpus, uses_order=False) as loaded:
        resource = None if resource is None else checked_resource(loaded.cluster, resource)
        resource = counted_resource(*with_resource(named, loaded.cluster, resource))
        (row,) = rows_of(
            chosen or [(policy_for(source) or default_policy(loaded.cluster), {})], options, loaded.cluster
        )
        own = Setups(source, loaded, system, gang_seed, shared_gpus).of(row.policy, row.options)
        scheduler = get_policy(row.policy)
        own_options = dict(without_config(row.policy, row.options) or {})
        tie_seed = seed if TIE_SEED not in own_options and draws_ties(replace(row, options=own_options)) else None
        drawing = own_options if tie_seed is None else {**own_options, TIE_SEED: tie_seed}
        found = find_worst_workload(
            own.cluster,
            lambda workload: scheduler.run(workload, drawing).placement,
            seed=seed,
            steps=steps,
            time_limit=time_limit,
            progress=progress or (lambda tried, loss: None),
            resource=resource,
        )
    run = scheduler.run(found.cluster, own_options)
    loss = sum(worth(gang, resource) for gang in found.cluster.applications if gang.name not in run.placement.admitted)
    if tie_seed is not None and loss < found.loss:
        run = scheduler.run(found.cluster, drawing)
    else:
        tie_seed = None
    if output is not None:
        write_text(
            Path(output),
            json.dumps(to_native(found.cluster, omit_defaults=True), indent=1) + "\n",
            OutputKind.FOUND_INPUT,
        )
    # The copies of a gang have new names, and so have lost the caveats about it.
    of_gangs = [caveat for caveat in own.cluster.caveats if caveat.gang]
    caveats = (*run.caveats, *of_gangs, *unread_settings(own.cluster, own.other_systems, row.policy))
    return WorstCase(
        policy=row.label,
        cluster=found.cluster,
        placement=run.placement,
        planted=found.planted,
        loss=max(loss, found.loss),
        mean_loss=found.mean_loss,
        samples=found.samples,
        steps=found.steps,
        is_out_of_time=found.steps < steps,
        seed=seed,
        snapshot=own.cluster,
        caveats=caveats,
        warnings=own.warnings_with(caveats),
        tie_seed=tie_seed,
        scheduler_doubts=scheduler_doubts([replace(row, cluster=found.cluster, options=own_options)]),
        resource=resource,
    )
