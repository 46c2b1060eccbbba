"""`simulate_cluster` plays jobs that arrive, run and finish on a cluster, under one policy.

It reads the input, leaves the run to `running`, and writes the files that were asked for.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import Input, policy_name
from gangproof.inputs.node_reading import file_of
from gangproof.inputs.simulation_input import Jobs, input_files, read_input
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


@with_checked_limits
@shows_progress(counting("jobs"))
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
    """Simulate the jobs of ``trace``, by default random ones, under a policy or the cluster's own scheduler.

    The policy ``optimal`` searches for the least mean completion time, for ``time_limit`` seconds (60 by default).
    A trace needs no cluster if it states its machine, or with ``nodes`` such as ``16:gpu=8``. ``columns`` maps the
    fields of a job to ``COLUMN[:UNIT]`` of any table. ``log``, ``jobs_csv`` and ``gantt`` are files to write.
    ``progress`` gets the number of ended jobs and of all jobs.
    """
    if isinstance(policy, list | tuple):
        raise UsageError("simulate_cluster runs one policy; use compare_over_time for several")
    # A name may carry options, as in "easy:backfill=none". None stays None, and means the cluster's own scheduler.
    policy, options = one_setting(policy, options)
    # OVER_TIME has the further names that are valid here: policies that need the durations of the jobs.
    policy = policy_name(policy, *OVER_TIME)
    if time_limit is not None and policy != OPTIMAL:
        raise UsageError("`time_limit` applies only to the policy optimal")
    # Before the run, refuse an output that cannot be written or that would overwrite an input.
    inputs = input_files(cluster, trace, settings, throughputs, file_of(nodes))
    check_outputs(
        (log, OutputKind.EVENT_LOG), (jobs_csv, OutputKind.JOB_RESULTS), (gantt, OutputKind.PLOT), taken=inputs
    )
    # `settings` has failures, prices, the autoscaler and the job generator. `steps_per_second`, `throughputs` and
    # `gpu_type` turn the training steps of a Gavel trace into durations.
    files = cluster, system, trace, settings, steps_per_second, throughputs, gpu_type, nodes, columns
    read = read_input(*files, policy=policy, options=options)
    # `order` sorts the waiting gangs for a heuristic. With `strict`, a gang that cannot start blocks those behind it.
    result = run_policy(read, Choice(policy, options, order, strict, time_limit), seed, progress=progress)
    if log is not None:
        head = {"policy": result.policy, "order": order, "strict": strict, "seed": seed}
        write_text(Path(log), (line + "\n" for line in lines(head, result.run.log)), OutputKind.EVENT_LOG)
    if jobs_csv is not None:
        write_jobs(jobs_csv, job_rows(result.label, seed, result.run))
    if gantt is not None:
        from gangproof.placements.figures.gantt import gantt as gantt_chart

        write_text(Path(gantt), gantt_chart(result.run), OutputKind.PLOT)
    return result


def write_jobs(path: StrPath, jobs: Iterable[JobRow]) -> None:
    """Write the file of ``--jobs-csv``."""
    write_text(Path(path), csv_lines(itertools.chain([JobRow._fields], jobs)), OutputKind.JOB_RESULTS)
