"""Bin-packing heuristics as policies for a snapshot. ``reference.schedulers.packing.heuristic`` implements them.

A heuristic is a rule for nodes and an order of gangs. For example, ``best-fit-by-size`` takes the largest gang first,
and gives each pod the node on which it leaves the least room. A gang that does not fit as a whole gets nothing.

By default the gangs behind it are still tried. With the option ``strict`` it blocks them, as in a strict FIFO queue. On
4 free GPUs, with gangs of 3, 2 and 1 GPUs in that order, the first and third start, or with ``strict`` only the first.

The same packer also runs in simulations. Here all nodes and gangs arrive at time 0, and it runs for one cycle.
"""

from __future__ import annotations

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
    scheduler: type[HeuristicScheduler] = HeuristicScheduler,
) -> Placement:
    """Place the gangs of ``cluster`` in the given ``order``. Ties go to the earlier submission.

    With ``strict``, the first gang that has to wait blocks all behind it.
    """
    packer = _with_gangs(scheduler(cluster, rule, order, strict=strict), cluster)
    changes = packer.cycle(0)
    cells = Counter((pod.application, pod.task_group, pod.node) for pod in changes if isinstance(pod, Bound))
    admitted = {app for app, _, _ in cells}
    closed = {change.application: change.reason for change in changes if isinstance(change, Closed)}
    waiting = sorted(app.name for app in cluster.applications if app.name not in admitted)
    return Placement(
        tuple(Assignment(*cell, count) for cell, count in sorted(cells.items())),
        tuple(sorted(admitted)),
        {name: closed.get(name) or packer.why_pending(name) for name in waiting},
    )


def order_of_gangs(cluster: Cluster, order: Order) -> tuple[str, ...]:
    """Return the gangs in the order in which ``place`` tries them, without those that it rejects."""
    return _with_gangs(HeuristicScheduler(cluster, NodeRule.FIRST_FIT, order), cluster).waiting_gangs()


def _with_gangs(scheduler: HeuristicScheduler, cluster: Cluster) -> HeuristicScheduler:
    for node in cluster.nodes:
        scheduler.add_node(node, 0)
    for app in sorted(cluster.applications, key=lambda gang: (gang.submitted, gang.name)):
        scheduler.submit(app, 0)
    return scheduler


def _policy(rule: NodeRule, order: Order) -> Callable[[Cluster], Placement]:
    return lambda cluster: place(cluster, rule, order)


HEURISTICS: Final[Mapping[str, Callable[[Cluster], Placement]]] = MappingProxyType(
    {
        rule.value if order is Order.FIFO else f"{rule.value}-by-{order.value}": _policy(rule, order)
        for rule in NodeRule
        for order in Order
    }
)
"""The heuristics by name. A name without ``-by-size`` or ``-by-density`` takes gangs in submission order."""


class _Options:
    """The options that a user may set, from which ``parse_fields`` reads their types. ``place`` explains them."""

    strict: bool


def policy(name: str) -> Policy:
    """Return the registry entry of the heuristic called ``name``."""

    rule, _, order = name.partition("-by-")

    def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
        check_names(name, options, ["strict"])
        chosen = parse_fields(_Options, options)
        return ScheduleResult(name, place(cluster, NodeRule(rule), Order(order or "fifo"), **chosen))

    return Policy(
        name,
        schedule,
        HeuristicScheduler.knows,
        simulator="reference.schedulers.packing.heuristic:HeuristicScheduler",
        simulator_flags=frozenset({"strict"} if order else {"strict", "order"}),
        simulator_arguments={"rule": NodeRule(rule), **({"order": Order(order)} if order else {})},
        keeps_distinct_nodes=True,
    )
