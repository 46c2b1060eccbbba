"""Describes and reads the small worlds of `solver_placement.small_scope`."""

from collections.abc import Sequence
from typing import Any

from solver_placement.small_scope.world import Gang, Group, Machine, Member, World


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


def world_of_json(data: dict[str, Any]) -> World:
    """Invert ``World.to_json``."""
    machines = tuple(Machine(**{**m, "room": tuple(m["room"])}) for m in data["nodes"])
    gangs = tuple(
        Gang(
            tuple(
                Group(tuple(map(_member_of_json, group["pods"])), group["least"], group.get("within", ""))
                for group in gang["groups"]
            ),
            gang.get("least", 1),
            gang.get("within", ""),
        )
        for gang in data["gangs"]
    )
    return World(machines, gangs, data.get("quota", 0))


def _member_of_json(data: dict[str, Any]) -> Member:
    pairs: dict[str, Any] = {
        name: tuple(map(tuple, data[name])) for name in ("near", "apart", "spread") if name in data
    }
    return Member(**{**data, **pairs, "asks": tuple(data["asks"])})
