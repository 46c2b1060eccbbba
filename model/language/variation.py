"""`Variation`: a spec that starts as a copy of another, and whose parts are added, replaced or removed by name."""

from __future__ import annotations

import contextlib
import copy
import dataclasses
from collections.abc import Callable, Iterator
from typing import Any, NoReturn, Self, TypeVar

from model.language import checks, mutation, partial
from model.language.data.base import Derived
from model.language.errors import Location, SpecError, definition, where
from model.language.expressions import Operand
from model.language.machine import Action, Machine
from model.language.mutation import Edit
from model.language.properties import Property
from model.language.relinking import Relinker
from model.language.tracing import closed
from model.language.traps import Namespace
from model.language.types import check_value_domain, describe_domain, domain_type
from model.language.variables import Initial, VariableBase, _frozen

F = TypeVar("F", bound=Callable[..., Any])

UNNAMED = "_changed"
"""The suffix of a variation that has no name of its own."""

_CLAIMS = ("properties", "auxiliaries", "terminals", "initial_constraints")


class Variation(Machine):
    """A machine that is derived from ``base``, which stays unchanged.

    It has all of a machine's methods. An action or property with the name of one of ``base`` replaces that one.
    Whatever refers to an action, such as ``enabled`` or fairness, refers to the changed action.
    """

    def __init__(self, base: Machine, name: str | None = None) -> None:
        closed("a variation")
        for each in dataclasses.fields(Machine):
            value = getattr(base, each.name)
            setattr(self, each.name, value.copy() if hasattr(value, "copy") else value)
        self.name = name or base.name
        self.base = base
        """The machine that this one started as."""
        self.state: Any = _State(self)
        """The variables, helpers, sorts, enums and actions of the spec, as attributes."""
        self._successors: dict[int, VariableBase] = dict(getattr(base, "_successors", {}))
        self._replaced: list[VariableBase] = list(getattr(base, "_replaced", []))
        self._own: dict[tuple[str, str], Location] = {}
        self._note_scope()

    # ---- actions

    def drop_guard(self, action: str, guard: str) -> Self:
        """Remove one condition of ``action``.

        ``guard`` is the name that ``require`` gave it, its source text, or a part of that text which no other condition
        has, such as the name of a helper.
        """
        return self.apply(mutation.drop_guard(action, guard))

    def replace_guard(self, action: str, guard: str, condition: Callable[..., Operand]) -> Self:
        """Replace one condition of ``action``, which ``guard`` identifies as for `drop_guard`.

        ``condition`` takes any of the action's parameters by name, and ``old`` for the condition that it replaces.
        """
        return self.apply(mutation.replace_guard(action, guard, condition, self))

    def add_guard(self, action: str, condition: Callable[..., Operand]) -> Self:
        """Add a condition to ``action``. ``condition`` takes any of the action's parameters by name."""
        return self.apply(mutation.add_guard(action, condition, self))

    def drop_write(self, action: str, variable: str) -> Self:
        """Remove the one write of ``variable`` from ``action``."""
        return self.apply(mutation.without_update(action, variable))

    def extend(self, action: str) -> Callable[[F], F]:
        """A decorator that adds guards and writes to ``action``. The function takes any of its parameters by name."""
        if not isinstance(action, str):
            raise SpecError('extend takes the name of an action, as in @new.extend("finish")', where())

        def declare(body: F) -> F:
            self.apply(mutation.extended(action, checks.is_function(body, "an extension"), self))
            body.__gangproof_declared__ = True  # type: ignore[attr-defined]
            return body

        return declare

    def apply(self, *edits: Edit) -> Self:
        """Apply the edits of a mutant. Actions are replaced and added first, then their guards and writes change."""
        replaced = [each.action for each in edits if each.instead is not None]
        if twice := [name for name in replaced if replaced.count(name) > 1]:
            raise SpecError(f"two edits replace {twice[0]}, so one of them would be lost", where())
        self._note_scope()
        with self._transaction():
            for action in list(self.actions):
                self._rewrite(action.name, edits)
            for edit in edits:
                old = self._action_named(edit.action, f", so this changes nothing: {edit.what}")
                if (new := edit.change(old)) is not old:
                    self._put_action(dataclasses.replace(new, must_fire=True))  # or the edit would go untested
        return self

    def _rewrite(self, name: str, edits: tuple[Edit, ...]) -> str:
        """Replace the action ``name`` and add those beside it. Return the name of the last one."""
        for edit in edits:
            if edit.action == name and edit.instead is not None:
                self._declare_action(name, edit.instead(self))
        last = name
        for edit in edits:
            if edit.action == name and edit.beside is not None:
                body = edit.beside(self)
                self._drop_recent_action(body.__name__)
                if any(each.name == body.__name__ for each in self.actions):
                    raise SpecError(f"two actions are named {body.__name__}", where())
                self.action(body)
                added = self.actions.pop()
                self.actions.insert(self.actions.index(self._action_named(last)) + 1, added)
                last = self._rewrite(added.name, edits)
        return last

    def _action_named(self, name: str, consequence: str = "") -> Action:
        found = next((each for each in self.actions if each.name == name), None)
        if found is None:
            known = ", ".join(each.name for each in self.actions)
            raise SpecError(f"{self.name} has no action {name}{consequence}; it has {known}", where())
        return found

    def _action_of(self, function: object, use: str) -> Action:
        found = function if isinstance(function, Action) else getattr(function, "__gangproof_action__", None)
        if isinstance(found, Action) or isinstance(function, str):
            return self._action_named(function if found is None else found.name)  # type: ignore[arg-type]
        return super()._action_of(function, use)

    def _has_action(self, action: Action) -> bool:
        return any(each.name == action.name for each in self.actions)

    def _check_new_action(self, name: str, at: Location) -> None:
        closed(f"action {name}")
        self._note_scope()
        self._check_not_own("actions", name, at)

    def _check_not_own(self, kind: str, name: str, at: Location) -> None:
        """A second declaration in one file would silently replace the first. A notebook cell may run again."""
        before = self._own.get((kind, name), at)
        if before.file == at.file and before.line != at.line:
            raise SpecError(f"two {kind} are named {name}", at)

    def _put_action(self, action: Action) -> None:
        sorts = [each.type for each in action.parameters]
        if any(old.name == action.name and [each.type for each in old.parameters] != sorts for old in self.actions):
            self._drop_recent_action(action.name)
        known = frozenset(each.name for each in self.actions)
        if action.name in known:
            self.actions[self.actions.index(self._action_named(action.name))] = action
        else:
            self.actions.append(action)
        self._relink(known, action)

    @contextlib.contextmanager
    def _declaring(self, kind: str, body: object) -> Iterator[None]:
        function = checks.is_function(body, "an action" if kind == "actions" else "a property")
        name, at = function.__name__, definition(function.__code__)
        closed(name)
        self._check_not_own(kind, name, at)
        with super()._declaring(kind, body), self._transaction():
            position = next((i for i, each in enumerate(self.properties) if each.name == name), None)
            if kind == "properties":
                for old in [each for each in self._claims() if each.name == name]:
                    self._drop_claims([each for each in self._claims() if each is old or _checks(each, name, old.at)])
            count = len(self.properties)
            yield
            if kind == "properties":
                if position is not None and len(self.properties) > count:
                    self.properties.insert(position, self.properties.pop(count))
                self._relink(frozenset(each.name for each in self.actions))
        self._own[kind, name] = at

    # ---- variables and properties

    def change_variable(self, name: str, *, domain: range | None = None, init: Initial | None = None) -> Self:
        """Give the variable ``name`` another range of integers, other initial values, or both."""
        old = next((each for each in self.variables if name in (each.name, each.label)), None)
        if old is None or any(old is each for view in self.views for each in view.variables):
            known = ", ".join(each.name for each in self.variables)
            problem = f"has no variable {name}; it has {known}" if old is None else f"keeps a data construct in {name}"
            raise SpecError(f"{self.name} {problem}", where())
        new = copy.copy(old)
        if domain is not None:
            new.domain = check_value_domain(domain, name)
            if domain_type(new.domain) != domain_type(old.domain):
                raise SpecError(
                    f"{name} holds {describe_domain(old.domain)}; for another type, add a variable", where()
                )
        new.initial = old.initial if init is None else _frozen(init)
        checks.check_initial(self, new)
        self._replace_variable(old, new)
        return self

    def _rename_variable(self, variable: VariableBase, name: str) -> None:
        new = copy.copy(variable)
        super()._rename_variable(new, name)
        self._replace_variable(variable, new)

    def _replace_variable(self, old: VariableBase, new: VariableBase) -> None:
        self.variables = [new if each is old else each for each in self.variables]
        self._replaced.append(old)  # keeps its identity unique
        self._successors = {key: new if each is old else each for key, each in self._successors.items()} | {
            id(old): new
        }
        self._relink(frozenset(each.name for each in self.actions))

    def remove(self, *names: str) -> Self:
        """Remove actions, properties, terminal conditions or initial constraints."""
        with self._transaction():
            for name in names:
                known = frozenset(each.name for each in self.actions)
                every: list[Action | Property] = [*self.actions, *self._claims()]
                parts = [each for each in every if each.name == name]
                if not parts:
                    listed = ", ".join(each.name for each in every)
                    raise SpecError(f"{self.name} has no action or property {name}; it has {listed}", where())
                self.actions = [each for each in self.actions if each.name != name]
                for part in parts:
                    self._drop_claims([each for each in self._claims() if each is part or _checks(each, name, part.at)])
                self._relink(known)
        return self

    def _claims(self) -> list[Property]:
        return [each for field in _CLAIMS for each in getattr(self, field)]

    def _drop_claims(self, dropped: list[Property]) -> None:
        for field in _CLAIMS:
            getattr(self, field)[:] = [each for each in getattr(self, field) if each not in dropped]

    def _owns(self, variable: VariableBase) -> bool:
        return id(variable) in self._successors or super()._owns(variable)

    def _relink(self, known: frozenset[str], changed: Action | None = None) -> None:
        """Update all references, and check the actions that this changes."""
        relinker, before = Relinker(self, self._successors, known), self.actions
        self.actions = [relinker.action(each.name) for each in before]
        for field in _CLAIMS:
            getattr(self, field)[:] = map(relinker.property, getattr(self, field))
        for old, new in zip(before, self.actions, strict=True):
            if new is not old or new is changed:
                checks.check_action(self, new)
                owned = [each.at for each in self._claims() if each.name == new.name and not each.is_generated]
                self._drop_claims([c for c in self._claims() if c.at not in owned and _checks(c, new.name, c.at)])
                partial.check_action(self, new)

    @contextlib.contextmanager
    def _transaction(self) -> Iterator[None]:
        """Leave the machine as it was if a change fails."""
        before = {field: list(getattr(self, field)) for field in ("actions", *_CLAIMS)}
        try:
            yield
        except BaseException:
            vars(self).update(before)
            raise


