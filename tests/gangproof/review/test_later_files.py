"""Each object is judged at the time at which it was seen, whatever the times of other files."""

import json
import random

import pytest

import gangproof
from gangproof.analysis.diagnosis import Outlook
from reference.cluster.reasons import CaveatCode
from tests.gangproof.review.test_leftovers import LATE, SOON, START, of_ended_job, past_deadline, since_start
from tests.helpers.gangproof.claim_objects import machine, stored
from tests.helpers.gangproof.generated_clusters import SYSTEMS, created_gang, gang, owned_by_job, settings
from tests.helpers.gangproof.review_objects import obj, spec


def listed(path, objects, taken_at=None):
    metadata = {"gangproof.dev/taken-at": taken_at} if taken_at else {}
    path.parent.mkdir(exist_ok=True)
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": objects}))
    return path


def created_at(time, objects):
    for manifest in objects:
        manifest["metadata"]["creationTimestamp"] = time
    return objects


def with_running_timer(rng, system, name):
    """Work on the node n1 that some timer or clean-up removes. None is overdue at SOON, and all are at LATE."""
    kind = rng.choice(["deadline", "pod deadline", "ended", "terminating", "partly placed", "evicted"])
    job, *others = owned_by_job(system, name, ["n1", "" if kind == "partly placed" else "n1"])
    pods = [manifest for manifest in others if manifest["kind"] == "Pod"]
    if kind == "deadline" and system != "volcano":
        job["spec"]["activeDeadlineSeconds"] = 600
        job["status"] = {"startTime": START}
    elif kind == "ended":
        job["status"] = {"state": {"phase": "Failed", "lastTransitionTime": START}, "conditions": since_start("Failed")}
    elif kind == "terminating":
        pods[0]["metadata"]["deletionTimestamp"] = START
    elif kind == "evicted" and system == "kueue":
        others[0]["status"]["conditions"] = since_start("Evicted")
    elif kind != "partly placed":
        pods[0]["spec"]["activeDeadlineSeconds"] = 600
    return [job, *others]


def unrelated(rng, system):
    """An object that takes no room, and joins no queue."""
    idle = {"restartPolicy": "Always", "nodeName": "n1", "containers": [{"name": "c"}]}
    [suspended] = gang("kubernetes", "unrelated", 1)
    suspended["spec"] = {"template": suspended["spec"]["template"], "suspend": True}
    if system in ("volcano", "yunikorn"):
        suspended["spec"]["template"]["spec"]["schedulerName"] = system
    choices = [
        obj("v1", "Pod", "unrelated", {"namespace": "kube-system"}, spec=idle, status={"startTime": LATE}),
        obj("v1", "Pod", "unrelated", spec=spec(restartPolicy="Never"), status={"phase": "Succeeded"}),
        obj("v1", "ConfigMap", "unrelated"),
        suspended,
    ]
    return created_at(LATE, [stored(rng.choice(choices))])


def answers(*files):
    report = gangproof.explain_pending(list(files))
    pending = {
        found.gang: (found.outlook, found.reason, found.advice, found.after_timeouts) for found in report.pending
    }
    overdue = [caveat for caveat in report.caveats if caveat.code is CaveatCode.OVERDUE]
    return {name: answer for name, answer in pending.items() if "unrelated" not in name}, report.starting, overdue


@pytest.mark.extended(cases=8)
@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_later_unrelated_object_changes_no_answer(system, seed, tmp_path):
    rng = random.Random(f"{system} {seed}")
    objects = [machine("n1", "a", rng.choice([4, 5])), *settings(system, rng.choice([4, 99]))]
    for name in ("old", "older")[: rng.randint(1, 2)]:
        objects += with_running_timer(rng, system, name)
    for name in ("next", "last")[: rng.randint(1, 2)]:
        objects += created_at(SOON, created_gang(system, name, [""] * rng.randint(1, 4)))
    snapshot = listed(tmp_path / "snapshot.json", objects, rng.choice([SOON, None]))
    is_stated = "taken-at" in snapshot.read_text() and rng.random() < 0.5
    later = listed(tmp_path / "later.json", unrelated(rng, system), LATE if is_stated else None)
    assert answers(*rng.sample([snapshot, later], 2)) == answers(snapshot)


def test_a_later_job_waits_for_a_healthy_one(tmp_path):
    snapshot = listed(tmp_path / "snapshot.json", [machine("n1", "a", 2), *past_deadline("kubernetes")], SOON)
    later = listed(tmp_path / "next.json", created_at(LATE, [stored(*gang("kubernetes", "next", 2))]))
    [found] = gangproof.explain_pending([snapshot, later]).pending
    assert found.outlook is Outlook.WAIT


def test_a_later_file_does_not_advance_a_placeholder_timer(tmp_path):
    objects = [machine("n1", "a", 2), *settings("yunikorn"), *created_gang("yunikorn", "old", ["n1", "n1", ""])]
    snapshot = listed(tmp_path / "snapshot.json", objects, SOON)
    later = listed(tmp_path / "next.json", created_at(LATE, created_gang("yunikorn", "next", [""])))
    alone, both = (gangproof.load(*files).cluster for files in ([snapshot], [snapshot, later]))
    assert both.settings.yunikorn.snapshot_time == alone.settings.yunikorn.snapshot_time
    assert [waiting.created for waiting in both.applications if waiting.name == "next"] == [0]


def test_the_pods_of_a_dump_in_a_directory_were_seen_together(tmp_path):
    listed(tmp_path / "nodes.json", [machine("n1", "a", 2)])
    listed(tmp_path / "one" / "pods.json", of_ended_job("kubernetes"))
    listed(tmp_path / "two" / "pods.json", created_at(LATE, created_gang("kubernetes", "next", ["", ""])))
    _, _, overdue = answers(tmp_path)
    assert len(overdue) == 1


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("with_nodes", [(), ("Node",)])
def test_a_dump_in_several_files_may_have_a_leftover(system, with_nodes, tmp_path):
    [job, *others] = of_ended_job(system)
    old = [machine("n1", "a", 2), *created_at(START, others)]
    pods = [manifest for manifest in old if manifest["kind"] in ("Pod", *with_nodes)]
    rest = [job, *settings(system), *(manifest for manifest in old if manifest not in pods)]
    rest += created_at(LATE, created_gang(system, "next", ["", ""]))
    files = [listed(tmp_path / "pods.json", pods), listed(tmp_path / "rest.json", rest)]
    pending, _, [overdue] = answers(*files)
    [(outlook, reason, advice, _)] = pending.values()
    assert outlook is Outlook.UNKNOWN
    assert "delete" not in f"{overdue.text} {reason} {advice}".lower()
