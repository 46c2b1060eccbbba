"""Bin-packing heuristics as policies for a snapshot. ``reference.schedulers.packing.heuristic`` implements them.

A heuristic is a rule for nodes and an order of gangs. For example, ``best-fit-by-size`` takes the largest gang first,
and gives each pod the node on which it leaves the least room. A gang that does not fit as a whole gets nothing.
A gang's pods come in *task groups* of equal ones.

By default the gangs behind it are still tried. With the option ``strict`` it blocks them, as in a strict FIFO queue. On
4 free GPUs, with gangs of 3, 2 and 1 GPUs in that order, the first and third start, or with ``strict`` only the first.

The same packer also runs in simulations. Here all nodes and gangs arrive at time 0, and it runs for one cycle.
"""

from collections import Counter
from collections.abc import Callable, Mapping
from types import MappingProxyType
from typing import Final

from reference.cluster import Assignment, Cluster, Placement
from reference.framework.online import Bound, Closed
from reference.framework.options import check_names, parse_fields
from reference.framework.policy import Policy
from reference.schedulers.packing.heuristic import HeuristicScheduler, Order
from reference.schedulers.packing.node_rules import NodeRule, Rule
from reference.schedulers.result import ScheduleResult


def place(
    cluster: Cluster,
    rule: Rule,
    order: Order = Order.FIFO,
    *,
    strict: bool = False,
) -> Placement:
    """Place the gangs of ``cluster`` in the given ``order``. Ties go to the earlier submission.

    With ``strict``, the first gang that has to wait blocks all behind it.
    """
    packer = HeuristicScheduler(cluster, rule, order, strict=strict)
    _add_nodes_and_gangs(packer, cluster)
    # The packer reports a `Bound` for each pod that gets a node, and a `Closed` for each gang that it rejects for good.
    changes = packer.cycle(0)
    pod_counts = Counter((pod.application, pod.task_group, pod.node) for pod in changes if isinstance(pod, Bound))
    rejections = {change.application: change.reason for change in changes if isinstance(change, Closed)}

    assignments = tuple(
        Assignment(gang, task_group, node, count) for (gang, task_group, node), count in sorted(pod_counts.items())
    )
    admitted = {assignment.application for assignment in assignments}
    waiting = sorted(app.name for app in cluster.applications if app.name not in admitted)
    reasons = {name: rejections.get(name) or packer.why_pending(name) for name in waiting}
    return Placement(assignments=assignments, admitted=tuple(sorted(admitted)), pending=reasons)


def order_of_gangs(cluster: Cluster, order: Order) -> tuple[str, ...]:
    """Return the gangs in the order in which ``place`` tries them, without those that it rejects."""
    packer = HeuristicScheduler(cluster, NodeRule.FIRST_FIT, order)  # the rule for nodes does not affect the order
    _add_nodes_and_gangs(packer, cluster)
    return packer.waiting_gangs()


def _add_nodes_and_gangs(packer: HeuristicScheduler, cluster: Cluster) -> None:
    for node in cluster.nodes:
        packer.add_node(node, 0)
    for app in sorted(cluster.applications, key=lambda gang: (gang.submitted, gang.name)):
        packer.submit(app, 0)


def _placing_by(rule: NodeRule, order: Order) -> Callable[[Cluster], Placement]:
    return lambda cluster: place(cluster, rule, order)


HEURISTICS: Final[Mapping[str, Callable[[Cluster], Placement]]] = MappingProxyType(
    {
        rule.value if order is Order.FIFO else f"{rule.value}-by-{order.value}": _placing_by(rule, order)
        for rule in NodeRule
        for order in Order
    }
)
"""The heuristics as functions, by name. Without ``-by-size`` or ``-by-density``, gangs go in submission order."""


class _Options:
    """The options that a user may set, from which ``parse_fields`` reads their types. ``place`` explains them."""

    strict: bool


def policy(name: str) -> Policy:
    """Return the heuristic called ``name``, such as ``best-fit`` or ``best-fit-by-size``, as commands run it."""
    rule_name, _, order_name = name.partition("-by-")
    rule = NodeRule(rule_name)
    order = Order(order_name) if order_name else Order.FIFO

    def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
        check_names(name, options, ["strict"])
        chosen = parse_fields(_Options, options)
        return ScheduleResult(name, place(cluster, rule, order, **chosen))

    # In a simulation, the user may choose the order of gangs, unless the name has fixed it.
    fixed_by_name = {"rule": rule, "order": order} if order_name else {"rule": rule}
    left_to_user = {"strict"} if order_name else {"strict", "order"}
    return Policy(
        name=name,
        schedule=schedule,
        features=HeuristicScheduler.knows,
        simulator="reference.schedulers.packing.heuristic:HeuristicScheduler",
        simulator_flags=frozenset(left_to_user),
        simulator_arguments=fixed_by_name,
        keeps_distinct_nodes=True,
    )
