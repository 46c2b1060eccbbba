"""Variations that keep every rule of their document, written with the names and guard texts of the released specs."""

from model.language import all_, implies, require


def _once(new):
    """A fault happens at most once, so that it cannot delay progress forever."""
    happened = new.scalar("happened", bool, init=False)

    def happen():
        require(~happened)
        happened.next = True

    return happen


# ---- yunikorn


def cancel_application(new, s):
    @new.action
    def cancel(a: s.App):
        require(s.state[a] == s.AppState.ACCEPTED)
        require(s.asks[a] > 0, s.allocated(a) > 0)  # Y23 lets no other application be killed
        s.state[a] = s.AppState.KILLED
        s.released[a] = s.size[a]
        s.asks[a] = 0
        s.real_asks[a] = 0
        for n in s.Node:
            s.placeholders[a, n] = 0
            s.replacing[a, n] = 0
            s.releasing[a, n] = 0


def withdraw_ask(new, s):
    @new.action
    def withdraw(a: s.App):
        require(s.real_asks[a] > 0, s.running(a) > 0)
        s.real_asks[a] -= 1


def ask_beyond_the_gang(new, s):
    happen = _once(new)
    new.change_variable("real_asks", domain=range(5)).change_variable("reals", domain=range(5))

    @new.action
    def grow(a: s.App):
        require(s.state[a] == s.AppState.RUNNING)
        happen()
        s.real_asks[a] += 1


def move_pod(new, s):
    happen = _once(new)

    @new.action
    def move(a: s.App, n: s.Node, other: s.Node):
        require(s.reals[a, n] > 0, n != other, s.used(other) < s.capacity[other])
        happen()
        s.reals[a, n] -= 1
        s.reals[a, other] += 1


def restart_pod(new, s):
    happen = _once(new)

    @new.action
    def restart(a: s.App, n: s.Node):
        require(s.reals[a, n] > 0)
        happen()
        s.reals[a, n] -= 1
        s.real_asks[a] += 1


def preempt_placeholder(new, s):
    @new.action
    def preempt(a: s.App, n: s.Node):
        require(s.state[a] == s.AppState.RUNNING, s.placeholders[a, n] > 0)
        s.placeholders[a, n] -= 1
        s.releasing[a, n] += 1


def move_placeholder(new, s):
    happen = _once(new)

    @new.action
    def move(a: s.App, n: s.Node, other: s.Node):
        require(s.placeholders[a, n] > 0, n != other, s.used(other) < s.capacity[other])
        happen()
        s.placeholders[a, n] -= 1
        s.placeholders[a, other] += 1


def preempt_leftover(new, s):
    @new.action
    def preempt(a: s.App, n: s.Node):
        require(s.state[a] == s.AppState.WAITING, s.placeholders[a, n] > 0)
        s.placeholders[a, n] -= 1
        s.releasing[a, n] += 1


def lose_parked_placeholder(new, s):
    @new.action
    def lose(a: s.App, n: s.Node):
        require(s.state[a] == s.AppState.RUNNING, s.replacing[a, n] > 0)
        s.replacing[a, n] -= 1
        s.released[a] += 1
        s.real_asks[a] += 1


def reserve_the_rest_at_once(new, s):
    @new.action
    def reserve(a: s.App, n: s.Node):
        require(s.asks[a] > 0, s.asks[a] < s.size[a], s.timed_out(a) == 0)
        require(s.used(n) + s.asks[a] <= s.capacity[n], s.fits_quota(s.asks[a]))
        s.placeholders[a, n] += s.asks[a]
        s.asks[a] = 0


def grow_in_one_step(new, s):
    happen = _once(new)

    @new.action
    def grow(a: s.App, n: s.Node):
        require(s.running(a) > 0, s.unreleased(a) == 0, s.used(n) < s.capacity[n], s.fits_quota(1))
        happen()
        s.reals[a, n] += 1


