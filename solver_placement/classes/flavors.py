"""Kueue's quota in the solver: the flavors that a gang may take, and the rows for each flavor and resource."""

import itertools
import math
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import NOTHING, VCORE, Application, Cluster, Reason, ReasonCode
from reference.cluster.amounts import show
from reference.cluster.flavor_quota import UNLIMITED, FlavorResource, QuotaNode, charge_admitted, quota_tree
from reference.cluster.flavors import Flavors, flavor_groups, with_flavors
from reference.cluster.settings.kueue import KueueSettings, PodSet, QueueSpec
from solver_placement.classes.options import MAX_WAYS
from solver_placement.classes.problem import Charge, GangClass, Limit, Reservation
from solver_placement.classes.queue_rows import MAX_FORMS, Form, binding_rows
from solver_placement.classes.sizes import ProblemTooLarge

Choice = Mapping[str, Reservation]
"""The flavors of each task group. Empty for a gang that needs no new quota."""


def without_summed_quota(cluster: Cluster) -> Cluster:
    """Remove the limits of the queue tree, which only approximate the quota of the flavors."""
    return replace(cluster, queues=cluster.queues.map(lambda queue: replace(queue, maximum=NOTHING, reserved=NOTHING)))


def resource_name(resource: str) -> str:
    """Return the name that Kueue uses."""
    return "cpu" if resource == VCORE else resource


class Quota:
    """The quota left by admitted Workloads. Without Kueue, it is unlimited."""

    def __init__(self, cluster: Cluster) -> None:
        settings = cluster.settings.kueue or KueueSettings()
        self.flavors, self.tree = Flavors(settings), quota_tree(settings.queues)
        self.holders = {each.name: each for each in charge_admitted(cluster, self.flavors, self.tree)}

    def pod_sets(self, app: Application) -> tuple[PodSet, ...]:
        """Return the pod sets that need new quota."""
        return self.flavors.workload(app).pod_sets if app.queue in self.tree and app.name not in self.holders else ()

    def uncovered(self, app: Application) -> list[str]:
        """Return the resources that the gang needs and that its ClusterQueue has no flavor for."""
        if not (pod_sets := self.pod_sets(app)):
            return []
        queue = self.tree[app.queue].spec
        covered = {name for group in queue.resource_groups if group.flavors for name in group.resources}
        return sorted({name for each in pod_sets for name in self.flavors.charged(queue, each.request)} - covered)

    def choices(self, app: Application) -> Iterator[tuple[Application, Choice]]:
        """Yield each choice of eligible flavors, and the gang restricted to their nodes. Raises ProblemTooLarge."""
        if not (pod_sets := self.pod_sets(app)):
            yield app, {}
            return
        if self.uncovered(app):
            return
        options = [list(self._options(self.tree[app.queue].spec, each)) for each in flavor_groups(pod_sets)]
        if math.prod(map(len, options)) > MAX_WAYS:
            raise ProblemTooLarge(f"Workload {app.name!r} has more than {MAX_WAYS} choices of flavors")
        owners = {name: each for each in pod_sets for name in each.task_groups}
        for chosen in itertools.product(*options):
            choice = {name: reservation for each in chosen for name, reservation in each.items()}
            groups = []
            for group in app.task_groups:
                flavors = (self.flavors[flavor] for (flavor, _), _ in choice[group.name].charge)
                groups.append(replace(group, constraints=with_flavors(group.constraints, owners[group.name], flavors)))
            yield replace(app, task_groups=tuple(groups)), choice

    def _options(self, queue: QueueSpec, together: Sequence[PodSet]) -> Iterator[Choice]:
        """Pod sets of one group take the same flavor of each resource group."""
        own = [self.flavors.options(queue, each) for each in together]
        shared = {
            group: [f.name for f in flavors if all(f in other.get(group, flavors) for other in own)]
            for each in own
            for group, flavors in each.items()
        }
        for names in itertools.product(*shared.values()):
            flavor_of = {r: name for group, name in zip(shared, names, strict=True) for r in group.resources}
            choice: dict[str, Reservation] = {}
            for each in together:
                request = sorted(self.flavors.charged(queue, each.request).items())
                charge = tuple(((flavor_of[r], r), amount) for r, amount in request)
                labels = {pair for (flavor, _), _ in charge for pair in self.flavors[flavor].node_labels}
                choice |= dict.fromkeys(each.task_groups, Reservation(each.name, charge, tuple(sorted(labels))))
            yield choice

    def available(self, queue: str, key: FlavorResource) -> int:
        """Return what one ClusterQueue can still reserve, including what it can borrow."""
        room = UNLIMITED
        for node in reversed(self.tree[queue].path()):
            room = min(_headroom(node, key), room + node.unlent_free(key))
        return room

    def shortages(self, queue: str, choice: Choice, counts: Iterable[tuple[str, int]]) -> dict[FlavorResource, int]:
        """Return the amounts that so many pods of each task group need, where less is available."""
        needed = Counter[FlavorResource]()
        if choice:
            for group, count in counts:
                needed.update({key: amount * count for key, amount in choice[group].charge})
        return {key: amount for key, amount in needed.items() if amount > self.available(queue, key)}

    def is_evicted(self, app: Application) -> bool:
        """Return whether Kueue is stopping the gang, so that none of its pods may start."""
        known = self.flavors.workloads.get(app.name)
        return known is not None and known.is_evicted and (bool(known.admission) or not known.is_queued)

    def why_not(self, app: Application) -> Reason | None:
        """Return the reason if flavors or their quota keep out a gang that has no way to be placed."""
        for name in self.uncovered(app):
            text = f"queue {app.queue} has no quota for {resource_name(name)}"
            return Reason(text, ReasonCode.QUOTA, queue=app.queue, resource=name)
        for pod_set in self.pod_sets(app):
            queue = self.tree[app.queue].spec
            for group, eligible in self.flavors.options(queue, pod_set).items():
                if not eligible:
                    causes = "; ".join(self.flavors.mismatch(queue, group, q.flavor, pod_set) for q in group.flavors)
                    return Reason(f"no flavor for pod set {pod_set.name}: {causes}", ReasonCode.QUOTA, queue=app.queue)
        if not self.pod_sets(app) or any(each.min_children < len(each.children) for each in app.composites):
            return None
        counts = [(group.name, group.min_member) for group in app.task_groups]
        short = [self.shortages(app.queue, choice, counts) for _, choice in self.choices(app)]
        if not short:
            return Reason("its grouped pod sets have no flavor in common", ReasonCode.QUOTA, queue=app.queue)
        least = dict(sorted((item for each in short for item in each.items()), reverse=True))
        figures = [(*key, needed, self.available(app.queue, key)) for key, needed in sorted(least.items())]
        if not figures:
            return None
        causes = "; ".join(
            f"needs {resource_name(r)} {show(r, needed)} of flavor {flavor}, {show(r, room)} available"
            for flavor, r, needed, room in figures
        )
        text = f"too little quota in queue {app.queue}: {causes}"
        text += "" if all(short) else "; with other flavors, the nodes have no room"
        _, resource, needed, room = figures[0]
        return Reason(text, ReasonCode.QUOTA, queue=app.queue, resource=resource, needed=needed, available=room)

    def rows(self, gangs: Sequence[GangClass], charges: Sequence[Charge]) -> Iterator[Limit]:
        """Yield the rows that can bind. ``charges[t]`` is what a pod of class t reserves. Raises ProblemTooLarge."""
        uses: dict[FlavorResource, Counter[int]] = {}
        for g, gang in enumerate(gangs):
            for t, count in gang.pods:
                for key, amount in charges[t]:
                    if amount:
                        uses.setdefault(key, Counter())[g] += amount * count
        for key, used in sorted(uses.items()):
            demand = _demand(gangs, used)
            for name, node in self.tree.items():
                if _peak(node, key, demand) > (room := _headroom(node, key)):
                    for queues, unlent in _sums(node, key, demand):
                        row = {g: amount for g, amount in used.items() if gangs[g].queue in queues}
                        yield from binding_rows(gangs, {f"{name}: {key[1]} of flavor {key[0]}": (row, room + unlent)})


