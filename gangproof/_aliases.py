"""Keeps the import paths of earlier releases working after a module or a name has moved."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType
from typing import Final

RENAMED: Final[dict[str, str]] = {
    "gangproof.text.amounts": "gangproof.render.amounts",
    "gangproof.text.conformance": "gangproof.render.conformance",
    "gangproof.text.coverage": "gangproof.render.coverage",
    "gangproof.text.explain": "gangproof.render.explain",
    "gangproof.text.metrics": "gangproof.render.metrics",
    "gangproof.text.mutants": "gangproof.render.mutants",
    "gangproof.text.placement": "gangproof.render.placement",
    "gangproof.text.proof": "gangproof.render.proof",
    "gangproof.text.simulation": "gangproof.render.simulation",
    "gangproof.text.sweep": "gangproof.render.sweep",
    "gangproof.text.verdict": "gangproof.render.verdict",
    "gangproof.witness_rows": "gangproof.render.witness",
    "model.proof_limits": "model.limits",
    "model.query_holders": "model.query.holders",
    "model.semantics_expressions": "model.semantics.expressions",
    "model.semantics_liveness": "model.semantics.liveness",
    "reference.schedulers.yunikorn.books": "reference.schedulers.yunikorn.partition_state",
    "reference.schedulers.yunikorn.current.books": "reference.schedulers.yunikorn.current.partition_state",
    "reference.schedulers.yunikorn.scenario_expect": "reference.schedulers.yunikorn.scenario.expect",
    "reference.schedulers.yunikorn.scenario_shim": "reference.schedulers.yunikorn.scenario.shim",
    "reference.strategies_rich": "reference.strategies.rich",
    "solver_placement.classes.hopeless": "solver_placement.classes.presolve",
    "solver_placement.formulations.model_cpsat": "solver_placement.formulations.cpsat",
    "solver_placement.formulations.model_patterns": "solver_placement.formulations.patterns",
    "specs.editions": "specs._support.editions",
    "specs.families": "specs._support.families",
    "specs.loading": "specs._support.loading",
    "specs.logs": "specs._support.logs",
    "specs.own_mutants": "specs._support.own_mutants",
    "specs.parameters": "specs._support.parameters",
    "specs.ray.museum": "specs.ray.upstream_bugs",
    "specs.replaying": "specs._support.replaying",
    "specs.sessions": "specs._support.sessions",
    "specs.slice_check": "specs._support.slices.check",
    "specs.slice_follows": "specs._support.slices.follows",
    "specs.slice_view": "specs._support.slices.view",
    "specs.slicing": "specs._support.slices",
    "specs.trials": "specs._support.trials",
    "specs.user_files": "specs._support.user_files",
    "specs.walking": "specs._support.walking",
}
"""The new name of each module that moved as a whole."""

MOVED: Final[dict[str, dict[str, list[str]]]] = {
    "gangproof.answers": {"gangproof.render.text": ["percent"]},
    "gangproof.cluster_simulation": {"gangproof.render.cluster_simulation": ["span"]},
    "gangproof.commands.review_": {"gangproof.systems": ["SYSTEMS"]},
    "gangproof.commands.schedule_": {"gangproof.api.inputs": ["RAY"]},
    "gangproof.inputs": {"gangproof.systems": ["STAND_INS"], "gangproof.commands.options": ["cluster_input"]},
    "gangproof.interrupts": {"gangproof.commands.terminal": ["Interrupts"]},
    "gangproof.namespace_usage": {"gangproof.api.usage": ["Usage", "usage"], "gangproof.render.usage": ["usage_text"]},
    "gangproof.output": {
        "gangproof.render.text": ["WIDTH", "paragraph", "table"],
        "gangproof.commands.terminal": ["warn"],
    },
    "gangproof.ray_decision": {"gangproof.render.ray": ["NAMES"]},
    "gangproof.review.summary": {"gangproof.render.answers.review": ["changes_json", "review_json"]},
    "gangproof.sizes": {"gangproof.api.arguments": ["bytes_of"], "gangproof.commands.options": ["Seconds"]},
    "gangproof.text": {},
    "gangproof.text.any_size": {
        "gangproof.api.prove": ["without_slice"],
        "gangproof.render.any_size": ["any_size_text"],
    },
    "gangproof.text.progress": {"gangproof.commands.terminal": ["Bar"]},
    "gangproof.trace_output": {"gangproof.render.trace": ["trace_text"]},
    "model.explore.liveness.core": {
        "model.explore.liveness.fair": ["Demanded", "Masks", "any_bit", "demanded_of", "edges_of"],
        "model.explore.search.edges": ["smallest"],
    },
    "model.language.displayed": {"model.notebook": ["Displayed"]},
    "reference.manifests.applications": {"reference.manifests.gangs": ["MAX_WEIGHT", "weight_of"]},
    "reference.manifests.document": {
        "reference.parsing.document": [
            "Document",
            "E",
            "Field",
            "ManifestError",
            "T",
            "describe",
            "embedded_json",
            "embedded_position",
            "embedded_yaml",
            "json_field",
            "row_field",
            "value_field",
            "yaml_fields",
        ]
    },
    "reference.manifests.elastic_quotas": {"reference.manifests.kubernetes.elastic_quotas": ["PARENT", "read_quotas"]},
    "reference.manifests.files": {
        "reference.parsing.files": ["MAX_BYTES", "SUFFIXES", "decode", "find_files", "format_of", "read_text"]
    },
    "reference.manifests.hypernodes": {
        "reference.manifests.volcano.hypernodes": ["GROUP", "HyperNodes", "read_hypernodes"]
    },
    "reference.manifests.json_text": {"reference.parsing.json_text": ["JsonPositions", "MAX_DEPTH", "parse_json"]},
    "reference.manifests.kai": {
        "reference.manifests.kai.gangs": ["KaiGangs", "MOST_LEVELS", "NOT_PREEMPTIBLE", "POD_GROUP", "SUB_GROUP"]
    },
    "reference.manifests.kai_queues": {
        "reference.manifests.kai.queues": ["GPU", "GROUP", "UNLIMITED", "read_kai_queues"]
    },
    "reference.manifests.kueue": {
        "reference.manifests.kueue.gangs": ["KueueGangs", "MIN_PARALLELISM", "PRIORITY_CLASS", "QUEUE_NAME"],
        "reference.manifests.topologies": ["read_topologies"],
    },
    "reference.manifests.kueue_queues": {
        "reference.manifests.kueue.queues": ["Flavor", "GROUP", "KueueQueues", "Quotas", "read_kueue_queues"]
    },
    "reference.manifests.native": {
        "reference.manifests.native.read": [
            "FORMAT",
            "MARK",
            "note_places",
            "read_application",
            "read_native",
            "read_node",
            "read_resources",
        ]
    },
    "reference.manifests.native_write": {"reference.manifests.native.write": ["to_native"]},
    "reference.manifests.pod_groups": {
        "reference.manifests.kubernetes.pod_groups": ["COSCHEDULING", "GROUP", "LABELS", "MOST_LEVELS", "PodGroups"]
    },
    "reference.manifests.pods": {
        "reference.manifests.yunikorn.labels": ["DOMAIN", "TASK_GROUPS"],
        "reference.manifests.kai.gangs": ["QUEUE_LABELS"],
        "reference.manifests.gangs": ["WEIGHT"],
        "reference.manifests.requests": ["effective_request"],
    },
    "reference.manifests.position": {
        "reference.parsing.position": [
            "NO_CHILDREN",
            "NO_KEYS",
            "Path",
            "Position",
            "Spot",
            "Step",
            "SyntaxProblem",
            "path_text",
            "position_of",
            "steps_of",
        ]
    },
    "reference.manifests.queue_parts": {
        "reference.manifests.yunikorn.queue_parts": [
            "SORT_POLICY",
            "UINT64_MAX",
            "count_of",
            "flag",
            "only_keys",
            "queue_resources",
            "read_properties",
        ]
    },
    "reference.manifests.queue_source": {
        "reference.manifests.yunikorn.queue_source": ["CONFIG_MAP", "KEY", "carried_config", "find_queues"]
    },
    "reference.manifests.queues": {
        "reference.manifests.yunikorn.queues": [
            "DEFAULT_QUEUE",
            "QueueConfig",
            "ROOT",
            "default_queues",
            "node_sort_type",
            "read_queue_config",
        ]
    },
    "reference.manifests.systems": {"reference.manifests.kueue.system": ["UNMANAGED"]},
    "reference.manifests.tables": {"reference.parsing.tables": ["header", "rows", "whole_number"]},
    "reference.manifests.taskgroups": {
        "reference.manifests.yunikorn.task_groups": [
            "DEFAULT_TIMEOUT_SECONDS",
            "INT32_MAX",
            "read_policy",
            "read_task_groups",
        ]
    },
    "reference.manifests.templates": {"reference.framework.neighbourhood": ["K"]},
    "reference.manifests.users": {
        "reference.manifests.yunikorn.users": [
            "Inherited",
            "Stated",
            "USER_INFO",
            "USER_LABEL",
            "check_nesting",
            "read_limits",
            "user_of",
        ]
    },
    "reference.manifests.volcano": {
        "reference.manifests.volcano.pod_groups": ["GROUP_NAMES"],
        "reference.manifests.volcano.gangs": ["QUEUE_NAME", "TASK", "VolcanoGangs"],
    },
    "reference.manifests.volcano_queues": {
        "reference.manifests.volcano.queues": [
            "DEFAULT",
            "GROUP",
            "NAMESPACE_WEIGHT",
            "namespace_weight",
            "read_queues",
        ]
    },
    "reference.manifests.yaml_text": {
        "reference.parsing.yaml_text": ["FREE_VALUES", "MAX_DEPTH", "MAX_GROWTH", "parse_yaml"]
    },
    "reference.manifests.yunikorn_dump": {
        "reference.manifests.yunikorn.dump": ["Dump", "is_state_dump", "read_dump_node", "read_dump_queues"]
    },
    "reference.schedulers.kubernetes.affinity": {
        "reference.framework.neighbourhood": ["HARD_POD_AFFINITY_WEIGHT"],
        "reference.framework.scores": ["MAX_SCORE"],
    },
    "reference.schedulers.kubernetes.api": {"reference.framework.neighbourhood": ["selects"]},
    "reference.schedulers.kubernetes.scores": {
        "reference.framework.scores": ["MAX_SCORE", "intolerable_taints", "normalised"]
    },
    "reference.schedulers.kubernetes.spread": {"reference.framework.scores": ["HOSTNAME", "MAX_SCORE"]},
    "reference.schedulers.neighbourhood": {"reference.framework.neighbourhood": ["Filter", "Neighbourhood"]},
    "reference.schedulers.volcano.batch": {"reference.schedulers.volcano.installation": ["plugin_for", "queues_of"]},
    "reference.validate_gangs": {
        "reference.validate.gangs": ["Fault", "apart", "groups_below", "no_pod", "shares_fit", "whole_gang"]
    },
    "reference.validate_matching": {"reference.validate.matching": ["matches", "off_by_labels", "why_not"]},
    "reference.validate_moves": {"reference.validate.moves": ["as_placed"]},
    "reference.validate_neighbours": {
        "reference.validate.neighbours": ["Broken", "Pods", "Select", "neighbours_broken"]
    },
    "reference.validate_users": {"reference.validate.users": ["limits_broken"]},
}
"""For each old module, the modules that define its names. An empty entry is a package whose modules have all moved."""

RESPELLED: Final = frozenset(
    {
        "gangproof.review.build",
        "gangproof.sweeps.grid",
        "model.conform.changes",
        "model.conform.log",
        "model.explore.coverage.blocked",
        "model.explore.coverage.distinct",
        "model.explore.layout",
        "model.explore.search.growth",
        "model.explore.symmetry.classes",
        "model.explore.traces.simplest",
        "model.export.graph",
        "model.language.checks",
        "model.language.data.bag",
        "model.limits",
        "model.lowering.lower",
        "model.prove.any_size.ground",
        "model.prove.any_size.uses",
        "model.prove.certificate.read",
        "model.prove.orderings",
        "model.prove.strengthen.cover",
        "model.prove.strengthen.schema",
        "reference.cluster",
        "reference.cluster.cluster",
        "reference.cluster.neighbours",
        "reference.manifests.slices",
        "reference.schedulers",
        "reference.schedulers.kubernetes",
        "reference.schedulers.kubernetes.api",
        "reference.schedulers.kubernetes.batch",
        "reference.schedulers.kueue",
        "reference.schedulers.limits",
        "reference.schedulers.ray.as_cluster",
        "reference.schedulers.volcano",
        "reference.schedulers.volcano.batch",
        "reference.schedulers.yunikorn",
        "reference.schedulers.yunikorn.batch",
        "reference.schedulers.yunikorn.current.batch",
        "reference.simulation.schedulers",
        "solver_placement.classes.arrange",
        "solver_placement.classes.launches",
        "solver_placement.classes.one_per_node",
        "solver_placement.classes.options",
        "solver_placement.classes.queue_rows",
        "solver_placement.classes.sizes",
        "solver_placement.explain",
        "solver_placement.explain.explain",
        "solver_placement.formulations.layouts",
        "solver_placement.formulations.neighbour_rows",
        "solver_placement.formulations.patterns",
        "solver_placement.methods.columns.knapsack",
        "solver_placement.methods.phase",
        "solver_placement.methods.pooled",
        "solver_placement.objectives.fragmentation",
        "solver_placement.objectives.goals",
        "solver_placement.phases.filling",
        "solver_placement.phases.lexicographic",
        "solver_placement.phases.windows",
        "solver_placement.solve",
        "specs._support.slices.check",
        "specs.composite.parameters",
        "specs.predicate_cache.parameters",
        "specs.ray.parameters",
        "specs.volcano.parameters",
        "specs.yunikorn.current.parameters",
        "specs.yunikorn.seed.parameters",
    }
)
"""The modules with names that `new_spelling` changes."""


def new_spelling(name: str) -> str:
    """Return the current spelling of a released name."""
    if name.startswith("MOST_"):
        return "MAX_" + name.removeprefix("MOST_")
    return {"KNOWS": "SUPPORTED_FEATURES", "Neighbours": "InterPodConstraints"}.get(name, name)


class _Loader(SourceFileLoader):
    """Loads the old module if it still exists, and resolves its moved names on first use."""

    def exec_module(self, module: ModuleType) -> None:
        def moved(name: str) -> object:
            current = new_spelling(name)
            for target, names in MOVED.get(self.name, {}).items():
                if name in names:
                    found = importlib.import_module(target)
                    return getattr(found, name if hasattr(found, name) else current)
            if current in vars(module):
                return vars(module)[current]
            raise AttributeError(f"module {self.name!r} has no attribute {name!r}")

        if self.path:
            super().exec_module(module)
        vars(module)["__getattr__"] = moved


class _RenamedLoader(SourceFileLoader):
    """Makes the old name refer to the new module itself."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[self.name] = importlib.import_module(RENAMED[self.name])


class _Finder:
    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name not in MOVED and name not in RENAMED and name not in RESPELLED:
            return None
        spec = PathFinder.find_spec(name, path)
        if name in RENAMED:  # a user's own module of that name wins
            return spec or ModuleSpec(name, _RenamedLoader(name, ""))
        spec = spec or ModuleSpec(name, None, is_package=MOVED.get(name) == {})
        spec.loader = _Loader(name, spec.origin or "")
        return spec


def install() -> None:
    """Make the old paths importable."""
    if _Finder not in sys.meta_path:
        sys.meta_path.insert(0, _Finder)
