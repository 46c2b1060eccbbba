"""The result of `compare_over_time`: the means of each policy, and its excess over the optimum."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from typing import Literal

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.inputs.about import AboutCluster
from gangproof.inputs.simulation_input import SimulationInput
from gangproof.output.answer import Json
from gangproof.output.rows import Row, number
from gangproof.placements.compare.dropped_rules import DroppedRule, dropped_for_one
from gangproof.placements.over_time.answer import over_time_document
from gangproof.placements.simulate.json import OVER_TIME
from gangproof.placements.simulate.result import Simulated
from gangproof.placements.simulate.rows import row_of_run, rows_of_jobs, rows_of_queues
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster
from reference.cluster.features import LIMITING, RULES, Feature, features
from reference.simulation import Metrics
from reference.simulation.estimates import Estimate
from reference.simulation.metrics import QueueMetrics
from solver_placement.comparison.same_question import is_same_question


@dataclass(frozen=True, slots=True)
class Sample:
    """One policy under one seed.

    Its excess is how far its mean completion time lies above the optimum, as a share of that. The excess is between
    ``least_gap`` and ``gap``. Both are None unless it finished the same jobs as ``optimal``, by the same rules.
    """

    seed: int
    metrics: Metrics
    completion_bound: Fraction | None
    gap: Fraction | None = None
    violations: tuple[str, ...] = ()
    least_gap: Fraction | None = None
    """The excess over the best schedule found. ``gap`` is that over the bound."""


@dataclass(frozen=True, slots=True, kw_only=True)
class QueueOverTime:
    """The means of one queue under one policy, over the seeds under which it had jobs."""

    name: str
    jobs: Estimate
    never_started: Estimate
    wait: Estimate | None
    p99_wait: Estimate | None


@dataclass(frozen=True, slots=True)
class PolicyOverTime:
    """The results of one policy, as means over the seeds. ``first`` is the whole run of the first seed.

    Times are in milliseconds, and cover only the jobs that started or finished. ``unfinished`` jobs include those that
    ``never_started``.
    """

    policy: str
    order: str
    strict: bool
    completion: Estimate | None
    wait: Estimate | None
    p99_wait: Estimate | None
    never_started: Estimate
    unfinished: Estimate
    gap: Estimate | None
    samples: tuple[Sample, ...] = field(repr=False)
    first: Simulated = field(repr=False)
    least_gap: Estimate | None = None
    bounded_slowdown: Estimate | None = None
    queued: Estimate | None = None
    own_options: tuple[str, ...] = ()
    """The names of the options that were given to this policy alone."""
    dropped_rules: tuple[DroppedRule, ...] = ()
    """The rules of the input that this policy ignores. Other rows may keep them."""
    queue_names: Mapping[str, str] = field(default_factory=dict, repr=False)
    """For each queue that its configuration has moved, such as into a cohort, the name under the first policy."""
    given_label: str = ""

    @property
    def label(self) -> str:
        """The name that the caller gave it, or else the policy with its own options and its flags."""
        return self.given_label or self.first.label_with(self.own_options)

    def shared_name(self, queue: str) -> str:
        """Return the name that one of its queues has in the whole comparison."""
        return self.queue_names.get(queue, queue)

    @property
    def queues(self) -> tuple[QueueOverTime, ...]:
        """The waits of each queue, by name."""
        by_name: dict[str, list[QueueMetrics]] = {}
        for sample in self.samples:
            for queue in sample.metrics.queues:
                by_name.setdefault(self.shared_name(queue.name), []).append(queue)
        return tuple(_queue_means(name, by_name[name]) for name in sorted(by_name))


@dataclass(frozen=True, slots=True)
class ComparedOverTime(AboutCluster):
    """``policies`` are in the given order. ``completion_bound`` is the mean of the bounds of ``optimal``."""

    policies: tuple[PolicyOverTime, ...]
    seeds: tuple[int, ...]
    completion_bound: Fraction | None
    status: Literal["optimal", "feasible"] | None
    """Whether ``optimal`` proved its schedule for every seed. None if it is not among the policies."""
    snapshot: Cluster = field(repr=False)
    caveats: tuple[Caveat, ...]
    warnings: tuple[Diagnostic, ...]
    skipped_rows: int

    document = over_time_document
    json_format = Json("simulate_comparison", OVER_TIME)

    @property
    def exit_status(self) -> int:
        """1 if a user's policy fails a check, and 3 if ``optimal`` is not proved or the input is in doubt."""
        if self.violations:
            return 1
        return 3 if self.status == "feasible" or self.doubts else 0

    @property
    def doubts(self) -> dict[str, str]:
        """The jobs or parts of the input that we could not read in full, each with the reason."""
        return doubts_over_time(self.caveats)

    @property
    def policy_names(self) -> list[str]:
        """The name of each policy, without its options."""
        return [policy.policy for policy in self.policies]

    @property
    def rows(self) -> list[Row]:
        """One row for each policy and seed, with the means over the jobs, for ``pandas.DataFrame``."""
        return [
            {
                **row_of_run(policy.label, sample.seed, sample.metrics),
                "least_excess": number(sample.least_gap),
                "excess": number(sample.gap),
                "ignores": ",".join(rule.feature for rule in policy.dropped_rules),
            }
            for policy in self.policies
            for sample in policy.samples
        ]

    @property
    def queue_rows(self) -> list[Row]:
        """One row for each policy, seed and queue, with its waits."""
        return [
            {**row, "queue": policy.shared_name(row["queue"])}
            for policy in self.policies
            for sample in policy.samples
            for row in rows_of_queues(policy.label, sample.seed, sample.metrics)
        ]

    @property
    def job_rows(self) -> list[Row]:
        """One row for each policy and job, under the first seed. The file ``jobs_csv`` has all seeds."""
        return [
            {**row, "queue": policy.shared_name(row["queue"])}
            for policy in self.policies
            for row in rows_of_jobs(policy.label, self.seeds[0], policy.first.run)
        ]

    @property
    def violations(self) -> tuple[str, ...]:
        """The checks that users' policies have failed, under any seed."""
        samples = ((row.policy, sample) for row in self.policies for sample in row.samples)
        return tuple(f"{name}, seed {sample.seed}: {each}" for name, sample in samples for each in sample.violations)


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
        tuple(dict.fromkeys(each for first, _ in runs for each in first.caveats)),
        tuple(dict.fromkeys((*warnings, *(each for first, _ in runs for each in first.warnings)))),
        read.skipped_rows,
    )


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


def _queue_means(name: str, by_seed: Sequence[QueueMetrics]) -> QueueOverTime:
    return QueueOverTime(
        name=name,
        jobs=Estimate.of([queue.submitted for queue in by_seed]),
        never_started=Estimate.of([queue.submitted - queue.admitted for queue in by_seed]),
        wait=_estimate(queue.wait.mean if queue.wait else None for queue in by_seed),
        p99_wait=_estimate(queue.wait.percentiles[99] if queue.wait else None for queue in by_seed),
    )


def _estimate(values: Iterable[Fraction | int | None]) -> Estimate | None:
    """A mean over only the seeds that have a value would flatter the policy."""
    given = list(values)
    known = [each for each in given if each is not None]
    return Estimate.of(known) if len(known) == len(given) else None
