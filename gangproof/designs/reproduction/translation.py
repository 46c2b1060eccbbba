"""What a bundled spec means in manifests, and the objects that all systems use."""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar, Final

from gangproof.systems.remedies.nodes import node_object
from model.results.trace import Step
from model.scene import Name, PodState, Scene, elements

type Object = dict[str, Any]

NAMESPACE: Final = "counterexample"
POOL: Final = {"pool": NAMESPACE}
"""The label of the nodes. It keeps the pods off the nodes that run the scheduler."""
GPU: Final = "nvidia.com/gpu"
BOUND: Final = (PodState.RUNNING, PodState.PLACEHOLDER, PodState.VICTIM)


@dataclass(frozen=True, slots=True)
class File:
    """``commands`` put the objects into effect. ``{}`` stands for the file's name."""

    stem: str
    objects: Sequence[Object]
    commands: tuple[str, ...] = ("kubectl apply -f {}",)


class RunTranslation(ABC):
    """One run of a spec with ``parameters``. ``scenes[i]`` is the state after step i, and steps count from 1."""

    requires: ClassVar[str]
    """What the cluster must run."""
    submits: ClassVar[tuple[str, ...]] = ("submit",)
    """The actions that create a workload, or a part of one."""
    finishes: ClassVar[tuple[str, ...]] = ("finish",)
    urgent: ClassVar[tuple[str, ...]] = ()
    """The actions that a busy scheduler could otherwise put off forever."""
    inexpressible: ClassVar[Mapping[str, str]] = {}
    """What each action needs that manifests cannot cause. The system takes all other actions by itself."""
    bookkeeping: ClassVar[tuple[str, ...]] = ()
    """The variables that differ between editions which behave alike."""
    name_parts: ClassVar[int | None] = None
    """How many parts of a name in the scene identify the gang, if not all."""

    def __init__(self, parameters: Mapping[str, Any], steps: Sequence[Step], scenes: Sequence[Scene]) -> None:
        self.parameters, self.steps, self.scenes = parameters, steps, scenes
        self.cluster = scenes[0]
        self.gangs = {self.name(name): gang for name, gang in self.cluster.gangs.items()}
        self.minimum: Counter[str] = Counter()
        for name, gang in self.cluster.gangs.items():
            self.minimum[self.name(name)] += gang.minimum or 0

    @staticmethod
    @abstractmethod
    def as_shipped(parameters: Mapping[str, Any]) -> Mapping[str, object]:
        """Return the values that the real scheduler has for the parameters that no configuration can change."""

    @abstractmethod
    def setup(self) -> Iterator[File]:
        """Yield the configuration, the nodes and the queues."""

    @abstractmethod
    def workload(self, gang: str) -> list[Object]:
        """Return the objects that a user submits."""

    def remarks(self) -> Iterator[str]:
        """Yield the sentences that a reader needs in order to match the files with the run."""
        return iter(())

    def name(self, name: Name) -> str:
        """Return the Kubernetes name of a gang of the scene."""
        return "-".join(elements(name)[: self.name_parts])

    def gang_of(self, step: Step) -> str:
        """Return the first gang that the arguments of a step name, or an empty string."""
        values = {value for _, value in step.arguments}
        return next((gang for gang in self.gangs if values.issuperset(gang.split("-"))), "")

    def count(self, scene: Scene, *states: PodState) -> Counter[str]:
        """Count each gang's pods that are in one of ``states``."""
        found: Counter[str] = Counter()
        for pods in scene.all_pods:
            if pods.state in states:
                found[self.name(pods.gang)] += pods.count
        return found

    def nodes(self) -> File:
        """Return the nodes of the scene, with one CPU for each unit."""
        memory = self.parameters.get("memory", 0)
        own = self.cluster.nodes.items()
        return File("nodes", [node(str(name), amounts(each.capacity, memory)) for name, each in own])


def nth(value: int | Sequence[int], index: int) -> int:
    """Read a parameter that is one number, or one for each."""
    return value if isinstance(value, int) else value[index]


def amounts(units: int, memory: int = 0, unit: str = "cpu") -> dict[str, str]:
    """Return a resource list."""
    return {unit: str(units), "memory": f"{memory}Gi"} if memory else {unit: str(units)}


def manifest(api: str, kind: str, name: str, namespace: str | None = NAMESPACE, **body: object) -> Object:
    """Return an object with the top-level fields ``body``."""
    metadata = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": api, "kind": kind, "metadata": metadata, **body}


def node(name: str, resources: Mapping[str, str], labels: Mapping[str, str] | None = None) -> Object:
    """Return a Node that KWOK keeps ready."""
    found = node_object(name, {**POOL, **(labels or {})}, (), {"memory": "64Gi", "pods": "4096", **resources})
    found["metadata"]["annotations"] = {"kwok.x-k8s.io/node": "fake"}
    found["status"]["capacity"] = dict(found["status"]["allocatable"])
    del found["spec"]
    return found


def priority_class(rank: int) -> Object:
    """Return the class ``rank-N``."""
    return manifest("scheduling.k8s.io/v1", "PriorityClass", f"rank-{rank}", None, value=rank)


def template(
    gang: str, resources: Mapping[str, str], annotations: Mapping[str, str] | None = None, **spec: object
) -> Object:
    """Return the template of a pod that runs for an hour."""
    container = {
        "name": "main",
        "image": "busybox",
        "command": ["sleep", "3600"],
        "resources": {"requests": dict(resources), "limits": dict(resources)},
    }
    metadata = {"labels": {"app": gang}}
    if annotations:
        metadata["annotations"] = dict(annotations)
    usual = {"restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "nodeSelector": dict(POOL)}
    return {"metadata": metadata, "spec": {**usual, **spec, "containers": [container]}}


def pod(name: str, of: Object) -> Object:
    """Return a Pod without a controller."""
    found = manifest("v1", "Pod", name, spec=of["spec"])
    found["metadata"] |= of["metadata"]
    return found


def job(name: str, pods: int, of: Object) -> Object:
    """Return a Job whose pods run together."""
    spec = {"completionMode": "Indexed", "completions": pods, "parallelism": pods, "template": of}
    return manifest("batch/v1", "Job", name, spec=spec)
