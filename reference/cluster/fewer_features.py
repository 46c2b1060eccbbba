"""Removes the features that an engine does not support from a cluster, and says what that means for the answer.

Where possible, the gang becomes stricter, so that a placement of the result is still valid. For example, an elastic
group of 2 to 8 pods becomes a group of exactly 2. A rule without such a form, like a required topology, is dropped.
Priorities, weights and preferences forbid no placement, so they are reported but not removed.
"""

from dataclasses import replace

from reference.cluster.cards import device_resources, rounded_up, with_whole_cards
from reference.cluster.cluster import Cluster
from reference.cluster.features import RULES, Feature, features, features_beyond, gang_features, repelling_terms
from reference.cluster.gang import Application, TaskGroup
from reference.cluster.neighbours import ALONE, InterPodConstraints
from reference.cluster.queue import Queue
from reference.cluster.reasons import Caveat, Effect
from reference.cluster.resources import NOTHING
from reference.cluster.settings.kueue import QueueSpec
from reference.cluster.status import roots, without_groups
from reference.cluster.topology import TopologyConstraint
from reference.errors import sample

_CONSEQUENCES = {
    Feature.TOPOLOGY: "pods may be placed in different domains",
    Feature.ELASTIC: "only the minimum of each group is placed",
    Feature.MIN_MEMBERS: "the minima of the first groups are raised to reach it",
    Feature.COMPOSITE: (
        "if a gang needs only some of its groups, it gets the first ones that are listed. Each topology rule then "
        "applies to all pods of the gang. Both can make a gang wait longer than it really would"
    ),
    Feature.USER_LIMITS: "they may be exceeded (yunikorn-current enforces them)",
    Feature.NODE_TYPES: "only existing nodes are used",
    Feature.DEVICES: "a pod that asks for a share gets a whole device",
    Feature.POD_AFFINITY: "pods may be placed beside any others",
    Feature.SPREAD: "pods may be placed unevenly",
    Feature.FLAVORS: "the flavors are added up, and only bound pods use quota",
    Feature.PREFERRED_TOPOLOGY: "it is ignored",
    Feature.PRIORITY: "they are ignored",
    Feature.NAMESPACE_WEIGHTS: (
        "they are ignored (Volcano removed them in 2023; --policy volcano --option edition=design applies them)"
    ),
}
SOLVER = "the solver"
"""The ``who`` of the solver. Unlike a policy, it cannot gain by ignoring fair shares."""


def reduce_to(cluster: Cluster, known: frozenset[Feature], who: str) -> tuple[Cluster, tuple[str, ...]]:
    """Return ``cluster`` without the rules that are not in ``known``, and a note on each.

    Topology, reservations, user limits, node types and rules between pods are dropped. The other features make the gang
    stricter, so that a placement of the result is valid for the original. An elastic group keeps its minimum, a
    composite keeps its first sufficient children, a gang's own minimum raises the minima of its first groups, and a
    share of a device becomes a whole device.
    """
    lost = _lost(features(cluster), known)
    notes = {feature: _note(feature, who, cluster) for feature in Feature if feature in lost}
    if Feature.COMPOSITE in lost and (gangs := _with_composite_rules(cluster)):
        notes[Feature.COMPOSITE] += f". This concerns {sample(gangs)}"
    return _without(cluster, lost), tuple(notes.values())


def _with_composite_rules(cluster: Cluster) -> list[str]:
    """Return the gangs that change without composites. One that needs all its children and has no topology does not."""
    return [
        app.name
        for app in cluster.applications
        if any(composite.topology or composite.min_children < len(composite.children) for composite in app.composites)
    ]


