"""What belongs to a node comes and goes with it: devices, attachment limits, DaemonSet pods and budgets."""

import pytest

import gangproof
from tests.helpers.gangproof import claim_objects as claims
from tests.helpers.gangproof.answers import printed
from tests.helpers.gangproof.generated_clusters import SELECTORS, SYSTEMS, claiming, gang, machine, running, settings
from tests.helpers.gangproof.review_objects import obj, spec, written
from tests.helpers.gangproof.shortcuts import find_fixes

NODES = [claims.machine("n1"), claims.machine("n2")]


@pytest.fixture
def asked(tmp_path):
    return lambda *objects, **question: gangproof.what_if(written(tmp_path / "cluster.json", objects), **question)


@pytest.mark.parametrize(("like", "starts"), [("small", False), ("large", True)])
@pytest.mark.parametrize("is_submitted", [False, True])
def test_a_new_node_has_the_devices_of_its_model(like, starts, is_submitted, asked, tmp_path):
    template, claim = claiming("cards", SELECTORS[0])
    objects = [*(machine(model, "a", 8, [model]) for model in ("small", "large")), claims.device_class(), template]
    job = gang("kubernetes", "g", 2, **claim)
    if is_submitted:
        result = asked(*objects, submit=[written(tmp_path / "job.json", job)], add_nodes={like: 1})
    else:
        result = asked(*objects, job, gangs=["g"], add_nodes={like: 1})
    assert result.is_acceptable() is starts


def test_a_new_node_does_not_repeat_the_identity_of_a_device(asked):
    objects = machine("n1", "a", 8, ["large"])
    uuid = objects[1]["spec"]["devices"][0]["attributes"]["uuid"]["string"]
    template, claim = claiming("cards", f"device.attributes['gpu.example.com'].uuid == '{uuid}'")
    job = gang("kubernetes", "g", 2, **claim)
    assert (
        asked(objects, claims.device_class(), template, job, gangs=["g"], add_nodes={"n1": 1}).is_acceptable() is False
    )


def test_a_fix_adds_nodes_with_the_selected_devices(tmp_path):
    template, claim = claiming("cards", SELECTORS[0])
    objects = [*(machine(model, "a", 8, [model]) for model in ("small", "large")), claims.device_class(), template]
    path = written(tmp_path / "cluster.json", [*objects, gang("kubernetes", "g", 2, **claim)])
    changes = [text for problem in find_fixes(path).problems for fix in problem.fixes for text in fix.changes]
    assert any("node like large" in text for text in changes)
    assert not any("like small" in text for text in changes)


def budget(name, allowed):
    selector = {"matchLabels": {"app": "web"}}
    return obj(
        "policy/v1", "PodDisruptionBudget", name, spec={"selector": selector}, status={"disruptionsAllowed": allowed}
    )


@pytest.mark.parametrize(
    ("budgets", "node", "phase", "refusing", "delaying"),
    [
        ([budget("a", 0)], "n1", "Running", ("default/a",), ()),
        ([budget("a", 0)], "n2", "Running", (), ()),
        ([budget("a", 0)], "n1", "Pending", (), ()),
        ([budget("a", 1)], "n1", "Running", (), ("default/a",)),
        ([budget("a", 2)], "n1", "Running", (), ()),
        ([budget("a", 2), budget("b", 2)], "n1", "Running", ("default/a", "default/b"), ()),
    ],
)
def test_a_drain_names_the_budgets_in_its_way(budgets, node, phase, refusing, delaying, asked):
    pods = [pod | {"status": {"phase": phase}} for pod in running("kubernetes", "web", "n1", 2, "ReplicaSet")]
    result = asked(NODES, pods, budgets, drain=[node])
    assert (result.refusing_budgets, result.delaying_budgets) == (refusing, delaying)
    assert result.is_acceptable() is (None if refusing else True)
    assert ("default/a" in printed(result)) == bool(refusing or delaying)


@pytest.mark.parametrize(
    ("owner", "limit", "refuses"),
    [
        ("ReplicaSet", {"maxUnavailable": 2}, False),
        ("Job", {"minAvailable": 0}, False),
        ("Job", {"maxUnavailable": 2}, True),
        ("Job", {"minAvailable": "0%"}, True),
        ("RayCluster", {"maxUnavailable": 2}, True),
        ("", {"maxUnavailable": 2}, True),
    ],
)
def test_a_relative_budget_needs_the_scale_of_a_controller(owner, limit, refuses, asked):
    new = obj("policy/v1", "PodDisruptionBudget", "a", spec={"selector": {"matchLabels": {"app": "web"}}, **limit})
    pods = list(map(claims.stored, running("kubernetes", "web", "n1", 2, owner)))
    assert bool(asked(NODES, pods, new, drain=["n1"]).refusing_budgets) is refuses


