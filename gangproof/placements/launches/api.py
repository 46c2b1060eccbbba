"""Compares the nodes that Ray's autoscaler launches with the best ones, for ``compare``, ``place`` and ``review``."""

import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Any, Final

from gangproof.analysis.profiles.registry import release_of
from gangproof.inputs.loading import RAY
from gangproof.output.answer import Json
from gangproof.output.rows import Row, number
from gangproof.placements.compare.new_nodes import Launches
from gangproof.placements.launches.answer import all_sides, launches_document
from gangproof.placements.launches.json import COMPARE_RAY
from gangproof.placements.launches.record import LaunchRecord, Shortfall
from gangproof.systems.ray.demand import RayAnalysis
from reference.cluster import Cluster, Placement
from reference.schedulers.ray.as_cluster import Decision, decide
from reference.schedulers.ray.holdings import UNIT, exact
from reference.schedulers.ray.instance_types import doubt_about_types
from reference.schedulers.ray.prices import MILLION
from reference.schedulers.ray.read import load_request
from reference.schedulers.ray.request import GPU, SchedulingRequest
from reference.validate import validate
from solver_placement import Solution, Status, solve
from solver_placement.classes.launches import size_resources

_ALWAYS_SHOWN: Final = (GPU, "TPU", "CPU", "memory")


@dataclass(frozen=True, slots=True, kw_only=True)
class LaunchComparison(LaunchRecord):
    """One decision of Ray's autoscaler, whose ``placement`` is on ``cluster``, beside the best ``solution``."""

    document = launches_document
    json_format = Json("compare_ray", COMPARE_RAY)

    @property
    def rows(self) -> list[Row]:
        """One row for each policy and one for its optimum, for ``pandas.DataFrame``."""
        return [
            {
                "policy": side.name,
                "gangs": len(side.placement.admitted),
                "nodes": sum(side.launches.nodes.values()),
                "gpus": number(side.launches.resources.get(GPU, 0)),
                "cpus": number(side.launches.resources.get("CPU", 0)),
                "cost": number(side.launches.cost),
            }
            for side in all_sides(self)
        ]


def _objectives(request: SchedulingRequest) -> tuple[str, ...]:
    return ("admission", "cost", "size") if request.export.prices else ("admission", "size")


def best_launches(
    request: SchedulingRequest,
    decision: Decision,
    *,
    time_limit: float,
    objectives: Sequence[str] = (),
    gangs: Sequence[str] = (),
    launch: bool = True,
    **options: Any,
) -> Solution:
    """Place the demand, or only ``gangs``. The ``options`` are those of ``solve``."""
    deadline = time.monotonic() + time_limit

    def solved(asked: Decision) -> Solution:
        question = asked.question if launch else replace(asked.question, node_types=())
        if gangs:
            from solver_placement.explain import waiting_gang

            question = replace(
                question, applications=tuple(waiting_gang(question, name) for name in dict.fromkeys(gangs))
            )
        has_start = launch and not gangs and not validate(asked.answered, asked.placement)
        return solve(
            question,
            time_limit=max(deadline - time.monotonic(), 0),
            objectives=objectives or _objectives(request),
            launch=launch,
            max_launches=asked.max_launches,
            starts=[asked.placement] if has_start else [],
            **options,
        )

    relaxed = solved(decision)
    if decision.fits_cards(relaxed.cluster, relaxed.placement):
        return relaxed
    return _with_bounds_of(relaxed, solved(decide(request, round_up=True)))


def _with_bounds_of(relaxed: Solution, valid: Solution) -> Solution:
    """A bound of the relaxation holds as long as the valid placement has the same values in the phases before it.

    After that, zero bounds what is minimised. Nothing bounds what is maximised, so such a phase is left out.
    """
    phases = []
    is_equal = True
    for loose, own in zip(relaxed.phases, valid.phases, strict=True):
        if is_equal or own.sign < 0:
            phases.append(replace(own, bound=loose.bound if is_equal else 0))
        is_equal = is_equal and loose.value == own.value
    is_proven = len(phases) == len(valid.phases) and all(phase.proven for phase in phases)
    status = Status.OPTIMAL if is_proven else Status.FEASIBLE
    return replace(valid, phases=tuple(phases), bound=relaxed.bound, nodes_bound=0, status=status)


def compare_launches(request: SchedulingRequest, time_limit: float, seed: int = 0) -> LaunchComparison:
    """Let Ray decide, solve the same question within ``time_limit`` seconds, and validate both. Raises InputError."""
    decision = decide(request)
    solution = best_launches(request, decision, time_limit=time_limit, seed=seed)
    launched = dict(sorted(decision.reply.to_launch.items()))
    return LaunchComparison(
        cluster=replace(decision.answered, system=RAY),
        placement=decision.placement,
        launches=launches_of(request, decision, decision.answered, decision.placement),
        refusals=tuple(validate(decision.answered, decision.placement)),
        solution=solution,
        best_launches=launches_of(request, decision, solution.cluster, solution.placement),
        objectives=_objectives(request),
        shortfall=_shortfall(request, decision, launched, solution),
        doubts=doubts_about(request),
        assumptions=tuple(_assumptions(request, decision)),
        cautions=tuple(_cautions(decision)),
    )


