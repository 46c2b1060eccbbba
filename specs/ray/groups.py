"""A second worker group, and a maximum for the whole cluster (R1, R9), as a variation of the design."""

# The names in `Variation.state` have no static types.
# mypy: warn-return-any=False

from collections.abc import Callable

from model.language import Expr, Machine, Variation, after, all_, any_, count_, implies, ite, max_, require
from specs.ray.design import Instance, Loop, Node, S


def two_groups(base: Machine, max_nodes: int) -> Machine:
    """The last half of the records is a second group, with the same limits. Any job fits either group."""
    new = Variation(base)
    s = new.state
    half = new.sorts[Instance].size // 2
    new.break_symmetry(Instance)
    second = new.constant("second", Instance, [0] * (new.sorts[Instance].size - half) + [1] * half)
    extra_second = new.scalar("extra_second", s.extra.domain, init=0)  # the second group's part of extra
    chosen_second = new.scalar("chosen_second", s.chosen.domain, init=0)

    def same_group(i: Instance, j: Instance) -> Expr:
        return second[i] == second[j]

    def counted_in_group(i: Instance) -> Expr:
        return count_(s.counts(j) & same_group(i, j) for j in Instance)

    def staying_in_group(i: Instance) -> Expr:
        """The group's workers, without those that this phase has chosen."""
        return counted_in_group(i) - s.chosen_in_group(i)

    @new.replace_helper("create_instance")
    def create_in_group(i: Instance, old: Callable[[Instance], None]) -> None:
        old(i)
        extra_second.next = extra_second + second[i]

    @new.replace_helper("claim_instance")
    def claim_in_group(i: Instance, old: Callable[[Instance], None]) -> None:
        old(i)
        extra_second.next = extra_second - second[i]

    @new.replace_helper("count_choice")
    def count_in_group(i: Instance, old: Callable[[Instance], None]) -> None:
        old(i)
        chosen_second.next = chosen_second + second[i]

    @new.replace_helper("reset_choices")
    def reset_both(old: Callable[[], None]) -> None:
        old()
        chosen_second.next = 0

    @new.replace_helper("running_in_group")
    def running_beside(i: Instance) -> Expr:
        return count_((s.status[j] == S.RAY_RUNNING) & same_group(i, j) for j in Instance)

    @new.replace_helper("is_in_excess")
    def exceeds_either(i: Instance) -> Expr:
        return (staying_in_group(i) > s.most) | (s.counted() - s.chosen > max_nodes)

    new.replace_helper("unclaimed", lambda i: ite(second[i] == 1, extra_second, s.extra - extra_second))
    new.replace_helper("chosen_in_group", lambda i: ite(second[i] == 1, chosen_second, s.chosen - chosen_second))
    new.replace_helper("overtakes", lambda i, j, old: old(i, j) & same_group(i, j))
    new.replace_helper("needed", lambda old: max_(old(), 2 * s.min_workers))

    def minimums_come_first(i: Instance, old: Expr) -> Expr:
        all_have_minimum = all_(counted_in_group(j) >= s.min_workers for j in Instance)
        return (counted_in_group(i) < s.min_workers) | (all_have_minimum & old)

    new.replace_guard("queue_instance", "below_maximum", lambda i: counted_in_group(i) < s.most)
    new.replace_guard("queue_instance", "is_needed", minimums_come_first)

    def none_in_excess(condition: Callable[[Instance], Expr]) -> Expr:
        return ~any_(condition(j) & s.is_in_excess(j) for j in Instance)

    def is_idle_or_last(i: Instance) -> Expr:
        return (s.reported(i) == Node.IDLE) | none_in_excess(s.is_idle)

    new.replace_guard("drain_over_maximum", "unstarted_go_first", lambda: none_in_excess(s.is_unstarted))
    new.replace_guard("drain_over_maximum", "idle_go_first", is_idle_or_last)

    @new.extend("queue_instance")
    def within_cluster() -> None:
        require(below_maximum_of_all=s.counted() < max_nodes)  # R9

    @new.extend("terminate_idle")
    def within_group(i: Instance) -> None:
        require(above_minimum=staying_in_group(i) > s.min_workers)  # R1

    _restate_limits(new, max_nodes)
    return new


