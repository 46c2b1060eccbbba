"""Random snapshots that are small enough for an exhaustive search, with real units and awkward sizes."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from reference.cluster import (
    NOTHING,
    Application,
    Cluster,
    Constraints,
    GangState,
    GangStatus,
    GangStyle,
    InterPodConstraints,
    Limit,
    Node,
    Queue,
    QueueTree,
    Reason,
    ReasonCode,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.controller import Controller, Needs
from reference.cluster.gang import User
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.cluster.neighbours import HostPort, PodAffinityTerm, SpreadConstraint
from reference.cluster.node import Operator, Requirement, Taint, TaintEffect, Toleration
from reference.cluster.pod_creation import Dependency, PodCreation
from reference.cluster.resource_quota import Charge, ResourceQuota
from reference.cluster.settings import Settings
from reference.cluster.settings.kubernetes import DisruptionGroup, DisruptionUnit, KubernetesSettings
from reference.cluster.settings.volcano import STOCK_TIERS, PluginSettings, PodGroupStatus, VolcanoSettings
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.cluster.status import Lifetime, remainder
from reference.cluster.topology import TopologyConstraint

GI = 2**30
TAINT = Taint("dedicated", "", TaintEffect.NO_SCHEDULE)
Pick = Callable[[Sequence[Any]], Any]


def with_spare_node(cluster: Cluster) -> Cluster:
    """Add a node that no pod tolerates. It gives YuniKorn's root queue headroom, without which no ask reserves."""
    size, taint = Resources(vcore=64_000, memory=64 * GI, pods=64, gpu=64_000), replace(TAINT, key="spare")
    return replace(
        cluster,
        nodes=(
            *cluster.nodes,
            Node("spare", size, {"host": "spare", "pool": "spare"}, taints=(taint,), occupied=Resources(vcore=0)),
        ),
    )


def snapshot(system: str, pick: Pick, *, operators: bool = False, gang_count: int = 0) -> Cluster:
    """With ``operators``, most gangs are Spark, Ray or training jobs."""
    nodes = tuple(
        Node(
            f"n{i}",
            Resources(
                vcore=pick([2000, 3000, 3900, 4000, 6000]),
                memory=pick([6, 8, 16]) * GI - i,
                pods=pick([3, 9, 9]),
                gpu=pick([2000, 4000]),
            ),
            {"host": f"n{i}", "pool": "xy"[i % 2]},
            taints=pick([()] * 4 + [(TAINT,)]) if i else (),
            occupied=Resources(vcore=pick([0, 0, 150])),
        )
        for i in range(pick([1, 2, 2, 3, 3]))
    )
    queues = _queues(system, pick)
    gangs = [_gang(system, i, pick(queues.leaves()).name, pick) for i in range(gang_count or pick([2, 2, 3, 3]))]
    gangs = [_operated(system, gang, pick) for gang in gangs] if operators else gangs
    cluster = Cluster(nodes, queues, (), system=system, node_sort_policy=pick(["fair", "fair", "binpacking"]))
    progress = pick(["", "", "", "r", "r", "p", "pp", "rp"])
    for gang, kind in zip(gangs, progress.ljust(len(gangs)), strict=True):
        cluster = _with_gang(cluster, gang, kind, pick)
    if pick([False] * 5 + [True]) and not controller_of(gangs[0]):
        cluster = _with_service(cluster, gangs[0].name)
    return replace(cluster, settings=_settings(cluster, gangs, pick))


def evicting_snapshot(system: str, pick: Pick, *, operators: bool = False) -> Cluster:
    """Two gangs run side by side, and one or two arrive that mostly outrank them. Often one is a service."""
    base = snapshot(system, pick)
    nodes = tuple(replace(base.nodes[0], name=f"n{i}", labels={"host": f"n{i}", "pool": "x"}) for i in range(2))
    cluster, gangs = Cluster(nodes, base.queues, (), system=system), []
    for i in range(pick([3, 4])):
        gang = _gang(system, i, pick(base.queues.leaves()[:1] * 3 + base.queues.leaves()).name, pick)
        gang = replace(gang, priority=pick([0, 0, 5] if i < 2 else [0, 5, 10, 10]), topology=())
        gangs.append(_operated(system, gang, pick) if operators else gang)
        cluster = _with_gang(cluster, gangs[-1], "r" if i < 2 else "", pick)
    if (service := pick([None, None, gangs[0], gangs[2], gangs[-1]])) and not controller_of(service):
        cluster = _with_service(cluster, service.name)
    return replace(cluster, settings=_settings(cluster, gangs, pick))


