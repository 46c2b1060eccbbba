"""Random small Kueue clusters, as Kubernetes objects."""

import json
from collections import Counter
from random import Random
from typing import Any

Object = dict[str, Any]
API = "kueue.x-k8s.io/v1beta2"
GPU, RACK, HOST = "nvidia.com/gpu", "example.com/rack", "kubernetes.io/hostname"
SPOT = {"key": "spot", "value": "yes", "effect": "NoSchedule"}
CONFIG_KEY = "controller_manager_config.yaml"


def kueue_object(kind: str, name: str, spec: Object, **metadata: Any) -> Object:
    """Return an object of Kueue's API."""
    return {"apiVersion": API, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def config_map(**settings: Any) -> Object:
    """Return the ConfigMap with Kueue's Configuration."""
    text = json.dumps({"apiVersion": f"config.{API}", "kind": "Configuration", **settings})
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "kueue"}, "data": {CONFIG_KEY: text}}


def pod_spec(request: dict[str, int], **more: Any) -> Object:
    """Return a PodSpec with one container."""
    amounts = {name: str(amount) for name, amount in request.items()}
    return {"containers": [{"name": "c", "image": "c", "resources": {"requests": amounts, "limits": amounts}}], **more}


def random_cluster(random: Random) -> list[Object]:
    """Return queues, nodes, and Workloads that wait, run or are partly placed."""
    return _Generator(random).cluster()


def _time(minute: int, hour: int = 0) -> str:
    return f"2020-01-01T{hour:02}:{minute:02}:00Z"


