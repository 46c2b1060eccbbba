"""Random small clusters as Kubernetes objects. Every choice is a `randint`, so Hypothesis can shrink it."""

import hashlib
import itertools
import json
from dataclasses import dataclass, field
from random import Random
from typing import Any

Object = dict[str, Any]

HOST, RACK, ZONE, GPU = "kubernetes.io/hostname", "rack", "topology.kubernetes.io/zone", "nvidia.com/gpu"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
PRIORITIES = {"zero": 0, "low": 10, "high": 100, "polite": 200, "top": 1000}


def _fit(**strategy: Any) -> Object:
    return {"pluginConfig": [{"name": "NodeResourcesFit", "args": {"scoringStrategy": strategy}}]}


_WEIGHTED = [{"name": "cpu", "weight": 2}, {"name": "memory", "weight": 1}, {"name": GPU, "weight": 5}]
_SHAPE = [{"utilization": 0, "score": 0}, {"utilization": 70, "score": 10}, {"utilization": 100, "score": 3}]
PROFILES: list[Object] = [
    _fit(type="MostAllocated"),
    _fit(type="MostAllocated", resources=_WEIGHTED),
    _fit(type="RequestedToCapacityRatio", resources=_WEIGHTED, requestedToCapacityRatio={"shape": _SHAPE}),
    {"plugins": {"score": {"disabled": [{"name": "*"}], "enabled": [{"name": "NodeResourcesFit", "weight": 4}]}}},
    {"plugins": {"multiPoint": {"enabled": [{"name": "NodeResourcesFit", "weight": 9}, {"name": "NodeAffinity"}]}}},
    {"plugins": {"multiPoint": {"disabled": [{"name": "DefaultPreemption"}]}}},
    {"plugins": {"postFilter": {"disabled": [{"name": "*"}]}}},
    {"pluginConfig": [{"name": "NodeResourcesBalancedAllocation", "args": {"resources": [
        {"name": each["name"], "weight": 1} for each in _WEIGHTED
    ]}}]},
]  # fmt: skip


@dataclass
class Case:
    """`existing` objects, and the objects of each waiting gang in queue order: by priority, then by age."""

    profile: Object = field(default_factory=dict)
    existing: list[Object] = field(default_factory=list)
    waiting: list[list[Object]] = field(default_factory=list)

    @property
    def configuration(self) -> Object:
        return {
            "apiVersion": "kubescheduler.config.k8s.io/v1",
            "kind": "KubeSchedulerConfiguration",
            "profiles": [{"schedulerName": "default-scheduler", **self.profile}],
        }

    @property
    def objects(self) -> list[Object]:
        return [*self.existing, *itertools.chain(*self.waiting)]

    def snapshot(self) -> str:
        """Return the input for gangproof."""
        items = [*self.objects, *([self.configuration] if self.profile else [])]
        return json.dumps({"apiVersion": "v1", "kind": "List", "items": items})

    def digest(self) -> str:
        """Identify the case, so that a recording is never compared with another cluster."""
        return hashlib.sha256(self.snapshot().encode()).hexdigest()[:8]


def random_case(random: Random) -> Case:
    """Return 2 to 6 nodes with service pods, and running, partly placed and waiting gangs."""
    return _Generator(random).case()


def _priority(name: str) -> Object:
    return {"priorityClassName": name, "priority": PRIORITIES[name]}


def _policy(name: str) -> Object:
    return {"preemptionPolicy": "Never" if name == "polite" else "PreemptLowerPriority"}


def priority_classes() -> list[Object]:
    """Return the classes that the API server needs to accept the priorities of a case."""
    head = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
    return [head | {"metadata": {"name": name}, "value": value} | _policy(name) for name, value in PRIORITIES.items()]


def _selector(app: str) -> Object:
    return {"matchLabels": {"app": app}}