def controlled_snapshot(system: str, pick: Pick) -> Cluster:
    """Controllers matter here: they react to lost pods, run stages, and race for a ResourceQuota."""
    cluster = pick([snapshot, evicting_snapshot])(system, pick)
    if system == "yunikorn" and pick([False, True]):
        cluster = with_preemption(cluster)
    for status in cluster.statuses:
        if status.name not in services(cluster):
            is_new = status.state is GangState.WAITING and not status.holds_quota
            change = pick([_with_loss_policy, _with_loss_policy, _unchanged, *[_staged, _placed_singly] * is_new])
            cluster = _with_status(cluster, change(system, status, pick))
    return _with_resource_quota(cluster, pick) if pick([False, True]) else cluster


def with_preemption(cluster: Cluster) -> Cluster:
    """Guarantee YuniKorn's last gang a part of the nodes."""
    guaranteed = Resources(vcore=min(node.capacity["vcore"] for node in cluster.nodes))

    def changed(queue: Queue) -> Queue:
        if queue.name == cluster.statuses[-1].definition.queue:
            return replace(queue, guaranteed=guaranteed, maximum=NOTHING)
        return replace(queue, children=tuple(map(changed, queue.children)))

    settings = Settings(yunikorn=YuniKornSettings(preemption=True))
    return replace(cluster, queues=QueueTree(changed(cluster.queues.root)), settings=settings)


def _plain(system: str, seed: int) -> Cluster:
    """A third of the clusters have Spark, Ray and training jobs. Half of YuniKorn's have a spare node."""
    cluster = snapshot(system, Random(seed).choice, operators=seed % 3 == 2)
    return with_spare_node(cluster) if system == "yunikorn" and seed % 2 else cluster


def _evicting(system: str, seed: int) -> Cluster:
    cluster = evicting_snapshot(system, Random(seed).choice, operators=seed % 3 == 2)
    return with_preemption(cluster) if system == "yunikorn" else cluster


def _equal_nodes(system: str, pick: Pick, count: int, queues: QueueTree) -> Cluster:
    size = Resources(vcore=pick([2000, 3000, 4000]), memory=8 * GI, pods=9, gpu=2000)
    labels = ({"host": f"n{i}", "pool": pick("xxxy")} for i in range(count))
    return Cluster(
        tuple(Node(own["host"], size, own, occupied=Resources(vcore=0)) for own in labels), queues, (), system=system
    )


def _resized(gang: Application, pods: int, vcore: int) -> Application:
    group = replace(gang.task_groups[0], min_member=pods, size=None, min_resource=Resources(vcore=vcore, memory=GI))
    return replace(
        gang, task_groups=(group,), topology=(), min_resources=gang.min_resources and group.min_resource * pods
    )


def _with_actions(cluster: Cluster, gangs: Sequence[Application], pick: Pick, actions: str) -> Cluster:
    settings = _settings(cluster, gangs, pick)
    if settings.volcano:
        settings = Settings(volcano=replace(settings.volcano, actions=tuple(actions.split())))
    return replace(cluster, settings=settings)


def _priorities(system: str, seed: int) -> Cluster:
    """Preemption by priority: of services under Kubernetes, and of one-pod jobs under Volcano."""
    pick, gangs = Random(f"priorities-{seed}").choice, []
    queues = pick([_queues(system, pick), *[QueueTree(Queue("root", children=(Queue("root.a"), Queue("root.b"))))] * 3])
    cluster = _equal_nodes(system, pick, 2, queues)
    for i, priority in enumerate([0, pick([0, 5, 10]), pick([0, 5, 10]), 10]):
        gang = _gang(system, i, pick(queues.leaves()[:1] * 6 + queues.leaves()).name, pick)
        pods = 1 if system == "volcano" and priority < 10 else pick([1, 2, 2, 3])
        gangs.append(replace(_resized(gang, pods, pick([1000, 2000, 2000])), priority=priority))
        cluster = _with_gang(cluster, gangs[-1], "r" if i < 2 else "", pick)
    for name in (pick(["g0", "g0", "g1"] if system == "kubernetes" else [""]), pick(["", "", "", "g2", "g3"])):
        cluster = _with_service(cluster, name)
    return _with_actions(cluster, gangs, pick, pick(["enqueue allocate preempt", "allocate preempt reclaim"]))


