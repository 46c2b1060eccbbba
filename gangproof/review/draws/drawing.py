"""Chooses the workloads to try.

Flaws lie at limits. So first each pool gets two basic workloads: its largest gang meets the largest of a neighbouring
queue, and then a copy of itself. In one more basic workload, every queue submits its largest gang at once. After those,
half of the workloads follow a few more patterns. The other half is random, but also prefers sizes at a limit: the
maximum, the share, one pod more, or what the other gangs leave.
"""

import bisect
import itertools
import random
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.review.draws.gangs import DrawnGang, PodShape, Tenant, Workload
from gangproof.review.draws.judge import Judge
from gangproof.review.draws.pools import Pool, pools_of
from gangproof.review.draws.tenants import Allowance, allowances, priority_classes
from gangproof.review.overview import with_unit
from gangproof.runtime.english import counted
from reference.cluster import MEMORY, VCORE, Application, Constraints
from reference.manifests import System

_MIN_POD_LIMIT: Final = 8
"""A gang has at most one pod for each node, which bounds the cost of a draw. On few nodes it may have this many."""
_CROWD: Final = 6
"""The number of equal gangs that fill a limit far above the nodes, such as a generous ResourceQuota."""
_MAX_EXAMPLES: Final = 12
"""The most shapes of the input's gangs that each meet a copy of themselves."""
_ORDINARY_REQUESTS: Final = ((), (MEMORY,), (VCORE,), (VCORE, MEMORY))
"""What a pod may have to leave out of its requests before a queue admits it, the least first."""
_ATTEMPTS: Final = 200
"""After this many workloads in a row that are not new, a small configuration has no more."""


