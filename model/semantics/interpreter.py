"""Runs the steps of a machine one at a time, as plainly as possible. The package's docstring has the rules.

    semantics = Semantics(machine)
    state = semantics.initial_states()[0]
    for instance in semantics.instances:              # take(job1), take(job2), ...
        if semantics.is_enabled(instance, state):
            after = semantics.fire(instance, state)   # the next state, or a `Fault`

A *cell* is one entry of a variable, such as ``held[job1]``. A state is a tuple with the *raw* value of each cell: an
integer, also for a bool or an enum's member. `Meanings` evaluates expressions, given an `Environment` with the raw
value of each bound symbol.

A step makes its writes in one or several *passes*. All writes of a pass read the state before that pass.
"""

import enum
import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from model.language import (
    Action,
    Const,
    Expr,
    Location,
    Machine,
    SpecError,
    Update,
    describe_domain,
)
from model.language.machine.passes import Pass, passes
from model.language.terms.components import Cell
from model.language.terms.definitions import Definition
from model.language.terms.listed import argument_values
from model.results.trace import Step, Trace, named_state
from model.semantics.expressions import Environment, Meanings, State


@dataclass(frozen=True, slots=True)
class Instance:
    """An action with a raw value for each of its parameters and choices."""

    action: Action
    values: tuple[int, ...]
    _environment: Environment = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        by_uid = {symbol.uid: value for symbol, value in zip(self.action.symbols, self.values, strict=True)}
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


_REPEAT_THE_STATE = "a faulty step has no state after it, the trace must repeat the one before"


@dataclass(frozen=True, slots=True)
class Mismatch:
    """Why a trace is not a run. ``step`` is the first wrong step, and 0 is the initial state."""

    step: int
    cause: str
    is_of_loop: bool = False
    """Whether all steps are right, and only the loop is wrong. ``step`` is then the last one."""

    def __str__(self) -> str:
        return self.cause if self.step == 0 or self.is_of_loop else f"step {self.step}: {self.cause}"


class Semantics:
    """The interpreter for one machine."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine.finish()
        self.cells = machine.cells()
        self._meanings = Meanings(machine, self.state_of)
        self.index = self._meanings.numbers.of_state
        self.bindings = self._meanings.bindings
        self._domains = [machine.values(cell.variable.domain) for cell in self.cells]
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
            sorted({Const(value).raw for value in one_of.values})
            for variable in self.machine.variables
            for _, one_of in self.machine.initial_choices(variable)
        ]
        constraints = self.machine.initial_constraints
        states = [
            state
            for state in itertools.product(*choices)
            if all(self.evaluate(constraint.condition, state, {}) for constraint in constraints)
        ]
        if not states:
            names = ", ".join(constraint.name for constraint in constraints)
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
            after = self._write(current.updates, instance._environment | current.loop_values, state, {})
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
        """The state in which a guard that follows writes is read: ``state`` after its ``deciding`` writes.

        Those are the earlier writes that the guard depends on. None if they clash, and the guard then counts as true.
        """
        result = self._run(definition, env, state, {})
        return None if isinstance(result, Fault) else result

    def _run(
        self, owner: Action | Definition, env: Environment, state: State, written: dict[int, Location]
    ) -> State | Fault:
        """Make all writes of an action, or those that a guard depends on, pass by pass.

        The result also has the local cells: those of variables that exist only within a step, and start at 0.
        """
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
                position = tuple(self.evaluate(index, state, env) for index in update.indices)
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
        return any(self.evaluate(terminal.condition, state, {}) for terminal in self.machine.terminals)

    def arguments(self, instance: Instance) -> tuple[tuple[str, str], ...]:
        """Names and values of the instance as people read them."""
        return tuple(
            (symbol.name, self.machine.show(symbol.domain, value))
            for symbol, value in zip(instance.action.symbols, instance.values, strict=True)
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
        mismatch = self.first_mismatch(trace)
        return None if mismatch is None else str(mismatch)

    def first_mismatch(self, trace: Trace) -> Mismatch | None:
        """Return where ``trace`` first differs from every run of this machine, or None if it is a run."""
        starts = [start for start in self.initial_states() if named_state(self.machine, start) == trace.initial]
        if not starts:
            return Mismatch(0, "the trace's first state is not an initial state")
        state = starts[0]
        for number, step in enumerate(trace.steps, 1):
            instance = self._instance_of(step)
            if instance is None or not self.is_enabled(instance, state):
                return Mismatch(number, f"{step.call} is not enabled")
            result = self.fire(instance, state)
            if isinstance(result, Fault):
                if number < len(trace.steps) or step.fault is None:
                    return Mismatch(number, result.message)
                if step.fault != result.message:
                    return Mismatch(number, f"the trace has another fault: {step.fault}")
                if named_state(self.machine, state) != step.state:
                    return Mismatch(number, _REPEAT_THE_STATE)
                return None
            if step.fault is not None:
                return Mismatch(number, f"the trace has a fault, but the step has none: {step.fault}")
            if named_state(self.machine, result) != step.state:
                return Mismatch(number, f"{step.call} leads to another state")
            state = result
        if trace.loop_start is not None and not 0 <= trace.loop_start <= len(trace):
            cause = f"the loop starts after step {trace.loop_start}, and the trace has {len(trace)} steps"
            return Mismatch(len(trace), cause, is_of_loop=True)
        states = [trace.initial, *(step.state for step in trace.steps)]
        if trace.loop_start is not None and states[trace.loop_start] != states[-1]:
            cause = f"the loop does not close: the last state is not the one after step {trace.loop_start}"
            return Mismatch(len(trace), cause, is_of_loop=True)
        return None

    def _instance_of(self, step: Step) -> Instance | None:
        return next(
            (
                instance
                for instance in self.instances
                if instance.action.name == step.action and self.arguments(instance) == step.arguments
            ),
            None,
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
        states = [start for start in self.initial_states() if named_state(self.machine, start) == trace.initial][:1]
        instances = [instance for instance in map(self._instance_of, trace.steps) if instance is not None]
        for instance in instances:
            result = self.fire(instance, states[-1])
            assert not isinstance(result, Fault), result.message
            states.append(result)
        return states, [self.instances.index(instance) for instance in instances]
