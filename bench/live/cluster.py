"""A control plane with real controllers and a stand-in kubelet, on which one system is installed."""

import base64
import json
import subprocess
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from functools import partial
from pathlib import Path
from random import Random
from typing import Any, ClassVar
from unittest import mock

import yaml

import gangproof
from bench.live import operators
from bench.live.client import Client, Object, collection, make, path_of, until
from bench.live.kubelet import Kubelet
from bench.live.situation import NAMESPACES, PRIORITIES, Situation, Work
from bench.peers.kubernetes.control_plane import GANG_GATES, LOOPBACK, ControlPlane
from gangproof.review.snapshots.kubectl import Kubectl

CONTROLLER = "system:serviceaccount:kube-system:controller"
"""YuniKorn's admission controller lets only such users create pods for others."""
USERS = ("ann", "bob", CONTROLLER)
_CONTROLLERS = "job,deployment,replicaset,statefulset,daemonset,resourcequota,garbagecollector,disruption"
_WORKLOADS = (
    ("apps/v1", "DaemonSet"),
    ("apps/v1", "Deployment"),
    ("apps/v1", "StatefulSet"),
    ("apps/v1", "ReplicaSet"),
    ("batch/v1", "Job"),
)


def work_of(obj: Object, items: list[Object]) -> str:
    """Return the name of the workload that owns an object, directly or not."""
    if not (owners := obj["metadata"].get("ownerReferences")):
        return str(obj["metadata"]["name"])
    found = (each for each in items if each["metadata"].get("uid") == owners[0]["uid"])
    return next((work_of(each, items) for each in found), str(owners[0]["name"]))


