"""Whether an action can fire, as an expression: its guard, with its parameters replaced or quantified."""

from __future__ import annotations

import copy
import functools
from collections.abc import Iterable, Sequence, Set
from dataclasses import dataclass
from typing import TYPE_CHECKING

from model.language.python.errors import SpecError, where
from model.language.python.origins import STAGE, note_built
from model.language.terms.definitions import expressions_of
from model.language.terms.expressions import Expr, Quantified, Read, Symbol
from model.language.terms.tracing import OPEN, Kind
from model.language.terms.walking import conjunction, disjunction, operands, substitute, walk

if TYPE_CHECKING:
    from model.language.terms.components import Action


@dataclass(frozen=True, slots=True, eq=False)
class Enabled:
    """What an expression stands for, so that a variation can compute it again when ``actions`` change."""

    actions: tuple[Action, ...]
    arguments: tuple[Symbol, ...] = ()
    but: tuple[str, ...] | None = None
    """For ``any_enabled``, the names of the actions that are left out."""

    @property
    def relevant_actions(self) -> Sequence[Action]:
        """The actions that it asks about."""
        return self.actions


@dataclass(frozen=True, slots=True, eq=False)
class EnabledToward(Enabled):
    """``any_enabled`` with ``toward``, which names variables and actions. ``targets`` are those actions."""

    toward: tuple[str, ...] = ()
    targets: tuple[Action, ...] = ()

    @property
    def relevant_actions(self) -> Sequence[Action]:
        """Of ``actions``, the targets and those that may lead to a target or a variable."""
        ways = _influencing(self.actions, {*self.toward, *_variables_in(target.guard for target in self.targets)})
        return [action for action in self.actions if action in ways or action.name in self.toward]


def enabled(action: Action, arguments: Sequence[object]) -> Expr:
    """Whether ``action`` can fire: with these arguments, or with any where none are given."""
    given = [a for a in arguments if isinstance(a, Symbol)]
    expected = action.parameters if arguments else ()
    if len(given) != len(arguments) or [a.type for a in given] != [p.type for p in expected]:
        raise SpecError(
            f"enabled({action.name}, ...) takes either no arguments or one for each parameter of "
            f"{action.name}({', '.join(map(repr, action.parameters))})",
            where(),
        )
    return _enabled(action, expected, given)


def enabled_again(action: Action, before: Enabled) -> Expr:
    """``before`` for the ``action`` that has replaced its own. Parameters added at the end take any value."""
    old = before.actions[0].parameters[: len(before.arguments)]
    first = action.parameters[: len(old)]
    if [(one.name, one.type) for one in first] == [(one.name, one.type) for one in old]:
        return _enabled(action, first, before.arguments)
    return enabled(action, before.arguments)


def _enabled(action: Action, parameters: Sequence[Symbol], given: Sequence[Symbol]) -> Expr:
    by: dict[int, Expr] = {p.uid: a for p, a in zip(parameters, given, strict=True)}
    open_symbols = tuple(s for s in action.symbols if s.uid not in by)
    guard = substitute(action.guard, by)
    _note_reads(guard)
    return marked(Quantified("any", open_symbols, guard) if open_symbols else guard, Enabled((action,), tuple(given)))


def any_enabled(actions: Sequence[Action], but: Sequence[str] = ()) -> Expr:
    """Whether any of ``actions`` can fire, with any arguments. ``but`` names the machine's other actions."""
    return marked(disjunction([enabled(action, ()) for action in actions]), Enabled(tuple(actions), (), tuple(but)))


def is_in_action() -> bool:
    """Whether the body of an action is being read."""
    return OPEN.recording is not None and OPEN.recording.kind is Kind.ACTION


def uses_any_enabled(action: Action) -> bool:
    """Whether the guard of ``action`` refers to all other actions."""
    return any(expr.stands_for is not None and expr.stands_for.but is not None for expr in walk(action.guard))


def enabled_toward(meaning: EnabledToward) -> Expr:
    """Whether steps of ``meaning.actions`` may write one of the named variables, or enable one of the targets.

    It judges by the variables that they read and write. So it can be true in vain, but is never wrongly false.
    """

    def first_steps(variables: Set[str]) -> list[Expr]:
        return [enabled(action, ()) for action in _influencing(meaning.actions, variables)]

    ways = first_steps(set(meaning.toward))
    for target in meaning.targets:
        if not (steps := first_steps(_variables_in([target.guard]))):
            continue
        pairs = zip(target.parameters, meaning.arguments, strict=False)
        given: dict[int, Expr] = {parameter.uid: value for parameter, value in pairs if parameter.type == value.type}
        open_symbols = tuple(symbol for symbol in target.symbols if symbol.uid not in given)
        conditions = operands(substitute(target.guard, given), "&")
        may_hold = conjunction(tuple(disjunction([part, *first_steps(_variables_in([part]))]) for part in conditions))
        _note_reads(may_hold)
        may_fire = Quantified("any", open_symbols, may_hold) if open_symbols else may_hold
        ways.append(conjunction((disjunction(steps), may_fire)))
    return marked(disjunction(ways), meaning)


def _influencing(actions: Sequence[Action], variables: Set[str]) -> list[Action]:
    """Return the actions that write one of ``variables``, or something that such an action reads, and so on."""
    writers = [action for action in actions if any(update.variable.name in variables for update in action.updates)]
    read = set[str]().union(*map(_variables_read_by, writers))
    return writers if read <= variables else _influencing(actions, variables | read)


@functools.lru_cache(maxsize=256)  # each change of a variation asks again for all its actions
def _variables_read_by(action: Action) -> frozenset[str]:
    return frozenset(_variables_in((action.guard, *expressions_of(action.updates))))


def _variables_in(roots: Iterable[Expr]) -> set[str]:
    return {part.variable.name for root in roots for part in walk(root) if isinstance(part, Read)}


def marked(expr: Expr, meaning: Enabled | None) -> Expr:
    """Return a copy of ``expr`` that stands for ``meaning``. The original may be a guard itself."""
    other = copy.copy(expr)
    other.origin, other.stage, other.stands_for = note_built(other), STAGE.get(), meaning
    return other


def _note_reads(guard: Expr) -> None:
    """Record the reads of ``guard`` in the open action."""
    if OPEN.recording is not None and OPEN.recording.kind is Kind.ACTION:
        for part in walk(guard):
            if isinstance(part, Read):
                OPEN.recording.note_read(part, part.variable)
