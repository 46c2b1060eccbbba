"""The state of the volcano_reclaim spec."""

import enum
from dataclasses import dataclass
from typing import Any

from model.language import Expr, Machine, Sort, Table, all_, any_, implies, ite, sum_


class Queue(Sort):
    """A queue."""


class Job(Sort):
    """The jobs of one queue, by number."""


class Node(Sort):
    """A node."""


class Phase(enum.Enum):
    """The PodGroup's phase."""

    NEW = 0
    PENDING = 1
    INQUEUE = 2
    DONE = 3


class Stage(enum.Enum):
    """The action that the session runs, in their order."""

    CLOSED = 0
    ENQUEUE = 1
    ALLOCATE = 2
    PREEMPT = 3
    RECLAIM = 4


class Line(enum.Enum):
    """Whether the action that runs has more to do for a job."""

    OUT = 0
    WAITS = 1
    AGAIN = 2
    """It had its turn in preempt, whose second pass will come back to it."""
    SECOND_PASS = 3


class Claims(enum.Enum):
    """How far a queue may reclaim."""

    WITHIN = "within"
    """While it stays within what it deserves, with the task that it claims for."""
    UNTIL = "until"
    """Until it has what it deserves or more: the last task may go beyond."""


class Needs(enum.Enum):
    """The jobs for which a queue may reclaim."""

    STARVING = "starving"
    """For a job with fewer than minAvailable tasks."""
    PENDING = "pending"
    """For any job with pending tasks, as it was until 2024."""


@dataclass(frozen=True, slots=True)
class Rules:
    """The parameters other than sizes. See `volcano_reclaim`."""

    gang: bool
    claims: Claims
    needs: Needs
    preempt: bool
    repaired: bool


