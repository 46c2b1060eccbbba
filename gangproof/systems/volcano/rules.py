"""What the proofs may assume about Volcano, given the cluster's actions and plugins."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Claim
from gangproof.analysis.verification.inventory import Inventory
from gangproof.analysis.verification.quotas import Quota
from gangproof.analysis.verification.rules import Rules, full_size
from reference.cluster import NOTHING, PODS, Application, Resources, User, total
from reference.schedulers.volcano.api import ROOT
from reference.schedulers.volcano.capabilities import capabilities, limits_by_leaf
from reference.schedulers.volcano.options import Options, Point
from reference.schedulers.volcano.plugins.capacity import Capacity
from reference.schedulers.volcano.plugins.gang import Gang
from reference.schedulers.volcano.plugins.overcommit import Overcommit
from reference.schedulers.volcano.plugins.plugin import Plugin
from reference.schedulers.volcano.plugins.priority import Priority
from reference.schedulers.volcano.plugins.proportion import Proportion, real_capability
from reference.schedulers.volcano.plugins.rounding import first_share
from reference.schedulers.volcano.snapshot import Snapshot


class VolcanoRules(Rules):
    """Reads the limits from a session of the reference scheduler on the empty cluster."""

    evicts_on_other_nodes = False

    def __init__(self, inventory: Inventory) -> None:
        super().__init__(inventory)
        self._settings = inventory.cluster.settings.volcano
        session = self._session = Snapshot(replace(inventory.only(), foreign=()), Options()).scheduler.open_session()
        self._actions, plugins = session.configuration.actions, session.plugins.by_class_name.values()
        self.is_atomic = any(isinstance(each, Gang) for each in session.plugins.at(Point.JOB_READY))
        self._capacity = next((each for each in plugins if isinstance(each, Capacity)), None)
        self._has_proportion = any(isinstance(each, Proportion) for each in plugins)
        self._has_overcommit = any(isinstance(each, Overcommit) for each in plugins)
        self._stored = {each.name: each for each in self._settings.pod_groups} if self._settings else {}
        guarantees = dict(total(queue.guarantee for queue in session.queues.values()))
        self._flat = {
            n: real_capability(dict(session.nodes.total), guarantees, queue) for n, queue in session.queues.items()
        }
        self._limits = limits_by_leaf(session)
        self._held = [
            name
            for name in inventory.cluster.on_hold().keys() - inventory.uncreated
            if self._queue(name) in session.queues
        ]

    def _queue(self, gang: str) -> str:
        return self._named(self.inventory.definition(gang).queue)

    def _named(self, queue: str) -> str:
        return ROOT if queue == self.inventory.cluster.queues.root.name else queue

    # Quotas and shares

    def enforces(self, queue: str, resource: str) -> bool:
        checking, queues = self._session.plugins.at(Point.ALLOCATABLE), self.inventory.cluster.queues
        path = queues.path(queue) if queues.find(queue) else (queues.root,)
        if resource == PODS:  # backfill checks no quota
            return False
        if self._capacity and self._capacity in checking:
            return self._capacity.hierarchy or path[-1].is_leaf
        guarantee = path[-1].guaranteed.amount(resource)  # a share is never below it
        is_capped = path[-1].is_leaf and guarantee <= path[-1].maximum.get(resource, guarantee)
        return is_capped and any(isinstance(each, Proportion) for each in checking)

    def has_fixed_limits(self) -> bool:
        return True

    def limits(self, queue: str, user: User) -> tuple[Quota, ...]:
        return tuple(
            Quota(name, "", Resources(limit), None) for name, limit in self._limits.get(self._named(queue), ())
        )

    def short_of_share(self, names: Collection[str]) -> set[str]:
        requests = self._requests({*names, *self._held}.difference(self.inventory.coming))
        leaves = {name: self._queue(name) for name in names}
        short = {leaf for leaf in set(leaves.values()) if not self._deserves(leaf, requests[leaf], requests)}
        return {name for name, leaf in leaves.items() if leaf in short}

    def is_regular(self, app: Application) -> bool:
        stored, queues = self._stored.get(app.name), self._session.queues
        roles = {group.name: group.role or group.name for group in app.task_groups} | dict(
            stored.roles if stored else ()
        )
        named = [roles[group.name] for group in app.task_groups if roles[group.name]]
        actions = {"backfill" if group.min_resource.is_zero() else "allocate" for group in app.task_groups}
        return (
            len(actions) == 1
            and actions.issubset(self._actions)
            and not self._pipelines_first
            and len(set(named)) == len(named)  # the predicate error cache confuses unequal pods of one role
            and queues[self._queue(app.name)].is_open
            and not app.all_topology
        )

    def may_reserve(self, name: str) -> bool:
        """backfill keeps the nodes of a job that is not ready until the session ends."""
        app = self.inventory.left[name]
        return self._pipelines_first or (app.members > 1 and any(g.min_resource.is_zero() for g in app.task_groups))

    @cached_property
    def _pipelines_first(self) -> bool:
        """Before allocate, an evicting action can pipeline a job in every session, beside pods that never leave."""
        first = next((each for each in self._actions if each in ("allocate", "preempt", "reclaim")), "allocate")
        return first != "allocate" and bool(self.inventory.holders or self.inventory.services)

    def capabilities(self) -> dict[str, Mapping[str, int]]:
        """Return the limit that the plugins enforce on each queue."""
        return capabilities(self.inventory.cluster)

    def _by_queue(self, sizes: Iterable[tuple[str, Resources]]) -> dict[str, Resources]:
        """Add up the sizes of these gangs, on top of all that the services hold or ask for."""
        found = dict.fromkeys(self._session.queues, NOTHING)
        for leaf, size in (*self._services.items(), *((self._queue(gang), size) for gang, size in sizes)):
            for queue in self._capacity.paths[leaf] if self._capacity else (leaf,):
                found[queue] += size
        return found

    @cached_property
    def _services(self) -> dict[str, Resources]:
        now = self.inventory
        sizes = [(pod.queue, pod.resources) for name in now.services for pod in now.pods.get(name, ())]
        sizes += [(now.left[name].queue, full_size(now.left[name])) for name in now.coming]
        found: dict[str, Resources] = {}
        for queue, size in sizes:
            if (leaf := self._named(queue)) in self._session.queues:
                found[leaf] = found.get(leaf, NOTHING) + size
        return found

    def _is_within(self, leaf: str, size: Resources, others: Mapping[str, Resources]) -> bool:
        return all(
            amount + others.get(queue, NOTHING).amount(name) <= limit[name]
            for queue, limit in self._limits[leaf]
            for name, amount in size.items()
            if name in limit
        )

    def _deserves(self, leaf: str, size: Resources, requests: Mapping[str, Resources]) -> bool:
        """Return whether proportion gives the queue ``size`` while the others request at most ``requests``.

        If it gave less, the whole cluster would be shared out, with each other queue below the bound summed here.
        """
        queues = self._session.queues
        weight, weights = max(queues[leaf].weight, 1), sum(max(each.weight, 1) for each in queues.values())
        if not self._has_proportion:
            return True
        for name, amount in size.items():
            supply = self._session.nodes.total.get(name, 0)
            if name == PODS or amount <= queues[leaf].guarantee.amount(name) or amount * weights <= supply * weight:
                continue
            for other, queue in queues.items():
                if other != leaf:
                    floor = queue.guarantee.amount(name)
                    level = floor - (-amount * max(queue.weight, 1) // weight)
                    supply -= max(floor, min(level, requests[other].amount(name), self._flat[other].get(name, 0)))
            if amount > supply or (amount == supply and self._may_round_down(leaf, name, amount, requests)):
                return False
        return True

    def _may_round_down(self, leaf: str, resource: str, amount: int, requests: Mapping[str, Resources]) -> bool:
        """Volcano can stop just below a share that takes several rounds, while another queue's share still grows."""
        total = self._session.nodes.total
        weights = {n: max(q.weight, 1) for n, q in self._session.queues.items() if n == leaf or requests[n]}
        everyone = sum(weights.values())
        return amount > first_share(resource, total[resource], weights[leaf], everyone) and any(
            asked * everyone > total.get(name, 0) * weight
            for other, weight in weights.items()
            if other != leaf
            for name, asked in requests[other].items()
        )

    def _requests(self, gangs: Iterable[str]) -> dict[str, Resources]:
        return self._by_queue((name, full_size(self.inventory.gangs[name].definition)) for name in gangs)

    def short_of_quota(self, room: Room, claims: Sequence[Claim], rivals: Sequence[Claim]) -> set[str]:
        return self.short_to_finish(room, claims, rivals, claims)

    def short_to_finish(
        self, room: Room, lacking: Sequence[Claim], rivals: Sequence[Claim], waiting: Sequence[Claim]
    ) -> set[str]:
        requests = self._requests([*(claim.name for claim in waiting), *self._held])
        sizes = {rival.name: rival.size for rival in rivals}
        used, found = self._by_queue(sizes.items()), set[str]()
        for claim in lacking:
            leaf, more = self._queue(claim.name), claim.size - sizes.get(claim.name, NOTHING)
            if claim.name in self.inventory.coming:
                more *= 0  # it is counted already
            if not (self._is_within(leaf, more, used) and self._deserves(leaf, more + used[leaf], requests)):
                found.add(claim.name)
        return found

    def _contended_quota(self, room: Room, claims: Sequence[Claim]) -> set[str]:
        if [each for each in self._actions if each != "enqueue"][:1] != ["allocate"] or "enqueue" in self._actions[1:]:
            return set(self.inventory.left)  # a job may reach preempt or reclaim before allocate has tried it
        used, declared = {self._named(queue): size for queue, size in self.demand.items()}, self._requests(self._all)
        requests = {
            queue: Resources({name: max(size.amount(name), used[queue].amount(name)) for name in (*size, *used[queue])})
            for queue, size in declared.items()
            if queue in used
        }
        roomy = {
            leaf
            for leaf in map(self._named, {app.queue for app in self.inventory.left.values()})
            if self._is_within(leaf, used[leaf] * 0, used) and self._deserves(leaf, used[leaf], declared | requests)
        }
        return {claim.name for claim in claims if self._queue(claim.name) not in roomy}

    @cached_property
    def _all(self) -> list[str]:
        names = {*self.inventory.left, *self._held, *self.inventory.pods.keys() & self.inventory.gangs.keys()}
        return [name for name in names if self._queue(name) in self._session.queues]

    # Enqueue

    def _reservation(self, name: str) -> Resources:
        app = self.inventory.gangs[name].definition
        return (app.min_resources or NOTHING) if self._settings else app.placeholder_ask

    def _excess(self, name: str) -> Resources:
        requested = full_size(self.inventory.gangs[name].definition)
        return Resources({key: max(n - requested.amount(key), 0) for key, n in self._reservation(name).items()})

    def not_admitted(self, names: Collection[str], blocked: Collection[str]) -> set[str]:
        if "enqueue" not in self._actions:
            return set()
        now = self.inventory
        reserving = {
            name: self._reservation(name)
            for name in (*blocked, *self._held)
            if now.gangs[name].holds_quota
            or name in now.pods
            or not self._gates_enqueue
            or self._is_within(self._queue(name), self._reservation(name), {})
        }
        # A service may have declared more than its pods request.
        excess = {name: self._excess(name) for name in now.services & now.gangs.keys() & set(self._all)}
        reserved = self._by_queue([*reserving.items(), *excess.items()])
        bound = [full_size(now.gangs[name].definition) for name in blocked if name in now.pods or not self.is_atomic]
        bound += [full_size(now.left[name]) for name in now.coming]
        bound += [pod.resources for name in now.services.intersection(now.holders) for pod in now.pods[name]]
        idle = total(Resources(node.idle) for node in self._session.nodes.by_name.values())
        idle -= total([*reserving.values(), *excess.values(), *bound])

        count = len(reserving) + len(now.services)

        def may_be_refused(name: str) -> bool:
            size, path = self._reservation(name), now.cluster.queues.path(now.gangs[name].definition.queue)
            if any(q.max_applications is not None and q.max_applications <= count for q in path):
                return True
            asked = Resources({resource: n for resource, n in size.items() if n and resource != PODS})
            if any(resource not in self._session.nodes.total for resource in asked):
                return True
            fits = not self._has_overcommit or asked.fits_in(idle)
            return not (fits and self._is_within(self._queue(name), size, reserved))

        names = [name for name in names if self._queue(name) in self._session.queues]
        return {name for name in names if not (self._settings and now.gangs[name].holds_quota) and may_be_refused(name)}

    @cached_property
    def _gates_enqueue(self) -> bool:
        """Whether a job above its queue's capability is never enqueued. The first tier that votes decides."""
        voters = next(iter(self._voters(Point.JOB_ENQUEUED)), [])
        limiting = [
            each for each in self._session.plugins.by_class_name.values() if isinstance(each, Proportion | Capacity)
        ]
        return all(each in voters for each in limiting) and not any(
            PODS in q.maximum for q in self.inventory.cluster.queues
        )

    # Evictions

    def _voters(self, point: Point) -> list[list[Plugin]]:
        return self._session.plugins.by_tier(point)

    @cached_property
    def _tiers(self) -> dict[str, list[list[Plugin]]]:
        """By action, the tiers that choose its victims."""
        points = {"preempt": Point.PREEMPTABLE, "reclaim": Point.RECLAIMABLE}
        return {action: self._voters(point) if action in self._actions else [] for action, point in points.items()}

    @cached_property
    def _unsafe_tiers(self) -> dict[str, list[list[Plugin]]]:
        """By action, the tiers that may choose a pod which its gang cannot spare.

        The gang plugin ignores roles, and a later plugin overrides it after an empty intersection. It silences its tier
        for certain only if no job has a pod to spare.
        """
        now = self.inventory
        gangs = [now.gangs[name] for name in self._all]
        elastic = [
            gang for gang in gangs if sum(group.max_pods for group in gang.definition.task_groups) > gang.minimum
        ]
        is_rigid = not elastic and all(name in now.gangs or pods[0].is_terminating for name, pods in now.pods.items())
        has_roles = any(len(gang.definition.task_groups) > 1 for gang in elastic)

        def is_safe(tier: list[Plugin]) -> bool:
            deciding = tier if is_rigid or len(tier) <= 2 else tier[-1:]
            return not has_roles and any(isinstance(plugin, Gang) for plugin in deciding)

        return {action: [tier for tier in tiers if not is_safe(tier)] for action, tiers in self._tiers.items()}

    def evicts(self) -> bool:
        return "preempt" in self._actions or "reclaim" in self._actions

    def victims_wait_for_preemptors(self) -> bool:
        """In one queue, allocate serves the preemptor first. If its pods are equal, they fit the room that it freed."""
        left, queues = self.inventory.left, {self._queue(name) for name in self.at_risk}
        own = [app for name, app in left.items() if self._queue(name) in queues]
        if len(queues) != 1 or (self._tiers["reclaim"] and len(own) < len(left)):
            return False
        deciding = [list(self._session.plugins.at(Point.JOB_ORDER))[:1]]
        deciding += [tier[-1:] if tier[2:] else tier for tier in self._tiers["preempt"]]
        return (
            self.is_atomic
            and next(each for each in self._actions if each != "enqueue") == "allocate"
            and all(any(isinstance(plugin, Priority) for plugin in plugins) for plugins in deciding)
            and all(self.is_regular(app) and len(set(self.priorities(app.name))) == 1 for app in own)
            and all(len({(g.min_resource, g.constraints) for g in app.task_groups}) == 1 for app in own)
            and not any(app.task_groups[0].min_resource.is_zero() for app in own)
        )

    @cached_property
    def _lowest_priority(self) -> dict[str, int]:
        now = self.inventory
        pairs = [(min(self.priorities(name)), now.gangs[name].definition.queue) for name in self._all]
        pairs += {(pod.priority, pod.queue) for pod in now.cluster.running}
        return {queue: priority for priority, queue in sorted(pairs, reverse=True)}

    def threatens(self, preemptor: Application, victim: str) -> bool:
        return self._may_choose(preemptor, victim, self._unsafe_tiers)

    def may_displace(self, preemptor: Application, owner: str) -> bool:
        gang = self.inventory.gangs.get(owner)
        is_rigid = gang is not None and sum(group.max_pods for group in gang.definition.task_groups) <= gang.minimum
        return self._may_choose(preemptor, owner, self._unsafe_tiers if is_rigid else self._tiers)

    def _may_choose(self, preemptor: Application, victim: str, tiers: Mapping[str, list[list[Plugin]]]) -> bool:
        queue = self._session.queues.get(self._queue(victim))
        if queue is None or not preemptor.can_preempt or victim in self._protected:
            return False
        if queue.name != self._queue(preemptor.name):
            return queue.reclaimable and bool(tiers["reclaim"])
        own = max(self.priorities(preemptor.name))
        for tier in tiers["preempt"]:
            # After an empty intersection, a third plugin may choose among the pods of any priority.
            lowest = self._lowest_priority[preemptor.queue] if tier[2:] else min(self.priorities(victim))
            if own > lowest or not any(isinstance(each, Priority) for each in tier):
                return True
        return False

    @cached_property
    def _protected(self) -> set[str]:
        """The owners all of whose pods have ``volcano.sh/preemptable: "false"``."""
        now, found = self.inventory, set[str]()
        for name in {*now.pods, *now.left}:
            waiting = {group.name for group in now.left[name].task_groups} if name in now.left else set()
            waiting -= set(self._stored[name].protected if name in self._stored else ())
            if not waiting and not any(pod.preemptable for pod in now.pods.get(name, ())):
                found.add(name)
        return found

    def coupled(self) -> set[str]:
        """Victims that wait keep their part of the shares, capabilities and overcommit."""
        now = self.inventory
        if not now.gangs.keys() >= set(self.at_risk):
            return set(now.gangs)
        claims = [*map(self._room.claim, now.left)]
        return self._contended_quota(self._room, claims) | self.not_admitted({*now.left, *now.uncreated}, self._all)
