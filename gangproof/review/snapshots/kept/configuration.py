"""What a snapshot keeps of the schedulers' configuration files."""

from typing import Any, Final

from gangproof.review.snapshots.kept.placement import SELECTOR
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    FIELD,
    KEY,
    NAME,
    NAMESPACE,
    NUMBER,
    PRESENCE,
    RESOURCE,
    SCHEDULER,
    USER,
    VALUE,
    Custom,
    FieldRule,
    Map,
    Names,
    Scalar,
    Selected,
    Struct,
    each_of,
    fields,
    recursive,
)
from reference.manifests.volcano.configuration import PLUGINS, is_numeric_argument, parse_bool
from reference.parsing.yaml_text import YAML_1_1_BOOLEANS


def _filter_entries(stated: Any, names: Names) -> Any:
    """In a filter of a placement rule, a single entry can be a regular expression."""
    kept = _FILTER.apply(stated, names)
    if type(stated) is not dict:
        return kept
    for key in ("users", "groups"):
        match stated.get(key):
            case [str(entry)] if not set("^$*+?()[{}|").isdisjoint(entry):
                kept[key] = [names.pattern(entry, "user")]
    return kept


_FILTER: Final = fields("type", users=NAME, groups=NAME)
_LIMITS: Final = fields("maxapplications", users=USER, groups=USER, maxresources=AMOUNTS)
_QUEUE_TEMPLATE: Final = fields(
    "maxapplications",
    resources=fields(max=AMOUNTS, guaranteed=AMOUNTS),
    properties=fields(
        "application.sort.policy application.sort.priority priority.policy priority.offset preemption.policy "
        "preemption.delay quota.preemption.delay application.unschedasks.backoff application.unschedasks.backoff.delay"
    ),
)
_QUEUE: Final[Struct] = _QUEUE_TEMPLATE.plus(
    "parent",
    **each_of("name submitacl adminacl", NAME),
    childtemplate=_QUEUE_TEMPLATE,
    limits=_LIMITS,
    queues=recursive(lambda: _QUEUE),
)
_PLACEMENT_RULE: Final[Struct] = fields(
    "name create", value=NAME, filter=Custom(_filter_entries, _FILTER.member), parent=recursive(lambda: _PLACEMENT_RULE)
)
YUNIKORN: Final = fields(
    partitions=fields(
        name=NAME,
        queues=_QUEUE,
        limits=_LIMITS,
        placementrules=_PLACEMENT_RULE,
        preemption=fields("enabled quotapreemptionenabled"),
        nodesortpolicy=fields("type", resourceweights=AMOUNTS),
        usergroupresolver=fields("type"),
    )
)
_NAMESPACES: Final = Scalar(
    lambda text, names: ",".join(names.pattern(p, "namespace") if p.strip() else p for p in text.split(","))
)
POLICY_GROUP: Final = Scalar(lambda text, names: text if text == "queues" else names.name(text))
SHIM_OPTIONS: Final[dict[str, FieldRule]] = {
    "service.policyGroup": POLICY_GROUP,
    **each_of("service.disableGangScheduling", VALUE),
    **each_of("admissionController.filtering.generateUniqueAppId", VALUE),
    **each_of("admissionController.filtering.processNamespaces", _NAMESPACES),
    **each_of("admissionController.filtering.bypassNamespaces", _NAMESPACES),
}


def _switch(value: Any, names: Names) -> Any:
    is_boolean = str(value) in YAML_1_1_BOOLEANS or parse_bool(str(value)) is not None
    return (VALUE if is_boolean else NUMBER).apply(value, names)


_SWITCH: Final = Custom(_switch)
_RESOURCE_LIST: Final = Scalar(lambda text, names: ",".join(map(names.resource, text.split(","))))


def _argument_key(key: str, names: Names) -> str:
    plugin, infix, resource = key.partition(".resources.")
    return f"{names.field(f'{plugin}.resources')}.{names.resource(resource)}" if infix else names.field(key)


def _plugin(plugin: Any, names: Names) -> Any:
    """Only the plugins that are modelled keep their arguments. Those of the others include URLs and passwords."""
    is_modelled = type(plugin) is dict and str(plugin.get("name")) in PLUGINS
    arguments = _ARGUMENTS if is_modelled else PRESENCE
    return Map(FIELD, _SWITCH, {"name": VALUE, "arguments": arguments}).apply(plugin, names)


def _argument(key: str) -> FieldRule:
    if key.endswith(".resources"):
        return _RESOURCE_LIST
    return _SWITCH if is_numeric_argument(key) or "enable" in key.lower() else _UNREAD


def _unread(value: Any, names: Names) -> Any:
    """A number may be a PIN. The reader only checks that it is one."""
    return 0 if type(value) is int else PRESENCE.apply(value, names)


_UNREAD: Final = Custom(_unread)
_ARGUMENTS: Final = Selected(_argument, _argument_key)
VOLCANO: Final = fields(
    "actions",
    tiers=fields(plugins=Custom(_plugin, lambda key: _ARGUMENTS if key == "arguments" else VALUE)),
    configurations=fields("name", arguments=_ARGUMENTS),
)

_WEIGHTS: Final = fields("weight", name=RESOURCE)
KUBE_SCHEDULER: Final = fields(
    "apiVersion kind percentageOfNodesToScore",
    extenders=fields(),
    profiles=fields(
        "percentageOfNodesToScore",
        schedulerName=SCHEDULER,
        plugins=Map(FIELD, fields(**each_of("enabled disabled", fields("name weight")))),
        pluginConfig=fields(
            "name",
            args=fields(
                "apiVersion kind hardPodAffinityWeight defaultingType",
                defaultConstraints=fields("maxSkew whenUnsatisfiable", topologyKey=KEY),
                resources=_WEIGHTS,
                scoringStrategy=fields(
                    "type", resources=_WEIGHTS, requestedToCapacityRatio=fields(shape=fields("utilization score"))
                ),
            ),
        ),
    ),
)


def _framework(text: str, names: Names) -> str:
    """An external framework is written as Kind.version.group."""
    parts = text.split(".", 2)
    return ".".join([*map(names.constant, parts[:2]), *map(names.group, parts[2:])])


def _kueue_resources(stated: Any, names: Names) -> Any:
    """A prefix that ends within a word or a domain may not match after renaming, so add the names that it excluded."""
    kept = _KUEUE_RESOURCES.apply(stated, names)
    match stated:
        case {"excludeResourcePrefixes": list(prefixes)}:
            for prefix in prefixes:
                kept["excludeResourcePrefixes"] += names.resources_lost_by(str(prefix))
    return kept


_KUEUE_RESOURCES: Final = fields(
    "quotaCheckStrategy",
    excludeResourcePrefixes=RESOURCE,
    transformations=fields("strategy", input=RESOURCE, multiplyBy=RESOURCE, outputs=AMOUNTS),
    deviceClassMappings=fields(name=RESOURCE, deviceClassNames=NAME, sources=PRESENCE),
)
KUEUE: Final = fields(
    "apiVersion kind manageJobsWithoutQueueName",
    managedJobsNamespaceSelector=SELECTOR,
    integrations=fields("frameworks", externalFrameworks=Scalar(_framework)),
    featureGates=Map(VALUE, NUMBER),
    fairSharing=fields("enable preemptionStrategies"),
    waitForPodsReady=fields(
        "enable timeout blockAdmission recoveryTimeout",
        requeuingStrategy=fields("timestamp backoffLimitCount backoffBaseSeconds backoffMaxSeconds"),
    ),
    namespace=NAMESPACE,
    resources=Custom(_kueue_resources, _KUEUE_RESOURCES.member),
)
