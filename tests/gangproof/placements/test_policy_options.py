"""A trace without a cluster, policies with their own options, and the files of a comparison."""

import csv
from fractions import Fraction
from pathlib import Path

import pytest

import gangproof
from gangproof.cli import run
from gangproof.placements.over_time.answer import columns
from gangproof.placements.policy_grid import settings_of
from tests.gangproof.placements.test_policies_and_seeds import JOBS, NODES, answer
from tests.helpers.gangproof.answers import printed

SWF = """\
; MaxNodes: 4
; MaxProcs: 8 (6 2)
1 0 -1 100 6 -1 -1 6 100 -1 1 1 1 -1 -1 -1 -1 -1
2 10 -1 50 8 -1 -1 8 50 -1 1 1 1 -1 -1 -1 -1 -1
3 20 -1 30 2 -1 -1 2 30 -1 1 1 1 -1 -1 -1 -1 -1
"""


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    other = "id,at,run,g,c\n=1+1,0,100,6,6\nb,10,50,8,8\nc,20,30,2,2\nd,30,5,0,1\n"
    for name, text in {"a.swf": SWF, "jobs.csv": JOBS, "nodes.csv": NODES, "other.csv": other}.items():
        Path(name).write_text(text)


OTHER = "other.csv --nodes 2:gpu=4 --column name=id,arrival=at:s,duration=run:s --column total_gpus=g,total_cpus=c"


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("arguments", "starts", "skipped"),
    [
        ("a.swf", [0, 100, 20], 0),
        ("--trace a.swf", [0, 100, 20], 0),
        ("a.swf --nodes 1:cpu=8 --nodes 3:cpus=2", [0, 10, 60], 0),
        (OTHER, [0, 100, 20], 1),
    ],
)
def test_a_trace_needs_no_cluster(capsys, arguments, starts, skipped):
    found = answer(capsys, f"simulate {arguments} --policy easy".split(), "simulate_cluster")
    assert ([job["start"] // 1000 for job in found["jobs"]], found["skipped_rows"]) == (starts, skipped)


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ("", "Missing argument"),
        ("jobs.csv", "--nodes"),
        ("nodes.csv --trace jobs.csv --nodes 1:gpu=4", "--nodes"),
        ("jobs.csv --nodes 4", "gpu=8"),
        ("jobs.csv --nodes 1:gpu=many", "many"),
        ("jobs.csv --nodes 1:gpu=4,memory=64", "bytes"),
        ("jobs.csv --nodes 1:cpu=4", "only for gpu"),
        ("jobs.csv --nodes 9999999999:gpu=4", "at most"),
        ("a.swf --jobs-csv a.swf", "overwritten"),
        ("a.swf --log out --gantt out", "twice"),
        ("a.swf --policy first-fit --gantt out", "one run"),
        ("a.swf --policy easy:a=1..99:b=1..99", "combinations"),
        ("a.swf --policy easy:backfill=none,rule=best-fit", "colons"),
        ("a.swf --policy easy:backfil=none", "backfil"),
        ("a.swf --policy optimal:a=1", "optimal"),
    ],
)
def test_a_mistake_gets_one_message(capsys, arguments, error):
    assert run(f"simulate --policy easy {arguments}".split()) == 2
    assert error in capsys.readouterr().err


