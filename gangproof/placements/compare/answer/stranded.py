"""What the running pods cost, in words."""

from collections.abc import Collection, Sequence
from typing import Final

from gangproof.placements.compare.answer.finding import Finding, Recommendation, Subject
from gangproof.placements.compare.answer.moves import plan_text
from gangproof.placements.compare.answer.settings import replay_change
from gangproof.placements.wording.amounts import amount_text, resource_noun
from gangproof.placements.wording.running_jobs import moved_jobs
from gangproof.runtime.english import counted
from reference.cluster import Move
from reference.cluster.amounts import resource_name
from reference.cluster.distinct_nodes import needs_distinct_nodes
from reference.cluster.reasons import CaveatCode
from reference.errors import series
from solver_placement.comparison.idle_room import Deficit, Shortage
from solver_placement.comparison.moves import MovePlan
from solver_placement.comparison.requeues import moves_by_job
from solver_placement.comparison.scarce_resource import amount_of
from solver_placement.comparison.stranding import Stranding

_MAX_JOBS: Final = 8


def stranded_finding(subject: Subject, stranding: Stranding) -> Finding:
    """The first sentence has the gang and the cause, because many readers stop there."""
    gang, *others = stranding.gangs
    needed, idle = (amount_text(stranding.resource, amount) for amount in (stranding.needed, stranding.idle))
    evicted = {eviction.victim for eviction in subject.result.placement.evictions}
    if any(pod.application == gang and pod.name not in evicted for pod in subject.cluster.running):
        needed += " more"
    when = f" when the scheduler gets to {gang}" if stranding.later_gangs else ""
    if not when and stranding.idle != amount_of(stranding.resource, subject.result.idle):
        # The pictures count the nodes of all waiting gangs.
        when = f" on the nodes that {'these gangs' if others else gang} may use"
    # Otherwise, the cause may be a rule between pods, such as an anti-affinity.
    is_fragmented = stranding.shortage or any(
        app.all_topology for app in subject.cluster.applications if app.name == gang
    )
    cause = "fragment the nodes" if is_fragmented else "are in its way"
    lost = [
        f"{gang} stays pending, because running pods {cause}. It needs {needed}, and the cluster has {idle} idle{when}."
    ]
    if others:
        lost.append(f"Running pods also keep out {subject.names(others)}.")
    changes = [Recommendation(_moves_text(subject, stranding))]
    if (replay := subject.compared.replays.get(subject.result.name)) and (change := replay_change(subject, replay)):
        changes.append(change)
    shortage = stranding.shortage
    why = _shortage_text(subject, gang, stranding.resource, shortage) if shortage else subject.reason(gang)
    return Finding(lost, [why], changes)


def deficit_text(subject: Subject, gang: str, deficit: Deficit) -> str:
    """Return what a gang needs, and what the nodes that it may use have idle."""
    needed, idle = (amount_text(deficit.resource, max(amount, 0)) for amount in (deficit.needed, deficit.idle))
    more = " more" * any(pod.application == gang for pod in subject.cluster.running)
    when = " once the other gangs have started" * bool(subject.result.placement.admitted)
    if deficit.shortage:
        return f"{_shortage_text(subject, gang, deficit.resource, deficit.shortage)} In all, {idle} stay idle{when}."
    return f"{gang} needs {needed}{more}, but the nodes that it may use have only {idle} idle{when}."


def _shortage_text(subject: Subject, gang: str, resource: str, shortage: Shortage) -> str:
    pods = f"{counted(shortage.pods, 'pod')} of {amount_text(resource, shortage.size)}"
    groups = (group for app in subject.cluster.applications if app.name == gang for group in app.task_groups)
    if any(needs_distinct_nodes(group.neighbours) for group in groups):
        pods += " on distinct nodes"
    nodes = f"The {counted(shortage.nodes, 'node')} with idle {resource_noun(resource)}"
    room = f"only {counted(shortage.places, 'such pod')}" if shortage.places else "no such pod"
    if shortage.lacking:
        names = (resource_name(name, subject.cluster.system) for name in (shortage.lacking, *shortage.also_lacking))
        room += f", for lack of {' or '.join(names)}"
    if not (shortage.places or shortage.lacking) and shortage.nodes > 1:
        idle = resource_noun(resource)
        return f"{gang} needs {pods}. None of the {shortage.nodes:,} nodes with idle {idle} has room for such a pod."
    return f"{gang} needs {pods}. {nodes} {'has' if shortage.nodes == 1 else 'have'} room for {room}."


