"""Generates small, contended YuniKorn clusters as Kubernetes objects. A seed always gives the same cluster."""

import json
import random
from collections import Counter
from typing import Any

DOMAIN = "yunikorn.apache.org/"
Json = dict[str, Any]
Size = tuple[int, int]
"""Cores and GiB."""


def generate(seed: int) -> Json:
    """Return a List of nodes, namespaces, pods and the scheduler's ConfigMap."""
    return {"apiVersion": "v1", "kind": "List", "items": _Generator(seed).objects()}


def _amounts(size: Size) -> Json:
    return {"cpu": str(size[0]), "memory": f"{size[1]}Gi"}


class _Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.items: list[Json] = []
        self.free: dict[str, Size] = {}
        self.pools: dict[str, str] = {}
        self.leaves: list[str] = []
        self.maxima: dict[str, int] = {}
        self.used: Counter[str] = Counter()
        self.fair: set[str] = set()
        self.clock = 0

    def chance(self, percent: int) -> bool:
        return self.random.random() * 100 < percent

    def add(self, kind: str, metadata: Json, **body: Json) -> None:
        self.items.append({"apiVersion": "v1", "kind": kind, "metadata": metadata, **body})

    def objects(self) -> list[Json]:
        pick = self.random
        for i in range(pick.randint(2, 5)):
            name, size = f"n{i}", (pick.choice([4, 6, 8]), pick.choice([8, 16, 32]))
            self.free[name], self.pools[name] = size, pick.choice("xxy")
            metadata = {"name": name, "labels": {"pool": self.pools[name]}}
            status = {"allocatable": {**_amounts(size), "pods": "110"}}
            self.add("Node", metadata, spec={"unschedulable": self.chance(5)}, status=status)
            if self.chance(20):
                self.pod(f"service-{i}", {}, {}, (1, 1), schedulerName="default-scheduler", nodeName=name)
                self.free[name] = size[0] - 1, size[1] - 1
        config = json.dumps({"partitions": [self.partition()]})
        self.add("ConfigMap", {"name": "yunikorn-configs", "namespace": "yunikorn"}, data={"queues.yaml": config})
        quota = {"namespace.quota": '{"cpu": "7"}', "namespace.guaranteed": '{"cpu": "4"}', "namespace.maxApps": "1"}
        self.add(
            "Namespace", {"name": "ml", "annotations": {DOMAIN + k: v for k, v in quota.items() if self.chance(30)}}
        )
        states = ["running"] * pick.randint(0, 3)
        states += pick.choices(["waiting", "reserving", "started", "plain"], [10, 4, 2, 3], k=pick.randint(2, 5))
        for i, state in enumerate(states):
            self.application(f"g{i}", state)
        return self.items

    def partition(self) -> Json:
        root: Json = {"name": "root", "queues": [self.queue("root.p", "ab"), self.queue("root.c")]}
        root["queues"] += [self.queue("root.default")] if self.chance(30) else []
        root["submitacl"] = "*" if self.chance(92) else "ann"
        root["childtemplate"] = {"resources": {"max": {"vcore": "9"}}, "properties": self.properties()}
        order: Json = {"type": "binpacking" if self.chance(30) else "fair"}
        order |= {"resourceweights": {"vcore": 4, "memory": 1}} if self.chance(15) else {}
        only_bob = {"type": self.random.choice(["allow", "deny"]), "users": ["^b.*"]}
        users = {"name": "fixed", "value": "users", "create": True}
        rules = [
            {"name": "user", "create": True, "filter": only_bob, "parent": users},
            {"name": "tag", "value": "namespace", "create": True},
        ]
        return {
            "name": "default",
            "queues": [root],
            "placementrules": [{"name": "provided", "create": self.chance(30)}, *(r for r in rules if self.chance(60))],
            "nodesortpolicy": order,
            "preemption": {"enabled": self.chance(90)},
        }

    def properties(self) -> Json:
        choices = {
            "priority.offset": ["-5", "5", "20"],
            "priority.policy": ["fence"],
            "application.sort.priority": ["disabled"],
            "preemption.policy": ["fence", "disabled"],
            "preemption.delay": ["10s", "50s"],
        }
        return {name: self.random.choice(values) for name, values in choices.items() if self.chance(10)}

    def queue(self, path: str, children: str = "") -> Json:
        pick = self.random
        queue: Json = {"name": path.rpartition(".")[2], "properties": self.properties(), "resources": {}}
        if self.chance(50 if children else 25):
            self.maxima[path] = pick.randint(12, 18) if children else pick.randint(6, 12)
            queue["resources"]["max"] = {"vcore": str(self.maxima[path])}
        if self.chance(20 if children else 55):
            memory = {"memory": "12Gi"} if not children and self.chance(25) else {}
            queue["resources"]["guaranteed"] = {"vcore": str(12 if children else pick.choice([2, 4, 6, 6])), **memory}
        if children:
            return queue | {"queues": [self.queue(f"{path}.{child}") for child in children]}
        self.leaves.append(path)
        if self.chance(5):
            self.fair.add(path)
            queue["properties"]["application.sort.policy"] = "fair"
        if self.chance(12):
            queue["maxapplications"] = pick.randint(1, 3)
        if self.chance(12):
            who = pick.choice([{"users": ["ann"]}, {"users": ["*"]}, {"groups": ["dev"]}])
            limits: list[Json] = [{"maxresources": {"vcore": "6"}}, {"maxapplications": 1}]
            queue["limits"] = [{**who, **pick.choice(limits)}]
        return queue

    def application(self, name: str, state: str) -> None:
        pick = self.random
        queue, user = pick.choice(self.leaves), pick.choice(["ann", "bob"]) if state == "waiting" else "ann"
        if state == "waiting" and self.chance(20):
            queue = pick.choice(["", "root.missing", "root.p", "C", "root.p.new"])
        labels = {"applicationId": name, "queue": queue}
        notes = {DOMAIN + "user.info": json.dumps({"user": user, "groups": [pick.choice(["dev", "ops"])]})}
        spec: Json = {
            "priority": pick.choice([0, 0, 0, 10]),
            **({"preemptionPolicy": "Never"} if self.chance(5) else {}),
        }
        if state in ("running", "plain"):
            for i in range(pick.randint(2, 6) if state == "running" else pick.randint(1, 3)):
                size = self.size()
                node = self.bind(queue, size, {}) if state == "running" or (i == 0 and self.chance(30)) else ""
                opt_out = {DOMAIN + "allow-preemption": "false"} if node and self.chance(10) else {}
                if node or state == "plain":
                    self.pod(f"{name}-{i}", labels, notes | opt_out, size, nodeName=node, **spec)
        else:
            self.gang(name, state, labels, notes, spec)

    def gang(self, name: str, state: str, labels: Json, notes: Json, spec: Json) -> None:
        pick, queue = self.random, labels["queue"]
        groups = [
            (f"t{i}", pick.randint(1, 3), self.size(), {"pool": pick.choice("xxy")} if self.chance(20) else {})
            for i in range(pick.randint(1, 2))
        ]
        cores = sum(count * size[0] for _, count, size, _ in groups)
        if queue in self.fair or any(cores > most for path, most in self.maxima.items() if queue.startswith(path)):
            state = "waiting"  # it is rejected, so it cannot have pods
        stated = [{"name": g, "minMember": n, "minResource": _amounts(s), "nodeSelector": w} for g, n, s, w in groups]
        policy = (
            f"placeholderTimeoutInSeconds={pick.randint(60, 150)} gangSchedulingStyle={pick.choice(['Soft', 'Hard'])}"
        )
        notes |= {DOMAIN + "task-groups": json.dumps(stated), DOMAIN + "schedulingPolicyParameters": policy}
        for group, count, size, selector in groups:
            own, where = notes | {DOMAIN + "task-group-name": group}, spec | {"nodeSelector": selector}
            real = (size[0] + self.chance(7), size[1])
            for i in range(count + self.chance(10)):
                node = self.bind(queue, real, selector) if state == "started" and self.chance(60) else ""
                self.pod(f"{name}-{group}-{i}", labels, own, real, nodeName=node, **where)
            for i in range(count if state == "reserving" else 0):
                node = self.bind(queue, size, selector) if (i or group != "t0") and self.chance(80) else ""
                marked = own | {f"internal.{DOMAIN}placeholder": "true"}
                self.pod(f"tg-{name}-{group}-{i}", labels, marked, size, nodeName=node, **where)

    def size(self) -> Size:
        return self.random.choice([1, 2, 2, 3]), self.random.choice([1, 2, 2, 6])

    def bind(self, queue: str, size: Size, selector: Json) -> str:
        """Take room for a pod on a random node. Return an empty string if nodes or quotas have none."""
        limited = [path for path in self.maxima if queue.startswith(path)]
        nodes = [name for name, free in self.free.items() if free[0] >= size[0] and free[1] >= size[1]]
        nodes = [name for name in nodes if selector.get("pool") in (None, self.pools[name])]
        if not nodes or any(self.used[path] + size[0] > self.maxima[path] for path in limited):
            return ""
        node = self.random.choice(nodes)
        self.free[node] = self.free[node][0] - size[0], self.free[node][1] - size[1]
        self.used.update(dict.fromkeys(limited, size[0]))
        return node

    def pod(self, name: str, labels: Json, annotations: Json, size: Size, **spec: object) -> None:
        self.clock += 1
        created = f"2026-01-31T02:{self.clock // 60:02}:{self.clock % 60:02}Z"
        metadata = {"name": name, "namespace": "ml", "creationTimestamp": created}
        containers = [{"name": "main", "resources": {"requests": _amounts(size)}}]
        self.add(
            "Pod",
            {**metadata, "labels": labels, "annotations": annotations},
            spec={"schedulerName": "yunikorn", "containers": containers, **spec},
        )
