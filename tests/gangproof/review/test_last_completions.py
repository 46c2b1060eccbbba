"""kube-scheduler, coscheduling and KAI do not count succeeded pods towards the minimum of a PodGroup."""

import pytest

import gangproof
from reference.manifests import load
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.review_objects import obj, pod_group, spec, written


@pytest.mark.parametrize("kind", ["Job", "JobSet"])
@pytest.mark.parametrize(("completions", "expected"), [(4, []), (6, ["default/g"]), (8, ["default/g"])])
def test_the_last_pods_of_a_job_may_be_too_few_for_the_group_that_it_names(kind, completions, expected, tmp_path):
    template = {"spec": spec(restartPolicy="Never", schedulingGroup={"podGroupName": "g"})}
    own = obj("batch/v1", "Job", "g", spec={"parallelism": 4, "completions": completions, "template": template})
    if kind == "JobSet":
        jobs = [{"name": "w", "template": {"spec": own["spec"]}}]
        own = obj("jobset.x-k8s.io/v1alpha2", kind, "g", spec={"replicatedJobs": jobs})
    caveats = load(written(tmp_path / "c.json", [machine("n1"), pod_group("g", 4, 0), own])).cluster.caveats
    assert [each.gang for each in caveats if each.subject == "spec.completions"] == expected


@pytest.mark.parametrize(
    ("scheduler", "api", "metadata", "expected"),
    [
        ("kai-scheduler", "scheduling.run.ai/v2alpha2", {"annotations": {"pod-group-name": "g"}}, True),
        ("kai-scheduler", None, {"annotations": {"kai.scheduler/batch-min-member": "4"}}, True),
        ("kai-scheduler", None, {}, False),
        ("default-scheduler", "scheduling.x-k8s.io/v1alpha1", {"labels": {"scheduling.x-k8s.io/pod-group": "g"}}, True),
        ("volcano", "scheduling.volcano.sh/v1beta1", {"annotations": {"scheduling.k8s.io/group-name": "g"}}, False),
    ],
)
def test_the_last_pods_under_other_schedulers(scheduler, api, metadata, expected, tmp_path):
    template = {"metadata": metadata, "spec": spec(restartPolicy="Never", schedulerName=scheduler)}
    own = obj("batch/v1", "Job", "g", metadata, spec={"parallelism": 4, "completions": 6, "template": template})
    group = [obj(api, "PodGroup", "g", spec={"minMember": 4})] if api else []
    caveats = load(written(tmp_path / "c.json", [machine("n1"), group, own])).cluster.caveats
    assert any(each.subject == "spec.completions" for each in caveats) is expected


@pytest.mark.extended
def test_a_check_that_a_doubt_leaves_undecided_has_its_json(tmp_path):
    template = {"spec": spec(restartPolicy="Never", schedulingGroup={"podGroupName": "g"})}
    own = obj("batch/v1", "Job", "g", spec={"parallelism": 4, "completions": 6, "template": template})
    result = gangproof.review_cluster(written(tmp_path / "c.json", [machine("n1"), pod_group("g", 4, 0), own]))
    assert not result["every_gang_can_start"]
    assert gangproof.to_json(result)
