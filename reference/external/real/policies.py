"""Makes a gangproof policy of a real scheduler, so that its placements can be validated and compared.

A *policy* maps a cluster to a placement. The examples real-kubernetes and real-volcano each have a function ``bind``,
which gives Kubernetes objects to the scheduler's Go code and returns the node of each pod. This module has what both
need around that: `waiting_pods` and `running_pods` make the objects, and `serve` speaks the protocol of
``exec:COMMAND``.

The real scheduler may not know our queues' limits. `in_batches` therefore offers it only as many gangs as the limits
allow. With a quota of 4 GPUs, and gangs a, b and c of 2 GPUs each:

    batch 1: a, b    the scheduler binds a, but finds no node for b
    batch 2: c       which now fits the quota, since b has taken none of it

Each gang is offered at most once, in the order of priority and then of submission.
"""

import argparse
import json
import sys
import tempfile
from collections import Counter, deque
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from reference.cluster import Application, Cluster, QueueTree, RunningPod, TaskGroup
from reference.cluster.features import RULES, features
from reference.errors import InputError
from reference.external.real import objects
from reference.framework.quotas import Quotas
from reference.manifests import load

type Counts = Counter[tuple[str, str, str]]
"""New pods by gang, task group and node."""


class WaitingPod(NamedTuple):
    """A pod of a gang's minimum."""

    name: str
    gang: Application
    group: TaskGroup
    pod: objects.Object


def waiting_pods(cluster: Cluster) -> Iterator[WaitingPod]:
    """Yield the pods of each gang in order. A name ends in the pod's position, by which Volcano sorts."""
    peers = objects.Peers(cluster)
    for number, gang in enumerate(cluster.applications):
        members = (group for group in gang.task_groups for _ in range(group.min_member))
        for position, group in enumerate(members):
            name = f"gang{number}-{position}"
            pod = objects.pod(name, group.min_resource, group.constraints, priority=gang.priority)
            yield WaitingPod(name, gang, group, peers.marked(pod, group.neighbours))


def running_pods(cluster: Cluster) -> Iterator[objects.Object]:
    """Yield a Pod for each of ``cluster.running``."""
    peers = objects.Peers(cluster)
    for number, pod in enumerate(cluster.running):
        yield peers.marked(objects.pod(f"running-{number}", pod.resources, node=pod.node), pod.neighbours)


def in_batches(
    cluster: Cluster, bind: Callable[[Cluster], Mapping[str, str]], limits: QueueTree | None = None
) -> Counts:
    """Return the pods that ``bind`` places, when it gets as many gangs at a time as the ``limits`` allow.

    ``bind`` returns the node of each of the `waiting_pods` that it binds. ``limits`` are those that it does not enforce
    itself, by default all. Raises InputError if the cluster has a rule that `objects` cannot write.
    """
    refused = sorted(feature.value for feature in features(cluster) & RULES)
    if refused:
        raise InputError(f"this policy does not pass on {'; '.join(refused)}", "")
    quotas = Quotas(replace(cluster, queues=limits or cluster.queues))
    waiting = deque(sorted(cluster.applications, key=lambda gang: (-gang.priority, gang.submitted, gang.name)))
    running = list(cluster.running)
    counts: Counts = Counter()
    while batch := _take_batch(waiting, quotas):
        offered = replace(cluster, applications=tuple(batch), running=tuple(running))
        node_of = bind(offered)
        for name, gang, group, _ in waiting_pods(offered):
            node = node_of.get(name)
            if not node:
                continue
            counts[gang.name, group.name, node] += 1
            quotas.charge(gang.queue, group.pod_resource)
            quotas.count(gang)
            bound = RunningPod(
                name=f"{name}-{len(running)}",  # each batch uses the same names again
                node=node,
                queue=gang.queue,
                application=gang.name,
                resources=group.pod_resource,
                neighbours=group.neighbours,
            )
            running.append(bound)
    return counts


def _take_batch(waiting: deque[Application], quotas: Quotas) -> list[Application]:
    """Remove and return the first ``waiting`` gangs that are within the limits even if all of them start.

    A gang that exceeds the limits by itself is dropped. One that exceeds them only with this batch begins the next.
    """
    with_batch = quotas.copy()
    batch: list[Application] = []
    while waiting:
        if with_batch.admits(waiting[0]):
            gang = waiting.popleft()
            batch.append(gang)
            with_batch.charge(gang.queue, gang.placeholder_ask)  # the request of the whole gang
            with_batch.count(gang)
        elif batch:
            break
        else:
            waiting.popleft()
    return batch


def serve(schedule: Callable[[Cluster, str], Counts], program: str) -> None:
    """Be the command of ``--policy exec:COMMAND``: answer each cluster on standard input with a placement.

    ``schedule`` gets the cluster and the path of the Go program, which is ``program`` unless ``--program`` names
    another.
    """
    parser = argparse.ArgumentParser()
    parser.add_argument("--program", default=program, help="the Go program around the scheduler")
    chosen = parser.parse_args().program
    for line in sys.stdin:
        try:
            counts = schedule(_cluster_of(line), chosen)
        except InputError as error:
            parser.exit(2, f"{error}\n")
        placements = [
            {"application": gang, "task_group": group, "node": node, "count": count}
            for (gang, group, node), count in counts.items()
        ]
        sys.stdout.write(json.dumps({"placements": placements}) + "\n")
        sys.stdout.flush()


def _cluster_of(line: str) -> Cluster:
    """Read a cluster in gangproof's own JSON. The reader takes only files, and does not know the key for the times."""
    document = json.loads(line)
    document.pop("context", None)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "cluster.json")
        file.write_text(json.dumps(document), encoding="utf-8")
        return load([file]).cluster
