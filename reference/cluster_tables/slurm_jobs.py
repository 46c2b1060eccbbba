"""Reads the jobs that wait or run now, from ``squeue`` or ``sacct``.

A job that waits for a dependency, a hold or a limit would not start on any nodes, so it takes no part.
"""

import contextlib
import functools
import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Set
from dataclasses import replace
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Effect, TaskGroup
from reference.cluster.gang import NOBODY, User
from reference.cluster.omissions import Omission
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.jobs import CurrentJobs, without_nodes_warning
from reference.cluster_tables.node_table import UNKNOWN_ROOM, NodeTable
from reference.cluster_tables.running import Whereabouts
from reference.cluster_tables.slurm_demands import Demands, GpusNotShown
from reference.cluster_tables.slurm_doubts import Ambiguity, SlurmQueue
from reference.cluster_tables.slurm_fields import SQUEUE, is_empty, lacking, slurm_sheet
from reference.cluster_tables.slurm_gres import gres_of_job, with_gres
from reference.cluster_tables.slurm_nodes import with_owners
from reference.cluster_tables.slurm_requests import Request, Requests
from reference.cluster_tables.slurm_row import NO_ROOM, Row, exclusive_to
from reference.cluster_tables.slurm_rules import NotModelled
from reference.cluster_tables.slurm_running import RunningJobs
from reference.cluster_tables.states import JobState, job_state
from reference.errors import InputError, input_warning, sample, series, shorten
from reference.parsing.harmless_columns import OF_SQUEUE
from reference.parsing.sheets import Sheet
from reference.parsing.unread_columns import foreign_columns
from reference.simulation.traces.queues import leaves_by_name, leaves_for
from reference.simulation.traces.rows import Trace
from reference.simulation.traces.slurm import SACCT, columns_beyond_sacct, is_sacct, sacct_rows
from reference.simulation.traces.slurm_features import PARTITION_LABEL
from reference.simulation.traces.values import NoJob, is_unknown
from reference.simulation.workload import Job, Workload

_SQUEUE_HEADER: Final = re.compile(
    r"^(?!.*GPU)(.*(TRES_ALLOC|NODELIST\(REASON\))|(?=.*\bJOBID\b)(?=.*\bST(ATE)?\b).*(PARTITION|NODELIST|TRES))|^JobId=",
    re.MULTILINE,
)
_SACCT: Final = {
    "JobIDRaw": "JOBID",
    "JobID": "JOBID",
    "State": "STATE",
    "Partition": "PARTITION",
    "Priority": "PRIORITY",
    "Constraints": "FEATURES",
    "Reservation": "RESERVATION",
    "NodeList": "NODELIST",
    "Exclusive": "EXCLUSIVE",
    "ReqTRES": "TRES_ALLOC",
}
_EARLIER_ATTEMPTS: Final = frozenset({"REQUEUED", "RESIZING"})
"""In the accounting, a row with such a state has ended."""
_FOR_NODES: Final = re.compile("|Resources|Priority|SchedDefer|Nodes required for job.*")
"""The reasons of a job that would start if it got nodes."""
_TASKS: Final = "[0-9]{1,9}(?:-[0-9]{1,9}(?::[1-9][0-9]{0,8})?)?"
_ARRAY: Final = re.compile(rf"([0-9]+)_\[({_TASKS}(?:,{_TASKS})*)(?:%([0-9]{{1,9}}))?\]")
_JOB_ID: Final = re.compile(r"[0-9]+([_+][0-9]+)?")
_DEFAULT_WIDTH: Final = 20
_MAX_TASKS: Final = 100_000
_WITH_FIELD_EXCLUSIVE: Final = (26, 5)
"""From this release, OVER_SUBSCRIBE is NO for ordinary jobs too, and only the field Exclusive shows --exclusive."""


def is_squeue(text: str) -> bool:
    """Return whether the text has a header of squeue."""
    return bool(_SQUEUE_HEADER.search(text[:4096]))


