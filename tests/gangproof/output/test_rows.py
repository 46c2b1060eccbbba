"""Every result with a table has rows of plain numbers and text, in which a GPU counts as 1."""

import csv
import subprocess
import sys

import pandas as pd
import pytest

import gangproof
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

JOBS = [{"name": "small", "members": 2, "gpus": 2}, {"name": "large", "members": 1, "gpus": 8}]
NODES = "2:gpu=8,cpu=32"
TRACE = [
    {"name": "long", "queue": "vision", "arrival_s": 0, "duration_s": 100, "members": 2, "gpus": 8},
    {"name": "short", "queue": "speech", "arrival_s": 1, "duration_s": 10, "members": 1, "gpus": 2},
    {"name": "huge", "queue": "speech", "arrival_s": 2, "duration_s": 10, "members": 3, "gpus": 8},
]
"""The short job waits 99 s for room, and under kube-scheduler 6 s more for the end of its backoff."""
STUCK = ROOT / "examples" / "stuck-gangs"
SETTINGS = ["kubernetes", "kubernetes:config=+pack"]


def over_time(**options):
    return gangproof.compare_over_time(None, SETTINGS, trace=TRACE, nodes=NODES, workers=1, **options)


def simulated():
    return gangproof.simulate_cluster(None, "easy", trace=TRACE, nodes=NODES)


def curves():
    snapshot = gangproof.schedule(JOBS, "first-fit", nodes=NODES).snapshot
    return gangproof.allocation_curves(snapshot, ["first-fit"], optimum=True)


TABLES = {
    "place": (lambda: gangproof.place(JOBS, nodes=NODES).rows, "gpus", 8),
    "schedule": (lambda: gangproof.schedule(JOBS, "first-fit", nodes=NODES).rows, "gpus", 8),
    "compare": (lambda: gangproof.compare(JOBS, SETTINGS, nodes=NODES).rows, "started", 12),
    "rank": (lambda: gangproof.rank(JOBS, SETTINGS, nodes=NODES, samples=3).rows, "requested", 16),
    "worst_case": (lambda: gangproof.worst_case(JOBS, "kubernetes", nodes=NODES, steps=20).rows, "gpus", 8),
    "allocation_curves": (lambda: curves().rows, "allocated_gpus", 16),
    "simulate_cluster": (lambda: simulated().rows, "gpus", 24),
    "simulated queues": (lambda: simulated().queue_rows, "wait_ms", 99_000),
    "compare_over_time": (lambda: over_time().rows, "wait_ms", 52_500),
    "compared queues": (lambda: over_time().queue_rows, "wait_ms", 105_000),
    "compared jobs": (lambda: over_time().job_rows, "gpus", 24),
    "review": (lambda: gangproof.review_cluster(STUCK).rows, "violations", 1),
    "explain_pending": (lambda: gangproof.explain_pending(STUCK).rows, "minimum_pods", 3),
    "what_if": (lambda: gangproof.what_if(STUCK, gangs=["speech"]).rows, "minimum_pods", 3),
    "sweep": (lambda: gangproof.sweep("gang", {"apps": [1, 2]}, workers=1).rows, "apps", 2),
    "check": (lambda: gangproof.check("reservation", quota=gangproof.Between(2, 3)).rows, "quota", 3),
}
"""How to get the rows, and the largest value of one column."""


@pytest.mark.parametrize("name", TABLES)
def test_rows_are_plain(name):
    make, column, largest = TABLES[name]
    rows = make()
    assert {type(value) for row in rows for value in row.values()} <= {int, float, bool, str, type(None)}
    frame = pd.DataFrame(rows)
    assert pd.api.types.is_numeric_dtype(frame[column])
    assert frame[column].max() == largest


def test_rows_of_rays_launches_are_plain():
    frame = pd.DataFrame(gangproof.compare(ROOT / "examples" / "ray-node-types").rows)
    assert list(frame["policy"]) == ["ray", "optimal"]
    assert all(pd.api.types.is_numeric_dtype(frame[column]) for column in frame.columns.drop("policy"))
    launches = pd.DataFrame(gangproof.schedule(ROOT / "examples" / "ray-node-types").rows)
    assert launches["launches"].sum() == frame["nodes"][0]


@pytest.mark.slow
def test_a_range_for_one_element_of_a_table():
    result = gangproof.check("reservation", apps=2, size=(gangproof.Between(1, 3), 2))
    assert list(pd.DataFrame(result.rows)["size"]) == [(1, 2), (2, 2), (3, 2)]
    assert list(result.rows) == result.rows(time_limit=60)


def test_a_column_tells_the_settings_of_a_policy_apart():
    result = over_time()
    ranking = gangproof.rank(JOBS, SETTINGS, nodes=NODES, samples=3)
    for rows in (result.rows, result.queue_rows, result.job_rows, ranking.rows):
        assert {row["policy"] for row in rows} == set(SETTINGS)


