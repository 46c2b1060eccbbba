"""Recognises a column that seems to hold a count or a resource, under a name that is not read.

To ignore ``num_gpus`` would let every job fit, and to ignore ``replicas`` would shrink it to one pod. Its unit is
unknown, so the readers refuse such a column, and say which name to give it.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from typing import Final

from reference.cluster import MEMORY, VCORE
from reference.errors import is_typo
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
_OTHER_WORDS: Final = frozenset(
    {"arrival_ns", "arrival_us", "duration_ns", "duration_us", "mode", "node", "queued", "stat", "stats"}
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


def misspelt(column: str, names: Collection[str]) -> str | None:
    """Return the name that the column was probably meant to have."""
    word = column.lower()
    return None if word in _OTHER_WORDS else min((name for name in names if is_typo(word, name)), default=None)


def resource_columns(resources: Collection[str]) -> set[str]:
    """Return the usual columns of these resources."""
    found = {"gpus": any(map(is_gpu, resources)), "cpus": VCORE in resources, "memory_gib": MEMORY in resources}
    return {column for column, is_there in found.items() if is_there}


def likely_mapping(columns: Sequence[str]) -> dict[str, str]:
    """Return the ``--column`` that probably reads a table of jobs, for its user to check."""
    mapping: dict[str, str] = {}
    for column in sorted(columns, key=lambda column: column not in ("name", "members", *_RESOURCE_WORDS)):
        plain = re.sub(r"[^a-z]", "", column.lower())
        usual = (
            None
            if re.search("type|model|name|util|hours|time|(gpu|v)(mem|ram)", plain)
            else resource_column_like(column)
        )
        if usual:
            field = "total_" * ("total" in plain) + usual.removesuffix("_gib")
            unit = _likely_unit(plain) if usual == "memory_gib" else ":milli" * ("milli" in plain)
            if mapping.keys().isdisjoint({field.removeprefix("total_"), f"total_{field}"}):
                mapping.setdefault(field, column + unit)
        elif is_like_count(column):
            mapping.setdefault("members", column)
        elif re.fullmatch("(job)?(name|id)|job", plain):
            mapping.setdefault("name", column)
        elif column in ("queue", "priority_value", "gpu_model"):
            mapping[column.removesuffix("_value")] = column
    return mapping


def _likely_unit(column: str) -> str:
    return ":MiB" if re.search("mi?b", column) else ":B" if "bytes" in column else ":GiB"
