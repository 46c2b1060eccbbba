"""Reads gangproof's own CSV trace.

It has one job per line, with the columns ``NEEDED`` and any of ``OPTIONAL``. Any other column of amounts is a member's
request in base units, and ``cpu`` means ``vcore``. A column of ``_WHOLE_UNITS`` may replace the one in base units.

An empty amount is 0, and jobs that only wait need neither times nor names. A column that looks like one that we read is
refused with the name that it should have. One that seems to choose among the nodes puts its jobs in doubt.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence

from reference.cluster import MEMORY, VCORE, Application, Cluster, Resources, TaskGroup, TopologyConstraint
from reference.cluster.node import Constraints, Toleration
from reference.errors import InputError, InputWarning, sample, shorten
from reference.framework.fragmentation import gpu_resource
from reference.manifests.openb import GPU
from reference.manifests.quantity import INT64_MAX, base_name, is_gpu
from reference.parsing import tables
from reference.parsing.document import Field, ManifestError, row_field
from reference.simulation.traces.columns import read_mapped
from reference.simulation.traces.gpu_models import ModelColumn, model_column
from reference.simulation.traces.lookalikes import (
    is_amount,
    is_like_count,
    likely_mapping,
    misspelt,
    resource_column_like,
    resource_columns,
)
from reference.simulation.traces.queues import round_robin_queues
from reference.simulation.traces.rows import (
    Converted,
    Row,
    Skipped,
    fill_empty_requests,
    prepare_waiting_job,
    whole_row,
)
from reference.simulation.traces.unread_columns import doubts_about_columns, doubts_about_priority
from reference.simulation.traces.values import (
    Ambiguous,
    NoJob,
    Unreadable,
    amount,
    count,
    estimate,
    refuse_grouped_digits,
    without_spaces,
)
from reference.simulation.workload import Job, Workload

NEEDED = ("name", "arrival_ms", "duration_ms")
OPTIONAL = ("members", "min_members", "topology", "queue", "weight", "priority_value", "node_selector", "tolerations")
_LABEL = re.compile(r"(?i)|#|.* .*|(.*_)?(id|index|row|number|priority|year|time|timestamp|ms)")
"""Columns that may hold numbers but are not resources."""
_TIMES = ("arrival_ms", "duration_ms", "requested_ms")
_NO_DURATION = "its duration is 0"
"""Such a row is harmless. Any other that is skipped would have taken room."""
_WHOLE_UNITS = {
    "arrival_s": ("arrival_ms", 1000),
    "duration_s": ("duration_ms", 1000),
    "requested_s": ("requested_ms", 1000),
    "cpus": (VCORE, 1000),
    "gpus": (GPU, 1000),
    "memory_gib": (MEMORY, 2**30),
    "memory_mib": (MEMORY, 2**20),
}

_DECISIVE = (*_WHOLE_UNITS, *OPTIONAL, "nodes", "state")
"""Without one of these columns, a table gives another answer."""

_Sources = Mapping[str, tuple[str, int]]
"""For each time and resource, its column and the size of that column's unit."""


def is_table(text: str) -> bool:
    """Return whether ``text`` has the header of gangproof's own CSV trace."""
    columns = tables.header(text, (*NEEDED, *_WHOLE_UNITS)).columns
    return set(NEEDED) <= {_WHOLE_UNITS[each][0] if each in _WHOLE_UNITS else each for each in columns}


