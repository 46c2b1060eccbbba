"""The Workloads that can compete for quota and nodes in some run: those that wait, and those that they may evict."""

import itertools
from collections import Counter
from collections.abc import Container, Hashable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.inventory import Inventory
from gangproof.analysis.verification.node_supply import UNLIMITED
from gangproof.systems.kueue.room import Pods, Rival
from reference.cluster import PODS, Application, GangState, Node, Resources, RunningPod, TaskGroup
from reference.cluster.flavor_quota import FlavorResource, QuotaNode, quota_tree, usage_of
from reference.cluster.flavors import Flavors, with_flavors
from reference.cluster.settings.kueue import KueueSettings, PodSet, PreemptionPolicy, ResourceFlavor, Workload
from reference.framework.scores import HOSTNAME
from reference.schedulers.kueue.policy import is_queued_despite

_MAX_CHOICES: Final = 64


@dataclass(frozen=True, slots=True)
class Entry:
    """One gang. ``workload`` is None if Kueue does not manage it."""

    app: Application
    workload: Workload | None
    rival: Rival
    is_victim: bool
    needs_admission: bool
    is_pinned: bool
    """Whether Kueue reserves its nodes together with its quota."""
    has_topology: bool
    is_understood: bool
    """False if ``rival`` leaves out some choices of flavors."""


