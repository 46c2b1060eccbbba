"""Properties and reachability checks of the volcano_reclaim spec."""

from collections.abc import Callable
from typing import Any

from model.language import Expr, Machine, after, all_, any_, each, implies, ite, strong, sum_
from specs._support.reachability import reachable_if
from specs.volcano.reclaim.state import Job, Needs, Node, Phase, Queue, Stage, State


def declare(m: Machine, s: State, fair: list[Callable[..., Any]]) -> None:
    """Declare all properties. ``fair`` lists the fair actions between sessions."""
    _declare_safety(m, s)
    _declare_evictions(m, s)
    with reachable_if(m, s.queues > 1):
        _declare_enqueue(m, s)
    _declare_progress(m, s, fair)


def _declare_safety(m: Machine, s: State) -> None:
    @m.terminal
    def all_done() -> Expr:
        """Every job has finished (volcano#377)."""
        return all_(s.phase[q, j] == Phase.DONE for q in Queue for j in Job)

    @m.always
    def node_capacity() -> Expr:
        """No node exceeds its capacity, counting terminating tasks (volcano#540)."""
        return all_(s.idle(n) >= 0 for n in Node)

    @m.always
    def room_is_promised_once() -> Expr:
        """The tasks pipelined onto a node fit its future idle resources (volcano#540)."""
        return all_(s.future_idle(n) >= 0 for n in Node)

    @m.always
    def no_partial_gang_runs() -> Expr:
        """Every job has either no bound tasks or at least minAvailable, even after evictions.

        Design rules: V4, V9.
        """
        return all_((s.bound(q, j) == 0) | (s.bound(q, j) >= s.minimum) for q in Queue for j in Job)


def _declare_evictions(m: Machine, s: State) -> None:
    def is_chosen(p: Queue, i: Job, n: Node) -> Expr:
        return after(s.evicting[p, i, n]) > s.evicting[p, i, n]

    def goes(p: Queue, i: Job, n: Node) -> Expr:
        return after(s.releasing[p, i, n]) > s.releasing[p, i, n]

    def gives_way(p: Queue, i: Job) -> Expr:
        if not s.rules.preempt:
            return ~s.deserves(p, 0)
        is_lower = any_(s.turn[p, j] & s.comes_before(p, j, i) for j in Job)
        return ite(s.stage == Stage.PREEMPT, is_lower, ~s.deserves(p, 0))

    @m.step
    def victims_are_chosen_by_every_plugin() -> Expr:
        """Every enabled plugin allows each victim: its job keeps minAvailable tasks, and either its queue exceeded its
        deserved share or, in preempt, its job has a lower priority in the same queue.

        Design rule: V9.
        """
        return all_(
            implies(is_chosen(p, i, n), (s.ready(p, i) > s.minimum if s.rules.gang else True) & gives_way(p, i))
            for p in Queue
            for i in Job
            for n in Node
        )

    if s.rules.needs is Needs.STARVING:

        @m.step
        def only_starving_jobs_reclaim() -> Expr:
            """No task is evicted for a job that has minAvailable tasks (volcano#3869)."""
            return implies(
                any_(is_chosen(p, i, n) for p in Queue for i in Job for n in Node),
                all_(implies(s.turn[q, j], s.is_starving(q, j)) for q in Queue for j in Job),
            )

    @m.step
    def no_eviction_while_a_node_fits() -> Expr:
        """No task is evicted while some node has, or will have, room for the pending task (volcano#5520)."""
        chosen = any_(is_chosen(p, i, n) for p in Queue for i in Job for n in Node)
        return all_(implies(chosen & s.turn[q, j], ~s.some_node_fits(q)) for q in Queue for j in Job)

    @m.step
    def evictions_let_a_gang_start() -> Expr:
        """Tasks are evicted only if the job that evicts them then has minAvailable tasks (volcano#3673)."""
        return implies(
            any_(goes(p, i, n) for p in Queue for i in Job for n in Node),
            any_(s.turn[q, j] & s.is_pipelined(q, j) for q in Queue for j in Job),
        )

    @m.step
    def evictions_are_needed() -> Expr:
        """No more tasks are evicted than the pipelined tasks need: one for each, or for a larger task as many of the
        smallest as make room for it (volcano#540)."""
        return implies(
            any_(goes(p, i, n) for p in Queue for i in Job for n in Node),
            sum_(after(s.releasing[q, j, n]) for q in Queue for j in Job for n in Node)
            <= sum_(s.victims_for(q, after(s.pipelined[q, j, n])) for q in Queue for j in Job for n in Node),
        )

    @m.step
    def no_statement_is_discarded_while_a_node_fits() -> Expr:
        """A starving job's turn fails only if no node has or will have room for another of its tasks, or its queue may
        not reclaim more (volcano#3291, volcano#5520)."""
        return all_(
            implies(
                s.turn[q, j] & ~after(s.turn[q, j]) & s.is_starving(q, j),
                ~s.some_node_fits(q) | ((s.stage == Stage.RECLAIM) & ~s.may_claim(q)),
            )
            for q in Queue
            for j in Job
        )

    @m.sometimes
    def a_task_is_evicted() -> Expr:
        """In some run, a statement with a victim is committed (volcano#569)."""
        return any_(s.releasing[q, j, n] > 0 for q in Queue for j in Job for n in Node)


def _declare_enqueue(m: Machine, s: State) -> None:
    @m.always
    def a_lacking_queue_is_let_in() -> Expr:
        """No PodGroup stays Pending while its queue is below its deserved share, because reclaim considers only Inqueue
        PodGroups (volcano#569)."""
        return all_(
            implies((s.stage == Stage.RECLAIM) & s.lacks(q), s.phase[q, j] != Phase.PENDING) for q in Queue for j in Job
        )


def _declare_progress(m: Machine, s: State, fair: list[Callable[..., Any]]) -> None:
    @m.possible
    def all_jobs_can_end() -> Expr:
        """From every reachable state, all jobs can still finish (volcano#377)."""
        return all_(s.phase[q, j] == Phase.DONE for q in Queue for j in Job)

    # Each session disables the actions between sessions, so those need strong fairness.
    fairness = [m.progress(), *(strong(each(step)) for step in fair)]

    @m.leads_to(fairness=fairness)
    def every_job_ends(q: Queue, j: Job) -> tuple[Expr, Expr]:
        """Every submitted job eventually finishes, if the scheduler and nodes keep running and undisturbed jobs
        finish. So evictions do not go on forever (volcano#377, volcano#561, volcano#4947)."""
        return s.phase[q, j] == Phase.PENDING, s.phase[q, j] == Phase.DONE
