"""Runs of a reference scheduler: gangs arrive, running work finishes, and the scheduler runs until it is idle."""

from __future__ import annotations

import itertools
from collections import deque
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import Application, Assignment, Caveat, Cluster, GangState, Reason, ReasonCode, RunningPod
from reference.cluster.placement import Eviction, EvictionRule
from reference.cluster.settings.kubernetes import DisruptionUnit
from reference.cluster.status import remainder
from reference.framework import Policy
from reference.schedulers.volcano.statement import Step as VolcanoStep
from reference.schedulers.volcano.statement import StepKind
from solver_placement.verification.budget import Budget, Exhausted
from solver_placement.verification.inventory import Inventory, arriving, binding, finishing, has_minimum, listed
from solver_placement.verification.results import Event, Step

MAX_EXPLORED_GANGS: Final = 12
"""Above this many gangs, an exhaustive search would only use up the time limit."""
TOO_LARGE: Final = "no proof and no counterexample was found, and there are too many gangs to try every run"


@dataclass(frozen=True, slots=True)
class State:
    """A point in a run. ``pending`` and ``broken`` are set only directly after the scheduler has run."""

    now: Inventory
    absent: tuple[str, ...]
    """The gangs that have not arrived."""
    steps: tuple[Step, ...] = ()
    pending: Mapping[str, str] = field(default_factory=dict)
    broken: Mapping[str, Reason] = field(default_factory=dict)
    """The gangs that the scheduler has just left below their minimum."""

    @property
    def stuck(self) -> dict[str, Reason]:
        """The gangs that wait although no work is left to finish."""
        names = () if self.now.running else self.now.waiting
        return {name: Reason.of(self.pending[name]) for name in names if name in self.pending}

    def key(self) -> Hashable:
        """Return a value that is equal for states with the same future."""
        now = self.now
        gangs = sorted(now.gangs.values(), key=lambda gang: (gang.definition.submitted, gang.name))
        pods = frozenset((pod.name, pod.node) for pod in (*now.cluster.running, *now.cluster.foreign))
        left = {name: tuple(group.most for group in app.task_groups) for name, app in now.left.items()}
        return self.absent, pods, tuple((gang.name, gang.holds_quota, left.get(gang.name)) for gang in gangs)


