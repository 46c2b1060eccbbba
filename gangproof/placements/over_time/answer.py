"""The answer of a comparison of policies over time."""

import math
from collections.abc import Callable, Iterator
from fractions import Fraction

from gangproof.output.document import Block, Figure, Headline, Hint, Lines, Table
from gangproof.output.text import WIDTH
from gangproof.placements.over_time.record import OverTimeRecord, PolicyOverTime, QueueOverTime
from gangproof.placements.simulate.answer import span, unit_for
from gangproof.placements.wording.placement import caveat_list, release_line, unknown_text, validation_line
from gangproof.runtime.english import counted
from reference.errors import series
from reference.simulation.estimates import Estimate
from reference.simulation.jobs import JobState

_MAX_LABEL = 24
_LEGEND = (
    "The wait runs from a job's arrival to its start, and completion to its finish. Both are means over the jobs. "
    "99 % of the jobs wait no longer than the p99 wait. The slowdown is a job's completion time divided by its run "
    "time."
)


def over_time_document(result: OverTimeRecord) -> Iterator[Block]:
    """Yield the table, what it means, the waits by queue, the charts of the first seed, and the caveats."""
    from gangproof.placements.figures.over_time import timelines, waits

    yield Lines([Headline(_headline(result)), _best_and_worst(result)])
    yield from _tables(*columns(result))
    yield _LEGEND
    yield Lines(list(notes(result)))
    yield _queue_table(result)
    runs = [(row.label, row.first.run.jobs) for row in result.policies]
    seed = f", seed {result.seeds[0]}" if len(result.seeds) > 1 else ""
    yield Figure("The jobs that wait and run under each policy", lambda: timelines(runs, seed))
    yield Figure("The share of the jobs that have started after each wait", lambda: waits(runs, seed))
    yield caveat_list(result.caveats)
    yield validation_line(result.has_unapplied_manifests)
    yield release_line(result.release)


def _tables(head: list[str], rows: list[list[str]]) -> Iterator[Table]:
    """Yield the table, and another with the columns that do not fit. A very long label gets a line of its own."""
    widths = [max(map(len, column)) for column in zip(head, *rows, strict=True)]
    first, room = list(range(1, len(head))), WIDTH - min(widths[0], _MAX_LABEL)
    for name in ("p99 wait", "queued", "slowdown"):
        if sum(2 + widths[i] for i in first) > room:
            first = [i for i in first if not head[i].startswith(name)]
    for kept in filter(None, (first, [i for i in range(1, len(head)) if i not in first])):
        titles, *cells = ([row[i] for i in (0, *kept)] for row in (head, *rows))
        yield Table(titles, cells)


def _headline(result: OverTimeRecord) -> str:
    """Return what was simulated."""
    jobs, seeds = result.policies[0].samples[0].metrics.submitted, result.seeds
    text = f"gangproof simulated {counted(jobs, 'job')} on {counted(len(result.snapshot.nodes), 'node')}"
    text += f", with the seeds {seeds[0]} to {seeds[-1]}." if len(seeds) > 1 else "."
    common = dict.fromkeys(
        f"{n}={value}" for row in result.policies for n, value in row.first.options.items() if n not in row.own_options
    )
    if common:
        text += f" The policies have {series(common, len(common))}."
    if result.skipped_rows:
        text += f" It skipped {counted(result.skipped_rows, 'row')} of the trace."
    return unknown_text(result.doubts) + text


def _best_and_worst(result: OverTimeRecord) -> str:
    """Means are comparable only if all jobs finish under every policy, and by the same rules."""
    if any(row.unfinished.mean or row.dropped_rules for row in result.policies):
        return ""
    means = {row.label: row.completion.mean for row in result.policies if row.completion}
    if len(means) < 2:
        return ""
    least, most = min(means.values()), max(means.values())
    if least == most:
        return "On average, jobs finish equally soon under all these policies."
    first, last = (series([label for label in means if means[label] == mean], 3) for mean in (least, most))
    return f"On average, a job finished {span(least)} after its arrival under {first}, and {span(most)} under {last}."


def columns(result: OverTimeRecord) -> tuple[list[str], list[list[str]]]:
    """Return the head and the rows of the table. All times have one unit, so that they compare at a glance."""
    unit, size = _unit(result)

    def time(ms: float) -> str:
        return f"{ms / size:,.1f}"

    cells = {
        f"completion, {unit}": [_cell(row.completion, time) for row in result.policies],
        f"wait, {unit}": [_cell(row.wait, time) for row in result.policies],
        f"queued, {unit}": [_cell(row.queued, time) for row in result.policies],
        f"p99 wait, {unit}": [_cell(row.p99_wait, time) for row in result.policies],
        "slowdown": [_cell(row.bounded_slowdown, "{:,.2f}".format) for row in result.policies],
    }
    if all(row.queued == row.wait for row in result.policies):
        del cells[f"queued, {unit}"]
    if any(row.never_started.mean for row in result.policies):
        cells["never start"] = [_count(row.never_started) for row in result.policies]
    if any(row.unfinished.mean != row.never_started.mean for row in result.policies):
        cells["never end"] = [_count(row.unfinished) for row in result.policies]
    if result.status:
        cells["excess, %"] = list(map(_excess_cell, result.policies))
    labels = [row.label + " *" * bool(row.dropped_rules) for row in result.policies]
    return ["policy", *cells], [list(row) for row in zip(labels, *cells.values(), strict=True)]