def _wide(system: str, seed: int) -> Cluster:
    """A job runs on three nodes of one size, so the order in which its pods end is often symmetric."""
    pick = Random(f"wide-{seed}").choice
    cluster = _equal_nodes(system, pick, 3, queues := _queues(system, pick))
    gangs = [replace(_gang(system, i, pick(queues.leaves()).name, pick), priority=0) for i in range(3)]
    gangs[0] = _resized(gangs[0], 3, cluster.nodes[0].capacity["vcore"] - pick([0, 500]))
    for gang, kind in zip(gangs, "r  ", strict=True):
        cluster = _with_gang(cluster, gang, kind, pick)
    return _with_actions(_with_service(cluster, pick(["g1", "g2"])), gangs, pick, "enqueue allocate")


# Plain seeds: the examples of Hypothesis depend on which modules the process has imported.
FAMILIES: dict[str, Callable[[str, int], Cluster]] = {
    "plain": _plain,
    "evictions": _evicting,
    "priorities": _priorities,
    "wide": _wide,
    "controllers": lambda system, seed: controlled_snapshot(system, Random(f"controllers-{seed}").choice),
}


def _unchanged(system: str, status: GangStatus, pick: Pick) -> GangStatus:
    return status


def _with_loss_policy(system: str, status: GangStatus, pick: Pick) -> GangStatus:
    """Make it a Job with a backoffLimit, or a job that restarts. A Job may have more pods than its minCount."""
    if pick([False, True]):
        controller = Controller(
            losses=LossRules(on_pod_loss=PodLoss.ABORT, loss_rule="backoffLimit", tolerated_losses=pick([0, 0, 1, 3]))
        )
        labels = {"job-name": status.name} if system == "kubernetes" and not status.definition.task_groups[1:] else {}
    else:
        reaction = pick([PodLoss.RESTART, PodLoss.RESTART, PodLoss.RESTART_POD])
        controller = Controller(
            losses=LossRules(on_pod_loss=reaction, loss_rule="a policy", restarts_left=pick([None, 0, 1, 2]))
        )
        labels = {"volcano.sh/job-name": status.name} if system == "volcano" else {}
    groups = [_labelled(group, labels) for group in status.definition.task_groups]
    if "job-name" in labels and pick([False, True]):
        groups = [replace(groups[0], size=groups[0].min_member + 1)]
    return replace(status, definition=replace(status.definition, task_groups=tuple(groups)), controller=controller)


def _staged(system: str, status: GangStatus, pick: Pick) -> GangStatus:
    """Make it a JobSet whose second job depends on the completion of the first. It has no gang scheduling."""
    gang = status.definition

    def job(name: str) -> TaskGroup:
        labels = {"jobset.sigs.k8s.io/jobset-name": gang.name, "jobset.sigs.k8s.io/replicatedjob-name": name}
        request = Resources({**gang.task_groups[0].min_resource, "vcore": pick([1000, 1300, 2000])})
        group = TaskGroup(name, 0, request, gang.task_groups[0].constraints, size=pick([1, 2, 2]))
        return _labelled(group, {"app": gang.name, **labels})

    controller = Controller(
        may_need=Needs.ALL_PODS,
        creation=PodCreation(
            late=("second",),
            depends_on=(Dependency("second", "first", is_completion=True),),
            jobs=(("first", "first"), ("second", "second")),
            job_set=gang.name,
        ),
    )
    changes = {"min_members": 1, "topology": (), "min_resources": None, "is_gang": system == "volcano"}
    gang = replace(gang, task_groups=(job("first"), job("second")), **changes)
    return replace(status, definition=gang, minimum=1, controller=controller)


def _placed_singly(system: str, status: GangStatus, pick: Pick) -> GangStatus:
    """Make it a training job, which needs all its pods. Only Volcano places them together."""
    gang, first = status.definition, status.definition.task_groups[0]
    group = TaskGroup("worker", max(first.min_member, 2), first.min_resource, first.constraints)
    group = _labelled(group, {"app": gang.name, "training.kubeflow.org/job-name": gang.name})
    gang = replace(gang, task_groups=(group,), topology=(), min_resources=None, is_gang=system == "volcano")
    return replace(status, definition=gang, minimum=gang.members, controller=controller_of(gang))


