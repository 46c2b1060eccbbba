"""Bugs in placeholder replacement, release, confirmation, preemption and counters."""

from collections.abc import Callable
from typing import Any, Final

from model.language import Machine, Op, among, ite, require
from model.language.mutation import replace_guard, rewritten, with_action, without_update
from specs.yunikorn.current.core import found_no_more, handled, removed, replaced_by_nothing
from specs.yunikorn.current.mutants.edits import also, counts_only_if, first_half, report
from specs.yunikorn.current.state import App, Member, Node, Placeholder, Reason, State
from specs.yunikorn.current.timers import (
    asks_at_timeout,
    count_timed_out,
    release_reserved,
    take_real_asks,
    time_is_up,
)

PREEMPTION: Final = {"preemptions": 1, "repaired": True}
DELETION: Final = {"deletions": 1, "repaired": True}
RELEASED_TOO: Final = "a victim is chosen even if it is already released"
MEMORY: Final = {"nodes": 3, "memory": 3, "placeholder_memory": 2, "real_memory": 1}
SMALLER: Final = {"placeholder": 2, "capacity": 4}


def _trusting(m: Machine) -> Any:
    s = m.attached(State)

    def ignore_confirmation(a: App, p: Member) -> None:
        found_no_more(s, a, p, True)

    return ignore_confirmation


def _ask_release(m: Machine) -> Any:
    s = m.attached(State)

    def release_ask(a: App, p: Member, n: Node) -> None:
        """The release of an ask finds that it is allocated, and does nothing."""
        require(handled(s, a, p, Reason.STOPPED), s.placed[a, p, n], s.told[a, p])
        s.confirm[a, p] = Reason.NONE

    return release_ask


def _all_of_the_group(old: Any) -> Any:
    """Require that the group has no placeholder at all, instead of that not all are replaced or timed out."""
    assert isinstance(old, Op)
    assert isinstance(old.args[0], Op)
    return old.args[0].args[0] == 0


def _unchecked(m: Machine) -> Any:
    s = m.attached(State)

    def confirm_without_real_pod(a: App, p: Member, n: Node) -> None:
        replaced_by_nothing(s, a, p, n, True)

    return confirm_without_real_pod


def _echoes(m: Machine) -> Any:
    s = m.attached(State)

    def confirm_removal(a: App, p: Member, n: Node) -> None:
        s.release[a, p] = ite(s.confirm[a, p] == Reason.PREEMPTED, Reason.PREEMPTED, s.release[a, p])
        removed(s, a, p, n)

    return confirm_removal


class _Victims:
    """The placeholders that are chosen as victims, and not marked yet."""

    def __init__(self, m: Machine) -> None:
        self.chosen: Final = m.variable("chosen", (App, Member), bool, init=False)


def _choose(*passed: Reason) -> Callable[[Machine], Any]:
    """Separate choosing a victim from marking it. A victim's mark must be one of ``passed``."""

    def write(m: Machine) -> Any:
        s, victims = m.attached(State), _Victims(m)
        m.attach(victims)

        def preempt_placeholder(a: App, p: Member) -> None:
            """A placeholder is chosen as a victim."""
            require(s.preemptions > 0, s.placeholder[a, p] == Placeholder.ALLOCATED, among(s.mark[a, p], *passed))
            victims.chosen[a, p] = True

        return preempt_placeholder

    return write


def _mark(m: Machine) -> Any:
    s, victims = m.attached(State), m.attached(_Victims)

    def mark_victim(a: App, p: Member) -> None:
        """A chosen victim is marked without checking whether it was released in the meantime."""
        require(s.preemptions > 0, victims.chosen[a, p], s.placeholder[a, p] == Placeholder.ALLOCATED)
        s.preemptions.next -= 1
        s.mark[a, p] = Reason.PREEMPTED
        s.release[a, p] = Reason.PREEMPTED

    return mark_victim


