"""Objects that cannot affect a gang change no answer about it, and those that can put it in doubt."""

import json
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from profiles import example_count
from review_objects import VOLCANO, obj, pod, queue, volcano_group, written
from test_returning_pods import ELSEWHERE, GANGS, host

from gangproof.analysis.diagnosis import BLOCKED, Outlook, prospects
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.expected import expected_caveats
from gangproof.systems import default_policy
from reference.cluster import Effect
from reference.framework import get_policy
from reference.manifests import System, load


def requesting(**amounts):
    return {"containers": [{"name": "c", "resources": {"requests": amounts}}]}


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


NOISE = {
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


@pytest.mark.parametrize("system", GANGS)
@pytest.mark.parametrize("kind", NOISE)
def test_each_kind_of_noise_changes_no_answer(system, kind, tmp_path):
    objects = busy(system, 2, 3, 4)
    assert_same_answers(read(tmp_path, system, *objects), read(tmp_path, system, *objects, *NOISE[kind](kind)))


@pytest.mark.parametrize(
    ("system", "rival"),
    [
        ("kubernetes", [stray("web", "Job", schedulerName="acme")]),
        ("volcano", [*devices("card", "n0"), stray("web", **claiming("card"))]),
        ("volcano", with_task_group("web", stays_in_pool=False)),
        ("volcano", [unapplied("DaemonSet", stray("logs"))]),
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
    assert (Analysis(cluster, default_policy(cluster)).rules.gap() is None) == is_harmless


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
