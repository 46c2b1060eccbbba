"""Run a case on the real scheduler. A driver returns the node of every pod that is left, "" if it is pending."""

import random
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from bench.peers.kubernetes.clusters import Case, Object, priority_classes
from bench.peers.kubernetes.control_plane import ControlPlane
from reference.external.real.program import ask

Driver = Callable[[Case], dict[str, str]]
PODS = "/api/v1/pods"
IN_PROCESS = Path(sys.prefix, "upstream", "kubernetes")
"""The program of examples/real-kubernetes."""
LONGER_THAN_A_BACKOFF = 40


@contextmanager
def in_process() -> Iterator[Driver]:
    """Drive the scheduler package on a fake API client and a virtual clock."""
    if not IN_PROCESS.exists():
        raise FileNotFoundError(f"{IN_PROCESS} not found: run `make peer-kubernetes`")
    program = str(IN_PROCESS)

    def run(case: Case) -> dict[str, str]:
        ask(program, configuration=case.configuration, create=case.existing)
        for batch in case.waiting:
            # The spacing decides whose backoff ends first, so repeated runs show both sides of such races.
            ask(program, create=batch, quietSeconds=random.randint(3, 8))
        return ask(program, quietSeconds=LONGER_THAN_A_BACKOFF)["nodes"]

    yield run


@contextmanager
def on_control_plane() -> Iterator[Driver]:
    """Drive the kube-scheduler program through a real API server."""
    with ControlPlane() as plane:
        create_priority_classes(plane)

        def run(case: Case) -> dict[str, str]:
            for each in case.existing:
                create(plane, each)
            start_scheduler(plane, **case.configuration)
            for batch in case.waiting:
                for each in batch:
                    create(plane, each)
                settle(plane, 1.5)
            nodes = settle(plane, 2.5)
            plane.stop("kube-scheduler")
            for each in case.objects:
                if each["kind"].endswith("PodGroup"):
                    plane.request("PATCH", path_of(each), {"metadata": {"finalizers": None}})
                if each["kind"] != "Pod" or full_name(each) in nodes:
                    plane.request("DELETE", path_of(each))
            return nodes

        yield run


def full_name(pod: Object) -> str:
    """Return namespace/name."""
    return "{namespace}/{name}".format(**pod["metadata"])


def path_of(each: Object) -> str:
    """Return the API path of an object."""
    api, kind, metadata = each["apiVersion"], each["kind"].lower(), each["metadata"]
    scope = f"/namespaces/{metadata['namespace']}" if "namespace" in metadata else ""
    plural = kind + ("es" if kind.endswith("s") else "s")
    return f"/{'api' if api == 'v1' else 'apis'}/{api}{scope}/{plural}/{metadata['name']}"


def create(plane: ControlPlane, each: Object) -> None:
    """Create an object, and write the status that a kubelet or controller would."""
    plane.request("POST", path_of(each).rpartition("/")[0] + "?fieldValidation=Strict", each)
    if each["kind"] != "Node" and each.get("status") not in (None, {"phase": "Pending"}):
        plane.request("PATCH", path_of(each) + "/status", {"status": each["status"]})


def create_priority_classes(plane: ControlPlane) -> None:
    """Create the classes, and give the admission plugin's cache time to see them."""
    for each in priority_classes():
        create(plane, each)
    time.sleep(2)


def start_scheduler(plane: ControlPlane, **configuration: object) -> None:
    """Start kube-scheduler with one-second backoffs, and wait until it has rejected a pod that fits nowhere."""
    plane.start_scheduler(podMaxBackoffSeconds=1, **configuration)
    spec = {"containers": [{"name": "main", "image": "app"}], "nodeSelector": {"no-such": "node"}}
    probe = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe", "namespace": "default"}, "spec": spec}
    create(plane, probe)
    while "conditions" not in plane.request("GET", path_of(probe))["status"]:
        plane.check_running()
        time.sleep(0.3)
    plane.request("DELETE", path_of(probe))


def settle(plane: ControlPlane, quiet: float) -> dict[str, str]:
    """Wait until no pod has been bound or deleted for `quiet` seconds."""
    before = None
    while True:
        nodes = {full_name(pod): pod["spec"].get("nodeName", "") for pod in plane.request("GET", PODS)["items"]}
        if nodes == before:
            return nodes
        before = nodes
        time.sleep(quiet)
