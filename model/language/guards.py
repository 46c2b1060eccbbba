"""Finds a guard of an action by its name or its source text. Neither depends on the spec's parameters."""

from __future__ import annotations

import ast
import contextlib
import re
from dataclasses import replace
from typing import TYPE_CHECKING

from model.language.errors import Location, SpecError
from model.language.expressions import Let, Op
from model.language.source import source_of
from model.language.tracing import Guard
from model.language.walking import in_text

if TYPE_CHECKING:
    from model.language.machine import Action


def guard_text(guard: Guard) -> str:
    """Return the condition as it is written. Without source, that is the expression that was built."""
    node = _node(guard)
    return in_text(guard.condition) if node is None else ast.unparse(node)


def split_at(action: Action, text: str, at: Location) -> tuple[tuple[Guard, ...], Guard, tuple[Guard, ...]]:
    """Return the guard that ``text`` identifies, between the guards before and after it.

    ``text`` is a name given to ``require``, or the source of a condition, or a part that no other condition has. The
    operands of ``&`` count as conditions. Raises SpecError unless exactly one matches.
    """
    wanted = _tokens(text)
    whole = [(number, [guard], 0) for number, guard in enumerate(action.guards)]
    split = [(number, _conjuncts(guard)) for number, guard in enumerate(action.guards)]
    parts = [(number, each, i) for number, each in split for i in range(len(each))]
    found = (
        [(n, each, i) for n, each, i in whole if text == each[i].name or wanted == _tokens(guard_text(each[i]))]
        or [(n, each, i) for n, each, i in parts if wanted == _tokens(guard_text(each[i]))]
        or [(n, each, i) for n, each, i in parts if wanted in _tokens(guard_text(each[i]))]
        or [(n, each, i) for n, each, i in whole if wanted in _tokens(guard_text(each[i]))]
    )
    if len(found) != 1 or not text.strip():
        listed = [each[i] for _, each, i in found] or action.guards
        guards = "; ".join(f"{each.name}={guard_text(each)}" if each.name else guard_text(each) for each in listed)
        problem = f"{len(found)} guards of {action.name} match" if found else f"no guard of {action.name} matches"
        raise SpecError(f"{problem} {text!r}; {'they are' if found else 'it has'}: {guards or 'none'}", at)
    ((number, each, i),) = found
    return (*action.guards[:number], *each[:i]), each[i], (*each[i + 1 :], *action.guards[number + 1 :])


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
    if (built := guard.condition.origin) is None:
        return None
    running = list(built.stack())
    code, offset = next((each for each in running if site is not None and each[0] is site.call.code), running[-1])
    source = source_of(code)
    return None if source is None else source.expression(code, offset)


def _tokens(text: str) -> str:
    """Normalise ``text`` so that ``in`` matches whole tokens."""
    with contextlib.suppress(SyntaxError, ValueError):
        text = ast.unparse(ast.parse(text.strip(), mode="eval"))
    return f" {' '.join(re.findall(r'[A-Za-z0-9_]+|[<>=!]=|[^ ]', text))} "
