"""Edits: changes of one action, as values. A `variation` applies them, and a mutant is a spec with a few.

An edit names the action, and the guard or the variable that it touches:

    Variation(gang(apps=4)).apply(drop_guard("allocate", "quota"))

What takes more than that is written like an action, by a function of the machine: instead of the action
(`rewritten`), or as one more beside it (`with_action`); both together split a step. Such a function finds the spec's
variables by `Machine.attached`.
"""

from __future__ import annotations

import ast
import inspect
import re
import textwrap
from collections.abc import Callable
from dataclasses import dataclass, replace
from types import FunctionType
from typing import TYPE_CHECKING

from gangproof.runtime.signatures import signature_of
from model.language.machine.costs import priced
from model.language.printing.statements import printed_write, wording_of_listing
from model.language.printing.wording import Wording
from model.language.python.errors import SpecError, definition, where
from model.language.python.redirection import as_read
from model.language.terms.amendments import is_rerun, redirected_helpers
from model.language.terms.definitions import as_written, expressions_of, stage_of
from model.language.terms.expressions import Const, Expr, Operand, Read, lift
from model.language.terms.operators import boolean
from model.language.terms.partial import definedness
from model.language.terms.per_element import ActionState
from model.language.terms.tracing import Guard, Kind, Recording, Update, record
from model.language.terms.types import domain_type
from model.language.terms.walking import walk
from model.language.variations.guards import Fingerprint, Place, split_at, written_at

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.python.redirection import as_read
from model.language.terms.components import Action

_CELL = re.compile(r" [-+]?= ")

Body = Callable[..., None]
Write = Callable[["Machine"], Body]
"""Makes the function that declares an action."""


def _unchanged(action: Action) -> Action:
    return action


@dataclass(frozen=True, slots=True)
class Edit:
    """A change of one action, described by ``what``: "allocate without (total < 7)".

    ``instead`` replaces the action, ``beside`` adds another, and ``change`` edits the recorded action.
    """

    action: str
    what: str
    change: Callable[[Action], Action] = _unchanged
    instead: Write | None = None
    beside: Write | None = None

    @property
    def lines(self) -> int:
        """The size of the edit: the lines of its replacement functions, or 1."""
        return sum(_lines(write) for write in (self.instead, self.beside) if write) or 1


def drop_guard(action: str, guard: str | Place) -> Edit:
    """Drops the condition with the name or the source text ``guard``; see `Variation.drop_guard`."""
    at = where()

    def change(old: Action) -> Action:
        before, _, after = split_at(old, guard, at)
        return replace(old, guards=(*before, *after))

    return Edit(action, f"{action} without the guard {guard}", change)


def replace_guard(
    action: str, guard: str | Place, condition: Callable[..., Operand], machine: Machine | None = None
) -> Edit:
    """Replaces that condition; see `Variation.replace_guard`. ``machine`` is checked for slips in ``condition``."""
    at = where()

    def change(old: Action) -> Action:
        before, found, after = split_at(old, guard, at)
        written = as_written(found.condition) if stage_of(found.condition) is found.stage else found.condition
        new = _condition(old, condition, machine, old=written)
        new = replace(new, name=found.name, stage=found.stage)
        return replace(old, guards=(*before, old.placed(new), *after))

    return Edit(action, f"{action} with the guard {guard} replaced", change)


def add_guard(action: str, condition: Callable[..., Operand], machine: Machine | None = None, name: str = "") -> Edit:
    """Adds a condition; see `Variation.add_guard`."""

    def change(old: Action) -> Action:
        return replace(old, guards=(*old.guards, replace(_condition(old, condition, machine), name=name)))

    return Edit(action, f"{action} with one more guard", change)


def extended(action: str, body: FunctionType, machine: Machine | None = None) -> Edit:
    """Adds the guards, choices and writes of ``body``; see `Variation.extend`."""

    def change(old: Action) -> Action:
        at = definition(body.__code__)
        python_state = ActionState(body, at)
        more, result = _run(old, body, Kind.ACTION, machine)
        python_state.check()
        if result is not None or not (more.guards or more.updates):
            raise SpecError(f"{body.__name__} must call require() or write a variable, and return nothing", at)
        if more.stage is not None:
            problem = (
                "a function that extends an action cannot add an in_order loop, then() or local(). Declare the whole "
                f"action {old.name} again"
            )
            raise SpecError(problem, more.stages[1].at)
        guards, updates = (*old.guards, *more.guards), _merged(old, more.updates)
        choices, blocks = (*old.choices, *more.choices), (*old.blocks, *more.blocks)
        return priced(machine, replace(old, choices=choices, guards=guards, updates=updates, blocks=blocks))

    return Edit(action, f"{action} extended by {body.__name__}", change)


