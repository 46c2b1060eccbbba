"""Turns the rows of any table of jobs into jobs, given a ``Layout`` that says which column holds each field.

    Layout({"members": Column("workers"), "gpus": Column("n"), "duration": Column("run", "min")})

reads the row ``workers=2, n=4, run=30`` as a gang of two pods with 4 GPUs each, which runs for half an hour. The public
formats have fixed layouts. ``tables`` finds that of any other table.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from reference.cluster import MEMORY, VCORE, Cluster, Constraints, Requirement, Resources, TaskGroup, TopologyConstraint
from reference.cluster.node import Toleration
from reference.errors import InputError, sample
from reference.framework.fragmentation import DEVICE, gpu_resource
from reference.manifests.openb import GPU, MODEL_LABEL
from reference.parsing import tables
from reference.simulation.traces import values
from reference.simulation.traces.gpu_models import GpuModels
from reference.simulation.traces.rows import Row, Submission, Trace, convert, whole_row
from reference.simulation.traces.values import (
    MEMORY_UNITS,
    PROCESSOR_UNITS,
    TIME_UNITS,
    NoDuration,
    NoJob,
    NoRequest,
    Unreadable,
)

_INSTANTS: Final = ("arrival", "start", "end")
PER_MEMBER: Final = {"cpus": PROCESSOR_UNITS, "gpus": PROCESSOR_UNITS, "memory": MEMORY_UNITS}
AMOUNTS: Final = PER_MEMBER | {f"total_{name}": units for name, units in PER_MEMBER.items()}
TIMES: Final = (*_INSTANTS, "duration", "requested")
_OF_PODS: Final = ("members", "min_members", "gpu_model", "topology", "node_selector", "tolerations")
FIELDS: Final[Mapping[str, Collection[str]]] = {
    **dict.fromkeys(TIMES, ("", *TIME_UNITS)),
    **AMOUNTS,
    **dict.fromkeys(("name", "queue", "priority", "weight", *_OF_PODS), ("",)),
}
"""The fields of a job, and the units that each may have."""


class Column(NamedTuple):
    """The column that holds a field."""

    name: str
    unit: str = ""


class Request(NamedTuple):
    """A column that is named after a resource, such as ``example.com/fpga``. ``unit`` is in base units."""

    column: str
    unit: int = 1


@dataclass(frozen=True, slots=True)
class Layout:
    """A format of tables. ``prepare`` rewrites or adds the cells that a unit cannot describe, and may raise NoJob."""

    columns: Mapping[str, Column]
    prepare: Callable[[Row], None] | None = None
    requests: Mapping[str, Request] = field(default_factory=dict)
    """What each pod asks for besides the fields, by resource."""
    has_dates: bool = True
    """Whether time starts at the first arrival."""
    is_sorted: bool = False
    """Whether the jobs are numbered in order of arrival, instead of file order."""
    task_group: str = "workers"
    is_log: bool = True
    """Whether a row that cannot be a job is skipped. Otherwise it is an error."""
    has_only_jobs: bool = False
    """Whether every row is meant to be a job. A real log also has rows that never ran, or that ask for nothing."""
    keeps_queues: bool = False
    """Whether the jobs may name queues that the cluster does not have."""
    requirements: Mapping[str, Callable[[str], Requirement | None]] = field(default_factory=dict)
    """By column, what a cell requires of the job's nodes."""

    @property
    def names(self) -> set[str]:
        """The columns that are read."""
        return {column.name for column in self.columns.values()} | {own.column for own in self.requests.values()}


def parse_columns(given: Mapping[str, str]) -> dict[str, Column]:
    """Parse ``COLUMN[:UNIT]`` for each field. Raises InputError."""
    columns = {}
    for name, text in given.items():
        if name not in FIELDS:
            raise InputError(f"the field {name!r}", f"one of {', '.join(FIELDS)}, ignore", where="columns")
        column, _, unit = str(text).partition(":")
        if unit not in FIELDS[name] and not (name in _INSTANTS and "%" in unit):
            units = ", ".join(filter(None, FIELDS[name]))
            expected = f"{name}=COLUMN:UNIT with one of {units}" if units else "no unit"
            raise InputError(f"{name}={text}", expected, where="columns")
        if f"total_{name}" in given:
            raise InputError(f"both {name} and total_{name}", "one of them", where="columns")
        columns[name] = Column(column.strip(), unit)
    return columns


