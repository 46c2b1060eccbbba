"""Builds the solver's question: would these pending gangs fit, if the started gangs had been given other nodes?

A policy's choice of nodes is to blame only if another choice does better with the same gangs. So the question is about
a *turn*, a moment in the policy's run. The gangs that have pods by then become waiting gangs again, with exactly that
many pods, and the pending gangs of interest are added. Later gangs are left out.

For example, a policy starts ``a`` and ``b``, fails on ``c``, and starts ``d``. The question for the turn of ``c`` is a
cluster in which ``a``, ``b`` and ``c`` wait. If the solver starts all three, ``as_whole`` turns its answer into a
placement of the whole input, in which ``d`` is pending because its turn comes later.

A *cell* is an ``Assignment``: the pods of one task group on one node.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from reference.cluster import NOTHING, Application, Assignment, Cluster, Placement, Queue, Resources
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import KueueSettings
from reference.cluster.status import required_pods
from reference.validate import validate
from reference.validate.evictions import after_evictions
from reference.validate.flavors import with_flavor_labels
from solver_placement.answer import left_out
from solver_placement.classes.options import groups_below
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.turns import DecisionOrder, Turn, cells_by_gang
from solver_placement.reservations import with_reservations


class Repacking:
    """A valid placement, as the gangs that it has ``started`` in order and those that it leaves ``pending``."""

    def __init__(self, baseline: Baseline, order: DecisionOrder) -> None:
        self._snapshot = baseline.snapshot
        placement = baseline.placement
        self.placement = placement
        # Kueue charges a reservation only to a gang that the cluster lists, and a question leaves gangs out.
        self.cluster = replace(baseline.cluster, statuses=tuple(baseline.cluster.gangs().values()))
        self.within_shares = _within_shares(self.cluster, placement, order.unused_shares)
        """That cluster, with each queue limited to its fair share."""
        self.gangs = {gang.name: gang for gang in self.cluster.applications}
        admitted = set(placement.admitted)
        self.started = [name for name in order.gangs if name in admitted]
        self.pending = [name for name in order.gangs if name in self.gangs and name not in admitted]
        self.cells = cells_by_gang(placement.assignments)
        """By gang."""
        grown = (
            name for name in self.started if _pod_counts(self.cells[name]).total() > required_pods(self.gangs[name])
        )
        self.end = Turn(started=len(self.started), grown=frozenset(grown))
        """The turn after all decisions, with nothing held by pending gangs."""
        self._kept = {name: _with_pods(self.gangs[name], self.cells[name]) for name in self.started}
        """Each started gang, with all the pods that it got as its minimum."""
        self._with_spare_quota = self._reserving_more_than_placed()

    def question(
        self, turn: Turn, weights: Mapping[str, int], kept_weight: int | None, *, keeps_shares: bool = True
    ) -> tuple[Cluster, Placement | None]:
        """Return a cluster with the pending gangs of ``weights`` and the gangs that have pods at ``turn``.

        The latter have ``kept_weight``, or else their own. Their placement is returned too, if it is valid there.
        """
        started = self.started[: turn.started]
        held = cells_by_gang(cell for cell in turn.held_pods if cell.application in self.gangs)
        at_minimum = self.end.grown - turn.grown  # elastic gangs that get their further pods only later
        kept = [self.gangs[name] if name in at_minimum else self._kept[name] for name in started]
        kept += [_with_pods(self.gangs[name], held[name]) for name in sorted(held)]
        kept = [replace(gang, weight=kept_weight or gang.weight) for gang in kept if gang.task_groups]
        waiting = [replace(self.gangs[name], weight=weight) for name, weight in weights.items()]

        names = {gang.name for gang in kept}
        # The solver may choose other Kueue flavors for a gang, unless it holds quota for pods that are not placed.
        pinned = (turn.quota_holders & self.gangs.keys()) | (self._with_spare_quota & names)
        cluster = self._with_victims(self.within_shares if keeps_shares else self.cluster, turn.victims)
        cluster = self._with_gangs(cluster, [*kept, *waiting], pinned)
        choosing = names - pinned
        start = Placement(
            assignments=tuple(sorted(cell for name in names for cell in held.get(name) or self.cells[name])),
            admitted=tuple(sorted(names)),
            pending=dict.fromkeys(sorted(weights), left_out(proven=False)),
            flavors=tuple(flavor for flavor in self.placement.flavors if flavor.application in choosing),
        )
        return cluster, None if validate(cluster, start) else start

    def as_whole(self, answer: Placement, turn: Turn, added: Collection[str] = ()) -> Placement:
        """Return the solver's answer to a part of the input as a placement of all of it."""
        own = self.placement
        admitted = {*self.started[: turn.started], *added}.intersection(answer.admitted)
        chosen = [flavor for flavor in answer.flavors if flavor.application in admitted]
        pinned = admitted - {flavor.application for flavor in chosen}
        waiting = sorted({*own.admitted, *own.pending} - admitted)
        return Placement(
            assignments=tuple(cell for cell in answer.assignments if cell.application in admitted),
            admitted=tuple(sorted(admitted)),
            pending={gang: own.pending.get(gang, "its turn comes later") for gang in waiting},
            moves=answer.moves,
            evictions=tuple(eviction for eviction in own.evictions if eviction.victim not in turn.victims),
            flavors=tuple(sorted([*chosen, *(flavor for flavor in own.flavors if flavor.application in pinned)])),
            released=own.released,
        )

    def _with_victims(self, cluster: Cluster, victims: frozenset[str]) -> Cluster:
        """Put back the running pods that the policy evicts only after the turn."""
        if not victims:
            return cluster
        done = tuple(eviction for eviction in self.placement.evictions if eviction.victim not in victims)
        earlier = after_evictions(self._snapshot, Placement((), (), evictions=done))
        return replace(cluster, nodes=earlier.nodes, running=earlier.running, foreign=earlier.foreign)

    def _with_gangs(self, cluster: Cluster, gangs: Sequence[Application], pinned: frozenset[str]) -> Cluster:
        """Let only ``gangs`` wait. The ``pinned`` ones keep their Kueue quota, and so the nodes of those flavors."""
        reserved = tuple(flavor for flavor in self.placement.flavors if flavor.application in pinned)
        if reserved:
            flavored = Placement((), (), flavors=reserved)
            narrowed = dict(with_flavor_labels(replace(cluster, applications=tuple(gangs)), flavored))

            def on_its_flavors(gang: Application) -> Application:
                groups = tuple(narrowed.get((gang.name, group.name), group) for group in gang.task_groups)
                return replace(gang, task_groups=groups)

            gangs = [on_its_flavors(gang) for gang in gangs]
            cluster = with_reservations(cluster, reserved, ())
        system = "" if cluster.system == "volcano" else cluster.system  # its guarantees are in the maxima already
        return replace(cluster, applications=tuple(gangs), system=system)

    def _reserving_more_than_placed(self) -> frozenset[str]:
        """Return the elastic gangs that start with fewer pods than they have quota for."""
        flavors = Flavors(self.cluster.settings.kueue or KueueSettings())
        reserved = {(flavor.application, flavor.pod_set): flavor.count for flavor in self.placement.flavors}
        if not reserved:
            return frozenset()
        found = set()
        for name in self.started:
            for pod_set in flavors.workload(self.gangs[name]).pod_sets:
                placed = sum(cell.count for cell in self.cells[name] if cell.task_group in pod_set.task_groups)
                if reserved.get((name, pod_set.name), 0) > placed:
                    found.add(name)
        return frozenset(found)


