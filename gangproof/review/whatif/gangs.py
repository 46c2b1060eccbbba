"""The part of a what-if answer that is about single gangs."""

import sys
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from gangproof.analysis.diagnosis import Diagnosis, Outlook, prospects
from gangproof.analysis.first_idle import starts_in
from gangproof.analysis.losses import losses, uncertain_losses, with_fragile_pods_pinned
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.start_status import Start, StartStatus
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, time_left
from gangproof.review.fixes.forecast import Forecast
from gangproof.review.whatif.changes import Changed
from gangproof.review.whatif.durations import Durations
from gangproof.review.whatif.record import GangAnswer, Moves, Victim, may_start_now
from gangproof.review.whatif.timing import Timing
from reference.cluster import Caveat, Cluster, GangState, Placement, Reason, ReasonCode
from reference.dynamics import Model
from reference.errors import series


def answers_now(
    forecast: Forecast, names: Sequence[str], seconds: float, *, is_changed: bool, pods_return: bool = False
) -> tuple[list[GangAnswer], tuple[Caveat, ...]]:
    """Say whether each gang starts now. A change of the cluster opens further races."""
    cluster, analysis = forecast.cluster, forecast.analysis
    now = prospects(cluster, default_policy(cluster), gangs=names, time_limit=seconds, analysis=analysis)
    pending = {
        each.gang: _overtaking(forecast, each, pods_return=pods_return) if is_changed else each for each in now.pending
    }
    pending |= {name: race for name in now.placement.admitted if is_changed and (race := _raced(forecast, name))}
    bound = {pod.name for pod in cluster.running}
    new = (p for g in analysis.present().gangs.values() for p in g.pods if not (p.is_placeholder or p.name in bound))
    placed = Counter(pod.application for pod in new)
    return [_answer(cluster, name, pending.get(name), now.placement, placed[name]) for name in names], now.caveats


def with_moves(answer: GangAnswer, analysis: Analysis, seconds: float) -> GangAnswer:
    """Add the fewest pods to move, and the advised steps, for a gang that does not start now."""
    from gangproof.systems.moves.search import advise  # it loads the solver

    if answer.starts:
        return answer
    plan = _moves(analysis.model, answer.gang, seconds)
    if plan.fits and not plan.moves and analysis.support.against_start(answer.gang):
        return answer
    cluster = analysis.model.cluster
    advised = advise(cluster, [answer.gang], seconds, default_policy(cluster))
    return replace(answer, moves=plan, advised_plan=advised)


def _raced(after: Forecast, gang: str) -> Diagnosis | None:
    """Return the doubt about a gang that is proved to start, and does so at once in the likeliest order."""
    if (rivals := after.rivals(gang)) == set():
        return None
    text = f"{series(sorted(rivals))} can get the room first" if rivals else "not every order could be tried"
    advice = "It starts at the latest when the other work has finished."
    return Diagnosis(gang, Reason(text, ReasonCode.UNSUPPORTED), Outlook.WAIT, advice, is_race=True)


def _overtaking(after: Forecast, found: Diagnosis, *, pods_return: bool) -> Diagnosis:
    """A gang that waits in the likeliest order may start at once in another."""
    if found.outlook not in (Outlook.WAIT, Outlook.UNKNOWN) or found.status.is_open:
        return found
    (likeliest, *others), is_complete = after.openings()
    model = after.analysis.model
    if starts_in(model, likeliest, found.gang):
        return found
    if any(starts_in(model, each, found.gang) for each in others):
        text = f"it can get the room before other gangs, and otherwise {found.reason}"
    elif pods_return and not is_complete:
        text = f"not every order in which the drained pods return could be tried. In the likeliest one: {found.reason}"
    else:
        return found
    return found.with_status(StartStatus(Start.DEPENDS_ON_ORDER, text))