class Runs:
    """The runs that start from one snapshot. Gangs with bound pods or reserved quota have arrived already."""

    def __init__(self, inventory: Inventory, policy: Policy, budget: Budget) -> None:
        self.inventory, self._policy, self._budget = inventory, policy, budget
        absent = [n for n in inventory.waiting if n not in inventory.pods and not inventory.gangs[n].holds_quota]
        self.initial = State(Inventory(inventory.without([*absent, *inventory.uncreated])), tuple(absent))
        self.caveats: dict[Caveat, None] = {}
        """The caveats of all scheduler runs so far."""

    def arrive(self, state: State, names: Iterable[str]) -> State:
        """Submit those of the gangs that have not arrived, in order."""
        absent, now = set(state.absent), state.now
        new = dict.fromkeys(name for name in names if name in absent)
        apps, gangs = list(now.left.values()), list(now.gangs.values())
        for number, name in enumerate(new, 1 + max((gang.definition.submitted for gang in gangs), default=0)):
            gang = self.inventory.gangs[name]
            apps.append(replace(self.inventory.left[name], submitted=number))
            whole = replace(gang.definition, submitted=number) if gang.succeeded else apps[-1]
            gangs.append(replace(gang, definition=whole))
        cluster = replace(now.cluster, applications=tuple(apps), statuses=tuple(gangs))
        return State(Inventory(cluster), tuple(n for n in state.absent if n not in new), state.steps + arriving(new))

    def finish(self, state: State, names: Sequence[str]) -> State:
        """Let running work finish."""
        return State(Inventory(state.now.without(names)), state.absent, state.steps + finishing(names))

    def schedule(self, state: State) -> State:
        """Run the scheduler until it is idle."""
        now = state.now
        if not now.left and not now.cluster.on_hold():
            return state
        self._budget.spend()
        result = self._policy.schedule(now.cluster)
        self.caveats.update(dict.fromkeys(result.caveats))
        change, placement = _Change(now), result.placement
        change.enqueue(s.job for s in result.log if isinstance(s, VolcanoStep) and s.kind is StepKind.ENQUEUE)
        change.evict(placement.evictions)
        # In order of arrival: a scheduler takes later pods for newer ones when it chooses victims.
        bound = sorted((*placement.assignments, *placement.partial))
        change.bind(sorted(bound, key=lambda each: now.gangs[each.application].definition.submitted))
        broken = change.below_minimum(placement.pending)
        return State(
            Inventory(change.cluster()), state.absent, (*state.steps, *change.steps), placement.pending, broken
        )

    def play(self, waves: Iterable[Iterable[str]], *, drained: bool) -> Iterator[State]:
        """Yield the states of one run. The gangs arrive in waves, and then all running work finishes in rounds."""
        state = self.finish(self.initial, self.initial.now.running) if drained else self.initial
        for wave in waves:
            yield (state := self.schedule(self.arrive(state, wave)))
        while state.now.running and state.now.waiting:
            yield (state := self.schedule(self.finish(state, state.now.running)))

    def explore(self) -> Iterator[State]:
        """Yield every reachable state in which the scheduler is idle. Raises Exhausted if there are too many."""
        if len({*self.inventory.left, *self.inventory.running}) > MAX_EXPLORED_GANGS:
            raise Exhausted(TOO_LARGE)
        frontier, seen = deque([self.initial]), {self.initial.key()}
        while frontier:
            self._budget.spend()
            state = frontier.popleft()
            yield (scheduled := self.schedule(state))
            arrivals = (self.arrive(state, [name]) for name in state.absent)
            ends = (self.finish(state, [name]) for name in state.now.running)
            for following in (scheduled, *arrivals, *ends):
                if (key := following.key()) not in seen and (following.absent or following.now.left):
                    seen.add(key)
                    frontier.append(following)

    def alone(self, now: Inventory, name: str) -> State:
        """Schedule one gang beside nothing but the services that have started."""
        return self.schedule(State(Inventory(now.only(name)), ()))


