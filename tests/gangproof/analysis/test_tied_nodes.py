"""kube-scheduler and Volcano pick any of the nodes with the best score."""

from random import Random

import pytest

from gangproof.analysis.profiles.registry import scheduler_of
from reference.cluster.topology import TopologyConstraint
from reference.dynamics import Action, Event, Model, Transitions
from reference.framework.choices import every_outcome
from reference.framework.ties import NodeChoices, Nodes
from tests.gangproof.analysis.test_verdicts import cluster, gang, with_pods
from tests.helpers.gangproof.shortcuts import diagnose

pytestmark = pytest.mark.parametrize("system", ["kubernetes", "volcano"])


def pending(found):
    return {each.gang: each for each in diagnose(found, found.system)}


@pytest.mark.parametrize("pool", ["n0", "n1"])
def test_a_service_may_take_the_only_node_of_the_next_gang(system, pool):
    found = with_pods(cluster(system, [2, 2], gang(1, 2), gang(2, pool=pool)), {}, "g0")
    assert pending(found)["g1"].depends_on_order


@pytest.mark.parametrize("pool", ["n0", "n1"])
def test_a_service_may_take_either_of_two_equal_racks(system, pool):
    in_one_rack = gang(2, topology=(TopologyConstraint(("pool",)),))
    found = with_pods(cluster(system, [2, 2], in_one_rack, gang(2, pool=pool)), {}, "g0")
    assert pending(found)["g1"].depends_on_order


def test_a_tie_between_equal_nodes_leaves_no_doubt(system):
    assert not pending(with_pods(cluster(system, [2] * 40, gang(20, 2), gang(40)), {}, "g0"))


class EveryNode(NodeChoices):
    """Takes no two nodes and no two orders for the same."""

    def node(self, pod, owner, nodes, describe):
        return self.choose([describe(each).name for each in nodes]) if nodes else ""

    def discard(self, attempt):
        pass


def bound(state):
    """Return what each pod's node has, without the names of the nodes that no gang asks for."""
    nodes = {node.name: [node.name == "n0", node.capacity["vcore"]] for node in state.base.nodes}
    for pod in sorted(state.pods.values(), key=lambda pod: pod.application):
        nodes[pod.node].append(pod.application)
    return frozenset((tuple(own), list(nodes.values()).count(own)) for own in nodes.values())


@pytest.mark.parametrize("seed", range(12))
def test_the_reductions_lose_no_outcome(system, seed):
    draw = Random(seed).choice
    gangs = [gang(draw([1, 2]), draw([1, 2]), pool=draw(["", "", "n0"])) for _ in range(3)]
    found = cluster(system, [draw([2, 2, 4]) for _ in range(3)], *gangs, gang(1, 9, pool="n0"))
    model = Model(found, scheduler_of(system))

    def run(choices):
        model.scheduler.choices = choices
        return model.repeat(model.initial, model.scheduler.cycle(found))

    reduced = set(map(bound, Transitions(model).successors(model.initial, Action(Event.CYCLE))))
    assert reduced == set(map(bound, every_outcome(run, lambda script: EveryNode(Nodes({}, False), script))))
