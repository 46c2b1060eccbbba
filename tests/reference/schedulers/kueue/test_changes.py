"""Each rule that Kueue got after 0.17.8 applies from its first release, and not in the patch before it."""

import pytest

from bench.peers.kueue.agreement import predict
from bench.peers.kueue.clusters import config_map, kueue_object, pod_spec
from reference.cluster.reasons import CaveatCode
from reference.validate import validate

FAIR = {"fairSharing": {"preemptionStrategies": ["LessThanOrEqualToFinalShare", "LessThanInitialShare"]}}
OWN = {"withinClusterQueue": "LowerPriority"}
FUNGIBILITY = {"whenCanBorrow": "TryNextFlavor", "preference": "PreemptionOverBorrowing"}
BOTH = OWN | {"reclaimWithinCohort": "Any"}


def queue(name, cohort="all", preemption=None, spec=None, **quota):
    resources = [{"name": key, "nominalQuota": amount} for key, amount in quota.items()]
    group = {"coveredResources": list(quota), "flavors": [{"name": "f", "resources": resources}]}
    own = {"cohortName": cohort, "namespaceSelector": {}, "resourceGroups": [group], "preemption": preemption}
    return [
        kueue_object("ClusterQueue", name, own | (spec or {}), uid=name),
        kueue_object("LocalQueue", name, {"clusterQueue": name}),
    ]


def cohort(name):
    return [kueue_object("Cohort", name, {"parentName": "all"})]


def waiting(at, priority=9, name="new", **request):
    pod_sets = [{"count": 1, "template": {"spec": pod_spec(request)}}]
    return [kueue_object("Workload", name, {"queueName": at, "priority": priority, "podSets": pod_sets}, uid=name)]


def held(name, at, priority=0, **request):
    assignment = {"flavors": dict.fromkeys(request, "f"), "resourceUsage": request, "count": 1}
    status = {"admission": {"clusterQueue": at, "podSetAssignments": [assignment]}}
    metadata = {"name": name, "annotations": {"kueue.x-k8s.io/workload": name}}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod_spec(request, nodeName="n")}
    return [waiting(at, priority, name, **request)[0] | {"status": status}, pod]


def victims(release, parts, configuration):
    """Return the Workloads that are evicted for `new`, None if it waits, or "loop" if evictions never end."""
    allocatable = {"cpu": 999, "memory": 999, "example.com/share": 999}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": {"allocatable": allocatable}}
    spec = {"replicas": 0, "template": {"spec": {"containers": [{"name": "a", "image": f"kueue:v{release}"}]}}}
    manager = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "kueue"}, "spec": spec}
    flavor = kueue_object("ResourceFlavor", "f", {})
    result = predict([node, manager, config_map(**configuration), flavor, *(each for part in parts for each in part)])
    assert validate(result.cluster, result.placement) == []
    if any(caveat.code is CaveatCode.PREEMPTION_LOOP for caveat in result.caveats):
        return "loop"
    if "default/new" not in result.placement.admitted:
        return None
    return {each.victim.removeprefix("default/") for each in result.placement.evictions}


# The objects and the Configuration, then a release without the rule and one with it, each with its victims.
CASES = {
    "a borrower preempts in its own queue": (
        [queue("p", preemption=OWN, cpu=2), queue("q", cpu=6), held("low", "p", cpu=8), waiting("p", cpu=4)],
        {},
        {"0.19.8": None, "0.19.9": {"low"}},
    ),
    "a full queue evicts its own work and a borrower together": (
        [
            queue("p", preemption=BOTH, cpu=4, memory=4),
            queue("q", cpu=0, memory=0),
            held("own", "p", cpu=4),
            held("borrower", "q", memory=4),
            waiting("p", cpu=4, memory=4),
        ],
        {},
        {"0.21.1": None, "0.21.2": {"own", "borrower"}},
    ),
    "a stopped queue gives back what it borrowed": (
        [
            queue("p", preemption=BOTH, cpu=4),
            queue("q", spec={"stopPolicy": "Hold"}, cpu=0),
            held("borrower", "q", cpu=4),
            waiting("p", cpu=4),
        ],
        {},
        {"0.20.10": None, "0.20.11": {"borrower"}},
    ),
    "an eviction must stay fair": (
        [
            queue("p", preemption=BOTH, cpu=50),
            queue("q", preemption=BOTH, cpu=50),
            held("p1", "p", cpu=20),
            held("p2", "p", cpu=20),
            held("other", "q", cpu=60),
            waiting("p", cpu=30),
        ],
        FAIR,
        {"0.19.7": "loop", "0.19.8": None, "0.21.0": {"p1", "p2", "other"}},  # p1 then reclaims its quota
    ),
    "the nominal quota of a cohort counts": (
        [
            cohort("team"),
            queue("owner", "team", cpu=4, memory=0),
            queue("p", "team", {"reclaimWithinCohort": "Any"}, cpu=0, memory=0),
            queue("q", cpu=0, memory=8),
            held("big", "p", 9, memory=8),
            held("borrower", "q", cpu=1),
            waiting("p", cpu=4),
        ],
        FAIR,
        {"0.19.10": None, "0.19.11": {"borrower"}},
    ),
    "the nominal quota must cover all requests": (
        [
            queue("p", preemption={"reclaimWithinCohort": "Any"}, cpu=4, memory=0),
            queue("q", cpu=0, memory=8),
            held("borrower", "q", cpu=1),
            waiting("p", cpu=4, memory=8),
        ],
        FAIR,
        {"0.19.9": "loop", "0.19.10": None},
    ),
    "an excluded resource is still transformed": (
        [queue("p", cpu=4), waiting("p", **{"cpu": 1, "example.com/share": 8})],
        {
            "resources": {
                "excludeResourcePrefixes": ["example.com/"],
                "transformations": [{"input": "example.com/share", "outputs": {"cpu": 1}}],
            }
        },
        {"0.19.5": set(), "0.19.6": None},
    ),
    "a flavor that needs borrowing and preemption gets both": (
        [
            queue("p", preemption=OWN, spec={"flavorFungibility": FUNGIBILITY}, cpu=4, memory=0),
            queue("q", cpu=0, memory=8),
            held("low", "p", cpu=4),
            waiting("p", cpu=4, memory=4),
        ],
        {},
        {"0.19.14": None, "0.19.15": {"low"}},
    ),
}


@pytest.mark.parametrize(("parts", "configuration", "expected"), CASES.values(), ids=CASES)
def test_a_rule_follows_the_release(parts, configuration, expected):
    assert {release: victims(release, parts, configuration) for release in expected} == expected
