"""Random small Volcano clusters, as Kubernetes objects. Usage: clusters.py FIRST_SEED COUNT

Prints one List a line. tests/data/recorded/volcano.jsonl has the real scheduler's outcomes for some seeds, so any
change to the sequence of random draws needs a new recording.
"""

import json
import random
import sys
from collections import Counter
from collections.abc import Mapping
from typing import Any

Json = dict[str, Any]
API = "scheduling.volcano.sh/v1beta1"
GPU, HOST, ZONE = "nvidia.com/gpu", "kubernetes.io/hostname", "topology.kubernetes.io/zone"
PRIORITIES = {"": 0, "low": 10, "high": 1000}
ACTIONS = (
    *["enqueue, allocate, backfill"] * 3,
    "allocate, backfill",
    "enqueue, allocate, preempt, backfill",
    "enqueue, allocate, reclaim, backfill",
    "allocate, backfill, preempt",
    "allocate, backfill, reclaim, preempt",
    "enqueue, reclaim, allocate, backfill, preempt",
)


def cluster(seed: int) -> list[Json]:
    """Return the objects of one cluster."""
    return _Generator(seed).items


def _quantities(amounts: Mapping[str, int]) -> dict[str, str]:
    return {name: f"{n}{ {'cpu': 'm', 'memory': 'Gi'}.get(name, '') }" for name, n in amounts.items() if n}


