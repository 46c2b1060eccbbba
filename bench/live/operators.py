"""Runs the operators that the directory of programs has, beside Volcano or Kueue."""

from __future__ import annotations

import json
import threading
from collections.abc import Collection
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import TYPE_CHECKING

from bench.live.client import Object
from bench.peers.kubernetes.control_plane import LOOPBACK

if TYPE_CHECKING:
    from bench.live.cluster import LiveCluster


@dataclass(frozen=True)
class Operator:
    """``program`` is the name of its file, and of its manifest with ``.yaml``."""

    program: str
    api_version: str
    kinds: tuple[str, ...]
    flags: tuple[str, ...] = ()
    volcano_flag: str = ""
    webhook_port: int = 0
    """An operator with webhooks reads a configuration file instead of flags."""


_NO_PROBE = "--health-probe-bind-address=0"
OPERATORS = (
    Operator(
        "training-operator",
        "kubeflow.org/v1",
        ("PyTorchJob",),
        ("--enable-scheme=pytorchjob", "--metrics-bind-address=0", _NO_PROBE, "--kube-api-qps=100"),
        "--gang-scheduler-name=volcano",
    ),
    Operator(
        "mpi-operator",
        "kubeflow.org/v2beta1",
        ("MPIJob",),
        ("--lock-namespace=default", "--kube-api-qps=100"),
        "--gang-scheduling=volcano",
    ),
    Operator(
        "kuberay-operator",
        "ray.io/v1",
        ("RayJob", "RayCluster"),
        ("--enable-leader-election=false", "--metrics-addr=0", _NO_PROBE),
        "--batch-scheduler=volcano",
    ),
    Operator("lws", "leaderworkerset.x-k8s.io/v1", ("LeaderWorkerSet",), webhook_port=9444),
    Operator("jobset", "jobset.x-k8s.io/v1alpha2", ("JobSet",), webhook_port=9445),
)
API_VERSIONS = {kind: each.api_version for each in OPERATORS for kind in each.kinds}


def found_in(directory: Path) -> list[Operator]:
    """Return the operators whose programs are in the directory."""
    return [each for each in OPERATORS if (directory / each.program).exists()]


def start(cluster: LiveCluster, operator: Operator) -> None:
    """Start an operator whose CRDs exist. Under Volcano it creates PodGroups."""
    flags, is_volcano = list(operator.flags), cluster.name == "volcano"
    variables = {"KUBECONFIG": str(cluster.plane.kubeconfig())}
    if operator.webhook_port:
        file = cluster.plane.directory / f"{operator.program}.json"
        file.write_text(json.dumps(_configuration(operator, cluster.plane.directory, is_volcano=is_volcano)))
        flags.append(f"--config={file}")
    elif is_volcano:
        flags.append(operator.volcano_flag)
    if "RayJob" in operator.kinds:
        variables["HTTP_PROXY"] = _serve_dashboards(cluster.kubelet.finishing)
    cluster.start(operator.program, *flags, **variables)


def _configuration(operator: Operator, certificates: Path, *, is_volcano: bool) -> Object:
    has_gangs = is_volcano and operator.program == "lws"
    return {
        "apiVersion": f"config.{operator.program}.x-k8s.io/v1alpha1",
        "kind": "Configuration",
        "webhook": {"host": LOOPBACK, "port": operator.webhook_port, "certDir": str(certificates)},
        "internalCertManagement": {"enable": False},
        "leaderElection": {"leaderElect": False},
        "metrics": {"bindAddress": "0"},
        "health": {"healthProbeBindAddress": "0"},
    } | ({"gangSchedulingManagement": {"schedulerProvider": "volcano"}} if has_gangs else {})


def _serve_dashboards(finishing: Collection[str]) -> str:
    """Stand in for the dashboard of every Ray head, which KubeRay polls. Return the address of this proxy."""

    class Dashboard(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            work = self.path.rpartition("/")[2].rpartition("-")[0]  # a job's ID is its name and a suffix
            body = json.dumps({"status": "SUCCEEDED" if work in finishing else "RUNNING", "stopped": True}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_GET

        def log_message(self, *_: object) -> None:
            pass

    server = ThreadingHTTPServer((LOOPBACK, 0), Dashboard)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://{LOOPBACK}:{server.server_port}"
