"""The real schedulers choose the same nodes as ours, for pods with owners and Services, under every setting."""

import json
import math
from collections import Counter
from dataclasses import replace

import pytest

from gangproof.inputs.placement_settings import placement_settings, settings_to_try, with_setting
from gangproof.placements.compare.tie_outcomes import THOROUGH, TieSearch
from reference.external.real.program import ask
from reference.framework import get_policy
from reference.manifests import System
from tests.helpers.gangproof.sample_clusters import read
from tests.helpers.paths import ROOT
from tests.helpers.reference.spreading_objects import GPU, ZONE, for_volcano, make, node, owner, pod, random_objects
from tests.helpers.upstream import SCALE, SEED, program_options

pytestmark = pytest.mark.upstream

PACKINGS = [
    f"pack{gpus}{strong}{off}" for gpus in ("", "-gpus") for strong in ("", "-strong") for off in ("", "-no-spread")
]
SETTINGS = ["spread", *PACKINGS]
SYSTEMS = ["kubernetes", "volcano"]


def kube_configuration(setting, spread_arguments=None):
    """Write a setting as a user would from its text."""
    strategy = {"type": "MostAllocated" if "pack" in setting else "LeastAllocated"}
    if "gpus" in setting:
        strategy["resources"] = [{"name": name, "weight": 10 if name == GPU else 1} for name in (GPU, "cpu", "memory")]
    profile = {"pluginConfig": [{"name": "NodeResourcesFit", "args": {"scoringStrategy": strategy}}]}
    if "strong" in setting:
        profile["plugins"] = {"score": {"enabled": [{"name": "NodeResourcesFit", "weight": 100}]}}
    if "no-spread" in setting:
        spread_arguments = {"defaultingType": "List"}
    if spread_arguments:
        profile["pluginConfig"].append({"name": "PodTopologySpread", "args": spread_arguments})
    return {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration", "profiles": [profile]}


def volcano_plugins(setting):
    binpack, nodeorder = {}, {}
    if "pack" in setting:
        binpack["binpack.weight"] = 100 if "strong" in setting else 10
    if "gpus" in setting:
        binpack |= {"binpack.resources": GPU, f"binpack.resources.{GPU}": 10}
    if "no-spread" in setting:
        nodeorder["podtopologyspread.weight"] = 0
    if setting == "spread":
        nodeorder = {"leastrequested.weight": 100, "mostrequested.weight": 0}
    scoring = [{"name": "nodeorder", "arguments": nodeorder}, {"name": "binpack", "arguments": binpack}]
    return [{"name": "priority"}, {"name": "gang"}, {"name": "predicates"}, *scoring]


def of_kind(objects, kind):
    return [obj for obj in objects if obj["kind"] == kind]


def real_kube_scheduler(objects, configuration):
    waiting = [obj for obj in of_kind(objects, "Pod") if "nodeName" not in obj["spec"]]
    program = program_options("kubernetes")["program"]
    created = [obj for obj in objects if obj not in waiting] + waiting
    nodes = ask(program, configuration=configuration, create=created, quietSeconds=2)["nodes"]
    return {obj["metadata"]["name"]: nodes[f"default/{obj['metadata']['name']}"] for obj in waiting}


def real_volcano(objects, plugins):
    kinds = ("Node", "Pod", "Queue", "Service", "ReplicaSet", "StatefulSet", "ReplicationController")
    listed = {f"{kind}s": of_kind(objects, kind) for kind in kinds}
    program = program_options("volcano")["program"]
    steps = ask(program, actions=["allocate"], plugins=plugins, groups=of_kind(objects, "PodGroup"), **listed)
    return {step["pod"]: step["node"] for step in steps or () if step["kind"] == "bind"}


def by_workload(nodes):
    """Count the pods by node and by the second word of their names. A workload's pods are equal."""
    return Counter((name.split("-")[1], node) for name, node in nodes if node)


def real_nodes(system, objects, setting):
    if system == "volcano":
        return by_workload(real_volcano(objects, volcano_plugins(setting)).items())
    return by_workload(real_kube_scheduler(objects, kube_configuration(setting)).items())


def loaded(system, objects):
    if system == "kubernetes":
        return read(objects, System.KUBERNETES)
    text = json.dumps({"actions": "allocate", "tiers": [{"plugins": volcano_plugins("")}]})
    config_map = make("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": text})
    return replace(read([*objects, config_map], System.VOLCANO), release="v1.14.1")


