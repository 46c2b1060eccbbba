"""The pods that Volcano's pdb plugin spares."""

import pytest
import yaml

import gangproof
from reference.cluster.neighbours import has_no_labels
from tests.helpers.gangproof.budget_objects import ALL_BUT_DB, WEB, budget, disrupted
from tests.helpers.gangproof.generated_clusters import gang, running
from tests.helpers.gangproof.review_objects import node, obj, queue, written


def victims(folder, budgets, *, has_labels=True, plugins=("pdb",)):
    tiers = [["priority", *plugins], ["predicates"]]
    listed = [{"plugins": [{"name": name} for name in tier]} for tier in tiers]
    text = yaml.safe_dump({"actions": "enqueue, allocate, preempt", "tiers": listed})
    configuration = obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": text})
    group, old = running("volcano", "web", "n1", 1, "ReplicaSet")
    if not has_labels:
        del old["metadata"]["labels"]
    urgent = obj("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=9)
    new = gang("volcano", "new", 1, priorityClassName="urgent")
    path = written(folder / "cluster.json", [node(1), configuration, queue("a"), budgets, urgent, group, old, new])
    return [each.victim for each in gangproof.schedule(path).placement.evictions]


@pytest.mark.parametrize(
    ("own", "protects"),
    [
        (budget(WEB), True),
        (budget(ALL_BUT_DB), True),
        (budget({}), False),
        (budget(None), False),
        (budget(WEB, status={"disruptionsAllowed": 1}), False),
        (budget(WEB, status=disrupted("web-0")), False),
        (budget(WEB, status=disrupted("web-1")), True),
    ],
)
def test_a_budget_protects_only_the_pods_that_preemption_counts(own, protects, tmp_path):
    assert victims(tmp_path, own) == ([] if protects else ["default/web-0"])


def test_the_plugin_spares_a_pod_without_labels(tmp_path):
    assert victims(tmp_path, [], has_labels=False) == []
    assert victims(tmp_path, [], has_labels=False, plugins=()) == ["default/web-0"]


def task_groups(folder, budgets, labels):
    """Those of a waiting gang whose pods differ only in their ``labels``."""
    group, *pods = running("volcano", "web", "", len(labels))
    for pod, own in zip(pods, labels, strict=True):
        pod["metadata"]["labels"] = own
        pod["status"] = {"phase": "Pending"}
    cluster = gangproof.load(written(folder / "cluster.json", [node(1), queue("a"), budgets, group, pods])).cluster
    return cluster, cluster.applications[0].task_groups


def test_a_budget_counts_the_waiting_pods_that_it_selects_once_they_are_bound(tmp_path):
    cluster, groups = task_groups(tmp_path, budget(WEB), [{"app": "web"}, {"app": "db"}, {"app": "web", "id": "2"}])
    (own,) = cluster.disruption_budgets
    assert [own.counts_victim("", group.neighbours.label_map) for group in groups] == [True, False]


@pytest.mark.parametrize(("labels", "are_spared"), [([{"id": "1"}, {"id": "2"}], False), ([{}, {}], True)])
def test_waiting_pods_that_share_no_label_still_have_labels(labels, are_spared, tmp_path):
    _, (group,) = task_groups(tmp_path, [], labels)
    assert has_no_labels(group.neighbours.label_map) == are_spared
