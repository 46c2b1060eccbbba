"""The result of `compare_over_time`: the means of each policy, and its excess over the optimum."""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction

from gangproof.inputs.simulation_input import SimulationInput
from gangproof.output.answer import Json
from gangproof.placements.compare.dropped_rules import DroppedRule, dropped_for_one
from gangproof.placements.over_time.answer import over_time_document
from gangproof.placements.over_time.record import (
    OverTimeRecord,
    PolicyOverTime,
    Sample,
    _estimate,
)
from gangproof.placements.simulate.json import OVER_TIME
from gangproof.placements.simulate.result import Simulated
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster
from reference.cluster.features import LIMITING, RULES, Feature, features
from reference.simulation.estimates import Estimate
from solver_placement.comparison.same_question import is_same_question


@dataclass(frozen=True, slots=True)
class ComparedOverTime(OverTimeRecord):
    """``policies`` are in the given order. ``completion_bound`` is the mean of the bounds of ``optimal``."""

    document = over_time_document
    json_format = Json("simulate_comparison", OVER_TIME)


Result = tuple[Sample, Simulated | None]
"""The figures of a run, and for the first seed the whole run."""


def is_same_problem(first: SimulationInput, second: SimulationInput) -> bool:
    """Return whether two inputs have the same jobs, nodes and rules, and so the same optimum."""
    return first is second or (is_same_question(first.cluster, second.cluster) and first.trace == second.trace)


def compared(
    read: SimulationInput,
    by_policy: Sequence[Sequence[Result]],
    seeds: tuple[int, ...],
    warnings: list[Diagnostic],
    inputs: Sequence[SimulationInput] = (),
) -> ComparedOverTime:
    """Return the comparison, from the results of each policy in the order of ``seeds``.

    ``inputs`` has the input of each policy, by default ``read``. An excess is over the optimum of the same problem.
    """
    runs = [(first, [sample for sample, _ in results]) for results in by_policy if (first := results[0][1]) is not None]
    inputs = inputs or [read] * len(runs)
    optima = [(own, run) for own, run in zip(inputs, runs, strict=True) if run[0].status]
    rows = []
    for own, (first, samples) in zip(inputs, runs, strict=True):
        optimum = next((run for other, run in optima if is_same_problem(own, other)), None)
        # A policy that drops the topology solves an easier problem.
        if optimum and Feature.TOPOLOGY not in features(optimum[0].cluster) - features(first.cluster):
            row = _row(first, list(map(_with_gap, samples, optimum[1], strict=False)))
        else:
            row = _row(first, samples)
        queue_names = _moved_queues(own.cluster, inputs[0].cluster)
        rows.append(replace(row, dropped_rules=_dropped_rules(own, first), queue_names=queue_names))
    is_unproved = any(sample.gap for row in rows if row.first.status for sample in row.samples)
    best = next((row for row in rows if row.first.status), None)
    bound = _estimate(each.completion_bound for each in best.samples) if best else None
    return ComparedOverTime(
        tuple(rows),
        seeds,
        bound.mean if bound else None,
        None if best is None else "feasible" if is_unproved else "optimal",
        read.cluster,
        _each_once(caveat for first, _ in runs for caveat in first.caveats),
        tuple(dict.fromkeys((*warnings, *(each for first, _ in runs for each in first.warnings)))),
        read.skipped_rows,
    )


def _each_once(caveats: Iterable[Caveat]) -> tuple[Caveat, ...]:
    """Equal caveats may be a doubt under one policy and a note under another. The doubt is kept."""
    kept: dict[Caveat, Caveat] = {}
    for caveat in caveats:
        if caveat not in kept or not kept[caveat].effects:
            kept[caveat] = caveat
    return tuple(kept.values())


def _moved_queues(cluster: Cluster, first: Cluster) -> dict[str, str]:
    """Match leaves by the last part of their paths, as root.lab.vision with root.vision."""
    own, original = _unique_leaves(cluster), _unique_leaves(first)
    return {path: original[leaf] for leaf, path in own.items() if original.get(leaf, path) != path}


def _unique_leaves(cluster: Cluster) -> dict[str, str]:
    leaves = [(queue.name.rpartition(".")[2], queue.name) for queue in cluster.queues.leaves()]
    counts = Counter(leaf for leaf, _ in leaves)
    return {leaf: path for leaf, path in leaves if counts[leaf] == 1}


def _dropped_rules(read: SimulationInput, run: Simulated) -> tuple[DroppedRule, ...]:
    cluster = read.cluster
    # Beside a trace, the gangs of the input may not be among the jobs.
    if read.trace is not None:
        jobs = {job.name for job in run.run.jobs} & {app.name for app in run.cluster.applications}
        cluster = replace(cluster, applications=tuple(app for app in cluster.applications if app.name in jobs))
    kept = features(run.cluster) & RULES
    return dropped_for_one(run.policy, (features(cluster) - kept) & LIMITING, kept)


def _with_gap(sample: Sample, best: Sample) -> Sample:
    times, bound = sample.metrics.completion, best.completion_bound
    if not times or not bound or sample.metrics.finished != best.metrics.finished:
        return sample
    if sample.metrics.preemptions or times.mean < bound:  # the bound is not about such a run
        return sample
    assert best.metrics.completion
    least_gap = max(times.mean / best.metrics.completion.mean - 1, Fraction(0))
    return replace(sample, gap=times.mean / bound - 1, least_gap=least_gap)


def _row(first: Simulated, samples: Sequence[Sample]) -> PolicyOverTime:
    metrics = [each.metrics for each in samples]
    return PolicyOverTime(
        first.policy,
        first.order,
        first.strict,
        _estimate(m.completion.mean if m.completion else None for m in metrics),
        _estimate(m.wait.mean if m.wait else None for m in metrics),
        _estimate(m.wait.percentiles[99] if m.wait else None for m in metrics),
        Estimate.of([m.submitted - m.admitted for m in metrics]),
        Estimate.of([m.submitted - m.finished for m in metrics]),
        _estimate(each.gap for each in samples),
        tuple(samples),
        first,
        _estimate(each.least_gap for each in samples),
        _estimate(m.bounded_slowdown for m in metrics),
        _estimate(m.queued.mean if m.queued else None for m in metrics),
    )
