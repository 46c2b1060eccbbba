"""Bugs in node removal, quotas, user limits and restarts.

Each `report` gives the number of a YuniKorn issue (or none, for a fault of our own), the mutant's name, the root cause,
the property that must catch it, and the edits that put it into the spec. The functions above them are those edits:
each returns a faulty action, or turns a right guard into a faulty one.
"""

from collections.abc import Callable
from typing import Final

from model.language import Expr, Machine, Op, Operand, all_, require, sum_
from model.language.mutation import (
    disabled,
    drop_guard,
    replace_guard,
    rewritten,
    with_update,
    without_update,
)
from model.language.terms.expressions import lift
from specs.yunikorn.current.mutants.edits import counts_only_if, report
from specs.yunikorn.current.parameters import Recovery, Style
from specs.yunikorn.current.recovery import goes_on, live_pods, restarted, started
from specs.yunikorn.current.state import App, Core, Member, Node, Queue, Shim, State, Task, least
from specs.yunikorn.parameters import Queues, Timers

# Scopes in which a node is removed, three small applications compete, or the scheduler restarts.
NODE: Final = {"node_removals": 1, "repaired": True}
THREE: Final = {"apps": 3, "size": 1, "nodes": 1, "capacity": 3, "timers": Timers.OFF}
RESTART: Final = {"restarts": 1, "repaired": True, "style": Style.HARD}


def _shrink_root_before_releasing(m: Machine) -> Callable[..., None]:
    s = m.attached(State)

    def remove_node(n: Node) -> None:
        require(s.node_removals > 0, s.serves(n), ~s.removing())
        s.node_removals.next -= 1
        s.leaving[n] = True
        s.total.next -= s.scope.capacity

    return remove_node


def _ignore_parked_pods(old: Expr) -> Operand:
    """Turn ``allocated + parked == 0`` into ``allocated == 0``."""
    usage, _zero = _operands(old)
    allocated, _parked = _operands(usage)
    return allocated == 0


def _treat_missing_maximum_as_zero(old: Expr) -> Operand:
    """Turn ``used + asked <= maximum`` into a test of the least headroom on the path, where the leaf has 0."""
    used_after, maximum = _operands(old)
    used, asked = _operands(used_after)
    return asked <= least(lift(0), maximum - used)


def _operands(operation: Expr) -> tuple[Expr, ...]:
    assert isinstance(operation, Op)
    return operation.args


def _accept_by_smallest_maximum(m: Machine) -> Callable[..., None]:
    s = m.attached(State)

    def accept_application(a: App) -> None:
        require(s.shim[a] == Shim.SUBMITTED)
        fits = s.scope.size * s.scope.placeholder <= min(s.scope.leaf_quota, s.scope.quota)
        s.core[a] = s.core[a] if fits else Core.REJECTED
        s.shim[a] = Shim.ACCEPTED if fits else Shim.REJECTED

    return accept_application


def _give_each_leaf_all_headroom(m: Machine) -> Callable[..., None]:
    s = m.attached(State)

    def tell_autoscaler() -> None:
        room = s.scope.quota - s.parent_used
        s.wanted.next = sum_(least(s.outstanding(q), room) for q in Queue)

    return tell_autoscaler


def _restart_ignoring_timeout(m: Machine) -> Callable[..., None]:
    s = m.attached(State)

    def restart() -> None:
        restarted(s, lambda s, a: ~started(s, a))

    return restart


def _restart_counting_placeholders_as_pods(m: Machine) -> Callable[..., None]:
    s = m.attached(State)

    def restart() -> None:
        restarted(s, lambda s, a: goes_on(s, a) & all_(s.task[a, p] != Task.BOUND for p in Member))

    return restart


def _restart_with_ended_pods(m: Machine) -> Callable[..., None]:
    s = m.attached(State)

    def restart() -> None:
        restarted(s, pods=lambda s, a: live_pods(s, a) + s.ended[a])

    return restart


def _restart_ignoring_running_pods(m: Machine) -> Callable[..., None]:
    s = m.attached(State)

    def restart() -> None:
        restarted(s, lambda s, a: ~s.late[a])

    return restart


