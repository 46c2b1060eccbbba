"""What can go wrong around the design, one variation each."""

from model.language import Expr, Machine, Variation, all_, among, any_, implies, require, sum_, when
from specs.kubernetes.design import Node, PodGroup, Queue


def failed_bindings(base: Machine, limit: int = 1) -> Variation:
    """Up to ``limit`` bindings fail, so a gang can be bound in part."""
    new = Variation(base)
    s = new.state
    failures = new.scalar("failures", range(limit + 1), init=0)

    @new.action(must_fire=limit > 0)
    def bind_fails(g: PodGroup, n: Node) -> None:
        """PreBind or Bind fails for one pod. The pod is forgotten and its group is requeued (K5)."""
        require(is_assumed=s.permitted(g, n) > 0, is_within_limit=failures < limit, may_lose_pods=s.may_lose_pods(g))
        failures.next = failures + 1
        forget_pod(new, g, n)

    if not _has_queue(new):
        return new

    def is_partly_bound(g: PodGroup) -> Expr:
        bound = sum_(s.bound[g, n] for n in Node)
        return (bound > 0) & (bound < s.min_count)  # type: ignore[no-any-return]

    def is_binding(g: PodGroup) -> Expr:
        return any_(s.assumed[g, n] > 0 for n in Node)

    @new.always
    def partial_gang_is_queued() -> Expr:
        """A partly bound group with enough pods is binding, is being evicted, or is queued to place the rest (K5)."""
        return all_(
            implies(
                is_partly_bound(g) & (s.seen[g] >= s.min_count),
                is_binding(g) | s.disrupted[g] | (s.queue[g] != Queue.OUTSIDE),
            )
            for g in PodGroup
        )

    @new.sometimes
    def a_partial_gang_is_bound() -> Expr:
        """In some run, a failed binding leaves a gang partly bound, with no binding in progress (K5)."""
        return any_(is_partly_bound(g) & ~is_binding(g) for g in PodGroup)

    new.main(a_partial_gang_is_bound)
    return new.excuse(partial_gang_is_queued, a_partial_gang_is_bound, unless=limit > 0 and s.min_count > 1)


def late_losses(base: Machine) -> Variation:
    """A group can lose pods during its own cycle, by a failed binding or an eviction."""
    return Variation(base).replace_helper("may_lose_pods", lambda: True)


def forget_pod(machine: Variation, g: PodGroup, n: Node) -> None:
    """Take an assumed pod from its node, and requeue its group."""
    s = machine.state
    s.assumed[g, n] -= 1
    s.scheduled[g] -= 1
    if _has_queue(machine):
        is_at_rest = among(s.queue[g], Queue.OUTSIDE, Queue.UNSCHEDULABLE)
        s.wake(but=g)
        with when(is_at_rest):
            s.queue[g] = Queue.BACKOFF


def _has_queue(machine: Machine) -> bool:
    """Groups are not queued if pods are scheduled one by one."""
    return any(action.name == "pre_enqueue" for action in machine.actions)
