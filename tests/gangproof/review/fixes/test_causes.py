"""Each cause gets the remedy that removes it first, and the patched input no longer has the problem."""

import json
import subprocess

import pytest

import gangproof
from gangproof.analysis.editing.steps import ApplyPhase
from gangproof.review.fixes.report import write_fixes
from gangproof.systems.remedies.setting import Risk
from tests.helpers.gangproof.fix_objects import (
    KUEUE,
    VOLCANO,
    YK,
    job,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)
from tests.helpers.gangproof.shortcuts import find_fixes

TAINT = {"key": "pool", "value": "gpu", "effect": "NoSchedule"}
IN_GROUP = {"annotations": {"scheduling.k8s.io/group-name": "g"}}
ONE_PER_NODE = {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "os", "labelSelector": {}}]}
A = {"name": "a"}


def hypernode(name, tier, kind, *members):
    listed = [{"type": kind, "selector": {"exactMatch": {"name": each}}} for each in members]
    return obj("topology.volcano.sh/v1alpha1", "HyperNode", name, spec={"tier": tier, "members": listed})


def racks():
    return [
        node(2),
        node(2, "n2"),
        *(hypernode(f"rack-{n}", 1, "Node", n) for n in ("n1", "n2")),
        hypernode("spine", 2, "HyperNode", "rack-n1", "rack-n2"),
        volcano_conf("allocate", "gang", "predicates", "network-topology-aware"),
        volcano_job("x", 3, job_spec={"networkTopology": {"mode": "hard", "highestTierAllowed": 1}}),
    ]


def suspended():
    each = job("x", 1, schedulerName="volcano")
    each["spec"]["suspend"] = True
    return each


def closed_parent():
    below = {"volcano.sh/closed-by-parent": "true"}
    queues = [volcano_queue("lab", "Closed"), volcano_queue("team", "Closed", below, parent="lab")]
    return [node(4), *queues, volcano_job("x", 2, "team")]


def k8s_group(pods, policy, **spec):
    members = [pod(f"p{i}", "", {}, schedulingGroup={"podGroupName": "g"}) for i in range(pods)]
    return [obj("scheduling.k8s.io/v1alpha2", "PodGroup", "g", spec={"schedulingPolicy": policy, **spec}), *members]


