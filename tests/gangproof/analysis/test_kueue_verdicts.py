"""Verdicts and outlooks for Kueue in the situations that the random clusters lack."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from bench.peers.kueue.clusters import HOST, pod_spec
from gangproof.analysis.diagnosis import prospects
from gangproof.analysis.lasting import lasting
from gangproof.analysis.search import Search
from gangproof.analysis.verification import Question, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.systems.kueue.backing import unbacked_quotas
from gangproof.systems.kueue.room import Pods, QuotaRoom, Rival
from reference.cluster import Resources
from reference.dynamics import Transitions
from tests.reference.schedulers.kueue.test_policy import admitted, job, queue, run, waiting

TIMEOUT = {"waitForPodsReady": {"timeout": "70s"}}
BLOCKING = {"waitForPodsReady": {"timeout": "70s", "blockAdmission": True}}


def indexed(name, pods):
    found = job(name, pods)
    found["spec"] |= {"completions": pods, "completionMode": "Indexed"}
    return found


def answers(*objects, **settings):
    """Return the first letters of the four verdicts, and the diagnoses. Flavor a has 8 CPUs, and b has 4."""
    cluster = run(*objects, **settings).cluster
    pending = {each.gang.partition("/")[2]: each for each in prospects(cluster, "kueue").pending}
    return "".join(each.verdict.value[0] for each in verify(cluster).results), pending


@pytest.mark.extended
@pytest.mark.parametrize(
    ("quota", "make", "settings", "verdicts"),
    [
        (8, indexed, {}, "vvhv"),
        (7, indexed, {}, "hvhh"),  # the first pod that succeeds frees enough quota for the other job
        (4, indexed, {}, "hhhh"),
        (8, indexed, BLOCKING, "hvhh"),
        (8, job, {}, "hhhh"),
    ],
)
def test_jobs_that_fit_only_in_turn_deadlock_if_they_are_admitted_together(quota, make, settings, verdicts):
    assert answers(*queue("q", {"b": quota}), make("i", 4), make("j", 4), **settings)[0] == verdicts


def test_only_quota_above_the_nodes_is_reported():
    assert [len(list(unbacked_quotas(run(*queue("q", {"a": 8, "b": n})).cluster))) for n in (4, 5)] == [0, 1]


@pytest.mark.extended
def test_a_timeout_frees_the_quota_of_a_job_that_cannot_start():
    objects = [*queue("q", {"b": 5}), waiting("v", 5, 1), waiting("w", 1)]
    assert {name: each.outlook.value for name, each in answers(*objects)[1].items()} == {"v": "never", "w": "stuck"}
    pending = answers(*objects, **TIMEOUT)[1]
    assert (pending["v"].outlook.value, pending["w"].outlook.value) == ("never", "wait")
    assert pending["w"].after_timeouts == ("default/v",)


def test_a_workload_returns_after_its_backoff():
    status = {
        "conditions": [{"type": "Requeued", "status": "False"}],
        "requeueState": {"requeueAt": "2026-01-01T00:00:00Z"},
    }
    verdicts, pending = answers(*queue("q", {"a": 4}), waiting("w", 2) | {"status": status}, **TIMEOUT)
    assert (verdicts, pending["w"].outlook.value) == ("hhhh", "wait")


@pytest.mark.extended
def test_a_job_can_get_a_second_flavor_whose_nodes_are_too_small():
    assert answers(*queue("q", {"a": 6}), waiting("v", 6), waiting("w", 6))[0] == "hhhh"
    assert answers(*queue("q", {"a": 6, "b": 6}), waiting("v", 6), waiting("w", 6))[0] == "hvhv"


def test_a_topology_admits_only_what_the_nodes_hold():
    jobs = [waiting(name, 3, topologyRequest={"required": HOST}) for name in "uvw"]
    assert answers(*queue("q", {"b": 9}), *jobs, topology="hosts")[0] == "hhhh"


@pytest.mark.extended
def test_admitted_jobs_compete_for_a_resource_quota():
    limit = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "rq"}, "spec": {"hard": {"pods": 4}}}
    assert answers(*queue("q", {"a": 4}), limit, indexed("i", 4), indexed("j", 4))[0] == "hhhh"
    assert answers(*queue("q", {"a": 8}), limit, indexed("i", 4), indexed("j", 4))[0] == "vvhv"


def test_an_admission_check_leaves_the_start_unknown():
    old, _ = admitted(4, admissionChecks=[{"name": "provision", "state": "Pending"}])
    assert answers(*queue("q", {"a": 4}), old, waiting("w", 1))[0][3] == "u"
    assert answers(*queue("q", {"a": 4}, admissionChecks=["provision"]), waiting("w", 1))[0][3] == "u"


@pytest.mark.extended
def test_preempted_jobs_return_and_can_deadlock():
    own = queue("q", {"b": 6}, preemption={"withinClusterQueue": "LowerPriority"})
    verdicts, _ = answers(*own, waiting("u", 3), waiting("v", 3), waiting("w", 4, 1))
    assert verdicts[0] == "v"


@pytest.mark.slow
def test_a_preemption_loop_is_found_before_it_starts():
    policy = {"preemption": {"withinClusterQueue": "LowerPriority", "reclaimWithinCohort": "Any"}}
    queues = [*queue("q", {"a": 4}, **policy), *queue("r", {"a": 2}, **policy)]
    jobs = [waiting("other", 5), waiting("small", 2, at="r"), waiting("large", 5, 1, at="r")]
    clusters = run(*queues, *jobs).cluster, run(*queues, *jobs, fairSharing={}).cluster
    results = [verify(each, questions=[Question.NEVER_STARTS]).results[0] for each in clusters]
    assert [each.verdict.value for each in results] == ["holds", "violated"]


@pytest.mark.parametrize(("fits_nominal", "is_proved"), [(False, False), (True, True)])
def test_reclaiming_is_proved_to_end_only_if_the_workloads_fit_their_nominal_quota(fits_nominal, is_proved):
    policy = {"preemption": {"withinClusterQueue": "LowerPriority", "reclaimWithinCohort": "Any"}}
    nominal = {"q": 4, "r": 6, "s": 5}
    sizes = {
        "q": [(2, 9), (4, 2), (5, 0)],
        "r": [(1, 9), (5, 1), (2, 0), (2, 2)],
        "s": [(1, 9), (5, 2), (4, 0), (4, 0)],
    }
    sizes["s"] += [(6, 0)]
    objects = [each for name, quota in nominal.items() for each in queue(name, {"a": quota}, **policy)]
    for at, own in sizes.items():
        limit = nominal[at] if fits_nominal else 9
        objects += [waiting(f"{at}{i}", min(size, limit), priority, at) for i, (size, priority) in enumerate(own)]
    cluster = run(*objects).cluster
    roomy = replace(cluster, nodes=tuple(replace(node, capacity=node.capacity * 9) for node in cluster.nodes))
    analysis = Analysis(roomy, "kueue")
    assert is_proved or analysis.present().looping
    assert bool(analysis.proofs.may_wait(Budget(30, 10**6))) is not is_proved


@pytest.mark.parametrize(("system", "outlook"), [("kubernetes", "stuck"), ("coscheduling", "unknown")])
def test_a_stand_in_does_not_call_a_gang_stuck(system, outlook):
    old, pod = admitted(9)
    cluster = run(*queue("q", {"a": 99}), old, pod, waiting("w", 8)).cluster
    other = replace(cluster, system=system, settings=type(cluster.settings)())
    assert [each.outlook.value for each in prospects(other, "kubernetes").pending] == ["never", outlook]


def test_the_workload_that_block_admission_holds_goes_first():
    held = {"status": {"conditions": [{"type": "QuotaReserved", "status": "False", "reason": "Waiting"}]}}
    placement = run(*queue("q", {"a": 4}), waiting("v", 4, 1), waiting("w", 2) | held, **BLOCKING).placement
    assert placement.admitted == ("default/w",)


def running(name, node, cpus=1):
    workload, pod = admitted(1)
    workload["metadata"] |= {"name": name}
    workload["spec"]["podSets"][0]["template"]["spec"] = pod_spec({"cpu": cpus})
    workload["status"]["admission"]["podSetAssignments"][0]["resourceUsage"] = {"cpu": cpus}
    pod["metadata"] = {"name": f"{name}-0", "annotations": {"kueue.x-k8s.io/workload": name}}
    pod["spec"] = pod_spec({"cpu": cpus}, nodeName=node)
    return workload, pod


def test_fragments_that_only_some_orders_leave_are_found_among_many_gangs():
    work = [each for i in range(16) for each in running(f"r{i:02}", f"a{1 + i // 8}", f"{500 - i // 8}m")]
    large = waiting("w", 2, template={"spec": pod_spec({"cpu": 3})})
    assert answers(*queue("q", {"a": 8}), *work, large)[0] == "hvhh"


def test_one_tiny_pod_cannot_use_up_the_pod_slots_of_a_node():
    free = {name: {"vcore": 4000, "pods": 9} for name in ("a1", "a2")}
    nodes, large, tiny = frozenset(free), Resources(vcore=1000, pods=1), Resources(vcore=1, pods=1)

    def has_node(tiny_pods):
        pods = [Pods(size, n, n, (({}, nodes),)) for size, n in ((large, 3), (tiny, tiny_pods))]
        return QuotaRoom(SimpleNamespace(nodes=SimpleNamespace(free=free)), [Rival("r", None, pods)]).has_node(
            large, nodes
        )

    assert (has_node(1), has_node(10)) == (True, False)


def outside_kueue(name, nodes, **spec):
    """Return a gang of kube-scheduler. A pod without a node waits."""
    policy = {"schedulingPolicy": {"gang": {"minCount": len(nodes)}}}
    group = {"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup", "metadata": {"name": name}, "spec": policy}
    specs = (pod_spec({"cpu": 4}, nodeName=node, schedulingGroup={"podGroupName": name}, **spec) for node in nodes)
    pods = [
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"{name}-{i}"}, "spec": s} for i, s in enumerate(specs)
    ]
    return group, *pods


def test_a_gang_outside_kueue_keeps_its_pod_priority():
    modest = waiting("w", 1, template={"spec": pod_spec({"cpu": 1}, priority=10)})
    placement = run(*queue("q", {"a": 4}), *outside_kueue("g", ["a1", "a2"], priority=1000), modest).placement
    assert (placement.admitted, placement.evictions) == ((), ())


def test_a_gang_outside_kueue_does_not_block_admission():
    stuck = outside_kueue("g", ["b1", None], nodeSelector={"pool": "b"})
    assert run(*queue("q", {"a": 4}), *stuck, waiting("w", 1), **BLOCKING).placement.admitted == ("default/w",)


@pytest.mark.extended
def test_a_maximum_execution_time_frees_the_quota_of_a_job_that_cannot_start():
    large = indexed("i", 5)
    large["metadata"]["labels"]["kueue.x-k8s.io/max-exec-time-seconds"] = "600"
    pending = answers(*queue("q", {"b": 5}), large, indexed("j", 2))[1]
    assert (pending["j"].outlook.value, pending["j"].after_timeouts) == ("stuck", ("default/i",))


def test_the_replacement_of_a_failed_node_is_unknown():
    old, pod = admitted(2, unhealthyNodes=[{"name": "a2"}])
    second = pod | {"metadata": pod["metadata"] | {"name": "old-1"}, "spec": pod_spec({"cpu": 1})}
    verdicts, pending = answers(*queue("q", {"a": 4}), old, pod, second, waiting("w", 4))
    assert (verdicts[3], pending["old"].outlook.value, pending["w"].outlook.value) == ("u", "unknown", "unknown")


@pytest.mark.parametrize(
    ("other", "own", "outlook"),
    [("elsewhere", {}, "unknown"), ("all", {}, "wait"), ("elsewhere", {"queueingStrategy": "StrictFIFO"}, "wait")],
)
def test_kueue_does_not_retry_a_workload_when_another_cohort_frees_its_nodes(other, own, outlook):
    queues = [*queue("q", {"a": 8}, **own), *queue("r", {"a": 8}, cohortName=other)]
    large = waiting("w", 2, template={"spec": pod_spec({"cpu": 4})})
    verdicts, pending = answers(*queues, *admitted(1, "r"), large, topology="hosts")
    assert (pending["w"].outlook.value, verdicts[3]) == (outlook, "h" if outlook == "wait" else "u")


@pytest.mark.parametrize(("cpus", "outlook"), [(4, "unknown"), (3, "wait")])
def test_a_pod_outside_kueue_matters_only_if_the_workload_needs_its_room(cpus, outlook):
    spec = pod_spec({"cpu": 1}, nodeName="a2", restartPolicy="Never")
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec}
    large = waiting("w", 2, template={"spec": pod_spec({"cpu": cpus})})
    pending = answers(*queue("q", {"a": 2 * cpus}), *admitted(1), pod, large, topology="hosts")[1]
    assert pending["w"].outlook.value == outlook


@pytest.mark.parametrize(("cohort", "outlook"), [(None, "unknown"), ("all", "wait")])
def test_fair_sharing_crashes_in_a_queue_without_a_cohort(cohort, outlook):
    own = queue("q", {"a": 4}, cohortName=cohort, preemption={"withinClusterQueue": "LowerPriority"})
    pending = answers(*own, *admitted(1), waiting("v", 3, 1), waiting("w", 3, 1), fairSharing={})[1]
    assert pending["w"].outlook.value == outlook


@pytest.mark.extended
def test_a_deadlock_that_only_some_of_the_waiting_jobs_make_is_found_in_few_states():
    large = waiting("a", 2, template={"spec": pod_spec({"cpu": 4})})
    cluster = run(*queue("q", {"a": 12}), large, *(indexed(name, 4) for name in "ijk")).cluster
    assert verify(cluster, questions=[Question.DEADLOCK], max_states=400).results[0].verdict.value == "violated"


@pytest.mark.parametrize(("quota", "verdict"), [(8, "holds"), (9, "violated")])
def test_the_minimum_lasts_only_if_the_nodes_back_the_quota(quota, verdict):
    cluster = run(*queue("q", {"a": quota}), indexed("i", 3)).cluster
    (later,) = lasting(cluster, verify(cluster, questions=[Question.BELOW_MINIMUM]).results, time_limit=60)
    assert later.verdict.value == verdict


@pytest.mark.extended
def test_too_many_jobs_to_explore_are_not_told_to_wait_if_they_can_deadlock():
    jobs = [indexed(f"j{i}", 3 + i % 2) for i in range(14)]
    _, pending = answers(*queue("q", {"b": 8}), *jobs)
    assert pending
    assert any(each.outlook.value != "wait" for each in pending.values())


def test_each_pod_of_a_workload_evicts_on_its_own():
    spec = pod_spec({"cpu": 2}, nodeName="b1")
    victims = [{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec} for name in "uv"]
    urgent = waiting("w", 2, template={"spec": pod_spec({"cpu": 2}, priority=9)})
    model = Analysis(run(*queue("q", {"b": 4}), *victims, urgent).cluster, "kueue").model
    nodes = Search(Transitions(model)).explore(lambda state, action: True)
    assert {len(node.state.evictions) for node in nodes} == {0, 1, 2}


@pytest.mark.parametrize(("policy", "may_move"), [("Never", False), ("LowerPriority", True)])
def test_a_workload_that_is_preempted_may_get_another_flavor(policy, may_move):
    own = queue("q", {"a": 9, "b": 9}, preemption={"withinClusterQueue": policy})
    analysis = Analysis(run(*own, admitted(9)[0], waiting("w", 1, 1)).cluster, "kueue")
    first = analysis.model.initial
    assert analysis.impasse.may_gain_by_eviction(first, analysis.present(), "default/old") is may_move
