"""Builds the smallest expression for a condition, in which Python's own True and False vanish."""

import ast
import functools
import operator
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from typing import Any

from model.language.data.base import write
from model.language.python.bytecode import has_local
from model.language.python.origins import STAGE, current_site, source_node
from model.language.terms.definitions import define
from model.language.terms.expressions import After, Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.partial import Partial
from model.language.terms.sorts import Sort
from model.language.terms.tracing import Kind
from model.language.terms.types import SortType
from model.language.terms.variables import local_variable
from model.language.terms.walking import children, free_symbols, in_scope
from model.language.translation.reading import Form, current

type Condition = bool | Expr
type Symbols = tuple[Symbol, ...]

_MAX_NODES = 40
"""A larger expression gets a name. Without names, the text of an unrolled loop would double with each pass."""
_MAX_WRITTEN_NODES = 3_000
"""The same outside such loops, for what the user has written. Listings show that by its source, however large."""
_MAX_DEPTH = 40
"""A deeper one is kept in a local variable. Engines walk expressions by recursion, and so limit their depth."""
_MAX_INDICES = 3
_CELLS_AND_VALUES = (Read, Lookup, Symbol, Const)
_LEAVES = (Let, *_CELLS_AND_VALUES)


def negation(condition: Condition) -> Condition:
    """Return ``not condition``."""
    if isinstance(condition, bool):
        return not condition
    if type(condition) is Op and condition.op == "~":
        (operand,) = condition.args
        # Listings show what a site has built by that site's source, which would then have the opposite meaning.
        if operand.origin is not condition.origin or condition.origin is current_site():
            return operand
    return ~condition


def are_opposite(first: Condition, second: Condition) -> bool:
    """Return whether one is the `negation` of the other."""
    pairs = ((first, second), (second, first))
    return any(type(one) is Op and one.op == "~" and one.args[0] is other for one, other in pairs)


def both(*conditions: Condition) -> Condition:
    """Return whether all hold. Like Python, engines evaluate them from left to right."""
    if any(condition is False for condition in conditions):
        return False
    return _joined(operator.and_, [condition for condition in conditions if condition is not True], empty=True)


def either(*conditions: Condition) -> Condition:
    """Return whether any holds."""
    if any(condition is True for condition in conditions):
        return True
    return _joined(operator.or_, [condition for condition in conditions if condition is not False], empty=False)


def _joined(join: Any, conditions: list[Condition], *, empty: bool) -> Condition:
    if len(conditions) > 4:  # in halves, which keeps the expression shallow
        half = len(conditions) // 2
        conditions = [_joined(join, part, empty=empty) for part in (conditions[:half], conditions[half:])]
    return functools.reduce(join, conditions) if conditions else empty


def exists(symbols: Symbols, condition: Condition) -> Condition:
    """Return whether ``condition`` holds for some values of ``symbols``. No sort is empty."""
    return Quantified("any", symbols, condition) if symbols and isinstance(condition, Expr) else condition


def for_all(symbols: Symbols, condition: Condition) -> Condition:
    """Return whether ``condition`` holds for all values of ``symbols``."""
    return Quantified("all", symbols, condition) if symbols and isinstance(condition, Expr) else condition


def new_symbol(like: Symbol, name: str | None = None) -> Symbol:
    """Return another symbol of the same sort."""
    sort: Any = type(like)
    symbol: Symbol = sort(name or like._name)
    return symbol


def mentions(expr: Expr, uids: Iterable[int]) -> bool:
    """Return whether one of these symbols is free in ``expr``."""
    wanted = set(uids)
    return bool(wanted) and any(symbol.uid in wanted for symbol in free_symbols(expr))


def named(name: str, expr: Any) -> Any:
    """Return ``expr`` or, if it is large, a ``let`` of it. Any other value is returned as it is."""
    if not isinstance(expr, Expr) or _size(expr) <= _MAX_NODES or mentions(expr, current().placeholders):
        return expr
    current().has_names = True
    if _depth(expr) > _MAX_DEPTH and (kept := _kept(name, expr)) is not None:
        return kept
    definition = define(current().recording.unique(name), expr, is_encoding=False)
    return replace(definition, origin=current_site(), label=name, is_generated=True)()


def named_in_loops(name: str, expr: Any) -> Any:
    """Like `named`, for an expression that is seldom repeated unless a loop is unrolled."""
    reading = current()
    if isinstance(expr, Expr) and not (reading.passes or reading.has_unrolled):
        if _size(expr) <= _MAX_WRITTEN_NODES and (_size(expr) <= _MAX_DEPTH or _depth(expr) <= _MAX_DEPTH):
            return expr
    return named(name, expr)


def _size(expr: Expr) -> int:
    """Return the number of nodes in the text of ``expr``, which has a shared part once for each use."""
    if isinstance(expr, Let) and expr.definition.is_encoding:  # a digest has its text at each use
        return 1 + _size(expr.definition.body)
    if isinstance(expr, _LEAVES) or expr.stands_for is not None:  # enabled() has guards that are recorded already
        return 1
    sizes = current().sizes
    if id(expr) not in sizes:
        sizes[id(expr)] = expr, 1 + sum(map(_size, children(expr)))
    return sizes[id(expr)][1]


