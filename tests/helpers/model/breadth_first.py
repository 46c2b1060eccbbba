"""Explores a machine with the interpreter alone. The tests compare each engine with this search."""

from collections import deque
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field

from model.language import Machine, Property, PropertyKind
from model.language.terms.properties import NO_FAULT
from model.semantics import Fault, Semantics, State
from model.semantics.expressions import State
from model.semantics.liveness import Demand, arguments, counted_instances, demands, invalid_steps, moves


@dataclass(slots=True)
class Explored:
    """The result of `explore`.

    ``distance`` has each state's depth, in order of discovery. ``violated`` has the length of a shortest counterexample
    to each violated property, built-in ones included; for liveness, that of a shortest stem. ``reached`` has the same
    for each `sometimes`. ``unreached_premises`` names properties with a premise that never holds. ``idle`` counts the
    steps that change nothing, by action, and ``stuck`` has the depth of each non-terminal state with only such steps.
    """

    distance: dict[State, int] = field(default_factory=dict)
    transitions: int = 0
    fired: dict[str, int] = field(default_factory=dict)
    violated: dict[str, int] = field(default_factory=dict)
    reached: dict[str, int] = field(default_factory=dict)
    unreached_premises: set[str] = field(default_factory=set)
    idle: dict[str, int] = field(default_factory=dict)
    stuck: list[int] = field(default_factory=list)
    undecided: set[str] = field(default_factory=set)
    """The liveness properties that fail only in runs which stop at an invalid step."""

    @property
    def depth(self) -> int:
        """Steps to the farthest state."""
        return max(self.distance.values(), default=0)


def explore(machine: Machine, max_states: int = 1_000_000) -> Explored:
    """Breadth-first over every reachable state. OverflowError past ``max_states``: this is for small machines."""
    return _BreadthFirst(machine, max_states).run()


class _BreadthFirst:
    """One exploration. It checks each kind of property in the plainest way."""

    def __init__(self, machine: Machine, max_states: int) -> None:
        self._semantics, self._properties, self._max_states = Semantics(machine), machine.properties, max_states
        names = [a.name for a in machine.actions]
        self._result = Explored(fired=dict.fromkeys(names, 0), idle=dict.fromkeys(names, 0))
        self._premises_left = {(p.name, i) for p in machine.properties for i in range(len(p.premises))}
        self._predecessors: dict[State, set[State]] = {}
        self._queue: deque[State] = deque()

    def run(self) -> Explored:
        result = self._result
        for state in self._semantics.initial_states():
            self._visit(state, 0)
        while self._queue:
            self._expand(self._queue.popleft())
        for p in self._properties:
            if p.kind is PropertyKind.POSSIBLE:
                self._check_possible(p)
        if any(p.kind.is_liveness for p in self._properties):
            result.violated.update(violations(self._semantics, result.distance))
            if result.violated.keys() & NO_FAULT:
                suspects = violations(self._semantics, result.distance, ignores_invalid=True)
                result.undecided = suspects.keys() - result.violated.keys()
        result.unreached_premises = {name for name, _ in self._premises_left}
        return result

    def _violate(self, name: str, steps: int) -> None:
        self._result.violated.setdefault(name, steps)

    def _note_premises(self, kind: PropertyKind, state: State, after: State | None) -> None:
        for p in self._properties:
            for i, premise in enumerate(p.premises):
                is_open = p.kind is kind and (p.name, i) in self._premises_left
                if is_open and self._semantics.evaluate(premise, state, {}, after):
                    self._premises_left.discard((p.name, i))

    def _visit(self, state: State, steps: int) -> None:
        """Queue a state if it is new, and check the properties of single states."""
        s, result = self._semantics, self._result
        if state in result.distance:
            return
        if len(result.distance) >= self._max_states:
            raise OverflowError(f"more than {self._max_states} states")
        result.distance[state] = steps
        self._queue.append(state)
        self._note_premises(PropertyKind.ALWAYS, state, None)
        self._note_premises(PropertyKind.LEADS_TO, state, None)
        self._note_premises(PropertyKind.FINITELY_OFTEN, state, None)
        for p in self._properties:
            if p.kind is PropertyKind.ALWAYS and not s.evaluate(p.condition, state, {}):
                self._violate(p.name, steps)
            if p.kind is PropertyKind.SOMETIMES and p.name not in result.reached and s.evaluate(p.condition, state, {}):
                result.reached[p.name] = steps

    def _expand(self, state: State) -> None:
        """Take every enabled step, and check for deadlock and the properties of steps."""
        s, result = self._semantics, self._result
        steps = result.distance[state] + 1
        enabled = [i for i in s.instances if s.is_enabled(i, state)]
        if not enabled and not s.is_terminal(state):
            self._violate("deadlock_free", steps - 1)
        idle = 0
        for instance in enabled:
            result.transitions += 1
            result.fired[instance.action.name] += 1
            new = s.fire(instance, state)
            if isinstance(new, Fault):
                self._violate(new.kind.value, steps)
                continue
            if new == state:
                idle += 1
                result.idle[instance.action.name] += 1
            self._note_premises(PropertyKind.STEP, state, new)
            for p in self._properties:
                if p.kind is PropertyKind.STEP and not s.evaluate(p.condition, state, {}, new):
                    self._violate(p.name, steps)
            self._predecessors.setdefault(new, set()).add(state)
            self._visit(new, steps)
        if enabled and idle == len(enabled) and not s.is_terminal(state):
            result.stuck.append(steps - 1)

    def _check_possible(self, p: Property) -> None:
        """Search backwards from the states in which the property holds. It is violated in those that remain."""
        distance = self._result.distance
        goal = [state for state in distance if self._semantics.evaluate(p.condition, state, {})]
        can_reach = set(goal)
        while goal:
            for before in self._predecessors.get(goal.pop(), ()):
                if before not in can_reach:
                    can_reach.add(before)
                    goal.append(before)
        if stuck := [steps for state, steps in distance.items() if state not in can_reach]:
            self._violate(p.name, min(stuck))


