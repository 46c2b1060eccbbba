"""A score becomes a policy that keeps every rule of the packers' loop."""

import random
from dataclasses import replace

import pytest

import gangproof
from gangproof import Queue, Resources
from gangproof.runtime.errors import UserError
from tests.helpers.paths import ROOT

EXAMPLE = ROOT / "examples/job-table"
NODES = ["3:gpu=8,cpu=96,memory=768Gi", "2:gpu=4,cpu=31.5,memory=250G", "1:cpu=64,memory=256Gi"]


@gangproof.by_score
def best_fit(request, free, node):
    """Like the bundled rule, it rounds each share down to millionths."""
    return -sum((free[name] - request[name]) * 10**6 // size for name, size in node.capacity.items() if size)


def random_jobs(seed):
    chance = random.Random(seed)
    return [
        {
            "name": f"job{number}",
            "arrival_s": number * 10,
            "duration_s": chance.randint(20, 300),
            "members": chance.choice((1, 1, 2, 4)),
            "gpus": chance.choice((0, 0.3, 0.6, 1, 2, 4)),
            "cpus": chance.choice((0.5, 4, 12, 30)),
            "memory_gib": chance.randint(1, 200),
        }
        for number in range(25)
    ]


@pytest.mark.parametrize("seed", range(10))
def test_a_score_that_restates_best_fit_places_exactly_like_it(seed):
    own, bundled = (gangproof.schedule(random_jobs(seed), policy, nodes=NODES) for policy in (best_fit, "best-fit"))
    assert own.placement == bundled.placement


@pytest.mark.extended
def test_it_also_simulates_and_ranks_like_best_fit(tmp_path):
    jobs = random_jobs(0)
    trace = tmp_path / "jobs.csv"
    trace.write_text("".join(",".join(map(str, row)) + "\n" for row in (jobs[0], *map(dict.values, jobs))))
    own, bundled = (gangproof.simulate_cluster(trace, policy=policy, nodes=NODES) for policy in (best_fit, "best-fit"))
    assert own.run.metrics == bundled.run.metrics
    first, second = gangproof.rank(EXAMPLE / "jobs.csv", [best_fit, "best-fit"], nodes=NODES, samples=2).policies
    assert first.samples == second.samples


def test_a_score_that_spreads_still_keeps_racks_and_quotas():
    spread = gangproof.by_score(lambda request, free: free["gpu"])
    jobs = [{"name": name, "members": 2, "gpus": 2, "topology": "rack"} for name in "ab"]
    cluster = gangproof.schedule(jobs, spread, nodes=[{"gpus": 8, "rack": rack} for rack in "xyxy"]).snapshot
    limited = Queue("root", Resources(gpu=6000), children=[Queue("root.default")])
    result = gangproof.schedule(replace(cluster, queues=limited), spread)
    assert [row["nodes"] for row in result.rows] == ["node-1 node-3", ""]


@pytest.mark.slow
def test_a_score_in_a_file_passes_the_generated_tests():
    assert gangproof.fuzz(f"{EXAMPLE}/score.py", clusters=40)


@pytest.mark.parametrize(
    ("score", "message"),
    [
        (lambda request, free: free["gpus"], "a score sees gpu, cpu, memory"),
        (lambda request, free: None, "expected a number"),
        (lambda request, free: float("nan"), "expected a number"),
        (lambda free: 0, r"\(request, free\)"),
    ],
)
def test_a_wrong_score_gets_a_message(score, message):
    with pytest.raises((UserError, gangproof.PolicyError), match=message):
        gangproof.schedule(random_jobs(0), gangproof.by_score(score), nodes=NODES)


def test_a_score_given_as_a_policy_is_told_how_to_become_one():
    with pytest.raises(UserError, match="by_score"):
        gangproof.schedule(random_jobs(0), lambda request, free: 0, nodes=NODES)
