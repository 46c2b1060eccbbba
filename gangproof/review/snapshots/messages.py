"""Reduces a scheduler's message to known phrases. The rest can quote a call to an extender or a webhook."""

import re
from collections.abc import Container
from typing import Final

from reference.parsing.pruning import REMOVED

WORD: Final = re.compile(r"[^\W_]+")

# In a phrase, @ stands for names and # for a number or a quantity.
_KUBE_SCHEDULER: Final = """
    #/# nodes are available | no nodes available to schedule pods | # Insufficient @ | # Too many pods
    # node(s) were unschedulable | # node(s) had untolerated taint {@: @} | # node(s) had untolerated taint {@: }
    # node(s) had untolerated taint(s) | # node(s) didn't match Pod's node affinity/selector
    # node(s) didn't match scheduler-enforced node affinity | # node(s) didn't match the requested node name
    # node(s) didn't match pod affinity rules | # node(s) didn't match pod anti-affinity rules
    # node(s) didn't satisfy existing pods anti-affinity rules | # node(s) didn't satisfy plugin(s)
    # node(s) didn't match pod topology spread constraints | (missing required label)
    # node(s) didn't have free ports for the requested pod ports | # node(s) exceed max volume count
    # node(s) had volume node affinity conflict | # node(s) didn't match PersistentVolume's node affinity
    # node(s) didn't find available persistent volumes to bind | # node(s) did not have enough free storage
    # node(s) had no available disk | # node(s) had no available volume zone | # cannot allocate all claims
    pod has unbound immediate PersistentVolumeClaims | persistentvolumeclaim @ not found | no new claims to deallocate
    persistentvolumeclaim @ is being deleted | persistentvolumeclaim @ bound to non-existent persistentvolume @
    waiting for ephemeral volume controller to create the persistentvolumeclaim @
    # node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)
    # node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode
    # node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod
    preemption: | # No preemption victims found | for incoming pod | # Preemption is not helpful for scheduling
    not eligible due to preemptionPolicy=Never | not eligible due to a terminating pod on the nominated node
    Scheduling is blocked due to non-empty scheduling gates | exceeded quota: @ | requested: @ | used: @ | limited: @
    extender failed | failed to call webhook | context deadline exceeded | connection refused
"""
_VOLCANO: Final = """
    #/# tasks in gang unschedulable | pod group is not ready | pod group is ready | # minAvailable | Pending:
    # Pending | # Allocated | # Pipelined | # Binding | # Bound | # Running | # Releasing | # Succeeded | # Failed
    # Schedulable | # Unschedulable | # Undetermined | Origin reason is @ | In hyperNode @
    #/# nodes are unavailable | all nodes are unavailable | # node(s) pod number exceeded
    # node(s) resource fit failed | Pod @ can possibly be assigned to @ | once minAvailable is satisfied
    once resource is released and minAvailable is satisfied | queue resource quota insufficient
    Not enough valid tasks for gang-scheduling, valid: #, min: # | Not enough valid pods of each task
    Task @ with role spec @ has already predicated failed, skip | tasks in gang are ready to be scheduled
    # hami-vgpuDeviceSharing error | insufficient @ | resource in cluster is overused | overused @
"""
_YUNIKORN: Final = """
    request is waiting for cluster resources become available | Scheduling has timed out due to insufficient resources
    queue @ cannot fit application @ | queue @ cannot run application @ with task group request
    @ is queued and waiting for allocation
"""
_KUEUE: Final = """
    Can admit new workloads | Can't admit new workloads | Can submit new workloads to localQueue | is stopped
    Can submit new workloads to clusterQueue | Can't submit new workloads to clusterQueue | LocalQueue is stopped
    ClusterQueue @ doesn't exist | ClusterQueue @ is inactive | ClusterQueue @ is stopped | ClusterQueue @ not found
    LocalQueue @ doesn't exist | LocalQueue @ is inactive | LocalQueue @ is stopped | is terminating
    references missing ResourceFlavor(s): @ | references missing AdmissionCheck(s): @
    references inactive AdmissionCheck(s): @ | there is no Topology @ for TAS flavor @
    The workload is admitted | The workload has no reservation | The workload has failed admission checks
    The workload is deactivated | Quota reserved in ClusterQueue @ | Admission is gated by: @
    couldn't assign flavors to pod set @ | insufficient unused quota for @ in flavor @, # more needed
    insufficient quota for @ in flavor @ | request > maximum capacity (# > #) | resource @ unavailable in ClusterQueue
    previously considered podsets requests (#) + current podset request (#) > maximum capacity (#)
    flavor @ doesn't match node affinity | untolerated taint | in flavor @ | no topology domains at level: @
    topology @ allows to fit only # out of # pod(s) | topology @ doesn't allow to fit any of # pod(s)
    topology @ allows to fit only # out of # slice(s) | topology @ doesn't allow to fit any of # slice(s)
    flavor @ not found | skipping flavor @ due to WorkloadAllowedResourceFlavorAnnotation annotation
    The admission check is active | Capacity is not found, CA will try to find it later
    Capacity is found in the cluster
    Total nodes: # | excluded: | nodeSelector: # | affinity: # | resource @: # | taint @: #
    workload namespace doesn't match ClusterQueue selector | Pending the preemption of # workload(s)
    Workload no longer fits after processing another workload | Exceeded the PodsReady timeout @
    Workload has overlapping preemption targets with another workload | Not all pods are ready or succeeded
    waiting for all admitted workloads to be in PodsReady condition
    All pods reached readiness and the workload is running | Preempted to accommodate a workload (UID: @, JobUID: @)
    due to prioritization in the ClusterQueue | due to reclamation within the cohort | while borrowing
    due to Fair Sharing within the cohort | preemptor path: @ | preemptee path: @
"""
_DEVICES: Final = """
    spec.podSets[#].template.spec.resourceClaims[#] | spec.podSets[#].template.spec.resourceClaims[#].resourceClaimName
    spec.podSets[#].template.spec.resourceClaims[#].resourceClaimTemplateName | ResourceClaimTemplate @ not found
    Not found: "DeviceClass @ is not mapped in DRA configuration for podset @ | ResourceClaim is in use
    DeviceClass @ is not mapped in DRA configuration | DeviceClass is not mapped in DRA configuration
    failed to get claim spec | CEL compilation failed | device class @ does not exist | resourceclaim @ not found
    DeviceClass @ is not mapped in DRA configuration for workload @ podset @ | request @: device class @ does not exist
    KueueDRAIntegration feature does not support use of resource claims | DRA resource claims not supported
    Workload uses DRA resources but the KueueDRAIntegration feature gate is not enabled
    failed to get claim spec for ResourceClaimTemplate @ in podset @ | FirstAvailable device selection is not supported
    AllocationMode 'All' is not supported | DeviceClass @ has invalid CEL selector | Invalid value | Internal error
    insufficient matching devices for CEL selector in DeviceClass @ | # device(s) match in the cluster but # requested
    insufficient matching devices for capacity driver | insufficient matching devices for counter driver
    # device(s) match but # requested | resourceclaim in use | # resourceclaim not available on the node
    resource claim @ is in the process of being allocated
"""
_POD_GROUPS: Final = """
    pod group is unschedulable | minCount (#) cannot be satisfied | # scheduled | # remaining
    waiting for minCount pods from a gang to appear in scheduling queue
    waiting for minCount pods from a gang to be scheduled | waiting for pods's pod group @ to appear in scheduling queue
    pre-filter pod @ cannot find enough sibling pods | current pods number: # | minMember of group: #
    PodGroup @ gets rejected due to Pod @ is unschedulable even after PostFilter | optimistic rejection in PostFilter
    rejection in Unreserve | Pod @ is rejected in PreFilter because ElasticQuota @ is more than Max
    Pod @ is rejected in PreFilter because total ElasticQuota used is more than min
    #/# placements are available, first placement status | waiting for composite pod group @ tree to meet quorum
    for incoming preemptor | No preemption victims found | profile not found for scheduler name @
    all pods in a single pod group should have the same .spec.schedulerName set, got: @ and @
    all pods in a single pod group should have the same priority as the pod group's priority, got # and #
    all pods in a single pod group should have the same preemption policy | podGroup @ failed recently
    pre-filter pod @ cannot proceed due to gated pods in the same PodGroup | resource gap | PodGroup not found
    can not find pod group
"""
_KAI: Final = """
    NonPreemptibleOverQuota | OverLimit | PodSchedulingErrors | Unable to schedule pod | Unable to schedule podgroup
    Non-preemptible workload is over quota | Use a preemptible workload to go over quota
    Workload requested # GPUs | Workload requested # CPU cores | Workload requested # GB memory
    but @ quota is # GPUs | but @ quota is # cores | but @ quota is # GB | for non-preemptible pods
    while # GPUs are already allocated | while # cores are already allocated | while # GB are already allocated
    @ quota has reached the allowable limit of GPUs
    @ quota has reached the allowable limit of CPU cores | @ quota has reached the allowable limit of memory
    Limit is # GPUs, currently # GPUs allocated and workload requested # GPUs
    Limit is # cores, currently # cores allocated and workload requested # cores
    Limit is # GB, currently # GB allocated and workload requested # GB
    no nodes with enough resources were found | # node(s) didn't have enough resources: @
    # node(s) didn't have enough resources: GPUs | # node(s) didn't have enough resources: GPU memory
    # node(s) didn't have enough resources: CPU cores | # node(s) didn't have enough resources: memory
    node-group(s) didn't have enough resources | Not enough resources for the workload
    Not enough resources due to pod overhead resources | Resources were not found for pod @ due to
    Resources were found for # pods while # are required for gang scheduling
    Resources were found for # pods from all sub-groups while sub-group @ requires # pods for gang scheduling
    Additional pods cannot be scheduled due to | Additional pods cannot be scheduled in this sub-group due to
    node-group @ can allocate only # of # required pods | topology @, requirement @ couldn't be satisfied for job <@>
    not enough resources in the cluster to allocate the job | not enough resources in @ to allocate the job
    Queue '@' does not exist | QueueDoesNotExist | # Legacy MIG jobs cannot be scheduled on node @
    # MIG job cannot be scheduled on node with legacy MIG jobs
    Requested topology @ does not exist | subgroup @ | # node(s) didn't have enough of mig profile: @
    # node-group(s) didn't have enough resources: GPUs | # node-group(s) didn't have enough resources: CPU cores
    # node-group(s) didn't have enough resources: @ | # node-group(s) didn't have enough resources: memory
    # non MIG jobs cant run on a node with MigStrategy='mixed' | # MIG job cannot be scheduled on non-MIG node
    # only whole gpu jobs can run on a node with MigStrategy='single' | # node does not have enough capacity
    # device-plugin GPU requests cannot be scheduled on DRA-only nodes
    # node is not a gpu node or the gpu memory count on the node was not synced yet
"""
_NUMBER: Final = r"\d{1,13}(?:\.\d{1,3})?(?:[mkMGTPE]|[KMGTPE]i)?"
_NAMES: Final = rf"""({REMOVED}|[\w"\[/](?:[\w"\[\]/.,=:-]{{0,511}}[\w"\]])?)"""
_AMOUNT: Final = re.compile(rf"={_NUMBER}(?!\w)")
_SEPARATED: Final = re.compile(r"([\s.,:;]{0,3})(.*?)([\s.,:;]{0,3})\Z", re.DOTALL)
_LONGEST: Final = 32768
"""The API's limit for the message of a condition."""