def _labelled(group: TaskGroup, labels: dict[str, str]) -> TaskGroup:
    labels = tuple(sorted({**group.neighbours.label_map, **labels}.items()))
    return replace(group, neighbours=replace(group.neighbours, labels=labels))


def _with_status(cluster: Cluster, status: GangStatus) -> Cluster:
    """Replace a gang, and bring its pods and its settings into line."""
    gang, groups = status.definition, {group.name: group for group in status.definition.task_groups}
    running = [
        replace(pod, neighbours=groups[pod.task_group].neighbours) if pod.application == gang.name else pod
        for pod in cluster.running
    ]
    rest = remainder(gang, Counter(pod.task_group for pod in running if pod.application == gang.name), {})
    status = replace(status, state=GangState.PARTLY_PLACED) if rest and status.state is GangState.RUNNING else status
    left = [app for app in cluster.applications if app.name != gang.name] + [rest] * bool(rest and not status.hold)
    settings = cluster.settings
    if volcano := settings.volcano:
        minima = tuple((name, group.min_member) for name, group in groups.items())
        own = (replace(each, min_task_member=minima) if each.name == gang.name else each for each in volcano.pod_groups)
        settings = replace(settings, volcano=replace(volcano, pod_groups=tuple(own)))
    if (kubernetes := settings.kubernetes) and not gang.is_gang:
        others = tuple(each for each in kubernetes.disruption_groups if each.gang != gang.name)
        settings = replace(settings, kubernetes=replace(kubernetes, disruption_groups=others))
    return replace(
        cluster,
        applications=tuple(sorted(left, key=lambda app: app.name)),
        running=tuple(running),
        statuses=tuple(status if each.name == gang.name else each for each in cluster.statuses),
        settings=settings,
    )


def _with_resource_quota(cluster: Cluster, pick: Pick) -> Cluster:
    """Add a quota that has room for the pods that exist, and for some of those of the waiting gangs.

    It leaves out YuniKorn's gangs. What a quota does to their placeholders is not modelled, and gives UNKNOWN.
    """
    key, charges = pick(["requests.cpu", "pods"]), []
    for status in cluster.statuses:
        gang, is_new = status.definition, status.state is GangState.WAITING
        if (cluster.system == "yunikorn" and gang.is_gang) or pick([False] * 5 + [True]):
            continue
        for group in gang.task_groups:
            bound = sum((pod.application, pod.task_group) == (gang.name, group.name) for pod in cluster.running)
            size = Resources({key: 1 if key == "pods" else group.pod_resource["vcore"]})
            missing = group.max_pods - bound
            charges.append((Charge(gang.name, group.name, size, missing * is_new, missing * (not is_new)), bound))
    used = sum(each.amounts[key] * (bound + each.pending) for each, bound in charges)
    if not (wanted := sum(each.amounts[key] * each.uncreated for each, _ in charges)):
        return cluster
    room = wanted * pick([0, 1, 2, 2, 3, 3]) // 4
    quota = ResourceQuota("team", Resources({key: used + room}), Resources({key: used}), tuple(c for c, _ in charges))
    for status in cluster.statuses:  # as the reader does, it gives the room to the oldest workloads
        room -= (
            needed := sum(each.amounts[key] * each.uncreated for each in quota.charges if each.gang == status.name)
        )
        if needed and room < 0:
            hold = Reason("ResourceQuota team refuses its pods", ReasonCode.QUOTA, quota="team", resource=key)
            cluster = _with_status(cluster, replace(status, hold=hold))
    return replace(cluster, resource_quotas=(quota,))


def _queues(system: str, pick: Pick) -> QueueTree:
    def queue(name: str, *children: Queue) -> Queue:
        maximum = pick([NOTHING] * 5 + [Resources(vcore=n) for n in (3000, 5000, 7000)] + [Resources(memory=9 * GI)])
        found = Queue(name, maximum, children=children)
        if system != "kubernetes" and not children:
            found = replace(found, guaranteed=pick([NOTHING] * 5 + [Resources(vcore=n) for n in (1000, 4000)]))
        if system == "volcano":
            found = replace(found, weight=pick([1, 1, 3]), deserved=Resources(vcore=pick([1000, 4000])))
            found = replace(found, priority=pick([0, 0, 0, 1]), reclaimable=pick([True, True, False]))
        if system == "yunikorn":
            limit = pick([Limit(("*",), resources=Resources(vcore=4000)), Limit(("ann",), applications=1), *[None] * 9])
            found = replace(found, max_applications=pick([None] * 6 + [1, 2]), limits=(limit,) if limit else ())
        return found

    if pick([False, True]):
        return QueueTree(Queue("root", children=(queue("root.a"), queue("root.b"))))
    return QueueTree(Queue("root", children=(queue("root.p", queue("root.p.a"), queue("root.p.b")), queue("root.c"))))


