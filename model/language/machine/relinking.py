"""Brings a machine's references up to date after its actions or variables have changed.

``enabled`` and ``any_enabled`` are copies of guards, and fairness lists actions. Each must follow a change by name.
"""

from __future__ import annotations

import copy
import operator
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING

from model.language.python.errors import ADVICE_ON_TIMEOUTS, SpecError, standing_at
from model.language.terms import enabling
from model.language.terms.definitions import Definition, expressions_of, stage_of
from model.language.terms.expressions import Const, Expr, Let, Read, Symbol
from model.language.terms.fairness import Each, Fairness
from model.language.terms.properties import AllCases, Property
from model.language.terms.tracing import Update
from model.language.terms.variables import VariableBase
from model.language.terms.walking import children, walk, with_children

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.components import Action


class Relinker:
    """Rewrites the parts of ``machine``. A part that needs no change stays the same object.

    ``variables`` maps the identity of a replaced variable to its successor. ``known`` names the actions that the
    machine's fairness was written for. ``settled`` collects the expressions and parts that refer to no action, by
    identity. It saves a later relinker with the same ``variables`` from visiting them.
    """

    def __init__(
        self,
        machine: Machine,
        variables: Mapping[int, VariableBase],
        known: frozenset[str],
        settled: dict[int, object] | None = None,
    ) -> None:
        self._settled = settled
        self._actions = {each.name: each for each in machine.actions}
        self._variables, self._known = variables, known
        self._done: dict[str, Action] = {}
        self._open: list[str] = []
        self._rewritten: dict[int, Expr] = {}
        self._updates: dict[int, Update] = {}
        self._definitions: dict[Definition, Definition] = {}

    def action(self, name: str) -> Action:
        """Return the action ``name`` with current references."""
        if self._settled is not None and id(self._actions[name]) in self._settled:
            return self._actions[name]
        if name in self._open:
            cycle = self._open[self._open.index(name) :]
            problem = f"the guards of {' and '.join(cycle)} depend on each other through enabled()"
            if any(enabling.uses_any_enabled(self._actions[member]) for member in cycle):
                problem += f". {ADVICE_ON_TIMEOUTS}"
            raise SpecError(problem, self._actions[name].at)
        if name not in self._done:
            self._open.append(name)
            old = self._actions[name]
            guards = tuple(_with(each, condition=self._expr(each.condition)) for each in old.guards)
            self._open.pop()
            self._done[name] = _with(old, guards=_same(guards, old.guards))
            updates = tuple(map(self._update, old.updates))
            blocks = tuple(
                _with(each, conditions=_same(tuple(map(self._expr, each.conditions)), each.conditions))
                for each in old.blocks
            )
            self._done[name] = _with(
                self._done[name], updates=_same(updates, old.updates), blocks=_same(blocks, old.blocks)
            )
            self._done[name] = _with(
                self._done[name], charges=_same(tuple(map(self._update, old.charges)), old.charges)
            )
            conditions = [guard.condition for guard in old.guards]
            conditions += [condition for block in old.blocks for condition in block.conditions]
            self._settle(old, self._done[name], [*conditions, *expressions_of(old.updates + old.charges)])
        return self._done[name]

    def _settle(self, old: object, new: object, roots: list[Expr]) -> None:
        if self._settled is not None and new is old and all(id(root) in self._settled for root in roots):
            self._settled[id(old)] = old

    def property(self, old: Property) -> Property:
        """Return the property with current references."""
        if self._settled is not None and id(old) in self._settled:
            return old
        fairness = tuple(each for each in map(self._fairness, old.fairness) if each is not None)
        new = _with(
            old,
            condition=self._expr(old.condition),
            trigger=None if old.trigger is None else self._expr(old.trigger),
            premises=_same(tuple(map(self._expr, old.premises)), old.premises),
            fairness=_same(fairness, old.fairness),
            remarks=_with(old.remarks, rank=_same(tuple(map(self._expr, old.remarks.rank)), old.remarks.rank)),
        )
        if not old.kind.is_liveness:
            self._settle(old, new, [old.condition, *old.premises])
        return new

    def _update(self, old: Update) -> Update:
        if id(old) not in self._updates:
            variable = self._variables.get(id(old.variable), old.variable)
            value, condition = self._expr(old.value), self._expr(old.condition)
            self._updates[id(old)] = _with(old, variable=variable, value=value, condition=condition)
        return self._updates[id(old)]

    def _let(self, use: Let) -> Expr:
        old = use.definition
        if old not in self._definitions:
            updates = old.updates
            for action in self._actions.values():
                if old.stage is not None and old.stage in action.later_stages:  # a guard follows its action's writes
                    updates = _without_extensions(action.writes_before(old.stage), old)
            updates = _same(tuple(map(self._update, updates)), old.updates)
            self._definitions[old] = _with(old, body=self._expr(old.body), updates=updates)
        return use.with_definition(self._definitions[old])

    def _expr(self, expr: Expr) -> Expr:
        if self._settled is not None and id(expr) in self._settled:
            return expr
        found = self._rewritten.get(id(expr))
        if found is None:
            found = self._rewritten[id(expr)] = self._enabled(expr) if expr.stands_for else self._rebuilt(expr)
            if self._settled is not None and found is expr and expr.stands_for is None and stage_of(expr) is None:
                if all(isinstance(child, Symbol) or id(child) in self._settled for child in children(expr)):
                    self._settled[id(expr)] = expr
        return found

    def _rebuilt(self, expr: Expr) -> Expr:
        if isinstance(expr, Read):
            if id(expr.variable) in self._variables:
                expr = copy.copy(expr)
                expr.variable = self._variables[id(expr.variable)]
            return expr
        if isinstance(expr, Let):
            return self._let(expr)
        other = with_children(expr, tuple(map(self._expr, children(expr))))
        if other is not expr and isinstance(other, AllCases):
            other.cases = tuple(map(self._expr, other.cases))
        return other

    def _enabled(self, expr: Expr) -> Expr:
        meaning, owner = expr.stands_for, self._open[-1:]
        assert meaning is not None
        names = [each.name for each in meaning.actions]
        if meaning.but is not None:
            names = [each for each in self._actions if each not in (*meaning.but, *owner)]
        elif names == owner:  # the replacement of an action may refer to the guard that it replaces
            return self._rebuilt(enabling.marked(expr, None))
        actions = [self.action(each) for each in names if each in self._actions]
        if isinstance(meaning, enabling.EnabledToward):
            return self._enabled_toward(expr, meaning, tuple(actions))
        if [id(each.guards) for each in actions] == [id(each.guards) for each in meaning.actions]:
            return expr
        with standing_at(expr.at):
            if meaning.but is not None:
                found = enabling.any_enabled(actions, meaning.but)
            else:
                found = (
                    enabling.enabled_again(actions[0], meaning) if actions else enabling.marked(Const(False), meaning)
                )
        found.origin = expr.origin
        return found

    def _enabled_toward(self, expr: Expr, old: enabling.EnabledToward, actions: tuple[Action, ...]) -> Expr:
        """Unlike the other forms, this one depends on writes too. Without actions, it is false for any target."""
        targets = tuple(self.action(name) for name in old.toward if name in self._actions)
        new = _with(old, actions=_same(actions, old.actions), targets=_same(targets, old.targets))
        if new is old or not (actions or old.actions):
            return expr
        with standing_at(expr.at):
            found = enabling.enabled_toward(new)
        found.origin = expr.origin
        return found

    def _fairness(self, old: Fairness) -> Fairness | None:
        if not old.progress and all(one.name in self._actions and self.action(one.name) is one for one in old.actions):
            return old
        members = {each.action.name: each for each in old.members() if each.action.name in self._actions}
        if old.progress:
            names = [each for each in self._actions if each in members or each not in self._known]
            return _with(old, actions=_same(tuple(map(self.action, names)), old.actions)) if names else None
        current = [self._member(each, old) for each in members.values()]
        actions = _same(tuple(each.action for each in current), old.actions)
        if actions is old.actions or not current:
            return old if current else None
        others = tuple(each.parameters for each in current[1:])
        return replace(old, actions=actions, apart=current[0].parameters, also_apart=others)

    def _member(self, old: Each, fairness: Fairness) -> Each:
        action = self.action(old.action.name)
        by_name = {each.name: each for each in action.parameters}
        if [each.type for each in action.parameters] == [each.type for each in old.action.parameters]:
            if by_name.keys() != {each.name for each in old.action.parameters}:
                by_name = dict(zip((each.name for each in old.action.parameters), action.parameters, strict=True))
        for each in old.parameters:
            if each.name not in by_name or by_name[each.name].type != each.type:
                raise SpecError(
                    f"{action.name} needs the parameter {each.name} for {fairness} at {fairness.at}", action.at
                )
        return Each(action, tuple(by_name[each.name] for each in old.parameters))


