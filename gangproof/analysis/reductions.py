"""Smaller models with the same answers: without independent work, and with one action for equal workloads."""

import math
from collections import Counter
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping
from dataclasses import fields, replace
from functools import cache
from operator import attrgetter
from typing import Final

from gangproof.analysis.symmetry import node_classes
from reference.cluster import Application, Settings, TaskGroup
from reference.cluster.settings.volcano import PodGroupStatus
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, State, Transitions
from reference.framework.spreading import Spreading

MAX_EXPLORED_GANGS: Final = 12
"""Above this many workloads that differ, a complete search would only use up the time limit."""
_MAX_EQUAL_WORKLOADS: Final = 48
_MAX_ENDING_WORK: Final = 50_000
"""For one workload, its partial endings times its pods. That admits 12 pods on 12 nodes."""
_OF_WORKLOADS: Final = (Event.ARRIVE, Event.OBSERVE, Event.FINISH, Event.POD_END)


class Reduced:
    """The runs without the work in ``dropped``, in which the work in ``background`` arrives and finishes together.

    With a background, some runs are missing.
    """

    def __init__(self, full: Transitions, dropped: Collection[str] = (), background: Collection[str] = ()) -> None:
        self.full, self._dropped, self.background = full, dropped, background if len(background) > 1 else ()

    def initial_states(self) -> Iterator[State]:
        """Yield the first states."""
        states = self.full.initial_states(self._dropped)
        return (state.without_workloads(self._dropped) for state in states) if self._dropped else states

    def actions(self, state: State) -> list[Action]:
        """Return one action for equal workloads, and one for all those in the background."""
        found: dict[Hashable, Action] = {}
        shape, actions = cache(_shapes(self.full.model, state)), self.full.actions(state)
        if self._awaits_arrival(state):
            actions = [each for each in actions if each.event is not Event.POD_END]
        for each in _without_symmetric_endings(self.full.model, state, actions):
            if each.event not in _OF_WORKLOADS or len(each.subjects) != 1 or each.event is Event.OBSERVE:
                found[each] = each
            elif each.subjects[0] not in self.background:
                found.setdefault((each.event, each.is_certain, each.pod, shape(each.subjects[0])), each)
            elif each.event is not Event.POD_END:
                earlier = found.get(key := (each.event, each.is_certain))
                found[key] = replace(each, subjects=(*earlier.subjects, *each.subjects)) if earlier else each
        return list(dict.fromkeys(found.values()))

    def _awaits_arrival(self, state: State) -> bool:
        """While nothing waits, a pod can as well end just after the next arrival, unless it frees a ResourceQuota."""
        if not (self.full.any_arrival and state.absent) or state.base.resource_quotas:
            return False
        return not any(gang.lacks_pods for gang in state.gangs.values())

    def successors(self, state: State, action: Action) -> Iterator[State]:
        """Yield the states that an action can lead to."""
        return self.full.successors(state, action)

    def key(self, state: State) -> Hashable:
        """Return a value that is equal for states with the same future."""
        return self.full.key(state)


class Immediate(Reduced):
    """The runs in which no work ends and no timeout passes."""

    def actions(self, state: State) -> list[Action]:
        """Return the actions of the scheduler and the controllers."""
        return self.full.actions(state if state.is_settling else replace(state, is_settling=True))


def acting(model: Model, state: State, names: Collection[str]) -> list[str]:
    """Return those of the workloads that can arrive, finish or get pods."""

    def can_act(name: str) -> bool:
        is_service = model.workloads[name].lifetime is Lifetime.SERVICE
        return not is_service or any(gang.lacks_pods for gang in state.members[name][0])

    return [name for name in names if name in state.absent or (name in state.members and can_act(name))]


def is_small(model: Model, state: State, names: Collection[str]) -> bool:
    """Return whether every order of these workloads' events can be tried."""
    own = acting(model, state, names)
    classes = node_classes(model, state) if len(own) <= MAX_EXPLORED_GANGS // 2 else {}
    if any(_partial_endings(state, name, classes) * len(state.pods_of(name)) > _MAX_ENDING_WORK for name in own):
        return False
    size = len(own) + 2 * max(sum(name in state.absent for name in own) - 4, 0)  # they arrive in every order
    if size <= MAX_EXPLORED_GANGS or len(own) > _MAX_EQUAL_WORKLOADS:
        return size <= MAX_EXPLORED_GANGS
    return len(set(map(_shapes(model, state), own))) <= MAX_EXPLORED_GANGS // 2


def _partial_endings(state: State, workload: str, classes: Mapping[str, Hashable]) -> int:
    """Return in how many ways a part of the workload's bound pods can have ended."""
    pods = Counter(pod.node for pod in state.pods_of(workload))
    equal = Counter((classes.get(node, node), count) for node, count in pods.items())
    return math.prod(math.comb(nodes + count, count) for (_, count), nodes in equal.items())


