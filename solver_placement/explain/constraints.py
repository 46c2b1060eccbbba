"""The constraints that may block one gang, each with the edit of the cluster that lifts it.

To say why a gang does not fit, we list every rule that could be to blame, and ``minimal.py`` then finds the smallest
sets of them that block it. For example, a gang of two 8-GPU pods may have three: its queue's maximum, the running pods
of another queue, and the GPUs of the nodes. If it fits once the maximum is lifted, that is the explanation.

The search relies on two facts. With all constraints lifted, the gang fits if there is a node. And lifting more never
makes it fit less.

``app`` is always the gang to explain. It consists of *task groups* of identical pods, and a *composite* is a group of
such groups. A task group's ``constraints`` are its rules about nodes, and its ``neighbours`` are its labels and its
rules about other pods. ``app.counts_as`` is the name that the gang's running pods carry. ``asked`` is the gang's least
total request, by resource.

`constraints` joins the results of one generator for each sort of rule. Much of their code words the texts for the user.
"""

from __future__ import annotations

import enum
import functools
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from reference.cluster import PODS, Application, Cluster, Queue, RunningPod, Taint, TaintEffect, TaskGroup
from reference.cluster.amounts import resource_name, show
from reference.cluster.cards import device_resources, has_shares
from reference.cluster.edits import is_long_running
from reference.cluster.node import OWN_AFFINITY, taint_text
from reference.cluster.topology import TopologyConstraint
from reference.errors import sample
from reference.framework.neighbourhood import selects_labels
from solver_placement.classes.neighbours import company
from solver_placement.classes.options import groups_below
from solver_placement.explain import edits
from solver_placement.explain.neighbours import term_text

FEW_OWNERS = 4
"""Running pods are grouped by gang up to this many gangs, and otherwise by queue."""


class Kind(enum.Enum):
    """The kind of a constraint. The values are part of the JSON output."""

    QUEUE_MAXIMUM = "queue maximum"
    MAX_APPLICATIONS = "queue maxapplications"
    QUEUE_RESERVED = "queue reserved"
    NODE_SELECTOR = "node selector"
    NODE_AFFINITY = "node affinity"
    TAINT = "taint"
    CORDON = "cordon"
    TOPOLOGY = "topology"
    POD_AFFINITY = "pod affinity"
    POD_ANTI_AFFINITY = "pod anti-affinity"
    SPREAD = "topology spread"
    NODE_CAPACITY = "node capacity"
    RUNNING_PODS = "running pods"
    NO_NODES = "no nodes"
    HOST_PORT = "host port"
    SCHEDULER = "scheduler"
    """A rule of the scheduler, such as a fair share, where no other constraint blocks the gang."""
    FLAVOR_QUOTA = "flavor quota"
    FLAVOR = "flavor"
    """Any other rule of Kueue's flavors: their nodes, a resource without one, or a reservation without pods."""


@dataclass(frozen=True, slots=True)
class Constraint:
    """One rule that may block a gang.

    ``where`` is its queue, task group, composite or gang, or "" for nodes. ``what`` is the resource, label, taint or
    topology keys. ``text`` describes the rule and ``relax`` how to lift it. ``lift`` is that edit, if one exists.
    """

    kind: Kind
    where: str
    what: str
    text: str
    relax: str
    lift: Callable[[Cluster], Cluster] | None = field(repr=False, compare=False)


Owner = tuple[str, str]
"""A group of running pods: a queue, and a gang in it or "" for all its pods."""


COMPANY: Owner = ("", "the gang's company")
"""The gang's own bound pods, and those that its affinity or spread selects. Their removal is never proposed."""


def owners(cluster: Cluster, app: Application) -> Callable[[RunningPod], Owner]:
    """Return a function from a running pod to its owner, or to ``COMPANY``."""
    owner = _owners(cluster, app)
    selectors = {selector for group in app.task_groups for selector in company(group.neighbours)}
    wanted = functools.cache(lambda labels: any(selects_labels(selector, labels) for selector in selectors))

    def owner_of(pod: RunningPod) -> Owner:
        is_company = pod.application == app.counts_as or (selectors and wanted(pod.neighbours.labels))
        return COMPANY if is_company else owner(pod)

    return owner_of


def _owners(cluster: Cluster, app: Application) -> Callable[[RunningPod], Owner]:
    """Group running pods by gang if there are few gangs, otherwise by the lowest queue that they share with ``app``.

    Each group becomes one constraint. Pods that count against the same maxima stay together, which keeps the number of
    sets of constraints to try small.
    """
    if len({(pod.queue, pod.application) for pod in cluster.running}) <= FEW_OWNERS:
        return lambda pod: (pod.queue, pod.application)
    path = [queue.name for queue in cluster.queues.path(app.queue)]

    @functools.cache
    def nearest(queue: str) -> Owner:
        return next((name for name in reversed(path) if queue == name or queue.startswith(name + ".")), ""), ""

    return lambda pod: nearest(pod.queue)


