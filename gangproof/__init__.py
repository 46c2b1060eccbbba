"""The Python API: one function for each command.

    import gangproof

    gangproof.explain_pending("cluster.json").pending
    gangproof.check("gang", apps=4, time_limit=60).outcome

A function's module is imported on first use, so importing `gangproof` loads no solver.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Final

from gangproof import _cells, _shared_names
from gangproof.errors import UserError, explain_platform
from gangproof.shadowing import explain_shadowing

if TYPE_CHECKING:
    from gangproof.api.check import check, simulate
    from gangproof.api.clusters.inputs import load
    from gangproof.api.compare import compare
    from gangproof.api.comparison.allocation import allocation_curves
    from gangproof.api.comparison.worst_case import worst_case
    from gangproof.api.conform import conform
    from gangproof.api.diff import diff
    from gangproof.api.example import example, examples
    from gangproof.api.explain import explain
    from gangproof.api.export import export, state_graph
    from gangproof.api.fuzz import fuzz
    from gangproof.api.lint import lint
    from gangproof.api.mutants import list_mutants, mutants
    from gangproof.api.pending import explain_pending
    from gangproof.api.place import place
    from gangproof.api.prove import prove, verify_certificate
    from gangproof.api.replay import replay
    from gangproof.api.scenario import scenario
    from gangproof.api.schedule import schedule
    from gangproof.api.simulate import simulate_cluster
    from gangproof.api.slice import check_slice
    from gangproof.api.specs import Spec, combine, list_specs, machine, vary
    from gangproof.api.stepping import run, show
    from gangproof.drivers.api import fuzz_driver
    from gangproof.rankings.api import rank
    from gangproof.render.answers import to_json
    from gangproof.review.api import review_cluster
    from gangproof.snapshots.api import snapshot
    from gangproof.snapshots.snapshot_ray import snapshot_ray
    from gangproof.sweeps.api import sweep
    from gangproof.sweeps.over_time import compare_over_time
    from gangproof.whatif.api import what_if
    from model.ranges.between import Between
    from model.verdict import Outcome
    from reference.cluster import (
        Application,
        Assignment,
        Cluster,
        CompositeGroup,
        Constraints,
        Eviction,
        EvictionRule,
        GangStyle,
        InterPodConstraints,
        Limit,
        Node,
        NodeType,
        Operator,
        Placement,
        PodAffinityTerm,
        Queue,
        QueueTree,
        Requirement,
        Resources,
        RunningPod,
        SpreadConstraint,
        Taint,
        TaintEffect,
        TaskGroup,
        Toleration,
        Topology,
        TopologyConstraint,
        User,
    )
    from reference.cluster.features import Feature
    from reference.external.errors import InvalidPlacement, PolicyError
    from reference.framework import Policy
    from reference.framework.context import Context, History
    from reference.schedulers.packing.scored import by_score

__version__ = "0.11.0"

_shared_names.install()
_cells.current_notebook()  # a cell may define helpers before anything else is imported

__all__ = [
    "Application", "Assignment", "Between", "Cluster", "CompositeGroup", "Context", "Eviction", "EvictionRule",
    "Feature", "History", "InvalidPlacement",
    "Node", "NodeType", "Outcome", "Placement", "Policy", "PolicyError", "Queue", "QueueTree", "Resources", "Spec",
    "TaskGroup", "TopologyConstraint", "UserError", "allocation_curves",
    "check", "check_slice", "combine", "compare", "conform", "diff", "example", "examples", "explain",
    "explain_pending", "export", "fuzz", "lint", "list_mutants", "list_specs", "load", "machine", "mutants", "place",
    "prove", "replay", "review_cluster", "run", "scenario", "schedule", "show", "simulate", "simulate_cluster",
    "snapshot", "snapshot_ray", "state_graph", "sweep", "to_json", "vary", "verify_certificate",
    "what_if", "compare_over_time", "fuzz_driver", "worst_case", "rank", "by_score",
    "Constraints", "GangStyle", "InterPodConstraints", "Limit", "Operator", "PodAffinityTerm", "Requirement",
    "RunningPod", "SpreadConstraint", "Taint", "TaintEffect", "Toleration", "Topology", "User",
]  # fmt: skip

_MODULES: Final = {
    "gangproof.api.comparison.allocation": ("allocation_curves",),
    "gangproof.api.check": ("check", "simulate"),
    "gangproof.api.compare": ("compare",),
    "gangproof.api.conform": ("conform",),
    "gangproof.api.diff": ("diff",),
    "gangproof.api.example": ("example", "examples"),
    "gangproof.api.explain": ("explain",),
    "gangproof.api.export": ("export", "state_graph"),
    "gangproof.api.fuzz": ("fuzz",),
    "gangproof.drivers.api": ("fuzz_driver",),
    "gangproof.api.clusters.inputs": ("load",),
    "gangproof.api.lint": ("lint",),
    "gangproof.api.mutants": ("list_mutants", "mutants"),
    "gangproof.sweeps.over_time": ("compare_over_time",),
    "gangproof.api.pending": ("explain_pending",),
    "gangproof.api.place": ("place",),
    "gangproof.api.prove": ("prove", "verify_certificate"),
    "gangproof.rankings.api": ("rank",),
    "gangproof.api.replay": ("replay",),
    "gangproof.review.api": ("review_cluster",),
    "gangproof.api.scenario": ("scenario",),
    "gangproof.api.schedule": ("schedule",),
    "gangproof.api.simulate": ("simulate_cluster",),
    "gangproof.api.slice": ("check_slice",),
    "gangproof.api.specs": ("Spec", "combine", "list_specs", "machine", "vary"),
    "gangproof.api.stepping": ("run", "show"),
    "gangproof.sweeps.api": ("sweep",),
    "gangproof.snapshots.snapshot_ray": ("snapshot_ray",),
    "gangproof.snapshots.api": ("snapshot",),
    "gangproof.api.comparison.worst_case": ("worst_case",),
    "gangproof.render.answers": ("to_json",),
    "gangproof.whatif.api": ("what_if",),
    "model.ranges.between": ("Between",),
    "model.verdict": ("Outcome",),
    "reference.cluster": (
        "Application", "Cluster", "CompositeGroup", "Node", "NodeType", "Queue", "QueueTree", "Resources", "TaskGroup",
        "Assignment", "Eviction", "EvictionRule", "Placement", "TopologyConstraint",
        "Constraints", "GangStyle", "InterPodConstraints", "Limit", "Operator", "PodAffinityTerm", "Requirement",
        "RunningPod", "SpreadConstraint", "Taint", "TaintEffect", "Toleration", "Topology", "User",
    ),
    "reference.cluster.features": ("Feature",),
    "reference.external.errors": ("InvalidPlacement", "PolicyError"),
    "reference.framework": ("Policy",),
    "reference.schedulers.packing.scored": ("by_score",),
    "reference.framework.context": ("Context", "History"),
}  # fmt: skip

if not TYPE_CHECKING:  # so that a type checker still reports a misspelt name

    @explain_shadowing()
    def __getattr__(name: str) -> object:
        if name == "review":
            return import_module("gangproof.review")
        for module, names in _MODULES.items():
            if name in names:
                with explain_platform(f"gangproof.{name}"):
                    return getattr(import_module(module), name)
        functions = ", ".join(public for public in __all__ if public.islower() and not public.startswith("_"))
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}; it has {functions}")

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
