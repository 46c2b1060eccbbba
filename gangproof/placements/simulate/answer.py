"""The answer of a simulation of a cluster."""

from collections.abc import Iterator
from fractions import Fraction

from gangproof.inputs.about import DESIGN_POLICY, policy_title
from gangproof.output.document import Block, Details, Figure, Headline, Hint, Lines, Table
from gangproof.output.text import percent
from gangproof.placements.simulate.record import SimulationRecord
from gangproof.placements.wording.placement import (
    caveat_list,
    release_line,
    unknown_text,
    validation_line,
)
from gangproof.runtime.english import capitalised, counted
from reference.cluster import Reason, ReasonCode
from reference.cluster.amounts import resource_name
from reference.errors import series
from reference.simulation import Metrics
from reference.simulation.caveats import DURATIONS
from reference.simulation.jobs import JobState
from reference.simulation.metrics import Times

_MS = {"h": 3_600_000, "min": 60_000, "s": 1_000}


def simulation_document(result: SimulationRecord, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the outcome, the timeline, the metrics, the unfinished gangs and the caveats."""
    metrics, jobs = result.run.metrics, result.run.jobs
    yield Lines(list(_outcome(result)))
    yield Figure("When each job waits and runs, and the allocated share of each resource", lambda: _timeline(result))
    yield _times_table(metrics)
    yield _usage_table(metrics, result.cluster.system or "kubernetes")
    yield _metrics_table(metrics) if verbose else Details("More metrics", lambda: [_metrics_table(metrics)])
    if len(metrics.queues) > 1:
        queues = [
            (queue.name, f"{queue.admitted:,} of {queue.submitted:,}", percent(queue.dominant_share), _mean(queue.wait))
            for queue in metrics.queues
        ]
        yield Table(("queue", "gangs started", "dominant share", "mean wait"), queues, may_be_cut=True)
    lost = [(job.name, f"{job.state.value}: {job.reason}") for job in jobs if job.state.is_over and job.reason]
    lost += [(job.name, job.why_unfinished) for job in jobs if not job.state.is_over]
    yield Table(("unfinished gang", "why"), lost, may_be_cut=True)
    yield caveat_list([caveat for caveat in result.caveats if caveat.subject != DURATIONS])
    yield validation_line(result.has_unapplied_manifests)
    yield release_line(result.release)


def _timeline(result: SimulationRecord) -> str | None:
    from gangproof.placements.figures.timelines import timeline

    return timeline(result.run.log, result.cluster.system)


def _outcome(result: SimulationRecord) -> Iterator[Block]:
    cluster, run = result.cluster, result.run
    m = run.metrics
    nodes = counted(len(cluster.nodes), "node")
    policy = " ".join([policy_title(run.policy), *map("=".join, result.options.items())])
    head = (
        f"Under {policy}, {m.admitted:,} of {counted(m.submitted, 'gang')} started and {m.finished:,} finished, on "
        f"{nodes}."
    )
    others = [
        f"{counted(getattr(m, name), 'gang')} {name}"
        for name in ("failed", "rejected", "killed", "waiting")
        if getattr(m, name)
    ]
    if m.restarts > m.preemptions:  # a preemption counts as a restart too
        others.append(counted(m.restarts - m.preemptions, "restart") + (" from the beginning" if m.preemptions else ""))
    if m.preemptions:
        others.append(f"{counted(m.preemptions, 'preemption')} without loss of progress")
    if result.skipped_rows:
        others.append(f"{counted(result.skipped_rows, 'row')} of the trace skipped")
    yield Headline(unknown_text(result.doubts) + head)
    yield from (f"{capitalised(each.text)}." for each in result.caveats if each.subject == DURATIONS)
    if m.makespan is not None:
        yield f"The last gang finished {span(m.makespan)} after the first arrived."
    if others:
        yield f"The run ended with {series(others, len(others))}."
    if m.killed:
        yield from _killed(result)
    if result.has_drawn_ties:
        yield Hint(
            f"{policy_title(run.policy)} breaks ties between nodes at random, and this is only one run",
            command="--seeds 10 gives the mean of ten",
            python="compare_over_time(..., seeds=10) gives the mean of ten",
        )
    if result.completion_bound is not None:
        yield _bound(result.completion_bound, result.gap)


def _killed(result: SimulationRecord) -> Iterator[Block]:
    killed = [job for job in result.run.jobs if job.state is JobState.KILLED]
    timeouts = sum(Reason.of(job.reason).code is ReasonCode.PLACEHOLDER_TIMEOUT for job in killed)
    if not timeouts:
        yield f"{killed[0].name} was killed: {killed[0].reason}."
        return
    yield (
        f"YuniKorn killed {counted(timeouts, 'gang')} that had not reserved room for all pods when the placeholders "
        "timed out."
    )

    def advice(option: str) -> str:
        is_design = result.policy == DESIGN_POLICY
        gentler = f"{option} yunikorn-current, where Soft gangs go on" if is_design else "gangSchedulingStyle=Soft"
        return f"Try {gentler}, or {option} first-fit, which has no timeout"

    yield Hint(command=advice("--policy"), python=advice("the policy"))


def _usage_table(m: Metrics, system: str) -> Table:
    """Pods that hold room without running, such as placeholders, get a column only if there are any."""
    head = ["resource", "used on average"]
    rows = [[resource_name(name, system), percent(share)] for name, share in m.utilisation.items()]
    if any(m.allocation[name] != share for name, share in m.utilisation.items()):
        head.append("including pods of waiting gangs")
        rows = [[*row, percent(m.allocation[name])] for row, name in zip(rows, m.utilisation, strict=True)]
    return Table(head, rows)


def _metrics_table(m: Metrics) -> Table:
    rows: list[tuple[str, str]] = [("admission rate", percent(m.admission_rate))]
    if m.weighted_admission_rate is not None:
        rows.append(("admission rate by weight", percent(m.weighted_admission_rate)))
    rows.append(("makespan", "none finished" if m.makespan is None else span(m.makespan)))
    if m.bounded_slowdown is not None:
        rows.append(("bounded slowdown", f"{float(m.bounded_slowdown):,.2f}"))

    if m.fragmentation is not None:
        idle = m.fragmentation.of_idle
        of_idle = f", {percent(idle)} of idle GPUs" if idle is not None else ""
        rows.append(("fragmentation", f"{float(m.fragmentation.mean) / 1000:,.2f} GPUs{of_idle}"))
    hours = sum(m.node_hours.values(), Fraction(0))
    rows.append(("cost", f"{float(m.cost):,.2f} for {float(hours):,.2f} node-hours"))
    if m.jain is not None:
        rows.append(("Jain's index", f"{float(m.jain):.3f} of {counted(len(m.queues), 'queue')}"))
    return Table(["metric", "value"], rows)


def _bound(bound: Fraction, gap: Fraction | None) -> Block:
    if not gap:
        return f"OPTIMAL: no schedule without preemption has a mean completion time below {span(bound)}."
    return Hint(
        "FEASIBLE: a better schedule may exist. No schedule without preemption has a mean completion time below "
        f"{span(bound)}, and this schedule is {percent(gap)} above that",
        command="a larger --time-limit may close the gap",
        python="a larger time_limit may close the gap",
    )


def _times_table(m: Metrics) -> Block:
    head = ["time per gang", "mean", "median", "p90", "p99", "max"]
    queued = None if m.queued == m.wait else m.queued
    rows = [
        (name, *_in_one_unit(times))
        for name, times in (("wait to start", m.wait), ("total queued", queued), ("arrival to finish", m.completion))
        if times is not None
    ]
    return Table(head, rows) if rows else ""


def _in_one_unit(times: Times) -> list[str]:
    figures = (times.mean, times.median, times.percentiles[90], times.percentiles[99], times.largest)
    return [span(figure, like=times.mean) for figure in figures]


def _mean(times: Times | None) -> str:
    return "none admitted" if times is None else span(times.mean)


def span(ms: int | Fraction, *, like: int | Fraction = 0) -> str:
    """Format a duration: ``1.5 h``, ``90.0 s``, ``0``. With ``like``, use the unit that suits that duration."""
    unit, size = unit_for(like or ms)
    return f"{float(Fraction(ms, size)):,.{int(size > 1)}f} {unit}" if ms else "0"


def unit_for(ms: int | Fraction) -> tuple[str, int]:
    """Return the unit in which to show a duration, and its length in milliseconds."""
    return next((each for each in _MS.items() if ms >= 2 * each[1]), ("ms", 1))
