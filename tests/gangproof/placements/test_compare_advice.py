"""The advice of a comparison can be followed from its text, and a worst case can be repeated."""

import dataclasses
import json
import pickle
import shlex
from fractions import Fraction

import pytest

import gangproof as gp
from gangproof.cli import run
from solver_placement.comparison import smallest_cases
from tests.helpers.gangproof.answers import printed

BADLY_PACKED = [{"name": "tune", "members": 2, "gpus": 2, "cpus": 8}, {"name": "train", "gpus": 8, "cpus": 8}]
ONLY_TIES = [{"name": "one", "gpus": 1}, {"name": "two", "gpus": 2}, {"name": "whole", "gpus": 8}]


def words(result, **options):
    return " ".join(printed(result, **options).split())


def on_slurm(tmp_path, nodes, running, waiting):
    """``running`` has the GPUs on each node, and the numbers of the nodes. ``waiting`` is a number of whole nodes."""
    jobs = ["JOBID|STATE|NODES|TRES_ALLOC|TRES_PER_NODE|NODELIST(REASON)"]
    jobs.append(f"99|PENDING|{waiting}|cpu={waiting},node={waiting},gres/gpu={8 * waiting}|gres:gpu:8|(Resources)")
    for number, (gpus, hosts) in enumerate(running, 101):
        tres = f"cpu={len(hosts)},node={len(hosts)},gres/gpu={gpus * len(hosts)}"
        jobs.append(f"{number}|RUNNING|{len(hosts)}|{tres}|gres:gpu:{gpus}|{','.join(f'n{i}' for i in hosts)}")
    (tmp_path / "squeue.txt").write_text("\n".join(jobs) + "\n")
    table = [{"name": f"n{number}", "gpus": 8, "cpus": 64} for number in range(nodes)]
    return gp.compare(tmp_path / "squeue.txt", "best-fit", nodes=table)


def requeued(result):
    return gp.to_json(result)["policies"][0]["stranded"]["jobs_to_requeue"]


def test_small_jobs_are_requeued_instead_of_a_part_of_a_wide_one(tmp_path):
    result = on_slurm(tmp_path, 6, [(4, [0, 1, 2, 3]), (2, [4]), (2, [4]), (2, [5]), (2, [5])], waiting=1)
    assert requeued(result) in (["102", "103"], ["104", "105"])
    assert "work that uses 4 GPUs" in words(result)
    stranded = gp.to_json(result)["policies"][0]["stranded"]
    assert len(stranded["moves"]) == stranded["fewest_moves"] == 1
    assert sorted(move["pod"] for move in stranded["advised_plan"]["moves"]) == requeued(result)


@pytest.mark.parametrize("column", ["BATCH_FLAG", "REQUEUE"])
def test_a_job_that_slurm_refuses_to_requeue_stays(tmp_path, column):
    rows = [
        f"JOBID|STATE|NODES|TRES_ALLOC|{column}|NODELIST",
        "1|RUNNING|1|cpu=1,node=1,gres/gpu=1|0|n0",
        "2|RUNNING|1|cpu=1,node=1,gres/gpu=4|1|n1",
        "3|PENDING|1|cpu=1,node=1,gres/gpu=8|1|",
    ]
    (tmp_path / "squeue.txt").write_text("\n".join(rows) + "\n")
    nodes = [{"name": name, "gpus": 8, "cpus": 64} for name in ("n0", "n1")]
    assert requeued(gp.compare(tmp_path / "squeue.txt", "best-fit", nodes=nodes)) == ["2"]


@pytest.mark.parametrize("columns", [(), ("BATCH_FLAG",), ("REQUEUE",), ("BATCH_FLAG", "REQUEUE")])
def test_advice_says_when_it_is_unknown_whether_slurm_requeues(tmp_path, columns):
    rows = ["|".join(["JOBID|STATE|NODES|TRES_ALLOC|NODELIST", *columns])]
    for name, gpus, host in ((1, 1, "n0"), (2, 4, "n1"), (3, 8, "")):
        state = "RUNNING" if host else "PENDING"
        rows.append(f"{name}|{state}|1|cpu=1,node=1,gres/gpu={gpus}|{host}" + "|1" * len(columns))
    (tmp_path / "squeue.txt").write_text("\n".join(rows) + "\n")
    nodes = [{"name": name, "gpus": 8, "cpus": 64} for name in ("n0", "n1")]
    result = gp.compare(tmp_path / "squeue.txt", "best-fit", nodes=nodes)
    is_known = len(columns) == 2
    assert ("Requeue 1. " if is_known else "Requeue 1, if Slurm allows") in words(result)
    assert ("BatchFlag" in json.dumps(gp.to_json(result)["caveats"])) != is_known