def nodes_of(placement):
    cells = (*placement.assignments, *placement.partial)
    return by_workload((cell.application, cell.node) for cell in cells for _ in range(cell.count))


def is_possible(system, cluster, real):
    """Return whether our scheduler chooses these nodes, with some outcome of its ties."""
    usual = get_policy(system).run(cluster).placement
    if nodes_of(usual) == real:
        return True
    ties = TieSearch(cluster, system, None, THOROUGH, only_admission=False, seed=0)(usual, math.inf)
    return real in map(nodes_of, ties.placements)


def generated(system, seed):
    objects = random_objects(seed)
    return for_volcano(objects) if system == "volcano" else objects


def without_peers(cluster):
    def alone(group):
        return replace(group, neighbours=replace(group.neighbours, default_spread=()))

    gangs = (replace(gang, task_groups=tuple(map(alone, gang.task_groups))) for gang in cluster.applications)
    return replace(cluster, applications=tuple(gangs))


@pytest.mark.parametrize("system", SYSTEMS)
def test_owners_and_services_spread_pods_as_upstream(system):
    decided_by_spreading = 0
    for seed in range(1000 * SEED, 1000 * SEED + 40 * SCALE):
        objects = generated(system, seed)
        cluster, real = loaded(system, objects), real_nodes(system, objects, "")
        assert is_possible(system, cluster, real), seed
        decided_by_spreading += not is_possible(system, without_peers(cluster), real)
    assert decided_by_spreading >= 10 * SCALE


@pytest.mark.parametrize("setting", SETTINGS)
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_setting_does_the_same_upstream(system, setting):
    first = 1000 * SEED + 100 * SETTINGS.index(setting)
    for seed in range(first, first + 6 * SCALE):
        objects = generated(system, seed)
        cluster = loaded(system, objects)
        assert {known.name for known in placement_settings(cluster, system)} == set(SETTINGS)
        real = real_nodes(system, objects, setting)
        assert is_possible(system, with_setting(cluster, system, f"+{setting}"), real), seed


def test_listed_default_constraints_score_as_upstream():
    rules = [{"topologyKey": key, "maxSkew": 2, "whenUnsatisfiable": "ScheduleAnyway"} for key in (ZONE, "pool")]
    configuration = kube_configuration("", {"defaultingType": "List", "defaultConstraints": rules})
    for seed in range(1000 * SEED, 1000 * SEED + 15 * SCALE):
        objects = random_objects(seed)
        real = by_workload(real_kube_scheduler(objects, configuration).items())
        assert is_possible("kubernetes", loaded("kubernetes", [*objects, configuration]), real), seed


def replicas_before_a_large_job(system):
    """Volcano 1.14.1 spreads only over zones, so each node has its own."""
    objects = [node(zone, zone=zone) for zone in "abc"] + [owner("ReplicaSet", "job-small", {"app": "small"}, 4)]
    for i in range(4):
        objects.append(pod(f"job-small-{i}", {"app": "small"}, ("ReplicaSet", "job-small"), second=i, cpu=2, memory=16))
    objects += [pod(f"job-large-{i}", {}, second=10 + i, cpu=48, memory=384, gpus=8) for i in range(2)]
    return for_volcano(objects) if system == "volcano" else objects


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_advice_starts_a_job_that_packing_alone_does_not(system):
    objects = replicas_before_a_large_job(system)

    def large_pods(setting):
        return sum(count for (name, _), count in real_nodes(system, objects, setting).items() if name == "large")

    assert large_pods("pack") < 2
    tried = settings_to_try(loaded(system, objects), system)
    advised = [setting.name for setting in tried if "no-spread" in setting.name]
    assert [large_pods(name) for name in advised] == [2] * 4


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_real_policy_is_told_of_the_peers(system):
    """Without spreading, both pods would take the large node."""
    objects = [
        node("large", 640, 5120, zone="a"),
        node("small", zone="b"),
        owner("Deployment", "web", {"app": "web"}, 2),
    ]
    policy = get_policy(f"{ROOT}/examples/real-{system}/policy.py:POLICY")
    placement = policy.run(read(objects, System.KUBERNETES), program_options(system)).placement
    assert {cell.node for cell in placement.assignments} == {"large", "small"}
