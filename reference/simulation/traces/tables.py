"""Reads a table of jobs in no public format, with or without ``--column``, for one placement or for a simulation.

A field comes from the column that the user has mapped to it, or else from the column with its usual name:

    job    members  n  owner  tp        with --column name=job,gpus=n
    train  2        4  ann    8

``job`` and ``n`` are mapped, and ``members`` is usual. The rule of ``unread_columns`` judges the others: ``owner`` is
harmless, and ``tp`` puts the answer in doubt. A column may also be named after a resource, and is then in base units.
"""

import csv
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import MEMORY, PODS, VCORE, Cluster
from reference.errors import InputError, input_warning, shorten
from reference.framework.fragmentation import DEVICE, gpu_resource
from reference.manifests.openb import GPU
from reference.manifests.quantity import base_name, is_gpu
from reference.parsing import harmless_columns, tables
from reference.parsing.unread_columns import (
    column_key,
    column_option,
    ignored_columns,
    mapped_fields,
    unread_columns,
    unread_warnings,
)
from reference.simulation.traces import values
from reference.simulation.traces.columns import (
    AMOUNTS,
    FIELDS,
    TIMES,
    Column,
    Layout,
    Request,
    find_header,
    parse_columns,
    read_layout,
)
from reference.simulation.traces.gpu_models import GpuModels, models_in
from reference.simulation.traces.lookalikes import likely_mapping
from reference.simulation.traces.rows import Row, Trace, has_queue_rules
from reference.simulation.traces.swf import is_swf, swf_lines

_PLAIN: Final = ("name", "members", "min_members", "topology", "queue", "weight", "node_selector", "tolerations")
USUAL: Final = {
    **{name: (name, "") for name in (*_PLAIN, "cpus", "gpus")},
    "priority_value": ("priority", ""),
    "memory_gib": ("memory", "GiB"),
    "memory_mib": ("memory", "MiB"),
    **{f"{time}_{unit}": (time, unit) for time in ("arrival", "duration", "requested") for unit in ("ms", "s")},
}
"""The field and the unit of each usual column. Of two columns for one field, the first here is read."""
_OF_MODELS: Final = ("gpumodel", "gputype", "gpuproduct", "accelerator", "acceleratortype", "model")
"""The keys of the usual columns for the field ``gpu_model``."""
_MIB: Final = 2**20


@dataclass(frozen=True, slots=True)
class _Table:
    file: str
    text: str
    head: tables.Header

    def rows(self) -> Iterator[tuple[int, list[str]]]:
        return tables.cells_by_line(self.file, self.text, self.head)

    def cells(self, column: str) -> set[str]:
        index = self.head.columns.index(column)
        return {cells[index] for _, cells in self.rows() if index < len(cells)}

    def error(self, text: str) -> InputError:
        return InputError(text, "", self.file, max(self.head.line, 1))


def is_table(text: str) -> bool:
    """Return whether ``text`` has a header with the usual columns of a trace."""
    fields = {USUAL[column][0] for column in tables.header(text, USUAL).columns if column in USUAL}
    return {"name", "arrival", "duration"} <= fields


