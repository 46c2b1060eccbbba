"""The Python API and the command line give the same answers."""

import json
from pathlib import Path

import pytest

import gangproof
from gangproof.cli import run

EXAMPLES = Path(__file__).parents[2] / "examples"
CLUSTERS = [
    "kueue-cohort",
    "podgroup-topology",
    "spark-gangs",
    "stuck-gangs",
    "user-limits",
    "volcano-queues",
    "volcano-weights/after",
]


@pytest.mark.parametrize("example", CLUSTERS)
def test_cluster_functions_agree_with_the_commands(example, capsys):
    path = str(EXAMPLES / example)

    def answer(command):
        run([command, path, "--json"])
        return json.loads(capsys.readouterr().out)

    cluster = gangproof.load(path).cluster
    admitted = list(gangproof.schedule(cluster).placement.admitted)
    assert admitted == answer("schedule")["admitted"]
    assert sorted(gangproof.explain_pending(cluster).starting) == sorted(admitted)
    best, placed = gangproof.place(cluster), answer("place")
    assert (best.objective.weight, best.objective.nodes) == (placed["objective"], placed["nodes_used"])
    assert [each.text for each in best.cluster.caveats] == [each["text"] for each in placed["caveats"]]
    assert gangproof.compare(cluster, quick=True).comparison.solution.bound == answer("compare")["optimal"]["bound"]
    assert [each.why for each in gangproof.lint(path).findings] == [each["why"] for each in answer("lint")["findings"]]


def test_options_can_stand_beside_parameters():
    assert gangproof.check("gang", apps=1, time_limit=60).coverage.distinct_states == 16
    assert gangproof.check("gang", apps=4, max_states=10).outcome.exit_status == 3
    assert gangproof.simulate("gang", apps=1, walks=2, steps=3).steps == 3


def test_version(capsys):
    run(["--version"])
    assert gangproof.__version__ in capsys.readouterr().out.split()
