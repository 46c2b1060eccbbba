"""What a snapshot keeps of queues, PodGroups and the other objects of schedulers.

Nearly all of their spec is about scheduling, so it is kept, with its names marked for ``--anonymize``. Of a status we
keep only what the analysis reads, such as the quota that a Workload holds. ``PARTS``, at the end, has the result.

A *snapshot* is a copy of a cluster's objects with only the fields that an analysis needs. Each constant here is a
*rule*, which has the shape of the value that it keeps. ``fields("weight", name=NAME)`` keeps ``weight`` as it is, and
``name`` as a name, which ``--anonymize`` replaces. Any other field keeps only its key, so that the analysis can warn
that it ignores the field. Such a warning is a *caveat*. ``only`` is like ``fields``, but drops the other fields whole.

``plus`` adds fields to a rule, ``each_of`` gives several fields the same rule, and the rule of a list applies to each
element. ``KEY``, ``RESOURCE`` and ``GROUP`` are other kinds of names, and ``AMOUNTS`` maps resources to quantities.
``Map`` has a rule for keys and one for values. ``conditions`` takes the types of conditions that keep their message.
"""

from __future__ import annotations

from typing import Any, Final

from gangproof.review.snapshots.kept.jobs import DISRUPTION_MODE, GANG_CONSTRAINTS, GANG_POLICY, NETWORK_TOPOLOGY
from gangproof.review.snapshots.kept.pods import LABELS, SELECTOR, TAINT, TEMPLATE, TOLERATION, conditions
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    GROUP,
    KEY,
    MESSAGE,
    NAME,
    RESOURCE,
    VALUE,
    Custom,
    Map,
    Names,
    Struct,
    each_of,
    fields,
    only,
)

_GROUP_STATUS: Final = only("phase running succeeded failed", conditions=conditions("Unschedulable PodGroupScheduled"))
_TEMPLATE_REFERENCE: Final = fields(**each_of("workloadName templateName podGroupTemplateName", NAME))
_POD_GROUP: Final = fields(
    "priority preemptionPolicy",
    **each_of("name priorityClassName parentCompositePodGroupName", NAME),
    **each_of("schedulingPolicy policy", GANG_POLICY),
    **each_of("workloadRef podGroupTemplateRef", _TEMPLATE_REFERENCE.plus(workload=_TEMPLATE_REFERENCE)),
    schedulingConstraints=GANG_CONSTRAINTS,
    disruptionMode=DISRUPTION_MODE,
)
_TOPOLOGY: Final = fields(levels=fields(nodeLabel=KEY))
_KAI_TOPOLOGY: Final = fields(topology=NAME, **each_of("requiredTopologyLevel preferredTopologyLevel", KEY))
_QUOTAS: Final = fields(
    **each_of("cohort cohortName parent parentName", NAME),
    fairSharing=fields("weight"),
    resourceGroups=fields(
        coveredResources=RESOURCE,
        flavors=fields(name=NAME, resources=fields("nominalQuota borrowingLimit lendingLimit", name=RESOURCE)),
    ),
)
_CLUSTER_QUEUE: Final = _QUOTAS.plus(
    "queueingStrategy stopPolicy",
    namespaceSelector=SELECTOR,
    flavorFungibility=fields("whenCanBorrow whenCanPreempt preference"),
    preemption=fields(
        "withinClusterQueue reclaimWithinCohort", borrowWithinCohort=fields("policy maxPriorityThreshold")
    ),
    admissionScope=fields("admissionMode"),
    admissionChecks=NAME,
    admissionChecksStrategy=fields(admissionChecks=fields(name=NAME, onFlavors=NAME)),
)
_WORKLOAD: Final = fields(
    "priority priorityClassSource active maximumExecutionTimeSeconds",
    **each_of("queueName priorityClassName", NAME),
    priorityClassRef=fields("kind", group=GROUP, name=NAME),
    podSets=fields(
        "count minCount",
        name=NAME,
        template=TEMPLATE,
        topologyRequest=fields(
            "unconstrained podSetSliceSize subGroupCount",
            **each_of("required preferred podSetSliceRequiredTopology podIndexLabel subGroupIndexLabel", KEY),
            podSetGroupName=NAME,
        ),
    ),
)
_DOMAIN_NAMES: Final = only(**each_of("prefix suffix roots", NAME))


def _whole_names(stated: Any, names: Names) -> Any:
    """Keep the names of the topology domains that Kueue has assigned, each as a whole name.

    Kueue stores ``node-1`` and ``node-2`` as a common prefix, a common suffix and the ``roots`` between them. The cut
    can be in the middle of a word, so the parts are joined before ``names`` anonymizes them.
    """
    match stated:
        case {"roots": list(roots)}:
            whole = [f"{stated.get('prefix') or ''}{root}{stated.get('suffix') or ''}" for root in roots]
            return {"roots": NAME.apply(whole, names)}
    return _DOMAIN_NAMES.apply(stated, names)


