"""Checks two predictions of notebooks/volcano_gang_eviction.ipynb on a complete Volcano, each beside a control.

    python -m bench.gang_eviction PROGRAMS FILE [RUNS]

PROGRAMS is the directory with Volcano's programs, as for `bench.live`. Each run appends one line to FILE.
"""

import sys
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

import yaml

from bench.live import record
from bench.live.client import Object, make, until
from bench.live.cluster import USERS
from bench.live.situation import GPU, Situation
from bench.live.systems.volcano import Volcano
from bench.peers.kubernetes.control_plane import ControlPlane

_RACKS = ("rack-1", "rack-2")
_TIERS = (("priority", "gang", "conformance", "capacity"), ("predicates", "nodeorder", "network-topology-aware"))
_QUIET_SECONDS = 6


@dataclass(frozen=True)
class Gang:
    """A Volcano Job with one pod for each entry of ``racks``. An empty entry means any rack."""

    name: str
    minimum: int
    gpus: int
    racks: tuple[str, ...]


@dataclass(frozen=True)
class Case:
    """Each rack has one node with ``room`` GPUs. Each of the two queues deserves half of the cluster."""

    action: str
    room: int
    victims: tuple[Gang, ...]
    claimant: Gang


_PAIR, _SMALL = Gang("claimant", 2, 1, ("", "")), Gang("claimant", 1, 1, ("",) * 4)
_ELASTIC = (Gang("a", 1, 4, _RACKS * 2),)
CASES = {
    "spread gangs": Case("gangreclaim", 2, (Gang("a", 2, 1, _RACKS), Gang("b", 2, 1, _RACKS)), _PAIR),
    "packed gangs": Case("gangreclaim", 2, (Gang("a", 2, 1, _RACKS[:1] * 2), Gang("b", 2, 1, _RACKS[1:] * 2)), _PAIR),
    "surplus pods": Case("gangreclaim", 8, _ELASTIC, _SMALL),
    "surplus pods, with reclaim": Case("reclaim", 8, _ELASTIC, _SMALL),
}


def _amounts(gpus: int) -> dict[str, str]:
    return {"cpu": str(gpus), "memory": f"{gpus}Gi", GPU: str(gpus)}


def _situation(case: Case) -> Situation:
    room = _amounts(case.room) | {"pods": "110"}
    status = {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}
    nodes = [make("v1", "Node", f"{rack}-node", labels={"rack": rack}, status=status) for rack in _RACKS]
    deserved = {"deserved": _amounts(case.room), "reclaimable": True}
    objects = [make("scheduling.volcano.sh/v1beta1", "Queue", name, spec=deserved) for name in ("borrower", "owner")]
    for rack in _RACKS:
        members = [{"type": "Node", "selector": {"exactMatch": {"name": f"{rack}-node"}}}]
        objects.append(make("topology.volcano.sh/v1alpha1", "HyperNode", rack, spec={"tier": 1, "members": members}))
    tiers = [{"plugins": [{"name": name} for name in tier]} for tier in _TIERS]
    configuration = yaml.safe_dump({"actions": f"enqueue, allocate, backfill, {case.action}", "tiers": tiers})
    return Situation("evictions", nodes, [], objects, configuration)


def _job(gang: Gang, queue: str, **more: object) -> Object:
    resources = {"requests": _amounts(gang.gpus), "limits": _amounts(gang.gpus)}
    pod = {
        "restartPolicy": "Never",
        "containers": [{"name": "main", "image": "example.com/work", "resources": resources}],
    }
    tasks = [
        {
            "name": rack or "worker",
            "replicas": count,
            "minAvailable": 0,
            "template": {"spec": pod | ({"nodeSelector": {"rack": rack}} if rack else {})},
        }
        for rack, count in Counter(gang.racks).items()
    ]
    spec = {"schedulerName": "volcano", "queue": queue, "minAvailable": gang.minimum, "tasks": tasks, **more}
    return make("batch.volcano.sh/v1alpha1", "Job", gang.name, "ml", spec=spec)


def observe(cluster: Volcano, case: Case) -> Object:
    """Fill the cluster with the victims, submit the claimant, and return the pods before and after."""

    def running() -> dict[str, tuple[str, str]]:
        pods = (each for each in cluster.client.list("/api/v1/pods") if each["status"]["phase"] == "Running")
        return {each["metadata"]["uid"]: (each["metadata"]["name"], each["spec"]["nodeName"]) for each in pods}

    situation = _situation(case)
    cluster.set_up(situation)
    for gang in case.victims:
        until(lambda gang=gang: cluster.client.create(_job(gang, "borrower")), "a job")  # type: ignore[misc]
    until(lambda: len(running()) == sum(len(each.racks) for each in case.victims), "the victims to run")
    before = running()
    cluster.client.create(_job(case.claimant, "owner", networkTopology={"mode": "hard", "highestTierAllowed": 1}))
    until(lambda: any(name.startswith("claimant") for name, _ in running().values()), "the claimant to run", 60)
    time.sleep(_QUIET_SECONDS)
    after = running()
    cluster.clear(situation)
    evicted = sorted(name for uid, (name, _) in before.items() if uid not in after)
    return {
        "action": case.action,
        "before": dict(sorted(before.values())),
        "evicted": evicted,
        "after": dict(sorted(after.values())),
    }


def main(programs: str, file: str, runs: str = "3", worker: str = "") -> None:
    """Start the cluster in a network namespace that has only loopback."""
    if not worker:
        sys.exit(
            not record.run_isolated([[sys.executable, "-m", "bench.gang_eviction", programs, file, runs, "worker"]])
        )
    record.require_isolation()
    with ControlPlane(gangs=False, users=USERS) as plane:
        cluster = Volcano(plane, Path(programs).absolute())
        for name, case in list(CASES.items()) * int(runs):
            record.append(Path(file), {"case": name} | observe(cluster, case))


if __name__ == "__main__":
    main(*sys.argv[1:])
