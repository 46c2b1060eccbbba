"""What the input files hold. ``collect`` fills it, and the readers for each scheduler take from it.

Most of it is the ``index`` of Kubernetes objects. The records here have the rest, each for one purpose: the schedulers'
configurations, what snapshots say about themselves, and what is known once the cluster has been read.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING

from reference.cluster.cluster import Cluster
from reference.cluster.node import Node
from reference.cluster.resources import Resources
from reference.manifests.core.admission import admitted, rejection
from reference.manifests.core.index import Index
from reference.manifests.core.leftovers import Leftovers
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.pod_reading import read_pod
from reference.manifests.core.pods import Pod
from reference.manifests.core.times import Times
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.yunikorn.dump import Dump
from reference.parsing.document import Document, Field

if TYPE_CHECKING:
    from reference.manifests.openb import OpenbTable


@dataclass(slots=True, kw_only=True)
class ConfigFiles:
    """The configurations of schedulers, and what is unknown about them."""

    queue_files: list[Field] = field(default_factory=list)
    """YuniKorn's queues.yaml, as bare documents."""
    queue_config_maps: list[Field] = field(default_factory=list)
    """ConfigMaps that carry a queues.yaml. All ConfigMaps are also in the index."""
    ambiguous_config_maps: set[str] = field(default_factory=set)
    """The names of the ConfigMaps that have several versions, or that kustomize may replace."""
    of_schedulers: list[Field] = field(default_factory=list)
    """Bare configurations of kube-scheduler, Volcano and Kueue."""
    unknown: dict[str, str] = field(default_factory=dict)
    """By system, where its configuration is, if the input points to one that it does not hold."""
    unknown_admission: str = ""
    """Why it is unknown which pods YuniKorn's admission controller hands over."""
    kueue_gates: dict[str, bool] = field(default_factory=dict)
    """The feature gates that the values of Kueue's chart pass as a flag."""
    is_kueue_stock: bool = False
    """Whether Kueue's chart is installed with its default configuration."""


@dataclass(slots=True, kw_only=True)
class Snapshots:
    """What the files from ``gangproof snapshot`` say about their time, and about what they could not list."""

    taken_at: int | None = None
    """The time of the latest snapshot in the input. One without nodes counts only if there is no other."""
    kubectl_context: str = ""
    """That of the same snapshot."""
    times: dict[Document, int] = field(default_factory=dict)
    times_with_nodes: list[int] = field(default_factory=list)
    predate_services: bool = False
    """Whether one is from a release that did not collect Services."""
    unlisted_services: str = ""
    """Why one could not list the Services."""
    unlisted_policies: set[str] = field(default_factory=set)
    """The kinds of admission policies and bindings that one could not list."""
    unlisted_for_claims: list[str] = field(default_factory=list)
    """The resources that one could not list, and that matter only to pods with claims."""
    hides_node_pools: bool = False
    """Whether one could not list Karpenter's objects."""
    hides_pod_groups: bool = False
    """Whether one could not list Volcano's PodGroups."""


@dataclass(slots=True, kw_only=True)
class Unindexed:
    """The objects that are kept out of the index."""

    daemon_sets: list[Object] = field(default_factory=list)
    """The manifests of DaemonSets. Those of a live cluster are known by their pods."""
    admission_policies: list[tuple[Field, str]] = field(default_factory=list)
    """The policies and their bindings, each with its kind."""
    services: list[Object] = field(default_factory=list)
    """They only steer the choice of nodes, so a faulty one is no error."""


@dataclass(slots=True, kw_only=True)
class Derived:
    """What is known once the cluster has been read."""

    leftovers: Leftovers
    """What a timeout or a clean-up should have removed long ago."""
    pods: Sequence[Pod] = ()
    """All pods, with their workloads."""
    members: dict[str, Sequence[Pod]] = field(default_factory=dict)
    """The pods of each gang."""
    daemon_pods: list[Pod] = field(default_factory=list)
    """The pods that the manifests of DaemonSets add."""
    unreadable: dict[str, str] = field(default_factory=dict)
    """Why each skipped live object cannot be read, by name."""


@dataclass(slots=True, kw_only=True)
class History:
    """What must outlast an edit, when ``what-if`` or a fix changes the input and reads it again."""

    refused_pod_sets: set[tuple[str, ...]] = field(default_factory=set)
    """The pod sets that a ResourceQuota cuts short, in this version of the input or in the one that it changes."""
    groups_with_pods: set[str] = field(default_factory=set)
    """Volcano's PodGroups that have pods, in this version of the input or in the one that it changes."""
    uncounted_usage: dict[str, Resources] | None = None
    """By leaf queue, what the first version of the input has left out. An edit does not update a queue's status."""
    earlier_times: Times | None = None


class Contents:
    """The contents of all files, in reading order."""

    def __init__(self) -> None:
        self.diagnostics = Diagnostics()
        self.documents: list[Field] = []
        self.named_files: set[str] = set()
        """The files that the user has named, unlike those found in a folder."""
        self.index = Index(self.diagnostics)
        self.unindexed = Unindexed()
        self.nodes: dict[str, Node] = {}
        self.node_fields: dict[str, Field] = {}
        self.config_files = ConfigFiles()
        self.tables: list[OpenbTable] = []
        self.dump: Dump = Dump()
        """The responses of YuniKorn's REST API."""
        self.native: tuple[Field, Cluster] | None = None
        self.snapshots = Snapshots()
        self.derived = Derived(leftovers=Leftovers(Times(self.index, {}), self.diagnostics))
        self.history = History()

    def continue_from(self, earlier: Contents) -> None:
        """Keep what an earlier version of the input has shown."""
        self.history.refused_pod_sets |= earlier.history.refused_pod_sets
        self.history.groups_with_pods |= earlier.history.groups_with_pods
        self.history.uncounted_usage = earlier.history.uncounted_usage
        self.history.earlier_times = earlier.times
        self.config_files.ambiguous_config_maps |= earlier.config_files.ambiguous_config_maps

    @cached_property
    def times(self) -> Times:
        """When each object was seen. Use it only once all files are read."""
        return Times(
            self.index,
            self.snapshots.times,
            taken_at=self.snapshots.taken_at,
            named_files=self.named_files,
            state_dump=self.dump.time,
            earlier=self.history.earlier_times,
        )

    def read_pods(self) -> list[Pod]:
        """Return all Pod objects, with the API server's defaults applied to those that have not been through it."""
        pods: list[Pod] = []
        for obj in self.index.of(CORE, "Pod"):
            is_live = is_stored(obj.field) or bool(obj.field.peek("status"))  # a dry run writes an empty one
            pod = read_pod(obj.field if is_live else admitted(obj.field, obj.namespace, self.index), obj.number)
            if not is_live and pod.is_waiting:
                pod.hold = rejection(pod.spec, obj.namespace, self.index) or pod.hold
            pods.append(pod)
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
            advice = "If the input holds two versions of a cluster, pass only one of them"
            raise place.invalid(f"node {node.name!r} is defined twice (first at {first.location}). {advice}")
        self.nodes[node.name], self.node_fields[node.name] = node, source
