"""Several policies and seeds in `simulate`."""

import json
import statistics
from pathlib import Path

import jsonschema
import pytest

import gangproof
from gangproof.cli import run
from reference.simulation.estimates import Estimate
from tests.helpers.paths import ROOT

NODES = "sn,cpu_milli,memory_mib,gpu,model\nn1,96000,786432,4,V100\n"
JOBS = "name,arrival_ms,duration_ms,members,gpu\nj1,0,100000,4,1000\nj2,1000,10000,2,1000\nj3,2000,10000,2,1000\n"
SPARK = ROOT / "examples" / "spark-gangs"


@pytest.fixture
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("nodes.csv").write_text(NODES)
    Path("jobs.csv").write_text(JOBS)
    return ["simulate", "nodes.csv", "--trace", "jobs.csv"]


def answer(capsys, arguments, schema, status=0):
    assert run([*arguments, "--json"]) == status
    found = json.loads(capsys.readouterr().out)
    jsonschema.validate(found, json.loads((Path(gangproof.__file__).parent / "schemas" / f"{schema}.json").read_text()))
    return found


def test_each_policy_gets_a_row_with_its_gap(files, capsys):
    found = answer(capsys, [*files, "--policy", "first-fit", "--policy", "optimal"], "simulate_comparison")
    assert (found["status"], found["completion_bound_ms"]) == ("optimal", 44_000)
    rows = [(row["policy"], round(row["completion_ms"]["mean"]), row["gap"]["mean"]) for row in found["policies"]]
    assert rows == [("first-fit", 105_667, pytest.approx(317 / 132 - 1)), ("optimal", 44_000, 0)]


def test_an_optimum_that_is_not_proved_has_status_3_and_a_bound(files, capsys):
    found = answer(capsys, [*files, "--policy", "optimal", "--time-limit", "1e-9"], "simulate_cluster", 3)
    assert found["status"] == "feasible"
    assert 40_000 <= found["completion_bound_ms"] <= 44_000 < found["completion_ms"]["mean"]


@pytest.mark.extended
def test_starving_jobs_is_shown_and_gets_no_gap(files, capsys):
    Path("jobs.csv").write_text(JOBS + "huge,500,1000,5,1000\n")

    def idle(cluster):
        return {}

    result = gangproof.compare_over_time("nodes.csv", [idle, "optimal"], trace="jobs.csv")
    assert [(row.label, row.never_started.mean, row.gap) for row in result.policies] == [
        ("idle", 4, None),
        ("optimal", 1, Estimate(0, None)),
    ]
    bundle = result._repr_mimebundle_()
    assert bundle["text/html"].count("<img") == 2
    assert max(map(len, bundle["text/plain"].splitlines())) <= 80


@pytest.mark.parametrize(
    "more",
    [
        "--policy optimal --strict",
        "--policy optimal --order size",
        "--policy optimal --option a=1",
        "--policy easy --option backfill=some",
        "--policy easy --time-limit 5",
        "--policy easy --policy best-fit --log log.jsonl",
        "--policy volcano --policy optimal --strict",
        "--policy easy --gpu-type v100",
    ],
)
def test_what_cannot_be_honoured_is_refused(files, capsys, more):
    assert run([*files, *more.split()]) == 2
    assert not capsys.readouterr().out


@pytest.mark.parametrize("policy", ["first-fit", "easy", "optimal", "yunikorn", "volcano", "kubernetes", "fgd"])
def test_three_shares_of_0_6_do_not_fit_on_two_cards(files, policy):
    Path("nodes.csv").write_text(NODES.replace(",4,", ",2,"))
    head = "name,cpu_milli,memory_mib,num_gpu,gpu_milli,creation_time,deletion_time\n"
    Path("jobs.csv").write_text(head + "".join(f"p{i},1000,1024,1,600,0,100\n" for i in range(3)))
    result = gangproof.simulate_cluster("nodes.csv", policy, trace="jobs.csv")
    assert sorted(job.started // 100_000 for job in result.run.jobs) == [0, 0, 1]
    assert not result.caveats


def test_the_pods_of_openb_use_the_gpus_of_kubernetes_nodes(files):
    status = {"allocatable": {"cpu": "8", "memory": "8Gi", "pods": "9", "nvidia.com/gpu": "2"}}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "status": status}
    Path("node.json").write_text(json.dumps(node))
    head = "name,cpu_milli,memory_mib,num_gpu,gpu_milli,creation_time,deletion_time\n"
    Path("jobs.csv").write_text(head + "".join(f"p{i},1000,1024,1,600,0,100\n" for i in range(3)))
    result = gangproof.simulate_cluster("node.json", "first-fit", trace="jobs.csv")
    assert sorted(job.started for job in result.run.jobs) == [0, 0, 100_000]


@pytest.mark.parametrize("others", [["first-fit"], ["easy"]])
def test_the_own_scheduler_gets_the_same_jobs_as_the_others(others):
    rows = gangproof.compare_over_time(SPARK, ["yunikorn-current", *others]).policies
    own, other = ([(job.name, job.job.arrival, job.job.durations) for job in row.first.run.jobs] for row in rows)
    assert own == other


@pytest.mark.extended
@pytest.mark.parametrize("workers", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_seeds_give_the_mean_of_single_runs(workers):
    (row,) = gangproof.compare_over_time(SPARK, "easy", seed=5, seeds=3, workers=workers).policies
    means = [gangproof.simulate_cluster(SPARK, "easy", seed=seed).run.metrics.completion.mean for seed in (5, 6, 7)]
    assert row.completion.mean == sum(means) / 3
    assert row.completion.margin == pytest.approx(4.3027 * statistics.stdev(map(float, means)) / 3**0.5, rel=1e-4)


@pytest.mark.parametrize(("count", "quantile"), [(2, 12.706), (4, 3.182), (5, 2.776), (10, 2.262), (121, 1.980)])
def test_intervals_use_students_t(count, quantile):
    margin = Estimate.of(range(count)).margin
    assert margin == pytest.approx(quantile * statistics.stdev(range(count)) / count**0.5, rel=1e-3)


@pytest.mark.extended
@pytest.mark.parametrize("policy", ["first-fit", "easy"])
def test_the_jobs_of_a_policy_do_not_depend_on_the_other_policies(policy):
    def jobs(*policies):
        rows = gangproof.compare_over_time(ROOT / "examples" / "greedy-loses", policies).job_rows
        return [(row["name"], row["arrival_ms"], row["duration_ms"]) for row in rows if row["policy"] == policy]

    assert len(jobs(policy)) == 2
    assert jobs(policy) == jobs(policy, "yunikorn-current")
