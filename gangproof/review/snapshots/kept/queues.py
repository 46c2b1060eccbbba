"""What a snapshot keeps of the queues and PodGroups of kube-scheduler, Volcano and KAI.

Nearly all of their spec is about scheduling, so it is kept. Of a status we keep only what the analysis reads.

A *snapshot* is a copy of a cluster's objects with only the fields that an analysis needs. Each constant here is a
*rule*, which has the shape of the value that it keeps:

    fields("weight", parent=NAME)

    turns   {weight: 2, parent: root, type: kube}
    into    {weight: 2, parent: root, type: <removed>}

``fields`` keeps the keys in its first argument as they are, and each keyword by its own rule. Any other key stays
without its value, so that the analysis can warn that it ignores it. ``only`` drops the other keys instead. ``plus``
adds keys to a rule, and the rule of a list applies to each element.

``NAME``, ``KEY`` and the like keep a text that ``--anonymize`` replaces. ``AMOUNTS`` maps resources to quantities, and
``Map`` has a rule for keys and one for values. ``each_of`` gives several keys the same rule.
"""

from typing import Final

from gangproof.review.snapshots.kept.jobs import DISRUPTION_MODE, GANG_CONSTRAINTS, GANG_POLICY, NETWORK_TOPOLOGY
from gangproof.review.snapshots.kept.metadata import conditions
from gangproof.review.snapshots.kept.placement import SELECTOR
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    FIELD,
    KEY,
    NAME,
    VALUE,
    Map,
    Struct,
    each_of,
    fields,
    only,
)

_GROUP_STATUS: Final = only(
    "phase running succeeded failed", conditions=conditions(with_message="Unschedulable PodGroupScheduled")
)
_NOTHING: Final = only()

# kube-scheduler. One rule serves all versions of its API, which name some fields differently.
_TEMPLATE_REFERENCE: Final = fields(**each_of("workloadName templateName podGroupTemplateName", NAME))
_POD_GROUP: Final = fields(
    "priority preemptionPolicy",
    **each_of("name priorityClassName parentCompositePodGroupName", NAME),
    **each_of("schedulingPolicy policy", GANG_POLICY),
    **each_of("workloadRef podGroupTemplateRef", _TEMPLATE_REFERENCE.plus(workload=_TEMPLATE_REFERENCE)),
    schedulingConstraints=GANG_CONSTRAINTS,
    disruptionMode=DISRUPTION_MODE,
)
_WORKLOAD: Final = _POD_GROUP.plus(podGroups=_POD_GROUP, podGroupTemplates=_POD_GROUP)

# Its plugins for coscheduling and for elastic quotas.
_COSCHEDULING_GROUP: Final = _POD_GROUP.plus("minMember scheduleTimeoutSeconds", minResources=AMOUNTS)
_ELASTIC_QUOTA: Final = fields(min=AMOUNTS, max=AMOUNTS)

# Volcano.
_VOLCANO_QUEUE: Final = fields(
    "weight priority reclaimable dequeueStrategy",
    parent=NAME,
    capability=AMOUNTS,
    deserved=AMOUNTS,
    guarantee=fields(resource=AMOUNTS),
)
_VOLCANO_SUBGROUP: Final = fields(
    "subGroupSize minSubGroups", name=NAME, labelSelector=SELECTOR, matchLabelKeys=KEY, networkTopology=NETWORK_TOPOLOGY
)
_VOLCANO_GROUP: Final = fields(
    "minMember priority",
    **each_of("queue priorityClassName", NAME),
    minTaskMember=Map(keys=NAME, values=VALUE),
    minResources=AMOUNTS,
    networkTopology=NETWORK_TOPOLOGY,
    subGroupPolicy=_VOLCANO_SUBGROUP,
)
_MEMBER_SELECTOR: Final = fields(exactMatch=fields(name=NAME), regexMatch=fields("pattern"), labelMatch=SELECTOR)
_HYPER_NODE: Final = fields("tier", tierName=NAME, members=fields("type", selector=_MEMBER_SELECTOR))

# KAI.
_KAI_TOPOLOGY: Final = fields(levels=fields(nodeLabel=KEY, alias=KEY))
_KAI_QUEUE: Final = fields(
    "priority", parentQueue=NAME, resources=Map(keys=FIELD, values=fields("quota limit overQuotaWeight"))
)
_KAI_CONSTRAINT: Final = fields(topology=NAME, **each_of("requiredTopologyLevel preferredTopologyLevel", KEY))
_KAI_GROUP: Final = fields(
    "minMember minSubGroup preemptibility priority",
    **each_of("queue priorityClassName", NAME),
    topologyConstraint=_KAI_CONSTRAINT,
    subGroups=fields("minMember minSubGroup", name=NAME, parent=NAME, topologyConstraint=_KAI_CONSTRAINT),
)

KINDS: Final[dict[tuple[str, str], Struct]] = {
    ("scheduling.k8s.io", "PodGroup"): only(spec=_POD_GROUP, status=_GROUP_STATUS),
    ("scheduling.k8s.io", "CompositePodGroup"): only(spec=_POD_GROUP, status=_GROUP_STATUS),
    ("scheduling.k8s.io", "Workload"): only(spec=_WORKLOAD, status=_NOTHING),
    ("scheduling.x-k8s.io", "PodGroup"): only(spec=_COSCHEDULING_GROUP, status=_GROUP_STATUS),
    ("scheduling.x-k8s.io", "ElasticQuota"): only(spec=_ELASTIC_QUOTA, status=_NOTHING),
    ("scheduling.volcano.sh", "Queue"): only(spec=_VOLCANO_QUEUE, status=only("state", allocated=AMOUNTS)),
    ("scheduling.volcano.sh", "PodGroup"): only(spec=_VOLCANO_GROUP, status=_GROUP_STATUS),
    ("topology.volcano.sh", "HyperNode"): only(spec=_HYPER_NODE, status=_NOTHING),
    ("kai.scheduler", "Topology"): only(spec=_KAI_TOPOLOGY, status=_NOTHING),
    ("scheduling.run.ai", "Queue"): only(spec=_KAI_QUEUE, status=_NOTHING),
    ("scheduling.run.ai", "PodGroup"): only(spec=_KAI_GROUP, status=_GROUP_STATUS),
}
"""By API group and kind, the rule for the spec and the status."""