def spread_placeholders(new, s):
    new.add_guard("allocate_placeholder", lambda n: all_(s.used(n) <= s.used(k) for k in s.Node))


def ask_one_at_a_time(new, s):
    new.add_guard("replace", lambda a: s.parked(a) + s.real_asks[a] == 0)


def count_down_to_the_timeout(new, s):
    expired = new.variable("expired", s.App, bool, init=False)

    @new.action
    def tick(a: s.App):
        require(s.reserves(a), ~expired[a])
        expired[a] = True

    new.add_guard("placeholder_timeout", lambda a: expired[a])


def replace_with_another_action(new, s):
    new.add_guard("replace", lambda a: s.state[a] != s.AppState.RUNNING)

    @new.action
    def replace_later(a: s.App, n: s.Node):
        require(s.state[a] == s.AppState.RUNNING, s.placeholders[a, n] > 0)
        s.placeholders[a, n] -= 1
        s.replacing[a, n] += 1


def drain_the_placeholders_of_a_node(new, s):
    @new.action
    def drain(a: s.App, n: s.Node):
        require(s.state[a] == s.AppState.RUNNING, s.placeholders[a, n] > 0)
        s.releasing[a, n] += s.placeholders[a, n]
        s.placeholders[a, n] = 0


def without_unschedulable_pods(new, s):
    new.remove("confirm_unschedulable", "replace_pending")


# ---- kubernetes


def restart_scheduler(new, s):
    happen = _once(new)

    @new.action
    def restart(g: s.PodGroup):
        require(s.cycles(g))
        happen()
        s.queue[g] = s.Queue.ACTIVE
        s.end_cycle(g)


def plugin_error(new, s):
    happen = _once(new)

    @new.action
    def fail(g: s.PodGroup):
        require(s.cycles(g))
        happen()
        s.queue[g] = s.Queue.BACKOFF
        s.end_cycle(g)


def report_an_internal_error(new, s):
    plugin_error(new, s)

    @new.extend("fail")
    def report(g):
        s.tell(g, s.Condition.SCHEDULER_ERROR)


def suspend_group(new, s):
    happen = _once(new)

    @new.action
    def suspend(g: s.PodGroup):
        require(s.queue[g] == s.Queue.ACTIVE, s.placed(g) == 0)
        happen()
        s.queue[g] = s.Queue.OUTSIDE


def protect_victims(new, s):
    protected = new.scalar("protected", bool, init=False)

    @new.action
    def protect():
        require(~protected, s.no_cycle())
        protected.next = True

    new.add_guard("post_filter", lambda: ~protected)
    new.replace_guard("decide_unschedulable", "tried_preemption", lambda old: old | protected)


def without_preemption(new, s):
    new.replace_guard("decide_unschedulable", "tried_preemption", lambda: True)
    new.remove("post_filter", "preempt", "victims_leave", "a_group_is_evicted", "victims_are_less_important")
    new.remove("eviction_makes_the_group_feasible", "no_eviction_while_victims_leave")


def move_bound_pod(new, s):
    happen = _once(new)

    @new.action
    def move(g: s.PodGroup, n: s.Node, other: s.Node):
        is_free = all_(s.assumed[b, other] + s.bound[b, other] + s.nominated[b, other] == 0 for b in s.PodGroup)
        require(s.no_cycle(), s.bound[g, n] > 0, is_free)
        happen()
        s.bound[g, n] -= 1
        s.bound[g, other] += 1


def victims_terminate_one_by_one(new, s):
    @new.action
    def terminate(v: s.PodGroup, n: s.Node):
        require(s.no_cycle(), s.disrupted[v], s.bound[v, n] > 0, s.running(v) > 1)
        s.bound[v, n] -= 1
        s.scheduled[v] -= 1
        s.seen[v] -= 1


def admit_before_the_queue(new, s):
    admitted = new.variable("admitted", s.PodGroup, bool, init=False)
    new.add_guard("pre_enqueue", lambda g: admitted[g])

    @new.action
    def admit(g: s.PodGroup):
        require(~admitted[g])
        admitted[g] = True


