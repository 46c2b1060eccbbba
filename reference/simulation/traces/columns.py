"""Reads any table of jobs through a mapping from the fields of a job to its columns and their units."""

from __future__ import annotations

import csv
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Final, NamedTuple

from reference.cluster import MEMORY, VCORE, Cluster, Constraints, Operator, Requirement, Resources, TaskGroup
from reference.errors import InputError, sample, shorten
from reference.framework.fragmentation import DEVICE, gpu_resource
from reference.manifests.openb import GPU, MODEL_LABEL
from reference.parsing import tables
from reference.simulation.traces import values
from reference.simulation.traces.lookalikes import resource_columns
from reference.simulation.traces.rows import (
    NO_REQUEST,
    Converted,
    Row,
    Submission,
    convert,
    prepare_waiting_job,
    whole_row,
)
from reference.simulation.traces.swf import is_swf, swf_lines
from reference.simulation.traces.values import MEMORY_UNITS, PROCESSOR_UNITS, TIME_UNITS, NoJob

_INSTANTS: Final = ("arrival", "start", "end")
_PER_MEMBER: Final = {"cpus": PROCESSOR_UNITS, "gpus": PROCESSOR_UNITS, "memory": MEMORY_UNITS}
_AMOUNTS: Final = _PER_MEMBER | {f"total_{name}": units for name, units in _PER_MEMBER.items()}
_TIMES: Final = (*_INSTANTS, "duration", "requested")
_UNITS: Final[Mapping[str, Collection[str]]] = {
    **dict.fromkeys(_TIMES, ("", *TIME_UNITS)),
    **_AMOUNTS,
    **dict.fromkeys(("name", "members", "gpu_model", "queue", "priority"), ("",)),
}
"""The fields, and the units that each may have."""


class Column(NamedTuple):
    """The column that holds a field."""

    name: str
    unit: str = ""


@dataclass(frozen=True, slots=True)
class Layout:
    """A format of tables. ``prepare`` rewrites or adds the cells that a unit cannot describe, and may raise NoJob."""

    columns: Mapping[str, Column]
    prepare: Callable[[Row], None] | None = None
    has_dates: bool = True
    """Whether time starts at the first arrival."""
    is_sorted: bool = False
    """Whether the jobs are numbered in order of arrival, instead of file order."""
    task_group: str = "workers"
    is_log: bool = True
    """Whether a row that cannot be a job is skipped. Otherwise it is an error."""
    keeps_queues: bool = False
    """Whether the jobs may name queues that the cluster does not have."""


def parse_columns(given: Mapping[str, str], *, needs_times: bool = True) -> dict[str, Column]:
    """Parse ``COLUMN[:UNIT]`` for each field. Raises InputError."""
    columns = {}
    for field, text in given.items():
        if field not in _UNITS:
            raise InputError(f"the field {field!r}", f"one of {', '.join(_UNITS)}", where="columns")
        name, _, unit = str(text).partition(":")
        if unit not in _UNITS[field] and not (field in _INSTANTS and "%" in unit):
            units = ", ".join(filter(None, _UNITS[field]))
            expected = f"{field}=COLUMN:UNIT with one of {units}" if units else "no unit"
            raise InputError(f"{field}={text}", expected, where="columns")
        if f"total_{field}" in given:
            raise InputError(f"both {field} and total_{field}", "one of them", where="columns")
        columns[field] = Column(name.strip(), unit)
    has_duration = "duration" in columns or {"start", "end"} <= columns.keys()
    for what, is_given in (
        ("arrival", "arrival" in columns or not needs_times),
        ("duration, or for start and end", has_duration or not needs_times),
        (f"one of {', '.join(_AMOUNTS)}", not columns.keys().isdisjoint(_AMOUNTS)),
    ):
        if not is_given:
            raise InputError(f"a job needs a column for {what}", "", where="columns")
    return columns


def find_header(text: str, names: Collection[str]) -> tables.Header:
    """Like ``tables.header``, which does not know bars as delimiters."""
    least = min(len(names), 3)
    if (head := tables.header(text, names, least)).columns:
        return head
    return replace(tables.header(text[: 2**16].replace("|", "\t"), names, least), delimiter="|")


