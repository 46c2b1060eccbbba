"""Maps the full spec's state and actions to the slice, and lists what the slice omits."""

from collections.abc import Mapping
from typing import Any, Final

from model.language import Expr, Machine, Variation, among, ite, sum_
from model.language.terms.expressions import lift
from specs._support.slices import Slice, one_number
from specs.yunikorn.design import App, AppState
from specs.yunikorn.machine import yunikorn
from specs.yunikorn.parameters import Edition, Queues
from specs.yunikorn.slice.machine import yunikorn_slice
from specs.yunikorn.slice.state import Life


def _scale(full: Mapping[str, Any]) -> dict[str, Any]:
    if full["edition"] is not Edition.DESIGN:
        raise ValueError(f"the slice of yunikorn requires edition=design, found {full['edition'].value}")
    leaves = 2 if full["queues"] is Queues.TWO_LEAVES else 1
    return {
        "apps": full["apps"],
        "size": one_number("size", full["size"]),
        "nodes": full["nodes"],
        "capacity": one_number("capacity", full["capacity"]),
        "queues": leaves,
        "leaf_quota": full["leaf_quota"] or full["quota"],
        "quota": full["quota"],
    }


def _view(full: Machine) -> dict[str, Any]:
    s = Variation(full).state

    def life(a: App) -> Expr:
        over = among(s.state[a], AppState.COMPLETED, AppState.KILLED, AppState.REJECTED)
        accepted = ite(s.timed_out(a) > 0, Life.TIMED_OUT, Life.ACCEPTED)
        started = ite(s.state[a] == AppState.ACCEPTED, accepted, ite(over, Life.OVER, Life.RUNNING))
        return ite(s.state[a] == AppState.NEW, Life.NEW, started)

    def counted(a: App, q: Expr) -> Expr:
        has_leaves = any(table.name == "queue" for table in full.tables)
        return ite(s.queue[a] == q, s.held(a), 0) if has_leaves else lift(s.held(a))

    return {
        "life": life,
        "asks": lambda a: s.asks[a],
        "real_asks": lambda a: s.real_asks[a],
        "placeholders": lambda a, n: s.placeholders[a, n] + s.releasing[a, n],
        "parked": lambda a, n: s.replacing[a, n],
        "reals": lambda a, n: s.reals[a, n],
        "counted": counted,
        "node_used": s.used,
        "leaf_used": lambda q: sum_(counted(a, q) for a in App),
        "parent_used": lambda: sum_(s.held(a) for a in App),
    }


SLICE: Final = Slice(
    full=yunikorn,
    small=yunikorn_slice,
    scale=_scale,
    view=_view,
    actions={
        "reject_fair": ("reject",),
        "reject_oversized": ("reject",),
        "submit": ("submit",),
        "allocate_placeholder": ("allocate_placeholder",),
        "replace": ("replace",),
        "replace_pending": ("replace_pending",),
        "confirm_on_same_node": ("confirm_on_same_node",),
        "confirm_on_other_node": ("confirm_on_other_node",),
        "confirm_unschedulable": ("confirm_unschedulable",),
        "allocate_real": ("allocate_real",),
        "ask_late": ("ask_late",),
        "finish_pod": ("finish_pod",),
        "complete": ("complete",),
        "placeholder_timeout": ("time_out",),
        "confirm_ask_release": ("release_ask",),
        "confirm_release": ("release",),
    },
    follows={
        "node_capacity": ("node_capacity",),
        "quota_never_exceeded": ("quota_never_exceeded",),
        "parent_quota_never_exceeded": ("quota_never_exceeded",),
        "no_partial_gang_runs": ("no_partial_gang_runs",),
        "terminal_holds_nothing": ("gangs_do_not_grow",),
    },
    removed={
        "late": "a late ask may arrive whenever a member has finished",
        "released": "the remaining placeholders are counted instead",
        "clean_up": "it only marks placeholders, which stay allocated until their release",
    },
)
