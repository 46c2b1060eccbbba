"""The worst workload is an ordinary input, on which `compare` confirms the loss."""

import json
from dataclasses import replace
from random import Random

import pytest

import gangproof as gp
from bench.worst_cases import CASES, nodes_needed
from gangproof.cli import run
from reference.cluster.features import Feature
from reference.errors import InputError
from reference.strategies.boundaries import build
from reference.strategies.boundaries.shape import Aspect, Shape
from reference.validate import validate
from tests.helpers.gangproof.answers import printed
from tests.helpers.paths import ROOT
from tests.solver_placement.comparison.test_regrets import cluster_of, gangs

pytestmark = pytest.mark.extended

SMALL = cluster_of((6, 6, 6), gangs(2, 4))


def test_the_same_seed_finds_the_same_true_worst_case():
    first, second = (gp.worst_case(SMALL, "first-fit", steps=300, seed=5) for _ in range(2))
    assert first.cluster == second.cluster
    assert first.mean_loss < first.loss == 1  # of 2, 2, 2, 4, 4, 4, and no order loses two
    assert (first.steps, first.is_out_of_time) == (300, False)
    assert first._repr_mimebundle_()


def test_a_policy_of_ones_own_needs_no_encoding():
    result = gp.worst_case(SMALL, lambda cluster: {}, steps=150)
    assert result.loss == result.weight == 9
    assert printed(result)


@pytest.mark.parametrize("example", ["own-scheduler", "spark-gangs", "volcano-weights/after"])
def test_compare_confirms_the_loss_on_the_file(example, tmp_path, capsys):
    file = tmp_path / "worst.json"
    arguments = [
        "compare",
        str(ROOT / "examples" / example),
        "--worst-case",
        str(file),
        "--time-limit",
        "0.5",
        "--json",
    ]
    assert run(arguments) == 0
    found = json.loads(capsys.readouterr().out)
    comparison = gp.compare(file, objectives="admission", witness=False, regrets=False).comparison
    assert comparison.solution.objective.weight == found["weight"]
    assert comparison.policies[0].objective.weight == found["weight"] - found["loss"]


def test_the_planted_placement_keeps_every_rule_that_is_accepted():
    usable = [*(each for each in Aspect if each is not Aspect.PARTLY_PLACED), Feature.TOPOLOGY]
    searched = 0
    for seed in range(20):
        kinds = frozenset(Random(seed).sample(usable, 5))
        try:
            result = gp.worst_case(build(Shape(seed, kinds)), "first-fit", steps=130, time_limit=0.5)
        except InputError:
            continue
        searched += 1
        assert validate(result.cluster, result.planted) == []
        assert len(result.planted.admitted) == len(result.cluster.applications)
    assert searched >= 8


def test_a_rule_that_the_search_cannot_keep_is_refused():
    (gang,) = gangs(2)
    elastic = replace(gang, task_groups=(replace(gang.task_groups[0], size=2),))
    with pytest.raises(InputError, match=Feature.ELASTIC.value):
        gp.worst_case(cluster_of((6,), (elastic,)), "first-fit")


@pytest.mark.slow
@pytest.mark.parametrize(("policy", "sizes", "enough", "known"), CASES)
def test_textbook_inputs_are_rediscovered(policy, sizes, enough, known):
    assert nodes_needed(policy, sizes, enough, seed=0) == known
