"""The real Volcano and kube-scheduler against our references and the optimum, on the same clusters."""

import math
import shlex
import sys
from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import Phase, given, seed, settings

import gangproof
from gangproof import Application, Cluster, Node, Queue, Resources, TaskGroup
from gangproof.api.tie_outcomes import THOROUGH, TieSearch
from reference.cluster import QueueTree
from reference.framework import get_policy
from reference.schedulers.volcano.options import Options
from reference.strategies.contended import contended_clusters
from reference.validate import validate
from tests.helpers.paths import ROOT
from tests.helpers.upstream import SCALE, SEED, program_options
from tests.test_greedy_against_optimal import plain_optimum, weight_of

pytestmark = [pytest.mark.upstream, pytest.mark.parametrize("system", ["kubernetes", "volcano"])]


def file_of(system):
    return ROOT / "examples" / f"real-{system}" / "policy.py"


def scored_by_cpu(cluster):
    """Rename the other resources. v1.14.1 scores a node's balance, and our later Volcano how a pod changes it."""

    def renamed(resources):
        names = {"memory": "example.com/memory", "nvidia.com/gpu": "example.com/gpu"}
        return Resources({names.get(name, name): amount for name, amount in resources.items()})

    def groups(gang):
        return tuple(replace(group, min_resource=renamed(group.min_resource)) for group in gang.task_groups)

    return replace(
        cluster,
        nodes=tuple(replace(node, capacity=renamed(node.capacity)) for node in cluster.nodes),
        applications=tuple(replace(gang, task_groups=groups(gang)) for gang in cluster.applications),
        running=tuple(replace(pod, resources=renamed(pod.resources)) for pod in cluster.running),
    )


@pytest.fixture(autouse=True)
def same_actions(monkeypatch):
    """Give our Volcano the actions of the example. With enqueue, waiting jobs would reserve their quota."""
    configuration = Options.configuration
    actions = ("allocate", "backfill")
    monkeypatch.setattr(Options, "configuration", lambda *given: replace(configuration(*given), actions=actions))


def agreement(system, cluster, real):
    options = {"queues": "capacity"} if system == "volcano" else {}  # as the example configures it
    usual = get_policy(system).run(cluster, options).placement
    if real.admitted == usual.admitted:
        return "same gangs"
    ties = TieSearch(cluster, system, options, THOROUGH, only_admission=True, seed=0)(usual, math.inf)
    if real.admitted in [placement.admitted for placement in ties.placements]:
        return "same gangs after other ties"
    return "other gangs" if ties.is_complete else "too many ties"


def test_it_is_valid_agrees_with_the_reference_and_never_beats_the_optimum(system):
    options = program_options(system)
    policy = get_policy(f"{file_of(system)}:POLICY")
    seen = Counter()

    # The real scheduler breaks ties at random, so a failure cannot be shrunk.
    @seed(SEED)
    @settings(max_examples=100 * SCALE, phases=[Phase.generate], database=None)
    @given(contended_clusters().map(scored_by_cpu) if system == "volcano" else contended_clusters())
    def check(cluster):
        real = policy.run(cluster, options).placement
        optimum = plain_optimum(cluster)
        assert validate(cluster, real) == []
        assert weight_of(cluster, real) <= optimum
        seen["optimal" if weight_of(cluster, real) == optimum else "below the optimum"] += 1
        found = agreement(system, cluster, real)
        seen[found] += 1
        assert found != "other gangs", real.assignments

    check()
    print(system, dict(seen))
    assert seen["optimal"] > 0 < seen["below the optimum"]
    assert seen["too many ties"] <= 2 * SCALE


def test_it_keeps_the_rules_at_their_boundaries(system):
    options = program_options(system)
    result = gangproof.fuzz(f"{file_of(system)}:POLICY", clusters=20 * SCALE, seed=SEED, options=options)
    assert result, result


def test_it_is_a_program_that_refuses_other_features(system):
    options = program_options(system)
    command = "exec:" + shlex.join([sys.executable, str(file_of(system))])
    group = TaskGroup("worker", 2, Resources(vcore=1000))

    def scheduled(group, **more):
        gangs = [Application(name, "root.ml", (group,), age) for age, name in enumerate(("older", "newer"))]
        queues = QueueTree(Queue("root", children=(Queue("root.ml"),)))
        cluster = Cluster((Node("node", Resources(vcore=3000)),), queues, tuple(gangs))
        return get_policy(command).run(cluster, options | more).placement

    assert scheduled(group).admitted == ("older",)
    with pytest.raises(gangproof.PolicyError, match="does not pass on task groups larger"):
        scheduled(replace(group, size=3), features="elastic")
