"""proportion: flat queues share the cluster by weight."""

from __future__ import annotations

import functools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from typing import TYPE_CHECKING

from reference.cluster import NOTHING, PODS, Reason, ReasonCode, Resources
from reference.schedulers.volcano.amounts import (
    Amounts,
    Exact,
    change,
    dimensions,
    dominant_share,
    quantity,
    rounded,
    within,
)
from reference.schedulers.volcano.api import Job, Queue, Task
from reference.schedulers.volcano.options import Edition
from reference.schedulers.volcano.plugins.plugin import Key, Plugin
from reference.schedulers.volcano.plugins.rounding import usable_shares
from reference.schedulers.volcano.plugins.shares import Claim, deserved_shares
from reference.schedulers.volcano.usage import Usage

if TYPE_CHECKING:
    from reference.schedulers.volcano.session import Session


@dataclass(slots=True)
class QueueAttr:
    """A queue's limits and usage in a session."""

    real_capability: dict[str, int] = field(default_factory=dict)
    guarantee: Resources = field(default_factory=Resources)
    deserved: Exact = field(default_factory=dict)
    allocated: Amounts = field(default_factory=dict)
    request: Amounts = field(default_factory=dict)
    inqueue: Amounts = field(default_factory=dict)
    elastic: Amounts = field(default_factory=dict)
    _share: Fraction | None = None

    def count(self, job: Job) -> None:
        """Count a job's bound pods, pending pods and reserved quota."""
        self.add(Usage.of(job))

    def add(self, usage: Usage) -> None:
        """Count the usage of a queue's jobs."""
        change(self.allocated, usage.allocated)
        change(self.request, usage.request)
        change(self.inqueue, usage.inqueue)
        change(self.elastic, usage.elastic)

    def allocate(self, task: Task, sign: int) -> None:
        """Add a task to the allocation, or remove it with ``sign`` -1."""
        change(self.allocated, task.resreq, sign)
        self._share = None

    @property
    def share_key(self) -> Key:
        """Sorts as ``share`` does, mostly by a quick comparison of integers."""
        return (self.share.numerator << 64) // self.share.denominator, self.share

    @property
    def share(self) -> Fraction:
        """The largest fraction of a deserved resource that the queue uses."""
        if self._share is None:
            self._share = dominant_share(self.allocated, {n: d for n, d in self.deserved.items() if d})
        return self._share

    def refusal(self, queue: Queue, job: Job, total: Mapping[str, int]) -> str:
        """Return why the job's minResources exceed the real capability, or "" if they fit."""
        least = job.spec.min_resources or NOTHING
        for name, needed in least.items():
            if needed <= 0 or name == PODS:
                continue
            if name not in total:
                text = f"not enqueued: it needs {quantity(name, needed)} and no node has that resource"
                return Reason(
                    text, ReasonCode.NO_NODE_FITS, refused_by="enqueue", resource=name, needed=needed, available=0
                )
            if (limit := self.real_capability.get(name)) is not None:
                used, held = self.allocated.get(name, 0) - self.elastic.get(name, 0), self.inqueue.get(name, 0)
                if needed + used + held > limit:
                    source = _source(queue, name, limit, total)
                    over = _over_limit(queue.name, name, needed, used, held, limit, source)
                    return Reason(f"not enqueued: {over}", over.code, refused_by="enqueue", **over.details)
        return ""

    def over_capability(
        self, queue: Queue, name: str, needed: int, used: int, held: int, total: Mapping[str, int]
    ) -> Reason:
        """Describe a request that exceeds the real capability. ``held`` is reserved by enqueued jobs."""
        limit = self.real_capability[name]
        return _over_limit(queue.name, name, needed, used, held, limit, _source(queue, name, limit, total))


def _source(queue: Queue, name: str, limit: int, total: Mapping[str, int]) -> str:
    if limit == queue.capability.get(name):
        return "its capability"
    return "the whole cluster" if limit == total.get(name) else "after the guarantees of other queues"


@functools.lru_cache(maxsize=4096)  # each session refuses most jobs as the last one did
def _over_limit(queue: str, name: str, needed: int, used: int, held: int, limit: int, source: str) -> Reason:
    text = f"it needs {quantity(name, needed)} and queue {queue} is limited to {rounded(name, limit)} ({source})"
    if taken := [f"{rounded(name, amount)} {how}" for amount, how in ((used, "in use"), (held, "reserved")) if amount]:
        text += f", with {' and '.join(taken)}"
    return Reason(
        text,
        ReasonCode.QUOTA,
        queue=queue,
        resource=name,
        needed=needed,
        available=max(limit - used - held, 0),
        limit=limit,
        inqueue=held if needed + used <= limit else 0,
    )


def closed(queue: Queue) -> Reason:
    """Return the reason of a job in a queue that is not open."""
    return Reason(f"queue {queue.name} is closed", ReasonCode.QUEUE_CLOSED, queue=queue.name)


def real_capability(above: dict[str, int], guarantees: Amounts, queue: Queue) -> dict[str, int]:
    """Return a queue's limit: ``above`` less the other queues' guarantees, up to its own capability."""
    limits = {
        name: max(amount - guarantees.get(name, 0), 0) + queue.guarantee.amount(name) for name, amount in above.items()
    }
    for name, amount in queue.capability.items():
        limits[name] = min(limits.get(name, amount), amount)
    return limits


