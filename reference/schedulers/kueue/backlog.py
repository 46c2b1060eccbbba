"""Kueue's queues over many runs of ``Admission``. They stay sorted, and a run passes over what cannot get quota."""

import bisect
import operator
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import Final

from reference.cluster.flavor_quota import FlavorResource, QuotaNode
from reference.cluster.settings.kueue import Workload
from reference.schedulers.kueue.admission import Admission, shape_of
from reference.schedulers.kueue.reasons import why_no_quota
from reference.schedulers.kueue.state import State, WorkloadState

_RANK: Final = operator.attrgetter("rank")


class _Shape:
    """The waiting Workloads of one queue that get the same nomination, in the order of the queue."""

    def __init__(self, first: WorkloadState, state: State) -> None:
        self.queue = first.queue
        self.waiting: list[WorkloadState] = []
        self._options = None if state.settings.preempts else _possible_usage(first, state)

    def lacks_quota(self) -> bool:
        """Return True only if a nomination would fail, with no flavor left to try. This is much cheaper than one."""
        return self._options is not None and not any(map(self.queue.fits, self._options))


def _possible_usage(workload: WorkloadState, state: State) -> list[Mapping[FlavorResource, int]] | None:
    """Return its least usage in each flavor. None if it makes several choices, which an attempt may leave half done."""
    spec = workload.queue.spec
    pod_sets = workload.spec.pod_sets
    asked: Counter[str] = Counter()
    for pod_set in pod_sets:
        for resource, amount in state.flavors.charged(spec, pod_set.request).items():
            asked[resource] += amount * pod_set.min_count
    groups = spec.resource_groups
    if all(len(group.flavors) == 1 for group in groups):
        return [{(group.flavors[0].flavor, name): asked[name] for group in groups for name in group.resources}]
    if len(groups) == len(pod_sets) == 1:
        return [{(quota.flavor, name): asked[name] for name in groups[0].resources} for quota in groups[0].flavors]
    return None


class Backlog:
    """The Workloads that wait for the quota of ``state``, which has no topology."""

    def __init__(self, state: State) -> None:
        self.state = state
        self.lines: defaultdict[QuotaNode, list[WorkloadState]] = defaultdict(list)
        self.shapes: dict[Hashable, _Shape] = {}
        self._keys: dict[WorkloadState, Hashable] = {}
        self._ranks: dict[WorkloadState, tuple[int, int, str, int, str]] = {}
        """As they were when the Workloads were added. A run changes those of some victims."""

    def add(self, workload: WorkloadState) -> None:
        """Put a Workload without quota into its queue, unless that is stopped."""
        if not workload.queue.spec.active:
            return
        key = self._keys[workload] = shape_of(workload)
        shape = self.shapes.get(key) or self.shapes.setdefault(key, _Shape(workload, self.state))
        workload.shape, self._ranks[workload] = shape, workload.rank
        for line in (self.lines[workload.queue], shape.waiting):
            bisect.insort(line, workload, key=_RANK)

    def discard(self, workload: WorkloadState) -> None:
        """Take a Workload out of its queue, if it is in one."""
        if (key := self._keys.pop(workload, None)) is None:
            return
        shape = self.shapes[key]
        for line in (self.lines[workload.queue], shape.waiting):
            del line[bisect.bisect_left(line, self._ranks[workload], key=self._ranks.__getitem__)]
        del self._ranks[workload]
        if not shape.waiting:
            del self.shapes[key]

    def admit(self) -> Admission | None:
        """Run Kueue, unless nothing can get quota. The caller adds the victims again."""
        if all(shape.lacks_quota() for shape in self.shapes.values()):
            return None
        run = _Run(self)
        run.run()
        for workload in (*run.order, *run.preemptors):
            self.discard(workload)
        return run

    def why_waiting(self, workload: WorkloadState) -> str:
        """Return why a Workload gets no quota."""
        return str(why_no_quota(_Run(self), workload))


class _Run(Admission):
    """It decides as a new ``Admission`` does. Its ``workloads`` stay empty."""

    def __init__(self, backlog: Backlog) -> None:
        self._backlog = backlog
        self._preempts = backlog.state.settings.preempts
        super().__init__(backlog.state, ())

    def run(self) -> None:
        super().run()
        for workload in self._failures:  # the next run tries all flavors again
            workload.next_flavor = {}

    def _note_uneven(self, victims: Sequence[WorkloadState]) -> None:
        """A simulation follows only the order in which all victims go at once."""

    def _fill(self, waiting: Iterable[Workload]) -> None:
        self.lines.update((queue, line.copy()) for queue, line in self._backlog.lines.items())

    def _set_all_aside(self, heads: list[WorkloadState]) -> bool:
        """Skip all the cycles in which every head fails. Without preemption, none of those returns in this run."""
        if self._preempts or any(head.next_flavor or head.queue.spec.strict_fifo for head in heads):
            return super()._set_all_aside(heads)
        cycles = max(len(self.lines[head.queue]) for head in heads)
        for shape in self._backlog.shapes.values():
            line = self.lines[shape.queue]
            if not line or shape.lacks_quota():
                continue
            first = bisect.bisect_left(shape.waiting, line[0].rank, key=_RANK)
            if first < len(shape.waiting):
                cycles = min(cycles, bisect.bisect_left(line, shape.waiting[first].rank, key=_RANK))
            if not cycles:
                return super()._set_all_aside(heads)
        for head in heads:
            del self.lines[head.queue][:cycles]
        return True