class _Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.items: list[Json] = []
        self.free: dict[str, Counter[str]] = {}
        self.has_gpus, self.has_network, self.has_rules = self.chance(50), self.chance(15), self.chance(45)
        self.plugin = self.pick("proportion", "proportion", "proportion", "capacity", "hierarchy")
        self.configuration()
        self.nodes()
        self.leaves = self.queues()
        for name in ("low", "high"):
            self.add("scheduling.k8s.io/v1", "PriorityClass", name, value=PRIORITIES[name])
        for i in range(self.random.randint(0, 2)):
            self.service(f"web{i}")
        for i in range(self.random.randint(0, 5)):
            self.gang(f"old{i}", self.pick("running", "running", "running", "partial"))
        for i in range(self.random.randint(2, 5)):
            self.gang(f"new{i}", self.pick(*["waiting"] * 12, "job", "job", "job", "no pods", "short", "gated"))

    def chance(self, percent: int) -> bool:
        return self.random.randrange(100) < percent

    def pick(self, *choices: Any) -> Any:
        return self.random.choice(choices)

    def add(self, api: str, kind: str, name: str, namespace: str = "", **body: Any) -> Json:
        created = f"2026-09-01T00:{self.random.randrange(20):02}:00Z"
        metadata = {"name": name, "uid": f"{self.random.getrandbits(32):08x}", "creationTimestamp": created}
        metadata |= {"namespace": namespace} if namespace else {}
        self.items.append({"apiVersion": api, "kind": kind, "metadata": metadata, **body})
        return self.items[-1]

    def configuration(self) -> None:
        if self.plugin == "proportion" and not self.has_network and self.chance(15):
            return
        first = [{"name": "priority"}, {"name": "gang", "enablePreemptable": self.chance(25)}, {"name": "conformance"}]
        second: list[Json] = [{"name": "drf", "enablePreemptable": self.chance(15)}, {"name": "predicates"}]
        if self.chance(20):
            first.append({"name": "pdb"})
            budget = {"selector": {"matchLabels": {"app": "old0"}}, "maxUnavailable": (allowed := self.pick(0, 1))}
            self.add("policy/v1", "PodDisruptionBudget", "b", "ml", spec=budget, status={"disruptionsAllowed": allowed})
        if self.chance(65):
            second.insert(0, {"name": "overcommit", "arguments": {"overcommit-factor": self.pick(1, 1.2, 1.2, 2.5)}})
        if self.plugin == "hierarchy":
            levels = {"ancestorReclaimLevel": self.pick(0, 0, 1)}
            second.append({"name": "capacity", "enableHierarchy": True, "arguments": levels})
        else:
            second.append({"name": self.plugin})
        most = {"leastrequested.weight": 0, "mostrequested.weight": 2}
        second.append({"name": "nodeorder", "arguments": self.pick({}, {}, {}, most)})
        if self.chance(80):
            gpus = {"binpack.weight": 5, "binpack.cpu": 2, "binpack.resources": GPU, f"binpack.resources.{GPU}": 4}
            second.append({"name": "binpack", "arguments": self.pick({}, {}, {"binpack.weight": 10}, gpus)})
        if self.has_network and self.chance(90):
            second.append({"name": "network-topology-aware"})
        conf = {
            "actions": self.pick(*ACTIONS),
            "tiers": [{"plugins": first}, {"plugins": second}],
            "configurations": [{"name": "allocate", "arguments": {"predicateErrorCacheEnable": self.chance(85)}}],
        }
        data = {"volcano-scheduler.conf": json.dumps(conf)}
        self.add("v1", "ConfigMap", "volcano-scheduler-configmap", "volcano-system", data=data)

    def nodes(self) -> None:
        for i in range(self.random.randint(3, 6) if self.has_network else self.random.randint(1, 5)):
            size = Counter(cpu=1000 * self.pick(4, 6, 8, 12), memory=self.pick(16, 24, 32), pods=self.pick(6, 110, 110))
            size[GPU] = self.pick(0, 2, 4, 8) if self.has_gpus else 0
            spec: Json = {"unschedulable": True} if self.chance(4) else {}
            if self.has_rules and self.chance(20):
                spec["taints"] = [{"key": "special", "effect": self.pick("NoSchedule", "PreferNoSchedule")}]
            status = {"allocatable": _quantities(size), "capacity": _quantities(size)}
            node = self.add("v1", "Node", f"n{i}", spec=spec, status=status)
            node["metadata"]["labels"] = {HOST: f"n{i}", ZONE: f"z{i % 2}"}
            self.free[f"n{i}"] = size
        if self.has_network:
            racks = {f"rack{i // 2}": list(self.free)[i : i + 2] for i in range(0, len(self.free), 2)}
            for name, members in {**racks, "spine": list(racks)[:2]}.items():
                tier, kind = (1, "Node") if name in racks else (2, "HyperNode")
                selected = [{"type": kind, "selector": {"exactMatch": {"name": each}}} for each in members]
                self.add("topology.volcano.sh/v1alpha1", "HyperNode", name, spec={"tier": tier, "members": selected})

    def queues(self) -> list[str]:
        whole = sum(self.free.values(), Counter[str]())

        def share(percent: int) -> dict[str, str]:
            return _quantities({name: whole[name] * percent // 100 for name in names})

        names = self.pick(["cpu"], ["cpu", "memory"], ["cpu", "memory", GPU])
        if self.plugin == "hierarchy":
            self.add(API, "Queue", "team", spec={"capability": share(80), "deserved": share(60)})
        leaves = ["default", "qa", "qb", "qc"][: self.random.randint(1, 4)]
        for name in leaves:
            spec = {"weight": self.pick(1, 1, 2, 3), "reclaimable": self.chance(90), "priority": int(self.chance(10))}
            if self.chance(30):
                spec["capability"] = share(self.pick(50, 75))
            if self.chance(20):
                spec["guarantee"] = {"resource": share(self.pick(10, 25))}
            if "guarantee" in spec or (self.plugin != "proportion" and self.chance(80)):
                spec["deserved"] = share(self.pick(25, 30, 50))
            if self.plugin == "hierarchy" and name in ("qa", "qb"):
                spec["parent"] = "team"
            self.add(API, "Queue", name, spec=spec, status={"state": "Closed" if self.chance(4) else "Open"})
        return leaves

    def request(self) -> Counter[str]:
        gpus = self.pick(0, 0, 1, 2) if self.has_gpus else 0
        amounts = Counter({"cpu": self.pick(500, 1000, 1000, 2000, 3000), "memory": self.pick(1, 2, 4, 8), GPU: gpus})
        return Counter() if self.chance(3) else +amounts

    def pod_spec(self, app: str, request: Counter[str], priority: str, with_rules: bool) -> Json:
        resources = {"requests": _quantities(request), "limits": _quantities({GPU: request[GPU]})}
        container: Json = {"name": "main", "image": "app", "resources": resources}
        spec = {"schedulerName": "volcano", "containers": [container], "priority": PRIORITIES[priority]}
        spec |= {"priorityClassName": priority} if priority else {}
        if not with_rules or not self.chance(55):
            return spec
        key = self.pick(HOST, HOST, ZONE)
        own = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}}
        term = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": self.pick(app, app, "web", "old0")}}}
        required, preferred = (f"{how}DuringSchedulingIgnoredDuringExecution" for how in ("required", "preferred"))
        zone = {"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["z1"]}]}
        side = self.pick("podAffinity", "podAntiAffinity")
        rule: Json = self.pick(
            {"nodeSelector": {ZONE: self.pick("z0", "z1")}},
            {"tolerations": [{"operator": "Exists"}]},
            {"containers": [{**container, "ports": [{"containerPort": 80, "hostPort": 80}]}]},
            {"affinity": {side: {required: [term]}}},
            {"affinity": {side: {preferred: [{"weight": 10, "podAffinityTerm": term}]}}},
            {"affinity": {"nodeAffinity": {preferred: [{"weight": 10, "preference": zone}]}}},
            {"topologySpreadConstraints": [{**own, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]},
            {"topologySpreadConstraints": [{**own, "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}]},
        )
        return spec | rule

    def bind(self, pod: Json, request: Counter[str], nodes: list[str]) -> bool:
        taken = request + Counter(pods=1)
        fitting = [name for name in nodes if taken <= self.free[name]]
        if fitting:
            pod["spec"]["nodeName"], pod["status"]["phase"] = (node := self.pick(*fitting)), "Running"
            self.free[node] -= taken
        return bool(fitting)

    def service(self, name: str) -> None:
        request = self.request()
        spec = self.pod_spec("web", request, "", False) | {"schedulerName": "default-scheduler"}
        pod = self.add("v1", "Pod", name, "ml", spec=spec, status={})
        pod["metadata"]["labels"] = {"app": "web"}
        if not self.bind(pod, request, list(self.free)):
            self.items.pop()

    def gang(self, name: str, state: str) -> None:
        is_old = state in ("running", "partial")
        priority = self.pick("", "low", "" if is_old else "high", "low" if is_old else "high")
        sizes = ({"master": 1} if self.chance(30) else {}) | {"worker": self.random.randint(1, 4)}
        minima = sizes | ({"worker": self.random.randint(1, sizes["worker"])} if self.chance(40) else {})
        requests = {role: self.request() for role in sizes}
        specs = {role: self.pod_spec(name, requests[role], priority, self.has_rules and not is_old) for role in sizes}
        group: Json = {"queue": self.pick(*self.leaves)} | ({"priorityClassName": priority} if priority else {})
        if self.has_network and all(requests.values()) and self.chance(50):
            group["networkTopology"] = {
                "mode": self.pick("hard", "hard", "soft"),
                "highestTierAllowed": self.pick(1, 2),
            }
        if state == "job":
            templates = {role: {"metadata": {"labels": {"app": name}}, "spec": specs[role]} for role in sizes}
            tasks = [
                {"name": r, "replicas": sizes[r], "minAvailable": minima[r], "template": templates[r]} for r in sizes
            ]
            spec = group | {"minAvailable": sum(minima.values()), "tasks": tasks}
            self.add("batch.volcano.sh/v1alpha1", "Job", name, "ml", spec=spec)
            return
        group["minMember"] = sum(minima.values())
        if self.chance(75):
            least = sum((requests[role] for role in Counter(minima).elements()), Counter[str]())
            group["minResources"] = _quantities(least)
        has_roles = self.chance(75)
        if has_roles and self.chance(60):
            group["minTaskMember"] = minima
        members = [(role, i) for role, size in sizes.items() for i in range(size)]
        members = members[: {"no pods": 0, "short": group["minMember"] - 1}.get(state)]
        to_bind = {"running": len(members), "partial": self.random.randint(1, max(len(members) - 1, 1))}.get(state, 0)
        nodes = list(self.free)[: 2 if "networkTopology" in group else None]
        annotations = {"scheduling.k8s.io/group-name": name}
        annotations |= {"volcano.sh/preemptable": "false"} if self.chance(8) else {}
        extra: Json = {"preemptionPolicy": "Never"} if self.chance(5) else {}
        extra |= {"schedulingGates": [{"name": "example.com/wait"}]} if state == "gated" else {}
        bound = 0
        for role, i in members:
            is_unlike = state == "waiting" and "networkTopology" not in group and self.chance(6)
            spec = self.pod_spec(name, self.request(), priority, self.has_rules) if is_unlike else specs[role]
            pod = self.add("v1", "Pod", f"{name}-{role}-{i}", "ml", spec=spec | extra, status={"phase": "Pending"})
            own = {"volcano.sh/task-spec": role} if has_roles else {}
            pod["metadata"] |= {"labels": {"app": name}, "annotations": annotations | own}
            if bound < to_bind and self.bind(pod, requests[role], nodes):
                bound += 1
                if self.chance(3):
                    pod["metadata"]["deletionTimestamp"] = "2026-09-01T01:00:00Z"
                elif self.chance(3):
                    pod["status"]["phase"] = "Succeeded"
        phase = self.pick("Inqueue", "Unknown") if bound else self.pick("Pending", "Pending", "Inqueue")
        self.add(
            API,
            "PodGroup",
            name,
            "ml",
            spec=group,
            status={"phase": "Running" if bound >= group["minMember"] else phase},
        )


if __name__ == "__main__":
    start, count = map(int, sys.argv[1:])
    for each in range(start, start + count):
        print(json.dumps({"apiVersion": "v1", "kind": "List", "items": cluster(each)}))
