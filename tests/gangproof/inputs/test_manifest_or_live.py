"""A manifest gives the same answer as the objects that real controllers have made from it."""

import pytest

from bench.live import score
from tests.helpers.paths import ROOT

RECORDINGS = score.read(ROOT / "tests" / "data" / "recorded" / "live.jsonl.gz")
OWNERS = ("Job", "Deployment", "StatefulSet")


def is_seen(each):
    """Return whether the scheduler has acted on a pod or a PodGroup."""
    status = each.get("status", {})
    has_changed = status.get("conditions") or status.get("phase", "Pending") != "Pending"
    return each["kind"] in ("Pod", "PodGroup") and has_changed


def family(owner, items):
    """Return the objects that controllers have made from ``owner``."""
    uid = owner["metadata"]["uid"]
    made = [each for each in items if any(uid == r["uid"] for r in each["metadata"].get("ownerReferences", ()))]
    return [*made, *(below for each in made for below in family(each, items))]


def as_submitted(snapshot):
    """Return the snapshot in which the workloads that the scheduler has not seen are manifests of the same age."""
    items = snapshot["items"]
    new = [each for each in items if each["kind"] in OWNERS and not any(map(is_seen, family(each, items)))]
    made = [each for owner in new for each in family(owner, items)]

    def manifest(each):
        keys = ("name", "namespace", "labels", "annotations", "creationTimestamp")
        return {**each, "metadata": {key: each["metadata"].get(key) for key in keys}, "status": {}}

    kept = (each for each in items if each not in made)
    return {**snapshot, "items": [manifest(e) if e in new or e["kind"] == "ResourceQuota" else e for e in kept]}


def outlooks(snapshot):
    """Return the outlooks by workload. Generated names differ, and equal pods are interchangeable."""
    answer = score.ask("explain-pending", snapshot)
    found = ((each["owner"] or each["gang"], each["outlook"], each["depends_on_order"]) for each in answer["pending"])
    return len(answer["admitted"]), sorted(found)


@pytest.mark.extended
@pytest.mark.parametrize("name", ["yunikorn-1002", "volcano-1209"])
def test_the_outlooks_are_equal(name):
    (live,) = (each["snapshot"] for each in RECORDINGS if each["id"] == name)
    assert len(as_submitted(live)["items"]) < len(live["items"])
    assert outlooks(as_submitted(live)) == outlooks(live)
