"""A verdict lasts only if nothing that a later gang of the same shapes may meet was left out of its proof."""

import pytest

import gangproof
from gangproof.analysis.verification import Verdict
from tests.helpers.gangproof import configurations as made

pytestmark = pytest.mark.extended


def template(**fields):
    container = {"name": "main", "image": "train", "resources": {"limits": {made.GPU: 1}}}
    return {"spec": {"restartPolicy": "Never", "containers": [container], **fields}}


def kueue_job(pods, **fields):
    spec = {"completionMode": "Indexed", "parallelism": pods, "completions": pods, "template": template(**fields)}
    job = made.made("batch/v1", "Job", f"job-{pods}", "speech", spec={**spec, "suspend": True})
    job["metadata"]["labels"] = {"kueue.x-k8s.io/queue-name": "main"}
    return job


def lasts(objects, question):
    review = gangproof.review_cluster(objects).review
    return next(result.verdict is Verdict.HOLDS for result in review.lasting if result.question.value == question)


@pytest.mark.parametrize(("fields", "is_proved"), [({}, True), ({"priorityClassName": "high"}, False)])
def test_the_priority_of_the_smallest_of_many_shapes_counts(fields, is_proved):
    high = made.made("scheduling.k8s.io/v1", "PriorityClass", "high", value=100)
    jobs = [*map(kueue_job, (3, 4, 5, 6)), kueue_job(2, **fields)]
    assert lasts([high, *made.kueue_teams(20), *made.gpu_nodes(5), *jobs], "gangs_keep_minimum") is is_proved


@pytest.mark.parametrize(("actions", "is_proved"), [("allocate", True), ("allocate, shuffle", False)])
def test_an_unmodelled_eviction_may_leave_a_part_of_a_gang(actions, is_proved):
    tasks = [{"name": "worker", "replicas": 2, "template": template()}]
    job = made.made("batch.volcano.sh/v1alpha1", "Job", "train", "ml", spec={"minAvailable": 2, "tasks": tasks})
    assert lasts([*made.volcano("gang", actions=actions), *made.gpu_nodes(), job], "no_deadlock") is is_proved