def _gang(system: str, number: int, queue: str, pick: Pick) -> Application:
    name, groups = f"g{number}", []
    for i, count in enumerate(pick([[1], [2], [2], [2], [3], [3], [4], [1, 1], [1, 2]])):
        label = Requirement("app", Operator.IN, (name,))
        rules = [{"anti_affinity": (PodAffinityTerm("host", (label,)),)}] * 2 + [{"host_ports": (HostPort(80),)}]
        if system != "yunikorn":
            rules += [{"spread": (SpreadConstraint("pool", 1, (label,)),)}]
            rules += [{"anti_affinity": (PodAffinityTerm("pool", (Requirement("app", Operator.IN, ("g0",)),)),)}]
        groups.append(
            TaskGroup(
                f"t{i}",
                count,
                Resources(vcore=pick([500, 1000, 1000, 1300, 2000]), memory=pick([1, 1, 2, 3]) * GI)
                + pick([NOTHING] * 4 + [Resources(gpu=1000)]),
                Constraints(pick([()] * 4 + [(("pool", "x"),)]), pick([(), (Toleration("dedicated", True),)])),
                size=pick([None] * 7 + [count + 1]),
                neighbours=InterPodConstraints((("app", name),), **pick([{}] * 24 + rules)),
            )
        )
    gang = Application(name, queue, tuple(groups), number, style=pick(list(GangStyle)), priority=pick([0, 0, 10]))
    if system == "volcano":
        size = Resources({name: amount for name, amount in gang.placeholder_ask.items() if name != "pods"})
        return replace(gang, min_resources=pick([size, size, None]))
    if system == "kubernetes":
        return replace(gang, topology=pick([()] * 7 + [(TopologyConstraint(("pool",)),)]))
    return replace(gang, user=User(pick(["ann", "bob"])))


def _operated(system: str, gang: Application, pick: Pick) -> Application:
    """Make it a job whose operator labels its pods. Under YuniKorn, placeholders reserve room for all roles."""
    kind, first = pick(["spark", "ray", "training", "plain"]), replace(gang.task_groups[0], size=None)

    def role(name: str, least: int, size: int, **labels: str) -> TaskGroup:
        pods = InterPodConstraints(tuple(sorted({"app": gang.name, **labels}.items())))
        request = Resources({**first.min_resource, "vcore": pick([1000, 1300, 2000])})
        least = size if system == "yunikorn" else least
        return TaskGroup(name, least, request, first.constraints, None if least == size else size, neighbours=pods)

    if kind == "spark":
        ids = {"spark-app-selector": gang.name}
        groups = [role(n, k, size, **ids, **{"spark-role": n}) for n, k, size in (("driver", 1, 1), ("executor", 0, 2))]
    elif kind == "ray":
        groups = [
            role("head", first.max_pods, first.max_pods, **{"ray.io/cluster": gang.name}),
            role("submitter", 0, 1),
        ]
    elif kind == "training":
        groups = [
            role("worker", first.max_pods + 1, first.max_pods + 1, **{"training.kubeflow.org/job-name": gang.name})
        ]
    else:
        return gang
    gang = replace(gang, task_groups=tuple(groups), topology=(), is_gang=(kind, system) != ("training", "kubernetes"))
    size = Resources({name: amount for name, amount in gang.placeholder_ask.items() if name != "pods"})
    return replace(gang, min_resources=gang.min_resources and size)


def controller_of(gang: Application) -> Controller | None:
    names = [group.name for group in gang.task_groups]
    if "driver" in names or "head" in names:
        return Controller(creation=PodCreation(late=(names[1],)))
    return Controller(Needs.MINIMUM, Needs.ALL_PODS) if "worker" in names else None


def late_group(gang: Application) -> str:
    """Return the task group whose pods are created after the others, if there is one."""
    return next((group.name for group in gang.task_groups if group.name in ("executor", "submitter", "second")), "")


