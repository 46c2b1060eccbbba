"""The pods with which a workload is sure to finish, and those that it may hold until it has them."""

from collections import Counter
from collections.abc import Callable, Collection
from dataclasses import dataclass

from gangproof.analysis.verification.rules import Rules
from reference.cluster import TaskGroup
from reference.cluster.controller import Needs
from reference.dynamics import Gang, State, Workload
from reference.dynamics.workloads import SPARK


@dataclass(frozen=True, slots=True)
class Demand:
    """The new pods of one gang, by task group, if none of its workload's pods is evicted."""

    gang: str
    needed: Counter[str]
    held: Counter[str]
    """The most that it has while its workload lacks a pod. It is empty if all are placed at once."""
    has_two_steps: bool = False
    """Whether the workload gets all of ``held`` at once, and then the rest."""


def demands(rules: Rules, state: State, workload: Workload) -> list[Demand]:
    """Return the demand of each gang that asks for pods."""
    gangs = [gang for gang in state.members[workload.name][0] if gang.name in rules.inventory.left]
    found = []
    for name, needed in _needed(rules, workload, gangs).items():
        if not needed:
            continue
        if _is_placed_at_once(rules, workload, gangs, needed):
            found.append(Demand(name, needed, Counter()))
        elif is_second := _second_stage(rules, workload, gangs):
            first = (group.name for group in rules.inventory.left[name].task_groups if not is_second(group))
            found.append(Demand(name, needed, Counter({group: needed[group] for group in first}), has_two_steps=True))
        else:
            found.append(Demand(name, needed, needed))
    return found


def _needed(rules: Rules, workload: Workload, gangs: Collection[Gang]) -> dict[str, Counter[str]]:
    """Return the pods with which the workload is sure to finish."""
    found: dict[str, Counter[str]] = {gang.name: Counter() for gang in gangs}
    executors = 1
    for gang in gangs:
        app = rules.inventory.left[gang.name]
        for group in app.task_groups:
            count = group.max_pods  # pods above the minimum of one role may go before the minimum of another
            if workload.kind == SPARK and workload.is_essential(group) and not _is_reserved(gang):
                count, executors = executors, 0
            elif workload.may_need is Needs.ANY_POD:
                count = 1
            elif len(gangs) == 1 and _runs_with_placeholders(rules, workload, gang):
                count = group.min_member
            elif workload.may_need is Needs.MINIMUM and len(app.task_groups) == len(gangs) == 1:
                count = max(group.min_member, app.min_members or 1)
            if count:
                found[gang.name][group.name] = count
    return found


def _is_placed_at_once(rules: Rules, workload: Workload, gangs: list[Gang], counts: Counter[str]) -> bool:
    """Return whether it gets all these pods or none."""
    gang = gangs[0]
    if gangs[1:] or rules.may_reserve(gang.name):
        return False
    if counts.total() == 1 or (rules.rejects(gang.name) and not (workload.late or gang.uncreated)):
        return True
    is_rigid = gang.status.minimum >= sum(group.max_pods for group in gang.definition.task_groups)
    needs_more = (workload.may_need is Needs.ALL_PODS or bool(workload.kind or workload.late)) and not is_rigid
    return rules.is_atomic and gang.definition.is_gang and not needs_more


def _second_stage(rules: Rules, workload: Workload, gangs: list[Gang]) -> Callable[[TaskGroup], bool] | None:
    """Return a test for the only pods that the workload can lack, because its others are placed at once."""
    if workload.has_stages or any(rules.may_reserve(gang.name) for gang in gangs):
        return None
    gang, late = gangs[0], {name for _, name in workload.late}
    is_second = workload.is_essential if workload.kind else lambda group: group.name in late
    first = [each for g in gangs for each in rules.inventory.left[g.name].task_groups if not is_second(each)]
    if workload.kind and (not first or (workload.kind == SPARK and not any(map(_is_reserved, gangs)))):
        return is_second
    if workload.kind == SPARK or gangs[1:] or gang.pods or not (rules.is_atomic and gang.definition.is_gang):
        return None
    # A pod that exists from the start may count for the minimum in the place of another.
    is_late = all(g.name in late for g in rules.inventory.left[gang.name].task_groups if is_second(g))
    is_rigid = is_late and sum(group.max_pods for group in first) == gang.status.minimum
    if workload.kind:
        is_rigid |= all(g.min_member == g.max_pods for g in first) or workload.may_need is not Needs.ALL_PODS
    return is_second if is_rigid and (workload.kind or late) else None


def _runs_with_placeholders(rules: Rules, workload: Workload, gang: Gang) -> bool:
    """Return whether it asks for placeholders first, and needs no more pods than those."""
    app = rules.inventory.left[gang.name]
    is_enough = (
        _is_reserved(gang) if workload.kind == SPARK else not workload.kind and workload.may_need is Needs.MINIMUM
    )
    return is_enough and rules.has_timer(gang.name) and 0 < app.members >= (app.min_members or 0)


def _is_reserved(gang: Gang) -> bool:
    return gang.definition.is_gang and gang.status.minimum > 1
