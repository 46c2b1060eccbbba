"""A verified fix ends the complaint, and says what it leaves pending, what it deletes and what it costs."""

import pytest

from gangproof.review.fixes.report import describe
from gangproof.review.fixes.results import PendingPods
from gangproof.systems.remedies.setting import Risk
from tests.gangproof.review.fixes.test_fixes import EXAMPLES
from tests.gangproof.review.fixes.test_rollout import PLAIN
from tests.gangproof.review.fixes.test_steps import trials_of
from tests.helpers.gangproof.answers import fixes_json
from tests.helpers.gangproof.fix_objects import (
    KUEUE,
    VOLCANO,
    job,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod_spec,
    pods_of,
    saved,
    stored,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)
from tests.helpers.gangproof.shortcuts import find_fixes

IN_GROUP = {"annotations": {"scheduling.k8s.io/group-name": "old"}}


def fixes_for(tmp_path, objects, gang):
    found = find_fixes(saved(tmp_path, objects), gangs=[gang], time_limit=600)
    return next(each for each in found.problems if not each.question).fixes


def elastic(pods, **more):
    """The queue has no room for the minimum of 2."""
    own = volcano_job("x", pods, job_spec={"minAvailable": 2}, **more)
    own["spec"]["tasks"][0]["minAvailable"] = 2
    return [volcano_queue("default", capability={"cpu": "1"}), PLAIN, own]


@pytest.mark.extended
@pytest.mark.parametrize("pods", [4, 18])
def test_a_limit_is_raised_for_all_waiting_pods(tmp_path, pods):
    best = fixes_for(tmp_path, [node(20), *elastic(pods)], "x")[0]
    assert [each["value"] for each in best.patches[0].operations] == [str(pods)]
    assert not best.still_pending


@pytest.mark.extended
def test_a_fix_counts_the_pods_that_stay_pending(tmp_path):
    found = find_fixes(saved(tmp_path, [node(3), *elastic(5)]), time_limit=600)
    best, *others = found.problems[0].fixes
    assert best.still_pending == (PendingPods("default/x", 2, 5),)
    assert "2 of the 5" in describe(best, verbose=False)
    assert fixes_json(found)[0]["alternatives"][0]["still_pending"] == [
        {"gang": "default/x", "pending": 2, "waiting": 5}
    ]
    assert any(each.risk is Risk.NODES and not each.still_pending for each in others)


def scaled_down(bound, is_owned):
    """A service of 2 pods, whose PodGroup still has the minimum of 4."""
    owner = stored(job("old", 2, IN_GROUP, schedulerName="volcano", restartPolicy="Always"))
    pods = pods_of(owner, [bound] * 2)
    owner |= {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "spec": {"replicas": 2, "template": owner["spec"]["template"]},
    }
    owners = pods[0]["metadata"]["ownerReferences"]
    owners[0] |= {"apiVersion": "apps/v1", "kind": "StatefulSet"}
    spec = {"minMember": 4, "queue": "default", "minResources": {"cpu": "4"}}
    metadata = {"ownerReferences": owners} if is_owned else {}
    group = stored(obj(VOLCANO, "PodGroup", "old", metadata=metadata, spec=spec, status={"phase": "Inqueue"}))
    return [node(8), volcano_queue("default", capability={"cpu": "4"}), PLAIN, owner, group, *pods]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("is_owned", [False, True])
@pytest.mark.parametrize(("bound", "gang"), [("n1", "old"), ("n1", "x"), ("", "old"), ("", "x")])
def test_a_stale_minimum_is_lowered_before_work_is_deleted(tmp_path, bound, gang, is_owned):
    objects = [*scaled_down(bound, is_owned), volcano_job("x", 2)]
    best = fixes_for(tmp_path, objects, gang)[0]
    changed = {each["path"]: each["value"] for patch in best.patches for each in patch.operations}
    assert changed["/spec/minMember"] == 2
    assert (best.loses, best.deleted_pods, bool(best.cautions)) == ((), 0, is_owned)


def under_operator(api, kind, spec):
    """The objects of `scaled_down`, with another owner."""
    *others, owner, group, first, second = scaled_down("n1", is_owned=True)
    group["metadata"]["ownerReferences"][0] |= {"apiVersion": api, "kind": kind}  # the pods share this list
    return [*others, owner | {"apiVersion": api, "kind": kind, "spec": spec}, group, first, second]


