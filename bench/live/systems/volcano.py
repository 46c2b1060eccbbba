"""Volcano's scheduler, controllers and webhooks."""

from dataclasses import replace
from random import Random

import yaml

from bench.live import operator_workloads
from bench.live.client import Object, collection, make, path_of, until
from bench.live.cluster import LiveCluster, work_of
from bench.live.situation import GPU, Limit, Situation, Work, cordon_sometimes, draw, part_of
from bench.peers.kubernetes.control_plane import LOOPBACK

_API = "scheduling.volcano.sh/v1beta1"
_KEY = "volcano-scheduler.conf"
_PORT = 8443
_ADMISSION = "/jobs/mutate,/jobs/validate,/podgroups/validate,/queues/mutate,/queues/validate,/hypernodes/validate"
_THEMES = {"nodes": 2, "quotas": 4, "evictions": 5, "services": 3, "resource-quota": 2}


def _configuration(actions: str, shares: str, *, protects_gangs: bool) -> str:
    gang = {"name": "gang"} | ({} if protects_gangs else {"enablePreemptable": False})
    first = [{"name": "priority"}, gang, {"name": "conformance"}]
    second = [{"name": "overcommit"}, {"name": "drf", "enablePreemptable": False}]
    second += [{"name": name} for name in ("predicates", shares, "nodeorder", "binpack")]
    return yaml.safe_dump({"actions": actions, "tiers": [{"plugins": first}, {"plugins": second}]})