def _pattern(phrase: str) -> str:
    slots = {"@": _NAMES, "#": _NUMBER}
    return "".join(slots.get(part) or re.escape(part) for part in re.split("([@#])", phrase))


_TABLE: Final = _KUBE_SCHEDULER + _VOLCANO + _YUNIKORN + _KUEUE + _DEVICES + _POD_GROUPS + _KAI
_PHRASES: Final = re.split(r"\s*[|\n]\s*", _TABLE.strip())
_KNOWN: Final = rf"(?<![^\s,:;])(?:{'|'.join(map(_pattern, sorted(_PHRASES, key=len, reverse=True)))})(?![\w=])"


def known_phrases(message: str, words: Container[str]) -> str:
    """Return the phrases of the schedulers in a message, with their numbers and the names that consist of ``words``."""
    message = message[:_LONGEST]
    parts, end = [], 0
    for found in re.finditer(_KNOWN, message):
        parts.append(_separators(message[end : found.start()]))
        end = found.start()
        for slot, name in enumerate(found.groups(), 1):
            if name and not all(word in words for word in WORD.findall(_AMOUNT.sub("", name))):
                parts += [message[end : found.start(slot)], REMOVED]
                end = found.end(slot)
        parts.append(message[end : found.end()])
        end = found.end()
    return "".join([*parts, _separators(message[end:])])


def _separators(text: str) -> str:
    """Return the punctuation at both ends of a text that is no known phrase."""
    before, unknown, after = _SEPARATED.split(text, maxsplit=1)[1:4]
    return before + (unknown and REMOVED) + after