class _Inliner(Relinker):
    def __init__(self, machine: Machine, is_inlined: Callable[[Definition], bool]) -> None:
        super().__init__(machine, {}, frozenset(each.name for each in machine.actions))
        self._is_inlined = is_inlined

    def _enabled(self, expr: Expr) -> Expr:
        return self._rebuilt(expr)

    def _let(self, use: Let) -> Expr:
        return self._expr(use.body) if self._is_inlined(use.definition) else super()._let(use)


def inlined(machine: Machine, is_inlined: Callable[[Definition], bool]) -> Machine:
    """Return a copy of ``machine`` that has the bodies of some definitions in place of their uses."""
    inliner, other = _Inliner(machine, is_inlined), copy.copy(machine)
    other.actions = [inliner.action(each.name) for each in machine.actions]
    for field in ("properties", "auxiliaries", "terminals", "initial_constraints"):
        setattr(other, field, [inliner.property(each) for each in getattr(machine, field)])
    return other


def _without_extensions(updates: tuple[Update, ...], guard: Definition) -> tuple[Update, ...]:
    """An extension may use new choices, but cannot write what ``guard`` reads."""
    read = {each.variable.name for part in guard.parts for each in walk(part) if isinstance(each, Read)}
    lines = {each.at for each in guard.updates}
    return tuple(each for each in updates if each.at in lines or each.variable.name in read)


def _same[T](new: tuple[T, ...], old: tuple[T, ...]) -> tuple[T, ...]:
    return old if len(new) == len(old) and all(map(operator.is_, new, old, strict=True)) else new


def _with[T](part: T, **fields: object) -> T:
    is_unchanged = all(getattr(part, name) is value for name, value in fields.items())
    return part if is_unchanged else replace(part, **fields)  # type: ignore[type-var]