def _answer(cluster: Cluster, name: str, diagnosis: Diagnosis | None, placement: Placement, placed: int) -> GangAnswer:
    pods = {pod.name: pod.application or pod.name for pod in (*cluster.running, *cluster.foreign)}
    lost = Counter(pods[each.victim] for each in placement.evictions if each.preemptor == name and each.victim in pods)
    running = Counter(pods.values())
    nodes = dict.fromkeys(each.node for each in placement.assignments if each.application == name)
    victims = tuple(Victim(each, lost[each], running[each]) for each in sorted(lost))
    placed = sum(each.count for each in placement.assignments if each.application == name) or placed
    size = sum(group.max_pods for app in cluster.applications if app.name == name for group in app.task_groups)
    charges = (each for quota in cluster.resource_quotas for each in quota.charges if each.gang == name)
    size = max(size, sum({each.task_group: each.uncreated + each.pending for each in charges}.values()))
    return GangAnswer(
        name,
        diagnosis,
        () if diagnosis else tuple(nodes),
        victims,
        owner=cluster.owners().get(name),
        pods=(placed, size),
        has_finished=name in cluster.gangs() and cluster.gangs()[name].state is GangState.FINISHED,
    )


def delayed_gangs(found: Changed, after: Analysis) -> tuple[str, ...]:
    """A new gang that takes no room and no quota delays nobody now, which saves a run of the scheduler."""
    state = after.present()
    new = (state.gangs[name] for name in found.submitted if name in state.gangs)
    if not any(each.pods or each.status.holds_quota for each in new):
        return ()
    if state.evictions and not state.is_idle:  # in a preemption loop, which a caveat reports, any gang may be next
        return ()
    cluster = found.before.cluster
    before = Analysis(cluster, after.policy).present()
    waiting = (app.name for app in cluster.applications if app.name in state.gangs)
    return tuple(sorted(name for name in waiting if before.has_started(name) and not state.has_started(name)))


def with_timing(answer: GangAnswer, analysis: Analysis, durations: Durations, seconds: float) -> GangAnswer:
    """Only a gang that starts in every order gets a time. One that may start gets the work that would let it."""
    found = answer.diagnosis
    if found is None or (found.outlook is not Outlook.WAIT and not found.depends_on_order) or may_start_now(found):
        return answer
    likely = [each.workload for each in found.holders]
    answer = replace(
        answer, waits_for=Timing(analysis, Budget(seconds / 2, sys.maxsize)).prerequisites(answer.gang, likely)
    )
    if found.outlook is not Outlook.WAIT:
        return answer
    when = Timing(analysis, Budget(seconds, sys.maxsize)).start_time(answer.gang, durations)
    return replace(answer, why_no_time=when) if isinstance(when, str) else replace(answer, start_time=when)


def lost_victims(analysis: Analysis, answers: Sequence[GangAnswer]) -> list[str]:
    """Return the victims that fail, or whose evicted pods nothing creates again."""
    names, model = {each.gang for each in answers}, analysis.model
    evictions = analysis.present().evictions if any(each.evicts for each in answers) else ()
    victims = {each.victim for each in evictions if each.preemptor in names}
    return list(losses(model, victims, is_drain=False).lost)


def _moves(model: Model, gang: str, seconds: float) -> Moves:
    """A move that restarts or fails a workload costs all its pods, so a plan without one may be the better one."""
    from gangproof.placements.place.api import place

    def plan(cluster: Cluster) -> tuple[Moves, int]:
        found = place(cluster, min(seconds, time_left()), objectives=("admission", "moves"), gangs=[gang])
        moves, is_proved = found.placement.moves, all(each.proven for each in found.phases)
        cost = losses(model, {each.pod for each in moves}, is_drain=True)
        racing = uncertain_losses(model, cost.lost)
        lost, fits = tuple(name for name in cost.lost if name not in racing), gang in found.placement.admitted
        return Moves(fits, moves, is_proved, cost.restarts, lost, tuple(sorted(racing))), cost.pods

    if all(app.name != gang for app in model.cluster.applications):
        return Moves(False, (), True)  # on hold, wherever the other pods are
    if not time_left():
        return Moves(False, (), False)
    first, cost = plan(model.cluster)
    if cost == len(first.moves):
        return first
    second, other = plan(with_fragile_pods_pinned(model.cluster))
    best, cost = (second, other) if second.fits and other <= cost else (first, cost)
    return replace(best, is_proved=first.is_proved and cost == len(first.moves))