def _checks(claim: Property, owner: str, at: Location) -> bool:
    """Return whether the language generated ``claim`` for the action or property ``owner``."""
    return claim.is_generated and claim.at == at and claim.name.rstrip("_") == f"{owner}_is_well_defined"


class _State(Namespace):
    """Looks names up in a machine: its attached objects, its parts, and the names of the functions that declare it."""

    def __init__(self, machine: Machine) -> None:
        vars(self)["_machine"] = machine

    def _names(self) -> dict[str, object]:
        machine: Machine = vars(self)["_machine"]
        found: dict[str, object] = {}
        for _, values in machine._audit.scopes.values():
            for name, value in values.items():
                if not isinstance(value, VariableBase | Derived | Machine | _State):
                    found.setdefault(name, value)
                elif isinstance(value, Derived) or (isinstance(value, VariableBase) and machine._owns(value)):
                    found[name] = value
        domains = [each.domain for each in machine.variables]
        found |= {each.__name__: each for each in (*machine.sorts, *domains) if isinstance(each, type)}
        encoded = {id(each) for view in machine.views for each in view.variables}
        plain = (each for each in machine.variables if id(each) not in encoded)
        parts: tuple[Any, ...] = (*machine.actions, *machine.tables, *plain)
        return found | {each.name: each for each in parts}

    def __getattr__(self, name: str) -> object:
        if name.startswith("__"):
            raise AttributeError(name)
        machine: Machine = vars(self)["_machine"]
        for attached in machine._attached.values():
            if hasattr(attached, name):
                return getattr(attached, name)
        names = self._names()
        if name not in names:
            known = ", ".join(each.label for each in machine.variables)
            raise AttributeError(f"{machine.name} has nothing named {name}; its variables are {known}", name=name)
        return names[name]

    def __setattr__(self, name: str, value: object) -> NoReturn:
        raise SpecError(f"{name} cannot be set; a write is {name}[...] = ... or {name}.next = ...", where())

    def __dir__(self) -> list[str]:
        attached = (name for each in vars(self)["_machine"]._attached.values() for name in dir(each))
        return sorted(name for name in {*attached, *self._names()} if not name.startswith("_"))

    def __repr__(self) -> str:
        return f"<the state of {vars(self)['_machine'].name}>"
