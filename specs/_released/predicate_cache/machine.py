"""Volcano's allocate action with its predicate error cache: a task skips nodes on which an earlier one failed.

This follows an account of a training job that never started (Volcano issue 2937): master and worker had no
``volcano.sh/task-spec``, so they shared node errors. reference.md lists the account's rules T1 to T6.
"""

from __future__ import annotations

from functools import partial

from model.language import Expr, Machine, all_, any_, implies, ite, require
from specs._released.predicate_cache.classes import (
    Annotation,
    Checked,
    Constraint,
    Edition,
    First,
    Job,
    Node,
    Phase,
    Replica,
    TaskGroup,
    Workload,
)
from specs._released.predicate_cache.parameters import Scope, scope
from specs._released.predicate_cache.picture import picture
from specs._released.predicate_cache.properties import declare
from specs._released.predicate_cache.state import State
from specs._released.support import notes_origin, pruned_if_legacy


@notes_origin
def predicate_cache(
    workload: Workload = Workload.TRAINING,
    constraint: Constraint = Constraint.SELECTOR,
    annotation: Annotation = Annotation.REPLICA_TYPE,
    edition: Edition = Edition.SEED,
    cache: bool = True,
    first: First = First.ANY,
    jobs: int = 2,
    workers: int = 2,
    room: int = 1,
    repaired: bool = False,
    legacy: bool = False,
) -> Machine:
    """Volcano's predicate error cache: within a session, tasks with the same key share node errors.

    ``cache``: predicateErrorCacheEnable. ``workers``: the number of workers, and of GPU nodes. ``room``: pods per node.
    ``repaired``: errors are cached per pod template, regardless of the annotation. Raises ValueError for invalid sizes.
    """
    checked = scope(workload, constraint, annotation, edition, cache, jobs, workers, room, first, repaired)
    m = Machine("predicate_cache", doc="Volcano's cache of predicate errors")
    s = State(m, checked, jobs)
    m.attach(s)
    m.picture(partial(picture, room))
    _session(m, s)
    _place(m, s, checked, first, room)
    _statement(m, s, may_fail=checked.may_fail)
    finish = _finish(m, s)
    declare(m, s, checked, room, finish, training=workload is Workload.TRAINING)
    return pruned_if_legacy(m, legacy)


def _session(m: Machine, s: State) -> None:
    @m.action
    def open_session() -> None:
        """A session opens with an empty cache, and will try every job that has no bound pods.

        Design rule: T4.
        """
        require(~s.session, any_(s.phase[j] == Phase.PENDING for j in Job))
        s.session.next = True
        for j in Job:
            for g in TaskGroup:
                for n in Node:
                    s.error[j, g, n] = False

    @m.action
    def pop_job(j: Job) -> None:
        """The next job is popped, and a statement begins.

        Design rule: T4.
        """
        require(s.session, s.turn.is_none(), s.phase[j] == Phase.PENDING)
        s.turn.next = j

    @m.action
    def close_session() -> None:
        """The session closes after trying every job. Jobs that failed are retried in the next session.

        Design rule: T4.
        """
        require(s.session, s.turn.is_none(), all_(s.phase[j] != Phase.PENDING for j in Job))
        s.session.next = False
        for j in Job:
            s.phase[j] = ite(s.phase[j] == Phase.TRIED, Phase.PENDING, s.phase[j])


def _place(m: Machine, s: State, checked: Scope, first: First, room: int) -> None:
    rank = m.constant("rank", Replica, [int(i != (first is First.WORKER)) for i in range(len(checked.templates))])

    def comes_first(j: Job, r: Replica) -> Expr:
        """The tasks of one template, master or worker, precede all others of their job."""
        return all_(implies(rank[q] < rank[r], s.waiting(j, q) == 0) for q in Replica)

    @m.action
    def pop_task(j: Job, r: Replica) -> None:
        """The next task is popped. The order of master and workers is unspecified.

        Design rule: T3.
        """
        require(s.turn == j, s.task.is_none(), s.waiting(j, r) > 0)
        if first is not First.ANY:
            require(comes_first(j, r))
        s.task.next = r

    @m.action
    def check_node(j: Job, r: Replica, n: Node) -> None:
        """The predicate checks nodeSelector, required affinity and free room. An error is cached under the task's key,
        and a node with a cached error is refused without a check. Nodes are checked in any order.

        Design rules: T1, T4.
        """
        require(s.turn == j, s.task == r, s.checked[n] == Checked.NOT_YET)
        fits = (s.suits[r, n] == 1) & (s.used(n) < room)
        answer = ite(fits, Checked.FITS, Checked.FAILED)
        if not checked.cached:
            s.checked[n] = answer
            return
        s.checked[n] = ite(s.has_error(j, r, n), Checked.REFUSED, answer)
        for g in TaskGroup:
            s.error[j, g, n] = s.error[j, g, n] | ((s.key[r, g] == 1) & ~fits)

    @m.action
    def allocate(j: Job, r: Replica, n: Node) -> None:
        """The statement places the task on a feasible node. Scores are not modelled.

        Design rule: T6.
        """
        require(s.turn == j, s.task == r, s.all_checked(), s.checked[n] == Checked.FITS)
        s.placed[j, r, n] += 1
        _next_task(s)


def _statement(m: Machine, s: State, may_fail: bool) -> None:
    @m.action
    def commit(j: Job) -> None:
        """All pods of the job have a node, so they are bound.

        Design rule: T3.
        """
        require(s.turn == j, s.task.is_none(), s.is_whole(j))
        s.phase[j] = Phase.BOUND
        s.turn.next = None

    @m.action(must_fire=may_fail)
    def discard(j: Job) -> None:
        """A task has no feasible node. The statement is discarded and the job stays Pending.

        Design rule: T3.
        """
        require(s.turn == j, ~s.task.is_none(), s.all_checked())
        require(all_(s.checked[n] != Checked.FITS for n in Node))
        s.phase[j] = Phase.TRIED
        s.turn.next = None
        _release(s, j)
        _next_task(s)


def _finish(m: Machine, s: State) -> object:
    @m.action
    def finish(j: Job) -> None:
        """A job finishes. This is modelled between sessions, because a session sees only its snapshot.

        Design rule: T4.
        """
        require(~s.session, s.phase[j] == Phase.BOUND)
        s.phase[j] = Phase.DONE
        _release(s, j)

    return finish


def _next_task(s: State) -> None:
    s.task.next = None
    for n in Node:
        s.checked[n] = Checked.NOT_YET


def _release(s: State, j: Job) -> None:
    for r in Replica:
        for n in Node:
            s.placed[j, r, n] = 0
