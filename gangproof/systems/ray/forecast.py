"""Decides for each demand whether it starts in every order of events, in some, or in none.

Two arguments settle most demand at any size. If it starts in every state in which the cluster can come to rest, it
always starts. If no nodes within the limits can hold it, it never does. The rest needs a search of all orders.
"""

import enum
import itertools
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from gangproof.analysis.search import Search
from gangproof.analysis.verification.budget import clock
from gangproof.systems.ray.capacity import may_fit
from reference.schedulers.ray.dynamics import Dynamics, Event, Kind, State, without
from reference.schedulers.ray.scheduler import schedule

_MAX_HOLDERS: Final = 6
"""The states of rest are enumerated for up to this many groups that hold bundles while they wait."""
_MAX_STATES: Final = 20_000


class Starts(enum.Enum):
    """In which orders of events a demand starts."""

    ALWAYS = enum.auto()
    SOMETIMES = enum.auto()
    NEVER = enum.auto()
    UNKNOWN = enum.auto()


@dataclass(frozen=True, slots=True)
class Fate:
    """For SOMETIMES, ``good`` leads to its start, and ``bad`` to a state from which it cannot start."""

    starts: Starts
    good: tuple[Event, ...] = ()
    bad: tuple[Event, ...] = ()


_Step = tuple[Event, State]


@dataclass(frozen=True, slots=True)
class _Runs:
    """The model for the search. A run ends when no demand waits."""

    dynamics: Dynamics
    start: State

    def initial_states(self) -> Iterator[State]:
        yield self.start

    def actions(self, state: State) -> list[_Step]:
        return list(self.dynamics.successors(state)) if any(state.waiting) else []

    def successors(self, state: State, action: _Step) -> Iterator[State]:
        yield action[1]

    def key(self, state: State) -> State:
        return state