class Volcano(LiveCluster):
    """The scheduler runs a session every 0.3 s."""

    name = "volcano"
    namespace = "volcano-system"
    programs = ("vc-scheduler", "vc-controller-manager", "vc-webhook-manager", "volcano.yaml")
    workload_kinds = (("batch.volcano.sh/v1alpha1", "Job"), (_API, "PodGroup"))
    has_operators = True
    quiet = 2.0

    @staticmethod
    def draw(rng: Random) -> Situation:
        situation = draw(rng, _THEMES)
        theme, gpus = situation.theme, situation.gpus
        evicts = rng.choice(("preempt", "reclaim", "preempt, reclaim")) + ", " if theme == "evictions" else ""
        shares = rng.choice(("proportion", "proportion", "capacity"))
        actions = f"enqueue, allocate, {evicts}backfill"
        situation.configuration = _configuration(actions, shares, protects_gangs=bool(evicts) and rng.random() < 0.5)
        queues = ["team-a", "team-b", "team-c"][: 1 if evicts == "preempt, " else rng.randint(2, 3)]
        for queue in queues:
            spec: Object = {"weight": rng.choice((1, 1, 2, 3)), "reclaimable": rng.random() < 0.9}
            most = gpus
            if rng.random() < (0.8 if theme == "quotas" else 0.15):
                most = part_of(rng, gpus, 0.4, 0.9)
                spec["capability"] = {GPU: str(most)}
                situation.limits.append(Limit(queue, (queue,), most))
            if shares == "capacity":
                cpus = 16 * len(situation.nodes) // len(queues)
                spec["deserved"] = {
                    GPU: str(min(most, gpus // len(queues))),
                    "cpu": str(cpus),
                    "memory": f"{4 * cpus}Gi",
                }
            if theme == "quotas" and rng.random() < 0.2:
                spec["guarantee"] = {"resource": {GPU: "1"}}
                spec.setdefault("deserved", {GPU: "1"})
            situation.objects.append(make(_API, "Queue", queue, spec=spec))
        for work in situation.works:
            work.queue = rng.choice(queues)
            if not work.is_scored:
                continue
            service = 2 if theme == "services" else 0.3
            (work.kind,) = rng.choices(("VolcanoJob", "Job", "Deployment", "StatefulSet"), (6, 3, service, service / 2))
            if rng.random() < (0.5 if evicts else 0.2):
                work.minimum = rng.randint(1, work.replicas - 1)
            if "preempt" in evicts:
                work.priority = "low" if work.wave == 0 else rng.choice(("low", "high", "high"))
            if work.kind == "VolcanoJob":
                work.options = {"has_master": rng.random() < 0.3, "restarts": bool(evicts) and rng.random() < 0.3}
        situation.is_paused = rng.random() < 0.25
        cordon_sometimes(rng, situation)
        return situation

    def install(self) -> None:
        self._file = self.plane.directory / "volcano" / _KEY  # the scheduler reloads when any file beside it changes
        self.install_api("volcano.yaml", _PORT)
        certificate, key = self.certificate()
        until(lambda: self.client.list(collection(_API, "Queue")) == [], "Volcano's CRDs")
        self.start(
            "vc-webhook-manager",
            f"--kubeconfig={self.kubeconfig}",
            f"--enabled-admission={_ADMISSION}",
            f"--tls-cert-file={certificate}",
            f"--ca-cert-file={certificate}",
            f"--tls-private-key-file={key}",
            f"--listen-address={LOOPBACK}",
            f"--port={_PORT}",
            f"--webhook-url=https://{LOOPBACK}:{_PORT}",
        )
        self._config_map = make("v1", "ConfigMap", "volcano-scheduler-configmap", self.namespace)
        self.client.create(self._config_map)
        probe = make(_API, "Queue", "probe", spec={"weight": 1})
        until(lambda: self.client.request("POST", collection(_API, "Queue") + "?dryRun=All", probe), "the webhooks")
        self.start("vc-controller-manager", f"--kubeconfig={self.kubeconfig}", "--leader-elect=false")

    def configure(self, situation: Situation) -> None:
        self.client.request("PATCH", path_of(self._config_map), {"data": {_KEY: situation.configuration}})
        self.restart()

    def sync_files(self) -> None:
        self._file.parent.mkdir(exist_ok=True)
        self._file.write_text(self.client.request("GET", path_of(self._config_map))["data"][_KEY])

    def restart(self) -> None:
        self.sync_files()
        self.start(
            "vc-scheduler",
            f"--kubeconfig={self.kubeconfig}",
            f"--scheduler-conf={self._file}",
            "--leader-elect=false",
            "--schedule-period=300ms",
            "--cache-dumper=false",
            "-v=2",
            DEBUG_SOCKET_DIR=str(self.plane.directory),
        )
        self.wait_for_log("vc-scheduler", "completes Initialization")

    def set_up(self, situation: Situation) -> None:
        super().set_up(situation)
        queues = collection(_API, "Queue")
        until(lambda: all(q.get("status", {}).get("state") == "Open" for q in self.client.list(queues)), "open queues")

    def manifests(self, work: Work) -> list[Object]:
        if work.kind in self.operator_kinds:
            return [operator_workloads.manifest(work, "volcano")]
        if work.kind != "VolcanoJob":
            template = work.template("volcano", annotations={"scheduling.volcano.sh/queue-name": work.queue})
            return [
                work.controller(template, annotations={"scheduling.volcano.sh/group-min-member": str(work.minimum)})
            ]
        tasks = [{"name": "worker", "replicas": work.replicas, "template": work.template("volcano")}]
        if work.options["has_master"]:
            tasks[0]["replicas"] = work.replicas - 1
            tasks.insert(0, {"name": "master", "replicas": 1, "template": replace(work, cpu=1).template("volcano")})
        spec = {"schedulerName": "volcano", "queue": work.queue, "minAvailable": work.minimum, "tasks": tasks}
        if work.priority:
            spec["priorityClassName"] = work.priority
        if work.options["restarts"]:
            spec["policies"] = [{"event": "PodEvicted", "action": "RestartJob"}]
        return [make("batch.volcano.sh/v1alpha1", "Job", work.name, work.namespace, spec=spec)]

    def minimum(self, work: Work, items: list[Object]) -> int:
        name = self.gang_name(work, items).partition("/")[2]
        specs = [o["spec"] for o in items if o["kind"] in ("Job", "PodGroup") and o["metadata"]["name"] == name]
        return next((spec[key] for spec in specs for key in ("minAvailable", "minMember") if key in spec), work.minimum)

    def gang_name(self, work: Work, items: list[Object]) -> str:
        if work.kind in ("VolcanoJob", "RayJob", "RayCluster"):
            return f"{work.namespace}/{work.name}"
        groups = (obj for obj in items if obj["kind"] == "PodGroup")
        names = (obj["metadata"]["name"] for obj in groups if work_of(obj, items) == work.name)
        return f"{work.namespace}/{next(names, work.name)}"