@pytest.mark.extended
@pytest.mark.parametrize("workers", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_a_grid_has_a_row_for_each_setting(capsys, workers):
    arguments = f"simulate {OTHER} --policy easy:backfill=none,any --policy first-fit:strict=true --jobs-csv out.csv"
    found = answer(capsys, f"{arguments} --workers {workers}".split(), "simulate_comparison")["policies"]
    assert [(row["options"], row["strict"], round(3 * row["wait_ms"]["mean"])) for row in found] == [
        ({"backfill": "none"}, False, 220_000),
        ({"backfill": "any"}, False, 90_000),
        ({}, True, 220_000),
    ]
    jobs = list(csv.DictReader(Path("out.csv").read_text().splitlines()))
    assert [(j["policy"], j["name"]) for j in jobs] == [(row["label"], n) for row in found for n in ("'=1+1", "b", "c")]


def test_own_options_replace_the_common_ones():
    policies = ["easy", ("easy", {"backfill": "any"})]
    rows = gangproof.compare_over_time("a.swf", policies, options={"backfill": "none"}).policies
    assert [row.wait.mean for row in rows] == [Fraction(220_000, 3), 30_000]


def test_the_last_of_a_repeated_option_applies_with_a_warning(capsys):
    assert run(["simulate", "a.swf", "--policy=easy", "--option=backfill=none", "--option=backfill=any"]) == 0
    out, err = capsys.readouterr()
    assert "backfill=any" in out
    assert "backfill=none" in err


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("a.py:f:n=1..2:b=true", [("a.py:f", {"n": 1, "b": True}), ("a.py:f", {"n": 2, "b": True})]),
        (r"volcano:actions=a\,b", [("volcano", {"actions": "a,b"})]),
        ("exec:run a:b=1,2", [("exec:run a:b=1,2", {})]),
        ("seed=1/a.py:f", [("seed=1/a.py:f", {})]),
    ],
)
def test_options_are_told_from_the_name_of_a_policy(text, expected):
    assert settings_of(text) == expected


def test_an_oversized_job_has_a_reason_and_costs_no_column(capsys):
    Path("big.csv").write_text("id,at,run,g\na,0,100,4\nb,10,5,4\nbig,20,30,8\n")
    common = "simulate big.csv --nodes 1:gpu=4 --column name=id,arrival=at:s,duration=run:s,gpus=g --jobs-csv out.csv"
    run(f"{common} --policy shortest-remaining-time".split())
    text = capsys.readouterr().out
    assert ("1 preemption" in text, "restart" in text) == (True, False)
    rows = csv.DictReader(Path("out.csv").read_text().splitlines())
    assert ["larger than any node" in row["reason"] for row in rows] == [False, False, True]
    run(f"{common} --policy shortest-remaining-time --policy optimal".split())
    text = capsys.readouterr().out
    assert all(name in text for name in ("slowdown", "p99 wait", "never start"))
    assert max(map(len, text.splitlines())) <= 80


def test_the_range_of_an_unproved_gap_contains_the_true_gap():
    proved, rough = (
        gangproof.compare_over_time("jobs.csv", ["easy", "optimal"], nodes="1:gpu=4", time_limit=t) for t in (60, 0)
    )
    assert proved.policies[0].least_gap == proved.policies[0].gap
    low, high = map(float, columns(rough)[1][0][-1].split(" to "))
    assert low <= 100 * proved.policies[0].gap.mean <= high
    assert max(map(len, printed(rough).splitlines())) <= 80


def test_a_policy_whose_jobs_resume_may_beat_the_optimum_and_has_no_gap():
    from gangproof.placements.figures.over_time import _spans

    Path("jobs.csv").write_text("name,arrival_s,duration_s,gpus,priority_value\nlong,0,100,1,0\nshort,50,10,1,1\n")
    Path("s.json").write_text('{"gangproof": "simulation/v1", "preemption": {"resume": true}}')
    own, best = gangproof.compare_over_time(
        "jobs.csv", ["kubernetes", "optimal"], nodes="1:gpu=1", settings="s.json"
    ).policies
    assert own.completion.mean < best.completion.mean == 80_000
    assert own.gap is own.least_gap is None
    _, (jobs, starts, ends) = _spans(own.first.run.jobs, 0, 10**6)
    assert (jobs.tolist(), (ends - starts).tolist()) == ([0, 0, 1], [50_000, 50_000, 10_000])


def test_a_simulation_calls_processors_cpu(capsys):
    run(["simulate", "a.swf", "--nodes", "1:cpu=8"])
    text = capsys.readouterr().out
    assert "cpu" in text
    assert "vcore" not in text