class Contest:
    """``tree`` is charged with the quota that is never released."""

    def __init__(self, inventory: Inventory) -> None:
        cluster = inventory.cluster
        self.inventory, self.settings = inventory, cluster.settings.kueue or KueueSettings()
        self.flavors, self.tree = Flavors(self.settings), quota_tree(self.settings.queues)
        self.workloads = {
            n: w for n, w in self.flavors.workloads.items() if n in inventory.gangs and w.queue in self.tree
        }
        unknown = (app for name, app in inventory.left.items() if name not in self.workloads and app.queue in self.tree)
        self.workloads |= {app.name: self.flavors.workload(app) for app in unknown}
        holds = ((w, hold) for name, w in self.workloads.items() if (hold := inventory.gangs[name].hold))
        self.held = [w.name for w, hold in holds if w.admission or (w.is_queued and is_queued_despite(hold))]
        """The gangs on hold that have quota or may get it, and then keep it."""
        self.apart = {
            name for name, app in inventory.left.items() if name not in self.workloads and self._is_apart(app)
        }
        """The unmanaged gangs that can evict no pod, whatever their priority."""
        self.victims = self._victims()
        evicted = {name: self._requeued(name) for name in self.victims}
        variant = replace(
            cluster,
            applications=tuple((inventory.left | evicted).values()),
            running=tuple(pod for pod in cluster.running if pod.application not in evicted),
            statuses=tuple(
                replace(g, definition=evicted[n], state=GangState.WAITING, succeeded=0) if n in evicted else g
                for n, g in inventory.gangs.items()
            ),
        )
        self.room = Room(Inventory(variant) if evicted else inventory)
        self.entries = {app.name: self._entry(app) for app in variant.applications}
        for name in {*inventory.staying, *self.held} - self.entries.keys():
            if workload := self.workloads.get(name):
                self.tree[workload.queue].charge(usage_of(workload.admission))

    def _is_apart(self, app: Application) -> bool:
        """Return whether no pod of a lower priority is on a node that it can use, or can get there."""
        priority = max([app.priority, *(each.priority for each in app.task_groups if each.priority is not None)])
        return not any(
            lowest < priority
            and node.admits(pods.constraints)
            and node.counted(pods.pod_resource).fits_in(node.capacity)
            for node, lowest in self._lowest_priorities
            for pods in app.task_groups
        )

    @cached_property
    def _lowest_priorities(self) -> list[tuple[Node, int]]:
        """Each node with the lowest priority of the pods that it has or admits, under any flavor."""
        cluster = self.inventory.cluster
        bound, added = (*cluster.running, *cluster.foreign), [t for f in self.settings.flavors for t in f.tolerations]
        kinds = {(pod.constraints, pod.priority) for pod in bound if not pod.is_pinned}
        for pod_set in (each for workload in self.workloads.values() for each in workload.pod_sets):
            kinds.add(
                (
                    replace(pod_set.constraints, tolerations=(*pod_set.constraints.tolerations, *added)),
                    pod_set.pod_priority,
                )
            )
        for app in (app for app in cluster.applications if app.name not in self.workloads):
            kinds.update((g.constraints, app.priority if g.priority is None else g.priority) for g in app.task_groups)
        ordered = sorted(kinds, key=lambda kind: kind[1])
        lowest = {n.name: next((p for rules, p in ordered if n.admits(rules)), UNLIMITED) for n in cluster.nodes}
        for pod in (pod for pod in bound if pod.node in lowest):
            lowest[pod.node] = min(lowest[pod.node], pod.priority)
        return [(node, lowest[node.name]) for node in cluster.nodes]

    def root(self, workload: Workload) -> QuotaNode:
        """Return the top cohort of the Workload's queue, or that queue."""
        return self.tree[workload.queue].path()[-1]

    def most_usage(self, workload: Workload, *, may_change: bool = False) -> Counter[FlavorResource]:
        """Return the quota that it may hold in each flavor, whichever it gets."""
        usage = usage_of(workload.admission)
        if workload.admission and not may_change:
            return usage
        spec, possible = self.tree[workload.queue].spec, Counter[FlavorResource]()
        for pod_set in workload.pod_sets:
            charged = self.flavors.charged(spec, pod_set.request)
            for group, options in self.flavors.options(spec, pod_set).items():
                possible.update(
                    {(f.name, r): charged.get(r, 0) * pod_set.count for f in options for r in group.resources}
                )
        return usage | possible

    @cached_property
    def crowded(self) -> set[QuotaNode]:
        """The cohorts whose quota may not have room for all their Workloads at once."""
        tree = quota_tree(self.settings.queues)
        present = [
            w for w in self.workloads.values() if w.admission or w.name in self.inventory.left or w.name in self.held
        ]
        usages = [(each, self.most_usage(each)) for each in present]
        for each, usage in usages:
            tree[each.queue].charge(usage)
        return {self.root(each) for each, usage in usages if any(tree[each.queue].available(key) < 0 for key in usage)}

    def may_begin_to_preempt(self, root: QuotaNode) -> bool:
        """Return whether a cohort can have a first preemption. Only a Workload that waits now can cause that."""
        if self.settings.fair_sharing or any(child.children for child in root.children):
            return True
        members = [each for each in self.workloads.values() if self.root(each) is root]
        for own in (each for each in members if each.is_evicted or not each.admission):
            spec = self.tree[own.queue].spec
            if spec.reclaim_within_cohort is not PreemptionPolicy.NEVER:
                if spec.borrow_within_cohort is not PreemptionPolicy.NEVER or not self._must_borrow(own):
                    return True
            peers = (each for each in members if each.queue == own.queue and each is not own)
            if any(self._policy_allows(own, each) for each in peers):
                return True
        return False

    def _must_borrow(self, workload: Workload) -> bool:
        """Return whether its smallest admission exceeds the nominal quota of a resource, summed over all flavors."""
        queue, excess = self.tree[workload.queue], Counter[str]()
        for pod_set in workload.pod_sets:
            charged = self.flavors.charged(queue.spec, pod_set.request)
            excess.update({name: amount * pod_set.min_count for name, amount in charged.items()})
        for flavor, resource in self.most_usage(workload, may_change=True):
            excess[resource] -= queue.nominal.get((flavor, resource), 0)
        return not workload.admission and bool(+excess)

    def _victims(self) -> list[str]:
        """Return the batch Workloads with quota that a waiting one, or one of its victims, may preempt."""
        gangs, found = self.inventory.gangs, set[str]()
        admitted = {
            n: w
            for n, w in self.workloads.items()
            if w.admission and n not in self.held and n not in self.inventory.services
        }
        queue = [
            w for n, w in self.workloads.items() if not w.admission and (n in self.inventory.left or n in self.held)
        ]
        found.update(name for name, each in admitted.items() if each.is_evicted)
        found.update(self._outranked(admitted))
        if self.settings.pods_ready:
            found.update(admitted.keys() & self.inventory.left.keys())
        queue += [admitted[name] for name in found]
        seen: set[Hashable] = set()
        while queue:
            own = queue.pop()
            spec, root, priority = self.tree[own.queue].spec, self.root(own), gangs[own.name].definition.priority
            if (
                spec.within_cluster_queue is spec.reclaim_within_cohort is PreemptionPolicy.NEVER
                or root not in self.crowded
            ):
                continue
            keys = self.most_usage(own, may_change=True).keys()
            if (reach := (own.queue, priority, frozenset(keys))) in seen:
                continue
            seen.add(reach)
            new = [n for n, other in admitted.items() if n not in found and self._may_preempt(own, other, keys)]
            found.update(new)
            queue += (admitted[name] for name in new)
        return sorted(name for name in found if gangs[name].definition.task_groups)

    def _may_preempt(self, own: Workload, other: Workload, wanted: Container[tuple[str, str]]) -> bool:
        """Return whether its queue's policy lets ``own`` preempt ``other`` for a ``wanted`` flavor and resource."""
        held = ((flavor, resource) for each in other.admission for resource, flavor in each.flavors)
        return self._policy_allows(own, other) and any(key in wanted for key in held)

    def _policy_allows(self, own: Workload, other: Workload) -> bool:
        spec, gangs = self.tree[own.queue].spec, self.inventory.gangs
        policy = spec.within_cluster_queue if other.queue == own.queue else spec.reclaim_within_cohort
        if policy is PreemptionPolicy.NEVER or self.root(other) is not self.root(own):
            return False
        limit = gangs[own.name].definition.priority + (policy is PreemptionPolicy.LOWER_OR_NEWER_EQUAL_PRIORITY)
        return policy is PreemptionPolicy.ANY or gangs[other.name].definition.priority < limit

    def _outranked(self, admitted: Mapping[str, Workload]) -> list[str]:
        """Return the Workloads of which kube-scheduler may evict some pods, and leave the others waiting for them."""
        preemptors = (app for name, app in self.inventory.left.items() if app.can_preempt and name not in self.apart)
        own = (self.workloads.get(app.name) or app for app in preemptors)
        ranks = ([s.pod_priority for s in w.pod_sets] if isinstance(w, Workload) else [w.priority] for w in own)
        highest = max(itertools.chain.from_iterable(ranks), default=-UNLIMITED)
        several = (each for each in admitted.values() if sum(s.count for s in each.pod_sets) > 1)
        return [each.name for each in several if any(s.pod_priority < highest for s in each.pod_sets)]

    def _requeued(self, name: str) -> Application:
        app, pod_sets = self.inventory.gangs[name].definition, self.workloads[name].pod_sets
        own = {group: each.constraints for each in pod_sets for group in each.task_groups}
        spec, groups = self.tree[app.queue].spec, []
        for group in app.task_groups:
            pod_set = next((each for each in pod_sets if group.name in each.task_groups), None)
            options = [f for each in self.flavors.options(spec, pod_set).values() for f in each] if pod_set else []
            if pod_set and len(set(options)) > 1:  # the nodes of any of them
                tolerations = (*own[group.name].tolerations, *(each for f in options for each in f.tolerations))
                group = replace(group, constraints=replace(own[group.name], tolerations=tolerations))
            groups.append(group)
        return replace(app, task_groups=tuple(groups))

    def _entry(self, app: Application) -> Entry:
        name, workload = app.name, self.workloads.get(app.name)
        bound = [
            Pods(size, count, count, (({}, frozenset({node})),))
            for (size, node), count in Counter((p.resources, p.node) for p in self._odd_pods(name, workload)).items()
        ]
        if workload is None:
            own = [
                Pods(g.pod_resource, g.max_pods, g.max_pods, (({}, self._large_enough(g)),)) for g in app.task_groups
            ]
            has_settings = self.inventory.cluster.settings.kueue is not None  # otherwise any queue has a quota
            return Entry(
                app,
                workload=None,
                rival=Rival(name, None, [*own, *bound]),
                is_victim=False,
                needs_admission=False,
                is_pinned=False,
                has_topology=False,
                is_understood=has_settings,
            )
        workload, is_victim = self.flavors.workload(app), name in self.victims
        choices = [
            list(itertools.islice(self._choices(workload, each, is_victim), _MAX_CHOICES)) for each in workload.pod_sets
        ]
        pods = [self._pods(workload, each, own) for each, own in zip(workload.pod_sets, choices, strict=True)]
        levels = [[f.levels for f in choice.values() if f.levels] for own in choices for choice in own]
        return Entry(
            app,
            workload=workload,
            rival=Rival(name, self.tree[workload.queue], [*pods, *bound], has_quota=bool(workload.admission)),
            is_victim=is_victim,
            needs_admission=is_victim or not workload.admission,
            is_pinned=bool(levels) and all(any(each[-1] == HOSTNAME for each in own) for own in levels),
            has_topology=any(levels),
            is_understood=all(len(own) < _MAX_CHOICES for own in choices),
        )

    def _large_enough(self, pods: TaskGroup) -> frozenset[str]:
        eligible = self.room.filters.eligible(pods.constraints)
        nodes = (node for node in self.inventory.cluster.nodes if node.name in eligible)
        return (
            eligible if any(node.counted(pods.pod_resource).fits_in(node.capacity) for node in nodes) else frozenset()
        )

    def _odd_pods(self, name: str, workload: Workload | None) -> Iterator[RunningPod]:
        """Yield the bound pods that no pod set describes, as when a webhook has added a container."""
        sizes = {group: _pod(each) for each in (workload.pod_sets if workload else ()) for group in each.task_groups}
        return (pod for pod in self.inventory.pods.get(name, ()) if sizes.get(pod.task_group) != pod.resources)

    def _choices(self, workload: Workload, pod_set: PodSet, is_victim: bool) -> Iterator[dict[str, ResourceFlavor]]:
        for each in workload.admission:
            if each.name == pod_set.name:
                yield {resource: self.flavors[flavor] for resource, flavor in each.flavors}
        if is_victim or not workload.admission:
            options = self.flavors.options(self.tree[workload.queue].spec, pod_set)
            for chosen in itertools.product(*options.values()):
                yield {r: flavor for group, flavor in zip(options, chosen, strict=True) for r in group.resources}

    def _pods(self, workload: Workload, pod_set: PodSet, choices: list[dict[str, ResourceFlavor]]) -> Pods:
        request, charged = _pod(pod_set), self.flavors.charged(self.tree[workload.queue].spec, pod_set.request)
        bound = frozenset(
            p.node for p in self.inventory.pods.get(workload.name, ()) if p.task_group in pod_set.task_groups
        )
        left, found = self.inventory.left.get(workload.name), list[tuple[dict[str, str], frozenset[str]]]()
        waiting = [each for each in left.task_groups if each.name in pod_set.task_groups] if left else []
        for choice in choices:
            flavors = {r: flavor.name for r, flavor in choice.items() if charged.get(r) == request.amount(r)}
            rules = with_flavors(pod_set.constraints, pod_set, dict.fromkeys(choice.values()))
            if workload.admission and not found and len(waiting) == 1:  # its flavor may have changed since
                rules = waiting[0].constraints
            found.append((flavors, self.room.filters.eligible(rules)))
        least = min([pod_set.min_count, *(each.count for each in workload.admission if each.name == pod_set.name)])
        return Pods(request, pod_set.count, least, tuple(found), bound)


def _pod(pod_set: PodSet) -> Resources:
    return pod_set.request + Resources({PODS: 1})