def constraints(cluster: Cluster, app: Application) -> list[Constraint]:
    """Return the constraints that may block ``app``, in display order."""
    if not cluster.nodes:
        return [
            Constraint(
                kind=Kind.NO_NODES, where="", what="", text="the cluster has no nodes", relax="add nodes", lift=None
            )
        ]
    asked = edits.asked(app)
    return [
        *_queues(cluster, app, asked),
        *_topology(app),
        *_neighbours(cluster, app),
        *_selectors(cluster, app),
        *_taints(cluster, app),
        *_cordon(cluster),
        *_running(cluster, app),
        *_capacity(cluster, app, asked),
    ]


def _queues(cluster: Cluster, app: Application, asked: dict[str, int]) -> Iterator[Constraint]:
    """Yield the limits of the gang's queue and its ancestors, and then what other queues have reserved."""
    path = cluster.queues.path(app.queue)
    for queue in reversed(path):
        used = cluster.queue_usage(queue.name)
        for name, limit in queue.maximum.items():
            if name in asked:
                in_use = used.amount(name)
                held = f", with {show(name, in_use)} in use" if in_use else ""
                text = f"queue {queue.name}: max {resource_name(name, cluster.system)} {show(name, limit)}{held}"
                relax = f"raise max {resource_name(name, cluster.system)} of queue {queue.name}"
                yield Constraint(
                    kind=Kind.QUEUE_MAXIMUM,
                    where=queue.name,
                    what=name,
                    text=text,
                    relax=relax,
                    lift=edits.without_maximum(queue.name, name),
                )
        # A gang that already runs in the queue needs no further slot.
        if queue.max_applications is not None and app.counts_as not in cluster.running_applications(queue.name):
            left = queue.max_applications - len(cluster.running_applications(queue.name))
            yield Constraint(
                kind=Kind.MAX_APPLICATIONS,
                where=queue.name,
                what="applications",
                text=f"queue {queue.name}: maxapplications, {max(left, 0)} left",
                relax=f"raise maxapplications of queue {queue.name}",
                lift=edits.without_max_applications(queue.name),
            )
    # Another queue's reserved amount matters only if it counts against a maximum that the gang is under too.
    on_path = {queue.name for queue in path}
    limited = [queue for queue in path if queue.maximum]
    for queue in cluster.queues:
        for name, amount in queue.reserved.items():
            above = any(_inside(queue, other) and name in other.maximum for other in limited)
            if amount > 0 and name in asked and above and queue.name not in on_path:
                yield Constraint(
                    kind=Kind.QUEUE_RESERVED,
                    where=queue.name,
                    what=name,
                    text=f"queue {queue.name}: {resource_name(name, cluster.system)} {show(name, amount)} is reserved",
                    relax=f"let others use the reserved {resource_name(name, cluster.system)} of queue {queue.name}",
                    lift=edits.without_reserved(queue.name, name),
                )


def _inside(queue: Queue, other: Queue) -> bool:
    return queue.name.startswith(other.name + ".")


def topologies(app: Application) -> Iterator[tuple[str, tuple[str, ...], tuple[str, ...]]]:
    """Yield for each required topology the part that requires it, its label keys, and the task groups that it binds.

    The part is a task group, a composite, or "" for the whole gang. The pods must all be in one *domain*: on nodes with
    the same values of those labels, such as one rack.
    """

    def required(
        where: str, near: tuple[TopologyConstraint, ...], groups: tuple[str, ...]
    ) -> Iterator[tuple[str, tuple[str, ...], tuple[str, ...]]]:
        seen: set[tuple[str, ...]] = set()
        for constraint in near:
            if constraint.required and constraint.keys not in seen:
                seen.add(constraint.keys)
                yield where, constraint.keys, groups

    yield from required("", app.topology, tuple(group.name for group in app.task_groups))
    for group in app.task_groups:
        yield from required(group.name, group.topology, (group.name,))
    for composite in app.composites:
        yield from required(composite.name, composite.topology, groups_below(app, composite.name))


def _topology(app: Application) -> Iterator[Constraint]:
    for where, keys, _ in topologies(app):
        what = ", ".join(keys)
        whose = f"{app.name}/{where}" if where else app.name
        yield Constraint(
            kind=Kind.TOPOLOGY,
            where=whose,
            what=what,
            text=f"topology of {whose}: all pods in one domain of {what}",
            relax=f"do not require one domain of {what} for {whose}",
            lift=edits.without_topology(app.name, where, keys),
        )


