"""Runs each policy under each seed, and repeats no run on which the seed has no effect.

Take a trace without failures, `easy` and `kubernetes`, and ten seeds. The first seed shows that only `kubernetes` had
ties to draw. So it runs nine more times, and the one run of `easy` counts for every seed.
"""

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from gangproof.inputs.loading import policy_name
from gangproof.inputs.simulation_input import SimulationInput
from gangproof.placements.over_time.record import Sample
from gangproof.placements.simulate.choice import OVER_TIME, Choice
from gangproof.placements.simulate.result import Simulated
from gangproof.placements.simulate.running import run_policy
from reference.framework import PolicyLike
from reference.framework.registry import is_external
from reference.simulation.job_table import JobRow, job_rows


@dataclass(frozen=True, slots=True, kw_only=True)
class Task:
    """One run. ``policy`` is as the caller gave it, because another process cannot find a function by its name."""

    read: SimulationInput
    policy: PolicyLike | None
    choice: Choice
    seed: int
    is_live: bool
    """Whether the run starts from the work of the snapshot."""
    lists_jobs: bool
    keeps_run: bool = True

    @property
    def has_random_input(self) -> bool:
        """Whether the seed draws jobs, durations or failures."""
        settings = self.read.given.settings
        return self.is_live or self.read.trace is None or bool(settings.pod_mtbf_ms or settings.node_mtbf_ms)


@dataclass(frozen=True, slots=True, kw_only=True)
class Outcome:
    """The figures of a run. It has the ``whole`` run and the ``jobs`` only if its task asked for them."""

    sample: Sample
    whole: Simulated | None
    jobs: Sequence[JobRow]

    def under_seed(self, seed: int) -> Outcome:
        """Return the outcome of another seed, which would give the same run."""
        jobs = [job._replace(seed=seed) for job in self.jobs]
        return Outcome(sample=replace(self.sample, seed=seed), whole=None, jobs=jobs)


@dataclass(frozen=True, slots=True)
class Workers:
    """Where runs are made, as in `sweep`."""

    backend: str
    count: int | None
    address: str | None


def run_seeds(
    firsts: Sequence[Task], seeds: Sequence[int], workers: Workers | None, progress: Callable[[int, int], None] | None
) -> list[list[Outcome]]:
    """Return the outcomes of each policy by seed, or only those of the first seed if no other would differ.

    ``firsts`` has the task of each policy under the first seed. Without ``workers``, all run in this process.
    """
    outcomes: dict[tuple[int, int], Outcome] = {}

    def run(policies: Iterable[int], own_seeds: Sequence[int]) -> None:
        keys = [(policy, seed) for policy in policies for seed in own_seeds]
        tasks = [replace(firsts[policy], seed=seed, keeps_run=seed == seeds[0]) for policy, seed in keys]
        total = len(outcomes) + len(tasks)
        for outcome, key in zip(_run_all(tasks, workers), keys, strict=True):
            outcomes[key] = outcome
            if progress:
                progress(len(outcomes), total)

    policies = range(len(firsts))
    if any(task.has_random_input for task in firsts):
        run(policies, seeds)
    else:
        run(policies, seeds[:1])
        drawing = [policy for policy in policies if _has_drawn(outcomes[policy, seeds[0]])]
        if not drawing:
            return [[outcomes[policy, seeds[0]]] for policy in policies]
        # A user's policy may have random numbers of its own.
        users = [policy for policy in policies if is_external(firsts[policy].choice.policy or "")]
        run([*drawing, *users], seeds[1:])
    return [
        [outcomes.get((policy, seed)) or outcomes[policy, seeds[0]].under_seed(seed) for seed in seeds]
        for policy in policies
    ]


def _has_drawn(outcome: Outcome) -> bool:
    return outcome.whole is not None and outcome.whole.has_drawn_ties


def _run_all(tasks: Sequence[Task], workers: Workers | None) -> Iterator[Outcome]:
    if workers is None or not tasks:
        yield from map(_run, tasks)
        return
    from joblib import Parallel, delayed

    from gangproof.runtime.backends import workers_of

    with workers_of(workers.backend, min(workers.count or os.process_cpu_count() or 1, len(tasks)), workers.address):
        calls = (delayed(_run_elsewhere)(task, os.getcwd()) for task in tasks)  # noqa: PTH109
        yield from Parallel(return_as="generator", batch_size=1)(calls)


def _run_elsewhere(task: Task, directory: str) -> Outcome:
    if os.path.isdir(directory):  # noqa: PTH112 - a worker is reused, and a policy's path may be relative
        os.chdir(directory)
    return _run(replace(task, choice=replace(task.choice, policy=policy_name(task.policy, *OVER_TIME))))


def _run(task: Task) -> Outcome:
    result = run_policy(task.read, task.choice, task.seed, task.is_live)
    return Outcome(
        sample=Sample(task.seed, result.run.metrics, result.completion_bound, violations=result.violations),
        whole=result if task.keeps_run else None,
        jobs=list(job_rows(result.policy, task.seed, result.run)) if task.lists_jobs else [],
    )
