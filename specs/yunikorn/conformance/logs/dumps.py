"""Reads one or more dumps of YuniKorn's core, in order: applications from the REST API, or ``/debug/fullstatedump``.

Each ``stateLog`` is an application's whole history, so this is a log of changes to ``core``. Some run with that history
must reach the rest of the dump: asks, allocations, task group counters and, in a full dump, the usage of nodes and the
root queue. A dump does not show pending releases, timers or the shim, so those are unconstrained.
"""

import itertools
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from model.conform import Conformance
from model.conform.audit import RuleError, expect, refuse, verdict
from model.conform.fields import Fields
from model.conform.log import Log, Record, Told
from model.conform.stream import values
from model.language import Machine
from model.results.errors import FileError
from specs.yunikorn.conformance.logs import inference
from specs.yunikorn.conformance.logs.audit import BEYOND, expect_transition
from specs.yunikorn.conformance.logs.common import check_scope, with_transients, without_task_groups
from specs.yunikorn.current.state import Core, Member


@dataclass(frozen=True, slots=True)
class _Dump:
    where: str
    applications: list[Fields]
    nodes: list[Fields] = field(default_factory=list)
    roots: list[Fields] = field(default_factory=list)
    partitions: int = 1


def looks_like(text: str) -> bool:
    """Return whether ``text`` starts a dump or is an empty list of applications."""
    if text.strip() == "[]":
        return True
    return re.search(r'"(applicationID|partitions)"\s*:', text) is not None and '"apiVersion"' not in text[:200]


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """Read the file ``name``. Raise FileError if it is not a dump, has no application, or exceeds the spec."""
    check_scope(machine, name)
    dumps, plain, nodes = _gangs(lines, name)
    if not plain and not any(dump.applications for dump in dumps):
        raise FileError(f"{name}: the dump has no applications")
    if any(dump.partitions > 1 for dump in dumps):
        raise FileError(f"{name}: the dump has several partitions, and the spec has one")
    reader = _Reader(machine, nodes)
    return Log(
        with_transients(record for dump in dumps for record in reader.records(dump)),
        observed=("core",),
        not_checked=without_task_groups(plain),
    )


def infer(lines: Iterable[str], name: str, given: Mapping[str, str]) -> list[dict[str, object]]:
    """Return sets of parameters to try in order. Raise BeyondSpecError if the spec cannot express the dumps."""
    dumps, _, nodes = _gangs(lines, name)
    refuse(any(dump.partitions > 1 for dump in dumps), "several partitions")
    gangs = (app for dump in dumps for app in dump.applications)
    return [{"edition": "current"} | each for each in inference.of_dumps(gangs, len(nodes), given)]


def _gangs(lines: Iterable[str], name: str) -> tuple[list[_Dump], set[str], list[str]]:
    """Return the dumps without applications that have no task groups, the names of those, and the nodes in use."""
    dumps = [_dump(value, name, f"dump {n}") for n, value in enumerate(values("".join(lines), name), 1)]
    applications = [app for dump in dumps for app in dump.applications]
    plain = {a for app in applications if (a := app.name("applicationID")) and _is_plain(app)}
    plain -= {app.name("applicationID") for app in applications if app.objects("placeholderData")}
    if plain:  # the sums of nodes and queues include them
        dumps = [
            _Dump(d.where, [a for a in d.applications if a.name("applicationID") not in plain], [], [], d.partitions)
            for d in dumps
        ]
    nodes = {each.name("nodeId") for dump in dumps for app in dump.applications for each in app.objects("allocations")}
    nodes |= {node.name("nodeID") for dump in dumps for node in dump.nodes if node.objects("allocations")}
    return dumps, plain, sorted(nodes)


def audit(lines: Iterable[str], name: str) -> Conformance:
    """Check each application of dumps of any size by itself, without the spec's parameters."""
    dumps = [_dump(value, name, f"dump {n}") for n, value in enumerate(values("".join(lines), name), 1)]
    applications = [app for dump in dumps for app in dump.applications]
    for number, app in enumerate(applications, 1):
        history = ["NEW", *map(_state, app.objects("stateLog"))]
        pods = (*app.objects("requests"), *app.objects("allocations"))
        live = Counter(pod.get("taskGroupName", str) for pod in pods if pod.get("placeholder", bool))
        try:
            for before, after in itertools.pairwise(history):
                expect_transition(before, after)
            expect(history[-1] == _state(app), f"{history[-1].title()}, the last state of its stateLog")
            for group in app.objects("placeholderData"):
                counted = live[group.get("taskGroupName", str)] + group.get("replaced", int)
                expect(counted <= group.get("count", int), "no more live and replaced placeholders than their count")
        except RuleError as error:
            failed = number, app.where, f"{app.name('applicationID')} is {_state(app).title()}", str(error)
            return verdict(len(applications), failed, (), [BEYOND])
    return verdict(len(applications), None, (), [BEYOND, "the sums of nodes and queues, because a dump is not atomic"])


def _is_plain(app: Fields) -> bool:
    pods = (*app.objects("requests"), *app.objects("allocations"))
    return _state(app) not in ("NEW", "REJECTED") and not any(pod.get("placeholder", bool) for pod in pods)


def _dump(value: object, name: str, where: str) -> _Dump:
    if isinstance(value, list):
        return _Dump(where, [Fields(each, name, f"{where}[{n}]") for n, each in enumerate(value)])
    whole = Fields(value, name, where)
    if not whole.members.keys() & {"partitions", "applications"}:
        return _Dump(where, [whole])
    nodes = [node for partition in whole.objects("nodes") for node in partition.objects("nodesInfo")]
    return _Dump(where, whole.objects("applications"), nodes, whole.objects("queues"), len(whole.objects("partitions")))


