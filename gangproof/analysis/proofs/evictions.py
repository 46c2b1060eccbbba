"""Finds the gangs that evictions can reach in a way that counting does not cover."""

from gangproof.analysis.verification.parts import split
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.victims import Victims
from reference.dynamics import Model


def near_evictions(model: Model, rules: Rules, victims: Victims) -> set[str]:
    """Return the gangs that share nodes or quotas with a victim, directly or through other gangs that ask for pods."""
    if not (rules.gap() or victims.stuck):
        return set()
    state, coupled = model.snapshot, rules.coupled() & model.snapshot.gangs.keys()
    hit = victims.workloads.union(state.gangs[name].workload for name in coupled)
    pods = victims.evictable.union(pod.name for name in coupled for pod in state.gangs[name].pods)
    nodes = {pod.node for pod in state.base.foreign if pod.name in pods}
    parts = (each for each in split(model, state, pods) if each.workloads & hit or each.places & nodes)
    return {name for part in parts for name in part.gangs}
