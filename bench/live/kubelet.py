"""A stand-in for the kubelets of all nodes. Bound pods run at once, and end when they are told to."""

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime

from bench.live.client import Client, Object, path_of
from bench.live.situation import GPU
from bench.peers.kubernetes.control_plane import ApiError

ROLE, SERVER, SUBMITTER = "live-role", "server", "submitter"
"""A label and its values. A server never exits by itself, and a submitter is no member of its gang."""


@dataclass(frozen=True)
class Pod:
    """What the test bed observes of a pod. `work` is the name of its workload."""

    path: str
    work: str
    node: str
    phase: str
    is_placeholder: bool
    is_deleted: bool
    role: str
    gpus: int
    containers: tuple[str, ...]
    stops_slowly: bool = False
    """A pod with a preStop hook keeps terminating until it is deleted by force."""

    @property
    def name(self) -> str:
        return "/".join(self.path.split("/")[-3::2])

    @property
    def is_active(self) -> bool:
        return self.phase in ("Pending", "Running") and not self.is_deleted

    @property
    def is_bound(self) -> bool:
        return self.is_active and bool(self.node)


def _observe(obj: Object) -> Pod:
    metadata, containers = obj["metadata"], obj["spec"]["containers"]
    tags = metadata.get("labels", {}) | metadata.get("annotations", {})
    return Pod(
        path_of(obj),
        tags.get("app") or tags.get("yunikorn.apache.org/app-id") or tags.get("applicationId", ""),
        obj["spec"].get("nodeName", ""),
        obj["status"]["phase"],
        any(key.endswith("yunikorn.apache.org/placeholder") for key in tags),
        "deletionTimestamp" in metadata,
        tags.get(ROLE, ""),
        sum(int(each.get("resources", {}).get("requests", {}).get(GPU, 0)) for each in containers),
        tuple(each["name"] for each in containers),
        any("preStop" in each.get("lifecycle", {}) for each in containers),
    )


class Kubelet:
    """`pods` has every pod by UID, and `changed` is the time of their last change."""

    def __init__(self, client: Client) -> None:
        self._client = client
        self.pods: dict[str, Pod] = {}
        self.finishing: set[str] = set()
        self._starts_pods = True
        self.stop_seconds = 0
        """How long a deleted pod takes to end."""
        self.changed = time.monotonic()
        self.thread = client.watch("/api/v1/pods", self._handle)

    def finish(self, work: str) -> None:
        """Let the running pods of a workload succeed, and its other pods as soon as they run."""
        self.finishing.add(work)
        self.changed = time.monotonic()
        for uid, pod in self.pods.copy().items():
            if pod.work == work:
                self._sync(uid, pod)

    @contextmanager
    def starting_no_pods(self) -> Iterator[None]:
        """Meanwhile, bound pods stay in the phase Pending, as if their images were slow to come."""
        self._starts_pods = False
        yield
        self._starts_pods = True
        for uid, pod in self.pods.copy().items():
            self._sync(uid, pod)

    def _handle(self, event: str, obj: Object) -> None:
        uid, pod = obj["metadata"]["uid"], _observe(obj)
        if event == "DELETED":
            self.pods.pop(uid, None)
        elif self.pods.get(uid) == pod:
            return
        else:
            self.pods[uid] = pod
            self._sync(uid, pod)
        self.changed = time.monotonic()

    def _sync(self, uid: str, pod: Pod) -> None:
        if not pod.node or (pod.is_deleted and pod.stops_slowly):
            return
        if pod.is_deleted and pod.phase == "Running" and self.stop_seconds:
            threading.Timer(self.stop_seconds, self._set_phase, (uid, pod, "Failed")).start()
        elif pod.is_deleted and pod.phase in ("Pending", "Running"):
            self._set_phase(uid, pod, "Failed")
        elif pod.is_deleted:
            self._client.if_present("DELETE", pod.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
        elif pod.phase == "Pending" and self._starts_pods:
            self._set_phase(uid, pod, "Running")
        elif pod.phase == "Running" and pod.work in self.finishing and not pod.is_placeholder and pod.role != SERVER:
            self._set_phase(uid, pod, "Succeeded")

    def _set_phase(self, uid: str, pod: Pod, phase: str) -> None:
        now, runs = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ"), phase == "Running"
        ended = {"exitCode": 0 if phase == "Succeeded" else 143, "finishedAt": now}
        state = {"running": {"startedAt": now}} if runs else {"terminated": ended}
        status = {
            "phase": phase,
            "conditions": [
                {"type": "PodScheduled", "status": "True"},
                {"type": "Ready", "status": str(runs), "lastTransitionTime": now},
            ],
            "containerStatuses": [{"name": name, "ready": runs, "state": state} for name in pod.containers],
        } | ({"startTime": now} if runs else {})
        try:
            self._client.if_present("PATCH", f"{pod.path}/status", {"metadata": {"uid": uid}, "status": status})
        except ApiError as error:
            if error.status != 422:  # a new pod has taken the name, or the scheduler has failed this one
                raise
