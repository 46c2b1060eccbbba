"""What the input holds. `collect` fills it, and the queue systems read it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING

from reference.cluster.cluster import Cluster
from reference.cluster.node import Node
from reference.cluster.resources import Resources
from reference.manifests.core.admission import admitted, rejection
from reference.manifests.core.index import Index
from reference.manifests.core.leftovers import Leftovers
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.pods import Pod, read_pod
from reference.manifests.core.times import Times
from reference.manifests.notices import Notices
from reference.manifests.yunikorn.dump import Dump
from reference.parsing.document import Document, Field

if TYPE_CHECKING:
    from reference.manifests.openb import Table


class Contents:
    """The contents of all files, in reading order."""

    def __init__(self) -> None:
        self.notices = Notices()
        self.index = Index(self.notices)
        self.documents: list[Field] = []
        self.nodes: dict[str, Node] = {}
        self.node_fields: dict[str, Field] = {}
        self.configs: list[Field] = []
        """Bare queues.yaml documents."""
        self.config_maps: list[Field] = []
        """ConfigMaps that carry a queues.yaml. All ConfigMaps are also in ``index``."""
        self.ambiguous_config_maps: set[str] = set()
        """The names of the ConfigMaps that have several versions, or that kustomize may replace."""
        self.scheduler_configs: list[Field] = []
        """Bare configurations of kube-scheduler, Volcano and Kueue."""
        self.unknown_configurations: dict[str, str] = {}
        """By system, where its configuration is, if the input points to one that it does not hold."""
        self.unknown_admission = ""
        """Why it is unknown which pods YuniKorn's admission controller hands over."""
        self.kueue_gates: dict[str, bool] = {}
        """The feature gates that the values of Kueue's chart pass as a flag."""
        self.tables: list[Table] = []
        self.dump: Dump = Dump()
        self.native: tuple[Field, Cluster] | None = None
        self.unreadable: dict[str, str] = {}
        """Why each skipped live object cannot be read, by name."""
        self.members: dict[str, Sequence[Pod]] = {}
        """The pods of each gang, once a cluster is read."""
        self.pods: Sequence[Pod] = ()
        """All pods with their workloads, once a cluster is read."""
        self.refused_pod_sets: set[tuple[str, ...]] = set()
        """The pod sets that a ResourceQuota cuts short, in this version of the input or in the one that it changes."""
        self.groups_with_pods: set[str] = set()
        """Volcano's PodGroups that have pods, in this version of the input or in the one that it changes."""
        self.uncounted_usage: dict[str, Resources] | None = None
        """By leaf queue, what the first version of the input has left out. An edit does not update a queue's status."""
        self.daemon_sets: list[Object] = []
        """The manifests of DaemonSets. Those of a live cluster are known by their pods."""
        self.daemon_pods: list[Pod] = []
        """The pods that they add, once a cluster is read."""
        self.admission_policies: list[tuple[Field, str]] = []
        """The policies and their bindings, each with its kind."""
        self.unlisted_policies: set[str] = set()
        """The kinds of those that a snapshot could not list."""
        self.hides_node_pools = False
        """Whether a snapshot could not list Karpenter's objects."""
        self.hides_pod_groups = False
        """Whether a snapshot could not list Volcano's PodGroups."""
        self.unlisted: list[str] = []
        """The resources that a snapshot could not list, and that matter only to pods with claims."""
        self.services: list[Object] = []
        """They only steer the choice of nodes, so they are not in ``index``, and a faulty one is no error."""
        self.unlisted_services = ""
        """Why a snapshot could not list them."""
        self.has_old_snapshot = False
        """Whether a snapshot is from a release that did not collect them."""
        self.named_files: set[str] = set()
        self.taken_at: int | None = None
        """The time of the latest snapshot in the input. One without nodes counts only if there is no other."""
        self.kubectl_context = ""
        """That of the same snapshot."""
        self.snapshot_times: dict[Document, int] = {}
        self.times_with_nodes: list[int] = []
        """The times of the snapshots that have nodes."""
        self._earlier_times: Times | None = None
        self.leftovers = Leftovers(Times(self.index, {}), self.notices)
        """What is overdue, once a cluster is read."""

    def continue_from(self, earlier: Contents) -> None:
        """Keep what an earlier version of the input has shown."""
        self.refused_pod_sets |= earlier.refused_pod_sets
        self.groups_with_pods |= earlier.groups_with_pods
        self.ambiguous_config_maps |= earlier.ambiguous_config_maps
        self.uncounted_usage = earlier.uncounted_usage
        self._earlier_times = earlier.times

    @cached_property
    def times(self) -> Times:
        """When each object was seen. Use it only once all files are read."""
        return Times(
            self.index,
            self.snapshot_times,
            taken_at=self.taken_at,
            named_files=self.named_files,
            state_dump=self.dump.time,
            earlier=self._earlier_times,
        )

    def read_pods(self) -> list[Pod]:
        """Return all Pod objects, with the API server's defaults applied to those that have not been through it."""
        pods: list[Pod] = []
        for each in self.index.of(CORE, "Pod"):
            is_live = is_stored(each.field) or "status" in each.field.mapping()
            pods.append(
                read_pod(each.field if is_live else admitted(each.field, each.namespace, self.index), each.number)
            )
            if not is_live and pods[-1].is_waiting:
                pods[-1].hold = rejection(pods[-1].spec, each.namespace, self.index) or pods[-1].hold
        return pods

    def add_node(self, node: Node, source: Field) -> None:
        """Add a node. Its name must be new, unless it joins a Node object with a REST dump."""
        if node.name in self.nodes:
            first = self.node_fields[node.name]
            if ("nodeID" in first.mapping()) != ("nodeID" in source.mapping()):
                # A REST dump has the usage of a node, and its Node object has the labels and taints.
                known = self.nodes[node.name]
                dumped, listed = (node, known) if "nodeID" in source.mapping() else (known, node)
                self.nodes[node.name] = replace(listed, capacity=dumped.capacity, occupied=dumped.occupied)
                return
            metadata = source.get("metadata")
            place = (metadata.get("name") if metadata else None) or source
            raise place.invalid(f"node {node.name!r} is defined twice (first at {first.location})")
        self.nodes[node.name], self.node_fields[node.name] = node, source
