"""The rules that tie a pod's node to those of other pods, as constraints that may block a gang.

These are topology, pod affinity and anti-affinity, host ports, and topology spread. For example, 8 pods with
anti-affinity by hostname do not fit on 6 nodes, however much room those have.

``app`` is the gang to explain. It consists of *task groups* of identical pods, and a *composite* is a group of such
groups. A task group's ``neighbours`` are its labels and its rules about other pods.
"""

from collections.abc import Iterator

from reference.cluster import Application, Cluster, TaskGroup
from reference.cluster.topology import TopologyConstraint
from reference.errors import sample
from reference.framework.neighbourhood import selects_labels
from solver_placement.classes.options import groups_below
from solver_placement.explain import edits
from solver_placement.explain.kinds import Constraint, Kind
from solver_placement.explain.neighbours import term_text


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


def required_topologies(app: Application) -> Iterator[Constraint]:
    """Yield a constraint for each of `topologies`."""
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


def own_rules(app: Application) -> Iterator[Constraint]:
    """Yield the gang's rules about other pods. A rule that several task groups share is one constraint."""
    lifts_by_rule: dict[tuple[Kind, str], list[tuple[str, edits.Edit]]] = {}
    for group in app.task_groups:
        for kind, what, lift in _rules_of(app.name, group):
            lifts_by_rule.setdefault((kind, what), []).append((group.name, lift))
    for (kind, what), lifts in lifts_by_rule.items():
        groups = dict.fromkeys(name for name, _ in lifts)
        whose = f"{app.name}/{','.join(groups)}"
        yield _constraint(kind, where=whose, whose=whose, what=what, lift=edits.all_of([lift for _, lift in lifts]))


def _rules_of(gang: str, group: TaskGroup) -> Iterator[tuple[Kind, str, edits.Edit]]:
    """Yield the kind and the text of each rule of a task group, and the edit that lifts it."""
    rules = group.neighbours
    for term in rules.anti_affinity:
        yield Kind.POD_ANTI_AFFINITY, term_text(term), edits.without_anti_affinity(gang, group.name, term)
    if rules.affinity:
        terms = "; ".join(map(term_text, rules.affinity))
        yield Kind.POD_AFFINITY, terms, edits.without_pod_affinity(gang, group.name)
    if rules.host_ports:
        ports = ", ".join(f"{port.port}/{port.protocol}" for port in rules.host_ports)
        yield Kind.HOST_PORT, ports, edits.without_host_ports(gang, group.name)
    if rules.spread:
        spread = "; ".join(f"{term_text(rule)}, maxSkew {rule.max_skew}" for rule in rules.spread)
        yield Kind.SPREAD, spread, edits.without_spread(gang, group.name)


def rules_of_bound_pods(cluster: Cluster, app: Application) -> Iterator[Constraint]:
    """Yield each anti-affinity term of bound pods that selects the gang."""
    bound = (*cluster.running, *cluster.foreign)  # the latter are outside the queues, as those of other schedulers are
    for term in dict.fromkeys(term for pod in bound for term in pod.neighbours.anti_affinity):
        if any(selects_labels(term.selector, group.neighbours.labels) for group in app.task_groups):
            names = sample([pod.name for pod in bound if term in pod.neighbours.anti_affinity])
            lift = edits.without_running_anti_affinity(term)
            yield _constraint(
                Kind.POD_ANTI_AFFINITY, where="", whose=f"running {names}", what=term_text(term), lift=lift
            )


def _constraint(kind: Kind, *, where: str, whose: str, what: str, lift: edits.Edit) -> Constraint:
    text = f"{kind.value} of {whose}: {what}"
    return Constraint(kind=kind, where=where, what=what, text=text, relax=f"drop the {text}", lift=lift)
