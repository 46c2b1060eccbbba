"""The effect of a scheduler's decisions on a state: quota, evictions, bindings and rejections, in that order."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from gangproof.runtime.english import plural
from reference.cluster import EvictionRule, Placement, Reason, ReasonCode
from reference.cluster.reasons import clauses, prefixed
from reference.dynamics.controllers import Controllers
from reference.dynamics.cycle import Cycle
from reference.dynamics.events import Event, Step, binding, listed
from reference.dynamics.pods import Labels, refreshed, with_bound
from reference.dynamics.scheduler import Scheduler
from reference.dynamics.state import Gang, State
from reference.framework.causes import causes_of


@dataclass(frozen=True, slots=True)
class Decisions:
    """Carries out the cycles of one model."""

    scheduler: Scheduler
    controllers: Controllers
    labels: Labels

    def apply(self, before: State, cycle: Cycle) -> State:
        """Return the state after a cycle, and after the controllers' reaction to its evictions."""
        placement = cycle.placement
        state = self._evict(_with_quota(before, cycle), placement)
        state = self._bind(self.scheduler.before_binding(state, cycle), cycle)
        touched = [name for name, gang in state.gangs.items() if before.gangs.get(name) is not gang]
        state = self.controllers.progress.noted_progress(state, {state.gangs[name].workload for name in touched})
        settings = self.scheduler.settings_after(before, state, cycle, touched)
        state = replace(
            state,
            base=state.base if settings is state.base.settings else replace(state.base, settings=settings),
            causes=causes_of(placement.pending),
            broken={**state.broken, **dict(_below_minimum(before, state, touched, cycle))},
            evictions=state.evictions + placement.evictions,
            memory=state.memory if cycle.memory is None else cycle.memory,
        )
        if state.decisions is not None and len(state.steps) > len(before.steps):
            state = replace(state, decisions=(*state.decisions, cycle))
        if rejected := {name: why for name, why in cycle.rejected.items() if name in state.gangs}:
            state = state.without_workloads({state.gangs[name].workload for name in rejected})
            state = replace(state, failed={**state.failed, **rejected})
        return self.controllers.losses.without_failed_jobs(state, touched) if placement.evictions else state

    def _evict(self, state: State, placement: Placement) -> State:
        if not (victims := {each.victim: each for each in placement.evictions}):
            return state
        # A placeholder that is released without a preemptor is replaced by a pod on another node.
        moved = {name for name, each in victims.items() if each.rule is EvictionRule.PLACEHOLDER_TIMEOUT}
        steps = []
        for workload in state.members:
            pods = state.pods_of(workload)
            gone = [p for p in pods if p.name in victims and not (p.name in moved and p.name in state.pods)]
            if gone:
                name = gang_names(state, [workload])[0]
                text = f"{name} loses {len(gone)} of {len(pods)} {plural('pod', len(pods))} to "
                text += victims[gone[0].name].preemptor or "a drain"
                steps.append(Step(Event.EVICT, (name,), text, nodes=tuple(pod.node for pod in gone)))
        cause = Reason("its pods are evicted", ReasonCode.PREEMPTED)
        return self.controllers.losses.lose(_with_steps(state, steps), victims.keys(), cause)

    def _bind(self, state: State, cycle: Cycle) -> State:
        placement, grown = cycle.placement, dict[str, dict[str, list[str]]]()
        for each in sorted((*placement.assignments, *placement.partial)):
            if each.application in state.gangs:
                grown.setdefault(each.application, {}).setdefault(each.task_group, []).extend([each.node] * each.count)
        steps, changed = list[Step](), dict[str, Gang]()
        # In order of arrival: a scheduler takes later pods for newer ones when it chooses victims.
        for name in sorted(grown, key=lambda name: state.gangs[name].definition.submitted):
            gang, reserves = state.gangs[name], name in cycle.reserving
            nodes = {g: where[: gang.waiting[g]] for g, where in grown[name].items() if gang.left and g in gang.waiting}
            if nodes:
                changed[name] = with_bound(gang, nodes, self.labels, _protected(state, name))
                steps += [binding(name, group, where, placeholders=reserves) for group, where in nodes.items()]
        for name in dict.fromkeys((*placement.admitted, *cycle.resumed, *changed)):
            if record := changed.get(name) or state.gangs.get(name):
                changed[name] = self._marked(record, cycle)
        return _with_steps(state, steps).with_gangs(changed.values())

    def _marked(self, gang: Gang, cycle: Cycle) -> Gang:
        reserves = gang.name in cycle.reserving
        if any(pod.is_placeholder is not reserves for pod in gang.pods):
            gang = replace(gang, pods=tuple(replace(pod, is_placeholder=reserves) for pod in gang.pods))
        if gang.name in cycle.resumed and not gang.is_resumed:
            gang = refreshed(replace(gang, is_resumed=True), self.labels)
        return replace(gang, was_admitted=True) if gang.name in cycle.placement.admitted else gang


