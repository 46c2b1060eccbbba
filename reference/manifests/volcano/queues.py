"""Read Volcano's Queues into a tree with the limits that the configured plugins enforce."""

from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import replace
from typing import Final

from reference.cluster import MEMORY, NOTHING, PODS, VCORE, Caveat, Effect, Queue, Resources
from reference.cluster.settings.volcano import PluginSettings, QueueStatus, VolcanoSettings
from reference.manifests.assembly.queue_tree import Declared, NamedQueues, assumed_queue, plant
from reference.manifests.core.amounts import kubernetes_resources
from reference.manifests.core.objects import Object, by_name, is_stored
from reference.manifests.core.priorities import number
from reference.manifests.diagnostics import UNENFORCED_MAXIMUM, Diagnostics
from reference.manifests.field_caveats import object_caveats
from reference.manifests.yunikorn.queues import ROOT
from reference.parsing.document import Field
from reference.parsing.roots import value_field

DEFAULT: Final = "default"
_LARGEST_WEIGHT: Final = 2**31 - 1
NAMESPACE_WEIGHT: Final = "volcano.sh/namespace.weight"


def namespace_weight(quota: Field, diagnostics: Diagnostics) -> int | None:
    """Return the weight that a ResourceQuota gives its namespace, if any. An invalid weight counts as 1."""
    spec = quota.get("spec")
    hard = spec.get("hard") if spec else None
    weight = hard.get(NAMESPACE_WEIGHT) if hard else None
    if hard is None or weight is None:
        return None
    text = str(weight.value)
    if text.isdecimal() and len(text) <= len(str(_LARGEST_WEIGHT)) and 1 <= int(text) <= _LARGEST_WEIGHT:
        return int(text)
    diagnostics.add(weight, f"the namespace weight must be a whole number from 1 to {_LARGEST_WEIGHT}: using 1")
    return 1


def read_queues(
    objects: Iterable[Object],
    named: Mapping[str, Field],
    settings: VolcanoSettings,
    diagnostics: Diagnostics,
    in_use: Set[str] = frozenset(),
) -> NamedQueues:
    """Return the tree. ``default`` always exists.

    ``named`` are the queues that gangs name. If the input has no Queue at all, they are assumed to have no limits.
    Without hierarchical capacity Volcano ignores parents, so the tree is flat if a parent is ``in_use``.
    """
    declared = {name: _declared(each, diagnostics) for name, each in by_name(objects, namespaced=False).items()}
    parents = {ROOT, *(each.parent for each in declared.values())}
    capacity = settings.plugin("capacity")
    if in_use & (parents - {ROOT}) and not (capacity and capacity.hierarchy):
        declared, parents = {name: replace(each, parent=None) for name, each in declared.items()}, {ROOT}
    for name, each in declared.items():
        each.settings = replace(each.settings, maximum=_enforced(each, name in parents, settings, diagnostics))
    for each in declared.values():
        if (above := declared.get(each.parent or ROOT)) and above is not each and above.settings.maximum:
            each.settings = replace(each.settings, reserved=each.settings.guaranteed)
    root = declared.pop(ROOT).settings if ROOT in declared else Queue(ROOT)
    anywhere = next(iter([*(each.source for each in declared.values()), *named.values()]), value_field({}))
    if not declared:
        for name, gang in named.items():
            if name not in (ROOT, DEFAULT):
                declared[name] = assumed_queue(name, gang, diagnostics)
    declared.setdefault(DEFAULT, Declared(DEFAULT, Queue(DEFAULT), None, anywhere))
    return plant(declared, root, diagnostics)


def limited_parent(objects: Sequence[Object]) -> Object | None:
    """Return a parent queue with a capability, which only hierarchical capacity enforces."""
    parents = {ROOT, *(each.spec.optional("parent", Field.string, "") for each in objects)}
    # A live cluster always has a root queue, so its capability says nothing about the plugin.
    objects = [each for each in objects if each.name != ROOT or not is_stored(each.field)]
    return next((q for q in objects if q.name in parents and q.spec.mapping().get("capability")), None)


def queue_status(queue: Object, path: str) -> QueueStatus:
    """Read a Queue's state, age and DRF hierarchy."""
    annotations = queue.annotations().raw
    names, weights = (annotations.get(f"volcano.sh/{key}", "").split("/") for key in ("hierarchy", "hierarchy-weights"))
    steps = [
        (name, int(weight) if weight.isdecimal() and len(weight) < 10 else 1)
        for name, weight in zip(names, weights, strict=False)
        if name
    ]
    is_open = queue.status.optional("state", Field.string, "") in ("", "Open")
    return QueueStatus(path, is_open, queue.created or 0, tuple(steps[1:] if names[0] == ROOT else steps))


def limiting_plugins(settings: VolcanoSettings) -> list[PluginSettings]:
    """Return the plugins that keep a queue within its capability."""
    plugins = map(settings.plugin, ("proportion", "capacity"))
    return [plugin for plugin in plugins if plugin and "enabledAllocatable" not in plugin.disabled]


def _enforced(queue: Declared, is_parent: bool, settings: VolcanoSettings, diagnostics: Diagnostics) -> Resources:
    """Return the part of a capability that limits allocation, and report the rest."""
    stated = queue.settings.maximum
    plugins = limiting_plugins(settings)
    if not plugins:
        kept, why = NOTHING, "neither proportion nor capacity limits allocation"
    elif is_parent and not any(each.name == "capacity" and each.hierarchy for each in plugins):
        kept, why = NOTHING, "only capacity with enableHierarchy limits a parent queue"
    else:
        kept = Resources({n: a for n, a in stated.items() if n != PODS and (a or n not in (VCORE, MEMORY))})
        why = "pods are never limited, and 0 cpu or memory means no limit"
    if kept != stated:
        part = "part of " if kept else ""
        text = f"Volcano ignores {part}the capability of queue {queue.name}: {why}"
        # A live cluster's root queue has a capability that Volcano itself wrote.
        if queue.name != ROOT or not is_stored(queue.source):
            diagnostics.caveat(queue.source, Caveat(UNENFORCED_MAXIMUM, text, effects=Effect.EXCEEDS_QUOTA))
    return kept


def _declared(each: Object, diagnostics: Diagnostics) -> Declared:
    spec = each.spec
    for caveat in object_caveats(each):
        diagnostics.caveat(each.field, caveat)
    guarantee = spec.get("guarantee")
    guaranteed = kubernetes_resources(guarantee.get("resource") if guarantee else None)
    parent = spec.get("parent")
    above = parent.string() if parent else ROOT
    weight = spec.get("weight")
    settings = Queue(
        each.name,
        maximum=kubernetes_resources(spec.get("capability"), is_limit=True),
        guaranteed=guaranteed,
        # The webhook turns 0 into 1.
        weight=1 if weight is None else weight.integer(0, _LARGEST_WEIGHT, "a whole number, 1 or more") or 1,
        deserved=kubernetes_resources(spec.get("deserved"), is_limit=True),
        priority=spec.optional("priority", number, 0),
        reclaimable=spec.optional("reclaimable", lambda f: f.boolean(), True),
    )
    if not settings.deserved.fits_in_limit(settings.maximum) and not is_stored(each.field):
        place = spec.need("deserved", "amounts")
        raise place.invalid("deserved exceeds the queue's capability")
    return Declared(each.name, settings, None if above in ("", ROOT) else above, each.field, parent)