class _Generator:
    def __init__(self, random: Random) -> None:
        self.random, self.pick, self.number = random, random.choice, random.randint
        self.objects: list[Object] = []
        self.has_topology = self.chance(25)
        self.flavors = ["a", "b", "c"][: self.pick([1, 2, 2, 3])]
        self.groups = {("cpu", "pods") if self.chance(15) else self.pick([("cpu",), ("cpu", "memory")]): self.flavors}
        if not self.has_topology and self.chance(35):
            self.groups[GPU,] = ["g", "h"]
        self.free_cpu: dict[str, int] = {}
        self.free_quota: Counter[tuple[str, str, str]] = Counter()

    def chance(self, percent: int) -> bool:
        return self.number(0, 99) >= 100 - percent

    def maybe(self, percent: int, **fields: Any) -> Object:
        return fields if self.chance(percent) else {}

    def cluster(self) -> list[Object]:
        both = ["LessThanOrEqualToFinalShare", "LessThanInitialShare"]
        strategies = self.pick([both, both[:1], both[1:]])
        self.objects.append(config_map(**self.maybe(25, fairSharing={"preemptionStrategies": strategies})))
        if self.has_topology:
            self.objects.append(kueue_object("Topology", "t", {"levels": [{"nodeLabel": RACK}, {"nodeLabel": HOST}]}))
        for flavor in self.flavors:
            self.pool(flavor)
        self.objects += [kueue_object("ResourceFlavor", name, {}) for name in self.groups.get((GPU,), ())]
        cohorts = ["top", "left", "right"][: self.pick([1, 1, 1, 2, 3])]
        for name in cohorts:
            spec: Object = {} if name == "top" else {"parentName": "top"}
            if self.chance(25):
                spec["resourceGroups"] = self.resource_groups("top", has_parent=bool(spec))
            if spec:
                self.objects.append(kueue_object("Cohort", name, spec))
        queues = [self.queue(f"q{i}", cohorts) for i in range(self.pick([1, 2, 2, 3, 3, 4]))]
        admitted = self.number(0, 7)
        ages = self.random.sample(range(20), admitted + self.number(2, 5))
        for i, age in enumerate(ages):
            queue = self.pick(queues)
            workload = self.workload(f"w{i}", queue["metadata"]["name"], age, self.number(0, 2 if i < admitted else 3))
            if i >= admitted or self.admit(workload, queue, i):
                self.objects.append(workload)
        return self.objects

    def pool(self, flavor: str) -> None:
        spec = self.maybe(15, nodeTaints=[SPOT], **self.maybe(30, tolerations=[SPOT | {"operator": "Equal"}]))
        spec |= {"nodeLabels": {"pool": flavor}} | ({"topologyName": "t"} if self.has_topology else {})
        self.objects.append(kueue_object("ResourceFlavor", flavor, spec))
        for i in range(self.number(2, 4)):
            name, cpu = f"{flavor}{i}", self.number(2, 6)
            self.free_cpu[name] = cpu
            metadata = {"name": name, "labels": {"pool": flavor, RACK: f"r{self.number(0, 1)}", HOST: name}}
            room = {"cpu": str(cpu), "memory": "64", GPU: "16", "pods": "110"}
            status = {"allocatable": room, "capacity": room, "conditions": [{"type": "Ready", "status": "True"}]}
            own = {"taints": spec.get("nodeTaints", []), **self.maybe(5, unschedulable=True)}
            self.objects.append(
                {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "spec": own, "status": status}
            )
            if self.chance(15):
                self.free_cpu[name] -= 1
                self.pod(f"service-{name}", pod_spec({"cpu": 1}, nodeName=name))

    def pod(self, name: str, spec: Object, **metadata: Any) -> None:
        metadata |= {"name": name, "namespace": "default"}
        self.objects.append({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})

    def resource_groups(self, root: str, has_parent: bool) -> list[Object]:
        def quota(flavor: str, name: str) -> Object:
            nominal = self.pick([4, 0, 2, 3, 6, 8])
            self.free_quota[root, flavor, name] += nominal
            limits = self.maybe(25, borrowingLimit=self.number(0, 4)) | self.maybe(20, lendingLimit=nominal // 2)
            return {"name": name, "nominalQuota": nominal, **(limits if has_parent else {})}

        groups = []
        for names, flavors in self.groups.items():
            own = self.random.sample(flavors, self.number(1, len(flavors)) if self.chance(50) else len(flavors))
            quotas = [{"name": flavor, "resources": [quota(flavor, name) for name in names]} for flavor in own]
            groups.append({"coveredResources": list(names), "flavors": quotas})
        return groups

    def queue(self, name: str, cohorts: list[str]) -> Object:
        spec = self.maybe(90, cohortName=self.pick(cohorts))
        spec["resourceGroups"] = self.resource_groups("top" if spec else name, has_parent=bool(spec))
        spec["namespaceSelector"] = self.maybe(3, matchLabels={"kubernetes.io/metadata.name": "other"})
        preemption: Object = {
            "withinClusterQueue": self.pick(["Never", "LowerPriority", "LowerOrNewerEqualPriority"]),
            "reclaimWithinCohort": self.pick(["Never", "LowerPriority", "Any"]),
        }
        if preemption["reclaimWithinCohort"] != "Never" and self.chance(40):
            preemption["borrowWithinCohort"] = {"policy": "LowerPriority", **self.maybe(40, maxPriorityThreshold=0)}
        search = {key: self.pick(["TryNextFlavor", "MayStopSearch"]) for key in ("whenCanBorrow", "whenCanPreempt")}
        if set(search.values()) == {"TryNextFlavor"}:
            search |= self.maybe(50, preference="PreemptionOverBorrowing")
        spec |= self.maybe(85, preemption=preemption) | self.maybe(40, flavorFungibility=search)
        spec |= self.maybe(25, queueingStrategy="StrictFIFO")
        spec |= self.maybe(30, fairSharing={"weight": self.pick(["2", "500m", "0"])})
        spec |= self.maybe(4, stopPolicy=self.pick(["Hold", "HoldAndDrain"]))
        local = {"clusterQueue": name, **self.maybe(3, stopPolicy=self.pick(["Hold", "HoldAndDrain"]))}
        queue = kueue_object("ClusterQueue", name, spec)
        self.objects += [queue, kueue_object("LocalQueue", name, local, namespace="default")]
        return queue

    def workload(self, name: str, queue: str, age: int, priority: int) -> Object:
        pod_sets = [self.pod_set(f"s{i}") for i in range(2 if self.chance(25) else 1)]
        first = pod_sets[0]
        if first["count"] > 1 and "topologyRequest" not in first and self.chance(25):
            first["minCount"] = self.number(1, first["count"] - 1)
        spec = {"queueName": queue, "priority": priority, "podSets": pod_sets, **self.maybe(2, active=False)}
        return kueue_object("Workload", name, spec, namespace="default", creationTimestamp=_time(age))

    def pod_set(self, name: str) -> Object:
        request, count = {"cpu": self.pick([1, 1, 2])}, self.pick([1, 2, 2, 3, 4])
        for resource in ("memory", GPU):
            if self.chance(50 if any(resource in names for names in self.groups) else 1):
                request[resource] = 1
        term = {"matchExpressions": [{"key": "pool", "operator": "NotIn", "values": [self.pick(["a", "b", "c"])]}]}
        affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
        rules = self.maybe(15, nodeSelector={"pool": self.pick(self.flavors)}) or self.maybe(8, affinity=affinity)
        rules |= self.maybe(60, tolerations=[{"key": "spot", "operator": "Exists"}])
        pod_set: Object = {"name": name, "count": count, "template": {"spec": pod_spec(request, **rules)}}
        if self.has_topology and self.chance(70):
            wanted: Object = {self.pick(["required", "preferred"]): self.pick([RACK, RACK, HOST])}
            if count == 4:
                wanted |= self.maybe(50, podSetSliceRequiredTopology=HOST, podSetSliceSize=2)
            pod_set["topologyRequest"] = self.maybe(15, unconstrained=True) or wanted
        return pod_set

    def admit(self, workload: Object, queue: Object, minute: int) -> bool:
        """Admit it if the cohort has room. Limits are ignored, as if they had been lowered since."""
        name, spec = queue["metadata"]["name"], queue["spec"]
        root = "top" if "cohortName" in spec else name
        quota, cpu, assignments, hosts = self.free_quota.copy(), dict(self.free_cpu), [], []
        for pod_set in workload["spec"]["podSets"]:
            template, count = pod_set["template"]["spec"], pod_set["count"]
            request = {"pods": 1, **template["containers"][0]["resources"]["requests"]}
            flavors = {}
            for group in spec["resourceGroups"]:
                flavor = self.pick(group["flavors"])["name"]
                flavors |= {each: flavor for each in group["coveredResources"] if each in request}
            usage = {each: int(request[each]) * count for each in flavors}
            quota.subtract({(root, flavors[each], each): amount for each, amount in usage.items()})
            assignment = {"name": pod_set["name"], "count": count, "flavors": flavors, "resourceUsage": usage}
            node = self.pick([each for each in cpu if each.startswith(flavors["cpu"])])
            room = min(count, cpu[node] // int(request["cpu"]))
            if min(quota.values()) < 0 or request.keys() - {"pods", *flavors} or (self.has_topology and room < count):
                return False
            cpu[node] -= room * int(request["cpu"])
            if self.has_topology:
                domain = {"domainCount": 1, "valuesPerLevel": [{"universal": node}], "podCounts": {"universal": count}}
                assignment["topologyAssignment"] = {"levels": [HOST], "slices": [domain]}
            assignments.append(assignment)
            hosts.append((pod_set, node, self.number(0, room) if self.chance(35) else room))
        self.free_quota, self.free_cpu = quota, cpu
        since = {"status": "True", "message": "", "lastTransitionTime": _time(minute, hour=1)}
        workload["status"] = {
            "admission": {"clusterQueue": name, "podSetAssignments": assignments},
            "conditions": [{"type": kind, "reason": kind, **since} for kind in ("QuotaReserved", "Admitted")],
        }
        for pod_set, node, bound in hosts:
            self.pods(workload["metadata"]["name"], pod_set, node, bound)
        return True

    def pods(self, workload: str, pod_set: Object, node: str, bound: int) -> None:
        annotations = {"kueue.x-k8s.io/workload": workload}
        if self.has_topology:
            annotations["kueue.x-k8s.io/podset-unconstrained-topology"] = "true"
        labels = {"kueue.x-k8s.io/podset": pod_set["name"]}
        for i in range(pod_set["count"]):
            spec = pod_set["template"]["spec"] | ({"nodeName": node} if i < bound else {})
            self.pod(f"{workload}-{pod_set['name']}-{i}", spec, annotations=annotations, labels=labels)