def read_mapped(
    file: str,
    text: str,
    cluster: Cluster,
    given: Mapping[str, str],
    *,
    reads_times: bool = True,
    has_queues: bool = True,
) -> Converted:
    """Read a table by a user's mapping. A table without a header has the columns 1, 2 and so on. Raises InputError."""
    columns = parse_columns(given, needs_times=reads_times)
    columns = {field: column for field, column in columns.items() if reads_times or field not in _TIMES}
    names = {each.name for each in columns.values()}
    first_line = text.lstrip().partition("\n")[0]
    if all(name.isdigit() for name in names):
        delimiter = max(",;\t|", key=first_line.count)
        if is_swf(text) or delimiter not in first_line:  # the further fields of SWF may hold commas
            text = "\n".join("\t".join(cells) for _, cells in swf_lines(text))
            first_line = text.lstrip().partition("\n")[0]
            delimiter = "\t"
        width = len(next(csv.reader(first_line[: 2**16].splitlines(), delimiter=delimiter), []))
        head = tables.Header(tuple(str(number) for number in range(1, width + 1)), 0, delimiter)
    else:
        head = find_header(text, names)
    if missing := sorted(names - set(head.columns)):
        found = ", ".join(head.columns) or first_line
        expected = f"a table with {', '.join(map(repr, missing))}"
        raise InputError(f"the columns {shorten(found)!r}", expected, file, max(head.line, 1))
    layout = Layout(columns) if reads_times else _layout_of_waiting_jobs(columns)
    layout = replace(layout, keeps_queues=not has_queues)
    read = read_layout(file, tables.records(file, text, head, names), layout, cluster, head.delimiter)
    unread = [name for name in head.columns if name and name not in names]
    note = f"only the mapped columns are read, and not {sample(unread, 8)}"
    fields = {name.lower(): name for name in unread if name.lower() in _UNITS.keys() - {*given, *_TIMES}}
    if fields:
        note += "; to use more, add --column " + ",".join(f"{field}={name}" for field, name in fields.items())
    neutral = {name: cell for name in unread if (cell := _neutral_cell(name.lower(), given, cluster)) is not None}
    rows = (row for _, row in tables.records(file, text, head, neutral) if not isinstance(row, int))
    if neutral and any(cell not in ("", neutral[name]) for row in rows for name, cell in row.items()):
        return read.with_doubt(note, file)
    return read.with_warning(note, file) if unread and not reads_times else read


def _neutral_cell(column: str, given: Collection[str], cluster: Cluster) -> str | None:
    """For a column of our own table that the mapping lacks, return the only value that asks for nothing more."""
    if column in ("node_selector", "topology"):
        return ""
    if column == "members":
        return "1" if column not in given and _PER_MEMBER.keys() & given else None
    field = column.removesuffix("_gib")
    is_offered = column in resource_columns({name for node in cluster.nodes for name in node.capacity})
    return "0" if is_offered and field not in given and f"total_{field}" not in given else None


def _layout_of_waiting_jobs(columns: Mapping[str, Column]) -> Layout:
    resources = {"cpus": VCORE, "gpus": GPU, "memory": MEMORY}
    requests = {
        column.name: (resources[field.removeprefix("total_")], _AMOUNTS[field].get(column.unit, 1))
        for field, column in columns.items()
        if field in _AMOUNTS
    }
    members = columns["members"].name if "members" in columns else ""
    return Layout(columns, partial(prepare_waiting_job, requests=requests, members=members), is_log=False)


def read_layout(
    file: str, rows: Iterable[tuple[int, Row | int]], layout: Layout, cluster: Cluster, delimiter: str
) -> Converted:
    """Return the jobs of the numbered ``rows``. Raises InputError."""
    gangs = _Gangs(layout, cluster)
    numbers = [column.name for field, column in layout.columns.items() if len(_UNITS[field]) > 1 or field == "members"]

    def read(record: Row | int) -> Submission:
        row = whole_row(record, numbers, delimiter)
        if layout.prepare:
            layout.prepare(row)
        return _submission(row, layout.columns, gangs)

    found = convert(
        file,
        rows,
        read,
        cluster,
        has_dates=layout.has_dates,
        is_sorted=layout.is_sorted,
        is_log=layout.is_log,
        keeps_queues=layout.keeps_queues,
    )
    if missing := sorted(gangs.missing_models):
        note = f"no node has the GPU model {sample(missing)}, so the jobs that ask for it never start"
        if not gangs.models:
            column = layout.columns["gpu_model"].name
            note = f"ignoring {column} ({sample(missing, 3)}): no node has the label {MODEL_LABEL}"
        return found.with_warning(note, file)
    return found


