"""Events that the design does not cover, each as a variation. ``count`` limits how often the event happens.

The scheduler takes the safest course that the design allows. current.py has what Volcano does instead.
"""

from typing import cast

from model.language import Expr, Machine, Variation, after, all_, implies, ite, require, strong, sum_
from specs.volcano.design import Job, Namespace, Phase, Queue, Session


def watch_broken_gangs(design: Machine) -> Machine:
    """Add a property that the design does not promise. It has a case only once a gang can lose a task."""
    new = Variation(design)
    s = new.state

    @new.step
    def broken_gangs_come_first() -> Expr:
        """No job without tasks gets a turn while its namespace has an eligible gang that lost one (volcano#5805)."""
        return all_(
            implies(
                after(s.turn[q, n, j]) & ~s.turn[q, n, j] & (s.bound[q, n, j] == 0),
                (s.bound[q, n, i] == 0) | s.has_gang(q, n, i) | ~s.is_eligible(q, n, i),
            )
            for q in Queue
            for n in Namespace
            for j in Job
            for i in Job
        )

    new.excuse(broken_gangs_come_first)
    return new


def with_drains(design: Machine, count: int, capacity: int) -> Machine:
    """A node of one unit is removed together with its task, and returns later."""
    new = Variation(design)
    s = new.state
    drains_left = new.scalar("drains_left", range(count + 1), init=count)
    down = new.scalar("down", range(count + 1), init=0)
    new.replace_helper("free", lambda old: old() - down)
    new.replace_helper("occupied", lambda old: old() + down)

    @new.action
    def drain_node(q: Queue, n: Namespace, j: Job) -> None:
        """A node of one unit is removed, together with its task (volcano#5805)."""
        require(is_closed=s.session == Session.CLOSED)
        require(may_drain=drains_left > 0)
        require(has_task=s.bound[q, n, j] > 0)
        drains_left.next = drains_left - 1
        down.next = down + 1
        s.bound[q, n, j] -= 1
        s.in_queue[q] -= 1
        s.in_namespace[q, n] -= 1

    @new.action
    def return_node() -> None:
        """A removed node returns (volcano#5805)."""
        require(is_closed=s.session == Session.CLOSED)
        require(is_down=down > 0)
        down.next = down - 1

    @new.always
    def removed_nodes_are_not_used() -> Expr:
        """The allocated units fit on the nodes that are left (volcano#5805)."""
        return cast(Expr, s.units_allocated() + down <= capacity)

    new.add_fairness("every_submitted_job_ends", strong(return_node))
    return new


def with_scale_ups(design: Machine, count: int) -> Machine:
    """A waiting job grows by one required task. The scheduler sees the updated PodGroup first, and then the pod."""
    new = Variation(design)
    s = new.state
    job = (Queue, Namespace, Job)
    scale_ups_left = new.scalar("scale_ups_left", range(count + 1), init=count)
    policy = new.variable("policy", job, bool, init=False)  # the cache has the updated PodGroup
    pods = new.variable("pods", job, bool, init=False)  # the cache has the new pod
    for variable in new.variables:
        if variable.name in ("bound", "tentative", "evicted", "gained", "piped"):
            new.change_variable(variable.name, domain=range(len(new.values(variable.domain)) + 1))
        elif variable.name in ("in_queue", "in_namespace"):
            new.change_variable(variable.name, domain=range(len(new.values(variable.domain)) + len(s.size.values)))
    new.replace_helper("total", lambda q, n, j, old: old(q, n, j) + ite(pods[q, n, j], 1, 0))
    new.replace_helper("least", lambda q, n, j, old: old(q, n, j) + ite(policy[q, n, j], 1, 0))
    new.replace_helper("minimum_of_pods", lambda q, n, j, old: old(q, n, j) + ite(pods[q, n, j], 1, 0))
    # The gang plugin skips a job that has fewer pods than its minMember.
    for helper in ("wants", "has_pending"):
        new.replace_helper(helper, lambda q, n, j, old: old(q, n, j) & (s.total(q, n, j) >= s.least(q, n, j)))

    @new.action
    def policy_arrives(q: Queue, n: Namespace, j: Job) -> None:
        """A job grows by one required task, and the scheduler's cache receives the updated PodGroup (volcano#6010)."""
        require(is_closed=s.session == Session.CLOSED)
        require(may_scale=scale_ups_left > 0)
        require(is_inqueue=s.phase[q, n, j] == Phase.INQUEUE)
        require(is_unchanged=~policy[q, n, j])
        scale_ups_left.next = scale_ups_left - 1
        policy[q, n, j] = True

    @new.action
    def pod_arrives(q: Queue, n: Namespace, j: Job) -> None:
        """The cache receives the new pod, after the updated PodGroup (volcano#6010)."""
        require(is_closed=s.session == Session.CLOSED)
        require(is_missing=~pods[q, n, j])
        require(has_policy=policy[q, n, j])
        require(is_not_done=s.phase[q, n, j] != Phase.DONE)
        pods[q, n, j] = True

    return new


