"""LeaderWorkerSet."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster.controller import Controller, Needs
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.manifests.core.index import Index
from reference.manifests.core.mounts import with_claim_templates
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.templates import (
    exclusive,
    text_at,
    with_labels,
)
from reference.manifests.workloads.base import (
    MAX_GROUPS,
    VOLCANO_QUEUE,
    GangRequest,
    PodSet,
    VolcanoGroup,
    Workload,
    requests_of,
)

_PREFIX: Final = "leaderworkerset.sigs.k8s.io/"
_AFTER_START: Final = _PREFIX + "experimental-recreate-group-after-start"


def leader_worker_set(obj: Object, index: Index) -> Iterator[Workload]:
    """Read one workload for each group of a leader and its workers."""
    group = obj.spec.need("leaderWorkerTemplate", "the templates of a group")
    workers, size = group.need("workerTemplate", "a pod template"), whole_number(group.get("size"), 1, 1)
    leader, first = group.get("leaderTemplate") or workers, {_PREFIX + "worker-index": "0"}
    is_late = text_at(obj.spec, "startupPolicy") == "LeaderReady"
    topology_key = obj.annotations().raw.get(_PREFIX + "exclusive-topology")
    volcano = VolcanoGroup(obj.annotations().first(VOLCANO_QUEUE), f"the LeaderWorkerSet's annotation {VOLCANO_QUEUE}")
    losses = _loss_rules(obj, text_at(group, "restartPolicy") or "RecreateGroupOnPodRestart")
    controller = Controller(Needs.MINIMUM, Needs.ALL_PODS, losses=losses)
    for i in range(obj.spec.optional("replicas", lambda f: f.integer(0, MAX_GROUPS), 1)):
        name, selector = f"{obj.name}-{i}", {_PREFIX + "name": obj.name, _PREFIX + "group-index": str(i)}
        labels = {**selector, _PREFIX + "group-key": name}
        templates = [with_labels(leader, labels | first), with_labels(workers, labels)]
        if claims := group.list_of("volumeClaimTemplates"):
            ordinals = (None, range(1, size))
            templates = [with_claim_templates(t, claims, name, own) for t, own in zip(templates, ordinals, strict=True)]
        if topology_key:
            templates = [exclusive(each, topology_key, _PREFIX + "group-key", name) for each in templates]
        # With exclusive topology the controller waits until the leader has a node.
        starts_late = is_late or bool(topology_key)
        followers = PodSet("worker", size - 1, templates[1], 0 if is_late else None, starts_late=starts_late)
        pod_sets = (
            PodSet("leader", 1, templates[0], selector=first, peer_labels=_leaders_peer_labels(obj)),
            replace(followers, peer_labels=tuple(selector)),
        )
        gang = GangRequest(min_resources=requests_of((each, each.count) for each in pod_sets), volcano=volcano)
        yield Workload(obj, name, pod_sets, gang, selector, controller=controller)


def _leaders_peer_labels(obj: Object) -> tuple[str, ...]:
    """All leaders are in one StatefulSet, but each group may have a Service of its own."""
    network = obj.spec.mapping().get("networkConfig")
    has_own_service = isinstance(network, dict) and network.get("subdomainPolicy") == "UniquePerReplica"
    keys = ("name", "worker-index", "group-index") if has_own_service else ("name", "worker-index")
    return tuple(_PREFIX + key for key in keys)


def _loss_rules(obj: Object, policy: str) -> LossRules:
    # The leader pod owns the workers and the PodGroup.
    with_leader = (("leader", PodLoss.RESTART, "the loss of the leader"),)
    losses = LossRules(by_task_group=with_leader, renews_group=True)
    if not policy.startswith("RecreateGroup"):
        return losses
    if policy == "RecreateGroupAfterStart" or _AFTER_START in obj.annotations():
        return replace(losses, on_pod_loss=PodLoss.UNKNOWN, loss_rule="whether all its pods have started")
    return replace(losses, on_pod_loss=PodLoss.RESTART, loss_rule=f"restartPolicy: {policy}", by_task_group=())