# ---- composite


def interrupt_the_root(new, s):
    happen = _once(new)

    @new.action
    def interrupt():
        require(s.cycles())
        happen()
        s.queue.next = s.Queue.BACKOFF
        s.end_cycle()


def admit_the_root(new, s):
    admitted = new.scalar("admitted", bool, init=False)
    new.add_guard("reach_quorum", lambda: admitted)

    @new.action
    def admit():
        require(~admitted)
        admitted.next = True


def lose_a_bound_pod(new, s):
    happen = _once(new)

    @new.action
    def lose(c: s.Child, r: s.Rack):
        require(~s.cycles(), s.bound[c, r] > 0)
        happen()
        s.bound[c, r] -= 1
        s.seen[c] -= 1


# ---- volcano


def cancel_job(new, s):
    @new.action
    def cancel(q: s.Queue, n: s.Namespace, j: s.Job):
        require(s.session == s.Session.CLOSED, s.phase[q, n, j] == s.Phase.INQUEUE)
        s.phase[q, n, j] = s.Phase.DONE


def suspend_job(new, s):
    happen = _once(new)

    @new.action
    def suspend(q: s.Queue, n: s.Namespace, j: s.Job):
        require(s.session == s.Session.CLOSED, s.phase[q, n, j] == s.Phase.RUNNING)
        happen()
        s.phase[q, n, j] = s.Phase.INQUEUE
        s.in_queue[q] -= s.bound[q, n, j]
        s.in_namespace[q, n] -= s.bound[q, n, j]
        s.bound[q, n, j] = 0


def predicate_refuses_extra_task(new, s):
    new.add_guard("allocate", lambda q, n, j: ~s.is_ready(q, n, j))
    new.replace_guard("discard", "does_not_fit", lambda old, q, n, j: old | s.is_ready(q, n, j))


def protect_pods(new, s):
    """The conformance plugin protects the pods of a job from the other jobs of its namespace."""
    new.add_guard("choose_victim", lambda n, k: k != n)
    new.remove("discard", "no_job_that_fits_is_left_out")  # one queue stops at its share, so every task fits


def protect_critical_job(new, s):
    """The conformance plugin protects all pods of one job, against every namespace."""
    critical = new.constant("critical", s.Namespace, [1, 0])
    new.add_guard("choose_victim", lambda k: critical[k] == 0)
    new.remove("discard", "no_job_that_fits_is_left_out")


# ---- predicate_cache


def forget_errors_of_a_turn(new, s):
    @new.extend("commit")
    def forget(j):
        for g in s.TaskGroup:
            for n in s.Node:
                s.error[j, g, n] = False


def cancel_waiting_job(new, s):
    @new.action
    def cancel(j: s.Job):
        require(
            ~s.session, s.phase[j] == s.Phase.PENDING, all_(implies(k != j, s.phase[k] != s.Phase.DONE) for k in s.Job)
        )
        s.phase[j] = s.Phase.DONE

    new.remove("every_job_is_scheduled")


def give_up_in_a_full_cluster(new, s):
    @new.action
    def give_up(j: s.Job):
        require(s.turn == j, s.task.is_none(), ~s.is_whole(j), all_(s.used(n) > 0 for n in s.Node))
        s.phase[j] = s.Phase.TRIED
        s.turn.next = None


def taint_blocks_master(new, s):
    happen = _once(new)

    @new.action
    def other_predicate_fails(r: s.Replica, n: s.Node):
        require(s.task == r, s.checked[n] == s.Checked.NOT_YET, s.needs_gpu[r] == 0)
        happen()
        s.checked[n] = s.Checked.FAILED


# ---- ray


def drain_request_fails(new, s):
    @new.action
    def fail_drain(i: s.Instance):
        require(s.loop == s.Loop.REST, s.status[i] == s.Status.RAY_STOP_REQUESTED, s.order[i] == s.Order.ASKED)
        s.order[i] = s.Order.FAILED