class State:
    """The variables.

    A job's tasks on a node are ``running``, ``binding`` (bound in this session, so not yet evictable), ``tentative``
    (allocated but not bound), ``releasing`` (evicted but not gone) or ``pipelined`` (waiting for room). The rest are
    pending. ``evicting`` and ``piped`` are the victims and pipelined tasks of the open statement, and ``turn`` is its
    job. ``serving``: the queue that preempt or reclaim is processing. ``clearing``: the node being freed for the next
    task. ``calm``: the job ran throughout the last session, with no task placed or leaving.
    """

    def __init__(
        self,
        m: Machine,
        jobs: int,
        size: int,
        minimum: int,
        nodes: int,
        room: int,
        width: tuple[int, ...],
        rules: Rules,
    ) -> None:
        self.is_uniform = len(set(width)) == 1
        m.sort(Queue, len(width), symmetric=self.is_uniform)
        m.sort(Job, jobs, symmetric=not rules.preempt)
        m.sort(Node, nodes, symmetric=True)
        self.jobs, self.size, self.minimum, self.room, self.rules = jobs, size, minimum, room, rules
        self.capacity, self.queues = nodes * room, len(width)
        self.widths: Table[Any] | None = None if set(width) == {1} else m.constant("width", Queue, list(width))
        most = [-(-each // min(width)) for each in width]
        self.most_victims = None if self.is_uniform else m.constant("most_victims", Queue, most)
        self.priority = m.constant("priority", Job, list(range(jobs))) if rules.preempt else None
        self.stage = m.scalar("stage", Stage, init=Stage.CLOSED)
        where, count = (Queue, Job, Node), range(min(size, room) + 1)
        self.phase = m.variable("phase", (Queue, Job), Phase, init=Phase.NEW)
        self.line = m.variable("line", (Queue, Job), Line, init=Line.OUT)
        self.turn = m.variable("turn", (Queue, Job), bool, init=False)
        self.calm = m.variable("calm", (Queue, Job), bool, init=False)
        self.serving = m.variable("serving", Queue, bool, init=False)
        self.clearing = m.variable("clearing", Node, bool, init=False)
        self.running = m.variable("running", where, count, init=0)
        self.binding = m.variable("binding", where, count, init=0)
        self.tentative = m.variable("tentative", where, count, init=0)
        self.releasing = m.variable("releasing", where, count, init=0)
        self.pipelined = m.variable("pipelined", where, count, init=0)
        self.evicting = m.variable("evicting", where, count, init=0)
        self.piped = m.variable("piped", where, count, init=0)
        self.evicted_pods = m.cost("evicted_pods")

    # ---- one job

    def staying(self, q: Queue, j: Job, n: Node) -> Expr:
        """Tasks that run on a node and that the statement does not evict: the candidates for eviction."""
        return self.running[q, j, n] - self.evicting[q, j, n]

    def holding(self, q: Queue, j: Job, n: Node) -> Expr:
        """Tasks that take room of a node now."""
        return self.running[q, j, n] + self.binding[q, j, n] + self.tentative[q, j, n] + self.releasing[q, j, n]

    def bound(self, q: Queue, j: Job) -> Expr:
        """Tasks that are bound and that the statement does not evict."""
        return sum_(self.staying(q, j, n) + self.binding[q, j, n] for n in Node)

    def ready(self, q: Queue, j: Job) -> Expr:
        """ReadyTaskNum: bound and allocated tasks."""
        return sum_(self.staying(q, j, n) + self.binding[q, j, n] + self.tentative[q, j, n] for n in Node)

    def waiting(self, q: Queue, j: Job) -> Expr:
        """Tasks that are pipelined, by the statement too."""
        return sum_(self.pipelined[q, j, n] + self.piped[q, j, n] for n in Node)

    def pending(self, q: Queue, j: Job) -> Expr:
        """Tasks that are neither placed nor pipelined."""
        return self.size - sum_(self.holding(q, j, n) for n in Node) - self.waiting(q, j)

    def is_ready(self, q: Queue, j: Job) -> Expr:
        """JobReady: whether minAvailable tasks are ready."""
        return self.ready(q, j) >= self.minimum

    def is_starving(self, q: Queue, j: Job) -> Expr:
        """Whether fewer than minAvailable tasks run or are pipelined."""
        return self.ready(q, j) + self.waiting(q, j) < self.minimum

    def is_pipelined(self, q: Queue, j: Job) -> Expr:
        """JobPipelined: whether at least minAvailable tasks run or are pipelined."""
        return ~self.is_starving(q, j)

    def wants(self, q: Queue, j: Job) -> Expr:
        """Whether the job is Inqueue, has pending tasks, and has minAvailable tasks that are not leaving."""
        is_valid = self.size - sum_(self.releasing[q, j, n] for n in Node) >= self.minimum
        return (self.phase[q, j] == Phase.INQUEUE) & (self.pending(q, j) > 0) & is_valid

    def has_placed(self, q: Queue, j: Job) -> Expr:
        """Whether its statement has placed a task."""
        allocates = self.stage == Stage.ALLOCATE
        return any_((self.piped[q, j, n] > 0) | (allocates & (self.tentative[q, j, n] > 0)) for n in Node)

    def goes_on(self, q: Queue, j: Job) -> Expr:
        """Whether the statement tries another task: the first, then until ready (allocate) or no longer starving."""
        is_short = ite(self.stage == Stage.ALLOCATE, ~self.is_ready(q, j), self.is_starving(q, j))
        return (self.pending(q, j) > 0) & (is_short | ~self.has_placed(q, j))

    def is_settled(self, q: Queue, j: Job) -> Expr:
        """Whether minAvailable tasks run, and none is coming or going."""
        moving = sum_(self.binding[q, j, n] + self.pipelined[q, j, n] + self.releasing[q, j, n] for n in Node)
        return (sum_(self.running[q, j, n] for n in Node) >= self.minimum) & (moving == 0)

    def comes_before(self, q: Queue, j: Job, i: Job) -> Expr:
        """JobOrder: whether ``j`` has a higher priority than ``i``; without priorities, whether only ``i`` is ready."""
        if self.priority is not None:
            return self.priority[j] > self.priority[i]
        return ~self.is_ready(q, j) & self.is_ready(q, i)

    # ---- nodes

    def idle(self, n: Node) -> Expr:
        """Room that is free now."""
        return self.room - sum_(self.units(q, self.holding(q, j, n)) for q in Queue for j in Job)

    def future_idle(self, n: Node) -> Expr:
        """Room that is or will be free, and is not promised to a pipelined task."""
        soon = sum_(self.units(q, self.releasing[q, j, n] + self.evicting[q, j, n]) for q in Queue for j in Job)
        return (
            self.idle(n)
            + soon
            - sum_(self.units(q, self.pipelined[q, j, n] + self.piped[q, j, n]) for q in Queue for j in Job)
        )

    def units(self, q: Queue, tasks: Expr) -> Expr:
        """The units that ``tasks`` tasks of a queue take."""
        return tasks if self.widths is None else tasks * self.widths[q]

    def width(self, q: Queue) -> Expr | int:
        """The units that one task takes."""
        return 1 if self.widths is None else self.widths[q]

    def victims_for(self, q: Queue, tasks: Expr) -> Expr:
        """The most victims that so many tasks of a queue can need."""
        return tasks if self.most_victims is None else tasks * self.most_victims[q]

    def fits(self, q: Queue, n: Node) -> Expr:
        """Whether a task of a queue finds room on a node without any eviction."""
        return self.future_idle(n) >= self.width(q)

    def fits_now(self, q: Queue, n: Node) -> Expr:
        """Whether the task fits without waiting for evictions."""
        return self.fits(q, n) & (self.idle(n) >= self.width(q))

    def is_open(self, n: Node) -> Expr:
        """Whether the next task may go to a node: no victim has been chosen for it on another."""
        return all_(implies(self.clearing[k], k == n) for k in Node)

    def some_node_fits(self, q: Queue) -> Expr:
        """Whether a task of a queue fits some node."""
        return any_(self.fits(q, n) for n in Node)

    def has_reclaimees(self, q: Queue, n: Node) -> Expr:
        """Whether tasks of other queues run on a node that the statement does not evict."""
        return any_((p != q) & (self.staying(p, i, n) > 0) for p in Queue for i in Job)

    # ---- queues

    def allocated(self, q: Queue) -> Expr:
        """What capacity counts for a queue: ready and pipelined tasks, without what the statement evicts."""
        return sum_(self.units(q, self.ready(q, j) + self.waiting(q, j)) for j in Job)

    def deserves(self, q: Queue, more: int) -> Expr:
        """Whether the queue, with ``more`` tasks, is within what it deserves: its equal part, an exact fraction."""
        units = self.allocated(q) + more * self.width(q) if more else self.allocated(q)
        return units * self.queues <= self.capacity

    def lacks(self, q: Queue) -> Expr:
        """Whether it has less than it deserves."""
        return self.allocated(q) * self.queues < self.capacity

    def may_claim(self, q: Queue) -> Expr:
        """Preemptive: whether it may reclaim for one more task."""
        return self.deserves(q, 1) if self.rules.claims is Claims.WITHIN else self.lacks(q)

    # ---- turns

    def has_line(self, q: Queue) -> Expr:
        """Whether a job of the queue waits for its turn."""
        return any_(self.line[q, j] == Line.WAITS for j in Job)

    def is_first(self, q: Queue) -> Expr:
        """Whether no other waiting queue has a lower share. Deserved shares are equal, so allocations are compared."""
        return all_(implies(self.has_line(p), self.allocated(q) <= self.allocated(p)) for p in Queue)

    def is_next(self, q: Queue, j: Job) -> Expr:
        """Whether the job waits, and none of its queue that waits comes before it."""
        waits = self.line[q, j] == Line.WAITS
        if self.jobs == 1:
            return waits
        return waits & all_(implies(self.line[q, i] == Line.WAITS, ~self.comes_before(q, i, j)) for i in Job)

    def is_busy(self, q: Queue) -> Expr:
        """Whether the action has more to do for the queue."""
        if not self.rules.preempt:
            return self.has_line(q)
        is_left = any_((self.line[q, j] != Line.OUT) & (self.pending(q, j) > 0) for j in Job)
        return self.has_line(q) | (self.serving[q] & is_left & self.some_node_fits(q))

    def nobody_has_the_turn(self) -> Expr:
        """Whether no statement is open."""
        return all_(~self.turn[q, j] for q in Queue for j in Job)

    def is_over(self, stage: Stage) -> Expr:
        """Whether the session is at the end of this action."""
        return (self.stage == stage) & self.nobody_has_the_turn() & all_(~self.is_busy(q) for q in Queue)
