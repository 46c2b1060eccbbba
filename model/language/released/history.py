"""Builds a machine again on the bundled spec of an earlier release, to open a file that was stored with it.

The spec's function is called again if there is one. A variation that was edited outside a function, as in a notebook,
repeats its edits. Either route counts only if it reproduces the machine on today's bundled spec, so the result always
has the user's present changes.
"""

from __future__ import annotations

import contextlib
import copy
import enum
import functools
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from types import FunctionType
from typing import TYPE_CHECKING, Any, Final, TypeVar

from gangproof.runtime.errors import check_call
from gangproof.runtime.owners import owner_of
from model.language.machine.versions import Release
from model.language.python.errors import SpecError
from model.language.released.closures import held, identity, restored
from model.language.released.wording import wording_of
from model.language.storage.digest import digest
from model.language.storage.lineage import WordedEdit, snapshot

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.fairness import Fairness
    from model.language.variations.variation import Variation

C = TypeVar("C", bound=type)

# The methods that the frozen releases had. Their other methods only add parts, which `Additions` finds.
_EDITS: Final = (
    *("drop_guard", "replace_guard", "add_guard", "drop_write", "extend", "apply", "change_variable", "remove"),
    *("action", "always", "auxiliary", "step", "sometimes", "possible", "eventually", "leads_to"),
    *("terminal", "initially", "rename", "picture"),
    *("replace_write", "replace_helper", "add_members", "weaken", "add_fairness", "replace_fairness"),
    *("excuse", "expect", "break_symmetry"),
)
_DECLARATIONS: Final = ("variable", "scalar")  # their effect lists the members of a bundled enum, which may grow
_EDITING: Final[ContextVar[Machine | None]] = ContextVar("the variation whose edit is being recorded", default=None)
_NO_PART: Final = "<wording>"
_LISTS: Final = ("variables", "tables", "actions", "properties", "auxiliaries", "terminals", "initial_constraints")


def earlier_versions(machine: Machine) -> Iterator[tuple[Machine, Release]]:
    """Yield the forms that ``machine`` may have had in the frozen releases, if they differ from it."""

    def digest_of(other: Machine | None) -> str | None:
        if other is None:
            return None
        other.name = machine.name
        return digest(other)

    today = digest(machine)
    seen: set[str | None] = {today, None}
    for route in (_called_again, _edited_again):
        if digest_of(route(machine, None)) != today:
            continue
        for release in Release:
            old = route(machine, release)
            if old is not None and (found := digest_of(old)) not in seen:
                seen.add(found)
                old.parameters = dict(machine.parameters)
                if release is Release.FIRST and old.bundled is not None and old.bundled.machine.name == old.name:
                    old.parameters["legacy"] = True
                yield with_warnings_of(machine, old), release


def with_warnings_of(machine: Machine, old: Machine) -> Machine:
    """Return ``old`` with the slips of ``machine``, since the user's code is the same."""
    old._audit = machine._audit.settled(machine.warnings)
    return old


def _called_again(machine: Machine, release: Release | None) -> Machine | None:
    """Call the spec's function, and add the parts that ``machine`` has gained since that returned."""
    from model.language.variations.variation import Variation

    if machine.rebuild is None or (today := machine.rebuild(None)) is None:
        return None
    if (old := today if release is None else machine.rebuild(release)) is None:
        return None
    additions = Additions.between(_names(today), machine)
    if not additions.parts:
        return copy.copy(old)
    with contextlib.suppress(SpecError):
        variation = Variation(old)
        _succeed(variation, machine)
        additions.repeat(variation)
        return variation
    return None


def _edited_again(machine: Machine, release: Release | None) -> Machine | None:
    # The user's functions may raise anything on a spec that they were not written for.
    with contextlib.suppress(Exception), _rewound(machine, release) as old:
        return copy.copy(old)
    return None


