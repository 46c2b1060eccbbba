"""Creates the simulation adapter of a registered policy."""

import pkgutil
from collections.abc import Callable, Mapping
from typing import Final

from reference.cluster import Cluster, Settings
from reference.cluster.features import Feature
from reference.errors import InputError
from reference.external.cycles import PolicyScheduler
from reference.external.online import GuardedScheduler, adapter_of
from reference.framework import Policy, get_policy
from reference.framework.options import unknown_name
from reference.framework.policy import PolicyName
from reference.schedulers.packing.heuristic import Order
from reference.simulation.scheduler import OnlineScheduler
from reference.simulation.schedulers.baselines import BASELINES, BaselineScheduler, Priority
from reference.simulation.schedulers.dynamics import DynamicsScheduler, without_work
from reference.simulation.schedulers.preemptive import LeastAttainedService, ShortestRemainingTime
from reference.simulation.templates import split_kind

_PREEMPTIVE: Final[Mapping[Priority, type[BaselineScheduler]]] = {
    Priority.REMAINING_TIME: ShortestRemainingTime,
    Priority.ATTAINED_SERVICE: LeastAttainedService,
}


def make(
    policy: str,
    cluster: Cluster,
    order: str = "fifo",
    *,
    strict: bool = False,
    release_ms: int = 0,
    options: Mapping[str, object] | None = None,
) -> OnlineScheduler:
    """Return a new scheduler with the queues of ``cluster``. Raises InputError for an unknown name or option."""
    kind, options = split_kind(policy, options)
    if order not in (orders := [each.value for each in Order]):
        raise unknown_name("order", order, orders)
    if policy in BASELINES and not isinstance(policy, PolicyName):
        if order != "fifo":
            raise InputError(f"{policy} does not support --order", "")
        return _PREEMPTIVE.get(BASELINES[policy][0], BaselineScheduler)(policy, cluster, options, strict=strict)
    chosen = get_policy(policy)
    for flag, is_given in (("order", order != "fifo"), ("strict", strict)):
        if is_given and flag not in chosen.simulator_flags:
            raise InputError(f"{policy} does not support --{flag}", "")
    if options:
        chosen.schedule(Cluster((), cluster.queues, ()), **options)  # validates them
    if not chosen.simulator:
        is_plain = not cluster.running and not cluster.foreign and cluster.settings == Settings()
        if is_plain and isinstance(chosen.name, PolicyName):
            return PolicyScheduler(chosen, cluster, options)
        return DynamicsScheduler(without_work(cluster, chosen, options))
    flags = {"order": Order(order), "strict": strict, "release_ms": release_ms}
    arguments = {**{name: flags[name] for name in chosen.simulator_flags}, **chosen.simulator_arguments, **options}
    if isinstance(chosen.name, PolicyName):
        return GuardedScheduler(chosen.name, chosen.simulator, cluster, arguments)
    if chosen.name == "volcano":
        arguments["workload"] = kind
    adapter: Callable[..., OnlineScheduler] = pkgutil.resolve_name(chosen.simulator)
    return adapter(cluster, **arguments)


def simulated_features(policy: Policy, options: Mapping[str, object] | None = None) -> frozenset[Feature]:
    """Return the features that a policy supports in a simulation."""
    if not policy.simulator:
        return policy.supported(options) - {Feature.COMPOSITE}
    return getattr(adapter_of(policy.name, policy.simulator), "knows", frozenset())