def _headroom(node: QuotaNode, key: FlavorResource) -> int:
    return max(node.ceiling.get(key, UNLIMITED) - node.usage[key], 0)


def _demand(gangs: Sequence[GangClass], used: Mapping[int, int]) -> Counter[str]:
    """Return the most that the gangs of each queue can reserve. The ways of one family exclude each other."""
    largest, demand = Counter[int](), Counter[str]()
    for g, amount in used.items():
        family = -1 - g if gangs[g].extra else gangs[g].family
        more = max(amount * gangs[g].count - largest[family], 0)
        largest[family] += more
        demand[gangs[g].queue] += more
    return demand


def _peak(node: QuotaNode, key: FlavorResource, demand: Counter[str]) -> int:
    """Return by how much the usage of ``node`` can grow at most."""
    return demand[node.spec.name] + sum(_passed_up(child, key, demand) for child in node.children)


def _passed_up(node: QuotaNode, key: FlavorResource, demand: Counter[str]) -> int:
    return max(min(_peak(node, key, demand), _headroom(node, key)) - node.unlent_free(key), 0)


def _sums(node: QuotaNode, key: FlavorResource, demand: Counter[str]) -> list[Form]:
    """The usage of ``node`` grows by the largest of these sums: the new usage of some queues, less a constant.

    A child passes up max(0, its growth - its unlent quota), so a lending limit doubles the number of sums.
    """
    sums = [(frozenset({node.spec.name}), 0)]
    for child in node.children:
        if _passed_up(child, key, demand):
            unlent, below = child.unlent_free(key), _sums(child, key, demand)
            if len(sums) * (len(below) + bool(unlent)) > MAX_FORMS:
                what = f"{resource_name(key[1])} of flavor {key[0]}"
                raise ProblemTooLarge(f"cohort {node.spec.name!r}: too many queues with a lendingLimit wait for {what}")
            sums = [(a | b, m + n + unlent) for a, m in sums for b, n in below] + (sums if unlent else [])
    return sums
