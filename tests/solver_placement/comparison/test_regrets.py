"""The regrets of a policy equal those that the plain CP-SAT model finds, one decision at a time."""

from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import given, settings

import gangproof as gp
from reference.cluster import RunningPod
from reference.strategies.contended import contended_clusters
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.regrets import Mistake, find_regrets, order_of_submission
from tests.helpers.samples import example_count
from tests.test_greedy_against_optimal import plain_optimum

QUEUES = gp.QueueTree(gp.Queue("root", children=(gp.Queue("root.a"),)))


def gangs(*sizes, **more):
    return tuple(
        gp.Application(f"g{number}", "root.a", (gp.TaskGroup("w", 1, gp.Resources(vcore=size)),), number, **more)
        for number, size in enumerate(sizes)
    )


def cluster_of(capacities, applications):
    nodes = tuple(gp.Node(f"n{number}", gp.Resources(vcore=size)) for number, size in enumerate(capacities))
    return gp.Cluster(nodes, QUEUES, applications)


def reachable(cluster, decided, cells):
    """Return the most weight after the gangs in ``decided`` have got these pods."""
    by_name = {gang.name: gang for gang in cluster.applications}
    pods = []
    for cell in cells:
        gang = by_name[cell.application]
        (group,) = (group for group in gang.task_groups if group.name == cell.task_group)
        pods += [RunningPod("", cell.node, gang.queue, group.pod_resource)] * cell.count
    others = tuple(gang for gang in cluster.applications if gang.name not in decided)
    rest = plain_optimum(replace(cluster, applications=others, running=(*cluster.running, *pods))) if others else 0
    return rest + sum(by_name[name].weight for name in {cell.application for cell in cells})


@pytest.mark.slow
def test_each_cost_is_a_drop_of_the_plain_optimum():
    kinds = Counter()

    @settings(max_examples=example_count(25))
    @given(contended_clusters())
    def check(cluster):
        (result,) = gp.compare(cluster, "first-fit", witness=False).comparison.policies
        order = order_of_submission(cluster).gangs

        def cells(count):
            return [cell for cell in result.placement.assignments if cell.application in order[:count]]

        values = [reachable(cluster, order[:count], cells(count)) for count in range(len(order) + 1)]
        costs = Counter()
        for regret in result.regrets.found:
            costs[regret.gang] += regret.cost
            kinds[regret.kind] += 1
            if regret.better:
                better = reachable(cluster, order[: regret.position], [*cells(regret.position - 1), *regret.better])
                assert better == values[regret.position] + regret.cost
        assert costs == +Counter({name: values[k] - values[k + 1] for k, name in enumerate(order)})
        assert result.regrets.unexplained == 0

    check()
    assert kinds[Mistake.NODES]
    assert kinds[Mistake.ADMISSION]


def idle(cluster):
    return {}


@pytest.mark.parametrize(
    ("policy", "capacities", "sizes", "expected"),
    [
        ("first-fit", (4, 2), (2, 4), [("g0", "nodes", 1)]),
        ("first-fit", (4,), (4, 2, 2), [("g0", "admission", 1)]),
        ("first-fit-by-size", (4,), (2, 2, 4), [("g2", "admission", 1)]),
        ("kubernetes", (4000, 2000), (2000, 4000), [("g0", "nodes", 1)]),
        ("volcano", (4000, 2000), (2000, 4000), [("g0", "nodes", 1)]),
        (idle, (4,), (4, 2, 2), [("g1", "refusal", 1), ("g2", "refusal", 1)]),
    ],
)
def test_the_kind_of_mistake_is_named(policy, capacities, sizes, expected):
    (row,) = gp.to_json(gp.compare(cluster_of(capacities, gangs(*sizes)), policy, witness=False))["policies"]
    assert [(each["gang"], each["kind"], each["cost"]) for each in row["regrets"]] == expected


def test_without_time_the_gap_is_unexplained():
    cluster = cluster_of((4, 2), gangs(2, 4, 4, 4))
    baseline = Baseline(cluster, gp.Placement((), ()), ("admission",))
    regrets = find_regrets(baseline, baseline.solve(), order_of_submission(cluster), deadline=0)
    assert (regrets.found, regrets.unexplained) == ((), 2)


