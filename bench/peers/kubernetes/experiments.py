"""Minimal runs on a real control plane: the findings, their controls, and examples/podgroup-topology.

python -m bench.peers.kubernetes.experiments > tests/data/kubernetes/experiments.json
"""

import json
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import yaml

from bench.peers.kubernetes.clusters import HOST, PRIORITIES, REQUIRED, Case, Object
from bench.peers.kubernetes.control_plane import ControlPlane
from bench.peers.kubernetes.drivers import PODS, create, create_priority_classes, settle, start_scheduler

EXAMPLE = Path(__file__).parents[3] / "examples" / "podgroup-topology"
Steps = Iterator[str]
"""An experiment yields a description after each step, and the pods are recorded then."""


def node(name: str, cpu: int = 1) -> Object:
    """Return a node."""
    status = {"allocatable": {"cpu": str(cpu), "memory": "16Gi", "pods": "110"}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {HOST: name}}, "status": status}


def _object(api: str, kind: str, name: str, priority: str, spec: Object) -> Object:
    metadata = {"name": name, "namespace": "default", "labels": {"app": name.partition("-")[0]}}
    spec = {"priorityClassName": priority, "priority": PRIORITIES[priority], **spec}
    return {"apiVersion": api, "kind": kind, "metadata": metadata, "spec": spec}


def pod(name: str, priority: str, cpu: int = 1, grace: int = 0, **spec: object) -> Object:
    """Return a pod. One called GROUP-NUMBER is a member of that group."""
    spec["containers"] = [{"name": "main", "image": "app", "resources": {"requests": {"cpu": str(cpu)}}}]
    if "-" in name:
        spec["schedulingGroup"] = {"podGroupName": name.rpartition("-")[0]}
    return _object("v1", "Pod", name, priority, spec | {"terminationGracePeriodSeconds": grace})


def group(name: str, priority: str, minimum: int, **spec: object) -> Object:
    """Return a PodGroup. One called PARENT-NAME is a child of that composite."""
    if "-" in name:
        spec["parentCompositePodGroupName"] = name.partition("-")[0]
        spec["workloadRef"] = {"workloadName": "workload", "templateName": name}
    spec["schedulingPolicy"] = {"gang": {"minCount": minimum}}
    return _object("scheduling.k8s.io/v1beta1", "PodGroup", name, priority, spec)


def composite(name: str, priority: str, minimum: int) -> Object:
    """Return a CompositePodGroup."""
    spec = {
        "workloadRef": {"workloadName": "workload", "templateName": name},
        "schedulingPolicy": {"gang": {"minGroupCount": minimum}},
    }
    return _object("scheduling.k8s.io/v1alpha3", "CompositePodGroup", name, priority, spec)


def _failed_child(*child: Object) -> Case:
    bound = [pod("filler", "low", 2, nodeName="n1"), pod("bystander", "low", nodeName="n2")]
    fitting = [pod("serve-b-0", "top", 2), group("serve-b", "top", 1), composite("serve", "top", 1)]
    return Case({}, [node("n1", 2), node("n2"), *bound], [[*child, *fitting]])


def _kept_out(*preemptor: Object) -> Case:
    term = {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": "train"}}}
    loner = pod("loner", "low", nodeName="n1", affinity={"podAntiAffinity": {REQUIRED: [term]}})
    return Case({}, [node("n1", 4), loner], [list(preemptor)])


SNAPSHOTS = {
    "failed child": _failed_child(pod("serve-a-0", "top", 2), pod("serve-a-1", "top", 2), group("serve-a", "top", 2)),
    "failed child, control": _failed_child(),
    "victim's anti-affinity": _kept_out(pod("train-0", "top"), group("train", "top", 1)),
    "victim's anti-affinity, control": _kept_out(pod("train", "top")),
    "nodes before victims": Case(
        {},
        [node("n1", 2), node("n2", 2), pod("low", "low", 2, nodeName="n1"), pod("lower", "zero", 2, nodeName="n2")],
        [[pod("train-0", "top"), pod("train-1", "top"), group("train", "top", 2)]],
    ),
}


def _create(plane: ControlPlane, *objects: Object) -> None:
    for each in objects:
        create(plane, each)


def _remove(plane: ControlPlane, *pods: str) -> None:
    for name in pods:
        plane.request("DELETE", f"/api/v1/namespaces/default/pods/{name}?gracePeriodSeconds=0")


def _snapshot(case: Case, plane: ControlPlane) -> Steps:
    _create(plane, *case.existing)
    yield "before"
    _create(plane, *case.waiting[0])
    yield "after"


def _terminating_pods(grace: int, plane: ControlPlane) -> Steps:
    _create(plane, node("n1", 2), node("n2", 2), node("n3"), group("train", "low", 2, disruptionMode={"all": {}}))
    _create(plane, *(pod(f"train-{i}", "low", grace=grace, nodeName=f"n{i + 1}") for i in range(2)))
    yield "train runs"
    _create(plane, pod("urgent-0", "top", 2), pod("urgent-1", "top", 2), group("urgent", "top", 2))
    yield "urgent preempts train"
    _create(plane, pod("train-2", "low"), pod("train-3", "low"))
    yield "replacements are created"
    if grace:
        _remove(plane, "train-0", "train-1")
        yield "the victims are gone"


def _three_groups(plane: ControlPlane) -> Steps:
    _create(plane, node("n1"), group("low", "low", 1), pod("low-0", "low", grace=300, nodeName="n1"))
    for name in ("high", "top"):
        _create(plane, pod(f"{name}-0", name), group(name, name, 1))
        yield f"{name} arrives"
    _remove(plane, "low-0")
    yield "the victim is gone"


def _example(plane: ControlPlane) -> Steps:
    plane.stop("kube-scheduler")
    for file in ("nodes", "groups", "jobs"):
        for document in yaml.safe_load_all((EXAMPLE / f"{file}.yaml").read_text()):
            for each in document.get("items", [document]):
                create(plane, each)
                time.sleep(0.5)  # admission plugins read namespaces and classes from a cache
                for i in range(each["spec"]["parallelism"] if each["kind"] == "Job" else 0):  # as its controller would
                    metadata = each["metadata"] | {"name": f"{each['metadata']['name']}-{i}"}
                    create(plane, {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, **each["spec"]["template"]})
    start_scheduler(plane)
    yield "after"


EXPERIMENTS: dict[str, Callable[[ControlPlane], Steps]] = {
    "example": _example,
    "terminating pods": partial(_terminating_pods, 300),
    "terminating pods, control": partial(_terminating_pods, 0),
    "three groups": _three_groups,
    **{name: partial(_snapshot, case) for name, case in SNAPSHOTS.items()},
}


def _observe(plane: ControlPlane) -> dict[str, str]:
    def state(each: Object) -> str:
        if where := each["spec"].get("nodeName"):
            return f"terminating on {where}" if "deletionTimestamp" in each["metadata"] else where
        return f"nominated for {where}" if (where := each["status"].get("nominatedNodeName")) else "pending"

    settle(plane, 4)
    return {each["metadata"]["name"]: state(each) for each in plane.request("GET", PODS)["items"]}


def main() -> None:
    """Run each experiment on a new control plane, and print the pods after each step."""
    found = {}
    for name, experiment in EXPERIMENTS.items():
        with ControlPlane() as plane:
            found["version"] = plane.request("GET", "/version")["gitVersion"]
            create_priority_classes(plane)
            start_scheduler(plane)
            found[name] = {step: _observe(plane) for step in experiment(plane)}
    print(json.dumps(found, indent=1))


if __name__ == "__main__":
    main()
