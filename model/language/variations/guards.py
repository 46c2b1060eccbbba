"""Finds a guard of an action by its name, its source text, or the text that `show` prints."""

from __future__ import annotations

import ast
import contextlib
import enum
import functools
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, NamedTuple

from model.language.printing.spelling import normal_form
from model.language.printing.statements import printed_guard, wording_of_listing
from model.language.python.errors import Location, SpecError, where
from model.language.python.origins import Site
from model.language.python.source import source_of
from model.language.terms.definitions import as_written
from model.language.terms.expressions import Expr, Let, Op, Symbol
from model.language.terms.tracing import Guard
from model.language.terms.walking import in_text

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.components import Action


def guard_text(guard: Guard) -> str:
    """Return the condition as it is written. Without source, that is the expression that was built."""
    node = _node(guard)
    return in_text(guard.condition) if node is None else ast.unparse(node)


def shown_guard(guard: Guard) -> str:
    """Return `guard_text` without the second pair of parentheses that `ast` puts around a generator in a call."""
    text, node = guard_text(guard), _node(guard)
    if node is not None:
        for part in ast.walk(node):
            if isinstance(part, ast.GeneratorExp):
                text = text.replace(f"({ast.unparse(part)})", ast.unparse(part))
    return text


@dataclass(frozen=True, slots=True)
class Place:
    """A guard or write that was selected by the ``text`` that `show` prints.

    A replaced helper may change that text, and the order of the guards. So it is found again by its ``source``.
    """

    text: str
    source: object
    content: str | None
    """What it states, if a loop has made several from that source."""
    copies: int
    """How many have that source and content. The first is meant."""

    def __str__(self) -> str:
        return self.text

    @classmethod
    def of(cls, text: str, chosen: Fingerprint, others: Sequence[Fingerprint]) -> Place:
        """Return the place of ``chosen``, which is one of ``others``."""
        is_unique = sum(other.source == chosen.source for other in others) == 1
        return cls(text, chosen.source, None if is_unique else chosen.content, others.count(chosen))

    def index_in(self, candidates: Sequence[Fingerprint], action: Action, at: Location) -> int:
        """Return which of ``candidates`` it is. Raises SpecError if that is no longer clear."""
        found = [one for one in candidates if one.source == self.source and self.content in (None, one.content)]
        if len(found) != self.copies:
            raise SpecError(
                f"after the change of a helper or an enum, {self.text!r} no longer identifies one line of "
                f"{action.name}. Make that change first, and then select the line as show prints it",
                at,
            )
        return candidates.index(found[0])


class Fingerprint(NamedTuple):
    """Where a guard or write is written, and what it states."""

    source: object
    content: str


def written_at(site: Site | None, at: Location) -> object:
    """Return what identifies a statement: its line, and the instruction of the body that has led there."""
    return at, None if site is None else list(site.stack())[-1][1]


def _fingerprint(candidate: _Candidate) -> Fingerprint:
    guard = candidate.guard
    node = _node(guard)
    argument = None if node is None else (node.lineno, node.col_offset, node.end_col_offset)
    source = written_at(guard.origin, guard.at), argument
    return Fingerprint(source, _content(as_written(guard.condition), guard.origin))


def _content(condition: Expr, required: Site | None) -> str:
    """The result of a helper is known by its arguments, as in a listing, and so stays the same if that is replaced."""
    if condition.origin is not None and required is not None:
        for call in condition.origin.call.stack():
            is_plain = all(isinstance(value, int | str | enum.Enum | Symbol) for value in call.arguments.values())
            if call.is_helper and call.caller is required.call and call.arguments and is_plain:
                return f"{call.code.co_name}({', '.join(map(repr, call.arguments.values()))})"
    return repr(condition)


def _candidates(action: Action) -> list[_Candidate]:
    """Return the whole guards, and then the operands of those that have several."""
    parts = [part for part in _operands(action) if len(_conjuncts(action.guards[part.number])) > 1]
    return [*_whole_guards(action), *parts]


def selector(machine: Machine, action: Action, text: str) -> str | Place:
    """Return what selects the guard ``text``, which may also be given as `show` prints it for ``machine``."""
    if not isinstance(text, str):
        raise SpecError(f"a guard is selected by its name or its text, not by {text!r}", where())
    if len(_by_source(action, text)) == 1:
        return text
    wanted = _words(text.strip().removeprefix("require "))
    candidates = _candidates(action)
    wording = wording_of_listing(machine, action)
    for candidate in candidates:
        printed = printed_guard(action, candidate.guard, wording)
        if wanted in (_words(printed), _words(f"{candidate.guard.name}: {printed}")):
            return Place.of(text, _fingerprint(candidate), list(map(_fingerprint, candidates)))
    return text


