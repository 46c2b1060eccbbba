"""Questions about states as text: ``state[app1] == RUNNING and sum(held[j] for j in Job) > 2``.

A user who looks into a run asks such questions on the command line, outside the spec's Python. The text is a Python
expression, read but never executed: only the syntax that is listed here has a meaning.

    values       variables and constants of the spec, indexed by element names (quoted if they are no identifiers);
                 integers, true, false, members of the spec's enums (RUNNING, or AppState.RUNNING)
    operators    + - * // %   == != < <= > >= (also in chains)   and or not & | ~   x if c else y
                 in (A, B), in SET, in QUEUE, not in
    functions    all any count sum min max (... for a in App), implies(p, q), ite(c, x, y)
    containers   len(SET), len(QUEUE), len(CHANNEL), SET == {}, CHANNEL == []
    of the spec  its helpers, as in used(node1), and the names of its properties of one state
    elements     holder == app1, node[p] != none, holder == boss[a]

It is read into the expressions of `model.language`, so every engine can ask it. This file has the entry points, and
`reader` translates the syntax tree. The language cannot name a single element, so ``app1`` becomes a symbol, and the
`Query` keeps its value.

An *element* is one member of a sort, as ``app1`` is of ``App``. A *symbol* is a bound variable, which its ``uid``
identifies. A *raw* value is the integer that encodes a value: an element, a member of an enum or a bool.
"""

from __future__ import annotations

import ast
import enum
from collections.abc import Mapping
from dataclasses import dataclass, replace

from model.explain.query.helpers import Helper
from model.explain.query.reader import Reader
from model.language import Expr, Machine, Quantified, SpecError, Symbol
from model.language.terms.partial import definedness
from model.language.terms.types import BOOL, EnumType, SortType, Type
from model.lowering.grounding import Grounder
from model.results.errors import QueryError

_MAX_CHARACTERS = 10_000
"""Far more than anyone types. Python's parser may run out of memory or stack on a huge text."""


@dataclass(frozen=True, slots=True)
class Query:
    """An expression over one state. ``elements`` are the raw values of the symbols that stand for named elements."""

    text: str
    expr: Expr
    type: Type
    elements: Mapping[int, int]

    @property
    def condition(self) -> Expr:
        """The query as a condition that needs no ``elements``.

        Each named element is bound by an ``any`` over a domain that has only its value.
        """
        symbols = tuple(_only(uid, raw) for uid, raw in self.elements.items())
        return Quantified("any", symbols, self.expr) if symbols else self.expr


def _only(uid: int, raw: int) -> Symbol:
    """The symbol ``uid`` over a domain of one value."""
    symbol = Symbol(f"element{raw}", range(raw, raw + 1))
    symbol.uid = uid
    return symbol


def read_condition(machine: Machine, text: str) -> Query:
    """Parse a condition on states. Raises QueryError if it is invalid."""
    query = read_query(machine, text)
    if query.type != BOOL:
        raise QueryError(f"{text!r} is {query.type}, expected a condition")
    # A helper may index by an element that is none. Such a state does not meet the condition.
    # ``defined`` is None if the expression has a value in every state.
    defined = definedness(query.expr)
    return query if defined is None else replace(query, expr=defined & query.expr)


def read_query(machine: Machine, text: str, helpers: Mapping[str, Helper] | None = None) -> Query:
    """Parse an expression over states, which may call these ``helpers`` too. Raises QueryError if it is invalid."""
    return _query(machine, text, parsed(text), helpers)


def read_queries(machine: Machine, text: str) -> list[Query]:
    """Parse comma-separated expressions."""
    tree = parsed(text)
    parts = tree.elts if isinstance(tree, ast.Tuple) else [tree]
    if not parts:
        raise QueryError("expected an expression, found nothing")
    return [_query(machine, ast.get_source_segment(text.strip(), part) or text, part) for part in parts]


def parsed(text: str) -> ast.expr:
    """The syntax tree of ``text``, which is never executed. Raises QueryError for a syntax error."""
    if len(text) > _MAX_CHARACTERS:
        raise QueryError(f"an expression has at most {_MAX_CHARACTERS:,} characters, found {len(text):,}")
    try:
        return ast.parse(text.strip(), mode="eval").body
    except SyntaxError as error:
        where = f" at column {error.offset}" if error.offset else ""
        raise QueryError(f"{text!r} cannot be read: {error.msg}{where}") from None
    except (ValueError, RecursionError, MemoryError):
        raise QueryError(f"{text[:60]!r} cannot be read") from None


def _query(machine: Machine, text: str, tree: ast.expr, helpers: Mapping[str, Helper] | None = None) -> Query:
    """Translate the syntax ``tree`` of ``text`` into a query. Raises QueryError, which quotes the text."""
    reader = Reader(machine, helpers)
    try:
        # A bare word can have several meanings. `settled` picks its only one, as no type is expected here.
        expr = reader.settled(reader.read(tree, {}), None)
        Grounder(machine).ground(expr, reader.elements)  # refuses what may leave 64 bits
    except QueryError as error:
        raise QueryError(f"{text!r}: {error}") from None
    except SpecError as error:
        raise QueryError(f"{text!r}: {error.message}") from None
    except RecursionError:
        raise QueryError(f"{text[:60]!r}... nests too deeply") from None
    if isinstance(expr.type, SortType):
        raise QueryError(f"{text!r} is an element; say what about it, as in state[{text}]")
    return Query(text=text, expr=expr, type=expr.type, elements=reader.elements)


def member(machine: Machine, query: Query, raw: int) -> int | bool | str:
    """Decode a ``raw`` value of ``query``: the name of an enum's member, a bool, or the integer itself."""
    if isinstance(query.type, EnumType):
        enum_member: enum.Enum = query.type.members[raw]
        return enum_member.name
    return bool(raw) if query.type == BOOL else raw


__all__ = ["Query", "QueryError", "member", "parsed", "read_condition", "read_queries", "read_query"]
