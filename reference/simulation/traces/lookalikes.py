"""Recognises a column that seems to hold a count or a resource, under a name that is not read.

To ignore ``num_gpus`` would let every job fit, and to ignore ``replicas`` would shrink it to one pod. Its unit is
unknown, so the readers refuse such a column, and say which name to give it.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import Final

from reference.cluster import MEMORY, VCORE
from reference.manifests.quantity import is_gpu

_RESOURCE_WORDS: Final = {
    "gpus": "gpu|accelerator",
    "cpus": "cpu|(?<!s)core",
    "memory_gib": "mem(?!ber)|(?<![a-z])ram",
}
"""The column to write for each resource, and the words by which others seem to mean it."""
_COUNT: Final = re.compile(
    r"count|quantity|qty|(gang|world)size"
    r"|(n|num|numberof)?(pods?|replicas?|workers?|members?|nodes|instances|tasks|machines|servers)"
    r"|(pod|replica|worker|member|node|instance|task)s?(count|num)"
)


def is_amount(text: str) -> bool:
    """Return whether a cell is a number, with or without a short unit."""
    return bool(re.fullmatch(r"[\d.,]+ ?[a-zA-Z]{0,3}", text))


def is_like_count(column: str) -> bool:
    """Return whether the column seems to count pods or nodes."""
    return bool(_COUNT.fullmatch(re.sub(r"[^a-z]", "", column.lower())))


def resource_column_like(column: str) -> str | None:
    """Return the usual column of the resource that this one seems to hold."""
    return next((usual for usual, words in _RESOURCE_WORDS.items() if re.search(words, column.lower())), None)


def resource_columns(resources: Collection[str]) -> set[str]:
    """Return the usual columns of these resources."""
    found = {"gpus": any(map(is_gpu, resources)), "cpus": VCORE in resources, "memory_gib": MEMORY in resources}
    return {column for column, is_there in found.items() if is_there}
