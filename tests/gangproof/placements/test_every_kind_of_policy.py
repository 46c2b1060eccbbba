"""`compare` and `simulate` answer or refuse clearly, for every example, kind of quota and kind of policy."""

import json
from contextlib import suppress
from random import Random

import pytest

import gangproof as gp
from bench.peers.kueue.clusters import random_cluster
from reference.cluster.features import Feature
from reference.errors import InputError
from reference.strategies.boundaries import build
from reference.strategies.boundaries.shape import Aspect, Shape
from tests.helpers.gangproof.answers import printed
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

EXAMPLES = [
    *("kueue-cohort", "own-scheduler", "podgroup-topology", "spark-gangs"),
    *("stuck-gangs", "user-limits", "volcano-queues", "volcano-weights/after", "predicate-cache", "raycluster"),
]
QUOTAS = [Aspect.QUOTAS, Aspect.MAX_APPLICATIONS, Feature.RESERVED, Feature.USER_LIMITS, Feature.FLAVORS]


def idle(cluster):
    return {}


POLICIES = ["yunikorn", "yunikorn-current", "volcano", "kubernetes", "kueue", "first-fit", "fgd", idle]


def check(cluster, tmp_path):
    for policies in (*([policy] for policy in POLICIES), ["kueue", "first-fit"]):
        result = gp.compare(cluster, policies, time_limit=10, witness=False)
        assert not result.comparison.refused
        assert printed(result)
        for row in gp.to_json(result)["policies"]:
            assert row["worst_gap"] >= row["gap"]
            assert bool(row["regrets"] or row["unexplained"]) == bool(row["gap"])
    (trace := tmp_path / "jobs.csv").write_text(
        "name,arrival_s,duration_s,cpus\na,0,90,1\nb,1,90,2\nc,2,9,2\nd,3,9,1\n"
    )
    for policy in (*POLICIES, "easy"):
        with suppress(InputError):
            assert gp.simulate_cluster(cluster, policy, trace=trace).run.jobs
    with suppress(InputError):
        assert gp.simulate_cluster(cluster, "optimal", trace=trace, time_limit=1).status


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("example", EXAMPLES)
def test_every_example(example, tmp_path):
    check(gp.load(ROOT / "examples" / example), tmp_path)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(1, marks=pytest.mark.extended),
        *(pytest.param(n, marks=pytest.mark.slow) for n in range(2, example_count(4, full=8))),
    ],
)
@pytest.mark.parametrize("quota", QUOTAS, ids=lambda kind: kind.name)
def test_every_kind_of_quota(quota, seed, tmp_path):
    check(build(Shape(seed, frozenset({quota, Aspect.FULL_NODES}))), tmp_path)


@pytest.mark.subset(5)
@pytest.mark.parametrize("seed", [pytest.param(n, marks=[] if n == 2 else pytest.mark.slow) for n in range(20)])
def test_cohorts_with_borrowing_and_lending_limits(seed, tmp_path):
    objects = [each for each in random_cluster(Random(seed)) if seed % 2 or each["kind"] != "Pod"]
    (file := tmp_path / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    check(gp.load(file), tmp_path)
