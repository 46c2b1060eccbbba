"""Branches and ways out: ``if``, ``and``, ``or``, ``return``, ``break``, ``continue`` and ``assert``.

    if fits(j):             split: note the values of all names
        count += 1          first: runs with fits(j) on the path
    else:                   second: set the names back
        return None         keeps the present `State` for the end of the function, and skips the rest of the branch
    ...                     join: only the first branch goes on, so fits(j) stays on the path

If both branches go on, each name in which they differ becomes a `choice`.
"""

import functools
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from types import FrameType, FunctionType
from typing import Any

from model.language.data.base import write
from model.language.python.errors import where
from model.language.python.origins import current_site
from model.language.terms.expressions import Expr, lift, read_here
from model.language.terms.tracing import Guard
from model.language.terms.types import BOOL
from model.language.terms.variables import local_variable
from model.language.translation.comparisons import truth
from model.language.translation.conditions import (
    Condition,
    are_opposite,
    both,
    either,
    for_all,
    named_in_loops,
    negation,
)
from model.language.translation.demands import note
from model.language.translation.reading import Form, Place, caller, current, refuse
from model.language.translation.values import UNSET, choice, defined_if, with_name


@dataclass(frozen=True)
class State:
    """One way through the code: its conditions, the values of its names, and what it returns."""

    path: tuple[Expr, ...]
    values: dict[Place, Any]
    disturbed: frozenset[Any]
    result: Any = None


@dataclass
class Function:
    """A running function. Nested functions assign its ``shared`` names, by ``nonlocal``."""

    frame: FrameType
    shared: tuple[str, ...]
    path: tuple[Expr, ...]
    scopes: int
    """How many scopes were open at its start."""
    returns: list[State] = field(default_factory=list)


@dataclass
class Branch:
    """A running ``if``. ``before`` is None if Python can decide its test."""

    tested: Any
    condition: Condition
    frame: FrameType
    before: State | None
    after_first: State | None = None


# ---- states


def shared_places() -> list[Place]:
    """Return the names that a called function may assign."""
    return [(function.frame, name) for function in current().functions for name in function.shared]


def capture(frame: FrameType | None, result: Any = None) -> State | None:
    """Return the present state, with the names of ``frame``. None means that no way leads here."""
    reading = current()
    if not reading.is_alive:
        return None
    values = {place: place[0].f_locals.get(place[1], UNSET) for place in shared_places()}
    if frame is not None:
        own, present = (*frame.f_code.co_varnames, *frame.f_code.co_cellvars), dict(frame.f_locals)
        values |= {(frame, name): present.get(name, UNSET) for name in own if name.isidentifier()}
    return State(tuple(reading.recording.conditions), values, reading.disturbed, result)


def restore(state: State | None) -> None:
    """Go on from ``state``."""
    reading = current()
    reading.is_alive = state is not None
    if state is not None:
        reading.recording.conditions[:] = state.path
        reading.disturbed = state.disturbed
        assign(state.values)


def assign(values: dict[Place, Any]) -> None:
    """Set names of running functions."""
    for (frame, name), value in values.items():
        if frame.f_locals.get(name, UNSET) is not value:
            frame.f_locals[name] = value


def merged(states: Iterable[State | None]) -> State | None:
    """Return the state in which several ways meet. They exclude each other, and come in the order of the code."""
    reached = [state for state in states if state is not None]
    return functools.reduce(lambda later, earlier: _merged(earlier, later), reversed(reached)) if reached else None


def _merged(first: State, second: State) -> State:
    common = 0
    while common < min(len(first.path), len(second.path)) and first.path[common] is second.path[common]:
        common += 1
    mine, theirs = first.path[common:], second.path[common:]
    if mine and theirs and are_opposite(mine[0], theirs[0]):
        is_first: Condition = mine[0]
        is_reached = choice(is_first, both(*mine[1:]), both(*theirs[1:]))
    else:
        is_first = named_in_loops("condition", both(*mine))
        is_reached = either(is_first, both(*theirs))

    def join(name: str, one: Any, other: Any) -> Any:
        return one if one is other else with_name(name, choice(is_first, one, other))

    values = {place: join(place[1], value, second.values.get(place, value)) for place, value in first.values.items()}
    path = first.path[:common] + as_path(is_reached)
    return State(path, values, first.disturbed | second.disturbed, join("result", first.result, second.result))


def as_path(condition: Condition) -> tuple[Expr, ...]:
    """Return what ``condition`` adds to a path."""
    return () if condition is True else (read_here(named_in_loops("condition", lift(condition))),)


# ---- branches