def split_at(action: Action, text: str | Place, at: Location) -> tuple[tuple[Guard, ...], Guard, tuple[Guard, ...]]:
    """Return the guard that ``text`` identifies, between the guards before and after it.

    ``text`` is a name given to ``require``, or the source of a condition, or a part that no other condition has. The
    operands of ``&`` count as conditions. Raises SpecError unless exactly one matches.
    """
    if isinstance(text, Place):
        candidates = _candidates(action)
        chosen = candidates[text.index_in(list(map(_fingerprint, candidates)), action, at)]
        return _split(action, chosen.number, chosen.operand)
    found = _by_source(action, text)
    if len(found) != 1:
        listed = [each.guard for each in found] or action.guards
        guards = "; ".join(f"{each.name}={guard_text(each)}" if each.name else guard_text(each) for each in listed)
        problem = f"{len(found)} guards of {action.name} match" if found else f"no guard of {action.name} matches"
        raise SpecError(f"{problem} {text!r}. {'They are' if found else 'It has'}: {guards or 'none'}", at)
    return _split(action, found[0].number, found[0].operand)


def conditions_of(action: Action) -> list[Guard]:
    """Return the guards of ``action``, with each operand of ``&`` as a guard of its own."""
    return [each.guard for each in _operands(action)]


class _Candidate(NamedTuple):
    number: int
    operand: int | None
    guard: Guard


def _whole_guards(action: Action) -> list[_Candidate]:
    return [_Candidate(number, None, guard) for number, guard in enumerate(action.guards)]


def _operands(action: Action) -> list[_Candidate]:
    return [
        _Candidate(number, operand, part)
        for number, guard in enumerate(action.guards)
        for operand, part in enumerate(_conjuncts(guard))
    ]


def _split(action: Action, number: int, operand: int | None) -> tuple[tuple[Guard, ...], Guard, tuple[Guard, ...]]:
    parts = [action.guards[number]] if operand is None else _conjuncts(action.guards[number])
    i = operand or 0
    return (*action.guards[:number], *parts[:i]), parts[i], (*parts[i + 1 :], *action.guards[number + 1 :])


def _by_source(action: Action, text: str) -> list[_Candidate]:
    if not text.strip():
        return []
    if named := [each for each in _whole_guards(action) if text == each.guard.name]:
        return named
    return _matching(action, text, _tokens) or _matching(action, text, _plain_tokens)


def _matching(action: Action, text: str, tokens: Callable[[str], str]) -> list[_Candidate]:
    """Return the conditions whose source is ``text``, or else those whose source contains it."""
    wanted = tokens(text)
    whole = [(each, tokens(guard_text(each.guard))) for each in _whole_guards(action)]
    parts = [(each, tokens(guard_text(each.guard))) for each in _operands(action)]
    return (
        [each for each, source in whole if wanted == source]
        or [each for each, source in parts if wanted == source]
        or [each for each, source in parts if wanted in source]
        or [each for each, source in whole if wanted in source]
    )


def _conjuncts(guard: Guard) -> list[Guard]:
    node, condition = _node(guard), guard.condition
    if isinstance(condition, Let) and guard.stage is not None and condition.definition.stage is guard.stage:
        inner = _conjuncts(replace(guard, condition=condition.definition.body))
        definitions = (replace(condition.definition, body=each.condition) for each in inner)
        return [replace(g, condition=condition.with_definition(d)) for g, d in zip(inner, definitions, strict=True)]
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.BitAnd) and isinstance(condition, Op):
        parts = (
            replace(guard, condition=part, name="", node=(node.left, node.right)[side])
            for side, part in enumerate(condition.args)
        )
        return [each for part in parts for each in _conjuncts(part)]
    if (
        isinstance(node, ast.BoolOp)
        and isinstance(node.op, ast.And)
        and isinstance(condition, Op)
        and condition.op == "&"
    ):
        # Python has decided the operands that do not depend on the state, so each part must say where it was built.
        parts = (replace(guard, condition=part, name="", node=_built_at(part, guard.origin)) for part in condition.args)
        return [each for part in parts for each in (_conjuncts(part) if part.node is not None else [part])]
    return [guard]


def _node(guard: Guard) -> ast.expr | None:
    if guard.node is not None:
        return guard.node
    site = guard.origin
    if site is not None and (source := source_of(site.call.code)) is not None:
        call = source.expression(site.call.code, site.offset)
        if guard.position is None:  # of a channel or timer
            return call
        if isinstance(call, ast.Call) and all(each.arg for each in call.keywords):
            given = [*call.args, *(each.value for each in call.keywords)]
            if not any(isinstance(each, ast.Starred) for each in given) and guard.position < len(given):
                return given[guard.position]
    # The condition came from a list or a lambda, so take the place that built it.
    return _built_at(guard.condition, site)


def _built_at(condition: Expr, site: Site | None) -> ast.expr | None:
    """Return the source that has built ``condition``, in the function of ``site`` if it has run there."""
    if (built := condition.origin) is None:
        return None
    running = list(built.stack())
    code, offset = next((each for each in running if site is not None and each[0] is site.call.code), running[-1])
    source = source_of(code)
    return None if source is None else source.expression(code, offset)


@functools.lru_cache(maxsize=4096)
def _tokens(text: str) -> str:
    """Normalise ``text`` so that ``in`` matches whole tokens."""
    with contextlib.suppress(SyntaxError, ValueError):
        text = ast.unparse(ast.parse(text.strip(), mode="eval"))
    return _words(text)


def _plain_tokens(text: str) -> str:
    return _words(normal_form(text))


def _words(text: str) -> str:
    return f" {' '.join(re.findall(r'[A-Za-z0-9_]+|[<>=!]=|[^ ]', text))} "
