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
from gangproof.placements.compare.tie_outcomes import THOROUGH, TieSearch
from reference.cluster import QueueTree, Settings, total
from reference.cluster.settings.volcano import PluginSettings, VolcanoSettings
from reference.framework import get_policy
from reference.strategies.contended import contended_clusters
from reference.validate import validate
from tests.helpers.paths import ROOT
from tests.helpers.upstream import SCALE, SEED, program_options
from tests.test_greedy_against_optimal import plain_optimum, weight_of

pytestmark = [pytest.mark.upstream, pytest.mark.parametrize("system", ["kubernetes", "volcano"])]

UNITS = {"vcore": 1000, "memory": 2**30, "nvidia.com/gpu": 1000, "pods": 1}


def file_of(system):
    return ROOT / "examples" / f"real-{system}" / "policy.py"


def with_real_amounts(cluster):
    """The generator counts in the smallest units, and Kubernetes rounds a thousandth of a GPU up."""

    def scaled(resources):
        return Resources({name: amount * UNITS[name] for name, amount in resources.items()})

    def groups(gang):
        return tuple(replace(group, min_resource=scaled(group.min_resource)) for group in gang.task_groups)

    return replace(
        cluster,
        nodes=tuple(replace(node, capacity=scaled(node.capacity)) for node in cluster.nodes),
        queues=cluster.queues.map(lambda queue: replace(queue, maximum=scaled(queue.maximum))),
        applications=tuple(replace(gang, task_groups=groups(gang)) for gang in cluster.applications),
        running=tuple(replace(pod, resources=scaled(pod.resources)) for pod in cluster.running),
    )


def as_volcano_snapshot(cluster):
    """Add the release, the plugins and the minResources of the example."""
    plugins = map(PluginSettings, ("priority", "gang", "drf", "predicates", "nodeorder"))
    volcano = VolcanoSettings(tiers=((*plugins, PluginSettings("capacity", hierarchy=True)),))
    gangs = tuple(replace(gang, min_resources=gang.placeholder_ask.without_pods()) for gang in cluster.applications)
    return replace(cluster, applications=gangs, system="volcano", release="v1.14.1", settings=Settings(volcano=volcano))


def with_limited_root(cluster):
    size = total(node.capacity for node in cluster.nodes).without_pods()
    return replace(cluster, queues=QueueTree(replace(cluster.queues.root, maximum=size)))


def other_ties(system, cluster, usual):
    return TieSearch(cluster, system, None, THOROUGH, only_admission=True, seed=0)(usual, math.inf)


def agreement(system, cluster, real):
    usual = get_policy(system).run(cluster).placement
    if real.admitted == usual.admitted:
        return "same gangs"
    ties = other_ties(system, cluster, usual)
    if real.admitted in [placement.admitted for placement in ties.placements]:
        return "same gangs after other ties"
    return "other gangs" if ties.is_complete else "too many ties"


def volcano_agreement(cluster, real):
    """Where the root's limit of v1.14.1 decides, our answer must say so, and agree once it has that limit."""
    snapshot = as_volcano_snapshot(cluster)
    found = agreement("volcano", with_limited_root(snapshot), real)
    if found.startswith("same") and agreement("volcano", snapshot, real) == "other gangs":
        answer = gangproof.schedule(snapshot)
        doubted = {caveat.gang for caveat in answer.caveats if "root queue" in caveat.text}
        # The real run may differ from the usual one by its ties too. Every further difference needs a caveat.
        outcomes = [answer.placement, *other_ties("volcano", snapshot, answer.placement).placements]
        assert any(set(real.admitted) ^ set(outcome.admitted) <= doubted for outcome in outcomes)
        return "same gangs with the root's limit"
    return found


def test_it_is_valid_agrees_with_the_reference_and_never_beats_the_optimum(system):
    options = program_options(system)
    policy = get_policy(f"{file_of(system)}:POLICY")
    seen = Counter()

    # The real scheduler breaks ties at random, so a failure cannot be shrunk.
    @seed(SEED)
    @settings(max_examples=100 * SCALE, phases=[Phase.generate], database=None)
    @given(contended_clusters())
    def check(drawn):
        cluster = with_real_amounts(drawn)
        real = policy.run(cluster, options).placement
        optimum = plain_optimum(drawn)
        assert validate(cluster, real) == []
        assert weight_of(cluster, real) <= optimum
        seen["optimal" if weight_of(cluster, real) == optimum else "below the optimum"] += 1
        found = volcano_agreement(cluster, real) if system == "volcano" else agreement(system, cluster, real)
        seen[found] += 1
        assert found != "other gangs", real.assignments

    check()
    print(system, dict(seen))
    assert seen["optimal"] > 0 < seen["below the optimum"]
    assert seen["too many ties"] <= 2 * SCALE


def test_only_volcano_lets_a_waiting_gang_fill_the_root(system):
    cluster = gangproof.load(file_of("volcano").with_name("full-root.json")).cluster
    real = get_policy(f"{file_of(system)}:POLICY").run(cluster, program_options(system)).placement
    assert real.admitted == (() if system == "volcano" else ("small",))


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