def requeue_text(subject: Subject, moves: Sequence[Move], gangs: Sequence[str]) -> str:
    """Slurm moves a job only by requeueing all of it."""
    jobs = list(moves_by_job(subject.cluster, moves))
    hint = " --verbose lists all." if len(jobs) > _MAX_JOBS and not subject.is_view else ""
    effect = f"That makes room for {subject.names(gangs)}, but restarts work that uses {_stopped(subject, jobs)}"
    is_unknown = any(caveat.code is CaveatCode.UNKNOWN_REQUEUE for caveat in subject.cluster.caveats)
    proviso = ", if Slurm allows that (the input does not show it)" if is_unknown else ""
    return f"Requeue {series(jobs, _MAX_JOBS)}{proviso}. {effect}.{hint}"


def _stopped(subject: Subject, jobs: Collection[str], pods: Collection[str] = ()) -> str:
    """Return what these whole jobs and single pods hold."""
    assert subject.result.losses
    resource = (subject.result.stranding or subject.result.losses.packing).resource
    bound = (*subject.cluster.running, *subject.cluster.foreign)
    stopped = (pod for pod in bound if pod.application in jobs or pod.name in pods)
    return amount_text(resource, sum(amount_of(resource, pod.resources) for pod in stopped))


def _moves_text(subject: Subject, stranding: Stranding) -> str:
    advised = subject.plan
    plan = stranding.plan
    if advised and advised.turns:
        hint = f" --verbose prints the {'commands' if advised.commands else 'moves'}."
        hint = " See --verbose." if subject.brief else hint
        text = plan_text(advised, brief=subject.brief)
        if subject.lists_moves or subject.compared.is_of_table:
            jobs = {*advised.harm.ends, *advised.harm.may_end, *advised.harm.interrupts}
            text += f" The moves stop work that uses {_stopped(subject, jobs, {move.pod for move in advised.moves})}."
        return text if subject.lists_moves or subject.is_view else text + hint
    if advised and advised.has_room:
        return plan_text(advised)
    if plan.gangs:
        if stranding.requeues:
            return requeue_text(subject, stranding.requeues.moves, plan.gangs)
        moved = series(moved_jobs(subject.cluster, plan.moves), 2)
        text = f"Moving {counted(len(plan.moves), 'pod')} of {moved} would make room for {subject.names(plan.gangs)}"
        if advised is None:
            return f"{text}. gangproof gives the steps only for its own policies."
        first = stranding.later_gangs or plan.relocated
        why = advised.obstacle or (f"the scheduler gives the room to {subject.names(first)}" if first else "")
        return f"{text}, but gangproof found no steps that achieve this{': ' * bool(why)}{why}."
    limit = " within the disruption budgets" if subject.cluster.disruption_budgets else ""
    if advised and advised.obstacle:
        return plan_text(advised)
    if plan.is_impossible:
        return f"No move of running pods makes room{limit or ', so some pods must finish first'}."
    if plan.is_exhausted:
        return f"gangproof found no way to make room by moving pods{limit}. {_fixed_text(plan)}"
    return "gangproof found no way to make room by moving pods, but its search was not complete."


def _fixed_text(plan: MovePlan) -> str:
    """Give the reason of the largest pod, and one other reason if there is any."""
    examples: dict[str, str] = {}
    for pod, why in zip(plan.fixed, plan.why_fixed, strict=True):
        examples.setdefault(why, pod)
    clauses = [f"{pod}, because {why}" for why, pod in examples.items()][:2]
    if others := len(plan.fixed) - len(clauses):
        clauses.append(counted(others, "other pod"))
    return " ".join(f"It does not try to move {clause}." for clause in clauses)
