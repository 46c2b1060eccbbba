"""Lets a column of gangproof's own CSV choose the model of a job's GPUs.

A column ``model`` may as well name a neural network, so it counts only if some cell is a model that a node has.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Cluster, Constraints, Operator, Requirement
from reference.errors import sample
from reference.manifests.openb import MODEL_LABEL
from reference.parsing import tables
from reference.simulation.traces.values import is_unknown

_COLUMNS: Final = ("gpu[ _-]?model", "gpu[ _-]?type", "model")
_LABELS: Final = (MODEL_LABEL, "nvidia.com/gpu.product")


@dataclass(frozen=True, slots=True)
class ModelColumn:
    """A column whose cells, such as ``H100`` or ``A100|H100``, are values of the nodes' ``label``."""

    name: str
    label: str
    offered: frozenset[str]
    asked: frozenset[str]

    def restrict(self, rules: Constraints, cell: str) -> Constraints:
        """Return ``rules`` for a job with this cell. The case of a model does not matter."""
        if not (asked := _models_in(cell)):
            return rules
        models = sorted(model for model in self.offered if model.lower() in asked) or sorted(asked)
        return replace(rules, affinity_terms=((Requirement(self.label, Operator.IN, tuple(models)),),))

    def notes(self) -> Iterator[str]:
        """Yield a note on the models that no node has."""
        if missing := self.asked - {model.lower() for model in self.offered}:
            yield f"no node has the GPU model {sample(sorted(missing))}, which the column {self.name} asks for"


def model_column(file: str, text: str, head: tables.Header, cluster: Cluster) -> ModelColumn | None:
    """Return the column that names models of the nodes, if the table has one."""
    for name in (column for pattern in _COLUMNS for column in head.columns if re.fullmatch(pattern, column.lower())):
        cells = {row[name] for _, row in tables.records(file, text, head, [name]) if not isinstance(row, int)}
        asked = frozenset(model for cell in cells for model in _models_in(cell))
        for label in _LABELS:
            offered = frozenset(node.labels[label] for node in cluster.nodes if label in node.labels)
            if any(model.lower() in asked for model in offered):
                return ModelColumn(name, label, offered, asked)
    return None


def _models_in(cell: str) -> set[str]:
    models = (model.strip() for model in cell.lower().split("|"))
    return {model for model in models if not is_unknown(model) and model != "any"}
