"""The REST responses of a running YuniKorn: partitions, queues, nodes, applications, and the full state dump.

The shapes are those of the core's pkg/webservice/dao. An absent member is zero, empty or false. Amounts are integers.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import Caveat, Effect, Limit
from reference.cluster.node import Node
from reference.cluster.queue import Queue, QueueTree, SortPolicy
from reference.cluster.resources import Resources
from reference.cluster.settings.yunikorn import QueueProperties
from reference.manifests.diagnostics import Diagnostics, PlaceOf
from reference.manifests.quantity import INT64_MAX, is_gpu
from reference.manifests.yunikorn.queue_parts import (
    count_of,
    note_unknown_properties,
    queue_properties,
    queue_resources,
    read_properties,
    sort_policy,
)
from reference.manifests.yunikorn.queues import (
    MAX_DEPTH,
    QUOTA_PREEMPTION,
    ROOT,
    QueueConfig,
    node_sort_type,
    resource_weights,
)
from reference.parsing.document import Field

_MARKS: Final = ("queuename", "nodesInfo", "nodeID", "applicationID", "nodeSortingPolicy")
_DUMP: Final = ("partitions", "queues", "nodes", "applications")


@dataclass(slots=True)
class Dump:
    """The parts of all responses, in file order."""

    queues: list[Field] = field(default_factory=list)
    nodes: list[Field] = field(default_factory=list)
    applications: list[tuple[int, Field]] = field(default_factory=list)
    partitions: list[Field] = field(default_factory=list)
    config: Field | None = None
    time: int = 0
    """When the full state dump was taken, in microseconds since 1970."""
    _node_sources: dict[str, Field] = field(default_factory=dict)

    def __bool__(self) -> bool:
        return bool(self.queues or self.nodes or self.applications)

    @property
    def source(self) -> Field:
        """Any part, as the location of a message."""
        return [*self.queues, *self.nodes, *(app for _, app in self.applications)][0]

    def take(self, root: Field, number: int) -> bool:
        """Add a response. Return False if it is not one of YuniKorn's."""
        if isinstance(root.value, list):
            parts = root.elements()
            if not all(map(_is_response, parts)):  # an empty list is the response for no applications
                return False
            for each in parts:
                self.take(each, number)
            return True
        if not _is_response(root):
            return False
        members = root.mapping()
        if "queuename" in members:
            self.queues.append(root)
        elif "nodesInfo" in members:
            self.nodes += filter(self._is_new, root.list_of("nodesInfo"))
        elif "nodeID" in members:
            self.nodes += filter(self._is_new, [root])
        elif "nodeSortingPolicy" in members:
            self.partitions.append(root)
        elif "applicationID" in members:
            self.applications.append((number, root))
        else:
            self.config = self.config or root.get("config")
            self.time = root.optional("timestamp", lambda f: f.integer(0, INT64_MAX), 0) // 1000
            for key in _DUMP:
                for each in _flat(root.get(key)):
                    self.take(each, number)
        return True

    def _is_new(self, node: Field) -> bool:
        """The full state dump repeats the other responses."""
        first = self._node_sources.setdefault(node.need("nodeID", "the node's name").name(), node)
        return first.document is node.document


def _is_response(root: Field) -> bool:
    value = root.value
    if not isinstance(value, dict) or "kind" in value:
        return False
    return any(mark in value for mark in _MARKS) or is_state_dump(value)


def is_state_dump(value: dict[str, object]) -> bool:
    """Return whether this is a full state dump. Like queues.yaml, it has a list of partitions."""
    return "partitions" in value and "nodes" in value


def _flat(each: Field | None) -> Iterator[Field]:
    """Yield the objects in nested lists."""
    if each is None:
        return
    if isinstance(each.value, list):
        for inner in each.elements():
            yield from _flat(inner)
    elif isinstance(each.value, dict):
        yield each
    else:
        raise each.error("an object, or a list of objects")


