"""`simulate_cluster` plays jobs that arrive, run and finish on a cluster, under one scheduling policy.

A snapshot shows one decision of a scheduler, but not how long jobs wait. For that, a *trace*, which is a table of jobs
with their arrivals and durations, is played on a virtual clock. For example::

    simulate_cluster(trace="jobs.csv", nodes="16:gpu=8", policy="best-fit", gantt="run.svg")

This module checks the arguments, has the input read and the policy run, and writes the files that were asked for.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import Input, policy_name
from gangproof.inputs.node_reading import file_of
from gangproof.inputs.simulation_input import Jobs, input_files, read_inputs
from gangproof.output.spreadsheet import csv_lines
from gangproof.placements.policy_grid import one_setting
from gangproof.placements.simulate.choice import OPTIMAL, OVER_TIME, Choice
from gangproof.placements.simulate.result import Simulated
from gangproof.placements.simulate.running import run_policy
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import counting, shows_progress
from reference.framework import PolicyLike
from reference.simulation.job_table import JobRow, job_rows
from reference.simulation.log import lines


@with_checked_limits  # refuses, for example, a negative time limit
@shows_progress(counting("jobs"))  # supplies ``progress`` in a command or a notebook
def simulate_cluster(
    cluster: Input | Table | None = None,
    policy: PolicyLike | None = None,
    *,
    options: Mapping[str, object] | None = None,
    trace: Jobs | None = None,
    order: str = "fifo",
    strict: bool = False,
    seed: int = 0,
    settings: StrPath | Mapping[str, object] | None = None,
    steps_per_second: int = 10,
    log: StrPath | None = None,
    system: str | None = None,
    throughputs: StrPath | Table | None = None,
    gpu_type: str | None = None,
    time_limit: float | None = None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
    jobs_csv: StrPath | None = None,
    gantt: StrPath | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Simulated:
    """Simulate jobs that arrive, wait, run and finish on a cluster, under one policy.

    You can name any scheduler that `schedule` accepts, such as `"volcano"`, or a textbook policy, such as `"easy"` for
    EASY backfilling. The policy `"optimal"` finds the schedule with the lowest mean completion time, without preempting
    any job.

    Args:
        cluster: The cluster, as for `compare`, or a trace of jobs. A trace needs `nodes`, unless it states its machine.
        policy: A name such as `"volcano"`, `"FILE.py:NAME"`, or a function. The default is the cluster's own scheduler.
        options: Options of the policy, such as `{"scoring_strategy": "MostAllocated"}`.
        trace: The jobs with their arrivals and durations, as a file or a table. By default they are the cluster's own.
        order: The order in which a heuristic takes the gangs: `"fifo"`, `"size"` or `"density"`.
        strict: Whether a gang that cannot start blocks the gangs behind it.
        seed: The seed for random jobs, durations, failures and ties.
        settings: A JSON file or a dictionary with failures, prices, an autoscaler or a generator of jobs.
        steps_per_second: The training steps that a job of a Gavel trace makes in a second.
        log: A file that gets every event as a line of JSON.
        system: The scheduler whose gangs are read, such as `"volcano"`. By default it is the one with waiting gangs.
        throughputs: A table with the steps per second of each type of Gavel job.
        gpu_type: The GPU type to use from `throughputs`. The default is the nodes' model.
        time_limit: The seconds for the policy `optimal`, by default 60.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column and unit of each field of a trace, such as `{"duration": "run:min"}`.
        jobs_csv: A file that gets a row for each job.
        gantt: An SVG file that gets a chart of the jobs on their nodes.
        progress: A function that is called with the numbers of ended jobs and of all jobs.

    Returns:
        The result, whose `rows` have one entry for each job and `queue_rows` one for each queue. `run.metrics` has the
        totals.

    Example:
        >>> jobs = [
        ...     {"name": "long", "arrival_s": 0, "duration_s": 100, "gpus": 4},
        ...     {"name": "short", "arrival_s": 0, "duration_s": 10, "gpus": 4},
        ... ]
        >>> result = gangproof.simulate_cluster(jobs, "first-fit", nodes="1:gpu=4")
        >>> [(row["name"], row["wait_ms"]) for row in result.rows]
        [('long', 0), ('short', 100000)]
    """
    name, options = _name_and_options(policy, options)
    if time_limit is not None and name != OPTIMAL:
        raise UsageError("`time_limit` applies only to the policy optimal")
    # Before the run, refuse an output that cannot be written or that would overwrite an input.
    inputs = input_files(cluster, trace, settings, throughputs, file_of(nodes))
    check_outputs(
        (log, OutputKind.EVENT_LOG), (jobs_csv, OutputKind.JOB_RESULTS), (gantt, OutputKind.PLOT), taken=inputs
    )
    [simulation_input] = read_inputs(
        policies=[(name, options)],
        cluster=cluster,
        system=system,
        trace=trace,
        settings=settings,
        steps_per_second=steps_per_second,
        throughputs=throughputs,
        gpu_type=gpu_type,
        nodes=nodes,
        columns=columns,
    )

    choice = Choice(policy=name, options=options, order=order, strict=strict, time_limit=time_limit)
    result = run_policy(simulation_input, choice, seed, progress=progress)

    if log is not None:
        header = {"policy": result.policy, "order": order, "strict": strict, "seed": seed}
        write_text(Path(log), (line + "\n" for line in lines(header, result.run.log)), OutputKind.EVENT_LOG)
    if jobs_csv is not None:
        write_jobs(jobs_csv, job_rows(result.label, seed, result.run))
    if gantt is not None:
        from gangproof.placements.figures.gantt import gantt as gantt_chart

        write_text(Path(gantt), gantt_chart(result.run), OutputKind.PLOT)
    return result


def _name_and_options(
    policy: PolicyLike | None, options: Mapping[str, object] | None
) -> tuple[str | None, Mapping[str, object] | None]:
    """Load a policy, which may be a name, a user's file or a function. None stays None: the cluster's own scheduler."""
    if isinstance(policy, list | tuple):
        raise UsageError("simulate_cluster runs one policy; use compare_over_time for several")
    policy, options = one_setting(policy, options)  # a name may carry options, as in "easy:backfill=none"
    # Beside the usual names, those of OVER_TIME are valid here: policies that need the durations of the jobs.
    return policy_name(policy, *OVER_TIME), options


def write_jobs(path: StrPath, jobs: Iterable[JobRow]) -> None:
    """Write the file of ``--jobs-csv``."""
    write_text(Path(path), csv_lines(itertools.chain([JobRow._fields], jobs)), OutputKind.JOB_RESULTS)
