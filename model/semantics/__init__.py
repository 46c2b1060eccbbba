"""The interpreter that defines the spec language. It is kept simple, and every engine is tested against it.

A state is a tuple of integers, one per cell, in the order of ``machine.cells()``. A step reads only the state before
it. A cell's new value is the value assigned, or its old value plus all increments. Assigning a cell twice, assigning
and incrementing it, or leaving its domain is a fault: the step has no successor and is a violation.
With ``in_order`` or ``then``, these rules apply to each pass in turn, and the domains are checked once, after the last.
A false guard after writes disables the action, unless the writes that the guard depends on clash.

A step that changes nothing counts for ``deadlock_free``, but not for fairness.
"""

from __future__ import annotations

import enum
import itertools
from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from model.language import (
    Action,
    Const,
    Expr,
    Location,
    Machine,
    Property,
    PropertyKind,
    SpecError,
    Update,
    describe_domain,
)
from model.language.machine.passes import Pass, passes
from model.language.terms.components import Cell
from model.language.terms.definitions import Definition
from model.language.terms.listed import argument_values
from model.language.terms.properties import NO_FAULT
from model.results.trace import NamedState, Step, Trace, named_state
from model.semantics.expressions import Environment, Meanings, State
from model.semantics.liveness import violations


@dataclass(frozen=True, slots=True)
class Instance:
    """An action with a raw value for each of its parameters and choices."""

    action: Action
    values: tuple[int, ...]
    _environment: Environment = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        by_uid = {s.uid: v for s, v in zip(self.action.symbols, self.values, strict=True)}
        object.__setattr__(self, "_environment", by_uid)

    def environment(self) -> Environment:
        """The values by symbol."""
        return dict(self._environment)


class FaultKind(enum.Enum):
    """Why a step has no successor. Each value names the built-in property that it violates."""

    RANGE = "values_in_range"
    WRITE = "one_write_per_cell"


@dataclass(frozen=True, slots=True)
class Fault:
    """A step without a successor, with the line of the offending write."""

    kind: FaultKind
    message: str
    at: Location


