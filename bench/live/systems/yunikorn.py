"""YuniKorn's scheduler and admission controller."""

import json
from random import Random

import yaml

from bench.live.client import Object, collection, make, path_of, until
from bench.live.cluster import LiveCluster
from bench.live.situation import GPU, Limit, Situation, Work, cordon_sometimes, draw, part_of
from bench.peers.kubernetes.control_plane import LOOPBACK

_PREFIX = "yunikorn.apache.org/"
_THEMES = {"nodes": 2, "quotas": 5, "timeouts": 4, "evictions": 3, "services": 3, "resource-quota": 1}
_LEAVES = ("root.ml.a", "root.ml.b", "root.adhoc")
_TIMEOUT = 25
_PREEMPTION_INTERVAL = 15
"""The core tries to preempt for a pod once in this many seconds."""


def _queues(rng: Random, situation: Situation) -> Object:
    gpus, theme = situation.gpus, situation.theme
    a, b, adhoc = leaves = [{"name": path.rpartition(".")[2]} for path in _LEAVES]
    parent: Object = {"name": "ml", "queues": [a, b]}
    root: Object = {"name": "root", "submitacl": "*", "queues": [parent, adhoc]}
    chance = {"quotas": 0.6, "timeouts": 0.4}.get(theme, 0.1)
    most = gpus
    if theme != "evictions" and rng.random() < chance:
        most = part_of(rng, gpus, 0.6, 0.95)
        parent["resources"] = {"max": {GPU: most}}
        situation.limits.append(Limit("root.ml", _LEAVES[:2], most))
    for leaf, path in zip(leaves, _LEAVES, strict=True):
        if theme == "evictions":
            if leaf is not adhoc:
                leaf["resources"] = {"guaranteed": {GPU: part_of(rng, gpus, 0.25, 0.5)}}
        elif rng.random() < chance / 2:
            leaf["resources"] = {"max": {GPU: (limit := part_of(rng, most, 0.6, 1))}}
            situation.limits.append(Limit(path, (path,), limit))
        elif theme == "quotas" and rng.random() < 0.2:
            leaf["limits"] = [
                {"limit": "ann", "users": ["ann"], "maxresources": {GPU: (limit := part_of(rng, most, 0.5, 1))}}
            ]
            situation.limits.append(Limit(f"ann in {path}", (path,), limit, "ann"))
    if theme == "evictions":
        root["properties"] = {"preemption.delay": "1s"}
    partition: Object = {"name": "default", "queues": [root]}
    if rng.random() < 0.3:
        partition["nodesortpolicy"] = {"type": "binpacking"}
    return {"partitions": [partition]}


