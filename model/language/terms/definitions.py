"""`Definition`: an expression that is stored once, and that each `Let` refers to."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from model.language.python.bytecode import has_local
from model.language.terms.expressions import After, Expr, Ite, Let, Op, Quantified, Read, Symbol
from model.language.terms.walking import children, copied, free_symbols, in_scope, walk

if TYPE_CHECKING:
    from model.language.python.origins import Site
    from model.language.terms.tracing import Stage, Update


@dataclass(frozen=True, eq=False)
class Definition:
    """A function of the state and of ``parameters``, which include every free symbol of ``body``.

    A guard that follows writes has a ``stage``. Its body is read after ``updates``. If the `deciding` ones write a
    cell twice, the body has no value. The guard is then true, so that it cannot hide that fault.
    """

    name: str
    parameters: tuple[Symbol, ...]
    body: Expr
    is_encoding: bool = False
    """Whether the language made it, as for ``argmin``. Digests and certificates have its body in place of its name."""
    stage: Stage | None = None
    updates: tuple[Update, ...] = ()
    origin: Site | None = None
    """The call of ``let`` that made it."""
    label: str = ""
    """The name for a reader, if that is another. Stored files do not have it."""
    is_generated: bool = False
    """Whether the translation of plain Python has made it, for a large expression. Nor do stored files have this."""

    def __call__(self, *first: Expr) -> Expr:
        """Return its value at ``first``. The remaining parameters stand for themselves."""
        arguments = (*first, *self.parameters[len(first) :])
        return self.expanded(arguments) if self._reads_two_states else Let(self, arguments)

    @property
    def is_anonymous(self) -> bool:
        """Whether the translation has made it for a part of an expression, to which the user has given no name."""
        return self.is_generated and (self.origin is None or not has_local(self.origin.call.code, self.label))

    def expanded(self, arguments: tuple[Expr, ...]) -> Expr:
        """Return a copy of the body with ``arguments`` in place of the parameters."""
        return copied(self.body, {each.uid: given for each, given in zip(self.parameters, arguments, strict=True)})

    @functools.cached_property
    def parts(self) -> tuple[Expr, ...]:
        """The body, and the expressions of the updates."""
        return (self.body, *expressions_of(self.updates))

    @functools.cached_property
    def deciding(self) -> tuple[Update, ...]:
        """The updates that the body depends on: those of the variables that it reads, and so on for these updates."""
        needed = _variables_in([self.body])
        found: list[Update] = []
        for _, group in itertools.groupby(reversed(self.updates), _outermost_loop):
            updates = list(group)
            # In a loop, a write also depends on the later writes of an earlier pass.
            is_loop = updates[0].stage is not None and bool(updates[0].stage.symbols)
            while True:
                own = [update for update in updates if id(update.variable) in needed]
                turns = [pick.has_turn for update in own if update.stage for pick in update.stage.picks]
                more = _variables_in([*expressions_of(own), *turns]) - needed
                needed |= more
                if not (is_loop and more):
                    break
            found += own
        return tuple(reversed(found))

    @functools.cached_property
    def _reads_two_states(self) -> bool:
        """The definitions that it uses need no search, because a call of one that did would have been expanded."""
        seen: set[int] = set()
        todo = [self.body]
        while todo:
            part = todo.pop()
            if isinstance(part, After):
                return True
            if id(part) not in seen:
                seen.add(id(part))
                todo += in_scope(part)
        return False


def _variables_in(roots: Iterable[Expr]) -> set[int]:
    return {id(part.variable) for root in roots for part in walk(root) if isinstance(part, Read)}


def _outermost_loop(update: Update) -> object:
    """Return a key that the writes of one loop share, and outside loops those of one stage."""
    return update.stage.symbols[0].uid if update.stage and update.stage.symbols else update.stage


def define(name: str, body: Expr, *first: Symbol, is_encoding: bool = True) -> Definition:
    """Define ``body`` as a function of ``first``, and then of its other free symbols."""
    others = {each.uid: each for each in free_symbols(body, frozenset(each.uid for each in first))}
    return Definition(name, (*first, *others.values()), body, is_encoding)


def shared(name: str, expr: Expr) -> Expr:
    """Return ``expr`` in a form that is evaluated and exported once, however often it is used."""
    return define(name, expr)() if isinstance(expr, Op | Ite | Quantified) else expr


def expressions_of(updates: Iterable[Update]) -> Iterator[Expr]:
    """Yield the condition and the value of each update."""
    for each in updates:
        yield from (each.condition, each.value)


def uses_in(roots: Iterable[Expr]) -> dict[Definition, list[Let]]:
    """Return the definitions that ``roots`` read in their own state, with their uses. Each follows those it uses."""
    found: dict[Definition, list[Let]] = {}
    seen: set[int] = set()

    def visit(expr: Expr) -> None:
        if id(expr) in seen:
            return
        seen.add(id(expr))
        if stage_of(expr) is None:
            for child in children(expr):
                visit(child)
        if isinstance(expr, Let):
            found.setdefault(expr.definition, []).append(expr)

    for root in roots:
        visit(root)
    return found


def stage_of(guard: Expr) -> Stage | None:
    """Return the stage in which ``guard`` is read, if it follows writes."""
    return guard.definition.stage if isinstance(guard, Let) else None


def as_written(guard: Expr) -> Expr:
    """Return the condition of ``guard`` without the writes that it follows."""
    return guard.body if isinstance(guard, Let) and guard.definition.stage is not None else guard
