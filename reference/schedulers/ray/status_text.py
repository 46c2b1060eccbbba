"""Reads the nodes and demand of a running Ray from ``ray status -v`` (autoscaler v2, releases 2.48 and 2.60).

The text is converted to the JSON of ``read``, with line numbers, and validated there. It has less detail than a GCS
snapshot, and each assumption that fills a gap is a warning.

A cluster that was started by hand prints the layout of autoscaler v1, which has no "Idle:" and no "Activity:".
"""

import re
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from decimal import Decimal
from typing import Any, Final

from reference.cluster import Caveat
from reference.errors import shorten
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Document, Field, ManifestError
from reference.parsing.position import Path, Position
from reference.schedulers.ray.gcs_snapshot import Bundle, ReadBundle
from reference.schedulers.ray.request import IMPLICIT_PREFIX, NodeTypeConfig, ResourceRequest, SchedulingRequest

_HEADER: Final = re.compile(r"^=+ Autoscaler status: ", re.MULTILINE)
_UNITS: Final = {"TiB": 2**40, "GiB": 2**30, "MiB": 2**20, "KiB": 2**10, "B": 1}
_COUNT: Final = r"([0-9]{1,7})"
_NUMBER: Final = r"[0-9]{1,19}(?:\.[0-9]+)?(?:e[-+][0-9]{2})?"
_AMOUNT: Final = rf"(-?{_NUMBER}(?:[KMGT]iB|B)?)"
_PAIR: Final = rf"'[^']+': {_NUMBER}"
_BUNDLE: Final = rf"\{{(?:{_PAIR}(?:, {_PAIR})*)?\}}"
_SHAPE: Final = rf"{_BUNDLE} \* [0-9]{{1,7}}"
_USAGE: Final = rf"{_AMOUNT}/{_AMOUNT} (.+?)(?: \({_AMOUNT} used of {_AMOUNT} reserved in placement groups\))?"
_FORMER: Final = {"Total Constraints:": "From request_resources:", "Total Demands:": "Pending Demands:"}
_OPTIONAL_IN_V1: Final = ("Idle:", "From request_resources:")
_MAX_BUNDLES: Final = 1_000_000
_MAYBE_RESCHEDULING: Final = "the reserved bundles, which may belong to a pending group that has lost a node"


def is_status(text: str) -> bool:
    """Return whether the text is the output of ``ray status``."""
    return _HEADER.search(text) is not None


def read_status(
    text: str, file: str, types: Mapping[str, NodeTypeConfig] | None, head: str, diagnostics: Diagnostics
) -> Field:
    """Convert ``text`` to a request. ``head`` is the head's node type. Raises ManifestError.

    Without ``types``, any node type is accepted.
    """
    return _Status(file, types, head, diagnostics).read(text)


def with_status(request: SchedulingRequest, root: Field, bundle: ReadBundle) -> SchedulingRequest:
    """Record in ``request`` what the text does not show, if ``root`` came from ``read_status``."""
    status = root.document
    if not isinstance(status, _Status):
        return request

    def amounts(stated: Mapping[str, Decimal]) -> Bundle:
        return bundle(Field(status, (), dict(stated)))

    # A group that has lost a node is listed as pending, and keeps its other bundles.
    reserved = status.reserved.items() if status.has_lost_nodes and request.gangs else ()
    export = replace(
        request.export,
        is_live=True,
        is_status=True,
        hidden_selectors=frozenset(each.name for each in request.gangs),
        unknown=dict.fromkeys(status.guessed, "`ray status` shows the bundles of only one group of each strategy"),
        in_groups=tuple((ResourceRequest(amounts(each)), count) for each, count in status.in_groups),
        lasting_work=tuple((_MAYBE_RESCHEDULING, node, amounts(own)) for node, own in reserved),
        reserved={node: amounts(own) for node, own in status.reserved.items()},
    )
    instances = tuple(replace(each, node_id=status.ids.get(each.name, "")) for each in request.instances)
    return replace(request, instances=instances, export=export)


