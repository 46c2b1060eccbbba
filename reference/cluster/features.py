"""The features that a cluster uses, such as a required topology or elastic task groups.

Not every engine supports every feature, and none may ignore a rule in silence. So each lists the features that it
knows, and `features` says which ones a cluster has. For example, a gang that must stay in one rack uses TOPOLOGY. The
solver calls `refuse` for a cluster with a rule that it lacks. A policy gets the cluster without such rules, and the
answer names each one that was left out: see ``fewer_features.py``.

An `Application` is a gang that waits, and its *task groups* are its sets of equal pods. ``cluster.running`` are the
bound pods of the queues, and ``cluster.foreign`` all other bound pods.
"""

import enum
from collections.abc import Iterator

from reference.cluster.cluster import Cluster
from reference.cluster.flavor_quota import needs_flavors
from reference.cluster.gang import Application
from reference.cluster.neighbours import PodAffinityTerm
from reference.cluster.node import Operator
from reference.cluster.queue import Queue
from reference.errors import InputError


class Feature(enum.Enum):
    """A constraint or a preference that a placement engine may support."""

    __hash__ = object.__hash__  # Enum's hash is slow Python code

    TOPOLOGY = "required topology"
    """The pods of a gang or a task group must share a domain, such as a rack."""
    ELASTIC = "task groups larger than their minimum"
    MIN_MEMBERS = "a minimum of the whole gang above those of its groups"
    COMPOSITE = "composite groups"
    """A part of a gang that needs only a stated number of its task groups."""
    RESERVED = "amounts reserved for a queue"
    USER_LIMITS = "limits of users and groups"
    NODE_TYPES = "node types that may be launched"
    DEVICES = "shares of single devices"
    POD_AFFINITY = "affinity and anti-affinity between pods"
    """Includes host ports, which act as anti-affinity within a node."""
    SPREAD = "topology spread"
    PREFERRED_TOPOLOGY = "preferred topology"
    PRIORITY = "priorities of gangs"
    SHARES = "weights, priorities and deserved amounts of queues"
    """They say how queues divide the cluster. A queue may reclaim its deserved amount from others."""
    NAMESPACE_WEIGHTS = "weights of namespaces"
    FLAVORS = "Kueue's quota by flavor and Workload"
    """A flavor is a kind of node, such as a model of GPU, for which a queue has a quota of its own."""


RULES = frozenset(
    {
        Feature.TOPOLOGY,
        Feature.ELASTIC,
        Feature.MIN_MEMBERS,
        Feature.COMPOSITE,
        Feature.RESERVED,
        Feature.USER_LIMITS,
        Feature.NODE_TYPES,
        Feature.DEVICES,
        Feature.POD_AFFINITY,
        Feature.SPREAD,
        Feature.FLAVORS,
    }
)
"""The features that decide whether a placement is valid. The others are preferences."""

LIMITING = frozenset({Feature.TOPOLOGY, Feature.RESERVED, Feature.USER_LIMITS, Feature.POD_AFFINITY, Feature.SPREAD})
"""The rules without which a policy has an easier problem."""


def features(cluster: Cluster) -> frozenset[Feature]:
    """Return the features that ``cluster`` uses."""
    return features_beyond(cluster, frozenset())


def features_beyond(cluster: Cluster, known: frozenset[Feature]) -> frozenset[Feature]:
    """Return the used features, for a caller that will subtract ``known`` from them.

    FLAVORS is left out if it is known, because its test is slow: it tries each gang against the flavors of its queue.
    """
    found = {feature for app in cluster.applications for feature in gang_features(app)}
    for queue in cluster.queues:
        found.update(_queue_features(queue, cluster.system))
    # A waiting pod without rules of its own can still be kept off a node by the anti-affinity of a bound pod.
    if Feature.POD_AFFINITY not in found and repelling_terms(cluster):
        found.add(Feature.POD_AFFINITY)
    if any(weight != 1 for _, weight in cluster.namespace_weights):
        found.add(Feature.NAMESPACE_WEIGHTS)
    if Feature.FLAVORS not in known and needs_flavors(cluster):
        found.add(Feature.FLAVORS)
    if cluster.node_types:
        found.add(Feature.NODE_TYPES)
    if any(node.devices for node in cluster.nodes):
        found.add(Feature.DEVICES)
    return frozenset(found)


def _queue_features(queue: Queue, system: str) -> Iterator[Feature]:
    if not queue.reserved.is_zero():
        yield Feature.RESERVED
    if queue.limits:
        yield Feature.USER_LIMITS
    # Kueue's nominal quota is stored as the deserved amount. All its queues have one, so it shows no preference.
    deserves_a_share = not queue.deserved.is_zero() and system != "kueue"
    if queue.weight != 1 or queue.priority or deserves_a_share:
        yield Feature.SHARES


def gang_features(app: Application) -> Iterator[Feature]:
    """Yield the features that a gang uses, possibly with repeats."""
    # The gang, its composites and its task groups can each have a topology. ``all_topology`` collects them, which is
    # not worth its time if only the task groups can have any.
    if app.topology or app.composites:
        for topology in app.all_topology:
            yield Feature.TOPOLOGY if topology.required else Feature.PREFERRED_TOPOLOGY
    for group in app.task_groups:
        for topology in group.topology:
            yield Feature.TOPOLOGY if topology.required else Feature.PREFERRED_TOPOLOGY
        rules = group.neighbours  # its rules about other pods
        if rules.affinity or rules.anti_affinity or rules.host_ports:
            yield Feature.POD_AFFINITY
        if rules.spread:
            yield Feature.SPREAD
        if group.size not in (None, group.min_member):  # without a size, it has exactly its minimum
            yield Feature.ELASTIC
    if app.min_members is not None and app.min_members > app.members:  # ``members`` is the sum of the groups' minimums
        yield Feature.MIN_MEMBERS
    if app.composites:
        yield Feature.COMPOSITE
    if app.priority:
        yield Feature.PRIORITY


def refuse(cluster: Cluster, known: frozenset[Feature], who: str) -> None:
    """Raise InputError if ``cluster`` uses a rule that is not in ``known``. ``who`` names the engine."""
    unknown = sorted(feature.value for feature in (features(cluster) & RULES) - known)
    if unknown:
        raise InputError(", ".join(unknown), f"only features that {who} supports (Policy.run drops the others)")


def repelling_terms(cluster: Cluster) -> set[PodAffinityTerm]:
    """Return the anti-affinity terms of bound pods that select a waiting pod."""
    terms = {term for pod in (*cluster.running, *cluster.foreign) for term in pod.neighbours.anti_affinity}
    if not terms:
        return set()
    waiting = {group.neighbours.labels for app in cluster.applications for group in app.task_groups}
    all_labels = {label for labels in waiting for label in labels}  # each is a key and a value

    def may_select_any(term: PodAffinityTerm) -> bool:
        """Most terms name a label value that no waiting pod has, which is quick to see."""
        by_value = (requirement for requirement in term.selector if requirement.operator is Operator.IN)
        return all(any((wanted.key, value) in all_labels for value in wanted.values) for wanted in by_value)

    def selects_any(term: PodAffinityTerm) -> bool:
        return any(all(requirement.matches(labels) for requirement in term.selector) for labels in map(dict, waiting))

    return {term for term in terms if may_select_any(term) and selects_any(term)}
