"""Reads Kueue's Configuration, from its ConfigMap or from a file of its own."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from fractions import Fraction
from typing import TYPE_CHECKING, Final

from reference.cluster import Caveat, Effect, Operator, Requirement
from reference.cluster.settings.kueue import FairStrategy, KueueSettings, Transformation, WaitForPodsReady
from reference.manifests.core.durations import duration_seconds
from reference.manifests.core.index import Index
from reference.manifests.core.neighbours import NAMESPACE_NAME, read_label_selector
from reference.manifests.core.objects import CORE, whole_number
from reference.manifests.core.release_table import (
    KUEUE_HAS_RECOVERY_TIMEOUT,
    KUEUE_PREFERS_VIABLE_FLAVORS,
    KUEUE_WAITS_FOR_PODS_READY,
    kueue_default_integrations,
)
from reference.manifests.core.templates import merged, section, text_at
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.queue_specs import one_of
from reference.manifests.kueue.release import (
    Release,
    changes_of,
    counts_devices,
    feature_gates,
    gate_caveats,
    running_release,
)
from reference.manifests.quantity import QuantityError, base_name, kubernetes_amount, parse_quantity
from reference.manifests.workloads.cron import RUN_KINDS
from reference.parsing.document import Field
from reference.parsing.roots import embedded_yaml, value_field

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

CONFIGURATION_GROUP: Final = "config.kueue.x-k8s.io"
_NEED_PODS: Final = frozenset({"deployment", "statefulset", "leaderworkerset"})
"""Enabling these also enables Kueue's pod integration."""
VOLCANO_JOB: Final = "Volcano's Job"
"""Kueue has no integration of its own for it."""
_PRECISION: Final = 10**9


@dataclass(frozen=True, slots=True)
class Configuration:
    """What the installation does. ``settings`` has neither queues nor Workloads."""

    settings: KueueSettings
    gates: Mapping[str, bool]
    kinds: frozenset[str] | None
    """The kinds whose integration is enabled, in lower case. None if unknown."""
    namespaces: tuple[Requirement, ...]
    manages_unlabelled: bool
    caveats: tuple[tuple[Field, Caveat], ...]
    release: Release = ()
    device_classes: Mapping[str, str] = field(default_factory=dict)
    """The resource whose quota the devices of each class use."""
    counts_devices: bool | None = None
    """Whether its support for DRA is on. None if that depends on an unknown release."""


def is_configuration(document: Field) -> bool:
    """Return whether a document is Kueue's Configuration."""
    content = document.value if isinstance(document.value, dict) else {}
    return str(content.get("apiVersion")).startswith(CONFIGURATION_GROUP + "/")


def documents(collection: Contents) -> Iterator[Field]:
    """Yield the Configurations. A file of its own goes first, since it is a change to the one in the cluster."""
    yield from filter(is_configuration, collection.config_files.of_schedulers)
    for each in collection.index.of(CORE, "ConfigMap"):
        for _, text in section(each.field, "data").members():
            if isinstance(text.value, str) and f"{CONFIGURATION_GROUP}/" in text.value:
                yield from filter(is_configuration, embedded_yaml(text))


def installed_configuration(collection: Contents) -> Configuration:
    """Read the Configuration, with the defaults of the running release. Raises ManifestError."""
    given, release = next(documents(collection), None), running_release(collection.index)
    config = given or value_field({})
    stated = merged(section(config, "featureGates"), collection.config_files.kueue_gates)
    gates, caveats = feature_gates(stated, release), gate_caveats(stated)
    if other := next((each for each in documents(collection) if each.value != config.value), None):
        text = f"Kueue's Configuration is defined more than once: the one at {config.location} is used"
        caveats.append((other, Caveat("duplicate object", text, effects=Effect.ASSUMES)))
    resources = section(config, "resources")
    mappings = resources.list_of("deviceClassMappings")
    classes = {c.name(): text_at(each, "name") for each in mappings for c in each.list_of("deviceClassNames")}
    if counted := next((each for each in mappings if each.get("sources")), None):
        text = "the sources in Kueue's resources.deviceClassMappings are not modelled: each device counts as one"
        caveats.append((counted, Caveat("resources.deviceClassMappings", text)))
    strategies = tuple(s.choice(FairStrategy) for s in section(config, "fairSharing").list_of("preemptionStrategies"))
    check = one_of(resources, "quotaCheckStrategy", "BlockUndeclared", "IgnoreUndeclared")
    settings = KueueSettings(
        fair_sharing=(strategies or tuple(FairStrategy)) if _is_enabled(config, "fairSharing") else (),
        excluded_prefixes=tuple(base_name(each.name()) for each in resources.list_of("excludeResourcePrefixes")),
        is_configured=given is not None,
        ignores_undeclared=check == "IgnoreUndeclared" and gates["QuotaCheckStrategy"],
        transformations=tuple(map(_transformation, resources.list_of("transformations"))),
        pods_ready=None if gates["DisableWaitForPodsReady"] else _pods_ready(config, release, collection.index),
        sorts_cohort_by_priority=gates["PrioritySortingWithinCohort"],
        preempts_within_nominal=gates["FairSharingPreemptWithinNominal"],
        prefers_non_borrowing=gates["FairSharingPrioritizeNonBorrowing"],
        prefers_viable_flavors=release in KUEUE_PREFERS_VIABLE_FLAVORS,
        changes=changes_of(release, gates),
    )
    own_namespace = config.optional("namespace", Field.string, "kueue-system")
    not_system = Requirement(NAMESPACE_NAME, Operator.NOT_IN, ("kube-system", own_namespace))
    selector = config.get("managedJobsNamespaceSelector")
    kinds: frozenset[str] | None
    if given:
        kinds = _kinds(section(config, "integrations"))
    else:
        kinds = stock_kinds(release) if release and collection.config_files.is_kueue_stock else None
    return Configuration(
        settings,
        gates,
        kinds,
        tuple(read_label_selector(selector)) if selector else (not_system,),
        config.optional("manageJobsWithoutQueueName", Field.boolean, False),
        tuple(caveats),
        release,
        classes,
        counts_devices(stated, release, has_mappings=bool(mappings)),
    )