def read_table(file: str, text: str, cluster: Cluster, *, reads_times: bool) -> tuple[Converted, tuple[Field, ...]]:
    """Return the jobs in file order, and the row of each. Raises InputError."""
    queues, skipped = round_robin_queues(cluster), Skipped(file, is_log=reads_times)
    head, sources, models, notes = _columns(file, text, cluster, reads_times=reads_times)
    numbers = ["members", *(column for column, _ in sources.values())]
    units = {column: (name, unit) for name, (column, unit) in sources.items() if name not in _TIMES}
    shared = [*OPTIONAL, *units, *([models.name] if models else [])]
    limit, limit_unit = sources.get("requested_ms", ("", 1))
    jobs, rows = dict[int, Job](), list[Field]()
    names, repeats = set[str](), list[str]()
    gangs: dict[object, Application] = {}  # most rows differ only in their names and times
    for line, record in tables.records(file, text, head, {"name", *shared, *numbers}):
        try:
            row = whole_row(record, numbers, head.delimiter)
            if not row.setdefault("name", f"job-{line - head.line}"):
                raise Unreadable("it has no name")
            arrival, duration = 0, 1
            if reads_times:
                arrival, duration = _amount(row, *sources["arrival_ms"]), _amount(row, *sources["duration_ms"])
                if not duration:
                    raise NoJob(_NO_DURATION)
                fill_empty_requests(row, units)
            else:
                prepare_waiting_job(row, units, "members")
            requested = estimate(row[limit], limit, "ms" if limit_unit == 1 else "s") if limit else None
            key = tuple(map(row.get, shared))
            like = gangs.get(key) or gangs.setdefault(key, _gang(row, sources, models))
        except NoJob as error:
            skipped.add(line, error if error.cause == _NO_DURATION else error.as_unreadable())
            continue
        if row["name"] in names and not reads_times:
            repeats.append(row["name"])
            row["name"] += f"@line-{line}"
        names.add(row["name"])
        queue = like.queue or next(queues)
        application = Application(row["name"], queue, like.task_groups, len(jobs), like.weight, priority=like.priority)
        jobs[line] = Job(application, arrival, (duration,), requested_ms=requested)
        rows.append(row_field(file, line, row))
    requests = [each.task_groups[0].min_resource for each in gangs.values()]
    if not reads_times:
        _refuse_wrong_units(sources, requests, cluster, file, head.line)
    notes += _unit_notes(sources, requests, cluster)
    if repeats:
        notes.append(f"rows repeat the name {sample(list(dict.fromkeys(repeats)), 3)}; each is a separate job")
    warnings = (*(InputWarning(note, file, head.line) for note in notes), *skipped.warnings(len(jobs)))
    unread = [column for column in head.columns if column not in ("name", *shared, *numbers)]
    unread = [column for column in unread if head.columns.count(column) == 1 and not _LABEL.fullmatch(column)]
    caveats = (
        *skipped.caveats(len(jobs)),
        *doubts_about_columns(file, text, head, unread, jobs, cluster),
        *doubts_about_priority(file, text, head, jobs),
    )
    workload = Workload(tuple(jobs.values()))
    return Converted(workload, warnings, skipped.causes.total(), lines=tuple(jobs), caveats=caveats), tuple(rows)


def _columns(
    file: str, text: str, cluster: Cluster, *, reads_times: bool
) -> tuple[tables.Header, _Sources, ModelColumn | None, list[str]]:
    """Return the header, what its columns hold, and a note on each column that is ignored."""
    offered = {name for each in cluster.nodes for name in each.capacity}
    offered |= {name for each in cluster.node_types for name in each.capacity}
    amounts = [*_TIMES, "cpu", GPU, VCORE, MEMORY, *sorted(offered)]
    known = ["name", *OPTIONAL, *_WHOLE_UNITS, *amounts]
    head = tables.header(text, known) if reads_times else _header_without_times(file, text, cluster, known)
    if {"cpu", VCORE} <= set(head.columns):
        raise ManifestError("the columns 'cpu' and 'vcore'", "one of them: they are the same resource", file, head.line)
    for column in head.columns:
        if column not in known and (meant := misspelt(column, {*_DECISIVE} - {*head.columns})):
            raise InputError(f"the column {column!r} is not read; name it {meant}, or remove it", "", file, head.line)
    notes: list[str] = []
    if models := model_column(file, text, head, cluster):
        known.append(models.name)
        notes += models.notes()
    others = [c for c in head.columns if c not in known and head.columns.count(c) == 1 and not _LABEL.fullmatch(c)]
    if not reads_times:
        others = [column for column in others if "/" in column]
    if others:
        for _, row in tables.records(file, text, head, others):
            if not isinstance(row, int):
                others = [c for c in others if "/" in c or tables.whole_number(without_spaces(row[c])) is not None]
    sources = {base_name(c): (c, 1) for c in head.columns if c in (*amounts, *others)}
    for column in head.columns:
        if column in _WHOLE_UNITS and column not in offered:
            name, unit = _WHOLE_UNITS[column]
            name = gpu_resource(cluster.nodes) or GPU if name == GPU else name
            if sources.setdefault(name, (column, unit))[0] != column:
                notes.append(f"ignoring the column {column!r}: using {sources[name][0]!r}")
    ignored = [column for column in head.columns if column and column not in (*known, *others)]
    understood = [name for name in sources if name not in others or "/" in name]
    lacking = resource_columns(offered) - resource_columns(understood)
    if reads_times:
        _refuse_lookalikes(file, text, head, known, lacking, lambda: "")
        notes += [f"ignoring the column {column!r}: it is not a resource" for column in ignored]
        return head, sources, models, notes
    sources = {name: source for name, source in sources.items() if name not in _TIMES}
    if not sources:
        raise _no_request(file, text, cluster, head.columns, head.line)
    sources |= _with_kubernetes_units(file, text, head, sources)
    _refuse_lookalikes(file, text, head, known, lacking, lambda: _mapping_advice(file, text, cluster, head.columns))
    if ignored:
        notes.append(f"ignoring the column{'s' * (len(ignored) > 1)} {sample(ignored, 8)}")
    if "gpu_model" in ignored:
        notes.append("gpu_model selects no nodes, because none of its values is the model of a node")
    return head, sources, models, notes


