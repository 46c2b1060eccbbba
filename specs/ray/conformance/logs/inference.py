"""Infers the sizes of the spec for both of Ray's log formats."""

from collections.abc import Mapping
from typing import Final

from model.conform.audit import refuse

_MAX_INSTANCES: Final = 2
"""Above this, following the whole spec can take minutes."""


def sizes(peak: int, given: Mapping[str, str]) -> dict[str, object]:
    """Return sizes for ``peak`` instances at a time, with limits that do not bind unless the user gave them."""
    types = given_number(given, "types") or 1
    needed = types * max(peak, given_number(given, "max_workers"), given_number(given, "min_workers"))
    refuse(needed > _MAX_INSTANCES, f"a cluster of more than {_MAX_INSTANCES} instances", given, "instances")
    max_workers = given_number(given, "max_workers") or (given_number(given, "instances") or _MAX_INSTANCES) // types
    found: dict[str, object] = {} if max_workers == _MAX_INSTANCES else {"max_workers": max_workers}
    if max_workers * types > _MAX_INSTANCES:
        found |= {"jobs": max_workers * types, "max_concurrent_launches": max_workers * types}
    return found


def given_number(given: Mapping[str, str], name: str) -> int:
    """Return a number that the user gave, or 0. The loader reports an invalid value."""
    return int(given[name]) if given.get(name, "").isdecimal() else 0