def test_a_pod_that_is_not_ready_uses_up_a_new_budget(asked):
    wanted = {"selector": {"matchLabels": {"app": "web"}}, "maxUnavailable": 1}
    ready, failing = running("kubernetes", "web", "n1", 2, "ReplicaSet")
    failing["spec"] = failing["spec"] | {"nodeName": "n2"}
    failing["status"] = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}
    new = obj("policy/v1", "PodDisruptionBudget", "a", spec=wanted)
    assert asked(NODES, ready, failing, new, drain=["n1"]).refusing_budgets == ("default/a",)


@pytest.mark.extended(only=["kubernetes", "volcano"])
@pytest.mark.parametrize("system", SYSTEMS)
def test_an_unbound_daemon_set_pod_goes_with_its_node(system, asked):
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n2"]}]}]
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}
    owner = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "logs", "controller": True}]}
    scheduler = system if system in ("volcano", "yunikorn") else "default-scheduler"
    daemon = obj("v1", "Pod", "logs-x", owner, spec=spec(affinity=affinity, schedulerName=scheduler))
    result = asked(NODES, settings(system), daemon, gang(system, "g", 2), drain=["n2"])
    assert not result.comparison.regressions
    assert not [name for name in result.snapshot.gangs() if "logs" in name]


def test_a_cluster_of_only_nodes_can_be_drained(asked):
    assert asked(NODES, drain=["n1"]).is_acceptable()


def test_a_completed_job_has_finished(asked):
    (job,) = gang("kubernetes", "g", 2)
    job["status"] = {"succeeded": 2, "conditions": [{"type": "Complete", "status": "True"}]}
    result = asked(NODES, claims.stored(job), gangs=["g"])
    assert result.gangs[0].has_finished
    assert "running" not in printed(result)


@pytest.mark.extended
@pytest.mark.parametrize("is_modelled", [True, False])
@pytest.mark.parametrize("has_violation", [True, False])
def test_a_gang_without_an_answer_may_hide_a_regression(is_modelled, has_violation, asked):
    """Beside a gang that can never start, the verdicts are the same whatever happens to another."""
    hopeless = gang("kubernetes", "huge", 20) if has_violation else []
    other = gang("kubernetes", "g", 2, **({} if is_modelled else claims.FROM_TEMPLATE))
    result = asked(*NODES, hopeless, other, drain=["n1"])
    assert not result.comparison.effects
    assert result.exit_status == (0 if is_modelled else 3)
    assert ("cannot rule one out" in " ".join(str(result).split())) is not is_modelled


@pytest.mark.extended
@pytest.mark.parametrize(("is_modelled", "status"), [(True, 0), (False, 3)])
def test_a_review_of_the_same_drain_agrees(is_modelled, status, tmp_path):
    gangs = [
        gang("kubernetes", "huge", 20),
        gang("kubernetes", "g", 2, **({} if is_modelled else claims.FROM_TEMPLATE)),
    ]
    before, after = (written(tmp_path / f"{count}.json", [NODES[:count], *gangs]) for count in (2, 1))
    assert gangproof.review_cluster(before, after, require_pair=True).exit_status == status


@pytest.mark.extended
def test_a_change_that_removes_the_doubt_about_a_gang_is_acceptable(asked, tmp_path):
    objects = [claims.device_class(), claims.device_slice("n1", 2), gang("kubernetes", "g", 2, **claims.FROM_TEMPLATE)]
    patch = written(tmp_path / "template.json", [claims.claim_template()])
    assert asked(*NODES, *objects, gang("kubernetes", "huge", 20), patches=[patch]).exit_status == 0


@pytest.mark.extended
@pytest.mark.parametrize("system", ["yunikorn", "kueue"])
def test_a_race_that_exists_with_and_without_a_change_hides_nothing(system, asked):
    spare = claims.machine("spare") | {"spec": {"unschedulable": True}}
    rivals = [gang(system, name, 6) for name in "ab"]
    assert asked(*NODES, spare, settings(system), *rivals, drain=["spare"]).exit_status == 0
