"""Objects that cannot affect a gang change no answer about it, and those that can put it in doubt."""

import itertools
import json
from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from gangproof.analysis.diagnosis import BLOCKED, Outlook, prospects
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.expected import expected_caveats
from gangproof.analysis.verification.headroom import max_usage
from reference.cluster import Effect, Resources
from reference.framework import get_policy
from reference.manifests import System, load
from tests.gangproof.review.test_returning_pods import ELSEWHERE, GANGS, host, owned_by
from tests.helpers.gangproof.review_objects import VOLCANO, obj, pod, queue, volcano_group, written
from tests.helpers.samples import example_count


def requesting(**amounts):
    return {"containers": [{"name": "c", "resources": {"requests": amounts, "limits": amounts}}]}


def stray(name, owner="ReplicaSet", **more):
    return pod(name, owner, {"namespace": "shop"}, **{"schedulerName": "default-scheduler", **more})


def on_node(name):
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]}
    return {
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
    }


def other_pool(name, **more):
    node = host(name, 2)
    node["metadata"]["labels"], node["spec"]["taints"] = {"pool": name}, [{"key": name, "effect": "NoSchedule"}]
    return [node, stray(name, nodeSelector={"pool": name}, tolerations=[{"key": name, "operator": "Exists"}], **more)]


def unapplied(kind, waiting, namespace="shop"):
    template = {"template": {"spec": waiting["spec"]}}
    return obj("apps/v1", kind, waiting["metadata"]["name"], {"namespace": namespace}, spec=template)


def under_quota(name, namespace):
    node, waiting = other_pool(name)
    quota = obj("v1", "ResourceQuota", name, {"namespace": namespace}, spec={"hard": {"pods": "2"}})
    return [node, quota, unapplied("Deployment", waiting, namespace)]


def daemon_set_without_room(name):
    node, waiting = other_pool(name)
    return [node, pod(f"{name}-job", "Job", nodeName=name, **requesting(cpu="2")), unapplied("DaemonSet", waiting)]


def devices(name, node, namespace="shop"):
    api, pool = "resource.k8s.io/v1", {"name": name, "generation": 1, "resourceSliceCount": 1}
    claim = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": name}}]}}
    offer = {"driver": "example.com", "nodeName": node, "pool": pool, "devices": [{"name": "d"}]}
    return [
        obj(api, "DeviceClass", name, spec={}),
        obj(api, "ResourceSlice", name, spec=offer),
        obj(api, "ResourceClaimTemplate", name, {"namespace": namespace}, spec={"spec": claim}),
    ]


def claiming(name):
    return {"resourceClaims": [{"name": "c", "resourceClaimTemplateName": name}]}


def with_task_group(name, *, stays_in_pool=True):
    node, waiting = other_pool(name)
    rules = {key: waiting["spec"][key] for key in ("nodeSelector", "tolerations") if stays_in_pool}
    groups = [{"name": "w", "minMember": 2, "minResource": {"cpu": "1"}, **rules}]
    waiting["metadata"]["annotations"] = {"yunikorn.apache.org/task-groups": json.dumps(groups)}
    waiting["spec"]["schedulerName"] = "yunikorn"
    return [node, waiting]


