"""Binds the running jobs to their nodes, and adds what the nodes use beyond them.

Suppose that n1 has 5 GPUs in use, and the table of jobs has one of 2 GPUs on n1. The node then gets that job's pod,
which may move, and a pinned pod for the other 3. So nothing counts twice, and the node's own figure decides its room.

A row does not say how a job is split among its nodes. The split is even, unless that exceeds a node's figure or
capacity. Pods then shift to the job's other nodes, which may in turn pass on pods of further jobs.
"""

import functools
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.english import plural
from reference.cluster import (
    MEMORY,
    NOTHING,
    PODS,
    VCORE,
    Application,
    Caveat,
    Cluster,
    Constraints,
    Effect,
    Node,
    Resources,
    RunningPod,
    TaskGroup,
    total,
)
from reference.cluster.amounts import resource_name
from reference.cluster.cards import rounded_up
from reference.cluster.node import DEVICE
from reference.cluster.omissions import Omission
from reference.cluster.owners import UNLISTED
from reference.cluster.status import GangState, GangStatus
from reference.cluster_tables.node_table import UNKNOWN_ROOM, NodeTable, NodeUse, Note
from reference.cluster_tables.slurm_fields import lacking
from reference.cluster_tables.states import NodeState
from reference.errors import InputError, input_warning, sample
from reference.manifests.quantity import is_gpu
from reference.simulation.traces.queues import leaves_for

_NEVER_A_VICTIM: Final = 10**9
"""The highest priority that a user's class can have."""
_LONGEST_CHAIN: Final = 8
"""The most jobs that shift a pod to relieve one node."""


@dataclass(frozen=True, slots=True)
class Whereabouts:
    """Where the job of a line runs. With ``has_totals``, its one pod stands for a pod on each of the ``hosts``."""

    line: int
    hosts: tuple[str, ...]
    has_totals: bool = False


_Job = tuple[Application, Whereabouts]


@dataclass(frozen=True, slots=True, eq=False)
class _Part:
    """Equal pieces of a job: the pods of a task group, or single GPUs or CPUs of its totals."""

    piece: Resources
    counts: Counter[str]
    least: Mapping[str, int]
    """The pieces that each node keeps, so that the job stays on all nodes that it names."""


def with_running(cluster: Cluster, table: NodeTable, jobs: Sequence[_Job], file: str) -> tuple[Cluster, list[Note]]:
    """Return the cluster with the running ``jobs`` of ``file``, and the rest of each node's use. Raises InputError."""
    room = cluster.free_by_node()
    jobs, about_others = _on_these_nodes(jobs, table, room.keys(), file)
    figures = {name: Resources({**room[name], **use.used}) for name, use in table.use.items()}
    parts = [list(_parts(gang, where, table, room, file)) for gang, where in jobs]
    loads = _Loads([part for own in parts for part in own])
    loads.relieve({**room, **figures})
    loads.relieve(room)
    pods = list(cluster.running)
    taken = {pod.name for pod in pods}
    statuses = list(cluster.statuses)
    held = dict.fromkeys(room, NOTHING)
    for (gang, where), own in zip(jobs, parts, strict=True):
        placed = (
            _with_pod_for_each_node(gang, where.hosts, own, table, held) if where.has_totals else _placed(gang, own)
        )
        groups = tuple(dict.fromkeys(group for group, _ in placed))
        statuses.append(
            GangStatus(replace(gang, task_groups=groups), GangState.RUNNING, sum(g.min_member for g in groups))
        )
        for number, (group, host) in enumerate(placed):
            held[host] += group.min_resource
            if lacking := _beyond(held[host], room[host]):
                is_unknown = any(host in own.nodes and own.resource in lacking for own in table.unknown_capacities)
                has = "has no figure for its" if is_unknown else "has too little"
                problem = f"{gang.name} overfills {host}, which {has} {resource_name(lacking[0])}"
                raise InputError(problem, "", file, where.line)
            name = f"{gang.name}-{number}" if len(placed) > 1 else gang.name
            pods.append(_pod(gang, group, f"{name}@line-{where.line}" if name in taken else name, host))
            taken.add(name)
    rest, warnings = _unlisted_use(cluster, table, held)
    if stale := [name for name, figure in figures.items() if _beyond(held[name], figure)]:
        text = f"the jobs on {sample(stale, 3)} hold more than {table.file} says is in use, and count in full"
        warnings.append(input_warning(text, file))
    caveats = cluster.caveats
    if rest:
        text = f"the input does not list the jobs that use {sample(list(rest), 3)}, so gangproof cannot move them"
        caveats += (Caveat("unlisted use", text, effects=Effect.NONE),)
    queue = leaves_for(cluster)[0]
    pods += (pod for name, amounts in rest.items() for pod in _unlisted_pods(name, amounts, queue))
    return replace(cluster, running=tuple(pods), statuses=tuple(statuses), caveats=caveats), about_others + warnings