def move_job(new, s):
    @new.action
    def move(i: s.Instance, other: s.Instance):
        require(s.loop == s.Loop.REST, s.node[i] == s.Node.BUSY, s.node[other] == s.Node.IDLE)
        s.node[i] = s.Node.IDLE
        s.node[other] = s.Node.BUSY


def forget_records_at_once(new, s):
    @new.action
    def forget(i: s.Instance):
        require(s.loop == s.Loop.SYNC, s.status[i] == s.Status.TERMINATED)
        s.status[i] = s.Status.ABSENT


def launch_without_a_counter(new, s):
    new.drop_write("launch", "chosen")
    new.add_guard("launch", lambda: all_(s.status[j] != s.Status.REQUESTED for j in s.Instance))


def cancel_pending_job(new, s):
    @new.action
    def cancel():
        require(s.loop == s.Loop.REST, s.pending > 0)
        s.pending.next = s.pending - 1

    new.remove("pending_jobs_run")


_CALM = {"vanish": False, "crash": False, "retries": 0, "repaired": True}
_SMALL = {"nodes": 2, "misfits": 0, "failures": 0}
PROPOSALS = [
    ("yunikorn", {}, cancel_application),
    ("yunikorn", {}, withdraw_ask),
    ("yunikorn", {}, ask_beyond_the_gang),
    ("yunikorn", {}, move_pod),
    ("yunikorn", {}, restart_pod),
    ("yunikorn", {}, preempt_placeholder),
    ("yunikorn", {}, move_placeholder),
    ("yunikorn", {}, preempt_leftover),
    ("yunikorn", {}, lose_parked_placeholder),
    ("yunikorn", {}, reserve_the_rest_at_once),
    ("yunikorn", {}, grow_in_one_step),
    ("yunikorn", {}, spread_placeholders),
    ("yunikorn", {}, ask_one_at_a_time),
    ("yunikorn", {}, count_down_to_the_timeout),
    ("yunikorn", {}, replace_with_another_action),
    ("yunikorn", {}, drain_the_placeholders_of_a_node),
    ("yunikorn", {}, without_unschedulable_pods),
    ("kubernetes", _SMALL, restart_scheduler),
    ("kubernetes", _SMALL, plugin_error),
    ("kubernetes", _SMALL, report_an_internal_error),
    ("kubernetes", _SMALL, suspend_group),
    ("kubernetes", _SMALL, protect_victims),
    ("kubernetes", _SMALL, without_preemption),
    ("kubernetes", {**_SMALL, "nodes": 3}, move_bound_pod),
    ("kubernetes", _SMALL, victims_terminate_one_by_one),
    ("kubernetes", _SMALL, admit_before_the_queue),
    ("composite", {}, interrupt_the_root),
    ("composite", {}, admit_the_root),
    ("composite", {}, lose_a_bound_pod),
    ("volcano", {}, cancel_job),
    ("volcano", {}, suspend_job),
    ("volcano", {}, predicate_refuses_extra_task),
    ("volcano", {"preempt": True, "queues": 1, "jobs": 2, "minimum": 1, "size": 2, "capacity": 3}, protect_pods),
    ("volcano", {"preempt": True, "queues": 1, "minimum": 1, "size": 3, "capacity": 3}, protect_critical_job),
    ("predicate_cache", {}, forget_errors_of_a_turn),
    ("predicate_cache", {}, cancel_waiting_job),
    ("predicate_cache", {}, give_up_in_a_full_cluster),
    ("predicate_cache", {}, taint_blocks_master),
    ("ray", _CALM, drain_request_fails),
    ("ray", _CALM, move_job),
    ("ray", _CALM, forget_records_at_once),
    ("ray", _CALM, launch_without_a_counter),
    ("ray", _CALM, cancel_pending_job),
]
