"""Traversal, substitution and balanced combination of expressions."""

import copy
import itertools
import operator
from collections.abc import Container, Iterator, Sequence

from model.language.terms.expressions import After, Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.types import BOOL

_LEAVES = (Symbol, Const)


def children(expr: Expr) -> tuple[Expr, ...]:
    """The direct subexpressions of ``expr``."""
    # A hot path: isinstance is several times faster than class patterns.
    if isinstance(expr, Op):
        return expr.args
    if isinstance(expr, _LEAVES):
        return ()
    if isinstance(expr, (Read, Lookup)):
        return expr.indices
    if isinstance(expr, Ite):
        return (expr.condition, expr.then, expr.otherwise)
    if isinstance(expr, Let):
        return (*expr.definition.parts, *expr.arguments)
    return (expr.body,) if isinstance(expr, (Quantified, After)) else ()


def in_scope(expr: Expr) -> tuple[Expr, ...]:
    """The children that can have free symbols of ``expr``. A definition has none."""
    return expr.arguments if isinstance(expr, Let) else children(expr)


def with_children(expr: Expr, below: Sequence[Expr], *, is_plain: bool = False) -> Expr:
    """``expr`` with other operands. ``is_plain`` drops what a subclass of `Op` keeps about the old ones."""
    if all(map(operator.is_, children(expr), below, strict=True)):
        return expr
    other = copy.copy(expr)
    if isinstance(other, Op) and is_plain:
        other = Op(other.op, other.type, *below)
        other.at, other.origin, other.stage = expr.at, expr.origin, expr.stage
    elif isinstance(other, Op):
        other.args = tuple(below)
    elif isinstance(other, Ite):
        other.condition, other.then, other.otherwise = below
    else:
        assert isinstance(other, Quantified | After)
        (other.body,) = below
    return other


def walk(expr: Expr, *others: Expr) -> Iterator[Expr]:
    """Yield each distinct subexpression of ``expr`` and then of the ``others``, parents first."""
    seen: set[int] = set()
    todo = [*reversed(others), expr]
    while todo:
        each = todo.pop()
        if id(each) not in seen:
            seen.add(id(each))
            yield each
            todo.extend(reversed(children(each)))


def free_symbols(expr: Expr, bound: frozenset[int] = frozenset()) -> Iterator[Symbol]:
    """The symbols in ``expr`` that no quantifier inside it binds and that are not in ``bound`` (by uid); each once."""
    seen: set[tuple[int, frozenset[int]]] = set()
    found: set[int] = set()
    todo = [(expr, bound)]
    while todo:
        each, inside = todo.pop()
        if (id(each), inside) in seen:
            continue
        seen.add((id(each), inside))
        if isinstance(each, Symbol) and each.uid not in inside and each.uid not in found:
            found.add(each.uid)
            yield each
        if isinstance(each, Quantified):
            inside = inside | {s.uid for s in each.symbols}
        todo.extend((child, inside) for child in reversed(in_scope(each)))


def without_shadowing(expr: Quantified) -> tuple[list[Symbol], Expr]:
    """The symbols and the body of ``expr``, renamed where a helper's quantifier would hide its caller's symbol."""
    outer = {symbol._name for symbol in free_symbols(expr)}
    taken = outer | {symbol._name for symbol in expr.symbols}
    renamed: dict[int, Symbol] = {}
    for symbol in expr.symbols:
        if symbol._name in outer:
            renamed[symbol.uid] = other = copy.copy(symbol)
            other.name = unused_name(symbol._name, taken)
            taken.add(other._name)
    return [renamed.get(symbol.uid, symbol) for symbol in expr.symbols], substitute(expr.body, {**renamed})


def unused_name(name: str, taken: Container[str]) -> str:
    """``name``, or the first of name_2, name_3, ... that is not ``taken``."""
    numbered = (f"{name}_{number}" for number in itertools.count(2))
    return next(candidate for candidate in itertools.chain([name], numbered) if candidate not in taken)


def substitute(expr: Expr, by: dict[int, Expr]) -> Expr:
    """``expr`` with the symbols of these uids replaced."""
    return copied(expr, by) if by else expr


def copied(expr: Expr, by: dict[int, Expr]) -> Expr:
    """Like `substitute`, but always a copy. It reads the same state as the original."""
    other: Expr
    match expr:
        case Symbol(uid=uid):
            return by.get(uid, expr)
        case Read(variable=variable, indices=indices):
            other = Read(variable, tuple(copied(i, by) for i in indices))
        case Lookup(table=table, indices=indices):
            other = Lookup(table, tuple(copied(i, by) for i in indices))
        case Op(op=op, args=args):
            other = Op(op, expr.type, *(copied(x, by) for x in args))
        case Ite(condition=c, then=t, otherwise=e):
            other = type(expr)(copied(c, by), copied(t, by), copied(e, by))
        case Quantified(kind=kind, symbols=symbols, body=body):
            other = Quantified(kind, symbols, copied(body, by))
        case After(body=body):
            other = After(copied(body, by))
        case Let(definition=definition, arguments=arguments):
            other = Let(definition, tuple(copied(x, by) for x in arguments))
        case _:
            return expr
    other.stage = expr.stage
    return other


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
