"""Reads a table of throughputs: the steps per second of a job that runs alone, by GPU type, job type and size."""

from __future__ import annotations

import re
from fractions import Fraction
from pathlib import Path
from typing import Final

from reference.cluster import Cluster
from reference.errors import InputError
from reference.manifests.openb import MODEL_LABEL
from reference.parsing import tables
from reference.parsing.files import read_text

_NEEDED: Final = ("job_type", "scale_factor", "steps_per_second")
_COLUMNS: Final = ("gpu", *_NEEDED)
_LABELS: Final = (MODEL_LABEL, "nvidia.com/gpu.product")

Throughputs = dict[tuple[str, int], Fraction]
"""By job type and scale factor."""


def read_throughputs(path: Path | str, cluster: Cluster, gpu_type: str | None = None) -> Throughputs:
    """Return the rates on ``gpu_type``, by default the only type of the table or of the nodes. Raises InputError."""
    file, text = str(path), read_text(Path(path))
    head = tables.header(text, _COLUMNS)
    if not set(_NEEDED) <= set(head.columns):
        raise InputError("no table of throughputs", f"CSV with the columns {', '.join(_COLUMNS)}", file, 1)
    by_type: dict[str, Throughputs] = {}
    for row in tables.rows(file, text, head, _COLUMNS):
        cells = row.string_map()
        if not (size := tables.whole_number(cells["scale_factor"])):
            raise row.child("scale_factor", cells["scale_factor"]).error("a whole number, 1 or more")
        if not re.fullmatch(r"[0-9]{1,12}(\.[0-9]{0,30})?([eE][+-]?[0-9]{1,2})?", rate := cells["steps_per_second"]):
            raise row.child("steps_per_second", rate).error("a number such as 4.79")
        rates = by_type.setdefault(cells.get("gpu", gpu_type or "").lower(), {})
        if rates.setdefault((cells["job_type"], size), Fraction(rate)) != Fraction(rate):
            raise row.invalid(f"{cells['job_type']!r} with {size} workers has two throughputs")
    if gpu_type is None and len(by_type) == 1:
        return next(iter(by_type.values()))
    if (chosen := (gpu_type or _type_of_nodes(cluster, set(by_type))).lower()) not in by_type:
        what = f"no row has the GPU type {gpu_type!r}" if gpu_type else "the nodes do not say which GPU type applies"
        raise InputError(f"{what}; set --gpu-type to one of {', '.join(by_type) or 'its rows'}", "", file)
    return by_type[chosen]


def _type_of_nodes(cluster: Cluster, types: set[str]) -> str:
    """Return the type that is a part of every node's model, as ``v100`` is of ``V100M32``, or an empty string."""
    models = {node.labels[key].lower() for node in cluster.nodes for key in _LABELS if key in node.labels}
    common = [each for each in types if all(re.search(re.escape(each) + "(?![0-9])", model) for model in models)]
    return common[0] if len(common) == 1 else ""