class _Status(Document):
    """Reads line by line, with a method for each section."""

    def __init__(
        self, file: str, types: Mapping[str, NodeTypeConfig] | None, head: str, diagnostics: Diagnostics
    ) -> None:
        self.file, self._types, self._head, self._diagnostics = file, types, head, diagnostics
        self._parts: dict[str, list[dict[str, Any]]] = {"instances": [], "requests": [], "gangs": [], "constraints": []}
        self._places: dict[Path, Position] = {}
        self._counted: Counter[str] = Counter()
        self._listed: Counter[str] = Counter()
        self._number, self._line = 0, ""
        self._node: dict[str, Any] | None = None  # from "Node:" to its "Activity:"
        self.guessed: list[str] = []
        self.in_groups: list[tuple[dict[str, Decimal], int]] = []
        self.reserved: dict[str, dict[str, Decimal]] = {}
        self.ids: dict[str, str] = {}
        self.has_lost_nodes = False
        self._untyped = ""
        self._totals: dict[str, Decimal] = {}

    def position(self, path: Path, of_key: bool = False) -> Position | None:
        return self._places.get(path[:2])

    def read(self, text: str) -> Field:
        sections = {
            "Active:": self._count,
            "Idle:": self._count,
            "Pending:": self._pending,
            "Recent failures:": self._failure,
            "Total Usage:": self._total,
            "From request_resources:": self._constraint,
            "Pending Demands:": self._demand,
        }
        reader, seen = None, set()
        for self._number, line in enumerate(text.splitlines(), 1):
            self._line = line.strip()
            if (title := _FORMER.get(self._line, self._line)) in sections:
                if title in seen:
                    raise self._error("one status, but this section is repeated")
                reader = sections[title]
                seen.add(title)
            elif line.startswith("Node: "):
                self._begin_node()
                reader = self._of_node
            elif reader and self._line and not re.fullmatch(r"\(no.*\)", self._line):
                reader()
        self._check_is_whole([title for title in sections if title not in seen])
        text = (
            "ray status shows no labels or label selectors, and rounds memory: nodes get the labels of their type, "
            "and demand selects none; it may also omit tasks that wait inside a placement group"
        )
        self._diagnostics.general_caveat(Caveat("ray status", text), self.file)
        return Field(self, (), self._parts)

    def _check_is_whole(self, missing: list[str]) -> None:
        is_v1 = "Idle:" in missing
        if needed := [title for title in missing if not (is_v1 and title in _OPTIONAL_IN_V1)]:
            raise ManifestError(f"no section {needed[0]!r}", "all of `ray status -v`", self.file)
        if is_v1 and self._types is not None:
            expected = "autoscaler v2, or this status alone, as a cluster of fixed size"
            raise ManifestError("no section 'Idle:', as under autoscaler v1", expected, self.file)
        is_cut = self._node is not None and not (is_v1 and self._nodes_add_up())
        if self._listed != self._counted or is_cut:
            found = f"the usage of {self._listed.total() - is_cut} of {self._counted.total()} nodes"
            raise ManifestError(found, "every node: the whole text of `ray status -v`, with -v", self.file)

    def _nodes_add_up(self) -> bool:
        """Without "Activity:", only the totals show that the last node is whole. Memory is rounded by up to 1%."""
        for name, total in self._totals.items():
            listed = sum(node.get("total", {}).get(name, 0) for node in self._parts["instances"])
            if total - listed > (total / 100 if name.endswith("memory") else 0):
                return False
        return True

    def _total(self) -> None:
        if found := re.fullmatch(_USAGE, self._line):
            self._totals[found[3]] = _amount(found[2])

    def _error(self, expected: str) -> ManifestError:
        return ManifestError(repr(shorten(self._line)), expected, self.file, self._number)

    def _match(self, pattern: str, example: str) -> tuple[str, ...]:
        if found := re.fullmatch(pattern, self._line):
            return found.groups("0")
        raise self._error(f'a line such as "{example}"')

    def _warn(self, text: str) -> None:
        self._places[()] = Position(self._number, 1)
        self._diagnostics.add(Field(self, (), None), text, text)

    def _add(self, part: str, **entry: object) -> dict[str, Any]:
        self._places[part, len(self._parts[part])] = Position(self._number, 1)
        self._parts[part].append(entry)
        return entry

    def _type(self, name: str) -> str:
        if self._types is None:
            return name
        if name not in self._types and re.fullmatch("node_[0-9a-f]{56}", name) and self._untyped in ("", name):
            self._untyped = name  # `ray start` gives the head no type
            return self._head
        if name not in self._types:
            raise self._error(f"a node type of the cluster ({', '.join(self._types)})")
        return name

    def _count(self) -> None:
        count, kind = self._match(rf"{_COUNT} (.+)", "2 cpu")
        self._counted[self._type(kind)] += int(count)

    def _pending(self) -> None:
        if found := re.fullmatch(r"(.+), ([0-9]{1,5}) launching", self._line):
            self._warn("ray status counts launch requests, not their nodes: each is assumed to be one node")
            for n in range(int(found[2])):
                self._add("instances", id=f"{found[1]}-launching-{n}", type=self._type(found[1]), status="REQUESTED")
        else:
            name, kind = self._match(r"(\S+): ([^,]+),.*", "cpu, 1 launching")
            self._add("instances", id=name, type=self._type(kind), status="ALLOCATED")

    def _failure(self) -> None:
        self.has_lost_nodes |= ": NodeTerminated" in self._line or ": RayletUnexpectedlyDied" in self._line
        if ": LaunchFailed" in self._line:
            self._warn("a failed launch does not lower the priority of its node type")

    def _constraint(self) -> None:
        bundle, count = self._match(
            rf"({_BUNDLE}): {_COUNT}\+? from request_resources\(\)", "{'CPU': 2.0}: 3 from request_resources()"
        )
        self._add("constraints", resources=self._bundle(bundle), count=int(count))

    def _demand(self) -> None:
        if self._line.endswith("pending placement groups"):
            self._groups()
            return
        if self._line.endswith("request_resources()"):  # before it had a section of its own
            self._constraint()
            return
        bundle, count, grouped = self._match(
            rf"({_BUNDLE}): {_COUNT}\+ pending tasks/actors(?: \({_COUNT}\+ using placement groups\))?",
            "{'CPU': 8.0}: 7+ pending tasks/actors",
        )
        if int(grouped):
            self._warn("tasks that wait inside placement groups are left out: no node is launched for them")
            self.in_groups.append((self._bundle(bundle), int(grouped)))
        if left := int(count) - int(grouped):
            self._add("requests", resources=self._bundle(bundle), count=left)

    def _groups(self) -> None:
        shapes, strategy, count = self._match(
            rf"({_SHAPE}(?:, {_SHAPE})*) \((\w+)\): {_COUNT}\+ pending placement groups",
            "{'GPU': 1.0} * 2 (STRICT_SPREAD): 1+ pending placement groups",
        )
        counted = [(self._bundle(each), int(n)) for each, n in re.findall(rf"({_BUNDLE}) \* {_COUNT}", shapes)]
        if not 0 < int(count) * sum(n for _, n in counted) <= _MAX_BUNDLES:
            raise self._error(f"1 to {_MAX_BUNDLES:,} bundles")
        if int(count) > 1:
            self._warn("ray status shows the bundles of one placement group per strategy: all are assumed to be equal")
        for i in range(int(count)):
            self.guessed += [f"pg{len(self._parts['gangs'])}"] if i else []
            bundles = [each for each, n in counted for _ in range(n)]
            self._add("gangs", id=f"pg{len(self._parts['gangs'])}", strategy=strategy, bundles=bundles)

    def _bundle(self, text: str) -> dict[str, Decimal]:
        bundle = {name: Decimal(amount) for name, amount in re.findall(rf"'([^']+)': ({_NUMBER})", text)}
        if any(name.startswith(IMPLICIT_PREFIX) for name in bundle):
            self._warn("ray status hides what max_replicas_per_node leaves of each node: the nodes count as unused")
        elif any("node:" in name for name in bundle):
            self._warn("ray status hides the node:* resources of nodes, so the node of a pinned bundle is unknown")
        return bundle

    def _begin_node(self) -> None:
        name, kind = self._match(r"Node: (\S*) \((.+)\)", "Node: i-0a1 (cpu)")
        kind = self._type(kind)
        self._listed[kind] += 1
        is_head = kind == self._head and self._listed[kind] == 1
        if kind == self._head and not is_head:
            self._warn("several nodes have the head's type: the first is assumed to be the head")
        name, labels = name or f"node-{self._listed.total()}", dict(self._types[kind].labels if self._types else {})
        self._node = self._add("instances", id=name, type=kind, head=is_head, labels=labels, total={}, available={})

    def _of_node(self) -> None:
        if self._node is None or self._line == "Activity:":
            self._node = None
        elif self._line.startswith("Idle:"):
            self._node["idle_ms"] = int(self._match(r"Idle: ([0-9]{1,19}) ms", "Idle: 500 ms")[0])
        elif self._line.startswith("Id:"):
            self.ids[self._node["id"]] = self._line.removeprefix("Id:").strip()
        elif not self._line.startswith("Usage:"):
            used, total, name, inside, reserved = self._match(_USAGE, "2.0/8.0 CPU")
            # A placement group's unused reservation is shown as unused, but is not available.
            taken = _amount(used) - _amount(inside) + _amount(reserved)
            if _amount(reserved) > 0:
                self.reserved.setdefault(self._node["id"], {})[name] = _amount(reserved)
            self._node["total"][name] = _amount(total)
            self._node["available"][name] = max(_amount(total) - max(taken, Decimal(0)), Decimal(0))


def _amount(text: str) -> Decimal:
    """Round to bytes or ten-thousandths. Finer digits are artefacts of the formatter's subtraction."""
    for suffix, unit in _UNITS.items():
        if text.endswith(suffix):
            return Decimal(round(Decimal(text.removesuffix(suffix)) * unit))
    return Decimal(round(Decimal(text) * 10_000)) / 10_000
