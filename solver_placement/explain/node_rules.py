"""The rules that keep a pod off some nodes, as constraints that may block a gang.

These are node selectors, node affinity, taints and cordons. One that excludes no node is left out. For example,
``nodeSelector zone=a of train/worker: 2 of 6 nodes match`` is lifted by dropping that label from the selector.

``app`` is the gang to explain. It consists of *task groups* of identical pods, and a task group's ``constraints`` are
its rules about nodes.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace

from reference.cluster import Application, Cluster, Constraints, Taint, TaintEffect, TaskGroup
from reference.cluster.node import OWN_AFFINITY, taint_text
from reference.errors import sample
from solver_placement.explain import edits
from solver_placement.explain.kinds import Constraint, Kind


def node_rules(cluster: Cluster, app: Application) -> Iterator[Constraint]:
    """Yield the rules that exclude some node, in display order."""
    for group in app.task_groups:
        yield from _selector(cluster, app, group)
        yield from _affinity(cluster, app, group)
    yield from _taints(cluster, app)
    yield from _cordon(cluster)


def _selector(cluster: Cluster, app: Application, group: TaskGroup) -> Iterator[Constraint]:
    whose = f"{app.name}/{group.name}"
    for key, value in dict.fromkeys(group.constraints.node_selector):
        matching = sum(node.labels.get(key) == value for node in cluster.nodes)
        if matching < len(cluster.nodes):
            yield Constraint(
                kind=Kind.NODE_SELECTOR,
                where=whose,
                what=f"{key}={value}",
                text=f"nodeSelector {key}={value} of {whose}: {_of(matching, cluster)} match",
                relax=f"drop nodeSelector {key}={value} of {whose}{_and_the_spread(group)}",
                lift=edits.without_selector(app.name, group.name, key, value),
            )


def _affinity(cluster: Cluster, app: Application, group: TaskGroup) -> Iterator[Constraint]:
    if not group.constraints.affinity_terms:
        return
    # Test the affinity alone: without the other rules of the pod, and on nodes without taints and cordons.
    affinity = only_affinity(group)
    excluded = [node for node in bare(cluster).nodes if not node.admits(affinity)]
    if not excluded:
        return
    whose = f"{app.name}/{group.name}"
    matching = len(cluster.nodes) - len(excluded)
    rules = " and ".join(sorted({node.unmet_affinity(affinity) for node in excluded}))
    # The affinity may stand for something that the user wrote otherwise, such as a device selector.
    # ``OWN_AFFINITY`` is the name for a plain node affinity.
    verb = "drop" if rules == OWN_AFFINITY else "change"
    yield Constraint(
        kind=Kind.NODE_AFFINITY,
        where=whose,
        what=rules,
        text=f"{rules} of {whose}: {_of(matching, cluster)} match",
        relax=f"{verb} the {rules} of {whose}{_and_the_spread(group)}",
        lift=edits.without_affinity(app.name, group.name),
    )


def _and_the_spread(group: TaskGroup) -> str:
    """Lifting a selector or an affinity also drops the topology spread, which more nodes could make harder to meet."""
    return ", and with it the topology spread" if group.neighbours.spread else ""


def bare(cluster: Cluster) -> Cluster:
    """Remove all taints and cordons."""
    return replace(cluster, nodes=tuple(replace(node, taints=(), schedulable=True) for node in cluster.nodes))


def only_affinity(group: TaskGroup) -> Constraints:
    """Return only the required node affinity of ``group``."""
    return Constraints(affinity_terms=group.constraints.affinity_terms)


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