def reduce_with_caveats(cluster: Cluster, known: frozenset[Feature], who: str) -> tuple[Cluster, tuple[Caveat, ...]]:
    """Like ``reduce_to``, with a caveat for each gang that uses a dropped feature, or one for the whole cluster."""
    lost = _lost(features_beyond(cluster, known), known)
    users: dict[Feature, list[str]] = {feature: [] for feature in Feature if feature in lost}
    if lost:
        for app in cluster.applications:
            for feature in lost.intersection(gang_features(app)):
                users[feature].append(app.name)
    if Feature.POD_AFFINITY in lost and repelling_terms(cluster):
        users[Feature.POD_AFFINITY] = []
    if Feature.COMPOSITE in lost:
        users[Feature.COMPOSITE] = _with_composite_rules(cluster)
        if not users[Feature.COMPOSITE]:
            del users[Feature.COMPOSITE]
    caveats = (
        Caveat(feature.value, _note(feature, who, cluster), gang, effects=Effect.ASSUMES)
        for feature, gangs in users.items()
        for gang in gangs or [""]
    )
    return _without(cluster, lost), tuple(caveats)


def at_minimum(app: Application) -> Application:
    """Return a gang with only the pods that it needs to start: those of its first sufficient groups."""
    unneeded = {group.name for group in app.task_groups} - _needed(app)
    if unneeded:
        app = without_groups(app, unneeded)
    if all(group.min_member == group.max_pods for group in app.task_groups):
        return app
    return _reduced_gang(app, frozenset({Feature.MIN_MEMBERS, Feature.ELASTIC}))


def _lost(used: frozenset[Feature], known: frozenset[Feature]) -> frozenset[Feature]:
    """Return the features to remove: the unknown ones, and those that depend on them."""
    lost = used - known
    # A gang's own minimum needs elastic groups, and optional children need that minimum.
    if Feature.ELASTIC in lost and Feature.MIN_MEMBERS in known:
        return _lost(used, known - {Feature.MIN_MEMBERS})
    if Feature.MIN_MEMBERS in lost and Feature.COMPOSITE in known:
        return _lost(used, known - {Feature.COMPOSITE})
    return lost


def _without(cluster: Cluster, lost: frozenset[Feature]) -> Cluster:
    if lost & RULES:
        cluster = replace(
            cluster,
            applications=tuple(_reduced_gang(app, lost) for app in cluster.applications),
            queues=cluster.queues.map(lambda queue: _reduced_queue(queue, lost)),
        )
        if Feature.POD_AFFINITY in lost:
            pods = (replace(pod, neighbours=_without_rules(pod.neighbours, lost)) for pod in cluster.running)
            foreign = (replace(pod, neighbours=_without_rules(pod.neighbours, lost)) for pod in cluster.foreign)
            cluster = replace(cluster, running=tuple(pods), foreign=tuple(foreign))
        if Feature.FLAVORS in lost:
            cluster = replace(cluster, settings=replace(cluster.settings, kueue=None))
        kueue = cluster.settings.kueue
        if Feature.RESERVED in lost and kueue:
            kueue = replace(kueue, queues=tuple(map(_without_lending_limits, kueue.queues)))
            cluster = replace(cluster, settings=replace(cluster.settings, kueue=kueue))
        if Feature.NODE_TYPES in lost:
            nodes = tuple(replace(node, node_type="") if node.node_type else node for node in cluster.nodes)
            cluster = replace(cluster, nodes=nodes, node_types=())
        if Feature.DEVICES in lost:
            cluster = _without_shares(cluster)
    return cluster


def _without_lending_limits(queue: QueueSpec) -> QueueSpec:
    groups = (
        replace(group, flavors=tuple(replace(quota, lending_limit=NOTHING) for quota in group.flavors))
        for group in queue.resource_groups
    )
    return replace(queue, resource_groups=tuple(groups))


def _without_shares(cluster: Cluster) -> Cluster:
    names = device_resources(cluster.nodes)
    return replace(
        cluster,
        nodes=tuple(replace(node, devices=()) if node.devices else node for node in cluster.nodes),
        applications=tuple(with_whole_cards(app, names) for app in cluster.applications),
        running=tuple(replace(pod, resources=rounded_up(pod.resources, names)) for pod in cluster.running),
    )