def _merged(old: Action, more: list[Update]) -> tuple[Update, ...]:
    """Add writes that read the state before the step. They must not change what an ``in_order`` loop does."""
    staged = [each for each in old.updates if each.stage is not None]
    roots = (*expressions_of(staged), *(each.condition for each in old.guards if each.stage is not None))
    parts = (part for expr in roots for part in walk(expr))
    used = {each.variable.name for each in (*staged, *parts) if isinstance(each, Update | Read)}
    for each in more:
        if each.variable.name in used:
            raise SpecError(
                "a function that extends an action cannot write a variable that the action uses in or after a loop "
                f"or a sequence of writes. Declare the whole action {old.name} again",
                each.at,
            )
    return (*old.updates[: len(old.updates) - len(staged)], *more, *staged)


def _condition(action: Action, function: Callable[..., Operand], machine: Machine | None, **more: Expr) -> Guard:
    if not isinstance(function, FunctionType):
        parameters = ", ".join(each.name for each in action.parameters)
        raise SpecError(f"a guard of {action.name} must be a function, as in lambda {parameters}: ...", where())
    _, result = _run(action, function, Kind.PROPERTY, machine, **more)
    return Guard(boolean(result, f"a guard of {action.name}"), definition(function.__code__))


def _run(
    action: Action, function: FunctionType, kind: Kind, machine: Machine | None, **more: Expr
) -> tuple[Recording, object]:
    """Record ``function``, which takes parameters and choices of ``action`` by their names."""
    known = {each.name: each for each in action.symbols} | more
    wanted = [name for name, each in signature_of(function).parameters.items() if each.default is each.empty]
    for name in wanted:
        if name not in known:
            raise SpecError(f"{action.name} has no parameter {name}. It has {', '.join(known) or 'none'}", where())
    if machine is not None and not is_rerun():
        machine._check_code(function, [each.name for each in machine.variables] if kind is Kind.ACTION else ())
    return record(
        action.name,
        kind,
        lambda *_: as_read(function)(**{name: known[name] for name in wanted}),
        action.symbols,
        machine,
    )


def without_update(action: str, variable: str | Place) -> Edit:
    """Drops the one write of ``variable``."""

    def change(old: Action) -> Action:
        dropped = _update(old, variable)
        return replace(old, updates=tuple(u for u in old.updates if u is not dropped))

    return Edit(action, f"{action} does not write {variable}", change)


def with_update(action: str, variable: str, by: Callable[[Expr], Operand]) -> Edit:
    """Replaces the value that the one write of ``variable`` assigns or adds with ``by(value)``."""

    def change(old: Action) -> Action:
        found = _update(old, variable)
        with redirected_helpers():
            value = lift(by(found.value))
        if value.type != domain_type(found.variable.domain):
            raise SpecError(f"in {action}, {variable} cannot hold {value!r}, which is {value.type}", where())
        return replace(old, updates=tuple(replace(u, value=value) if u is found else u for u in old.updates))

    return Edit(action, f"{action} writes another value to {variable}", change)


def replace_write(
    action: str, write: str | Place, value: Callable[..., Operand], machine: Machine | None = None
) -> Edit:
    """Replaces the value that one write assigns or adds; see `Variation.replace_write`."""
    at = where()

    def change(old: Action) -> Action:
        found = _update(old, write)
        if not isinstance(value, FunctionType):
            raise SpecError(f"the new value of {write} must be a function, as in lambda old: old + 1", at)
        bound = (*found.binders, *(found.stage.bound if found.stage else ()))
        known: dict[str, Expr] = {each.name: each for each in bound}
        _, result = _run(old, value, Kind.PROPERTY, machine, **known, old=found.value)
        new = lift(result)
        if new.type != domain_type(found.variable.domain):
            raise SpecError(f"in {action}, {found.variable.name} cannot hold {new!r}, which is {new.type}", at)
        if found.stage is not None and definedness(new) is not None:
            problem = "after a loop or a sequence of writes, a new value cannot use an index that may be None"
            raise SpecError(f"{problem}. Declare the whole action {action} again", at)
        # The line of a set or an element is printed from its source, which no longer applies.
        origin = None if found.origin is not None and found.origin.is_construct else found.origin
        written = replace(found, value=new, origin=origin)
        return replace(old, updates=tuple(written if each is found else each for each in old.updates))

    return Edit(action, f"{action} writes another value to {write}", change)


