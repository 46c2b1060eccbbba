"""Translates a cluster's gangs to Volcano jobs, and its topology labels to HyperNodes.

Each domain becomes a HyperNode, and finer domains get lower tiers. HyperNodes form one tree, so a set of labels whose
domains cut across those of another gets no tier, and a job that requires it is reported as unsupported.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from reference.cluster import Application, Cluster, Node, TaskGroup
from reference.cluster.settings.volcano import TIER_LABEL
from reference.schedulers.domains import Keys, together
from reference.schedulers.names import pod_name
from reference.schedulers.volcano.api import HyperNode, JobSpec, NetworkTopology, SubJob, TaskSpec, TopologyMode

Domains = tuple[frozenset[str], ...]
"""The node names of each non-empty domain."""


@dataclass(frozen=True, slots=True)
class Network:
    """The tier of each set of labels that has one, and all HyperNodes, lowest tier first."""

    tiers: dict[Keys, int]
    hyper_nodes: tuple[HyperNode, ...]


NO_NETWORK: Final = Network({}, ())


def network_of(cluster: Cluster) -> Network:
    """Build the HyperNodes for the gangs' constraints and the cluster's topologies.

    Required levels come first, then those of topologies, then preferred ones. A level that does not fit the tree built
    so far gets no tier.
    """
    levels = [level for topology in cluster.topologies for level in reversed(topology.levels)]
    if cluster.settings.volcano and levels and all(level.removeprefix(TIER_LABEL).isdecimal() for level in levels):
        return _own_network(levels, cluster.nodes)
    kept: dict[Keys, Domains] = {}
    for keys in _named(cluster):
        found = _domains(keys, cluster.nodes)
        if found and keys not in kept and all(_is_finer(found, o) or _is_finer(o, found) for o in kept.values()):
            kept[keys] = found
    return _network(kept)


def _network(kept: dict[Keys, Domains]) -> Network:
    """Give each level a tier, the finest first. Levels with the same domains share one."""
    ordered = sorted(kept, key=lambda keys: sum(_is_finer(kept[other], kept[keys]) for other in kept))
    tiers: dict[Keys, int] = {}
    hyper_nodes: list[HyperNode] = []
    below: list[tuple[str, frozenset[str]]] = []
    for keys in ordered:
        same = next((other for other in tiers if set(kept[other]) == set(kept[keys])), None)
        if same is not None:
            tiers[keys] = tiers[same]
            continue
        tiers[keys] = tier = max(tiers.values(), default=0) + 1
        here: list[tuple[str, frozenset[str]]] = []
        for number, nodes in enumerate(kept[keys]):
            inner = [(name, held) for name, held in below if held <= nodes]
            loose = nodes - {node for _, held in inner for node in held}
            name = f"tier {tier}, {number}"
            hyper_nodes.append(HyperNode(name, tier, (*(each for each, _ in inner), *sorted(loose))))
            here.append((name, nodes))
        held_here = {node for _, nodes in here for node in nodes}
        below = here + [(name, nodes) for name, nodes in below if not nodes <= held_here]
    return Network(tiers, tuple(hyper_nodes))


def _own_network(levels: Sequence[str], nodes: Sequence[Node]) -> Network:
    """Rebuild a Volcano cluster's HyperNodes from the labels that the reader gave its nodes, lowest tier first."""
    tiers: dict[Keys, int] = {(level,): int(level.removeprefix(TIER_LABEL)) for level in levels}
    members: dict[tuple[int, str], dict[str, None]] = {}
    for node in nodes:
        below = node.name
        for level in levels:
            # The prefix keeps a HyperNode apart from a node of the same name.
            if level in node.labels and (name := f"HyperNode {node.labels[level]}") != below:
                members.setdefault((tiers[level,], name), {})[below] = None
                below = name
    return Network(tiers, tuple(HyperNode(name, tier, tuple(members[tier, name])) for tier, name in sorted(members)))


def why_inexpressible(app: Application, network: Network) -> str | None:
    """Return the requirement of the gang that a Volcano job cannot express, or None."""
    is_alone = sum(group.max_pods for group in app.task_groups) == 1
    parts = [(_job_keys(app, network), app.task_groups)]
    parts += [(together(group.topology), (group,)) for group in _separate_groups(app, network)]
    for keys, groups in parts:
        if keys and not is_alone and any(group.min_resource.is_zero() for group in groups):
            return "a domain for pods without requests, because backfill places them anywhere"
        if keys and keys not in network.tiers:
            return f"domains of {', '.join(keys)} that do not form a tier of one HyperNode tree"
    return None


