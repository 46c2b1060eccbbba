"""Guesses what a column holds from its name, such as a count from ``replicas`` and GPUs from ``num_gpus``.

A guess helps to find the header and a row of totals, and suggests an option in a message. It never decides whether a
column is read or harmless.
"""

import difflib
import re
from collections.abc import Collection, Sequence
from typing import Final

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
_SIMILAR: Final = 0.85  # float: a likeness of names
"""This ratio of difflib allows one slip in a name of seven letters."""
_NO_REQUEST: Final = re.compile("type|model|name|util|hours|time|(gpu|v)(mem|ram)")


def is_like_count(column: str) -> bool:
    """Return whether the column seems to count pods or nodes."""
    return bool(_COUNT.fullmatch(_letters(column)))


def resource_column_like(column: str) -> str | None:
    """Return the usual column of the resource that this one seems to hold."""
    return next((usual for usual, words in _RESOURCE_WORDS.items() if re.search(words, column.lower())), None)


def likely_mapping(columns: Sequence[str], fields: Collection[str]) -> dict[str, str]:
    """Return the ``--column`` that probably reads these columns of jobs into some of the ``fields``."""
    mapping: dict[str, str] = {}
    for column in columns:
        field, unit = _likely_field(column, fields)
        taken = {name.removeprefix("total_") for name in mapping}
        if field in fields and field.removeprefix("total_") not in taken:
            mapping[field] = column + unit
    return mapping


def _likely_field(column: str, fields: Collection[str]) -> tuple[str, str]:
    """Return the field, and the suffix for its unit."""
    letters = _letters(column)
    if spellings := difflib.get_close_matches(column.lower(), list(fields), n=1, cutoff=_SIMILAR):
        return spellings[0], ":GiB" if "memory" in spellings[0] else ""
    if is_like_count(column):
        return "members", ""
    usual = resource_column_like(column)
    if usual is None or _NO_REQUEST.search(letters):
        return "", ""
    total = "total_" if "total" in letters else ""
    if usual != "memory_gib":
        return total + usual, ":milli" if "milli" in letters else ""
    return f"{total}memory", ":MiB" if re.search("mi?b", letters) else ":B" if "bytes" in letters else ":GiB"


def _letters(column: str) -> str:
    return re.sub("[^a-z]", "", column.lower())