def _queue_table(result: OverTimeRecord) -> Block:
    """Return the waits of each queue under each policy, which show who pays for a better mean."""
    by_queue: dict[str, list[tuple[str, QueueOverTime]]] = {}
    for policy in result.policies:
        for queue in policy.queues:
            by_queue.setdefault(queue.name, []).append((policy.label, queue))
    if len(by_queue) < 2:
        return ""
    unit, size = _unit(result)
    has_never = any(policy.never_started.mean for policy in result.policies)

    def time(ms: float) -> str:
        return f"{ms / size:,.1f}"

    def spread(name: str) -> Fraction:
        means = [queue.wait.mean for _, queue in by_queue[name] if queue.wait]
        return max(means, default=Fraction(0)) - min(means, default=Fraction(0))

    rows = []
    for name in sorted(by_queue, key=spread, reverse=True):  # a table that is cut keeps the largest changes
        for label, queue in by_queue[name]:
            never = [_count(queue.never_started)] if has_never else []
            rows.append([name, label, _count(queue.jobs), _cell(queue.wait, time), *never])
    never_head = ["never start"] if has_never else []
    return Table(["queue", "policy", "jobs", f"wait, {unit}", *never_head], rows, may_be_cut=True)


def _unit(result: OverTimeRecord) -> tuple[str, int]:
    return unit_for(min((row.completion.mean for row in result.policies if row.completion), default=0) // 10)


def _cell(estimate: Estimate | None, show: Callable[[float], str]) -> str:
    if estimate is None:
        return "-"
    margin = f" ± {show(estimate.margin)}" if estimate.margin is not None else ""
    return show(float(estimate.mean)) + margin


def _count(estimate: Estimate) -> str:
    return f"{float(estimate.mean):,.1f}".removesuffix(".0")


def _excess_cell(row: PolicyOverTime) -> str:
    """Return the excess, or the range in which it lies, rounded outwards."""
    if row.gap is None or row.least_gap is None or row.gap == row.least_gap:
        return _cell(row.gap, lambda share: f"{100 * share:,.1f}")
    digits = 0 if row.gap.mean - row.least_gap.mean > Fraction(1, 20) else 1
    low, high = math.floor(row.least_gap.mean * 100 * 10**digits), math.ceil(row.gap.mean * 100 * 10**digits)
    return f"{low / 10**digits:,.{digits}f} to {high / 10**digits:,.{digits}f}"


def notes(result: OverTimeRecord) -> Iterator[Block]:
    """Yield how to read the table."""
    yield from dict.fromkeys(f"(*) {each.text}" for row in result.policies for each in row.dropped_rules)
    if len(result.seeds) > 1:
        yield "Figures are means over the seeds, with 95 % confidence intervals."
    elif drawing := [policy.label for policy in result.policies if policy.first.has_drawn_ties]:
        statement = f"Under {series(drawing)}, ties between nodes are broken at random, and this is only one run"
        yield Hint(statement, command="--seeds 10 gives the mean of ten", python="seeds=10 gives the mean of ten")
    if len({row.unfinished.mean for row in result.policies}) > 1:
        yield (
            "The policies finish different numbers of jobs, and the means cover only those jobs. A policy may look "
            "better because it finishes fewer."
        )
    for row in result.policies:
        if failed := [job for job in row.first.run.jobs if job.state is JobState.FAILED]:
            example = f"{failed[0].name}: {failed[0].reason}"
            yield f"Under {row.label}, {counted(len(failed), 'job')} failed, such as {example}."
        if waiting := [job for job in row.first.run.jobs if not job.state.is_over]:
            more = f" ({len(waiting) - 1:,} more never end)" if len(waiting) > 1 else ""
            yield f"Under {row.label}, {waiting[0].name} {waiting[0].why_unfinished}{more}."
    if (bound := result.completion_bound) is not None:
        yield bound_text(bound, is_proved=result.status == "optimal", unit=_unit(result))
        if others := [row.label for row in result.policies if row.first.status][1:]:
            yield f"A policy with other quotas or rules is measured against its own optimum: {series(others)}."
        resuming = [row.label for row in result.policies if any(each.metrics.preemptions for each in row.samples)]
        if resuming:
            yield (
                f"There is no excess for {series(resuming)}, because jobs that resume after preemption can beat that "
                "optimum."
            )
        if any(row.gap is None and row.label not in resuming for row in result.policies):
            yield (
                "The table shows no excess for a policy that finishes other jobs than optimal, or ignores a rule "
                "such as topology."
            )


def bound_text(bound: Fraction, *, is_proved: bool, unit: tuple[str, int] | None = None) -> Block:
    """Return what the excess refers to. ``unit`` is that of the table above it."""
    time = f"{float(bound / unit[1]):,.1f} {unit[0]}" if unit else span(bound)
    if is_proved:
        return (
            f"The excess is how far a policy's mean completion time lies above {time}, the least that is possible "
            "without preemption."
        )
    return Hint(
        "The excess is how far a policy's mean completion time lies above the least that is possible without "
        f"preemption. That optimum is not proved, so each excess is a range. The optimum is between {time} and the "
        "time in the row optimal",
        command="a larger --time-limit may narrow the range",
        python="a larger time_limit may narrow the range",
    )
