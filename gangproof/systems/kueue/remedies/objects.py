"""Finds the Kueue objects that one problem is about."""

from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import Any

from gangproof.analysis.editing.edits import Edit, remove
from gangproof.systems.remedies.scope import Scope
from reference.cluster import Application, Node
from reference.cluster.settings.kueue import KueueSettings, ResourceFlavor
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import text_at
from reference.manifests.kueue import GROUP
from reference.parsing.document import Field


class KueueObjects:
    """The queues and flavors of the gangs in ``scope``."""

    def __init__(self, scope: Scope) -> None:
        self.scope = scope

    @property
    def settings(self) -> KueueSettings:
        """The queues, flavors and Workloads as the model has them."""
        return self.scope.cluster.settings.kueue or KueueSettings()

    @cached_property
    def api_version(self) -> str:
        """The version that the input uses, for new objects."""
        known = self.scope.index.of(GROUP, "ClusterQueue", "LocalQueue")
        return (text_at(known[0].field, "apiVersion") if known else "") or f"{GROUP}/v1beta2"

    @cached_property
    def cluster_queues(self) -> list[Object]:
        """The ClusterQueues of the problem's gangs."""
        fields = (self.scope.field(each) for each in self.scope.queues if each.is_leaf)
        found = (self.scope.source.object_at(each) for each in fields if each is not None)
        return [each for each in found if each is not None and each.kind == "ClusterQueue"]

    def flavors(self, gang: Application) -> list[ResourceFlavor]:
        """Return the flavors of a gang's ClusterQueue."""
        specs = (each for each in self.settings.queues if each.name == gang.queue)
        names = {quota.flavor for spec in specs for group in spec.resource_groups for quota in group.flavors}
        return [each for each in self.settings.flavors if each.name in names]

    def cohort(self, queue: Object) -> list[Object]:
        """Return the other ClusterQueues of a queue's cohort."""
        others = self.scope.index.of(GROUP, "ClusterQueue") if cohort_of(queue) else []
        return [each for each in others if each is not queue and cohort_of(each) == cohort_of(queue)]

    def manifest(self, kind: str, name: str, namespace: str = "", **members: object) -> dict[str, Any]:
        """Return a new object of Kueue's."""
        metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
        return {"apiVersion": self.api_version, "kind": kind, "metadata": metadata, **members}


def quotas_of(queue: Object) -> Iterator[tuple[str, Field]]:
    """Yield the entry of each resource in each flavor, with the flavor's name."""
    flavors = (each for group in queue.spec.list_of("resourceGroups") for each in group.list_of("flavors"))
    return ((text_at(flavor, "name"), each) for flavor in flavors for each in flavor.list_of("resources"))


def cohort_of(queue: Object) -> str:
    """Return the name of a ClusterQueue's cohort, in either version of the API."""
    return text_at(queue.spec, "cohortName") or text_at(queue.spec, "cohort")


def requested_resources(gangs: Iterable[Application]) -> set[str]:
    """Return the resources that any of the gangs asks for."""
    return {name for gang in gangs for group in gang.task_groups for name, n in group.min_resource.items() if n}


def activated(queue: Object) -> Edit:
    """Return the effect of a fix after which Kueue no longer reports the queue as inactive."""
    return remove(queue.field, "status", "conditions")


def has_flavor(node: Node, flavor: ResourceFlavor) -> bool:
    """Return whether a node has all labels of a flavor."""
    return dict(flavor.node_labels).items() <= node.labels.items()
