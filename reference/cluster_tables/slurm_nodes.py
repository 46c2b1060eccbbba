"""Reads the nodes of ``scontrol show nodes`` and ``sinfo -N -O``.

The room for memory is RealMemory less AllocMem, because Slurm does not schedule by FreeMem. Its TRES count GPUs only
if AccountingStorageTRES lists them, so without GresUsed the GPUs in use may be unknown.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Set
from dataclasses import replace
from typing import Final

from reference.cluster import MEMORY, VCORE, Node, Resources
from reference.cluster.node import DEVICE
from reference.cluster.omissions import Omission
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.node_table import UNKNOWN_ROOM, Gres, NodeTable, NodeUse, SlurmFacts, UnreadColumns
from reference.cluster_tables.slurm_fields import (
    GPU_SHARES,
    SCONTROL,
    gpus_in,
    gres_of,
    is_empty,
    lacking,
    slurm_sheet,
)
from reference.cluster_tables.slurm_gres import consumed_gres, other_gres
from reference.cluster_tables.states import NodeState, node_state
from reference.errors import InputError, input_warning, sample, series, shorten
from reference.manifests.openb import MODEL_LABEL
from reference.parsing import tables
from reference.parsing.harmless_columns import OF_NODES, OF_SINFO
from reference.parsing.sheets import Sheet
from reference.simulation.traces.machine import node_with
from reference.simulation.traces.slurm import tres_fields
from reference.simulation.traces.slurm_features import FEATURES_LABEL, PARTITION_LABEL
from reference.simulation.traces.values import NoJob

_Record = Mapping[str, str]
"""The fields of a node, under the names of scontrol."""
_SINFO: Final = {
    "HOSTNAMES": "NodeName",
    "NODELIST": "NodeName",
    "PARTITION": "Partitions",
    "STATE": "State",
    "STATECOMPLETE": "State",
    "CPUS": "CPUTot",
    "MEMORY": "RealMemory",
    "ALLOCMEM": "AllocMem",
    "GRES": "Gres",
    "GRES_USED": "GresUsed",
    "AVAIL_FEATURES": "AvailableFeatures",
    "VERSION": "Version",
}
"""Of two columns for one field, the later one is better."""
_CPU_STATES: Final = "CPUS(A/I/O/T)"
_NODE_NAME: Final = re.compile(r"^\s*NodeName=", re.MULTILINE)
_SINFO_HEADER: Final = re.compile(
    r"^(?=.*\b(NODELIST|HOSTNAMES)\b)(?!.*(GPU|JOBID)).*(GRES|STATE|PARTITION|CPUS)", re.MULTILINE
)
_MIB: Final = 2**20


def is_slurm_nodes(text: str) -> bool:
    """Return whether the text comes from scontrol or sinfo."""
    return bool(_NODE_NAME.search(text[:4096]) or _SINFO_HEADER.search(text[:4096]))


def read_slurm_nodes(file: str, text: str, ignored: Set[str]) -> NodeTable:
    """The user has listed the ``ignored`` columns. Raises InputError, with the command that prints what is lacking."""
    sheet = None if _NODE_NAME.search(text[:4096]) else slurm_sheet(file, text, _SINFO, SCONTROL)
    nodes: dict[str, Node] = {}
    uses: dict[str, NodeUse] = {}
    unread = defaultdict[str, list[str]](list)
    gres: dict[str, Mapping[str, Gres]] = {}
    owners: dict[str, str] = {}
    releases: set[tuple[int, int]] = set()
    tres_has_gpus = False
    for line, record in _sinfo(file, sheet) if sheet else _scontrol(text):
        needed = ("State", "Gres", "RealMemory") if "AllocMem" in record else ("State", "Gres")
        if missing := [field for field in needed if field not in record]:
            raise lacking(f"the nodes have no {series(missing)}", SCONTROL, file, line)
        try:
            node, use = _node(record, line)
            why_unread = _why_unread(record)
        except NoJob as error:
            raise lacking(f"{error.cause} (found {shorten(error.example or '')!r})", SCONTROL, file, line) from None
        except InputError as error:
            raise InputError(error.found, error.expected, file, line) from None
        tres_has_gpus = tres_has_gpus or "gres/gpu" in record.get("CfgTRES", "")
        names = hosts_of(record["NodeName"], file, line)
        gres.update(dict.fromkeys(names, _other_gres(record)))
        if release := re.match(r"([0-9]{2})\.([0-9]{2})", record.get("Version", "")):
            releases.add((int(release[1]), int(release[2])))
        if not all(is_empty(record.get(field, "")) for field in ("Owner", "MCS_label")):
            owners.update(dict.fromkeys(names, "" if is_empty(user := record.get("Owner", "")) else user.split("(")[0]))
        if why_unread and node.schedulable:
            unread[why_unread] += names
            node = replace(node, schedulable=False)
        for name in names:
            if name in nodes and nodes[name].schedulable == node.schedulable:
                nodes[name] = _in_both_partitions(nodes[name], node)
            elif name not in nodes or node.schedulable:
                nodes[name], uses[name] = replace(node, name=name), use
    if not nodes:
        raise InputError("the table has no nodes", "", file)
    busy = [use for use in uses.values() if use.used.get(VCORE)]
    if busy and all(use.used.get(MEMORY) == 0 for use in busy):  # this cluster does not allocate memory
        nodes = {
            name: replace(node, capacity=Resources(_without_memory(node.capacity))) for name, node in nodes.items()
        }
        uses = {name: replace(use, used=_without_memory(use.used)) for name, use in uses.items()}
    table = NodeTable(
        nodes=tuple(nodes.values()),
        use=uses,
        file=file,
        has_names=True,
        slurm=SlurmFacts(command=SCONTROL, tres_has_gpus=tres_has_gpus, releases=releases, gres=gres),
        unread=UnreadColumns.of(sheet, _SINFO, OF_SINFO | OF_NODES | ignored) if sheet else None,
        notes=tuple(_unread_nodes(list(dict.fromkeys(names)), why, file) for why, names in unread.items()),
    )
    return with_owners(table, owners)


def with_owners(table: NodeTable, owners: Mapping[str, str]) -> NodeTable:
    """Close the nodes that take only the jobs of one user or group, as after ``--exclusive=user``."""
    held = {node.name: owners[node.name] for node in table.nodes if node.schedulable and node.name in owners}
    nodes = (replace(node, schedulable=False) if node.name in held else node for node in table.nodes)
    return replace(table, nodes=tuple(nodes), owners={**table.owners, **held})


def _unread_nodes(names: list[str], why: str, file: str) -> Omission:
    warning = input_warning(f"no job is placed on {sample(names, 3)}, because {why}", file)
    return Omission(UNKNOWN_ROOM, str(warning), withheld_nodes=set(names))


def _other_gres(record: _Record) -> dict[str, Gres]:
    """A node without jobs has none in use."""
    in_use, consumed = other_gres(record.get("GresUsed", "")), consumed_gres(record["Gres"])
    states_use = not is_empty(record.get("GresUsed", "")) or record.get("CPUAlloc") == "0"
    return {
        name: Gres(count, min(in_use[name], count) if states_use else None, is_consumed=name in consumed)
        for name, count in other_gres(record["Gres"]).items()
    }


def _why_unread(record: _Record) -> str:
    """Return why the room of a node is unknown, although it may take jobs."""
    if (state := node_state(record["State"])) is None:
        return f"the state {shorten(record['State'])} is not understood"
    in_use = {name for (name, _), count in gres_of(record.get("GresUsed", "")).items() if count}
    shares = [name for name in GPU_SHARES if name in in_use or f"gres/{name}" in record.get("AllocTRES", "")]
    return f"the use of GPUs as {shares[0]} is not modelled" if shares and state is not NodeState.CLOSED else ""


def _scontrol(text: str) -> Iterator[tuple[int, _Record]]:
    """The first value of a field counts, because free text such as a Reason comes last."""
    start, record = 0, dict[str, str]()
    for number, line in enumerate(tables.lines_of(text), 1):
        if _NODE_NAME.match(line):
            if start:
                yield start, record
            start, record = number, {}
        for field, value in re.findall(r"(?<!\S)(\w+)=(\S*)", line):
            record.setdefault(field, value)
    yield start, record


def _sinfo(file: str, sheet: Sheet) -> Iterator[tuple[int, _Record]]:
    for line, cells in sheet.rows.items():
        row = dict(zip(sheet.head.columns, cells, strict=True))
        record = {field: row[column] for column, field in _SINFO.items() if column in row}
        if not record.get("NodeName"):
            continue  # a partition without nodes
        if row.get("AVAIL", "up") != "up" and "State" in record:  # the partition is closed
            record |= {"State": "down", "Partitions": ""}
        if _CPU_STATES in row:
            if len(hosts_of(record["NodeName"], file, line)) > 1:
                raise lacking("the row adds up several nodes", SCONTROL, file, line)
            record["CPUAlloc"], record["CPUTot"] = (
                row[_CPU_STATES].partition("/")[0],
                row[_CPU_STATES].rpartition("/")[2],
            )
        yield line, record


def _node(record: _Record, line: int) -> tuple[Node, NodeUse]:
    """Raises NoJob for a value that is not understood."""
    if not record["State"]:
        raise NoJob("the state is not understood", "")
    state = node_state(record["State"]) or NodeState.OPEN
    gres = gres_of(record["Gres"])
    capacity = {"gpu": gpus_in(gres) * DEVICE} if gpus_in(gres) else {}
    used = {}
    if field := next((field for field in ("CPUEfctv", "CPUTot") if field in record), ""):
        capacity[VCORE] = _number(record, field) * DEVICE
        if "CPUAlloc" in record:
            used[VCORE] = min(_number(record, "CPUAlloc") * DEVICE, capacity[VCORE])
    if "RealMemory" in record:
        capacity[MEMORY] = max(_number(record, "RealMemory") - _number(record, "MemSpecLimit"), 0) * _MIB
        if "AllocMem" in record:
            used[MEMORY] = min(_number(record, "AllocMem") * _MIB, capacity[MEMORY])
    if "gpu" in capacity and (gpus := _gpus_in_use(record)) is not None:
        used["gpu"] = min(gpus * DEVICE, capacity["gpu"])
    if state is NodeState.FULL and VCORE not in used:
        # All CPUs are allocated, so GPUs that are not in use take no job either.
        used |= {VCORE: capacity[VCORE]} if VCORE in capacity else capacity
    labels = {
        PARTITION_LABEL: record.get("Partitions", "").replace("*", ""),
        FEATURES_LABEL: record.get("AvailableFeatures", record.get("Features", "")),
        MODEL_LABEL: ",".join(sorted(kind for name, kind in gres if name == "gpu" and kind)),
    }
    node = node_with(capacity, {key: value for key, value in labels.items() if not is_empty(value)})
    return replace(node, schedulable=state is not NodeState.CLOSED), NodeUse(line, used, state)


def _gpus_in_use(record: _Record) -> int | None:
    allocated = record.get("AllocTRES", "")
    in_use = gres_of(record.get("GresUsed", ""))
    counts = [] if is_empty(record.get("GresUsed", "")) else [gpus_in(in_use)]
    if "gres/gpu" in record.get("CfgTRES", "") and "AllocTRES" in record:
        counts.append(int(tres_fields(allocated, "AllocTRES")["total_gpus"]) if allocated else 0)
    return max(counts, default=0 if record.get("CPUAlloc") == "0" else None)


def _number(record: _Record, field: str) -> int:
    """For a group of unequal nodes, sinfo prints a number such as ``64+``."""
    if (number := tables.whole_number(record.get(field, "0"))) is None:
        raise NoJob(f"{field} is not the number of one node", record[field])
    return number


def _in_both_partitions(known: Node, again: Node) -> Node:
    """``sinfo -N`` has a row for each partition of a node."""
    partitions = (name for node in (known, again) for name in node.labels.get(PARTITION_LABEL, "").split(",") if name)
    label = ",".join(dict.fromkeys(partitions))
    return replace(known, labels={**known.labels, PARTITION_LABEL: label}) if label else known


def _without_memory(amounts: Mapping[str, int]) -> dict[str, int]:
    return {name: amount for name, amount in amounts.items() if name != MEMORY}
