"""What a snapshot keeps of Kueue's objects: all of their spec, and of a status what the analysis reads.

A *snapshot* is a copy of a cluster's objects with only the fields that an analysis needs. Each constant here is a
*rule*, which has the shape of the value that it keeps:

    fields("stopPolicy", clusterQueue=NAME)    keeps all of {clusterQueue: research, stopPolicy: Hold}

``fields`` keeps the keys in its first argument as they are, and each keyword by its own rule. Any other key stays
without its value, so that the analysis can warn that it ignores it. ``only`` drops the other keys instead. ``plus``
adds keys to a rule, and the rule of a list applies to each element.

``NAME``, ``KEY`` and the like keep a text that ``--anonymize`` replaces. ``AMOUNTS`` maps resources to quantities, and
``Map`` has a rule for keys and one for values. ``each_of`` gives several keys the same rule.
"""

from typing import Any, Final

from gangproof.review.snapshots.kept.metadata import conditions
from gangproof.review.snapshots.kept.placement import LABELS, SELECTOR, TAINT, TOLERATION
from gangproof.review.snapshots.kept.pods import TEMPLATE
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    GROUP,
    KEY,
    MESSAGE,
    NAME,
    RESOURCE,
    Custom,
    Map,
    Names,
    Struct,
    each_of,
    fields,
    only,
)

_TOPOLOGY: Final = fields(levels=fields(nodeLabel=KEY))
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


# The flavors and the topology domains that one pod set of a Workload has been given.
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
            valuesPerLevel=only(universal=NAME, individual=Custom(_whole_names, inner=_DOMAIN_NAMES.member)),
        ),
    ),
)
_WORKLOAD_STATUS: Final = only(
    "accumulatedPastExecutionTimeSeconds accumulatedPastExexcutionTimeSeconds",  # v1beta1 has the typo
    conditions=conditions(with_message="QuotaReserved Admitted Evicted Preempted Requeued PodsReady"),
    admission=only(clusterQueue=NAME, podSetAssignments=_ASSIGNMENT),
    admissionChecks=only("state lastTransitionTime requeueAfterSeconds retryCount", name=NAME, message=MESSAGE),
    reclaimablePods=only("count", name=NAME),
    requeueState=only("count requeueAt"),
    unhealthyNodes=only(name=NAME),
)
_ACTIVE: Final = only(conditions=conditions(with_message="Active"))

_LOCAL_QUEUE: Final = fields("stopPolicy", clusterQueue=NAME, fairSharing=fields("weight"))
_FLAVOR: Final = fields(nodeLabels=LABELS, nodeTaints=TAINT, tolerations=TOLERATION, topologyName=NAME)

KINDS: Final[dict[tuple[str, str], Struct]] = {
    ("kueue.x-k8s.io", "Cohort"): only(spec=_CLUSTER_QUEUE, status=only()),
    ("kueue.x-k8s.io", "ClusterQueue"): only(spec=_CLUSTER_QUEUE, status=_ACTIVE),
    ("kueue.x-k8s.io", "LocalQueue"): only(spec=_LOCAL_QUEUE, status=_ACTIVE),
    ("kueue.x-k8s.io", "ResourceFlavor"): only(spec=_FLAVOR, status=only()),
    ("kueue.x-k8s.io", "Topology"): only(spec=_TOPOLOGY, status=only()),
    ("kueue.x-k8s.io", "Workload"): only(spec=_WORKLOAD, status=_WORKLOAD_STATUS),
}
"""By API group and kind, the rule for the spec and the status. An empty ``only()`` keeps nothing."""
