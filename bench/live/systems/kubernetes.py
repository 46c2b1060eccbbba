"""Kubernetes with PodGroups: kube-scheduler, and the Job controller that creates groups."""

from random import Random

from bench.live.client import Object, make
from bench.live.cluster import LiveCluster, work_of
from bench.live.situation import Situation, Work, cordon_sometimes, draw

_API = "scheduling.k8s.io/v1beta1"
_MAX_BACKOFF = 2
_THEMES = {"nodes": 3, "topology": 3, "evictions": 4, "services": 2, "resource-quota": 2}


class Kubernetes(LiveCluster):
    """A group's back-off is at most 2 s, instead of 10 s, times the square root of its pod count."""

    name = "kubernetes"
    namespace = "unused"
    programs = ("kube-scheduler", "kube-apiserver", "kube-controller-manager")
    workload_kinds = ((_API, "PodGroup"), (_API, "Workload"))
    has_pod_groups = True
    quiet = 3 * _MAX_BACKOFF

    @staticmethod
    def draw(rng: Random) -> Situation:
        situation = draw(rng, _THEMES)
        theme = situation.theme
        for work in (each for each in situation.works if each.is_scored):
            service = 2 if theme == "services" else 0.3
            (work.kind,) = rng.choices(("Job", "Deployment", "StatefulSet"), (8, service, service / 2))
            forms = {"in the Job": 0 if work.is_service else 12, "beside it": 5, "missing": 0.4}
            forms["none"] = 0 if work.is_service else 2
            (form,) = rng.choices(list(forms), list(forms.values()))
            work.options = {
                "group": form,
                "is_in_one_rack": rng.random() < (0.7 if theme == "topology" else 0.05),
                "is_evicted_whole": rng.random() < 0.4,
            }
            if form == "none":
                work.minimum = 1
            elif rng.random() < 0.15:
                work.minimum = rng.randint(1, work.replicas - 1)
            if theme == "evictions":
                work.priority = "low" if work.wave == 0 else rng.choice(("low", "high", "high"))
        cordon_sometimes(rng, situation)
        return situation

    def install(self) -> None:
        self.restart()

    def configure(self, situation: Situation) -> None:
        pass

    def restart(self) -> None:
        self.plane.start_scheduler(podMaxBackoffSeconds=_MAX_BACKOFF)

    def manifests(self, work: Work) -> list[Object]:
        template, form = work.template("default-scheduler"), work.options.get("group", "none")
        owner = work.controller(template)
        if form == "none":
            return [owner]
        group: Object = {"schedulingPolicy": {"gang": {"minCount": work.minimum}}}
        if work.options["is_in_one_rack"]:
            group["schedulingConstraints"] = {"topology": [{"key": "rack"}]}
        if work.options["is_evicted_whole"]:
            group["disruptionMode"] = {"all": {}}
        if form == "in the Job":
            if work.minimum == work.replicas:
                group["schedulingPolicy"]["gang"] = {}
            owner["spec"]["scheduling"] = group
            return [owner]
        template["spec"]["schedulingGroup"] = {"podGroupName": work.name}
        group |= {"priorityClassName": work.priority} if work.priority else {}
        return [owner] if form == "missing" else [make(_API, "PodGroup", work.name, work.namespace, spec=group), owner]

    def minimum(self, work: Work, items: list[Object]) -> int:
        policies = (each["spec"]["schedulingPolicy"] for each in _groups(work, items))
        return next((int(each.get("gang", {}).get("minCount", 1)) for each in policies), work.minimum)

    def gang_name(self, work: Work, items: list[Object]) -> str:
        return f"{work.namespace}/{next((each['metadata']['name'] for each in _groups(work, items)), work.name)}"


def _groups(work: Work, items: list[Object]) -> list[Object]:
    return [obj for obj in items if obj["kind"] == "PodGroup" and work_of(obj, items) == work.name]
