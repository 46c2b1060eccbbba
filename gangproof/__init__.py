"""The Python API: one function for each command.

    import gangproof

    gangproof.explain_pending("cluster.json").pending
    gangproof.check("gang", apps=4, time_limit=60).outcome

A function's module is imported on first use, so importing `gangproof` loads no solver.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Final

from gangproof.runtime import cells as _cells
from gangproof.runtime import shared_names as _shared_names
from gangproof.runtime.errors import UserError, explain_platform
from gangproof.runtime.shadowing import explain_shadowing

if TYPE_CHECKING:
    from gangproof.designs.check.api import check, simulate
    from gangproof.designs.conform.api import conform
    from gangproof.designs.diff.api import diff
    from gangproof.designs.drivers.api import fuzz_driver
    from gangproof.designs.explain import explain
    from gangproof.designs.export import export, state_graph
    from gangproof.designs.mutants.api import list_mutants, mutants
    from gangproof.designs.prove.api import prove, verify_certificate
    from gangproof.designs.replay import replay
    from gangproof.designs.slice import check_slice
    from gangproof.designs.specs import Spec, combine, list_specs, machine, vary
    from gangproof.designs.stepping import run, show
    from gangproof.designs.sweeps.api import sweep
    from gangproof.inputs.example import example, examples
    from gangproof.inputs.loading import load
    from gangproof.output.answer import to_json
    from gangproof.placements.allocation.api import allocation_curves
    from gangproof.placements.compare.api import compare
    from gangproof.placements.fuzz.api import fuzz
    from gangproof.placements.over_time.api import compare_over_time
    from gangproof.placements.place.api import place
    from gangproof.placements.rankings.api import rank
    from gangproof.placements.scenario.api import scenario
    from gangproof.placements.schedule.api import schedule
    from gangproof.placements.simulate.api import simulate_cluster
    from gangproof.placements.worst_case.api import worst_case
    from gangproof.review.api import review_cluster
    from gangproof.review.lint.api import lint
    from gangproof.review.pending.api import explain_pending
    from gangproof.review.snapshots.api import snapshot
    from gangproof.review.snapshots.snapshot_ray import snapshot_ray
    from gangproof.review.whatif.api import what_if
    from model.parameters.ranges.between import Between
    from model.results.verdict import Outcome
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
    "gangproof.placements.allocation.api": ("allocation_curves",),
    "gangproof.designs.check.api": ("check", "simulate"),
    "gangproof.placements.compare.api": ("compare",),
    "gangproof.designs.conform.api": ("conform",),
    "gangproof.designs.diff.api": ("diff",),
    "gangproof.inputs.example": ("example", "examples"),
    "gangproof.designs.explain": ("explain",),
    "gangproof.designs.export": ("export", "state_graph"),
    "gangproof.placements.fuzz.api": ("fuzz",),
    "gangproof.designs.drivers.api": ("fuzz_driver",),
    "gangproof.inputs.loading": ("load",),
    "gangproof.review.lint.api": ("lint",),
    "gangproof.designs.mutants.api": ("list_mutants", "mutants"),
    "gangproof.placements.over_time.api": ("compare_over_time",),
    "gangproof.review.pending.api": ("explain_pending",),
    "gangproof.placements.place.api": ("place",),
    "gangproof.designs.prove.api": ("prove", "verify_certificate"),
    "gangproof.placements.rankings.api": ("rank",),
    "gangproof.designs.replay": ("replay",),
    "gangproof.review.api": ("review_cluster",),
    "gangproof.placements.scenario.api": ("scenario",),
    "gangproof.placements.schedule.api": ("schedule",),
    "gangproof.placements.simulate.api": ("simulate_cluster",),
    "gangproof.designs.slice": ("check_slice",),
    "gangproof.designs.specs": ("Spec", "combine", "list_specs", "machine", "vary"),
    "gangproof.designs.stepping": ("run", "show"),
    "gangproof.designs.sweeps.api": ("sweep",),
    "gangproof.review.snapshots.snapshot_ray": ("snapshot_ray",),
    "gangproof.review.snapshots.api": ("snapshot",),
    "gangproof.placements.worst_case.api": ("worst_case",),
    "gangproof.output.answer": ("to_json",),
    "gangproof.review.whatif.api": ("what_if",),
    "model.parameters.ranges.between": ("Between",),
    "model.results.verdict": ("Outcome",),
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