def read_table(
    file: str, text: str, cluster: Cluster, mapping: Mapping[str, str], *, reads_times: bool, has_queues: bool
) -> Trace:
    """Return the jobs in file order. Without ``has_queues``, they may name any queue. Raises InputError."""
    given = parse_columns(mapped_fields(mapping))
    mapped = {field: column for field, column in given.items() if reads_times or field not in TIMES}
    capacities = [node.capacity for node in cluster.nodes] + [kind.capacity for kind in cluster.node_types]
    offered = {name for capacity in capacities for name in capacity} - {PODS}  # a column "pods" rather counts them
    resources = {"cpu", GPU, VCORE, MEMORY, *offered}
    table = _find_table(file, text, [column.name for column in mapped.values()], resources)

    ignored = ignored_columns(mapping) | {column_key(column.name) for column in given.values()}
    free = [column for column in table.head.columns if column_key(column) not in ignored]
    is_foreign = not mapped.keys().isdisjoint(AMOUNTS)  # such as the export of another system, with its own habits
    of_resources = [name for name in free if name in resources or values.DEVICE_NAME.fullmatch(name)]
    if is_foreign:  # there, a cpu of 128 need not be in thousandths, nor a topology of 2x4 a label
        free = [name for name in free if name not in (*of_resources, "topology", "weight")]
        of_resources = []
    columns = _usual_columns(free, mapped, offered, reads_times=reads_times) | mapped
    models = GpuModels.of(cluster)
    columns = _with_gpu_model(table, free, columns, models)
    requests = _requests(table, of_resources)
    taken = {_resource_of(field, cluster) for field in columns if field in AMOUNTS}
    requests = {resource: request for resource, request in requests.items() if resource not in taken}

    layout = Layout(
        columns,
        requests=requests,
        has_dates="arrival" in mapped,
        task_group="workers" if is_foreign else "members",
        is_log=reads_times,
        has_only_jobs=not is_foreign,
        keeps_queues=not (is_foreign and has_queues),
    )
    _refuse_lacking_fields(table, layout, reads_times=reads_times)
    layout = replace(layout, prepare=_Cells(layout, mapped, cluster).prepare)
    found = read_layout(
        file, tables.records(file, table.text, table.head, layout.names), layout, cluster, table.head.delimiter
    )
    found = _with_wrong_units(found, table, layout, cluster)

    harmless = _harmless(table, layout, cluster) - {column_key(column.name) for column in mapped.values()}
    harmless |= ignored_columns(mapping)
    harmless |= {column_key(column.name) for field, column in given.items() if field not in mapped}
    harmless |= {column_key(name) for name, (field, _) in USUAL.items() if field in mapped and field in columns}
    free_fields = [field for field in FIELDS if field not in (*columns, *mapped, *TIMES)]
    if not models.offered:  # then a mapping would not make it read either
        free_fields = [field for field in free_fields if field != "gpu_model"]
    rows = () if is_swf(text) else table.rows()  # the other fields of that public format are harmless
    unread = unread_columns(table.head, rows, layout.names, harmless)
    return found.with_doubts(unread_warnings(file, table.head, unread, likely_mapping(unread, free_fields)))


def _find_table(file: str, text: str, mapped: Collection[str], resources: Collection[str]) -> _Table:
    """Find the header. Prefer a row with several known names, because a title above the table may have one."""
    if mapped and all(name.isdigit() for name in mapped):
        table = _without_header(file, text)
    else:
        heads = (find_header(text, [*USUAL, *resources, *mapped], least) for least in (3, 2, 1))
        head = next((head for head in heads if head.columns), None)
        if head is None:
            first_line = text.lstrip().partition("\n")[0]
            head = tables.Header(tuple(cell.strip(' "') for cell in re.split("[,;\t]", first_line)))
        table = _Table(file, text, head)
    if missing := sorted(set(mapped) - set(table.head.columns)):
        found = f"the columns {shorten(', '.join(table.head.columns))!r}"
        raise InputError(found, f"a table with {', '.join(map(repr, missing))}", file, max(table.head.line, 1))
    return table


def _without_header(file: str, text: str) -> _Table:
    """The columns are 1, 2 and so on."""
    first_line = text.lstrip().partition("\n")[0]
    delimiter = max(",;\t|", key=first_line.count)
    if is_swf(text) or delimiter not in first_line:  # the further fields of SWF may hold commas
        text = "\n".join("\t".join(cells) for _, cells in swf_lines(text))
        first_line = text.lstrip().partition("\n")[0]
        delimiter = "\t"
    width = len(next(csv.reader(first_line[: 2**16].splitlines(), delimiter=delimiter), []))
    return _Table(file, text, tables.Header(tuple(str(number) for number in range(1, width + 1)), 0, delimiter))