def test_the_smaller_case_of_a_cluster_with_room_for_all_has_room_for_all():
    witness = gp.compare(cluster_of((6, 6, 6), gangs(2, 2, 2, 4, 4, 4)), "first-fit").comparison.witness
    assert witness.weight < witness.solution.objective.weight == len(witness.cluster.applications)


@pytest.mark.parametrize(("sizes", "blamed"), [((1, 1, 10), []), ((5, 7, 10), ["g0"])])
def test_no_decision_is_blamed_for_what_only_a_move_gains(sizes, blamed):
    running = tuple(RunningPod(f"p{number}", "n0", "root.a", gp.Resources(vcore=3)) for number in range(2))
    cluster = replace(cluster_of((13, 6, 6, 5), gangs(*sizes)), running=running)
    (still,) = gp.compare(cluster, "first-fit", witness=False).comparison.policies
    (moving,) = gp.compare(cluster, "first-fit", objectives=["admission", "moves"], witness=False).comparison.policies
    assert [regret.gang for regret in still.regrets.found] == blamed
    assert [(regret.gang, regret.cost) for regret in moving.regrets.found] == [(gang, 1) for gang in blamed]
    assert moving.regrets.unexplained == 1 - len(blamed)


def shared_gpus(*shares):
    return [{"name": f"g{number}", "gpus": share} for number, share in enumerate(shares)]


@pytest.mark.parametrize("policy", ["first-fit", "kubernetes", "volcano", "yunikorn"])
@pytest.mark.parametrize("shares", [(0.4, 0.4, 0.6, 0.6), (0.3, 0.3, 0.7, 0.7)])
def test_a_gang_that_only_the_choice_of_cards_keeps_out_is_not_said_to_have_had_room(policy, shares):
    (row,) = gp.to_json(gp.compare(shared_gpus(*shares), policy, nodes="1:gpus=2", witness=False))["policies"]
    causes = [*row["regrets"], *row["packing_decisions"]]
    assert [(each["gang"], each["may_need_other_cards"]) for each in causes] == [("g3", True)] * 2


def test_the_cards_do_not_excuse_a_policy_that_leaves_an_empty_node_idle():
    (row,) = gp.to_json(gp.compare(shared_gpus(0.4, 0.4), idle, nodes="1:gpus=2", witness=False))["policies"]
    assert {(each["kind"], each["may_need_other_cards"]) for each in row["regrets"]} == {("refusal", False)}


def test_nodes_without_room_change_no_regret():
    """Above 100 nodes, the regrets are sought only when they are read."""
    few, many = (cluster_of([5, 3, *[1] * extra], gangs(3, 5)) for extra in (0, 100))
    (at_once,), (deferred,) = (gp.compare(each, "first-fit", witness=False).comparison.policies for each in (few, many))
    assert [(regret.gang, regret.kind, regret.cost) for regret in deferred.regrets.found] == [("g0", Mistake.NODES, 1)]
    assert deferred.regrets == at_once.regrets


@pytest.mark.parametrize(("capacities", "sizes", "followers"), [((4, 2), (2, 4), 1), ((4, 3, 2), (2, 3, 4), 2)])
def test_advice_says_when_it_needs_the_later_gangs_to_be_placed_well(capacities, sizes, followers):
    compared = gp.compare(cluster_of(capacities, gangs(*sizes)), "first-fit", witness=False)
    (regret,) = compared.comparison.policies[0].regrets.found
    assert regret.followers == followers
    assert ("later gangs" in " ".join(str(compared).split())) == (followers > 1)


def test_advice_names_the_gangs_that_would_have_to_wait_for_it_to_help():
    jobs = [("a", 1, 3), ("b", 1, 3), ("c", 1, 5), ("d", 1, 5), ("e", 2, 8)]
    table = [{"name": name, "members": members, "gpus": gpus, "cpus": 8} for name, members, gpus in jobs]
    compared = gp.compare(table, "kubernetes", nodes="3:gpu=8,cpu=64", witness=False)
    (of_b,) = (regret for regret in compared.comparison.policies[0].regrets.found if regret.kind is Mistake.NODES)
    assert (of_b.gang, of_b.displaced) == ("b", ("c", "d"))
    assert "c and d" in " ".join(str(compared).split())
