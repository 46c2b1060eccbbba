"""A gang that starts in the model, and that the cluster has left pending for minutes, gets no reassuring answer."""

import json

import pytest

from gangproof import compare, explain_pending, schedule, simulate_cluster, what_if
from gangproof.analysis.verification import Question, verify
from reference.manifests import load
from tests.helpers.gangproof.review_objects import (
    node,
    obj,
    pod,
    queue,
    volcano_conf,
    volcano_group,
    written,
    yunikorn_conf,
    yunikorn_pod,
)
from tests.helpers.gangproof.shortcuts import find_fixes

pytestmark = pytest.mark.extended

SYSTEMS = {
    "kubernetes": [pod("p")],
    "volcano": [volcano_conf("enqueue, allocate"), queue("a"), *volcano_group("p", 2, 2)],
    "yunikorn": [yunikorn_conf(a=99), yunikorn_pod("p")],
}
LATE = pytest.mark.parametrize("is_late", [False, True])


def snapshot(tmp_path, objects, is_late=True):
    stored = {"creationTimestamp": "2026-01-31T12:00:00Z", "resourceVersion": "1"}
    items = [{**o, "metadata": {**o["metadata"], **stored, "uid": o["kind"] + o["metadata"]["name"]}} for o in objects]
    metadata = {"gangproof.dev/taken-at": f"2026-01-31T12:{30 if is_late else 1:02}:00Z"}
    (path := tmp_path / "c.json").write_text(json.dumps({"kind": "List", "metadata": metadata, "items": items}))
    return path


@LATE
@pytest.mark.parametrize("objects", SYSTEMS.values(), ids=SYSTEMS)
def test_every_command_reports_it(tmp_path, objects, is_late):
    path = snapshot(tmp_path, [node(4), *objects], is_late)
    (gang,) = load(path).cluster.gangs()
    assert explain_pending(path, gang, alone=True).explanation.status.name == ("UNKNOWN" if is_late else "FITS")
    for found in (schedule(path), compare(path, witness=False), simulate_cluster(path)):
        assert [each.gang for each in found.caveats if each.subject == "contradiction"] == [gang] * is_late
    (answer,) = what_if(path, gangs=[gang], moves=True).gangs
    assert (answer.starts, answer.moves) == (not is_late, None)


def test_a_gang_that_its_scheduler_keeps_waiting_fits_alone(tmp_path):
    path = snapshot(tmp_path, [node(2), *SYSTEMS["volcano"], *volcano_group("q", 2, 2)])
    found = [explain_pending(path, name, alone=True).explanation.status.name for name in "pq"]
    assert found == ["UNKNOWN", "FITS"]


@LATE
def test_it_may_keep_its_quota_from_the_next_gang(tmp_path, is_late):
    groups = [*volcano_group("p", 2, 2), *volcano_group("q", 2, 2)]
    for each in groups[::3]:
        each["spec"]["minResources"] = {"cpu": "2"}
    path = snapshot(
        tmp_path, [node(4), volcano_conf("enqueue, allocate"), queue("a", capability={"cpu": "2"}), *groups], is_late
    )
    assert [each.outlook.value for each in explain_pending(path).pending] == (["unknown"] * 2 if is_late else ["wait"])


@LATE
def test_it_may_hold_a_part_of_its_placeholders(tmp_path, is_late):
    pods = [yunikorn_pod(name, members=2) for name in "ppqq"]
    pods = [{**each, "metadata": {**each["metadata"], "name": f"pod-{i}"}} for i, each in enumerate(pods)]
    found = verify(load(snapshot(tmp_path, [node(8), yunikorn_conf(a=99), *pods], is_late)).cluster)
    assert found[Question.DEADLOCK].verdict.name == ("UNKNOWN" if is_late else "HOLDS")


@pytest.mark.parametrize(("cpu", "starts"), [(4, False), (1, True)])
def test_more_nodes_help_only_a_gang_that_lacks_room(tmp_path, cpu, starts):
    path = snapshot(tmp_path, [node(cpu), *SYSTEMS["volcano"]])
    assert [each.starts for each in what_if(path, add_nodes={"n1": 1}, gangs=["p"]).gangs] == [starts]


