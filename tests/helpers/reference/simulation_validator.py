"""Validates the whole run of any policy from its input and its log. It shares no code with schedulers or the engine.

It checks what no single snapshot shows: that work is conserved across attempts, and that each share can have stayed on
one card. The cluster must have no running pods that are not jobs.
"""

import itertools
from collections import Counter, defaultdict


def violations(cluster, workload, run, restart_ms=0):
    replay = _Replay(cluster, workload, restart_ms)
    for time, entries in itertools.groupby((e for e in run.log if e.by == "simulation"), lambda e: e.time):
        found = [text for entry in entries for text in replay.take(entry.event, entry.fields, time)]
        if found := found + list(replay.overfull()):
            return [f"at {time}: {text}" for text in found]
    reported = {job.name: job.ended for job in run.jobs if job.state.value == "finished"}
    return [] if reported == replay.finished else ["the jobs differ from the log"]


class _Replay:
    def __init__(self, cluster, workload, restart_ms):
        self.cluster, self.restart_ms = cluster, restart_ms
        self.jobs = {job.name: job for job in workload.jobs}
        self.known = {node.name: node for node in (*cluster.nodes, *(c.node for c in workload.node_changes if c.node))}
        self.nodes, self.pods, self.finished = {}, {}, {}
        self.since, self.done, self.delay, self.ended = {}, Counter(), Counter(), defaultdict(set)
        self.arrangements = defaultdict(lambda: {frozenset()})
        """By node and resource, every way in which its shares can be on cards, given their whole history."""

    def take(self, event, fields, now):
        job = self.jobs.get(name := fields.get("application"))
        groups = {group.name: group for group in job.application.task_groups} if job else {}
        if event == "add_node":
            self.nodes[fields["node"]] = self.known[fields["node"]]
        elif event == "remove_node":
            del self.nodes[fields["node"]]
        elif event == "allocate":
            group, node = groups[fields["task_group"]], self.nodes[fields["node"]]
            self.pods[fields["pod"]] = job, group, node, fields["placeholder"]
            if now < job.arrival or not node.admits(group.constraints):
                yield f"{name} is on {node.name} too early, or against its constraints"
        elif "pod" in fields:
            _, group, _, _ = self.pods.pop(fields["pod"])
            if event == "finish_pod":
                self.ended[name].add(group.name)
                if self.work(name, now) != job.durations[list(groups).index(group.name)]:
                    yield f"{name} has worked for {self.work(name, now)} ms"
        elif event == "start":
            self.since[name] = now + self.delay[name]
            bound = Counter(g.name for own, g, _, placeholder in self.pods.values() if own is job and not placeholder)
            if any(not g.min_member <= bound[n] <= g.max_pods for n, g in groups.items() if n not in self.ended[name]):
                yield f"{name} starts with {dict(bound)}"
        elif event == "suspend" and name in self.since:
            self.done[name], self.delay[name] = self.work(name, now), self.restart_ms
            del self.since[name]
        elif event == "fail":
            for table in (self.since, self.done, self.delay, self.ended):
                table.pop(name, None)
        elif event == "finish":
            self.finished[name] = now
            if self.work(name, now) != max(job.durations):
                yield f"{name} finishes after {self.work(name, now)} ms of work"

    def work(self, name, now):
        return self.done[name] + max(now - self.since[name], 0)

    def overfull(self):
        on_node, in_queue = defaultdict(Counter), defaultdict(Counter)
        for job, group, node, _ in self.pods.values():
            on_node[node.name].update(dict(node.counted(group.pod_resource)))
            for queue in self.cluster.queues.path(job.application.queue):
                in_queue[queue.name].update(dict(group.pod_resource))
        for name, used in on_node.items():
            if name not in self.nodes or any(n > self.nodes[name].available.amount(key) for key, n in used.items()):
                yield f"node {name} holds {dict(used)}"
        for queue in self.cluster.queues:
            if any(in_queue[queue.name][key] > most for key, most in queue.maximum.items()):
                yield f"queue {queue.name} holds {dict(in_queue[queue.name])}"
        for node in self.nodes.values():
            for resource in node.devices:
                if not self.arrange(node, resource):
                    yield f"a share on {node.name} has changed its card"

    def arrange(self, node, resource):
        asks = {pod: g.min_resource.amount(resource) for pod, (_, g, own, _) in self.pods.items() if own is node}
        shares = {pod for pod, amount in asks.items() if amount % 1000}
        count = node.available.amount(resource) // 1000 - sum(amount // 1000 for amount in asks.values())
        ways = {frozenset(c & shares for c in way if c & shares) for way in self.arrangements[node.name, resource]}
        for pod in shares.difference(*next(iter(ways))):
            ways = {
                way - {card} | {card | {pod}}
                for way in ways
                for card in (*way, frozenset())
                if sum(asks[each] for each in card) + asks[pod] <= 1000 and (card or len(way) < count)
            }
        self.arrangements[node.name, resource] = {way for way in ways if len(way) <= count}
        return self.arrangements[node.name, resource]
