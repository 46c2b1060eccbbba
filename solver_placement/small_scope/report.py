"""Renders the results as this folder's README.md."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from solver_placement.small_scope.world import Gang, Group, Machine, Member, World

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


def words(world: World) -> str:
    """Describe a world in one line, with nodes and pods in order."""
    nodes = ", ".join(_machine(machine) for machine in world.machines)
    gangs = "; then ".join(_gang(gang) for gang in world.gangs)
    return f"nodes {nodes}; {gangs}" + (f"; maximum of all queues vcore {world.quota}" if world.quota else "")


def _amounts(units: Sequence[int]) -> str:
    return " x ".join(map(str, units))


def _machine(machine: Machine) -> str:
    labels = " ".join(filter(None, (machine.kind, machine.rack, machine.zone)))
    return f"{_amounts(machine.room)} ({labels})" if labels else _amounts(machine.room)


def _gang(gang: Gang) -> str:
    groups = " and ".join(_group(group) for group in gang.groups)
    if not gang.is_composite:
        return groups
    within = f" in one {gang.within}" if gang.within else ""
    return f"{gang.least} of the groups [{groups}]{within}"


def _group(group: Group) -> str:
    pods = ", ".join(_member(member) for member in group.members)
    least = f", minCount {group.least}" if group.least < len(group.members) else ""
    return f"pods {pods}{least}" + (f" in one {group.within}" if group.within else "")


def _member(member: Member) -> str:
    details = [f"on {member.kind}"] if member.kind else []
    details += [f"role {member.role}"] if member.role else []
    details += [f"near {role} by {key}" for key, role in member.near]
    details += [f"apart from {role} by {key}" for key, role in member.apart]
    details += [f"spread by {key}, skew {skew}" for key, skew in member.spread]
    return f"{_amounts(member.asks)} ({', '.join(details)})" if details else _amounts(member.asks)
