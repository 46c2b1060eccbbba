"""The PodDisruptionBudgets that change kube-scheduler's choice of a victim."""

import json

import pytest

import gangproof
from reference.manifests.native.write import to_native
from tests.helpers.gangproof.budget_objects import ALL_BUT_DB, NOT_READY, WEB, budget, disrupted
from tests.helpers.gangproof.generated_clusters import gang
from tests.helpers.gangproof.review_objects import node, obj, pod, written

WEB_LABELS = {"app": "web"}


def cluster_file(folder, own, labels=WEB_LABELS, is_gang=False):
    """Unless a budget protects the pod `low`, it is the victim."""
    low = pod("low", metadata={"labels": labels}, nodeName="n1", priority=1) | {"status": NOT_READY}
    other = pod("other", metadata={"namespace": "shop"}, nodeName="n1", priority=2)
    urgent = obj("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=9)
    preemptor = gang("kubernetes", "new", 1, priorityClassName="urgent") if is_gang else pod("new", priority=9)
    return written(folder / "cluster.json", [node(2), low, other, urgent, preemptor, own])


def victims(path):
    return [each.victim for each in gangproof.schedule(path, policy="kubernetes").placement.evictions]


@pytest.mark.parametrize("is_gang", [False, True], ids=["pod", "PodGroup"])
@pytest.mark.parametrize(
    ("own", "labels", "protects"),
    [
        (budget(WEB), WEB_LABELS, True),
        (budget(WEB, unhealthyPodEvictionPolicy="AlwaysAllow"), WEB_LABELS, True),
        (budget({}), WEB_LABELS, False),
        (budget({"matchLabels": {}}), WEB_LABELS, False),
        (budget(None), WEB_LABELS, False),
        (budget(ALL_BUT_DB), WEB_LABELS, True),
        (budget(ALL_BUT_DB), {}, False),
        (budget(WEB, status=disrupted("low")), WEB_LABELS, False),
        (budget(WEB, status=disrupted("other")), WEB_LABELS, True),
    ],
)
def test_a_budget_protects_only_the_pods_that_preemption_counts(own, labels, protects, is_gang, tmp_path):
    path = cluster_file(tmp_path, own, labels, is_gang)
    assert victims(path) == ["shop/other" if protects else "default/low"]


def test_a_native_budget_without_requirements_selects_every_pod(tmp_path):
    stored = to_native(gangproof.load(cluster_file(tmp_path, [])).cluster)
    # The more important pod takes the one disruption, so the other is protected.
    stored["disruption_budgets"] = [{"name": "all", "selector": [], "allowed": 1}]
    for each in (*stored["running"], *stored["foreign"]):
        each["neighbours"]["labels"] = {}
    (tmp_path / "native.json").write_text(json.dumps(stored))
    assert victims(tmp_path / "native.json") == ["shop/other"]


def test_a_native_cluster_keeps_the_disrupted_pods(tmp_path):
    cluster = gangproof.load(cluster_file(tmp_path, budget(WEB, status=disrupted("low")))).cluster
    (tmp_path / "native.json").write_text(json.dumps(to_native(cluster)))
    assert victims(tmp_path / "native.json") == ["default/low"]
