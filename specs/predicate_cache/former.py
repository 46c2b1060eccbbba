"""The names and guard texts that the predicate_cache spec was released with. Users' variations still refer to them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from model.language import Machine, Variation
from model.language.released.former import excuse_added, keep_former

_ADDED_PROPERTIES: Final = ("the_cache_answers_by_key", "errors_are_stored_by_key", "no_job_that_fits_is_given_up")
_NAMES: Final = """
    pods suits has_gpu needs_gpu key session phase turn task placed checked error
    used waiting is_whole all_checked has_error
"""
_BETWEEN_TURNS: Final = {"s.session": "is_open", "s.turn.is_none()": "no_turn"}
_IN_A_TURN: Final = {
    "s.turn == j": "has_turn",
    "s.task.is_none()": "no_task",
    "s.task == r": "is_task",
    "s.all_checked()": "all_checked",
}
_GUARDS: Final = {
    "open_session": {"~s.session": "is_closed", "any_(s.phase[j] == Phase.PENDING for j in Job)": "has_work"},
    "pop_job": {**_BETWEEN_TURNS, "s.phase[j] == Phase.PENDING": "is_pending"},
    "close_session": {**_BETWEEN_TURNS, "all_(s.phase[j] != Phase.PENDING for j in Job)": "all_tried"},
    "pop_task": {**_IN_A_TURN, "s.waiting(j, r) > 0": "is_waiting", "comes_first(j, r)": "comes_first"},
    "check_node": {**_IN_A_TURN, "s.checked[n] == Checked.NOT_YET": "is_unchecked"},
    "allocate": {**_IN_A_TURN, "s.checked[n] == Checked.FITS": "has_passed"},
    "commit": {**_IN_A_TURN, "s.is_whole(j)": "is_whole"},
    "discard": {
        **_IN_A_TURN,
        "~s.task.is_none()": "has_task",
        "all_(s.checked[n] != Checked.FITS for n in Node)": "none_passed",
    },
    "finish": {"~s.session": "is_closed", "s.phase[j] == Phase.BOUND": "is_bound"},
}


def keep_former_names(m: Machine) -> None:
    """Let variations of ``m`` use the released names and guard texts."""
    excuse_added(m, _ADDED_PROPERTIES)
    keep_former(m, state=State(m), guards=_GUARDS)


class State:
    """The tables, variables and helpers of the design, for `Machine.attached`."""

    def __init__(self, m: Machine) -> None:
        parts = Variation(m).state
        vars(self).update({name: getattr(parts, name) for name in _NAMES.split()})

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...
