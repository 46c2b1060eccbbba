"""Node pools that can grow: outlooks, verdicts, fixes, snapshots and what-if."""

import itertools
import json

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.review.snapshots.anonymize import anonymize
from gangproof.review.snapshots.redact import redact
from reference.cluster import Constraints, Operator, Requirement
from reference.cluster.node_pool import NodePool
from reference.errors import InputError
from reference.manifests import load, to_native
from tests.helpers.gangproof.fix_objects import (
    KUEUE,
    job,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod,
    saved,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)
from tests.helpers.gangproof.shortcuts import find_fixes

pytestmark = pytest.mark.extended

ML, TAINT = {"pool": "ml"}, {"key": "dedicated", "value": "ml", "effect": "NoSchedule"}
TYPE, CATEGORY = "node.kubernetes.io/instance-type", "karpenter.k8s.aws/instance-category"
CORE = node(4, "core", {"pool": "core"})


def rule(key, operator, *values):
    return {"key": key, "operator": operator, "values": list(values)}


def pool(labels=ML, status=None, limits=None, replicas=None, **template):
    spec = {"nodeClassRef": {"group": "karpenter.k8s.aws"}, **template}
    own = {"template": {"metadata": {"labels": labels}, "spec": spec}, "limits": limits or {}, "replicas": replicas}
    return obj("karpenter.sh/v1", "NodePool", "train", spec=own, status=status or {})


def member(cpu, name="m1"):
    return node(cpu, name, {**ML, "karpenter.sh/nodepool": "train"})


def claim(cpu, initialized="Unknown"):
    status = {"allocatable": {"cpu": str(cpu)}, "conditions": [{"type": "Initialized", "status": initialized}]}
    return obj("karpenter.sh/v1", "NodeClaim", "train-x", metadata={"labels": ML}, spec={}, status=status)


def status(*groups, is_old=False):
    """Each group has its name, its ready nodes, its target and its maximum."""
    old = "Cluster-wide:\n  Health:      Healthy (ready=1 unready=0)\n\nNodeGroups:\n"
    new = "autoscalerStatus: Running\nmessage: hunter2\nnodeGroups:\n"
    for name, ready, target, most in groups:
        name = f"https://example.test/projects/hunter2/instanceGroups/{name}"
        old += f"  Name:        {name}\n  Health:      Healthy (ready={ready} unready=0 (resourceUnready=0) "
        old += f"cloudProviderTarget={target} (minSize=0, maxSize={most}))\n  ScaleUp:     NoActivity\n\n"
        new += f"- name: {name}\n  health:\n    nodeCounts: {{registered: {{ready: {ready}}}}}\n"
        new += f"    cloudProviderTarget: {target}\n    maxSize: {most}\n"
    return obj("v1", "ConfigMap", "cluster-autoscaler-status", data={"status": old if is_old else new})


def single(cpu=2, **more):
    return pod("x", "default-scheduler", {}, cpu, **{"nodeSelector": ML, **more})


def with_gpu():
    own = single()
    own["spec"]["containers"][0]["resources"]["limits"] = {"nvidia.com/gpu": "1"}
    return own


def compute_class(name, creates_pools=True):
    return obj("cloud.google.com/v1", "ComputeClass", name, spec={"nodePoolAutoCreation": {"enabled": creates_pools}})


def diagnoses(tmp_path, objects):
    return gangproof.explain_pending(saved(tmp_path, objects)).pending


