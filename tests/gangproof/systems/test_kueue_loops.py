"""Our answers about the manifests on which the real Kueue was seen to loop, or to come to rest."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner

from gangproof.cli import cli
from tests.helpers.paths import ROOT

RECORDED = ROOT / "tests/data/recorded/kueue-loops"
RUNS = json.loads((RECORDED / "recorded.json").read_text())["manifests"]
RING, UNEVEN = "ring-without-fair-sharing", "victims-stop-unevenly"
Objects = list[dict[str, Any]]


def objects_of(folder: str) -> Objects:
    files = sorted((RECORDED / "manifests" / folder).iterdir())
    return [each for file in files for each in yaml.safe_load_all(file.read_text())]


def named(objects: Objects, kind: str, name: str) -> dict[str, Any]:
    return next(each for each in objects if (each["kind"], each["metadata"]["name"]) == (kind, name))


def start(objects: Objects, name: str, **conditions: str) -> None:
    """Give a Job its admitted Workload and its pod. ``conditions`` are further ones, each with its reason."""
    job = named(objects, "Job", name)
    queue, level = (job["metadata"]["labels"][f"kueue.x-k8s.io/{key}"] for key in ("queue-name", "priority-class"))
    template = job["spec"]["template"]
    usage = template["spec"]["containers"][0]["resources"]["requests"]
    job["spec"]["suspend"], job["metadata"]["uid"] = False, name
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": name, "controller": True}
    metadata = {**job["metadata"], "labels": {}, "uid": f"of-{name}", "ownerReferences": [owner]}
    assignment = {"name": "main", "count": 1, "flavors": dict.fromkeys(usage, "default"), "resourceUsage": usage}
    reasons = {"QuotaReserved": "QuotaReserved", "Admitted": "Admitted", **conditions}
    pod_set = {"name": "main", "count": 1, "template": template}
    workload = {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "Workload",
        "metadata": metadata,
        "spec": {"queueName": queue, "priority": int(level[-1]), "podSets": [pod_set]},
        "status": {
            "admission": {"clusterQueue": queue, "podSetAssignments": [assignment]},
            "conditions": [
                {"type": kind, "reason": reason, "status": "True", "lastTransitionTime": "2027-01-04T04:00:00Z"}
                for kind, reason in reasons.items()
            ],
        },
    }
    spec = {**template["spec"], "nodeName": "n1"}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": {"phase": "Running"}}
    objects += [workload, pod]


def add_job(objects: Objects, name: str, queue: str, cpu: int, priority: int = 0) -> None:
    job = json.loads(json.dumps(next(each for each in objects if each["kind"] == "Job")))
    labels = {"kueue.x-k8s.io/queue-name": queue, "kueue.x-k8s.io/priority-class": f"priority-{priority}"}
    job["metadata"] = {"name": name, "namespace": "default", "labels": labels}
    job["spec"]["suspend"] = True
    job["spec"]["template"]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": cpu}}
    objects.append(job)


def set_quota(objects: Objects, queue: str, cpu: int) -> None:
    (group,) = named(objects, "ClusterQueue", queue)["spec"]["resourceGroups"]
    group["flavors"][0]["resources"][0]["nominalQuota"] = cpu


class Commands:
    """The three commands on some objects. ``what-if`` submits the last Job that waits."""

    def __init__(self, folder: Path, objects: Objects) -> None:
        new = [each for each in objects if each["kind"] == "Job" and each["spec"]["suspend"]][-1]
        old, submitted = folder / "old.yaml", folder / "new.yaml"
        old.write_text(yaml.safe_dump_all(each for each in objects if each is not new))
        submitted.write_text(yaml.safe_dump(new))
        self.both = folder / "both.yaml"
        self.both.write_text(yaml.safe_dump_all(objects))
        self.page = folder / "page.html"
        self.words = {
            "review": [self.both, "-o", self.page],
            "explain-pending": [self.both],
            "what-if": [old, "--submit", submitted],
            "schedule": [self.both],
        }

    def text(self, command: str, *more: str) -> str:
        words = [command, *map(str, self.words[command]), *more]
        result = CliRunner().invoke(cli, words, catch_exceptions=False, standalone_mode=False)
        self.status = result.return_value
        assert self.status in (0, 1, 3), result.output
        return result.stdout

    def json(self, command: str) -> Any:
        return json.loads(self.text(command, "--json"))

    def headline(self, command: str, *more: str) -> str:
        return " ".join(self.text(command, *more).partition("\n\n")[0].split())


def before_the_last_arrival(folder: str) -> Objects:
    objects = objects_of(folder)
    events = [each.split()[1:3] for each in RUNS[folder]["history"]]
    arrival = max(number for number, (_, event) in enumerate(events) if event == "created")
    for name, last_event in dict(events[:arrival]).items():
        if last_event == "admitted":
            start(objects, name)
    return objects


@pytest.mark.extended(only=["oversized-head-before", "equal-shares-before", "ring-without-fair-sharing-before"])
@pytest.mark.parametrize("read", [objects_of, before_the_last_arrival])
@pytest.mark.parametrize("folder", RUNS)
def test_the_first_line_names_a_loop_just_if_kueue_has_one(folder, read, tmp_path):
    real, commands = RUNS[folder]["0.19.2"], Commands(tmp_path, read(folder))
    for command in ("review", "explain-pending", "what-if"):
        if real["loops"]:
            headline = commands.headline(command)
            assert "eviction loop" in headline
            assert command == "explain-pending" or commands.status == 1
            assert "no problem" not in headline
            assert all(f"default/{name}" in headline for name in real["evictions"])
        else:
            assert " loop" not in commands.text(command).replace(str(tmp_path), "").replace("preemption-loop", "")
    assert ("eviction loop" in commands.page.read_text()) == real["loops"]


def ring_beside_a_fourth_job() -> Objects:
    objects = objects_of(RING)
    third = json.loads(json.dumps([named(objects, "ClusterQueue", "b"), named(objects, "LocalQueue", "b")]))
    third[0]["metadata"]["name"] = third[1]["metadata"]["name"] = third[1]["spec"]["clusterQueue"] = "c"
    objects += third
    set_quota(objects, "c", 2)
    add_job(objects, "fourth", "c", 2)
    start(objects, "fourth")
    return objects


@pytest.mark.extended
def test_a_loop_that_ends_with_other_work_is_a_problem_although_every_check_holds(tmp_path):
    answer = Commands(tmp_path, ring_beside_a_fourth_job()).json("review")
    members = ["default/high", "default/low", "default/middle"]
    assert {each["verdict"] for each in answer["checks"]} == {"holds"}
    assert [(each["gangs"], each["is_present"]) for each in answer["loops"]] == [(members, True)]
    assert [each["gangs"] for each in answer["actions"]] == [members]


@pytest.mark.extended(only=["explain-pending", "what-if"])
@pytest.mark.parametrize("command", ["review", "explain-pending", "what-if"])
def test_a_search_for_loops_that_gives_up_is_no_pass(command, tmp_path, monkeypatch):
    objects = objects_of(RING)
    del named(objects, "ClusterQueue", "a")["spec"]["preemption"]["borrowWithinCohort"]
    monkeypatch.setattr("gangproof.analysis.facts._SUBMISSION_SECONDS", 0)
    monkeypatch.setattr("reference.dynamics.cycle_cache._MAX_CACHED", 0)  # a cycle from the cache takes no time
    commands = Commands(tmp_path, objects)
    assert "eviction loops" in {caveat["subject"] for caveat in commands.json(command)["caveats"]}
    assert commands.status != 0


@pytest.mark.extended(only=["unevenly"])
@pytest.mark.parametrize("objects", [ring_beside_a_fourth_job(), before_the_last_arrival(UNEVEN)], ids=[RING, UNEVEN])
def test_the_named_change_ends_the_loop(objects, tmp_path):
    (loop,) = Commands(tmp_path, objects).json("explain-pending")["loops"]
    assert {"preemption.borrowWithinCohort", "a"} <= set(loop["ends_with"].split())
    del named(objects, "ClusterQueue", "a")["spec"]["preemption"]["borrowWithinCohort"]
    assert Commands(tmp_path, objects).json("review")["loops"] == []


@pytest.mark.slow
def test_the_loops_of_two_cohorts_are_counted_apart(tmp_path):
    objects = objects_of(RING)
    for each in objects_of(RING):
        if each["kind"] in ("ClusterQueue", "LocalQueue", "Job"):
            each["metadata"]["name"] += "2"
            for mapping, key in (
                (each["spec"], "cohortName"),
                (each["spec"], "clusterQueue"),
                (each["metadata"].get("labels", {}), "kueue.x-k8s.io/queue-name"),
            ):
                if key in mapping:
                    mapping[key] += "2"
            objects.append(each)
    commands = Commands(tmp_path, objects)
    assert [len(each["gangs"]) for each in commands.json("explain-pending")["loops"]] == [3, 3]
    assert "2 eviction loops" in commands.headline("explain-pending", "default/high")


@pytest.mark.extended
def test_no_command_promises_a_start_that_depends_on_the_order_of_victims(tmp_path):
    commands = Commands(tmp_path, before_the_last_arrival(UNEVEN))
    (asked,), (pending,) = commands.json("what-if")["gangs"], commands.json("explain-pending")["pending"]
    assert not asked["starts"]
    assert (pending["depends_on_order"], pending["may_start_now"]) == (True, True)
    assert list(commands.json("schedule")["doubts"]) == ["default/urgent"]
    (loop,) = commands.json("review")["loops"]
    assert "default/small" in loop["condition"]


@pytest.mark.extended
@pytest.mark.parametrize(("quota", "is_open"), [(0, False), (5, True)])
def test_many_victims_matter_only_if_their_queue_stops_borrowing_before_the_last(quota, is_open, tmp_path):
    objects = objects_of(UNEVEN)
    objects[:] = [each for each in objects if each["metadata"]["name"] not in ("big", "urgent")]
    for number in range(4):
        add_job(objects, f"small-{number}", "b", 1)
    add_job(objects, "big", "b", 6, priority=1)
    for name in [each["metadata"]["name"] for each in objects if each["kind"] == "Job"]:
        start(objects, name)
    add_job(objects, "urgent", "a", 11, priority=2)
    set_quota(objects, "a", 11 - quota)
    set_quota(objects, "b", quota)
    answer = Commands(tmp_path, objects).json("schedule")
    assert (answer["admitted"], bool(answer["doubts"])) == (["default/urgent"], is_open)


def test_victims_that_are_evicted_already_may_stop_in_any_order_too(tmp_path):
    objects = objects_of(UNEVEN)
    for name in ("small", "big"):
        start(objects, name, Evicted="Preempted")
    assert "default/urgent" in Commands(tmp_path, objects).json("schedule")["doubts"]


@pytest.mark.parametrize(
    ("reason", "first"), [("InCohortReclaimWhileBorrowing", "urgent"), ("InClusterQueue", "routine")]
)
def test_without_priority_sorting_the_victim_of_a_borrower_queues_by_its_eviction(reason, first, tmp_path):
    objects = objects_of("borrower-without-priority-sorting")
    for each in (each for each in objects if each["kind"] == "ClusterQueue"):
        each["spec"].pop("preemption", None)
    for minute, name in enumerate(("routine", "urgent")):
        named(objects, "Job", name)["metadata"]["creationTimestamp"] = f"2027-01-04T03:0{minute}:00Z"
    start(objects, "routine", Evicted="Preempted", Preempted=reason)
    quotas = Commands(tmp_path, objects).json("schedule")["flavors"]
    assert {each["application"] for each in quotas} == {f"default/{first}"}


@pytest.mark.extended
def test_a_comparison_names_the_loop_that_a_change_brings(tmp_path):
    objects, before = objects_of(RING), tmp_path / "before.yaml"
    commands = Commands(tmp_path, objects)
    del named(objects, "ClusterQueue", "a")["spec"]["preemption"]["borrowWithinCohort"]
    before.write_text(yaml.safe_dump_all(objects))
    commands.words["review"].insert(0, before)
    assert "1 eviction loop" in commands.headline("review")
