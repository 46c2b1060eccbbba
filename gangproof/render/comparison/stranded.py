"""What the running pods cost, in words."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.analysis.losses import reaction_to_move
from gangproof.render.comparison.finding import Change, Finding, Subject
from gangproof.render.comparison.settings import replay_change
from gangproof.render.losses import amount_text, resource_noun
from gangproof.render.text import counted
from reference.cluster import Cluster, RunningPod
from reference.cluster.amounts import resource_name
from reference.cluster.controller import RESTARTS, PodLoss
from reference.errors import series
from solver_placement.comparison.moves import MovePlan
from solver_placement.comparison.stranding import Stranding

_MAX_LISTED_MOVES: Final = 2


def stranded_finding(subject: Subject, stranding: Stranding) -> Finding:
    """The first sentence has the gang and the cause, because many readers stop there."""
    gang, *others = stranding.gangs
    needed, idle = (amount_text(stranding.resource, amount) for amount in (stranding.needed, stranding.idle))
    evicted = {eviction.victim for eviction in subject.result.placement.evictions}
    if any(pod.application == gang and pod.name not in evicted for pod in subject.cluster.running):
        needed += " more"
    when = " at its turn" if stranding.later_gangs else ""
    # Otherwise, the cause may be a rule between pods, such as an anti-affinity.
    is_fragmented = stranding.shortage or any(
        app.all_topology for app in subject.cluster.applications if app.name == gang
    )
    cause = "fragment the nodes" if is_fragmented else "are in its way"
    lost = [f"{gang} waits for {needed} with {idle} idle{when}, because running pods {cause}."]
    if others:
        lost.append(f"So {'do' if others[1:] else 'does'} {subject.names(others)}.")
    changes = [Change(_moves_text(subject, stranding))]
    if (replay := subject.compared.replays.get(subject.result.name)) and (change := replay_change(subject, replay)):
        changes.append(change)
    return Finding(lost, [_shortage_text(subject, stranding)], changes)


def _shortage_text(subject: Subject, stranding: Stranding) -> str:
    gang = stranding.gangs[0]
    if (shortage := stranding.shortage) is None:
        return subject.reason(gang)
    pods = f"{counted(shortage.pods, 'pod')} of {amount_text(stranding.resource, shortage.size)}"
    nodes = f"The {counted(shortage.nodes, 'node')} with idle {resource_noun(stranding.resource)}"
    room = f"only {shortage.places:,}" if shortage.places else "none"
    if shortage.lacking:
        names = (resource_name(name, subject.cluster.system) for name in (shortage.lacking, *shortage.also_lacking))
        room += f", for lack of {' or '.join(names)}"
    return f"{gang} needs {pods}. {nodes} {'has' if shortage.nodes == 1 else 'have'} room for {room}."


def _moves_text(subject: Subject, stranding: Stranding) -> str:
    plan = stranding.plan
    if plan.is_impossible and subject.cluster.disruption_budgets:
        return "No move of running pods makes room within the disruption budgets."
    if plan.is_impossible:
        return "No move of running pods makes room, so some must end first."
    if plan.is_exhausted:
        limit = " within the disruption budgets" if subject.cluster.disruption_budgets else ""
        return f"No moves that make room were found{limit}. {_fixed_text(subject, plan)}"
    if not plan.gangs:
        return "No moves that make room were found; to search further, use `--objective admission,moves`."
    count = len(plan.moves)
    proof = "the fewest possible" if plan.fewest >= count else f"not proved to be the fewest; at least {plan.fewest:,}"
    text = f"Move {counted(count, 'running pod')} ({proof})"
    if subject.brief and plan.relocated:
        text += f" and {counted(len(plan.relocated), 'new gang')}"
    text += f" to make room for {subject.names(plan.gangs)}"
    if stranding.later_gangs:
        text += f" ahead of {counted(len(stranding.later_gangs), 'later gang')}"
    harms = list(_harms(subject, plan))
    if subject.brief:
        return f"{text}; --verbose lists the moves{' and risks' * bool(harms)}."
    if subject.lists_moves:
        text += "."
    elif count > _MAX_LISTED_MOVES:
        text += "; --verbose lists the moves."
    else:
        text += f": {series(f'{move.pod} to {move.target}' for move in plan.moves)}."
    if plan.relocated:
        text += f" Also, {subject.names(plan.relocated)} must start on other nodes than the policy chooses."
    if plan.fixed and plan.fewest < count:
        text += f" {_fixed_text(subject, plan)}"
    return " ".join([text, *harms])


def _fixed_text(subject: Subject, plan: MovePlan) -> str:
    causes = "volumes, placement rules, node states or ResourceQuotas"
    return f"The search does not move {subject.names(plan.fixed)}, because of {causes}."


def _harms(subject: Subject, plan: MovePlan) -> Iterator[str]:
    """Yield what the moves cost beyond a restart of the moved pods."""
    cluster = subject.cluster
    names = {move.pod for move in plan.moves}
    moved = [pod for pod in (*cluster.running, *cluster.foreign) if pod.name in names]
    if bare := [pod.name for pod in moved if pod.is_bare]:
        yield f"No controller creates {subject.names(bare)} again."
    owners = {pod.application for pod in moved} - subject.result.placement.pending.keys()
    statuses = cluster.gangs()
    if interrupted := [name for name in sorted(owners & statuses.keys()) if statuses[name].minimum > 1]:
        yield f"The moves interrupt {subject.names(interrupted)}."
    if fragile := list(_fragile_pods(cluster, moved)):
        yield f"Evicting {subject.names(fragile)} may fail {'their jobs' if fragile[1:] else 'its job'}."


def _fragile_pods(cluster: Cluster, moved: Sequence[RunningPod]) -> Iterator[str]:
    """Yield the pods whose controller may give up instead of creating them again."""
    gangs = cluster.gangs()
    losses = Counter(pod.application or pod.controller for pod in moved)
    for pod in moved:
        reaction = reaction_to_move(pod, gangs, losses[pod.application or pod.controller])
        if not pod.is_bare and reaction not in (None, PodLoss.REPLACE, *RESTARTS):
            yield pod.name
