"""The doubts about tables that can be judged only when both the nodes and the jobs are known.

A column ``hall`` of the nodes is read if a job selects ``hall=east``, and is otherwise an unread column. An empty cell
under ``memory_gib`` matters only to jobs that ask for memory. Text in an assumed encoding matters only to jobs whose
rules have such text.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from reference.cluster import Application, Caveat, Effect, Node, TaskGroup
from reference.cluster_tables.node_table import UNKNOWN_ROOM, NodeTable
from reference.errors import input_warning, sample
from reference.manifests.quantity import is_gpu
from reference.parsing.tables import TableText, encoding_note
from reference.parsing.unread_columns import unread_caveat
from reference.simulation.workload import Workload

_UNREAD_LABEL: Final = "unread column of nodes"
_ENCODING: Final = "encoding"


def doubts_about_tables(nodes: NodeTable | None, jobs: TableText | None, workload: Workload) -> Iterator[Caveat]:
    """Yield the caveats. The jobs of ``workload`` must still have their requests for what no node states."""
    gangs = [job.application for job in workload.jobs]
    if nodes is not None:
        yield from _about_labels(nodes, workload.gangs())
        yield from _about_capacities(nodes, gangs)
    for table in (nodes, jobs):
        if table is not None and table.assumed_encoding:
            yield from _about_encoding(table.file, table.assumed_encoding, gangs)


def _about_labels(table: NodeTable, gangs: Sequence[Application]) -> Iterator[Caveat]:
    if table.unread is not None:
        used = {key for gang in gangs for group in gang.task_groups for key in _label_keys(group)}
        yield from (unread_caveat(warning, _UNREAD_LABEL) for warning in table.unread.warnings(used))


def _about_capacities(table: NodeTable, gangs: Sequence[Application]) -> Iterator[Caveat]:
    for unknown in table.unknown_capacities:
        nodes = [node for node in table.nodes if node.name in unknown.nodes and node.schedulable]
        text = f"the column {unknown.column!r} has no number for {sample([node.name for node in nodes], 3)}"
        warning = input_warning(f"{text}, so that capacity is unknown; write 0 for none", table.file, unknown.line)
        # We give such a node none, so it may take more jobs. If no node has a figure, nothing is limited at all.
        is_limited = any(unknown.resource in node.capacity for node in table.nodes) or is_gpu(unknown.resource)
        effects = Effect.ADMITS if is_limited else Effect.BLOCKS
        may_use: dict[tuple[TaskGroup, ...], bool] = {}
        for gang in gangs:
            if gang.task_groups not in may_use:
                may_use[gang.task_groups] = _may_use(gang, unknown.resource, nodes)
            if may_use[gang.task_groups]:
                yield Caveat(UNKNOWN_ROOM, str(warning), gang.name, effects=effects, is_about_input=True)


def _may_use(gang: Application, resource: str, nodes: Sequence[Node]) -> bool:
    asking = (group for group in gang.task_groups if group.min_resource.amount(resource))
    return any(node.admits(group.constraints) for group in asking for node in nodes)


def _about_encoding(file: str, encoding: str, gangs: Sequence[Application]) -> Iterator[Caveat]:
    """Another code page would give other letters, but the same ASCII."""
    warning = str(input_warning(encoding_note(encoding), file))
    yield Caveat(_ENCODING, warning, effects=Effect.NONE)
    for gang in gangs:
        if not all(word.isascii() for group in gang.task_groups for word in _matched_words(group)):
            yield Caveat(_ENCODING, warning, gang.name, effects=Effect.BLOCKS | Effect.ADMITS, is_about_input=True)


def _label_keys(group: TaskGroup) -> Iterator[str]:
    yield from (key for key, _ in group.constraints.node_selector)
    yield from (requirement.key for term in group.constraints.affinity_terms for requirement in term)
    yield from (key for constraint in group.topology for key in constraint.keys)


def _matched_words(group: TaskGroup) -> Iterator[str]:
    """Yield the text that must equal that of a node."""
    rules = group.constraints
    yield from _label_keys(group)
    yield from (value for _, value in rules.node_selector)
    yield from (value for term in rules.affinity_terms for requirement in term for value in requirement.values)
    yield from (toleration.key for toleration in rules.tolerations)
