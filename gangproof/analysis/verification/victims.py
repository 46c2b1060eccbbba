"""Finds the workloads that evictions may leave with a part of their pods for good.

Take the victim that was whole last. If no pod that stays has been bound since, the room that it lost is free once the
other work has finished. It gets that room back if its pods are equal and placed at once, so then no victim is stuck.
"""

from __future__ import annotations

from gangproof.analysis.verification.inventory import needs_peers
from gangproof.analysis.verification.rules import Rules
from reference.cluster.controller import Needs
from reference.cluster.status import Lifetime
from reference.dynamics import Model


def lasting_victims(model: Model, rules: Rules) -> list[str]:
    """Return the workloads that may lose some of the pods that they need, unless all get them back."""
    state = model.snapshot
    if not rules.evicts():
        return []
    divisible = [name for name in state.members if _is_divisible(model, name)]
    victims = [name for name in divisible if _may_lose_a_part(model, rules, name)]
    # A workload that is not placed at once can take a victim's room and keep it.
    rivals = (name for name in divisible if name in victims or name not in state.running)
    is_safe = rules.is_atomic and not rules.inventory.coming and all(_is_one_block(model, name) for name in rivals)
    return [] if not victims or (is_safe and rules.gap() is None) else victims


def _is_divisible(model: Model, name: str) -> bool:
    workload, (gangs, others) = model.workloads[name], model.snapshot.members[name]
    if workload.lifetime is Lifetime.SERVICE and not any(needs_peers(gang.status) for gang in gangs):
        return False
    pods = len(others) + sum(max(len(g.pods), sum(t.max_pods for t in g.definition.task_groups)) for g in gangs)
    return workload.is_interdependent and pods > 1


def _may_lose_a_part(model: Model, rules: Rules, name: str) -> bool:
    gangs, others = model.snapshot.members[name]
    priorities = [pod.priority for pod in others]
    priorities += [each for gang in gangs if gang.name in rules.inventory.gangs for each in rules.priorities(gang.name)]
    if not priorities or not rules.may_evict_priority(min(priorities)):
        return False
    return not _is_one_block(model, name) or rules.is_threatened(gangs[0].name)


def _is_one_block(model: Model, name: str) -> bool:
    """Return whether it is one gang of equal pods, all of which it gets at once."""
    workload, (gangs, others) = model.workloads[name], model.snapshot.members[name]
    if others or len(gangs) != 1 or workload.kind or workload.late or gangs[0].uncreated:
        return False
    app = gangs[0].definition
    is_rigid = workload.may_need is not Needs.ALL_PODS or gangs[0].status.minimum >= sum(
        g.max_pods for g in app.task_groups
    )
    is_free = not any(group.neighbours.has_required_rules for group in app.task_groups)
    return app.is_gang and is_rigid and is_free and len({(g.pod_resource, g.constraints) for g in app.task_groups}) == 1
