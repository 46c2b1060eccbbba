"""Runs the real Kueue (`make peer-kueue`) on a list of objects, against an API server on loopback."""

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml

from bench.peers.kubernetes.control_plane import ControlPlane, find_program
from bench.peers.kueue.clusters import CONFIG_KEY, Object

RUN_TIMEOUT = 80
"""Seconds. The API server closes a connection that is idle for 90."""


@contextmanager
def api_server() -> Iterator[ControlPlane]:
    """Start an API server with the CRDs of the Kueue module that go.mod names."""
    command = ["go", "list", "-m", "-f", "{{.Dir}}", "sigs.k8s.io/kueue"]
    module = Path(subprocess.check_output(command, cwd=Path(__file__).parent, text=True).strip())
    with ControlPlane(gangs=False) as plane:
        for path in sorted(module.glob("config/components/crd/bases/*.yaml")):
            crd = yaml.load(path.read_text(), yaml.CSafeLoader)
            crd["spec"]["versions"] = [
                each for each in crd["spec"]["versions"] if each["storage"]
            ]  # no webhook converts
            plane.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
        time.sleep(5)  # the server delays writes to new CRDs for this long
        yield plane


def run_kueue(plane: ControlPlane, objects: list[Object], *, free_running: bool = False) -> Object:
    """Create the objects, return the answer of main.go, and delete them again."""
    program = find_program("kueue-peer")
    if program is None:
        raise FileNotFoundError("kueue-peer not found: run `make peer-kueue`")
    config = next((each["data"][CONFIG_KEY] for each in objects if each["kind"] == "ConfigMap"), "{}")
    # Kueue reads nodes and pods only for topology-aware scheduling.
    unread = {"ConfigMap"} if any(each["kind"] == "Topology" for each in objects) else {"ConfigMap", "Node", "Pod"}
    objects = [each for each in objects if each["kind"] not in unread]
    try:
        for each in objects:
            create(plane, each)
        command = [program, f"-configuration={config}", f"-free-running={free_running}", str(plane.kubeconfig())]
        answer: Object = json.loads(subprocess.check_output(command, env={"GOGC": "800"}, timeout=RUN_TIMEOUT))
        return answer
    finally:
        for path in set(map(_collection, objects)):
            for left in plane.request("DELETE", f"{path}?gracePeriodSeconds=0")["items"]:
                if left["metadata"].get("finalizers"):
                    plane.request("PATCH", f"{path}/{left['metadata']['name']}", {"metadata": {"finalizers": None}})


def _collection(obj: Object) -> str:
    root = "/api/v1" if obj["apiVersion"] == "v1" else f"/apis/{obj['apiVersion']}"
    scope = f"/namespaces/{obj['metadata']['namespace']}" if "namespace" in obj["metadata"] else ""
    return f"{root}{scope}/{obj['kind'].lower().replace('topology', 'topologie')}s"


def create(plane: ControlPlane, obj: Object) -> None:
    """Create an object with strict field validation, and a Workload with its status."""
    path, metadata = _collection(obj), obj["metadata"]
    if obj["kind"] == "Workload":  # the server overwrites creationTimestamp, and main.go restores it
        obj = obj | {"metadata": metadata | {"annotations": {"created": metadata["creationTimestamp"]}}}
    plane.request("POST", f"{path}?fieldValidation=Strict", obj)
    if obj["kind"] == "Workload" and "status" in obj:
        plane.request("PATCH", f"{path}/{metadata['name']}/status", {"status": obj["status"]})
