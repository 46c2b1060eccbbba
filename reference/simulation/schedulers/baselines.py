"""The baselines that know how long each job runs: EASY backfilling, shortest first and smallest GPU-time first.

Under EASY, the first gang that cannot start gets a reservation at the earliest time at which it fits. A later gang may
start if it ends by then, or if the first still finds its nodes and its quota beside it.
"""

import enum
import heapq
from array import array
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import ClassVar, Final

import numpy as np

from reference.cluster import VCORE, Application, Cluster
from reference.cluster.features import Feature
from reference.framework.fragmentation import gpu_resource
from reference.framework.options import check_names, parse_fields
from reference.framework.quotas import Quotas
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.packing.heuristic import Gang, HeuristicScheduler, Line, Rank
from reference.schedulers.packing.node_rules import NodeRule
from reference.schedulers.packing.node_table import Cell, Shape
from reference.schedulers.packing.room import Room


class Priority(enum.Enum):
    """Which waiting gang comes first. Ties go to the earlier arrival."""

    ARRIVAL = enum.auto()
    DURATION = enum.auto()
    GPU_TIME = enum.auto()
    REMAINING_TIME = enum.auto()
    ATTAINED_SERVICE = enum.auto()


class Durations(enum.Enum):
    """What a baseline knows of a job's duration."""

    EXACT = "exact"
    REQUESTED = "requested"
    """The user's estimate, or the duration if that is longer or there is no estimate."""


class Backfill(enum.Enum):
    """Which gangs may pass one that cannot start."""

    NONE = "none"
    EASY = "easy"
    ANY = "any"


@dataclass(frozen=True, slots=True)
class Options:
    """The options of a baseline. ``rule`` chooses the nodes."""

    backfill: Backfill
    rule: NodeRule = NodeRule.FIRST_FIT
    durations: Durations = Durations.EXACT


BASELINES: Final = {
    "easy": (Priority.ARRIVAL, Options(Backfill.EASY)),
    "shortest-first": (Priority.DURATION, Options(Backfill.ANY)),
    "smallest-gpu-time-first": (Priority.GPU_TIME, Options(Backfill.EASY)),
    "shortest-remaining-time": (Priority.REMAINING_TIME, Options(Backfill.ANY)),
    "least-attained-service": (Priority.ATTAINED_SERVICE, Options(Backfill.ANY)),
}

_FEW_GANGS: Final = 16

_End = tuple[int, int, Gang, Cell]
"""When a cell of a running gang ends, and a number that breaks ties."""


@dataclass(slots=True)
class _Reservation:
    """``gang`` can start at ``time``, after these ``ends``."""

    gang: Gang
    time: int
    ends: list[_End]
    spare: list[int]
    """What all nodes together then have beside it, by row."""
    is_pooled: bool
    """Whether nothing else decides if it can start."""