GKE = node(4, "gke-c-core-1a2b-x7k2", {"pool": "core"})
SERVICE = pod("web", "default-scheduler", {}, 3, nodeName="m1", restartPolicy="Always")
ON_EKS, ON_GKE = (
    node(1, "small", {key: "a"}) for key in ("eks.amazonaws.com/nodegroup", "cloud.google.com/gke-nodepool")
)
GPU_POOL = pool(taints=[{"key": "nvidia.com/gpu", "effect": "NoSchedule"}])
OF_CLASS = single(nodeSelector={"cloud.google.com/compute-class": "fast"})
CASES = {
    "added toleration": ([ON_EKS, GPU_POOL, with_gpu()], "unknown", "NodePool train"),
    "no added toleration": ([ON_EKS, GPU_POOL, single()], "never", "nvidia.com/gpu"),
    "compute class": ([ON_GKE, compute_class("fast"), OF_CLASS], "unknown", "ComputeClass fast"),
    "class of fixed pools": ([ON_GKE, compute_class("fast", False), OF_CLASS], "never", "compute-class=fast"),
    "class not selected": ([ON_GKE, compute_class("fast"), single()], "never", "compute-class=fast"),
    "default class": ([ON_GKE, compute_class("default"), single()], "unknown", "ComputeClass default"),
    "class not given": ([ON_GKE, OF_CLASS], "unknown", "ComputeClass fast"),
    "label": ([pool(), single()], "unknown", "NodePool train"),
    "no label": ([pool({"team": "a"}), single()], "never", "pool=ml"),
    "label as a requirement": ([pool({}, requirements=[rule("pool", "Exists")]), single()], "unknown", "train"),
    "provider's label": ([pool(), single(nodeSelector={TYPE: "m5.large"})], "unknown", "train"),
    "excluded type": (
        [pool(requirements=[rule(TYPE, "NotIn", "m5.large")]), single(nodeSelector={TYPE: "m5.large"})],
        "never",
        "m5.large",
    ),
    "inclusive bound": (
        [pool(requirements=[rule("size", "Gte", "8")]), single(nodeSelector={"size": "8"})],
        "unknown",
        "train",
    ),
    "one host": ([pool(), single(nodeSelector={"kubernetes.io/hostname": "gone"})], "never", "hostname=gone"),
    "taint": ([pool(taints=[TAINT]), single()], "never", "dedicated=ml:NoSchedule"),
    "tolerated": ([pool(taints=[TAINT]), single(tolerations=[TAINT])], "unknown", "train"),
    "startup taint": ([pool(startupTaints=[TAINT]), single()], "unknown", "train"),
    "no GPU types": ([pool(requirements=[rule(CATEGORY, "In", "c", "m")]), with_gpu()], "never", "nvidia.com/gpu"),
    "GPU types": ([pool(requirements=[rule(TYPE, "In", "m5.large", "g5.xlarge")]), with_gpu()], "unknown", "train"),
    "limit": ([pool(limits={"cpu": "1"}), single()], "never", "limit of 1 cpu"),
    "used limit": ([pool(limits={"cpu": "8"}, status={"resources": {"cpu": "7"}}), single()], "never", "7 of"),
    "idle node can be replaced": ([pool(limits={"cpu": "6"}), member(4), single(6)], "unknown", "train"),
    "busy node stays": ([pool(limits={"cpu": "6"}), member(4), SERVICE, single(6)], "never", "limit of 6 cpu"),
    "not ready": ([pool(status={"conditions": [{"type": "Ready", "status": "False"}]}), single()], "never", "ready"),
    "static": ([pool(replicas=1), member(1), single()], "never", "1 of at most 1"),
    "launching": ([pool(limits={"cpu": "0"}), claim(4), single()], "unknown", "NodeClaim train-x"),
    "launching too small": ([pool(limits={"cpu": "0"}), claim(1), single()], "never", "limit"),
    "launched": ([pool(limits={"cpu": "0"}), claim(4, "True"), single()], "never", "limit"),
    "pools not given": ([member(1), single()], "unknown", "kubectl get nodepools"),
    "unreadable": ([pool({"team": "a"}, limits={"cpu": "${CPU}"}), single()], "unknown", "cannot be read"),
    "empty group": ([status(("gpu", 0, 0, 4)), single()], "unknown", "node group gpu"),
    "old status": ([status(("gpu", 0, 0, 4), is_old=True), single()], "unknown", "node group gpu"),
    "full group": ([status(("gpu", 2, 2, 2), is_old=True), single()], "never", "2 of at most 2"),
    "growing group": ([status(("gpu", 1, 2, 2)), single()], "unknown", "launching"),
    "group of other nodes": ([status(("gke-c-core-1a2b-grp", 1, 1, 9)), GKE, single()], "never", "pool=ml"),
    "auto-provisioning": ([status(("gke-c-nap-e2-1a2b-grp", 1, 1, 1)), single()], "unknown", "auto-provisioning"),
    "no status": ([obj("v1", "ConfigMap", "cluster-autoscaler-status"), single()], "unknown", "node groups"),
}


@pytest.mark.extended(cases=19)
@pytest.mark.parametrize(("objects", "outlook", "words"), CASES.values(), ids=CASES)
def test_the_outlook_names_the_pool_or_what_stops_it(objects, outlook, words, tmp_path):
    [found] = diagnoses(tmp_path, [CORE, *objects])
    assert found.outlook.value == outlook
    assert words in (found.advice if outlook == "unknown" else found.reason)
    cluster = load(tmp_path / "cluster.json").cluster
    expected = Verdict.UNKNOWN if outlook == "unknown" else Verdict.VIOLATED
    assert verify(cluster, questions=(Question.NEVER_STARTS,))[Question.NEVER_STARTS].verdict is expected

    (native := tmp_path / "native.json").write_text(json.dumps(to_native(cluster)))
    assert load(native).cluster == cluster
    kept = [redact(each) for each in [CORE, *objects]]
    assert "hunter2" not in json.dumps(kept)
    assert load(saved(tmp_path, kept)).cluster == cluster
    assert [each.outlook for each in diagnoses(tmp_path, anonymize({"all": kept})["all"])] == [found.outlook]


