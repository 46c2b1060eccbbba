"""Validation of moves, and the minimum number of moves."""

import random
from dataclasses import replace

import pytest

from reference.cluster import (
    Application,
    Assignment,
    Cluster,
    Constraints,
    InterPodConstraints,
    Move,
    Node,
    Placement,
    PodAffinityTerm,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.validate import Rule, validate
from solver_placement import solve
from tests.helpers.samples import example_count
from tests.helpers.solver_placement.every_placement import HOST, app_is, good_placements, scores

WEB = InterPodConstraints((("app", "web"),))


def cluster(held: list[list[int]], members: int, vcore: int, capacity: int = 4) -> Cluster:
    nodes = tuple(Node(f"n{i}", Resources(vcore=capacity), {HOST: f"n{i}"}) for i in range(len(held)))
    running = tuple(
        RunningPod(f"p{i}{j}", f"n{i}", "root", Resources(vcore=amount, pods=1), neighbours=WEB)
        for i, amounts in enumerate(held)
        for j, amount in enumerate(amounts)
    )
    gang = Application("big", "root", (TaskGroup("g", members, Resources(vcore=vcore)),))
    # the quota is just enough: a pod that moves must not count twice
    quota = Resources(vcore=sum(map(sum, held)) + members * vcore)
    return Cluster(nodes, QueueTree(Queue("root", quota)), (gang,), running)


GOOD = Move("p00", "n0", "n1")


@pytest.mark.parametrize(
    ("moves", "change", "broken"),
    [
        ((GOOD,), {}, set()),
        ((), {}, {Rule.NODE_CAPACITY}),
        ((Move("p00", "n0", "n2"),), {}, {Rule.NODE_CAPACITY}),
        ((GOOD, GOOD), {}, {Rule.MOVE}),
        ((GOOD, Move("nobody", "n0", "n1")), {}, {Rule.MOVE}),
        ((GOOD, Move("p10", "n2", "n0")), {}, {Rule.MOVE}),
        ((GOOD, Move("p10", "n1", "n1")), {}, {Rule.MOVE}),
        ((GOOD, Move("p10", "n1", "nowhere")), {}, {Rule.MOVE}),
        ((GOOD,), {"constraints": Constraints(((HOST, "n0"),))}, {Rule.NODE_CONSTRAINT}),
        (
            (GOOD,),
            {"neighbours": InterPodConstraints(anti_affinity=(PodAffinityTerm(HOST, app_is("web")),))},
            {Rule.POD_AFFINITY},
        ),
    ],
)
def test_moves_are_validated(moves: tuple[Move, ...], change: dict[str, object], broken: set[Rule]) -> None:
    made = cluster([[2], [2], [3]], 1, 4)
    made = replace(made, running=(replace(made.running[0], **change), *made.running[1:]))
    placement = Placement((Assignment("big", "g", "n0", 1),), ("big",), moves=moves)
    assert {violation.rule for violation in validate(made, placement)} == broken


@pytest.mark.extended
@pytest.mark.no_cover
@pytest.mark.parametrize("count", [3, pytest.param(example_count(8, full=30), marks=pytest.mark.slow)])
def test_the_fewest_moves_are_those_of_enumeration(count: int) -> None:
    names, chance, seen = ("admission", "moves"), random.Random(count), set()
    for _ in range(count):
        held = [[chance.randint(1, 6 // n) for _ in range(n)] for n in (2, 2, 2)]
        members = chance.randint(1, 2)
        made = cluster(held, members, min((21 - sum(map(sum, held))) // members, 7), capacity=7)
        best = max(scores(made, *each, names) for each in good_placements(made, names))
        seen.add(-best[1])
        for method in ("auto", "nodes", "search", "greedy"):
            answer = solve(made, objectives=names, method=method)
            assert validate(made, answer.placement) == []
            assert answer.bound >= best[0]
            assert answer.phases[1].bound <= -best[1]
            assert method == "greedy" or scores(made, made, answer.placement, names) == best
    assert max(seen) >= 2


@pytest.mark.parametrize("method", ["auto", "search", "greedy"])
@pytest.mark.parametrize("names", [("admission", "moves"), ("admission", "nodes", "moves")], ids=",".join)
def test_a_move_between_identical_nodes(names: tuple[str, ...], method: str) -> None:
    """Their pool holds the same pods before and after, and the relaxation has to allow the move all the same."""
    made = cluster([[2], [2]], 1, 4)
    made = replace(made, applications=tuple(replace(made.applications[0], name=name) for name in "abcde"))
    answer = solve(made, objectives=names, method=method)
    assert validate(made, answer.placement) == []
    assert (answer.objective.weight, answer.phases[-1].value, answer.phases[-1].bound) == (1, 1, 1)