def test_no_fix_claims_to_start_it(tmp_path):
    path = snapshot(tmp_path, [node(4), *SYSTEMS["volcano"], *volcano_group("big", 7, 7)])
    fixes = [fix for problem in find_fixes(path).problems for fix in problem.fixes]
    assert {name for fix in fixes for name in (*fix.gains, *fix.unblocks)} == {"default/big"}
    assert not [each for fix in fixes for each in fix.verdicts if each[2].name == "HOLDS"]


def guaranteed(cpus):
    leaves = [{"name": "a"}, {"name": "b", "resources": {"guaranteed": {"vcore": cpus}}}, {"name": "c"}]
    conf = {"partitions": [{"name": "default", "queues": [{"name": "root", "submitacl": "*", "queues": leaves}]}]}
    return obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": json.dumps(conf)})


def refused(app, leaf, groups=(("w", 1, 1),), **spec):
    """The pods of task groups, given as name, pods and CPUs. With a node, they run."""
    declared = json.dumps([{"name": name, "minMember": n, "minResource": {"cpu": str(cpu)}} for name, n, cpu in groups])
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no room"}
    status = {"phase": "Running"} if "nodeName" in spec else {"phase": "Pending", "conditions": [condition]}
    found = []
    for name, cpu in ((name, cpu) for name, count, cpu in groups for _ in range(count)):
        notes = {"yunikorn.apache.org/task-groups": declared, "yunikorn.apache.org/task-group-name": name}
        metadata = {"labels": {"applicationId": app, "queue": f"root.{leaf}"}}
        metadata["annotations"] = notes if groups[0][1] > 1 or groups[1:] else {}
        containers = [{"name": "c", "resources": {"requests": {"cpu": str(cpu)}}}]
        own = {"containers": containers, "schedulerName": "yunikorn", "restartPolicy": "Never", **spec}
        found.append(obj("v1", "Pod", f"{app}-{len(found)}", metadata, spec=own, status=status))
    return found


def service(cpus):
    return refused("service", "a", [("w", 1, cpus)], nodeName="n1", restartPolicy="Always")


@pytest.mark.parametrize("time_limit", [10, 1e-6])
def test_waiting_is_not_promised_to_a_gang_whose_eviction_of_a_service_is_overdue(tmp_path, time_limit):
    batch = refused("batch", "b", nodeName="n1")
    path = snapshot(tmp_path, [node(2), guaranteed(3), *service(1), *batch, *refused("h", "b", [("w", 2, 1)])])
    found = {each.gang: each.outlook.value for each in explain_pending(path, time_limit=time_limit).pending}
    assert found == {"h": "unknown"}
    assert verify(load(path).cluster)[Question.NEVER_STARTS].verdict.name == "UNKNOWN"


@pytest.mark.parametrize("preemptors", ["h", "hk"])
def test_the_room_of_an_overdue_eviction_is_promised_to_no_other_gang(tmp_path, preemptors):
    waiting = [pod for name in preemptors for pod in refused(name, "b")] + refused("other", "c")
    report = explain_pending(snapshot(tmp_path, [node(3), guaranteed(3), *service(3), *waiting], is_late=False))
    assert [each.outlook.value for each in report.pending] == ["unknown"] * len(waiting)


def test_a_gang_of_two_roles_whose_placeholder_is_preempted_starts_later(tmp_path):
    batch = {**pod("batch"), "spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "4"}}}]}}
    batch["spec"] |= {"nodeName": "n1", "restartPolicy": "Never"}
    gang, preemptor = refused("g", "a", [("x", 2, 2), ("y", 2, 1)]), refused("h", "b", [("w", 1, 2)])
    objects = [{**each, "status": {}} for each in (*gang, *preemptor)]
    for each, second in zip(objects, ["00"] * len(gang) + ["10"], strict=True):
        each["metadata"]["creationTimestamp"] = f"2026-01-31T12:00:{second}Z"
    report = explain_pending(written(tmp_path / "c.json", [node(6), guaranteed(2), batch, objects]))
    assert {each.gang: each.outlook.value for each in report.pending} == {"g": "wait"}
