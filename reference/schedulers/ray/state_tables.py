"""Reads Ray's tables: ``ray list KIND --detail`` in JSON or YAML, and ``placement_group_table()`` in JSON.

Beside the GCS state they add the names of groups and the work that may stay. Beside ``ray status`` they replace its
merged groups. Without either, the nodes and the demand come from them.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from decimal import Decimal
from typing import Final

from reference.parsing.document import Field, ManifestError
from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.gcs_snapshot import Bundle, ReadBundle
from reference.schedulers.ray.holdings import group_of
from reference.schedulers.ray.request import (
    GPU,
    PLACEMENT_GROUP_LABEL,
    Counted,
    GangResourceRequest,
    Instance,
    LabelConstraint,
    LabelSelector,
    NodeKind,
    Operator,
    ResourceRequest,
    SchedulingRequest,
    Strategy,
)

_IDS: Final = {"task_id": "tasks", "actor_id": "actors", "placement_group_id": "groups", "node_id": "nodes"}
"""A row is of the first kind whose ID it has."""
_WAITING: Final = ("PENDING", "PREPARED", "RESCHEDULING", "PENDING_CREATION", "RESTARTING", "PENDING_NODE_ASSIGNMENT")
_DETAIL: Final = "the output of `ray list --detail --format json`, with --detail"
_SIZE: Final = re.compile(r"([0-9]{1,12}\.[0-9]{1,3}) ([KMG]i)?B")
_NODE_ID: Final = "ray.io/node-id"
_PAGE: Final = 100
"""The default of ``ray list --limit``."""


@dataclass(slots=True)
class Tables:
    """The rows of each kind by ID. A kind is absent if the input has no table of it."""

    rows: dict[str, dict[str, list[Field]]] = field(default_factory=dict)
    full_pages: list[Field] = field(default_factory=list)
    """The lists that may have been cut short."""

    def take(self, root: Field) -> bool:
        """Add a document. Return False if it is not a table."""
        content = root.value
        if isinstance(content, dict) and _kind(content):
            rows = [root]
        elif isinstance(content, dict | list) and content:
            rows = root.elements() if isinstance(content, list) else [each for _, each in root.members()]
        else:
            return content in ([], {}, "No resource in the cluster")
        if not rows or not all(_kind(each.value) for each in rows):
            return False
        if isinstance(content, list) and len(content) == _PAGE and not root.path:
            self.full_pages.append(root)
        for each in rows:
            key = _kind(each.value)
            self.rows.setdefault(_IDS[key], {}).setdefault(each.need(key, "an ID").scalar(), []).append(each)
        return True

    def of(self, kind: str, *states: str) -> Iterator[tuple[str, list[Field]]]:
        """Yield the IDs in one of these states. A group may have a row from each export."""
        return ((key, rows) for key, rows in self.rows.get(kind, {}).items() if _text(rows, "state") in states)


def with_tables(request: SchedulingRequest, tables: Tables, bundle: ReadBundle, source: str) -> SchedulingRequest:
    """Add the tables to the request that came from ``source``: gcs, status, or nothing. Raises ManifestError."""
    reader = _Reader(request, tables, bundle)
    if not source:
        request = reader.whole_cluster()
    if source != "gcs" and "groups" in tables.rows:
        request = reader.with_groups(request, is_charged=source == "status")
    ids = {each.node_id: each.name for each in request.instances}
    lasting = [
        (f"actor {_text(rows, 'name') or _text(rows, 'class_name') or key}", ids[node], reader.resources(rows))
        for key, rows in tables.of("actors", "ALIVE")
        if _is_detached(rows) and (node := _text(rows, "node_id")) in ids
    ]
    groups = {key for key, rows in tables.of("groups", "CREATED", "RESCHEDULING") if _is_detached(rows)}
    groups |= {group_of(name) for _, _, own in lasting for name, _ in own} - {""}
    names, topologies = reader.names, dict(request.export.topologies)
    for key, rows in tables.of("groups", *_WAITING):
        stated = _first(rows, "topology_strategy")
        if labels := stated and stated.mapping().keys() - {_NODE_ID}:
            topologies[key] = min(labels)
    export = replace(
        request.export,
        names=names,
        lasting_work=(*request.export.lasting_work, *lasting),
        lasting_groups=frozenset(names.get(key, key) for key in groups),
        unknown={names.get(key, key): why for key, why in request.export.unknown.items()},
        topologies={names.get(key, key): label for key, label in topologies.items()},
    )
    gangs = tuple(replace(each, name=names.get(each.group_id, each.name)) for each in request.gangs)
    return replace(request, gangs=gangs, export=export)


class _Reader:
    def __init__(self, request: SchedulingRequest, tables: Tables, bundle: ReadBundle) -> None:
        self._request, self._tables, self._bundle = request, tables, bundle
        names = {key: _text(rows, "name") for key, rows in tables.of("groups", "CREATED", *_WAITING)}
        counts = Counter(names.values())
        self.names = {key: name for key, name in names.items() if name and counts[name] == 1}

    def resources(self, rows: list[Field]) -> Bundle:
        """Return the request of an actor or a task."""
        if "required_resources" not in rows[-1].mapping():
            raise rows[-1].error(_DETAIL, "a row without required_resources")
        stated = _first(rows, "required_resources")
        return self._bundle(stated) if stated else ()

    def whole_cluster(self) -> SchedulingRequest:
        """Take the nodes from their table, and their usage and the demand from the actors and tasks."""
        tables, waiting, used = self._tables, Counter[ResourceRequest](), dict[str, list[Bundle]]()
        for kind, active in (("actors", "ALIVE"), ("tasks", "RUNNING")):
            for _, rows in tables.of(kind, active, *_WAITING):
                if _text(rows, "type") not in ("", "NORMAL_TASK"):
                    continue  # the actor's row has the request
                if _text(rows, "state") == active:
                    used.setdefault(_text(rows, "node_id"), []).append(self.resources(rows))
                else:
                    waiting[ResourceRequest(self.resources(rows), _selectors(_first(rows, "label_selector")))] += 1
        nodes = tuple(self._node(key, rows[-1], used.get(key, [])) for key, rows in tables.of("nodes", "ALIVE"))
        requests: tuple[Counted, ...] = tuple(waiting.items())
        export = replace(self._request.export, is_live=True, hides_usage=True, hides_nodes=not nodes)
        return replace(self._request, instances=nodes or self._request.instances, requests=requests, export=export)

    def with_groups(self, request: SchedulingRequest, *, is_charged: bool) -> SchedulingRequest:
        """Replace the pending groups, and put the bundles of all groups on their nodes."""
        nodes = {each.node_id or each.name: each for each in request.instances}
        gangs, unknown, hidden = [], {}, set()
        strategies = {each.strategy for each in request.gangs}
        for key, rows in self._tables.of("groups", "CREATED", *_WAITING):
            stated, label = _first(rows, "strategy"), PLACEMENT_GROUP_LABEL + key
            strategy = stated.choice(Strategy) if stated else next(iter(strategies), Strategy.PACK)
            bundles, missing = list(self._bundles(rows)), []
            for amounts, node, selectors in bundles:
                if node in nodes and _text(rows, "state") != "PENDING":
                    nodes[node] = _with_bundle(nodes[node], key, amounts, is_charged)
                elif _text(rows, "state") != "CREATED" and not (node and _text(rows, "state") == "RESCHEDULING"):
                    packed = label if strategy is Strategy.STRICT_PACK else ""
                    spread = label if strategy is Strategy.STRICT_SPREAD else ""
                    missing.append(ResourceRequest(amounts, selectors, packed, spread))
            if missing:
                gangs.append(GangResourceRequest(key, strategy, tuple(missing), key))
                if not stated and len(strategies) != 1 and len(bundles) > 1:
                    unknown[key] = "`ray list` does not show its strategy"
                if not any(isinstance(each.mapping().get("bundles"), list) for each in rows):
                    hidden.add(self.names.get(key, key))
        hidden |= request.export.hidden_selectors - {each.name for each in request.gangs}
        export = replace(request.export, unknown=unknown, hidden_selectors=frozenset(hidden), lasting_work=())
        return replace(request, instances=tuple(nodes.values()), gangs=tuple(gangs), export=export)

    def _bundles(self, rows: list[Field]) -> Iterator[tuple[Bundle, str, tuple[LabelSelector, ...]]]:
        """Yield the amounts, the node's ID and the selectors of each bundle. Only ``ray list`` has selectors."""
        row = max(rows, key=lambda each: (isinstance(each.mapping().get("bundles"), list), bool(each.get("bundles"))))
        stated = row.need("bundles", _DETAIL)
        if isinstance(stated.value, list):
            for each in stated.elements():
                amounts = self._bundle(each.need("unit_resources", "the bundle's resources"))
                yield amounts, _node_id(each.get("node_id")), _selectors(each.get("label_selector"))
        else:
            placed = row.get("bundles_to_node_id")
            for index, each in stated.members():
                yield self._bundle(each), _node_id(placed.get(index) if placed else None), ()

    def _node(self, key: str, row: Field, used: list[Bundle]) -> Instance:
        types, is_head = self._request.node_types, row.optional("is_head_node", Field.boolean, False)
        stated, labels = (
            row.need("resources_total", "the node's resources"),
            row.optional("labels", Field.string_map, dict[str, str]()),
        )
        total = dict(self._bundle(replace(stated, value={name: _bytes(v) for name, v in stated.mapping().items()})))
        head = next((each.node_type for each in self._request.instances if each.kind is NodeKind.HEAD), "")
        alike = [
            name
            for name, config in types.items()
            if name != head
            and (GPU in total) == bool(config.resources.get(GPU))
            and all(total.get(r, 0) == n for r, n in config.resources.items() if "memory" not in r)
        ]
        kind = head if is_head else labels.get("ray.io/node-group", "")
        if kind not in types and len(alike) != 1:
            raise row.error(f"a label ray.io/node-group or the resources of one of {', '.join(types)}", f"node {key}")
        free = total
        for each in used:
            free = _minus(free, each)
        role = NodeKind.HEAD if is_head else NodeKind.WORKER
        return Instance(
            key, kind if kind in types else alike[0], total=total, available=free, labels=labels, kind=role, node_id=key
        )


