"""Steps through a machine by hand, in the interpreter."""

from __future__ import annotations

import enum
import functools
import importlib.util
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from gangproof.runtime.errors import UnmetExpectationError
from model.explain.blocked import false_guards
from model.explain.calls import instances_of, read_call
from model.explain.evidence import with_evidence
from model.explain.facts import reasons
from model.explain.guards import Conjunct, explain_guards
from model.explain.naming import Naming
from model.explain.query import read_condition, read_query
from model.explain.reasons import Reasoner
from model.explain.scenes import illustrated
from model.language import Machine, PropertyKind
from model.language.printing.helpers import HelperWording
from model.language.terms.partial import definedness
from model.results.display.stepping import RunView, WhyNotView
from model.results.errors import QueryError
from model.results.trace import NamedState, Step, Trace, Value, named_state, show
from model.results.verdict import Outcome, PropertyVerdict
from model.semantics import Fault, Instance, Semantics, State

if TYPE_CHECKING:
    from model.explain.widget import Explorer

_MAX_LISTED = 12


@dataclass(frozen=True, slots=True, repr=False)
class WhyNot:
    """The guards that keep ``call`` from firing. ``failing`` is empty if it is enabled."""

    call: str
    failing: tuple[Conjunct, ...]
    is_closest: bool = False
    """Whether arguments were left open, and ``call`` is the instance with the fewest failing guards."""

    @property
    def headline(self) -> str:
        """The answer in one line."""
        if not self.failing:
            return f"{self.call} can happen"
        return f"{self.call}{', which comes closest,' if self.is_closest else ''} cannot happen"

    @property
    def reasons(self) -> tuple[tuple[int, str], ...]:
        """The facts that make the guards fail, and below each the values that decide it, with their depth."""
        return tuple((line.depth, line.text) for guard in self.failing for line in guard.lines)

    @property
    def summary(self) -> tuple[tuple[int, str], ...]:
        """The `reasons` of the first failing guard, and a line for each later one, which often fails because of it."""
        lines = [line for guard in self.failing[:1] for line in guard.lines]
        lines += dict.fromkeys(guard.lines[0] for guard in self.failing[1:] if guard.lines[0] not in lines)
        return tuple((line.depth, line.text) for line in lines)

    def __repr__(self) -> str:
        return WhyNotView(self.headline, self.summary).text()

    def _repr_html_(self) -> str:
        return WhyNotView(self.headline, self.summary).html()


class _Interpreter(Semantics):
    """What the runs of one machine share."""

    def __init__(self, machine: Machine, base: Machine | None = None) -> None:
        super().__init__(machine)
        self._base = base

    @functools.cached_property
    def wording(self) -> HelperWording:
        return HelperWording(self.machine, functions=True)

    @functools.cached_property
    def naming(self) -> Naming:
        return Naming(self, self._base)