def _submission(row: Row, columns: Mapping[str, Column], gangs: _Gangs) -> Submission:
    cells = {field: row[column.name] for field, column in columns.items() if column.name in row}

    def instant(field: str) -> int:
        return values.instant(cells[field], *columns[field], field)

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
        raise NoJob("it ends before it starts" if duration else "its duration is 0")
    try:
        arrival = instant("arrival") if "arrival" in columns else 0
        groups = gangs.of(cells)
    except NoJob as error:  # the job has run, so it has taken room
        raise (error if error.cause == NO_REQUEST else error.as_unreadable()) from None
    requested = values.estimate(cells["requested"], *columns["requested"]) if "requested" in cells else None
    priority = 0
    if text := cells.get("priority"):
        priority = values.count(text.removeprefix("-"), columns["priority"].name) * (-1 if text[0] == "-" else 1)
    name, tenant = cells.get("name", ""), cells.get("queue", "")
    return Submission(name, groups, arrival, duration, tenant, priority, requested)


class _Gangs:
    """Builds the task groups of rows. Equal gangs share one tuple."""

    def __init__(self, layout: Layout, cluster: Cluster) -> None:
        self._layout, self._gpu = layout, gpu_resource(cluster.nodes) or GPU
        self._fields = [field for field in ("members", "gpu_model", *_AMOUNTS) if field in layout.columns]
        self._known: dict[object, tuple[TaskGroup, ...]] = {}
        self.models = {node.labels[MODEL_LABEL] for node in cluster.nodes if MODEL_LABEL in node.labels}
        self.missing_models: set[str] = set()

    def of(self, cells: Mapping[str, str]) -> tuple[TaskGroup, ...]:
        if (key := tuple(map(cells.get, self._fields))) not in self._known:
            self._known[key] = self._build(cells)
        return self._known[key]

    def _build(self, cells: Mapping[str, str]) -> tuple[TaskGroup, ...]:
        columns, asked = self._layout.columns, dict.fromkeys(_AMOUNTS, 0)
        for field, units in _AMOUNTS.items():
            if field in cells:
                asked[field] = values.amount(cells[field], columns[field].name, units[columns[field].unit])
        if not any(asked.values()):
            raise NoJob(NO_REQUEST)
        if "members" in cells:
            members = values.count(cells["members"], columns["members"].name, 1)
        elif any(field in cells for field in _PER_MEMBER):
            members = 1
        else:
            members = max(-(-(asked["total_gpus"] or asked["total_cpus"]) // DEVICE), 1)
        cpu, gpu, memory = (asked[field] + asked[f"total_{field}"] // members for field in _PER_MEMBER)
        larger = 0
        if asked["total_gpus"] and not asked["total_gpus"] % DEVICE:  # whole GPUs stay whole
            gpu, larger = gpu - gpu % DEVICE, asked["total_gpus"] // DEVICE % members
        rules = self._on_models(cells.get("gpu_model", "") if gpu or larger else "")

        def group(name: str, pods: int, gpus: int) -> TaskGroup:
            request = {VCORE: cpu, MEMORY: memory, self._gpu: gpus}
            return TaskGroup(name, pods, Resources({key: each for key, each in request.items() if each}), rules)

        others = group(self._layout.task_group, members - larger, gpu)
        return (group(f"larger-{others.name}", larger, gpu + DEVICE), others) if larger else (others,)

    def _on_models(self, text: str) -> Constraints:
        models = tuple(sorted(set(filter(None, text.split("|")))))
        if self.models.isdisjoint(models):
            self.missing_models.update(models)
        if not models or not self.models:
            return Constraints()
        if len(models) == 1:
            return Constraints(((MODEL_LABEL, models[0]),))
        return Constraints(affinity_terms=((Requirement(MODEL_LABEL, Operator.IN, models),),))
