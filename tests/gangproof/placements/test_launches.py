"""Ray's autoscaler beside the optimum, in `compare`, `place` and `review`."""

import itertools
import json
import random
from collections import Counter
from fractions import Fraction

import pytest
from click.testing import CliRunner

import gangproof
from gangproof.cli import cli
from gangproof.review.build import review
from gangproof.runtime.errors import UsageError
from reference.errors import InputError
from tests.helpers.samples import example_count

SIZES = {"small": {"resources": {"CPU": 8}, "max_workers": 12}, "huge": {"resources": {"CPU": 64}, "max_workers": 2}}
AWS = {"provider": {"type": "aws"}}
G5 = {"resources": {}, "max_workers": 4, "node_config": {"InstanceType": "g5.2xlarge"}}


@pytest.fixture
def files(tmp_path):
    def write(types, *documents, **settings):
        cluster = {
            "max_workers": 20,
            "head_node_type": "head",
            "available_node_types": {"head": {"resources": {"CPU": 0}}, **types},
            **settings,
        }
        paths = [tmp_path / "cluster.yaml", *(tmp_path / f"{number}.json" for number in range(len(documents)))]
        paths[0].write_text("".join(f"{key}: {json.dumps(value)}\n" for key, value in cluster.items()))
        for path, document in zip(paths[1:], documents, strict=True):
            path.write_text(json.dumps(document))
        return list(map(str, paths))

    return write


def demand(count, **resources):
    return {"requests": [{"resources": resources, "count": count}]}


def gpus(most):
    return {"gpu": {"resources": {"CPU": 16, "GPU": 8}, "max_workers": most}}


def running(count, **fields):
    return {"instances": [{"type": "head", "head": True}, *[{"type": "gpu", **fields}] * count]}


@pytest.mark.extended
def test_an_oversized_node_falls_short_in_every_command(files):
    paths = files(SIZES, demand(5, CPU=8))
    compared = gangproof.to_json(gangproof.compare(paths))
    (ray,) = compared["policies"]
    assert ray["launches"] == {"nodes": {"huge": 1}, "resources": {"CPU": 64}, "idle": {"CPU": 24}, "cost": None}
    assert (ray["gap"], ray["shortfall"]) == (0, {"objective": "launched vcore", "ray": 64_000, "best": 40_000})
    best = {"nodes": {"small": 5}, "resources": {"CPU": 40}, "idle": {"CPU": 0}, "cost": None}
    assert compared["optimal"]["launches"] == gangproof.to_json(gangproof.place(paths))["launches"] == best
    placed = review(*paths).placed
    assert (placed.falls_short, placed.solution.launched) == (True, {"small": 5})
    for command, nodes in (("compare", "5 small"), ("place", "5 of type small")):
        printed = CliRunner().invoke(cli, [command, *paths], standalone_mode=False)
        assert printed.return_value == 0
        assert nodes in printed.stdout


@pytest.mark.parametrize(("huge", "launched", "cost"), [(3.2, {"small": 5}, 2), (1.5, {"huge": 1}, 1.5)])
def test_prices_decide(files, huge, launched, cost):
    found = gangproof.compare(files(SIZES, demand(5, CPU=8), {"prices": {"small": 0.4, "huge": huge}}))
    assert (found.best_launches.nodes, found.best_launches.cost) == (launched, cost)
    assert found.launches.cost == Fraction(str(huge))
    assert (found.shortfall is None) == ("huge" in launched)


@pytest.mark.parametrize("prices", [{"small": 1}, {"small": 1, "huge": -1}, {"small": 1, "huge": 1, "tiny": 1}, [1]])
def test_bad_prices_are_refused(files, prices):
    with pytest.raises(InputError, match="prices"):
        gangproof.compare(files(SIZES, demand(5, CPU=8) | {"prices": prices}))


def test_other_policies_do_not_apply(files):
    with pytest.raises(UsageError, match="only policy"):
        gangproof.compare(files(SIZES, demand(5, CPU=8)), ["volcano"])


def test_the_optimum_keeps_the_maximum_of_the_cluster(files):
    found = gangproof.compare(files(SIZES, demand(10, CPU=8), max_workers=3))
    assert (found.proven, found.best_launches.nodes) == (True, {"huge": 1, "small": 2})


