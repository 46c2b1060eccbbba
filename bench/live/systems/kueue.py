"""Kueue with its webhooks, and kube-scheduler."""

import time
from random import Random

import yaml

from bench.live import operator_workloads
from bench.live.client import Object, collection, make, path_of, until
from bench.live.cluster import LiveCluster
from bench.live.operators import API_VERSIONS
from bench.live.situation import GPU, NAMESPACES, Limit, Situation, Work, cordon_sometimes, draw, part_of
from bench.peers.kubernetes.control_plane import LOOPBACK

_API = "kueue.x-k8s.io/v1beta2"
_PREFIX = "kueue.x-k8s.io/"
_KEY = "controller_manager_config.yaml"
_PORT = 9443
_TIMEOUT = 20
_THEMES = {
    "quotas": 4,
    "overcommit": 3,
    "timeouts": 3,
    "evictions": 4,
    "services": 2,
    "topology": 2,
    "resource-quota": 1,
}


def _configuration(rng: Random, theme: str) -> Object:
    if theme == "timeouts":
        requeuing = {"backoffBaseSeconds": 2, "backoffLimitCount": 1}
        ready = {"timeout": f"{_TIMEOUT}s", "blockAdmission": rng.random() < 0.5, "requeuingStrategy": requeuing}
        return {"waitForPodsReady": ready}
    if theme in ("overcommit", "services") and rng.random() < 0.35:
        return {"waitForPodsReady": {"timeout": "15m", "blockAdmission": True}}
    if theme == "evictions" and rng.random() < 0.25:
        return {"fairSharing": {"preemptionStrategies": ["LessThanOrEqualToFinalShare", "LessThanInitialShare"]}}
    return {}