def _depth(expr: Expr) -> int:
    if isinstance(expr, _CELLS_AND_VALUES) or expr.stands_for is not None:
        return 1
    depths = current().depths
    if id(expr) not in depths:
        depths[id(expr)] = expr, 1 + max(map(_depth, children(expr)), default=0)
    return depths[id(expr)][1]


def _kept(name: str, expr: Expr) -> Expr | None:
    """Write ``expr`` to a local variable, and return its cell. None means that no write can stand here."""
    reading = current()
    recording = reading.recording
    if recording.kind is not Kind.ACTION or recording.machine is None or reading.is_finished:
        return None
    if recording.loops or recording.has_open_writes or STAGE.get() is not recording.stages[-1]:
        return None
    if any(scope.form is Form.AT_ONCE for scope in reading.scopes):
        return None
    bound = (*recording.arguments, *recording.choices, *recording.stages[-1].bound)
    symbols = tuple(free_symbols(expr, frozenset(symbol.uid for symbol in bound)))
    sorts = tuple(type(symbol) for symbol in symbols if isinstance(symbol, Sort))
    if len(sorts) < len(symbols) or len(sorts) > _MAX_INDICES or isinstance(expr.type, SortType):
        return None

    def cell_for(value: Expr, stem: str, label: str) -> Callable[[], Expr]:
        variable = local_variable(recording.unique(stem), sorts, value.type, label, may_be_undefined=True)
        write(recording, variable, symbols, value, binders=symbols, origin=current_site())
        return lambda: Read(variable, symbols)

    # It is computed in every step, but has to be defined only where it is used.
    is_defined = reading.definedness.of(expr)
    read_value, read_is_defined = (
        cell_for(expr, name, _label(name, expr)),
        None if is_defined is None else cell_for(is_defined, "is_defined", ""),
    )
    reading.begin_stage(recording.stage)
    return read_value() if read_is_defined is None else Partial(read_is_defined(), read_value(), read_value())


def _label(name: str, expr: Expr) -> str:
    """Return what explanations call a kept value: the user's name for it, or else its source."""
    site = current_site()
    if site is not None and has_local(site.call.code, name):
        return name
    if type(expr) is Op and expr.op == "~" and source_node(expr.origin) is None:  # the path of an `else`
        return f"(not {_label(name, expr.args[0])})"
    node = source_node((expr.definition.body if isinstance(expr, Let) else expr).origin)
    return f"({ast.unparse(node)})" if isinstance(node, ast.expr) else name


def with_symbols(expr: Expr, by: Mapping[int, Symbol]) -> Expr:
    """Return ``expr`` with other symbols in place of the free ones with these uids. It reads the same state."""
    done: dict[int, Expr] = {}
    incoming = {symbol.uid for symbol in by.values()}

    def visit(part: Expr) -> Expr:
        if isinstance(part, Symbol):
            return by.get(part.uid, part)
        if id(part) not in done:
            done[id(part)] = visit_operands(part)
        return done[id(part)]

    def visit_operands(part: Expr) -> Expr:
        if isinstance(part, Quantified) and any(s.uid in by or s.uid in incoming for s in part.symbols):
            own = {symbol.uid: new_symbol(symbol) for symbol in part.symbols}  # or it would capture a symbol
            other = Quantified(part.kind, tuple(own.values()), with_symbols(part.body, {**by, **own}))
            other.stage = part.stage
            return other
        return rebuilt(part, tuple(map(visit, in_scope(part))))

    return visit(expr)


def rebuilt(expr: Expr, operands: tuple[Expr, ...]) -> Expr:
    """Return ``expr`` with other ``operands``, which for a cell or a ``let`` are its indices."""
    if isinstance(expr, Const) or all(map(operator.is_, in_scope(expr), operands, strict=True)):
        return expr
    other: Expr
    match expr:
        case Read():
            other = Read(expr.variable, operands)
        case Lookup():
            other = Lookup(expr.table, operands)
        case Let():
            other = Let(expr.definition, operands)
        case Op():
            other = Op(expr.op, expr.type, *operands)
        case Ite():
            other = type(expr)(*operands)
        case Quantified():
            other = Quantified(expr.kind, expr.symbols, *operands)
        case _:
            other = After(*operands)
    other.stage = expr.stage
    if expr.stands_for is not None:
        renamed = _renamed_arguments(expr, other)
        other.stands_for = replace(expr.stands_for, arguments=renamed)
    return other


def _renamed_arguments(old: Expr, new: Expr) -> Symbols:
    """Return the arguments of the ``enabled()`` that ``old`` stands for, as they are in its copy ``new``."""
    assert old.stands_for is not None
    by = {before.uid: after for before, after in zip(_occurrences(old), _occurrences(new), strict=False)}
    return tuple(by.get(argument.uid, argument) for argument in old.stands_for.arguments)


def _occurrences(expr: Expr) -> list[Symbol]:
    return [expr] if isinstance(expr, Symbol) else [s for part in in_scope(expr) for s in _occurrences(part)]
