"""The metrics of a run, as exact integers and fractions. Times are whole milliseconds.

Time-weighted metrics cover the window from the first arrival until the last job ends, or until the last event if jobs
are left waiting. Capacity excludes the cluster's own running pods.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction

PERCENTILES = (50, 90, 95, 99)


@dataclass(frozen=True, slots=True)
class Times:
    """A distribution of times in milliseconds. Percentiles are by nearest rank.

    The median of an even number of values is the mean of the middle two.
    """

    count: int
    mean: Fraction
    median: Fraction
    percentiles: Mapping[int, int]
    largest: int

    @staticmethod
    def of(values: Sequence[int]) -> Times | None:
        """Return the distribution of ``values``, or None if there are none."""
        if not values:
            return None
        ordered = sorted(values)
        n = len(ordered)
        middle = Fraction(ordered[(n - 1) // 2] + ordered[n // 2], 2)
        return Times(
            n, Fraction(sum(ordered), n), middle, {p: nearest_rank(ordered, p) for p in PERCENTILES}, ordered[-1]
        )


def nearest_rank(ordered: Sequence[int], percent: int) -> int:
    """Return the smallest of the sorted, non-empty values that at least ``percent`` % do not exceed."""
    return ordered[max(-(-percent * len(ordered) // 100), 1) - 1]


@dataclass(frozen=True, slots=True)
class QueueMetrics:
    """The metrics of a leaf queue that received jobs.

    ``dominant_share`` compares the time integrals of its usage, placeholders included, and of the capacity.
    """

    name: str
    submitted: int
    admitted: int
    dominant_share: Fraction
    wait: Times | None


@dataclass(frozen=True, slots=True)
class Fragmented:
    """FGD's GPU fragmentation over the window (``fragmentation.py``).

    ``mean`` is the time-weighted mean in thousandths of a GPU. ``of_idle`` is its share of the idle GPU, or None if
    none was idle.
    """

    mean: Fraction
    of_idle: Fraction | None


@dataclass(frozen=True, slots=True)
class Metrics:
    """The metrics of a run. A field is None if it has nothing to measure.

    - ``submitted`` jobs arrived, and ``admitted`` ones started. ``failed`` ones ran out of attempts, ``rejected`` and
      ``killed`` ones were closed by the scheduler, and ``waiting`` ones have not ended. ``restarts`` counts the
      attempts after the first.
    - ``admission_rate`` is admitted / submitted, and ``weighted_admission_rate`` the same by weight.
    - ``wait`` runs from arrival to the first start, ``completion`` from arrival to the finish, and ``makespan`` from
      the first arrival to the last finish.
    - ``utilisation`` is the share of the capacity that running gangs held. ``allocation`` also counts placeholders and
      partial gangs.
    - ``node_hours`` is by node type, and ``cost`` is their total price in currency units.
    - ``jain`` is Jain's index of the queues' dominant shares.
    """

    submitted: int
    admitted: int
    finished: int
    failed: int
    rejected: int
    killed: int
    waiting: int
    restarts: int
    admission_rate: Fraction
    weighted_admission_rate: Fraction | None
    wait: Times | None
    completion: Times | None
    makespan: int | None
    window: tuple[int, int]
    utilisation: Mapping[str, Fraction]
    allocation: Mapping[str, Fraction]
    cost: Fraction
    node_hours: Mapping[str, Fraction]
    fragmentation: Fragmented | None
    queues: tuple[QueueMetrics, ...]
    jain: Fraction | None
    queued: Times | None = None
    """All the time in which an admitted job was waiting, including that after each restart."""
    bounded_slowdown: Fraction | None = None
    """The mean of max(1, completion / max(duration, 10 s)) over the finished jobs, each rounded down to millionths."""
    preemptions: int = 0
    """How often a job was preempted and kept its progress."""
