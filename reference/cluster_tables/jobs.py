"""Reads a table of jobs that wait or run now.

    name   gpus  nodes  state
    serve  4     n1     running      runs on n1
    train  8                         waits
    old    2     n2     completed    takes no part

The readers of traces know how to read the amounts. So this module first decides the state of each row, and then hands
them the table without the columns of nodes and states, and without the rows that take no part.
"""

from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass, field

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Cluster
from reference.cluster.node import DEVICE
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.job_columns import (
    ACTIVITY_FIELDS,
    is_blank,
    is_like_amount,
    job_sheet,
    mapped_name,
    nodes_column,
    plain_name,
    state_column,
)
from reference.cluster_tables.node_table import NodeTable, Note
from reference.cluster_tables.running import Whereabouts
from reference.cluster_tables.slurm_doubts import SlurmQueue
from reference.cluster_tables.states import JobState, job_state
from reference.cluster_tables.totals import without_totals
from reference.errors import InputError, input_warning, sample
from reference.manifests.quantity import is_gpu
from reference.parsing import tables
from reference.parsing.sheets import Sheet
from reference.parsing.unread_columns import mapped_fields
from reference.simulation.traces.read import STEPS_PER_SECOND, parse_trace
from reference.simulation.traces.rows import Trace


@dataclass(frozen=True, slots=True)
class CurrentJobs:
    """``trace`` has the waiting jobs in their order, and those that are ``running``."""

    trace: Trace
    table: NodeTable
    """The nodes, with anything that the jobs show about them."""
    running: Mapping[str, Whereabouts] = field(default_factory=dict)
    notes: tuple[Note, ...] = ()
    slurm: SlurmQueue | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class _Activity:
    """Which rows run, and which take no part. By default every row waits."""

    columns: Set[str] = frozenset()
    """The columns that say so."""
    hosts_by_line: Mapping[int, str] = field(default_factory=dict)
    """The list of nodes of each running job."""
    lines_left_out: Set[int] = frozenset()
    warnings: tuple[Diagnostic, ...] = ()


def read_jobs(
    file: str, text: str, cluster: Cluster, table: NodeTable, columns: Mapping[str, str], *, all_wait: bool = False
) -> CurrentJobs:
    """``table`` describes the nodes of ``cluster``. ``all_wait`` ignores nodes and states. Raises InputError."""
    other_columns = {name: column for name, column in columns.items() if name not in ACTIVITY_FIELDS}

    def trace_of(text: str) -> Trace:
        return parse_trace(
            file,
            text,
            cluster,
            STEPS_PER_SECOND,
            throughputs=None,
            columns=other_columns,
            reads_times=False,
            has_queues=table.has_queues,
        )

    if (whole := job_sheet(file, text, columns)) is None:
        if other_columns != columns:
            raise InputError("the fields nodes and state need a table with those columns", "", file)
        return CurrentJobs(trace_of(text), table)
    sheet, about_totals = _without_totals(whole, cluster, mapped_fields(other_columns))
    activity = _all_waiting(sheet, table, columns) if all_wait else _activity_of(sheet, table, columns)
    sheet = sheet.without(activity.lines_left_out, activity.columns)
    trace = trace_of(text if sheet == whole and sheet.is_csv else sheet.as_csv())
    running = _whereabouts(file, trace, activity.hosts_by_line)
    return CurrentJobs(trace, table, running, (*about_totals, *activity.warnings))


def _all_waiting(sheet: Sheet, table: NodeTable, columns: Mapping[str, str]) -> _Activity:
    """A row that names nodes is a part of their figures of use, so it would count twice. In a log, all rows do."""
    of_nodes = nodes_column(sheet, columns, table)
    cells = sheet.column(of_nodes) if of_nodes and table.states_use else {}
    lines = {line for line, cell in cells.items() if not is_blank(cell)}
    return _Activity(
        columns={of_nodes, state_column(sheet, columns)} - {""},
        lines_left_out=lines if len(lines) < len(sheet.rows) else set(),
    )