def _with_kubernetes_units(file: str, text: str, head: tables.Header, sources: _Sources) -> _Sources:
    """Beside ``500m``, a plain 2 in the column ``cpu`` is two CPUs, and not two thousandths."""
    columns = {
        column: name for name, (column, unit) in sources.items() if unit == 1 and (name == VCORE or is_gpu(name))
    }
    rows = (row for _, row in tables.records(file, text, head, columns) if not isinstance(row, int))
    return {columns[column]: (column, 1000) for row in rows for column in columns if row[column].endswith("m")}


def _header_without_times(file: str, text: str, cluster: Cluster, known: Sequence[str]) -> tables.Header:
    """Prefer a row with several known names, because a title above the table may have one."""
    heads = (tables.header(text, known, least) for least in (3, 2, 1))
    if (head := next((head for head in heads if head.columns), None)) is None:
        first = text.lstrip().partition("\n")[0]
        raise _no_request(file, text, cluster, [cell.strip(' "') for cell in re.split("[,;\t]", first)], 1)
    return head


def _refuse_lookalikes(
    file: str, text: str, head: tables.Header, known: Sequence[str], lacking: set[str], or_else: Callable[[], str]
) -> None:
    """Raise InputError for a column of amounts that seems to stand for members, or for a column in ``lacking``."""
    advice = {}
    for column in head.columns:
        if column in known:
            continue
        if is_like_count(column) and "members" not in head.columns:
            advice[column] = "if it counts the pods of a job, name it members"
        elif (usual := resource_column_like(column)) in lacking:
            advice[column] = f"if it is what a pod asks for, name it {usual}"
    if not advice:
        return
    for _, row in tables.records(file, text, head, advice):
        for column, what_to_do in advice.items():
            if not isinstance(row, int) and is_amount(row[column]):
                problem = f"the column {column!r} is not read; {what_to_do}{or_else()}. If not, remove it"
                raise InputError(problem, "", file, head.line)


def _mapping_advice(file: str, text: str, cluster: Cluster, columns: Sequence[str]) -> str:
    """A mapping reads only the columns that it names, so it is no advice for a table with rules that it lacks."""
    mapping = likely_mapping(columns)
    if mapping.keys() <= {"name", "members", "queue", "gpu_model"} or set(columns) & set(OPTIONAL) - {
        *mapping.values()
    }:
        return ""
    try:
        read_mapped(file, text, cluster, mapping, reads_times=False)
    except InputError as error:
        return f", and correct its cells: {error.cause}"
    option = shlex.quote(",".join(f"{field}={column}" for field, column in mapping.items()))
    return f", or add --column {option}"


def _no_request(file: str, text: str, cluster: Cluster, columns: Sequence[str], line: int) -> InputError:
    mapping = (
        _mapping_advice(file, text, cluster, columns) or ", or map yours, as in --column gpus=COLUMN,members=COLUMN"
    )
    if any(map(str.isdigit, columns)):
        mapping = ". Without a header, give the position of each column, as in --column name=1,gpus=2"
    problem = f"none of the columns {shorten(', '.join(columns))!r} says what a pod asks for"
    return InputError(f"{problem}; name one gpus, cpus or memory_gib{mapping}", "", file, line)


