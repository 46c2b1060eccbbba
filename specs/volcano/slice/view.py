"""Maps the full spec's state and actions to the slice, and lists what the slice omits."""

from collections.abc import Mapping
from typing import Any, Final

from model.language import Expr, Machine, Variation
from specs._support.slices import Slice
from specs.volcano import design
from specs.volcano.machine import volcano
from specs.volcano.parameters import Layout
from specs.volcano.slice.machine import Job, volcano_slice


def _scale(full: Mapping[str, Any]) -> dict[str, Any]:
    if full["layout"] is not Layout.GRID:
        raise ValueError(f"the slice of volcano requires layout=grid, found {full['layout'].value}")
    for name in ("scale_ups", "slow_ends", "memory_capacity"):
        if full[name]:
            raise ValueError(f"the slice of volcano requires {name}=0, found {full[name]}")
    if full["preempt"]:
        raise ValueError("the slice of volcano requires preempt=false, found true")
    names = ("queues", "size", "minimum", "capacity", "drains")
    return {**{name: full[name] for name in names}, "jobs": full["namespaces"] * full["jobs"]}


def _view(full: Machine) -> dict[str, Any]:
    s = Variation(full).state

    def drained() -> Expr | int:
        left = getattr(s, "drains_left", None)
        return 0 if left is None else max(full.values(left.domain)) - left

    return {
        "turn": lambda q, n, j: s.turn[q, n, j],
        "bound": lambda q, n, j: s.bound[q, n, j],
        "tentative": lambda q, n, j: s.tentative[q, n, j],
        "in_queue": lambda q: s.in_queue[q],
        "used": s.used,
        "drained": drained,
    }


SLICE: Final = Slice(
    full=volcano,
    small=volcano_slice,
    scale=_scale,
    view=_view,
    elements={Job: (design.Namespace, design.Job)},
    actions={
        "pop_job": ("pop_job",),
        "allocate": ("allocate",),
        "commit": ("commit",),
        "commit_fails": ("discard",),
        "discard": ("discard",),
        "finish": ("finish",),
        "drain_node": ("drain_node",),
    },
    follows={
        "cluster_capacity": ("cluster_capacity",),
        "no_partial_gang_is_bound": ("only_ready_jobs_are_committed",),
        "statements_are_committed_or_discarded": ("statements_are_committed_or_discarded",),
    },
    removed={
        "session": "a job may be popped, and end, at any time",
        "phase": "a finished job may be submitted again",
        "tried": "a job may be popped any number of times",
        "in_namespace": "namespaces affect only the order of turns",
        "weight": "weights affect only the order of turns",
        "quota": "weights affect only the order of turns",
        "quota_changes_left": "weights affect only the order of turns",
        "bind_failures_left": "a statement may be undone at any time",
        "lost": "a task may be tried any number of times",
        "down": "removed nodes only reduce the room",
        "open_session": "it only recomputes the queues' usage",
        "close_session": "a job may be popped, and end, at any time",
        "submit": "all jobs exist from the start",
        "change_quota": "weights affect only the order of turns",
        "return_node": "removed nodes only reduce the room",
    },
)