class Forecast:
    """The fates of the demand of one cluster. A search stops at ``deadline``, a value of ``clock``."""

    def __init__(self, dynamics: Dynamics, deadline: float, start: State | None = None) -> None:  # float: seconds
        self.dynamics, self._deadline, self._start = dynamics, deadline, start or dynamics.initial
        self._waiting = [i for i, left in enumerate(self._start.waiting) if left]
        self._index = {each.name: i for i, each in enumerate(dynamics.demands)}
        self._rest: dict[frozenset[str], tuple[set[int], bool]] = {}

    def fate(self, index: int) -> Fate:
        """Return the fate of one demand."""
        if not may_fit(self.dynamics, self._keeping(self.stuck_holders), self.dynamics.demands[index]):
            return Fate(Starts.NEVER)
        if index in self._start_at_rest or self._has_node(index):
            return Fate(Starts.ALWAYS)
        return self._searched(index)

    def alone(self, index: int) -> Forecast:
        """Return the forecast without other demand, and without the bundles that it holds."""
        others = self.dynamics.holders(self._start) - {self.dynamics.demands[index].name}
        return Forecast(self.dynamics, self._deadline, _only(without(self._start, others), index))

    def starts_on(self, state: State, index: int) -> State | None:
        """Return the state after the autoscaler has scaled for this demand alone and it has started, or None."""
        state = _only(state, index)
        return next(self.dynamics.starts(self.dynamics.scaled(state, schedule(self.dynamics.view(state))), index), None)

    def expiring_nodes(self, index: int) -> list[str]:
        """Return the nodes that must time out before the demand starts, because they fill the cluster's maximum."""
        never = {
            name for name in self.dynamics.holders(self._start) if self.fate(self._index[name]).starts is Starts.NEVER
        }
        state = self._keeping(never | {self.dynamics.demands[index].name})
        if self.starts_on(state, index):
            return []
        state = _only(state, index)
        expired = schedule(self.dynamics.view(state, state.nodes))
        return sorted(each.instance for each in expired.to_terminate if each.instance)

    @cached_property
    def stuck_holders(self) -> set[str]:
        """The largest set of groups of which none can be completed while all keep their bundles."""
        stuck, demands = self.dynamics.holders(self._start), self.dynamics.demands
        while free := {n for n in stuck if may_fit(self.dynamics, self._keeping(stuck), demands[self._index[n]])}:
            stuck -= free
        return stuck

    def _keeping(self, holders: Collection[str]) -> State:
        """Return the state in which all work has ended, except that of ``holders`` and the work that stays."""
        return without(self._start, {each.owner for each in self._start.holdings} - {*holders} - self.dynamics.staying)

    def _has_node(self, index: int) -> bool:
        """A node that gets free is kept for demand that fits it, whatever its type declares."""
        if len(self.dynamics.demands[index].bundles) > 1:
            return False
        state = self._keeping(self.dynamics.holders(self._start))
        is_calm = not schedule(self.dynamics.view(self._start)).to_terminate
        return is_calm and any(self.dynamics.starts(state, index))

    @cached_property
    def _start_at_rest(self) -> set[int]:
        """The demand that starts in every state of rest. These differ in which groups still hold bundles."""
        request, stuck = self.dynamics.request, self.stuck_holders
        types = request.node_types.values()
        is_crowded = request.max_num_nodes is not None and sum(t.max_workers for t in types) > request.max_num_nodes
        nodes_leave = request.idle_timeout_s is not None or all(t.idle_timeout_s is not None for t in types)
        starting = set(self._waiting)
        if request.constraints or not nodes_leave:  # which idle nodes stay then depends on the past
            starting = {i for i in starting if not is_crowded and len(set(self.dynamics.demands[i].bundles)) < 2}
        others = sorted(self.dynamics.holders(self._start) - stuck)
        if len(others) <= _MAX_HOLDERS:
            subsets: Iterable[Iterable[str]] = (
                c for n in range(len(others) + 1) for c in itertools.combinations(others, n)
            )
        elif is_crowded:
            return set()
        else:  # fewer holders only leave more room
            while done := {name for name in others if self._index[name] in self._at_rest({*stuck, *others})[0]}:
                others = [name for name in others if name not in done]
            subsets = [others]
        completed = {self._index[name] for name in self.dynamics.holders(self._start)}
        for subset in subsets:
            holders = {*stuck, *subset}
            started, is_exact = self._at_rest(holders)
            own = {self._index[name] for name in holders}
            if not own & started or not is_exact:
                starting &= (started if is_exact else set()) | (completed - own)
        return starting

    def _at_rest(self, holders: Collection[str]) -> tuple[set[int], bool]:
        """Return what starts once only ``holders`` hold anything and all idle nodes have timed out.

        The flag is False if the autoscaler keeps nodes for GPU shares that cannot start on them.
        """
        if (key := frozenset(holders)) not in self._rest:
            dynamics, state = self.dynamics, self._keeping(holders)
            idle = replace(state, waiting=(0,) * len(state.waiting))
            state = replace(dynamics.scaled(idle, schedule(dynamics.view(idle, idle.nodes))), waiting=state.waiting)
            gone = {self._index[name] for name in dynamics.holders(self._start) - key}
            started, is_exact, known = set[int](), True, dict[object, bool]()
            for i in (i for i in self._waiting if i not in gone):
                demand = dynamics.demands[i]
                shape = demand.name if demand.name in key else _shape(dynamics, i)
                if shape not in known:
                    known[shape] = self.starts_on(state, i) is not None
                    if not known[shape]:
                        reply = schedule(dynamics.view(_only(state, i)))
                        is_exact &= bool(reply.infeasible_gangs or reply.infeasible_requests)
                if known[shape]:
                    started.add(i)
            self._rest[key] = started, is_exact
        return self._rest[key]

    @cached_property
    def _graph(self) -> Search[State, _Step] | None:
        """The complete graph, unless a limit is reached."""
        search = Search(_Runs(self.dynamics, self._start))
        for _ in search.explore(lambda state, step: True):
            if len(search.nodes) > _MAX_STATES or clock() > self._deadline:
                return None
        return search

    def _searched(self, index: int) -> Fate:
        if self._graph is None:
            return Fate(Starts.UNKNOWN)
        started = [node for node in self._graph.nodes if not node.state.waiting[index]]
        hopeful = self._graph.reaching(started)
        hopeless = [node for node in self._graph.nodes if node not in hopeful]
        if not started or not hopeless:
            return Fate(Starts.ALWAYS if started else Starts.NEVER)
        good, bad = (min((node.path()[1] for node in nodes), key=len) for nodes in (started, hopeless))
        return Fate(Starts.SOMETIMES, tuple(event for event, _ in good), tuple(event for event, _ in bad))

    def left_waiting(self) -> Iterator[set[str]]:
        """Yield sets of holders that some order leaves waiting together for ever."""
        fates = {name: self.fate(self._index[name]).starts for name in self.dynamics.holders(self._start)}
        yield {name for name, starts in fates.items() if starts is Starts.NEVER}
        if Starts.SOMETIMES in fates.values() and self._graph:
            yield from (self.dynamics.holders(node.state) for node in self._graph.nodes if not node.edges)


def describe(event: Event) -> str:
    """Return one event in words."""
    verbs = {Kind.START: "starts", Kind.FINISH: "ends", Kind.TIMEOUT: "is terminated as idle"}
    return f"{event.subject} {verbs[event.kind]}" if event.subject else "the autoscaler scales"


def _only(state: State, index: int) -> State:
    return replace(state, waiting=tuple(int(i == index) for i in range(len(state.waiting))))


def _shape(dynamics: Dynamics, index: int) -> object:
    """Groups that differ only in their name start alike."""
    group = dynamics.demands[index].group
    return (group.strategy, *((each.bundle, each.label_selectors) for each in group.requests)) if group else index
