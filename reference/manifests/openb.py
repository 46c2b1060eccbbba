"""Reads openb, the node and pod lists of Alibaba's cluster-trace-gpu-v2023.

Nodes have the columns ``sn, cpu_milli, memory_mib, gpu, model``. Pods have ``name, cpu_milli, memory_mib, num_gpu,
gpu_milli, gpu_spec, qos, pod_phase, creation_time, deletion_time, scheduled_time``. A pod takes ``gpu_milli``
thousandths of each of its GPUs, and ``gpu_spec`` lists the models that it accepts (``V100M16|V100M32``). Without the
optional columns, pods take whole GPUs of any model and arrive in file order.

A pod that shares a GPU gets a whole one, unless ``shared_gpus`` is set. A node's model becomes its label ``gpu-model``.
The trace has no gangs, so identical pods are grouped in order of creation, with seeded random sizes from ``SIZES``.
"""

import random
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from reference.cluster.gang import Application, TaskGroup
from reference.cluster.node import Constraints, Node, Operator, Requirement
from reference.cluster.resources import MEMORY, VCORE, Resources
from reference.errors import input_warning, series
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field, ManifestError
from reference.parsing.harmless_columns import OF_JOBS, OF_NODES, OF_OPENB, OF_TENANTS
from reference.parsing.tables import cells_by_line, header, rows, whole_number
from reference.parsing.unread_columns import unread_caveat, unread_columns

NODE_COLUMNS: Final = ("sn", "cpu_milli", "memory_mib", "gpu")
POD_COLUMNS: Final = ("name", "cpu_milli", "memory_mib", "num_gpu")
MODEL_LABEL: Final = "gpu-model"
GPU: Final = "gpu"
SIZES: Final = {1: 1411, 2: 273, 4: 772, 7: 2, 8: 611, 16: 106, 20: 1, 32: 5}
"""The number of jobs by GPU count in two virtual clusters of Microsoft's Philly trace.

Source: the scale factors in stanford-futuredata/gavel, traces philly_vc_0e4a51 and philly_vc_ee9e8c (3,181 jobs).
"""

LEAST_WORTH: Final = 3
"""A gang weighs 3 to 5 per member and GPU. The narrow range makes the choice in a full cluster hard."""

_OPTIONAL: Final = ("model", "gpu_milli", "gpu_spec", "creation_time", "deletion_time", "scheduled_time")
_SPOT_NODE_COLUMNS: Final = ("node_name", "gpu_model", "gpu_capacity_num", "cpu_num")
"""The node list of Alibaba's spot GPU trace, which has no memory."""
_KNOWN: Final = (*NODE_COLUMNS, *_SPOT_NODE_COLUMNS, *POD_COLUMNS, *_OPTIONAL)
_MIB: Final = 2**20
_MAX_NUMBER: Final = 10**12


@dataclass(frozen=True, slots=True)
class OpenbTable:
    """An openb node list or pod list. ``is_named`` is False if it was found in a directory."""

    file: str
    text: str
    is_nodes: bool
    is_named: bool


@dataclass(frozen=True, slots=True)
class PodClass:
    """Identical pods. Empty ``models`` accepts any GPU."""

    request: Resources
    models: tuple[str, ...]


def recognise(file: str, text: str, is_named: bool) -> OpenbTable | None:
    """Return the table in ``text``, or None if it lacks openb's columns."""
    names = header(text, _KNOWN).columns
    for columns in (NODE_COLUMNS, POD_COLUMNS, _SPOT_NODE_COLUMNS):
        if set(columns) <= set(names):
            return OpenbTable(file, text, columns is not POD_COLUMNS, is_named)
    return None


def choose(tables: list[OpenbTable], preferred: str, diagnostics: Diagnostics) -> OpenbTable | None:
    """Choose a named table, or else the one in a directory whose file name contains ``preferred``."""
    candidates = [t for t in tables if t.is_named] or tables
    if len(candidates) > 1 and not candidates[0].is_named:
        matching = [t for t in candidates if preferred in t.file.rpartition("/")[2]]
        if len(matching) == 1:
            others = ", ".join(sorted(t.file.rpartition("/")[2] for t in candidates if t is not matching[0]))
            diagnostics.add_general(f"gangproof uses this list, and skips {others}", matching[0].file)
            candidates = matching
    if len(candidates) > 1:
        kind = "node list" if candidates[0].is_nodes else "pod list"
        raise ManifestError(
            f"there are several {kind}s: name one of {', '.join(t.file for t in candidates)}", "", candidates[0].file
        )
    return candidates[0] if candidates else None


def read_nodes(table: OpenbTable, shared_gpus: bool = False) -> list[tuple[Node, Field]]:
    """Return the nodes with their rows. With ``shared_gpus``, GPUs are allocated by device."""
    result: list[tuple[Node, Field]] = []
    for row in _rows(table):
        if is_spot := row.get("sn") is None:
            gpus, capacity = _number(row, "gpu_capacity_num"), {VCORE: _number(row, "cpu_num") * 1000}
        else:
            gpus = _number(row, "gpu")
            capacity = {VCORE: _number(row, "cpu_milli"), MEMORY: _number(row, "memory_mib") * _MIB}
        if gpus:
            capacity[GPU] = gpus * 1000
        model = row.optional("gpu_model" if is_spot else "model", Field.string, "")
        name = row.need("node_name" if is_spot else "sn", "a name").name("the node's name")
        devices = (GPU,) if gpus and shared_gpus else ()
        result.append((Node(name, Resources(capacity), {MODEL_LABEL: model} if model else {}, devices=devices), row))
    return result