CAUSES = {
    "cordon": ([node(4, unschedulable=True), volcano_job("x", 2)], Risk.CAUSE, "uncordon node n1"),
    "no label": ([node(4), volcano_job("x", 2, nodeSelector={"pool": "a"})], Risk.CAUSE, "label node n1 with pool=a"),
    "wrong selector": ([node(4), volcano_job("x", 2, nodeSelector={"os": "Linux"})], Risk.CAUSE, "os=linux instead"),
    "taint": ([node(4, taints=[TAINT]), volcano_job("x", 2)], Risk.CAUSE, "tolerate the taint pool"),
    "label and taint": (
        [node(4, taints=[TAINT]), volcano_job("x", 2, nodeSelector={"a": "b"})],
        Risk.CAUSE,
        "tolerate",
    ),
    "large pod": ([node(4), volcano_job("x", 1, cpu=5)], Risk.WORKLOAD, "cpu to 4 per pod"),
    "large gang": ([node(4), volcano_job("x", 6)], Risk.NODES, "add 1 node like n1"),
    "anti-affinity": (
        [node(4), volcano_job("x", 2, affinity={"podAntiAffinity": ONE_PER_NODE})],
        Risk.WORKLOAD,
        "podAnti",
    ),
    "suspended": ([node(4), suspended()], Risk.CAUSE, "resume Job default/x"),
    "gate": ([node(4), pod("p", "volcano", {}, schedulingGates=[{"name": "g"}])], Risk.WORKLOAD, "scheduling gate g"),
    "scheduler name": (
        [
            node(4),
            obj(VOLCANO, "PodGroup", "g", spec={"minMember": 1}),
            job("x", 1, IN_GROUP, schedulerName="kube-scheduler"),
        ],
        Risk.CAUSE,
        "to volcano",
    ),
    "scheduler name of a plain Job": (
        [node(4), job("x", 1, schedulerName="kube-scheduler")],
        Risk.CAUSE,
        "to default-scheduler",
    ),
    "ResourceQuota": (
        [node(4), obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.cpu": "1"}}), volcano_job("x", 3)],
        Risk.LIMIT,
        "ResourceQuota default/q from 1 to 3",
    ),
    "LimitRange": (
        [
            node(4),
            obj("v1", "LimitRange", "r", spec={"limits": [{"type": "Container", "min": {"cpu": "2"}}]}),
            volcano_job("x", 1),
        ],
        Risk.LIMIT,
        "LimitRange default/r",
    ),
    "minMember": (
        [node(4), obj(VOLCANO, "PodGroup", "g", spec={"minMember": 3}), job("x", 2, IN_GROUP, schedulerName="volcano")],
        Risk.CAUSE,
        "minMember of PodGroup default/g from 3 to 2",
    ),
    "minResources": (
        [
            node(4),
            obj(VOLCANO, "PodGroup", "g", spec={"minMember": 1, "minResources": {"cpu": "9"}}),
            pod("p", "volcano", IN_GROUP),
        ],
        Risk.CAUSE,
        "minResources of PodGroup default/g to 1",
    ),
    "no PodGroup": ([node(4), volcano_queue("default"), pod("p", "volcano", IN_GROUP)], Risk.CAUSE, "create PodGroup"),
    "no Volcano queue": ([node(4), volcano_queue("q"), volcano_job("x", 1, "team")], Risk.CAUSE, "create queue team"),
    "misspelled queue": (
        [node(4), volcano_queue("vision"), volcano_job("x", 1, "vison")],
        Risk.CAUSE,
        "to queue vision",
    ),
    "closed parent": (closed_parent(), Risk.CAUSE, "open queue lab, which also opens team"),
    "no allocate": (
        [node(4), volcano_conf("enqueue", "gang"), volcano_job("x", 1)],
        Risk.SCHEDULER,
        "add the allocate",
    ),
    "tier": (racks(), Risk.WORKLOAD, "highestTierAllowed of Job default/x from 1 to 2"),
    "task group size": (
        [node(4), yunikorn_conf(A), yunikorn_job("x", 2, group={"minMember": 5})],
        Risk.CAUSE,
        "minMember",
    ),
    "task group request": (
        [node(4), yunikorn_conf(A), yunikorn_job("x", 2, group={"minResource": {"cpu": "8"}})],
        Risk.CAUSE,
        "minResource of task group w",
    ),
    "task group toleration": (
        [node(4, taints=[TAINT]), yunikorn_conf(A), yunikorn_job("x", 2, tolerations=[{"operator": "Exists"}])],
        Risk.CAUSE,
        "tolerations of task group w",
    ),
    "no YuniKorn queue": (
        [node(4), yunikorn_conf(A), yunikorn_job("x", 2, "root.team")],
        Risk.CAUSE,
        "create queue root.team",
    ),
    "fair queue": (
        [node(4), yunikorn_conf({**A, "properties": {"application.sort.policy": "fair"}}), yunikorn_job("x", 2)],
        Risk.CAUSE,
        "to fifo",
    ),
    "ACL": ([node(4), yunikorn_conf(A, root={"submitacl": "bob"}), yunikorn_job("x", 2)], Risk.CAUSE, "submitacl"),
    "user limit": (
        [
            node(4),
            yunikorn_conf({**A, "limits": [{"users": ["ann"], "maxresources": {"vcore": 1}}]}),
            yunikorn_job("x", 2),
        ],
        Risk.LIMIT,
        "the limit for ann of queue root.a from 1 to 2",
    ),
    "stopped queue": (
        [node(4), *kueue_queues(local={"stopPolicy": "Hold"}), kueue_job("x", 2)],
        Risk.CAUSE,
        "LocalQueue",
    ),
    "uncovered": (
        [node(4), *kueue_queues(resource="memory"), kueue_job("x", 2)],
        Risk.CAUSE,
        "cover cpu in ClusterQueue team",
    ),
    "nominalQuota": ([node(4), *kueue_queues(1), kueue_job("x", 2)], Risk.LIMIT, "ClusterQueue team from 1 to 2"),
    "no LocalQueue": (
        [node(4), *kueue_queues(), kueue_job("x", 2, "other")],
        Risk.CAUSE,
        "create LocalQueue default/other",
    ),
    "no flavor": (
        [node(4), obj(KUEUE, "ResourceFlavor", "g"), *kueue_queues()[1:], kueue_job("x", 2)],
        Risk.CAUSE,
        "create ResourceFlavor f",
    ),
    "no selector": (
        [node(4), *kueue_queues(namespaceSelector=None), kueue_job("x", 2)],
        Risk.CAUSE,
        "namespaceSelector",
    ),
    "flavor label": (
        [node(4), *kueue_queues(flavor={"nodeLabels": {"os": "Linux"}}), kueue_job("x", 2)],
        Risk.CAUSE,
        "of ResourceFlavor f to linux",
    ),
    "flavor toleration": (
        [node(4, taints=[TAINT]), *kueue_queues(), kueue_job("x", 2)],
        Risk.CAUSE,
        "ResourceFlavor f tolerate",
    ),
    "minCount": (
        [node(4), *k8s_group(2, {"gang": {"minCount": 3}})],
        Risk.WORKLOAD,
        "minCount of PodGroup default/g from 3 to 2",
    ),
}


@pytest.mark.extended(cases=5)
@pytest.mark.parametrize("cause", CAUSES)
def test_the_first_fix_removes_the_cause(cause, tmp_path):
    objects, risk, words = CAUSES[cause]
    path = saved(tmp_path, objects)
    problem = find_fixes(path).problems[0]
    fix = problem.fixes[0]
    assert (fix.risk, words in ", ".join(fix.changes)) == (risk, True), fix.changes
    assert fix.steps
    subprocess.run(["git", "apply"], input=fix.diff.encode(), cwd=tmp_path, check=True)
    after = gangproof.explain_pending(path)
    assert (after.pending, len(after.starting)) == ((), len(fix.gains))


def commands(path, folder):
    """Return the README's commands of the first fix."""
    folder.mkdir()
    write_fixes(find_fixes(path), folder)
    block = next(each for each in (folder / "README.txt").read_text().split("\n\n") if "To the cluster" in each)
    return [words for words in map(str.split, block.splitlines()) if words[0] in ("kubectl", "sleep")]


@pytest.mark.extended
def test_a_gang_that_only_waits_is_marked_and_can_be_left_out(tmp_path):
    path = saved(tmp_path, [node(4), *kueue_queues(2), kueue_job("x", 2), kueue_job("y", 2)])
    assert find_fixes(path, skip_waiting=True).problems == ()
    for asked in ([], ["y"]):
        (problem,) = find_fixes(path, gangs=asked).problems
        assert (problem.fixes[0].gains, problem.fixes[0].risk) == (("default/y",), Risk.LIMIT)
        assert problem.only_waits == (not asked)


@pytest.mark.extended
def test_the_webhook_gets_the_parent_first_under_any_plugin(tmp_path):
    queues = [
        volcano_queue("team", parent="org", capability={"cpu": "1"}),
        volcano_queue("org", capability={"cpu": "1"}),
    ]
    fix = find_fixes(saved(tmp_path, [node(4), *queues, volcano_job("x", 3, "team")])).problems[0].fixes[0]
    assert [each.target[0].rpartition("/")[2] for each in fix.patches] == ["org", "team"]


@pytest.mark.extended
def test_new_nodes_join_their_hypernode(tmp_path):
    fixes = find_fixes(saved(tmp_path, racks())).problems[0].fixes
    (patch,) = next(each for each in fixes if each.risk is Risk.NODES).patches
    assert patch.target == ("hypernode.topology.volcano.sh/rack-n1",)
    assert [each["value"]["selector"] for each in patch.operations] == [{"exactMatch": {"name": "n1-new-1"}}]
    assert fixes[-1].risk is Risk.NODES


def test_a_namespace_quota_needs_a_new_application(tmp_path):
    space = stored(
        obj("v1", "Namespace", "default", metadata={"annotations": {YK + "namespace.quota": '{"cpu": "1"}'}})
    )
    conf = yunikorn_conf(placementrules=[{"name": "tag", "value": "namespace", "create": True}])
    one = stored(job("x", 1, {"labels": {"applicationId": "x"}}, cpu=2, schedulerName="yunikorn"))
    path = saved(tmp_path, [node(4), space, conf, one, *pods_of(one, [""])])
    assert [each[1] for each in commands(path, tmp_path / "fixes")] == ["patch", "create", "5", "delete"]


def test_a_live_workload_is_copied_before_it_is_deleted(tmp_path):
    one = stored(
        job("x", 1, {"labels": {"controller-uid": "1"}}, schedulerName="volcano", nodeSelector={"os": "Linux"})
    )
    one["spec"]["selector"] = {"matchLabels": {"controller-uid": "1"}}
    path = saved(tmp_path, [node(4), one, *pods_of(one, [""])])
    assert [each[1] for each in commands(path, tmp_path / "fixes")] == ["patch", "delete", "5", "create"]
    (patch,) = (tmp_path / "fixes").glob("01a-*.resubmit")
    assert {(each["op"], each["path"]) for each in json.loads(patch.read_text())} == {
        ("add", "/spec/template/spec/nodeSelector/os"),
        ("remove", "/spec/selector"),
        ("remove", "/spec/template/metadata/labels/controller-uid"),
    }


@pytest.mark.extended
def test_a_second_paste_neither_loses_the_copy_nor_deletes_again(tmp_path):
    one = stored(job("x", 1, {}, schedulerName="volcano", nodeSelector={"os": "Linux"}))
    metadata = {"gangproof.dev/taken-at": "2026-01-01T00:00:00Z", "gangproof.dev/context": "test"}
    snapshot = {"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": [node(4), one, *pods_of(one, [""])]}
    (tmp_path / "snapshot.json").write_text(json.dumps(snapshot))
    commands(tmp_path / "snapshot.json", tmp_path / "fixes")
    block = (tmp_path / "fixes/README.txt").read_text().split("To the cluster:")[1].partition("\n\n")[0]
    failing_deletion = 'kubectl() { echo "$*"; [ "$1" != delete ]; }'
    ran = subprocess.run(["sh", "-c", failing_deletion + block * 2], capture_output=True, text=True, check=False)
    (copy,) = (tmp_path / "fixes").glob("*.new")
    calls = map(str.split, (copy.read_text() + ran.stdout).splitlines())
    assert [(words[0], words[-1]) for words in calls] == [("patch", "--context=test"), ("delete", "--context=test")]


@pytest.mark.extended
def test_a_value_that_a_snapshot_left_out_is_never_patched_back(tmp_path):
    conf = yunikorn_conf({**A, "resources": {"max": {"vcore": 1}}, "properties": {"note": "<removed>"}})
    fix = find_fixes(saved(tmp_path, [node(4), conf, yunikorn_job("x", 2)])).problems[0].fixes[0]
    assert (fix.patches, [(each.phase, each.words) for each in fix.steps]) == ((), [(ApplyPhase.CONFIGURE, ())])


def test_a_completed_search_says_what_it_tried(tmp_path):
    objects = [node(4), volcano_job("x", 1)]
    objects[1]["spec"]["tasks"][0]["template"]["spec"]["containers"][0]["resources"]["requests"]["example.com/fpga"] = 1
    problem = find_fixes(saved(tmp_path, objects)).problems[0]
    assert (problem.fixes, problem.complete, problem.unplaceable) == ((), True, ("default/x",))
    assert problem.rejected


@pytest.mark.extended
def test_yunikorn_gets_a_copy_without_its_record_of_the_user(tmp_path):
    one = stored(yunikorn_job("x", 2, group={"minResource": {"cpu": "8"}}))
    one["spec"]["template"]["metadata"]["annotations"][YK + "user.info"] = '{"user": "ann", "groups": ["ml"]}'
    path = saved(tmp_path, [node(4), yunikorn_conf(A), one, *pods_of(one, ["", ""])])
    assert commands(path, tmp_path / "fixes")[-1][-2:] == ["--as=ann", "--as-group=ml"]
    (patch,) = (tmp_path / "fixes").glob("01a-*.resubmit")
    assert [each["op"] for each in json.loads(patch.read_text()) if each["path"].endswith("user.info")] == ["remove"]


@pytest.mark.extended
def test_no_start_is_promised_on_nodes_that_another_gang_may_take_first(tmp_path):
    path = saved(tmp_path, [node(2), volcano_job("x", 6), volcano_job("y", 4)])
    fix = find_fixes(path, quick=True).problems[0].fixes[0]
    assert (fix.risk, fix.gains, fix.unblocks) == (Risk.NODES, (), ("default/x", "default/y"))


@pytest.mark.slow
def test_a_pod_that_starts_only_ahead_of_its_peer_gets_the_fix_for_both(tmp_path):
    conf = yunikorn_conf({"name": "a", "resources": {"max": {"vcore": 1}}})
    labels = {"labels": {"applicationId": "web", "queue": "root.a"}}
    pods = [pod(f"web-{i}", "yunikorn", labels, restartPolicy="Always") for i in range(3)]
    problems = find_fixes(saved(tmp_path, [node(4), conf, *pods])).problems
    assert len(problems) == 3
    assert all(each.fixes and "from 1 to 3" in each.fixes[0].changes[0] for each in problems)


@pytest.mark.extended
@pytest.mark.parametrize(("cpu", "expected"), [(3, ("default/web",)), (5, ())])
def test_a_pod_that_fits_an_empty_node_names_what_holds_the_room(tmp_path, cpu, expected):
    owner = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "web", "controller": True}]}
    web = stored(pod("web", "default-scheduler", owner, cpu=2, nodeName="n1"))
    problem = find_fixes(saved(tmp_path, [node(4), web, volcano_job("x", 1, cpu=cpu)])).problems[0]
    assert (problem.unplaceable, problem.occupants) == (("default/x",), expected)


@pytest.mark.extended
def test_deleting_an_orphan_is_not_said_to_last(tmp_path):
    orphan = obj("scheduling.volcano.sh/v1beta1", "PodGroup", "orphan")
    orphan |= {"spec": {"minMember": 3, "minResources": {"cpu": "3"}}, "status": {"phase": "Inqueue"}}
    problem = find_fixes(
        saved(tmp_path, [node(4), volcano_queue("default"), stored(orphan), volcano_job("x", 2)])
    ).problems[0]
    (fix,) = (each for each in problem.fixes if each.changes[0].startswith("delete PodGroup"))
    assert fix.lasting.verdict.value == "unknown"
