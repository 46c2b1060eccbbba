"""Reads a table of throughputs: the steps per second of a job that runs alone, by GPU type, job type and size."""

import re
from fractions import Fraction
from typing import Final

from reference.cluster import Cluster
from reference.errors import InputError
from reference.manifests.openb import MODEL_LABEL
from reference.parsing import tables
from reference.parsing.document import Field
from reference.parsing.roots import json_field

_NEEDED: Final = ("job_type", "scale_factor", "steps_per_second")
_COLUMNS: Final = ("gpu", *_NEEDED)
_LABELS: Final = (MODEL_LABEL, "nvidia.com/gpu.product")

Throughputs = dict[tuple[str, int], Fraction]
"""By job type and scale factor."""


def read_throughputs(file: str, text: str, cluster: Cluster, gpu_type: str | None = None) -> Throughputs:
    """Return the rates on ``gpu_type``, by default the only type of the table or of the nodes. Raises InputError."""
    by_type = _of_json(json_field(text, file)) if text.lstrip()[:1] == "{" else _of_table(file, text, gpu_type)
    if gpu_type is None and len(by_type) == 1:
        return next(iter(by_type.values()))
    if (chosen := (gpu_type or _type_of_nodes(cluster, set(by_type))).lower()) not in by_type:
        what = f"no row has the GPU type {gpu_type!r}" if gpu_type else "the nodes do not say which GPU type applies"
        raise InputError(f"{what}; set --gpu-type to one of {', '.join(by_type) or 'its rows'}", "", file)
    return by_type[chosen]


def _of_table(file: str, text: str, gpu_type: str | None) -> dict[str, Throughputs]:
    head = tables.header(text, _COLUMNS)
    if not set(_NEEDED) <= set(head.columns):
        raise InputError("no table of throughputs", f"CSV with the columns {', '.join(_COLUMNS)}", file, 1)
    by_type: dict[str, Throughputs] = {}
    for row in tables.rows(file, text, head, _COLUMNS):
        cells = row.string_map()
        if not (size := tables.whole_number(cells["scale_factor"])):
            raise row.child("scale_factor", cells["scale_factor"]).error("a whole number, 1 or more")
        rate = _rate(row.child("steps_per_second", cells["steps_per_second"]))
        rates = by_type.setdefault(cells.get("gpu", gpu_type or "").lower(), {})
        if rates.setdefault((cells["job_type"], size), rate) != rate:
            raise row.invalid(f"{cells['job_type']!r} with {size} workers has two throughputs")
    return by_type


def _of_json(root: Field) -> dict[str, Throughputs]:
    """Read Gavel's own file. For each job, it has the rate beside each other job, and beside ``null`` if alone."""
    by_type: dict[str, Throughputs] = {}
    for gpu, jobs in root.members():
        rates = by_type.setdefault(gpu.lower(), {})
        for key, beside in jobs.members("the throughputs by job"):
            if not (found := re.fullmatch(r"\('(.*)', ([0-9]{1,9})\)", key)):
                raise beside.error("a job type and a size, such as ('CycleGAN', 1)", repr(key), of_key=True)
            rates[found[1], int(found[2])] = _rate(beside.need("null", "the steps per second of the job alone"))
    return by_type


def _rate(cell: Field) -> Fraction:
    if not re.fullmatch(r"[0-9]{1,12}(\.[0-9]{0,30})?([eE][+-]?[0-9]{1,2})?", text := str(cell.value)):
        raise cell.error("a number such as 4.79")
    return Fraction(text)


def _type_of_nodes(cluster: Cluster, types: set[str]) -> str:
    """Return the type that is a part of every node's model, as ``v100`` is of ``V100M32``, or an empty string."""
    models = {node.labels[key].lower() for node in cluster.nodes for key in _LABELS if key in node.labels}
    common = [each for each in types if all(re.search(re.escape(each) + "(?![0-9])", model) for model in models)]
    return common[0] if len(common) == 1 else ""
