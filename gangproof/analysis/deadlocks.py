"""Tells whether a state at rest is a deadlock."""

from collections.abc import Iterator
from dataclasses import replace

from gangproof.analysis.verification.inventory import needs_peers
from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from reference.cluster import GangStyle, ReasonCode
from reference.cluster.status import Lifetime
from reference.dynamics import Event, Model, State, variants


def holders(model: Model, state: State) -> list[str]:
    """Return the workloads that have a part of the pods that they need. A pod that exists holds its ResourceQuota."""
    found = []
    for name, (gangs, _) in state.members.items():
        workload = model.workloads[name]
        if name in state.running or not workload.is_interdependent:
            continue
        if workload.lifetime is Lifetime.SERVICE and not any(needs_peers(gang.status) for gang in gangs):
            continue
        is_cut = any(g.waiting and g.uncreated and model.admission.quotas_of(g.name) for g in gangs)
        if is_cut or state.pods_of(name):
            found.append(name)
    return found


def deadlocked(runs: DefaultRuns, state: State) -> list[str]:
    """Return the holders of a state at rest, if there are several and one would get further without the others."""
    looping = {state.gangs[name].workload for name in state.looping & state.gangs.keys()}  # they keep nothing
    names = [name for name in holders(runs.model, state) if name not in looping]
    return sorted(names) if names[1:] and any(_gets_further(runs, state, name) for name in names) else []


def _gets_further(runs: DefaultRuns, state: State, name: str, *rivals: str) -> bool:
    """Return whether a workload gets more pods beside only the services, without ``rivals`` and placeholders."""

    def pods(state: State) -> tuple[int, int]:
        gangs = state.members.get(name, ((), ()))[0]
        uncreated = sum(sum(gang.uncreated.values()) for gang in gangs)
        if runs.model.workloads[name].has_stages:  # a later stage may have fewer pods
            return -uncreated - sum(sum(gang.waiting.values()) for gang in gangs), -uncreated
        return len(state.pods_of(name)), -uncreated

    reserving = (each for each in holders(runs.model, state) if any(p.is_placeholder for p in state.pods_of(each)))
    alone = runs.beside_services(variants.without(state, {*reserving, *rivals} - {name}), name)
    if pods(runs.past_stages(alone, name)) > pods(state):
        return True
    # In the likeliest order, a request that cannot be met may reserve the node that another of its requests needs.
    scheduler = runs.model.scheduler
    alone = replace(alone, memory=scheduler.no_memory)
    requests = scheduler.actions(runs.model, alone) if scheduler.requests_race else ()
    return any(pods(runs.step(alone, each)) > pods(state) for each in requests if each.event is Event.BIND)


def reservation_waits(state: State) -> Iterator[tuple[str, str]]:
    """Yield each gang that holds a part while another reserves the node that it needs, with that other gang."""
    for name, gang in state.gangs.items():
        is_partial = gang.pods and gang.lacks_pods and gang.workload not in state.running
        if is_partial and (cause := cause_of(state, name)).code is ReasonCode.NODE_RESERVED:
            rivals = (n for n, g in state.gangs.items() if g.left and g.left.counts_as == cause.details.get("holder"))
            if other := next((each for each in rivals if each != name), ""):
                yield name, other


def behind_reservation(runs: DefaultRuns, state: State) -> tuple[str, ...]:
    """Return the first pair of ``reservation_waits`` in which the gang would get further without the other."""
    for name, other in reservation_waits(state):
        if _gets_further(runs, state, state.gangs[name].workload, state.gangs[other].workload):
            return name, other
    return ()


def soft_holders(state: State) -> list[str]:
    """Return the Soft gangs that have some of their placeholders, the one with the shortest timeout first."""
    gangs = [g for g in state.gangs.values() if g.left and any(pod.is_placeholder for pod in g.pods)]
    gangs.sort(key=lambda gang: (gang.definition.placeholder_timeout_seconds, gang.name))
    return [gang.name for gang in gangs if gang.definition.style is GangStyle.SOFT]
