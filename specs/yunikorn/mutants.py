"""Mutants of the design, at least one for each rule and property. ``MUTANTS`` also has those of the current edition."""

from typing import Final

from model.language import Machine, Variation, first, require
from model.language.mutation import Body, disabled, drop_guard, rewritten, with_action, with_update, without_update
from specs.mutant import Faults
from specs.yunikorn.current.mutants import MUTANTS as CURRENT
from specs.yunikorn.design import App, AppState, Node, Policy
from specs.yunikorn.machine import yunikorn
from specs.yunikorn.parameters import Edition, Gate, Queues

# The gate keeps a queue's use low enough that the quota itself is seldom what stops a placeholder.
_NO_GATE: Final = {"capacity": 3, "gate": Gate.NONE}
_TWO_LEAVES: Final = {"capacity": 3, "queues": Queues.TWO_LEAVES, "gate": Gate.RESERVES}
_FAIR: Final = {"policy": Policy.FAIR}
_ONE_OVERSIZED: Final = {"size": (3, 5)}


_mutant: Final = Faults(yunikorn, everywhere={"edition": Edition.DESIGN})


def _runs_at_once(m: Machine) -> Body:
    s = Variation(m).state

    def allocate_placeholder(a: App, n: Node) -> None:
        require(s.asks[a] > 0, s.has_room(n), s.fits_quota(1))
        s.asks[a] -= 1
        s.placeholders[a, n] += 1
        s.state[a] = AppState.RUNNING

    return allocate_placeholder


def _drops_asks(m: Machine) -> Body:
    s = Variation(m).state

    def confirm_ask_release(a: App) -> None:
        require(s.asks[a] > 0, s.allocated(a) > 0)
        s.asks[a] -= 1
        s.released[a] += 1

    return confirm_ask_release


def _times_out_in_the_queue(m: Machine) -> Body:
    s = Variation(m).state

    def time_out_in_the_queue(a: App) -> None:
        require(s.asks[a] == s.size[a])
        s.asks[a] = 0
        s.released[a] = s.size[a]
        s.state[a] = AppState.KILLED

    return time_out_in_the_queue


def _resumes(m: Machine) -> Body:
    s = Variation(m).state

    def resume(a: App) -> None:
        require(s.asks[a] == s.size[a])
        s.asks[a] = 0
        s.released[a] = s.size[a]
        s.real_asks[a] = s.size[a]

    return resume


_ADMISSION = (
    _mutant(
        "fair_accepts",
        "Y6: a queue with FAIR sorting accepts a gang",
        "fair_gangs_are_rejected",
        with_update("reject_fair", "state", lambda _: AppState.ACCEPTED),
        parameters=_FAIR,
    ),
    _mutant(
        "fair_forgets",
        "Y6: the rejection is never reported",
        "every_gang_is_rejected",
        disabled("reject_fair"),
        parameters=_FAIR,
    ),
    _mutant(
        "oversized_submitted",
        "Y4, Y5: the placeholderAsk is not compared with the quota",
        "oversized_gangs_are_rejected",
        drop_guard("submit", "within_quota"),
        parameters=_ONE_OVERSIZED,
    ),
    _mutant(
        "fifo_rejects",
        "Y5, Y6: a FIFO queue rejects a gang that is within its quota",
        "other_gangs_are_accepted",
        drop_guard("reject_fair", "refuses_gangs"),
    ),
    _mutant(
        "no_gate",
        "Y8: a gang starts to reserve although not all of it fits the free quota",
        "reservation_starts_only_if_gang_fits",
        drop_guard("allocate_placeholder", "may_start"),
    ),
    _mutant(
        "placeholder_missing",
        "Y12: one member of the gang has no placeholder",
        "placeholders_released_once",
        with_update("submit", "asks", lambda size: size - 1),
    ),
    _mutant(
        "placeholder_starts_it",
        "Y13: the first placeholder makes the application Running",
        "placeholders_change_no_state",
        rewritten("allocate_placeholder", _runs_at_once, "a placeholder makes its application Running"),
    ),
)

_RESOURCES = (
    _mutant(
        "no_node_capacity",
        "Y3: a node's free room is ignored",
        "node_capacity",
        drop_guard("allocate_placeholder", "node_has_room"),
    ),
    _mutant(
        "full_node_takes_real",
        "Y18: the other node's free room is ignored",
        "node_capacity",
        drop_guard("confirm_on_other_node", "node_has_room"),
    ),
    _mutant(
        "no_leaf_quota",
        "Y3: the quota is ignored when a placeholder is allocated",
        "quota_never_exceeded",
        drop_guard("allocate_placeholder", "queue_has_room"),
        parameters=_NO_GATE,
    ),
    _mutant(
        "no_quota_for_real_pods",
        "Y3: the quota is ignored in the normal cycle",
        "quota_never_exceeded",
        drop_guard("allocate_real", "queue_has_room"),
        parameters={"capacity": 3},
    ),
    _mutant(
        "no_parent_quota",
        "YUNIKORN-1920: a limit above the leaf is ignored (Y11)",
        "parent_quota_never_exceeded",
        drop_guard("allocate_placeholder", "queue_has_room"),
        drop_guard("allocate_placeholder", "may_start"),
        parameters=_TWO_LEAVES,
    ),
)

