"""Reads and validates YuniKorn's queues.yaml.

The rules and defaults are those of the core's config.go and configvalidator.go. A missing root queue is inserted, names
are lowercased, properties are inherited, and unknown keys are errors, because the core refuses the whole file.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from fractions import Fraction
from typing import Final

from reference.cluster.queue import Queue, QueueTree
from reference.cluster.reasons import Caveat, Effect
from reference.cluster.resources import NOTHING, Resources, total
from reference.cluster.settings.yunikorn import DEFAULT_WEIGHTS, QueueProperties, YuniKornSettings
from reference.manifests.core.objects import is_dumped, is_stored
from reference.manifests.core.templates import section
from reference.manifests.diagnostics import UNENFORCED_MAXIMUM, Diagnostics, PlaceOf
from reference.manifests.yunikorn.placement_rules import PlacementRule, Principals, RuleKind, read_acls, read_rule
from reference.manifests.yunikorn.queue_parts import (
    QUEUE_NAME,
    ChildTemplate,
    count_of,
    flag,
    inherited,
    note_unknown_properties,
    queue_properties,
    queue_resources,
    read_child_template,
    read_properties,
    sort_policy,
)
from reference.manifests.yunikorn.users import Inherited, Stated, check_nesting, read_limits
from reference.parsing.document import Field, only_keys

ROOT: Final = "root"
DEFAULT_QUEUE: Final = "root.default"
_DEFAULT_PARTITION: Final = "default"
_REST_KEYS: Final = ("extra", "deadlockdetectionenabled", "deadlocktimeoutseconds")  # added by /ws/v1/config
MAX_DEPTH: Final = 50
QUOTA_PREEMPTION: Final = Caveat(
    "quotapreemptionenabled",
    "quota preemption is not modelled: a queue above its max keeps its pods",
    effects=Effect.BLOCKS | Effect.EVICTS,
)


@dataclass(frozen=True, slots=True)
class QueueConfig:
    """A partition of queues.yaml. ``acls`` and ``templates`` are by full queue name."""

    tree: QueueTree
    node_sort_policy: str = "fair"
    settings: YuniKornSettings = field(default_factory=YuniKornSettings)
    rules: tuple[PlacementRule, ...] = ()
    acls: Mapping[str, tuple[Principals, ...]] = field(default_factory=dict)
    """If it is empty, everyone may submit."""
    templates: Mapping[str, ChildTemplate] = field(default_factory=dict)
    dynamic: tuple[str, ...] = ()
    """The leaves of ``tree`` that a placement rule has created."""


@dataclass(slots=True)
class _Declared:
    """A queue as the file declares it, before inheritance."""

    source: Field
    name: str
    is_parent: bool = False
    maximum: Resources = NOTHING
    guaranteed: Resources = NOTHING
    max_applications: int = 0
    properties: dict[str, str] = field(default_factory=dict)
    acls: tuple[Principals, ...] = ()
    template: ChildTemplate | None = None
    children: list[_Declared] = field(default_factory=list)
    limits: Stated = field(default_factory=dict)

    def place(self, *path: str) -> Field:
        """Return the deepest existing member of ``path``, as the location of a message."""
        here = self.source
        for step in path:
            here = here.get(step) or here
        return here


def default_queues() -> QueueConfig:
    """Return the stock configuration, which creates a queue for each namespace, with the one for ``default``."""
    tree = QueueTree(Queue(ROOT, children=(Queue(DEFAULT_QUEUE),), is_parent=True))
    return QueueConfig(tree, rules=(PlacementRule(RuleKind.TAG, "namespace", create=True),), dynamic=(DEFAULT_QUEUE,))


def read_queue_config(config: Field, diagnostics: Diagnostics, config_map: Field | None = None) -> QueueConfig:
    """Read the ``default`` partition. Unless its ``config_map`` is live, it may be shortened. Raise ManifestError."""
    only_keys(config, "partitions", "checksum", *(() if config.document.host else _REST_KEYS))
    partition = _default_partition(config.need("partitions", "a list of partitions"), diagnostics)
    only_keys(
        partition, "name", "queues", "placementrules", "limits", "preemption", "nodesortpolicy", "usergroupresolver"
    )
    root = _root(partition, diagnostics)
    _check_resources(root, NOTHING)
    _check_applications(root)
    limits = read_limits(partition.get("limits"), diagnostics, queue_applications=root.max_applications)
    if limits and root.limits and list(limits) != list(root.limits):
        raise root.place("limits").invalid("the limits of the root queue differ from those of the partition")
    root.limits = root.limits or limits
    _check_limits(root, {})
    rules = tuple(read_rule(rule, diagnostics) for rule in partition.list_of("placementrules"))
    built: dict[str, tuple[_Declared, QueueProperties]] = {}
    tree = QueueTree(_build(root, "", {}, diagnostics, built))
    acls = {name: queue.acls for name, (queue, _) in built.items() if queue.acls}
    is_from_rest_api = not config.document.host and config.get("checksum") is not None
    is_live = config_map is not None and is_stored(config_map)
    is_in_use = is_from_rest_api or (config_map is not None and is_dumped(config_map))
    for queue, _ in built.values():
        if isinstance(queue.source.value, dict):  # not a root that YuniKorn inserts
            note_unknown_properties(queue.source, diagnostics, is_in_use=is_in_use)
            note_unknown_properties(section(queue.source, "childtemplate"), diagnostics, is_in_use=is_in_use)
    if not acls and (is_live or is_from_rest_api):
        acls = {ROOT: ()}
    elif not acls:
        text = (
            "no queue has a submitacl or adminacl, so YuniKorn rejects every application. "
            "This answer assumes submitacl '*'"
        )
        diagnostics.caveats[Caveat("submitacl", text, effects=Effect.ASSUMES)] = None
    resolver = partition.get("usergroupresolver")
    if resolver:
        only_keys(resolver, "type")
        if resolver.optional("type", Field.string, ""):
            text = "usergroupresolver is not queried: users are in the groups that their pods name"
            diagnostics.caveat(resolver, Caveat("usergroupresolver", text, effects=Effect.ASSUMES))
    policy = partition.get("nodesortpolicy")
    if policy:
        only_keys(policy, "type", "resourceweights")
    settings = YuniKornSettings(
        _preemption(partition.get("preemption"), diagnostics),
        tuple((name, properties) for name, (_, properties) in built.items()),
        resource_weights(policy.get("resourceweights") if policy else None),
    )
    templates = {name: queue.template for name, (queue, _) in built.items() if queue.template}
    order = policy.optional("type", node_sort_type, "fair") if policy else "fair"
    return QueueConfig(tree, order, settings, rules, acls, templates)


def _default_partition(partitions: Field, diagnostics: Diagnostics) -> Field:
    by_name: dict[str, Field] = {}
    for partition in partitions.elements():
        name = partition.get("name")
        text = (name.string() if name else "").lower() or _DEFAULT_PARTITION
        if text in by_name:
            raise (name or partition).invalid(f"partition {text!r} is defined twice")
        by_name[text] = partition
    if _DEFAULT_PARTITION not in by_name:
        raise partitions.invalid("no partition is named 'default', which is the one that Kubernetes uses")
    for other, partition in by_name.items():
        if other != _DEFAULT_PARTITION:
            diagnostics.add(partition, f"skipping partition {other!r}: Kubernetes uses 'default'")
    return by_name[_DEFAULT_PARTITION]


def _root(partition: Field, diagnostics: Diagnostics) -> _Declared:
    declared = partition.need("queues", "a list of queues")
    top = [_declare(queue, diagnostics, 1) for queue in declared.elements()]
    if len(top) == 1 and top[0].name == ROOT:
        root = top[0]
        root.is_parent = True
        resources = root.source.get("resources")
        for kind in ("guaranteed", "max"):
            if resources and resources.get(kind):
                raise resources.invalid(
                    f"the root queue cannot have {kind} resources: its limit is the size of the cluster"
                )
        return root
    if any(queue.name == ROOT for queue in top):
        diagnostics.add(declared, "YuniKorn adds a root queue above these, so the queue named root becomes root.root")
    _refuse_repeats(top)
    return _Declared(declared, ROOT, is_parent=True, children=top)


def _declare(queue: Field, diagnostics: Diagnostics, depth: int) -> _Declared:
    if depth > MAX_DEPTH:
        raise queue.invalid(f"queues are nested more than {MAX_DEPTH} levels deep")
    only_keys(
        queue, "name", "parent", "resources", "maxapplications", "properties", "adminacl", "submitacl", "childtemplate",
        "queues", "limits",
    )  # fmt: skip
    name = queue.need("name", "the queue's name")
    text = name.scalar("the queue's name")
    if "." in text:
        raise name.invalid(f"queue name {text!r} contains a dot: list the queue below its parent instead")
    if not QUEUE_NAME.fullmatch(text):
        raise name.error("1 to 64 letters, digits and any of - _ : # / @")
    result = _Declared(
        queue,
        text.lower(),
        is_parent=flag(queue.get("parent")),
        max_applications=count_of(queue.get("maxapplications")),
        properties=read_properties(queue.get("properties"), diagnostics),
        acls=read_acls(queue),
        template=read_child_template(queue.get("childtemplate"), diagnostics),
        children=[_declare(child, diagnostics, depth + 1) for child in queue.list_of("queues")],
    )
    resources = queue.get("resources")
    if resources:
        only_keys(resources, "guaranteed", "max")
        result.guaranteed = queue_resources(resources.get("guaranteed"), diagnostics)
        result.maximum = queue_resources(resources.get("max"), diagnostics)
    _refuse_repeats(result.children)
    result.limits = read_limits(queue.get("limits"), diagnostics, result.maximum, result.max_applications)
    return result


def _refuse_repeats(queues: list[_Declared]) -> None:
    seen: set[str] = set()
    for queue in queues:
        if queue.name in seen:
            raise queue.place("name").invalid(f"queue {queue.name!r} is defined twice under one parent")
        seen.add(queue.name)


def _check_resources(queue: _Declared, limit: Resources) -> Resources:
    """Validate guaranteed and max against the ancestors' ``limit``. Return the subtree's guarantee."""
    if not queue.guaranteed.fits_in_limit(queue.maximum):
        raise queue.place("resources", "guaranteed").invalid(
            f"guaranteed {_show(queue.guaranteed)} exceeds the queue's max {_show(queue.maximum)}"
        )
    if not queue.maximum.fits_in_limit(limit):
        raise queue.place("resources", "max").invalid(
            f"max {_show(queue.maximum)} exceeds the max of the parent queues, {_show(limit)}"
        )
    limit = limit.min_limit(queue.maximum)
    promised = total([_check_resources(child, limit) for child in queue.children])
    if not promised.fits_in_limit(queue.guaranteed):
        raise queue.place("resources", "guaranteed").invalid(
            f"the children's guarantees add up to {_show(promised)}, more than guaranteed {_show(queue.guaranteed)}",
        )
    if not promised.fits_in_limit(limit):
        raise queue.place("resources", "max").invalid(
            f"the children's guarantees add up to {_show(promised)}, more than max {_show(limit)}"
        )
    return promised if queue.guaranteed.is_zero() else queue.guaranteed


def _check_applications(queue: _Declared) -> None:
    for child in queue.children:
        if queue.max_applications and not 0 < child.max_applications <= queue.max_applications:
            place = child.place("maxapplications")
            raise place.invalid(f"maxapplications must be 1 to {queue.max_applications}, the value of the parent queue")
        _check_applications(child)


def _check_limits(queue: _Declared, above: Inherited) -> None:
    below = check_nesting(queue.limits, above)
    for child in queue.children:
        _check_limits(child, below)


def _build(
    queue: _Declared,
    above: str,
    defaults: dict[str, str],
    diagnostics: Diagnostics,
    built: dict[str, tuple[_Declared, QueueProperties]],
) -> Queue:
    name = f"{above}.{queue.name}" if above else queue.name
    properties = defaults | queue.properties
    built[name] = queue, queue_properties(properties)
    maximum = queue.maximum
    diagnostics.place(PlaceOf.QUEUE, name, queue.source)
    if maximum and maximum.is_zero():
        text = f"YuniKorn ignores the max of {name}, in which every amount is 0"
        diagnostics.caveat(
            queue.place("resources", "max"), Caveat(UNENFORCED_MAXIMUM, text, effects=Effect.EXCEEDS_QUOTA)
        )
        maximum = NOTHING
    return Queue(
        name=name,
        maximum=maximum,
        guaranteed=queue.guaranteed,
        sort_policy=sort_policy(properties),
        max_applications=queue.max_applications or None,
        children=tuple(_build(child, name, inherited(properties), diagnostics, built) for child in queue.children),
        is_parent=queue.is_parent,
        limits=tuple(queue.limits),
    )


def node_sort_type(kind: Field) -> str:
    """Read the type of a node sort policy. Raise ManifestError."""
    if kind.string() not in ("", "fair", "binpacking"):
        raise kind.error("fair or binpacking")
    return kind.string() or "fair"


def resource_weights(weights: Field | None) -> tuple[tuple[str, int], ...]:
    """Read the weights of a node sort policy, scaled to integers."""
    exact: dict[str, Fraction] = {}
    if weights:
        for name, weight in weights.members():
            number = weight.value
            if isinstance(number, bool) or not isinstance(number, (int, float, Decimal)) or not 0 <= number <= 10**9:
                raise weight.error("a number, 0 or more")
            exact[name] = Fraction(round(number * 10**9), 10**9)
    scale = math.lcm(*(each.denominator for each in exact.values()))
    return tuple(sorted((name, int(each * scale)) for name, each in exact.items())) or DEFAULT_WEIGHTS


def _preemption(preemption: Field | None, diagnostics: Diagnostics) -> bool:
    if preemption is None:
        return True
    only_keys(preemption, "enabled", "quotapreemptionenabled")
    if flag(preemption.get("quotapreemptionenabled")):
        diagnostics.caveat(preemption, QUOTA_PREEMPTION)
    return preemption.optional("enabled", flag, True)


def _show(resources: Resources) -> str:
    return "{" + ", ".join(f"{name}: {amount}" for name, amount in resources.items()) + "}"