type Steps = Mapping[State, Sequence[tuple[int, State]]]
"""From each state the steps that change it: the instance's number and the state after it."""


def violations(s: Semantics, distance: Mapping[State, int], *, ignores_invalid: bool = False) -> dict[str, int]:
    """For each violated liveness property, the length of a shortest stem to a violating fair cycle.

    ``distance`` has the depth of every reachable state. With ``ignores_invalid``, the undecided ones are included.
    """
    found: dict[str, int] = {}
    steps: Steps = {state: moves(s, state) for state in distance}
    invalid = {state: set() if ignores_invalid else invalid_steps(s, state) for state in distance}
    for p in s.machine.properties:
        if p.kind.is_liveness:
            asked = demands(s.machine, s.instances, p.fairness)
            judged = {state for state in distance if not any(d.instances & invalid[state] for d in asked)}
            for env in arguments(s.machine, p):
                without = {state for state in distance if not s.evaluate(p.condition, state, env)}
                if p.kind is PropertyKind.FINITELY_OFTEN:
                    stems = distance
                    ends = _recurring(
                        fair_states(judged, steps, asked), steps, without, counted_instances(s.instances, p)
                    )
                else:
                    stems = _stems(s, p, env, steps, distance, without)
                    ends = fair_states(stems.keys() & judged, steps, asked)
                nearest = min((stems[state] for state in ends), default=None)
                if nearest is not None:
                    found[p.name] = min(nearest, found.get(p.name, nearest))
    return found


def _recurring(fair: set[State], steps: Steps, holds: Set[State], counted: Set[int]) -> set[State]:
    """The states on ``fair`` cycles that have a state where the event ``holds``, or a ``counted`` step."""
    found: set[State] = set()
    for component in components(fair, steps):
        taken = {number for state in component for number, after in steps[state] if after in component}
        if component & holds or taken & counted:
            found |= component
    return found


def _stems(
    s: Semantics, p: Property, env: dict[int, int], steps: Steps, distance: Mapping[State, int], without: Set[State]
) -> Mapping[State, int]:
    """The length of a shortest run to each state in which the goal is owed. It does not hold in those ``without``."""
    if p.trigger is None:
        starts = [state for state in without if distance[state] == 0]
    else:
        starts = [state for state in without if s.evaluate(p.trigger, state, env)]
    reached: dict[State, int] = {}
    for length in range(max(distance.values()) + 1):
        for state in (x for x in starts if distance[x] == length):
            # Keep the shortest path to a state; later starts are farther away.
            queue = deque([(state, length)])
            while queue:
                here, far = queue.popleft()
                if here in without and far < reached.get(here, far + 1):
                    reached[here] = far
                    queue.extend((after, far + 1) for _, after in steps[here])
    return reached


def fair_states(region: Set[State], steps: Steps, asked: Sequence[Demand]) -> set[State]:
    """The states of ``region`` that lie on a fair cycle inside it, stuttering included."""
    found: set[State] = set()
    todo = [set(region)]
    while todo:
        for component in components(todo.pop(), steps):
            taken = {number for state in component for number, after in steps[state] if after in component}
            enabled = {state: {number for number, _ in steps[state]} for state in component}
            unmet = [d for d in asked if not d.instances & taken]
            if any(not d.strong and all(d.instances & enabled[state] for state in component) for d in unmet):
                continue
            avoided = {state for state in component for d in unmet if d.strong and d.instances & enabled[state]}
            if not avoided:
                found |= component
            elif component - avoided:
                todo.append(component - avoided)
    return found


def components(region: set[State], steps: Steps) -> Iterator[set[State]]:
    """The strongly connected components of ``region``."""
    after = {state: [target for _, target in steps[state]] for state in region}
    before: dict[State, list[State]] = {}
    for state, targets in after.items():
        for target in targets:
            before.setdefault(target, []).append(state)
    left = set(region)
    for state in sorted(region):
        if state in left:
            component = _reach(state, left, after) & _reach(state, left, before)
            left -= component
            yield component


def _reach(start: State, inside: set[State], follow: Mapping[State, Sequence[State]]) -> set[State]:
    found, todo = {start}, [start]
    while todo:
        for state in follow.get(todo.pop(), ()):
            if state in inside and state not in found:
                found.add(state)
                todo.append(state)
    return found
