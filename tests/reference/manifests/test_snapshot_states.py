"""A snapshot is read as it is, in the same way under every queue system."""

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st

from reference.cluster import Application, CompositeGroup, GangState, HostPort, ReasonCode, Resources, TaskGroup
from reference.cluster.status import is_whole, remainder
from reference.manifests import ManifestError, System, load
from tests.helpers.reference.objects import group, groups, node

SYSTEMS = ["volcano", "kubernetes", "coscheduling", "kai", "kueue", "yunikorn"]


def obj(api, kind, name, spec=None, **metadata):
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec or {}}


def pod_spec(cpu="1", **more):
    return {"containers": [{"name": "main", "resources": {"requests": {"cpu": cpu}}}], **more}


def pod(name, state="waiting", spec=None, **metadata):
    made = obj("v1", "Pod", name, pod_spec(**(spec or {})), **metadata)
    made["status"] = {"phase": {"bound": "Running", "failed": "Failed", "done": "Succeeded"}.get(state, "Pending")}
    if state in ("bound", "failed", "done", "lost"):
        made["spec"]["nodeName"] = "gone" if state == "lost" else "n1"
    if state == "gated":
        made["spec"]["schedulingGates"] = [{"name": "example.com/wait"}]
    return made


def queues(system):
    if system == "kueue":
        flavor = {"name": "f", "resources": [{"name": "cpu", "nominalQuota": 8}]}
        quota = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["cpu"], "flavors": [flavor]}]}
        specs = {"ResourceFlavor": ("f", {}), "ClusterQueue": ("q", quota), "LocalQueue": ("q", {"clusterQueue": "q"})}
        return [obj("kueue.x-k8s.io/v1beta2", kind, *each) for kind, each in specs.items()]
    api = {"volcano": "scheduling.volcano.sh/v1beta1", "kai": "scheduling.run.ai/v2"}.get(system)
    unlimited = {"resources": {name: {"limit": -1} for name in ("cpu", "memory", "gpu")}}
    return [obj(api, "Queue", "q", unlimited if system == "kai" else None)] if api else []


def gang(system, states, name="train", minimum=3, queue="q", **spec):
    """The objects of one gang, with a pod in each of ``states``."""
    labels, notes, head = {}, {}, []
    if system == "volcano":
        head = [obj("scheduling.volcano.sh/v1beta1", "PodGroup", name, {"minMember": minimum, "queue": queue})]
        notes, spec["schedulerName"] = {"scheduling.k8s.io/group-name": name}, "volcano"
    elif system == "kubernetes":
        policy = {"schedulingPolicy": {"gang": {"minCount": minimum}}}
        head, spec["schedulingGroup"] = (
            [obj("scheduling.k8s.io/v1beta1", "PodGroup", name, policy)],
            {"podGroupName": name},
        )
    elif system == "coscheduling":
        head = [obj("scheduling.x-k8s.io/v1alpha1", "PodGroup", name, {"minMember": minimum})]
        labels = {"scheduling.x-k8s.io/pod-group": name}
    elif system == "kai":
        head = [obj("scheduling.run.ai/v2alpha2", "PodGroup", name, {"minMember": minimum, "queue": queue})]
        notes, spec["schedulerName"] = {"pod-group-name": name}, "kai-scheduler"
    elif system == "kueue":
        labels = {"kueue.x-k8s.io/queue-name": queue, "kueue.x-k8s.io/pod-group-name": name}
        notes = {"kueue.x-k8s.io/pod-group-total-count": str(minimum)}
    else:
        labels, spec["schedulerName"] = {"applicationId": name}, "yunikorn"
        definition = groups(group("w", minimum, {"cpu": "1"}))
        notes = {"yunikorn.apache.org/task-groups": definition, "yunikorn.apache.org/task-group-name": "w"}
    return head + [pod(f"{name}-{i}", s, spec, labels=labels, annotations=notes) for i, s in enumerate(states.split())]


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize(
    ("states", "state", "left"),
    [
        ("waiting waiting waiting", GangState.WAITING, [3]),
        ("failed waiting waiting waiting", GangState.WAITING, [3]),
        ("bound waiting waiting", GangState.PARTLY_PLACED, [2]),
        ("bound bound failed waiting", GangState.PARTLY_PLACED, [1]),
        ("bound bound bound", GangState.RUNNING, []),
        ("bound bound done", GangState.RUNNING, []),
        ("done done done", GangState.FINISHED, []),
        ("gated gated gated", GangState.WAITING, []),
    ],
)
def test_the_state_of_a_gang(system, states, state, left, load_objects):
    result = load_objects(node(), *queues(system), *gang(system, states))
    (status,) = result.cluster.gangs().values()
    assert (result.system, status.state) == (System(system), state)
    assert [app.members for app in result.cluster.applications] == left
    assert len(result.cluster.pods_by_gang().get(status.name, ())) == states.count("bound")
    assert (status.hold and status.hold.code) == (ReasonCode.GATED if "gated" in states else None)