def _takes_all(m: Machine) -> Any:
    s = m.attached(State)

    def placeholder_timeout(a: App) -> None:
        keeps = time_is_up(s, a)
        count_timed_out(s, a, keeps, lambda g: s.pending_placeholders(a, g) + s.real_asks[a, g])
        take_real_asks(s, a, keeps)
        release_reserved(s, a, keeps)

    return placeholder_timeout


def _counts_all(m: Machine) -> Any:
    s = m.attached(State)

    def placeholder_timeout(a: App) -> None:
        keeps = time_is_up(s, a)
        count_timed_out(s, a, keeps, lambda g: asks_at_timeout(s, a, g) + s.allocated(a, g))
        release_reserved(s, a, keeps)

    return placeholder_timeout


PLACEHOLDERS = (
    report(
        "528",
        "second_release",
        "a second confirmation of a replacement uses a placeholder that no longer exists",
        "core_does_not_crash",
        rewritten("ignore_confirmation", _trusting, "the replaced placeholder is assumed to exist"),
        parameters={"duplicates": 1},
    ),
    report(
        "3379",
        "replacement_without_a_pod",
        "a confirmed replacement dereferences a real pod that has been unlinked",
        "core_does_not_crash",
        rewritten("confirm_without_real_pod", _unchecked, "the placeholder is assumed to have a real pod"),
        parameters={"node_removals": 1, "repaired": True},
    ),
    report(
        "677",
        "messages_cross",
        "the release of a pod that ends during its allocation is treated as the release of an ask",
        "gone_pods_are_released",
        with_action("confirm_removal", _ask_release, "the core ignores the release of an ask that is allocated"),
        without_update("hear_allocation", "confirm"),
        parameters=DELETION,
        consequences=(
            "deadlock_free",
            "every_application_can_end",
            "every_real_ask_is_served",
        ),
    ),
    report(
        "3316",
        "lost_bind",
        "a task fails because its pod cannot be bound, and the core keeps the allocation",
        "gone_pods_are_released",
        without_update("fail_to_bind", "confirm"),
        parameters={"bind_failures": 1, "repaired": True},
        consequences=(
            "deadlock_free",
            "every_application_can_end",
            "every_real_ask_is_served",
        ),
    ),
    report(
        "2146",
        "replaces_a_victim",
        "a preempted placeholder can be chosen for replacement",
        "released_for_one_reason",
        replace_guard("replace_on_same_node", "s.mark[a, p] == Reason.NONE", also(Reason.PREEMPTED)),
        replace_guard("replace_on_other_node", "s.mark[a, p] == Reason.NONE", also(Reason.PREEMPTED)),
        parameters=PREEMPTION,
    ),
    report(
        "3188",
        "victim_is_released",
        "victims for a DaemonSet pod are marked even if they are already released",
        "released_for_one_reason",
        rewritten("preempt_placeholder", _choose(Reason.NONE, Reason.REPLACED, Reason.TIMEOUT), RELEASED_TOO),
        with_action("preempt_placeholder", _mark, "the victim is marked in a separate step"),
        parameters=PREEMPTION,
        consequences=(
            "parked_pod_has_its_placeholder",
            "victims_are_preempted_once",
        ),
    ),
    report(
        "3190",
        "released_before_it_is_marked",
        "a victim is checked first and marked later, when a replacement or timeout may have released it",
        "released_for_one_reason",
        rewritten("preempt_placeholder", _choose(Reason.NONE), "a victim is chosen if it is not released"),
        with_action("preempt_placeholder", _mark, "the victim is marked later without another check"),
        parameters=PREEMPTION,
        consequences=(
            "parked_pod_has_its_placeholder",
            "victims_are_preempted_once",
        ),
    ),
    report(
        "3003",
        "preempts_twice",
        "preempted pods can be chosen as victims again",
        "victims_are_preempted_once",
        replace_guard("preempt_placeholder", "s.mark[a, p] == Reason.NONE", also(Reason.PREEMPTED)),
        parameters={"preemptions": 2, "repaired": True},
    ),
    report(
        "2025",
        "echo",
        "the shim's confirmation of a preemption is echoed back as another release",
        "confirmations_are_not_echoed",
        rewritten("confirm_removal", _echoes, "a confirmed preemption is sent to the shim again"),
        parameters=PREEMPTION,
    ),
    report(
        "2926",
        "removed_at_once_not_counted",
        "placeholders of a removed application are not counted as timed out",
        "placeholders_that_go_are_counted",
        without_update("remove_application", "timed_out"),
        parameters={"app_removals": 1, "repaired": True},
    ),
    report(
        "2953",
        "counted_twice",
        "an allocated placeholder is counted at the timeout, and again when its release is confirmed",
        "group_counters_add_up",
        rewritten("placeholder_timeout", _counts_all, "the timeout counts allocated placeholders, too"),
        consequences=(
            "accepted_application_keeps_its_placeholders",
            "every_admitted_gang_is_decided",
            "running_application_has_its_gang",
        ),
    ),
    report(
        "1242",
        "waits_for_used_placeholders",
        "a real ask waits for a placeholder if its group ever had one, even when none is left",
        "every_real_ask_is_served",
        replace_guard("allocate_real", "~s.can_replace(a, g)", _all_of_the_group),
        parameters={"size": 1, "reals": 2},
        consequences=(
            "deadlock_free",
            "every_application_can_end",
            "every_real_pod_runs",
        ),
    ),
    report(
        "1395",
        "preempted_not_counted",
        "a preempted placeholder is not counted as gone, so a real ask waits for it",
        "every_real_ask_is_served",
        counts_only_if("confirm_removal", "timed_out", lambda cell: cell("confirm") != Reason.PREEMPTED),
        parameters=PREEMPTION,
        consequences=(
            "deadlock_free",
            "every_application_can_end",
            "group_counters_add_up",
            "placeholders_that_go_are_counted",
        ),
    ),
    report(
        "1712",
        "node_keeps_the_difference",
        "when a smaller pod replaces its placeholder, the node updates only one of its two totals",
        "node_usage_is_what_is_on_it",
        without_update("confirm_on_same_node", "due_node"),
        parameters=SMALLER,
    ),
    report(
        "",
        "no_room_looked_at",
        "Y18: the room of another node is ignored when a replacement goes there",
        "node_capacity",
        replace_guard("replace_on_other_node", "s.fits_node(k, scope.real_size)", first_half),
        parameters={"apps": 2, "size": 1, "capacity": 1},
    ),
    report(
        "",
        "no_memory_looked_at",
        "only the first resource is checked when a pod is placed on a node",
        "node_capacity",
        replace_guard("allocate_placeholder", "s.fits_node(n, scope.placeholder_size)", first_half),
        replace_guard("replace_on_other_node", "s.fits_node(k, scope.real_size)", first_half),
        replace_guard("allocate_real", "s.fits_node(n, scope.real_size)", first_half),
        parameters=MEMORY,
    ),
    report(
        "",
        "loses_the_ask",
        "a real pod keeps waiting to replace a placeholder that was deleted",
        "parked_pod_has_its_placeholder",
        without_update("confirm_removal", "linked"),
        parameters=DELETION,
        consequences=(
            "node_usage_is_what_is_on_it",
            "real_pods_are_counted_once",
            "terminal_holds_nothing",
        ),
    ),
    report(
        "",
        "times_out_real_asks",
        "the placeholder timeout treats every pending ask as a placeholder",
        "only_placeholders_time_out",
        rewritten("placeholder_timeout", _takes_all, "the timeout also releases real asks"),
        parameters=PREEMPTION,
        consequences=(
            "deadlock_free",
            "every_application_can_end",
            "group_counters_add_up",
        ),
    ),
)