def _on_these_nodes(
    jobs: Sequence[_Job], table: NodeTable, nodes: Set[str], file: str
) -> tuple[Sequence[_Job], list[Note]]:
    """Skip the jobs on other nodes, as when the user has picked one pool. In a typed file, such a name is a slip."""
    here = [(gang, where) for gang, where in jobs if not nodes.isdisjoint(where.hosts)]
    elsewhere = [f"{gang.name} on {where.hosts[0]}" for gang, where in jobs if nodes.isdisjoint(where.hosts)]
    may_skip = table.slurm.command or (here and not table.is_strict)
    if not (elsewhere and may_skip):
        return jobs, []
    warning = input_warning(f"skipped the jobs that run on other nodes: {sample(elsewhere, 3)}", file)
    # If such a name is a slip after all, only a node's own figure has the job.
    return here, [warning if table.states_use else Omission(UNKNOWN_ROOM, str(warning), used_nodes=set(nodes))]


def with_occupied(cluster: Cluster, table: NodeTable) -> tuple[Cluster, list[Note]]:
    """Return the cluster for a simulation, in which the use of the nodes never ends. Raises InputError."""
    rest, warnings = _unlisted_use(cluster, table, {})
    if rest:
        warnings.append(
            input_warning(
                f"what is in use on {sample(list(rest), 3)} stays in use for the whole simulation", table.file
            )
        )
    nodes = (replace(node, occupied=rounded_up(rest.get(node.name, NOTHING), node.devices)) for node in cluster.nodes)
    return replace(cluster, nodes=tuple(nodes)), warnings


def _parts(
    gang: Application, where: Whereabouts, table: NodeTable, nodes: Collection[str], file: str
) -> Iterator[_Part]:
    """Split the job evenly. Raises InputError."""
    hosts = where.hosts
    if unknown := [host for host in hosts if host not in nodes]:
        problem = f"{gang.name} runs on {sample(unknown, 3)}, but the nodes are {sample(list(nodes), 3)}"
        raise InputError(problem, "", file, where.line)
    if not table.has_capacities:
        raise InputError(f"{gang.name} runs, so {table.file} needs totals beside what is free", "", file, where.line)
    if where.has_totals:
        for name, amount in gang.task_groups[0].min_resource.items():
            if _is_in_pieces(name):
                pieces = amount // DEVICE
                least = 1 if pieces >= len(hosts) else 0
                yield _Part(Resources({name: DEVICE}), _dealt(pieces, hosts), dict.fromkeys(hosts, least))
        return
    if sum(group.max_pods for group in gang.task_groups) < len(hosts):
        problem = f"{gang.name} names {len(hosts)} nodes, but has {gang.members} {plural('pod', gang.members)}"
        raise InputError(f"{problem}; give it members, and the amounts of one pod", "", file, where.line)
    for group in gang.task_groups:
        counts = _dealt(group.max_pods, hosts)
        yield _Part(group.min_resource, counts, Counter(hosts) if len(gang.task_groups) == 1 else dict(counts))
        turn = group.max_pods % len(hosts)
        hosts = hosts[turn:] + hosts[:turn]


def _is_in_pieces(resource: str) -> bool:
    """A job's other totals are split evenly among its nodes."""
    return resource == VCORE or is_gpu(resource)


def _dealt(pieces: int, hosts: Sequence[str]) -> Counter[str]:
    each, more = divmod(pieces, len(hosts))
    counts = Counter[str]()
    for position, host in enumerate(hosts):
        counts[host] += each + (position < more)
    return counts


def _beyond(amounts: Resources, limit: Resources) -> list[str]:
    return [name for name, amount in amounts.items() if amount > max(limit.amount(name), 0)]


