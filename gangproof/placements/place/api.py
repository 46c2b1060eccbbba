"""Computes the best placement on a snapshot."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Any, Final

import solver_placement
from gangproof.inputs.job_table import objectives_for, with_table
from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import RAY, Input, asks_ray, paths_of, reading
from gangproof.output.answer import Json
from gangproof.placements.place.answer import PLACE, place_document
from gangproof.placements.place.record import PlaceRecord
from gangproof.runtime.arguments import check_choice, check_limits, fields_of, names_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress
from reference.cluster import Caveat, Cluster, Placement
from reference.cluster.features import Feature, features
from reference.cluster.fewer_features import SOLVER, reduce_with_caveats
from reference.errors import series
from reference.framework.policy import with_gangs_on_hold
from reference.parsing.pipes import pipes_read_once
from solver_placement.comparison.baseline import decisive, with_guarantees
from solver_placement.comparison.scarce_resource import checked_resource, needed_by
from solver_placement.objectives.amount import AMOUNT, counted_resource, with_resource, without_resource
from solver_placement.objectives.names import DEFAULT
from solver_placement.reservations import reservation_caveats
from solver_placement.supported import READS, supported_features

_PREFERENCES: Final = {
    "priority": "the priorities of gangs",
    "fairness": "fair shares",
    "topology": "preferred topologies",
}
"""What a placement ignores without each objective of `READS`."""


def _solve(
    cluster: Cluster, *, gangs: Sequence[str] = (), objectives: Sequence[str] = (), launch: bool = False, **options: Any
) -> solver_placement.Solution:
    """Place ``gangs``, by default all that wait. The result's cluster has a caveat for each rule that was ignored."""
    reduced, dropped = reduce_with_caveats(cluster, supported_features(objectives, launch=launch), SOLVER)
    if gangs:
        from solver_placement.explain import waiting_gang

        chosen = {app.name: app for app in (waiting_gang(reduced, name) for name in gangs)}
        reduced = replace(reduced, applications=tuple(chosen.values()))
    if not (launch and reduced.node_types):
        reduced = with_guarantees(reduced)
    elif with_guarantees(reduced) is not reduced:  # what they leave depends on the size of the cluster
        dropped += (Caveat("guarantee", "with new nodes, the solver ignores the guarantees of other queues"),)
    solution = solver_placement.solve(reduced, objectives=objectives, launch=launch, **options)
    dropped = _with_objectives_named(dropped, objectives, solution)
    answered = replace(solution.cluster, caveats=(*cluster.caveats, *dropped, *reservation_caveats(reduced)))
    return replace(solution, cluster=answered, placement=with_gangs_on_hold(reduced, solution.placement))


def _with_objectives_named(
    caveats: Sequence[Caveat], objectives: Sequence[str], solution: solver_placement.Solution
) -> tuple[Caveat, ...]:
    """A preference that some objective reads is left out by the caller's choice, and is not unsupported.

    The caveats of all such preferences get the same text, so that an answer has one note with one value to use.
    """
    readers = {feature.value: name for name, read in READS.items() for feature in read}
    pointless = _pointless_objectives(solution)
    kept = [each for each in caveats if readers.get(each.subject) not in pointless]
    missing = [name for name in READS if any(readers.get(each.subject) == name for each in kept)]
    if not missing:
        return tuple(kept)
    names = [*without_resource(decisive(objectives or DEFAULT)), *missing]
    if "priority" in missing:
        names.sort(key=lambda name: name != "priority")
    ignored = series([_PREFERENCES[name] for name in missing])
    text = f"this placement ignores {ignored}. To respect them, use --objective {','.join(names)}"
    return tuple(replace(each, text=text) if each.subject in readers else each for each in kept)


def _pointless_objectives(solution: solver_placement.Solution) -> tuple[str, ...]:
    """If every gang starts, priorities decide nothing, and fair shares only the sizes of elastic gangs."""
    if solution.placement.pending:
        return ()
    has_fixed_sizes = features(solution.cluster).isdisjoint({Feature.ELASTIC, Feature.COMPOSITE})
    return ("priority", "fairness") if has_fixed_sizes else ("priority",)


@dataclass(frozen=True, slots=True, kw_only=True)
class Placed(PlaceRecord):
    """The best ``placement`` found, and a ``bound`` on any other."""

    document = place_document
    json_format = Json("place", PLACE)


def _place_demand(paths: Sequence[str], **options: Any) -> Placed:
    """Place the demand of a Ray cluster."""
    from gangproof.placements.launches.api import best_launches, doubts_about, launches_of
    from reference.schedulers.ray.as_cluster import decide
    from reference.schedulers.ray.read import load_request

    request, files = load_request(paths)
    decision = decide(request)
    solution = best_launches(request, decision, **options)
    known = replace(solution.cluster, system=RAY, release=request.release, caveats=files.caveats)
    return Placed(
        **fields_of(replace(solution, cluster=known)),
        snapshot=replace(
            decision.question,
            system=RAY,
            release=request.release,
            has_unapplied_manifests=files.has_unapplied_manifests,
        ),
        warnings=files.warnings,
        launches=launches_of(request, decision, solution.cluster, solution.placement),
        doubts=doubts_about(request),
    )