def read_slurm_jobs(file: str, text: str, cluster: Cluster, table: NodeTable, harmless: Set[str]) -> CurrentJobs | None:
    """Return None for another format, and for an accounting that has only ended jobs. Raises InputError."""
    if is_squeue(text):
        sheet = slurm_sheet(file, text, ("JOBID", "TRES_ALLOC", "NODELIST(REASON)"), SQUEUE)
        jobs = _Queue(file, dict(_squeue(file, sheet)), cluster, table, SQUEUE).jobs()
        unread = foreign_columns(file, sheet.head, OF_SQUEUE | harmless)
    elif is_sacct(text) and (rows := _sacct(file, text)):
        jobs = _Queue(file, rows, cluster, table, SACCT).jobs()
        unread = columns_beyond_sacct(file, text, harmless)
    else:
        return None
    return replace(jobs, trace=jobs.trace.with_doubts(unread))


def _squeue(file: str, sheet: Sheet) -> Iterator[tuple[int, Row]]:
    columns = sheet.head.columns
    if "JOBID" not in columns or not {"ST", "STATE"} & set(columns):
        raise lacking("the jobs have no JOBID or no STATE", SQUEUE, file, sheet.head.line)
    if "TRES_ALLOC" in columns and max(map(len, sheet.column("TRES_ALLOC").values()), default=0) == _DEFAULT_WIDTH:
        raise lacking(f"TRES_ALLOC is cut off at {_DEFAULT_WIDTH} characters", SQUEUE, file, sheet.head.line)
    for line, cells in sheet.rows.items():
        # Of two columns JOBID, the first has the tasks of an array.
        row = {name: "" if is_empty(cell) else cell for name, cell in reversed(list(zip(columns, cells, strict=True)))}
        row.setdefault("STATE", row.get("ST", ""))
        if row.get("HET_JOB_ID") and row.get("HET_JOB_OFFSET"):  # the field JobId hides that it is a component
            row["JOBID"] = f"{row['HET_JOB_ID']}+{row['HET_JOB_OFFSET']}"
        if "GRES" in row:  # before Slurm 18.08
            row.setdefault("TRES_PER_NODE", row["GRES"])
        if (both := row.get("NODELIST(REASON)")) is not None:
            reason = both[1:].removesuffix(")") if both.startswith("(") else ""
            row.setdefault("REASON", "" if is_empty(reason) else reason)
            row.setdefault("NODELIST", "" if reason else both)
        yield line, row


def _sacct(file: str, text: str) -> dict[int, Row]:
    """Return the rows as squeue would print them, or none if all jobs have ended."""
    latest: dict[str, tuple[int, Row]] = {}  # a requeued or resized job has several rows, and exports may overlap
    broken = []
    for line, cells in sacct_rows(file, text):
        if isinstance(cells, int):
            broken.append(line)
        elif "." not in (row := _as_in_squeue(cells))["JOBID"]:  # otherwise it is a step
            latest[row["JOBID"]] = line, row
    rows = dict(sorted(latest.values()))
    states = {row.get("STATE", "") for row in rows.values()} - _EARLIER_ATTEMPTS
    if {JobState.WAITING, JobState.RUNNING}.isdisjoint(map(job_state, states)):
        return {}
    if broken:
        raise lacking("the row has another number of values than the header", SACCT, file, broken[0])
    return rows


def _as_in_squeue(cells: Row) -> Row:
    """sacct's own Reason is not the current one, so a row gets a REASON only if other cells show one."""
    row = {own: "" if is_empty(cells[name]) else cells[name] for name, own in _SACCT.items() if name in cells}
    if "State" not in cells and {"Start", "End"} <= cells.keys():
        row["STATE"] = "PENDING" if is_unknown(cells["Start"]) else "RUNNING"
        row["STATE"] = row["STATE"] if is_unknown(cells["End"]) else "COMPLETED"
    if cells.get("AllocTRES"):
        row["TRES_ALLOC"] = cells["AllocTRES"]
    if row.get("STATE") == "REQUEUED":  # sacct lists the next attempt as soon as it is eligible
        row["REASON"] = "their next attempt"
    elif cells.get("Priority") == "0" or ("Eligible" in cells and is_unknown(cells["Eligible"])):
        row["REASON"] = "a hold or a dependency"
    return row