def namespace_of(app: Application) -> str:
    """Return the gang's namespace, or else the prefix of its name before a slash, or else ``default``."""
    namespace, slash, _ = app.name.partition("/")
    return app.namespace or (namespace if slash else "default")


def job_of(app: Application, queue: str, network: Network) -> JobSpec:
    """Return the job of a gang, with a role for each task group."""
    return JobSpec(
        app.name,
        queue,
        max(app.members, app.min_members or 0),
        tuple(_tasks(app)),
        namespace_of(app),
        {group.name: group.min_member for group in app.task_groups},
        priority=app.priority,
        min_resources=app.placeholder_ask,
        network_topology=topology_of(app, network),
        sub_jobs=sub_jobs_of(app, network),
    )


def topology_of(app: Application, network: Network) -> NetworkTopology | None:
    """Return the job's networkTopology: hard if any constraint is required, because a job has only one mode.

    A task group's preference applies to the whole job. Labels without a tier allow no HyperNode.
    """
    if keys := _job_keys(app, network):
        return _hard(keys, network)
    preferred = [each for each in app.all_topology if not each.required]
    return NetworkTopology(TopologyMode.SOFT) if preferred and network.hyper_nodes else None


def sub_jobs_of(app: Application, network: Network) -> tuple[SubJob, ...]:
    """Return a sub-job for each slice, and for each task group that needs a domain of its own."""
    near = {each.name: _hard(together(each.topology), network) for each in _separate_groups(app, network)}
    policies = {child: (each.name, each.min_children) for each in app.composites for child in each.children}
    return tuple(
        SubJob(each.name, each.min_member, near.get(each.name), *policies.get(each.name, ("", 1)))
        for each in app.task_groups
        if each.name in near or each.name in policies
    )


def has_optional_slices(cluster: Cluster, app: Application) -> bool:
    """Return whether the gang's composite groups are partitions or sub-groups, of which it does not need all."""
    # backfill would place pods without requests one by one.
    rigid = {g.name for g in app.task_groups if g.min_member == g.max_pods and not g.min_resource.is_zero()}
    return (
        cluster.settings.volcano is not None
        and all(not each.topology and rigid.issuperset(each.children) for each in app.composites)
        and any(each.min_children < len(each.children) for each in app.composites)
    )


def _hard(keys: Keys, network: Network) -> NetworkTopology:
    return NetworkTopology(TopologyMode.HARD, network.tiers.get(keys, 0), keys)


def _separate_groups(app: Application, network: Network) -> list[TaskGroup]:
    if len(app.task_groups) == 1 and (required_keys(app) in network.tiers or not together(app.topology)):
        return []
    return [group for group in app.task_groups if together(group.topology)]


def _job_keys(app: Application, network: Network) -> Keys:
    return together(app.topology) if _separate_groups(app, network) else required_keys(app)


def required_keys(app: Application) -> Keys:
    """Return the labels that all pods must share, including those of a gang's only task group."""
    return together((*app.topology, *(app.task_groups[0].topology if len(app.task_groups) == 1 else ())))


def _tasks(app: Application) -> Iterator[TaskSpec]:
    """Yield the required pods of every role before any optional pod, which could otherwise take their room."""
    least = [(group, i) for group in app.task_groups for i in range(group.min_member)]
    more = [(group, i) for group in app.task_groups for i in range(group.min_member, group.max_pods)]
    for group, i in (*least, *more):
        name = pod_name(app.name, group.name, i)
        yield TaskSpec(
            name,
            group.min_resource,
            group.name,
            group.constraints,
            preempts=app.can_preempt,
            neighbours=group.neighbours,
            sub_job=group.name,
        )


def _named(cluster: Cluster) -> Iterator[Keys]:
    apps = sorted(cluster.applications, key=lambda app: (app.submitted, app.name))
    for app in apps:
        yield required_keys(app)
        yield from (together(group.topology) for group in app.task_groups if len(app.task_groups) > 1)
    for topology in cluster.topologies:
        for level in topology.levels:
            yield topology.down_to(level)
    for app in apps:
        for near in (app.topology, *(group.topology for group in app.task_groups)):
            yield from (each.keys for each in near)


def _domains(keys: Keys, nodes: Sequence[Node]) -> Domains:
    found: dict[tuple[str, ...], list[str]] = {}
    for node in nodes:
        if keys and all(key in node.labels for key in keys):
            found.setdefault(tuple(node.labels[key] for key in keys), []).append(node.name)
    return tuple(frozenset(found[values]) for values in sorted(found))


def _is_finer(some: Iterable[frozenset[str]], others: Domains) -> bool:
    """Return whether each of ``some`` lies within one of ``others``, or outside all of them."""
    return all(any(nodes <= other for other in others) or not any(nodes & other for other in others) for nodes in some)
