"""What the name of a column in a table of nodes means, such as ``gpus``, ``FREE_GPUS`` or ``GPU(Allocated)``."""

import enum
import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from reference.cluster import MEMORY, PODS, VCORE
from reference.errors import InputError
from reference.manifests.quantity import is_gpu
from reference.simulation.traces.lookalikes import is_like_count, resource_column_like
from reference.simulation.traces.machine import resource_name

PREFIX: Final = "nodes."
"""Marks the fields of ``--column`` that are for the nodes."""


class Role(enum.Enum):
    """What a column holds."""

    NAME = "name"
    COUNT = "count"
    MODEL = "model"
    LABEL = "label"
    STATE = "state"
    IS_OPEN = "schedulable"
    IS_CLOSED = "cordoned"
    TOTAL = "total"
    USED = "used"
    FREE = "free"
    UNHEALTHY = "unhealthy"


class Meaning(NamedTuple):
    """``key`` is the resource or the label. ``unit`` is the suffix that makes a number a quantity of Kubernetes."""

    role: Role
    key: str = ""
    unit: str = ""


AMOUNTS: Final = (Role.TOTAL, Role.USED, Role.FREE, Role.UNHEALTHY)
_WITH_UNITS: Final = {"memory_gib": (MEMORY, "Gi"), "memory_mib": (MEMORY, "Mi"), "cpu_milli": (VCORE, "m")}
_WHOLE_NAMES: Final = {
    Role.NAME: "(node|host|machine|server)(name)?|name|nodelist",
    Role.COUNT: "count",
    Role.MODEL: "model|(gpu|accelerator)(model|type|name|product)",
    Role.STATE: "(node)?(state|status|health)",
    Role.IS_OPEN: "(is)?(schedulable|ready|healthy|online|enabled|up)",
    Role.IS_CLOSED: "(is)?(unschedulable|cordon(ed)?|drain(ed|ing)?|down|offline|disabled|(in)?maintenance)",
}
_ROLE_WORDS: Final = {
    Role.TOTAL: "total|capacity|allocatable",
    Role.USED: "used?|alloc(ated)?|requested|busy|occupied",
    Role.FREE: "free|avail(able)?|idle|unused",
    Role.UNHEALTHY: "unhealthy|broken|failed|faulty",
}
_RESOURCE_WORDS: Final = {"gpu": "n?gpus?", VCORE: "[nv]?cpus?|cores", MEMORY: "mem(ory)?|ram"}
_UNIT_WORDS: Final = {"gib": "Gi", "mib": "Mi", "milli": "m"}
_FILLERS: Final = frozenset({"n", "num", "number", "of", "count", "in"})
_MAPPED_UNITS: Final = {
    MEMORY: {"": "", "B": "", "KB": "k", **{f"{p}B": p for p in "MGT"}, **{f"{p}iB": f"{p}i" for p in "KMGT"}},
    VCORE: {"": "", "milli": "m"},
    "gpu": {"": "", "milli": "m"},
}


def meaning_of(column: str) -> Meaning | None:
    """Return None for a column that is not understood."""
    resource, unit = _WITH_UNITS.get("_".join(_words(column)), (resource_name(column), ""))
    if resource in (VCORE, MEMORY, PODS) or is_gpu(resource):
        return Meaning(Role.TOTAL, resource, unit)
    words = [word for word in _words(column) if word not in _FILLERS]
    for role, names in _WHOLE_NAMES.items():
        if re.fullmatch(names, "".join(_words(column))):
            return Meaning(role)
    roles = [role for word in words for role, known in _ROLE_WORDS.items() if re.fullmatch(known, word)]
    resources = [name for word in words for name, known in _RESOURCE_WORDS.items() if re.fullmatch(known, word)]
    units = [_UNIT_WORDS[word] for word in words if word in _UNIT_WORDS]
    if len(roles) == len(resources) == 1 and len(words) == 2 + len(units[:1]) and "%" not in column:
        return Meaning(roles[0], resources[0], *units)
    return None