def _activity_of(sheet: Sheet, table: NodeTable, columns: Mapping[str, str]) -> _Activity:
    """A log has states too, so they count only if something else shows that the table is about the present.

    Otherwise they stay an unread column, unless they cannot tell the jobs apart.
    """
    of_nodes = nodes_column(sheet, columns, table)
    of_states = state_column(sheet, columns)
    is_about_present = of_nodes or "state" in columns or table.states_use or table.is_strict
    if not is_about_present:
        words = sheet.column(of_states).values() if of_states else ()
        stated = {JobState.WAITING if is_blank(word) else job_state(word) for word in words}
        return _Activity(columns={of_states}) if stated in ({JobState.WAITING}, {JobState.ENDED}) else _Activity()
    cells = sheet.column(of_nodes) if of_nodes else {}
    hosts = {line: cell for line, cell in cells.items() if not is_blank(cell)}
    states = _states(sheet, of_states, hosts)
    if set(states.values()) == {JobState.ENDED}:  # a log after all
        return _Activity(columns={of_nodes, of_states} - {""})

    running = [line for line, state in states.items() if state is JobState.RUNNING]
    warnings = []
    if without_nodes := [line for line in running if line not in hosts]:
        if not table.states_use:
            problem = "the job runs, but names no nodes; add them in a column nodes"
            raise InputError(problem, "", sheet.file, without_nodes[0])
        warnings.append(input_warning(without_nodes_warning([f"line {line}" for line in without_nodes]), sheet.file))
    if inactive := [line for line, state in states.items() if state in (JobState.HELD, JobState.ENDED)]:
        text = f"left out {len(inactive):,} of {len(states):,} rows, which have ended or are held"
        warnings.append(input_warning(text, sheet.file, inactive[0]))
    return _Activity(
        columns={of_nodes, of_states} - {""},
        hosts_by_line={line: hosts[line] for line in running if line in hosts},
        lines_left_out={*without_nodes, *inactive},
        warnings=tuple(warnings),
    )


def _states(sheet: Sheet, column: str, hosts: Mapping[int, str]) -> dict[int, JobState]:
    """Return the state of each line. A row without one runs if it names nodes."""
    words = sheet.column(column) if column else {}
    states = {}
    for line in sheet.rows:
        word = words.get(line, "")
        if is_blank(word):
            states[line] = JobState.RUNNING if line in hosts else JobState.WAITING
        elif (state := job_state(word)) is None:
            problem = f"{column}={word} is not understood; write pending, running, held or completed"
            raise InputError(problem, "", sheet.file, line)
        elif state is JobState.WAITING and line in hosts:
            problem = "the job waits, but names nodes; to restrict its nodes, use node_selector"
            raise InputError(problem, "", sheet.file, line)
        else:
            states[line] = state
    return states


def _whereabouts(file: str, trace: Trace, hosts_by_line: Mapping[int, str]) -> dict[str, Whereabouts]:
    """The reader of a log may skip a row with a warning, but a skipped running job would leave its nodes idle."""
    names_by_line = dict(zip(trace.lines, (job.name for job in trace.workload.jobs), strict=False))
    whereabouts = {}
    for line, hosts in hosts_by_line.items():
        if line not in names_by_line:
            raise InputError(f"the running job cannot be read{_why_skipped(trace, line)}", "", file, line)
        whereabouts[names_by_line[line]] = Whereabouts(line, tuple(hosts_of(hosts, file, line)))
    return whereabouts


def _why_skipped(trace: Trace, line: int) -> str:
    """Return a colon and the cause, if a warning names this line as the first that was skipped."""
    for warning in trace.warnings:
        if warning.place and warning.place.line == line and "cause" in warning.details:
            return f": {warning.details['cause']}"
    return ""


def without_nodes_warning(jobs: Sequence[str]) -> str:
    """Return the warning for running jobs that name no nodes."""
    return (
        f"running jobs name no nodes ({sample(list(jobs), 3)}), so they count only as part of the usage that the "
        "table of nodes states"
    )


def _without_totals(sheet: Sheet, cluster: Cluster, mapping: Mapping[str, str]) -> tuple[Sheet, tuple[Diagnostic, ...]]:
    """Tell ``without_totals`` which columns have the name and the amounts, and which row is too large to be a job."""
    by_plain_name = {plain_name(column): column for column in sheet.head.columns}

    def column_of(name: str) -> str:
        return by_plain_name.get(mapped_name(mapping.get(name, name)), "")

    amounts = [column for column in sheet.head.columns if is_like_amount(column)]
    amounts += [column_of(name) for name in mapping if is_like_amount(name) and column_of(name) not in amounts]
    gpus_of_nodes = (amount for node in cluster.nodes for name, amount in node.capacity.items() if is_gpu(name))
    most_gpus = max(gpus_of_nodes, default=0)

    def fits_no_node(row: Mapping[str, str]) -> bool:
        gpus = tables.whole_number(row.get(column_of("gpus"), "")) or 0
        return 0 < most_gpus < gpus * DEVICE

    return without_totals(sheet, column_of("name"), amounts, fits_no_node)