def gang_names(state: State, workloads: Iterable[str]) -> list[str]:
    """Return the gangs of these workloads. Steps name gangs, so that a chart can follow them."""
    return [each for name in workloads for each in [g.name for g in state.members[name][0]] or [name]]


def _with_steps(state: State, steps: list[Step]) -> State:
    return replace(state, steps=(*state.steps, *steps)) if steps else state


def _with_quota(state: State, cycle: Cycle) -> State:
    """Take quota from the gangs that lose it, and give it to those that are enqueued."""

    def holding(names: tuple[str, ...], text: str, event: Event) -> State:
        gangs = (state.gangs[name] for name in names)
        changed = (replace(g, status=replace(g.status, holds_quota=event is Event.ENQUEUE)) for g in gangs)
        return _with_steps(state.with_gangs(changed), [Step(event, names, text)])

    if lost := tuple(name for name in cycle.dequeued if name in state.gangs):
        state = holding(lost, f"{listed(lost, 'loses its', 'lose their')} quota", Event.EVICT)
    if new := tuple(n for n in cycle.enqueued if n in state.gangs and not state.gangs[n].status.holds_quota):
        state = holding(new, listed(new, "is enqueued", "are enqueued"), Event.ENQUEUE)
    return state


def _protected(state: State, gang: str) -> tuple[str, ...]:
    volcano = state.base.settings.volcano
    return next((each.protected for each in volcano.pod_groups if each.name == gang), ()) if volcano else ()


def _below_minimum(before: State, after: State, names: Iterable[str], cycle: Cycle) -> Iterator[tuple[str, Reason]]:
    """Yield the gangs that a cycle leaves running below their minimum."""
    victims = {each.victim: each for each in cycle.placement.evictions if each.preemptor}
    for name in names:
        gang, old = after.gangs[name], before.gangs.get(name)
        if old is None or old.pods == gang.pods or not gang.runs_below_minimum:
            continue
        size = f"runs {len(gang.pods)} of the {gang.status.minimum} pods that it needs"
        if len(gang.pods) >= gang.status.minimum:
            size = "runs with a role below its minimum"
        if lost := next((victims[pod.name] for pod in old.pods if pod.name in victims), None):
            if old.has_minimum or not old.runs_pods:
                purpose = " to reclaim resources" if lost.rule is EvictionRule.RECLAIM else ""
                text = f"{size}, because {lost.preemptor} preempts some of its pods{purpose}"
                reason = Reason(text, ReasonCode.PREEMPTED, preemptor=lost.preemptor, rule=lost.rule.value)
                yield name, reason.with_gang_subject()
        else:
            cause = Reason.of(cycle.placement.pending.get(name, "its other pods do not exist yet"))
            why = prefixed("it ", cause) if cause.has_gang_subject else cause
            yield name, Reason(clauses(size, why), cause.code, **cause.details).with_gang_subject()
