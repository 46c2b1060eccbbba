"""Finds the waiting jobs whose start depends on something that Slurm's outputs do not show, or that we do not model.

We do not model Slurm's scheduler, so each test is a run of first-fit on the nodes as they are:

- The reason ``Resources`` means that Slurm has tried the job, and found no room. While a job waits, its row lacks what
  a partition adds for each GPU, and options such as ``--mincpus``. If the row fits, it is not the whole request.
- Some rows have two readings: ``--gpus=8`` looks like ``-N 1 --gpus=8``. The cluster has the lenient one. A job is in
  doubt if it starts under only one of them.
- Slurm may split a job's GPUs unevenly, or put the job on a node that we have closed. The jobs whose start that would
  change are in doubt.
- A job with a rule that we cannot state is on hold. If it has no room even without that rule, it plainly waits.
  Otherwise it is in doubt, and so are the later jobs whose nodes it may take.
"""

import functools
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import ALONE, Application, Caveat, Cluster, Effect, Reason, ReasonCode, TaskGroup
from reference.cluster.omissions import Omission, caveats_of
from reference.cluster.status import GangState, GangStatus
from reference.cluster_tables.node_table import NodeTable
from reference.framework import get_policy

_UNSHOWN: Final = "not shown by Slurm"
_BEHIND_AMBIGUITY: Final = "its room depends on earlier jobs whose requests Slurm's output does not show in full"
_NOT_MODELLED: Final = "not modelled for Slurm"


@dataclass(frozen=True, slots=True)
class Ambiguity:
    """A row has a second reading. ``hidden`` is what the outputs do not show, such as a limit by -N."""

    hidden: str
    strict: Sequence[tuple[TaskGroup, ...]] = ()
    """Ways to start the job under that reading. With none, it may be unable to start at all."""
    is_slight: bool = False
    """Whether each of its nodes has room for what is hidden, so that only other waiting jobs can make it matter."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Unmodelled:
    """A waiting job with a ``rule`` that we cannot state."""

    name: str
    rule: str
    least: TaskGroup | None
    """Pods that fit wherever the job does. None if no node suits it."""
    needs_idle_nodes: bool = False
    is_reserved: bool = False
    """Whether it runs in a reservation, whose nodes take no other job."""


@dataclass(slots=True)
class SlurmQueue:
    """What the rows of the waiting jobs say besides their requests."""

    ranks: dict[str, int] = field(default_factory=dict)
    """The place of each job in the order of priorities."""
    without_room: set[str] = field(default_factory=set)
    """The jobs for which Slurm has found no room."""
    ambiguities: dict[str, Ambiguity] = field(default_factory=dict)
    uneven: dict[str, tuple[TaskGroup, ...]] = field(default_factory=dict)
    """For each job whose GPUs Slurm may split unevenly, pods that fit wherever such a split does."""
    unmodelled: list[Unmodelled] = field(default_factory=list)
    shows_requeue: bool = False
    """Whether the rows say which running jobs Slurm would requeue."""


def with_doubts(cluster: Cluster, table: NodeTable, queue: SlurmQueue) -> Cluster:
    """Add the caveats, and the jobs that are on hold."""
    room = _Room(cluster)
    refused = set() if table.added else queue.without_room
    caveats = [
        *_contradictions(cluster, table, queue.without_room),
        *_of_ambiguities(room, queue.ambiguities),
        *_of_uneven_splits(room, {name: pods for name, pods in queue.uneven.items() if name not in refused}),
        *_of_closed_nodes(room),
    ]
    statuses = list(cluster.statuses)
    withheld = _Room(_with_open_nodes(cluster, table.withheld))
    first_rivals: dict[object, tuple[Unmodelled, str]] = {}
    for job in queue.unmodelled:
        text = f"{job.name} asks for {job.rule}"
        if job.least is None:
            hold = Reason(text, ReasonCode.NO_NODE_FITS)
        elif job.name in refused or not (job.is_reserved or withheld.has_room_for(job)):
            hold = Reason(f"{text}, which is not modelled, but it has no room now", ReasonCode.NO_NODE_FITS)
        else:
            hold = Reason(f"{text}, which is not modelled", ReasonCode.UNSUPPORTED)
            if not job.is_reserved:
                first_rivals.setdefault(job.least.constraints, (job, hold))
        statuses.append(GangStatus(Application(job.name, "", ()), GangState.WAITING, 1, hold=hold))
        caveats.append(Caveat(_NOT_MODELLED, str(hold), job.name, effects=Effect.NONE))
    for job, text in first_rivals.values():
        caveats += _of_rival(cluster, job, text, queue.ranks)
    return replace(cluster, statuses=tuple(statuses), caveats=(*cluster.caveats, *caveats))


class _Room:
    """Says what first-fit starts on the nodes of a cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self._fits: dict[object, bool] = {}

    @functools.cached_property
    def started_as_read(self) -> Set[str]:
        return self.started(self.cluster.applications)

    def started(self, gangs: Sequence[Application]) -> Set[str]:
        return set(get_policy("first-fit").run(replace(self.cluster, applications=tuple(gangs))).placement.admitted)

    def fits_alone(self, gang: Application) -> bool:
        # Many jobs differ only in their names, which the rule of distinct nodes has too.
        request = tuple((replace(group, neighbours=ALONE), group.neighbours == ALONE) for group in gang.task_groups)
        if request not in self._fits:
            self._fits[request] = bool(self.started([gang]))
        return self._fits[request]

    def has_room_for(self, job: Unmodelled) -> bool:
        assert job.least is not None
        if job.needs_idle_nodes:
            busy = {pod.node for pod in self.cluster.running}
            return any(node.admits(job.least.constraints) for node in self.cluster.nodes if node.name not in busy)
        return self.fits_alone(Application(job.name, self.cluster.queues.leaves()[0].name, (job.least,)))


