"""Reads traces in CSV: openb's pod list, and gangproof's own format.

In openb, each pod is a gang of one that arrives at its creation time. It runs for as long as it was on a node, or until
its deletion if it never was. Times are in seconds.

gangproof's format has one job per line, with the columns ``NEEDED`` and any of ``OPTIONAL``. Any other column of
amounts is a member's request in base units, and ``cpu`` means ``vcore``. The remaining columns get a warning.
"""

from __future__ import annotations

import re
from dataclasses import replace
from typing import cast

from gangproof._aliases import ignores_released_argument
from reference.cluster import MEMORY, VCORE, Application, Cluster, Resources, TaskGroup, TopologyConstraint
from reference.cluster.node import Constraints, Toleration
from reference.errors import InputWarning
from reference.framework.fragmentation import gpu_resource
from reference.manifests.openb import GPU, Table, read_timed_pods
from reference.manifests.quantity import INT64_MAX, base_name
from reference.parsing import tables
from reference.parsing.document import Field, ManifestError
from reference.simulation.clock import MS_PER_SECOND
from reference.simulation.traces.queues import round_robin_queues
from reference.simulation.workload import Job, Workload

NEEDED = ("name", "arrival_ms", "duration_ms")
OPTIONAL = ("members", "min_members", "topology", "queue", "weight", "priority_value", "node_selector", "tolerations")
_LABEL = re.compile(r"(?i)|#|.* .*|(.*_)?(id|index|row|number|priority|year|time|timestamp|ms)")
"""Columns that may hold numbers but are not resources."""


def read_openb(table: Table, cluster: Cluster) -> tuple[Workload, tuple[InputWarning, ...]]:
    """Return the pods as jobs in creation order, with a warning if some never ran."""
    pods = sorted(read_timed_pods(table), key=lambda pod: pod.created)
    queues = round_robin_queues(cluster)
    gpu = gpu_resource(cluster.nodes) or GPU

    def on_these_nodes(group: TaskGroup) -> TaskGroup:
        if gpu == GPU:
            return group
        request = {gpu if name == GPU else name: amount for name, amount in group.min_resource.items()}
        return replace(group, min_resource=Resources(request))

    jobs = tuple(
        Job(
            Application(pod.name, next(queues), (on_these_nodes(pod.group),), submitted=number),
            pod.created * MS_PER_SECOND,
            (max(pod.deleted - (pod.created if pod.scheduled is None else pod.scheduled), 1) * MS_PER_SECOND,),
        )
        for number, pod in enumerate(pods)
    )
    never = sum(pod.scheduled is None for pod in pods)
    text = f"{never} pods never ran: they are assumed to run from their creation to their deletion"
    return Workload(jobs), (InputWarning(text, table.file),) if never else ()


@ignores_released_argument("file", 0)
def is_table(text: str) -> bool:
    """Return whether ``text`` has the header of gangproof's own CSV trace."""
    return set(NEEDED) <= set(tables.header(text, NEEDED).columns)


def read_table(file: str, text: str, cluster: Cluster) -> tuple[Workload, tuple[InputWarning, ...], tuple[Field, ...]]:
    """Return the jobs in file order, warnings, and the row of each job. Raise ManifestError."""
    capacities = [node.capacity for node in cluster.nodes] + [kind.capacity for kind in cluster.node_types]
    known = [*NEEDED, *OPTIONAL, "cpu", "gpu", VCORE, MEMORY, *sorted({name for each in capacities for name in each})]
    head = tables.header(text, known)
    if {"cpu", VCORE} <= set(head.columns):
        raise ManifestError("the columns 'cpu' and 'vcore'", "one of them: they are the same resource", file, head.line)
    others = [c for c in head.columns if c not in known and head.columns.count(c) == 1 and not _LABEL.fullmatch(c)]
    for row in tables.rows(file, text, head, others) if others else ():
        others = [c for c in others if "/" in c or tables.whole_number(row.string_map()[c]) is not None]
    wanted = {*known, *others}
    warnings = tuple(
        InputWarning(f"ignoring the column {column!r}: it is not a resource", file, head.line)
        for column in head.columns
        if column and column not in wanted
    )
    queues = round_robin_queues(cluster)
    jobs: list[Job] = []
    rows = tuple(tables.rows(file, text, head, wanted))
    gangs: dict[tuple[str, ...], Application] = {}  # most rows differ only in their names and times
    shared = [column for column in head.columns if column in wanted and column not in NEEDED]
    for number, row in enumerate(rows):
        cells = cast("dict[str, str]", row.value)  # string_map() would check each cell
        key = tuple(map(cells.__getitem__, shared))
        like = gangs.get(key) or gangs.setdefault(key, _gang(row))
        name, queue = cells["name"] or row.need("name", "a name").name("the job's name"), like.queue or next(queues)
        application = Application(name, queue, like.task_groups, number, like.weight, priority=like.priority)
        jobs.append(Job(application, _whole(row, "arrival_ms", 0), (_whole(row, "duration_ms", 1),)))
    return Workload(tuple(jobs)), warnings, rows


def _gang(row: Field) -> Application:
    """Return the gang of a row, without its name."""
    cells = row.string_map()
    asked = {base_name(name): _whole(row, name, 0) for name in cells if name not in (*NEEDED, *OPTIONAL)}
    size = _whole(row, "members", 1, 1)
    least = _whole(row, "min_members", 1, size)
    if least > size:
        raise row.need("min_members", "a number").error(f"1 to {size}, the members")
    keys = tuple(dict.fromkeys(cells.get("topology", "").split()))
    near = (TopologyConstraint(keys),) if keys else ()
    group = TaskGroup("members", least, Resources(asked), _constraints(row), size if least < size else None, near)
    weight, priority = _whole(row, "weight", 0, 1), _whole(row, "priority_value", 0, 0)
    return Application("", cells.get("queue", ""), (group,), weight=weight, priority=priority)


def _constraints(row: Field) -> Constraints:
    cells = row.string_map()
    pairs = [each.partition("=") for each in cells.get("node_selector", "").split()]
    if not all(key and sign for key, sign, _ in pairs):
        raise row.child("node_selector", cells["node_selector"]).error("labels such as pool=a100, with spaces between")
    tolerations = tuple(Toleration(key, True) for key in cells.get("tolerations", "").split())
    return Constraints(tuple(sorted({(key, value) for key, _, value in pairs})), tolerations)


def _whole(row: Field, column: str, least: int, default: int | None = None) -> int:
    text = cast("dict[str, str]", row.value).get(column, "")
    if not text and default is not None:
        return default
    number = tables.whole_number(text)
    if number is None or not least <= number <= INT64_MAX:
        raise row.child(column, text).error(f"a whole number, {least} or more")
    return number
