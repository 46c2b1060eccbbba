"""The central cross-check: the solver equals a plain CP-SAT model, and every scheduler is valid and no better."""

from collections import Counter, defaultdict
from dataclasses import replace

import pytest
from hypothesis import given, settings
from ortools.sat.python import cp_model

from reference.framework import get_policy, policy_names
from reference.strategies.contended import contended_clusters
from reference.validate import validate
from solver_placement import Status, solve
from tests.helpers.samples import example_count

POLICIES = policy_names()


def plain_optimum(cluster):
    """Return the most weight that can be admitted. There is one variable for each pod and node, and no shortcut."""
    model = cp_model.CpModel()
    load = defaultdict(int)  # by node or queue, and resource

    def charge(node, queue, request, is_there):
        for place in (node, *(each.name for each in cluster.queues.path(queue))):
            for resource, amount in request.items():
                load[place, resource] += amount * is_there

    for pod in cluster.running:
        charge(pod.node, pod.queue, pod.resources, 1)

    weight = 0
    for gang in cluster.applications:
        admitted = model.new_bool_var(gang.name)
        weight += gang.weight * admitted
        for group in gang.task_groups:
            allowed = [node for node in cluster.nodes if set(group.constraints.node_selector) <= node.labels.items()]
            for _ in range(group.min_member):
                on_node = {node.name: model.new_bool_var("") for node in allowed}
                model.add(sum(on_node.values()) == admitted)  # no partial gang
                for node, is_there in on_node.items():
                    charge(node, gang.queue, {**group.min_resource, "pods": 1}, is_there)

    for node in cluster.nodes:
        for resource in sorted({resource for _, resource in load}):
            model.add(load[node.name, resource] <= node.capacity.get(resource, 0))
    for queue in cluster.queues:
        for resource, maximum in queue.maximum.items():
            model.add(load[queue.name, resource] <= maximum)  # the quota is never exceeded

    model.maximize(weight)
    solver = cp_model.CpSolver()
    solver.parameters.num_workers = 1
    assert solver.solve(model) == cp_model.OPTIMAL
    return solver.value(weight)


def weight_of(cluster, placement):
    return sum(gang.weight for gang in cluster.applications if gang.name in placement.admitted)


@pytest.mark.extended
def test_no_scheduler_beats_the_optimum():
    seen = Counter()

    @settings(max_examples=example_count(40, full=1000))
    @given(contended_clusters())
    def check(cluster):
        optimum = plain_optimum(cluster)
        for method in ("auto", "patterns", "nodes"):
            solution = solve(cluster, method=method, workers=1)
            assert validate(cluster, solution.placement) == [], method
            assert solution.status is Status.OPTIMAL, method
            assert weight_of(cluster, solution.placement) == solution.objective.weight == solution.bound == optimum

        weights = {}
        for policy in POLICIES:
            placement = get_policy(policy).run(cluster).placement
            assert validate(cluster, placement) == [], policy
            # Kueue admits a gang by its quota alone, and kube-scheduler then binds the pods that fit.
            assert not placement.partial or policy == "kueue", policy
            weights[policy] = weight_of(cluster, placement)
            assert weights[policy] <= optimum, policy
            seen[policy, "loses" if weights[policy] < optimum else "is optimal"] += 1

        seen["examples"] += 1
        seen["a choice of several gangs"] += 2 <= len(solution.placement.admitted) < len(cluster.applications)
        seen["every policy loses"] += max(weights.values()) < optimum

    check()
    # On easy clusters, or for a scheduler that admits nothing, the comparison would show nothing.
    assert seen["a choice of several gangs"] >= 0.7 * seen["examples"]
    assert seen["every policy loses"] > 0
    for policy in POLICIES:
        assert seen[policy, "loses"] > 0
        assert seen[policy, "is optimal"] > 0


@pytest.mark.slow
@settings(max_examples=example_count(30))
@given(contended_clusters())
def test_each_gang_fits_alone_but_not_all_fit_together(cluster):
    for gang in cluster.applications:
        assert plain_optimum(replace(cluster, applications=(gang,))) == gang.weight
    assert plain_optimum(cluster) < sum(gang.weight for gang in cluster.applications)
