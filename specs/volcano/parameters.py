"""The parameters of the volcano spec, and the jobs that each layout has."""

import enum
from collections.abc import Sequence
from dataclasses import dataclass, fields
from itertools import islice

from specs._support.parameters import check_size

MOST = 4
MAX_UNITS = 32


class Edition(enum.Enum):
    """The order of jobs."""

    DESIGN = "design"
    """The design of 2019: a queue, a namespace of that queue, a job of that namespace."""
    SHIPPED = "shipped"
    """The released code: a namespace by its share over all queues, then a queue."""
    CURRENT = "current"
    """The code of August 2026: a queue, never beyond its deserved share, then its jobs by DRF share."""


class Layout(enum.Enum):
    """Which jobs there are."""

    GRID = "grid"
    """``jobs`` jobs for each namespace in each queue, submitted at any time, each finishes."""
    CASE1 = "case1"
    """The design's first case. This and the following layouts have one session, in which no job ends."""
    CASE2 = "case2"
    CASE3 = "case3"
    """The design leaves the request of ns1 in q1 blank. Here it is enough for the queue's share."""
    CASE3_BLANK = "case3_blank"
    """The same, with no request."""
    EXAMPLE = "example"
    """The design's example: job1 and job2 of ns1, job3 and job4 of ns2, in one queue."""
    MOTIVATION = "motivation"
    """A job of one pod of one user, six of another, in a queue with room for three."""


@dataclass(frozen=True)
class Events:
    """How often each of these may happen."""

    quota_changes: int = 0
    drains: int = 0
    scale_ups: int = 0
    bind_failures: int = 0
    slow_ends: int = 0


@dataclass(frozen=True)
class Static:
    """A one-session layout. ``jobs``: job sizes by queue and namespace. minAvailable is 1, except in the example."""

    capacity: int
    queue_weights: tuple[int, ...]
    namespace_weights: tuple[int, ...]
    jobs: tuple[tuple[tuple[int, ...], ...], ...]
    whole: bool = False


STATIC = {
    Layout.CASE1: Static(16, (1, 1), (1, 1, 1, 1), (((5,), (10,), (), ()), ((), (), (10,), (2,)))),
    Layout.CASE2: Static(16, (1, 3), (3, 1, 2, 6), (((5,), (10,), (), ()), ((), (), (10,), (2,)))),
    Layout.CASE3: Static(16, (1, 3), (2, 6), (((4,), ()), ((5,), (20,)))),
    Layout.CASE3_BLANK: Static(16, (1, 3), (2, 6), (((), ()), ((5,), (20,)))),
    Layout.EXAMPLE: Static(8, (1,), (1, 1), (((2, 2), (2, 2)),), whole=True),
    Layout.MOTIVATION: Static(3, (1,), (1, 1), (((1,), (1,) * 6),)),
}


@dataclass(frozen=True)
class CheckedParameters:
    """Validated parameters. ``sizes``: the tasks of each job by queue and namespace, or 0 for no job."""

    capacity: int
    queue_weights: tuple[int, ...]
    namespace_weights: tuple[int, ...]
    sizes: tuple[tuple[tuple[int, ...], ...], ...]
    minimum: int | None
    memory: tuple[int, ...]
    memory_capacity: int
    static: bool

    @property
    def largest(self) -> int:
        """Tasks of the largest job."""
        return max(size for queue in self.sizes for namespace in queue for size in namespace)

    @property
    def some_job_has_extras(self) -> bool:
        """Whether some job has tasks beyond its minAvailable."""
        return any(size > self._least(size) for q in self.sizes for n in q for size in n)

    def minima(self) -> list[list[list[int]]]:
        """minAvailable of each job."""
        return [[[self._least(size) for size in n] for n in q] for q in self.sizes]

    def _least(self, size: int) -> int:
        return size if self.minimum is None else min(size, self.minimum)


@dataclass(frozen=True)
class Sizes:
    """The numeric parameters of the grid. A one-session layout replaces them with its own."""

    queues: int = 2
    namespaces: int = 2
    jobs: int = 1
    size: int | tuple[int, ...] = 3
    minimum: int = 2
    capacity: int = 4
    queue_weight: int | tuple[int, ...] = 1
    namespace_weight: int | tuple[int, ...] = 1
    memory: int | tuple[int, ...] = 0
    memory_capacity: int = 0


