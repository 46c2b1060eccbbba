"""The pods that Volcano's pdb plugin spares."""

import pytest
import yaml

import gangproof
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