class Semantics:
    """The interpreter for one machine."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine.finish()
        self.cells = machine.cells()
        self._meanings = Meanings(machine, self.state_of)
        self.index = self._meanings.numbers.of_state
        self.bindings = self._meanings.bindings
        self._domains = [machine.values(c.variable.domain) for c in self.cells]
        self._passes: dict[Action | Definition, list[Pass]] = {}
        self.instances = [
            Instance(action, values)
            for action in machine.actions
            for values in itertools.product(*argument_values(machine, action))
        ]

    def evaluate(self, expr: Expr, state: State, env: Environment, after: State | None = None) -> int:
        """The raw value of ``expr`` in ``state``; ``after`` is the state that ``After`` reads."""
        return self._meanings.of(expr)(state, env, after)

    def initial_states(self) -> list[State]:
        """Every initial state, in order. Raises SpecError if there is none, since every claim would be vacuous."""
        choices = [
            sorted({Const(v).raw for v in one_of.values})
            for variable in self.machine.variables
            for _, one_of in self.machine.initial_choices(variable)
        ]
        constraints = self.machine.initial_constraints
        states = [
            state
            for state in itertools.product(*choices)
            if all(self.evaluate(c.condition, state, {}) for c in constraints)
        ]
        if not states:
            names = ", ".join(c.name for c in constraints)
            raise SpecError(
                f"{self.machine.name} has no initial state: no combination satisfies {names}", constraints[0].at
            )
        return states

    def is_enabled(self, instance: Instance, state: State) -> bool:
        """Whether every conjunct of the guard holds."""
        for guard in instance.action.guards:
            if not self._meanings.of(guard.condition)(state, instance._environment, None):
                return False
        return True

    def fire(self, instance: Instance, state: State) -> State | Fault:
        """The state after the step, or the fault. The instance must be enabled."""
        written: dict[int, Location] = {}
        result = self._run(instance.action, instance._environment, state, written)
        if isinstance(result, Fault):
            return result
        state = result[: len(self.cells)]
        for cell in sorted(written):
            if cell < len(state) and state[cell] not in self._domains[cell]:
                name, domain = self.machine.show_cell(self.cells[cell]), self.cells[cell].variable.domain
                message = f"{name} becomes {state[cell]}, outside {describe_domain(domain)}"
                return Fault(FaultKind.RANGE, message, written[cell])
        return state

    def passes_of(self, instance: Instance, state: State) -> Iterator[tuple[Pass, State, State]]:
        """Each pass of a step, with the states before and after it, which also have local cells. A fault ends them."""
        for current in passes(self.machine, instance.action.updates):
            after = self._write(current.updates, instance._environment | current.turn, state, {})
            if isinstance(after, Fault):
                return
            yield current, state, after
            state = after

    def local_values(self, state: State) -> dict[Cell, int]:
        """The local cells of a state within a step that are not 0."""
        numbers = self._meanings.numbers
        cells = zip(numbers.variables, numbers.positions, state, strict=False)
        return {Cell(variable, position): raw for variable, position, raw in cells if variable.is_local and raw}

    def state_of(self, definition: Definition, state: State, env: Environment) -> State | None:
        """The state in which the body of ``definition`` is read, or None if the writes that it depends on clash."""
        result = self._run(definition, env, state, {})
        return None if isinstance(result, Fault) else result

    def _run(
        self, owner: Action | Definition, env: Environment, state: State, written: dict[int, Location]
    ) -> State | Fault:
        """Make the writes of ``owner`` pass by pass. The result also has the local cells."""
        if owner not in self._passes:
            self._passes[owner] = passes(self.machine, owner.updates if isinstance(owner, Action) else owner.deciding)
        for _, updates, turn in self._passes[owner]:
            result = self._write(updates, env | turn, state, written)
            if isinstance(result, Fault):
                return result
            state = result
        return state

    def _write(
        self, updates: Iterable[Update], values: Environment, state: State, written: dict[int, Location]
    ) -> State | Fault:
        """Make ``updates`` at once, and add the line of each to ``written``."""
        assigned: dict[int, tuple[int, Location]] = {}
        added: dict[int, int] = {}
        touched: dict[int, Location] = {}
        numbers = self._meanings.numbers
        for update in updates:
            holds = self._meanings.of(update.condition)
            for inner in self._meanings.bindings(update.binders):
                env = {**values, **inner}
                if not holds(state, env, None):
                    continue
                position = tuple(self.evaluate(i, state, env) for i in update.indices)
                cell = numbers.of(update.variable, position)
                if cell in assigned or (cell in touched and not update.adds):
                    name = self.machine.show_cell(Cell(update.variable, position))
                    lines = sorted((touched[cell].line, update.at.line))
                    message = f"{name} is written at line {lines[0]} and line {lines[1]}"
                    return Fault(FaultKind.WRITE, message, update.at)
                touched[cell] = update.at
                value = self.evaluate(update.value, state, env)
                if update.adds:
                    added[cell] = added.get(cell, 0) + value
                else:
                    assigned[cell] = (value, update.at)
        new = list(state) + [0] * (len(numbers.variables) - len(state))
        for cell, (value, _) in assigned.items():
            new[cell] = value
        for cell, amount in added.items():
            new[cell] += amount
        written.update(touched)
        return tuple(new)

    def is_terminal(self, state: State) -> bool:
        """Whether the machine declares ``state`` an intended end."""
        return any(self.evaluate(t.condition, state, {}) for t in self.machine.terminals)

    def arguments(self, instance: Instance) -> tuple[tuple[str, str], ...]:
        """Names and values of the instance as people read them."""
        return tuple(
            (s.name, self.machine.show(s.domain, v))
            for s, v in zip(instance.action.symbols, instance.values, strict=True)
        )

    def call(self, instance: Instance) -> str:
        """``allocate(app1, node2)``."""
        return f"{instance.action.name}({', '.join(value for _, value in self.arguments(instance))})"

    def step(self, instance: Instance, state: State, fault: Fault | None = None) -> Step:
        """The trace step for ``instance``. ``state`` is the state after it, or before it for a fault."""
        named, message = named_state(self.machine, state), None if fault is None else fault.message
        return Step(instance.action.name, self.arguments(instance), named, message)

    def replay(self, trace: Trace) -> str | None:
        """None if ``trace`` is a run of this machine; else what differs, in one line."""
        starts = [s for s in self.initial_states() if named_state(self.machine, s) == trace.initial]
        if not starts:
            return "the trace's first state is not an initial state"
        state = starts[0]
        for number, step in enumerate(trace.steps, 1):
            instance = self._instance_of(step)
            if instance is None or not self.is_enabled(instance, state):
                return f"step {number}: {step.call} is not enabled"
            result = self.fire(instance, state)
            if isinstance(result, Fault):
                if number < len(trace.steps) or step.fault is None:
                    return f"step {number}: {result.message}"
                if step.fault != result.message:
                    return f"step {number}: the trace has another fault: {step.fault}"
                if named_state(self.machine, state) != step.state:
                    return f"step {number}: a faulty step has no state after it, the trace must repeat the one before"
                return None
            if step.fault is not None:
                return f"step {number}: the trace has a fault, but the step has none: {step.fault}"
            if named_state(self.machine, result) != step.state:
                return f"step {number}: {step.call} leads to another state"
            state = result
        if trace.loop_start is not None and not 0 <= trace.loop_start <= len(trace):
            return f"the loop starts after step {trace.loop_start}, and the trace has {len(trace)} steps"
        states = [trace.initial, *(step.state for step in trace.steps)]
        if trace.loop_start is not None and states[trace.loop_start] != states[-1]:
            return f"the loop does not close: the last state is not the one after step {trace.loop_start}"
        return None

    def _instance_of(self, step: Step) -> Instance | None:
        return next(
            (i for i in self.instances if i.action.name == step.action and self.arguments(i) == step.arguments), None
        )

    def run(self, start: State, numbers: Iterable[int]) -> Trace:
        """The run from ``start`` by the instances with these numbers, each enabled; only the last may be a fault."""
        state, steps = start, []
        for number in numbers:
            instance = self.instances[number]
            assert self.is_enabled(instance, state), f"{instance.action.name} is not enabled"
            result = self.fire(instance, state)
            fault = result if isinstance(result, Fault) else None
            state = state if isinstance(result, Fault) else result
            steps.append(self.step(instance, state, fault))
        return Trace(named_state(self.machine, start), tuple(steps))

    def run_of(self, trace: Trace) -> tuple[list[State], list[int]]:
        """The states of a ``trace`` that replays without a fault, and the numbers of the instances between them."""
        states = [s for s in self.initial_states() if named_state(self.machine, s) == trace.initial][:1]
        instances = [i for i in map(self._instance_of, trace.steps) if i is not None]
        for instance in instances:
            result = self.fire(instance, states[-1])
            assert not isinstance(result, Fault), result.message
            states.append(result)
        return states, [self.instances.index(i) for i in instances]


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


__all__ = ["Environment", "Explored", "Fault", "FaultKind", "Instance", "NamedState", "Semantics", "State", "explore"]
