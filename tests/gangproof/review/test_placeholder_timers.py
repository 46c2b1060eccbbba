"""YuniKorn's placeholder timer can end before the gang has had its chance."""

import pytest
import yaml

from gangproof import explain_pending
from gangproof.analysis.editing.steps import restart
from gangproof.analysis.verification import Question, verify
from gangproof.systems.remedies.setting import Risk, SettingChange
from gangproof.systems.yunikorn.remedies import YuniKornRemedies
from reference.manifests import load
from tests.helpers.gangproof.review_objects import node, obj, written, yunikorn_pod


def gang(name, in_queue, timeout=900, created=None, **more):
    pods = [yunikorn_pod(name, in_queue, 2, "Job", restartPolicy="Never", **more) for _ in range(2)]
    for number, each in enumerate(pods):
        each["metadata"] |= {"name": f"{name}-{number}", "creationTimestamp": created}
        parameters = f"gangSchedulingStyle=Hard placeholderTimeoutInSeconds={timeout}"
        each["metadata"]["annotations"]["yunikorn.apache.org/schedulingPolicyParameters"] = parameters
    return pods


def configuration(**guaranteed):
    queues = [{"name": "a", "resources": {"guaranteed": guaranteed}}, {"name": "b"}]
    text = yaml.safe_dump(
        {"partitions": [{"name": "default", "queues": [{"name": "root", "submitacl": "*", "queues": queues}]}]}
    )
    return obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": text})


def answers(path, question):
    outlooks = [each.outlook.value for each in explain_pending(path).pending if each.gang == "new"]
    return outlooks, verify(load(path).cluster, questions=[question]).results[0].verdict.name


@pytest.mark.parametrize(
    ("cpu", "timeout", "created", "expected"),
    [
        (3, 10, "12:01:00", (["unknown"], "UNKNOWN")),
        (3, 31, "12:01:00", ([], "VIOLATED")),
        (3, 10, "12:00:00", ([], "VIOLATED")),
        (2, 10, "12:01:00", (["unknown"], "VIOLATED")),
    ],
    ids=["it times out first", "the delay is shorter", "its asks are old", "a victim that ends may start its timer"],
)
def test_no_pod_preempts_after_the_timeout(tmp_path, cpu, timeout, created, expected):
    old = gang("old", "b", created="2026-01-31T12:01:00Z", nodeName="n1")
    objects = [node(cpu), configuration(vcore=2), old, gang("new", "a", timeout, f"2026-01-31T{created}Z")]
    assert answers(written(tmp_path / "c.json", objects), Question.BELOW_MINIMUM) == expected


def running_since(time):
    return {"containerStatuses": [{"name": "c", "state": {"running": {"startedAt": f"2026-01-31T{time}Z"}}}]}


@pytest.mark.parametrize(
    ("status", "seconds", "expected"),
    [
        (running_since("11:00:00"), 900, (["wait"], "HOLDS")),
        (running_since("12:10:00"), 300, (["wait"], "HOLDS")),
        (running_since("13:00:00"), 1, (["unknown"], "UNKNOWN")),
        ({"startTime": "2026-01-31T13:00:00Z"}, 1, (["unknown"], "UNKNOWN")),
    ],
)
def test_a_restart_takes_the_age_off_the_timeout(tmp_path, status, seconds, expected):
    containers = [{"name": "c", "image": "apache/yunikorn:scheduler-1.9.0"}]
    scheduler = obj("v1", "Pod", "scheduler", spec={"nodeName": "n1", "containers": containers}, status=status)
    gangs = [gang("old", "b", nodeName="n1"), gang("new", "a", created="2026-01-31T12:00:00Z")]
    path = written(tmp_path / "c.json", [node(2), configuration(), scheduler, *gangs])
    assert [each.placeholder_timeout_seconds for each in load(path).cluster.applications] == [seconds]
    assert answers(path, Question.NEVER_STARTS) == expected


@pytest.mark.parametrize(("created", "is_refused"), [("12:00:00", True), ("12:50:00", False)])
def test_no_fix_restarts_the_scheduler_beside_a_gang_with_no_time_left(tmp_path, created, is_refused):
    gangs = [gang("a", "a", created=f"2026-01-31T{created}Z"), gang("b", "a", created="2026-01-31T13:00:00Z")]
    cluster = load(written(tmp_path / "c.json", [node(2), configuration(), *gangs])).cluster
    change = SettingChange("restart", Risk.CAUSE, steps=restart("yunikorn-scheduler", "default"))
    assert bool(YuniKornRemedies.side_effect(cluster, cluster, [change])) is is_refused