_ASSIGNMENT: Final = only(
    "count delayedTopologyRequest",
    name=NAME,
    flavors=Map(RESOURCE, NAME),
    resourceUsage=AMOUNTS,
    topologyAssignment=only(
        levels=KEY,
        domains=only("count", values=NAME),
        slices=only(
            "domainCount",
            podCounts=only("individual universal"),
            valuesPerLevel=only(universal=NAME, individual=Custom(_whole_names, _DOMAIN_NAMES.member)),
        ),
    ),
)
_WORKLOAD_STATUS: Final = only(
    "accumulatedPastExecutionTimeSeconds accumulatedPastExexcutionTimeSeconds",  # v1beta1 has the typo
    conditions=conditions("QuotaReserved Admitted Evicted Preempted Requeued PodsReady"),
    admission=only(clusterQueue=NAME, podSetAssignments=_ASSIGNMENT),
    admissionChecks=only("state lastTransitionTime requeueAfterSeconds retryCount", name=NAME, message=MESSAGE),
    reclaimablePods=only("count", name=NAME),
    requeueState=only("count requeueAt"),
    unhealthyNodes=only(name=NAME),
)
_ACTIVE: Final = only(conditions=conditions("Active"))

PARTS: Final[dict[tuple[str, str], tuple[Struct, Struct]]] = {
    **{("scheduling.k8s.io", kind): (_POD_GROUP, _GROUP_STATUS) for kind in ("PodGroup", "CompositePodGroup")},
    ("scheduling.k8s.io", "Workload"): (_POD_GROUP.plus(podGroups=_POD_GROUP, podGroupTemplates=_POD_GROUP), only()),
    ("scheduling.x-k8s.io", "PodGroup"): (
        _POD_GROUP.plus("minMember scheduleTimeoutSeconds", minResources=AMOUNTS),
        _GROUP_STATUS,
    ),
    ("scheduling.x-k8s.io", "ElasticQuota"): (fields(min=AMOUNTS, max=AMOUNTS), only()),
    ("scheduling.volcano.sh", "Queue"): (
        fields(
            "weight priority reclaimable dequeueStrategy",
            parent=NAME,
            capability=AMOUNTS,
            deserved=AMOUNTS,
            guarantee=fields(resource=AMOUNTS),
        ),
        only("state", allocated=AMOUNTS),
    ),
    ("scheduling.volcano.sh", "PodGroup"): (
        fields(
            "minMember priority",
            **each_of("queue priorityClassName", NAME),
            minTaskMember=Map(NAME, VALUE),
            minResources=AMOUNTS,
            networkTopology=NETWORK_TOPOLOGY,
            subGroupPolicy=fields(
                "subGroupSize minSubGroups",
                name=NAME,
                labelSelector=SELECTOR,
                matchLabelKeys=KEY,
                networkTopology=NETWORK_TOPOLOGY,
            ),
        ),
        _GROUP_STATUS,
    ),
    ("topology.volcano.sh", "HyperNode"): (
        fields(
            "tier",
            tierName=NAME,
            members=fields(
                "type", selector=fields(exactMatch=fields(name=NAME), regexMatch=fields("pattern"), labelMatch=SELECTOR)
            ),
        ),
        only(),
    ),
    ("kueue.x-k8s.io", "Cohort"): (_CLUSTER_QUEUE, only()),
    ("kueue.x-k8s.io", "ClusterQueue"): (_CLUSTER_QUEUE, _ACTIVE),
    ("kueue.x-k8s.io", "LocalQueue"): (fields("stopPolicy", clusterQueue=NAME, fairSharing=fields("weight")), _ACTIVE),
    ("kueue.x-k8s.io", "ResourceFlavor"): (
        fields(nodeLabels=LABELS, nodeTaints=TAINT, tolerations=TOLERATION, topologyName=NAME),
        only(),
    ),
    ("kueue.x-k8s.io", "Topology"): (_TOPOLOGY, only()),
    ("kueue.x-k8s.io", "Workload"): (_WORKLOAD, _WORKLOAD_STATUS),
    ("kai.scheduler", "Topology"): (fields(levels=fields(nodeLabel=KEY, alias=KEY)), only()),
    ("scheduling.run.ai", "Queue"): (
        fields("priority", parentQueue=NAME, resources=Map(VALUE, fields("quota limit overQuotaWeight"))),
        only(),
    ),
    ("scheduling.run.ai", "PodGroup"): (
        fields(
            "minMember minSubGroup preemptibility priority",
            **each_of("queue priorityClassName", NAME),
            topologyConstraint=_KAI_TOPOLOGY,
            subGroups=fields("minMember minSubGroup", name=NAME, parent=NAME, topologyConstraint=_KAI_TOPOLOGY),
        ),
        _GROUP_STATUS,
    ),
}
"""By API group and kind, the rule for the spec and the rule for the status. An empty ``only()`` keeps nothing."""