def find_header(text: str, names: Collection[str], least: int = 3) -> tables.Header:
    """Like ``tables.header``, which does not know bars as delimiters."""
    if (head := tables.header(text, names, least)).columns:
        return head
    return replace(tables.header(text[: 2**16].replace("|", "\t"), names, least), delimiter="|")


def read_layout(
    file: str, rows: Iterable[tuple[int, Row | int]], layout: Layout, cluster: Cluster, delimiter: str
) -> Trace:
    """Return the jobs of the numbered ``rows``. Raises InputError."""
    gangs = _Gangs(layout, cluster)
    numbers = [column.name for name, column in layout.columns.items() if len(FIELDS[name]) > 1 or name == "members"]
    numbers += [request.column for request in layout.requests.values()]

    def read(record: Row | int) -> Submission:
        row = whole_row(record, numbers, delimiter)
        try:
            if layout.prepare:
                layout.prepare(row)
            return _submission(row, layout.columns, gangs)
        except NoJob as error:
            if layout.has_only_jobs and not isinstance(error, NoDuration):
                raise error.as_unreadable() from None
            raise

    found = convert(
        file,
        rows,
        read,
        cluster,
        has_dates=layout.has_dates,
        is_sorted=layout.is_sorted,
        is_log=layout.is_log,
        keeps_queues=layout.keeps_queues,
        may_be_empty=layout.has_only_jobs,
    )
    if missing := sorted(gangs.missing_models):
        column = layout.columns["gpu_model"].name
        note = f"no node has the GPU model {sample(missing)}, so the jobs that ask for it in {column} never start"
        if not gangs.models.offered:
            note = f"ignoring {column} ({sample(missing, 3)}): no node has the label {MODEL_LABEL}"
        return found.with_warning(note, file)
    return found


def _submission(row: Row, columns: Mapping[str, Column], gangs: _Gangs) -> Submission:
    cells = {name: row[column.name] for name, column in columns.items() if column.name in row}

    def instant(name: str) -> int:
        return values.instant(cells[name], *columns[name], name)

    if "start" in cells and values.is_unknown(cells["start"]):
        raise NoJob("it never started")
    if "end" in cells and values.is_unknown(cells["end"]):
        raise NoJob("it has not ended")
    if "arrival" not in columns:
        duration = 1
    elif "duration" in cells:
        duration = values.span(cells["duration"], *columns["duration"])
    else:
        duration = instant("end") - instant("start")
    if duration < 1:
        raise NoJob("it ends before it starts") if duration else NoDuration()
    try:
        arrival = instant("arrival") if "arrival" in columns else 0
        groups = gangs.of(row, cells)
    except NoJob as error:  # the job has run, so it has taken room
        raise error.as_unreadable() from None
    return Submission(
        name=cells.get("name"),
        task_groups=groups,
        arrival=arrival,
        duration=duration,
        tenant=cells.get("queue", ""),
        priority=_priority(cells["priority"], columns["priority"].name) if cells.get("priority") else 0,
        requested=values.estimate(cells["requested"], *columns["requested"]) if "requested" in cells else None,
        weight=values.whole(cells["weight"], columns["weight"].name) if cells.get("weight") else 1,
    )


def _priority(text: str, column: str) -> int:
    """As in Kubernetes, it may be negative."""
    size = values.count(text.removeprefix("-"), column)
    return -size if text.startswith("-") else size