class _Loads:
    """What the parts hold on each node."""

    def __init__(self, parts: Sequence[_Part]) -> None:
        self._held = defaultdict[str, Resources](Resources)
        self._parts_on = defaultdict[str, list[_Part]](list)
        for part in parts:
            for host, count in part.counts.items():
                self._held[host] += part.piece * count
                self._parts_on[host].append(part)

    def relieve(self, limits: Mapping[str, Resources]) -> None:
        """Shift pieces until no node exceeds its limit, as far as that is possible."""
        for host in self._parts_on:
            while self._shift_one(host, limits, {host}, _LONGEST_CHAIN):
                pass

    def _shift_one(self, host: str, limits: Mapping[str, Resources], seen: set[str], chain: int) -> bool:
        """Move one piece off a ``host`` that exceeds its limit, and return whether that worked.

        If the piece overfills its new node, that node passes on a piece in turn, for at most ``chain`` moves in all.
        A move that ends in no room is undone. ``seen`` has the nodes that have been tried, so that no chain circles.
        """
        excess = set(_beyond(self._held[host], limits[host]))
        if not (excess and chain):
            return False

        def is_within(node: str, part: _Part) -> bool:
            return part.piece.keys().isdisjoint(_beyond(self._held[node], limits[node]))

        for part in self._parts_on[host]:
            if part.counts[host] <= part.least[host] or not any(map(part.piece.amount, excess)):
                continue
            for other in part.counts:
                if other in seen or not is_within(other, part):
                    continue
                self._move(part, host, other)
                if not is_within(other, part):
                    seen.add(other)
                    self._shift_one(other, limits, seen, chain - 1)
                if is_within(other, part):
                    return True
                self._move(part, other, host)
        return False

    def _move(self, part: _Part, source: str, target: str) -> None:
        part.counts[source] -= 1
        part.counts[target] += 1
        self._held[source] -= part.piece
        self._held[target] += part.piece


def _placed(gang: Application, parts: Sequence[_Part]) -> list[tuple[TaskGroup, str]]:
    """Return the task group and the node of each pod."""
    pairs = zip(gang.task_groups, parts, strict=True)
    return [(group, host) for group, part in pairs for host in part.counts.elements()]


