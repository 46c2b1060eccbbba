"""Runs several policies and seeds on the same jobs, on the workers of a sweep."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from gangproof.api.arguments import StrPath, check_limits
from gangproof.api.inputs import Input, policy_name
from gangproof.api.over_time import ComparedOverTime, Result, Sample, compared
from gangproof.api.simulate import (
    OPTIMAL,
    OVER_TIME,
    Choice,
    knows_durations,
    run_policy,
    starts_from_snapshot,
)
from gangproof.api.simulation_input import SimulationInput, read_input
from gangproof.errors import UsageError
from reference.external.guard import RESERVED_OPTIONS
from reference.framework import PolicyLike, get_policy
from reference.framework.registry import is_external
from reference.simulation import Workload

MAX_SEEDS = 10_000


def compare_over_time(
    cluster: Input,
    policies: PolicyLike | Iterable[PolicyLike] | None = None,
    *,
    trace: StrPath | Workload | None = None,
    settings: StrPath | None = None,
    seed: int = 0,
    seeds: int = 1,
    options: Mapping[str, object] | None = None,
    order: str = "fifo",
    strict: bool = False,
    time_limit: float | None = None,
    steps_per_second: int = 10,
    throughputs: StrPath | None = None,
    gpu_type: str | None = None,
    system: str | None = None,
    backend: str = "loky",
    workers: int | None = None,
    address: str | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> ComparedOverTime:
    """Simulate each policy, by default the cluster's own, on the same jobs with ``seeds`` seeds from ``seed`` on.

    ``order`` and ``strict`` apply to the policies that have them, and ``options`` to all but ``optimal``. Several seeds
    run on a ``backend`` of `sweep`. ``progress`` gets the finished and the total number of runs.
    """
    check_limits(time_limit=time_limit, steps_per_second=steps_per_second, workers=workers)
    if not (hasattr(seeds, "__index__") and 1 <= seeds <= MAX_SEEDS):
        raise UsageError(f"`seeds` must be an integer from 1 to {MAX_SEEDS:,}, not {seeds!r}")
    given = [policies] if isinstance(policies, str) or not isinstance(policies, Iterable) else list(policies)
    if not given:
        raise UsageError("no policy; name at least one")
    given = [each for number, each in enumerate(given) if each not in given[:number]]
    choices = _choices(
        [policy_name(each, *OVER_TIME) for each in given], Choice(None, options, order, strict, time_limit)
    )
    read = read_input(cluster, system, trace, settings, steps_per_second, throughputs, gpu_type)
    may_replay = not any(knows_durations(each.policy) for each in choices)
    is_live = any(starts_from_snapshot(read, each, may_replay=may_replay) for each in choices)
    all_seeds, warnings = tuple(range(seed, seed + seeds)), list(read.warnings)
    if seeds > 1 and not is_live and not _is_random(read):
        all_seeds = (seed,)
        warnings.append("nothing is random in a trace without random failures, so only the first seed was run")
    tasks = [
        _Task(*pair, each, each == seed, is_live) for pair in zip(given, choices, strict=True) for each in all_seeds
    ]
    is_parallel = len(all_seeds) > 1 or workers is not None or address is not None or backend != "loky"
    results = _run_all(read, tasks, (backend, workers, address) if is_parallel else None, progress)
    by_policy = [results[start : start + len(all_seeds)] for start in range(0, len(results), len(all_seeds))]
    return compared(read, by_policy, all_seeds, warnings)


def _choices(names: Sequence[str | None], flags: Choice) -> list[Choice]:
    """Give each policy the flags that it has. A flag that none has goes to all, which refuse it."""

    def has(name: str | None, flag: str) -> bool:
        if knows_durations(name):
            return flag == "strict" and name != OPTIMAL
        return name is None or flag in get_policy(name).simulator_flags

    def options_of(name: str | None) -> Mapping[str, object] | None:
        if name == OPTIMAL and len(names) > 1:
            return None
        if not flags.options or is_external(name or "") or not any(is_external(each or "") for each in names):
            return flags.options
        return {key: value for key, value in flags.options.items() if key not in RESERVED_OPTIONS}

    if flags.time_limit is not None and OPTIMAL not in names:
        raise UsageError("`time_limit` applies only to the policy optimal")
    unknown = {flag for flag in ("order", "strict") if not any(has(name, flag) for name in names)}
    return [
        Choice(
            name,
            options_of(name),
            flags.order if has(name, "order") or "order" in unknown else "fifo",
            flags.strict and (has(name, "strict") or "strict" in unknown),
            flags.time_limit,
        )
        for name in names
    ]


def _is_random(read: SimulationInput) -> bool:
    return read.trace is None or bool(read.given.settings.pod_mtbf_ms or read.given.settings.node_mtbf_ms)


@dataclass(frozen=True, slots=True)
class _Task:
    """``policy`` is as the caller gave it, because another process cannot find a function by its name."""

    policy: PolicyLike | None
    choice: Choice
    seed: int
    is_first: bool
    is_live: bool


def _run_all(
    read: SimulationInput,
    tasks: Sequence[_Task],
    where: tuple[str, int | None, str | None] | None,
    progress: Callable[[int, int], None] | None,
) -> list[Result]:
    def collect(results: Iterable[Result]) -> list[Result]:
        found: list[Result] = []
        for result in results:
            found.append(result)
            if progress:
                progress(len(found), len(tasks))
        return found

    if where is None:
        return collect(_run(read, task) for task in tasks)
    from joblib import Parallel, cpu_count, delayed

    from gangproof.sweeps.backends import workers_of

    backend, workers, address = where
    with workers_of(backend, min(workers or cpu_count(), len(tasks)), address):
        calls = (delayed(_run_elsewhere)(read, task, os.getcwd()) for task in tasks)  # noqa: PTH109
        return collect(Parallel(return_as="generator", batch_size=1)(calls))


def _run_elsewhere(read: SimulationInput, task: _Task, directory: str) -> Result:
    if os.path.isdir(directory):  # noqa: PTH112 - a worker is reused, and a policy's path may be relative
        os.chdir(directory)
    return _run(read, replace(task, choice=replace(task.choice, policy=policy_name(task.policy, *OVER_TIME))))


def _run(read: SimulationInput, task: _Task) -> Result:
    result = run_policy(read, task.choice, task.seed, task.is_live)
    sample = Sample(task.seed, result.run.metrics, result.completion_bound, violations=result.violations)
    return sample, result if task.is_first else None
