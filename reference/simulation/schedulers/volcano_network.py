"""Volcano's HyperNodes in a run: made from the labels of nodes, anew when nodes change or jobs name other labels."""

from __future__ import annotations

from dataclasses import replace

from reference.cluster import Application, Cluster
from reference.schedulers.volcano import Scheduler
from reference.schedulers.volcano.gangs import (
    NO_NETWORK,
    network_of,
    required_keys,
    sub_jobs_of,
    topology_of,
    why_inexpressible,
)


class LiveNetwork:
    """Keeps the HyperNodes of ``scheduler``, and the tiers that its jobs allow, true to the nodes that are there."""

    def __init__(self, cluster: Cluster, scheduler: Scheduler) -> None:
        self._cluster, self._scheduler = cluster, scheduler
        self._network = NO_NETWORK
        self._first: dict[object, Application] = {}
        """The first gang with each kind of constraints: levels that were named earlier keep their place in the tree."""
        self._gangs: dict[str, Application] = {}
        self._is_stale = False

    def nodes_changed(self) -> None:
        """A node came or went."""
        self._is_stale = True

    def submitted(self, app: Application) -> None:
        """The scheduler has a job for this gang now."""
        if app.all_topology:
            self._gangs[app.name] = app
            kind = required_keys(app), app.all_topology
            if kind not in self._first:
                self._first[kind] = replace(app, submitted=len(self._first))
                self._is_stale = True

    def update(self) -> dict[str, str]:
        """To be called before a session. Returns the gangs that have not started and that Volcano cannot express, with
        the reason. One whose labels no node has is not among them: such a node may come."""
        scheduler = self._scheduler
        self._gangs = {name: app for name, app in self._gangs.items() if name in scheduler.jobs}
        if not self._gangs:
            return {}
        nodes = tuple(info.node for info in scheduler.nodes.values())
        if self._is_stale:
            self._network = network_of(replace(self._cluster, nodes=nodes, applications=tuple(self._first.values())))
            scheduler.set_hyper_nodes(self._network.hyper_nodes)
            self._is_stale = False
        refused = {}
        for name, app in self._gangs.items():
            job = scheduler.jobs[name]
            topology, sub_jobs = topology_of(app, self._network), sub_jobs_of(app, self._network)
            job.spec = replace(job.spec, network_topology=topology, sub_jobs=sub_jobs)
            reason = None if job.ready_task_num else why_inexpressible(app, self._network)
            if reason and any(node.labels.keys() >= set(required_keys(app)) for node in nodes):
                refused[name] = f"Volcano cannot express {reason}"
        return refused
