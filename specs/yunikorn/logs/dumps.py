"""Dumps of YuniKorn's core, one or several in the order in which they were taken: an application or a list of them, as
the REST API answers, or ``/debug/fullstatedump``.

Each application's ``stateLog`` is its whole history of states, so this is a log of changes of ``core``. The rest of a
dump is a state that some run with that history has to reach: asks, allocations and their nodes, the counters of the
task group and, in a full dump, what nodes and the root queue count. A dump does not say which placeholders are being
released, nor anything of timers or the shim; all possibilities stay candidates.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from model.conform.fields import Fields
from model.conform.log import Log, Record, Told
from model.conform.stream import values
from model.errors import FileError
from model.language import Machine
from specs.yunikorn.current.state import Core, Member
from specs.yunikorn.logs.common import check_scope, with_transients


@dataclass(frozen=True, slots=True)
class _Dump:
    where: str
    applications: list[Fields]
    nodes: list[Fields] = field(default_factory=list)
    roots: list[Fields] = field(default_factory=list)


def looks_like(text: str) -> bool:
    """Whether ``text``, the beginning of a file, is that of a dump."""
    return re.search(r'"(applicationID|partitions)"\s*:', text) is not None and '"apiVersion"' not in text[:200]


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """The log of the dumps in ``lines``; ``name`` is what messages call the file. FileError for what is no dump, has
    no application, or has more than the spec can hold."""
    check_scope(machine, name)
    dumps = [_dump(value, name, f"dump {n}") for n, value in enumerate(values("".join(lines), name), 1)]
    applications = [app for dump in dumps for app in dump.applications]
    if not applications:
        raise FileError(f"{name}: found no application, expected the REST answer on applications or a full state dump")
    # A node that never holds anything needs no element of the spec.
    nodes = {each.name("nodeId") for app in applications for each in app.objects("allocations")}
    nodes |= {node.name("nodeID") for dump in dumps for node in dump.nodes if node.objects("allocations")}
    reader = _Reader(machine, sorted(nodes))
    return Log(with_transients(record for dump in dumps for record in reader.records(dump)), observed=("core",))


def _dump(value: object, name: str, where: str) -> _Dump:
    if isinstance(value, list):
        return _Dump(where, [Fields(each, name, f"{where}[{n}]") for n, each in enumerate(value)])
    whole = Fields(value, name, where)
    if not whole.members.keys() & {"partitions", "applications"}:
        return _Dump(where, [whole])
    if len(whole.objects("partitions")) > 1:
        raise whole.error("partitions", "one, as the spec has")
    nodes = [node for partition in whole.objects("nodes") for node in partition.objects("nodesInfo")]
    return _Dump(where, whole.objects("applications"), nodes, whole.objects("queues"))


def _state(of: Fields) -> str:
    state = of.get("applicationState", str).upper()
    if state not in Core.__members__:
        raise of.error("applicationState", f"one of {', '.join(s.name.title() for s in Core)}")
    return state


class _Reader:
    """Remembers from dump to dump each application's history, and which member each of its placeholders is."""

    def __init__(self, machine: Machine, nodes: Sequence[str]) -> None:
        self._parameters, self._members, self._nodes = machine.parameters, machine.sorts[Member].names, nodes
        self._history: dict[str, list[tuple[int, str]]] = {}
        self._member_of: dict[str, dict[str, str]] = {}
        self._listed: set[str] = set()

    def records(self, dump: _Dump) -> Iterator[Record]:
        """The changes of state since the last dump, by their time; then what the dump shows, in its order."""
        changes = sorted((c for app in dump.applications for c in self._changes(app)), key=lambda change: change[0])
        listed = {app.name("applicationID") for app in dump.applications}
        vanished, self._listed = self._listed - listed, listed
        for _, record in changes:
            if vanished:  # it took the end of its history along, which may lie anywhere between these changes
                yield Record(dump.where, gap=True)
            yield record
        if vanished:
            yield Record(dump.where, gap=True)
        yield from map(self._application, dump.applications)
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
            raise app.error("stateLog", "that of the dump before, continued; check dumps after a restart by themselves")
        self._history[a], latest = history, 0
        for entry, (time, state) in list(zip(entries, history, strict=True))[len(known) :]:
            latest = max(latest, time)  # the list is in order even where the clock was set back
            yield (
                latest,
                Record(entry.where, state={f"core[{a}]": state}, told=f"{a} becomes {state.title()}", new=True),
            )

    def _application(self, app: Fields) -> Record:
        a, groups = app.name("applicationID"), app.objects("placeholderData")
        if len(groups) > 1:
            raise app.error("placeholderData", "one task group")
        state: dict[str, Told] = {f"core[{a}]": _state(app)}
        for variable, key in (("count", "count"), ("replaced", "replaced"), ("timed_out", "timedout")):
            state[f"{variable}[{a}]"] = sum(group.get(key, int) for group in groups)
        asks, allocations = app.objects("requests"), app.objects("allocations")
        state[f"real_asks[{a}]"] = sum(not ask.get("placeholder", bool) for ask in asks)
        reals = Counter(each.name("nodeId") for each in allocations if not each.get("placeholder", bool))
        state |= {f"reals[{a}, {node}]": reals[node] for node in self._nodes}
        pending = {self._member(a, ask) for ask in asks if ask.get("placeholder", bool)}
        placed = {self._member(a, each): each.name("nodeId") for each in allocations if each.get("placeholder", bool)}
        # An unlisted member was not asked for yet, or is gone. The count says which, if each is asked for once.
        once = not (self._parameters["duplicates"] or self._parameters["restarts"])
        all_asked = once and state[f"count[{a}]"] == len(self._members)
        for p in self._members:
            if p in placed or p in pending or all_asked:
                state[f"placeholder[{a}, {p}]"] = "ALLOCATED" if p in placed else "PENDING" if p in pending else "GONE"
            state |= {f"placed[{a}, {p}, {node}]": placed.get(p) == node for node in self._nodes}
        told = (
            f"{a} is {_state(app).title()} with placeholders: {len(placed)}, pods: {reals.total()}, asks: {len(asks)}"
        )
        return Record(app.where, state=state, told=told)

    def _member(self, a: str, placeholder: Fields) -> str:
        """Members are alike, so they are given out in the order in which keys are seen."""
        known, key = self._member_of.setdefault(a, {}), placeholder.name("allocationKey")
        if key not in known:
            if len(known) == len(self._members):
                raise placeholder.error("allocationKey", f"at most size={len(known)} placeholders of {a}")
            known[key] = self._members[len(known)]
        return known[key]


__all__ = ["looks_like", "read"]