@pytest.mark.parametrize(
    ("share", "count", "by_ray", "nodes"), [(0.6, 13, 8, 2), (0.6, 15, 15, 2), (0.3333, 24, 24, 1), (0.3334, 17, 16, 2)]
)
def test_a_share_stays_on_one_gpu(files, share, count, by_ray, nodes):
    paths = files(gpus(5), demand(count, GPU=share))
    found = gangproof.compare(paths)
    assert found.refusals == found.solution.refusals == ()
    assert len(found.placement.admitted) == by_ray
    assert (found.solution.objective.weight, found.best_launches.nodes) == (count, {"gpu": nodes})
    assert sum(pending.minimum for pending in gangproof.explain_pending(paths).pending) == count - by_ray


@pytest.mark.parametrize(("bundles", "admitted"), [(8, 1), (9, 0)])
def test_the_shares_of_a_packed_group_need_gpus_of_one_node(files, bundles, admitted):
    group = {"id": "pg", "strategy": "STRICT_PACK", "bundles": [{"GPU": 0.6}] * bundles}
    found = gangproof.compare(files(gpus(5), {"gangs": [group]}))
    assert found.refusals == found.solution.refusals == ()
    assert len(found.placement.admitted) == found.solution.bound == admitted


@pytest.mark.parametrize("nodes", [0, 2])
@pytest.mark.parametrize(
    "asked", [demand(80, GPU=0.2), demand(320, CPU=0.1), demand(16, GPU=1, CPU=0.3)], ids=["gpu", "cpu", "loose"]
)
def test_what_fills_the_nodes_exactly_starts(files, nodes, asked):
    paths = files(gpus(2), running(nodes) | asked)
    assert gangproof.explain_pending(paths).pending == ()
    found = gangproof.compare(paths)
    assert (found.placement.pending, found.shortfall, found.proven) == ({}, None, True)


@pytest.mark.parametrize("share", [1 / 6, 0.16667])
def test_a_share_is_cut_to_ten_thousandths(files, share):
    group = {"id": "pg", "strategy": "PACK", "bundles": [{"GPU": share}] * 48}
    for asked in (demand(48, GPU=share), {"gangs": [group]}):
        paths = files(gpus(1), running(1) | asked)
        assert gangproof.explain_pending(paths).pending == ()
        assert gangproof.compare(paths).placement.pending == {}


def test_a_group_that_fills_a_running_node_starts(files):
    group = {"id": "pg", "strategy": "PACK", "bundles": [{"GPU": 0.2}] * 40}
    paths = files(gpus(1), running(1) | {"gangs": [group]})
    assert gangproof.explain_pending(paths).pending == ()
    assert {check.outcome.name for check in review(*paths).checks} == {"HOLDS"}


def test_one_request_more_than_fits_waits(files):
    (pending,) = gangproof.explain_pending(files(gpus(2), running(2) | demand(81, GPU=0.2))).pending
    assert pending.minimum == 1


@pytest.mark.parametrize(
    ("kind", "settings"),
    [
        (G5, AWS),
        (G5 | {"resources": {"CPU": 8}}, AWS),
        ({"max_workers": 4, "node_config": {"machineType": "g2-standard-8"}}, {"provider": {"type": "gcp"}}),
    ],
)
def test_resources_that_come_from_the_instance_type_are_unknown(files, kind, settings):
    paths = files({"gpu": kind}, demand(2, CPU=4, GPU=1) | {"constraints": demand(1, GPU=1)["requests"]}, **settings)
    assert {pending.outlook.value for pending in gangproof.explain_pending(paths).pending} == {"unknown"}
    assert "VIOLATED" not in {check.outcome.name for check in review(*paths).checks}
    assert "GPU under `resources`" in gangproof.compare(paths).doubts["the node types"]
    for command in ("compare", "place"):
        assert CliRunner().invoke(cli, [command, *paths], standalone_mode=False).return_value == 3
    assert not gangproof.compare(paths)
    assert "to do better, but the input says too little" in " ".join(gangproof.review_cluster(*paths).text().split())


def test_a_running_node_shows_the_resources_of_its_type(files):
    state = running(1, total={"CPU": 8, "GPU": 1, "node:10.0.0.2": 1})
    found = gangproof.compare(files({"gpu": G5}, state | demand(3, CPU=4, GPU=1), **AWS))
    assert (found.doubts, found.launches.nodes, found.launches.resources) == ({}, {"gpu": 2}, {"GPU": 2, "CPU": 16})


def test_gcp_does_not_fill_in_what_a_running_node_shows(files):
    kind = {"resources": {"CPU": 8}, "max_workers": 4, "node_config": {"machineType": "g2-standard-8"}}
    state = running(1, total={"CPU": 8, "GPU": 1})
    group = {"id": "pg", "strategy": "PACK", "bundles": [{"CPU": 4, "GPU": 1}] * 3}
    paths = files({"gpu": kind}, state | {"gangs": [group]}, provider={"type": "gcp"})
    assert {pending.outlook.value for pending in gangproof.explain_pending(paths).pending} == {"unknown"}
    assert "GPU under `resources`" in gangproof.compare(paths).doubts["the node types"]