def with_bind_failures(design: Machine, count: int) -> Machine:
    """Binding a task fails when its statement is committed."""
    new = Variation(design)
    s = new.state
    bind_failures_left = new.scalar("bind_failures_left", range(count + 1), init=count)

    def require_failing_commit(q: Queue, n: Namespace, j: Job) -> None:
        require(may_fail=bind_failures_left > 0)
        require(has_turn=s.turn[q, n, j])
        require(at_goal=s.placed(q, n, j) == s.goal(q, n, j))
        require(none_pipelined=s.placed(q, n, j) == s.bound[q, n, j] + s.tentative[q, n, j])
        require(has_task=s.tentative[q, n, j] > 0)

    @new.action
    def commit_fails(q: Queue, n: Namespace, j: Job) -> None:
        """Binding one task fails. The whole statement is undone, and the job is pushed back (V4; volcano#2462)."""
        require_failing_commit(q, n, j)
        bind_failures_left.next = bind_failures_left - 1
        s.in_queue[q] -= s.tentative[q, n, j]
        s.in_namespace[q, n] -= s.tentative[q, n, j]
        s.tentative[q, n, j] = 0
        s.turn[q, n, j] = False

    return new


def with_slow_ends(design: Machine, count: int) -> Machine:
    """The tasks of a finished job terminate slowly, and a statement may pipeline tasks onto their units."""
    new = Variation(design)
    s = new.state
    tasks = new.values(s.bound.domain)
    slow_ends_left = new.scalar("slow_ends_left", range(count + 1), init=count)
    going = new.scalar("going", range(count * max(tasks) + 1), init=0)  # units that are being released
    piped = new.variable("piped", (Queue, Namespace, Job), tasks, init=0)  # tasks that wait for them in this session
    new.replace_helper("used", lambda old: old() + going)
    new.replace_helper("occupied", lambda old: old() + going)
    new.replace_helper("units_allocated", lambda old: old() + going)
    new.replace_helper("placed", lambda q, n, j, old: old(q, n, j) + piped[q, n, j])
    new.replace_helper("holds", lambda q, n, j, old: old(q, n, j) + piped[q, n, j])

    def will_fit(q: Queue) -> Expr:
        """Whether a unit that is free or being released has not been promised yet."""
        return cast(Expr, s.free() + going > sum_(piped[p, k, i] for p in Queue for k in Namespace for i in Job))

    @new.extend("open_session")
    def forget_pipelined_tasks() -> None:
        for q in Queue:
            for n in Namespace:
                for j in Job:
                    piped[q, n, j] = 0

    @new.extend("commit")
    def bind_no_pipelined_task(q: Queue, n: Namespace, j: Job) -> None:
        require(none_pipelined=piped[q, n, j] == 0)

    @new.extend("discard")
    def try_to_pipeline_first(q: Queue, n: Namespace, j: Job) -> None:
        require(will_not_fit=~will_fit(q))
        piped[q, n, j] = 0

    @new.action
    def finish_slowly(q: Queue, n: Namespace, j: Job) -> None:
        """A ready job finishes, but its tasks terminate slowly, so a session sees them as releasing (volcano#5044)."""
        require(is_closed=s.session == Session.CLOSED)
        require(is_running=s.phase[q, n, j] == Phase.RUNNING)
        require(is_ready=s.is_ready(q, n, j))
        require(may_be_slow=slow_ends_left > 0)
        slow_ends_left.next = slow_ends_left - 1
        s.phase[q, n, j] = Phase.DONE
        going.next = going + s.bound[q, n, j]
        s.in_queue[q] -= s.bound[q, n, j]
        s.in_namespace[q, n] -= s.bound[q, n, j]
        s.bound[q, n, j] = 0

    @new.action
    def gone() -> None:
        """The releasing tasks are gone, which the next session sees (volcano#5044)."""
        require(is_closed=s.session == Session.CLOSED)
        require(is_going=going > 0)
        going.next = 0

    @new.action
    def pipeline(q: Queue, n: Namespace, j: Job) -> None:
        """The statement pipelines a task onto resources that are being released (V4; volcano#5044)."""
        require(has_turn=s.turn[q, n, j])
        require(below_goal=s.placed(q, n, j) < s.goal(q, n, j))
        require(does_not_fit=~s.fits(q, n))
        require(will_fit=will_fit(q))
        piped[q, n, j] += 1
        s.in_queue[q] += 1
        s.in_namespace[q, n] += 1

    @new.action
    def end_pipelined(q: Queue, n: Namespace, j: Job) -> None:
        """The job is ready only with pipelined tasks. The statement is undone, and the job waits (V4; volcano#5044)."""
        require(has_turn=s.turn[q, n, j])
        require(at_goal=s.placed(q, n, j) == s.goal(q, n, j))
        require(some_pipelined=piped[q, n, j] > 0)
        s.in_queue[q] -= s.tentative[q, n, j] + piped[q, n, j]
        s.in_namespace[q, n] -= s.tentative[q, n, j] + piped[q, n, j]
        s.tentative[q, n, j] = 0
        piped[q, n, j] = 0
        s.tried[q, n, j] = True
        s.turn[q, n, j] = False

    new.add_fairness("every_submitted_job_ends", strong(gone))
    return new