class _Queue:
    def __init__(self, file: str, rows: dict[int, Row], cluster: Cluster, table: NodeTable, command: str) -> None:
        self._file = file
        self._rows = rows
        self._cluster = cluster
        self._command = command
        self._table = with_gres(table, self._asked_gres())
        has_gpus = table.slurm.tres_has_gpus or any("gres/gpu" in row.get("TRES_ALLOC", "") for row in rows.values())
        self._demands = Demands(self._table, tres_has_gpus=has_gpus)
        self._requests = Requests(self._demands)
        self._running_jobs = RunningJobs(self._demands)
        self._gangs: dict[str, Application] = {}
        self._queues = leaves_by_name(cluster)
        self._running: dict[str, Whereabouts] = {}
        self._waiting = SlurmQueue(shows_requeue=all("BATCH_FLAG" in row and "REQUEUE" in row for row in rows.values()))
        self._left_out = defaultdict[str, list[str]](list)
        """The jobs that take no part, by what they wait for."""
        self._without_nodes: list[str] = []
        self._holds_whole_nodes: list[bool] = []
        """For each running job with OVER_SUBSCRIBE=NO."""
        self._owners: dict[str, str] = {}
        self._mixed_nodes: dict[str, str] = {}
        self._seen: dict[str, Row] = {}
        started = (row["JOBID"] for row in rows.values() if job_state(row["STATE"]) is JobState.RUNNING)
        self._running_tasks = Counter(name.partition("_")[0] for name in started)

    def _asked_gres(self) -> Iterator[str]:
        for row in self._rows.values():
            with contextlib.suppress(NoJob):  # if the row matters, `jobs` reports it
                yield from gres_of_job(row, 1, 1)

    def jobs(self) -> CurrentJobs:
        self._check_partitions()
        rows = sorted(self._rows.items(), key=lambda item: (item[1]["STATE"] != "EXPEDITING", _by_priority(item[1])))
        for line, row in sorted(rows, key=lambda item: job_state(item[1]["STATE"]) is not JobState.RUNNING):
            try:
                self._add(line, row)
            except NoJob as error:
                problem = error.cause + (f" (found {shorten(error.example)!r})" if error.example else "")
                command = SQUEUE if isinstance(error, GpusNotShown) else self._command
                raise lacking(problem, command, self._file, line) from None
            except InputError as error:
                raise InputError(error.found, error.expected, self._file, line) from None
        # The components of a heterogeneous job start together.
        absent = {name.partition("+")[0] for names in self._left_out.values() for name in names if "+" in name}
        unmodelled = {job.name: job for job in self._waiting.unmodelled if job.name not in absent}
        self._waiting.unmodelled = list(unmodelled.values())
        gangs = [gang for name, gang in self._gangs.items() if name not in absent and name not in unmodelled]
        jobs = tuple(Job(gang, 0, (1,) * len(gang.task_groups)) for gang in gangs)
        assumptions = tuple(self._assumptions()) if len(gangs) > len(self._running) else ()
        caveats = tuple(Caveat("Slurm's rows", text, effects=Effect.NONE) for text in assumptions)
        warnings = tuple(input_warning(text, self._file) for text in (*self._warnings(), *assumptions))
        return CurrentJobs(
            Trace(Workload(jobs), warnings, caveats=caveats),
            with_owners(self._table, self._owners),
            self._running,
            tuple(self._omissions()),
            self._waiting,
        )

    def _omissions(self) -> Iterator[Omission]:
        for node in dict.fromkeys(self._mixed_nodes.values()):
            gangs = {name: Effect.ADMITS for name, own in self._mixed_nodes.items() if own == node}
            text = f"Slurm may also use {node} for one of its types of GPU, but its room for each type is unknown"
            yield Omission(UNKNOWN_ROOM, text, gangs)

    def _check_partitions(self) -> None:
        of_jobs = {row.get("PARTITION") for row in self._rows.values()}
        of_nodes = {node.labels.get(PARTITION_LABEL) for node in self._cluster.nodes}
        if of_jobs == {None} and len(of_nodes) > 1:
            raise lacking(
                "the nodes are in several partitions, but the jobs name none", self._command, self._file, None
            )
        if of_nodes == {None} and len(of_jobs) > 1 and (command := self._table.slurm.command):
            raise lacking(
                "the jobs are in several partitions, but the nodes name none", command, self._table.file, None
            )

    def _add(self, line: int, row: Row) -> None:
        name = row["JOBID"]
        if (state := job_state(row["STATE"])) is None:
            raise NoJob("the state is not understood", row["STATE"])
        if state is JobState.ENDED:
            return
        if not (_JOB_ID.fullmatch(name) or _ARRAY.fullmatch(name)):
            if "_[" in name:  # Slurm shortens a list of tasks at any width
                raise InputError(f"the tasks of {name} are cut off; run the command with SLURM_BITSTR_LEN=0", "")
            raise NoJob("the job's ID is cut off", name)
        if self._seen.setdefault(name, row) is not row:  # as with squeue --priority, for each partition
            raise NoJob("a job is listed twice", name)
        if state is JobState.RUNNING:
            self._add_running(line, row)
        elif state is JobState.HELD or not _FOR_NODES.fullmatch(row.get("REASON", "")):
            self._left_out[row.get("REASON", "").partition(",")[0] or row["STATE"]].append(name)
        else:
            self._add_waiting(row)

    def _add_running(self, line: int, row: Row) -> None:
        name = row["JOBID"]
        if not row.get("NODELIST"):
            if not self._table.states_use:
                raise NoJob(f"{name} runs, but its nodes are not shown")
            self._without_nodes.append(name)
            return
        hosts = tuple(hosts_of(row["NODELIST"], self._file, line))
        self._add_pods(row, name, (self._running_jobs.task_group(row, name, hosts),))
        if exclusive := exclusive_to(row):
            self._owners.update(dict.fromkeys(hosts, row.get("USER", "") if exclusive == "user" else ""))
        self._running[name] = Whereabouts(line, hosts, has_totals=True)
        if row.get("OVER_SUBSCRIBE") == "NO":
            self._holds_whole_nodes.append(self._running_jobs.holds_whole_nodes(row, hosts))

    def _add_pods(self, row: Row, name: str, groups: tuple[TaskGroup, ...]) -> None:
        queue = self._queues.get(row.get("PARTITION", "").lower()) or leaves_for(self._cluster)[0]
        earlier = self._gangs[name].task_groups if name in self._gangs else ()
        user = User(row["USER"]) if row.get("USER") else NOBODY
        self._gangs[name] = Application(name, queue, (*earlier, *groups), user=user)

    def _add_waiting(self, row: Row) -> None:
        waiting = self._waiting
        for name in self._tasks(row["JOBID"]):
            gang, plus, component = name.partition("+")
            waiting.ranks.setdefault(gang, len(waiting.ranks))
            if row.get("REASON") == NO_ROOM:
                waiting.without_room.add(gang)
            try:
                request = self._request(row, name)
            except NotModelled as error:
                waiting.unmodelled.append(self._requests.unmodelled(row, gang, error))
                continue
            self._add_pods(row, gang, tuple(replace(g, name=g.name + plus + component) for g in request.groups))
            if request.ambiguity:  # the strict reading of one component is not that of the job
                waiting.ambiguities[gang] = Ambiguity(request.ambiguity.hidden) if plus else request.ambiguity
            if request.uneven and not plus:
                waiting.uneven[gang] = request.uneven
            if request.mixed_node:
                self._mixed_nodes[gang] = request.mixed_node

    def _request(self, row: Row, name: str) -> Request:
        """Decide what OVER_SUBSCRIBE=NO means for a waiting job. Raises NotModelled."""
        if row.get("OVER_SUBSCRIBE") != "NO" or "EXCLUSIVE" in row:
            return self._requests.waiting(row, name)
        exclusive = {**row, "EXCLUSIVE": "NODE"}
        if self._marks_only_exclusive_jobs or row.get("PARTITION") in self._shared_partitions:
            return self._requests.waiting(exclusive, name)
        ordinary = self._requests.waiting(row, name)
        try:
            whole = self._requests.waiting(exclusive, name)
            strict = whole.ambiguity.strict if whole.ambiguity else [whole.groups]
        except NotModelled:
            strict = []
        hidden = "--exclusive (add squeue's field Exclusive)"
        return replace(ordinary, ambiguity=Ambiguity(hidden, strict))

    @functools.cached_property
    def _marks_only_exclusive_jobs(self) -> bool:
        """The controller may be newer than its nodes, but then the running jobs, which are read first, may show it."""
        releases = self._table.slurm.releases
        return bool(releases) and max(releases) < _WITH_FIELD_EXCLUSIVE and all(self._holds_whole_nodes)

    @functools.cached_property
    def _shared_partitions(self) -> set[str | None]:
        """Where ordinary jobs have OK, NO means --exclusive in every release."""
        return {row.get("PARTITION") for row in self._rows.values() if row.get("OVER_SUBSCRIBE") == "OK"}

    def _tasks(self, name: str) -> list[str]:
        """Return the tasks of an array such as ``7_[12-47%8]`` that may start now, or else the job itself."""
        if (array := _ARRAY.fullmatch(name)) is None:
            return [name]
        ranges = list(map(_task_numbers, array[2].split(",")))
        waiting = sum(map(len, ranges))
        allowed = min(waiting, max(int(array[3]) - self._running_tasks[array[1]], 0)) if array[3] else waiting
        if allowed + len(self._gangs) > _MAX_TASKS:
            raise InputError(f"more than {_MAX_TASKS:,} jobs and tasks wait; leave out {name}", "")
        if allowed < waiting:
            self._left_out["JobArrayTaskLimit"].append(f"{waiting - allowed:,} tasks of {array[1]}")
        return [f"{array[1]}_{number}" for numbers in ranges for number in numbers[:allowed]][:allowed]

    def _warnings(self) -> Iterator[str]:
        """What can change a start also gets a caveat from ``slurm_doubts``."""
        by_need = defaultdict[str, list[str]](list)
        for name, ambiguity in self._waiting.ambiguities.items():
            by_need[ambiguity.hidden].append(name)
        for hidden, names in by_need.items():
            yield f"Slurm's output does not show this for {sample(names, 3)}: {hidden}"
        if self._left_out:
            causes = [f"{cause} ({sample(names, 2)})" for cause, names in self._left_out.items()]
            yield f"left out the jobs that wait for {series(causes, 6)}"
        if self._without_nodes:
            yield without_nodes_warning(self._without_nodes)
        if ended := sum(job_state(row["STATE"]) is JobState.ENDED for row in self._rows.values()):
            yield f"left out {ended:,} of {len(self._rows):,} jobs, which have ended"

    def _assumptions(self) -> Iterator[str]:
        """These limit the question, for example to the moves that we can check, so the answer states them."""
        if names := self._requests.layouts.kept_counts:
            yield f"assuming that {sample(names, 3)} cannot span more nodes than shown, which holds only with -N"
        if pinned := self._running_jobs.pinned:
            causes = [f"{name} ({rule})" for name, rule in pinned.items()]
            yield f"running jobs cannot be moved, because their rules are not modelled: {sample(causes, 3)}"
        if not all("REASON" in row for row in self._rows.values()):
            yield "without squeue's field Reason, jobs that wait for a hold or a limit are treated as ready to start"
        if self._demands.rules.ignored:
            yield f"ignoring what the nodes do not state: {series(sorted(self._demands.rules.ignored), 6)}"


def _task_numbers(text: str) -> range:
    """Return the numbers of ``7``, ``2-9`` or ``2-9:3``."""
    span, _, step = text.partition(":")
    first, _, last = span.partition("-")
    return range(int(first), int(last or first) + 1, int(step or 1))


def _by_priority(row: Row) -> int:
    """The highest comes first. A priority is a whole number, or a fraction below 1."""
    whole, _, fraction = row.get("PRIORITY", "").partition(".")
    digits = whole + fraction.ljust(20, "0")
    return -int(digits) if digits.isdecimal() and len(digits) < 50 else 0
