"""Replay runs of the real Volcano scheduler, commit ed72c7c8. bench/README.md has the method."""

import json

import pytest

from bench.peers.volcano.agreement import digest, outcome, predict
from bench.peers.volcano.clusters import Json, cluster
from reference.schedulers.volcano.options import Options
from reference.schedulers.volcano.snapshot import Snapshot
from reference.validate import validate
from tests.helpers.paths import ROOT


def recorded(name: str) -> list[Json]:
    lines = (ROOT / "tests" / "data" / "recorded" / name).read_text(encoding="utf-8").splitlines()
    return [json.loads(line) for line in lines]


@pytest.mark.extended(cases=20)
@pytest.mark.parametrize("case", recorded("volcano.jsonl"), ids=lambda case: str(case["seed"]))
def test_gangs_nodes_and_victims_are_a_real_outcome(case: Json) -> None:
    items = cluster(case["seed"])
    assert digest(items) == case["digest"], "the generator has changed since the recording"
    run = predict(items)
    assert outcome(run) in case["outcomes"]
    assert validate(run.cluster, run.placement) == []


@pytest.mark.parametrize("case", recorded("volcano-findings.jsonl"), ids=lambda c: f"{c['finding']} {c['variant']}")
def test_a_finding_takes_the_same_sessions(case: Json) -> None:
    snapshot = Snapshot(predict(case["items"]).cluster, Options())
    scheduler = snapshot.scheduler
    pods = {name: f"{task.job.name}-w-{task.spec.order[0]}" for name, task in scheduler.tasks.items()}
    # Ties go by name, so the second pod is the one that is placed on the lost second node.
    failing = "ml/a-w-1" if "lost_node" in case else case.get("failed_bind")
    scheduler.failing_binds.update(name for name, pod in pods.items() if pod == failing)
    sessions: list[list[str]] = []
    terminating: tuple[str, ...] = ()
    for _ in case["runs"][0]["sessions"]:
        record = scheduler.run_session()
        evictions = [f"{by[1]} {pods[task]}" for task, by in zip(record.evicted, record.preemptors, strict=True)]
        sessions.append([f"bind {pods[task]} {node}" for task, node in record.bound] + evictions)
        for task in terminating:
            (scheduler.task_ended if case.get("recreate") else scheduler.delete_task)(task)
        terminating = record.evicted
        if "lost_node" in case:
            scheduler.remove_node(case["lost_node"])
    real = [[[e for e in events if "bind-failed" not in e] for events in run["sessions"]] for run in case["runs"]]
    assert sessions in real