def read_gangs(
    table: OpenbTable, queue: str, seed: int | None, diagnostics: Diagnostics, shared_gpus: bool = False
) -> list[Application]:
    """Group a pod list into gangs, in order of submission. Without a ``seed``, each pod is a gang."""
    classes: dict[PodClass, list[int]] = {}
    names: set[str] = set()
    shared = 0
    for row in _rows(table):
        name = row.need("name", "a name").name("the pod's name")
        if name in names:
            raise row.invalid(f"pod {name!r} is listed twice")
        names.add(name)
        pods, is_shared = _pod_class(row, shared_gpus)
        shared += is_shared
        classes.setdefault(pods, []).append(_number(row, "creation_time", len(names)))
    if seed is None:
        gangs = sorted(
            ((time, 1, 1, pods) for pods, times in classes.items() for time in times), key=lambda gang: gang[0]
        )
    else:
        gangs = _draw_gangs(classes, random.Random(seed))
        text = f"openb has no gangs: {len(names)} pods are grouped into {len(gangs)} by seed {seed}"
        diagnostics.add_general(text, table.file)
    if shared and not shared_gpus:
        text = f"of the pods that request a fraction of a GPU ({shared}), each gets a whole GPU"
        diagnostics.add_general(text, table.file)
    digits = len(str(len(gangs)))
    return [
        Application(
            name=f"openb-gang-{number:0{digits}}",
            queue=queue,
            task_groups=(TaskGroup("pods", members, pods.request, _constraints(pods)),),
            submitted=number,
            weight=weight,
        )
        for number, (_, members, weight, pods) in enumerate(gangs)
    ]


def _draw_gangs(classes: dict[PodClass, list[int]], draw: random.Random) -> list[tuple[int, int, int, PodClass]]:
    """Return the time of the first pod, size, weight and class of each gang, sorted by time."""
    sizes = [size for size, times in SIZES.items() for _ in range(times)]
    gangs: list[tuple[int, int, int, PodClass]] = []
    for pods, times in sorted(classes.items(), key=lambda item: (tuple(item[0].request.items()), item[0].models)):
        times.sort()
        while times:
            members = min(len(times), sizes[draw.randrange(len(sizes))])
            weight = (LEAST_WORTH + draw.randrange(3)) * members * max(1, pods.request.amount(GPU) // 1000)
            gangs.append((times[0], members, weight, pods))
            del times[:members]
    return sorted(gangs, key=lambda gang: gang[0])


def _pod_class(row: Field, shared_gpus: bool) -> tuple[PodClass, bool]:
    request = {VCORE: _number(row, "cpu_milli"), MEMORY: _number(row, "memory_mib") * _MIB}
    count, share = _number(row, "num_gpu"), _number(row, "gpu_milli", 1000)
    if count and not 1 <= share <= 1000:
        raise row.child("gpu_milli", str(share)).error("thousandths of each GPU, 1 to 1000")
    is_shared = count > 0 and share < 1000
    if is_shared and count > 1 and shared_gpus:
        raise row.child("gpu_milli", str(share)).error("1000, because the pod has several GPUs")
    if count:
        request[GPU] = count * (share if shared_gpus else 1000)
    spec = row.optional("gpu_spec", Field.string, "")
    return PodClass(Resources(request), tuple(sorted(set(filter(None, spec.split("|")))))), is_shared


def _constraints(pods: PodClass) -> Constraints:
    if not pods.models:
        return Constraints()
    return Constraints(affinity_terms=((Requirement(MODEL_LABEL, Operator.IN, pods.models),),))


def _number(row: Field, column: str, default: int | None = None) -> int:
    if default is not None and row.get(column) is None:
        return default
    cell = row.need(column, "a number")
    number = whole_number(cell.string())
    if number is None or number > _MAX_NUMBER:
        raise cell.error("a whole number, 0 or more")
    return number


def report_unread_columns(table: OpenbTable, diagnostics: Diagnostics) -> None:
    """Put every gang in doubt if someone has added a column, such as ``used_gpus``, that is not harmless."""
    head = header(table.text, _KNOWN)
    cells = cells_by_line(table.file, table.text, head)
    harmless = OF_NODES if table.is_nodes else OF_JOBS | OF_TENANTS | OF_OPENB
    if unread := unread_columns(head, cells, _KNOWN, harmless):
        text = f"openb's lists have no column {series(unread)}, so it is not read; remove it"
        text += ", or give the table as --nodes" if table.is_nodes else ""
        diagnostics.general_caveat(unread_caveat(input_warning(text)), table.file)


def _rows(table: OpenbTable) -> Iterator[Field]:
    return rows(table.file, table.text, header(table.text, _KNOWN), _KNOWN)