def write_selector(machine: Machine, action: Action, text: str) -> str | Place:
    """Return what selects the write ``text``: a variable's name, or a cell or a line as `show` prints it."""
    if not isinstance(text, str):
        raise SpecError(f"a write is selected by its variable's name or its text, not by {text!r}", where())
    if sum(each.variable.name == text for each in action.updates) == 1:
        return text
    lines = _printed_writes(action, wording_of_listing(machine, action))
    found = _matching(lines, text)
    if len(found) != 1:
        count = len(found) or sum(each.variable.name == text for each in action.updates)
        listed = "; ".join(dict.fromkeys(lines.values()))
        raise SpecError(
            f"{action.name} writes {text} {count} times, but this change needs exactly one write. It writes: {listed}",
            where(),
        )
    writes = list(map(_fingerprint, action.updates))
    return Place.of(text, writes[found[0]], writes)


def _printed_writes(action: Action, wording: Wording) -> dict[int, str]:
    writes = enumerate(action.updates)
    return {number: printed_write(write, wording) for number, write in writes if not write.variable.is_generated}


def _matching(lines: dict[int, str], text: str) -> list[int]:
    wanted = "".join(text.split())
    return [i for i, line in lines.items() if wanted in ("".join(line.split()), "".join(_CELL.split(line)[0].split()))]


def _fingerprint(write: Update) -> Fingerprint:
    source = written_at(write.origin, write.at), write.variable.name
    return Fingerprint(source, repr((write.indices, write.value, write.condition)))


def rewritten(action: str, write: Write, what: str) -> Edit:
    """Replaces the action with the function that ``write`` returns. ``what`` describes the difference."""
    return Edit(action, what, instead=write)


def with_action(after: str, write: Write, what: str) -> Edit:
    """One more action, declared after action ``after`` by the function that ``write`` returns."""
    return Edit(after, what, beside=write)


def disabled(action: str) -> Edit:
    """The action never fires."""

    def change(old: Action) -> Action:
        return replace(old, guards=(*old.guards, Guard(Const(False), old.at)))

    return Edit(action, f"{action} never fires", change)


def _lines(write: Write) -> int:
    """Lines of the functions inside ``write``, without their docstrings, blank lines and comments."""
    source = ast.parse(textwrap.dedent(inspect.getsource(write)))
    inner = [n for n in ast.walk(source) if isinstance(n, ast.FunctionDef)][1:]
    said = {
        line
        for function in inner
        for n in ast.walk(function)
        if isinstance(n, ast.stmt) and not (isinstance(n, ast.Expr) and isinstance(n.value, ast.Constant))
        for line in range(n.lineno, (n.end_lineno or n.lineno) + 1 if not hasattr(n, "body") else n.lineno + 1)
    }
    return len(said)


def _update(action: Action, variable: str | Place) -> Update:
    """Return the write that an edit selects."""
    found = _selected_update(action, variable)
    if found.origin is not None and found.origin.is_read_later:
        problem = f"{action.name} reads or writes {found.variable.name} again after line {found.at.line}"
        raise SpecError(
            f"{problem}, so that write cannot be changed alone. Declare the whole action {action.name} again", where()
        )
    return found


def _selected_update(action: Action, variable: str | Place) -> Update:
    if isinstance(variable, Place):
        return action.updates[variable.index_in(list(map(_fingerprint, action.updates)), action, where())]
    found = [u for u in action.updates if u.variable.name == variable]
    if len(found) != 1:
        names = ", ".join(u.variable.name for u in action.updates)
        raise SpecError(
            f"{action.name} writes {variable} {len(found)} times, but this change needs exactly one write. It writes: "
            f"{names}",
            action.at,
        )
    return found[0]