_GANGS = (
    _mutant(
        "asks_dropped",
        "Y1: pending placeholder asks are released without a timeout",
        "no_partial_gang_runs",
        rewritten("confirm_ask_release", _drops_asks, "asks are released once any placeholder is allocated"),
    ),
    _mutant(
        "starts_without_placeholders",
        "Y1: a waiting gang is scheduled pod by pod",
        "gangs_start_whole",
        with_action("submit", _resumes, "a gang exchanges its placeholder asks for real ones"),
    ),
    _mutant(
        "real_pods_at_once",
        "Y1, Y14: a real ask is scheduled while placeholder asks are pending",
        "no_partial_gang_runs",
        drop_guard("replace", "is_reserved"),
    ),
    _mutant(
        "confirmed_twice",
        "YUNIKORN-528: the confirmation of a release is handled twice (Y19)",
        "placeholders_released_once",
        without_update("confirm_release", "releasing"),
    ),
    _mutant(
        "parked_behind_no_placeholder",
        "Y16: a replacement starts without marking the placeholder as released",
        "placeholders_released_once",
        without_update("replace", "placeholders"),
    ),
    _mutant(
        "parked_and_timed_out",
        "Y23: the timeout releases placeholders without marking them",
        "placeholders_released_once",
        without_update("placeholder_timeout", "placeholders"),
    ),
    _mutant(
        "completes_before_confirmations",
        "YUNIKORN-574: the application ends while placeholders wait for their release (Y26)",
        "terminal_holds_nothing",
        drop_guard("complete", "is_clean"),
    ),
    _mutant(
        "allocates_while_it_is_killed",
        "YUNIKORN-577: a failing application is still scheduled",
        "terminal_holds_nothing",
        drop_guard("allocate_placeholder", "not_timed_out"),
    ),
    _mutant(
        "waits_while_pods_run",
        "Y20: the application becomes Waiting when its first pod ends",
        "waiting_is_idle",
        with_update("finish_pod", "state", lambda _: AppState.WAITING),
    ),
)

_REPLACEMENT = (
    _mutant(
        "same_node_skipped",
        "Y18: the real pod never gets its placeholder's node",
        "same_node_is_tried",
        disabled("confirm_on_same_node"),
    ),
    _mutant(
        "pending_ask_gets_no_placeholder",
        "Y16: a pending real ask is not parked behind a placeholder that is left",
        "placeholders_can_be_replaced",
        disabled("replace_pending"),
    ),
    _mutant(
        "room_left_unused",
        "Y16: a real ask waits although the nodes and the quota have room",
        "asks_that_fit_are_scheduled",
        disabled("allocate_real"),
    ),
    _mutant(
        "asks_beyond_the_gang",
        "Y10: real asks arrive although the whole gang has been asked for",
        "gangs_do_not_grow",
        drop_guard("ask_late", "is_waiting"),
        drop_guard("ask_late", "is_in_flight"),
    ),
    _mutant(
        "placeholder_left_unused",
        "Y16: a real ask is scheduled normally although a placeholder is left",
        "placeholders_are_used_first",
        drop_guard("allocate_real", "no_placeholder"),
    ),
    _mutant(
        "no_confirmation",
        "Y17: the real pod is allocated while its placeholder still waits for the confirmation",
        "real_pods_wait_for_confirmation",
        without_update("confirm_on_same_node", "replacing"),
    ),
    _mutant(
        "real_ask_lost",
        "Y18, Y19: a real ask that no node takes is forgotten",
        "real_pods_are_conserved",
        without_update("confirm_unschedulable", "real_asks"),
    ),
    _mutant(
        "other_nodes_ignored",
        "Y18: a real ask becomes unschedulable although another node has room",
        "other_nodes_are_tried",
        drop_guard("confirm_unschedulable", "no_other_room"),
    ),
)

