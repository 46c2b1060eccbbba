"""A situation is a small cluster with more work than room. These parts are the same for all Kubernetes systems."""

from dataclasses import dataclass, field
from random import Random
from typing import Any

from bench.live.client import Object, make

GPU = "nvidia.com/gpu"
NAMESPACES = ("ml", "research")
PRIORITIES = {"low": 10, "high": 1000}
SERVICES = ("Deployment", "StatefulSet", "LeaderWorkerSet", "RayCluster")
_NAMES = ("bert", "llama", "speech", "vision", "ranker", "etl", "tuner", "embed")


@dataclass
class Work:
    """A workload of equal pods. It has started once `minimum` of them run together.

    Waves are submitted in order, each when the cluster has come to rest. `options` belong to the system.
    """

    name: str
    namespace: str
    replicas: int
    minimum: int
    cpu: int
    gpu: int
    wave: int
    kind: str = "Job"
    queue: str = ""
    priority: str = ""
    pool: str = ""
    tolerates: bool = False
    user: str = "ann"
    is_scored: bool = True
    options: dict[str, Any] = field(default_factory=dict)

    @property
    def is_service(self) -> bool:
        return self.kind in SERVICES

    def requests(self) -> dict[str, str]:
        return {"cpu": str(self.cpu), "memory": f"{2 * self.cpu}Gi"} | ({GPU: str(self.gpu)} if self.gpu else {})

    def constraints(self) -> Object:
        toleration = {"key": "reserved", "operator": "Exists", "effect": "NoSchedule"}
        selector = {"nodeSelector": {"pool": self.pool}} if self.pool else {}
        return selector | ({"tolerations": [toleration]} if self.tolerates else {})

    def template(self, scheduler: str, labels: Object | None = None, annotations: Object | None = None) -> Object:
        resources = {"requests": self.requests(), "limits": self.requests()}
        spec = {
            "schedulerName": scheduler,
            "restartPolicy": "Always" if self.is_service else "Never",
            "containers": [{"name": "main", "image": "example.com/work", "resources": resources}],
            **self.constraints(),
        } | ({"priorityClassName": self.priority} if self.priority else {})
        metadata = {"labels": {"app": self.name} | (labels or {}), "annotations": annotations or {}}
        return {"metadata": metadata, "spec": spec}

    def controller(self, template: Object, **metadata: Any) -> Object:
        """Return the Job, Deployment or StatefulSet."""
        if not self.is_service:
            spec = {"parallelism": self.replicas, "completions": self.replicas, "template": template}
            return make(
                "batch/v1", "Job", self.name, self.namespace, spec=spec | self.options.get("job", {}), **metadata
            )
        spec = {"replicas": self.replicas, "selector": {"matchLabels": {"app": self.name}}, "template": template}
        if self.kind == "StatefulSet":
            spec["podManagementPolicy"] = "Parallel"
        return make("apps/v1", self.kind, self.name, self.namespace, spec=spec, **metadata)


@dataclass(frozen=True)
class Limit:
    """The most GPUs that the workloads of some queues may hold together."""

    name: str
    queues: tuple[str, ...]
    gpus: int
    user: str = ""


@dataclass
class Situation:
    """`timeout` is the length of the system's timers if the run waits for them, and 0 otherwise.

    With `is_paused`, the scheduler sees the last wave only after the snapshot.
    """

    theme: str
    nodes: list[Object]
    works: list[Work]
    objects: list[Object] = field(default_factory=list)
    configuration: str = ""
    limits: list[Limit] = field(default_factory=list)
    timeout: int = 0
    is_paused: bool = False
    snapshot_after_timeout: bool = False

    @property
    def gpus(self) -> int:
        return sum(int(node["status"]["allocatable"][GPU]) for node in self.nodes)

    @property
    def has_resource_quota(self) -> bool:
        return any(obj["kind"] == "ResourceQuota" for obj in self.objects)


def draw(rng: Random, themes: dict[str, int]) -> Situation:
    """Draw nodes and workloads. `themes` has the weight of each theme; the system adds queues and kinds."""
    (theme,) = rng.choices(list(themes), list(themes.values()))
    size, count = rng.choice((2, 4, 4, 8)), rng.randint(2, 4 if rng.random() < 0.5 else 3)
    nodes = [_node(i, size if rng.random() < 0.8 else max(2, size // 2)) for i in range(count)]
    constrained = rng.random() < 0.25
    if constrained and rng.random() < 0.5:
        nodes[-1]["spec"] = {"taints": [{"key": "reserved", "effect": "NoSchedule"}]}
    situation = Situation(theme, nodes, [])
    names = rng.sample(_NAMES, rng.randint(3, 5))
    for i, name in enumerate(names):
        gpu = rng.choice([each for each in (1, 1, 2, 2, 4) if size // 4 <= each <= size])
        share = rng.uniform(0.3, 0.8) if rng.random() < 0.93 else 1.2
        replicas = min(6, max(2, round(share * situation.gpus / gpu)))
        wave = 0 if i == 0 else 1 if i < len(names) - 1 else rng.randint(1, 2)
        work = Work(name, rng.choice(NAMESPACES), replicas, replicas, rng.choice((1, 2, 2, 4, 6)), gpu, wave)
        if constrained:
            work.pool, work.tolerates = rng.choice(("", "", "a", "b")), rng.random() < 0.5
        if rng.random() < 0.25:
            work.priority = rng.choice(list(PRIORITIES))
        situation.works.append(work)
    if theme == "services" or rng.random() < 0.15:
        replicas = rng.randint(1, max(1, min(4, situation.gpus // 3)))
        web = Work("web", rng.choice(NAMESPACES), replicas, 1, 2, 1, 0, "Deployment", is_scored=False)
        situation.works.insert(0, web)
    if theme == "resource-quota":
        hard = {f"requests.{GPU}": str(rng.randint(situation.gpus // 2, situation.gpus * 3 // 2))}
        situation.objects.append(make("v1", "ResourceQuota", "gpus", NAMESPACES[0], spec={"hard": hard}))
    return situation


def cordon_sometimes(rng: Random, situation: Situation) -> None:
    """Cordon the last node of one situation in twelve."""
    if rng.randrange(12) == 0:
        situation.nodes[-1].setdefault("spec", {})["unschedulable"] = True


def part_of(rng: Random, whole: int, low: float, high: float) -> int:
    """Return a random part of `whole`, at least 1."""
    return max(1, round(whole * rng.uniform(low, high)))


def _node(index: int, gpus: int) -> Object:
    name, room = f"gpu-{index + 1}", {"cpu": "16", "memory": "64Gi", GPU: str(gpus), "pods": "110"}
    labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
    labels |= {"pool": "ab"[index % 2], "rack": f"rack-{index // 2}"}
    status = {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}
    return make("v1", "Node", name, labels=labels, status=status)
