"""Proves that Workloads start in every run, so that only the others need a search.

Look at a state in which all work that can finish has finished. Only services hold nodes there, and admitted Workloads
that lack a pod. One whose pods all find a node beside those is not among them, and removing it may clear others. A
Workload that also finds quota beside all that remain is sure to start.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.support import unhealthy_nodes
from gangproof.analysis.verification.suspects import Proof, Suspects
from gangproof.systems.kueue.contest import Entry
from gangproof.systems.kueue.room import QuotaRoom, Rival
from gangproof.systems.kueue.rules import KueueRules
from reference.cluster.controller import Needs
from reference.cluster.flavor_quota import FlavorResource, QuotaNode
from reference.cluster.settings.kueue import PreemptionPolicy, Workload
from reference.dynamics import Model
from reference.framework.scores import HOSTNAME


class KueueCounting(Proof):
    """The proof for one snapshot. ``starts_alone`` runs both schedulers on one gang beside the services."""

    def __init__(self, rules: KueueRules, model: Model, starts_alone: Callable[[str], bool]) -> None:
        self._rules, self._contest, self._model, self._starts_alone = rules, rules.contest, model, starts_alone
        self._gangs, self._services = model.snapshot.gangs, rules.inventory.services
        self._entries = {
            name: each
            for name, each in self._contest.entries.items()
            if each.is_victim
            or name in self._services
            or self._gangs[name].workload not in model.snapshot.running
            or model.controllers.progress.has_pods_to_run(model.snapshot, self._gangs[name].workload)
        }
        config = self._contest.settings.pods_ready
        self._blocks = config is not None and config.block_admission

    def suspects(self, blocked: Collection[str] = ()) -> Suspects:
        """Return the gangs that the proof does not clear, given that those in ``blocked`` may never start."""
        stuck = self._stuck(blocked)
        refused = self._not_admitted(stuck)
        waiting = [name for name in self._rules.inventory.left if name in self._entries]
        holders = {self._gangs[name].workload for name in stuck if self._may_hold(name)}
        # A new Workload is admitted only while all others are ready, which a RayJob is without its submitter.
        if self._blocks and all(self._model.workloads[name].kind != "RayJob" for name in holders):
            old = {
                self._gangs[n].workload
                for n in stuck
                if self._entries[n].rival.has_quota or not self._entries[n].workload
            }
            holders = (
                holders if holders & old & {self._gangs[n].workload for n in waiting} else set(sorted(holders)[:1])
            )
        return Suspects(
            tuple(name for name in waiting if name in stuck or name in refused),
            tuple(name for name in waiting if name in stuck),
            tuple(sorted(holders)),
        )

    def _may_hold(self, name: str) -> bool:
        """Return whether it can have some pods and still be unable to finish."""
        entry, workload = self._entries[name], self._model.workloads[self._gangs[name].workload]
        is_single = sum(each.count for each in entry.rival.pods) == 1 and len(workload.gangs) == 1 and not workload.pods
        is_independent = not entry.app.is_gang and not workload.kind and workload.may_need is Needs.ANY_POD
        return not is_single and not (is_independent and not (entry.is_victim and len(entry.rival.pods) > 1))

    def _stuck(self, forced: Collection[str]) -> dict[str, Collection[int]]:
        """Return the gangs that may be admitted and never get a pod that they need, with those pod sets."""
        entries, admission = self._entries, self._model.admission
        unsure = {*forced, *(n for n, e in entries.items() if not e.is_understood or admission.quotas_of(n))}
        stuck: dict[str, Collection[int]] = {name: range(len(each.rival.pods)) for name, each in entries.items()}
        for name in entries.keys() - unsure:
            if self._is_too_large(entries[name]):
                del stuck[name]
        while True:
            rivals = list(self._rivals(stuck, unsure))
            room = QuotaRoom(self._contest.room, rivals)
            after = {
                n: own if n in unsure else self._blockable(entries[n], own, room, rivals) for n, own in stuck.items()
            }
            after = {name: own for name, own in after.items() if own}
            if {n: len(own) for n, own in after.items()} == {n: len(own) for n, own in stuck.items()}:
                return after
            stuck = after

    def _rivals(self, stuck: dict[str, Collection[int]], unsure: Collection[str]) -> Iterator[Rival]:
        for name, entry in self._entries.items():
            is_alone = len(self._model.workloads[self._gangs[name].workload].gangs) == 1
            if name in self._services or not is_alone or (name in unsure and self._may_hold(name)):
                yield entry.rival
            elif name in stuck and self._may_hold(name):
                yield replace(entry.rival, lacks=stuck[name])
        # The bound pods of a job without gang scheduling are not in the gang of its waiting ones.
        for name in {self._gangs[name].workload for name in stuck}:
            if pods := [self._model.snapshot.others[pod][1] for pod in self._model.workloads[name].pods]:
                yield self._rules.as_rival(name, pods)

    def _blockable(
        self, entry: Entry, indices: Collection[int], room: QuotaRoom, rivals: list[Rival]
    ) -> Collection[int]:
        name = entry.app.name
        if self._rules.keeps_its_nodes(entry):
            return ()
        if self._rules.has_rules(entry):
            return () if self._fits_with_rules(entry, rivals) else indices
        if self._blocks and entry.workload and not entry.rival.has_quota:
            others = (self._entries.get(each.name) for each in rivals)
            near = [
                r
                for r, e in zip(rivals, others, strict=True)
                if not (e and e.workload) or r.has_quota or r.name == name or r.name in self._services
            ]
            room = QuotaRoom(self._contest.room, near)
        is_counted, pods = name in self._services, entry.rival.pods
        return [
            i
            for i in indices
            if not all(room.has_node(pods[i].request, nodes, is_counted=is_counted) for _, nodes in pods[i].choices)
        ]

    def _fits_with_rules(self, entry: Entry, rivals: list[Rival]) -> bool:
        """Rules between pods and topology leave only the bounds that ignore quota."""
        room, name = self._contest.room, entry.app.name
        if any(len({nodes for _, nodes in each.choices}) > 1 for each in entry.rival.pods):
            return False
        if any(each.name not in self._entries for each in rivals):
            return False
        claims = [room.claim(each.name) for each in rivals]
        if not entry.has_topology and not entry.app.composites and not room.short_of_nodes([room.claim(name)], claims):
            return True
        is_uniform = len({(each.request, each.choices[0][1]) for each in entry.rival.pods if each.choices}) == 1
        return (
            is_uniform
            and all(each.name == name for each in rivals)
            and self._is_waiting(name)
            and self._starts_alone(name)
        )

    def _is_waiting(self, name: str) -> bool:
        return name in self._rules.inventory.left and not self._gangs[name].has_started

    def _is_too_large(self, entry: Entry) -> bool:
        """Return whether no quota ever admits it."""
        if entry.workload is None or entry.workload.admission:
            return False
        queue, flavors = self._contest.tree[entry.workload.queue], self._contest.flavors
        covered = {name for group in queue.spec.resource_groups for name in group.resources}
        for pod_set in (each for each in entry.workload.pod_sets if each.min_count):
            charged = flavors.charged(queue.spec, pod_set.request)
            if charged.keys() - covered:
                return True
            for group, options in flavors.options(queue.spec, pod_set).items():
                asked = {name: charged.get(name, 0) * pod_set.min_count for name in group.resources}
                if not any(all(n <= queue.capacity((f.name, name)) for name, n in asked.items()) for f in options):
                    return True
        return False

    def _not_admitted(self, stuck: Collection[str]) -> set[str]:
        """Return the gangs that may find no quota while the ``stuck`` ones and the services keep theirs."""
        contest, tree = self._contest, self._contest.tree
        managed = {name: (each, each.workload) for name, each in self._entries.items() if each.workload}
        keeping = {
            name: contest.most_usage(workload, may_change=each.is_victim)
            for name, (each, workload) in managed.items()
            if name in stuck or name in self._services
        }
        keeping |= {
            n: contest.most_usage(contest.workloads[n]) for n in contest.held if not contest.workloads[n].admission
        }
        for name, usage in keeping.items():
            tree[contest.workloads[name].queue].charge(usage)
        refused = set()
        for name, (entry, workload) in managed.items():
            own = keeping.get(name, Counter())
            tree[workload.queue].charge(own, -1)
            if entry.needs_admission and not self._finds_quota(entry):
                refused.add(name)
            tree[workload.queue].charge(own)
        may_time_out = bool(contest.settings.pods_ready and (stuck or contest.held))
        looping = {root for root in self._may_loop() if may_time_out or contest.may_begin_to_preempt(root)}
        for name, usage in keeping.items():
            tree[contest.workloads[name].queue].charge(usage, -1)
        others = {*stuck, *self._services.intersection(self._entries), *contest.held}
        refused |= {n for n, (each, _) in managed.items() if n not in refused and self._may_lack_a_domain(n, others)}
        closed = self._closed([managed[name] for name in refused]) | looping
        is_blocked = self._blocks and bool(contest.held or managed.keys() & set(stuck))
        for name, (entry, workload) in managed.items():
            if entry.needs_admission and (is_blocked or not closed.isdisjoint(tree[workload.queue].path())):
                refused.add(name)
        return refused

    def _may_lack_a_domain(self, name: str, staying: set[str]) -> bool:
        """With a topology, Kueue admits a Workload only if a domain has room."""
        entry = self._entries[name]
        if not (entry.has_topology and entry.needs_admission and self._is_waiting(name)):
            return False
        return bool(staying - {name}) or not (self._fits_anywhere(entry) or self._starts_alone(name))

    def _closed(self, refused: list[tuple[Entry, Workload]]) -> set[QuotaNode]:
        """The head of a StrictFIFO queue keeps its queue waiting, and the free quota of its cohort reserved."""
        contest, tree = self._contest, self._contest.tree
        heads = [(workload, self._is_too_large(entry)) for entry, workload in refused]
        heads += [(contest.workloads[n], False) for n in contest.held if not contest.workloads[n].admission]
        strict = [(each, is_large) for each, is_large in heads if tree[each.queue].spec.strict_fifo]
        return {tree[each.queue] if is_large else contest.root(each) for each, is_large in strict}

    def _fits_anywhere(self, entry: Entry) -> bool:
        """Return whether it asks for no domain, and each of its pods finds a node wherever its others are."""
        assert entry.workload is not None
        contest, pod_sets = self._contest, entry.workload.pod_sets
        spec, room = contest.tree[entry.workload.queue].spec, QuotaRoom(contest.room, [entry.rival])
        if not self._rules.keeps_its_nodes(entry) or any(s.topology for s in pod_sets) or spec.resource_groups[1:]:
            return False
        choices = ((each.request, nodes) for each in entry.rival.pods for _, nodes in each.choices)
        return all(room.has_node(request, nodes & self._in_topology, is_counted=True) for request, nodes in choices)

    @cached_property
    def _in_topology(self) -> frozenset[str]:
        """The ready nodes that have the labels of every Topology."""
        cluster = self._rules.inventory.cluster
        levels = {level for each in self._contest.settings.flavors for level in each.levels} - {HOSTNAME}
        labelled = frozenset(n.name for n in cluster.nodes if n.schedulable and levels <= n.labels.keys())
        return labelled.difference(unhealthy_nodes(cluster))

    def _finds_quota(self, entry: Entry) -> bool:
        """Each pod set needs a flavor with room for all pod sets that may choose it, since Kueue does not backtrack."""
        assert entry.workload is not None
        contest, workload = self._contest, entry.workload
        queue = contest.tree[workload.queue]
        if self._is_too_large(entry) or not queue.spec.active or not workload.is_queued:
            return False
        pod_sets = (
            workload.pod_sets if workload.pod_sets[1:] else [replace(s, count=s.min_count) for s in workload.pod_sets]
        )
        usage: Counter[FlavorResource] = contest.most_usage(replace(workload, admission=(), pod_sets=tuple(pod_sets)))
        is_grouped = any(each.topology and each.topology.group for each in pod_sets)
        passes_over = queue.spec.prefer_preemption and not contest.settings.prefers_viable_flavors
        for pod_set in pod_sets:
            for group, options in contest.flavors.options(queue.spec, pod_set).items():
                fits = [queue.fits({(f.name, r): usage[f.name, r] for r in group.resources}) for f in options]
                if not any(fits) or ((passes_over or is_grouped) and not all(fits)):
                    return False
        return True

    def _may_loop(self) -> set[QuotaNode]:
        """Return the cohorts whose evictions are not proved to end. ``tree`` has the quota that is never released.

        A queue loses its Workloads to others only while it borrows, the most important one last. So that one finishes
        if each of them fits the nominal quota, and a loop needs a queue of another kind: a borrower.

        Priorities alone end no loop, because a preemptor need not get the quota that it frees. It is sure to only if it
        stays within its nominal quota and may evict whatever borrows. So a loop also needs a second borrower that
        reclaims, or borrowed quota that is never released.
        """
        if self._rules.evictions_end():
            return set()
        contest, borrowers = self._contest, set[QuotaNode]()
        for workload in filter(None, (entry.workload for entry in self._entries.values())):
            queue, usage = contest.tree[workload.queue], contest.most_usage(workload, may_change=True)
            if any(queue.borrows(key, amount) for key, amount in usage.items() if amount):
                borrowers.add(queue)
        counts = Counter(queue.path()[-1] for queue in borrowers)
        rivals = {queue.path()[-1] for queue in borrowers if _may_reclaim_in_vain(queue)}
        roots = {root for root in rivals if counts[root] > 1} | set(filter(_has_lasting_borrower, counts))
        return roots & contest.crowded


def _may_reclaim_in_vain(borrower: QuotaNode) -> bool:
    """Return whether a borrower can evict for a Workload that then loses the quota again, or never gets it."""
    spec = borrower.spec
    if spec.reclaim_within_cohort in (PreemptionPolicy.NEVER, PreemptionPolicy.ANY):
        return spec.reclaim_within_cohort is PreemptionPolicy.ANY
    return spec.borrow_within_cohort is not PreemptionPolicy.NEVER or len(borrower.path()) > 2


def _has_lasting_borrower(root: QuotaNode) -> bool:
    """Return whether a cohort that reclaims has lent quota that is never released."""
    queues = list(root.walk())
    reclaims = any(queue.spec.reclaim_within_cohort is not PreemptionPolicy.NEVER for queue in queues)
    return reclaims and any(queue.borrows(key) for queue in queues if not queue.children for key in queue.usage)
