"""Lets a column of gangproof's own CSV choose the model of a job's GPUs.

A column ``model`` may as well name a neural network, so it counts only if some cell is a model that a node has.
A column ``gpu_model`` also counts if it asks for others, such as H100 in a cluster of A100s. Those jobs then wait.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Cluster, Constraints, Operator, Requirement
from reference.errors import sample
from reference.manifests.openb import MODEL_LABEL
from reference.parsing import tables
from reference.simulation.traces.values import is_unknown

_COLUMNS: Final = ("gpu[ _-]?model", "gpu[ _-]?(type|product)", "accelerator([ _-]?type)?", "model")
_LABELS: Final = (MODEL_LABEL, "nvidia.com/gpu.product")
_LIKE_A_MODEL: Final = re.compile(r"[a-z] ?\d")
"""As in T4 and RTX 4090, but not in ``shared``."""


@dataclass(frozen=True, slots=True)
class ModelColumn:
    """A column whose cells, such as ``H100`` or ``A100|H100``, name models that the nodes have in a label."""

    name: str
    offered: Mapping[str, frozenset[str]]
    """The values of each label that some node has."""
    asked: frozenset[str]

    def restrict(self, rules: Constraints, cell: str) -> Constraints:
        """Return ``rules`` for a job with this cell. The case of a model does not matter."""
        if not (asked := _models_in(cell)):
            return rules
        terms = []
        for label, offered in self.offered.items():
            models = {model for name in asked for model in _meant_by(name, offered)} or asked
            terms.append((Requirement(label, Operator.IN, tuple(sorted(models))),))
        return replace(rules, affinity_terms=tuple(terms))

    @property
    def missing(self) -> frozenset[str]:
        """The models that some job asks for, and no node has."""
        offered = frozenset[str]().union(*self.offered.values())
        return frozenset(name for name in self.asked if not _meant_by(name, offered))

    def notes(self) -> Iterator[str]:
        """Yield a note on the missing models."""
        if missing := self.missing:
            yield f"no node has the GPU model {sample(sorted(missing))}, which the column {self.name} asks for"


def model_column(file: str, text: str, head: tables.Header, cluster: Cluster) -> ModelColumn | None:
    """Return the column that names models of the nodes, if the table has one."""
    values = {label: frozenset(n.labels[label] for n in cluster.nodes if label in n.labels) for label in _LABELS}
    offered = {label: models for label, models in values.items() if models}
    if not offered:
        return None
    for name in (column for pattern in _COLUMNS for column in head.columns if re.fullmatch(pattern, column.lower())):
        cells = {row[name] for _, row in tables.records(file, text, head, [name]) if not isinstance(row, int)}
        column = ModelColumn(name, offered, asked=frozenset(model for cell in cells for model in _models_in(cell)))
        names_gpus = name.lower() != "model" and any(map(_LIKE_A_MODEL.search, column.asked))
        if names_gpus or column.missing != column.asked:
            return column
    return None


def _meant_by(name: str, offered: frozenset[str]) -> set[str]:
    """The model with this name, or else those that have its words, as ``NVIDIA-H100-PCIe`` has ``h100 pcie``."""
    exact = {model for model in offered if model.lower() == name}
    return exact or {model for model in offered if _words(name) <= _words(model)}


def _words(model: str) -> set[str]:
    return set(re.split("[ _-]+", model.lower()))


def _models_in(cell: str) -> set[str]:
    models = (model.strip() for model in re.split("[|,]", cell.lower()))
    return {model for model in models if not is_unknown(model) and model != "any"}