class YuniKorn(LiveCluster):
    """The scheduler is restarted for each situation, because it remembers applications and queues."""

    name = "yunikorn"
    namespace = "yunikorn"
    programs = ("yunikorn-scheduler", "yunikorn-admission-controller")
    quiet = 3.0

    @staticmethod
    def draw(rng: Random) -> Situation:
        situation = draw(rng, _THEMES)
        theme = situation.theme
        situation.configuration = yaml.safe_dump(_queues(rng, situation))
        situation.timeout = _TIMEOUT if theme == "timeouts" else 0
        situation.snapshot_after_timeout = theme == "timeouts" and rng.random() < 0.2
        for work in situation.works:
            work.queue, work.user = rng.choices(_LEAVES, (3, 3, 1))[0], rng.choice(("ann", "ann", "bob"))
            if theme == "evictions":
                work.queue = "root.adhoc" if work.wave == 0 else rng.choice(_LEAVES[:2])
            if not work.is_scored:
                continue
            service = 2 if theme == "services" else 0.3
            (work.kind,) = rng.choices(("Job", "Pods", "Deployment", "StatefulSet"), (7, 2, service, service / 2))
            if work.kind == "Pods" and situation.has_resource_quota:
                work.kind = "Job"  # nobody would create a refused pod again
            if work.kind == "Job" and rng.random() < 0.15:
                work.minimum = 1
                continue
            if work.replicas > 2 and rng.random() < 0.15:
                work.minimum -= 1
            parameters = f"gangSchedulingStyle={rng.choice(('Hard', 'Soft'))}"
            if situation.timeout:
                parameters += f" placeholderTimeoutInSeconds={situation.timeout}"
            # After several failed pods, a Job's back-off would be minutes.
            fails = theme in ("timeouts", "evictions") and (work.replicas > 3 or rng.random() < 0.5)
            work.options = {"parameters": parameters, "job": {"backoffLimit": 0} if fails else {}}
        situation.is_paused = rng.random() < 0.25 and not situation.snapshot_after_timeout
        cordon_sometimes(rng, situation)
        return situation

    def install(self) -> None:
        service = "yunikorn-admission-controller-service"
        self._config_map = make("v1", "ConfigMap", "yunikorn-configs", self.namespace, data=self._settings())
        self.client.create(self._config_map)
        self.client.create(make("v1", "Secret", "admission-controller-secrets", self.namespace))
        spec = {"type": "ExternalName", "externalName": "localhost"}
        self.client.create(make("v1", "Service", service, self.namespace, spec=spec))
        self.start("yunikorn-admission-controller", KUBECONFIG=self.kubeconfig, NAMESPACE=self.namespace)
        self.wait_for_log("yunikorn-admission-controller", "the admission controller started")
        for kind in ("Mutating", "Validating"):
            for obj in self.client.list(collection("admissionregistration.k8s.io/v1", f"{kind}WebhookConfiguration")):
                for hook in obj["webhooks"]:
                    hook["clientConfig"]["service"]["port"] = 9089
                    hook["failurePolicy"] = "Fail"  # or an unreachable webhook would go unnoticed
                self.client.request("PUT", path_of(obj), obj)

    @staticmethod
    def _settings() -> dict[str, str]:
        return {"admissionController.webHook.schedulerServiceAddress": f"{LOOPBACK}:9080"}

    def configure(self, situation: Situation) -> None:
        self.plane.stop(str(self.directory / "yunikorn-scheduler"))
        data = self._settings() | {"queues.yaml": situation.configuration}
        until(
            lambda: self.client.request("PUT", path_of(self._config_map), self._config_map | {"data": data}), "queues"
        )
        self.restart()

    def restart(self) -> None:
        self.start("yunikorn-scheduler", KUBECONFIG=self.kubeconfig, NAMESPACE=self.namespace)
        self.wait_for_log("yunikorn-scheduler", "scheduler state initialized")

    def timers(self) -> set[str]:
        return {pod.work for pod in self.kubelet.pods.copy().values() if pod.is_placeholder and pod.is_bound}

    def patience(self, situation: Situation) -> float:
        return _PREEMPTION_INTERVAL + 3 if "guaranteed" in situation.configuration else super().patience(situation)

    def manifests(self, work: Work) -> list[Object]:
        labels = {"applicationId": work.name, "queue": work.queue}
        sizes = {"driver": 1, "executor": work.minimum - 1} if work.kind == "Pods" else {"worker": work.minimum}
        groups = [
            {"name": name, "minMember": size, "minResource": work.requests(), **work.constraints()}
            for name, size in sizes.items()
        ]

        def template(group: str) -> Object:
            if "parameters" not in work.options:
                return work.template("yunikorn", labels)
            annotations = {
                "task-group-name": group,
                "task-groups": json.dumps(groups),
                "schedulingPolicyParameters": work.options["parameters"],
            }
            return work.template("yunikorn", labels, {_PREFIX + key: value for key, value in annotations.items()})

        if work.kind != "Pods":
            return [work.controller(template("worker"))]
        pods = [template("executor" if i else "driver") for i in range(work.replicas)]
        return [
            make("v1", "Pod", f"{work.name}-{i}", work.namespace, spec=pod["spec"], **pod["metadata"])
            for i, pod in enumerate(pods)
        ]

    def minimum(self, work: Work, items: list[Object]) -> int:
        for metadata in (
            obj["spec"].get("template", obj)["metadata"] for obj in items if obj["kind"] in (work.kind, "Pod")
        ):
            groups = metadata.get("annotations", {}).get(f"{_PREFIX}task-groups")
            if groups and metadata.get("labels", {}).get("app") == work.name:
                return sum(group["minMember"] for group in json.loads(groups))
        return work.minimum

    def gang_name(self, work: Work, items: list[Object]) -> str:
        return work.name
