"""Volcano's sessions with evictions: enqueue, allocate, preempt within a queue, and reclaim across queues.

Queues deserve equal shares and may borrow the rest, as under the capacity plugin. reference.md lists the rules,
findings and upstream bugs.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from model.language import Expr, Machine, all_, any_, ite, require
from specs._support.bundling import bundled
from specs._support.parameters import check_each, check_size
from specs.volcano.reclaim.picture import picture
from specs.volcano.reclaim.properties import declare
from specs.volcano.reclaim.state import Claims, Job, Line, Needs, Node, Phase, Queue, Rules, Stage, State
from specs.volcano.reclaim.statements import declare_statements


@bundled
def volcano_reclaim(
    queues: int = 2,
    jobs: int = 1,
    size: int = 3,
    minimum: int = 1,
    nodes: int = 3,
    room: int = 1,
    width: int | tuple[int, ...] = 1,
    gang: bool = True,
    claims: Claims = Claims.WITHIN,
    needs: Needs = Needs.STARVING,
    preempt: bool = False,
    repaired: bool = False,
) -> Machine:
    """Volcano's reclaim action: a queue below its deserved share evicts tasks of other queues.

    ``jobs``: jobs per queue, each with ``size`` tasks and a minAvailable of ``minimum``. ``room``: units per node.
    ``width``: units per task (one number, or one per queue). ``gang``: whether the gang plugin filters victims.
    ``preempt``: the preempt action runs before reclaim, and each job of a queue has a higher priority than the previous
    one. ``repaired`` applies the fixes that the findings suggest. Raises ValueError for invalid sizes.
    """
    check_size("queues", queues, most=3)
    check_size("jobs", jobs, most=3)
    check_size("size", size, most=8)
    check_size("minimum", minimum, most=size)
    check_size("nodes", nodes, most=8)
    check_size("room", room, most=8)
    widths = (width,) * queues if isinstance(width, int) else width
    check_each("width", widths, queues, "queue", most=room)
    if preempt and jobs == 1:
        raise ValueError("jobs must be 2 or 3 with preempt=true, which evicts other jobs of the same queue; found 1")
    m = Machine("volcano_reclaim", doc="Volcano's reclaim across queues")
    s = State(m, jobs, size, minimum, nodes, room, widths, Rules(gang, claims, needs, preempt, repaired))
    m.attach(s)
    m.picture(partial(picture, size, minimum, room, widths))
    finish = _jobs(m, s)
    _session(m, s)
    _turns(m, s)
    declare_statements(m, s)
    declare(m, s, [*_nodes(m, s), finish])
    m.main("no_partial_gang_runs", "node_capacity")
    m.main("deadlock_free", "every_job_ends", prove=False)
    return m


def _jobs(m: Machine, s: State) -> Callable[..., Any]:
    def end(q: Queue, j: Job) -> None:
        s.phase[q, j] = Phase.DONE
        for n in Node:
            s.running[q, j, n] = 0

    @m.action
    def submit(q: Queue, j: Job) -> None:
        """A job is submitted, and its PodGroup is Pending (volcano#569)."""
        require(s.stage == Stage.CLOSED, s.phase[q, j] == Phase.NEW)
        s.phase[q, j] = Phase.PENDING

    @m.action
    def finish(q: Queue, j: Job) -> None:
        """A job that was undisturbed for a whole session finishes. This is assumed to happen eventually
        (volcano#377)."""
        require(s.calm[q, j])
        s.calm[q, j] = False
        end(q, j)

    @m.action
    def finish_early(q: Queue, j: Job) -> None:
        """A job that has just gained or lost tasks finishes. This is not assumed to happen (volcano#377)."""
        require(s.stage == Stage.CLOSED, ~s.calm[q, j], s.is_settled(q, j))
        end(q, j)

    return finish


def start(s: State, stage: Stage, lines_up: Callable[[Queue, Job], Expr]) -> None:
    """Start an action of the session, and decide which jobs get a turn in it."""
    for q in Queue:
        s.serving[q] = False
        for j in Job:
            s.line[q, j] = ite(lines_up(q, j), Line.WAITS, Line.OUT)
    s.stage.next = stage


def _session(m: Machine, s: State) -> None:
    def starves(q: Queue, j: Job) -> Expr:
        return s.wants(q, j) & s.is_starving(q, j)

    @m.action
    def open_session() -> None:
        """A session opens with a snapshot, and the enqueue action lists the Pending PodGroups.

        Design rule: V4.
        """
        require(s.stage == Stage.CLOSED)
        require(any_((s.phase[q, j] == Phase.PENDING) | (s.phase[q, j] == Phase.INQUEUE) for q in Queue for j in Job))
        start(s, Stage.ENQUEUE, lambda q, j: s.phase[q, j] == Phase.PENDING)
        for q in Queue:
            for j in Job:
                s.calm[q, j] = False

    @m.action
    def start_allocate() -> None:
        """The allocate action begins with the jobs that have pending tasks.

        Design rule: V4.
        """
        require(s.is_over(Stage.ENQUEUE))
        start(s, Stage.ALLOCATE, s.wants)

    if s.rules.preempt:

        @m.action
        def start_preempt() -> None:
            """The preempt action begins with the starving jobs (volcano#3291)."""
            require(s.is_over(Stage.ALLOCATE))
            start(s, Stage.PREEMPT, starves)

    @m.action
    def start_reclaim() -> None:
        """The reclaim action begins with the starving jobs (volcano#3869)."""
        require(s.is_over(Stage.PREEMPT if s.rules.preempt else Stage.ALLOCATE))
        start(s, Stage.RECLAIM, starves if s.rules.needs is Needs.STARVING else s.wants)

    @m.action
    def close_session() -> None:
        """The session closes, and bound tasks start running. Tasks that were only allocated or pipelined are forgotten;
        the repaired variant keeps their places (volcano#4947).

        Design rule: V4.
        """
        require(s.is_over(Stage.RECLAIM))
        s.stage.next = Stage.CLOSED
        for q in Queue:
            s.serving[q] = False
            for j in Job:
                s.calm[q, j] = s.is_settled(q, j)
                for n in Node:
                    s.running[q, j, n] += s.binding[q, j, n]
                    s.pipelined[q, j, n] = s.pipelined[q, j, n] + s.tentative[q, j, n] if s.rules.repaired else 0
                    s.binding[q, j, n] = 0
                    s.tentative[q, j, n] = 0


def _turns(m: Machine, s: State) -> None:
    @m.action
    def enqueue(q: Queue, j: Job) -> None:
        """The PodGroup becomes Inqueue however full the cluster is, because it has no minResources (volcano#569)."""
        require(s.stage == Stage.ENQUEUE, s.is_next(q, j), s.is_first(q))
        s.phase[q, j] = Phase.INQUEUE
        s.line[q, j] = Line.OUT

    @m.action
    def pop_job(q: Queue, j: Job) -> None:
        """A statement begins for the first job of the queue with the lowest share. Allocate picks the queue anew for
        each job; preempt and reclaim finish one queue first (volcano#4947).

        Design rule: V4.
        """
        require(s.stage != Stage.ENQUEUE, s.nobody_has_the_turn(), s.is_next(q, j))
        require(s.serving[q] | (s.is_first(q) & all_(~(s.serving[p] & s.is_busy(p)) for p in Queue)))
        s.turn[q, j] = True
        has_second_pass = s.rules.preempt and not s.rules.repaired
        s.line[q, j] = ite(s.stage == Stage.PREEMPT, Line.AGAIN, Line.OUT) if has_second_pass else Line.OUT
        for p in Queue:
            s.serving[p] = (p == q) & (s.stage != Stage.ALLOCATE)


def _nodes(m: Machine, s: State) -> list[Callable[..., Any]]:
    @m.action
    def terminated(q: Queue, j: Job, n: Node) -> None:
        """An evicted task terminates, and its controller creates a pending replacement (volcano#377)."""
        require(s.stage == Stage.CLOSED, s.releasing[q, j, n] > 0)
        s.releasing[q, j, n] -= 1

    if not s.rules.repaired:
        return [terminated]

    @m.action
    def bind(q: Queue, j: Job) -> None:
        """All pipelined tasks of a job are bound together, in the room that was kept for them (volcano#4947).

        Design rule: V4.
        """
        require(s.stage == Stage.CLOSED, any_(s.pipelined[q, j, n] > 0 for n in Node))
        require(all_(s.units(q, s.pipelined[q, j, n]) <= s.idle(n) for n in Node))
        for n in Node:
            s.running[q, j, n] += s.pipelined[q, j, n]
            s.pipelined[q, j, n] = 0

    return [terminated, bind]