def _refuse_wrong_units(
    sources: _Sources, requests: Sequence[Resources], cluster: Cluster, file: str, line: int
) -> None:
    """Raise InputError for a column in base units of which no amount is plausible."""
    offered = {name for node in cluster.nodes for name in node.capacity}
    for name, (column, unit) in sources.items():
        asked = [request[name] for request in requests if request.amount(name)]
        if unit != 1 or not asked or name not in offered or max(asked) >= (2**20 if name == MEMORY else 1000):
            continue
        if advice := _unit_advice(name, column, min(asked)):
            raise InputError(advice, "", file, line)


def _unit_advice(name: str, column: str, least: int) -> str | None:
    """Return what to write, if the smallest amount of a column in base units looks like whole units."""
    if name == MEMORY and least < 2**20:
        return f"the column {column!r} is in bytes, so {least} is almost nothing; name it memory_gib or memory_mib"
    if least < 100 and (is_gpu(name) or name == VCORE):
        what = "CPU" if name == VCORE else "GPU"
        advice = f"for whole {what}s, name it {what.lower()}s"
        return f"the column {column!r} is in thousandths, so {least} means 0.{least:03} of a {what}; {advice}"
    return None


def _unit_notes(sources: _Sources, requests: Sequence[Resources], cluster: Cluster) -> Iterator[str]:
    """Yield a note on each column in base units whose amounts are so small that they look like whole units."""
    for name, (column, unit) in sources.items():
        asked = [each[name] for each in requests if each.amount(name)]
        capacity = max((node.capacity.amount(name) for node in cluster.nodes), default=0)
        if unit != 1 or not asked or 1000 * (least := min(asked)) > capacity:
            continue
        if (name != VCORE or max(asked) < 1000) and (advice := _unit_advice(name, column, least)):
            yield advice


def _gang(row: Row, sources: _Sources, models: ModelColumn | None) -> Application:
    """Return the gang of a row, without its name."""
    asked = {name: _amount(row, *source) for name, source in sources.items() if name not in _TIMES}
    size = _whole(row, "members", 1, 1)
    least = _whole(row, "min_members", 1, size)
    if least > size:
        raise Unreadable("min_members is above members", row["min_members"])
    keys = tuple(dict.fromkeys(_words(row, "topology")))
    near = (TopologyConstraint(keys),) if keys else ()
    rules = _constraints(row)
    if models and any(amount and is_gpu(name) for name, amount in asked.items()):
        rules = models.restrict(rules, row[models.name])
    group = TaskGroup("members", least, Resources(asked), rules, size if least < size else None, near)
    weight, priority = _whole(row, "weight", 0, 1), _priority(row)
    return Application("", row.get("queue", ""), (group,), weight=weight, priority=priority)


def _priority(row: Row) -> int:
    """As in Kubernetes, it may be negative."""
    text = row.get("priority_value", "")
    if text.startswith("-"):
        return -count(text.removeprefix("-"), "priority_value")
    return _whole(row, "priority_value", 0, 0)


def _constraints(row: Row) -> Constraints:
    pairs = [each.partition("=") for each in _words(row, "node_selector")]
    if not all(key and sign for key, sign, _ in pairs):
        raise Unreadable("node_selector is not labels such as pool=a100, with spaces between", row["node_selector"])
    tolerations = tuple(Toleration(key, True) for key in _words(row, "tolerations"))
    return Constraints(tuple(sorted({(key, value) for key, _, value in pairs})), tolerations)


def _words(row: Row, column: str) -> list[str]:
    """No label or taint has a comma."""
    return row.get(column, "").replace(",", " ").split()


def _amount(row: Row, column: str, unit: int) -> int:
    return _whole(row, column, 0) if unit == 1 else amount(row[column], column, unit)


def _whole(row: Row, column: str, least: int, default: int | None = None) -> int:
    text = row.get(column, "")
    if not text and default is not None:
        return default
    number = tables.whole_number(without_spaces(text))
    if number is None or not least <= number <= INT64_MAX:
        refuse_grouped_digits(text, column)
        if number is None and re.fullmatch(r"[0-9]*[.,][0-9]+", text):
            raise Ambiguous(f"{column} needs whole numbers; only {', '.join(_WHOLE_UNITS)} take fractions", text)
        raise Unreadable(f"{column} is not a whole number, {least} or more", text)
    return number