def _neighbours(cluster: Cluster, app: Application) -> Iterator[Constraint]:
    """Yield the gang's own rules about other pods, and then the anti-affinity of bound pods that selects the gang."""

    def one(kind: Kind, where: str, whose: str, what: str, lift: edits.Edit) -> Constraint:
        text = f"{kind.value} of {whose}: {what}"
        return Constraint(kind=kind, where=where, what=what, text=text, relax=f"drop the {text}", lift=lift)

    # A rule that several task groups share is reported as one constraint.
    lifts: dict[tuple[Kind, str], list[tuple[str, edits.Edit]]] = {}
    for group in app.task_groups:
        own, name = group.neighbours, group.name
        ports = ", ".join(f"{port.port}/{port.protocol}" for port in own.host_ports)
        spread = "; ".join(f"{term_text(rule)}, maxSkew {rule.max_skew}" for rule in own.spread)
        for kind, what, lift in (
            *(
                (Kind.POD_ANTI_AFFINITY, term_text(term), edits.without_anti_affinity(app.name, name, term))
                for term in own.anti_affinity
            ),
            (Kind.POD_AFFINITY, "; ".join(map(term_text, own.affinity)), edits.without_pod_affinity(app.name, name)),
            (Kind.HOST_PORT, ports, edits.without_host_ports(app.name, name)),
            (Kind.SPREAD, spread, edits.without_spread(app.name, name)),
        ):
            if what:  # an empty text means that the task group has no such rule
                lifts.setdefault((kind, what), []).append((name, lift))
    for (kind, what), of_groups in lifts.items():
        whose = f"{app.name}/{','.join(dict(of_groups))}"
        yield one(kind, whose, whose, what, edits.all_of([lift for _, lift in of_groups]))
    # ``foreign`` are the bound pods outside the queues, such as those of other schedulers.
    bound = (*cluster.running, *cluster.foreign)
    for term in dict.fromkeys(term for pod in bound for term in pod.neighbours.anti_affinity):
        if any(selects_labels(term.selector, group.neighbours.labels) for group in app.task_groups):
            names = sample([pod.name for pod in bound if term in pod.neighbours.anti_affinity])
            lift = edits.without_running_anti_affinity(term)
            yield one(Kind.POD_ANTI_AFFINITY, "", f"running {names}", term_text(term), lift)


def _selectors(cluster: Cluster, app: Application) -> Iterator[Constraint]:
    """Yield each label of a nodeSelector, and each required node affinity, that excludes some node."""
    for group in app.task_groups:
        whose = f"{app.name}/{group.name}"
        # Lifting either also drops the topology spread, because more nodes could make that harder to satisfy.
        too = ", and with it the topology spread" if group.neighbours.spread else ""
        for key, value in dict.fromkeys(group.constraints.node_selector):
            matching = sum(node.labels.get(key) == value for node in cluster.nodes)
            if matching < len(cluster.nodes):
                yield Constraint(
                    kind=Kind.NODE_SELECTOR,
                    where=whose,
                    what=f"{key}={value}",
                    text=f"nodeSelector {key}={value} of {whose}: {_of(matching, cluster)} match",
                    relax=f"drop nodeSelector {key}={value} of {whose}{too}",
                    lift=edits.without_selector(app.name, group.name, key, value),
                )
        if group.constraints.affinity_terms:
            # Test the affinity alone: without the other rules of the pod, and on nodes without taints and cordons.
            lifted = edits.only_affinity(group)
            excluded = [node for node in edits.bare(cluster).nodes if not node.admits(lifted)]
            if excluded:
                matching = len(cluster.nodes) - len(excluded)
                rules = " and ".join(sorted({node.unmet_affinity(lifted) for node in excluded}))
                # The affinity may stand for something that the user wrote otherwise, such as a device selector.
                # ``OWN_AFFINITY`` is the name for a plain node affinity.
                verb = "drop" if rules == OWN_AFFINITY else "change"
                yield Constraint(
                    kind=Kind.NODE_AFFINITY,
                    where=whose,
                    what=rules,
                    text=f"{rules} of {whose}: {_of(matching, cluster)} match",
                    relax=f"{verb} the {rules} of {whose}{too}",
                    lift=edits.without_affinity(app.name, group.name),
                )


def _of(count: int, cluster: Cluster) -> str:
    return f"{count} of {len(cluster.nodes)} nodes"


def repels(taint: Taint, group: TaskGroup) -> bool:
    """Whether ``taint`` keeps pods of ``group`` off a node."""
    hard = taint.effect is not TaintEffect.PREFER_NO_SCHEDULE
    return hard and not any(toleration.tolerates(taint) for toleration in group.constraints.tolerations)


