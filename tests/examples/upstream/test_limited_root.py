"""The real Volcano v1.14.1, which limits the root queue, against our answers for that release."""

import random
from collections import Counter

import pytest
import yaml

import gangproof
from reference.external.real.program import ask
from tests.helpers.gangproof.review_objects import VOLCANO, obj, written
from tests.helpers.upstream import SCALE, SEED, program_options

pytestmark = [pytest.mark.upstream, pytest.mark.parametrize("system", ["volcano"])]

GPU = "nvidia.com/gpu"
ACTIONS = ["enqueue", "allocate", "backfill"]
PLUGINS = ["priority", "gang", "predicates"]
LEAVES = {"a": "org", "b": "org", "c": "root"}


def queue(name, **spec):
    return obj(VOLCANO, "Queue", name, {"uid": name}, spec={"weight": 1, **spec}, status={"state": "Open"})


def job(rng, number, gpus, nodes):
    """A PodGroup with a pod for each of the nodes, which are "" if it waits."""
    name = f"job{number}"
    metadata = {"namespace": "default", "uid": name, "creationTimestamp": f"2026-01-01T00:00:{number:02}Z"}
    wanted = {"queue": rng.choice([*LEAVES]), "minMember": len(nodes), "minResources": {GPU: str(gpus * len(nodes))}}
    objects = [
        obj(VOLCANO, "PodGroup", name, metadata, spec=wanted, status={"phase": "Running" if nodes[0] else "Pending"})
    ]
    amounts = {GPU: str(gpus)}
    containers = [{"name": "main", "resources": {"requests": amounts, "limits": amounts}}]
    for index, node in enumerate(nodes):
        own = metadata | {"uid": f"{name}-{index}", "annotations": {"scheduling.k8s.io/group-name": name}}
        pod = {"schedulerName": "volcano", "restartPolicy": "Never", "nodeName": node, "containers": containers}
        status = {"phase": "Running" if node else "Pending"}
        objects.append(obj("v1", "Pod", f"{name}-{index}", own, spec=pod, status=status))
    return objects


def backlog(rng):
    """One node, so that no answer depends on a tie between nodes. A selector keeps some jobs off it."""
    room = {"cpu": "64", "memory": "64Gi", "pods": "110", GPU: "16"}
    status = {"allocatable": room, "capacity": room, "conditions": [{"type": "Ready", "status": "True"}]}
    objects = [obj("v1", "Node", "n", status=status), queue("root"), queue("org", parent="root", deserved={GPU: "10"})]
    for number, (name, parent) in enumerate(LEAVES.items()):
        spec = {"parent": parent, "deserved": {GPU: "5"}, "priority": number}
        spec |= rng.choice([{}, {}, {"capability": {GPU: "6"}}, {"guarantee": {"resource": {GPU: "3"}}}])
        objects.append(queue(name, **spec))
    for number in range(rng.randint(0, 3)):
        group, *pods = job(rng, number, rng.choice([1, 2]), ["n"] * rng.randint(1, 2))
        if rng.random() < 0.2:
            del group["spec"]["minResources"]  # which makes its pods elastic
        objects += [group, *pods]
    for number in range(3, rng.randint(5, 8)):
        group, *pods = job(rng, number, rng.choice([1, 2, 4, 8]), [""] * rng.randint(1, 3))
        if rng.random() < 0.15:
            for pod in pods:
                pod["spec"]["nodeSelector"] = {"pool": "none"}
        objects += [group, *pods]
    return objects


def really_started(program, objects):
    kinds = {"nodes": "Node", "queues": "Queue", "groups": "PodGroup", "pods": "Pod"}
    lists = {key: [manifest for manifest in objects if manifest["kind"] == kind] for key, kind in kinds.items()}
    plugins = [*({"name": name} for name in PLUGINS), {"name": "capacity", "enabledHierarchy": True}]
    steps = ask(program, actions=ACTIONS, plugins=plugins, **lists) or ()
    return {f"default/{step['pod'].partition('-')[0]}" for step in steps if step["kind"] == "bind"}


def installation():
    plugins = [*({"name": name} for name in PLUGINS), {"name": "capacity", "enableHierarchy": True}]
    text = yaml.safe_dump({"actions": ", ".join(ACTIONS), "tiers": [{"plugins": plugins}]})
    scheduler = {"nodeName": "n", "restartPolicy": "Always", "containers": [{"image": "vc-scheduler:v1.14.1"}]}
    configuration = obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": text})
    return [configuration, obj("v1", "Pod", "scheduler", spec=scheduler)]


def test_a_start_is_in_doubt_exactly_if_the_release_keeps_the_gang_out(system, tmp_path):
    program = program_options(system)["program"]
    seen = Counter()
    for number in range(100 * SCALE):
        objects = backlog(random.Random(f"{SEED} {number}"))
        real = really_started(program, objects)
        answer = gangproof.schedule(written(tmp_path / "cluster.json", [*objects, *installation()]))
        doubts = {(caveat.subject, caveat.gang) for caveat in answer.caveats if "root queue" in caveat.text}
        for name in answer.placement.admitted:
            assert (("release blocks", name) in doubts) == (name not in real), number
            seen["starts" if name in real else "kept out"] += 1
        for name in real.difference(answer.placement.admitted):
            assert ("release admits", name) in doubts, number
            seen["let in"] += 1
    print(dict(seen))
    assert seen["starts"] > seen["kept out"] > 0