def refuse_text_table(text: str, file: str) -> None:
    """Raise ManifestError for the default output of ``ray list``, which has no requests."""
    if re.match(r"\s*=+ List: ", text):
        raise ManifestError("the text table of `ray list`", _DETAIL, file)


def _with_bundle(node: Instance, group: str, amounts: Bundle, is_charged: bool) -> Instance:
    total, free = dict(node.total), dict(node.available if is_charged else _minus(node.available, amounts))
    for name, amount in amounts:
        total[f"{name}_group_{group}"] = total.get(f"{name}_group_{group}", 0) + amount
    labels = {**node.dynamic_labels, PLACEMENT_GROUP_LABEL + group: ""}
    return replace(node, total=total, available=free, dynamic_labels=labels)


def _minus(free: Mapping[str, Amount], amounts: Bundle) -> dict[str, Amount]:
    return {**free, **{name: max(round(free[name] - amount, 4), 0) for name, amount in amounts if name in free}}


def _selectors(stated: Field | None) -> tuple[LabelSelector, ...]:
    """A value is a label's value or ``in(a,b)``, and ``!`` negates either."""
    constraints = []
    if stated:
        for key, text in sorted(stated.string_map().items()):
            value = text.removeprefix("!")
            values = value[3:-1].split(",") if value.startswith("in(") and value.endswith(")") else [value]
            operator = Operator.IN if value == text else Operator.NOT_IN
            constraints.append(LabelConstraint(key, operator, tuple(sorted(each.strip() for each in values))))
    return (tuple(constraints),) if constraints else ()


def _bytes(value: object) -> object:
    """``ray list nodes`` prints memory as text, such as ``1.500 GiB``."""
    if isinstance(value, str) and (found := _SIZE.fullmatch(value)):
        return round(Decimal(found[1]) * 1024 ** (None, "Ki", "Mi", "Gi").index(found[2]))
    return value


def _node_id(stated: Field | None) -> str:
    """The nil ID consists of the digit f."""
    text = stated.scalar() if stated else ""
    return text if text.strip("f") else ""


def _kind(row: object) -> str:
    return next((key for key in _IDS if key in row), "") if isinstance(row, dict) and "state" in row else ""


def _first(rows: list[Field], key: str) -> Field | None:
    return next((found for each in reversed(rows) if (found := each.get(key))), None)


def _text(rows: list[Field], key: str) -> str:
    return found.scalar() if (found := _first(rows, key)) else ""


def _is_detached(rows: list[Field]) -> bool:
    return (found := _first(rows, "is_detached")) is not None and found.boolean()