def check_parameters(layout: Layout, edition: Edition, sizes: Sizes) -> CheckedParameters:
    """Return the scope, or raise ValueError for an invalid parameter."""
    if layout is not Layout.GRID:
        s = STATIC[layout]
        _check_fixed(layout, s, sizes)
        most = max(len(n) for q in s.jobs for n in q)
        padded = tuple(tuple(n + (0,) * (most - len(n)) for n in q) for q in s.jobs)
        least = None if s.whole else 1
        return CheckedParameters(
            s.capacity,
            s.queue_weights,
            s.namespace_weights,
            sizes=padded,
            minimum=least,
            memory=(0,) * len(s.namespace_weights),
            memory_capacity=0,
            static=True,
        )
    g = sizes
    check_size("queues", g.queues, most=2)
    check_size("namespaces", g.namespaces, most=MOST)
    check_size("jobs", g.jobs, most=MOST)
    tasks = _each("size", g.size, g.queues * g.namespaces * g.jobs, "job", most=MAX_UNITS)
    check_size("minimum", g.minimum, most=max(tasks))
    check_size("capacity", g.capacity, most=MAX_UNITS)
    check_size("memory_capacity", g.memory_capacity, least=0)
    memories = _each("memory", g.memory, g.namespaces, "namespace", least=0)
    if any(memories) != (g.memory_capacity > 0):
        raise ValueError(f"memory and memory_capacity must be set together, found {g.memory} and {g.memory_capacity}")
    if any(memories) and g.queues > 1:
        raise ValueError(f"memory requires queues=1: queues share units only; found queues={g.queues}")
    weights = _each("namespace_weight", g.namespace_weight, g.namespaces, "namespace")
    if edition is Edition.CURRENT and set(weights) != {1}:
        raise ValueError(f"namespace_weight must be 1 with edition=current, which has no such weights; found {weights}")
    remaining = iter(tasks)
    return CheckedParameters(
        g.capacity,
        _each("queue_weight", g.queue_weight, g.queues, "queue"),
        weights,
        sizes=tuple(tuple(tuple(islice(remaining, g.jobs)) for _ in range(g.namespaces)) for _ in range(g.queues)),
        minimum=g.minimum,
        memory=memories,
        memory_capacity=g.memory_capacity,
        static=False,
    )


def check_events(events: Events, layout: Layout, edition: Edition, memory_capacity: int, preempt: bool) -> None:
    """Raise ValueError for an event, or preemption, that the other parameters exclude."""
    for name, value in vars(events).items():
        check_size(name, value, least=0, most=2)
        if value and layout is not Layout.GRID:
            raise ValueError(f"{name} requires layout=grid, as layout={layout.value} is one session; found {value}")
    if events.quota_changes and edition is Edition.CURRENT:
        raise ValueError(
            f"quota_changes must be 0 with edition=current, which has no weights; found {events.quota_changes}"
        )
    if events.slow_ends and memory_capacity:
        raise ValueError(
            f"slow_ends requires memory_capacity=0: releasing tasks have only units; found {memory_capacity}"
        )
    if preempt and edition is Edition.CURRENT:
        raise ValueError("preempt requires edition=design or shipped; volcano_reclaim models today's preempt action")
    if preempt and events.slow_ends:
        raise ValueError(f"preempt requires slow_ends=0, because victims leave at once; found {events.slow_ends}")


def _check_fixed(layout: Layout, static: Static, sizes: Sizes) -> None:
    """Raise ValueError for a number that the layout would ignore: neither its own nor the default."""
    own = Sizes(
        queues=len(static.queue_weights),
        namespaces=len(static.namespace_weights),
        capacity=static.capacity,
        queue_weight=static.queue_weights,
        namespace_weight=static.namespace_weights,
    )
    for field in fields(Sizes):
        found, mine = getattr(sizes, field.name), getattr(own, field.name)
        if found not in (mine, field.default):
            expected = "no value (the layout defines its jobs)" if field.name in ("jobs", "size", "minimum") else mine
            raise ValueError(f"{field.name} is fixed by layout={layout.value}: expected {expected}, found {found}")


def _each(
    name: str, value: int | Sequence[int], count: int, what: str, least: int = 1, most: int = 1000
) -> tuple[int, ...]:
    values = (value,) * count if isinstance(value, int) else tuple(value)
    if len(values) != count:
        raise ValueError(f"{name} must be one integer, or one per {what} ({count}), found {len(values)}")
    for each in values:
        check_size(name, each, least=least, most=most)
    return values
