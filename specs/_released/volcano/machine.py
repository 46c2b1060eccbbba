"""Volcano's allocate action: queues by deserved share, namespaces by weight, jobs as gangs.

The design is "Namespace fair share" of May 2019, which was released and then removed in 2023. reference.md lists its
rules V1 to V11 and where the current code differs (``edition``). Every task takes one unit of the cluster, and
optionally some memory.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from model.language import Machine, all_, any_, require, sum_
from specs._released.support import notes_origin, pruned_if_legacy
from specs._released.volcano.classes import Edition, Job, Layout, Namespace, Phase, Queue, Session
from specs._released.volcano.events import declare_events
from specs._released.volcano.parameters import Events, Sizes, scope
from specs._released.volcano.picture import picture
from specs._released.volcano.preemption import Preemption, declare_preemption, declare_preemption_properties
from specs._released.volcano.properties import Life, declare
from specs._released.volcano.state import State
from specs._support.parameters import check_size


@notes_origin
def volcano(
    edition: Edition = Edition.SEED,
    layout: Layout = Layout.GRID,
    queues: int = Sizes.queues,
    namespaces: int = Sizes.namespaces,
    jobs: int = Sizes.jobs,
    size: int | tuple[int, ...] = Sizes.size,
    minimum: int = Sizes.minimum,
    capacity: int = Sizes.capacity,
    queue_weight: int | tuple[int, ...] = Sizes.queue_weight,
    namespace_weight: int | tuple[int, ...] = Sizes.namespace_weight,
    memory: int | tuple[int, ...] = Sizes.memory,
    memory_capacity: int = Sizes.memory_capacity,
    repaired: bool = False,
    quota_changes: int = 0,
    drains: int = 0,
    scale_ups: int = 0,
    bind_failures: int = 0,
    slow_ends: int = 0,
    preempt: bool = False,
    legacy: bool = False,
) -> Machine:
    """Volcano's allocate action with the proportion, namespace fair share, DRF and gang plugins.

    ``jobs``: jobs per namespace and queue, each with ``size`` tasks and a minAvailable of ``minimum``. Size, weights
    and memory take one number, or one for each. ``repaired`` applies the fixes that the findings suggest. Those
    from ``quota_changes`` to ``slow_ends`` limit how often each event happens. ``preempt``: jobs preempt within their
    queue, by namespace share. Layouts other than grid set their own numbers. Raises ValueError for invalid sizes.
    """
    sizes = Sizes(
        queues,
        namespaces,
        jobs,
        size,
        minimum,
        capacity,
        queue_weight,
        namespace_weight,
        memory,
        memory_capacity,
    )
    checked = scope(layout, edition, sizes)
    counts = {
        "quota_changes": quota_changes,
        "drains": drains,
        "scale_ups": scale_ups,
        "bind_failures": bind_failures,
        "slow_ends": slow_ends,
    }
    for name, value in counts.items():
        check_size(name, value, least=0, most=2)
        if value and checked.static:
            raise ValueError(f"{name} requires layout=grid, as layout={layout.value} is one session; found {value}")
    if quota_changes and edition is Edition.CURRENT:
        raise ValueError(f"quota_changes must be 0 with edition=current, which has no weights; found {quota_changes}")
    if slow_ends and memory_capacity:
        raise ValueError(
            f"slow_ends requires memory_capacity=0: releasing tasks have only units; found {memory_capacity}"
        )
    if preempt and edition is Edition.CURRENT:
        raise ValueError("preempt requires edition=design or shipped; volcano_reclaim models today's preempt action")
    if preempt and slow_ends:
        raise ValueError(f"preempt requires slow_ends=0, because victims leave at once; found {slow_ends}")
    events = Events(**counts)
    m = Machine("volcano", doc="Volcano's allocate action with namespace fair share")
    s = State(m, checked, edition, repaired, events)
    m.attach(s)
    m.picture(partial(picture, checked))
    preemption = Preemption(m, s) if preempt else None
    _session(m, s, events, preemption)
    _statement(m, s)
    if preemption:
        m.attach(preemption)
        declare_preemption(m, s, preemption)
    life = None
    if not checked.static:
        finish = _life(m, s)
        life = Life(finish, declare_events(m, s, events))
    declare(m, s, events, life)
    if preemption:
        declare_preemption_properties(m, s, preemption)
    return pruned_if_legacy(m, legacy)


def _session(m: Machine, s: State, events: Events, preemption: Preemption | None) -> None:
    @m.action
    def open_session() -> None:
        """A session opens with a snapshot of the bound tasks and namespace weights. A namespace's weight is the highest
        among its quotas, or 1 if none is valid.

        Design rules: V2, V3.
        """
        require(s.session == Session.CLOSED)
        require(any_(s.wants(q, n, j) for q in Queue for n in Namespace for j in Job))
        s.session.next = Session.OPEN
        for q in Queue:
            s.in_queue[q] = sum_(s.bound[q, n, j] for n in Namespace for j in Job)
            for n in Namespace:
                s.in_namespace[q, n] = sum_(s.bound[q, n, j] for j in Job)
                for j in Job:
                    s.tried[q, n, j] = False
                    s.tentative[q, n, j] = 0
                    if events.slow_ends:
                        s.piped[q, n, j] = 0
        if events.quota_changes:
            for n in Namespace:
                s.weight[n] = s.highest_quota(n)

    @m.action
    def close_session() -> None:
        """The session closes, because no job is left to pop.

        Design rule: V4.
        """
        require(s.session == Session.OPEN, ~s.someone_has_the_turn())
        require(all_(~s.is_candidate(q, n, j) for q in Queue for n in Namespace for j in Job))
        if preemption:
            require(preemption.is_over())
            preemption.let_all_try()
        s.session.next = Session.OVER if s.scope.static else Session.CLOSED
        if s.loses:
            for q in Queue:
                for n in Namespace:
                    for j in Job:
                        s.lost[q, n, j] = 0


def _statement(m: Machine, s: State) -> None:
    @m.action
    def pop_job(q: Queue, n: Namespace, j: Job) -> None:
        """The scheduler picks a queue that is not overused, then its namespace with the lowest weighted share, then
        that namespace's first job. The order is recomputed for every turn.

        Design rules: V4, V5, V6, V7.
        """
        require(s.session == Session.OPEN, ~s.someone_has_the_turn())
        require(s.is_in_line(q, n, j), ~s.is_overused(q))
        require(s.queue_is_first(q, n))
        if s.edition is not Edition.CURRENT:
            require(s.namespace_is_first(q, n))
        require(s.job_is_first(q, n, j))
        s.turn[q, n, j] = True

    @m.action
    def allocate(q: Queue, n: Namespace, j: Job) -> None:
        """The statement places a task. It continues until the job is ready; a job that is already ready gets one task.

        Design rule: V4.
        """
        require(s.turn[q, n, j], s.placed(q, n, j) < s.goal(q, n, j), s.fits(q, n))
        if s.loses:
            require(s.has_task(q, n, j))
        s.tentative[q, n, j] += 1
        s.in_queue[q] += 1
        s.in_namespace[q, n] += 1

    @m.action
    def commit(q: Queue, n: Namespace, j: Job) -> None:
        """The job is ready, so the statement's tasks are bound. The job, its namespace and its queue are requeued.

        Design rules: V4, V6.
        """
        require(s.turn[q, n, j], s.placed(q, n, j) == s.goal(q, n, j))
        if s.slow:
            require(s.piped[q, n, j] == 0)
        s.bound[q, n, j] += s.tentative[q, n, j]
        s.tentative[q, n, j] = 0
        s.phase[q, n, j] = Phase.RUNNING
        s.turn[q, n, j] = False

    @m.action(must_fire=not s.scope.static)  # there a queue is overused before a task does not fit
    def discard(q: Queue, n: Namespace, j: Job) -> None:
        """A task does not fit or, in the current edition, no task is left. The statement is discarded, and the job
        is not retried in this session.

        Design rule: V4.
        """
        require(s.turn[q, n, j], s.placed(q, n, j) < s.goal(q, n, j))
        require(~s.fits(q, n) | ~s.has_task(q, n, j) if s.loses else ~s.fits(q, n))
        if s.slow:
            require(~s.will_fit(q))
        s.undo(q, n, j)
        s.tried[q, n, j] = True
        s.turn[q, n, j] = False


def _life(m: Machine, s: State) -> Callable[..., Any]:
    @m.action
    def submit(q: Queue, n: Namespace, j: Job) -> None:
        """A job is submitted to its queue for a later session.

        Design rule: V4.
        """
        require(s.session == Session.CLOSED, s.phase[q, n, j] == Phase.NEW)
        s.phase[q, n, j] = Phase.INQUEUE

    @m.action
    def finish(q: Queue, n: Namespace, j: Job) -> None:
        """A ready job finishes and frees the resources of all its tasks.

        Design rule: V4.
        """
        require(s.session == Session.CLOSED, s.phase[q, n, j] == Phase.RUNNING, s.is_ready(q, n, j))
        s.phase[q, n, j] = Phase.DONE
        s.forget(q, n, j, s.bound[q, n, j])

    return finish