def _pod_counts(cells: Iterable[Assignment]) -> Counter[str]:
    counts = Counter[str]()
    for cell in cells:
        counts[cell.task_group] += cell.count
    return counts


def _with_pods(gang: Application, cells: Iterable[Assignment]) -> Application:
    """Return the gang whose minimum is these pods."""
    counts = _pod_counts(cells)
    groups = tuple(
        replace(group, min_member=counts[group.name], size=group.size and max(group.size, counts[group.name]))
        for group in gang.task_groups
        if counts[group.name]
    )
    composites = []
    for composite in gang.composites:
        children = tuple(child for child in composite.children if counts.keys() & groups_below(gang, child))
        if children:
            composites.append(replace(composite, children=children, min_children=len(children)))
    return replace(gang, task_groups=groups, composites=tuple(composites), min_members=None)


def _within_shares(cluster: Cluster, placement: Placement, unused: Mapping[str, Mapping[str, int]]) -> Cluster:
    """Lower the maximum of each queue to its fair share, which no choice of nodes changes."""
    if not unused:
        return cluster
    used = {queue: cluster.queue_usage(queue) for queue in unused}
    cells = cells_by_gang((*placement.assignments, *placement.partial))
    for gang in cluster.applications:
        counts = _pod_counts(cells[gang.name])
        for group in gang.task_groups:
            used[gang.queue] = used.get(gang.queue, NOTHING) + group.pod_resource * counts[group.name]

    def lowered(queue: Queue) -> Queue:
        maximum = dict(queue.maximum)
        for name, left in unused.get(queue.name, {}).items():
            share = used[queue.name].amount(name) + left
            maximum[name] = min(share, maximum.get(name, share))
        return replace(queue, maximum=Resources(maximum))

    return replace(cluster, queues=cluster.queues.map(lowered))
