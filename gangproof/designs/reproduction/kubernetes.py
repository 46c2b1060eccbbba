"""The kubernetes spec as input for kube-scheduler."""

from collections.abc import Iterator, Mapping
from typing import Any, ClassVar

from gangproof.designs.reproduction.translation import (
    File,
    Object,
    RunTranslation,
    amounts,
    job,
    manifest,
    nth,
    pod,
    priority_class,
    template,
)
from specs.kubernetes.parameters import Cycle, Edition, Scoring


class Kubernetes(RunTranslation):
    """A group is a Job, or single Pods in the order of the run if their requests differ."""

    requires = "Kubernetes; for PodGroups, 1.37 with the feature gate GenericWorkload and scheduling.k8s.io/v1beta1"
    submits = ("create_pod",)
    bookkeeping = ("judged",)
    urgent = ("bind", "victims_leave")
    inexpressible: ClassVar = {
        "bind_fails": "a failed binding (failures=0 leaves it out)",
        "create_misfit": "a pod that differs from its template (misfits=0 leaves it out)",
        "permit_times_out": "a timeout at that exact moment",
    }

    @staticmethod
    def as_shipped(parameters: Mapping[str, Any]) -> Mapping[str, object]:
        return {"edition": Edition.CURRENT}

    @property
    def _is_ranked(self) -> bool:
        return self.parameters["ranked"] and self.parameters["cycle"] is Cycle.POD_GROUP and len(self.gangs) > 1

    def remarks(self) -> Iterator[str]:
        if self.parameters["cycle"] is Cycle.POD_BY_POD:
            yield (
                "The files have plain Jobs, which cannot state a minimum. The spec assumes that each needs "
                f"{self.parameters['min_count']} of its {self.parameters['pods']} pods at once. "
                "`review` does not know that, so it may not confirm the fault."
            )

    def setup(self) -> Iterator[File]:
        profile: Object = {"schedulerName": "default-scheduler"}
        advice = "# {} is the default configuration of kube-scheduler."
        if self.parameters["scoring"] is Scoring.MOST_ALLOCATED:
            strategy = {"type": "MostAllocated", "resources": [{"name": "cpu", "weight": 1}]}
            profile["pluginConfig"] = [{"name": "NodeResourcesFit", "args": {"scoringStrategy": strategy}}]
            profile["plugins"] = {"score": {"disabled": [{"name": "NodeResourcesBalancedAllocation"}]}}
            advice = "# First restart kube-scheduler with the profile in {}."
        config = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
        yield File("config", [{**config, "profiles": [profile]}], (advice,))
        yield self.nodes()
        if self._is_ranked:
            yield File("priorities", [priority_class(rank) for rank in range(len(self.gangs))])

    def workload(self, gang: str) -> list[Object]:
        given, rank = self.parameters, list(self.gangs).index(gang)
        resources = amounts(1, nth(given["needs"], rank) if given["memory"] else 0)
        if given["cycle"] is Cycle.POD_BY_POD:
            return [job(gang, given["pods"], template(gang, resources, subdomain=gang))]  # its pods need each other
        shared: Object = {"priorityClassName": f"rank-{rank}"} if self._is_ranked else {}
        spec = {"schedulingPolicy": {"gang": {"minCount": self.minimum[gang]}}, "disruptionMode": {"all": {}}, **shared}
        group = manifest("scheduling.k8s.io/v1beta1", "PodGroup", gang, spec=spec)
        shared["schedulingGroup"] = {"podGroupName": gang}
        if not given["requests"]:
            return [group, job(gang, given["pods"], template(gang, resources, **shared))]
        sizes = max(([pods.size for pods in scene.all_pods if pods.gang == gang] for scene in self.scenes), key=len)
        return [group, *(pod(f"{gang}-{i}", template(gang, amounts(size), **shared)) for i, size in enumerate(sizes))]
