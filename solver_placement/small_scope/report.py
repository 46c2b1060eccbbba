"""Renders the results as this folder's README.md."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

RESULTS = Path(__file__).with_name("results.json")
"""The output of ``python -m solver_placement.small_scope``."""

_HEAD = """# All small clusters

This page shows where Kubernetes misses a gang that could be placed. Every cluster and workload up to a small size is
enumerated, up to renaming, and [solved exhaustively](truth.py). Policies break ties
by name and age, so each case runs under every order of its nodes, gangs, groups and pods. Only cases in which some gang
fits are counted.

`python -m solver_placement.small_scope` regenerates this page and
[its data](results.json), which has the
sizes of each scope, the counts for the other policies, and the smallest case that each misses.
Most scopes have up to 4 nodes and 4 pods.

## What Kubernetes promises

The PodGroup cycle is documented to find a placement, if one exists, for equal pods without dependencies between them.

"""
_CONCLUSION = """
The promise holds, also within one topology domain, with anti-affinity or a spread between the equal pods, and for
composites of equal groups. It does not extend to affinity (the first pod may pick a domain that is too small), unequal
pods, selectors, rules between roles, or composites of unequal groups.
"""


def page(rows: Sequence[Mapping[str, Any]]) -> str:
    """Return this folder's README.md for the rows of ``results.json``."""
    return "".join([_HEAD, *_promise(rows), _CONCLUSION])


def _promise(rows: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    yield "| scope | LeastAllocated (the default) | MostAllocated |\n|---|---|---|\n"
    for row in rows:
        cells = [_verdict(row["policies"].get(name)) for name in _kubernetes(row)]
        if all(cells):
            yield f"| {row['name']} | {cells[0]} | {cells[1]} |\n"


def _kubernetes(row: Mapping[str, Any]) -> tuple[str, str]:
    plain = "kubernetes" in row["policies"]
    return "kubernetes" if plain else "kubernetes, LeastAllocated", "kubernetes, MostAllocated"


def _verdict(counts: Mapping[str, int] | None) -> str:
    if counts is None:
        return ""
    missed = counts["sometimes"] + counts["never"]
    everything = missed + counts["always"]
    if not missed:
        return f"found in all {everything:,}"
    never = f", {counts['never']:,} in every order" if counts["never"] else ""
    return f"missed in {missed:,} of {everything:,}{never}"
