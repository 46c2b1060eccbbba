"""A GPU cluster under Volcano, shared by teams, with 80 to 95 % of its GPUs in use, as kubectl lists it."""

import json
import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from bench.load import VOLCANO, stored

Object = dict[str, Any]
GPU = "nvidia.com/gpu"
POOLS = ("a100", "h100", "a100", "t4")
"""The pool of each node, repeated."""
GPUS_PER_NODE = {"a100": 8, "h100": 8, "t4": 2}
CPUS_PER_NODE = 96
GPUS_PER_JOB = {1: 440, 2: 90, 4: 240, 8: 190, 16: 30, 32: 7}
"""The share of each size, as in the Philly traces."""
PRIORITIES = {"low": 10, "normal": 100, "high": 1000}
TIERS = [
    [{"name": "priority"}, {"name": "gang", "enablePreemptable": False}, {"name": "conformance"}],
    [{"name": name} for name in ("overcommit", "predicates", "capacity", "nodeorder", "binpack")],
]


@dataclass
class Job:
    """A gang of equal pods. ``nodes`` is empty while it waits."""

    name: str
    team: str
    priority: str
    pool: str
    pods: int
    request: Counter[str]
    nodes: list[str] = field(default_factory=list)


class BusyCluster:
    """Draws the running jobs. Each of the two public methods adds a backlog, and yields the objects."""

    def __init__(self, nodes: int, seed: int, *, preempts: bool) -> None:
        self._chance = random.Random(f"{nodes} {seed}")
        self._preempts = preempts
        self._pools = {f"node-{i:03}": POOLS[i % len(POOLS)] for i in range(nodes)}
        self._free = {node: _allocatable(pool) for node, pool in self._pools.items()}
        self._gpus = sum(free[GPU] for free in self._free.values())
        self._teams = [f"team-{i:02}" for i in range(min(20, 4 + nodes // 12))]
        self._jobs: list[Job] = []
        self._drawn = 0
        idle_share = self._chance.uniform(0.05, 0.2)
        self._fill(idle_share)
        self._end_work(0.3)  # this leaves fragments
        self._fill(idle_share)

    def blocked(self) -> Iterator[Object]:
        """Add one waiting job for every two nodes. None fits now, but each fits its empty pool."""
        wanted = len(self._jobs) + len(self._pools) // 2
        for _ in range(200 * len(self._pools)):
            if len(self._jobs) < wanted and not self._room_for(job := self._draw()):
                self._jobs.append(job)
        return self._objects()

    def after_some_work_ends(self) -> Iterator[Object]:
        """End an eighth of the work, and add one waiting job for every two nodes."""
        self._end_work(1 / 8)
        self._jobs += [self._draw() for _ in range(len(self._pools) // 2)]
        return self._objects()

    def _draw(self) -> Job:
        chance = self._chance
        self._drawn += 1
        (gpus,) = chance.choices(list(GPUS_PER_JOB), list(GPUS_PER_JOB.values()))
        per_pod = chance.choice([n for n in (1, 2, 4, 8) if gpus / 8 <= n <= gpus])
        return Job(
            name=f"job-{self._drawn:05}",
            team=chance.choice(self._teams),
            priority=chance.choice(["low", "normal", "normal", "high"]) if self._preempts else "normal",
            pool=chance.choice([pool for pool in POOLS if GPUS_PER_NODE[pool] >= per_pod]),
            pods=gpus // per_pod,
            request=Counter({GPU: per_pod, "cpu": per_pod * chance.choice((3, 4, 8, 11, 12))}),
        )

    def _room_for(self, job: Job) -> list[str]:
        """Return a node for each pod, the fullest first, or nothing if one does not fit."""
        pool = sorted((node for node in self._free if self._pools[node] == job.pool), key=lambda n: self._free[n][GPU])
        room: list[str] = []
        for node in pool:
            room += [node] * min(self._free[node][name] // amount for name, amount in job.request.items())
        return room[: job.pods] if len(room) >= job.pods else []

    def _fill(self, idle_share: float) -> None:
        for _ in range(20 * len(self._pools)):
            if sum(free[GPU] for free in self._free.values()) <= idle_share * self._gpus:
                return
            job = self._draw()
            job.nodes = self._room_for(job)
            for node in job.nodes:
                self._free[node].subtract(job.request)
            if job.nodes:
                self._jobs.append(job)

    def _end_work(self, share: float) -> None:
        for job in self._chance.sample(self._jobs, int(share * len(self._jobs))):
            self._jobs.remove(job)
            for node in job.nodes:
                self._free[node].update(job.request)

    def _objects(self) -> Iterator[Object]:
        actions = "enqueue, allocate, preempt, reclaim, backfill" if self._preempts else "enqueue, allocate, backfill"
        conf = json.dumps({"actions": actions, "tiers": [{"plugins": tier} for tier in TIERS]})
        yield stored("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": conf})
        for name, value in PRIORITIES.items():
            yield stored("scheduling.k8s.io/v1", "PriorityClass", name, value=value)
        share = self._gpus // len(self._teams)
        for team in self._teams:
            limits = {"deserved": {GPU: share}, "capability": {GPU: 3 * share}, "reclaimable": True}
            yield stored(VOLCANO, "Queue", team, spec=limits, status={"state": "Open"})
        for node, pool in self._pools.items():
            status = {"allocatable": {**_allocatable(pool), "pods": 110}}
            yield stored("v1", "Node", node, metadata={"labels": {"pool": pool}}, status=status)
        for job in self._jobs:
            yield from _group_and_pods(job)


def _allocatable(pool: str) -> Counter[str]:
    return Counter({GPU: GPUS_PER_NODE[pool], "cpu": CPUS_PER_NODE})


def _group_and_pods(job: Job) -> Iterator[Object]:
    total = {name: amount * job.pods for name, amount in job.request.items()}
    group = {"minMember": job.pods, "minResources": total, "queue": job.team, "priorityClassName": job.priority}
    phase = "Running" if job.nodes else "Pending"
    yield stored(VOLCANO, "PodGroup", job.name, spec=group, status={"phase": phase})
    metadata = {
        "annotations": {"scheduling.k8s.io/group-name": job.name},
        "ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": job.name, "controller": True}],
    }
    spec = {
        "schedulerName": "volcano",
        "priorityClassName": job.priority,
        "restartPolicy": "Never",
        "nodeSelector": {"pool": job.pool},
        "containers": [{"name": "main", "resources": {"requests": dict(job.request), "limits": dict(job.request)}}],
    }
    for index in range(job.pods):
        own = spec | {"nodeName": job.nodes[index]} if job.nodes else spec
        yield stored("v1", "Pod", f"{job.name}-{index}", metadata=metadata, spec=own, status={"phase": phase})
