"""Turns the text of a question about a state into a `Query`: an expression that every engine can evaluate.

    read_condition(machine, "held[app1] > 2")

Python's parser makes a syntax tree, which is never executed, and `Reader` translates that into the expressions of the
spec language. Those can speak of "any app", by a *symbol*, but cannot name a single element such as app1. So the
example becomes ``held[x] > 2``, and the query keeps beside it that the symbol x is app number 0.

Engines encode every value as an integer, its *raw* value, and identify a symbol by its ``uid``.
"""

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
    # ``held[holder]`` has no value where ``holder`` is none. Such a state does not meet the condition.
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
    except ValueError, RecursionError, MemoryError:
        raise QueryError(f"{text[:60]!r} cannot be read") from None


def _query(machine: Machine, text: str, tree: ast.expr, helpers: Mapping[str, Helper] | None = None) -> Query:
    """Translate the syntax ``tree`` of ``text`` into a query. Raises QueryError, which quotes the text."""
    reader = Reader(machine, helpers)
    try:
        translated = reader.read(tree, {})  # no symbol is bound yet
        # A bare word, such as RUNNING, may belong to several enums. With no type expected, it must have one meaning.
        expr = reader.settled(translated, None)
        Grounder(machine).ground(expr, reader.elements)  # a trial translation, which refuses what may leave 64 bits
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