def _without_symmetric_endings(model: Model, state: State, actions: list[Action]) -> list[Action]:
    """Of the equal pods of a job on nodes that can be swapped, let the first end first."""
    single = [each for each in actions if each.event is Event.POD_END and each.pod in state.pods]
    if len(single) < 2 or len(state.gangs) > _MAX_EQUAL_WORKLOADS:
        return actions
    classes, first = node_classes(model, state), dict[Hashable, str]()
    symmetric = set()
    for each in single:
        pod = state.pods[each.pod]
        key = each.subjects, pod.application, pod.task_group, pod.resources, classes.get(pod.node, pod.node)
        if first.setdefault(key, pod.node) != pod.node:
            symmetric.add(each)
    return [each for each in actions if each not in symmetric]


def _shapes(model: Model, state: State) -> Callable[[str], Hashable]:
    """Return a function whose value is equal for workloads that differ only in name and age."""
    gangs = (*state.gangs.values(), *(gang for own in state.absent.values() for gang in own))
    has_rules = any(each.neighbours.has_required_rules for gang in gangs for each in gang.definition.task_groups)
    has_rules = has_rules or any(pod.neighbours.has_required_rules for _, pod in state.others.values())
    has_rules = has_rules or any(
        g.neighbours.preferred for each in gangs if each.lacks_pods for g in each.definition.task_groups
    )
    has_budgets = any(budget.affects_preemption for budget in state.base.disruption_budgets)
    if has_rules or (model.may_evict and has_budgets):  # these tell pods apart by their labels
        return lambda name: name
    groups = [group for gang in gangs if gang.lacks_pods for group in gang.definition.task_groups]
    spreading = Spreading(state.base, (group.neighbours for group in groups))

    def shape(name: str) -> Hashable:
        return _shape(model, state, name), _as_peers(state, name, spreading) if spreading else None

    if state.base.resource_quotas or state.base.settings.kueue:
        return lambda name: name if state.members.get(name, [True])[0] else shape(name)
    records = _records(state.base.settings) if state.absent else {}
    return lambda name: (shape(name), *(records.get(g.name) for g in state.absent.get(name, ())))


def _as_peers(state: State, name: str, spreading: Spreading) -> Hashable:
    """Return whose spreading counts the bound pods of a workload, and which of its coming pods are spread."""
    coming = (group.neighbours for gang in state.absent.get(name, ()) for group in gang.definition.task_groups)
    return (
        tuple(spreading.counting(pod.neighbours) for pod in state.pods_of(name)),
        tuple((bool(pod.default_spread), pod.preferred_spread) for pod in coming),
    )


def _records(settings: Settings) -> dict[str, Hashable]:
    """Return, by gang, what only its scheduler's settings say about it."""
    found: dict[str, Hashable] = {}
    if volcano := settings.volcano:
        for each in volcano.pod_groups:
            found[each.name] = _POD_GROUP(each), each.pending if each.roles[1:] else None
    if kubernetes := settings.kubernetes:
        found.update((each.gang, each.gang) for each in kubernetes.disruption_groups)
        found.update((each.gang, each.gang) for each in kubernetes.waiting)
    if yunikorn := settings.yunikorn:
        names = (
            *dict(yunikorn.required_nodes),
            *yunikorn.without_placeholders,
            *(each.gang for each in yunikorn.undersized),
        )
        found.update((name, name) for name in (*names, *(each.gang for each in yunikorn.zonal_pods)))
    return found


def _shape(model: Model, state: State, name: str) -> Hashable:
    gangs, pods, workload = state.absent.get(name) or state.members[name][0], state.pods_of(name), model.workloads[name]
    is_waiting = name not in state.absent and any(gang.lacks_pods for gang in gangs)
    if len(pods) > 1 or is_waiting or (pods and (state.base.resource_quotas or model.may_evict)):
        return name  # their age decides which of them loses pods, or gets more
    apps = [(gang.definition, gang.status) for gang in gangs]
    return (
        (workload.lifetime, workload.needs, workload.may_need, workload.kind, workload.job),
        tuple(
            (p.node, p.queue, p.resources, p.priority, p.user, p.preemptable, p.controller, p.neighbours.host_ports)
            for p in pods
        ),
        tuple((_GANG(app), *map(_TASK_GROUP, app.task_groups), own.minimum, own.controller) for app, own in apps),
    )


def _all_but(record: type, *ignored: str) -> Callable[[object], Hashable]:
    """A field that is added later then tells records apart, which is the safe side."""
    return attrgetter(*(each.name for each in fields(record) if each.name not in ignored))


_GANG: Final = _all_but(Application, "name", "application_id", "submitted", "created", "task_groups")
_TASK_GROUP: Final = _all_but(TaskGroup, "name", "role", "neighbours")
_POD_GROUP: Final = _all_but(PodGroupStatus, "name", "pending")
