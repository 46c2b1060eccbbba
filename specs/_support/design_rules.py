"""The rules of the upstream designs, which specs cite by ID. docs/reference/designs.md maps them to the specs."""

import re
from collections.abc import Mapping
from typing import Final

from gangproof.runtime.owners import owner_of

RULES: Final[Mapping[str, str]] = {
    "Y1": "The originator pod starts only after it and all placeholders are allocated.",
    "Y2": "The core treats an application the same with or without a first pod.",
    "Y3": "Placeholders are scheduled like any other ask.",
    "Y4": "placeholderAsk is the total request of the whole gang.",
    "Y5": "An application is rejected if its placeholderAsk exceeds the queue's quota, and accepted otherwise.",
    "Y6": "A FAIR queue rejects gangs at submission; FIFO and StateAware queues accept them.",
    "Y7": "Only one new application is processed at a time.",
    "Y8": "A gang starts to reserve only when all of it fits in the queue's free quota.",
    "Y9": "A gang that waits for quota blocks no other application; a running one may grow beyond its gang.",
    "Y10": "The design assumes no asks beyond the gang, quotas on one level, and enough nodes for the quota.",
    "Y11": "A quota on a parent queue can cause a livelock.",
    "Y12": "Every pod has a placeholder, and placeholders reach the core before real pods.",
    "Y13": "The first ask makes an application Accepted; allocating a placeholder does not change its state.",
    "Y14": "Real asks are ignored while placeholder asks are pending.",
    "Y15": "A gang may have several task groups, and the core may not yet know all asks of one.",
    "Y16": "A real ask claims an unreleased placeholder without freeing it yet, or else is scheduled normally.",
    "Y17": "A replacement waits for the shim's confirmation while scheduling continues.",
    "Y18": "The real pod gets the same node, another node, or none; the placeholder is removed in every case.",
    "Y19": "A replacement exchanges one placeholder for one real allocation.",
    "Y20": "An application is Waiting when it has no real allocation and no pending ask of either kind.",
    "Y21": "A new ask returns a Waiting application to Running; with nothing left, it completes after a delay.",
    "Y22": "The placeholder timeout starts at the first placeholder allocation.",
    "Y23": "The timeout kills only Accepted applications with both allocated and pending placeholders.",
    "Y24": "One update tells the shim which placeholders and asks to release.",
    "Y25": "The shim releases asks first, then allocations.",
    "Y26": "Killed and Completed wait for the placeholders' removal, not for a reply to the update.",
    "Y27": "Killed and Completed applications leave their queue.",
    "Y28": "The ID of a completed application can be reused.",
    "Y29": "Recovery keeps the placeholder flag and the task group name.",
    "Y30": "Asks are real by default; the placeholder flag needs a task group.",
    "R1": "The cluster YAML or RayCluster gives each worker group its resources, minimum and maximum.",
    "R2": "The autoscaler only simulates placement; Ray schedules the tasks.",
    "R3": "Scaling stops if the autoscaler crashes, unless KubeRay restarts it.",
    "R4": "Each loop first reads its five inputs, and applies passive transitions in the sync phase.",
    "R5": "Seven steps run in order every 5 s; nodes that steps 1 to 4 need are not idle; step 6 calls the cloud.",
    "R6": "An error aborts the loop; the next loop begins with the sync phase.",
    "R7": "Nodes are scored by the GPU rule, then by resource types used, then by utilisation.",
    "R8": "For a demand of 2 GPUs, a node with 6 GPUs beats one with 2 GPUs and a TPU.",
    "R9": "Bin packing repeats until all feasible demand is placed or the maximum is reached.",
    "R10": "An update adds an instance as QUEUED, or moves one to TERMINATING or RAY_STOP_REQUESTED.",
    "R11": "An instance has eleven normal transitions, each with its own trigger.",
    "R12": "RAY_INSTALLING occurs only without KubeRay.",
    "R13": "max_concurrent_launches and upscaling_speed limit the step from QUEUED to REQUESTED.",
    "R14": "A refused drain returns the instance to RAY_RUNNING.",
    "R15": "Side effects cause no transition; the next sync observes their results.",
    "R16": "The provider lists, launches and terminates instances.",
    "R17": "The snapshot may be stale, and DEAD nodes have no resources.",
    "R18": "Pending demand counts the requests that are not yet scheduled.",
    "R19": "Gang demand is the pending or rescheduling placement groups; only the last request_resources counts.",
    "V1": "A namespace's weight is a positive integer, and 1 if it is missing or invalid.",
    "V2": "The weight is read from spec.hard of the namespace's ResourceQuotas; the highest counts.",
    "V3": "The cache tracks ResourceQuotas, and a session sees a snapshot of it.",
    "V4": "A job's tasks are placed up to minMember, and then the next round begins.",
    "V5": "After a job of one namespace, those of another can come first, which JobOrder cannot express.",
    "V6": "A namespace is chosen first, then one of its jobs; both are requeued after each job.",
    "V7": "The namespace with the lower ratio of usage to weight comes first.",
    "V8": "Preemption compares namespace shares, then job shares.",
    "V9": "A task is a victim only if every plugin selects it.",
    "V10": "Each namespace gets the share given in the design's three example tables.",
    "V11": "A user with 10 pods shares a queue fairly with a user who has 1,000.",
    "T1": "Both nodeSelector and required node affinity (In, NotIn, Exists, DoesNotExist, Gt, Lt) must match.",
    "T2": "Affinity, port, taint, volume and spread predicates are on; the plugin's cache and proportional are off.",
    "T3": "The job fails whether its master or its worker is tried first.",
    "T4": "Tasks of a job with the same task-spec, or none, share errors: a node that fails one fails the next.",
    "T5": "The fix is to set volcano.sh/task-spec to the replica type.",
    "T6": "A CPU-only master stays off GPU nodes so that it strands no GPUs.",
    "K1": "Without the feature gate, pods are scheduled one by one and gangs can deadlock.",
    "K2": "A group is queued once its object and one pod (today: minCount pods) are observed.",
    "K3": "All observed pending pods of a group are evaluated, by priority and then by age.",
    "K4": "The whole cycle uses one snapshot.",
    "K5": "On success, placed pods proceed to binding and the rest return to the queue.",
    "K6": "Pods that are added later are evaluated together with those already scheduled.",
    "K7": "On failure, the whole group is unschedulable and PodGroupPostFilter runs.",
    "K8": "A successful PodGroupPostFilter binds nothing; the group is requeued with backoff.",
    "K9": "Filter and Score run for each pod, but PostFilter does not.",
    "K10": "PlacementFeasible runs after each pod; a cycle that places no new pod is unschedulable.",
    "K11": "With a topology, candidate placements are generated and tried, and the feasible ones are scored.",
    "K12": "A group of identical pods is placed if a placement exists; other groups have no such guarantee.",
    "K13": "All pods of a group need the same schedulerName and priority, checked before the cycle.",
    "K14": "A root group is queued with one pending pod, and becomes active with its hierarchical quorum.",
    "K15": "If the hierarchy has changed, the cycle stops and the root is requeued.",
    "K16": "A child's candidate placements lie inside its parent's placement.",
    "K17": "PlacementFeasible runs after each child; on failure the whole group is rolled back.",
    "K18": "The placement with the best score over all leaves is assumed before siblings are evaluated.",
    "K19": "The root binds if it succeeds and at least one new pod is placed.",
    "K20": "Children are placed greedily in a fixed order, so the result may not be optimal.",
    "K21": "PodGroupInitiallyScheduled is False with a cause until minCount pods are placed, and then stays True.",
    "K22": "A CompositePodGroup has no conditions in 1.37.",
}


def cited_rules(text: str) -> list[str]:
    """Return the statement of each rule that ``text`` cites."""
    return [f"Design rule {word}: {RULES[word]}" for word in dict.fromkeys(re.findall(r"\w+", text)) if word in RULES]


def description(doc: str, file: str, *, is_varied: bool = False) -> list[str]:
    """Return the first paragraph of ``doc``, then each rule that it cites if the design is bundled and unchanged.

    In a user's spec, T1 means something else. In a variation, the cause is the change and not the rule.
    """
    rules = cited_rules(doc) if owner_of(file).is_shipped and not is_varied else []
    return [" ".join(doc.partition("\n\n")[0].split()), *rules] if doc else []
