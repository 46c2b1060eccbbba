"""Checks whether an ITF trace is a run of a machine.

States may be in the form of `model.export.itf`, or variable by variable, as other tools write them for an exported
machine. If the trace names no actions, any action between two states is accepted.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from model.export.itf import cells_of, plain_value, trace_of_itf
from model.language import Machine
from model.language.terms.types import BOOL, INT, domain_type
from model.results.errors import FileError
from model.results.trace import NamedState, Step, Trace, named_state
from model.semantics import Fault, Semantics, State

type Told = State | NamedState
"""A state from the file, raw or named."""


@dataclass(frozen=True, slots=True)
class Replayed:
    """``problem`` says why the trace is not a run, at ``step`` (0 is the initial state). Both are None for a run.

    ``trace`` is the valid prefix, or None if the first state is invalid.
    """

    steps: int
    trace: Trace | None
    problem: str | None = None
    step: int | None = None


def replay_itf(machine: Machine, whole: object) -> Replayed:
    """Replay the ITF object ``whole``. Raises FileError if it is not a trace of the machine's variables."""
    if not isinstance(whole, Mapping) or not isinstance(whole.get("states"), list) or not whole["states"]:
        raise FileError("not a trace in ITF, which must be a JSON object with the key states")
    metas = [s.get("#meta") if isinstance(s, Mapping) else None for s in whole["states"]]
    tells_actions = all(isinstance(m, Mapping) and "action" in m for m in metas[1:])
    if len(metas) > 1 and isinstance(metas[0], Mapping) and tells_actions:
        return _replay_actions(machine, whole)
    return _Search(machine, whole).run()


def _replay_actions(machine: Machine, whole: Mapping[str, Any]) -> Replayed:
    try:
        trace = trace_of_itf(whole)
    except ValueError as error:
        raise FileError(str(error)) from None
    _check_cells(machine, trace.initial)
    mismatch = Semantics(machine).first_mismatch(trace)
    if mismatch is None:
        return Replayed(len(trace), trace)
    if mismatch.is_of_loop:
        valid = trace
    elif mismatch.step == 0:
        valid = None
    else:
        valid = Trace(trace.initial, trace.steps[: mismatch.step - 1])
    return Replayed(len(trace), valid, str(mismatch), mismatch.step)


def _check_cells(machine: Machine, state: NamedState) -> None:
    """Raise FileError unless ``state`` has the cells of ``machine``."""
    mine = named_state(machine, Semantics(machine).initial_states()[0])
    if state.keys() != mine.keys():
        other = sorted(state.keys() ^ mine.keys())
        whose = "no such cell" if other[0] in state else "not in the trace"
        raise FileError(f"this is no trace of {machine.name} with these parameters: {other[0]} is {whose}")


class _Search:
    """Finds an action between each two states of a trace that names none."""

    def __init__(self, machine: Machine, whole: Mapping[str, Any]) -> None:
        self.machine = machine
        self.semantics = Semantics(machine)
        raw_names = {v.name for v in machine.variables}
        named = whole.get("vars")
        names = named if isinstance(named, list) else [n for n in whole["states"][0] if not n.startswith("#")]
        # Our own traces record the parameters. They show an element by its name, under the name of its variable.
        is_ours = isinstance(meta := whole.get("#meta"), Mapping) and "parameters" in meta
        try:
            if raw_names <= set(names) and not is_ours:
                self.told: list[Told] = [self._raw(s) for s in whole["states"]]
            else:
                self.told = [cells_of(names, s) for s in whole["states"]]
        except (KeyError, IndexError, TypeError, AttributeError, ValueError) as error:
            raise FileError(f"not a trace of {machine.name}: {type(error).__name__}: {error}") from error
        if isinstance(self.told[0], Mapping):
            _check_cells(machine, self.told[0])
        self.loop = whole.get("loop")
        if self.loop is not None and not (isinstance(self.loop, int) and 0 <= self.loop < len(self.told)):
            raise FileError(f"loop is {self.loop!r}, and there are {len(self.told)} states")

    def run(self) -> Replayed:
        """Step by step."""
        told = list(self.told)
        if self.loop is not None and told[self.loop] != told[-1]:
            told.append(told[self.loop])
        steps = len(told) - 1
        found = next((s for s in self.semantics.initial_states() if self._is(s, told[0])), None)
        if found is None:
            return Replayed(steps, None, "the trace's first state is not an initial state", 0)
        initial = named_state(self.machine, found)
        taken: list[Step] = []
        for number, wanted in enumerate(told[1:], 1):
            step = self._step(found, wanted)
            if step is None:
                why = "no action of the spec leads from the previous state to this one"
                return Replayed(steps, Trace(initial, tuple(taken)), f"step {number}: {why}", number)
            found, by = step
            taken.append(by)
        return Replayed(steps, Trace(initial, tuple(taken), self.loop))

    def _step(self, state: State, wanted: Told) -> tuple[State, Step] | None:
        for instance in self.semantics.instances:
            if self.semantics.is_enabled(instance, state):
                new = self.semantics.fire(instance, state)
                if not isinstance(new, Fault) and self._is(new, wanted):
                    return new, self.semantics.step(instance, new)
        return None

    def _is(self, state: State, told: Told) -> bool:
        return named_state(self.machine, state) == told if isinstance(told, Mapping) else state == told

    def _raw(self, told: Mapping[str, Any]) -> State:
        """Convert a state that is given variable by variable."""
        values: list[int] = []
        for cell in self.machine.cells():
            names = [self.machine.sorts[s].names[i] for s, i in zip(cell.variable.sorts, cell.indices, strict=True)]
            value = told[cell.variable.name]
            if names:
                value = _at(value, names)
            values.append(self._value(cell.variable.domain, value, self.machine.show_cell(cell)))
        return tuple(values)

    def _value(self, domain: Any, value: Any, cell: str) -> int:
        """The raw value. One outside the domain matches no state."""
        plain = plain_value(value)
        kind = domain_type(domain)
        if kind in (BOOL, INT):
            if isinstance(plain, bool) is not (kind == BOOL) or not isinstance(plain, int):
                raise TypeError(f"{cell} is {plain!r}")
            return int(plain)
        for raw in self.machine.values(domain):
            if self.machine.show(domain, raw) == plain:
                return raw
        raise ValueError(f"{cell} is {plain!r}")


def _at(function: Any, names: Sequence[str]) -> Any:
    """The value of a function, written as a map or as a record, at an element or a tuple of elements."""
    if "#map" not in function:
        return function[names[0]] if len(names) == 1 else _at(function[names[0]], names[1:])
    for key, value in function["#map"]:
        elements = key["#tup"] if isinstance(key, Mapping) else [key]
        if elements == list(names):
            return value
        if elements == [names[0]] and len(names) > 1:
            return _at(value, names[1:])
    raise KeyError(", ".join(names))
