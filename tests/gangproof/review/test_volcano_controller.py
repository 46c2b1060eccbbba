"""What Volcano's scheduler and Job controller keep and end between cycles."""

import re

import pytest

from gangproof import explain_pending, simulate_cluster
from gangproof.analysis.verification import Question, verify
from gangproof.systems.volcano.remedies import VolcanoRemedies
from reference.manifests import load
from tests.helpers.gangproof.review_objects import (
    node,
    obj,
    queue,
    spec,
    volcano_conf,
    volcano_group,
    volcano_job,
    written,
)

pytestmark = pytest.mark.extended


def outlooks(path):
    return {each.gang.removeprefix("default/"): each for each in explain_pending(path).pending}


@pytest.mark.parametrize("actions", ["allocate", "enqueue, allocate"])
def test_a_job_has_its_pods_when_room_becomes_free(tmp_path, actions):
    """Without enqueue, allocate makes the PodGroup Inqueue. The older Job is then ahead of the service."""
    running = volcano_group("busy", 2, 2, owner="Job", nodeName="n1", restartPolicy="Never")
    service = volcano_group("web", 2, 2, owner="ReplicaSet")
    objects = [node(2), volcano_conf(actions), queue("a"), running, volcano_job("first", 2), service]
    assert outlooks(written(tmp_path / "c.json", objects))["first"].outlook.value == "wait"


def elastic(*, on_job=(), on_ps=(), on_worker=()):
    """It starts with two of its three pods. No policy completes it, so its parameter server may stay."""
    template = {"spec": spec(restartPolicy="Never")}
    tasks = [
        {"name": name, "replicas": pods, "minAvailable": 1, "policies": list(own), "template": template}
        for name, pods, own in (("ps", 1, on_ps), ("worker", 2, on_worker))
    ]
    stated = {"queue": "a", "minAvailable": 2, "tasks": tasks, "policies": list(on_job)}
    return obj("batch.volcano.sh/v1alpha1", "Job", "elastic", spec=stated)


def after_5m(action="AbortJob", event="PodPending"):
    return [{"event": event, "action": action, "timeout": "5m"}]


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize(
    ("policies", "seconds"),
    [
        ({"on_job": after_5m()}, 300),
        ({"on_worker": after_5m("TerminateJob")}, 300),
        ({"on_job": after_5m("RestartJob")}, 900),
        ({"on_job": after_5m("RestartJob", "*")}, 900),
        ({"on_job": after_5m(), "on_worker": [{"event": "*", "action": "RestartJob"}]}, 300),
        ({"on_ps": after_5m()}, 0),
        ({"on_job": after_5m("RestartPartition")}, 0),
    ],
)
def test_a_pending_pod_ends_a_job_that_has_its_minimum(tmp_path, policies, seconds):
    path = written(tmp_path / "c.json", [node(2), queue("a"), elastic(**policies), volcano_job("next", 2)])
    report = explain_pending(path)
    (found,) = report.pending
    expected = ("wait", ("default/elastic",)) if seconds else ("unknown", ())
    assert (found.outlook.value, found.after_timeouts) == expected
    assert (f"({seconds} s)" in found.advice) is bool(seconds)
    assert [each.gang for each in report.caveats if each.subject == "pod loss"] == ["default/elastic"] * bool(seconds)
    verdict = verify(load(path).cluster, questions=[Question.NEVER_STARTS]).results[0].verdict
    assert verdict.name == ("HOLDS" if seconds else "UNKNOWN")


@pytest.mark.parametrize(
    ("tag", "policies", "outlook"),
    [
        ("v1.13.3", {"on_worker": after_5m()}, "unknown"),
        ("v1.13.3", {"on_job": after_5m("RestartTask")}, "unknown"),
        ("v1.13.3", {"on_job": after_5m(), "on_worker": after_5m("RestartPartition")}, "wait"),
        ("v1.14.0", {"on_job": after_5m(), "on_worker": after_5m("RestartPartition")}, "unknown"),
        ("v1.14.0", {"on_worker": after_5m()}, "wait"),
    ],
)
def test_a_pending_pod_has_no_task_before_1_14(tmp_path, tag, policies, outlook):
    containers = [{"name": "c", "image": f"volcanosh/vc-scheduler:{tag}"}]
    scheduler = obj("v1", "Pod", "scheduler", spec={"nodeName": "n1", "containers": containers})
    objects = [node(2), queue("a"), scheduler, elastic(**policies), volcano_job("next", 2)]
    assert outlooks(written(tmp_path / "c.json", objects))["next"].outlook.value == outlook


def test_the_advised_policy_frees_the_pods_of_a_stuck_job(tmp_path):
    """Volcano's webhook refuses a policy without an action, and not every action deletes pods."""
    policy = dict(re.findall(r"(\w+): (\w+)", VolcanoRemedies.workaround(Question.DEADLOCK)))
    assert policy.keys() == {"event", "action", "timeout"}
    objects = [node(2), queue("a"), elastic(on_job=[policy]), volcano_job("next", 2)]
    assert outlooks(written(tmp_path / "c.json", objects))["next"].after_timeouts == ("default/elastic",)


def test_a_simulation_aborts_it(tmp_path):
    job = volcano_job("elastic", 3)
    job["spec"] |= {"minAvailable": 2, "policies": [{**after_5m()[0], "timeout": "2s"}]}
    path = written(tmp_path / "c.json", [node(2), queue("a"), job, volcano_job("next", 2)])
    found = {each.name: (each.state.name, each.started) for each in simulate_cluster(path).run.jobs}
    assert found == {"default/elastic": ("KILLED", 0), "default/next": ("FINISHED", 2000)}