def test_the_file_of_jobs_has_the_columns_of_the_rows_and_of_the_manual(tmp_path):
    result = over_time(jobs_csv=tmp_path / "jobs.csv")
    with (tmp_path / "jobs.csv").open() as file:
        long, *_ = csv.DictReader(file)
    assert list(long) == list(result.job_rows[0])
    assert (long["gpus"], long["nodes"]) == ("16", "node-1 node-2")
    manual = (ROOT / "docs" / "placements" / "simulation.md").read_text()
    assert [column for column in long if f"`{column}`" not in manual] == []


def test_the_answer_has_the_wait_of_each_queue():
    result = over_time()
    queues = gangproof.to_json(result)["policies"][0]["queues"]
    assert [(queue["name"], queue["wait_ms"]["mean"]) for queue in queues] == [
        ("root.speech", 105_000),
        ("root.vision", 0),
    ]
    assert ["root.speech", "kubernetes", "2", "105.0", "1"] in [line.split() for line in str(result).splitlines()]


def test_a_queue_keeps_its_name_in_a_cohort(tmp_path):
    data = ROOT / "notebooks" / "data"
    trace = [
        {"name": f"{queue}-{number}", "queue": queue, "arrival_s": 0, "duration_s": 10, "members": 8, "gpus": 8}
        for queue, jobs in (("vc-0e4a51", 2), ("vc-ee9e8c", 1))
        for number in range(jobs)
    ]
    policies = ["kueue", ("kueue", {"config": str(data / "borrow.yaml")})]
    result = gangproof.compare_over_time(data / "teams.yaml", policies, trace=trace, jobs_csv=tmp_path / "jobs.csv")
    queues = {"root.vc-0e4a51", "root.vc-ee9e8c"}
    for frame in (pd.DataFrame(result.queue_rows), pd.DataFrame(result.job_rows), pd.read_csv(tmp_path / "jobs.csv")):
        assert set(frame["queue"]) == queues
    assert {queue.name for policy in result.policies for queue in policy.queues} == queues


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("run", [gangproof.simulate_cluster, gangproof.compare_over_time])
def test_charts_begin_at_the_first_arrival(run):
    later = [{**job, "arrival_s": job["arrival_s"] + 1_700_000_000} for job in TRACE]
    early, late = (run(None, "easy", trace=trace, nodes=NODES)._repr_html_() for trace in (TRACE, later))
    assert "<img" in early
    assert early == late


SCRIPT = """
from pathlib import Path

import gangproof

study = gangproof.compare_over_time(None, ["easy", "kueue"], trace="jobs.csv", nodes="4:gpu=8")
hours: float = max(row["wait_ms"] / 3_600_000 for row in [*study.rows, *study.queue_rows, *study.job_rows])
gpus: float = sum(row["gpus"] for row in gangproof.simulate_cluster(None, "easy", trace="jobs.csv").rows)
gpus += sum(row["started"] for row in gangproof.compare("jobs.csv", nodes="4:gpu=8").rows)
gpus += sum(row["gpus"] for row in gangproof.place("jobs.csv", nodes="4:gpu=8").rows)
gpus += sum(row["gpus"] for row in gangproof.schedule("jobs.csv", nodes="4:gpu=8").rows)
gpus += sum(row["waiting"] for row in gangproof.rank("jobs.csv", nodes="4:gpu=8").rows)
gpus += sum(row["allocated_gpus"] for row in gangproof.allocation_curves("cluster.json").rows)
states: int = sum(row["distinct_states"] for row in gangproof.sweep("gang", {"apps": [1, 2]}).rows)
checked = gangproof.check("reservation", quota=gangproof.Between(1, 3))
states += sum(row["quota"] for row in [*checked.rows, *checked.rows(time_limit=5)])

jobs = [{"name": "train", "gpus": 8}]
objects = [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}}]
table = gangproof.load(jobs, nodes=[{"gpus": 8}], columns={"ignore": "lr"})
cluster: gangproof.Cluster = gangproof.load(["queues.yaml", Path("jobs.yaml")], objects).cluster
status: int = gangproof.what_if(jobs, nodes="4:gpu=8", gangs=["train"], durations={"*": "1h"}).exit_status
status += gangproof.what_if(cluster, gangs=["train"]).exit_status + gangproof.compare(table).exit_status
status += gangproof.lint(objects).exit_status + gangproof.explain_pending(jobs, nodes=cluster).exit_status
holds: bool = bool(gangproof.review_cluster("queues.yaml", nodes="4:gpu=8")["no_deadlock"])
"""


@pytest.mark.slow
def test_a_script_with_inputs_and_rows_passes_a_strict_type_check(tmp_path):
    (tmp_path / "study.py").write_text(SCRIPT)
    command = [sys.executable, "-m", "mypy", "--strict", str(tmp_path / "study.py")]
    checked = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert checked.returncode == 0, checked.stdout
