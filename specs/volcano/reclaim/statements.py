"""A job's turn in allocate, preempt or reclaim: its statement places tasks and evicts, and is committed or undone."""

from collections.abc import Callable
from typing import Any

from model.language import Expr, Machine, all_, any_, implies, ite, require, when
from specs.volcano.reclaim import victims
from specs.volcano.reclaim.state import Job, Line, Node, Queue, Stage, State

_Action = Callable[..., Any]


def declare_statements(m: Machine, s: State) -> None:
    """The actions of a turn."""
    allocate, pipeline = _placing(m, s)
    evict = _reclaiming(m, s)
    preempt = _preempting(m, s) if s.rules.preempt else None

    def has_step(q: Queue, j: Job, n: Node) -> Expr:
        found = m.enabled(allocate, q, j, n) | m.enabled(pipeline, q, j, n)
        found |= any_(m.enabled(evict, q, j, p, i, n) & victims.must_be_given(s, p, i, n) for p in Queue for i in Job)
        if preempt is not None:
            found |= any_(m.enabled(preempt, q, j, i, n) for i in Job)
        return found

    _ending(m, s, has_step)


def may_pipeline(s: State, q: Queue, n: Node) -> Expr:
    """Whether the current action would pipeline the task on a node."""
    in_reclaim = s.may_claim(q) if s.rules.repaired else s.may_claim(q) & (s.clearing[n] | s.has_reclaimees(q, n))
    return ite(
        s.stage == Stage.ALLOCATE,
        all_(~s.fits_now(q, k) for k in Node),
        s.is_open(n) & ((s.stage == Stage.PREEMPT) | in_reclaim),
    )


def _placing(m: Machine, s: State) -> tuple[_Action, _Action]:
    @m.action
    def allocate(q: Queue, j: Job, n: Node) -> None:
        """Allocate places a task on idle resources, regardless of its queue's deserved share. It continues until the
        job is ready; a job that is already ready gets one task.

        Design rule: V4.
        """
        require(s.turn[q, j], s.stage == Stage.ALLOCATE, s.goes_on(q, j), s.fits_now(q, n))
        s.tentative[q, j, n] += 1

    @m.action
    def pipeline(q: Queue, j: Job, n: Node) -> None:
        """A task is pipelined onto a node that will have room: in allocate if no node has room now, otherwise on its
        victims' node if it has victims. Reclaim skips nodes without reclaimees, except in the repaired variant
        (volcano#5520).

        Design rule: V4.
        """
        require(s.turn[q, j], s.goes_on(q, j), s.fits(q, n), may_pipeline(s, q, n))
        s.piped[q, j, n] += 1
        s.clearing[n] = False

    return allocate, pipeline


def _evict(s: State, q: Queue, j: Job, p: Queue, i: Job, n: Node) -> None:
    """The guards and updates of an eviction that preempt and reclaim share."""
    require(s.staying(p, i, n) > 0, s.is_open(n), s.goes_on(q, j), ~s.fits(q, n))
    if s.rules.repaired:
        require(~s.some_node_fits(q))
    if s.rules.gang:
        require(can_spare=s.ready(p, i) > s.minimum)
    if s.jobs > 1 and s.room > 1:
        require(victims.is_last_job(s, p, i, n))
    s.evicting[p, i, n] += 1
    s.clearing[n] = True


def _reclaiming(m: Machine, s: State) -> _Action:
    @m.action(must_fire=s.queues > 1)
    def evict(q: Queue, j: Job, p: Queue, i: Job, n: Node) -> None:
        """Reclaim selects a victim for a starving job whose queue is below its deserved share. The victim is in another
        queue, on a node without room, and every plugin allows it: gang allows tasks beyond minAvailable, and capacity
        allows tasks of queues above their share. The repaired variant also requires that no other node has room
        (volcano#5520).

        Design rule: V9.
        """
        require(s.turn[q, j], s.stage == Stage.RECLAIM, p != q, s.may_claim(q), victims.may_be_given(s, p, i, n))
        if s.queues > 2 and s.room > 1:
            require(victims.is_last_queue(s, p, n))
        if not s.is_uniform:
            require(victims.are_enough(s, q, n))
        _evict(s, q, j, p, i, n)

    return evict


def _preempting(m: Machine, s: State) -> _Action:
    @m.action
    def preempt(q: Queue, j: Job, i: Job, n: Node) -> None:
        """Preempt selects a victim in the starving job's own queue, on a node without room. Priority allows tasks of
        lower-priority jobs, lowest first, and gang allows tasks beyond minAvailable. The repaired variant also requires
        that no other node has room.

        Design rule: V9.
        """
        require(s.turn[q, j], s.stage == Stage.PREEMPT, i != j, s.comes_before(q, j, i))
        _evict(s, q, j, q, i, n)

    # A starving job of minAvailable 1 evicts only if nothing is free, and frees no more than it takes.
    if not s.rules.repaired:

        @m.action(must_fire=s.minimum > 1)
        def pipeline_alone(q: Queue, j: Job, n: Node) -> None:
            """Preempt's second pass runs within each job that starved. It finds no victim among equal tasks, but
            pipelines and commits each task that needs none, even if the gang cannot start (volcano#3291)."""
            require(s.line[q, j] != Line.OUT, s.serving[q], s.nobody_has_the_turn(), ~s.has_line(q))
            require(s.pending(q, j) > 0, s.fits(q, n))
            require(all_(implies((i != j) & (s.line[q, i] == Line.SECOND_PASS), s.pending(q, i) == 0) for i in Job))
            s.line[q, j] = Line.SECOND_PASS
            s.pipelined[q, j, n] += 1

    return preempt


def _ending(m: Machine, s: State, has_step: Callable[[Queue, Job, Node], Expr]) -> None:
    def end_turn(q: Queue, j: Job) -> None:
        s.turn[q, j] = False
        for n in Node:
            s.clearing[n] = False
            s.piped[q, j, n] = 0
            for p in Queue:
                for i in Job:
                    s.evicting[p, i, n] = 0

    @m.action
    def commit(q: Queue, j: Job) -> None:
        """The job has minAvailable tasks, counting pipelined ones, so its victims are evicted and its tasks keep their
        places. If allocate made the job ready, the tasks are bound and the job is requeued for the rest.

        Design rule: V4.
        """
        require(s.turn[q, j], s.is_pipelined(q, j), s.has_placed(q, j), ~(s.goes_on(q, j) & s.some_node_fits(q)))
        with when((s.stage == Stage.ALLOCATE) & s.is_ready(q, j)):
            s.line[q, j] = ite(s.pending(q, j) > 0, Line.WAITS, Line.OUT)
            for n in Node:
                s.binding[q, j, n] += s.tentative[q, j, n]
                s.tentative[q, j, n] = 0
        for n in Node:
            s.pipelined[q, j, n] += s.piped[q, j, n]
            for p in Queue:
                for i in Job:
                    s.running[p, i, n] -= s.evicting[p, i, n]
                    s.releasing[p, i, n] += s.evicting[p, i, n]
                    s.evicted_pods.add(s.evicting[p, i, n])
        end_turn(q, j)

    @m.action
    def discard(q: Queue, j: Job) -> None:
        """The job cannot get enough tasks. The statement is discarded, no task is evicted, and the job gets no further
        turn in this action.

        Design rule: V4.
        """
        require(s.turn[q, j], s.is_starving(q, j) | ~s.has_placed(q, j), all_(~has_step(q, j, n) for n in Node))
        with when(s.stage == Stage.ALLOCATE):
            for n in Node:
                s.tentative[q, j, n] = 0
        end_turn(q, j)
