"""Matches the models that a job asks for, such as ``H100`` or ``A100|H100``, with the labels of the nodes.

Case does not matter. A name that no node has exactly means the models that have all its words, so ``h100`` selects
``NVIDIA-H100-PCIe``, but ``A10`` does not select ``A100``.
"""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Cluster, Constraints, Operator, Requirement
from reference.manifests.openb import MODEL_LABEL
from reference.simulation.traces.values import is_unknown

_LABELS: Final = (MODEL_LABEL, "nvidia.com/gpu.product")


@dataclass(frozen=True, slots=True)
class GpuModels:
    """``offered`` has the values of each label of models that some node has."""

    offered: Mapping[str, frozenset[str]]

    @classmethod
    def of(cls, cluster: Cluster) -> GpuModels:
        """Return the models of these nodes."""
        values = {key: frozenset(node.labels[key] for node in cluster.nodes if key in node.labels) for key in _LABELS}
        return cls({label: models for label, models in values.items() if models})

    def restrict(self, rules: Constraints, cell: str) -> Constraints:
        """Return ``rules`` for a job with this cell. Nodes that state no model do not restrict it."""
        asked = models_in(cell)
        if not (asked and self.offered):
            return rules
        requirements = []
        for label, offered in self.offered.items():
            models = {model for name in asked for model in _meant_by(name, offered)} or asked
            requirements.append(Requirement(label, Operator.IN, tuple(sorted(models))))
        first = requirements[0]
        if len(requirements) == len(first.values) == 1 and not rules.node_selector:
            return replace(rules, node_selector=((first.key, first.values[0]),))
        return replace(rules, affinity_terms=tuple((requirement,) for requirement in requirements))

    def missing(self, cell: str) -> set[str]:
        """Return the models of the cell that no node has."""
        offered = frozenset[str]().union(*self.offered.values())
        return {name for name in models_in(cell) if not _meant_by(name, offered)}


def models_in(cell: str) -> set[str]:
    """Return the names in a cell."""
    models = (model.strip() for model in re.split("[|,]", cell))
    return {model for model in models if not is_unknown(model) and model.lower() != "any"}


def _meant_by(name: str, offered: Collection[str]) -> set[str]:
    exact = {model for model in offered if model.lower() == name.lower()}
    return exact or {model for model in offered if _words(name) <= _words(model)}


def _words(model: str) -> set[str]:
    return set(re.split("[ _-]+", model.lower()))
