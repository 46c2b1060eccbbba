"""Variations of the design. Each takes a machine of `design`, or a variation of one. machine.py combines them."""

from model.language import Expr, Machine, Table, Variation, all_, any_, implies, ite, min_, require, sum_
from specs.yunikorn.design import App, Policy, excuse_unreached


def two_leaves(base: Machine, leaf_quota: int = 0) -> Variation:
    """Applications alternate between two leaf queues, and the design's quota is that of their parent (Y11).

    ``leaf_quota`` is the quota of each leaf, or 0 for the parent's.
    """
    new = Variation(base)
    s = new.state
    leaf_quota = leaf_quota or s.quota
    leaf_of = [number % 2 for number in range(len(s.sizes))]
    gang_size: Table[App] = s.size
    quota: int = s.quota
    queue = new.constant("queue", App, leaf_of)
    limit = new.constant("leaf_quota", App, [leaf_quota] * len(leaf_of))

    def leaf_has_room(a: App) -> Expr:
        return sum_(ite(queue[b] == queue[a], s.allocated(b) + s.running(b), 0) for b in App) < limit[a]

    def gang_fits_leaf(a: App) -> Expr:
        return sum_(ite(queue[b] == queue[a], s.claimed(b), 0) for b in App) + gang_size[a] <= limit[a]

    def free_in_leaf(a: App) -> Expr:
        return limit[a] - sum_(ite(queue[b] == queue[a], s.held(b), 0) for b in App)

    def keep_leaf_quota(a: App) -> None:
        require(leaf_has_room=leaf_has_room(a))

    new.replace_helper("is_oversized", lambda a: s.size[a] > limit[a])
    new.replace_helper("whole_gang_fits", lambda old, a: old(a) & gang_fits_leaf(a))
    new.replace_helper("competes", lambda old, b, a: old(b, a) & (queue[b] == queue[a]))
    new.extend("allocate_placeholder")(keep_leaf_quota)
    new.extend("allocate_real")(keep_leaf_quota)

    new.replace_helper("quota_of", lambda a: limit[a])
    new.replace_helper("free_quota", lambda old, a: min_(old(a), free_in_leaf(a)))
    new.replace_helper("share_a_queue", lambda a, b: queue[a] == queue[b])

    @new.always
    def quota_never_exceeded() -> Expr:
        """No leaf queue exceeds its quota (Y3)."""
        return all_(free_in_leaf(a) >= 0 for a in App)

    @new.always
    def parent_quota_never_exceeded() -> Expr:
        """The leaf queues together do not exceed their parent's quota (Y11)."""
        return sum_(s.held(a) for a in App) <= quota

    new.main(parent_quota_never_exceeded)
    fitting = [(size, leaf) for size, leaf in zip(s.sizes, leaf_of, strict=True) if size <= leaf_quota]
    accepts_gangs = not _has(new, "fair_gangs_are_rejected")
    if accepts_gangs and len(fitting) < len(leaf_of):
        new.expect("reject_oversized", "oversized_gangs_are_rejected")
    if _has(new, "order_is_kept"):
        new.excuse("order_is_kept", unless=len({leaf for _, leaf in fitting}) < len(fitting))
    excuse_unreached(new, tuple(size for size, _ in fitting if accepts_gangs), s.capacities, s.quota)
    return new


def fair_accepts_gangs(base: Machine) -> Variation:
    """A FAIR queue accepts gangs, against Y6. Apply it first: it takes back the excuses of a queue without gangs."""
    new = Variation(base)
    s = new.state
    if s.policy is not Policy.FAIR:
        return new
    new.remove("reject_fair", "fair_gangs_are_rejected", "every_gang_is_rejected")
    new.replace_helper("accepts_gangs", lambda: True)
    new.expect(*new.actions, *(claim.name for claim in (*new.properties, *new.omitted_goals)))
    new.excuse("reject_oversized", "oversized_gangs_are_rejected", unless=max(s.sizes) > s.quota)
    new.excuse("ends_are_final", unless=len(s.sizes) > 1)
    excuse_unreached(new, tuple(size for size in s.sizes if size <= s.quota), s.capacities, s.quota)
    return new


def gate_counts_promises(base: Machine) -> Variation:
    """A repair for Y11: the gate also counts what other gangs have begun to reserve, and still need."""
    new = Variation(base)
    s = new.state

    def promised(a: App) -> Expr:
        is_reserving = (s.asks[a] < s.size[a]) & (s.timed_out(a) == 0)
        return ite(is_reserving, s.asks[a], 0)

    new.replace_helper("claimed", lambda old, a: old(a) + promised(a))
    if _has(new, "gate_blocks_no_other_gang"):
        new.weaken("gate_blocks_no_other_gang", unless=lambda: any_(s.has_begun(b) for b in App))
    return new


def strict_order(base: Machine) -> Variation:
    """A gang that waits for quota blocks those behind it, against Y9."""
    new = Variation(base)
    s = new.state
    if not _has(new, "gate_blocks_no_other_gang"):
        return new
    new.replace_helper("blocks", lambda b, a: (b < a) & s.is_in_line(b))
    new.remove("gate_blocks_no_other_gang")
    is_shared = next(claim.must_apply for claim in new.properties if claim.name == "order_is_kept")

    @new.always
    def order_is_kept() -> Expr:
        """No application holds anything while an earlier one is in line (Y7)."""
        return all_(implies((b < a) & s.share_a_queue(a, b) & s.is_queued(b), s.held(a) == 0) for a in App for b in App)

    return new.excuse(order_is_kept, unless=is_shared)


def without_gate(base: Machine) -> Variation:
    """A gang starts to reserve as soon as one placeholder fits, against Y8. So no gang waits for another to pass."""
    new = strict_order(base)
    return new.drop_guard("allocate_placeholder", "may_start").remove("reservation_starts_only_if_gang_fits")


def without_timeout(base: Machine) -> Variation:
    """The placeholder timeout never fires, against Y23."""
    new = Variation(base).remove("placeholder_timeout")
    new.weaken("timers_can_expire", unless=lambda a: new.state.is_partly_reserved(a)).excuse("timers_can_expire")
    return new.excuse("confirm_ask_release", "only_partial_gangs_time_out", "an_application_is_killed")


def fast_timers(base: Machine) -> Variation:
    """A timer may fire while a release is not yet confirmed."""
    return Variation(base).drop_guard("placeholder_timeout", "timer_is_slow").drop_guard("clean_up", "timer_is_slow")


def _has(machine: Machine, claim: str) -> bool:
    return any(each.name == claim for each in machine.properties)