def _with_open_nodes(cluster: Cluster, names: Set[str]) -> Cluster:
    nodes = (replace(node, schedulable=True) if node.name in names else node for node in cluster.nodes)
    return replace(cluster, nodes=tuple(nodes))


def _contradictions(cluster: Cluster, table: NodeTable, without_room: Set[str]) -> Iterator[Caveat]:
    """Yield a caveat for each job that fits at once, although Slurm has found no room for it."""
    if not (table.states_use or cluster.running):  # idle nodes need not be those that Slurm tried
        return
    tried = _Room(replace(cluster, nodes=tuple(node for node in cluster.nodes if node.name not in table.added)))
    for gang in cluster.applications:
        if gang.name in without_room and tried.fits_alone(gang):
            text = (
                f"Slurm found no room for {gang.name} (reason Resources), although what its row shows fits now. "
                "The row lacks a part of its request, such as CPUs or memory for each GPU, or excluded nodes"
            )
            yield Caveat("Slurm's reason", text, gang.name, is_about_input=True)


def _of_ambiguities(room: _Room, ambiguities: Mapping[str, Ambiguity]) -> Iterator[Caveat]:
    """Yield a caveat for each job whose own row, or that of an earlier job, decides whether it starts."""
    gangs = room.cluster.applications
    if not any(gang.name in ambiguities for gang in gangs):
        return
    strict_gangs = []
    for gang in gangs:
        ways = ambiguities[gang.name].strict if gang.name in ambiguities else [gang.task_groups]
        readings = [replace(gang, task_groups=groups) for groups in ways]
        strict_gangs += [reading for reading in readings[:-1] if room.fits_alone(reading)][:1] or readings[-1:]
    lenient, strict = room.started_as_read, room.started(strict_gangs)
    for gang in gangs:
        own = ambiguities.get(gang.name)
        text = f"the tables do not show whether {gang.name} has {own.hidden}" if own else _BEHIND_AMBIGUITY
        if gang.name in lenient ^ strict:
            effects = Effect.BLOCKS | Effect.ADMITS if gang.name in strict else Effect.BLOCKS
            yield Caveat(_UNSHOWN, text, gang.name, effects=effects, is_about_input=True)
        elif own and not own.is_slight and gang.name not in strict:  # another policy, or a move, may start it
            yield Caveat(_UNSHOWN, text, gang.name, is_about_input=True)


def _of_uneven_splits(room: _Room, uneven: Mapping[str, tuple[TaskGroup, ...]]) -> Iterator[Caveat]:
    """Yield a caveat for each job whose start changes if the jobs without room split their GPUs unevenly."""
    waiting = {name: pods for name, pods in uneven.items() if name not in room.started_as_read}
    if not waiting:
        return
    gangs = [replace(gang, task_groups=waiting.get(gang.name, gang.task_groups)) for gang in room.cluster.applications]
    for name in sorted(room.started(gangs) ^ room.started_as_read):
        text = f"Slurm may split the GPUs of {name if name in waiting else 'an earlier job'} unevenly among its nodes"
        yield Caveat(_UNSHOWN, text, name, effects=Effect.BLOCKS | Effect.ADMITS, is_about_input=True)


def _of_closed_nodes(room: _Room) -> Iterator[Caveat]:
    """Yield a caveat for each job that gets room if earlier ones go to nodes on which we place nothing."""
    with_more_room = {caveat.gang: caveat for caveat in room.cluster.caveats if Effect.ADMITS in caveat.effects}
    leaving = {name for name in with_more_room if name in room.started_as_read}
    if not leaving:
        return
    others = [gang for gang in room.cluster.applications if gang.name not in leaving]
    for name in sorted(room.started(others) - room.started_as_read - with_more_room.keys()):
        yield replace(with_more_room[min(leaving)], gang=name, effects=Effect.ADMITS)


def _of_rival(cluster: Cluster, job: Unmodelled, text: str, ranks: Mapping[str, int]) -> Iterator[Caveat]:
    """Its request is unknown, so it may fill every node that it can use."""
    assert job.least is not None
    sizes = {node.capacity for node in cluster.nodes if node.admits(job.least.constraints)}
    pods = [replace(job.least, min_member=len(cluster.nodes), min_resource=size) for size in sizes]
    later = tuple(gang for gang in cluster.applications if ranks.get(gang.name, -1) > ranks[job.name])
    return caveats_of([Omission(_NOT_MODELLED, text, waiting=pods)], replace(cluster, applications=later))