def _note(feature: Feature, who: str, cluster: Cluster) -> str:
    if feature is Feature.SHARES:
        effect = ", which affects no other result" if who == SOLVER else ""  # a policy may gain by it
        return f"{who} ignores the {feature.value} when it places gangs{effect}"
    if feature is Feature.RESERVED:
        effect = "may let other queues use what a queue has reserved"
        if who == "volcano":
            names = [queue.name for queue in cluster.queues if not queue.reserved.is_zero()]
            return (
                f"other queues may take what is guaranteed to {sample(names)}, because Volcano limits each of them, "
                "but not their sum"
            )
        return f"{who} {effect}" + ("" if "volcano" in who else " (such as by a lendingLimit)")
    return f"{who} does not support {feature.value}: {_CONSEQUENCES[feature]}"


def _reduced_queue(queue: Queue, lost: frozenset[Feature]) -> Queue:
    return replace(
        queue,
        reserved=NOTHING if Feature.RESERVED in lost else queue.reserved,
        limits=() if Feature.USER_LIMITS in lost else queue.limits,
    )


def _reduced_gang(app: Application, lost: frozenset[Feature]) -> Application:
    groups, topology, composites = app.task_groups, app.topology, app.composites
    if Feature.COMPOSITE in lost:
        needed = _needed(app)
        groups = tuple(group for group in groups if group.name in needed)
        topology = (*topology, *(constraint for composite in composites for constraint in composite.topology))
        composites = ()
    if Feature.MIN_MEMBERS in lost:
        groups = _raised(groups, (app.min_members or 0) - sum(group.min_member for group in groups))
    if Feature.ELASTIC in lost:
        # Drop a group with minimum 0. If a composite counts it as a child, give it one pod instead.
        kept = (group for group in groups if group.min_member or composites)
        groups = tuple(replace(group, size=None, min_member=max(group.min_member, 1)) for group in kept)
    if Feature.TOPOLOGY in lost:
        topology = _preferences(topology)
        groups = tuple(replace(group, topology=_preferences(group.topology)) for group in groups)
        composites = tuple(replace(composite, topology=_preferences(composite.topology)) for composite in composites)
    groups = tuple(replace(group, neighbours=_without_rules(group.neighbours, lost)) for group in groups)
    return replace(
        app,
        task_groups=groups,
        min_members=None if Feature.MIN_MEMBERS in lost else app.min_members,
        composites=composites,
        topology=topology,
    )


def _without_rules(neighbours: InterPodConstraints, lost: frozenset[Feature]) -> InterPodConstraints:
    """Remove the lost rules between pods, and the labels if no such rule is left."""
    if Feature.POD_AFFINITY in lost:
        neighbours = replace(neighbours, affinity=(), anti_affinity=(), host_ports=())
    if Feature.SPREAD in lost:
        neighbours = replace(neighbours, spread=())
    return ALONE if {Feature.POD_AFFINITY, Feature.SPREAD} <= lost else neighbours


def _needed(app: Application) -> set[str]:
    """Return task groups that complete the gang, preferring the first children that require pods."""
    composites = {composite.name: composite for composite in app.composites}
    least = {group.name: group.min_member for group in app.task_groups}

    def need(name: str) -> tuple[str, ...]:
        if name not in composites:
            return (name,)
        children = [need(child) for child in composites[name].children]
        children.sort(key=lambda names: not any(least[group] for group in names))
        # Some of the children may be too few for the gang's own minimum, so keep them all.
        count = composites[name].min_children if app.min_members is None else len(children)
        return tuple(group for names in children[:count] for group in names)

    return {group for name in roots(app) for group in need(name)}


def _raised(groups: tuple[TaskGroup, ...], missing: int) -> tuple[TaskGroup, ...]:
    """Raise the minima by ``missing`` pods in all, starting with the first group."""
    raised: list[TaskGroup] = []
    for group in groups:
        more = min(max(missing, 0), group.max_pods - group.min_member)
        missing -= more
        raised.append(replace(group, min_member=group.min_member + more))
    return tuple(raised)


def _preferences(topology: tuple[TopologyConstraint, ...]) -> tuple[TopologyConstraint, ...]:
    return tuple(constraint for constraint in topology if not constraint.required)
