"""Reads the specs of ResourceFlavors, ClusterQueues and Cohorts, in the versions v1beta1 and v1beta2."""

from collections.abc import Iterator, Mapping

from reference.cluster import Resources
from reference.cluster.settings.kueue import (
    AdmissionCheck,
    FlavorQuota,
    PreemptionPolicy,
    QueueSpec,
    ResourceFlavor,
    ResourceGroup,
)
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.constraints import read_toleration
from reference.manifests.core.nodes import read_taint
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import section
from reference.manifests.quantity import base_name
from reference.parsing.document import Field


def read_flavor(each: Object, levels: Mapping[str, tuple[str, ...]]) -> ResourceFlavor:
    """Read a ResourceFlavor. ``levels`` are those of each Topology."""
    spec = each.spec
    return ResourceFlavor(
        each.name,
        tuple(sorted(section(spec, "nodeLabels").string_map().items())),
        tuple(map(read_taint, spec.list_of("nodeTaints"))),
        tuple(map(read_toleration, spec.list_of("tolerations"))),
        levels.get(spec.optional("topologyName", Field.string, ""), ()),
    )


def read_queue_spec(spec: Field, name: str, cohort: str) -> QueueSpec:
    """Read the quotas and policies of a ClusterQueue or a Cohort."""
    preemption, search = section(spec, "preemption"), section(spec, "flavorFungibility")
    borrowing = section(preemption, "borrowWithinCohort")
    threshold = borrowing.get("maxPriorityThreshold")
    go_on, preempt_first = "TryNextFlavor", "PreemptionOverBorrowing"
    return QueueSpec(
        name,
        cohort,
        tuple(map(_resource_group, spec.list_of("resourceGroups"))),
        strict_fifo=one_of(spec, "queueingStrategy", "BestEffortFIFO", "StrictFIFO") == "StrictFIFO",
        within_cluster_queue=_policy(preemption, "withinClusterQueue", "LowerOrNewerEqualPriority"),
        reclaim_within_cohort=_policy(preemption, "reclaimWithinCohort", "Any"),
        borrow_within_cohort=_policy(borrowing, "policy"),
        max_priority_threshold=threshold.integer(-(2**31), 2**31 - 1) if threshold else None,
        stop_when_can_borrow=one_of(search, "whenCanBorrow", "MayStopSearch", "Borrow", go_on) != go_on,
        stop_when_can_preempt=one_of(search, "whenCanPreempt", go_on, "MayStopSearch", "Preempt") != go_on,
        prefer_preemption=one_of(search, "preference", "BorrowingOverPreemption", preempt_first) == preempt_first,
        admission_checks=tuple(_admission_checks(spec)),
    )


def stop_policy(queue: Object) -> str:
    """Return the stopPolicy of a ClusterQueue or a LocalQueue, or an empty string if it is not stopped."""
    policy = one_of(queue.spec, "stopPolicy", "None", "Hold", "HoldAndDrain")
    return "" if policy == "None" else policy


def one_of(owner: Field, key: str, default: str, *others: str) -> str:
    """Return the value of a field that has one of these values. Raises ManifestError."""
    value = owner.optional(key, Field.string, "") or default
    if value != default and value not in others:
        raise owner.need(key, "a value").error(f"one of {', '.join((default, *others))}")
    return value


def _admission_checks(spec: Field) -> Iterator[AdmissionCheck]:
    yield from (AdmissionCheck(each.name()) for each in spec.list_of("admissionChecks"))
    for each in section(spec, "admissionChecksStrategy").list_of("admissionChecks"):
        flavors = tuple(flavor.name() for flavor in each.list_of("onFlavors"))
        yield AdmissionCheck(each.need("name", "the name of an AdmissionCheck").name(), flavors)


def _policy(owner: Field, key: str, *more: str) -> PreemptionPolicy:
    return PreemptionPolicy(one_of(owner, key, "Never", "LowerPriority", *more))


def _resource_group(group: Field) -> ResourceGroup:
    covered = {each.name() for each in group.list_of("coveredResources")}
    quotas: dict[str, FlavorQuota] = {}
    for flavor in group.list_of("flavors"):
        quota = _flavor_quota(flavor, covered)
        if quotas.setdefault(quota.flavor, quota) is not quota:
            raise flavor.invalid(f"flavor {quota.flavor!r} is listed twice")
    names = {*map(base_name, covered), *(name for each in quotas.values() for name in each.nominal)}
    return ResourceGroup(tuple(sorted(names)), tuple(quotas.values()))


def _flavor_quota(flavor: Field, covered: set[str]) -> FlavorQuota:
    name = flavor.need("name", "the name of a ResourceFlavor").name()
    nominal = dict.fromkeys(map(base_name, covered), 0)
    amounts = {"nominalQuota": nominal, "borrowingLimit": {}, "lendingLimit": {}}
    seen = set()
    for quota in flavor.list_of("resources"):
        resource = quota.need("name", "a resource")
        if covered and resource.name() not in covered:
            raise resource.error(f"one of the coveredResources ({', '.join(sorted(covered))})")
        key = base_name(resource.name())
        if key in seen:
            raise resource.error("each resource once for a flavor", f"{resource.name()} of {name!r} a second time")
        seen.add(key)
        nominal[key] = 0
        for member, stated in quota.members():
            if member in amounts:
                amounts[member][key] = amount_of(stated, resource.name(), is_limit=True)
            elif member != "name":
                raise stated.error(f"one of {', '.join(amounts)}", f"the field {member!r}", of_key=True)
    return FlavorQuota(name, *map(Resources, amounts.values()))