def volume(name, provisioner="example.com/disks"):
    claim = {"storageClassName": name, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    return [
        obj("storage.k8s.io/v1", "StorageClass", name, provisioner=provisioner),
        obj("v1", "PersistentVolumeClaim", name, {"namespace": "shop"}, spec=claim),
    ]


def mounting(name):
    return {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": name}}]}


def daemon_set_in_pool(name, *, has_pod=False, **more):
    node, waiting = other_pool(name, **more)
    return [node, unapplied("DaemonSet", waiting), *([daemon_pod(name, name, "2")] if has_pod else [])]


def daemon_pod(name, node, cpu):
    metadata = owned_by("DaemonSet", name, namespace="shop")
    return obj("v1", "Pod", f"{name}-old", metadata, spec={"nodeName": node, **requesting(cpu=cpu)})


def driver_without_quota(namespace, node, hard="1"):
    metadata = {"namespace": namespace, "labels": {"spark-role": "driver", "spark-app-selector": namespace}}
    spec = {"nodeName": node, "restartPolicy": "Never", **requesting(cpu="1")}
    quota = obj("v1", "ResourceQuota", "q", {"namespace": namespace}, spec={"hard": {"pods": hard}})
    return [quota, obj("v1", "Pod", "driver", metadata, spec=spec)]


def queued_pod_by_pod(name, spec):
    template = {"metadata": {"labels": IN_KUEUE}, "spec": spec | {"restartPolicy": "Never"}}
    wanted = {"parallelism": 2, "completions": 2, "completionMode": "Indexed", "template": template}
    return obj("batch/v1", "Job", name, spec=wanted)


def split_job_in_pool(name):
    node, waiting = other_pool(name, **requesting(cpu="100m"))
    return [node, queued_pod_by_pod(name, waiting["spec"])]


def tolerant_flavor(name):
    return obj("kueue.x-k8s.io/v1beta2", "ResourceFlavor", name, spec={"tolerations": [{"operator": "Exists"}]})


def quota_with_unknown_scope(namespace):
    spec = {"hard": {"pods": "1"}, "scopes": ["CrossNamespacePodAffinity"]}
    return obj("v1", "ResourceQuota", "scoped", {"namespace": namespace}, spec=spec)


IN_KUEUE = {"kueue.x-k8s.io/queue-name": "a"}
NOISE = {
    "claim-urgent-in-pool": lambda name: [*devices(name, name), *other_pool(name, priority=9, **claiming(name))],
    "missing-claim-urgent": lambda name: other_pool(name, priority=9, **claiming(name)),
    "claim-and-volume": lambda name: [*volume(name), *other_pool(name, **claiming(name), **mounting(name))],
    "flavor-and-scheduler": lambda name: [tolerant_flavor(name), *other_pool(name, schedulerName="acme")],
    "daemon-set-rollout": lambda name: daemon_set_in_pool(name, has_pod=True),
    "daemon-set-by-name": lambda name: daemon_set_in_pool(name, **on_node(name)),
    "daemon-set-too-large": lambda name: daemon_set_in_pool(name, nodeName=name, **requesting(cpu="3")),
    "daemon-set-scheduler": lambda name: daemon_set_in_pool(name, schedulerName="acme"),
    "executor-quota": lambda name: [other_pool(name)[0], *driver_without_quota(name, name)],
    "queue-label": split_job_in_pool,
    "quota-scope": lambda name: [quota_with_unknown_scope(name), *under_quota(name, name)],
    "task-group": with_task_group,
    "other-pool-and-scheduler": lambda name: other_pool(name, schedulerName="acme"),
    "claim": lambda name: [*devices(name, name), *other_pool(name, **claiming(name))],
    "claim-urgent": lambda name: [*devices(name, "n0"), stray(name, priority=1000, **claiming(name), **ELSEWHERE)],
    "quota": lambda name: under_quota(name, name),
    "daemon-set": daemon_set_without_room,
    "no-label": lambda name: [stray(name, **ELSEWHERE)],
    "no-label-urgent": lambda name: [stray(name, priority=1000, **ELSEWHERE)],
    "no-label-job": lambda name: [stray(name, "Job", priority=1000, **ELSEWHERE)],
    "too-large": lambda name: [stray(name, **requesting(cpu="999"))],
    "no-device": lambda name: [stray(name, **requesting(**{"example.com/fpga": "1"}))],
    "no-requests": lambda name: [stray(name, **requesting())],
    "gated": lambda name: [stray(name, schedulingGates=[{"name": "later"}])],
    "lost-node": lambda name: [stray(name, "DaemonSet", **on_node("gone"))],
    "other-pool": other_pool,
    "other-pool-urgent": lambda name: other_pool(name, priority=1000),
    "other-scheduler": lambda name: [pod(name, "ReplicaSet", {"namespace": "shop"}, schedulerName="acme", **ELSEWHERE)],
    "config": lambda name: [obj("v1", "ConfigMap", name, data={})],
}


def read(folder, system, *objects):
    return load(written(folder / "cluster.json", list(objects)), system=System(system)).cluster


def outlook(cluster, gang="g"):
    found = prospects(cluster, default_policy(cluster), time_limit=200)
    return next((each.outlook for each in found.pending if each.gang.rpartition("/")[2] == gang), "starts now")


def busy(system, nodes, jobs, size):
    running = [pod(f"job-{i}", "Job", nodeName=f"n{i % nodes}") for i in range(jobs)]
    return [*(host(f"n{i}", 2) for i in range(nodes)), *running, *GANGS[system](size)]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", GANGS)
@settings(max_examples=example_count(20), deadline=None)
@given(data=st.data(), noise=st.lists(st.sampled_from(sorted(NOISE)), min_size=1, max_size=5))
def test_noise_changes_no_answer(system, tmp_path_factory, data, noise):
    folder, nodes = tmp_path_factory.mktemp("noise"), data.draw(st.sampled_from([1, 2, 20]))
    objects = busy(system, nodes, 2 * nodes - data.draw(st.integers(0, 2)), data.draw(st.integers(1, 4)))
    added = [each for i, kind in enumerate(noise) for each in NOISE[kind](f"{kind}-{i}")]
    assert_same_answers(read(folder, system, *objects), read(folder, system, *objects, *added))


def assert_same_answers(plain, noisy):
    assert outlook(noisy) == outlook(plain)
    before, after = verify(plain, time_limit=200), verify(noisy, time_limit=200)
    for question in Question:
        assert plain.gangs().keys() & after[question].gangs == set(before[question].gangs)
        # Noise that this scheduler has to place may itself never start.
        if question is not Question.NEVER_STARTS or noisy.gangs().keys() == plain.gangs().keys():
            assert after[question].verdict is before[question].verdict, after[question].summary


@pytest.mark.extended(cases=17)
@pytest.mark.parametrize("system", GANGS)
@pytest.mark.parametrize("kind", NOISE)
def test_each_kind_of_noise_changes_no_answer(system, kind, tmp_path):
    objects = busy(system, 2, 3, 4)
    assert_same_answers(read(tmp_path, system, *objects), read(tmp_path, system, *objects, *NOISE[kind](kind)))


def test_a_flavor_of_no_queue_opens_no_node_to_a_gang_that_is_too_large(tmp_path):
    objects = busy("kueue", 1, 2, 3)
    noise = NOISE["flavor-and-scheduler"]("pool")
    assert_same_answers(read(tmp_path, "kueue", *objects), read(tmp_path, "kueue", *objects, *noise))


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("system", "rival"),
    [
        ("kubernetes", [stray("web", "Job", schedulerName="acme")]),
        ("volcano", [*devices("card", "n0"), stray("web", **claiming("card"))]),
        ("volcano", with_task_group("web", stays_in_pool=False)),
        ("volcano", [unapplied("DaemonSet", stray("logs"))]),
        ("volcano", [*volume("disk"), stray("web", **claiming("missing"), **mounting("disk"))]),
        ("volcano", [unapplied("DaemonSet", stray("logs", **on_node("n0")))]),
        ("volcano", [unapplied("DaemonSet", stray("logs", nodeName="n0"))]),
        ("volcano", [unapplied("DaemonSet", stray("logs", schedulerName="acme"))]),
        *(
            (system, [daemon_pod("logs", "n0", "0"), unapplied("DaemonSet", stray("logs", **on_node("n0")))])
            for system in GANGS
        ),
        ("kueue", [tolerant_flavor("any"), stray("web", "Job", schedulerName="acme")]),
        ("kueue", [queued_pod_by_pod("split", requesting(cpu="1"))]),
    ],
)
def test_a_bounded_rival_puts_in_doubt_only_a_gang_that_needs_its_room(system, rival, tmp_path):
    small, large = (outlook(read(tmp_path, system, *busy(system, 2, 4, size), *rival)) for size in (2, 4))
    assert (small, large) == (Outlook.WAIT, Outlook.UNKNOWN)


@pytest.mark.parametrize(("size", "expected"), [(2, "starts now"), (3, Outlook.UNKNOWN)])
def test_a_waiting_service_may_take_the_room_that_is_free_now(size, expected, tmp_path):
    cluster = read(tmp_path, "volcano", *busy("volcano", 2, 1, size), stray("web"))
    assert outlook(cluster) == expected
    assert verify(cluster)[Question.NEVER_STARTS].verdict is Verdict.HOLDS


def test_a_service_on_other_nodes_may_take_the_resource_quota_of_a_gang(tmp_path):
    objects = *busy("volcano", 1, 0, 2), *under_quota("web", "default")
    assert outlook(read(tmp_path, "volcano", *objects)) is Outlook.UNKNOWN


def test_a_service_may_take_the_device_of_a_gang(tmp_path):
    card = *devices("card", "n0"), devices("card", "n0", "default")[-1]
    objects = host("n0", 9), queue("a"), *card, volcano_group("g", 1, 1, **claiming("card"))
    assert outlook(read(tmp_path, "volcano", *objects)) == "starts now"
    assert outlook(read(tmp_path, "volcano", *objects, stray("web", **claiming("card")))) is Outlook.UNKNOWN


@pytest.mark.parametrize("jobs", [0, 4])
@pytest.mark.parametrize("more", [{}, on_node("n1")])
def test_a_waiting_service_of_another_scheduler_is_charged_at_its_worst(jobs, more, tmp_path):
    def beside(size, count):
        services = [stray(f"web-{i}", **more) for i in range(count)]
        return outlook(read(tmp_path, "volcano", *busy("volcano", 2, jobs, size), *services))

    assert beside(3, 1) == (Outlook.WAIT if jobs else "starts now")
    assert beside(4, 1) is beside(3, 2) is Outlook.UNKNOWN


@pytest.mark.parametrize(
    ("noise", "is_harmless"),
    [
        (NOISE["no-label-urgent"]("urgent"), True),
        (other_pool("urgent", priority=9), True),
        ([stray("urgent", priority=9)], False),
    ],
)
def test_under_kueue_an_urgent_pod_stops_the_proofs_only_if_it_can_meet_a_service(noise, is_harmless, tmp_path):
    cluster = read(tmp_path, "kueue", *busy("kueue", 2, 3, 2), stray("web", nodeName="n1"), *noise)
    assert (Analysis(cluster, default_policy(cluster)).proofs.rules.gap() is None) == is_harmless


@pytest.mark.parametrize(("zone", "expected"), [("a", Outlook.UNKNOWN), ("b", Outlook.WAIT)])
def test_the_anti_affinity_of_a_waiting_service_reaches_other_pools_in_its_zone(zone, expected, tmp_path):
    term = {"topologyKey": "zone", "namespaceSelector": {}, "labelSelector": {}}
    far, web = other_pool(
        "web", affinity={"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    )
    near, *others = busy("volcano", 1, 1, 2)
    near["metadata"]["labels"], far["metadata"]["labels"]["zone"] = {"zone": "a"}, zone
    assert outlook(read(tmp_path, "volcano", near, far, web, *others)) is expected


def test_a_preemptor_of_another_scheduler_keeps_its_doubt_under_a_policy_without_proofs(tmp_path):
    running, urgent = volcano_group("g", 2, 2, nodeName="n0"), stray("urgent", "Job", priority=9)
    cluster = read(tmp_path, "volcano", host("n0", 2), queue("a"), running, urgent)
    assert [each.effects for each in expected_caveats(Analysis(cluster, get_policy("first-fit")))] == [Effect.EVICTS]


def test_a_stored_cluster_without_the_pod_keeps_its_doubt(tmp_path):
    cluster = read(tmp_path, "volcano", *busy("volcano", 2, 4, 4), stray("web"))
    assert outlook(replace(cluster, expected=())) is Outlook.UNKNOWN


@pytest.mark.parametrize("owner", ["Job", "ReplicaSet"])
@pytest.mark.parametrize(("node", "expected"), [("n0", Verdict.UNKNOWN), ("n1", Verdict.HOLDS)])
def test_a_preemptor_of_another_scheduler_threatens_only_the_gangs_on_its_nodes(owner, node, expected, tmp_path):
    running, urgent = volcano_group("g", 2, 2, nodeName="n0"), stray("urgent", owner, priority=9, **on_node(node))
    cluster = read(tmp_path, "volcano", host("n0", 2), host("n1", 2), queue("a"), running, urgent)
    assert verify(cluster)[Question.BELOW_MINIMUM].verdict is expected


@pytest.mark.parametrize("pods", [0, 1])
@pytest.mark.parametrize(("cpus", "limit"), [(64, {"capability": {"cpu": "12"}}), (12, {})])
def test_a_group_that_lacks_pods_keeps_its_min_resources_from_gangs_on_other_nodes(pods, cpus, limit, tmp_path):
    def group(name, count, phase, **more):
        wanted = {"queue": "a", "minMember": 8, "minResources": {"cpu": "8"}}
        return [
            obj(VOLCANO, "PodGroup", name, spec=wanted, status={"phase": phase}),
            *volcano_group(name, 8, count, **more)[1:],
        ]

    groups = group("old", pods, "Inqueue", **ELSEWHERE), group("g", 8, "Pending")
    assert outlook(read(tmp_path, "volcano", host("n0", cpus), queue("a", **limit), *groups)) in BLOCKED


@pytest.mark.extended
@pytest.mark.parametrize("system", GANGS)
def test_a_driver_without_quota_for_an_executor_may_keep_its_room(system, tmp_path):
    def beside(size, hard):
        return outlook(read(tmp_path, system, *busy(system, 2, 3, size), *driver_without_quota("etl", "n1", hard)))

    assert (beside(3, "1"), beside(4, "1")) == (Outlook.WAIT, Outlook.UNKNOWN)


@pytest.mark.parametrize("system", GANGS)
@pytest.mark.parametrize("new", [requesting(cpu="0"), ELSEWHERE])
def test_a_changed_daemon_set_may_free_the_room_of_its_pod(system, new, tmp_path):
    objects = *busy(system, 1, 0, 2), daemon_pod("logs", "n0", "1")
    assert outlook(read(tmp_path, system, *objects)) in BLOCKED
    assert outlook(read(tmp_path, system, *objects, unapplied("DaemonSet", stray("logs", **new)))) is Outlook.UNKNOWN


@pytest.mark.parametrize("more", [{"schedulerName": "volcano"}, claiming("card"), mounting("disk")])
def test_a_rollout_that_may_take_more_than_room_puts_every_gang_in_doubt(more, tmp_path):
    rollout = daemon_set_in_pool("logs", has_pod=True, **more)
    assert outlook(read(tmp_path, "volcano", *busy("volcano", 2, 4, 2), *rollout)) is Outlook.UNKNOWN


def test_a_quota_with_an_unknown_scope_puts_its_namespace_in_doubt(tmp_path):
    objects = *busy("kueue", 2, 4, 2), quota_with_unknown_scope("default")
    assert outlook(read(tmp_path, "kueue", *objects)) is Outlook.UNKNOWN


@pytest.mark.parametrize(("labels", "expected"), [({}, Outlook.WAIT), (IN_KUEUE, Outlook.UNKNOWN)])
def test_only_a_queued_pod_gets_the_tolerations_of_a_flavor(labels, expected, tmp_path):
    node, *others, job = busy("kueue", 1, 2, 2)
    node["spec"]["taints"] = [{"key": "gpu", "effect": "NoSchedule"}]
    job["spec"]["template"]["spec"]["tolerations"] = [{"operator": "Exists"}]
    rival = pod("web", "Job", {"labels": labels}, schedulerName="acme")
    assert outlook(read(tmp_path, "kueue", node, *others, job, tolerant_flavor("any"), rival)) is expected


@pytest.mark.parametrize(
    ("rival", "expected"),
    [
        ([stray("web")], "starts now"),
        (other_pool("web", **claiming("card")), "starts now"),
        (other_pool("web", **claiming("missing")), "starts now"),
        ([stray("web", **claiming("missing"))], Outlook.UNKNOWN),
    ],
)
def test_claims_compete_only_on_the_nodes_that_have_the_devices(rival, expected, tmp_path):
    card = *devices("card", "n0"), devices("card", "n0", "default")[-1]
    objects = host("n0", 9), queue("a"), *card, volcano_group("g", 1, 1, **claiming("card"))
    assert outlook(read(tmp_path, "volcano", *objects, *rival)) == expected


def test_a_service_may_take_the_last_device_together_with_one_that_is_released(tmp_path):
    device_class, offer, pair = devices("card", "n0")
    offer["spec"]["devices"].append({"name": "held"})
    pair["spec"]["spec"]["devices"]["requests"][0]["exactly"]["count"] = 2
    allocation = {"devices": {"results": [{"driver": "example.com", "pool": "card", "device": "held"}]}}
    held = obj("resource.k8s.io/v1", "ResourceClaim", "held", spec={}, status={"allocation": allocation})
    cards = device_class, offer, pair, held, devices("card", "n0", "default")[-1]
    objects = host("n0", 9), queue("a"), *cards, volcano_group("g", 1, 1, **claiming("card"))
    assert outlook(read(tmp_path, "volcano", *objects)) == "starts now"
    assert outlook(read(tmp_path, "volcano", *objects, stray("web", **claiming("card")))) is Outlook.UNKNOWN


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ({}, Verdict.HOLDS),
        (claiming("card"), Verdict.UNKNOWN),
        (claiming("missing"), Verdict.UNKNOWN),
        (mounting("missing"), Verdict.UNKNOWN),
        (claiming("missing") | on_node("n1"), Verdict.HOLDS),
    ],
)
def test_a_claim_may_tie_a_preemptor_to_a_full_node(more, expected, tmp_path):
    running, urgent = volcano_group("g", 2, 2, nodeName="n0"), stray("urgent", "Job", priority=9, **more)
    objects = host("n0", 2), host("n1", 2), queue("a"), *devices("card", "n0"), running, urgent
    assert verify(read(tmp_path, "volcano", *objects))[Question.BELOW_MINIMUM].verdict is expected


@pytest.mark.parametrize(("cpus", "expected"), [(2, Verdict.UNKNOWN), (3, Verdict.HOLDS)])
def test_a_preemptor_of_another_scheduler_may_evict_a_gang_that_overtakes_it(cpus, expected, tmp_path):
    objects = host("n0", cpus), *GANGS["volcano"](2), stray("urgent", "Job", priority=9)
    assert verify(read(tmp_path, "volcano", *objects))[Question.BELOW_MINIMUM].verdict is expected


PROVISIONED = {"annotations": {"pv.kubernetes.io/provisioned-by": "nfs.example.com"}}


@pytest.mark.parametrize(
    ("provisioner", "evidence", "expected"),
    [
        ("nfs-client", [], "starts now"),
        ("nfs-client", [obj("storage.k8s.io/v1", "CSIDriver", "nfs-client", spec={})], Outlook.UNKNOWN),
        ("csi-hostpath", [], Outlook.UNKNOWN),
        ("nfs.example.com", [], Outlook.UNKNOWN),
        ("nfs.example.com", [obj("v1", "PersistentVolume", "old", PROVISIONED, spec={"nfs": {}})], "starts now"),
    ],
)
def test_only_a_csi_driver_must_be_on_the_node(provisioner, evidence, expected, tmp_path):
    plugins = obj("storage.k8s.io/v1", "CSINode", "n0", spec={"drivers": []})
    objects = host("n0", 2), plugins, *volume("disk", provisioner), *evidence, stray("g", **mounting("disk"))
    assert outlook(read(tmp_path, "kubernetes", *objects)) == expected


@pytest.mark.parametrize(
    ("resource", "action", "doubted"),
    [
        ("pods/binding", "Deny", {Question.NEVER_STARTS, Question.BELOW_MINIMUM}),
        ("pods", "Deny", {Question.NEVER_STARTS}),
        ("pods", "Audit", set()),
        ("services", "Deny", set()),
    ],
)
def test_an_admission_policy_matters_if_it_can_refuse_pods(resource, action, doubted, tmp_path):
    api, kind = "admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy"
    rule = {"apiGroups": [""], "operations": ["CREATE"], "resources": [resource]}
    policy = obj(api, kind, "p", spec={"matchConstraints": {"resourceRules": [rule]}})
    binding = obj(api, f"{kind}Binding", "b", spec={"policyName": "p", "validationActions": [action]})
    found = verify(read(tmp_path, "volcano", *busy("volcano", 1, 0, 2), policy, binding))
    assert {question for question in Question if found[question].verdict is not Verdict.HOLDS} == doubted


@pytest.mark.parametrize(("cpu", "expected"), [("1", Outlook.WAIT), ("1001m", Outlook.UNKNOWN)])
def test_an_urgent_daemon_needs_no_victim_if_the_gpus_leave_enough_cpus(cpu, expected, tmp_path):
    node, worker = host("n0", 5), requesting(cpu="2", **{"nvidia.com/gpu": "1"})
    node["status"]["allocatable"]["nvidia.com/gpu"] = "2"
    gangs = volcano_group("old", 2, 2, nodeName="n0", **worker), volcano_group("g", 2, 2, **worker)
    daemon = stray("logs", "DaemonSet", priority=9, **on_node("n0"), **requesting(cpu=cpu))
    cluster = read(tmp_path, "volcano", node, queue("a"), *gangs, daemon)
    assert outlook(cluster) is expected
    assert (verify(cluster)[Question.BELOW_MINIMUM].verdict is Verdict.HOLDS) == (expected is Outlook.WAIT)


@pytest.mark.parametrize(("cpu", "expected"), [(14, Verdict.UNKNOWN), (15, Verdict.HOLDS)])
def test_pods_keep_their_cpus_after_their_gpus_have_failed(cpu, expected, tmp_path):
    node = host("n0", cpu)
    node["status"]["allocatable"]["nvidia.com/gpu"] = "1"
    old = volcano_group("old", 4, 4, nodeName="n0", **requesting(cpu="2", **{"nvidia.com/gpu": "1"}))
    daemon = stray("logs", "DaemonSet", priority=9, **on_node("n0"), **requesting(cpu="3"))
    cluster = read(tmp_path, "volcano", node, queue("a"), old, volcano_group("g", 4, 4), daemon)
    assert verify(cluster)[Question.BELOW_MINIMUM].verdict is expected


@pytest.mark.parametrize("system", ["kubernetes", "volcano", "kueue"])
@pytest.mark.parametrize(
    "driver",
    [driver_without_quota("etl", ""), [quota_with_unknown_scope("etl"), driver_without_quota("etl", "n1")[1]]],
    ids=["pending", "unknown-scope"],
)
def test_no_start_is_promised_behind_a_driver_that_may_get_no_executor(system, driver, tmp_path):
    assert outlook(read(tmp_path, system, *busy(system, 2, 3, 3), *driver)) is Outlook.WAIT
    assert outlook(read(tmp_path, system, *busy(system, 2, 3, 4), *driver)) is Outlook.UNKNOWN


def test_an_unreadable_admission_policy_is_a_doubt_and_no_error(tmp_path):
    spec = {"matchConstraints": {"resourceRules": "${RULES}"}}
    policy = obj("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", "p", spec=spec)
    binding = obj(policy["apiVersion"], "ValidatingAdmissionPolicyBinding", "b", spec={"policyName": "p"})
    assert outlook(read(tmp_path, "volcano", *busy("volcano", 1, 0, 2), policy, binding)) is Outlook.UNKNOWN


@pytest.mark.extended
@given(st.lists(st.tuples(st.integers(0, 9), st.integers(0, 3)), max_size=6), st.integers(0, 6))
def test_no_pods_that_fit_a_node_use_more_than_the_bound(pods, gpus):
    sizes = Counter(Resources({"cpu": cpu, "gpu": gpu}) for cpu, gpu in pods)
    subsets = (each for count in range(len(pods) + 1) for each in itertools.combinations(pods, count))
    most = max(sum(cpu for cpu, _ in each) for each in subsets if sum(gpu for _, gpu in each) <= gpus)
    assert most <= max_usage("cpu", sizes, "gpu", gpus) <= sum(cpu for cpu, _ in pods)


@pytest.mark.parametrize(
    ("jobs", "size", "expected"),
    [(4, 3, Outlook.WAIT), (4, 4, Outlook.UNKNOWN), (1, 2, "starts now"), (1, 3, Outlook.UNKNOWN)],
)
def test_a_rival_reaches_a_gang_whose_flavor_tolerates_its_nodes(jobs, size, expected, tmp_path):
    objects, tolerations = busy("kueue", 2, jobs, size), [{"operator": "Exists"}]
    for each in objects:
        if each["kind"] == "Node":
            each["spec"]["taints"] = [{"key": "gpu", "effect": "NoSchedule"}]
        if each["kind"] == "ResourceFlavor":
            each["spec"] = {"tolerations": tolerations}
    rival = stray("web", schedulerName="volcano", tolerations=tolerations)
    assert outlook(read(tmp_path, "kueue", *objects, rival)) == expected
