"""The layout of Slurm's accounting, as ``sacct --parsable2`` prints it. A job has a pod for each of its nodes."""

import functools
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Set
from dataclasses import replace
from datetime import UTC, datetime
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.english import counted
from reference.cluster import MEMORY, Cluster
from reference.cluster.unstated import is_unstated
from reference.errors import InputError, input_warning, sample
from reference.manifests.quantity import is_gpu
from reference.parsing import tables
from reference.parsing.harmless_columns import OF_SACCT
from reference.parsing.unread_columns import column_key, foreign_columns
from reference.simulation.caveats import PRIORITIES, SUSPENSIONS
from reference.simulation.traces.columns import Column, Layout, find_header, read_layout
from reference.simulation.traces.queues import leaves_by_name
from reference.simulation.traces.rows import Row, Trace
from reference.simulation.traces.sacct_rows import sacct_records
from reference.simulation.traces.slurm_features import FEATURES_LABEL, PARTITION_LABEL, FeatureRules, PartitionRules
from reference.simulation.traces.values import NoJob, Unreadable, amount, count, is_unknown
from reference.simulation.workload import Job, Workload

SACCT: Final = (
    "sacct -a -X -S DATE --parsable2 "
    "-o JobID,Partition,State,Submit,Eligible,Start,End,Elapsed,Timelimit,NodeList,ReqTRES,AllocTRES"
)
_CHOICES: Final = {
    "name": (Column("JobID"), Column("JobIDRaw")),
    "arrival": (Column("Submit"),),
    "start": (Column("Start"),),
    "end": (Column("End"),),
    "duration": (Column("ElapsedRaw", "s"), Column("Elapsed")),
    "requested": (Column("TimelimitRaw", "min"), Column("Timelimit")),
    "queue": (Column("Partition"),),
    "members": (Column("NNodes"), Column("AllocNodes"), Column("ReqNodes")),
    "total_cpus": (Column("NCPUS"), Column("AllocCPUS"), Column("ReqCPUS")),
}
"""The columns that can hold each field, the best first."""
_IN_TRES: Final = {
    "members": Column("node"),
    "total_cpus": Column("cpu"),
    "total_gpus": Column("gres/gpu"),
    "total_memory": Column("mem", "B"),
    "gpu_model": Column("the types of GPUs"),
}
_TRES: Final = ("AllocTRES", "ReqTRES")
_GPU_TRES: Final = "gres/gpu"
_MEMORY_TRES: Final = "mem"
_CONSTRAINTS: Final = "Constraints"
_PARTITION: Final = "Partition"
_ELIGIBLE: Final = "Eligible"
_SUSPENDED: Final = "Suspended"
_IGNORED: Final = {
    "Reservation": "ran in a reservation, but wait like all others",
    _SUSPENDED: "were suspended, but run without a break",
    "ReqMem": "ask for no memory without AllocTRES",
    "ReqGRES": "ask for no GPUs without AllocTRES or AllocGRES",
}
"""Columns that would change the result, and what holds for the jobs that use them."""
_REQUESTS: Final = {
    "ReqMem": "export the column AllocTRES too",
    "ReqGRES": "export the column AllocTRES too",
    "Reservation": "leave out those jobs and their nodes",
}
"""The ignored columns that hold a part of a job's request, with what to do. Jobs would start where they do not."""
_RANKS: Final = ("Priority", "QOS")
_NAMES: Final = (
    *(column.name for each in _CHOICES.values() for column in each),
    *(*_TRES, "AllocGRES", "State", "NodeList", "Exclusive", _CONSTRAINTS, _ELIGIBLE, *_IGNORED, *_RANKS),
)
_FIXED_WIDTH: Final = re.compile(r".*\bJobID.*\n-+( -+)+ *\n")
_JOB_ID: Final = re.compile(r"[0-9]+([_+.]\S+)?")
_TIME_OR_STATE: Final = re.compile(
    r"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}|([0-9]+-)?[0-9]{2}:[0-9]{2}:[0-9]{2}|COMPLETED|FAILED"
)
_PREFIXES: Final = {prefix: 1024**power for power, prefix in enumerate("KMGTP", 1)}
_GPU_GRES: Final = re.compile(r"(?:gres[:/])?(?:gpu|7696487)(?::([^:]*[^:0-9][^:]*|[0-9]+(?=:)))?(?::([0-9]+))?")
"""Some releases print the number of the plugin instead of its name."""
_COMPONENT: Final = re.compile(r"([0-9]+)(\+[0-9]+)(@line-[0-9]+)?")