def _with_gang(cluster: Cluster, gang: Application, kind: str, pick: Pick) -> Cluster:
    """Add a gang that waits, runs (r) or is partly placed (p), as far as the nodes have room."""
    wanted = [group for group in gang.task_groups for _ in range(group.min_member)]
    pods: list[RunningPod] = []
    for i, group in enumerate({"r": wanted, "p": wanted[:-1]}.get(kind, []) if not gang.topology else []):
        free = replace(cluster, running=(*cluster.running, *pods)).free_by_node()
        if roomy := [
            n for n in cluster.nodes if group.pod_resource.fits_in(free[n.name]) and n.admits(group.constraints)
        ]:
            pods.append(bound_pod(gang, group, i, pick(roomy).name))
    if cluster.system == "yunikorn" and len(pods) < len(wanted):
        pods = [replace(pod, is_placeholder=True) for pod in pods]
    rest = remainder(gang, Counter(pod.task_group for pod in pods), {})
    state = GangState.WAITING if not pods else GangState.PARTLY_PLACED if rest else GangState.RUNNING
    enqueued = cluster.system == "volcano" and (bool(pods) or pick([False] * 5 + [True]))
    return replace(
        cluster,
        applications=(*cluster.applications, *filter(None, [rest])),
        running=(*cluster.running, *pods),
        statuses=(
            *cluster.statuses,
            GangStatus(gang, state, gang.members, holds_quota=enqueued, controller=controller_of(gang)),
        ),
    )


def _with_service(cluster: Cluster, name: str) -> Cluster:
    pods = (replace(pod, lifetime=Lifetime.SERVICE) if pod.application == name else pod for pod in cluster.running)
    statuses = (replace(each, lifetime=Lifetime.SERVICE) if each.name == name else each for each in cluster.statuses)
    return replace(cluster, running=tuple(pods), statuses=tuple(statuses))


def services(cluster: Cluster) -> set[str]:
    return {each.name for each in cluster.statuses if each.lifetime is Lifetime.SERVICE}


def bound_pod(gang: Application, group: TaskGroup, index: int, node: str) -> RunningPod:
    name = f"{gang.name}-{group.name}-{index}"
    pod = RunningPod(name, node, gang.queue, group.pod_resource, gang.name, group.name, gang.priority, group.neighbours)
    return replace(pod, user=gang.user, constraints=group.constraints)


def _settings(cluster: Cluster, gangs: Sequence[Application], pick: Pick) -> Settings:
    if cluster.system == "yunikorn":
        return Settings(yunikorn=YuniKornSettings(preemption=pick([True, False]) and not services(cluster)))
    if cluster.system == "kubernetes":
        whole = [gang for gang in gangs if pick([False, False, True])]
        groups = tuple(DisruptionGroup(gang.name, tuple(each.name for each in gang.task_groups)) for gang in whole)
        settings = KubernetesSettings(disruption_groups=groups)
        return Settings(kubernetes=with_units(settings, cluster.running))
    changes = {
        "gang": pick([STOCK_TIERS[0][1]] * 5 + [PluginSettings("gang")] * 3 + [None]),
        "overcommit": pick([PluginSettings("overcommit"), None]),
        "proportion": pick(
            [PluginSettings("proportion")] * 3 + [PluginSettings("capacity", hierarchy=h) for h in (False, True)]
        ),
    }
    tiers = tuple(tuple(filter(None, (changes.get(each.name, each) for each in tier))) for tier in STOCK_TIERS)
    actions = (
        *pick([["enqueue"]] * 4 + [[]]),
        *pick(
            [
                "allocate",
                "allocate",
                "allocate preempt",
                "allocate reclaim",
                "allocate preempt reclaim",
                "reclaim allocate",
            ]
        ).split(),
    )
    pod_groups = tuple(
        PodGroupStatus(
            gang.name,
            min_task_member=tuple((each.name, each.min_member) for each in gang.task_groups),
            awaits_enqueue=pick([False, True]),
        )
        for gang in gangs
    )
    return Settings(volcano=VolcanoSettings(actions, tiers, is_configured=True, pod_groups=pod_groups))


def with_units(settings: KubernetesSettings, pods: Sequence[RunningPod]) -> KubernetesSettings:
    members = (tuple(pod.name for pod in pods if pod.application == each.gang) for each in settings.disruption_groups)
    return replace(settings, disruption_units=tuple(DisruptionUnit(names) for names in members if names))