@contextlib.contextmanager
def _rewound(machine: Machine, release: Release | None) -> Iterator[Machine]:
    """Make a variation and its bases what they are on ``release``. The functions of their edits refer to them."""
    from model.language.variations.variation import Variation

    if not isinstance(machine, Variation) or machine._history is None:
        if (old := _called_again(machine, release)) is None:
            raise SpecError(f"{machine.name} cannot be built again", machine.actions[0].at)
        yield old
        return
    history, today = machine._history, copy.copy(machine)
    steps = [*history.steps, Additions.between(history.names, machine)]
    names_today = _names_in_state(history.base)
    with _rewound(history.base, release) as base:
        try:
            Variation.__init__(machine, base, today.name)
            machine._history = None
            _succeed(machine, today)
            names_then = _names_in_state(base)
            shared = names_today.keys() & names_then.keys()
            counterparts = {identity(names_today[name]): names_then[name] for name in shared}
            for step in steps:
                if isinstance(step, Additions):
                    step.repeat(machine)
                else:
                    step.repeat(machine, counterparts)
            yield machine
        finally:
            vars(machine).clear()
            vars(machine).update(vars(today))


def _names_in_state(machine: Machine) -> dict[str, object]:
    """Return the helpers, enums and attached objects, which a user's function may hold under its own names."""
    from model.language.variations.variation import Variation

    state = Variation(machine).state
    values = {name: getattr(state, name, None) for name in dir(state)}
    helpers = {name: getattr(each, "__func__", each) for name, each in values.items()}
    found: dict[str, object] = {
        name: values[name]
        for name, each in helpers.items()
        if isinstance(each, FunctionType) and owner_of(each.__code__).is_ours
    }
    for variable in machine.variables:
        if isinstance(variable.domain, enum.EnumType):
            found |= _enum_and_members(variable.domain)
    return found | {f"class {type(each).__name__}": each for each in machine._attached.values()}


def _enum_and_members(kind: Any) -> dict[str, object]:
    return {f"enum {kind.__name__}": kind} | {f"{kind.__name__}.{member.name}": member for member in kind}


def _succeed(variation: Variation, today: Machine) -> None:
    """Let the variables of ``today`` stand for those of the same name."""
    by_name = {each.name: each for each in variation.variables}
    for each in (*today.variables, *getattr(today, "_replaced", ())):
        if owner_of(each.at.file).is_ours and by_name.get(each.name, each) is not each:
            variation._successors[id(each)] = by_name[each.name]


# ---- the steps


def _names(machine: Machine) -> set[tuple[str, object]]:
    found: set[tuple[str, object]] = {(kind, _key(each)) for kind in _LISTS for each in getattr(machine, kind)}
    return found | {("views", each.variables[0].name) for each in machine.views} | {("sorts", s) for s in machine.sorts}


def _key(part: Any) -> tuple[str, bool]:
    """A user's part may have the name of a bundled one, which then gives way."""
    return part.name, hasattr(part, "at") and owner_of(part.at.file).is_ours


@dataclass(frozen=True)
class Additions:
    """New sorts, variables and other parts. They are added as they are, because the user's functions hold them."""

    parts: list[tuple[str, Any]]

    @classmethod
    def between(cls, before: set[tuple[str, object]], machine: Machine) -> Additions:
        """Return the user's parts of ``machine`` that are not named in ``before``."""
        parts: list[tuple[str, Any]] = []
        own_sorts = {each.__name__ for kind, each in before if isinstance(each, type)}
        parts += [("sorts", each) for each in machine.sorts.values() if each.sort.__name__ not in own_sorts]
        parts += [("views", each) for each in machine.views if ("views", each.variables[0].name) not in before]
        for kind in _LISTS:
            own = (each for each in getattr(machine, kind) if not _key(each)[1])
            parts += [(kind, each) for each in own if (kind, _key(each)) not in before]
        return cls(parts)

    def repeat(self, variation: Variation) -> None:
        """Add the parts to ``variation``."""
        known = frozenset(each.name for each in variation.actions)
        for kind, part in self.parts:
            if kind == "sorts":
                variation.sorts[part.sort] = part
                continue
            if kind in ("variables", "tables"):
                variation._check_new(part.name)
            elif kind == "actions":
                variation._drop_recent_action(part.name)
            elif kind != "views":
                variation._drop_claims([each for each in variation._claims() if each.name == part.name])
            getattr(variation, kind).append(part)
        if self.parts:
            variation._relink(known)