class _Gangs:
    """Builds the task groups of rows. Most rows differ only in their names and times, and then share one tuple."""

    def __init__(self, layout: Layout, cluster: Cluster) -> None:
        self._layout = layout
        self._gpu = gpu_resource(cluster.nodes) or GPU
        self._columns = [column.name for name, column in layout.columns.items() if name in (*_OF_PODS, *AMOUNTS)]
        self._columns += [request.column for request in layout.requests.values()]
        self._columns += layout.requirements
        self._known: dict[object, tuple[TaskGroup, ...]] = {}
        self.models = GpuModels.of(cluster)
        self.missing_models: set[str] = set()

    def of(self, row: Row, cells: Mapping[str, str]) -> tuple[TaskGroup, ...]:
        """``cells`` has the ``row`` by field. Raises NoJob."""
        key = tuple(map(row.get, self._columns))
        if key not in self._known:
            self._known[key] = self._build(row, cells)
        return self._known[key]

    def _build(self, row: Row, cells: Mapping[str, str]) -> tuple[TaskGroup, ...]:
        layout = self._layout
        asked = dict.fromkeys(AMOUNTS, 0)
        for name, units in AMOUNTS.items():
            if name in cells:
                column = layout.columns[name]
                asked[name] = values.amount(cells[name], column.name, units[column.unit])
        others = {name: values.amount(row[own.column], own.column, own.unit) for name, own in layout.requests.items()}
        if not (any(asked.values()) or any(others.values()) or layout.has_only_jobs):
            raise NoRequest

        members = self._members(cells, asked)
        cpu, gpu, memory = (asked[name] + asked[f"total_{name}"] // members for name in PER_MEMBER)
        larger = 0  # the pods with one more GPU, so that whole GPUs stay whole
        if asked["total_gpus"] and not asked["total_gpus"] % DEVICE:
            gpu -= gpu % DEVICE
            larger = asked["total_gpus"] // DEVICE % members
        rules = _constraints(cells)
        if cells.get("gpu_model") and (gpu or larger or others.get(self._gpu)):
            self.missing_models |= self.models.missing(cells["gpu_model"])
            rules = self.models.restrict(rules, cells["gpu_model"])
        for column_name, requirement_of in layout.requirements.items():
            if requirement := requirement_of(row.get(column_name, "")):
                terms = rules.affinity_terms or ((),)  # they are alternatives, so each gets the requirement
                rules = replace(rules, affinity_terms=tuple((*term, requirement) for term in terms))
        levels = tuple(dict.fromkeys(_words(cells.get("topology", ""))))
        topology = (TopologyConstraint(levels),) if levels else ()
        least = self._min_members(cells, members)
        if larger and (topology or least < members):
            raise Unreadable("its GPUs do not divide evenly among its members")

        def group(name: str, pods: int, gpus: int, most: int | None = None) -> TaskGroup:
            request = {VCORE: cpu, MEMORY: memory, self._gpu: gpus, **others}
            resources = Resources({resource: amount for resource, amount in request.items() if amount})
            return TaskGroup(name, pods, resources, rules, most, topology)

        if larger:
            name = layout.task_group
            return group(f"larger-{name}", larger, gpu + DEVICE), group(name, members - larger, gpu)
        return (group(layout.task_group, least, gpu, members if least < members else None),)

    def _members(self, cells: Mapping[str, str], asked: Mapping[str, int]) -> int:
        """If all amounts are totals, the default is a pod for each GPU, or else for each CPU."""
        if "members" in cells:
            return values.count(cells["members"], self._layout.columns["members"].name, 1)
        if any(name in cells for name in PER_MEMBER):
            return 1
        return max(-(-(asked["total_gpus"] or asked["total_cpus"]) // DEVICE), 1)

    def _min_members(self, cells: Mapping[str, str], members: int) -> int:
        if not cells.get("min_members"):
            return members
        least = values.whole(cells["min_members"], self._layout.columns["min_members"].name, 1)
        if least > members:
            raise Unreadable("min_members is above members", cells["min_members"])
        return least


def _constraints(cells: Mapping[str, str]) -> Constraints:
    pairs = [word.partition("=") for word in _words(cells.get("node_selector", ""))]
    if not all(key and sign for key, sign, _ in pairs):
        raise Unreadable("node_selector is not labels such as pool=a100, with spaces between", cells["node_selector"])
    tolerations = tuple(Toleration(key, True) for key in _words(cells.get("tolerations", "")))
    return Constraints(tuple(sorted({(key, value) for key, _, value in pairs})), tolerations)


def _words(cell: str) -> list[str]:
    """No label or taint has a comma."""
    return cell.replace(",", " ").split()