def meanings_of(columns: Sequence[str], mapped: Mapping[str, Meaning]) -> dict[str, Meaning]:
    """Return the columns that are understood. Of two for one thing, only the better is. Raises InputError."""
    meanings = dict(mapped)
    taken = {(meaning.role, meaning.key): column for column, meaning in mapped.items()}
    # Pods get what is allocatable, which may be less than the capacity.
    for column in sorted(columns, key=lambda column: (not is_usual(column), "allocatable" not in column.lower())):
        if column in mapped or (meaning := meaning_of(column)) is None:
            continue
        other = taken.setdefault((meaning.role, meaning.key), column)
        if other == column or meaning.role in (Role.STATE, Role.IS_OPEN, Role.IS_CLOSED):
            meanings[column] = meaning
        elif other in mapped or "allocatable" in other.lower():
            meanings[column] = Meaning(Role.LABEL, column)
        elif is_usual(column):
            raise InputError(f"{column} is the second column for its resource; remove one", "")
    return meanings


def is_usual(column: str) -> bool:
    """Return whether the column has one of the names that every release has read."""
    usual = "name|count|model|gpus?|cpus?|vcore|mem(ory([_ ][gm]ib)?)?|cpu_milli|pods|.*/gpu"
    return bool(re.fullmatch(usual, column.lower()))


def mapped_meanings(given: Mapping[str, str]) -> dict[str, Meaning]:
    """Return the meaning of each column of fields such as ``used_gpus`` or ``label.rack``. Raises InputError."""
    meanings = {}
    for field, text in given.items():
        column, _, unit = str(text).partition(":")
        is_label = field.startswith("label.")
        meaning = Meaning(Role.LABEL, field.removeprefix("label.")) if is_label else meaning_of(field)
        if meaning is None:
            expected = (
                "name, count, model, state, label.KEY, ignore, or gpus, cpus or memory, also after used_ or free_"
            )
            raise InputError(f"the field {PREFIX + field!r}", f"{PREFIX} and then {expected}", where="columns")
        units = _MAPPED_UNITS.get(meaning.key, {"": ""})
        if unit not in units:
            raise InputError(f"the unit {unit!r}", ", ".join(filter(None, units)) or "no unit", where="columns")
        meanings[column.strip()] = meaning._replace(unit=units[unit] or meaning.unit)
    return meanings


def field_of(meaning: Meaning) -> str:
    """Return the field of ``--column`` for an amount, such as ``free_memory_gib``."""
    noun = {VCORE: "cpus", MEMORY: "memory"}.get(meaning.key, "gpus")
    units = [word for word, unit in _UNIT_WORDS.items() if unit == meaning.unit]
    return "_".join([meaning.role.value, noun, *units])


def likely_mapping(columns: Sequence[str], all_columns: Sequence[str]) -> dict[str, str]:
    """Guess the fields of unread ``columns`` from their names, for a message."""
    mapping: dict[str, str] = {}
    taken = {(meaning.role, meaning.key) for meaning in map(meaning_of, all_columns) if meaning}
    for column in columns:
        words = _words(column)
        roles = [role for role, known in _ROLE_WORDS.items() if any(re.fullmatch(known, word) for word in words)]
        resource = resource_column_like(column)
        if roles and roles[0] is not Role.TOTAL:
            field = f"{roles[0].value}_{resource or 'gpus'}"
        else:
            field = resource or ("count" if is_like_count(column) else "")
        meaning = meaning_of(field)
        if meaning and (meaning.role, meaning.key) not in taken:
            mapping.setdefault(field, column)
    return mapping


def _words(column: str) -> list[str]:
    spaced = re.sub(r"(?<=[a-z]{2})(?=[A-Z])|(?<=[a-zU])(?=[A-Z][a-z])", " ", column)
    return re.findall(r"[^\W_]+", spaced.lower())