class LiveCluster(ABC):
    """Situations run on it one after another."""

    name: ClassVar[str]
    namespace: ClassVar[str]
    programs: ClassVar[tuple[str, ...]]
    """The files that it needs. The first is the scheduler."""
    workload_kinds: ClassVar[tuple[tuple[str, str], ...]] = ()
    has_pod_groups: ClassVar[bool] = False
    """Whether it needs the PodGroup API of Kubernetes."""
    has_operators: ClassVar[bool] = False
    quiet: ClassVar[float]
    """After this many seconds without a change, the scheduler has done what it can."""

    def __init__(self, plane: ControlPlane, directory: Path) -> None:
        self.plane, self.directory = plane, directory
        self.kubeconfig = str(plane.kubeconfig(CONTROLLER))
        self.client = Client(plane.kubeconfig())
        self._users = {user: Client(plane.kubeconfig(user)) for user in USERS}
        self._discovery: dict[tuple[str, ...], subprocess.CompletedProcess[bytes]] = {}
        for name in (*NAMESPACES, self.namespace):
            self.client.create(make("v1", "Namespace", name))
        for name, value in PRIORITIES.items():
            self.client.create(make("scheduling.k8s.io/v1", "PriorityClass", name, value=value))
        self.kubelet = Kubelet(self.client)
        found = operators.found_in(directory) if self.has_operators else []
        self.operator_kinds = [kind for each in found for kind in each.kinds]
        for each in found:
            self.install_api(f"{each.program}.yaml", each.webhook_port)
        self.install()
        for each in found:
            operators.start(self, each)
        plane.start(
            "kube-controller-manager",
            f"--kubeconfig={self.kubeconfig}",
            f"--controllers={_CONTROLLERS}{',podgroup-protection-controller' * self.has_pod_groups}",
            *[GANG_GATES] * self.has_pod_groups,
            "--leader-elect=false",
            "--secure-port=0",
            "--kube-api-qps=200",
            "--kube-api-burst=200",
        )
        self.wait_for_log("kube-controller-manager", "Proceeding to collect garbage")

    @staticmethod
    @abstractmethod
    def draw(rng: Random) -> Situation:
        """Return a random situation."""

    @abstractmethod
    def install(self) -> None:
        """Create the system's objects, and start the programs that all situations share."""

    @abstractmethod
    def configure(self, situation: Situation) -> None:
        """Run the scheduler with the situation's configuration."""

    @abstractmethod
    def manifests(self, work: Work) -> list[Object]:
        """Return the objects that a user submits."""

    @abstractmethod
    def gang_name(self, work: Work, items: list[Object]) -> str:
        """Return the name under which the system knows the workload."""

    @abstractmethod
    def minimum(self, work: Work, items: list[Object]) -> int:
        """Return the number of pods that the live objects say must start together."""

    @abstractmethod
    def restart(self) -> None:
        """Start the scheduler again, with the configuration in its ConfigMap."""

    def sync_files(self) -> None:  # noqa: B027
        """Update the files that a kubelet would keep equal to a ConfigMap."""

    def timers(self) -> set[str]:
        """Return the workloads whose timeout is running."""
        return set()

    def patience(self, situation: Situation) -> float:
        """Return the longest time that the system may take to act without a visible change."""
        return self.quiet + 4

    def start(self, program: str, *arguments: str, **variables: str) -> None:
        """Start or restart one of the system's programs."""
        self.plane.stop(str(self.directory / program))
        self.plane.start(str(self.directory / program), *arguments, TMPDIR=str(self.plane.directory), **variables)

    def pause(self, *, paused: bool) -> None:
        self.plane.pause(str(self.directory / self.programs[0]), paused=paused)

    def wait_for_log(self, program: str, text: str) -> None:
        def is_logged() -> bool:
            self.plane.check_running()
            return text in self.plane.log(program).read_text()

        until(is_logged, f"{program} to start", 300)

    def certificate(self) -> tuple[Path, Path]:
        """Return a self-signed certificate for the webhooks, and its key."""
        certificate, key = self.plane.directory / "tls.crt", self.plane.directory / "tls.key"
        if not certificate.exists():
            names = (
                f"subjectAltName=IP:{LOOPBACK},DNS:{self.name}-webhook-service.{self.namespace}.svc,DNS:{self.name}-ca"
            )
            request = ("req", "-x509", "-days", "365", "-subj", "/CN=webhook", "-addext", names, "-key", key)
            for arguments in (("genrsa", "-traditional", "-out", key), (*request, "-out", certificate)):
                subprocess.run(["openssl", *arguments], check=True, capture_output=True)
        return certificate, key

    def install_api(self, file: str, port: int) -> None:
        """Create the CRDs and webhooks of a release manifest, with the webhooks on a loopback port."""
        authority = base64.b64encode(self.certificate()[0].read_bytes()).decode()
        for obj in filter(None, yaml.load_all((self.directory / file).read_text(), yaml.CSafeLoader)):
            if obj["kind"] == "CustomResourceDefinition" or obj["kind"].endswith("WebhookConfiguration"):
                conversion = obj.get("spec", {}).get("conversion", {}).get("webhook")
                for hook in [conversion] if conversion else obj.get("webhooks", ()):
                    url = f"https://{LOOPBACK}:{port}{hook['clientConfig']['service']['path']}"
                    hook["clientConfig"] = {"url": url, "caBundle": authority}
                self.client.create(obj)
            if obj["kind"] == "CustomResourceDefinition":
                until(partial(self._is_discovered, obj["spec"]), obj["metadata"]["name"])

    def _is_discovered(self, definition: Object) -> bool:
        """An operator exits if discovery does not list a kind yet."""
        version = next(each["name"] for each in definition["versions"] if each["storage"])
        listed = self.client.request("GET", f"/apis/{definition['group']}/{version}")["resources"]
        return any(each["name"] == definition["names"]["plural"] for each in listed)

    def set_up(self, situation: Situation) -> None:
        for node in situation.nodes:
            self.client.create(node)
        self.configure(situation)
        for obj in situation.objects:
            self._create(self.client, obj)
        quotas = collection("v1", "ResourceQuota")
        until(lambda: all(each["status"].get("used") for each in self.client.list(quotas)), "ResourceQuotas")

    def submit(self, work: Work) -> None:
        for obj in self.manifests(work):
            self._create(self._users[work.user], obj)

    def _create(self, client: Client, obj: Object) -> None:
        # A webhook refuses an object until its own cache has the queue.
        until(lambda: client.create(obj), f"the creation of {path_of(obj)}", 20)

    def delete(self, objects: Iterable[Object]) -> None:
        for obj in objects:
            self.client.if_present("DELETE", path_of(obj), {"propagationPolicy": "Background"})

    def clear(self, situation: Situation) -> None:
        """Remove everything that the situation, or a fix, has created."""

        def workloads() -> Iterator[Object]:
            owners = ((operators.API_VERSIONS[kind], kind) for kind in self.operator_kinds)
            for kind in (*owners, *_WORKLOADS, *self.workload_kinds, ("v1", "Pod")):
                yield from self.client.list(collection(*kind))

        def is_empty() -> bool:
            left = list(workloads())
            self.delete(obj for obj in left if "deletionTimestamp" not in obj["metadata"])
            for pod in self.kubelet.pods.copy().values():
                if pod.stops_slowly:
                    self.client.if_present("DELETE", pod.path, {"gracePeriodSeconds": 0})
            return not left

        until(is_empty, "the workloads to go")
        self.kubelet.finishing.clear()
        self.delete(self.client.list("/api/v1/nodes"))
        for obj in reversed(situation.objects):
            until(lambda obj=obj: self._is_deleted(obj), f"{path_of(obj)} to go")  # type: ignore[misc]

    def _is_deleted(self, obj: Object) -> bool:
        self.delete([obj])
        left = self.client.list(path_of(obj).rpartition("/")[0])
        return all(each["metadata"]["name"] != obj["metadata"]["name"] for each in left)

    def snapshot(self) -> Object:
        """Run `gangproof snapshot`.

        A kubectl process for each kind would take seconds, in which timers fire. So plain lists go to the API directly.
        """
        run = Kubectl._run
        paths = {
            ".".join(filter(None, (row[0], row[-3].rpartition("/")[0]))): collection(row[-3], row[-1]).rpartition("/")[
                0
            ]
            + f"/{row[0]}"
            for row in map(str.split, self._kubectl(run, "api-resources", "--no-headers").stdout.decode().splitlines())
        }

        def answer(_: Kubectl, *arguments: str, **options: Any) -> subprocess.CompletedProcess[bytes]:
            if arguments[0] != "get":
                return self._kubectl(run, *arguments)
            if arguments[1] not in paths or arguments[2:] != ("--all-namespaces", "--output=json"):
                return run(_, *arguments, **options)
            listed = {"apiVersion": "v1", "kind": "List", "items": self.client.list(paths[arguments[1]])}
            return subprocess.CompletedProcess(arguments, 0, json.dumps(listed).encode(), b"")

        with mock.patch.object(Kubectl, "_run", answer):
            snapshot: Object = json.loads("".join(gangproof.snapshot(kubeconfig=self.kubeconfig).lines()))
        return snapshot

    def _kubectl(self, run: Any, *arguments: str) -> subprocess.CompletedProcess[bytes]:
        if arguments not in self._discovery:
            self._discovery[arguments] = run(Kubectl(None, self.kubeconfig, 120), *arguments)
        return self._discovery[arguments]
