"""Lets a column of gangproof's own CSV choose the model of a job's GPUs.

A column ``model`` may as well name a neural network, so it counts only if some cell is a model that a node has.
A column ``gpu_model`` also counts if it asks for others, such as H100 in a cluster of A100s. Those jobs then wait.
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
_LIKE_A_MODEL: Final = re.compile(r"[a-z] ?\d")
"""As in T4 and RTX 4090, but not in ``shared``."""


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
        models = sorted({model for name in asked for model in _meant_by(name, self.offered)} or asked)
        return replace(rules, affinity_terms=((Requirement(self.label, Operator.IN, tuple(models)),),))

    def notes(self) -> Iterator[str]:
        """Yield a note on the models that no node has."""
        if missing := [name for name in self.asked if not _meant_by(name, self.offered)]:
            yield f"no node has the GPU model {sample(sorted(missing))}, which the column {self.name} asks for"


def model_column(file: str, text: str, head: tables.Header, cluster: Cluster) -> ModelColumn | None:
    """Return the column that names models of the nodes, if the table has one."""
    offers = {label: frozenset(n.labels[label] for n in cluster.nodes if label in n.labels) for label in _LABELS}
    for name in (column for pattern in _COLUMNS for column in head.columns if re.fullmatch(pattern, column.lower())):
        cells = {row[name] for _, row in tables.records(file, text, head, [name]) if not isinstance(row, int)}
        asked = frozenset(model for cell in cells for model in _models_in(cell))
        labels = [label for label, offered in offers.items() if any(_meant_by(model, offered) for model in asked)]
        if not labels and name.lower() != "model" and any(map(_LIKE_A_MODEL.search, asked)):
            labels = [label for label, offered in offers.items() if offered]
        if labels:
            return ModelColumn(name, labels[0], offers[labels[0]], asked)
    return None


def _meant_by(name: str, offered: frozenset[str]) -> set[str]:
    """The model with this name, or else those that have it as a word, as ``NVIDIA-H100-PCIe`` has ``h100``."""
    exact = {model for model in offered if model.lower() == name}
    return exact or {model for model in offered if name in re.split("[ _-]", model.lower())}


def _models_in(cell: str) -> set[str]:
    models = (model.strip() for model in cell.lower().split("|"))
    return {model for model in models if not is_unknown(model) and model != "any"}
