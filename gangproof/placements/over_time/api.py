"""Runs several policies and seeds on the same jobs, on the workers of a sweep."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import Input, policy_name
from gangproof.inputs.node_reading import file_of
from gangproof.inputs.setups import CONFIG
from gangproof.inputs.simulation_input import Jobs, SimulationInput, input_files, read_inputs
from gangproof.placements.over_time.record import PolicyOverTime
from gangproof.placements.over_time.result import ComparedOverTime, compared, is_same_problem
from gangproof.placements.over_time.running import Outcome, Task, Workers, run_seeds
from gangproof.placements.policy_grid import PolicyWithOptions, Setting, option_text, setting_text, settings_of
from gangproof.placements.simulate.api import write_jobs
from gangproof.placements.simulate.choice import OPTIMAL, OVER_TIME, Choice, knows_durations
from gangproof.placements.simulate.needs_model import starts_from_snapshot
from gangproof.runtime.arguments import StrPath, check_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs
from gangproof.runtime.progress import counting, shows_progress
from reference.errors import InputCode, input_warning
from reference.external.guard import RESERVED_OPTIONS
from reference.framework import PolicyLike, get_policy
from reference.framework.registry import is_external
from reference.simulation.job_table import JobRow

MAX_SEEDS = 10_000


@shows_progress(counting("runs"))
def compare_over_time(
    cluster: Input | Table | None = None,
    policies: PolicyLike | Iterable[PolicyWithOptions] | Mapping[str, PolicyWithOptions] | None = None,
    *,
    trace: Jobs | None = None,
    settings: StrPath | Mapping[str, object] | None = None,
    seed: int = 0,
    seeds: int = 1,
    options: Mapping[str, object] | None = None,
    order: str = "fifo",
    strict: bool = False,
    time_limit: float | None = None,
    steps_per_second: int = 10,
    throughputs: StrPath | Table | None = None,
    gpu_type: str | None = None,
    system: str | None = None,
    backend: str = "loky",
    workers: int | None = None,
    address: str | None = None,
    progress: Callable[[int, int], None] | None = None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
    jobs_csv: StrPath | None = None,
) -> ComparedOverTime:
    """Simulate the same jobs under several policies, and compare how long they wait.

    Args:
        cluster: The cluster, as for `compare`, or a trace of jobs. A trace needs `nodes`, unless it states its machine.
        policies: Policies as for `compare`, by default the cluster's own scheduler. `"optimal"` adds the best schedule.
            A dictionary such as `{"today": "kueue", "strict": "kueue:config=strict.yaml"}` gives each row a name.
        trace: The jobs with their arrivals and durations, as a file or a table. By default they are the cluster's own.
        settings: A JSON file or a dictionary with failures, prices, an autoscaler or a generator of jobs.
        seed: The first random seed.
        seeds: The number of seeds. With several, the figures are means.
        options: Options for all policies but `optimal`.
        order: The order in which a heuristic takes the gangs: `"fifo"`, `"size"` or `"density"`.
        strict: Whether a gang that cannot start blocks the gangs behind it.
        time_limit: The seconds for the policy `optimal`, by default 60.
        steps_per_second: The training steps that a job of a Gavel trace makes in a second.
        throughputs: A table with the steps per second of each type of Gavel job.
        gpu_type: The GPU type to use from `throughputs`. The default is the nodes' model.
        system: The scheduler whose gangs are read, such as `"volcano"`. By default it is the one with waiting gangs.
        backend: Where several seeds or settings run: `"loky"` (local processes), `"ray"` or `"dask"`.
        workers: The number of local processes, by default one for each core.
        address: The address of a Ray or Dask cluster.
        progress: A function that is called with the numbers of finished runs and of all runs.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column and unit of each field of a trace, such as `{"duration": "run:min"}`.
        jobs_csv: A file that gets a row for each job.

    Returns:
        The comparison, whose `rows` have one entry for each policy and seed. `queue_rows` and `job_rows` break those
        down.

    Example:
        >>> jobs = [
        ...     {"name": "long", "arrival_s": 0, "duration_s": 100, "gpus": 4},
        ...     {"name": "short", "arrival_s": 0, "duration_s": 10, "gpus": 4},
        ... ]
        >>> study = gangproof.compare_over_time(jobs, ["first-fit", "shortest-first"], nodes="1:gpu=4")
        >>> [(row["policy"], row["wait_ms"]) for row in study.rows]
        [('first-fit', 50000.0), ('shortest-first', 5000.0)]
    """
    check_limits(time_limit=time_limit, steps_per_second=steps_per_second, workers=workers)
    if not (hasattr(seeds, "__index__") and 1 <= seeds <= MAX_SEEDS):
        raise UsageError(f"`seeds` must be an integer from 1 to {MAX_SEEDS:,}, not {seeds!r}")
    given: list[PolicyWithOptions | None]
    if isinstance(policies, Mapping):
        given = list(policies.values())
        labels = list(map(str, policies))
        grid = list(map(_only_setting, labels, given, strict=False))
    else:
        given = [policies] if isinstance(policies, str) or not isinstance(policies, Iterable) else list(policies)
        labels = []
        grid = [setting for policy in given for setting in settings_of(policy)]
        grid = [setting for number, setting in enumerate(grid) if setting not in grid[:number]]
    if not given:
        raise UsageError("no policy; name at least one")
    names = [policy_name(policy, *OVER_TIME) for policy, _ in grid]
    choices = list(
        map(with_own_options, _choices(names, Choice(None, options, order, strict, time_limit)), grid, strict=False)
    )
    check_outputs(
        (jobs_csv, OutputKind.JOB_RESULTS), taken=input_files(cluster, trace, settings, throughputs, file_of(nodes))
    )
    files = cluster, system, trace, settings, steps_per_second, throughputs, gpu_type, nodes, columns
    reads = read_inputs([(each.policy, each.options) for each in choices], *files)
    read = reads[names.index(OPTIMAL) if OPTIMAL in names else 0]
    warnings = list(read.warnings)
    is_grid = len(grid) > len(given)
    for number in _other_questions(read, reads):
        setting = _setting(choices[number], reads[number])
        variant = f"in {labels[number]!r}" if labels else f"with {setting_text(setting)}"
        note = f"{variant}, {names[number] or 'the scheduler'} has other quotas or rules"
        warnings.append(input_warning(f"{note}, and so its own optimum" if OPTIMAL in names else note))
        if OPTIMAL in names:
            grid.append((OPTIMAL, setting))
            choices.append(choices[names.index(OPTIMAL)])
            reads.append(reads[number])
            if labels:
                labels.append(f"{OPTIMAL} for {labels[number]}")
    is_live = any(starts_from_snapshot(*each) for each in zip(reads, choices, strict=True))
    firsts = [
        Task(read=own, policy=policy, choice=choice, seed=seed, is_live=is_live, lists_jobs=jobs_csv is not None)
        for (policy, _), choice, own in zip(grid, choices, reads, strict=True)
    ]
    is_parallel = seeds > 1 or is_grid or (backend, workers, address) != ("loky", None, None)
    where = Workers(backend, workers, address) if is_parallel else None
    by_policy = run_seeds(firsts, range(seed, seed + seeds), where, progress)
    if len(by_policy[0]) < seeds:
        text = "the seed has no effect on these runs, so only the first seed was run"
        warnings.append(input_warning(text, code=InputCode.UNUSED_OPTION))
    results = [[(outcome.sample, outcome.whole) for outcome in outcomes] for outcomes in by_policy]
    found = compared(read, results, tuple(outcome.sample.seed for outcome in by_policy[0]), warnings, reads)
    labelled = tuple(_labelled(policy, own) for policy, (_, own) in zip(found.policies, grid, strict=True))
    if labels:
        labelled = tuple(replace(policy, given_label=label) for policy, label in zip(labelled, labels, strict=True))
    if jobs_csv is not None:
        write_jobs(jobs_csv, _labelled_jobs(labelled, by_policy))
    return replace(found, policies=labelled)


def _only_setting(label: str, policy: PolicyWithOptions | None) -> Setting:
    first, *others = settings_of(policy)
    if others:
        raise UsageError(f"{label!r} names {len(others) + 1} policies or settings; give each a name of its own")
    return first


def _labelled_jobs(policies: Sequence[PolicyOverTime], by_policy: Sequence[Sequence[Outcome]]) -> Iterator[JobRow]:
    for policy, outcomes in zip(policies, by_policy, strict=True):
        label = policy.label
        for outcome in outcomes:
            yield from (job._replace(policy=label, queue=policy.shared_name(job.queue)) for job in outcome.jobs)


def _other_questions(main: SimulationInput, reads: Sequence[SimulationInput]) -> list[int]:
    """Return the first policy of each input whose optimum may differ from that of ``main``."""
    found: list[int] = []
    for number, read in enumerate(reads):
        if not any(is_same_problem(read, other) for other in (main, *(reads[each] for each in found))):
            found.append(number)
    return found


def _setting(choice: Choice, read: SimulationInput) -> dict[str, object]:
    """Return what gives a policy an input of its own."""
    options = choice.options or {}
    return {CONFIG: options[CONFIG]} if CONFIG in options else {"system": read.cluster.system}


def _labelled(row: PolicyOverTime, own: Mapping[str, object]) -> PolicyOverTime:
    if row.policy == OPTIMAL:  # it has no options, but may have the input of a policy that has
        row = replace(row, first=replace(row.first, options={name: option_text(name, own[name]) for name in own}))
    return replace(row, own_options=tuple(name for name in own if name in row.first.options))


def with_own_options(choice: Choice, setting: Setting) -> Choice:
    """Let a policy's own options replace the common ones. For a bundled policy, they include its flags."""
    own = dict(setting[1])
    if not is_external(choice.policy or ""):
        order, strict = own.pop("order", choice.order), own.pop("strict", choice.strict)
        if strict not in (True, False):
            raise UsageError(f"the option strict must be true or false, not {strict!r}")
        choice = replace(choice, order=str(order), strict=bool(strict))
    return replace(choice, options={**(choice.options or {}), **own}) if own else choice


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
