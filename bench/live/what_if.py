"""Draws a `what-if` question about a running situation, and then does what was asked about."""

import copy
import subprocess
from collections import Counter
from dataclasses import replace
from random import Random

from bench.live import score
from bench.live.client import Object, make, path_of, until
from bench.live.cluster import LiveCluster
from bench.live.kubelet import Pod
from bench.live.play import LONGEST_BACKOFF, Run, UnusableError, has_failed
from bench.live.situation import GPU, Situation, Work

_WEIGHTS = {"submit": 3, "drain": 4, "patch": 3, "moves": 3}
_FRAGILE_JOBS: tuple[Object, ...] = (
    {"backoffLimit": 0},
    {"completionMode": "Indexed", "backoffLimitPerIndex": 0},
    {"completionMode": "Indexed", "backoffLimitPerIndex": 1},
    {"podFailurePolicy": {"rules": [{"action": "FailJob", "onPodConditions": [{"type": "DisruptionTarget"}]}]}},
)


class Question:
    """A question is recorded as the options of `what-if`, with objects in place of files."""

    def __init__(self, cluster: LiveCluster, situation: Situation, rng: Random) -> None:
        """Change the situation, which has not begun, to suit the question."""
        self._cluster, self._situation, self._rng = cluster, situation, rng
        (self._kind,) = rng.choices(list(_WEIGHTS), list(_WEIGHTS.values()))
        self._asked: Object = {}
        for work in situation.works:
            if work.kind == "Job" and rng.random() < 0.4:
                work.options["job"] = work.options.get("job", {}) | rng.choice(_FRAGILE_JOBS)
        self._new = replace(situation.works[-1], name="new")
        if self._kind == "submit":
            situation.works.pop()
        elif self._kind == "moves":  # one workload with small pods leaves gaps, and nothing else waits for them
            first = next(work for work in situation.works if work.is_scored)
            size = rng.randint(2, max(2, min(6, situation.gpus // 2)))
            first.replicas, first.minimum, first.gpu = size, max(1, first.minimum + size - first.replicas), 1
            situation.works[:] = [work for work in situation.works if work.wave == 0]

    def carry_out(self, run: Run, snapshot: Object) -> Object:
        """Choose the details and change the cluster. Return the question, and under `lost` the work that it ended."""
        waiting = [self._cluster.gang_name(work, snapshot["items"]) for work in run.waiting() if work.is_scored]
        failed = self._lost(snapshot["items"])
        getattr(self, f"_{self._kind}")(run, snapshot)
        run.settle(is_thorough=True)
        lost = self._lost(self._cluster.snapshot()["items"])
        return self._asked | {"gangs": waiting, "lost": [name for name in lost if name not in failed]}

    def _lost(self, items: list[Object]) -> list[str]:
        """Return the workloads that have failed, in whole or in part."""
        return [work.name for work in self._situation.works if _has_lost_pods(work, items)]

    def _submit(self, run: Run, snapshot: Object) -> None:
        self._asked["submit"] = self._cluster.manifests(self._new)
        self._situation.works.append(self._new)
        run.submit_one(self._new)

    def _drain(self, run: Run, snapshot: Object) -> None:
        if not (nodes := sorted({pod.node for pod in self._pods() if pod.is_bound})):
            raise UnusableError("no node has pods")
        self._asked["drain"] = node = self._rng.choice(nodes)
        options = ("--force", "--delete-emptydir-data", f"--kubeconfig={self._cluster.plane.kubeconfig()}")
        subprocess.run(["kubectl", "drain", node, *options], check=True, capture_output=True, timeout=120)

    def _patch(self, run: Run, snapshot: Object) -> None:
        """Stop a running workload, or raise a quota."""
        options: list[tuple[Work | None, Object]] = [(None, each) for each in _raised(self._situation.objects)]
        for work in self._situation.works:
            owner = self._cluster.manifests(work)[-1]
            if work.name in run.started and (spec := _stopped(work, owner)):
                options.append((work, make(owner["apiVersion"], owner["kind"], work.name, work.namespace, spec=spec)))
        if not options:
            raise UnusableError("there is nothing to patch")
        stopped, patch = self._rng.choice(options)
        self._asked["patch"] = [patch]
        self._cluster.client.request("PATCH", path_of(patch), patch)
        if stopped:
            run.forget(stopped)

    def _moves(self, run: Run, snapshot: Object) -> None:
        """Ask for a pod that is larger than any gap. Move the pods that the answer names, and submit it."""
        if run.waiting():
            raise UnusableError("another gang waits for the room")
        free = Counter({n["metadata"]["name"]: int(n["status"]["allocatable"][GPU]) for n in self._situation.nodes})
        for pod in (each for each in self._pods() if each.is_bound):
            free[pod.node] -= pod.gpus
        minimum = 1 + (self._new.minimum > self._new.replicas)
        self._new = replace(self._new, replicas=1, minimum=minimum, gpu=max(free.values()) + 1, priority="")
        self._new.options = self._new.options | {"has_master": False}
        self._asked |= {"submit": self._cluster.manifests(self._new), "moves": True}
        plan = score.ask_what_if(snapshot, self._asked)["gangs"][0]["moves"]
        if not (plan and plan["fits"] and plan["moves"]):
            raise UnusableError("no moves are proposed")
        self._asked["plan"] = plan
        self._asked["restarted"] = self._move({each["pod"]: each["to"] for each in plan["moves"]}, run)
        self._submit(run, snapshot)

    def _move(self, targets: dict[str, str], run: Run) -> list[str]:
        """Evict pods, and bind all replacements by hand. Return the workloads that lost other pods too."""
        client, kubelet = self._cluster.client, self._cluster.kubelet
        before = {uid: pod for uid, pod in kubelet.pods.copy().items() if pod.is_bound}
        places = [(pod.work, pod.gpus, targets.get(pod.name, pod.node)) for pod in before.values()]
        cordoned = [node for node in self._situation.nodes if not node.get("spec", {}).get("unschedulable")]
        for node in cordoned:
            client.request("PATCH", path_of(node), {"spec": {"unschedulable": True}})
        for pod in (each for each in before.values() if each.name in targets):
            namespace, name = pod.name.split("/")
            client.if_present("POST", f"{pod.path}/eviction", make("policy/v1", "Eviction", name, namespace))
        run.settle(is_thorough=True)
        others = {pod.work for uid, pod in before.items() if uid not in kubelet.pods and pod.name not in targets}
        lost = self._lost(self._cluster.snapshot()["items"])

        def are_bound() -> bool:
            pods = self._pods()
            missing = Counter(each for each in places if each[0] not in lost)
            missing -= Counter((pod.work, pod.gpus, pod.node) for pod in pods if pod.is_bound)
            for pod in (each for each in pods if each.is_active and not each.node):
                if place := next((each for each in +missing if each[:2] == (pod.work, pod.gpus)), None):
                    namespace, name = pod.name.split("/")
                    binding = make("v1", "Binding", name, namespace, target={"kind": "Node", "name": place[2]})
                    client.if_present("POST", f"{pod.path}/binding", binding)
                    missing[place] -= 1
            return not +missing

        try:
            until(are_bound, "the replacements", LONGEST_BACKOFF)
        except TimeoutError as error:
            raise UnusableError("the moved pods did not return in time") from error
        for node in cordoned:
            client.request("PATCH", path_of(node), {"spec": {"unschedulable": False}})
        return sorted(others - set(lost))

    def _pods(self) -> list[Pod]:
        return list(self._cluster.kubelet.pods.copy().values())


def _stopped(work: Work, owner: Object) -> Object:
    """Return the change of a spec that removes all pods. Kueue would undo a suspension."""
    if work.kind in ("Deployment", "StatefulSet", "LeaderWorkerSet"):
        return {"replicas": 0}
    if work.kind in ("VolcanoJob", "Pods") or "kueue.x-k8s.io/queue-name" in owner["metadata"].get("labels", {}):
        return {}
    return {"runPolicy": {"suspend": True}} if work.kind in ("PyTorchJob", "MPIJob") else {"suspend": True}


def _raised(objects: list[Object]) -> list[Object]:
    """Return a patch that doubles the GPUs of each quota."""
    found = []
    for obj in copy.deepcopy(objects):
        spec = obj.get("spec", {})
        flavors = (flavor for group in spec.get("resourceGroups", ()) for flavor in group["flavors"])
        places = [(each, "nominalQuota") for flavor in flavors for each in flavor["resources"] if each["name"] == GPU]
        places += [(spec[key], name) for key in ("capability", "hard") for name in spec.get(key, ())]
        for holder, key in places:
            holder[key] = str(2 * int(holder[key]))
        found += [obj] * bool(places)
    return found


def _has_lost_pods(work: Work, items: list[Object]) -> bool:
    if work.kind == "Pods":
        own = [obj for obj in items if obj["kind"] == "Pod" and obj["metadata"]["name"].startswith(f"{work.name}-")]
        return 0 < sum(obj["status"]["phase"] in ("Pending", "Running") for obj in own) < work.replicas or (
            has_failed(work, items)
        )
    jobs = (obj for obj in items if obj["kind"] == "Job" and obj["metadata"]["name"] == work.name)
    return has_failed(work, items) or any(job.get("status", {}).get("failedIndexes") for job in jobs)
