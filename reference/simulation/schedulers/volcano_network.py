"""Maintains Volcano's HyperNodes during a simulation."""

from dataclasses import replace

from reference.cluster import Application, Cluster
from reference.schedulers.volcano.gangs import (
    NO_NETWORK,
    network_of,
    required_keys,
    sub_jobs_of,
    topology_of,
    why_inexpressible,
)
from reference.schedulers.volcano.scheduler import Scheduler


class LiveNetwork:
    """Rebuilds the HyperNodes, and the tiers that jobs allow, when nodes change or jobs use new labels."""

    def __init__(self, cluster: Cluster, scheduler: Scheduler) -> None:
        self._cluster, self._scheduler = cluster, scheduler
        self._network = NO_NETWORK
        self._first: dict[object, Application] = {}
        """The first gang with each set of constraints. Earlier levels keep their place in the tree."""
        self._gangs: dict[str, Application] = {}
        self._is_stale = False

    def nodes_changed(self) -> None:
        """Record that a node was added or removed."""
        self._is_stale = True

    def submitted(self, app: Application) -> None:
        """Record a gang that was added to the scheduler."""
        if app.all_topology:
            self._gangs[app.name] = app
            kind = required_keys(app), app.all_topology
            if kind not in self._first:
                self._first[kind] = replace(app, submitted=len(self._first))
                self._is_stale = True

    def update(self) -> dict[str, str]:
        """Update the tree before a session, and return why Volcano cannot express any of the waiting gangs.

        A gang whose labels no node has keeps waiting, because such a node may still come.
        """
        scheduler = self._scheduler
        self._gangs = {name: app for name, app in self._gangs.items() if name in scheduler.jobs}
        if not self._gangs:
            return {}
        nodes = tuple(info.node for info in scheduler.nodes.by_name.values())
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
