"""Volcano in August 2026, as variations of the design and of its faults.

`without_namespaces` is today's order of jobs. Each of the others causes a finding, and leaving it out is the repair.
"""

from collections.abc import Callable
from typing import cast

from model.language import Expr, Machine, Variation, after, all_, count_, implies, require, sum_
from specs.volcano.design import Job, Namespace, Phase, Queue, Session


def without_namespaces(design: Machine) -> Machine:
    """Namespace fair share was removed in 2023, so all jobs of a queue are in one order."""
    new = Variation(design).drop_guard("pop_job", "namespace_is_first").remove("turns_follow_namespace_shares")
    s = new.state

    @new.replace_helper("job_is_first")
    def is_first_in_its_queue(q: Queue, n: Namespace, j: Job) -> Expr:
        return all_(implies(s.is_candidate(q, k, i), ~s.comes_before(q, k, i, n, j)) for k in Namespace for i in Job)

    new.replace_helper("are_peers", lambda q, n, j, k, i: s.has_gang(q, n, j) == s.has_gang(q, k, i))
    return new


def capped_at_deserved(design: Machine) -> Machine:
    """Proportion checks every task, so a queue never gets more than it deserves, even to complete a gang."""
    new = Variation(design)
    s = new.state

    def may_have_more(q: Queue) -> Expr:
        return cast(Expr, (s.in_queue[q] + 1) * s.all_weights <= s.deserved(q))

    new.replace_helper("fits", lambda q, n, old: old(q, n) & may_have_more(q))

    @new.replace_helper("task_fits")
    def task_fits_its_share(q: Queue, n: Namespace, old: Callable[..., Expr]) -> Expr:
        return cast(Expr, old(q, n) & ((s.in_queue[q] + 1) * s.all_weights <= s.entitled(q)))

    @new.replace_helper("gang_fits")
    def gang_fits_its_share(q: Queue, n: Namespace, j: Job, old: Callable[..., Expr]) -> Expr:
        others = sum_(s.bound[q, k, i] for k in Namespace for i in Job) - s.bound[q, n, j]
        return cast(Expr, old(q, n, j) & ((others + s.least(q, n, j)) * s.all_weights <= s.entitled(q)))

    @new.step
    def no_overused_queue_gets_more() -> Expr:
        """A queue that has its deserved share gets no turn, and no queue gets a task beyond that share (V10)."""
        turns = all_(implies(s.gets_turn(q, n, j), s.lacks_share(q)) for q in Queue for n in Namespace for j in Job)
        tasks = all_(
            implies(
                (s.session == Session.OPEN) & (after(s.in_queue[q]) > s.in_queue[q]),
                after(s.in_queue[q]) * s.all_weights <= s.entitled(q),
            )
            for q in Queue
        )
        return turns & tasks

    return new


def pods_may_come_first(scaling: Machine) -> Machine:
    """With `faults.with_scale_ups`: pods and PodGroups have separate informers, so either update may arrive first."""
    new = Variation(scaling)
    s = new.state

    @new.action
    def pod_arrives(q: Queue, n: Namespace, j: Job) -> None:
        """The cache receives the new pod, before or after the updated PodGroup (volcano#6010)."""
        early = count_(s.pods[p, k, i] & ~s.policy[p, k, i] for p in Queue for k in Namespace for i in Job)
        require(is_closed=s.session == Session.CLOSED)
        require(is_missing=~s.pods[q, n, j])
        require(is_inqueue=s.phase[q, n, j] == Phase.INQUEUE)
        require(is_growing=s.policy[q, n, j] | (early < s.scale_ups_left))
        s.pods[q, n, j] = True

    return new


def commits_partly(failing: Machine) -> Machine:
    """With `faults.with_bind_failures`: only the failed bind is undone, and its task is lost for the session."""
    new = Variation(failing)
    s = new.state
    lost = new.variable("lost", (Queue, Namespace, Job), s.bind_failures_left.domain, init=0)

    def has_task(q: Queue, n: Namespace, j: Job) -> Expr:
        """Whether the job has a task that this session can still place."""
        return cast(Expr, s.placed(q, n, j) + lost[q, n, j] < s.total(q, n, j))

    new.replace_helper("is_in_line", lambda q, n, j, old: old(q, n, j) & has_task(q, n, j))
    new.replace_guard("discard", "does_not_fit", lambda q, n, j, old: old | ~has_task(q, n, j))

    @new.replace_helper("is_eligible")
    def has_a_task_on_its_list(q: Queue, n: Namespace, j: Job, old: Callable[..., Expr]) -> Expr:
        return cast(Expr, old(q, n, j) & (s.holds(q, n, j) + lost[q, n, j] < s.total(q, n, j)))

    @new.extend("allocate")
    def skip_lost_tasks(q: Queue, n: Namespace, j: Job) -> None:
        require(has_task=has_task(q, n, j))

    @new.extend("close_session")
    def find_lost_tasks() -> None:
        for q in Queue:
            for n in Namespace:
                for j in Job:
                    lost[q, n, j] = 0

    @new.action
    def commit_fails(q: Queue, n: Namespace, j: Job) -> None:
        """Binding one task fails. The others stay bound, and it waits for the next session (V4; volcano#2462)."""
        s.require_failing_commit(q, n, j)
        s.bind_failures_left.next = s.bind_failures_left - 1
        s.bound[q, n, j] += s.tentative[q, n, j] - 1
        s.in_queue[q] -= 1
        s.in_namespace[q, n] -= 1
        s.tentative[q, n, j] = 0
        s.phase[q, n, j] = Phase.RUNNING
        lost[q, n, j] += 1
        s.turn[q, n, j] = False

    return new


def keeps_pipelined_statements(slow: Machine) -> Machine:
    """With `faults.with_slow_ends` and `capped_at_deserved`: a job that is only pipelined keeps what it has placed."""
    new = Variation(slow)
    s = new.state
    new.replace_helper("will_fit", lambda q, old: old(q) & s.may_have_more(q))

    @new.action
    def end_pipelined(q: Queue, n: Namespace, j: Job) -> None:
        """The job is ready only with pipelined tasks. Its statement is neither committed nor undone (volcano#5044)."""
        require(has_turn=s.turn[q, n, j])
        require(at_goal=s.placed(q, n, j) == s.goal(q, n, j))
        require(some_pipelined=s.piped[q, n, j] > 0)
        s.tried[q, n, j] = True
        s.turn[q, n, j] = False

    return new