def test_a_label_is_possible_exactly_if_some_value_meets_both_sides():
    rules = [
        Requirement("k", each, values) for each in (Operator.IN, Operator.NOT_IN) for values in (("1",), ("2", "3"))
    ]
    rules += [Requirement("k", each, (bound,)) for each in (Operator.GT, Operator.LT) for bound in "134"]
    rules += [Requirement("k", Operator.EXISTS), Requirement("k", Operator.DOES_NOT_EXIST)]
    nodes = [{}, {"k": "word"}, *({"k": str(n)} for n in range(-3, 9))]
    for own, *asked in itertools.product(rules, repeat=3):
        is_possible = any(all(each.matches(labels) for each in (own, *asked)) for labels in nodes)
        unmet = NodePool("", requirements=(own,)).unmet(Constraints(affinity_terms=(tuple(asked),)))
        assert (not unmet) == is_possible, (own, asked)


NO_ENQUEUE = volcano_conf("allocate", "gang", "predicates", "proportion")
QUEUE = {"name": "a", "resources": {"max": {"vcore": "6"}}}


@pytest.mark.parametrize(
    ("objects", "outlooks"),
    [
        ([yunikorn_conf({"name": "a"}), yunikorn_job("x", 9)], ["unknown"]),
        (
            [
                node(8, "n2"),
                yunikorn_conf(QUEUE),
                job("x", 1, {"labels": {"queue": "root.a"}}, cpu=7, schedulerName="yunikorn"),
            ],
            ["never"],
        ),
        ([volcano_queue("default"), volcano_job("x", 9)], ["never"]),
        ([volcano_queue("default"), volcano_job("x", 2, nodeSelector=ML)], ["unknown"]),
        ([NO_ENQUEUE, volcano_queue("default"), volcano_job("x", 9)], ["unknown"]),
        ([NO_ENQUEUE, volcano_queue("default", capability={"cpu": "2"}), volcano_job("x", 3)], ["never"]),
        ([*kueue_queues(4, {"nodeLabels": ML}), kueue_job("x", 4)], ["unknown"]),
        ([*kueue_queues(4, {"nodeLabels": ML}), kueue_job("x", 4), kueue_job("y", 4)], ["unknown", "unknown"]),
        ([*kueue_queues(4, {"nodeLabels": ML}), kueue_job("x", 5)], ["never"]),
        ([*kueue_queues(4, {"nodeLabels": {"pool": "other"}}), kueue_job("x", 4)], ["never"]),
    ],
)
def test_new_nodes_help_only_pods_that_exist_and_have_quota(objects, outlooks, tmp_path):
    assert [each.outlook.value for each in diagnoses(tmp_path, [CORE, pool(), *objects])] == outlooks