def _restate_limits(new: Variation, max_nodes: int) -> None:
    s = new.state
    new.replace_helper("fewest_workers", lambda: 2 * s.min_workers)
    new.weaken("only_the_maximum_forces_drains", unless=lambda: s.workers() > max_nodes)

    def in_group(i: Instance, condition: Callable[[Instance], Expr]) -> Expr:
        return count_(condition(j) & (s.second[j] == s.second[i]) for j in Instance)

    def is_running(i: Instance) -> Expr:
        return s.status[i] == S.RAY_RUNNING

    def is_staying(i: Instance) -> Expr:
        return s.is_worker(i) & (s.status[i] != S.RAY_STOP_REQUESTED)

    def launches(i: Instance) -> Expr:
        return ite(s.second[i] == 1, s.chosen_second, s.chosen - s.chosen_second)

    def lacks_minimum(i: Instance) -> Expr:
        return in_group(i, s.is_worker) < s.min_workers

    @new.step
    def queued_within_maximum() -> Expr:
        """An instance is queued only while its worker group is below its maximum (R1, R9)."""
        return all_(implies(s.is_new(i), after(in_group(i, s.is_worker)) <= s.most) for i in Instance)

    @new.step
    def queued_within_maximum_of_all() -> Expr:
        """An instance is queued only while the cluster is below its maximum (R9)."""
        return all_(implies(s.is_new(i), after(s.workers()) <= max_nodes) for i in Instance)

    @new.step
    def queued_for_a_need() -> Expr:
        """An instance is queued only if jobs, min_workers or request_resources need more instances (R5)."""
        return all_(implies(s.is_new(i), s.is_too_few(after(s.workers()) - 1) | lacks_minimum(i)) for i in Instance)

    @new.step
    def needs_are_met() -> Expr:
        """The decisions end only with enough workers, at a maximum, or with no unused record (R1, R5, R9, R19)."""

        def could_serve(i: Instance) -> Expr:
            can_grow = (s.status[i] == S.ABSENT) & (in_group(i, s.is_worker) < s.most) & (s.workers() < max_nodes)
            cluster_needs_more = s.is_too_few(s.workers()) & ~any_(lacks_minimum(j) for j in Instance)
            return can_grow & (lacks_minimum(i) | cluster_needs_more)

        return implies(s.completes(Loop.SCALE), ~any_(could_serve(i) for i in Instance))

    @new.always
    def launches_within_speed() -> Expr:
        """One loop launches no more instances in a group than upscaling_speed allows (R13)."""
        return implies(
            s.loop == Loop.LAUNCH, all_(s.is_within_speed(launches(i), in_group(i, is_running)) for i in Instance)
        )

    @new.step
    def launches_are_counted() -> Expr:
        """The counter of a group misses no launch that could exceed upscaling_speed (R13)."""

        def is_counted(i: Instance) -> Expr:
            return after(launches(i)) >= launches(i) + in_group(i, lambda j: s.enters(j, S.REQUESTED))

        def is_harmless(i: Instance) -> Expr:
            requested = in_group(i, lambda j: s.status[j] == S.REQUESTED)
            return s.is_within_speed(after(requested), in_group(i, is_running))

        is_launching = (s.loop == Loop.LAUNCH) & (after(s.loop) == Loop.LAUNCH)
        return implies(is_launching, all_(is_counted(i) | is_harmless(i) for i in Instance))

    @new.step
    def maximum_is_enforced() -> Expr:
        """When the decisions end, no more workers keep running than each maximum allows (R1, R5)."""
        groups_comply = all_(in_group(i, is_running) <= s.most for i in Instance)
        return implies(s.completes(Loop.SCALE), groups_comply & (s.records(S.RAY_RUNNING) <= max_nodes))

    @new.step
    def idle_termination_keeps_minimum() -> Expr:
        """After an idle drain is requested, its group keeps min_workers instances that are not leaving (R1, R5)."""
        return all_(implies(s.is_drained_as_idle(i), after(in_group(i, is_staying)) >= s.min_workers) for i in Instance)

    @new.sometimes
    def the_maximum_runs() -> Expr:
        """In some run, the cluster scales up as far as its maximum allows and the jobs need, and runs a job (R9)."""
        return (s.records(S.RAY_RUNNING) == min(max_nodes, s.jobs)) & (s.running_jobs() >= 1)

    @new.sometimes
    def a_request_is_granted() -> Expr:
        """In some run, all nodes asked for by request_resources are running while there are no jobs (R19)."""
        is_granted = (s.constraint > 2 * s.min_workers) & (s.records(S.RAY_RUNNING) >= s.constraint)
        return is_granted & (s.pending + s.running_jobs() == 0)

    new.excuse("a_busy_cluster_shrinks", unless=min(max_nodes, s.jobs) > max(1, 2 * s.min_workers))
    new.excuse(idle_termination_keeps_minimum, unless=s.min_workers > 0)
    new.excuse(a_request_is_granted, unless=s.largest_request > 0)
