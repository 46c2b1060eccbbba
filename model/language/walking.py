"""Traversal, substitution and balanced combination of expressions."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from model.language.expressions import After, Const, Expr, Ite, Lookup, Op, Quantified, Read, Symbol
from model.language.types import BOOL


def children(expr: Expr) -> tuple[Expr, ...]:
    """The direct subexpressions of ``expr``."""
    # A hot path: isinstance is several times faster than class patterns.
    if isinstance(expr, Op):
        return expr.args
    if isinstance(expr, (Read, Lookup)):
        return expr.indices
    if isinstance(expr, Ite):
        return (expr.condition, expr.then, expr.otherwise)
    return (expr.body,) if isinstance(expr, (Quantified, After)) else ()


def walk(expr: Expr) -> Iterator[Expr]:
    """Yield each distinct subexpression of ``expr``, parents first."""
    seen: set[int] = set()
    todo = [expr]
    while todo:
        each = todo.pop()
        if id(each) not in seen:
            seen.add(id(each))
            yield each
            todo.extend(reversed(children(each)))


def free_symbols(expr: Expr, bound: frozenset[int] = frozenset()) -> Iterator[Symbol]:
    """The symbols in ``expr`` that no quantifier inside it binds and that are not in ``bound`` (by uid); each once."""
    seen: set[tuple[int, frozenset[int]]] = set()
    todo = [(expr, bound)]
    while todo:
        each, inside = todo.pop()
        if (id(each), inside) in seen:
            continue
        seen.add((id(each), inside))
        if isinstance(each, Symbol) and each.uid not in inside:
            yield each
        if isinstance(each, Quantified):
            inside = inside | {s.uid for s in each.symbols}
        todo.extend((child, inside) for child in reversed(children(each)))


def substitute(expr: Expr, by: dict[int, Expr]) -> Expr:
    """``expr`` with the symbols of these uids replaced."""
    if not by:
        return expr
    match expr:
        case Symbol(uid=uid):
            return by.get(uid, expr)
        case Read(variable=variable, indices=indices):
            return Read(variable, tuple(substitute(i, by) for i in indices))
        case Lookup(table=table, indices=indices):
            return Lookup(table, tuple(substitute(i, by) for i in indices))
        case Op(op=op, args=args):
            return Op(op, expr.type, *(substitute(x, by) for x in args))
        case Ite(condition=c, then=t, otherwise=e):
            return type(expr)(substitute(c, by), substitute(t, by), substitute(e, by))
        case Quantified(kind=kind, symbols=symbols, body=body):
            return Quantified(kind, symbols, substitute(body, by))
        case After(body=body):
            return After(substitute(body, by))
        case _:
            return expr


def operands(expr: Expr, op: str) -> list[Expr]:
    """The operands of a chain of ``op``, left to right. Generated chains are too long for recursion."""
    found: list[Expr] = []
    todo = [expr]
    while todo:
        each = todo.pop()
        if isinstance(each, Op) and each.op == op:
            todo.extend(reversed(each.args))
        else:
            found.append(each)
    return found


def in_text(expr: Expr) -> str:
    """The text of ``expr`` without its outer parentheses."""
    text = repr(expr)
    return text[1:-1] if isinstance(expr, Op) and len(expr.args) == 2 else text


def conjunction(parts: tuple[Expr, ...]) -> Expr:
    """All of ``parts``; TRUE for none."""
    return _joined("&", parts) if parts else Const(True)


def disjunction(parts: Sequence[Expr]) -> Expr:
    """Any of ``parts``; FALSE for none."""
    return _joined("|", parts) if parts else Const(False)


def _joined(op: str, parts: Sequence[Expr]) -> Expr:
    """Combine ``parts`` in a balanced tree."""
    if len(parts) == 1:
        return parts[0]
    half = len(parts) // 2
    return Op(op, BOOL, _joined(op, parts[:half]), _joined(op, parts[half:]))


def levels(expr: Expr) -> int:
    """The nesting depth of ``expr``."""
    depth: dict[int, int] = {}
    todo = [expr]
    while todo:
        below = children(todo[-1])
        missing = [child for child in below if id(child) not in depth]
        if missing:
            todo += missing
        else:
            depth[id(todo.pop())] = 1 + max((depth[id(child)] for child in below), default=0)
    return depth[id(expr)]