def is_sacct(text: str) -> bool:
    """Return whether ``text`` has a header of sacct."""
    return bool({"JobID", "JobIDRaw"} & set(find_header(text, _NAMES).columns) or _FIXED_WIDTH.match(text[:4096]))


def is_sacct_without_header(text: str) -> bool:
    """Return whether the first row has a job ID, and a time or a state as sacct prints them."""
    line = text[:4096].lstrip().partition("\n")[0]
    cells = [cell.strip() for cell in line.split("|")] if "|" in line else line.split()
    has_job = any(_JOB_ID.fullmatch(cell) for cell in cells)
    return has_job and any(_TIME_OR_STATE.fullmatch(cell) for cell in cells)


def missing_header(file: str) -> InputError:
    """Return the error for such a text. Its columns depend on the options of sacct, so we do not guess them."""
    return InputError(
        f"this looks like the output of sacct without its header; run `{SACCT}` without -n or --noheader, "
        "or add the names of the columns as a first line, such as JobID|Submit|Elapsed|AllocTRES",
        "",
        file,
        1,
    )


def sacct_rows(file: str, text: str) -> Iterable[tuple[int, Row | int]]:
    """Return the line and the known cells of each row, or its length if that is wrong."""
    if not (head := find_header(text, _NAMES)).columns:
        return ()
    is_unquoted = head.delimiter == "|" and '"JobID' not in text[:4096]
    return sacct_records(text, head, _NAMES) if is_unquoted else tables.records(file, text, head, _NAMES)


def columns_beyond_sacct(file: str, text: str, harmless: Set[str]) -> list[Diagnostic]:
    """Return a warning if someone has added a column that sacct does not print, and that is not ``harmless``."""
    return foreign_columns(file, find_header(text, _NAMES), {*map(column_key, _NAMES), *OF_SACCT, *harmless})


def read_sacct(file: str, text: str, cluster: Cluster, harmless: Set[str]) -> Trace:
    """Return the jobs that have ended, without their steps. Raises InputError."""
    head = find_header(text, _NAMES)
    columns = {field: each for field, some in _CHOICES.items() for each in reversed(some) if each.name in head.columns}
    has_tres = any(name in head.columns for name in _TRES)
    for lack, is_given in (
        ("columns of fixed width, which cut off values", head.columns),
        ("no column Submit", "arrival" in columns),
        ("no column Elapsed", "duration" in columns or {"start", "end"} <= columns.keys()),
        ("no column AllocTRES", has_tres or "total_cpus" in columns),
    ):
        if not is_given:
            raise InputError(lack, f"the output of {SACCT}", file, head.line)
    rows = _Rows(_IN_TRES | columns, keeps_holds=column_key(_ELIGIBLE) not in harmless)
    features = FeatureRules(cluster.nodes)
    partitions = PartitionRules(cluster.nodes, leaves_by_name(cluster).keys())
    requirements = {_CONSTRAINTS: features.requirement, _PARTITION: partitions.requirement}
    requirements = {column: rule for column, rule in requirements.items() if column_key(column) not in harmless}
    layout = Layout(rows.columns, rows.prepare, requirements=requirements)
    found = read_layout(file, sacct_rows(file, text), layout, cluster, head.delimiter)
    if features.not_applied:
        found = found.with_doubts([_unapplied_constraints(features.not_applied, file)])
    if partitions.not_applied:
        found = found.with_doubts([_unapplied_partitions(partitions.not_applied, file)])
    unstated = rows.unstated_requests(_limited_tres(cluster), harmless)
    found = found.with_doubts([input_warning(text, file) for text in unstated])
    if rows.held:
        note = f"{rows.held:,} jobs were held or had a dependency, so they arrive at the time in {_ELIGIBLE}"
        found = found.with_assumption(note, file)
    for subject, note in rows.lost_decisions(harmless):
        found = found.with_assumption(note, file, subject)
    found = found.with_doubts([input_warning(text, file) for text in rows.lost_requests(harmless)])
    found = found.with_doubts(columns_beyond_sacct(file, text, harmless))
    return replace(found, workload=Workload(_with_whole_jobs(found.workload.jobs)))


