"""Ray's outlooks and verdicts against a search that shares only the autoscaler's decision with them.

The search knows each job and each GPU. The analysis sees only the sums that the GCS reports.
"""

from collections import Counter
from dataclasses import replace
from random import Random

import networkx
import pytest

from gangproof.analysis.verification import Question, Verdict
from gangproof.systems.ray.demand import RayAnalysis
from gangproof.systems.ray.verdicts import verify_ray
from reference.schedulers.ray.arithmetic import EXACT
from reference.schedulers.ray.node import Source
from reference.schedulers.ray.request import (
    Export,
    GangResourceRequest,
    Instance,
    NodeKind,
    NodeTypeConfig,
    ResourceRequest,
    SchedulingRequest,
    Strategy,
)
from reference.schedulers.ray.scheduler import schedule

ONE = 10_000
SHAPES = [{"CPU": ONE}, {"CPU": 2 * ONE}, {"CPU": 4 * ONE}, {"GPU": ONE}, {"GPU": ONE, "CPU": ONE}, {"GPU": 2 * ONE}]


class World:
    """A state is (nodes, jobs, waiting). A node is (name, type), and a job is (owner, node, bundle, GPU indices)."""

    def __init__(self, seed):
        random = Random(seed)
        self.types = {"head": NodeTypeConfig("head", {}, 1)}
        for name, gpus in (("a", 0), ("b", random.choice([1, 2, 2])), ("c", random.choice([0, 2, 4])))[
            : random.randint(2, 3)
        ]:
            amounts = {"CPU": random.choice([2, 4]) * ONE} | ({"GPU": gpus * ONE} if gpus else {})
            self.types[name] = NodeTypeConfig(name, amounts, random.randint(1, 2), int(random.random() < 0.15))
        self.most = max(random.randint(2, 5), 1 + sum(each.min_workers for each in self.types.values()))
        self.timeout = random.choice([60, 60, 60, None])
        offered = [name for name, each in self.types.items() if name != "head" for _ in range(each.max_workers)]
        kinds = [name for name, each in self.types.items() if each.min_workers]
        kinds += random.sample(list((Counter(offered) - Counter(kinds)).elements()), k=len(offered) - len(kinds))
        kinds = kinds[: max(random.randint(1, self.most - 1), sum(each.min_workers for each in self.types.values()))]
        nodes = frozenset({("head", "head"), *((f"n{i}", kind) for i, kind in enumerate(kinds))})
        self.demands, jobs = {}, frozenset()

        def shape():
            return tuple(sorted(({"GPU": 6000} if random.random() < 0.1 else random.choice(SHAPES)).items()))

        for number in range(random.randint(1, 3)):
            name, strategy, bundle = f"{number:08x}", random.choice(list(Strategy)), shape()
            bundles = [bundle if random.random() < 0.8 else shape() for _ in range(random.randint(1, 3))]
            if strategy is not Strategy.STRICT_PACK and len(bundles) > 1 and random.random() < 0.6:
                for node in random.sample(sorted(nodes), len(nodes)):  # it has lost a node, and keeps one bundle
                    if after := self.put(jobs, name, node, bundles[0]):
                        jobs, bundles = after, bundles[1:]
                        break
            label = f"_PG_{name}"
            marks = (label * (strategy is Strategy.STRICT_PACK), label * (strategy is Strategy.STRICT_SPREAD))
            requests = tuple(ResourceRequest(each, (), *marks) for each in bundles)
            self.demands[name] = GangResourceRequest(name, strategy, requests, name)
        if random.random() < 0.4:
            self.demands["task"] = ResourceRequest(shape())
        for number in range(random.randint(0, 3)):
            jobs = self.put(jobs, f"job{number}", random.choice(sorted(nodes)), shape()) or jobs
        self.start = (nodes, jobs, frozenset(self.demands))

    def put(self, jobs, owner, node, bundle):
        total, own = self.types[node[1]].resources, [job for job in jobs if job[1] == node[0]]
        if any(sum(dict(job[2]).get(r, 0) for job in own) + n > total.get(r, 0) for r, n in bundle):
            return None
        gpus, wanted = [ONE] * (total.get("GPU", 0) // ONE), dict(bundle).get("GPU", 0)
        for job in own:
            for i in job[3]:
                gpus[i] -= min(dict(job[2])["GPU"], ONE)
        fitting = sorted((free, i) for i, free in enumerate(gpus) if free >= min(wanted, ONE))
        if len(fitting) < (needed := -(-wanted // ONE)):
            return None
        serial = sum(job[0] == owner for job in jobs)
        return jobs | {(owner, node[0], bundle, tuple(i for _, i in fitting[:needed]), serial)}

    def request(self, state, expired=""):
        nodes, jobs, waiting = state
        instances = []
        for name, kind in sorted(nodes):
            total, labels = Counter(self.types[kind].resources), {}
            free = total.copy()
            for owner, node, bundle, *_ in jobs:
                if node == name:
                    free.subtract(dict(bundle))
                    if owner in waiting:
                        labels[f"_PG_{owner}"] = ""
                        total.update({f"{r}_group_{owner}": n for r, n in bundle})
            role = NodeKind.HEAD if name == "head" else NodeKind.WORKER
            idle = 10**9 * (name == expired)
            instances.append(
                Instance(
                    name, kind, total=dict(total), available=dict(free), dynamic_labels=labels, idle_ms=idle, kind=role
                )
            )
        return SchedulingRequest(
            self.types,
            tuple(instances),
            tuple((self.demands[name], 1) for name in waiting if name == "task"),
            tuple(self.demands[name] for name in sorted(waiting) if name != "task"),
            max_num_nodes=self.most,
            idle_timeout_s=self.timeout,
            arithmetic=EXACT,
            export=Export(is_live=True),
        )

    def scaled(self, state, expired=""):
        reply = schedule(self.request(state, expired))
        nodes = {node for node in state[0] if all(node[0] != each.instance for each in reply.to_terminate)}
        for kind in Counter(reply.to_launch).elements():
            nodes.add(next(node for i in range(9) if (node := (f"{kind}{i}", kind)) not in nodes))
        return frozenset(nodes), *state[1:]

    def started(self, state, name):
        nodes, jobs, _ = state
        if name == "task":
            yield from filter(None, (self.put(jobs, name, node, self.demands[name].bundle) for node in nodes))
            return
        group = self.demands[name]
        reply = schedule(replace(self.request(state), gangs=(group,), requests=(), max_num_nodes=0))
        if reply.infeasible_gangs:
            return
        for node in reply.nodes:
            bundles = [each for each, n in node.scheduled[Source.PENDING_DEMAND] for _ in range(n)]
            bundles = group.requests if bundles and group.strategy is Strategy.STRICT_PACK else bundles
            for each in sorted(bundles, key=lambda each: -dict(each.bundle).get("GPU", 0)):
                if (jobs := self.put(jobs, name, (node.instance, node.node_type), each.bundle)) is None:
                    return
        yield jobs

    def following(self, state):
        nodes, jobs, waiting = state
        quick = {(nodes, after, waiting - {name}) for name in waiting for after in self.started(state, name)}
        if quick := (quick | {self.scaled(state)}) - {state}:
            return quick
        ended = {
            (nodes, frozenset(j for j in jobs if j[0] != owner), waiting) for owner, *_ in jobs if owner not in waiting
        }
        return ended | {self.scaled(state, name) for name, _ in nodes if all(job[1] != name for job in jobs)}

    def ends(self):
        """Return the sets of demand that some order leaves waiting for ever."""
        graph, stack = networkx.DiGraph(), [self.start]
        graph.add_node(self.start)
        while stack:
            state = stack.pop()
            for after in self.following(state) if state[2] else ():
                stack += [after] * (after not in graph)
                graph.add_edge(state, after)
        return {next(iter(each))[2] for each in networkx.attracting_components(graph)}


def compare(seeds):
    counts = Counter()
    for seed in seeds:
        world = World(seed)
        ends, analysis = world.ends(), RayAnalysis(world.request(world.start), 60)
        holders = {job[0] for job in world.start[1]} & world.start[2]
        for each in analysis.pending:
            left = {(each.gang if each.gang in world.demands else "task") in end for end in ends}
            expected = {"wait": {False}, "never": {True}, "stuck": {True}}.get(each.outlook.value, {False, True})
            assert left == expected, (seed, each)
            counts[each.outlook.value] += 1
        verified = verify_ray(analysis)
        truth = {
            Question.NEVER_STARTS: any(ends),
            Question.BELOW_MINIMUM: any(end & holders for end in ends),
            Question.QUOTA: False,
        }
        for question, is_violated in truth.items():
            assert verified[question].verdict is not (Verdict.HOLDS if is_violated else Verdict.VIOLATED), (
                seed,
                question,
            )
        # A deadlock needs two holders, of which one would be completed without the other.
        is_deadlock = False
        for name in {name for end in ends if len(end & holders) > 1 for name in end & holders}:
            alone = World(seed)
            alone.start = (
                alone.start[0],
                frozenset(j for j in alone.start[1] if j[0] not in holders - {name}),
                frozenset({name}),
            )
            is_deadlock |= not all(alone.ends())
        assert verified[Question.DEADLOCK].verdict is not (Verdict.HOLDS if is_deadlock else Verdict.VIOLATED), seed
        counts.update(each.verdict for each in verified.results)
        counts["deadlocks"] += is_deadlock
    assert counts[Verdict.UNKNOWN] <= 0.02 * 4 * len(seeds)
    return counts


@pytest.mark.extended
def test_some_random_clusters():
    counts = compare(range(25))
    assert counts["wait"]
    assert counts["never"]


@pytest.mark.slow
@pytest.mark.no_cover
def test_a_thousand_random_clusters():
    counts = compare(range(1000, 2000))
    print(counts)
    assert counts["deadlocks"]
    assert counts["stuck"]
