"""The baselines that preempt: shortest remaining time, and least attained service. Their victims resume.

A waiting gang that does not fit preempts running gangs that come after it in the order, if it then fits. Least attained
service sorts gangs into levels, as Tiresias does (NSDI 2019), because gangs of equal service would take turns without
end. Within a level, the earlier arrival comes first.
"""

import heapq
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from reference.cluster import Application, Cluster
from reference.errors import InputError
from reference.framework.online import Change, Released
from reference.framework.options import check_names, parse_fields
from reference.framework.quotas import Quotas
from reference.schedulers.packing.heuristic import Gang, Line, Rank
from reference.schedulers.packing.node_table import Cell, Shape
from reference.schedulers.packing.room import Room
from reference.simulation.clock import MS_PER_SECOND
from reference.simulation.schedulers.baselines import BaselineScheduler

_ONE_GPU: Final = 1000


class _Preemptive(BaselineScheduler):
    def __init__(self, name: str, cluster: Cluster, options: Mapping[str, object], *, strict: bool) -> None:
        super().__init__(name, cluster, options, strict=strict)
        self._ages: dict[str, int] = {}
        """The order of first arrival, which a preempted gang keeps."""

    def _order_of_waiting(self, application: Application) -> int:
        raise NotImplementedError

    def _order_of_running(self, gang: Gang, now: int) -> int:
        raise NotImplementedError

    def _urgency(self, application: Application, shape: Shape) -> Rank:
        return self._order_of_waiting(application), self._ages.setdefault(application.name, len(self._ages))

    def _start_gangs(self, now: int) -> None:
        if self._changes:  # gangs that have lost a node or a place return first
            return
        ranks = {gang: (self._order_of_running(gang, now), gang.rank[1]) for gang in self._running}
        last_first = sorted(ranks, key=ranks.__getitem__, reverse=True)
        firsts = self._firsts()
        while firsts:
            rank, line = heapq.heappop(firsts)
            gang = line.gangs[0]
            while last_first and ranks[last_first[-1]] < rank:
                last_first.pop()
            if (cells := self._place(gang)) is not None:
                self._start(line, 0, cells, now)
                if line.gangs:
                    heapq.heappush(firsts, (line.gangs[0].rank, line))
            elif victims := self._victims(gang, last_first):
                self._preempt(victims, line, now)
                return
            elif self._strict:
                return

    def cycle(self, now: int) -> Sequence[Change]:
        is_postponed = bool(self._changes)
        changes = super().cycle(now)
        self._is_stable = not is_postponed
        return changes

    def _preempt(self, victims: Iterable[Gang], line: Line, now: int) -> None:
        reason = f"preempted for {line.gangs[0].application.name}"
        for victim in victims:
            name = victim.application.name
            self._changes.append(Released(name, min(victim.pods), reason, keeps_progress=True))
            self.withdraw(name, now)
        self._free_ended()
        cells = self._place(line.gangs[0])
        assert cells is not None
        self._start(line, 0, cells, now)

    def _victims(self, gang: Gang, candidates: Sequence[Gang]) -> list[Gang]:
        """Take candidates until ``gang`` fits, and then spare those that it does not need, the best first."""
        if not candidates:
            return []
        future, victims = self._future(gang), []
        for each in candidates:
            victims.append(each)
            if self._fits_without(gang, [each], *future):
                break
        else:
            return []
        for spared in reversed(victims[:-1]):
            others = [each for each in victims if each is not spared]
            if self._fits_without(gang, others, *self._future(gang)):
                victims = others
        return victims

    def _fits_without(self, gang: Gang, victims: Iterable[Gang], room: Room, quotas: Quotas | None) -> bool:
        for victim in victims:
            for end in self._running[victim]:
                self._finish(end, room, quotas)
        return self._could_start(gang, room, quotas)


class ShortestRemainingTime(_Preemptive):
    """The time that a preempted gang needs to restart counts as remaining."""

    def __init__(self, name: str, cluster: Cluster, options: Mapping[str, object], *, strict: bool = False) -> None:
        check_names(name, options, ("durations", "rule"))
        super().__init__(name, cluster, options, strict=strict)

    def _order_of_waiting(self, application: Application) -> int:
        return max(self._durations[application.name])

    def _order_of_running(self, gang: Gang, now: int) -> int:
        return max(self._running[gang])[0] - now


@dataclass(frozen=True, slots=True)
class _Levels:
    """A gang leaves the first level after ``threshold_seconds`` of GPU time, and each later one at twice the last."""

    threshold_seconds: int = 60
    levels: int | None = None


class LeastAttainedService(_Preemptive):
    """It needs no durations. Service is the time that a gang has run, times the GPUs of its minimum."""

    def __init__(self, name: str, cluster: Cluster, options: Mapping[str, object], *, strict: bool = False) -> None:
        check_names(name, options, ("durations", "levels", "rule", "threshold_seconds"))
        own = {key: value for key, value in options.items() if key in ("levels", "threshold_seconds")}
        for key, value in own.items():
            if type(value) is not int or value < 1:
                raise InputError(repr(value), "an integer of at least 1", where=f"option {key}")
        chosen = _Levels(**parse_fields(_Levels, own))
        super().__init__(name, cluster, {key: options[key] for key in options.keys() - own.keys()}, strict=strict)
        self._threshold, self._levels = chosen.threshold_seconds * MS_PER_SECOND * _ONE_GPU, chosen.levels
        self._service: Counter[str] = Counter()
        """That of each gang's earlier attempts."""
        self._served: dict[Gang, tuple[int, int]] = {}
        """Since when each gang runs, and its service in a millisecond."""
        self._timer: int | None = None

    def _level(self, service: int) -> int:
        level = (service // self._threshold).bit_length()
        return level if self._levels is None else min(level, self._levels - 1)

    def _attained(self, gang: Gang, now: int) -> int:
        since, rate = self._served[gang]
        return self._service[gang.application.name] + (now - since) * rate

    def _order_of_waiting(self, application: Application) -> int:
        return self._level(self._service[application.name])

    def _order_of_running(self, gang: Gang, now: int) -> int:
        return self._level(self._attained(gang, now))

    def _start(self, line: Line, place: int, cells: Sequence[Cell], now: int) -> None:
        gang = line.gangs[place]
        # A gang without GPUs counts as having one, or it would never be preempted.
        self._served[gang] = now, gang.application.placeholder_ask.amount(self._resource) or _ONE_GPU
        super()._start(line, place, cells, now)

    def withdraw(self, application: str, now: int) -> None:
        if (gang := self._gangs.get(application)) and gang in self._served:
            self._service[application] = self._attained(gang, now)
        super().withdraw(application, now)

    def _end(self, gang: Gang) -> None:
        self._served.pop(gang, None)
        super()._end(gang)

    def next_timer(self) -> int | None:
        return self._timer

    def cycle(self, now: int) -> Sequence[Change]:
        if self._timer is not None and self._timer <= now:
            self._is_stable, self._timer = False, None
        changes = super().cycle(now)
        if not changes:
            self._timer = min(self._demotions(now), default=None) if self._lines else None
        return changes

    def _demotions(self, now: int) -> Iterable[int]:
        """Yield when each running gang enters its next level."""
        for gang, (_, rate) in self._served.items():
            service = self._attained(gang, now)
            if (level := self._level(service)) + 1 != self._levels:
                missing = (self._threshold << level) - service
                yield now + (missing + rate - 1) // rate