NODES = (
    report(
        "854",
        "replacement_forgotten",
        "removing a node drops a placeholder and forgets the real pod that is replacing it",
        "real_pods_are_counted_once",
        without_update("remove_placeholder_of_node", "real_asks"),
        parameters=NODE,
        consequences=("deadlock_free", "every_application_can_end"),
    ),
    report(
        "854",
        "parked_pod_forgotten",
        "removing a node misses real pods on it that are replacing a placeholder on another node",
        "lost_nodes_are_empty",
        disabled("unpark_real_pod_of_node"),
        replace_guard("node_removed", "s.on_node(n) == 0", _ignore_parked_pods),
        parameters=NODE,
    ),
    report(
        "2171",
        "root_shrinks_first",
        "the maximum of the root queue is lowered before the allocations of the node are removed",
        "quota_on_every_level",
        rewritten("remove_node", _shrink_root_before_releasing, "the root's maximum shrinks when the removal begins"),
        without_update("node_removed", "total"),
        parameters={**NODE, "capacity": 1},
    ),
    report(
        "",
        "user_usage_leaks",
        "removing an application with a pending real ask does not reduce the user's usage",
        "user_usage_is_what_applications_hold",
        counts_only_if("remove_application", "user_used", lambda cell: cell("real_asks") == 0),
        parameters={"app_removals": 1, "reals": 2, "repaired": True},
    ),
    report(
        "2562",
        "no_counters_after_restart",
        "recovered placeholders are not counted in their task group",
        "group_counters_add_up",
        counts_only_if("restart", "count", lambda _: False),
        parameters=RESTART,
    ),
    report(
        "3332",
        "reserves_when_time_is_up",
        "after a restart, placeholders are created although their timeout has passed",
        "reservation_ends_with_its_time",
        rewritten("restart", _restart_ignoring_timeout, "reservation continues even after its timeout"),
        # The default style is soft, so the application outlives its timeout. With a real pod for each placeholder,
        # it does not end while it holds only placeholders.
        parameters={"restarts": 1, "repaired": True, "reals": 2},
    ),
    report(
        "686",
        "reserves_again",
        "after a restart placeholders are created for an application whose real pods run",
        "no_reservation_beside_real_pods",
        rewritten("restart", _restart_ignoring_running_pods, "reservation continues even after real pods have started"),
        parameters=RESTART,
        consequences=("deadlock_free", "every_application_can_end"),
    ),
    report(
        "1161",
        "no_timer_after_restart",
        "recovery omits the placeholder timeout, so a partial gang waits forever",
        "every_admitted_gang_is_decided",
        counts_only_if("restart", "placeholder_timer", lambda _: False),
        parameters={"restarts": 1, "repaired": True, "style": Style.HARD, "nodes": 1, "capacity": 1},
        consequences=("deadlock_free", "every_application_can_end"),
    ),
    report(
        "1197",
        "replaced_during_recovery",
        "a recovered placeholder counts as a started pod, so real pods are submitted before the gang is reserved",
        "real_pods_wait_for_the_gang",
        rewritten(
            "restart", _restart_counting_placeholders_as_pods, "a bound placeholder counts as a started real pod"
        ),
        parameters=RESTART,
        consequences=("gangs_start_whole",),
    ),
    report(
        "1555",
        "terminated_pods_recovered",
        "pods that have ended are recovered, and bring their application back",
        "ends_are_final",
        rewritten("restart", _restart_with_ended_pods, "recovery includes pods that have ended"),
        parameters=RESTART,
        consequences=("deadlock_free", "every_application_can_end"),
    ),
    report(
        "",
        "gang_fields_lost",
        "Y29: the placeholder flag is lost at recovery, so a placeholder counts as a real pod",
        "real_pods_are_counted_once",
        changed={"recovery": Recovery.LOST},
        parameters=RESTART,
        consequences=(
            "accepted_application_keeps_its_placeholders",
            "no_reservation_beside_real_pods",
            "running_application_has_its_gang",
            "terminal_holds_nothing",
        ),
    ),
    report(
        "1920",
        "parent_limit_without_usage",
        "the user's usage is ignored when its limit in a parent queue is checked",
        "user_within_limit",
        drop_guard("allocate_placeholder", "fits_user"),
        parameters={"apps": 2, "size": 1, "queues": Queues.TWO_LEAVES, "user_limit": 1, "timers": Timers.OFF},
    ),
    report(
        "2012",
        "limit_reset",
        "reloading the configuration resets a limit that is still configured",
        "user_within_limit",
        with_update("update_configuration", "limit", lambda _: 0),
        parameters={**THREE, "user_limit": 1, "config_updates": 1},
    ),
    report(
        "631",
        "nothing_of_a_type_not_listed",
        "a resource type that a queue's maximum omits is treated as limited to 0",
        "every_admitted_gang_is_decided",
        replace_guard("allocate_placeholder", "fits_parent", _treat_missing_maximum_as_zero),
        replace_guard("allocate_real", "fits_parent", _treat_missing_maximum_as_zero),
        parameters={"leaf_quota": 0},
        consequences=(
            "an_application_completes",
            "deadlock_free",
            "every_application_can_end",
            "every_real_pod_runs",
            "no_starving_gangs",
        ),
    ),
    report(
        "2789",
        "rejected_for_a_type_not_listed",
        "the smallest maximum on the queue path is 0 for a type that one level omits, so the gang is rejected",
        "oversized_gangs_are_rejected",
        rewritten(
            "accept_application",
            _accept_by_smallest_maximum,
            "a leaf without a maximum is treated as having a maximum of 0",
        ),
        parameters={"leaf_quota": 0},
        consequences=("an_application_completes", "every_real_pod_runs"),
    ),
    report(
        "3148",
        "head_room_used_twice",
        "each leaf asks the autoscaler for nodes as if it had all of the parent's headroom",
        "nodes_are_wanted_for_head_room",
        rewritten(
            "tell_autoscaler",
            _give_each_leaf_all_headroom,
            "one leaf's requests are not subtracted from the parent's headroom",
        ),
        parameters={
            "apps": 2,
            "queues": Queues.TWO_LEAVES,
            "quota": 3,
            "leaf_quota": 2,
            "timers": Timers.OFF,
            "autoscaler": True,
        },
    ),
    report(
        "",
        "no_quota",
        "a queue's headroom is ignored when a placeholder is allocated",
        "quota_on_every_level",
        drop_guard("allocate_placeholder", "fits_leaf"),
        parameters={"apps": 2, "leaf_quota": 2, "timers": Timers.OFF},
    ),
)