class Run:
    """A run of a machine. Its methods return a new run and leave this one as it is, so a run can branch.

    An action is given as ``"allocate", "app1", "node1"`` or as ``"allocate(app1, node1)"``.
    """

    def __init__(self, interpreter: _Interpreter, states: tuple[State, ...], steps: tuple[Step, ...] = ()) -> None:
        self._interpreter, self._states, self._steps = interpreter, states, steps

    @classmethod
    def start(cls, machine: Machine, where: str | None = None) -> Run:
        """Begin in the first initial state, or the first in which the condition ``where`` holds."""
        interpreter = _Interpreter(machine)
        query = read_condition(machine, where or "true")
        for state in interpreter.initial_states():
            if interpreter.evaluate(query.expr, state, dict(query.elements)):
                return cls(interpreter, (state,))
        raise QueryError(f"{where!r} holds in no initial state of {machine.name}")

    @classmethod
    def from_state(cls, machine: Machine, state: State, *, base: Machine | None = None) -> Run:
        """Begin in any raw state. Explanations mark the changes since ``base``, as in `Edits`."""
        return cls(_Interpreter(machine, base), (state,))

    @classmethod
    def following(cls, machine: Machine, trace: Trace, steps: int | None = None) -> Run:
        """Take the first ``steps`` of ``trace``, which may be a run of another version of the spec."""
        interpreter, trace = _Interpreter(machine), trace.sound()
        for state in interpreter.initial_states():
            if all(trace.initial.get(cell, value) == value for cell, value in named_state(machine, state).items()):
                run = cls(interpreter, (state,))
                for step in trace.steps[: _position(steps, len(trace))]:
                    run = run.do(step.action, *(value for _, value in step.arguments))
                return run
        raise QueryError(f"the trace does not begin in an initial state of {machine.name}")

    # ---- moving

    def do(self, action: str, *arguments: object) -> Run:
        """Take one step. Arguments and choices may be left out at the end if only one value is enabled."""
        interpreter, state = self._interpreter, self._states[-1]
        enabled = [each for each in self._instances(action, arguments) if interpreter.is_enabled(each, state)]
        if not enabled:
            raise QueryError(f"step {len(self) + 1}: {self.why_not(action, *arguments)!r}")
        if len(enabled) > 1:
            listed = ", ".join(map(interpreter.call, enabled[:_MAX_LISTED]))
            if len(enabled) > _MAX_LISTED:
                listed += ", ..."
            raise QueryError(f"step {len(self) + 1}: give more arguments, to choose one of {listed}")
        after = interpreter.fire(enabled[0], state)
        if isinstance(after, Fault):
            call = interpreter.call(enabled[0])
            raise QueryError(f"step {len(self) + 1}: {call} violates {after.kind.value} at {after.at}: {after.message}")
        return Run(interpreter, (*self._states, after), (*self._steps, interpreter.step(enabled[0], after)))

    def at(self, step: int) -> Run:
        """Return the run up to ``step``. 0 is the initial state, and -1 undoes the last step."""
        count = _position(step, len(self))
        return Run(self._interpreter, self._states[: count + 1], self._steps[:count])

    # ---- asking

    @property
    def machine(self) -> Machine:
        """The machine that runs."""
        return self._interpreter.machine

    @property
    def state(self) -> NamedState:
        """The current value of each cell."""
        return named_state(self.machine, self._states[-1])

    @property
    def trace(self) -> Trace:
        """The steps so far."""
        return Trace(named_state(self.machine, self._states[0]), self._steps)

    @property
    def counterexample(self) -> Trace:
        """The steps so far, with their pictures and the evidence for the first property that is `violated`."""
        found = [PropertyVerdict(name, "", Outcome.VIOLATED, "", self.trace) for name in self.violated[:1]]
        trace = next((each.trace for each in with_evidence(self.machine, found) if each.trace), self.trace)
        return illustrated(self.machine, trace)

    @property
    def violated(self) -> tuple[str, ...]:
        """The safety properties that the current state or the last step violates."""
        interpreter, now = self._interpreter, self._states[-1]
        found = []
        for each in self.machine.properties:
            if each.kind is PropertyKind.ALWAYS or (each.kind is PropertyKind.STEP and self._steps):
                before = now if each.kind is PropertyKind.ALWAYS else self._states[-2]
                if not interpreter.evaluate(each.condition, before, {}, now):
                    found.append(each.name)
        return (*found, *(() if self.enabled() or interpreter.is_terminal(now) else ("deadlock_free",)))

    def enabled(self) -> list[str]:
        """Return the steps that can be taken now, in the form that `do` accepts."""
        interpreter = self._interpreter
        return [
            interpreter.call(each) for each in interpreter.instances if interpreter.is_enabled(each, self._states[-1])
        ]

    def disabled(self) -> list[str]:
        """Return the steps that cannot be taken now."""
        enabled = set(self.enabled())
        return [call for call in map(self._interpreter.call, self._interpreter.instances) if call not in enabled]

    def why_not(self, action: str, *arguments: object) -> WhyNot:
        """Explain which guards of a step fail now. Arguments that are left out get the values that come closest."""
        interpreter, state, instances = self._interpreter, self._states[-1], self._instances(action, arguments)
        reasoner = Reasoner(interpreter, interpreter.naming, state, is_thorough=True)
        closest = min(instances, key=lambda instance: len(false_guards(instance, reasoner)))
        failing = [each for each in explain_guards(reasoner, closest, interpreter.wording) if not each.holds]
        return WhyNot(interpreter.call(closest), tuple(failing), len(instances) > 1)

    def value(self, expression: str | Callable[..., object], *arguments: object) -> Value:
        """Evaluate an expression, a helper or a property in the current state, or a step property in the last step.

        Give it as text, such as ``"sum(held[j] for j in Job)"`` or ``"used(node1)"``, or as a function with the names
        of its arguments.
        """
        interpreter, state = self._interpreter, self._states[-1]
        if not isinstance(expression, str) and not callable(expression):
            raise QueryError(f"give an expression as text or as a function, not {type(expression).__name__}")
        name = expression.strip() if isinstance(expression, str) else getattr(expression, "__name__", "")
        is_declared = isinstance(expression, str) or hasattr(expression, "__gangproof_declared__")
        if is_declared and not arguments and (found := self._of_last_step(name)) is not None:
            return found
        text, helpers = name, {}
        if arguments or not isinstance(expression, str):
            name = name if name.isidentifier() or isinstance(expression, str) else "function"
            words = (repr(each.name if isinstance(each, enum.Enum) else each) for each in arguments)
            text, helpers = f"{name}({', '.join(words)})", {} if is_declared else {name: expression}
        query = read_query(self.machine, text, helpers)  # type: ignore[arg-type]
        if (defined := definedness(query.expr)) is not None and not interpreter.evaluate(
            defined, state, dict(query.elements)
        ):
            raise QueryError(f"{text!r} has no value after step {len(self)}: it uses an element that is none")
        return interpreter.wording.value(query.expr, interpreter.evaluate(query.expr, state, dict(query.elements)))

    def _of_last_step(self, name: str) -> bool | None:
        """Return the value of a step property or of ``deadlock_free``, which a query cannot express."""
        is_step = any(each.name == name and each.kind is PropertyKind.STEP for each in self.machine.properties)
        if is_step and not self._steps:
            raise QueryError(f"{name} is a property of steps, and the run has none")
        return name not in self.violated if is_step or name == "deadlock_free" else None

    def explore(self) -> Explorer:
        """Return a widget for a notebook: click through the enabled steps, and ask why another is disabled.

        Its attribute ``run`` is the run so far. It needs the extra ``plots``.
        """
        if importlib.util.find_spec("ipywidgets") is None:
            raise QueryError("explore() needs ipywidgets: pip install 'gangproof[plots]'")
        from model.explain.widget import Explorer

        return Explorer(self)

    def expect(self, condition: str) -> Run:
        """Raise AssertionError unless a condition such as ``"phase[job1] == RUNNING"`` holds now. Return this run."""
        __tracebackhide__ = True
        query, state = read_condition(self.machine, condition), self._states[-1]
        if not self._interpreter.evaluate(query.expr, state, dict(query.elements)):
            naming = self._interpreter.naming
            naming.add(query.expr, None)
            facts = Reasoner(self._interpreter, naming, state).facts(query.expr, dict(query.elements))
            lines = ["  " * (reason.depth + 1) + reason.text for reason, _ in reasons(facts)]
            raise UnmetExpectationError("\n".join([f"after step {len(self)}: {condition} is false", *lines]))
        return self

    def __len__(self) -> int:
        return len(self._steps)

    def __bool__(self) -> bool:
        return True

    def __repr__(self) -> str:
        return self._view().text()

    def _repr_html_(self) -> str:
        return self._view().html()

    def _view(self) -> RunView:
        return RunView(self.counterexample, self.violated, self.enabled())

    def _instances(self, action: str, arguments: tuple[object, ...]) -> list[Instance]:
        machine, interpreter = self.machine, self._interpreter
        if not isinstance(action, str):
            raise QueryError(f"give an action by its name, not {action!r}")
        exact = [
            each
            for each in interpreter.instances
            if action.startswith(each.action.name) and interpreter.call(each) == action
        ]
        if exact and not arguments:  # an element's name need not be an identifier
            return exact
        name, written = read_call(machine, action)
        given = (*written, *(each.name if isinstance(each, enum.Enum) else show(each) for each in arguments))  # type: ignore[arg-type]
        called = next(each for each in machine.actions if each.name == name)
        symbols = called.symbols
        if len(given) > len(symbols):
            raise QueryError(f"{name} takes ({', '.join(each.name for each in symbols)}), found {len(given)} arguments")
        return instances_of(interpreter, called, given)


def _position(step: int | None, length: int) -> int:
    if step is not None and not -length <= step <= length:
        raise QueryError(f"there is no step {step}; the run has steps 0 to {length}")
    return length if step is None else step + length if step < 0 else step