def _with_pod_for_each_node(
    gang: Application, hosts: Sequence[str], parts: Sequence[_Part], table: NodeTable, held: Mapping[str, Resources]
) -> list[tuple[TaskGroup, str]]:
    """Like ``_placed``, for Slurm. Its jobs may share CPUs and memory, so the node's own figure caps those."""
    (whole,) = gang.task_groups
    hosts_by_request = defaultdict[Resources, list[str]](list)
    for host in hosts:
        request = dict(total(part.piece * part.counts[host] for part in parts))
        request |= {name: own // len(hosts) for name, own in whole.min_resource.items() if not _is_in_pieces(name)}
        used = table.use[host].used if table.slurm.command else {}
        for name in (name for name in used.keys() & request.keys() if not is_gpu(name)):
            request[name] = min(request[name], used[name] - held[host].amount(name))
        hosts_by_request[Resources({name: amount for name, amount in request.items() if amount})].append(host)
    placed: list[tuple[TaskGroup, str]] = []
    for number, (amounts, own) in enumerate(hosts_by_request.items()):
        name = f"{whole.name}-{number}" if number else whole.name
        group = replace(whole, name=name, min_member=len(own), min_resource=amounts)
        placed += ((group, host) for host in own)
    return placed


def _pod(gang: Application, group: TaskGroup, name: str, node: str) -> RunningPod:
    return RunningPod(
        name,
        node,
        gang.queue,
        group.pod_resource,
        application=gang.name,
        task_group=group.name,
        priority=gang.priority,
        neighbours=group.neighbours,
        constraints=group.constraints,
        is_pinned=bool(gang.all_topology),  # the move of a single pod would not keep it in the job's rack
    )


def _unlisted_use(
    cluster: Cluster, table: NodeTable, held: Mapping[str, Resources]
) -> tuple[dict[str, Resources], list[Note]]:
    """Return what each node uses beyond the listed jobs. Raises InputError."""
    rest = {}
    unstated = defaultdict[str, set[str]](set)
    unknown: list[Node] = []
    for node in cluster.nodes:
        use = table.use.get(node.name, NodeUse(0))
        listed = held.get(node.name, NOTHING)
        used = dict(use.used)
        lacking = [name for name, amount in node.capacity.items() if amount and name not in (*used, PODS)]
        is_busy = use.state in (NodeState.BUSY, NodeState.FULL) or any(used.values())
        if lacking and is_busy and node.schedulable and not _is_explained(use, listed, table):
            if _main_resource(node) in used:
                for name in lacking:
                    unstated[name].add(node.name)
            elif use.state is NodeState.FULL:
                used |= {name: node.capacity[name] for name in lacking}
            else:
                unknown.append(node)
        beyond = Resources(used) - listed
        if positive := {name: amount for name, amount in beyond.items() if amount > 0}:
            rest[node.name] = Resources(positive)
    notes: list[Note] = [_unknown_use(unknown, table)] if unknown else []
    for resource, names in sorted(unstated.items()):
        notes += _unstated_use(resource, [node for node in cluster.nodes if node.name in names], cluster, table)
    return rest, notes


def _unstated_use(resource: str, nodes: Sequence[Node], cluster: Cluster, table: NodeTable) -> Iterator[Omission]:
    """The use of GPUs is known, but not that of this resource. A free GPU is taken to come with its share of it."""

    @functools.cache
    def may_lack(request: Resources, rules: Constraints) -> bool:
        return any(_exceeds_share(request, resource, node) for node in nodes if node.admits(rules))

    asking = [gang for gang in cluster.applications if gang.placeholder_ask.amount(resource)]
    doubted = (gang for gang in asking if any(may_lack(g.min_resource, g.constraints) for g in gang.task_groups))
    if asking:
        text = (
            f"the use of {resource_name(resource)} is not stated, so gangproof assumes that only the listed jobs use "
            "any"
        )
        advice = f"; use the output of `{table.slurm.command}`" if table.slurm.command else ""
        warning = input_warning(text + advice, table.file)
        yield Omission(UNKNOWN_ROOM, str(warning), {gang.name: Effect.BLOCKS for gang in doubted})


def _exceeds_share(request: Resources, resource: str, node: Node) -> bool:
    main = _main_resource(node)
    return request.amount(resource) * node.capacity.amount(main) > request.amount(main) * node.capacity[resource]


def _main_resource(node: Node) -> str:
    return next((name for name, amount in node.capacity.items() if amount and is_gpu(name)), VCORE)


def _unknown_use(nodes: Sequence[Node], table: NodeTable) -> Omission:
    """Raises InputError for Slurm, whose commands can print the use."""
    noun = "GPUs" if is_gpu(_main_resource(nodes[0])) else "CPUs"
    text = f"it is unknown how many {noun} are in use on {sample([node.name for node in nodes], 3)}"
    line = table.use[nodes[0].name].line
    if table.slurm.command:
        raise lacking(text, table.slurm.command, table.file, line)
    advice = f"give used_{noun.lower()}, or let the running jobs name their nodes"
    warning = input_warning(f"{text}, so they count as idle; {advice}", table.file, line)
    return Omission(UNKNOWN_ROOM, str(warning), used_nodes={node.name for node in nodes})


def _is_explained(use: NodeUse, listed: Resources, table: NodeTable) -> bool:
    """Return whether the listed jobs seem to be all that run. Slurm may hide other users' jobs, but not their CPUs."""
    if listed.is_zero() or any(amount > listed.amount(name) for name, amount in use.used.items() if name != MEMORY):
        return False
    if table.slurm.command:
        return VCORE in use.used
    return bool(use.used) or not table.states_use  # an empty cell among figures is unknown


def _unlisted_pods(node: str, amounts: Resources, queue: str) -> Iterator[RunningPod]:
    """A pod takes whole cards or a share of one, so a share needs a pod of its own."""
    shares = Resources({name: amount % DEVICE for name, amount in amounts.items() if is_gpu(name) and amount % DEVICE})
    for name, own in ((f"use-of-{node}", amounts - shares), (f"shared-use-of-{node}", shares)):
        if not own.is_zero():
            pod = RunningPod(name, node, queue, own, priority=_NEVER_A_VICTIM, preemptable=False)
            yield replace(pod, is_pinned=True, origin=UNLISTED)