class BaselineScheduler(HeuristicScheduler):
    """An ``OnlineScheduler`` that ``UsesDurations``. It starts only the minimum of an elastic group."""

    knows: ClassVar[frozenset[Feature]] = frozenset({Feature.DEVICES, Feature.TOPOLOGY, Feature.ELASTIC})

    def __init__(self, name: str, cluster: Cluster, options: Mapping[str, object], *, strict: bool = False) -> None:
        check_names(name, options, ("backfill", "durations", "rule"))
        self._name, (self._priority, default) = name, BASELINES[name]
        chosen = replace(default, **parse_fields(Options, options))
        super().__init__(cluster, chosen.rule, strict=strict or chosen.backfill is Backfill.NONE)
        self.reserves = chosen.backfill is Backfill.EASY and not strict
        self.sees_estimates = chosen.durations is Durations.REQUESTED
        self._resource = gpu_resource(cluster.nodes) or VCORE
        self._durations: dict[str, tuple[int, ...]] = {}
        self._lengths: dict[Line, array[int]] = {}
        """The durations of the gangs in each line, to find a short one without a loop."""
        self._running: dict[Gang, list[_End]] = {}
        self._cells = serial_numbers()

    @property
    def name(self) -> str:
        return self._name

    def expect(self, application: str, arrival: int, durations: tuple[int, ...]) -> None:
        self._durations[application] = durations

    def _urgency(self, application: Application, shape: Shape) -> Rank:
        durations = self._durations[application.name]
        if self._priority is Priority.GPU_TIME:
            groups = zip(application.task_groups, durations, strict=True)
            return (sum(g.min_member * g.min_resource.amount(self._resource) * each for g, each in groups),)
        return (max(durations),) if self._priority is Priority.DURATION else ()

    def _enter(self, line: Line, place: int, gang: Gang) -> None:
        super()._enter(line, place, gang)
        self._lengths.setdefault(line, array("q")).insert(place, max(self._durations[gang.application.name]))

    def _leave(self, line: Line, place: int) -> Gang:
        del self._lengths[line][place]
        if not self._lengths[line]:
            del self._lengths[line]
        return super()._leave(line, place)

    def _start(self, line: Line, place: int, cells: Sequence[Cell], now: int) -> None:
        gang = line.gangs[place]
        durations = self._durations[gang.application.name]
        self._running[gang] = [(now + durations[cell.group], next(self._cells), gang, cell) for cell in cells]
        super()._start(line, place, cells, now)

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        """A group can end before its estimate, and its room must not be counted again."""
        if gang := self._gangs.get(application):
            groups = gang.application.task_groups
            self._running[gang] = [end for end in self._running[gang] if groups[end[3].group].name != task_group]

    def _end(self, gang: Gang) -> None:
        self._running.pop(gang, None)
        super()._end(gang)

    def _start_gangs(self, now: int) -> None:
        if not self.reserves:
            return super()._start_gangs(now)
        may_fit = self._room.may_fit
        if not (able := [line for line in self._lines.values() if may_fit(line.gangs[0].shape)]):
            return None
        firsts = self._firsts()
        while firsts:
            _, line = heapq.heappop(firsts)
            if (cells := self._place(line.gangs[0])) is not None:
                self._start(line, 0, cells, now)
                if line.gangs:
                    heapq.heappush(firsts, (line.gangs[0].rank, line))
                continue
            able = [other for other in able if other is not line and other.gangs and may_fit(other.gangs[0].shape)]
            if not able:
                break
            if reservation := self._reserve(line.gangs[0], now):  # a gang that can never start blocks nobody
                self._backfill(able, reservation, now)
                break
        return None

    def _reserve(self, gang: Gang, now: int) -> _Reservation | None:
        """Let the running pods end in order until ``gang`` fits. Single nodes matter only once their sum has room."""
        ends = sorted([end for each in self._running.values() for end in each if end[0] >= now])
        spare, finished = self._room.pooled(), 0
        for row, amount in gang.shape.pooled:
            spare[row] -= amount
        future = None if self._room.is_pool(gang.shape) and not gang.has_quota else self._future(gang)
        for number, (time, _, _, cell) in enumerate(ends, 1):
            for row, amount in cell.ask.amounts:
                spare[row] += amount * cell.pods
            if min(spare) < 0 or (number < len(ends) and ends[number][0] == time):
                continue
            if future:
                for end in ends[finished:number]:
                    self._finish(end, *future)
                finished = number
            if not future or self._could_start(gang, *future):
                return _Reservation(gang, time, ends[:number], spare, not future)
        return None

    def _future(self, gang: Gang) -> tuple[Room, Quotas | None]:
        return self._room.copy(), self._quotas.copy() if self._quotas.limits(gang.application.queue) else None

    def _finish(self, end: _End, room: Room, quotas: Quotas | None) -> None:
        _, _, gang, cell = end
        room.release(cell, cell.pods)
        if quotas:
            app = gang.application
            quotas.charge(app.queue, app.task_groups[cell.group].pod_resource, -cell.pods)
            if end is max(self._running[gang]):
                quotas.count(app, -1)

    def _could_start(self, gang: Gang, room: Room, quotas: Quotas | None) -> bool:
        return (quotas is None or quotas.admits(gang.application)) and room.fits(self._rule, gang.shape)

    def _backfill(self, lines: Sequence[Line], reservation: _Reservation, now: int) -> None:
        candidates = [(line.gangs[0].rank, 0, line) for line in lines]
        heapq.heapify(candidates)
        window = reservation.time - now
        while candidates:
            _, place, line = heapq.heappop(candidates)
            gang, lengths = line.gangs[place], self._lengths[line]
            spare = reservation.spare if lengths[place] <= window else self._spare_beside(reservation, gang, window)
            may_start = min(spare) >= 0
            if may_start:
                if (cells := self._place(gang)) is None:
                    continue
                if may_start := reservation.is_pooled or self._keeps(reservation, gang, cells, now):
                    self._start(line, place, cells, now)
                    reservation.spare = spare
                    reservation.ends += [end for end in self._running[gang] if end[0] <= reservation.time]
                else:
                    self._room.release_all(cells)
            if not may_start:  # the others of its line would take the same room, so they must end in time
                place = _first_within(lengths, place + 1, window)
            if place < len(line.gangs):
                heapq.heappush(candidates, (line.gangs[place].rank, place, line))

    def _spare_beside(self, reservation: _Reservation, gang: Gang, window: int) -> list[int]:
        """Return what the reservation has to spare if ``gang`` starts ``window`` before it."""
        spare, durations = reservation.spare.copy(), self._durations[gang.application.name]
        for group, ask in enumerate(gang.shape.asks):
            if durations[group] > window:
                for row, amount in ask.amounts:
                    spare[row] -= amount * ask.count
        return spare

    def _keeps(self, reservation: _Reservation, gang: Gang, cells: Sequence[Cell], now: int) -> bool:
        """Return whether the reservation holds if ``gang`` starts in ``cells``, which it has taken."""
        app, durations = gang.application, self._durations[gang.application.name]
        late = [cell for cell in cells if now + durations[cell.group] > reservation.time]
        if not late:
            return True
        room, quotas = self._future(reservation.gang)
        room.release_all(cell for cell in cells if cell not in late)
        for end in reservation.ends:
            self._finish(end, room, quotas)
        if quotas:
            quotas.count(app)
            for cell in late:
                quotas.charge(app.queue, app.task_groups[cell.group].pod_resource, cell.pods)
        return self._could_start(reservation.gang, room, quotas)


def _first_within(lengths: array[int], start: int, limit: int) -> int:
    """Return the first position from ``start`` on with a length of at most ``limit``, or else the end."""
    if len(lengths) - start > _FEW_GANGS:
        is_short = np.frombuffer(lengths, dtype=np.int64)[start:] <= limit
        return start + int(is_short.argmax()) if is_short.any() else len(lengths)
    while start < len(lengths) and lengths[start] > limit:
        start += 1
    return start