@pytest.mark.parametrize("system", SYSTEMS[:5])
@pytest.mark.parametrize("states", ["waiting waiting", "bound failed waiting", "bound bound lost"])
def test_a_gang_with_too_few_pods_is_on_hold(system, states, load_objects):
    result = load_objects(node(), *queues(system), *gang(system, states))
    (status,) = result.cluster.gangs().values()
    assert (status.state, status.hold.details) == (GangState.SHORT_OF_PODS, {"needed": 3, "available": 2})
    assert not result.cluster.applications
    assert len(result.findings) == states.count("lost")


@pytest.mark.parametrize("system", SYSTEMS[:4])
def test_an_elastic_gang_grows_by_the_pods_that_are_not_gated(system, load_objects):
    objects = gang(system, "bound bound waiting waiting gated", minimum=2)
    (app,) = load_objects(node(), *queues(system), *objects).cluster.applications
    assert [(each.min_member, each.max_pods) for each in app.task_groups] == [(1, 2)]


@pytest.mark.parametrize("system", ["volcano", "kai", "kueue"])
def test_a_missing_queue_holds_only_its_own_gang(system, load_objects):
    objects = [*gang(system, "waiting", "lost", 1, "absent"), *gang(system, "waiting", "fine", 1)]
    result = load_objects(node(), *queues(system), *objects)
    assert [app.name for app in result.cluster.applications] == ["default/fine"]
    assert result.cluster.on_hold()["default/lost"].code is ReasonCode.MISSING_QUEUE
    assert len(result.findings) == 1


@pytest.mark.parametrize(("busy", "waiting"), list(itertools.permutations(["volcano", "kai", "kueue", "yunikorn"], 2)))
def test_the_scheduler_with_waiting_gangs_is_chosen(busy, waiting, load_objects):
    objects = [
        node(),
        *queues(busy),
        *queues(waiting),
        *gang(busy, "bound " * 3, "old"),
        *gang(waiting, "waiting " * 3),
    ]
    cluster = load_objects(*objects).cluster
    assert (cluster.system, len(cluster.applications), cluster.nodes[0].occupied["vcore"]) == (waiting, 1, 3000)
    assert any(busy in each.text for each in cluster.caveats)
    named = load_objects(*objects, system=busy).cluster
    assert (named.system, len(named.applications), len(named.running)) == (busy, 0, 3)


@pytest.mark.parametrize("system", SYSTEMS)
def test_an_unmodelled_field_is_a_caveat_on_its_gang(system, load_objects):
    claims = [{"name": "gpu", "resourceClaimName": "gpu"}]
    objects = [*gang(system, "waiting", "dra", 1, resourceClaims=claims), *gang(system, "waiting", "plain", 1)]
    caveats = load_objects(node(), *queues(system), *objects).cluster.caveats
    assert [each.gang.rpartition("/")[2] for each in caveats if "resourceClaims" in each.subject] == ["dra"]


def test_a_service_pod_keeps_its_labels_priority_and_ports(load_objects):
    web = pod("web", "bound", {"priority": 7, "hostNetwork": True}, labels={"app": "web"})
    web["spec"]["containers"][0]["ports"] = [{"containerPort": 80}]
    (found,) = load_objects(node(), web).cluster.foreign
    assert (found.priority, found.neighbours.label_map["app"], found.neighbours.host_ports) == (
        7,
        "web",
        (HostPort(80),),
    )