def read_dump_queues(
    dump: Dump, diagnostics: Diagnostics | None = None, given: QueueConfig | None = None
) -> QueueConfig:
    """Read queues and settings. A ``given`` queues.yaml supplies what the responses lack. Raises ManifestError."""
    diagnostics = diagnostics or Diagnostics()
    if not dump.queues:
        raise dump.source.invalid("YuniKorn's queues are missing: add /ws/v1/partition/default/queues or queues.yaml")
    first, *others = dump.queues
    for other in others:
        if other.document is first.document or other.mapping().get("partition") != first.mapping().get("partition"):
            raise other.invalid(f"only one partition can be read, and its queues are at {first.location}")
    limits = {queue.name: queue.limits for queue in given.tree} if given else {}
    if dump.config:
        for partition in dump.config.list_of("Partitions")[:1]:
            limits = dict(_limits(partition, "", diagnostics))
    if not given and not dump.config:
        text = "user limits and partition settings are not in these responses: add queues.yaml or /ws/v1/fullstatedump"
        diagnostics.caveats[Caveat("queues.yaml", text, effects=Effect.ASSUMES)] = None
    properties: dict[str, QueueProperties] = {}
    root = _queue(first, "", diagnostics, limits, properties)
    if root.name != ROOT:
        raise first.need("queuename", "a name").error(f"{ROOT!r}: the dump must have the whole queue tree")
    config = replace(given, tree=QueueTree(root)) if given else QueueConfig(QueueTree(root))
    settings, order = replace(config.settings, queues=tuple(properties.items())), config.node_sort_policy
    for partition in dump.partitions[:1]:
        policy = partition.need("nodeSortingPolicy", "a node sort policy")
        order, weights = (
            policy.optional("type", node_sort_type, "fair"),
            resource_weights(policy.get("resourceWeights")),
        )
        preemption = partition.optional("preemptionEnabled", Field.boolean, settings.preemption)
        settings = replace(settings, preemption=preemption, resource_weights=weights)
        if partition.optional("quotaPreemptionEnabled", Field.boolean, False):
            diagnostics.caveat(partition, QUOTA_PREEMPTION)
    return replace(config, node_sort_policy=order, settings=settings)


def _limits(parent: Field, prefix: str, diagnostics: Diagnostics) -> Iterator[tuple[str, tuple[Limit, ...]]]:
    """Yield the limits of each queue in a state dump's copy of the configuration, which has Go's field names."""
    if prefix.count(".") >= MAX_DEPTH:
        return
    for queue in parent.list_of("Queues"):
        name = prefix + queue.need("Name", "the queue's name").name().lower()
        limits = []
        for each in queue.list_of("Limits"):
            users, groups = (tuple(one.string() for one in each.list_of(key)) for key in ("Users", "Groups"))
            resources = queue_resources(each.get("MaxResources"), diagnostics)
            limits.append(Limit(users, groups, resources, count_of(each.get("MaxApplications"))))
        yield name, tuple(limits)
        yield from _limits(queue, f"{name}.", diagnostics)


def _queue(
    each: Field,
    above: str,
    diagnostics: Diagnostics,
    limits: dict[str, tuple[Limit, ...]],
    properties: dict[str, QueueProperties],
) -> Queue:
    if above.count(".") + 1 >= MAX_DEPTH:
        raise each.invalid(f"queues are nested more than {MAX_DEPTH} levels deep")
    name = each.need("queuename", "the queue's full name")
    text = name.name()
    if above and (not text.startswith(above + ".") or "." in text[len(above) + 1 :]):
        raise name.error(f"a name below {above!r}")
    diagnostics.place(PlaceOf.QUEUE, text, each)
    stated = read_properties(each.get("properties"), diagnostics)  # inherited ones included
    note_unknown_properties(each, diagnostics, is_in_use=True)
    properties[text] = queue_properties(stated)
    children = tuple(_queue(child, text, diagnostics, limits, properties) for child in each.list_of("children"))
    policy = each.get("sortingPolicy")
    known = {policy.value: policy for policy in SortPolicy}
    most = each.optional("maxRunningApps", lambda f: f.integer(0, INT64_MAX), 0)
    return Queue(
        text,
        amounts(each.get("maxResource") if above else None),  # that of the root is only the sum of the nodes
        amounts(each.get("guaranteedResource")),
        known.get(policy.string(), SortPolicy.FIFO) if policy else sort_policy(stated),
        most or None,
        children,
        is_parent=not each.optional("isLeaf", Field.boolean, False),
        limits=limits.get(text, ()),
    )


def amounts(each: Field | None) -> Resources:
    """Read a resource map of a response."""
    expected = "a whole number, 0 or more"
    found = {name: amount.integer(0, INT64_MAX, expected) for name, amount in each.members()} if each else {}
    return Resources({name: amount * 1000 if is_gpu(name) else amount for name, amount in found.items()})


def read_dump_node(each: Field) -> Node:
    """Read a node. ``occupied`` is YuniKorn's own sum of the pods of other schedulers."""
    attributes = each.get("attributes")
    return Node(
        each.need("nodeID", "the node's name").name(),
        amounts(each.need("capacity", "the node's capacity")),
        attributes.string_map() if attributes else {},
        schedulable=each.optional("schedulable", Field.boolean, False),
        occupied=amounts(each.get("occupied")),
    )
