"""Runs Ray's ResourceDemandScheduler as the autoscaler of a simulation.

A pending gang is a PACK placement group of its missing members. Amounts are exact ten-thousandths of Ray's units.
Launching nodes are REQUESTED instances, and the cluster's own nodes form a type of fixed size. Ray has no pod limits or
taints.
"""

# float: Ray takes the idle timeout in seconds; it decides no capacity

from collections.abc import Mapping, Sequence

from reference.cluster import MEMORY, PODS, VCORE, Constraints, Node, Operator
from reference.errors import InputError
from reference.schedulers.ray import request as ray
from reference.schedulers.ray.arithmetic import EXACT
from reference.schedulers.ray.request import LabelSelector
from reference.schedulers.ray.scheduler import schedule
from reference.simulation.autoscaler import Answer, NodeView, Waiting, node_of
from reference.simulation.settings import AutoscalerSettings

OWN = "nodes of the cluster"
"""The node type of the nodes that the autoscaler did not launch."""


class RayAutoscaler:
    """Decisions of Ray 2.60's autoscaler."""

    def __init__(self, settings: AutoscalerSettings) -> None:
        self._settings = settings
        self._types = {
            kind.name: ray.NodeTypeConfig(kind.name, _amounts(kind.resources), kind.most, kind.least, dict(kind.labels))
            for kind in settings.node_types
        }

    def nodes(self) -> list[Node]:
        return [node_of(kind, kind.name) for kind in self._settings.node_types]

    def decide(self, waiting: Sequence[Waiting], nodes: Sequence[NodeView]) -> Answer:
        own = sum(not view.node_type for view in nodes)
        request = ray.SchedulingRequest(
            node_types={**self._types, OWN: ray.NodeTypeConfig(OWN, {}, own, own)},
            instances=tuple(_instance(view) for view in nodes),
            gangs=tuple(_gang(each) for each in waiting),
            idle_timeout_s=self._settings.idle_timeout_ms / 1000,
            arithmetic=EXACT,
        )
        reply = schedule(request)
        gone = tuple(node.instance for node in reply.to_terminate if node.instance)
        return Answer({name: count for name, count in reply.to_launch.items() if name != OWN}, gone)


def _instance(view: NodeView) -> ray.Instance:
    name, labels = view.node.name, dict(view.node.labels)
    if view.launching:
        return ray.Instance(name, view.node_type, ray.InstanceStatus.REQUESTED)
    return ray.Instance(
        name,
        view.node_type or OWN,
        total=_amounts(view.node.available),
        available=_amounts(view.free),
        labels=labels,
        idle_ms=view.idle_ms if view.node_type else 0,
    )


def _gang(waiting: Waiting) -> ray.GangResourceRequest:
    application = waiting.application
    requests = tuple(
        ray.ResourceRequest(tuple(sorted(_amounts(group.min_resource).items())), label_selectors(group.constraints))
        for group in application.task_groups
        for _ in range(waiting.missing[group.name])
    )
    return ray.GangResourceRequest(application.name, ray.Strategy.PACK, requests)


def _amounts(resources: Mapping[str, int]) -> dict[str, float]:
    """Convert base units to Ray's resource names and whole ten-thousandths of its units."""
    return dict(sorted(_amount(name, amount) for name, amount in resources.items() if name != PODS))


def _amount(name: str, amount: int) -> tuple[str, int]:
    if name == VCORE:
        return "CPU", amount * 10
    if name == "gpu" or name.endswith("/gpu"):
        return "GPU", amount * 10
    return ("memory" if name == MEMORY else name), amount * EXACT.unit


def label_selectors(constraints: Constraints) -> tuple[LabelSelector, ...]:
    """Return one label selector for each affinity term. Raises InputError for an operator that Ray lacks."""
    operators = {Operator.IN: ray.Operator.IN, Operator.NOT_IN: ray.Operator.NOT_IN}
    base = [ray.LabelConstraint(key, ray.Operator.IN, (value,)) for key, value in constraints.node_selector]
    selectors = []
    for term in constraints.affinity_terms or ((),):
        for requirement in term:
            if requirement.operator not in operators:
                found = f"the operator {requirement.operator.value} on label {requirement.key!r}"
                raise InputError(found, "In or NotIn, which Ray's label selectors have", where="autoscaler")
        more = [ray.LabelConstraint(r.key, operators[r.operator], tuple(sorted(r.values))) for r in term]
        if base or more:
            selectors.append((*base, *more))
    return tuple(selectors)
