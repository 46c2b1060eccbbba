"""A policy "reaches the optimum" only if no tie, doubt or stated preference says otherwise."""

import itertools
import json
import random
from dataclasses import replace

import pytest

import gangproof as gp
from gangproof.review.summary import verdict_rows
from reference.cluster import Caveat, RunningPod, Topology
from reference.manifests import to_native
from tests.helpers.gangproof.answers import printed

QUEUES = gp.QueueTree(gp.Queue("root", children=(gp.Queue("root.a"),)))
RACK = gp.TopologyConstraint(("rack",))


def gang(number, members, cpus, *topology):
    group = gp.TaskGroup("w", members, gp.Resources(vcore=1000 * cpus))
    return gp.Application(f"g{number}", "root.a", (group,), number, topology=topology)


def racks(layout, *gangs, **more):
    nodes = tuple(gp.Node(f"n{i:03}", gp.Resources(vcore=4000), {"rack": rack}) for i, rack in enumerate(layout))
    return gp.Cluster(nodes, QUEUES, gangs, topologies=(Topology("dc", ("rack",)),), **more)


def row(cluster, policy, **options):
    return gp.compare(cluster, policy, witness=False, regrets=False, **options).comparison.policies[0]


LUCKY = racks("aabb", gang(0, 1, 4), gang(1, 1, 4), gang(2, 2, 4, RACK))


@pytest.mark.parametrize("policy", ["volcano", "kubernetes"])
def test_a_lucky_tie_has_a_worst_gap(policy):
    (found,) = gp.to_json(gp.compare(LUCKY, policy))["policies"]
    assert (found["gap"], found["all_ties_tried"]) == (0, True)
    assert found["worst_gap"] == pytest.approx(1 / 3, abs=1e-3)


def test_a_policy_without_random_ties_has_no_other_gap():
    found = row(LUCKY, "first-fit")
    assert (found.ties, found.worst_gap, found.all_ties_tried) == (None, found.gap, True)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("policy", ["volcano", "kubernetes", "kueue"])
def test_no_other_names_of_the_nodes_give_a_larger_gap(policy):
    hidden = 0
    for seed in range(25):
        draw = random.Random(seed)
        shapes = ((draw.randint(1, 2), draw.randint(1, 4), *[RACK] * draw.randint(0, 1)) for _ in range(4))
        cluster = racks("aabb", *(gang(number, *shape) for number, shape in enumerate(shapes)))
        found = gp.compare(cluster, policy, witness=False, regrets=False)
        (result,) = found.comparison.policies
        renamed = (racks(layout, *cluster.applications) for layout in set(itertools.permutations("aabb")))
        fewest = min(len(gp.schedule(other, policy).placement.admitted) for other in renamed)
        if result.all_ties_tried:
            assert len(result.ties.placement.admitted) <= fewest, seed
        hidden += result.worst_gap > result.gap
    assert hidden


def test_ample_room_needs_no_search_even_in_a_large_cluster():
    found = row(racks("a" * 300, gang(0, 20, 1), gang(1, 20, 4)), "kubernetes")
    assert (found.worst_gap, found.all_ties_tried, found.ties.runs) == (0, True, 0)


def test_a_review_follows_the_same_rule(tmp_path):
    (file := tmp_path / "cluster.json").write_text(json.dumps(to_native(LUCKY)))
    result = gp.review_cluster(file, policy="volcano")
    assert gp.to_json(result)["worst_gap"] > 0
    (greedy,) = (answer for answer in verdict_rows(result.review) if answer.question.startswith("greedy"))
    assert greedy.tone.name == "UNKNOWN"


def test_an_unknown_start_puts_the_gap_in_doubt():
    caveat = Caveat("field", "a rule is not modelled", "g0")
    cluster = racks("ab", gang(0, 1, 4), gang(1, 1, 4), caveats=(caveat,), system="kubernetes")
    assert list(row(cluster, "kubernetes").doubts) == [each.gang for each in gp.explain_pending(cluster).pending]
    assert "g0" in row(cluster, "kubernetes").doubts
    assert not row(cluster, "first-fit").doubts
    assert "unknown" in gp.compare(cluster, "kubernetes").comparison.witness_note


def test_a_worst_case_keeps_the_doubt_about_a_gang_that_it_copies():
    caveat = Caveat("claim", "a claim is not in the input", "g0", is_about_input=True)
    cluster = racks("ab", gang(0, 1, 4), gang(1, 1, 4), caveats=(caveat,), system="kubernetes")
    result = gp.worst_case(cluster, steps=2)
    assert (list(result.doubts), result.exit_status) == (["g0"], 3)


def test_a_preferred_topology_is_measured_as_with_its_objective():
    cluster = racks("abab", gang(0, 1, 4), gang(1, 1, 4), gang(2, 2, 4, replace(RACK, required=False)))
    result = gp.compare(cluster, "first-fit")
    (preference,) = result.comparison.policies[0].preferences
    assert result.comparison.policies[0].gap == 0
    assert preference.standing.gap == row(cluster, "first-fit", objectives=preference.objectives).gap == 1
    assert "admission,topology" in printed(result)


@pytest.mark.parametrize(("cpus", "expected"), [(2, ("g0",)), (3, None)])
def test_moves_are_named_only_if_they_help(cpus, expected):
    running = tuple(RunningPod(f"p{i}", f"n00{i}", "root.a", gp.Resources(vcore=1000 * cpus)) for i in range(2))
    moves = gp.compare(racks("aa", gang(0, 1, cpus + 1), running=running), "first-fit").comparison.moves
    assert (moves and moves.gangs) == expected


def test_nodes_with_equal_room_differ_if_the_objective_counts_their_pods():
    running = (RunningPod("p", "n002", "root.a", gp.Resources(vcore=1000)),)
    cluster = racks("aaa", gang(0, 2, 1), gang(1, 1, 3), running=running)
    found = row(cluster, "kubernetes", objectives=["admission", "nodes", "members"])
    assert (found.gap, found.all_ties_tried, found.ties.worst.open_phase.name) == (0, True, "nodes")


def test_place_has_one_note_with_the_objectives_that_read_all_preferences():
    urgent = replace(gang(0, 1, 4), priority=5)
    cluster = racks("abab", urgent, gang(1, 2, 4, replace(RACK, required=False)), gang(2, 2, 4))
    caveats = gp.place(cluster).cluster.caveats
    assert len(caveats) == 2
    (note,) = {caveat.text for caveat in caveats}
    assert not gp.place(cluster, objectives=note.split()[-1].split(",")).cluster.caveats


def test_place_has_no_note_on_priorities_if_every_gang_starts():
    result = gp.place(racks("abab", replace(gang(0, 1, 4), priority=5), gang(1, 2, 4)))
    assert not result.placement.pending
    assert not result.cluster.caveats
