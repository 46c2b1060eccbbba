"""Builds the tree of queues that name their parents, as those of Volcano, Kueue and KAI do."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from reference.cluster.queue import Queue, QueueTree
from reference.cluster.reasons import Caveat, Effect, Reason, ReasonCode
from reference.cluster.resources import Resources
from reference.manifests.diagnostics import Diagnostics, PlaceOf
from reference.manifests.yunikorn.queues import ROOT
from reference.parsing.document import Field

_MAX_DEPTH = 50


@dataclass(slots=True)
class Declared:
    """A queue that is not yet in a tree. ``settings`` lacks its full name and children."""

    name: str
    settings: Queue
    parent: str | None
    source: Field
    parent_field: Field | None = None


@dataclass(frozen=True, slots=True)
class NamedQueues:
    """A tree, and the full name of each queue by its object's name."""

    tree: QueueTree
    paths: Mapping[str, str] = field(default_factory=dict)
    orphans: Mapping[str, str] = field(default_factory=dict)
    """Queues that are not in the tree, each with its missing ancestor."""

    def resolve(self, name: str) -> str | Reason:
        """Return the full name of a leaf queue, or why no gang can run in the queue of that name."""
        queue = self.tree.find(self.paths[name]) if name in self.paths else None
        if queue is not None and queue.is_leaf:
            return queue.name
        if queue is not None:
            return Reason(f"queue {name} is a parent: only leaf queues run gangs", ReasonCode.REJECTED, queue=name)
        if name in self.orphans:
            text = f"queue {name} is below the queue {self.orphans[name]}, which does not exist"
            return Reason(text, ReasonCode.MISSING_QUEUE, queue=self.orphans[name])
        return Reason(f"queue {name} does not exist", ReasonCode.MISSING_QUEUE, queue=name)


def assumed_queue(name: str, source: Field, diagnostics: Diagnostics) -> Declared:
    """Return a queue without limits, for an input that has no Queue objects."""
    text = (
        f"the input has no Queue objects, "
        f"so gangproof assumes that queue {name!r} has no limits but the size of the cluster"
    )
    diagnostics.caveat(source, Caveat("Queue", text, effects=Effect.ASSUMES))
    return Declared(name, Queue(name), None, source)


def segment(name: str) -> str:
    """Replace the dots in an object's name, which would separate the steps of a queue's path."""
    return name.replace(".", "_")


def plant(declared: Mapping[str, Declared], root: Queue, diagnostics: Diagnostics) -> NamedQueues:
    """Build the tree below ``root``, with siblings sorted by name. Raise ManifestError for a cycle.

    Parents and the keys of the result are keys of ``declared``. A missing parent is a finding.
    """
    children: dict[str | None, list[tuple[str, Declared]]] = {}
    detached: list[tuple[str, str]] = []
    for key, each in declared.items():
        if each.parent is not None and each.parent not in declared:
            text = f"the parent {each.parent!r} of queue {each.name!r} does not exist"
            diagnostics.finding(each.parent_field or each.source, text)
            detached.append((key, each.parent))
        children.setdefault(each.parent, []).append((key, each))
    orphans: dict[str, str] = {}
    while detached:
        key, missing = detached.pop()
        orphans[key] = missing
        detached += [(child, missing) for child, _ in children.get(key, ())]
    paths: dict[str, str] = {}

    def build(parent: str | None, above: str, depth: int) -> Iterator[Queue]:
        for key, each in sorted(children.get(parent, ()), key=lambda pair: pair[1].name):
            if depth > _MAX_DEPTH:
                raise each.source.invalid(f"queues are nested more than {_MAX_DEPTH} levels deep")
            paths[key] = path = f"{above}.{segment(each.name)}"
            diagnostics.place(PlaceOf.QUEUE, path, each.source)
            inner = tuple(build(key, path, depth + 1))
            yield replace(each.settings, name=path, children=inner, is_parent=each.settings.is_parent or bool(inner))

    top = tuple(build(None, ROOT, 2))
    lost = next((key for key in declared if key not in paths and key not in orphans), None)
    if lost is not None:
        seen: list[str] = []
        while lost is not None and lost not in seen:  # it is in a cycle, or below one
            seen.append(lost)
            lost = declared[lost].parent
        in_cycle = declared[lost or seen[-1]]
        raise (in_cycle.parent_field or in_cycle.source).invalid(f"the parents of queue {in_cycle.name!r} form a cycle")
    return NamedQueues(QueueTree(replace(root, name=ROOT, children=top, is_parent=True)), paths, orphans)


def without_use_of(queue: Queue, nothing: Mapping[str, set[str]]) -> Queue:
    """Return the subtree with a maximum of 0 for the resources that ``nothing`` lists for each queue."""
    names = nothing.get(queue.name, set())
    return replace(
        queue,
        maximum=Resources({**queue.maximum, **dict.fromkeys(names, 0)}),
        children=tuple(without_use_of(child, nothing) for child in queue.children),
    )