@pytest.mark.parametrize(
    ("columns", "ids"),
    [
        ("JOBID", ("1+0", "1+1", "3", "4")),
        ("JOBID|HET_JOB_ID", ("1|1", "2|1", "3|N/A", "4|N/A")),
        ("JOBID|HET_JOB_ID|HET_JOB_OFFSET", ("1|1|0", "2|1|1", "3|N/A|N/A", "4|N/A|N/A")),
    ],
)
def test_a_component_of_a_heterogeneous_job_is_not_requeued(tmp_path, columns, ids):
    """To requeue the component of 1 GPU would stop 9."""
    rows = [f"{columns}|STATE|NODES|TRES_ALLOC|NODELIST"]
    for name, gpus, host in zip(ids, (1, 8, 4, 8), ("n0", "n2", "n1", ""), strict=True):
        rows.append(f"{name}|{'RUNNING' if host else 'PENDING'}|1|cpu=1,node=1,gres/gpu={gpus}|{host}")
    (tmp_path / "squeue.txt").write_text("\n".join(rows) + "\n")
    nodes = [{"name": f"n{number}", "gpus": 8, "cpus": 64} for number in range(3)]
    assert requeued(gp.compare(tmp_path / "squeue.txt", "best-fit", nodes=nodes)) == ["3"]


def test_rows_that_overfill_a_node_do_not_count_again_beside_its_use():
    jobs = [{"name": name, "gpus": 8, "nodes": host} for name, host in (("a", "n1"), ("b", "n1"), ("c", ""))]
    nodes = [{"name": "n1", "gpus": 8, "used_gpus": 8}, {"name": "n2", "gpus": 8, "used_gpus": 0}]
    placement = gp.schedule(jobs, "first-fit", nodes=nodes).placement
    assert (list(placement.admitted), list(placement.pending)) == (["c"], [])


def test_a_wide_job_that_must_move_counts_in_full(tmp_path):
    result = on_slurm(tmp_path, 4, [(4, [0, 1]), (3, [2, 3])], waiting=1)
    assert requeued(result) == ["102"]
    assert "work that uses 6 GPUs" in words(result)


@pytest.mark.extended
def test_every_job_to_requeue_is_listed(tmp_path):
    result = on_slurm(tmp_path, 12, [(1, [node]) for node in range(12)], waiting=10)
    assert len(requeued(result)) == 10
    assert all(f" {job} from n" in words(result, verbose=True) for job in requeued(result))


@pytest.mark.extended
def test_every_batch_of_a_table_has_its_cordons():
    jobs = [{"name": f"job{node}", "members": 1, "gpus": 1, "nodes": f"n{node}"} for node in range(4)]
    jobs.append({"name": "big", "members": 3, "gpus": 8, "nodes": ""})
    result = gp.compare(jobs, "best-fit", nodes=[{"name": f"n{node}", "gpus": 8} for node in range(4)])
    text = words(result, verbose=True)
    assert len(result.plans["best-fit"].cordoned) == 3
    for batch in result.plans["best-fit"].turns:
        assert f"{', '.join(batch.cordoned)} cordoned, evict {', '.join(batch.pods)}" in text
    assert "stop work that uses 3 GPUs" in text


@pytest.mark.parametrize(
    ("job", "expected"),
    [
        ({"members": 3, "gpus": 8, "cpus": 1}, ("gpu", 24_000, 16_000)),
        ({"members": 3, "gpus": 1, "cpus": 8}, ("cpu", 24_000, 20_000)),
        ({"members": 3, "gpus": 5, "cpus": 1}, ("gpu", 15_000, 16_000)),
        ({"members": 2, "gpus": 8, "cpus": 1, "node_selector": "model=a"}, ("gpu", 16_000, 8_000)),
    ],
)
def test_a_shortage_has_its_resource_and_amounts(job, expected):
    nodes = tuple(gp.Node(name, gp.Resources(gpu=8000, vcore=10_000), {"model": name}) for name in "ab")
    cluster = gp.Cluster(nodes, gp.Queue("root", children=(gp.Queue("root.default"),)), ())
    result = gp.compare([{"name": "big", **job}], "best-fit", nodes=cluster)
    deficit = result.comparison.policies[0].deficit
    assert (deficit.resource, deficit.needed, deficit.idle) == expected
    assert f"{deficit.idle // 1000} {deficit.resource.upper()}s" in words(result).partition("Why:")[2]