def _taints(cluster: Cluster, app: Application) -> Iterator[Constraint]:
    there = Counter(taint for node in cluster.nodes for taint in set(node.taints))
    for taint in dict.fromkeys(taint for node in cluster.nodes for taint in node.taints):
        kept_off = [group.name for group in app.task_groups if repels(taint, group)]
        if kept_off:
            text = taint_text(taint)
            yield Constraint(
                kind=Kind.TAINT,
                where="",
                what=text,
                text=f"taint {text} on {_of(there[taint], cluster)}, not tolerated by {sample(kept_off)}",
                relax=f"tolerate taint {text} in {sample(kept_off)}, or remove it",
                lift=edits.without_taint(taint),
            )


def _cordon(cluster: Cluster) -> Iterator[Constraint]:
    cordoned = [node.name for node in cluster.nodes if not node.schedulable]
    if cordoned:
        yield Constraint(
            kind=Kind.CORDON,
            where="",
            what="unschedulable",
            text=f"{_of(len(cordoned), cluster)} are cordoned: {sample(cordoned)}",
            relax=f"uncordon {sample(cordoned)}",
            lift=edits.uncordoned,
        )


def _running(cluster: Cluster, app: Application) -> Iterator[Constraint]:
    """Yield one constraint for each `Owner` of running pods. It is lifted by removing those pods.

    The advice depends on the owner. It is to scale down if none of its pods ever finishes, to delete a gang that holds
    nodes with fewer pods than its own minimum, and otherwise to preempt or wait.
    """
    owner = owners(cluster, app)
    gangs = cluster.gangs()
    # The owners with a pod that may finish. The others are services.
    ending = {owner(pod) for pod in cluster.running if not is_long_running(pod)}
    for key, count in sorted(Counter(map(owner, cluster.running)).items()):
        if key == COMPANY:
            continue
        queue, application = key
        gang = gangs.get(application)
        # If the owner is an ancestor of the gang's queue, it stands for the pods in its other branches.
        inner = app.queue.startswith(f"{queue}.") and not application
        whose = f"{'other queues in' if inner else 'queue'} {queue}" if queue else "other queues"
        whose = f"{'gang' if key in ending else 'service'} {application}" if application else whose
        pods = "1 running pod" if count == 1 else f"{count} running pods"
        relax = f"preempt the running pods of {whose}, or wait if they can finish"
        if key not in ending:
            relax = f"scale down {whose}"
        elif gang and gang.definition.is_gang and count + gang.succeeded < gang.minimum:
            pods, relax = pods.replace("running", "bound"), f"delete {whose}, which is below its own minimum"
        yield Constraint(
            kind=Kind.RUNNING_PODS,
            where=queue,
            what=application,
            text=f"{pods} of {whose}",
            relax=relax,
            lift=edits.without_running(owner, key),
        )


def _capacity(cluster: Cluster, app: Application, asked: dict[str, int]) -> Iterator[Constraint]:
    """Yield one constraint for each resource that the gang requests: the nodes may have too little of it."""
    free = cluster.free_by_node()
    for name, in_all in asked.items():
        # A node that does not list the resource ``pods`` takes any number of pods.
        if name == PODS and not any(PODS in node.capacity for node in cluster.nodes):
            continue
        rules = {group.constraints for group in app.task_groups if group.pod_resource.amount(name)}
        room = {node.name: max(free[node.name].amount(name), 0) for node in cluster.nodes}
        usable = [room[node.name] for node in cluster.nodes if any(map(node.admits, rules))]
        largest = max(group.pod_resource.amount(name) for group in app.task_groups)
        text = (
            f"{resource_name(name, cluster.system)} on nodes: the gang needs {show(name, in_all)} "
            f"(largest pod {show(name, largest)}); "
            f"{show(name, sum(usable))} free, at most {show(name, max(usable, default=0))} on one node"
        )
        barred = sum(room.values()) - sum(usable)
        if barred:
            text += f"; {show(name, barred)} more on nodes that it may not use"
        # A share is a request for a part of one device, such as half a GPU.
        if name in device_resources(cluster.nodes) and has_shares(cluster):
            text += "; a share must fit on one device"
        relax = f"add nodes with {resource_name(name, cluster.system)}, or use larger ones"
        if name != PODS and 0 < max(node.capacity.amount(name) for node in cluster.nodes) < largest:
            relax = f"add nodes with at least {show(name, largest)} {resource_name(name, cluster.system)} each"
        yield Constraint(
            kind=Kind.NODE_CAPACITY, where="", what=name, text=text, relax=relax, lift=edits.roomy(app, name)
        )
