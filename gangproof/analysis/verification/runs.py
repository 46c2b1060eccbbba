"""Runs of a reference scheduler: gangs arrive, running work finishes, and the scheduler runs until it is idle."""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import Inventory, arriving, binding, finishing, has_minimum, listed
from gangproof.analysis.verification.results import Event, Step
from reference.cluster import Caveat, GangState, Reason, ReasonCode
from reference.cluster.placement import Eviction, EvictionRule
from reference.framework import Policy
from solver_placement.binding import enqueued, nodes_by_group, with_bound
from solver_placement.explain.edits import without_pods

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
        placement, steps = result.placement, list(state.steps)
        if names := [name for name in enqueued(result.log) if name in now.gangs and not now.gangs[name].holds_quota]:
            steps.append(Step(Event.ENQUEUE, tuple(names), listed(names, "is enqueued", "are enqueued")))
        victims, lost = {each.victim: each for each in placement.evictions}, dict[str, Eviction]()
        for owner, pods in now.pods.items() if victims else ():
            if gone := [pod for pod in pods if pod.name in victims]:
                first = lost[owner] = victims[gone[0].name]
                text = f"{owner} loses {len(gone)} of {len(pods)} pods to {first.preemptor or 'a timeout'}"
                steps.append(Step(Event.EVICT, (owner,), text, nodes=tuple(pod.node for pod in gone)))
        # In order of arrival: a scheduler takes later pods for newer ones when it chooses victims.
        bound = sorted((*placement.assignments, *placement.partial))
        bound.sort(key=lambda each: now.gangs[each.application].definition.submitted)
        grown = nodes_by_group(bound)
        steps += [binding(name, group, where) for name, nodes in grown.items() for group, where in nodes.items()]
        after = Inventory(with_bound(without_pods(now.cluster, victims), bound, names))
        after, broken = _below_minimum(now, after, {**grown, **lost}, lost, placement.pending)
        return State(after, state.absent, tuple(steps), placement.pending, broken)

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
        # Later arrivals are the youngest, but in the snapshot a gang may be older than one that has arrived already.
        snapshot = State(Inventory(self.inventory.without(self.inventory.uncreated)), (), arriving(self.initial.absent))
        starts = {state.key(): state for state in (self.initial, snapshot)}
        frontier, seen = deque(starts.values()), set(starts)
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


def _below_minimum(
    before: Inventory,
    now: Inventory,
    changed: Iterable[str],
    losses: Mapping[str, Eviction],
    pending: Mapping[str, str],
) -> tuple[Inventory, dict[str, Reason]]:
    """Find the gangs that are newly below their minimum. One that has lost pods stops waiting and can end."""
    found, gangs, left = dict[str, Reason](), dict(now.gangs), dict(now.left)
    for name in changed:
        gang, pods = gangs.get(name), now.pods.get(name, ())
        if gang is None or has_minimum(gang, pods) or (pods and not gang.definition.is_gang):
            continue
        size = f"runs {len(pods)} of the {gang.minimum} pods that it needs"
        if len(pods) >= gang.minimum:
            size = "runs with a role below its minimum"
        cause, lost = Reason.of(pending.get(name, "")), losses.get(name)
        if lost and lost.rule is not EvictionRule.PLACEHOLDER_TIMEOUT:
            if pods and has_minimum(gang, before.pods[name]):
                text = f"{size} after {lost.preemptor} evicts the others ({lost.rule.value})"
                found[name] = Reason(text, ReasonCode.PREEMPTED, preemptor=lost.preemptor, rule=lost.rule.value)
        elif now.cluster.system != "yunikorn":  # its timeouts here only mean that the cluster is busy
            found[name] = Reason(f"{size}; {cause}", cause.code, **cause.details)
            if cause.code is not ReasonCode.PREEMPTED:
                continue
        left.pop(name, None)
        gangs[name] = replace(gang, state=GangState.RUNNING)
        if not pods:
            del gangs[name]
    return Inventory(replace(now.without(()), applications=tuple(left.values()), statuses=tuple(gangs.values()))), found
