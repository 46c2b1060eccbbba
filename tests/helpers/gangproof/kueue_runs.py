"""Small Kueue clusters, and a search of all their runs that shares no code with the analysis.

Pods ask for one CPU and some GPUs. kube-scheduler then prefers the nodes with the fewest pods, with ties at random.
"""

import json
import tempfile
from functools import cached_property
from pathlib import Path
from random import Random
from typing import NamedTuple

import networkx

from bench.peers.kueue.clusters import config_map, kueue_object
from reference.manifests import load
from tests.helpers.gangproof.exhaustive_runs import DEADLOCK, MAX_STATES, MINIMUM, START, Findings, TooLargeError

GPU = "nvidia.com/gpu"


class Job(NamedTuple):
    name: str
    queue: int
    count: int
    size: int
    priority: int
    is_indexed: bool


class Admitted(NamedTuple):
    job: int
    flavor: str
    nodes: tuple[int, ...]
    waiting: int
    is_running: bool
    uncreated: int = 0
    """Those of the ``waiting`` pods that do not exist yet."""


class State(NamedTuple):
    absent: frozenset[int]
    ages: tuple[int, ...]
    queued: frozenset[int]
    admitted: tuple[Admitted, ...]
    started: frozenset[int]


class World:
    may_exceed_quota = False
    has_preempted = False
    """Whether any search so far has evicted a Job."""

    def __init__(self, seed, is_oversold=False, has_resource_quota=False, reclaims=False):
        """With ``is_oversold``, the quota is twice the nodes, so that Jobs can deadlock."""
        random = Random(seed)
        self.flavors = ["a", "b"] if random.random() < 0.25 else ["a"]
        self.nodes = [
            (self.flavors[i % len(self.flavors)], random.choice([2, 3, 4, 4])) for i in range(random.randint(2, 3))
        ]
        self.service = random.choice([0, 0, 1])  # GPUs on the first node
        self.has_cohort = random.random() < 0.4
        queues = 2 if self.has_cohort else random.randint(1, 2)
        total = {f: sum(gpus for own, gpus in self.nodes if own == f) for f in self.flavors}
        self.quota = [
            {f: max(n * random.choice([2, 3, 4, 4, 4, 6]) // (4 * queues), 1) for f, n in total.items()}
            for _ in range(queues)
        ]
        self.strict = [random.random() < 0.2 and not self.has_cohort for _ in range(queues)]
        self.preempts = not self.has_cohort and len(self.flavors) == 1 and random.random() < 0.4
        self.blocks = len(self.flavors) == 1 and random.random() < 0.15
        self.jobs = [
            Job(
                f"j{i}",
                random.randrange(queues),
                random.randint(1, 3),
                random.choice([1, 1, 2, 2, 3]),
                random.choice([0, 0, 1]),
                random.random() < 0.8,
            )
            for i in range(random.randint(2, 4))
        ]
        if is_oversold:
            self.quota = [{f: 2 * n for f, n in total.items()} for _ in range(queues)]
            self.jobs = [job._replace(count=max(job.count, 2), size=2, is_indexed=True) for job in self.jobs[:3]]
        self.reclaim = "Never"
        if reclaims:
            self.share_a_cohort(random)
        self.hard = None
        if has_resource_quota:
            self.jobs = [job._replace(is_indexed=True) for job in self.jobs[:3]]
            self.hard = self.service + max(
                sum(job.count * job.size for job in self.jobs) * random.randint(2, 3) // 4, 3
            )
        numbers = range(len(self.jobs))
        state = State(frozenset(), tuple(numbers), frozenset(numbers), (), frozenset())
        for i in numbers[: random.randint(0, len(self.jobs) - 1)]:
            if flavor := self.flavor_for(state, i):
                state = self.admit(state, i, flavor)
        while following := [*self.creations(state), *self.bindings(state)]:
            state = random.choice(following)
        self.snapshot = state
        self.started = {self.gang(i) for i in state.started}

    def share_a_cohort(self, random):
        """Two queues split one flavor, and reclaim from each other. In a third of the clusters, all Jobs borrow."""
        self.flavors, self.nodes = ["a"], [("a", gpus) for _, gpus in self.nodes]
        self.has_cohort, self.strict, self.blocks = True, [False, False], False
        self.reclaim, self.preempts = random.choice(["Any", "Any", "Any", "LowerPriority"]), random.random() < 0.4
        self.quota = [{"a": random.choice([2, 2, 3])} for _ in range(2)]
        shapes = [(1, 1), (1, 2), (2, 1), (3, 1), (2, 2)]
        if random.random() < 1 / 3:
            self.quota, shapes = [{"a": 2}, {"a": 2}], shapes[3:]
        self.jobs = [
            Job(f"j{i}", random.randrange(2), *random.choice(shapes), random.choice([0, 0, 1]), True)
            for i in range(random.randint(3, 4))
        ]

    @cached_property
    def cluster(self):
        with tempfile.TemporaryDirectory() as folder:
            (file := Path(folder, "cluster.json")).write_text(
                json.dumps({"apiVersion": "v1", "kind": "List", "items": self.objects()})
            )
            return load([file]).cluster

    def gang(self, i):
        return f"default/{self.jobs[i].name}"

    def used(self, state, queue, flavor):
        own = (each for each in state.admitted if each.flavor == flavor and queue in (None, self.jobs[each.job].queue))
        return sum((len(each.nodes) + each.waiting) * self.jobs[each.job].size for each in own)

    def flavor_for(self, state, i):
        job = self.jobs[i]
        for flavor in self.flavors:
            if self.has_cohort:
                room = sum(each[flavor] for each in self.quota) - self.used(state, None, flavor)
            else:
                room = self.quota[job.queue][flavor] - self.used(state, job.queue, flavor)
            if job.count * job.size <= room:
                return flavor
        return None

    def admit(self, state, i, flavor):
        new = Admitted(i, flavor, (), self.jobs[i].count, False, self.jobs[i].count * bool(self.hard))
        return state._replace(queued=state.queued - {i}, admitted=(*state.admitted, new))

    def after_preemption(self, state, i):
        """A Job within its nominal quota evicts from borrowing queues first, but only if it then does not borrow."""
        job, nominal = self.jobs[i], self.quota[self.jobs[i].queue]["a"]
        if job.count * job.size > nominal:
            return None
        newest = sorted(state.admitted[::-1], key=lambda each: self.jobs[each.job].priority)
        lower = [each for each in newest if self.jobs[each.job].priority < job.priority]
        own = [each for each in lower if self.preempts and self.jobs[each.job].queue == job.queue]
        allowed = {"Any": newest, "LowerPriority": lower, "Never": []}[self.reclaim]
        others = [each for each in allowed if self.jobs[each.job].queue != job.queue and self.borrows(state, each)]
        if others and self.used(state, job.queue, "a") < nominal:
            if after := self.evicting(state, i, [*others, *own], may_borrow=False):
                return after
        return self.evicting(state, i, own, may_borrow=True)

    def borrows(self, state, admitted):
        queue = self.jobs[admitted.job].queue
        return self.used(state, queue, "a") > self.quota[queue]["a"]

    def evicting(self, state, i, candidates, *, may_borrow):
        """Evict the candidates in order until the Job fits, then spare those that are not needed."""
        job, victims = self.jobs[i], []

        def without(victims):
            returning = {each.job for each in victims if each.waiting + len(each.nodes) == self.jobs[each.job].count}
            return state._replace(
                admitted=tuple(a for a in state.admitted if a not in victims), queued=state.queued | returning
            )

        def fits(after):
            is_within = self.used(after, job.queue, "a") + job.count * job.size <= self.quota[job.queue]["a"]
            return self.flavor_for(after, i) and (may_borrow or is_within)

        for candidate in candidates:
            if self.jobs[candidate.job].queue == job.queue or self.borrows(without(victims), candidate):
                victims.append(candidate)
            if fits(without(victims)):
                for each in victims[:-1][::-1]:
                    if fits(without(fewer := [v for v in victims if v != each])):
                        victims = fewer
                self.has_preempted = True
                return without(victims)
        return None

    def is_outranked(self, state, i):
        """Heads that wait together share a cycle. One that does not borrow goes first, then priority and age decide."""

        def rank(j):
            job, flavor = self.jobs[j], self.flavor_for(state, j)
            borrows = self.used(state, job.queue, flavor) + job.count * job.size > self.quota[job.queue][flavor]
            return borrows, -job.priority, state.ages.index(j)

        for queue in range(len(self.quota)) if self.has_cohort else ():
            line = [j for j in state.ages if j in state.queued and self.jobs[j].queue == queue]
            for head in sorted(line, key=lambda j: -self.jobs[j].priority)[:1]:
                if queue != self.jobs[i].queue and self.flavor_for(state, head) and rank(head) < rank(i):
                    return True
        return False

    def admissions(self, state, as_observed):
        is_blocked = self.blocks and any(each.waiting for each in state.admitted)
        for queue, is_strict in enumerate(self.strict):
            line = [i for i in state.ages if i in state.queued and self.jobs[i].queue == queue]
            for i in sorted(line, key=lambda i: -self.jobs[i].priority)[: 1 if is_strict else None]:
                if flavor := self.flavor_for(state, i):
                    yield from (
                        []
                        if is_blocked or (as_observed and self.is_outranked(state, i))
                        else [self.admit(state, i, flavor)]
                    )
                    break
                if after := self.after_preemption(state, i):
                    yield after
                    break

    def creations(self, state):
        """The Jobs race for the ResourceQuota pod by pod, and one that is refused may back off for any time."""
        used = sum((len(a.nodes) + a.waiting - a.uncreated) * self.jobs[a.job].size for a in state.admitted)
        for each in (each for each in state.admitted if each.uncreated):
            if self.service + used + self.jobs[each.job].size <= self.hard:
                new = each._replace(uncreated=each.uncreated - 1)
                yield state._replace(admitted=tuple(new if other == each else other for other in state.admitted))

    def bindings(self, state):
        free = [gpus - self.service * (n == 0) for n, (_, gpus) in enumerate(self.nodes)]
        pods = [int(self.service and n == 0) for n in range(len(self.nodes))]
        for each in state.admitted:
            for n in each.nodes:
                free[n] -= self.jobs[each.job].size
                pods[n] += 1
        for each in (each for each in state.admitted if each.waiting > each.uncreated):
            job = self.jobs[each.job]
            fitting = [n for n, (flavor, _) in enumerate(self.nodes) if flavor == each.flavor and free[n] >= job.size]
            for n in (n for n in fitting if pods[n] == min(pods[m] for m in fitting)):
                runs = each.waiting == 1 or not job.is_indexed
                new = each._replace(nodes=tuple(sorted((*each.nodes, n))), waiting=each.waiting - 1, is_running=runs)
                admitted = tuple(new if other == each else other for other in state.admitted)
                yield state._replace(admitted=admitted, started=state.started | {each.job} if runs else state.started)

    def endings(self, state):
        for each in (each for each in state.admitted if each.is_running):
            for place in range(len(each.nodes)):
                new = each._replace(nodes=each.nodes[:place] + each.nodes[place + 1 :])
                yield state._replace(
                    admitted=tuple(
                        new if a == each else a for a in state.admitted if a != each or new.nodes or new.waiting
                    )
                )

    def as_observed(self):
        return self.search(as_observed=True)

    def in_any_order(self, *, is_free):
        """The required runs have every freedom but timeouts."""
        if self.blocks or not is_free:
            yield self.search(as_observed=False, has_timeouts=is_free)

    def timeouts(self, state):
        """waitForPodsReady evicts a Job that lacks pods. It backs off, and then returns as the youngest."""
        for each in (each for each in state.admitted if each.waiting):
            yield state._replace(
                absent=state.absent | {each.job},
                ages=tuple(i for i in state.ages if i != each.job),
                admitted=tuple(other for other in state.admitted if other != each),
            )

    def search(self, *, as_observed, has_timeouts=False):
        starts = [self.snapshot]
        if not as_observed:
            queued = self.snapshot.queued
            starts.append(
                self.snapshot._replace(
                    absent=queued, queued=frozenset(), ages=tuple(i for i in self.snapshot.ages if i not in queued)
                )
            )
        stack, final, is_partial = [(each, as_observed, False) for each in starts], [], False
        seen, quick_steps = set(stack), {}
        while stack:
            state, is_opening, was_blocked = stack.pop()
            quick = [*self.admissions(state, as_observed), *self.creations(state), *self.bindings(state)]
            quick_steps[state] = quick
            is_opening &= bool(quick)
            is_partial |= not quick and any(each.nodes and not each.is_running for each in state.admitted)
            arrivals = (
                state._replace(absent=state.absent - {i}, queued=state.queued | {i}, ages=(*state.ages, i))
                for i in state.absent
            )
            # Under blockAdmission, Kueue has chosen the next Workload already, and admits it when the others are ready.
            is_unblocked = as_observed and was_blocked and not any(each.waiting for each in state.admitted)
            is_blocked = as_observed and self.blocks and any(each.waiting for each in state.admitted)
            following = quick if is_opening or (is_unblocked and quick) else [*quick, *self.endings(state), *arrivals]
            final += [] if following else [state]
            if has_timeouts and not quick and not any(self.endings(state)):
                following += self.timeouts(state)
            new = {(each, is_opening, is_blocked) for each in following} - seen
            seen |= new
            stack += new
            if len(seen) > MAX_STATES:
                raise TooLargeError
        starting = {self.gang(i) for state in final for i in state.started}
        pending = {self.gang(i) for state in final for i in range(len(self.jobs)) if i not in state.started}
        looping = {self.gang(i) for i in self.never_settled(quick_steps)}
        facts = {DEADLOCK: any(map(self.is_deadlock, final)), MINIMUM: is_partial, START: pending | looping}
        violated = {question for question, is_violated in facts.items() if is_violated}
        return Findings(violated, starting, pending | looping, looping, pending_after_evictions=pending)

    def never_settled(self, quick_steps):
        """Yield the Jobs that are queued in a preemption loop which no other Job can end by finishing."""
        for loop in networkx.attracting_components(networkx.DiGraph(quick_steps)) if self.reclaim != "Never" else ():
            queued, state = {i for state in loop for i in state.queued}, next(iter(loop))
            may_end = state.absent or any(each.is_running and each.job not in queued for each in state.admitted)
            if len(loop) > 1 and not may_end:
                yield from queued - self.snapshot.started

    def is_deadlock(self, state):
        holders = [each for each in state.admitted if each.nodes or 0 < each.uncreated < each.waiting]
        alone = (state._replace(admitted=(each,)) for each in holders)
        return len(holders) > 1 and any([*self.creations(each), *self.bindings(each)] for each in alone)

    def objects(self):
        settings = {"waitForPodsReady": {"timeout": "5m", "blockAdmission": True}} if self.blocks else {}
        settings["resources"] = {"excludeResourcePrefixes": ["memory"]}
        found = [
            config_map(**settings),
            *(kueue_object("ResourceFlavor", f, {"nodeLabels": {"pool": f}}) for f in self.flavors),
        ]
        for n, (flavor, gpus) in enumerate(self.nodes):
            status = {"allocatable": {"cpu": 16, "memory": "64Gi", GPU: gpus}}
            found.append(
                {
                    "apiVersion": "v1",
                    "kind": "Node",
                    "metadata": {"name": f"n{n}", "labels": {"pool": flavor}},
                    "status": status,
                }
            )
        for q, quotas in enumerate(self.quota):
            flavors = [
                {"name": f, "resources": [{"name": "cpu", "nominalQuota": 99}, {"name": GPU, "nominalQuota": n}]}
                for f, n in quotas.items()
            ]
            spec = {
                "namespaceSelector": {},
                "cohortName": "all" if self.has_cohort else None,
                "queueingStrategy": "StrictFIFO" if self.strict[q] else "BestEffortFIFO",
                "preemption": {
                    "withinClusterQueue": "LowerPriority" if self.preempts else "Never",
                    "reclaimWithinCohort": self.reclaim,
                },
                "resourceGroups": [{"coveredResources": ["cpu", GPU], "flavors": flavors}],
            }
            found += [
                kueue_object("ClusterQueue", f"q{q}", spec),
                kueue_object("LocalQueue", f"q{q}", {"clusterQueue": f"q{q}"}),
            ]
        if self.service:
            spec = _pod_spec(self.service) | {"restartPolicy": "Always", "nodeName": "n0"}
            found.append({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "service"}, "spec": spec})
        if self.hard:
            spec = {"hard": {f"requests.{GPU}": self.hard}}
            found.append({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "team"}, "spec": spec})
        admitted = {each.job: each for each in self.snapshot.admitted}
        for i, job in enumerate(self.jobs):
            found += _job_objects(job, f"2026-01-01T00:0{i}:00Z", admitted.get(i))
        return found


