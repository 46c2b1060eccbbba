"""Maps the full spec's state and actions to the slice, and lists what the slice omits."""

from collections.abc import Mapping
from typing import Any, Final

from model.language import Expr, Machine, Variation, ite, sum_
from specs._support.slices import Slice
from specs.kubernetes.design import Node, PodGroup
from specs.kubernetes.machine import kubernetes
from specs.kubernetes.parameters import Cycle
from specs.kubernetes.slice.machine import kubernetes_slice


def _scale(full: Mapping[str, Any]) -> dict[str, Any]:
    if full["cycle"] is not Cycle.POD_GROUP:
        raise ValueError(f"the slice of kubernetes requires cycle=pod_group, found {full['cycle'].value}")
    if full["late"]:
        # The slice does not allow decisions that count deleted pods. Small sizes have none.
        raise ValueError("the slice of kubernetes requires late=false, found true")
    if full["memory"]:
        raise ValueError(f"the slice of kubernetes requires nodes with one resource, memory=0, found {full['memory']}")
    if full["requests"]:
        raise ValueError("the slice of kubernetes requires identical pods, requests=0")
    return {name: full[name] for name in ("groups", "pods", "min_count", "nodes", "capacity", "failures")}


def _view(full: Machine) -> dict[str, Any]:
    s = Variation(full).state

    def proposed(g: PodGroup, n: Node) -> Expr:
        return ite(s.simulates(), 0, s.proposed[g, n])

    return {
        "cycle": lambda g: s.cycles(g) & ~s.simulates(),
        "scheduled": lambda g: s.scheduled[g],
        "proposed": proposed,
        "assumed": lambda g, n: s.assumed[g, n],
        "bound": lambda g, n: s.bound[g, n],
        "node_used": lambda n: sum_(s.assumed[g, n] + s.bound[g, n] + proposed(g, n) for g in PodGroup),
        "failed": lambda: s.failures,
    }


SLICE: Final = Slice(
    full=kubernetes,
    small=kubernetes_slice,
    scale=_scale,
    view=_view,
    actions={
        "pop": ("pop",),
        "place_pod": ("place_pod",),
        "decide_success": ("decide_success",),
        "decide_unschedulable": ("give_up",),
        "post_filter": ("give_up",),
        "bind": ("bind",),
        "bind_fails": ("bind_fails",),
        "permit_times_out": ("bind_fails",),
        "victims_leave": ("leave",),
        "finish": ("leave",),
    },
    follows={
        "node_capacity": ("node_capacity",),
        "scheduled_count_is_true": ("scheduled_count_is_true",),
        "decision_is_atomic": ("decision_is_atomic",),
    },
    removed={
        "object": "any group may be popped when no cycle runs",
        "seen": "all pods exist from the start",
        "misfit": "any group may be popped",
        "misfits": "any group may be popped",
        "condition": "it is only reported, and affects no decision",
        "done": "a finished group may be submitted again",
        "nominated": "no node is reserved for a preemptor",
        "disrupted": "any group may leave",
        "waiting_at_permit": "assumed pods that Permit holds back are like others",
        "snapshot": "it never shows less than the current usage",
        "counted": "the current count is used instead",
        "queued": "all pods exist from the start",
        "todo": "all pods exist from the start",
        "leaving": "preemption is not modelled",
        "judged": "a cycle may give up at any time",
        "event_seen": "there is no queue",
        "create_pod_group": "nothing in the slice reads it",
        "create_pod": "all pods exist from the start",
        "create_misfit": "all pods exist from the start",
        "pre_enqueue": "there is no queue",
        "backoff_expires": "there is no queue",
        "reject_invalid": "there is no queue",
        "replace_misfit": "any group may be popped",
        "fail_pod": "a pod that finds no node is not proposed",
        "preempt": "the simulation in PodGroupPostFilter proposes nothing, and victims may leave at any time",
    },
)