def _limited_tres(cluster: Cluster) -> set[str]:
    """Return which of GPUs and memory some node limits, by their names in Slurm."""
    limited = {
        name
        for node in cluster.nodes
        for name, capacity in node.capacity.items()
        if capacity and not is_unstated(node, name)
    }
    return {_GPU_TRES if is_gpu(name) else _MEMORY_TRES for name in limited if is_gpu(name) or name == MEMORY}


def _unapplied_constraints(expressions: Set[str], file: str) -> Diagnostic:
    return input_warning(
        f"cannot tell which nodes satisfy the {_CONSTRAINTS} {sample(sorted(expressions), 3)}, so those jobs may run "
        f"on any node; give the nodes the label {FEATURES_LABEL}, or pass --column ignore={_CONSTRAINTS}",
        file,
    )


def _unapplied_partitions(names: Set[str], file: str) -> Diagnostic:
    return input_warning(
        f"the input does not say which nodes are in the partitions {sample(sorted(names), 3)}, so those jobs may run "
        f"on any node; give the nodes the label {PARTITION_LABEL}, or pass --column ignore={_PARTITION}",
        file,
    )


class _Rows:
    """Rewrites the cells of each row for ``read_layout``, and counts what it leaves out."""

    def __init__(self, columns: Mapping[str, Column], *, keeps_holds: bool) -> None:
        self.columns = columns
        self._keeps_holds = keeps_holds
        self.held = 0
        self._unstated: Counter[str] = Counter()
        """For GPUs and memory, the number of jobs whose row does not say how much they need."""
        self._only_tres = 0
        """The number of jobs whose GPUs could only be in TRES."""
        self._tres_has_gpus = False
        """Slurm records GPUs in TRES only if the site has asked for that. One job with a GPU shows that it has."""
        self._seen: set[object] = set()
        self._ignored: Counter[str] = Counter()
        self._ranks: dict[str, set[str]] = {column: set() for column in _RANKS}

    def prepare(self, row: Row) -> None:
        if "." in (name := row[self.columns["name"].name]):
            raise NoJob("it is a step of a job")
        if row.get("State", "").upper() in ("RUNNING", "SUSPENDED"):
            raise NoJob("it has not ended")
        if (key := (name, row["Submit"], row.get("Start"))) in self._seen:  # exports of adjacent periods overlap
            raise NoJob("it repeats an earlier row")
        self._seen.add(key)
        _normalise_times(row)
        request = self._request(row)
        row.update({self.columns[field].name: value for field, value in request.items()})
        if is_unknown(row.get("End", "known")) or row.get("Start", "") == row.get("End"):
            return  # ``read_layout`` skips it
        eligible = row.get(_ELIGIBLE, "")
        if self._keeps_holds and eligible[:1].isdigit() and eligible > row["Submit"]:
            row["Submit"] = eligible  # no scheduler may start the job before that
            self.held += 1
        self._count_unstated(row, request)
        self._ignored.update(column for column in _IGNORED if column in row and _matters(column, row, request))
        for column in self._ranks.keys() & row.keys():
            self._ranks[column].add(row[column])

    def _count_unstated(self, row: Row, request: Mapping[str, str]) -> None:
        has_tres = any(map(row.get, _TRES))
        if "AllocGRES" not in row and "ReqGRES" not in row:  # there, an empty cell means no GPUs
            if has_tres:
                self._only_tres += 1
                self._tres_has_gpus |= request["total_gpus"] != "0"
            else:
                self._unstated[_GPU_TRES] += 1
        has_other_doubt = "ReqMem" in row and _matters("ReqMem", row, request)
        if not has_tres and not has_other_doubt:
            self._unstated[_MEMORY_TRES] += 1

    def _request(self, row: Row) -> dict[str, str]:
        if column := next((column for column in _TRES if row.get(column)), ""):
            request = dict(tres_fields(row[column], column))
        else:
            request = self._counts(row)
        if request.get("total_gpus", "0") == "0" and row.get("AllocGRES"):
            request |= _gres(row["AllocGRES"])
        if row.get("ReqTRES"):  # AllocTRES has the type that a job got, even if any would do
            request["gpu_model"] = tres_fields(row["ReqTRES"], "ReqTRES")["gpu_model"]
        return request

    def _counts(self, row: Row) -> dict[str, str]:
        """Return the request of a job without TRES. Slurm 14 has none, and its jobs stay in the database."""
        cells = {field: row.get(self.columns[field].name) for field in ("members", "total_cpus")}
        has_run = not is_unknown(row.get("Start", "known")) and row.get("Start", "") != row.get("End")
        if not has_run or cells["total_cpus"] in (None, "", "0"):
            raise NoJob("it never started")
        return {field: _whole(cell, self.columns[field].name) for field, cell in cells.items() if cell}

    def lost_requests(self, harmless: Set[str]) -> Iterator[str]:
        """Yield a warning on each column with a request that some jobs lack, unless the user calls it ``harmless``."""
        for column in _REQUESTS:
            if (jobs := self._ignored[column]) and column_key(column) not in harmless:
                advice = f"{_REQUESTS[column]}, or pass --column ignore={column}"
                yield f"the column {column} is not read, so {jobs:,} jobs {_IGNORED[column]}; {advice}"

    def unstated_requests(self, limited: Set[str], harmless: Set[str]) -> Iterator[str]:
        """Yield a warning on each ``limited`` resource of which some job may need more than its row shows."""
        lacking = [(name, jobs, "export the column AllocTRES") for name, jobs in self._unstated.items()]
        if self._only_tres and not self._tres_has_gpus:
            advice = f"AllocTRES has them only if the site's AccountingStorageTRES lists {_GPU_TRES}"
            lacking.append((_GPU_TRES, self._only_tres, advice))
        for name, jobs, advice in lacking:
            if name in limited and column_key(name) not in harmless:
                noun = "GPUs" if name == _GPU_TRES else "memory"
                yield (
                    f"the log does not show the {noun} of {counted(jobs, 'job')} ({advice}); "
                    f"to replay them without {noun}, pass --column ignore={name}"
                )

    def lost_decisions(self, harmless: Set[str]) -> Iterator[tuple[str, str]]:
        """Yield the subject and the text of a caveat on suspensions and priorities, unless they are ``harmless``."""
        differing = (column for column, ranks in self._ranks.items() if len(ranks) > 1)
        lost = [(PRIORITIES, column, "all jobs have the same priority") for column in differing]
        if jobs := self._ignored[_SUSPENDED]:
            lost.append((SUSPENSIONS, _SUSPENDED, f"{jobs:,} jobs {_IGNORED[_SUSPENDED]}"))
        for subject, column, effect in lost:
            if column_key(column) not in harmless:
                advice = f"to accept that, pass --column ignore={column}"
                yield subject, f"the column {column} is not read, so {effect}; {advice}"