def _state(of: Fields) -> str:
    state = of.get("applicationState", str).upper()
    if state not in Core.__members__:
        raise of.error("applicationState", f"one of {', '.join(s.name.title() for s in Core)}")
    return state


class _Reader:
    """Tracks each application's history and its placeholders' members across dumps."""

    def __init__(self, machine: Machine, nodes: Sequence[str]) -> None:
        self._parameters, self._members, self._nodes = machine.parameters, machine.sorts[Member].names, nodes
        self._history: dict[str, list[tuple[int, str]]] = {}
        self._member_of: dict[str, dict[str, str]] = {}
        self._groups: dict[str, dict[str, int]] = {}
        self._listed: set[str] = set()

    def records(self, dump: _Dump) -> Iterator[Record]:
        """Yield the state changes since the last dump in time order, then the dump's observations."""
        changes = sorted((c for app in dump.applications for c in self._changes(app)), key=lambda change: change[0])
        listed = {app.name("applicationID") for app in dump.applications}
        vanished, self._listed = self._listed - listed, listed
        for _, record in changes:
            if vanished:  # the end of its history is lost, and may lie anywhere between these changes
                yield Record(dump.where, gap=True)
            yield record
        if vanished:
            yield Record(dump.where, gap=True)
        yield from map(self._application, dump.applications)
        if any(_state(app) == "COMPLETED" and app.objects("allocations") for app in dump.applications):
            return  # a finding explains this pod, which is on a node but in no queue
        placeholder, real = self._parameters["placeholder"], self._parameters["real"]
        for node in dump.nodes:
            if (name := node.name("nodeID")) in self._nodes:
                units = sum(placeholder if a.get("placeholder", bool) else real for a in node.objects("allocations"))
                yield Record(node.where, state={f"node_used[{name}]": units})
        for root in dump.roots:
            state: dict[str, Told] = {"running_apps": root.get("runningApps", int)}
            used = Fields(root.get("allocatedResource", dict), root.file, f"{root.where}.allocatedResource")
            if placeholder == real and ("pods" in used.members or not used.members):
                state["parent_used"] = real * used.get("pods", int)
            yield Record(root.where, state=state)

    def _changes(self, app: Fields) -> Iterator[tuple[int, Record]]:
        a, entries = app.name("applicationID"), app.objects("stateLog")
        history, known = [(e.get("time", int), _state(e)) for e in entries], self._history.get(a, [])
        if history[: len(known)] != known:
            raise app.error(
                "stateLog", "a continuation of the previous dump; check dumps from after a restart separately"
            )
        self._history[a], latest = history, 0
        for entry, (time, state) in list(zip(entries, history, strict=True))[len(known) :]:
            latest = max(latest, time)  # the list is in order even where the clock was set back
            yield (
                latest,
                Record(entry.where, state={f"core[{a}]": state}, told=f"{a} becomes {state.title()}", new=True),
            )

    def _application(self, app: Fields) -> Record:
        a, groups = app.name("applicationID"), app.objects("placeholderData")
        state: dict[str, Told] = {f"core[{a}]": _state(app)}
        asks, allocations = app.objects("requests"), app.objects("allocations")
        groups.sort(key=lambda group: -group.get("count", int))  # the spec's first group is the larger one
        for g in range(self._parameters["groups"]):
            index = f"{a}, group{g + 1}" if self._parameters["groups"] > 1 else a
            own = [group for group in groups if self._group(a, group) == g]
            for variable, key in (("count", "count"), ("replaced", "replaced"), ("timed_out", "timedout")):
                state[f"{variable}[{index}]"] = sum(group.get(key, int) for group in own)
            real = (ask for ask in asks if not ask.get("placeholder", bool))
            state[f"real_asks[{index}]"] = sum(self._group(a, ask) == g for ask in real)
        reals = Counter(each.name("nodeId") for each in allocations if not each.get("placeholder", bool))
        state |= {f"reals[{a}, {node}]": reals[node] for node in self._nodes}
        pending = {self._member(a, ask) for ask in asks if ask.get("placeholder", bool)}
        placed = {self._member(a, each): each.name("nodeId") for each in allocations if each.get("placeholder", bool)}
        # An unlisted member was not asked for yet, or is gone. The count says which, if each is asked for once.
        once = not (self._parameters["duplicates"] or self._parameters["restarts"])
        all_asked = once and sum(group.get("count", int) for group in groups) == len(self._members)
        for p in self._members:
            if p in placed or p in pending or all_asked:
                state[f"placeholder[{a}, {p}]"] = "ALLOCATED" if p in placed else "PENDING" if p in pending else "GONE"
            state |= {f"placed[{a}, {p}, {node}]": placed.get(p) == node for node in self._nodes}
        told = (
            f"{a} is {_state(app).title()} with placeholders: {len(placed)}, pods: {reals.total()}, asks: {len(asks)}"
        )
        return Record(app.where, state=state, told=told)

    def _group(self, a: str, of: Fields) -> int:
        """Return the spec's number of a task group. If the spec has fewer groups, several share one."""
        known = self._groups.setdefault(a, {})
        return known.setdefault(of.get("taskGroupName", str), len(known) % self._parameters["groups"])

    def _member(self, a: str, placeholder: Fields) -> str:
        """Assign the interchangeable members in the order in which keys appear."""
        known, key = self._member_of.setdefault(a, {}), placeholder.name("allocationKey")
        if key not in known:
            members = self._members[self._group(a, placeholder) :: self._parameters["groups"]]
            free = [member for member in members if member not in known.values()]
            if not free:
                most = f"at most size={len(self._members)} placeholders of {a}, shared evenly by its groups"
                raise placeholder.error("allocationKey", most)
            known[key] = free[0]
        return known[key]


__all__ = ["audit", "infer", "looks_like", "read"]