class Drawer:
    """Draws workloads in which each gang starts alone. The same seed gives the same ones.

    ``examples`` are gangs of the input, whose shapes are drawn too.
    """

    def __init__(self, judge: Judge, seed: int, examples: Sequence[Application] = ()) -> None:
        self._judge, self._random = judge, random.Random(seed)
        self._classes = priority_classes(judge)
        self._largest: dict[tuple[Tenant, PodShape], int] = {}
        self.pools: list[Pool] = []
        self.refused_requests: dict[str, tuple[str, ...]] = {}
        """By title, the queues that admit no pod with a request of CPUs or of memory, with those resources."""
        self.refused_gangs: dict[str, DrawnGang] = {}
        """For each of those queues, a gang of one ordinary pod."""
        tenants, self.unreached = allowances(judge)
        """Why no gang starts in a queue or a namespace, by its title."""
        for allowance in tenants:
            self._add_pools(allowance)
        for pool in self.pools:
            self.unreached.pop(pool.allowance.title, None)
        self._allowances = {pool.allowance.tenant: pool.allowance for pool in self.pools}
        self.distinct_pools = list({_likeness(pool): pool for pool in self.pools}.values())
        """One of each set of pools that differ only in a namespace without rules of its own."""
        self.submitters = list({_submitter(pool): pool for pool in reversed(self.pools)}.values())[::-1]
        """The first pool of each queue and user."""
        self.examples = list(dict.fromkeys(filter(None, map(self._like, examples))))
        volcano = judge.source.cluster.settings.volcano
        self._promises_reclaim = judge.system is System.VOLCANO and volcano is not None and "reclaim" in volcano.actions

    def _add_pools(self, allowance: Allowance) -> None:
        """Keep the pools whose smallest pod starts. Whether a larger one does is found out when it is drawn."""
        why = "no node that it may use has room for a pod within its limits"
        for pool in pools_of(allowance, self._judge.source.cluster):
            why = self._judge.obstacle(self._gang(pool, pool.pods[-1], 1))
            self._add_pool(pool)
        self.unreached.setdefault(allowance.title, why)

    def _add_pool(self, pool: Pool) -> None:
        """A queue that refuses ordinary requests cannot pass. Pods without them may still show another flaw."""
        for refused in _ORDINARY_REQUESTS:
            if pool.pods[0].resource in refused:
                continue
            admitted = pool.without(refused)
            if not self._judge.obstacle(self._gang(admitted, admitted.pods[-1], 1)):
                self.pools.append(admitted)
                if refused:
                    self.refused_requests.setdefault(pool.allowance.title, refused)
                    self.refused_gangs.setdefault(pool.allowance.title, self._gang(pool, pool.pods[-1], 1))
                return

    def title_of(self, gang: DrawnGang) -> str:
        """Return the queue or the namespace of a gang, as the answer names it."""
        return self._allowances[gang.tenant].title

    def in_words(self, gang: DrawnGang) -> str:
        """Return, for example, ``2 pods of 8 GPUs in queue vision``."""
        pods = f"{counted(gang.count, 'pod')} of {with_unit(gang.pod.resource, gang.pod.size)} in {self.title_of(gang)}"
        return f"a service with {pods}" if gang.is_service else pods

    def workloads(self, first: Iterable[Workload] = ()) -> Iterator[Workload]:
        """Yield different workloads, until no new one is found. Those of ``first`` that are fair come first."""
        if not self.pools:
            return
        seen: set[frozenset[tuple[DrawnGang, int]]] = set()
        known = (workload for workload in first if all(gang.tenant in self._allowances for gang in workload))
        failures = 0
        for drawn in itertools.chain(known, self._basic_workloads(), self._further_workloads()):
            workload = tuple(gang for gang in drawn if gang.count)
            in_any_order = frozenset(Counter(workload).items())
            if len(workload) > 1 and in_any_order not in seen and self.is_fair(workload):
                seen.add(in_any_order)
                failures = 0
                yield workload
            else:
                failures += 1
            if failures >= _ATTEMPTS:
                return

    @property
    def basic_count(self) -> int:
        """The most workloads that it takes until each pool has had its basic ones."""
        return 2 * len(self.distinct_pools) + 1

    @property
    def largest_gangs(self) -> list[DrawnGang]:
        """The largest gang of each pool that starts alone."""
        return [self.at_limit(pool) for pool in self.distinct_pools]

    @property
    def highest_class(self) -> str:
        """The priority class of urgent work, or an empty string."""
        return self._classes[-1]

    def is_fair(self, workload: Workload) -> bool:
        """Return whether a violation would be the fault of the configuration.

        A service keeps what it gets, so it may rightly block others. The exception is a service that borrows: the
        configuration promises to take that back for the queues that stay within their shares.
        """
        if any(gang.is_service for gang in workload):
            use = Counter[str]()
            for gang in workload:
                use[self._allowances[gang.tenant].queue] += gang.size
            for gang in workload:
                allowance = self._allowances[gang.tenant]
                share = allowance.share.amount(gang.pod.resource)
                may_be_evicted = allowance.is_reclaimable and gang.size > share
                if not (may_be_evicted if gang.is_service else use[allowance.queue] <= share):
                    return False
        return self._judge.each_starts_alone(workload)

    def _basic_workloads(self) -> Iterator[Workload]:
        for pool in self.distinct_pools:
            largest = self.at_limit(pool)
            yield largest, self.at_limit(self._neighbour(pool))
            yield largest, largest
            if pool is self.distinct_pools[0]:
                yield tuple(map(self.at_limit, self.submitters))

    def _further_workloads(self) -> Iterator[Workload]:
        """Patterns take turns with random workloads, which never end."""
        for pattern in self._patterns():
            yield pattern
            yield self._random_workload()
        while True:
            yield self._random_workload()

    def _patterns(self) -> Iterator[Workload]:
        for pool in self.pools:
            yield from self._patterns_of(pool, self._neighbour(pool))
            if pool is self.pools[0]:
                yield tuple(self.at_limit(other, other.share) for other in self.submitters)
                yield from ((example, example) for example in self.examples[:_MAX_EXAMPLES])

    def _patterns_of(self, pool: Pool, neighbour: Pool) -> Iterator[Workload]:
        largest, smallest_pod = self.at_limit(pool), pool.pods[-1]
        if len(self._classes) > 1:
            yield from self._with_priorities(pool, neighbour)
        # Each is just above its part, if the two divide the nodes by weight.
        weights = pool.allowance.weight + neighbour.allowance.weight
        parts = [(own, own.maximum * own.allowance.weight // weights + 1) for own in (pool, neighbour)]
        yield tuple(self.at_limit(own, amount) for own, amount in parts)
        # Volcano's overcommit plugin enqueues both only if they exceed the nodes by little, which takes smaller pods.
        yield tuple(self._closest_to(own, amount) for own, amount in parts)
        # Small pods on every node leave no node whole, although the quotas fit.
        spread = self._gang(pool, smallest_pod, min(len(pool.free), self._most(pool, smallest_pod)))
        rest = sum(room.amount(smallest_pod.resource) for room in neighbour.free) - spread.size
        yield spread, self.at_limit(neighbour, min(rest, neighbour.share or rest))
        if self._promises_reclaim:
            yield replace(largest, is_service=True), self._gang(neighbour, neighbour.pods[0], 1)
        if pool.allowance.tenant.namespace in self._judge.source.cluster.quota_namespaces:
            yield (largest,) * _CROWD

    def _with_priorities(self, pool: Pool, neighbour: Pool) -> Iterator[Workload]:
        lowest, highest = self._classes[0], self._classes[-1]
        middle = self._classes[(len(self._classes) - 1) // 2]
        # One urgent pod needs only a part of what its victim holds.
        urgent = replace(self._gang(pool, pool.pods[0], 1), priority_class=highest)
        yield replace(self.at_limit(pool), priority_class=lowest), urgent
        # A scheduler may turn that pod away while the quota is full. Here the quota has room, but no node does.
        if pod := pool.awkward_pod:
            yield replace(self._gang(pool, pod, self._most(pool, pod)), priority_class=lowest), urgent
        # Two borrow, and one stays within its share, so each may have a reason to preempt the next.
        pod = neighbour.pods[0]
        within_share = self._gang(neighbour, pod, min(neighbour.share // pod.size, self._most(neighbour, pod)))
        yield (
            replace(self.at_limit(pool), priority_class=highest),
            replace(within_share, priority_class=lowest),
            replace(self.at_limit(neighbour), priority_class=middle),
        )

    def _neighbour(self, pool: Pool) -> Pool:
        """Return the next pool that competes with this one, in the nearest other queue if there is one."""
        position = self.pools.index(pool)
        following = self.pools[position + 1 :] + self.pools[: position + 1]

        def closeness(other: Pool) -> tuple[bool, bool, bool, int]:
            own, theirs = pool.allowance.queue, other.allowance.queue
            levels = zip(own.split("."), theirs.split("."), strict=False)
            shared_levels = sum(1 for _ in itertools.takewhile(lambda names: names[0] == names[1], levels))
            pod, other_pod = pool.pods[0], other.pods[0]
            return pod.resource == other_pod.resource, own != theirs, pod.selector == other_pod.selector, shared_levels

        return max(following, key=closeness)

    def at_limit(self, pool: Pool, amount: int = 0) -> DrawnGang:
        """Return the largest gang, or one of about ``amount``. It has several pods if it can, and as few as it can."""
        amount = amount or pool.maximum
        for pod in pool.pods:
            count = min(-(-amount // pod.size), self._most(pool, pod))
            if count > 1:
                break
        return self._gang(pool, pod, count)

    def _closest_to(self, pool: Pool, amount: int) -> DrawnGang:
        """Return the smallest gang of at least ``amount``, or else the largest gang."""
        gangs = (self._gang(pool, pod, -(-amount // pod.size)) for pod in pool.pods)
        fitting = [gang for gang in gangs if gang.count <= self._most(pool, gang.pod)]
        return min(fitting, key=lambda gang: gang.size, default=self.at_limit(pool))

    def _random_workload(self) -> Workload:
        """Half are coarse: three gangs of the largest pods, at a share or a limit. Rings of preemptions need those."""
        pick = self._random.choice
        is_coarse = pick([True, False])
        has_service = self._promises_reclaim and pick([True, False, False])
        pool, gangs, classes = pick(self.pools), list[DrawnGang](), list[str]()
        for _ in range(3 if is_coarse else pick([2, 3, 4])):
            classes = classes or self._random.sample(self._classes, len(self._classes))  # all differ while they can
            pool = pick([pool, self._neighbour(pool), self._neighbour(pool), pick(self.pools)])
            if self.examples and not is_coarse and pick([True, False]):
                gang = pick(self.examples)
            else:
                gang = self._random_gang(pool, gangs, is_coarse=is_coarse)
            gangs.append(replace(gang, priority_class=classes.pop(), is_service=has_service and not gangs))
        return tuple(gangs)

    def _random_gang(self, pool: Pool, earlier: Sequence[DrawnGang], *, is_coarse: bool) -> DrawnGang:
        pick = self._random.choice
        largest_pod = next((pod for pod in pool.pods if self._most(pool, pod)), pool.pods[-1])
        pod = largest_pod if is_coarse else pick([largest_pod, pick(pool.pods)])
        most = self._most(pool, pod)
        within_share = pool.share // pod.size
        if earlier and earlier[0].is_service:
            is_free = all(gang.tenant != pool.allowance.tenant for gang in earlier)
            return self._gang(pool, pod, min(pick([1, within_share]), within_share, most) if is_free else 0)
        counts = [most, within_share or most // 2]
        if not is_coarse:
            left = (pool.maximum - sum(gang.size for gang in earlier)) // pod.size
            counts += [max(left, 0), 1, len(pool.free), self._random.randint(0, most)]
        count = pick(counts) + (0 if is_coarse else pick([0, 0, 1]))
        return self._gang(pool, pod, min(max(count, 1), most))

    def _most(self, pool: Pool, pod: PodShape) -> int:
        """Return the most pods with which a gang starts alone. A limit that we did not foresee is found by trial."""
        key = pool.allowance.tenant, pod
        if key not in self._largest:

            def is_too_many(count: int) -> bool:
                return bool(self._judge.obstacle(self._gang(pool, pod, count)))

            most = min(pool.most_pods(pod), max(len(pool.free), _MIN_POD_LIMIT))
            if most and is_too_many(most):
                most = bisect.bisect_left(range(1, most), True, key=is_too_many)
            self._largest[key] = most
        return self._largest[key]

    @staticmethod
    def _gang(pool: Pool, pod: PodShape, count: int) -> DrawnGang:
        return DrawnGang(tenant=pool.allowance.tenant, pod=pod, count=count)

    def _like(self, gang: Application) -> DrawnGang | None:
        """Return a gang with the pods of this one's largest role, in the same queue."""
        pools = [pool for pool in self.pools if pool.allowance.queue == gang.queue]
        if not pools:
            return None
        pool = max(pools, key=lambda pool: pool.allowance.tenant.namespace == gang.namespace)
        resources = (pool.pods[0].resource, VCORE, MEMORY)
        role = max(
            gang.task_groups, key=lambda group: [group.max_pods * group.min_resource.amount(name) for name in resources]
        )
        resource = next((name for name in resources if role.min_resource.amount(name)), None)
        if resource is None:
            return None
        rules: Constraints = role.constraints
        pod = replace(
            pool.pods[0],
            resource=resource,
            request=role.min_resource,
            selector=rules.node_selector,
            tolerations=rules.tolerations,
        )
        return self._gang(pool, pod, role.max_pods)


def _submitter(pool: Pool) -> object:
    return pool.allowance.title, pool.allowance.tenant.user


def _likeness(pool: Pool) -> object:
    allowance = pool.allowance
    return allowance.title, allowance.tenant.user, allowance.maximum, pool.pods