def _normalise_times(row: Row) -> None:
    for column in ("Elapsed", "Timelimit"):
        if re.fullmatch("[0-9]{2}:[0-9]{2}", row.get(column, "")):
            row[column] = "00:" + row[column]
    for column in ("Submit", "Eligible", "Start", "End"):
        if re.fullmatch("[0-9]{1,10}", row.get(column, "")):  # SLURM_TIME_FORMAT=%s
            seconds = int(row[column])
            row[column] = datetime.fromtimestamp(seconds, UTC).isoformat() if seconds or column == "Submit" else "None"


def _matters(column: str, row: Row, request: Mapping[str, str]) -> bool:
    """Return whether an ignored cell would change the job."""
    cell = row[column]

    if column == "ReqMem":
        return "total_memory" not in request and bool(re.search("[1-9]", cell))
    if column == "ReqGRES":
        return request.get("total_gpus", "0") == "0" and bool(_GPU_GRES.search(cell.lower()))
    return bool(cell.strip("0:")) and cell != "(null)"


def _whole(text: str, what: str) -> str:
    """Without --noconvert, sacct prints 2048 as 2K."""
    return str(amount(text[:-1], what, _PREFIXES[text[-1]])) if text[-1] in _PREFIXES else text


@functools.lru_cache(maxsize=4096)
def tres_fields(text: str, column: str) -> Mapping[str, str]:
    """Return the fields in a list such as ``cpu=8,gres/gpu:a100=2,mem=32G,node=1``."""
    given = {
        name.strip(): value.strip() for name, _, value in (each.partition("=") for each in text.lower().split(","))
    }
    if not all(given.values()):
        raise Unreadable(f"{column} is not a list such as cpu=8,node=1", text)
    # GPUs are listed in total, by type, or both.
    by_type = {name.partition(":")[2]: count(n, name) for name, n in given.items() if name.startswith("gres/gpu:")}
    given.setdefault("gres/gpu", str(sum(by_type.values())))
    if memory := given.get("mem", "").upper():
        number, prefix = (memory[:-1], memory[-1]) if memory[-1] in _PREFIXES else (memory, "M")
        given["mem"] = str(amount(number, "mem", _PREFIXES[prefix]))
    fields = {field: given[each.name] for field, each in _IN_TRES.items() if each.name in given}
    return fields | {"gpu_model": "|".join(by_type)}