def split(tested: Any) -> None:
    """Begin an ``if``."""
    condition, frame = truth(tested), caller()
    if isinstance(condition, bool):
        current().branches.append(Branch(tested, condition, frame, None))
    else:
        current().branches.append(Branch(tested, as_path(condition)[0], frame, capture(frame)))


def first() -> bool:
    """Return whether the first branch runs."""
    branch = current().branches[-1]
    if branch.before is not None:
        current().recording.conditions.append(branch.condition)
    return branch.condition is not False


def second() -> bool:
    """Return whether the second branch runs."""
    branch = current().branches[-1]
    if branch.before is not None:
        branch.after_first = capture(branch.frame)
        restore(branch.before)
        current().recording.conditions.extend(as_path(negation(branch.condition)))
    return branch.condition is not True


def tested() -> Any:
    """Return the left operand of the running ``and`` or ``or``."""
    branch = current().branches[-1]
    is_condition = isinstance(branch.tested, Expr) and branch.tested.type == BOOL
    return branch.condition if is_condition else branch.tested


def join() -> None:
    """End an ``if``."""
    branch = current().branches.pop()
    if branch.before is not None:
        restore(merged([branch.after_first, capture(branch.frame)]))


def chosen(_: None, one: Any, other: Any) -> Any:
    """End a conditional expression. Each branch has given a tuple with its value, or False if it did not run."""
    condition = current().branches[-1].condition
    join()
    return choice(condition, one[0], other[0]) if one and other else (one or other)[0]


def is_alive() -> bool:
    """Return whether any way leads here."""
    return current().is_alive


def leave(exits: list[State], frame: FrameType | None, result: Any = None) -> None:
    """Add the present state to ``exits``, and skip the rest of the branch."""
    state = capture(frame, result)
    assert state is not None
    exits.append(state)
    current().is_alive = False


# ---- functions


def begin_function(shared: tuple[str, ...], nonlocals: Sequence[str], has_statements: bool) -> None:
    """Begin a function that assigns ``nonlocals``. If it ``has_statements`` that act, a call may discard its result."""
    reading = current()
    reading.effects += has_statements  # even if the spec's parameters switch them off
    for name in nonlocals:
        owner = next((function for function in reversed(reading.functions) if name in function.shared), None)
        if owner is None:
            refuse(
                f"this changes {name}, a Python value that is not part of the state. Declare it with m.scalar, "
                f"m.variable or m.set. To change a variable without an index, write {name}.next = ..."
            )
        if any(scope.plan is None for scope in reading.scopes[owner.scopes :]):
            refuse(f"a comprehension or a key must not change {name}. Use a for statement")
        reading.effects += 1
    reading.skip_effects()
    if all(code is not caller().f_code for code in reading.recording.functions):
        reading.recording.functions.append(caller().f_code)
    reading.functions.append(Function(caller(), shared, tuple(reading.recording.conditions), len(reading.scopes)))


def leave_function(result: Any) -> None:
    """Do ``return result``."""
    reading = current()
    function = reading.functions[-1]
    for scope in reading.scopes[function.scopes :]:
        if scope.form is Form.STAGED:
            scope.give_up()
    leave(function.returns, function.frame if isinstance(result, FunctionType) else None, result)  # it reads the names


def end_function() -> Any:
    """Return the result of the running function."""
    reading = current()
    function = reading.functions[-1]
    state = merged([*function.returns, capture(None)])
    reading.functions.pop()
    if state is None:  # it always raises, which has been recorded
        state = State(function.path, {}, reading.disturbed)
    restore(State(function.path, state.values, state.disturbed))
    result = state.result
    if (site := current_site()) is not None:
        site.call.results = [result] if isinstance(result, Expr) else []
    return result


# ---- errors of the user's code


def demand(condition: Condition) -> None:
    """Python would raise an error unless ``condition`` holds here. Such a step violates ``NAME_is_well_defined``."""
    reading = current()
    recording = reading.recording
    if condition is True:
        return
    if not reading.may_write:
        note(condition)
        return
    is_skipped = negation(both(*recording.conditions))
    check = lift(for_all(tuple(recording.loops), either(is_skipped, defined_if(condition, True))))
    if reading.has_sequence:  # a loop has no guards, and one after it would repeat its work
        write(recording, local_variable(recording.unique("checked"), (), BOOL), (), check, origin=current_site())
    else:
        recording.guards.append(Guard(check, where(), origin=current_site()))
    reading.note_effects()


def is_certain() -> bool:
    """Return whether Python always comes here, so that a ``raise`` can be a real one."""
    return not current().recording.conditions


def fail() -> None:
    """Do a ``raise`` that only some states reach."""
    demand(False)
    current().is_alive = False
