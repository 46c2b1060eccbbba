"""Pastes the block of `compare` into bash on a real control plane, and disturbs it.

In each run, the pods of `web` must leave gpu-0 for `train`.
"""

import json
import re
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from bench.live.client import Object, make, until
from bench.live.cluster import LiveCluster
from bench.live.moves import (
    NAMESPACE,
    PlainKubernetes,
    bound_pods,
    cordoned_nodes,
    fragmented,
    operators_terminal,
    settle,
    stranded_in,
)
from bench.live.record import append, installed, require_isolation, run_isolated
from bench.live.situation import Situation, Work
from bench.live.terminal import Terminal

_PATIENCE = "40"
"""The seconds that a wait gets in place of 15 minutes. A Job replaces a pod after 10."""


class Trial:
    """A cluster, and what may happen to it. `layout` has the node of each pod of `web`."""

    terminal: Terminal

    def __init__(self, cluster: LiveCluster, kind: str, layout: tuple[str, ...], job: Object) -> None:
        self.cluster = cluster
        self.situation = Situation("moves", fragmented(Random(0), 2).nodes, [])
        cluster.set_up(self.situation)
        cluster.plane.pause("kube-scheduler", paused=True)
        self._run(Work("web", NAMESPACE, len(layout), 1, 8, 1, 0, kind, options={"job": job}), layout)
        self._run(Work("fixed", NAMESPACE, 1, 1, 8, 4, 0, "Pod", options={"is_protected": True}), ("gpu-1",))
        cluster.plane.pause("kube-scheduler", paused=False)
        cluster.submit(Work("train", NAMESPACE, 1, 1, 64, 8, 1))
        settle(cluster)

    def _run(self, work: Work, nodes: tuple[str, ...]) -> None:
        self.cluster.submit(work)
        until(lambda: len(self.pods(work.name)) == len(nodes), "the pods")
        for path, node in zip(self.pods(work.name).values(), nodes, strict=True):
            binding = make("v1", "Binding", path.rpartition("/")[2], target={"name": node})
            self.cluster.client.request("POST", f"{path}/binding", binding)

    def pods(self, work: str = "web") -> dict[str, str]:
        """Return the path of each pod that is not deleted, by UID."""
        pods = self.cluster.kubelet.pods.copy().items()
        return {uid: pod.path for uid, pod in pods if pod.work == work and not pod.is_deleted}

    def _add(self, obj: Object) -> None:
        self.situation.objects.append(obj)
        self.cluster.client.create(obj)
        time.sleep(3)  # until it takes effect

    def _set_status_of_last_pod(self, status: Object) -> None:
        *_, path = self.pods().values()
        self.cluster.client.request("PATCH", f"{path}/status", {"status": status})

    def nothing(self) -> None:
        pass

    def forbid_evictions(self) -> None:
        spec = {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "web"}}}
        self._add(make("policy/v1", "PodDisruptionBudget", "web", NAMESPACE, spec=spec))

    def forbid_cordons(self) -> None:
        version = "admissionregistration.k8s.io/v1"
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["nodes"]}
        policy = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]}
        binding = {"policyName": "nodes", "validationActions": ["Deny"]}
        self._add(make(version, "ValidatingAdmissionPolicy", "nodes", spec=policy))
        self._add(make(version, "ValidatingAdmissionPolicyBinding", "nodes", spec=binding))

    def cordon(self) -> None:
        self.cluster.client.request("PATCH", "/api/v1/nodes/gpu-0", {"spec": {"unschedulable": True}})

    def add_pod(self, node: str = "gpu-0") -> None:
        self.cluster.plane.pause("kube-scheduler", paused=True)
        self._run(Work("eval", NAMESPACE, 1, 1, 8, 1, 0, "Job"), (node,))
        self.cluster.plane.pause("kube-scheduler", paused=False)

    def suspend_gang(self) -> None:
        path = f"/apis/batch/v1/namespaces/{NAMESPACE}/jobs/train"
        self.cluster.client.request("PATCH", path, {"spec": {"suspend": True}})

    def scale_up(self) -> None:
        path = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/web"
        self.cluster.client.request("PATCH", path, {"spec": {"replicas": 4}})

    def replace_pod(self) -> None:
        self.cluster.client.request("DELETE", max(self.pods().values()))

    def fail_probe(self) -> None:
        self._set_status_of_last_pod({"conditions": [{"type": "Ready", "status": "False"}]})

    def finish_pod(self) -> None:
        self._set_status_of_last_pod({"phase": "Succeeded", "conditions": [{"type": "Ready", "status": "False"}]})

    def await_the_end(self) -> None:
        self.terminal.status(120)

    def press_ctrl_c(self) -> None:
        time.sleep(4)  # until it waits for the replacement
        self.terminal.press_ctrl_c()
        self.await_the_end()


