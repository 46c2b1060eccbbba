"""A pod that cannot preempt races with a lesser preemptor for the room that it frees."""

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.systems.kubernetes import freed_room
from reference.manifests import load
from tests.helpers.gangproof.lost_pod_objects import kueue_queues
from tests.helpers.gangproof.review_objects import obj, written
from tests.helpers.gangproof.workload_objects import CLASSES, job, outlooks, queued, service, spec

POLITE = obj("scheduling.k8s.io/v1", "PriorityClass", "polite", value=7, preemptionPolicy="Never")
"""It outranks ``mid`` and ``lo``, but may not evict them."""
OF_REPLICA_SET = {
    "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": True}]
}
"""A pod with this metadata returns after an eviction."""


def node(name, cpu):
    return obj("v1", "Node", name, {"labels": {"name": name}}, status={"allocatable": {"cpu": str(cpu), "pods": "9"}})


def lasting_pod(name, *, cpu, priority, on, metadata=None):
    """A pod that runs on the node ``on``, and never ends."""
    return obj("v1", "Pod", name, metadata, spec=spec(cpu, priority, nodeName=on, restartPolicy="Always"))


def every_gang_starts(path):
    return verify(load(path).cluster)[Question.NEVER_STARTS].verdict


@pytest.mark.extended
@pytest.mark.parametrize("has_kueue", [False, True])
@pytest.mark.parametrize("freed", [1, 2])
def test_a_victim_that_returns_and_preempts_may_keep_the_room(tmp_path, has_kueue, freed):
    """``urgent`` evicts ``web`` from n1. In the next cycle, its replacement evicts ``filler`` from n2."""
    bound = [
        lasting_pod("web", cpu=1, priority="mid", on="n1", metadata=OF_REPLICA_SET),
        lasting_pod("filler", cpu=freed, priority="lo", on="n2"),
    ]
    urgent = obj(
        "v1", "Pod", "urgent", spec=spec(cpu=1, priority="hi", nodeSelector={"name": "n1"}, restartPolicy="Always")
    )
    polite = job("polite", pods=1, cpu=1, priority="polite", pod={"nodeSelector": {"name": "n2"}})
    waiting = [*kueue_queues(), queued(urgent), queued(polite)] if has_kueue else [urgent, polite]
    path = written(tmp_path / "c.json", [node("n1", cpu=1), node("n2", cpu=freed), CLASSES, POLITE, bound, waiting])
    assert outlooks(path) == ({"polite": "unknown"} if freed == 1 else {})
    assert every_gang_starts(path) is (Verdict.VIOLATED if freed == 1 else Verdict.HOLDS)


@pytest.mark.extended
@pytest.mark.parametrize("has_kueue", [False, True])
def test_a_service_that_wins_the_race_keeps_a_job_waiting(tmp_path, has_kueue):
    polite = job("polite", pods=1, cpu=1, priority="polite")
    waiting = [*kueue_queues(), queued(polite)] if has_kueue else [polite]
    objects = [
        node("n1", cpu=1),
        CLASSES,
        POLITE,
        lasting_pod("filler", cpu=1, priority="lo", on="n1"),
        service("web", cpu=1, priority="mid"),
        waiting,
    ]
    path = written(tmp_path / "c.json", objects)
    assert outlooks(path)["polite"] == "unknown"
    assert every_gang_starts(path) is Verdict.VIOLATED


@pytest.mark.parametrize(("cpu", "racing"), [(1, {"default/polite", "default/pushy"}), (2, set())])
def test_a_kueue_schedule_names_the_race_by_the_priorities_of_the_pods(tmp_path, cpu, racing):
    jobs = [
        queued(job("polite", pods=1, cpu=1, priority="polite")),
        queued(job("pushy", pods=1, cpu=1, priority="mid")),
    ]
    for owner in jobs:
        owner["metadata"]["labels"]["kueue.x-k8s.io/priority-class"] = "same"
    same = obj("kueue.x-k8s.io/v1beta2", "WorkloadPriorityClass", "same", value=3)
    objects = [
        node("n1", cpu=cpu),
        CLASSES,
        POLITE,
        same,
        kueue_queues(),
        lasting_pod("filler", cpu=1, priority="lo", on="n1"),
        jobs,
    ]
    caveats = gangproof.schedule(written(tmp_path / "c.json", objects)).caveats
    assert {caveat.gang for caveat in caveats if caveat.subject == freed_room.SUBJECT} == racing


def test_a_victim_that_kueue_does_not_manage_returns_without_quota(tmp_path):
    """With 50 of the 99 CPUs of the quota, ``web`` would keep ``second`` waiting for ever."""
    jobs = [
        queued(job("first", pods=1, cpu=45, priority="hi", pod={"nodeSelector": {"name": "n1"}})),
        queued(job("second", pods=1, cpu=60, priority="mid", pod={"nodeSelector": {"name": "n2"}})),
    ]
    objects = [
        node("n1", cpu=50),
        node("n2", cpu=110),
        CLASSES,
        kueue_queues(),
        lasting_pod("web", cpu=50, priority="lo", on="n1", metadata=OF_REPLICA_SET),
    ]
    assert outlooks(written(tmp_path / "c.json", [*objects, jobs])) == {"second": "wait"}