def _usual_columns(
    free: Collection[str], mapped: Collection[str], offered: Collection[str], *, reads_times: bool
) -> dict[str, Column]:
    """Beside a mapped total, a column such as ``cpus`` may be a total too, so it is not read as that of one pod."""
    left_out = set(AMOUNTS) if any(field.startswith("total_") for field in mapped) else set()
    if not reads_times:
        left_out.update(TIMES)
    if {"start", "end"} <= set(mapped):
        left_out.add("duration")
    columns: dict[str, Column] = {}
    for name, (field, unit) in USUAL.items():
        if name in free and name not in offered and field not in left_out:
            columns.setdefault(field, Column(name, unit))
    return columns


def _with_gpu_model(
    table: _Table, free: Collection[str], columns: Mapping[str, Column], models: GpuModels
) -> dict[str, Column]:
    """Models cannot be read unless the nodes state theirs.

    A column ``model`` may name neural networks, and ``gpu_type`` may say "shared". So a usual column is read only if a
    cell names a node's model, or if it is about GPUs and has a name such as T4, which then waits for ever.
    """
    if not models.offered:
        return {field: column for field, column in columns.items() if field != "gpu_model"}
    for name in (name for key in _OF_MODELS for name in free if column_key(name) == key):
        asked = "|".join(table.cells(name))
        names_gpus = column_key(name) != "model" and re.search(r"(?i)[a-z] ?\d", asked)
        if names_gpus or models.missing(asked) != models_in(asked):
            return {"gpu_model": Column(name), **columns}
    return dict(columns)


def _requests(table: _Table, columns: Collection[str]) -> dict[str, Request]:
    """Beside ``500m``, a plain 2 in the column ``cpu`` is two CPUs, and not two thousandths."""
    requests: dict[str, Request] = {}
    has_final_m = bool(columns and re.search(r"m\b", table.text))  # much faster than splitting every row again
    for column in columns:
        resource = base_name(column)
        may_have_millis = has_final_m and (resource == VCORE or is_gpu(resource))
        has_millis = may_have_millis and any(cell.endswith("m") for cell in table.cells(column))
        requests.setdefault(resource, Request(column, DEVICE if has_millis else 1))
    return requests


def _resource_of(field: str, cluster: Cluster) -> str:
    return {"cpus": VCORE, "memory": MEMORY}.get(field.removeprefix("total_")) or gpu_resource(cluster.nodes) or GPU


def _refuse_lacking_fields(table: _Table, layout: Layout, *, reads_times: bool) -> None:
    fields = layout.columns.keys()
    if reads_times and "arrival" not in fields:
        raise table.error("a job needs a column for its arrival; name one arrival_s, or add --column arrival=COLUMN:s")
    if reads_times and not ("duration" in fields or {"start", "end"} <= fields):
        raise table.error("a job needs a column duration_s, or --column for its duration, or for start and end")
    if layout.requests or not fields.isdisjoint(AMOUNTS):
        return
    names = table.head.columns
    likely = likely_mapping([name for name in names if name not in layout.names], [*AMOUNTS, "members"])
    if any(map(str.isdigit, names)):
        advice = ". Without a header, give the position of each column, as in --column name=1,gpus=2"
    elif likely.keys().isdisjoint(AMOUNTS):
        advice = ", or map yours, as in --column gpus=COLUMN,members=COLUMN"
    else:
        advice = f", or add {column_option(table.file, likely)}"
    problem = f"none of the columns {shorten(', '.join(names))!r} says what a pod asks for"
    raise table.error(f"{problem}; name one gpus, cpus or memory_gib{advice}")


