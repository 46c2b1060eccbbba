"""The specs volcano, volcano_reclaim and predicate_cache, as input for today's Volcano.

The specs enqueue every job, so the PodGroups are explicit and have no minResources. Under proportion a unit is a GPU,
because the CPUs of the nodes that run Volcano itself count in the shares unless it has a node selector.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any, ClassVar, Final

from gangproof.analysis.editing.text import as_yaml
from gangproof.designs.reproduction.translation import (
    BOUND,
    GPU,
    POOL,
    File,
    Object,
    RunTranslation,
    amounts,
    job,
    manifest,
    node,
    nth,
    pod,
    priority_class,
    template,
)
from model.scene import PodState
from specs.predicate_cache import Edition as CacheEdition
from specs.predicate_cache import design as cache
from specs.predicate_cache.conformance.binding import cluster_of
from specs.volcano.parameters import STATIC, Edition
from specs.volcano.reclaim.state import Claims, Needs

_API: Final = "scheduling.volcano.sh/v1beta1"
_NODE_NAME: Final = "metadata.name"


def _configuration(actions: str, plugins: Sequence[str | Object], **more: object) -> File:
    tier = {"plugins": [{"name": each} if isinstance(each, str) else each for each in plugins]}
    data = {"volcano-scheduler.conf": as_yaml({"actions": actions, "tiers": [tier], **more})}
    config = manifest("v1", "ConfigMap", "volcano-scheduler-configmap", "volcano-system", data=data)
    restart = "kubectl delete pods -n volcano-system -l app=volcano-scheduler"
    return File("config", [config], ("kubectl apply -f {}", restart, "sleep 10"))


def _queue(name: str, **spec: object) -> File:
    """The older of two equal queues goes first, and ages are whole seconds."""
    return File(name, [manifest(_API, "Queue", name, None, spec=spec)], ("kubectl apply -f {}", "sleep 2"))


def _template(gang: str, resources: Mapping[str, str], **spec: object) -> Object:
    return template(gang, resources, {"scheduling.k8s.io/group-name": gang}, schedulerName="volcano", **spec)


class _Volcano(RunTranslation):
    requires = (
        "Volcano in the namespace volcano-system, whose scheduler has the flag `--node-selector=pool:counterexample`"
    )

    def pod_group(self, gang: str, **spec: object) -> Object:
        queue = self.gangs[gang].queue or "queue1"
        return manifest(_API, "PodGroup", gang, spec={"minMember": self.minimum[gang], "queue": queue, **spec})


class FairShare(_Volcano):
    """All jobs are in one namespace, because Volcano no longer orders namespaces."""

    inexpressible: ClassVar = {
        "change_quota": "a namespace weight, which Volcano no longer has",
        "commit_fails": "a failed binding",
        "drain_node": "the loss of a node at that exact moment",
        "finish_slowly": "pods that are still terminating in the next session",
        **dict.fromkeys(("policy_arrives", "pod_arrives"), "updates that reach the scheduler's cache in that order"),
    }

    @staticmethod
    def as_shipped(parameters: Mapping[str, Any]) -> Mapping[str, object]:
        removed = {"namespace_weight": 1, "quota_changes": 0, "preempt": False}
        return {"edition": Edition.CURRENT, "repaired": False, **removed}

    def setup(self) -> Iterator[File]:
        given, (pool,) = self.parameters, self.cluster.nodes.values()
        yield _configuration("enqueue, allocate", ("gang", "drf", "predicates", "proportion"))
        yield File("nodes", [node("node1", {"cpu": "8", **amounts(pool.capacity, given["memory_capacity"], GPU)})])
        weights = STATIC[given["layout"]].queue_weights if given["layout"] in STATIC else given["queue_weight"]
        for i, name in enumerate(self.cluster.queues):
            yield _queue(str(name), weight=nth(weights, i))

    def workload(self, gang: str) -> list[Object]:
        size = max(self.count(scene, PodState.PENDING)[gang] for scene in self.scenes)
        given = self.parameters
        namespace = list(self.gangs).index(gang) // given["jobs"] % given["namespaces"]
        resources = amounts(1, nth(given["memory"], namespace), GPU)
        return [self.pod_group(gang), job(gang, size, _template(gang, resources))]


class Reclaim(_Volcano):
    """A job is a Deployment, which replaces an evicted pod at once. A Job would back off."""

    finishes = ("finish", "finish_early")
    urgent = ("terminated",)

    @staticmethod
    def as_shipped(parameters: Mapping[str, Any]) -> Mapping[str, object]:
        return {"claims": Claims.WITHIN, "needs": Needs.STARVING, "repaired": False}

    def setup(self) -> Iterator[File]:
        given, nodes, queues = self.parameters, self.cluster.nodes, self.cluster.queues
        gang = {"name": "gang", "enablePreemptable": given["gang"], "enableReclaimable": given["gang"]}
        actions = "enqueue, allocate, preempt, reclaim" if given["preempt"] else "enqueue, allocate, reclaim"
        yield _configuration(actions, ("priority", gang, "predicates", "capacity"))
        yield File("nodes", [node(str(name), amounts(each.capacity)) for name, each in nodes.items()])
        share = 1000 * sum(each.capacity for each in nodes.values()) // len(queues)
        served = (self.gangs[name].queue for scene in self.scenes for name in self.count(scene, *BOUND))
        for name in dict.fromkeys((*served, *queues)):
            yield _queue(str(name), reclaimable=True, deserved={"cpu": f"{share}m"})
        if given["preempt"]:
            yield File("priorities", [priority_class(rank) for rank in range(given["jobs"])])

    def workload(self, gang: str) -> list[Object]:
        given = self.parameters
        queue, rank = divmod(list(self.gangs).index(gang), given["jobs"])
        shared = {"priorityClassName": f"rank-{rank}"} if given["preempt"] else {}
        pods = _template(gang, amounts(nth(given["width"], queue)), restartPolicy="Always", **shared)
        spec = {"replicas": given["size"], "selector": {"matchLabels": {"app": gang}}, "template": pods}
        return [self.pod_group(gang, **shared), manifest("apps/v1", "Deployment", gang, spec=spec)]


class PredicateCache(_Volcano):
    """A job is single Pods. Volcano tries them by the number in their name, which follows the order of the run."""

    name_parts = 1

    @staticmethod
    def as_shipped(parameters: Mapping[str, Any]) -> Mapping[str, object]:
        return {"edition": CacheEdition.CURRENT, "repaired": False}

    @cached_property
    def _hosts_and_templates(self) -> tuple[list[cache.Host], list[cache.Template]]:
        return cluster_of(self.parameters)

    def setup(self) -> Iterator[File]:
        allocate = {"name": "allocate", "arguments": {"predicateErrorCacheEnable": self.parameters["cache"]}}
        yield _configuration("enqueue, allocate", ("gang", "predicates"), configurations=[allocate])
        hosts, _ = self._hosts_and_templates
        nodes = []
        for each in hosts:
            room = self.cluster.nodes[each.name].capacity
            labels = {key: value for key, value in each.labels.items() if key != _NODE_NAME}
            nodes.append(node(each.name, {"cpu": str(room), GPU: str(each.gpus * room)}, labels))
        yield File("nodes", nodes)
        yield _queue("queue1", weight=1)

    def workload(self, gang: str) -> list[Object]:
        _, listed = self._hosts_and_templates
        templates = {each.name: each for each in listed}
        tried = [s.arguments[1][1] for s in self.steps if s.action == "pop_task" and self.gang_of(s) == gang]
        order = [templates[name] for name in dict.fromkeys((*tried, *templates)) for _ in range(templates[name].pods)]
        return [self.pod_group(gang), *(self._pod(gang, i, each) for i, each in enumerate(order))]

    def _pod(self, gang: str, number: int, of: cache.Template) -> Object:
        role, annotation = of.name.replace("_", "-"), self.parameters["annotation"]
        resources = {"cpu": "1", GPU: str(of.gpus)} if of.gpus else amounts(1)
        own = _template(gang, resources, nodeSelector=POOL | dict(of.selection.selector))
        if annotation is not cache.Annotation.NONE:
            is_shared = annotation is cache.Annotation.ONE_ROLE
            own["metadata"]["annotations"]["volcano.sh/task-spec"] = "trainer" if is_shared else role
        if of.selection.terms:
            terms = {"nodeSelectorTerms": [_term(each) for each in of.selection.terms]}
            own["spec"]["affinity"] = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
        return pod(f"{gang}-{role}-{number}", own)


def _term(term: cache.Term) -> Object:
    found: Object = {}
    for each in term:
        requirements = found.setdefault("matchFields" if each.key == _NODE_NAME else "matchExpressions", [])
        requirements.append({"key": each.key, "operator": each.operator.value, "values": list(each.values)})
    return found