def _add_queues(rng: Random, situation: Situation) -> list[str]:
    theme = situation.theme
    flavors: dict[str, Object] = {"default": {}}
    if theme == "topology":
        levels = [{"nodeLabel": "rack"}, {"nodeLabel": "kubernetes.io/hostname"}]
        situation.objects.append(make(_API, "Topology", "racks", spec={"levels": levels}))
        flavors = {"default": {"nodeLabels": {"accelerator": "gpu"}, "topologyName": "racks"}}
        for node in situation.nodes:
            node["metadata"]["labels"]["accelerator"] = "gpu"
    elif theme == "quotas" and rng.random() < 0.3:
        flavors = {pool: {"nodeLabels": {"pool": pool}} for pool in "ab"}
    situation.objects += [make(_API, "ResourceFlavor", name, spec=spec) for name, spec in flavors.items()]
    queues = ["team-a", "team-b"][: rng.choice((1, 2, 2))]
    has_cohort = len(queues) > 1 and (theme == "evictions" or rng.random() < 0.7)
    scale = (1.3, 2.0) if theme in ("overcommit", "timeouts") else (0.8, 1.0)
    total = 0
    for queue in queues:
        quotas = {name: part_of(rng, situation.gpus, *scale) // len(queues) // len(flavors) or 1 for name in flavors}
        total += sum(quotas.values())
        borrowing = {"borrowingLimit": rng.randint(0, 3)} if has_cohort and rng.random() < 0.25 else {}
        others = [{"name": "cpu", "nominalQuota": 200}, {"name": "memory", "nominalQuota": "800Gi"}]
        group = {
            "coveredResources": ["cpu", "memory", GPU],
            "flavors": [
                {"name": name, "resources": [*others, {"name": GPU, "nominalQuota": quota} | borrowing]}
                for name, quota in quotas.items()
            ],
        }
        strategy = rng.choice(("BestEffortFIFO", "BestEffortFIFO", "StrictFIFO"))
        spec = {"namespaceSelector": {}, "queueingStrategy": strategy, "resourceGroups": [group]}
        if has_cohort:
            spec["cohortName"] = "all"
        if borrowing or not has_cohort:
            most = sum(quota + borrowing.get("borrowingLimit", 0) for quota in quotas.values())
            situation.limits.append(Limit(queue, (queue,), most))
        if theme == "evictions":
            reclaim = rng.choice(("Any", "LowerPriority"))
            spec["preemption"] = {"withinClusterQueue": "LowerPriority", "reclaimWithinCohort": reclaim}
        situation.objects.append(make(_API, "ClusterQueue", queue, spec=spec))
        situation.objects += [
            make(_API, "LocalQueue", queue, each, spec={"clusterQueue": queue}) for each in NAMESPACES
        ]
    situation.limits.append(Limit("all queues", tuple(queues), total))
    return queues


class Kueue(LiveCluster):
    """Kueue is restarted when its Configuration changes."""

    name = "kueue"
    namespace = "kueue-system"
    programs = ("kueue", "kueue.yaml")
    workload_kinds = ((_API, "Workload"),)
    has_operators = True
    quiet = 2.5
    _running = ""

    @staticmethod
    def draw(rng: Random) -> Situation:
        situation = draw(rng, _THEMES)
        theme = situation.theme
        situation.configuration = yaml.safe_dump(_configuration(rng, theme))
        situation.timeout = _TIMEOUT if theme == "timeouts" else 0
        queues = _add_queues(rng, situation)
        for work in situation.works:
            if not work.is_scored:
                work.queue = rng.choice(("", "", queues[0]))
                continue
            work.queue, work.kind = rng.choice(queues), rng.choices(("Job", "Pods"), (5, 1))[0]
            work.options = {"job": {"completionMode": "Indexed"}}
            if theme == "evictions":
                work.priority = "low" if work.wave == 0 else rng.choice(("low", "high", "high"))
            elif rng.random() < 0.7:
                work.priority = ""  # kube-scheduler also preempts by it
            if theme == "topology":
                work.options["topology"] = rng.choice(("required", "required", "preferred"))
            if theme == "resource-quota":
                work.kind = "Job"  # nobody would create a refused pod again
        cordon_sometimes(rng, situation)
        return situation

    def install(self) -> None:
        self.install_api("kueue.yaml", _PORT)
        # Kueue keeps a valid certificate that it finds in its Secret.
        certificate, key = (file.read_text() for file in self.certificate())
        data = {"ca.crt": certificate, "ca.key": key, "tls.crt": certificate, "tls.key": key}
        self.client.create(make("v1", "Secret", "kueue-webhook-server-cert", self.namespace, stringData=data))
        self._config_map = make("v1", "ConfigMap", "kueue-manager-config", self.namespace)
        self.client.create(self._config_map)
        until(lambda: self.client.list(collection(_API, "Workload")) == [], "Kueue's CRDs")
        self._conditions: dict[str, set[str]] = {}
        self._admitted: dict[str, str] = {}
        self.client.watch(collection(_API, "Workload"), self._observe_workload)
        self.plane.start_scheduler()

    def configure(self, situation: Situation) -> None:
        frameworks = [f"{API_VERSIONS[kind].partition('/')[0]}/{kind.lower()}" for kind in self.operator_kinds]
        configuration = yaml.safe_load(situation.configuration) | {
            "apiVersion": "config.kueue.x-k8s.io/v1beta2",
            "kind": "Configuration",
            "namespace": self.namespace,
            "health": {"healthProbeBindAddress": f"{LOOPBACK}:8081"},
            "metrics": {"bindAddress": "0"},
            "webhook": {"host": LOOPBACK, "port": _PORT, "certDir": str(self.plane.directory)},
            "leaderElection": {"leaderElect": False},
            "clientConnection": {"qps": 50, "burst": 100},
            "integrations": {"frameworks": ["batch/job", "pod", "deployment", "statefulset", *frameworks]},
            "featureGates": {"VisibilityOnDemand": False},
        }
        self.client.request("PATCH", path_of(self._config_map), {"data": {_KEY: yaml.safe_dump(configuration)}})
        if yaml.safe_dump(configuration) != self._running:
            self.restart()

    def restart(self) -> None:
        text = self.client.request("GET", path_of(self._config_map))["data"][_KEY]
        self._running, file = text, self.plane.directory / _KEY
        file.write_text(text)
        self.start("kueue", f"--config={file}", f"--kubeconfig={self.plane.kubeconfig()}", NAMESPACE=self.namespace)
        self.wait_for_log("kueue", "Starting workers")

    def set_up(self, situation: Situation) -> None:
        super().set_up(situation)

        def is_active(queue: Object) -> bool:
            return any(each["status"] == "True" for each in queue.get("status", {}).get("conditions", ()))

        until(lambda: all(map(is_active, self.client.list(collection(_API, "LocalQueue")))), "active queues")

    def _observe_workload(self, event: str, workload: Object) -> None:
        true = {each["type"] for each in workload.get("status", {}).get("conditions", ()) if each["status"] == "True"}
        name = workload["metadata"]["name"]
        if self._conditions.get(name) != true:
            self._conditions[name], self.kubelet.changed = true, time.monotonic()
        if event != "DELETED" and "Admitted" in true and not true & {"PodsReady", "Finished", "Evicted"}:
            self._admitted[name] = _work_of(workload)
        else:
            self._admitted.pop(name, None)

    def timers(self) -> set[str]:
        return set(self._admitted.copy().values())

    def manifests(self, work: Work) -> list[Object]:
        labels = {f"{_PREFIX}queue-name": work.queue} if work.queue else {}
        mode = work.options.get("topology")
        annotations = {f"{_PREFIX}podset-{mode}-topology": "rack"} if mode else {}
        if work.kind in self.operator_kinds:
            return [operator_workloads.manifest(work, "default-scheduler", annotations, labels)]
        if work.kind != "Pods":
            return [work.controller(work.template("default-scheduler", annotations=annotations), labels=labels)]
        labels[f"{_PREFIX}pod-group-name"] = work.name
        annotations[f"{_PREFIX}pod-group-total-count"] = str(work.replicas)
        pod = work.template("default-scheduler", labels, annotations)
        return [
            make("v1", "Pod", f"{work.name}-{i}", work.namespace, spec=pod["spec"], **pod["metadata"])
            for i in range(work.replicas)
        ]

    def minimum(self, work: Work, items: list[Object]) -> int:
        jobs = (obj for obj in items if obj["kind"] == "Job" and obj["metadata"]["name"] == work.name)
        return next((job["spec"]["parallelism"] for job in jobs), work.minimum)

    def gang_name(self, work: Work, items: list[Object]) -> str:
        names = [obj["metadata"]["name"] for obj in items if obj["kind"] == "Workload" and _work_of(obj) == work.name]
        return f"{work.namespace}/{names[0] if names else work.name}"


def _work_of(workload: Object) -> str:
    owners = (each for each in workload["metadata"].get("ownerReferences", ()) if each["kind"] != "Pod")
    return str(next(owners, workload["metadata"])["name"])