@functools.lru_cache(maxsize=4096)
def _gres(text: str) -> Mapping[str, str]:
    """Return the GPUs of a whole job in a list such as ``gpu:tesla:2,mic:1``."""
    entries = re.sub(r"\([^)]*\)", "", text.lower()).split(",")
    gpus = [found for entry in entries if (found := _GPU_GRES.fullmatch(entry.strip()))]
    total = sum(count(found[2] or "1", "AllocGRES") for found in gpus)
    return {"total_gpus": str(total), "gpu_model": "|".join(found[1] for found in gpus if found[1])}


def _with_whole_jobs(jobs: Iterable[Job]) -> tuple[Job, ...]:
    """Join the components of each heterogeneous job, such as 11+0 and 11+1, which start together."""
    components: dict[object, list[Job]] = {}
    runs: Counter[tuple[str, ...]] = Counter()  # a requeued job repeats its components
    for job in jobs:
        key: object = job.name
        if found := _COMPONENT.fullmatch(job.name):
            runs[found.group(1, 2)] += 1
            key = found[1], runs[found.group(1, 2)]
        components.setdefault(key, []).append(job)
    taken = set(components)
    return tuple(_joined(parts, taken) if parts[1:] else parts[0] for parts in components.values())


def _joined(components: list[Job], taken: set[object]) -> Job:
    first = components[0]
    name = re.sub(r"\+[0-9]+", "", first.name)
    groups = tuple(
        replace(group, name=f"{group.name}+{number}")
        for number, component in enumerate(components)
        for group in component.application.task_groups
    )
    return Job(
        replace(first.application, name=first.name if name in taken else name, task_groups=groups),
        max(component.arrival for component in components),
        tuple(duration for component in components for duration in component.durations),
        requested_ms=max(component.requested_ms or 0 for component in components) or None,
    )
