"""Every objective, with every rule and in every method, against every placement that the validator accepts."""

import random
from collections.abc import Sequence
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.cluster.fewer_features import reduce_to
from solver_placement import explain
from solver_placement.comparison.compare import compare
from solver_placement.explain.constraints import constraints
from solver_placement.explain.edits import all_of
from solver_placement.formulations import layouts
from solver_placement.methods.by_name import METHODS
from solver_placement.objectives.names import OBJECTIVES
from tests.helpers.reference.all_policies import ALL_POLICIES, SUPPORTED_FEATURES
from tests.helpers.samples import example_count
from tests.helpers.solver_placement.every_placement import check_methods, good_placements, tiny

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

DEMANDS = ("one per node", "anti", "affinity", "spread")


def check(chance: random.Random, names: Sequence[str], demands: Sequence[str], methods: Sequence[str]) -> None:
    cluster = tiny(chance, names, demands)
    assert cluster.problems() == []
    good = list(good_placements(cluster, names))
    starts = [chance.choice(good)[1]] if not cluster.node_types and chance.randrange(4) == 3 else []
    check_methods(cluster, names, good, methods, starts)


def check_any(chance: random.Random, methods: Sequence[str]) -> None:
    names = chance.sample(OBJECTIVES, chance.randint(1, 3))
    if "admission" not in names and chance.randrange(3):
        names.insert(0, "admission")
    check(chance, names, chance.sample(DEMANDS, chance.choice((0, 0, 1, 2))), methods)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", OBJECTIVES[1:])
@settings(max_examples=example_count(10))
@given(chance=st.randoms(use_true_random=True))
def test_each_objective(name: str, chance: random.Random) -> None:
    first = name in ("amount", "priority", "guaranteed", "fairness")
    check(chance, (name, "admission") if first else ("admission", name), (), list(METHODS))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("demand", DEMANDS)
@settings(max_examples=example_count(20))
@given(chance=st.randoms(use_true_random=True))
def test_each_inter_pod_rule(demand: str, chance: random.Random) -> None:
    check(chance, ("admission", "nodes"), (demand,), list(METHODS))


@settings(max_examples=example_count(40))
@given(chance=st.randoms(use_true_random=False))
def test_any_objectives_with_any_demands(chance: random.Random) -> None:
    check_any(chance, list(METHODS))


@pytest.fixture
def as_if_large(monkeypatch: pytest.MonkeyPatch) -> None:
    """Nodes are pooled, and windows leave nodes and gangs out, as they do on a large cluster."""
    monkeypatch.setattr(layouts, "MAX_POOL_CELLS", 2)
    monkeypatch.setattr("solver_placement.phases.lexicographic.WINDOW", 1)
    monkeypatch.setattr("solver_placement.phases.windows.MAX_GANGS", 1)


@pytest.mark.usefixtures("as_if_large")
@pytest.mark.parametrize(
    "seeds", [range(60, 100), pytest.param(range(100, example_count(200, full=600)), marks=pytest.mark.slow)], ids=str
)
def test_pools_and_windows(seeds: range) -> None:
    for seed in seeds:
        print("seed", seed)
        check_any(random.Random(-seed - 10_000), ["search"])


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, 2000, 100))
@pytest.mark.subset(3)
def test_many_tiny_inputs(first: int) -> None:
    others = [method for method in METHODS if method != "auto"]
    for seed in range(first, first + 100):
        print("seed", seed)
        check_any(random.Random(seed), ["auto", others[seed % len(others)]])


@pytest.mark.parametrize(
    "seeds", [range(15), pytest.param(range(15, example_count(60, full=150)), marks=pytest.mark.slow)], ids=str
)
def test_comparisons_hold_for_every_rule(seeds: range) -> None:
    """No policy is beyond the bound, and shrinking keeps a cluster well formed."""
    for seed in seeds:
        print("seed", seed)
        chance, policy = random.Random(seed), ("kubernetes", "volcano", "yunikorn")[seed % 3]
        cluster, _ = reduce_to(tiny(chance, (), chance.sample(DEMANDS, 1)), SUPPORTED_FEATURES[policy], policy)
        found = compare(cluster, {policy: ALL_POLICIES[policy]})
        assert not found.refused
        assert (found.witness is None) == (found.policies[0].gap == 0)
        assert found.witness is None or found.witness.cluster.problems() == []


@pytest.mark.parametrize(
    "seeds", [range(40), pytest.param(range(40, example_count(240, full=1000)), marks=pytest.mark.slow)], ids=str
)
def test_explanations_agree_with_enumeration(seeds: range) -> None:
    """A reported blocking set leaves no valid placement."""
    for seed in seeds:
        print("seed", seed)
        chance = random.Random(seed)
        cluster, _ = reduce_to(tiny(chance, (), chance.sample(DEMANDS, 2)), explain.SUPPORTED_FEATURES, "")
        cluster = replace(cluster, applications=cluster.applications[:1])
        found = explain.explain_pending(cluster, "a0", time_limit=600)
        if found.status is not explain.Status.FITS:
            others = [each.lift for each in constraints(cluster, *cluster.applications) if each not in found.blocking]
            for asked in (cluster, all_of(others)(cluster)):
                assert not any(placement.admitted for _, placement in good_placements(asked, ()))