def _pod_spec(gpus):
    amounts = {"cpu": 1, "memory": "4Gi", GPU: gpus}
    return {
        "restartPolicy": "Never",
        "containers": [{"name": "c", "resources": {"requests": amounts, "limits": amounts}}],
    }


def _job_objects(job, created, admitted):
    metadata = {
        "name": job.name,
        "creationTimestamp": created,
        "labels": {"kueue.x-k8s.io/queue-name": f"q{job.queue}"},
    }
    owned = {"ownerReferences": [{"kind": "Job", "name": job.name}], "creationTimestamp": created}
    template = {"spec": _pod_spec(job.size)}
    spec = {"parallelism": job.count, "completions": job.count, "suspend": not admitted, "template": template}
    spec["completionMode"] = "Indexed" if job.is_indexed else "NonIndexed"
    yield {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}
    pod_sets = [{"name": "main", "count": job.count, "template": template}]
    workload = kueue_object(
        "Workload", job.name, {"queueName": f"q{job.queue}", "priority": job.priority, "podSets": pod_sets}
    )
    workload["metadata"] |= owned
    if admitted:
        assignment = {"name": "main", "flavors": dict.fromkeys(("cpu", GPU), admitted.flavor)}
        assignment["resourceUsage"] = {"cpu": job.count, GPU: job.count * job.size}
        workload["status"] = {"admission": {"clusterQueue": f"q{job.queue}", "podSetAssignments": [assignment]}}
        for k, node in enumerate((*admitted.nodes, *[None] * (admitted.waiting - admitted.uncreated))):
            own = _pod_spec(job.size) | {
                "nodeSelector": {"pool": admitted.flavor},
                "nodeName": None if node is None else f"n{node}",
            }
            yield {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"{job.name}-{k}", **owned}, "spec": own}
    yield workload