TEMPLATE = {"template": {"spec": pod_spec(schedulerName="volcano")}}


@pytest.mark.parametrize("policy", [None, {"minAvailable": 4, "minResources": {"cpu": "4"}}])
def test_a_minimum_is_lowered_in_the_job_from_which_kubeflow_restores_it(tmp_path, policy):
    spec = {"pytorchReplicaSpecs": {"Worker": {"replicas": 4, **TEMPLATE}}}
    spec |= {"runPolicy": {"schedulingPolicy": policy}} if policy else {}
    best = fixes_for(tmp_path, under_operator("kubeflow.org/v1", "PyTorchJob", spec), "old")[0]
    changed = {each["path"]: each["value"] for patch in best.patches for each in patch.operations}
    if policy:
        assert changed["/spec/runPolicy/schedulingPolicy/minAvailable"] == 2
        assert changed["/spec/runPolicy/schedulingPolicy/minResources/cpu"] == "2"
    else:
        assert changed["/spec/runPolicy"] == {"schedulingPolicy": {"minAvailable": 2}}


def test_a_minimum_that_kuberay_restores_is_not_lowered(tmp_path):
    spec = {"headGroupSpec": TEMPLATE, "workerGroupSpecs": [{"groupName": "w", "replicas": 3, **TEMPLATE}]}
    fixes = fixes_for(tmp_path, under_operator("ray.io/v1", "RayCluster", spec), "old")
    assert "/spec/minMember" not in {each["path"] for fix in fixes for one in fix.patches for each in one.operations}


def test_running_pods_of_a_blocked_gang_are_a_loss(tmp_path):
    trials, scope = trials_of(tmp_path, scaled_down("n1", False))
    fix = trials.describer.fix(trials.run([scope.resubmit(scope.work("default/old"), "", Risk.WORKLOAD)]), None)
    assert (fix.loses, fix.deleted_pods, fix.risk) == (("default/old",), 2, Risk.EVICTION)


@pytest.mark.extended
def test_a_limit_on_applications_states_its_price(tmp_path):
    objects = [node(4), yunikorn_conf({"name": "a"}), yunikorn_job("x", 3), yunikorn_job("y", 3)]
    (fix,) = find_fixes(saved(tmp_path, objects), quick=True, time_limit=600).problems[0].fixes
    assert "maxapplications" in fix.changes[0]
    assert fix.prices[0] in describe(fix, verbose=False)


@pytest.mark.extended
def test_a_gang_that_waits_with_a_running_timeout_is_not_promised_to_start():
    (fix,) = find_fixes(EXAMPLES / "stuck-gangs", quick=True).problems[0].fixes
    assert (fix.gains, fix.unblocks, fix.may_time_out) == ((), ("speech",), ("vision",))  # either may get the new GPU


def test_the_default_minimum_of_a_job_is_lowered_to_its_completions(tmp_path):
    own = job("x", 3)
    own["spec"] |= {"parallelism": 4, "scheduling": {"schedulingPolicy": {"gang": {}}}}
    assert '"minCount": 3' in fixes_for(tmp_path, [node(8), own], "x")[0].diff


@pytest.mark.extended
def test_a_topology_that_hides_fragments_gets_the_hostname(tmp_path):
    sizes = [("a", 3), ("a", 3), *[("b", 2)] * 4]
    nodes = [
        node(cpu, f"n{i}", {"os": "linux", "rack": rack, "kubernetes.io/hostname": f"n{i}"})
        for i, (rack, cpu) in enumerate(sizes)
    ]
    topology = obj(KUEUE, "Topology", "t", spec={"levels": [{"nodeLabel": "rack"}]})
    queues = kueue_queues(14, {"nodeLabels": {"os": "linux"}, "topologyName": "t"})
    in_rack = {"annotations": {"kueue.x-k8s.io/podset-required-topology": "rack"}}
    best = fixes_for(tmp_path, [*nodes, topology, *queues, kueue_job("x", 3, cpu=2, template_metadata=in_rack)], "x")[0]
    assert (best.risk, best.gains) == (Risk.SCHEDULER, ("default/x",))
