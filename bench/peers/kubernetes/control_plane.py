"""A throwaway Kubernetes control plane on loopback: etcd, kube-apiserver and, optionally, kube-scheduler.

There is no kubelet and no controller manager: create Nodes with their status, and create Pods directly.

    with ControlPlane(scheduler=True) as plane:
        plane.request("POST", "/api/v1/nodes", node)

Programs are looked up in the directories of `GANGPROOF_KUBERNETES_BIN` (a search path), then where
`make peer-kubernetes` puts them, then on `PATH`.
"""

import http.client
import json
import os
import secrets
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Self

LOOPBACK = "127.0.0.1"
BUILT = Path(__file__).parents[3] / ".venv" / "peer-kubernetes"
GANG_GATES = (
    "--feature-gates=GenericWorkload=true,TopologyAwareWorkloadScheduling=true,"
    "CompositePodGroup=true,WorkloadWithJob=true"
)
GANG_APIS = "--runtime-config=scheduling.k8s.io/v1beta1=true,scheduling.k8s.io/v1alpha3=true"
START_TIMEOUT = 240


class ApiError(Exception):
    """The API server refused a request."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(f"{status}: {message}")
        self.status = status


def find_program(name: str) -> str | None:
    """Return the path of a program, or None if it is not installed."""
    places = (os.environ.get("GANGPROOF_KUBERNETES_BIN"), str(BUILT), os.environ.get("PATH"))
    return shutil.which(name, path=os.pathsep.join(filter(None, places)))


def free_port() -> int:
    """Return a loopback port that is free now."""
    with socket.socket() as probe:
        probe.bind((LOOPBACK, 0))
        return int(probe.getsockname()[1])


class ControlPlane:
    """`gangs` enables the PodGroup APIs of 1.37; turn it off for older servers.

    The user `admin` may do everything. With `rbac`, the other `users` may do only what is granted to them.
    `flags` go to the API server.
    """

    def __init__(
        self,
        *,
        scheduler: bool = False,
        gangs: bool = True,
        rbac: bool = False,
        users: Sequence[str] = (),
        flags: Sequence[str] = (),
    ) -> None:
        self._scheduler, self._gangs, self._rbac = scheduler, gangs, rbac
        self._flags = flags
        self._tokens = {user: secrets.token_hex(16) for user in ("admin", *users)}
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self._connection: http.client.HTTPSConnection | None = None

    def __enter__(self) -> Self:
        self.directory = Path(tempfile.mkdtemp(prefix="control-plane-"))
        self._certificate = self.directory / "apiserver.crt"
        try:
            self._start_api_server(self._start_etcd())
            if self._scheduler:
                self.start_scheduler()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self._connection:
            self._connection.close()
        for name in reversed(list(self._processes)):
            self.stop(name)
        shutil.rmtree(self.directory)

    def request(self, method: str, path: str, body: Any = None) -> Any:
        """Call the API as `admin` and return the decoded answer. PATCH is a JSON merge patch."""
        if self._connection is None:
            context = ssl.create_default_context(cafile=self._certificate)
            self._connection = http.client.HTTPSConnection(LOOPBACK, self.port, context=context, timeout=120)
        headers = {
            "Authorization": f"Bearer {self._tokens['admin']}",
            "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json",
        }
        try:
            self._connection.request(method, path, None if body is None else json.dumps(body).encode(), headers)
            response = self._connection.getresponse()
            text = response.read().decode()
        except OSError, http.client.HTTPException:
            self._connection.close()
            self._connection = None
            raise
        if response.status >= 400:
            raise ApiError(response.status, text)
        return json.loads(text) if "json" in response.getheader("Content-Type", "") else text

    def kubeconfig(self, user: str = "admin") -> Path:
        """Write a kubeconfig whose only context, `peer`, is this server."""
        cluster = {"server": f"https://{LOOPBACK}:{self.port}", "certificate-authority": str(self._certificate)}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "peer", "cluster": cluster}],
            "users": [{"name": user, "user": {"token": self._tokens[user]}}],
            "contexts": [{"name": "peer", "context": {"cluster": "peer", "user": user}}],
            "current-context": "peer",
        }
        path = self.directory / f"{user}.kubeconfig"
        path.write_text(json.dumps(config))
        return path

    def start_scheduler(self, *flags: str, **configuration: Any) -> None:
        """Start or restart kube-scheduler. `configuration` holds fields of KubeSchedulerConfiguration."""
        self.stop("kube-scheduler")
        config = {
            "apiVersion": "kubescheduler.config.k8s.io/v1",
            "kind": "KubeSchedulerConfiguration",
            "leaderElection": {"leaderElect": False},
            "clientConnection": {"kubeconfig": str(self.kubeconfig()), "qps": 1000, "burst": 1000},
        }
        path = self.directory / "scheduler.json"
        path.write_text(json.dumps(configuration | config))
        gates = [GANG_GATES] if self._gangs else []
        self.start("kube-scheduler", f"--config={path}", "--secure-port=0", *gates, *flags)

    def start(self, name: str, *arguments: str, **variables: str) -> None:
        """Run a program until the control plane closes. Its output goes to `log(name)`."""
        program = find_program(name)
        if program is None:
            raise FileNotFoundError(f"{name} not found: run `make peer-kubernetes` or set GANGPROOF_KUBERNETES_BIN")
        environment = {"GOGC": "400", "HOME": str(self.directory)}  # no proxy, kubeconfig or ETCD_* of the caller
        environment |= variables
        with self.log(name).open("wb") as log:
            self._processes[name] = subprocess.Popen([program, *arguments], stdout=log, stderr=log, env=environment)

    def stop(self, name: str) -> None:
        if process := self._processes.pop(name, None):
            process.kill()
            process.wait()

    def pause(self, name: str, *, paused: bool) -> None:
        self._processes[name].send_signal(signal.SIGSTOP if paused else signal.SIGCONT)

    def log(self, name: str) -> Path:
        return self.directory / f"{Path(name).name}.log"

    def check_running(self) -> None:
        for name, process in self._processes.items():
            if process.poll() is not None:
                raise RuntimeError(f"{name} exited:\n{self.log(name).read_text()[-3000:]}")

    def _start_etcd(self) -> str:
        client, peer = (f"http://{LOOPBACK}:{free_port()}" for _ in range(2))
        self.start(
            "etcd",
            f"--data-dir={self.directory / 'etcd'}",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
            "--unsafe-no-fsync",
        )
        return client

    def _start_api_server(self, etcd: str) -> None:
        key, tokens = self.directory / "service-account.key", self.directory / "tokens.csv"
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        tokens.write_text(
            "".join(
                f"{token},{user},{user},{'system:masters' if user == 'admin' else 'users'}\n"
                for user, token in self._tokens.items()
            )
        )
        self.port = free_port()
        self.start(
            "kube-apiserver",
            f"--etcd-servers={etcd}",
            f"--bind-address={LOOPBACK}",
            f"--advertise-address={LOOPBACK}",
            f"--secure-port={self.port}",
            f"--cert-dir={self.directory}",
            f"--token-auth-file={tokens}",
            f"--authorization-mode={'RBAC' if self._rbac else 'AlwaysAllow'}",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
            f"--service-account-issuer=https://{LOOPBACK}:{self.port}",
            "--anonymous-auth=false",
            "--service-cluster-ip-range=10.0.0.0/24",
            "--endpoint-reconciler-type=none",
            "--enable-priority-and-fairness=false",
            "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
            "--allow-privileged=true",
            *((GANG_GATES, GANG_APIS) if self._gangs else ()),
            *self._flags,
        )
        deadline = time.monotonic() + START_TIMEOUT
        while True:
            self.check_running()
            try:
                self.request("GET", "/readyz")
                self.request("GET", "/api/v1/namespaces/default")
                return
            except OSError, ApiError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.5)