class Proportion(Plugin):
    """Computes deserved shares by water-filling. The current edition also checks each task against them."""

    def __init__(self, session: Session, hierarchy: bool, arguments: Mapping[str, str] | None = None) -> None:
        super().__init__(session, hierarchy, arguments)
        self._is_checked = session.configuration.edition is Edition.CURRENT
        # Pods limit no queue, but today they count towards its share.
        total = {name: amount for name, amount in session.nodes.total.items() if name != PODS or self._is_checked}
        guarantees: Amounts = {}
        for queue in session.queues.values():
            change(guarantees, queue.guarantee)
        self.attrs: dict[str, QueueAttr] = {}
        for name in dict.fromkeys(job.queue for job in session.jobs.values()):
            queue = session.queues[name]
            self.attrs[name] = QueueAttr(real_capability(total, guarantees, queue), queue.guarantee)
            self.attrs[name].add(session.usage[name])
        claims = [
            Claim(max(session.queues[name].weight, 1), attr.request, attr.real_capability, attr.guarantee)
            for name, attr in self.attrs.items()
        ]
        exact = deserved_shares(total, claims)
        for attr, deserved in zip(self.attrs.values(), exact, strict=True):
            attr.deserved = deserved
        usable = usable_shares(total, claims, exact) if session.configuration.rounds_shares and claims[1:] else exact
        self._usable: dict[str, Exact] = dict(zip(self.attrs, usable, strict=True))

    def queue_order(self, queue: Queue) -> Key:
        """Order by priority, then by the used fraction of the deserved share."""
        return (-queue.priority, self.attrs[queue.name].share_key)

    def overused(self, queue: Queue) -> bool:
        attr = self.attrs[queue.name]
        return within(attr.deserved, attr.allocated, list(attr.deserved))

    def allocatable(self, queue: Queue, task: Task) -> bool:
        """The 2019 editions only check whether the queue is overused."""
        return not self._is_checked or self._has_room(queue, task)

    def preemptive(self, queue: Queue, task: Task) -> bool:
        return self._has_room(queue, task)

    def enqueue_refusal(self, job: Job) -> str:
        queue = self.session.queues[job.queue]
        return self.attrs[job.queue].refusal(queue, job, self.session.nodes.total) if queue.is_open else closed(queue)

    def allocation_refusal(self, queue: Queue, request: Mapping[str, int]) -> Reason | None:
        if not queue.is_open:
            return closed(queue)
        attr, total = self.attrs[queue.name], self.session.nodes.total
        for name in dimensions(request):
            needed, used, deserved = request[name], attr.allocated.get(name, 0), int(attr.deserved.get(name, 0))
            usable = int(self._usable[queue.name].get(name, 0))
            if name not in total or used + needed <= usable:
                continue
            if used + needed > attr.real_capability[name]:
                return attr.over_capability(queue, name, needed, used, 0, total)
            uses = f" uses {rounded(name, used)}," if used else ""
            under = "by Volcano's rounding, just under " if used + needed <= deserved else ""
            return Reason(
                f"queue {queue.name} deserves{',' if under else ''} {under}{quantity(name, deserved)} "
                f"as its weighted share of the cluster,{uses} and this job needs {rounded(name, needed)}",
                ReasonCode.FAIR_SHARE,
                queue=queue.name,
                resource=name,
                needed=needed,
                available=max(usable - used, 0),
                deserved=deserved,
            )
        return None

    def unused_shares(self) -> dict[str, dict[str, int]]:
        """Return what each queue may still allocate. The 2019 editions let a job exceed the share."""
        return {
            queue: {
                name: max(int(self._usable[queue].get(name, 0)) - attr.allocated.get(name, 0), 0)
                for name in dimensions(attr.request)
                if name in self.session.nodes.total
            }
            for queue, attr in self.attrs.items()
            if self._is_checked
        }

    def job_enqueued(self, job: Job) -> None:
        change(self.attrs[job.queue].inqueue, job.reservation())

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task] | None:
        """Return tasks while their queue exceeds its deserved share."""
        left: dict[str, Amounts] = {}
        victims = []
        for task in candidates:
            attr = self.attrs[task.job.queue]
            allocated = left.setdefault(task.job.queue, dict(attr.allocated))
            if _is_above(allocated, attr):
                change(allocated, task.resreq, -1)
                victims.append(task)
        return victims

    def spare_tasks(self, tasks: Sequence[Task]) -> Sequence[Task]:
        attr = self.attrs[tasks[0].job.queue]
        return tasks if _is_above(attr.allocated, attr) else ()

    def allocated(self, task: Task) -> None:
        self.attrs[task.job.queue].allocate(task, 1)

    def deallocated(self, task: Task) -> None:
        self.attrs[task.job.queue].allocate(task, -1)

    def _has_room(self, queue: Queue, task: Task) -> bool:
        if not queue.is_open:
            return False
        allocated, deserved = self.attrs[queue.name].allocated, self._usable[queue.name]
        return all(allocated.get(n, 0) + task.resreq[n] <= deserved.get(n, 0) for n in task.dimensions)


def _is_above(allocated: Amounts, attr: QueueAttr) -> bool:
    return not within(allocated, attr.deserved, [n for n in allocated if n != PODS or n in attr.deserved])