@pytest.mark.parametrize(
    ("queue", "limits", "verdict"),
    [
        ({"name": "a"}, {}, Verdict.UNKNOWN),
        ({"name": "a"}, {"cpu": "0"}, Verdict.VIOLATED),
        (QUEUE, {}, Verdict.VIOLATED),
    ],
)
def test_new_nodes_may_end_a_deadlock_over_nodes_but_not_over_a_quota(queue, limits, verdict, tmp_path):
    objects = [node(8 if queue is QUEUE else 6), pool(limits=limits), yunikorn_conf(queue)]
    cluster = load(saved(tmp_path, [*objects, yunikorn_job("x", 4), yunikorn_job("y", 4)])).cluster
    assert verify(cluster, questions=(Question.DEADLOCK,))[Question.DEADLOCK].verdict is verdict


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("objects", "words", "patched"),
    [
        ([pool({"team": "a"}), single()], "label pool=ml", "/spec/template/metadata/labels/pool"),
        ([pool({}, requirements=[rule("pool", "In", "a")]), single()], "allow pool=ml", "/requirements"),
        ([pool(taints=[TAINT]), single()], "tolerate the taint dedicated", ""),
        ([pool(limits={"cpu": "4"}), member(4), SERVICE, single()], "limits.cpu of NodePool train from 4 to 8", "/cpu"),
        (
            [
                status(("gke-c-core-1a2b-grp", 1, 1, 1)),
                GKE,
                NO_ENQUEUE,
                volcano_queue("default"),
                volcano_job("x", 3, cpu=3),
            ],
            "from 1 to 2",
            "",
        ),
    ],
)
def test_the_first_fix_opens_the_pool(objects, words, patched, tmp_path):
    problem = find_fixes(saved(tmp_path, [CORE, *objects])).problems[0]
    has_a_node = any(each["kind"] == "Node" for each in objects)
    best = (problem.fixes if has_a_node else problem.suggestions)[0]
    assert has_a_node or not any("launched" in " ".join(each.changes) for each in problem.fixes)
    assert words in " ".join(best.changes)
    assert patched in json.dumps([each.operations for each in best.patches])
    assert best.gains


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("autoscaler", [pool(), status(("gpu", 0, 0, 4))], ids=["Karpenter", "cluster autoscaler"])
@pytest.mark.parametrize(
    ("objects", "words"),
    [
        ([volcano_queue("default"), volcano_job("x", 2, cpu=8, nodeSelector=ML)], "remove the enqueue action"),
        ([*kueue_queues(4, {"nodeLabels": ML}), kueue_job("x", 2, cpu=8)], "nominalQuota"),
    ],
)
def test_a_change_that_lets_the_autoscaler_see_the_pods_is_suggested(autoscaler, objects, words, tmp_path):
    problem = find_fixes(saved(tmp_path, [CORE, autoscaler, *objects]), time_limit=600).problems[0]
    change, launch = problem.suggestions[0].changes
    assert words in change
    assert "2 nodes" in launch
    assert not any(launch in each.changes for each in (*problem.fixes, *problem.likely))


def test_an_open_pool_needs_no_suggestion(tmp_path):
    assert [each.suggestions for each in find_fixes(saved(tmp_path, [CORE, pool(), single()])).problems] == [()]


def test_a_snapshot_that_cannot_list_pools_still_says_what_starts(tmp_path):
    metadata = {"gangproof.dev/not-collected": {"nodepools.karpenter.sh": "Forbidden"}}
    items = [CORE, single(), pod("fits", "default-scheduler", {})]
    (file := tmp_path / "s.json").write_text(json.dumps({"kind": "List", "metadata": metadata, "items": items}))
    report = gangproof.explain_pending(file)
    assert (report.starting, [each.outlook.value for each in report.pending]) == (("default/fits",), ["unknown"])


def test_what_if_adds_the_nodes_of_a_manifest(tmp_path):
    cluster = saved(tmp_path, [CORE, volcano_queue("default"), volcano_job("x", 3, cpu=2, nodeSelector=ML)])
    (file := tmp_path / "node.json").write_text(json.dumps(node(4, "big", ML)))
    answers = [gangproof.what_if(cluster, add_nodes={str(file): n}, gangs=["x"]).gangs[0] for n in (1, 2)]
    assert [sorted(each.nodes) for each in answers] == [[], ["big-new-1", "big-new-2"]]
    with pytest.raises(InputError, match="one Node"):
        gangproof.what_if(cluster, add_nodes={str(cluster): 1})
    file.write_text(json.dumps(pool()))
    with pytest.raises(InputError, match="kind Node"):
        gangproof.what_if(cluster, add_nodes={str(file): 1})


def test_a_drained_node_no_longer_counts_against_the_limit(tmp_path):
    cluster = saved(tmp_path, [CORE, pool(limits={"cpu": "4"}), member(4), single()])
    assert gangproof.what_if(cluster, drain=["m1"], gangs=["x"]).gangs[0].diagnosis.outlook.value == "unknown"


@pytest.mark.parametrize(
    ("checks", "pods", "outlook"), [([], 4, "never"), (["dws"], 4, "unknown"), (["dws"], 5, "never")]
)
def test_an_admission_check_may_provide_the_nodes_of_a_topology(checks, pods, outlook, tmp_path):
    topology = obj(KUEUE, "Topology", "t", spec={"levels": [{"nodeLabel": "kubernetes.io/hostname"}]})
    strategy = {"admissionChecks": [{"name": each} for each in checks]}
    queues = kueue_queues(4, {"nodeLabels": ML, "topologyName": "t"}, admissionChecksStrategy=strategy)
    [found] = diagnoses(tmp_path, [CORE, topology, *queues, kueue_job("x", pods)])
    assert found.outlook.value == outlook


@pytest.mark.parametrize(("own", "rules"), [(pool(), []), (pool(taints=[TAINT]), ["pod-too-large"])])
def test_lint_allows_for_the_nodes_of_a_pool(own, rules, tmp_path):
    found = gangproof.lint(saved(tmp_path, [CORE, own, single(16)])).findings
    assert [each.rule.value for each in found] == rules
