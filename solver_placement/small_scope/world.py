"""A world: a few nodes, and gangs of a few pods."""

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Self


@dataclass(frozen=True, slots=True, order=True)
class Machine:
    """A node. ``room`` is in units of CPU and, optionally, memory. An absent label is ""."""

    room: tuple[int, ...]
    kind: str = ""
    rack: str = ""
    zone: str = ""


@dataclass(frozen=True, slots=True, order=True)
class Member:
    """A pod.

    ``kind`` is its nodeSelector. ``near`` and ``apart`` are required affinity and anti-affinity, as (topology key,
    role). ``spread`` is (topology key, maxSkew) for its own role.
    """

    asks: tuple[int, ...]
    kind: str = ""
    role: str = ""
    near: tuple[tuple[str, str], ...] = ()
    apart: tuple[tuple[str, str], ...] = ()
    spread: tuple[tuple[str, int], ...] = ()

    @property
    def has_required_rules(self) -> bool:
        """Whether it has inter-pod rules."""
        return bool(self.near or self.apart or self.spread)


@dataclass(frozen=True, slots=True, order=True)
class Group:
    """A PodGroup with minCount ``least`` and an optional topology key ``within``."""

    members: tuple[Member, ...]
    least: int
    within: str = ""


@dataclass(frozen=True, slots=True, order=True)
class Gang:
    """One group, or a composite with minGroupCount ``least`` and an optional topology key ``within``."""

    groups: tuple[Group, ...]
    least: int = 1
    within: str = ""

    @property
    def is_composite(self) -> bool:
        """Whether it is a CompositePodGroup."""
        return len(self.groups) > 1

    def __iter__(self) -> Iterator[Member]:
        return (member for group in self.groups for member in group.members)


@dataclass(frozen=True, slots=True, order=True)
class World:
    """Nodes and gangs in name order. A nonzero ``quota`` limits the CPU of all gangs, each in its own queue."""

    machines: tuple[Machine, ...]
    gangs: tuple[Gang, ...]
    quota: int = field(default=0)

    @property
    def size(self) -> tuple[int, ...]:
        """The sort key: pods, nodes, total request, total capacity."""
        members = [member for gang in self.gangs for member in gang]
        asked = sum(sum(member.asks) for member in members)
        return len(members), len(self.machines), asked, sum(sum(m.room) for m in self.machines)

    def arrangements(self) -> Iterator[Self]:
        """Yield this world in each distinct order of nodes, gangs, groups and pods, which schedulers use for ties."""
        for machines in distinct(self.machines):
            for gangs in distinct(self.gangs):
                for each in itertools.product(*(_gang_orders(gang) for gang in gangs)):
                    yield replace(self, machines=machines, gangs=each)

    def to_json(self) -> dict[str, Any]:
        """Return the world as JSON data, omitting empty values."""
        return {
            "nodes": [_plain(m) for m in self.machines],
            "gangs": [
                {
                    "groups": [
                        {"pods": [_plain(m) for m in group.members], "least": group.least, **_within(group.within)}
                        for group in gang.groups
                    ],
                    **({"least": gang.least} if gang.is_composite else {}),
                    **_within(gang.within),
                }
                for gang in self.gangs
            ],
            **({"quota": self.quota} if self.quota else {}),
        }


def _within(key: str) -> dict[str, str]:
    return {"within": key} if key else {}


def _plain(what: Machine | Member) -> dict[str, Any]:
    names = [name for name in type(what).__slots__ if getattr(what, name)]
    return {name: getattr(what, name) for name in names}


def _gang_orders(gang: Gang) -> Iterator[Gang]:
    for groups in distinct(gang.groups):
        for each in itertools.product(*(distinct(group.members) for group in groups)):
            yield replace(gang, groups=tuple(replace(g, members=m) for g, m in zip(groups, each, strict=True)))


def distinct[T](items: Iterable[T]) -> list[tuple[T, ...]]:
    """Return the distinct permutations of ``items``."""
    return list(dict.fromkeys(itertools.permutations(items)))