@pytest.mark.parametrize(
    ("wanted", "reason", "counted"), [("1", "", 3000), ("5", "Deferred", 5000), ("5", "Infeasible", 3000)]
)
def test_a_pod_that_is_being_resized(wanted, reason, counted, load_objects):
    web = pod("web", "bound", {"cpu": wanted})
    web["status"]["containerStatuses"] = [{"name": "main", "resources": {"requests": {"cpu": "3"}}}]
    web["status"]["conditions"] = [{"type": "PodResizePending", "status": "True", "reason": reason}]
    assert load_objects(node(), web).cluster.nodes[0].occupied["vcore"] == counted


def test_a_pod_level_limit_does_not_replace_container_requests(load_objects):
    web = pod("web", "bound", {"resources": {"limits": {"cpu": "3", "memory": "5"}}})
    assert load_objects(node(), web).cluster.nodes[0].occupied == Resources(vcore=1000, memory=5, pods=1)


def test_a_pod_may_select_its_node_by_name(load_objects):
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n2"]}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
    cluster = load_objects(node(), node("n2"), pod("agent", spec={"affinity": affinity})).cluster
    assert [each.admits(cluster.applications[0].task_groups[0].constraints) for each in cluster.nodes] == [False, True]


def test_a_deployment_its_replica_set_and_its_pods_count_once(load_objects):
    spec = {"replicas": 2, "template": {"spec": pod_spec()}}
    owner = [{"kind": "ReplicaSet", "name": "web-1"}]
    cluster = load_objects(
        node(),
        obj("apps/v1", "Deployment", "web", spec),
        obj("apps/v1", "ReplicaSet", "web-1", spec, ownerReferences=[{"kind": "Deployment", "name": "web"}]),
        pod("a", "bound", ownerReferences=owner),
        pod("b", ownerReferences=owner),
    ).cluster
    assert ([app.name for app in cluster.applications], len(cluster.foreign)) == (["default/b"], 1)


def test_overlapping_dumps_count_an_object_once(load_objects):
    web = pod("web", "bound", uid="1")
    assert len(load_objects(node(), web, web).cluster.foreign) == 1


def test_a_live_pod_that_cannot_be_read_costs_only_its_own_gang(load_objects):
    odd = pod("odd", spec={"tolerations": [{"key": "a", "operator": "Between"}]}, uid="1")
    result = load_objects(node(), odd, pod("fine", uid="2"))
    assert [app.name for app in result.cluster.applications] == ["default/fine"]
    assert result.cluster.on_hold()["default/odd"].code is ReasonCode.UNSUPPORTED


def test_an_error_carries_the_earlier_warnings(write):
    with pytest.raises(ManifestError) as caught:
        load(write("a.json", obj("example.com/v1", "SweepJob", "a")))
    assert any("SweepJob" in each.message for each in caught.value.warnings)


@pytest.mark.parametrize(
    ("spec", "allowed"), [({"minAvailable": 2}, 1), ({"minAvailable": "90%"}, 0), ({"maxUnavailable": "50%"}, 2)]
)
def test_a_budget_without_status_is_computed(spec, allowed, load_objects):
    budget = obj("policy/v1", "PodDisruptionBudget", "web", {"selector": {"matchLabels": {"app": "web"}}, **spec})
    pods = [pod(name, "bound", labels={"app": "web"}) for name in "abc"]
    assert load_objects(node(), budget, *pods, pod("d", "bound")).cluster.disruption_budgets[0].allowed == allowed


@pytest.mark.extended
@given(st.data())
def test_placing_the_remainder_is_the_same_as_completing_the_gang(data):
    sizes = {name: data.draw(st.integers(1, 3)) for name in "abc"}
    roles = tuple(TaskGroup(name, data.draw(st.integers(1, n)), Resources(), size=n) for name, n in sizes.items())
    composites = data.draw(st.sampled_from([(), *((CompositeGroup("x", ("a", "b"), n),) for n in (1, 2))]))
    total = data.draw(st.none() | st.integers(1, sum(sizes.values())))
    whole = Application("g", "root", roles, min_members=total, composites=composites)
    placed = {name: data.draw(st.integers(0, n)) for name, n in sizes.items()}
    rest = remainder(whole, placed, {})
    for counts in itertools.product(*(range(n - placed[name] + 1) for name, n in sizes.items())):
        more = dict(zip(sizes, counts, strict=True))
        expected = any(counts) and is_whole(whole, {name: placed[name] + more[name] for name in sizes})
        assert (rest is not None and is_whole(rest, more)) == expected
