"""The data of `ComparedOverTime`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from typing import Literal

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.inputs.about import AboutCluster
from gangproof.output.rows import Row, number
from gangproof.placements.compare.dropped_rules import DroppedRule
from gangproof.placements.simulate.result import Simulated
from gangproof.placements.simulate.rows import row_of_run, rows_of_jobs, rows_of_queues
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster
from reference.simulation import Metrics
from reference.simulation.estimates import Estimate
from reference.simulation.metrics import QueueMetrics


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
class OverTimeRecord(AboutCluster):
    """What `ComparedOverTime` holds, and what follows from that."""

    policies: tuple[PolicyOverTime, ...]
    seeds: tuple[int, ...]
    completion_bound: Fraction | None
    status: Literal["optimal", "feasible"] | None
    """Whether ``optimal`` proved its schedule for every seed. None if it is not among the policies."""
    snapshot: Cluster = field(repr=False)
    caveats: tuple[Caveat, ...]
    warnings: tuple[Diagnostic, ...]
    skipped_rows: int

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