class _Change:
    """Applies a placement to a snapshot."""

    def __init__(self, now: Inventory) -> None:
        self._now, self._settings = now, now.cluster.settings
        self._gangs, self._left, self._pods = dict(now.gangs), dict(now.left), dict(now.pods)
        self._nodes, self._foreign = {node.name: node for node in now.cluster.nodes}, now.cluster.foreign
        self._lost: dict[str, Eviction] = {}
        self._grown: dict[str, None] = {}
        self.steps: list[Step] = []

    def enqueue(self, jobs: Iterable[str]) -> None:
        if names := [name for name in dict.fromkeys(jobs) if name in self._gangs and not self._gangs[name].holds_quota]:
            self._gangs.update((name, replace(self._gangs[name], holds_quota=True)) for name in names)
            self.steps.append(Step(Event.ENQUEUE, tuple(names), listed(names, "is enqueued", "are enqueued")))

    def evict(self, evictions: Iterable[Eviction]) -> None:
        victims = {each.victim: each for each in evictions}
        if not victims:
            return
        for owner, pods in self._now.pods.items():
            if gone := [pod for pod in pods if pod.name in victims]:
                self._pods[owner] = [pod for pod in pods if pod.name not in victims]
                first = self._lost[owner] = victims[gone[0].name]
                text = f"{owner} loses {len(gone)} of {len(pods)} pods to {first.preemptor or 'a timeout'}"
                self.steps.append(Step(Event.EVICT, (owner,), text, nodes=tuple(pod.node for pod in gone)))
        for pod in self._foreign:
            if pod.name in victims:
                node = self._nodes[pod.node]
                self._nodes[pod.node] = replace(node, occupied=node.occupied - pod.resources)
        self._foreign = tuple(pod for pod in self._foreign if pod.name not in victims)

    def bind(self, assignments: Iterable[Assignment]) -> None:
        for name, cells in itertools.groupby(assignments, key=lambda cell: cell.application):
            nodes: dict[str, list[str]] = {}
            for cell in cells:
                nodes.setdefault(cell.task_group, []).extend([cell.node] * cell.count)
            app = self._left.pop(name)
            self._pods[name] = [*self._pods.get(name, ()), *self._new_pods(app, nodes)]
            self.steps += [binding(name, group, where) for group, where in nodes.items()]
            labels = {group: self._nodes[where[0]].labels for group, where in nodes.items()}
            if rest := remainder(app, {group: len(where) for group, where in nodes.items()}, labels):
                self._left[name] = rest
            self._gangs[name] = replace(self._gangs[name], state=GangState.PARTLY_PLACED if rest else GangState.RUNNING)
            self._grown[name] = None

    def _new_pods(self, app: Application, nodes: Mapping[str, list[str]]) -> Iterator[RunningPod]:
        stored = self._settings.volcano.pod_groups if self._settings.volcano else ()
        protected = next((each.protected for each in stored if each.name == app.name), ())
        sizes = {group.name: group.most for group in self._gangs[app.name].definition.task_groups}
        for group in app.task_groups:
            for index, node in enumerate(nodes.get(group.name, ()), sizes.get(group.name, group.most) - group.most):
                yield RunningPod(
                    f"{app.name}/{group.name}-new-{index}",
                    node,
                    app.queue,
                    group.pod_resource,
                    app.name,
                    group.name,
                    app.priority if group.priority is None else group.priority,
                    group.neighbours,
                    app.namespace,
                    group.constraints,
                    app.user,
                    preemptable=group.name not in protected,
                    lifetime=self._gangs[app.name].lifetime,
                )

    def below_minimum(self, pending: Mapping[str, str]) -> dict[str, Reason]:
        """Return the gangs that are newly below their minimum. One that has lost pods stops waiting and can end."""
        found: dict[str, Reason] = {}
        for name in {**self._grown, **self._lost}:
            gang, pods = self._gangs.get(name), self._pods[name]
            if gang is None or has_minimum(gang, pods) or (pods and not gang.definition.is_gang):
                continue
            size = f"runs {len(pods)} of the {gang.minimum} pods that it needs"
            if len(pods) >= gang.minimum:
                size = "runs with a role below its minimum"
            cause, lost = Reason.of(pending.get(name, "")), self._lost.get(name)
            if lost and lost.rule is not EvictionRule.PLACEHOLDER_TIMEOUT:
                if pods and has_minimum(gang, self._now.pods[name]):
                    text = f"{size} after {lost.preemptor} evicts the others ({lost.rule.value})"
                    found[name] = Reason(text, ReasonCode.PREEMPTED, preemptor=lost.preemptor, rule=lost.rule.value)
            elif self._now.cluster.system != "yunikorn":  # its timeouts here only mean that the cluster is busy
                found[name] = Reason(f"{size}; {cause}", cause.code, **cause.details)
                if cause.code is not ReasonCode.PREEMPTED:
                    continue
            self._left.pop(name, None)
            self._gangs[name] = replace(gang, state=GangState.RUNNING)
            if not pods:
                del self._gangs[name]
        return found

    def cluster(self) -> Cluster:
        settings = self._settings
        if volcano := settings.volcano:
            groups = (replace(g, phase="", pending=()) if g.name in self._grown else g for g in volcano.pod_groups)
            settings = replace(settings, volcano=replace(volcano, pod_groups=tuple(groups)))
        if kubernetes := settings.kubernetes:
            units = list(kubernetes.disruption_units)
            for each in kubernetes.disruption_groups:
                if each.gang in self._grown:
                    names = tuple(pod.name for pod in self._pods[each.gang] if pod.task_group in each.task_groups)
                    units.append(DisruptionUnit(names, each.is_composite))
            settings = replace(settings, kubernetes=replace(kubernetes, disruption_units=tuple(units)))
        return replace(
            self._now.cluster,
            nodes=tuple(self._nodes.values()),
            applications=tuple(self._left.values()),
            running=tuple(pod for pods in self._pods.values() for pod in pods),
            statuses=tuple(self._gangs.values()),
            foreign=self._foreign,
            settings=settings,
        )
