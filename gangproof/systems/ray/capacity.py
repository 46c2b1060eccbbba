"""Upper bounds on what any choice of nodes within the autoscaler's limits can hold."""

from collections import Counter
from collections.abc import Callable, Mapping
from functools import partial

from reference.schedulers.ray.dynamics import Demand, Dynamics, State, by_node
from reference.schedulers.ray.holdings import UNIT, exact, free_devices
from reference.schedulers.ray.request import GPU, IMPLICIT_PREFIX, NodeKind, ResourceRequest

_Measure = Callable[[Mapping[str, int], list[int], Mapping[str, str]], int]
"""What a node with these free resources, free GPU shares and labels contributes."""


def copies(ask: Mapping[str, int], free: Mapping[str, int], most: int) -> int:
    """Return how many requests fit in the free amounts, up to ``most``."""
    return min([most, *(free.get(name, UNIT * name.startswith(IMPLICIT_PREFIX)) // n for name, n in ask.items())])


def matches(bundle: ResourceRequest, labels: Mapping[str, str]) -> bool:
    """Return whether a node with these labels may take the bundle."""
    return not bundle.label_selectors or bundle.label_match(labels) > 0


def may_fit(dynamics: Dynamics, state: State, demand: Demand) -> bool:
    """Return False if no nodes can ever hold the demand while the holdings of ``state`` stay."""
    counts, held = Counter(demand.bundles), by_node(state)
    is_spread = any(each.anti_affinity for each in counts)
    taken = {each.node for each in state.holdings if each.owner == demand.name and is_spread}
    asks = {each: exact(each.bundle, dynamics.unit) for each in counts}

    def most(measure: _Measure) -> int:
        existing: dict[str, list[int]] = {name: [] for name in dynamics.request.node_types}
        total, fixed = 0, Counter[str]()
        for name in state.nodes:
            node, own = dynamics.instances[name], held.get(name, [])
            free, devices = dynamics.free(name, own), free_devices(dynamics.totals[name], own)
            value = 0 if name in taken else measure(free, devices, node.labels)
            if own or node.kind is NodeKind.HEAD or node.node_type not in existing:
                total += value
                fixed[node.node_type] += 1
            else:
                existing[node.node_type].append(value)
        return total + _best_nodes(dynamics, measure, existing, fixed)

    def fitting(bundle: ResourceRequest, free: Mapping[str, int], devices: list[int], labels: Mapping[str, str]) -> int:
        limit, amounts = 1 if is_spread else counts[bundle], dynamics.gpu_amounts(demand, bundle)
        if 0 < (share := min(amounts)) < UNIT:
            limit = min(limit, sum(each // share for each in devices) // len(amounts))
        return copies(asks[bundle], free, limit) if matches(bundle, labels) else 0

    if any(most(partial(fitting, each)) < count for each, count in counts.items()):
        return False
    if len(counts) < 2:
        return True
    if is_spread and most(lambda *node: any(fitting(each, *node) for each in counts)) < counts.total():
        return False

    def amount(name: str, free: Mapping[str, int], devices: list[int], labels: Mapping[str, str]) -> int:
        return (
            free.get(name, 0)
            if any(fitting(each, free, devices, labels) for each in counts if name in asks[each])
            else 0
        )

    names = {name for ask in asks.values() for name in ask if not name.startswith(IMPLICIT_PREFIX)}
    return all(most(partial(amount, r)) >= sum(asks[b].get(r, 0) * n for b, n in counts.items()) for r in names)


def _best_nodes(dynamics: Dynamics, measure: _Measure, existing: Mapping[str, list[int]], fixed: Counter[str]) -> int:
    """Each type has its minimum first. The best other nodes, present or new, then fill the cluster's maximum."""
    request, total = dynamics.request, 0
    present = fixed.total() + sum(map(len, existing.values()))
    optional, used = Counter[int](), fixed.total()
    for name, config in request.node_types.items():
        whole = exact(config.resources.items(), dynamics.unit)
        values = Counter(existing[name])
        values[measure(whole, [UNIT] * (whole.get(GPU, 0) // UNIT), config.labels)] += config.max_workers
        room, required = max(config.max_workers - fixed[name], len(existing[name])), config.min_workers - fixed[name]
        for value in sorted(values, reverse=True):
            count = min(values[value], room)
            forced = min(count, max(required, 0))
            room, required, used, total = room - count, required - forced, used + forced, total + forced * value
            optional[value] += count - forced
    slots = optional.total() if request.max_num_nodes is None else max(request.max_num_nodes, present) - used
    for value in sorted(optional, reverse=True):
        count = min(optional[value], max(slots, 0))
        slots, total = slots - count, total + count * value
    return total