@pytest.mark.extended
def test_all_policies_get_a_headline_each_setting_and_one_table():
    result = gp.compare(BADLY_PACKED, "all", nodes="2:gpu=8,cpu=96")
    lines = printed(result).splitlines()
    assert len(lines) <= 35
    assert "8 GPUs" in lines[0]
    assert sum(line.startswith("---") for line in lines) == 1
    text = words(result)
    assert text.count("What is lost") == 1
    advised = [trials.best.policy for trials in result.settings.values() if trials.best]
    assert len(advised) == 5
    assert all(f"--policy {policy}" in text for policy in advised)
    assert all(policy.name in text.rpartition("---")[2] for policy in result.comparison.policies)


def test_the_headline_does_not_reassure_about_a_lucky_tie():
    result = gp.compare(ONLY_TIES, ["kubernetes", "best-fit"], nodes="2:gpu=8")
    kubernetes, best_fit = " ".join(printed(result).split("\n\n")[0].split()).split(". ")
    assert not result.comparison.policies[0].gap
    assert "ties" in kubernetes
    assert "best-fit loses nothing" in best_fit


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue"])
def test_a_worst_case_draws_ties_and_its_command_repeats_it(policy, tmp_path, capsys):
    (ranked,) = gp.rank(ONLY_TIES, policy, nodes="4:gpu=8", samples=6, worst_case=tmp_path, steps=20).policies
    assert ranked.worst_case.loss >= ranked.worst_loss > 0
    assert run([*shlex.split(ranked.worst_case.command)[1:], "--json", "--placements"]) == 0
    admitted = json.loads(capsys.readouterr().out)["policies"][0]["admitted"]
    sizes = {job.name: job.placeholder_ask["gpu"] for job in gp.load(ranked.worst_case.file).cluster.applications}
    assert 1 - Fraction(sum(map(sizes.get, admitted)), sum(sizes.values())) == ranked.worst_case.loss


def test_a_worst_case_without_a_ranking_draws_ties_too():
    worst = gp.worst_case(ONLY_TIES, "kubernetes", nodes="2:gpu=8", steps=30)
    again = gp.schedule(worst.cluster, "kubernetes", options={"tie_seed": worst.tie_seed}).placement
    assert worst.loss >= worst.mean_loss > 0
    assert again.admitted == worst.placement.admitted


@pytest.fixture
def searches(monkeypatch):
    """The inputs on which a witness has been sought."""
    inputs = []
    find = smallest_cases.find_witness
    monkeypatch.setattr(
        smallest_cases, "find_witness", lambda *own, **more: inputs.append(own[0]) or find(*own, **more)
    )
    return inputs


@pytest.mark.extended
@pytest.mark.parametrize(
    "read",
    [
        lambda result: result.comparison.witness.policy,
        lambda result: gp.to_json(result)["witness"]["policy"],
        lambda result: pickle.loads(pickle.dumps(result.comparison)).witness.policy,
        lambda result: dataclasses.replace(result.comparison, moves=None).packing_witness.policy,
    ],
)
def test_the_witness_is_sought_once_when_it_is_first_read(read, searches):
    options = {"scoring_strategy": "LeastAllocated"}
    result = gp.compare(BADLY_PACKED, "kubernetes", nodes="2:gpu=8,cpu=96", options=options)
    options["scoring_strategy"] = "MostAllocated"
    assert str(result)
    assert not searches
    assert read(result) == read(result) == "kubernetes"
    assert len(searches) == 1


def test_the_witness_of_a_users_policy_is_sought_at_once(searches):
    gp.compare(BADLY_PACKED, lambda cluster: {}, nodes="2:gpu=8,cpu=96")
    assert searches