class _Cells:
    """Brings the cells that people type into the form that ``read_layout`` reads.

    An empty amount is 0, empty members are 1, and ``64Gi`` has its own unit. In a mapped column of a log, an empty cell
    is rather a value that was lost.
    """

    def __init__(self, layout: Layout, mapped: Collection[str], cluster: Cluster) -> None:
        self._layout = layout
        typed = {field: column for field, column in layout.columns.items() if not (layout.is_log and field in mapped)}
        self._amounts: dict[str, tuple[str, values.Unit]] = {
            column.name: (_resource_of(field, cluster), AMOUNTS[field][column.unit])
            for field, column in typed.items()
            if field in AMOUNTS
        }
        self._amounts |= {request.column: (resource, request.unit) for resource, request in layout.requests.items()}
        self._all_amounts = [*self._amounts, *(layout.columns[field].name for field in mapped if field in AMOUNTS)]
        self._members = typed["members"].name if "members" in typed else ""
        self._in_base_units = [request.column for request in layout.requests.values() if request.unit == 1]
        self._in_base_units += [own.name for field, own in typed.items() if own.unit == "ms" and field != "requested"]
        self._name = layout.columns["name"].name if layout.has_only_jobs and "name" in layout.columns else ""

    def prepare(self, row: Row) -> None:
        """Raises NoJob."""
        if self._name and not row[self._name]:
            raise values.Unreadable("it has no name")
        has_amount = any(row[column] for column in self._all_amounts)
        for column, (resource, unit) in self._amounts.items():
            if has_amount and not row[column]:
                row[column] = "0"
            elif not row[column].isdigit():
                row[column] = values.without_unit(row[column], column, resource, unit)
        if self._members and not row[self._members].lstrip("0").isdigit():
            if not self._layout.is_log:
                values.refuse_unit(row[self._members], self._members)
            row[self._members] = str(values.whole(row[self._members] or "1", self._members, 1))
        for column in self._in_base_units:
            if not row[column].isdigit():
                values.whole(row[column], column)


def _with_wrong_units(found: Trace, table: _Table, layout: Layout, cluster: Cluster) -> Trace:
    """A column in base units whose amounts are all tiny is probably in whole units. Only a log is still answered."""
    groups = [group for gang in found.workload.gangs() for group in gang.task_groups] if layout.requests else []
    for resource, (column, unit) in layout.requests.items():
        asked = {group.min_resource.amount(resource) for group in groups} - {0}
        plausible = _MIB if resource == MEMORY else DEVICE
        capacity = max((node.capacity.amount(resource) for node in cluster.nodes), default=0)
        if unit != 1 or not asked or not max(asked) < plausible <= capacity:
            continue
        least = min(asked)
        if resource == MEMORY:
            text = f"is in bytes, so {least} is almost nothing; name it memory_gib or memory_mib"
        elif least < DEVICE // 10 and (resource == VCORE or is_gpu(resource)):
            noun = "CPU" if resource == VCORE else "GPU"
            text = f"is in thousandths, so {least} means 0.{least:03} of a {noun}; "
            text += f"for whole {noun}s, name it {noun.lower()}s"
        else:
            continue
        if not layout.is_log:
            raise table.error(f"the column {column!r} {text}")
        found = found.with_doubts([input_warning(f"the column {column!r} {text}", table.file, table.head.line)])
    return found


def _harmless(table: _Table, layout: Layout, cluster: Cluster) -> set[str]:
    """Return the keys of the columns that change no answer on this cluster.

    A column that is also a label by which the nodes differ, such as ``team``, may choose among them.
    """
    harmless = set(harmless_columns.OF_JOBS)
    harmless |= harmless_columns.OF_LOGS if layout.is_log else harmless_columns.OF_WAITING_JOBS
    if "queue" in layout.columns or not has_queue_rules(cluster):
        harmless |= harmless_columns.OF_TENANTS
    ranks = (column for column in table.head.columns if column_key(column) in harmless_columns.OF_RANKS)
    harmless |= {column_key(column) for column in ranks if len(table.cells(column)) == 1 and not cluster.gangs()}
    if GpuModels.of(cluster).offered:
        harmless.discard("model")
    labels = {key for node in cluster.nodes for key in node.labels if column_key(key) in harmless}
    for key in labels:
        values_of_nodes = {node.labels.get(key) for node in cluster.nodes}
        columns = [column for column in table.head.columns if column_key(column) == column_key(key)]
        if len(values_of_nodes) > 1 and any(table.cells(column) & values_of_nodes for column in columns):
            harmless.discard(column_key(key))
    return harmless