_RELEASES = (
    _mutant(
        "timer_starts_at_submission",
        "Y22: a queued application is killed before its first placeholder",
        "only_partial_gangs_time_out",
        with_action("submit", _times_out_in_the_queue, "the timeout also kills a gang that holds nothing"),
    ),
    _mutant(
        "leftovers_stay",
        "Y21: the unused placeholders of a Waiting application are never released",
        "timers_can_expire",
        disabled("clean_up"),
    ),
    _mutant(
        "runs_without_pods",
        "Y20: the application stays Running after its last pod",
        "running_is_busy",
        without_update("finish_pod", "state"),
    ),
    _mutant(
        "cleans_up_while_running",
        "Y21, Y24: the placeholders of a Running application are released",
        "timers_release_all_placeholders",
        drop_guard("clean_up", "is_waiting"),
    ),
    _mutant(
        "placeholders_before_asks",
        "Y25: the shim releases placeholders while placeholder asks are left",
        "asks_are_released_first",
        drop_guard("confirm_release", "asks_go_first"),
    ),
)

_LIFE_CYCLE = (
    _mutant(
        "submitted_runs",
        "Y13: the first ask skips Accepted",
        "new_is_accepted_or_rejected",
        with_update("submit", "state", lambda _: AppState.RUNNING),
    ),
    _mutant(
        "replacement_ends_it",
        "YUNIKORN-1900: the first replacement makes the application Waiting instead of Running",
        "accepted_runs_or_is_killed",
        with_update("confirm_on_same_node", "state", lambda _: AppState.WAITING),
    ),
    _mutant(
        "no_waiting_time",
        "Y21: the application completes as soon as its last pod ends",
        "running_waits",
        with_update("finish_pod", "state", lambda _: AppState.COMPLETED),
    ),
    _mutant(
        "starts_over",
        "Y21: a late ask takes the application back to Accepted",
        "waiting_runs_or_completes",
        with_update("ask_late", "state", lambda _: AppState.ACCEPTED),
    ),
    _mutant(
        "killed_completes",
        "Y27: an application that has ended ends again",
        "ends_are_final",
        drop_guard("complete", "is_waiting"),
    ),
    _mutant(
        "whole_gangs_time_out",
        "Y23: pending asks are ignored when the timer fires",
        "only_partial_gangs_time_out",
        drop_guard("placeholder_timeout", "has_ask"),
        drop_guard("placeholder_timeout", "is_partial"),
    ),
)


def _in_strict_order(m: Machine) -> Body:
    s = Variation(m).state

    def allocate_placeholder(a: App, n: Node) -> None:
        require(first(a, s.is_in_line), s.timed_out(a) == 0, s.has_room(n), s.fits_quota(s.asks[a]))
        s.asks[a] -= 1
        s.placeholders[a, n] += 1

    return allocate_placeholder


_ORDER_AND_PROGRESS = (
    _mutant(
        "no_order",
        "Y7: a FIFO queue starts a later application while an earlier one reserves",
        "order_is_kept",
        drop_guard("allocate_placeholder", "comes_first"),
    ),
    _mutant(
        "gate_blocks_the_queue",
        "Y9: a gang that waits for quota blocks a later one that fits",
        "gate_blocks_no_other_gang",
        rewritten("allocate_placeholder", _in_strict_order, "only the first gang in line may reserve"),
        parameters={"apps": 3, "size": (1, 2, 1), "quota": 2},
    ),
    _mutant(
        "no_gate_under_a_parent",
        "Y8, Y11: two leaves under one quota start to reserve without checking what fits",
        "no_starving_gangs",
        drop_guard("allocate_placeholder", "may_start"),
        parameters=_TWO_LEAVES,
    ),
    _mutant(
        "release_never_confirmed",
        "Y26: the shim never confirms the release of timed-out placeholders",
        "every_application_can_end",
        disabled("confirm_release"),
    ),
    _mutant(
        "late_asks_without_end",
        "Y21: late asks are unlimited, so an application can keep running forever",
        "every_accepted_application_ends",
        without_update("ask_late", "late"),
    ),
    _mutant(
        "no_placeholder_timeout",
        "Y23: the placeholder timeout never fires, so gangs that wait for each other wait forever",
        "every_admitted_gang_is_decided",
        disabled("placeholder_timeout"),
        parameters={**_FAIR, "reject_fair": False},
    ),
    _mutant(
        "no_normal_cycle",
        "Y16: a real ask without a placeholder is never scheduled",
        "every_real_ask_is_served",
        disabled("allocate_real"),
    ),
    _mutant(
        "never_completes",
        "Y21: applications stay in Waiting",
        "every_accepted_application_completes",
        disabled("complete"),
    ),
    _mutant(
        "asks_never_released",
        "Y24: the pending asks of an application that timed out are not released",
        "an_application_is_killed",
        disabled("confirm_ask_release"),
    ),
)

DESIGN: Final = (*_ADMISSION, *_RESOURCES, *_GANGS, *_REPLACEMENT, *_RELEASES, *_LIFE_CYCLE, *_ORDER_AND_PROGRESS)
MUTANTS: Final = (*DESIGN, *CURRENT)