class _Generator:
    def __init__(self, random: Random) -> None:
        self.number = random.randint
        self.clock = itertools.count()
        self.free: dict[str, dict[str, int]] = {}
        self.labels: dict[str, dict[str, str]] = {}
        self.apps: list[str] = []

    def chance(self, percent: int) -> bool:
        return self.number(0, 99) >= 100 - percent

    def pick[T](self, *choices: T) -> T:
        return choices[self.number(0, len(choices) - 1)]

    def case(self) -> Case:
        case = Case(self.pick(*PROFILES) if self.chance(35) else {})
        case.existing += [self.node(f"n{i}") for i in range(self.number(2, 6))]
        for i in range(self.number(0, 5)):
            self.apps.append(name := f"service{i}")
            pod = self.pod(name, name, self.shape(name), self.pick("zero", "low", "top"), list(self.free))
            case.existing += [pod] if "nodeName" in pod["spec"] else []
        waiting = []
        started = self.number(0, 3)
        for i in range(started + self.number(1, 4)):
            self.apps.append(name := f"g{i}")
            priority = self.pick("zero", "low", "high") if i < started else self.pick(*PRIORITIES)
            if i > started and self.chance(25):
                objects = [self.pod(name, name, self.shape(name), priority, [])]
            else:
                objects = self.group(name, "", priority, list(self.free) if i < started else [])
            if any("nodeName" in each["spec"] for each in objects):
                pending = [each for each in objects if each["kind"] == "Pod" and "nodeName" not in each["spec"]]
                case.existing += [each for each in objects if each not in pending]
                objects = pending
            waiting += [(-PRIORITIES[priority], i, objects)] if objects else []
        case.waiting = [objects for *_, objects in sorted(waiting)]
        case.existing += [self.budget(app) for app in self.apps if self.chance(20)]
        return case

    def object(self, api: str, kind: str, name: str, spec: Object) -> Object:
        created = "2026-01-01T00:{:02}:{:02}Z".format(*divmod(next(self.clock), 60))
        metadata = {"name": name, "namespace": "default", "creationTimestamp": created}
        return {"apiVersion": api, "kind": kind, "metadata": metadata, "spec": spec}

    def node(self, name: str) -> Object:
        rack = self.number(0, 2)
        self.labels[name] = {HOST: name, ZONE: f"z{rack // 2}"} | ({} if self.chance(7) else {RACK: f"r{rack}"})
        # Odd sizes make score ties rare. The real scheduler breaks them at random.
        self.free[name] = {
            "cpu": self.number(2500, 9000),
            "memory": self.number(5000, 20000),
            GPU: self.pick(0, 2, 4),
            "pods": 4 if self.chance(10) else 110,
        }
        spec: Object = {"unschedulable": True} if self.chance(6) else {}
        if self.chance(18):
            spec["taints"] = [{"key": "special", "effect": self.pick("NoSchedule", "PreferNoSchedule")}]
        size = _quantities(self.free[name])
        head = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": self.labels[name]}}
        return head | {"spec": spec, "status": {"capacity": size, "allocatable": size}}

    def budget(self, app: str) -> Object:
        allowed = self.number(0, 1)
        spec = {"selector": _selector(app), "maxUnavailable": allowed}
        return self.object("policy/v1", "PodDisruptionBudget", app, spec) | {"status": {"disruptionsAllowed": allowed}}

    def group(self, name: str, parent: str, priority: str, nodes: list[str]) -> list[Object]:
        """Return a group after everything below it. Its pods are bound to `nodes` where they fit."""
        app, depth = name.partition("-")[0], name.count("-")
        spec = _priority(priority) | {"disruptionMode": {"all" if self.chance(35) else "single": {}}}
        spec["workloadRef"] = {"workloadName": app, "templateName": name}
        if parent:
            spec["parentCompositePodGroupName"] = parent
        if self.chance(30):
            key = self.pick(RACK, ZONE)
            spec["schedulingConstraints"] = {"topology": [{"key": key}]}
            domain = self.labels[self.pick(*nodes)].get(key, "") if nodes else ""
            nodes = [node for node in nodes if self.labels[node].get(key) == domain]
        if depth < 2 and self.chance(8 if depth else 22):
            group = self.object("scheduling.k8s.io/v1alpha3", "CompositePodGroup", name, spec)
            size, minimum = self.number(2, 3), "minGroupCount"
            below = [each for i in range(size) for each in self.group(f"{name}-{i}", name, priority, nodes)]
        else:
            group = self.object("scheduling.k8s.io/v1beta1", "PodGroup", name, spec)
            size, minimum = self.number(1, 3 if depth else 5), "minCount"
            shapes = [self.shape(app) for _ in range(2 if self.chance(30) else 1)]
            bound = self.number(0, size) if self.chance(50) else size
            own = "low" if self.chance(3) else priority
            below = [
                self.pod(f"{name}-p{i}", app, self.pick(*shapes), own, nodes if i < bound else [], name)
                for i in range(size)
            ]
        least = size + 1 if self.chance(3) else self.number(1, size) if self.chance(45) else size
        is_basic = self.chance(10) and "single" in spec["disruptionMode"]
        spec["schedulingPolicy"] = {"basic": {}} if is_basic else {"gang": {minimum: least}}
        return [*below, group]

    def pod(
        self, name: str, app: str, shape: tuple[Object, Object], priority: str, nodes: list[str], group: str = ""
    ) -> Object:
        request, spec = shape
        spec = spec | _priority(priority) | _policy(priority)
        if group:
            spec["schedulingGroup"] = {"podGroupName": group}
        pod = self.object("v1", "Pod", name, spec) | {"status": {"phase": "Pending"}}
        pod["metadata"]["labels"] = {"app": app}
        needs = request | {"pods": 1}
        if room := [node for node in nodes if all(self.free[node][key] >= n for key, n in needs.items())]:
            spec["nodeName"] = node = self.pick(*room)
            started = pod["metadata"]["creationTimestamp"].replace("T00", f"T0{self.number(1, 9)}")
            pod["status"] = {"phase": "Running", "startTime": started}
            for key, amount in needs.items():
                self.free[node][key] -= amount
        return pod

    def shape(self, app: str) -> tuple[Object, Object]:
        """Return a pod's request and its spec."""
        request = {"cpu": 250 * self.number(2, 12)}
        if not self.chance(10):
            request["memory"] = 512 * self.number(1, 10)
        container: Object = {"name": "main", "image": "app", "resources": {}}
        if self.chance(18):
            request[GPU] = self.number(1, 2)
            container["resources"]["limits"] = {GPU: str(request[GPU])}
        container["resources"]["requests"] = _quantities(request)
        if self.chance(8):
            container["ports"] = [{"containerPort": 80, "hostPort": 8080, "protocol": self.pick("TCP", "UDP")}]
        spec = {"containers": [container], "schedulerName": "default-scheduler", "terminationGracePeriodSeconds": 0}
        if self.chance(25):
            spec["tolerations"] = [self.pick({"key": "special"}, {}) | {"operator": "Exists"}]
        if self.chance(8):
            spec["nodeSelector"] = {ZONE: self.pick("z0", "z1")}
        if self.chance(16):
            when = self.pick("DoNotSchedule", "ScheduleAnyway")
            rule = {"maxSkew": self.number(1, 2), "whenUnsatisfiable": when}
            spec["topologySpreadConstraints"] = [self.term(app) | rule]
        return request, spec | {"affinity": self.affinity(app)}

    def term(self, app: str) -> Object:
        target = self.pick(*self.apps, "g2", "g3") if self.chance(40) else app
        return {"topologyKey": self.pick(HOST, HOST, RACK, ZONE), "labelSelector": _selector(target)}

    def affinity(self, app: str) -> Object:
        affinity: Object = {}
        if self.chance(18):
            rule = {"key": RACK, "operator": self.pick("In", "NotIn"), "values": [f"r{self.number(0, 2)}"]}
            term = {"matchExpressions": [rule]}
            preferred = {PREFERRED: [{"weight": self.number(1, 100), "preference": term}]}
            affinity["nodeAffinity"] = {REQUIRED: {"nodeSelectorTerms": [term]}} if self.chance(30) else preferred
        for kind, percent in (("podAffinity", 14), ("podAntiAffinity", 22)):
            if self.chance(percent):
                term = self.term(app)
                preferred = {PREFERRED: [{"weight": self.number(1, 100), "podAffinityTerm": term}]}
                affinity[kind] = preferred if self.chance(40) else {REQUIRED: [term]}
        return affinity


def _quantities(amounts: dict[str, int]) -> dict[str, str]:
    units = {"cpu": "m", "memory": "Mi"}
    return {name: f"{amount}{units.get(name, '')}" for name, amount in amounts.items() if amount}
