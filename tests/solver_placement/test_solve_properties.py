"""Compare the solver with enumeration and with greedy placements, and check its invariances."""

import time
from dataclasses import replace
from unittest import mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.cluster import Assignment, Cluster, Node, Placement
from reference.validate import validate
from solver_placement import Status, solve
from solver_placement.classes.naming import to_packing
from solver_placement.classes.packings import check_packing
from solver_placement.classes.reduction import reduce_cluster
from solver_placement.effort import Effort
from solver_placement.formulations.cpsat import NodeModel
from solver_placement.formulations.patterns import PatternModel, all_patterns
from solver_placement.methods.by_name import METHODS
from solver_placement.methods.counting import is_optimal
from solver_placement.methods.exact import two_phases
from solver_placement.methods.found import Found
from solver_placement.methods.phase import Phase
from tests.helpers.reference.strategies import clusters, nodes
from tests.helpers.samples import example_count
from tests.helpers.solver_placement.brute_force import best

# A tracer would take more time here than the tests do; what they run is run by others too.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

EXACT = ["auto", "patterns", "nodes"]
INEXACT = sorted(set(METHODS) - set(EXACT))


def twins(cluster: Cluster) -> Cluster:
    """Duplicate every node and gang, so that classes have several members."""
    pods = tuple(replace(p, name=f"{p.name}{t}", node=f"{p.node}{t}") for p in cluster.running for t in "xy")
    return replace(
        cluster,
        nodes=tuple(replace(n, name=f"{n.name}{twin}") for n in cluster.nodes for twin in "xy"),
        applications=tuple(replace(a, name=f"{a.name}{twin}") for a in cluster.applications for twin in "xy"),
        running=pods,
    )


alike = clusters(max_nodes=2, max_apps=2, max_groups=1, max_members=3).map(twins)
tiny = clusters(max_nodes=3, max_apps=4, max_groups=2, max_members=3) | alike


@settings(max_examples=example_count(40))
@given(cluster=tiny)
def test_exact_methods_find_the_optimum_of_enumeration(cluster: Cluster) -> None:
    optimum = best(cluster)
    for method in EXACT:
        answer = solve(cluster, method=method)
        assert validate(cluster, answer.placement) == [], method
        assert (answer.status, answer.gap) == (Status.OPTIMAL, 0), method
        assert (answer.objective.weight, answer.objective.nodes) == (answer.bound, answer.nodes_bound) == optimum, (
            method
        )


@settings(max_examples=example_count(40))
@given(cluster=tiny)
def test_each_model_finds_the_optimum_from_an_empty_start(cluster: Cluster) -> None:
    problem, optimum = reduce_cluster(cluster), best(cluster)
    most = sum(gang.weight * gang.count for gang in problem.gangs)
    for model in (NodeModel(problem), PatternModel(problem, all_patterns(problem) or [])):
        found = two_phases(problem, model, Found(problem.empty(), most, 0), Effort(time.monotonic() + 60, workers=1))
        check_packing(problem, found.packing)
        assert (problem.weight(found.packing), found.packing.nodes_used()) == optimum, model
        assert (found.bound, found.nodes_bound) == optimum, model


@settings(max_examples=example_count(40))
@given(cluster=tiny)
def test_patterns_need_no_presolve(cluster: Cluster) -> None:
    """Only large models go without it, and enumeration cannot check those."""
    problem, optimum = reduce_cluster(cluster), best(cluster)
    most = sum(gang.weight * gang.count for gang in problem.gangs)
    model, effort = PatternModel(problem, all_patterns(problem) or []), Effort(time.monotonic() + 60, all_linear=True)
    with mock.patch("solver_placement.engine.MAX_PRESOLVED", 0):
        found = two_phases(problem, model, Found(problem.empty(), most, 0), effort)
    assert (problem.weight(found.packing), found.packing.nodes_used()) == (found.bound, found.nodes_bound) == optimum


@settings(max_examples=example_count(40))
@given(cluster=tiny, data=st.data())
def test_counting_proves_only_optimal_packings(cluster: Cluster, data: st.DataObject) -> None:
    problem, (weight, used) = reduce_cluster(cluster), best(cluster)
    order = data.draw(st.permutations(range(len(cluster.applications))))
    for count in range(len(order) + 1):
        packing = to_packing(problem, first_fit(cluster, order[:count]))
        if is_optimal(problem, packing, fewest_nodes=False):
            assert problem.weight(packing) == weight
        if is_optimal(problem, packing, fewest_nodes=True):
            assert (problem.weight(packing), packing.nodes_used()) == (weight, used)


@settings(max_examples=example_count(25))
@given(cluster=clusters(max_nodes=2, max_apps=6, max_groups=2, max_members=3))
def test_priorities_solved_at_once_agree_with_one_phase_each(cluster: Cluster) -> None:
    apps = tuple(replace(app, priority=i % 3) for i, app in enumerate(cluster.applications))
    cluster = replace(cluster, applications=apps)
    at_once, in_turn = (solve(cluster, objectives=names) for names in (("priority",), ("priority", "nodes")))
    assert (at_once.phases, at_once.refusals) == (in_turn.phases[:-1], ())