@dataclass(frozen=True)
class Disturbance:
    """What happens at each moment. No replacement starts until `after_first_eviction` has returned."""

    before_snapshot: Callable[[Trial], None] = Trial.nothing
    before_paste: Callable[[Trial], None] = Trial.nothing
    after_first_eviction: Callable[[Trial], None] | None = None
    kind: str = "Deployment"
    layout: tuple[str, ...] = ("gpu-0", "gpu-0", "gpu-1")
    job: Object = field(default_factory=dict)


_ONE_ON_EACH = ("gpu-0", "gpu-1")
DISTURBANCES = {
    "refused eviction": Disturbance(after_first_eviction=Trial.forbid_evictions),
    "never ready": Disturbance(after_first_eviction=Trial.await_the_end),
    "ctrl-c": Disturbance(after_first_eviction=Trial.press_ctrl_c),
    "ctrl-c in a loop": Disturbance(before_snapshot=Trial.fail_probe, after_first_eviction=Trial.press_ctrl_c),
    "replaced pod": Disturbance(before_paste=Trial.replace_pod, kind="StatefulSet", layout=("gpu-0", "gpu-0")),
    "new pod": Disturbance(before_paste=Trial.add_pod),
    "new pod on the target": Disturbance(before_paste=lambda trial: trial.add_pod("gpu-1")),
    "suspended gang": Disturbance(before_paste=Trial.suspend_gang),
    "more replicas": Disturbance(after_first_eviction=Trial.scale_up),
    "same name": Disturbance(kind="StatefulSet", layout=("gpu-0", "gpu-0")),
    "new budget": Disturbance(before_paste=Trial.forbid_evictions),
    "new cordon": Disturbance(before_paste=Trial.cordon),
    "lost replica": Disturbance(before_paste=Trial.fail_probe),
    "unready replica": Disturbance(before_snapshot=Trial.fail_probe),
    "finished pod": Disturbance(before_paste=Trial.finish_pod, kind="Job", layout=_ONE_ON_EACH),
    "finished worker": Disturbance(
        before_paste=Trial.finish_pod, kind="Job", layout=_ONE_ON_EACH, job={"completions": None}
    ),
    "job never ready": Disturbance(
        before_paste=Trial.finish_pod, after_first_eviction=Trial.await_the_end, kind="Job", layout=_ONE_ON_EACH
    ),
    "refused cordon": Disturbance(before_paste=Trial.forbid_cordons),
}


def play(cluster: LiveCluster, disturbance: Disturbance) -> Object:
    """Return what came of the block."""
    trial = Trial(cluster, disturbance.kind, disturbance.layout, disturbance.job)
    disturbance.before_snapshot(trial)
    script = stranded_in(cluster, cluster.snapshot())["advised_plan"]["script"]
    disturbance.before_paste(trial)
    settle(cluster)
    before = trial.pods().keys()
    with operators_terminal(cluster) as trial.terminal:
        with cluster.kubelet.starting_no_pods():
            trial.terminal.paste(re.sub(r"(--timeout=|-le )9\d\d", rf"\g<1>{_PATIENCE}", script))
            if disturbance.after_first_eviction:
                until(lambda: before - trial.pods().keys(), "the first eviction")
                disturbance.after_first_eviction(trial)
        status = trial.terminal.status(300)
        settle(cluster)
    result = {
        "status": status,
        "evicted": len(before - trial.pods().keys()),
        "cordoned": cordoned_nodes(cluster),
        "started": bool(bound_pods(cluster)["train"]),
        "output": trial.terminal.output,
    }
    cluster.clear(trial.situation)
    return result


def record(file: Path, *names: str) -> dict[str, Object]:
    """Play these disturbances, or all, on an isolated control plane."""
    file.write_text("")
    if not run_isolated([[sys.executable, "-m", "bench.live.disturbed_moves", str(file), *names]]):
        raise RuntimeError("the worker has failed")
    return {result["name"]: result for result in map(json.loads, file.read_text().splitlines())}


def _work(file: Path, *names: str) -> None:
    require_isolation()
    with installed(PlainKubernetes, file.parent) as cluster:
        for name in names or DISTURBANCES:
            append(file, {"name": name} | play(cluster, DISTURBANCES[name]))


if __name__ == "__main__":
    _work(Path(sys.argv[1]), *sys.argv[2:])
