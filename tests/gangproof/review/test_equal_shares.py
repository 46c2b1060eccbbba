"""YuniKorn orders equal shares by a Go map, so no outlook may rely on one of those orders."""

import json

import pytest

import gangproof
from tests.helpers.gangproof.fix_objects import node, pod, stored, yunikorn_conf

pytestmark = pytest.mark.extended


def live_pod(name, queue, minute, **spec):
    labels = {"applicationId": name, "queue": queue, "yunikorn.apache.org/username": "ann"}
    metadata = {"namespace": "ml", "labels": labels, "creationTimestamp": f"2026-03-01T10:{minute:02}:00Z"}
    unschedulable = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}
    status = {"phase": "Running"} if "nodeName" in spec else {"phase": "Pending", "conditions": [unschedulable]}
    return stored(pod(name, "yunikorn", metadata, 2, **spec)) | {"status": status}


def outlook_of_job(tmp_path, org, of_holder, of_job, of_service):
    """The quota has room for one pod. If the service gets it when the holder ends, the job never starts."""
    objects = [
        stored(node(8)),
        yunikorn_conf({"name": "org", "resources": {"max": {"vcore": "2"}}, **org}),
        live_pod("holder", of_holder, 0, nodeName="n1"),
        live_pod("job", of_job, 5),
        live_pod("service", of_service, 10, restartPolicy="Always"),
    ]
    taken = {"gangproof.dev/taken-at": "2026-03-01T10:12:00Z"}
    file = tmp_path / "cluster.json"
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "metadata": taken, "items": objects}))
    [job] = (gang for gang in gangproof.explain_pending(file).pending if gang.gang.startswith("job"))
    return job.outlook.value, job.depends_on_order


@pytest.mark.parametrize("order", ["abc", "bac"])
def test_either_of_two_empty_queues_can_go_first(tmp_path, order):
    org = {"queues": [{"name": name} for name in order]}
    assert outlook_of_job(tmp_path, org, "root.org.c", "root.org.a", "root.org.b") == ("unknown", True)


@pytest.mark.parametrize(("policy", "expected"), [("fifo", ("wait", False)), ("fair", ("unknown", True))])
def test_a_fair_queue_does_not_prefer_the_older_application(tmp_path, policy, expected):
    org = {"properties": {"application.sort.policy": policy}}
    assert outlook_of_job(tmp_path, org, *["root.org"] * 3) == expected