@settings(max_examples=example_count(40))
@given(cluster=tiny)
def test_bounds_bracket_the_optimum_even_without_proof(cluster: Cluster) -> None:
    weight, used = best(cluster)
    for method in INEXACT:
        answer = solve(cluster, method=method, time_limit=1.0)
        assert validate(cluster, answer.placement) == [], method
        assert answer.objective.weight <= weight <= answer.bound, method
        if answer.objective.weight == weight:
            assert answer.nodes_bound <= used <= answer.objective.nodes, method


@settings(max_examples=example_count(40))
@given(cluster=tiny)
def test_every_step_of_the_search_brackets_the_optimum_of_both_phases(cluster: Cluster) -> None:
    problem = reduce_cluster(cluster)
    weight, used = best(cluster)
    effort = Effort(time.monotonic() + 60, workers=1)
    if not problem.gangs:
        assert (weight, used) == (0, 0)
        return
    for at_least, optimum in ((None, weight), (weight, -used)):
        # From nothing, and every kind of step whether or not it would have had its turn.
        phase = Phase(problem, at_least, problem.empty(), effort)
        assert optimum <= phase.bound
        for kind in phase.kinds:
            phase.step(kind)
            check_packing(problem, phase.best)
            assert phase.score <= optimum <= phase.bound, kind.__name__


@settings(max_examples=example_count(40))
@given(cluster=clusters(max_nodes=4, max_apps=6), data=st.data())
def test_no_greedy_beats_the_optimum(cluster: Cluster, data: st.DataObject) -> None:
    order = data.draw(st.permutations(range(len(cluster.applications))))
    placement = first_fit(cluster, order)
    assert validate(cluster, placement) == []
    answer = solve(cluster)
    assert answer.status is Status.OPTIMAL
    weight = sum(app.weight for app in cluster.applications if app.name in placement.admitted)
    assert (weight, -placement.nodes_used()) <= (answer.objective.weight, -answer.objective.nodes)


def first_fit(cluster: Cluster, order: list[int]) -> Placement:
    """Gangs in ``order``, pods one by one on the first node that takes them, checked by ``validate`` alone."""
    placed: dict[tuple[str, str, str], int] = {}
    admitted: list[str] = []

    def as_placement(counts: dict[tuple[str, str, str], int], names: list[str]) -> Placement:
        waiting = sorted({a.name for a in cluster.applications} - set(names))
        assignments = tuple(Assignment(*key, n) for key, n in sorted(counts.items()))
        return Placement(assignments, tuple(sorted(names)), dict.fromkeys(waiting, "waits"))

    def hard_faults(counts: dict[tuple[str, str, str], int], names: list[str]) -> bool:
        faults = validate(cluster, as_placement(counts, names))
        return any(fault.rule.name != "PARTIAL_GANG" for fault in faults)

    for i in order:
        app = cluster.applications[i]
        trial, whole = dict(placed), True
        for group in app.task_groups:
            for _ in range(group.min_member):
                for node in cluster.nodes:
                    key = (app.name, group.name, node.name)
                    if not hard_faults({**trial, key: trial.get(key, 0) + 1}, [*admitted, app.name]):
                        trial[key] = trial.get(key, 0) + 1
                        break
                else:
                    whole = False
        if whole and not hard_faults(trial, [*admitted, app.name]):
            placed, admitted = trial, [*admitted, app.name]
    return as_placement(placed, admitted)


@settings(max_examples=example_count(30))
@given(cluster=clusters(max_nodes=4, max_apps=5), data=st.data())
def test_names_and_order_do_not_matter(cluster: Cluster, data: st.DataObject) -> None:
    shuffled = data.draw(st.permutations(cluster.nodes))
    names = {node.name: f"m{i}" for i, node in enumerate(shuffled)}
    other = replace(
        cluster,
        nodes=tuple(replace(node, name=names[node.name]) for node in shuffled),
        applications=tuple(data.draw(st.permutations(cluster.applications))),
        running=tuple(replace(pod, node=names[pod.node]) for pod in cluster.running),
    )
    assert solve(cluster).objective == solve(other).objective


@settings(max_examples=example_count(30))
@given(cluster=clusters(max_nodes=3, max_apps=5), extra=nodes("extra"))
def test_a_node_more_never_lowers_the_weight(cluster: Cluster, extra: Node) -> None:
    more = replace(cluster, nodes=(*cluster.nodes, extra))
    assert solve(more).objective.weight >= solve(cluster).objective.weight


@settings(max_examples=example_count(30))
@given(cluster=clusters(max_nodes=4, max_apps=5))
def test_the_same_input_gives_the_same_placement(cluster: Cluster) -> None:
    assert solve(cluster).placement == solve(cluster).placement


@settings(max_examples=example_count(40))
@given(cluster=tiny)
def test_gangs_removed_by_presolve_do_not_fit_alone(cluster: Cluster) -> None:
    problem = reduce_cluster(cluster)
    for app in cluster.applications:
        if app.name in problem.hopeless:
            assert best(replace(cluster, applications=(app,))) == (0, 0), problem.hopeless[app.name]


@settings(max_examples=example_count(40))
@given(cluster=tiny)
def test_a_pending_gang_does_not_fit_beside_the_admitted(cluster: Cluster) -> None:
    answer = solve(cluster)
    admitted = [a for a in cluster.applications if a.name in answer.placement.admitted]
    for app in cluster.applications:
        if app.name in answer.placement.pending:
            together = replace(cluster, applications=(*admitted, app))
            assert best(together)[0] < sum(a.weight for a in together.applications)