def test_declared_zeros_and_other_providers_are_believed(files):
    for kind, settings in ((G5 | {"resources": {"CPU": 8, "GPU": 0}}, AWS), (G5, {"provider": {"type": "local"}})):
        (pending,) = gangproof.explain_pending(files({"gpu": kind}, demand(1, GPU=1), **settings)).pending
        assert pending.outlook.value == "never"


def most_served(asks, nodes):
    """Return the most requests that fit. A request is (CPUs, tenths of a GPU), and a node (CPUs, tenths by GPU)."""
    if not asks:
        return 0
    (cpus, share), *others = asks
    best = most_served(others, nodes)
    for number, (free, cards) in ((nodes.index(node), node) for node in set(nodes) if node[0] >= cpus):
        for card in {card for card in cards if card >= share} if share else [None]:
            left = list(cards)
            if share:
                left[left.index(card)] -= share
            after = [*nodes[:number], (free - cpus, tuple(sorted(left))), *nodes[number + 1 :]]
            best = max(best, 1 + most_served(others, after))
    return best


@pytest.mark.extended
@pytest.mark.parametrize(
    "seeds", [range(30), pytest.param(range(30, example_count(100, full=400)), marks=pytest.mark.slow)], ids=str
)
def test_the_best_launches_are_those_of_enumeration(files, seeds):
    for seed in seeds:
        print("seed", seed)
        chance = random.Random(seed)
        sizes = {name: (chance.choice((2, 4, 8)), chance.randint(0, 2)) for name in "abc"}
        asks = chance.choices([(chance.randint(1, 4), chance.choice((0, 2, 4, 6, 10))) for _ in range(3)], k=5)
        most = chance.randint(1, 4)
        outcomes = []
        for counts in (counts for counts in itertools.product(range(3), repeat=3) if sum(counts) <= most):
            nodes = [size for size, count in zip(sizes.values(), counts, strict=True) for _ in range(count)]
            served = most_served(asks, [(cpus, (10,) * cards) for cpus, cards in nodes])
            outcomes.append((-served, sum(cards for _, cards in nodes), sum(cpus for cpus, _ in nodes), len(nodes)))
        types = {
            name: {"resources": {"CPU": cpus, "GPU": cards}, "max_workers": 2} for name, (cpus, cards) in sizes.items()
        }
        requests = [
            {"resources": {"CPU": cpus, "GPU": share / 10}, "count": count}
            for (cpus, share), count in Counter(asks).items()
        ]
        paths = files(types, {"requests": requests}, max_workers=most)
        found = gangproof.compare(paths, time_limit=600)

        def outcome(placement, launches):
            amounts = (launches.resources.get(name, 0) for name in ("GPU", "CPU"))
            return -len(placement.admitted), *amounts, sum(launches.nodes.values())

        assert found.proven
        assert found.refusals == found.solution.refusals == ()
        assert outcome(found.solution.placement, found.best_launches) == min(outcomes)
        assert (found.shortfall is None) == (outcome(found.placement, found.launches) == min(outcomes))
        waiting = sum(pending.minimum for pending in gangproof.explain_pending(paths).pending)
        assert waiting == len(found.placement.pending)


def test_another_cluster_file_has_a_row_and_an_optimum_of_its_own(files, tmp_path):
    edited = files({"huge": SIZES["huge"], "medium": {"resources": {"CPU": 40}, "max_workers": 1}}, demand(5, CPU=8))
    alone = gangproof.compare(edited)
    tuned = (tmp_path / "cluster.yaml").rename(tmp_path / "tuned.yaml")
    paths = files(SIZES, demand(5, CPU=8))
    result = gangproof.compare(paths, ["ray", f"ray:config={tuned}"])
    before, after = gangproof.to_json(result)["policies"]
    assert (before["launched"], after["launched"], after["shortfall"]) == ({"huge": 1}, {"medium": 1}, None)
    assert result.others[0].placement == alone.placement
    assert after["own_optimum"]["launches"] == gangproof.to_json(alone)["optimal"]["launches"]
    assert "1 medium" in result._repr_html_()
    with pytest.raises(InputError, match=r"0\.json"):
        gangproof.compare(paths, f"ray:config={paths[1]}")
    with pytest.raises(UsageError, match="seed"):
        gangproof.compare(paths, "ray:seed=1")