@shows_progress()
def place(
    cluster: Input | Table,
    time_limit: float = 60.0,
    *,
    method: str = "auto",
    gap: Fraction | float | str = "0",
    steps: int | None = None,
    objectives: Sequence[str] = (),
    gangs: Sequence[str] = (),
    seed: int = 0,
    system: str | None = None,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    launch: bool | None = None,
    watch: solver_placement.Watch | None = None,
    raise_if_invalid: bool = True,
    resource: str | None = None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
) -> Placed:
    """Find the best possible placement of the waiting gangs, whatever the scheduler would do.

    By default, the best placement is the one that starts the most gangs on the fewest nodes, without evicting any pod.
    If your input is a table of jobs, the first goal is instead to put the most GPUs to work. To set your own goal for
    such a table, add a column ``weight`` that says how much it is worth to start each job.

    Args:
        cluster: Paths of manifests, folders or snapshots, Kubernetes objects, a `Cluster`, or a table of jobs (a file,
            a DataFrame or a list of dictionaries).
        time_limit: The seconds after which the best placement so far is returned.
        method: How the solver searches: `"auto"`, `"patterns"`, `"nodes"`, `"search"`, `"greedy"` or `"relaxation"`.
        gap: Stop once the placement is proved to be this close to the best, such as `"0.1%"`.
        steps: Stop a search after this many steps. Unlike a time limit, this gives repeatable results.
        objectives: What makes a placement best, most important first, such as `["admission", "nodes"]`.
        gangs: Place only these gangs.
        seed: The solver's random seed.
        system: The scheduler whose gangs are read, such as `"volcano"`. By default it is the one with waiting gangs.
        gang_seed: The seed that groups the pods of Alibaba's openb trace into gangs.
        shared_gpus: Whether the pods of an openb trace keep their fractions of a GPU. By default they are rounded up.
        launch: Whether new nodes of the input's node types may be added. By default they may, unless `cluster` is a
            `Cluster`.
        watch: A `solver_placement.Watch`, which reports progress and can stop the search.
        raise_if_invalid: Whether a placement that breaks a rule raises an error. Otherwise its `refusals` list the
            rules.
        resource: The resource in which amounts are measured, such as `"gpu"`. The default is GPUs, or else the scarcest
            resource.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column of a table that holds each field, such as `{"gpus": "num_gpus"}`.

    Returns:
        The best placement that the solver has found.

        - `placement`: The gangs that start, and the nodes of their pods
        - `status`: OPTIMAL if no better placement exists
        - `bound`: An upper limit on the total weight of the gangs that any placement can start
        - `rows`: A dictionary for each waiting gang

    Example:
        >>> best = gangproof.place(gangproof.example("greedy-loses"))
        >>> best.status.value, sorted(best.placement.admitted)
        ('OPTIMAL', ['train', 'tune'])
    """
    check_limits(time_limit=time_limit, steps=steps)
    check_choice("method", method, solver_placement.METHODS)
    fraction, chosen = _gap(gap), objectives_of(objectives)
    options: dict[str, Any] = {
        "gangs": [gangs] if isinstance(gangs, str) else gangs,
        "objectives": chosen,
        "launch": not isinstance(cluster, Cluster) if launch is None else launch,
        "time_limit": time_limit,
        "method": method,
        "gap": fraction,
        "steps": steps,
        "seed": seed,
        "watch": watch,
    }
    with pipes_read_once():
        cluster = with_table(cluster, nodes, columns, system, gang_seed=gang_seed, shared_gpus=shared_gpus)
        if resource is not None and AMOUNT not in (chosen or objectives_for(cluster)):
            raise UsageError(f"`resource` needs the objective {AMOUNT}; add `objectives` {AMOUNT},nodes")
        if asks_ray(cluster, system):
            if resource is not None:
                raise UsageError("`resource` does not apply to Ray's autoscaler")
            result = _place_demand(paths_of(cluster), **options)
        else:
            with reading(cluster, system, gang_seed, shared_gpus, uses_order=False) as loaded:
                options["objectives"] = _objectives(chosen, cluster, loaded.cluster, resource)
                solution = _solve(loaded.cluster, **options)
            warnings = loaded.warnings_with(solution.cluster.caveats)
            doubts = _doubts(loaded.cluster, solution.placement, of_chosen_gangs=bool(gangs))
            result = Placed(**fields_of(solution), snapshot=loaded.cluster, warnings=warnings, doubts=doubts)
    if raise_if_invalid:
        result.accepted()
    return result


def _doubts(cluster: Cluster, placement: Placement, *, of_chosen_gangs: bool) -> dict[str, str]:
    if not (cluster.caveats or cluster.on_hold()):
        return {}
    from gangproof.analysis.input_doubts import input_doubts  # slow to load

    return input_doubts(cluster, placement, is_alone=of_chosen_gangs)


def _objectives(chosen: tuple[str, ...], source: Input, cluster: Cluster, resource: str | None) -> tuple[str, ...]:
    """The most GPUs alone would start no job of a table that asks only for CPUs, although it has room."""
    resource = None if resource is None else checked_resource(cluster, resource)
    names = with_resource(chosen or objectives_for(source), cluster, resource)
    if chosen or (counted := counted_resource(*names)) is None:
        return names
    has_other_gangs = not all(needed_by(gang, counted) for gang in cluster.applications)
    return (*decisive(names), *["admission"] * has_other_gangs, *["cost"] * bool(cluster.node_types), "nodes")


def objectives_of(names: Sequence[str]) -> tuple[str, ...]:
    """Return the distinct objectives. Raise UsageError for an unknown one."""
    for name in (chosen := names_of(names)):
        check_choice("objectives", name, solver_placement.OBJECTIVES)
    return chosen


def _gap(given: Fraction | float | str) -> Fraction:
    gap, text = given, str(given)
    if re.fullmatch(r"(\d{1,9}|\d{0,9}\.\d{1,20})(e-\d{1,2})?%?", text):
        gap = Fraction(text.removesuffix("%")) / (100 if text.endswith("%") else 1)
    if not (isinstance(gap, Fraction) and 0 <= gap < 1):
        raise UsageError(f"`gap` must be a fraction below 1 such as 0.001, or a percentage such as 0.1%, not {text!r}")
    return gap
