"""The scheduler's code of v1.37.2, as a variation of the design."""

from model.language import Machine, Variation, ite, require, when
from specs.kubernetes.design import Node, PodGroup, Queue
from specs.kubernetes.faults import forget_pod


def current(base: Machine, waiting: str = "waiting_at_permit") -> Variation:
    """All differences from the documentation. ``waiting`` names the variable of the pods that wait at Permit."""
    queued = retried_after_backoff(the_rest_backs_off(quorum_before_the_queue(base)))
    return permit(judged_from_the_start(queued), waiting)


def quorum_before_the_queue(base: Machine) -> Variation:
    """PreEnqueue waits for minCount pods, not for one (K2)."""
    new = Variation(base)
    s = new.state
    new.replace_helper("has_enough_pods", lambda g: s.seen[g] >= s.min_count)
    new.replace_helper("may_be_active", lambda g: s.seen[g] >= s.min_count)
    return new.remove("one_pod_is_enough_to_be_queued")


def the_rest_backs_off(base: Machine) -> Variation:
    """The pods that a successful cycle leaves may back off, against K5. A backoff that expires at once is none."""
    new = Variation(base)
    new.replace_helper("queue_of_the_rest", lambda: Queue.BACKOFF)
    return new.remove("the_rest_is_tried_at_once")


def retried_after_backoff(base: Machine) -> Variation:
    """No event wakes a rejected group. It waits for its own backoff, so a lower priority can take freed room first.

    The group is in backoffQ all along. UNSCHEDULABLE stands for the retries that fail because nothing has changed.
    """
    new = Variation(base)
    s = new.state

    @new.replace_helper("notice_pod")
    def notice_pod(g: PodGroup) -> None:
        s.seen[g] += 1
        with when(s.cycles(g)):
            s.event_seen.next = True
        with when(s.queue[g] == Queue.UNSCHEDULABLE):
            s.queue[g] = Queue.BACKOFF

    @new.replace_helper("wake")
    def wake(but: PodGroup | None = None) -> None:
        with when(~s.no_cycle()):
            s.event_seen.next = True
        for b in PodGroup:
            waits = s.queue[b] == Queue.UNSCHEDULABLE
            with when(waits if but is None else waits & (b != but)):
                s.queue[b] = Queue.BACKOFF

    return new


def judged_from_the_start(base: Machine) -> Variation:
    """PlacementFeasible also runs before the first pod (K10)."""
    new = Variation(base)
    s = new.state
    new.replace_helper("is_hopeless", lambda g: s.misses_min_count(g))
    new.replace_helper("has_judged", lambda: True)
    return new.drop_write("place_pod", "judged").drop_write("fail_pod", "judged")


def permit(base: Machine, name: str = "waiting_at_permit") -> Variation:
    """Between the decision and the binding, Permit counts the group's pods again."""
    new = Variation(base)
    s = new.state
    waiting = new.variable(name, (PodGroup, Node), range(s.pods + 1), init=0)
    new.replace_helper("permitted", lambda old, g, n: old(g, n) - waiting[g, n])

    @new.extend("decide_success")
    def wait_at_permit(g: PodGroup) -> None:
        # Permit counts the present pods, not the snapshot's. The pod that reaches minCount releases all.
        misses = s.scheduled[g] + s.proposals(g) < s.min_count
        for n in Node:
            waiting[g, n] = ite(misses, waiting[g, n] + s.proposed[g, n], 0)

    # Only a group that loses pods during its cycle waits there.
    @new.action(must_fire=False)
    def permit_times_out(g: PodGroup, n: Node) -> None:
        """A pod has waited at Permit because its group fell below minCount. It is forgotten and requeued (K5)."""
        # This takes minutes, so it does not happen within a cycle, which takes milliseconds.
        require(waits=waiting[g, n] > 0, not_in_cycle=~s.cycles(g))
        waiting[g, n] -= 1
        forget_pod(new, g, n)

    return new