@dataclass(frozen=True)
class Call:
    """A call of a method. ``body`` is the function that the resulting decorator got."""

    method: str
    arguments: list[object]
    keywords: dict[str, object]
    body: object = None
    wider_enum: enum.EnumType | None = None
    """What `add_members` returned. Later edits hold it."""

    def repeat(self, variation: Variation, counterparts: dict[int, object]) -> None:
        """Make the call on ``variation``. ``counterparts`` replaces what the functions hold of the bundled spec."""
        arguments = [restored(each, counterparts) for each in self.arguments]
        keywords: dict[str, Any] = {name: restored(each, counterparts) for name, each in self.keywords.items()}
        if "fairness" in keywords:
            keywords["fairness"] = [_among_actions(each, variation) for each in keywords["fairness"]]
        result = getattr(variation, self.method)(*arguments, **keywords)
        if self.wider_enum is not None:
            before = _enum_and_members(self.wider_enum)
            now = _enum_and_members(result)
            counterparts.update({id(before[name]): now[name] for name in before.keys() & now.keys()})
        if self.body is not None:
            result(restored(self.body, counterparts))


def _among_actions(fairness: Fairness, variation: Variation) -> Fairness:
    """`progress` has listed today's actions, of which a release may lack some."""
    if not fairness.progress:
        return fairness
    return replace(fairness, actions=tuple(filter(variation._has_action, fairness.actions)))


@dataclass
class History:
    """What was done to a variation. ``names`` are its parts after the last of the ``steps``."""

    base: Machine
    """What it was copied from. `combine` gives the variation another ``base``."""
    names: set[tuple[str, object]]
    steps: list[Call | Additions] = field(default_factory=list)

    @classmethod
    def of(cls, base: Machine) -> History | None:
        """Return an empty history, or None if no bundled spec is behind ``base``."""
        return None if base.rebuild is None else cls(base, _names(base))


def keeps_history(cls: C) -> C:
    """Make the edits of a variation record themselves: to be repeated on a frozen spec, and for `Stamp`."""
    for name in (*_EDITS, *_DECLARATIONS):
        setattr(cls, name, _recording(name, getattr(cls, name)))
    return cls


def _recording(name: str, method: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(method)
    def edit(self: Variation, /, *arguments: Any, **keywords: Any) -> Any:
        check_call(method, (self, *arguments), keywords)
        if self.bundled is None or self.bundled.is_frozen or _EDITING.get() is self:
            return method(self, *arguments, **keywords)

        def recorded(run: Callable[[], Any], body: object = None) -> Any:
            before = snapshot(self)
            # The wording needs the caller's names. Its cell belongs to the edited part, which may be replaced later.
            with self._audit.noting(_NO_PART):
                self._note_scope()
            self._audit.forget(_NO_PART)
            wording = wording_of(self, (name, arguments, keywords, body))
            token = _EDITING.set(self)
            try:
                result = run()
            finally:
                _EDITING.reset(token)
            if body is None and isinstance(result, FunctionType) and not any(result is value for value in given):
                return lambda function: recorded(lambda: result(function), function)  # it has made a decorator
            if wording is not None:
                self._edits += (WordedEdit(wording, before, snapshot(self)),)
            if (history := self._history) is not None and name in _EDITS:
                by_name = {key: held(value) for key, value in keywords.items()}
                wider_enum = result if name == "add_members" else None
                call = Call(name, list(map(held, arguments)), by_name, held(body), wider_enum)
                history.steps += [Additions.between(history.names, before), call]
                history.names = _names(self)
            return result

        given = (*arguments, *keywords.values())
        return recorded(lambda: method(self, *arguments, **keywords))

    return edit
