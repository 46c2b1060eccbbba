"""Infers the parameters of the spec from events or dumps.

Capacities and quotas are inferred so that they never bind: the audit checks them in the log's own units.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import takewhile
from typing import Final

from model.conform.audit import refuse
from model.conform.fields import Fields
from specs.yunikorn.conformance.logs.event_stream import (
    ALLOCATION_REMOVALS,
    ASK_REMOVALS,
    STATES,
    Change,
    Detail,
    Event,
    ObjectKind,
)

Amounts = Mapping[str, int]
_MAX_APPS, _MAX_SIZE, _MAX_DUMPED_SIZE = 2, 4, 2
"""Above these, following the whole spec takes minutes."""
_RACES: Final = {"timers": "free", "async_asks": "true", "reordered": "true", "split_timeout": "true"}
_ENDED: Final = frozenset({"COMPLETED", "FAILED", "REJECTED"})
_UNSEEN_IN_DUMPS: Final = {"deletions": 2, "preemptions": 1, "node_removals": 1}


@dataclass(slots=True)
class _Gang:
    size: int = 0
    reals: int = 0
    groups: int = 1
    states: list[str] = field(default_factory=list)
    placeholder_sizes: list[Amounts] = field(default_factory=list)
    real_sizes: list[Amounts] = field(default_factory=list)


def of_events(
    stream: Sequence[Event | str], plain: Collection[str], given: Mapping[str, str]
) -> list[dict[str, object]]:
    """Return sets of parameters to try in order. ``plain`` are the applications without task groups."""
    events = [each for each in stream if isinstance(each, Event)]
    refuse(given.get("groups", "1") not in ("1", given.get("size", "2")), "no names of task groups")
    refuse(len(events) < len(stream), "gaps")
    by_app: dict[str, list[Event]] = {}
    for event in events:
        if event.type == ObjectKind.APP and event.subject not in plain:
            by_app.setdefault(event.subject, []).append(event)
    refuse(len(by_app) > _MAX_APPS, f"more than {_MAX_APPS} gangs", given, "apps")
    faults: Counter[str] = Counter()
    gangs = [_gang_of_events(own, faults, given) for own in by_app.values()]
    refuse(plain and any(gang.size == 1 for gang in gangs), "gangs of one beside plain applications", given, "size")
    keys = {event.key for own in by_app.values() for event in own}
    nodes = {e.subject for e in events if e.type == ObjectKind.NODE and e.detail == Detail.ON_NODE and e.key in keys}
    faults["node_removals"] = _node_removals(events, nodes)
    refuse(faults["node_removals"] and _returns(events, nodes), "a node that is removed and added again")
    found = _sizes(gangs, len(nodes), given) | +faults
    return [found, found | _RACES]


def _node_removals(events: Sequence[Event], nodes: Collection[str]) -> int:
    removals = [
        e for e in events if (e.subject in nodes and e.detail == Detail.DECOMMISSION) or e.detail == Detail.NODE_REMOVED
    ]
    # A node's own record follows those of its pods, so the log may end without it.
    return sum(e.detail == Detail.DECOMMISSION or e is removals[-1] for e in removals)


def _returns(events: Iterable[Event], nodes: Collection[str]) -> bool:
    removed = set()
    for event in (each for each in events if each.type == ObjectKind.NODE and each.subject in nodes):
        if event.detail == Detail.DECOMMISSION:
            removed.add(event.subject)
        elif event.detail == Detail.ON_NODE and event.change == Change.ADD and event.subject in removed:
            return True
    return False


def _gang_of_events(events: Sequence[Event], faults: Counter[str], given: Mapping[str, str]) -> _Gang:
    news = [number for number, event in enumerate(events) if event.detail == Detail.NEW]
    opening = {e.detail for e in takewhile(lambda e: e.detail in (Detail.ASK, Detail.ACCEPTED), events)}
    refuse(not news and len(opening) < 2, "an application whose first records are missing")
    states = [STATES[event.detail] for event in events if event.detail in STATES]
    is_reused = "EXPIRED" in states and _ENDED.isdisjoint(states[: states.index("EXPIRED")])
    refuse(is_reused or news not in ([], [0]), "an application ID that is used twice")
    return _GangHistory(events, faults, given).replay()


class _GangHistory:
    """Follows the events of one application to learn its size. It adds the faults that it sees to ``faults``."""

    def __init__(self, events: Sequence[Event], faults: Counter[str], given: Mapping[str, str]) -> None:
        self._events, self._faults, self._given, self._gang = events, faults, given, _Gang()
        self._is_placeholder: dict[str, bool] = {}
        """By the key of each ask so far."""
        self._pending: set[str] = set()
        self._allocated_placeholders: set[str] = set()
        self._most_allocated, self._is_replacing = 0, False

    def replay(self) -> _Gang:
        gang, is_removed = self._gang, False
        for event in self._events:
            if event.change == Change.SET and event.detail in STATES:
                gang.states.append(STATES[event.detail])
            elif event.detail == Detail.ASK:
                self._ask(event)
            elif event.detail == Detail.ALLOCATION:
                self._allocate(event.key)
            elif event.change == Change.REMOVE and event.detail == Detail.NONE:
                is_removed = _ENDED.isdisjoint(gang.states)
                self._faults["app_removals"] += is_removed
            elif event.change == Change.REMOVE and not is_removed:
                self._remove(event)
        # An application runs once all its placeholders are allocated, so one is still to be asked for.
        gang.size += self._most_allocated == gang.size and "RUNNING" not in gang.states
        return gang

    def _ask(self, event: Event) -> None:
        gang = self._gang
        is_reserving = {"RUNNING", "RESUMING", "FAILING"}.isdisjoint(gang.states)
        self._is_placeholder[event.key] = is_reserving and gang.size != _number(self._given, "size", -1)
        if self._is_placeholder[event.key]:
            gang.size += 1
            gang.placeholder_sizes.append(event.resources)
        else:
            gang.reals += 1
            gang.real_sizes.append(event.resources)
        self._pending.add(event.key)

    def _allocate(self, key: str) -> None:
        refuse(key not in self._is_placeholder, "recovered pods", self._given, "restarts")
        if self._is_placeholder.get(key):
            refuse(self._is_replacing, "real pods that were requested before the gang was reserved")
            self._allocated_placeholders.add(key)
        else:
            refuse(self._allocated_placeholders and not self._is_replacing, "pods outside the task groups")
        self._pending.discard(key)
        self._most_allocated, self._is_replacing = max(self._most_allocated, len(self._allocated_placeholders)), False

    def _remove(self, event: Event) -> None:
        key, detail, faults = event.key, event.detail, self._faults
        self._is_replacing = detail == Detail.REPLACED
        is_placeholder = key in self._allocated_placeholders and detail in ALLOCATION_REMOVALS
        is_cancelled = key in self._pending and detail == Detail.ASK_CANCELLED and not _leaves(self._events, event)
        refuse(is_cancelled and not self._is_placeholder[key], "real pods that were deleted while pending")
        is_unproven = is_cancelled and not self._most_allocated
        refuse(is_unproven, "pods that were deleted before any allocation", self._given, "size", "deletions")
        faults["deletions"] += is_cancelled or (is_placeholder and detail == Detail.CANCELLED)
        faults["preemptions"] += is_placeholder and detail == Detail.PREEMPTED
        if is_placeholder:
            self._allocated_placeholders.discard(key)
        if detail in ASK_REMOVALS:
            self._pending.discard(key)


def _leaves(events: Sequence[Event], cancelled: Event) -> bool:
    """Whether the ask is cancelled because its application is being removed."""
    later = events[events.index(cancelled) :]
    following = next(
        (e for e in later if e.detail != Detail.ASK_CANCELLED and STATES.get(e.detail) != "COMPLETING"), None
    )
    return following is not None and (following.change, following.detail) == (Change.REMOVE, Detail.NONE)


def of_dumps(applications: Iterable[Fields], nodes: int, given: Mapping[str, str]) -> list[dict[str, object]]:
    """Return sets of parameters to try in order. ``applications`` has each gang once for each dump."""
    gangs: dict[str, _Gang] = {}
    for app in applications:
        gang = gangs.setdefault(app.name("applicationID"), _Gang())
        groups = {group.get("taskGroupName", str): group for group in app.objects("placeholderData")}
        pods = [pod for key in ("requests", "allocations") for pod in app.objects(key)]
        reals = [pod for pod in pods if not pod.get("placeholder", bool)]
        refuse(any(pod.get("taskGroupName", str) not in groups for pod in reals), "pods outside the task groups")
        counts = [group.get("count", int) for group in groups.values()]
        gang.size, gang.groups = sum(counts), len(groups) or 1
        refuse(
            gang.groups > 2 or max(counts, default=0) > min(counts, default=0) + 1,
            "uneven task groups",
            given,
            "groups",
        )
        live = Counter(pod.get("taskGroupName", str) for pod in reals)
        gang.reals = max([gang.reals, *live.values(), *(group.get("replaced", int) for group in groups.values())])
        states = [entry.get("applicationState", str).upper() for entry in app.objects("stateLog")]
        refuse(states[: len(gang.states)] != gang.states, "an application ID that is used twice")
        gang.states = states
        refuse(gang.size > _MAX_DUMPED_SIZE, f"a gang of more than {_MAX_DUMPED_SIZE} pods", given, "size")
        gang.placeholder_sizes += [_amounts(group, "minResource") for group in groups.values()]
        gang.real_sizes += [_amounts(pod, "resource") for pod in reals]
    refuse(len(gangs) > 1, "several gangs", given, "apps")
    found = _sizes([*gangs.values()], nodes, given)
    # A dump does not show the pods, nodes and messages that are gone.
    more = {"reals": min(6, max(gang.reals for gang in gangs.values()) + 2), "nodes": min(4, nodes + 1)}
    faults = [found | more | {"timers": "free", name: count} for name, count in _UNSEEN_IN_DUMPS.items()]
    return [found, found | _RACES | more, *faults]


def _amounts(of: Fields, key: str) -> Amounts:
    amounts = Fields(of.get(key, dict), of.file, f"{of.where}.{key}")
    return {name: amounts.get(name, int) for name in amounts.members}


def _sizes(gangs: Sequence[_Gang], nodes: int, given: Mapping[str, str]) -> dict[str, object]:
    refuse(not gangs, "no application with task groups")
    states = {state for gang in gangs for state in gang.states}
    refuse("REJECTED" in states, "a rejected application", given, "size", "quota", "leaf_quota")
    refuse({"FAILING", "RESUMING"} <= states, "both Soft and Hard gangs")
    started = [gang for gang in gangs if {*gang.states} - {"REJECTED", "EXPIRED"}]
    refuse(len({(gang.size, gang.groups) for gang in started}) > 1, "gangs of different sizes", given, "size")
    size = _number(given, "size", max((gang.size for gang in started), default=2) or 2)
    refuse(size > _MAX_SIZE, f"a gang of more than {_MAX_SIZE} pods", given, "size")
    is_larger = any(
        amount > placeholder.get(name, 0)
        for gang in gangs
        for real in gang.real_sizes
        for placeholder in gang.placeholder_sizes
        for name, amount in real.items()
    )
    refuse(is_larger, "a real pod that is larger than a placeholder", given, "real", "real_memory", "groups")
    groups = _number(given, "groups", max(gang.groups for gang in gangs))
    reals = _number(given, "reals", max(1, *(gang.reals for gang in gangs)))
    found: dict[str, object] = {"apps": len(gangs), "size": size, "groups": groups, "reals": reals}
    found |= {"nodes": max(2, nodes), "style": "hard" if "FAILING" in states else "soft"}
    if "REJECTED" not in states:
        unit = max(_number(given, "placeholder", 1), _number(given, "real", 1))
        room = len(gangs) * unit * (size + groups * (reals + 2))
        found |= {"capacity": room, "quota": max(room, _number(given, "leaf_quota", 0)), "leaf_quota": 0}
    return found


def _number(given: Mapping[str, str], name: str, default: int) -> int:
    return int(given[name]) if given.get(name, "").isdecimal() else default
