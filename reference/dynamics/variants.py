"""Edited states, from which a question such as "would it start without X?" begins. No run leads to them."""

from collections.abc import Collection
from dataclasses import replace

from reference.cluster.status import Lifetime
from reference.dynamics.model import Model
from reference.dynamics.pods import refreshed
from reference.dynamics.state import Gang, State
from reference.dynamics.workloads import is_spare


def without(state: State, workloads: Collection[str]) -> State:
    """Return the state without these workloads."""
    return state.without_workloads(workloads).changed()


def without_gangs(state: State, gangs: Collection[str]) -> State:
    """Return the state in which these gangs have ended, while the other gangs of their workloads stay."""
    state = state.with_gangs(replace(state.gangs[name], pods=()) for name in gangs)
    state = replace(state, gangs={name: gang for name, gang in state.gangs.items() if name not in gangs})
    return replace(state, running=state.running.intersection(state.members)).changed()


def without_requests(state: State, gangs: Collection[str]) -> State:
    """Return the state in which these gangs keep their bound pods and ask for no more."""
    return state.with_gangs(state.gangs[name].without_requests() for name in gangs if name in state.gangs).changed()


def services(model: Model, state: State) -> set[str]:
    """Return the workloads that never end."""
    return {name for name in state.members if model.workloads[name].lifetime is Lifetime.SERVICE}


def beside(model: Model, state: State, workload: str, staying: Collection[str]) -> State:
    """Return the state with one workload, and with nothing else but the bound pods of ``staying``."""
    kept = {name for name in staying if state.pods_of(name)} | {workload}
    state = state.without_workloads({*state.members, *state.absent} - kept)
    state = state.without_pods({n for n, (own, pod) in state.others.items() if is_spare(pod) and own != workload})
    state = state.without_pods({pod.name for pods in state.ending for pod in pods})
    state = replace(state, backing_off=frozenset(), is_settling=False)
    others = (g.name for g in state.gangs.values() if g.workload != workload and (g.waiting or g.uncreated))
    return without_requests(state, list(others))


def served_first(model: Model, state: State, workload: str, staying: Collection[str]) -> State:
    """Like ``beside``, but the scheduler remembers nothing, and an admitted gang keeps its quota even without pods."""
    others = (g for n in staying if n != workload and n not in state.running for g in state.members[n][0])
    alone = beside(model, state, workload, staying)
    alone = alone.with_gangs(gang.without_requests() for gang in others if gang.status.holds_quota)
    return replace(alone, memory=model.scheduler.no_memory)


def after_bound_pods(model: Model, gang: Gang) -> Gang:
    """Return a gang whose bound pods have succeeded."""
    status = replace(gang.status, succeeded=gang.status.succeeded + len(gang.pods))
    return refreshed(replace(gang, status=status, pods=()), model.labels)
