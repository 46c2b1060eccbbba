"""Reads Node objects."""

from reference.cluster.node import Node, Taint
from reference.cluster.resources import PODS, Resources
from reference.manifests.core.amounts import kubernetes_resources
from reference.manifests.core.constraints import read_effect
from reference.manifests.core.objects import is_stored
from reference.manifests.core.templates import at
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field


def read_node(field: Field, diagnostics: Diagnostics) -> Node:
    """Read a node's allocatable resources, labels, taints and cordon."""
    metadata = field.need("metadata", "metadata with a name")
    name = metadata.need("name", "the node's name").name("the node's name")
    labels = metadata.get("labels")
    spec = field.get("spec")
    unschedulable = spec.get("unschedulable") if spec else None
    return Node(
        name=name,
        capacity=_capacity(field, diagnostics),
        labels=labels.string_map() if labels else {},
        taints=tuple(read_taint(t) for t in spec.list_of("taints")) if spec else (),
        schedulable=not (unschedulable and unschedulable.boolean()),
    )


def _capacity(field: Field, diagnostics: Diagnostics) -> Resources:
    if is_stored(field) and not any(at(field, "status", key) for key in ("allocatable", "capacity")):
        diagnostics.finding(field, "the node has not reported its capacity: no pod is placed on it", "no capacity")
        return Resources({PODS: 0})
    status = field.need("status", "status.allocatable")
    amounts = status.get("allocatable")
    if amounts is None:
        amounts = status.need("capacity", "status.allocatable (or at least status.capacity)")
        diagnostics.add(
            status,
            "the node has no allocatable, so gangproof uses its capacity, which includes system reserves",
            "capacity",
        )
    capacity = kubernetes_resources(amounts)
    if PODS not in capacity:
        diagnostics.add(
            amounts,
            "the node does not limit its number of pods, so gangproof assumes that any number fits",
            "node pods",
        )
    return capacity


def read_taint(field: Field) -> Taint:
    """Read one element of a list of taints."""
    value = field.get("value")
    return Taint(
        key=field.need("key", "the taint's key").name("the taint's key"),
        value=value.string() if value else "",
        effect=read_effect(field.need("effect", "NoSchedule, PreferNoSchedule or NoExecute")),
    )
