"""Pastes the block that `compare` prints into bash, on a real control plane, whose pods take time to end.

    python -m bench.live.moves FILE [--clusters 20] [--seed 0] [--workers 1]

Set GANGPROOF_KUBERNETES_BIN to a directory with etcd, kubectl and the servers of Kubernetes 1.34 or later. Gangs are
plain Jobs. A cluster counts if the solver finds moves that make room, whether or not steps are found.
"""

import argparse
import itertools
import json
import sys
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from random import Random

import gangproof
from bench.live.client import Object, collection, make
from bench.live.cluster import LiveCluster
from bench.live.quiet import QuietClock
from bench.live.record import append, installed, require_isolation, run_isolated
from bench.live.situation import GPU, Situation, Work
from bench.live.systems.kubernetes import Kubernetes
from bench.live.terminal import Terminal

NAMESPACE = "ml"
_KINDS = {"Deployment": 4, "StatefulSet": 1, "Job": 5, "Pod": 1}


def fragmented(rng: Random, nodes: int = 0) -> Situation:
    """Small work takes about half of the GPUs. Then `train` asks for whole nodes, and sometimes a rival does too."""
    room = {"cpu": "95500m", "memory": "768Gi", GPU: "8", "pods": "110"}
    status = {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}
    names = [f"gpu-{number}" for number in range(nodes or rng.randint(4, 8))]
    machines = [make("v1", "Node", name, labels={"kubernetes.io/hostname": name}, status=status) for name in names]
    situation = Situation("moves", machines, [])
    left = situation.gpus * rng.randint(35, 60) // 100
    while left > 0:
        (kind,) = rng.choices(list(_KINDS), list(_KINDS.values()))
        gpus = rng.choice((1, 1, 1, 2, 2, 4))
        replicas = {"Pod": 1, "Job": rng.choice((1, 1, 2))}.get(kind, rng.randint(2, 6 // gpus + 1))
        name = f"{kind.lower()}-{len(situation.works)}"
        work = Work(name, NAMESPACE, replicas, replicas, gpus * rng.randint(3, 11), gpus, 0, kind)
        work.options = {"job": {"backoffLimit": rng.choice((0, 1, 6, 6))}, "is_protected": rng.random() < 0.05}
        if work.is_service and rng.random() < 0.6:
            spec = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": name}}}
            situation.objects.append(make("policy/v1", "PodDisruptionBudget", name, NAMESPACE, spec=spec))
        situation.works.append(work)
        left -= replicas * gpus
    pods = rng.randint(1, min(len(names) // 3 + 1, 8))
    situation.works.append(Work("train", NAMESPACE, pods, pods, 64, 8, 1))
    if rng.random() < 0.35:
        situation.works.append(Work("rival", NAMESPACE, 1, 1, 48, rng.choice((7, 8)), 2))
    return situation


def template_of(work: Work, scheduler: str = "default-scheduler") -> Object:
    """Return the pod template, which may ask not to be evicted."""
    marks = {"karpenter.sh/do-not-disrupt": "true"} if work.options.get("is_protected") else {}
    return work.template(scheduler, annotations=marks)


class PlainKubernetes(Kubernetes):
    """Kubernetes without PodGroups."""

    workload_kinds = ()  # type: ignore[assignment]
    has_pod_groups = False
    quiet = 3

    def manifests(self, work: Work) -> list[Object]:
        template = template_of(work)
        if work.kind == "Pod":
            return [make("v1", "Pod", work.name, NAMESPACE, spec=template["spec"], **template["metadata"])]
        return [work.controller(template)]


def play(cluster: LiveCluster, situation: Situation, stop_seconds: int) -> Object | None:
    """Return the plan and what came of it, or None if the cluster does not count."""
    cluster.set_up(situation)
    for _, works in itertools.groupby(situation.works, key=lambda work: work.wave):
        for work in works:
            cluster.submit(work)
        settle(cluster)
    snapshot = cluster.snapshot()
    stranded = stranded_in(cluster, snapshot)
    if not (stranded and (stranded["moves"] or stranded["advised_plan"]["has_room"])):
        return None
    plan = stranded["advised_plan"]
    before = bound_pods(cluster)
    cluster.kubelet.stop_seconds = stop_seconds
    with operators_terminal(cluster) as terminal:
        terminal.paste(plan["script"] or "true")
        status = terminal.status(1800)
    settle(cluster)
    cluster.kubelet.stop_seconds = 0
    after = bound_pods(cluster)
    jobs = cluster.client.list(collection("batch/v1", "Job"))
    failed = {job["metadata"]["name"] for job in jobs if job["status"].get("conditions")}
    return {
        "plan": plan,
        "error": terminal.output[-2000:] if status else "",
        "started": any(
            plan["gang"] == f"{NAMESPACE}/{work.name}" and after[work.name] == work.replicas for work in situation.works
        ),
        "lost": sorted(f"{NAMESPACE}/{name}" for name in failed.union(before - after)),
        "cordoned": cordoned_nodes(cluster),
        "snapshot": snapshot,
    }


def stranded_in(cluster: LiveCluster, snapshot: Object) -> Object:
    """Return what `compare` says about the running pods, which may be nothing."""
    file = cluster.plane.directory / "snapshot.json"
    file.write_text(json.dumps(snapshot))
    answer: Object = gangproof.to_json(gangproof.compare(file, witness=False))
    return answer["policies"][0]["stranded"] or {}


def operators_terminal(cluster: LiveCluster) -> Terminal:
    """The current context has changed since the snapshot, so a command that does not name the right one fails."""
    config = json.loads(cluster.plane.kubeconfig().read_text()) | {"current-context": "missing"}
    file = cluster.plane.directory / "operator.kubeconfig"
    file.write_text(json.dumps(config))
    return Terminal(KUBECONFIG=str(file), HOME=str(cluster.plane.directory))


def cordoned_nodes(cluster: LiveCluster) -> int:
    """Count the nodes that are cordoned."""
    return sum(bool(node["spec"].get("unschedulable")) for node in cluster.client.list("/api/v1/nodes"))


def bound_pods(cluster: LiveCluster) -> Counter[str]:
    """Count the bound pods of each workload."""
    return Counter(pod.work for pod in cluster.kubelet.pods.copy().values() if pod.is_bound)


def settle(cluster: LiveCluster) -> None:
    """Wait until the pods have stopped changing."""
    clock = QuietClock()
    cluster.kubelet.changed = time.monotonic()
    while clock.since(cluster.kubelet.changed) < cluster.quiet:
        time.sleep(0.2)


def score(results: Sequence[Object]) -> Counter[str]:
    """Count the outcomes. A plan works if its gang starts, and no work is lost that it does not name."""
    counts = Counter[str]()
    for result in results:
        plan = result["plan"]
        unannounced = set(result["lost"]).difference(plan["harm"]["ends"], plan["harm"]["may_end"])
        works = result["started"] and not (result["error"] or result["cordoned"] or unannounced)
        counts["clusters"] += 1
        counts["plans"] += bool(plan["turns"])
        counts["working"] += works
        counts["promised"] += plan["is_certain"]
        counts["broken promises"] += plan["is_certain"] and not works
        counts["announced losses"] += bool(plan["harm"]["ends"])
        counts["announced outages"] += bool(plan["harm"]["outages"])
        counts["unannounced losses"] += bool(unannounced)
    return counts


def record(file: Path, clusters: int, seed: int = 0, workers: int = 1) -> list[Object]:
    """Play the clusters on isolated control planes, and return the results. The file gets them too."""
    file.write_text("")
    commands = []
    for number in range(workers):
        share = len(range(number, clusters, workers))
        options = (f"--clusters={share}", f"--seed={seed + number}", f"--workers={workers}", "--as-worker")
        commands.append([sys.executable, "-m", "bench.live.moves", str(file), *options])
    if not run_isolated(commands):
        raise RuntimeError("a worker has failed")
    return [json.loads(line) for line in file.read_text().splitlines()]


def _work(file: Path, clusters: int, seed: int, step: int) -> None:
    require_isolation()
    with installed(PlainKubernetes, file.parent) as cluster:
        while clusters:
            rng = Random(f"moves-{seed}")
            situation = fragmented(rng)
            # A Job replaces a pod after 10 s, so that is before or after the old one has gone.
            if result := play(cluster, situation, stop_seconds=rng.choice((1, 15, 30))):
                append(file, {"seed": seed} | result)
                clusters -= 1
            cluster.clear(situation)
            seed += step


def main() -> None:
    """Print the score, or be one worker."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("file", type=Path)
    parser.add_argument("--clusters", type=int, default=20)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--workers", type=int, default=1)
    parser.add_argument("--as-worker", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.as_worker:
        _work(options.file, options.clusters, options.seed, options.workers)
    else:
        print(dict(score(record(options.file, options.clusters, options.seed, options.workers))))


if __name__ == "__main__":
    main()