def compare_files(
    paths: Sequence[str], time_limit: float, seed: int, configs: Mapping[str, str | None]
) -> LaunchComparison:
    """Like ``compare_launches``, with the caveats and warnings of the files. ``configs`` has the file of each row."""
    inputs = {name: load_request(paths, config=config) for name, config in configs.items()}
    first, *others = (
        replace(
            compare_launches(request, time_limit / len(inputs), seed),
            name=name,
            caveats=files.caveats,
            warnings=files.warnings,
            release=release_of(RAY, request.release),
        )
        for name, (request, files) in inputs.items()
    )
    return replace(
        first,
        others=tuple(others),
        has_unapplied_manifests=any(files.has_unapplied_manifests for _, files in inputs.values()),
        caveats=tuple(dict.fromkeys(each for row in (first, *others) for each in row.caveats)),
        warnings=tuple(dict.fromkeys(each for row in (first, *others) for each in row.warnings)),
    )


def launches_of(request: SchedulingRequest, decision: Decision, cluster: Cluster, placement: Placement) -> Launches:
    """Measure the nodes of ``cluster`` that the question of ``decision`` does not have."""
    present = {node.name for node in decision.question.nodes}
    nodes = Counter(node.node_type for node in cluster.nodes if node.name not in present)
    total = Counter[str]()
    for name, count in nodes.items():
        amounts = exact(request.node_types[name].resources.items(), request.arithmetic.unit)
        total.update({resource: amount * count for resource, amount in amounts.items()})
    idle = total.copy()
    for cell in placement.assignments:
        if cell.node not in present:
            bundle = decision.bundles[cell.application, cell.task_group]
            idle.subtract({resource: amount * cell.count for resource, amount in bundle.items()})
    shown = [name for name in dict.fromkeys((*_ALWAYS_SHOWN, *sorted(request.asked))) if total[name]]
    prices = request.export.prices
    return Launches(
        dict(sorted(nodes.items())),
        {name: Fraction(total[name], UNIT) for name in shown},
        {name: Fraction(idle[name], UNIT) for name in shown},
        Fraction(sum(prices.get(name, 0) * count for name, count in nodes.items()), MILLION) if prices else None,
    )


def _shortfall(
    request: SchedulingRequest, decision: Decision, launched: Mapping[str, int], best: Solution
) -> Shortfall | None:
    admitted = len(decision.placement.admitted)
    if admitted != best.objective.weight:
        return Shortfall("admission", admitted, best.objective.weight) if admitted < best.objective.weight else None
    types = decision.question.node_types
    measures = {"cost": {kind.name: kind.price for kind in types}}
    if not request.export.prices:
        resources = size_resources(decision.question)
        measures = {f"launched {name}": {kind.name: kind.capacity.amount(name) for kind in types} for name in resources}
        measures["launched nodes"] = {kind.name: 1 for kind in types}
    for objective, by_type in measures.items():
        own, least = (sum(by_type[name] * count for name, count in side.items()) for side in (launched, best.launched))
        if own != least:
            return Shortfall(objective, own, least) if own > least else None
    return None


def doubts_about(request: SchedulingRequest) -> dict[str, str]:
    """Return what ``explain-pending`` cannot say about the present, and the node types of unknown size."""
    doubts = {}
    for diagnosis in RayAnalysis(request, time_limit=0).pending:
        if diagnosis.status.is_open:
            doubts[diagnosis.gang] = str(diagnosis.reason)
    if doubt := doubt_about_types(request):
        doubts["the node types"] = doubt
    return doubts


def _assumptions(request: SchedulingRequest, decision: Decision) -> Iterator[str]:
    yield "this is one decision of the autoscaler; each placement group and each request has weight 1"
    if request.export.prices:
        yield "the optimum serves the most demand at the lowest cost; Ray does not know the prices"
    else:
        yield "without prices, the optimum launches the fewest declared GPUs, then CPUs, memory and nodes"
    yield "nodes for min_workers and request_resources are launched as Ray does, in both placements"
    yield "preferences among label selectors and node types bind only Ray"
    if decision.question.running:
        yield "the input does not say which GPU a running share is on, so the optimum may assume any"


def _cautions(decision: Decision) -> Iterator[str]:
    for node in decision.reply.to_terminate:
        if node.cause:
            yield f"Ray terminates {node.instance or node.node_type}: {node.cause.value}"
    if not decision.reply.constraint_is_met:
        yield "request_resources cannot be satisfied"
    if not decision.question.applications:
        yield "the input has no demand, so nothing is placed: add a JSON file with requests or gangs"