def integration_of(group: str, kind: str) -> str:
    """Return the name of the integration that Kueue needs for a kind. Volcano's Job is not that of Kubernetes."""
    return VOLCANO_JOB if group == "batch.volcano.sh" else RUN_KINDS.get(kind, kind)


def stock_kinds(release: Release) -> frozenset[str]:
    """Return the kinds, in lower case, that the default configuration of a known release enables."""
    return _kinds(value_field({"frameworks": kueue_default_integrations(release)}))


def _kinds(integrations: Field) -> frozenset[str]:
    kinds = {each.string().rpartition("/")[2].lower() for each in integrations.list_of("frameworks")} or {"job"}
    for framework in integrations.list_of("externalFrameworks"):
        kind, _, version_and_group = framework.string().partition(".")
        kinds.add(integration_of(version_and_group.partition(".")[2], kind).lower())
    return frozenset(kinds | {"pod"} if kinds & _NEED_PODS else kinds)


def _is_v1beta1(config: Field) -> bool:
    return text_at(config, "apiVersion").endswith("/v1beta1")


def _is_enabled(config: Field, key: str) -> bool:
    """v1beta1 has a field ``enable``. In later versions, the presence of the section enables it."""
    stated = config.get(key)
    return stated is not None and stated.optional("enable", Field.boolean, not _is_v1beta1(config))


def _pods_ready(config: Field, release: Release, index: Index) -> WaitForPodsReady | None:
    """Since 0.19 it is on by default. Only then do Workloads get the condition PodsReady, which reveals it too."""
    is_old, stated = _is_v1beta1(config), section(config, "waitForPodsReady")
    workloads = [] if config.value and (release or is_old) else index.of(GROUP, "Workload")
    is_seen = any(each.condition("PodsReady") and not each.has_condition("Finished") for each in workloads)
    if not (
        _is_enabled(config, "waitForPodsReady") or is_seen or (release in KUEUE_WAITS_FOR_PODS_READY and not is_old)
    ):
        return None
    is_held = any(text_at(c, "reason") == "Waiting" for each in workloads if (c := each.condition("QuotaReserved")))
    timeout = stated.optional("timeout", duration_seconds, 0) or (300 if is_old else 1800)
    strategy = section(stated, "requeuingStrategy")
    limit = strategy.get("backoffLimitCount")
    return WaitForPodsReady(
        timeout,
        stated.optional("blockAdmission", Field.boolean, is_old or (is_held and not config.value)),
        stated.optional(
            "recoveryTimeout", duration_seconds, 0 if KUEUE_HAS_RECOVERY_TIMEOUT.is_ahead_of(release) else timeout
        ),
        one_of(strategy, "timestamp", "Eviction", "Creation") == "Creation",
        None if limit is None else whole_number(limit, 0),
        whole_number(strategy.get("backoffBaseSeconds"), 60),
        whole_number(strategy.get("backoffMaxSeconds"), 3600),
    )


def _transformation(stated: Field) -> Transformation:
    source, by = stated.need("input", "a resource").name(), stated.optional("multiplyBy", Field.string, "")
    outputs = []
    for name, factor in section(stated, "outputs").members():
        text = factor.scalar("a quantity")
        try:
            size = parse_quantity(text.removeprefix("-"), _PRECISION) * kubernetes_amount("1", name)
        except QuantityError as error:
            raise factor.error(error.expected, error.problem) from None
        ratio = Fraction(-size if text.startswith("-") else size, _PRECISION * kubernetes_amount("1", source))
        outputs.append((base_name(name), ratio.numerator, ratio.denominator))
    replaces = one_of(stated, "strategy", "Retain", "Replace") == "Replace"
    return Transformation(base_name(source), tuple(outputs), replaces, base_name(by), kubernetes_amount("1", by))
