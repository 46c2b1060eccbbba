"""Names repeated subexpressions, such as ``used(n)``.

Expressions that are equal up to their symbols become one definition. It is named after the helper function that built
it, which is found by source line.
"""

import ast
import functools
import linecache
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from model.export.tla.names import ModuleNames
from model.language import After, Const, Expr, Ite, Location, Lookup, Machine, Op, Quantified, Read, Symbol
from model.language.terms.components import Action
from model.language.terms.definitions import expressions_of, uses_in
from model.language.terms.expressions import Let
from model.language.terms.types import INT
from model.language.terms.walking import children, operands, walk

type Key = tuple[Any, ...]
_SMALL = 8
_WORTH = 24
_VALUES = ("sum", "count", "min", "max")


@dataclass(frozen=True, slots=True, eq=False)
class Definition:
    """``name(parameters) == body``."""

    name: str
    parameters: tuple[Symbol, ...]
    body: Expr


class Derived:
    """The definitions of a machine, in dependency order."""

    def __init__(self, machine: Machine, naming: ModuleNames) -> None:
        self._keys: dict[int, tuple[Expr, Key, tuple[Symbol, ...]]] = {}
        self._found: dict[Key, Definition] = {}
        counts: dict[Key, int] = {}
        examples: dict[Key, Expr] = {}
        roots = list(expressions(machine, with_passes=False))
        named = uses_in(roots)
        for expr in roots:
            self._count(expr, counts, examples)
        own = {a.name for a in machine.actions} | {p.name for p in _claims(machine)}
        worth = [k for k, n in counts.items() if self._is_worth_a_name(examples[k], n, own)]
        largest_first = sorted(worth, key=lambda k: -_size(examples[k]))
        names = {key: naming.fresh(_name(examples[key], own)) for key in largest_first}
        self.named = {each: naming.fresh(each.name) for each in named}
        """The operator for each value that the spec names. Its body is written out, so they can all come first."""
        for key in reversed(largest_first):
            self._found[key] = Definition(names[key], self._key(examples[key])[1], examples[key])

    @property
    def definitions(self) -> list[Definition]:
        """All of them."""
        return list(self._found.values())

    def use(self, expr: Expr) -> tuple[Definition, tuple[Symbol, ...]] | None:
        """The definition that ``expr`` is an instance of, and its arguments."""
        if not isinstance(expr, (Op, Ite, Quantified)):
            return None
        key, free = self._key(expr)
        found = self._found.get(key)
        return None if found is None else (found, free)

    def _count(self, expr: Expr, counts: dict[Key, int], examples: dict[Key, Expr]) -> None:
        """Count the references to each expression, without descending into a repeated one."""
        todo = [expr]
        while todo:
            each = todo.pop()
            if not isinstance(each, (Op, Ite, Quantified, After)):
                continue
            key, _ = self._key(each)
            counts[key] = counts.get(key, 0) + 1
            if counts[key] == 1:
                examples[key] = each
                todo += reversed(_below(each))

    def _is_worth_a_name(self, expr: Expr, count: int, own: set[str]) -> bool:
        if count < 2 or isinstance(expr, After) or any(isinstance(e, After) for e in walk(expr)):
            return False
        if isinstance(expr, Quantified) and expr.kind in _VALUES:
            return True
        size = _size(expr)
        worth = _WORTH if _helper(expr, own) else 2 * _WORTH
        return size >= _SMALL and size * (count - 1) >= worth

    def _key(self, expr: Expr) -> tuple[Key, tuple[Symbol, ...]]:
        """A key for ``expr`` up to its symbols, and those symbols in order."""
        known = self._keys.get(id(expr))
        if known is None:
            free: dict[int, Symbol] = {}
            known = expr, _key(expr, {}, free), tuple(free.values())
            self._keys[id(expr)] = known
        return known[1], known[2]


def needs_passes(action: Action) -> bool:
    """Whether the writes of ``action`` are written by `Passes`."""
    return bool(action.later_stages or action.is_staged or uses_in(expressions_of(action.updates)))


def expressions(machine: Machine, *, with_passes: bool = True) -> Iterator[Expr]:
    """Every expression of ``machine``, in the order in which they are written."""
    for action in machine.actions:
        yield from (g.condition for g in action.guards)
        if with_passes or not needs_passes(action):
            yield from expressions_of(action.updates)
    for claim in _claims(machine):
        yield from ((claim.condition,) if claim.trigger is None else (claim.trigger, claim.condition))


def _claims(machine: Machine) -> list[Any]:
    return [*machine.properties, *machine.terminals, *machine.initial_constraints]


def _below(expr: Expr) -> Sequence[Expr]:
    """The operands of ``expr``, with chains of one operator flattened."""
    if isinstance(expr, Op) and expr.op in ("&", "|", "+"):
        return operands(expr, expr.op)
    return children(expr)


def _key(expr: Expr, bound: dict[int, int], free: dict[int, Symbol]) -> Key:
    match expr:
        case Const(raw=raw):
            return ("const", expr.type, raw)
        case Symbol(uid=uid):
            if uid in bound:
                return ("bound", bound[uid])
            free.setdefault(uid, expr)
            return ("free", list(free).index(uid))
        case Read(variable=variable, indices=indices):
            return ("read", id(variable), *(_key(i, bound, free) for i in indices))
        case Lookup(table=table, indices=indices):
            return ("lookup", id(table), *(_key(i, bound, free) for i in indices))
        case Let(definition=definition, arguments=arguments):
            return ("let", id(definition), *(_key(each, bound, free) for each in arguments))
        case Quantified(kind=kind, symbols=symbols, body=body):
            inner = bound | {s.uid: len(bound) + i for i, s in enumerate(symbols)}
            domains = tuple(s.domain for s in symbols)
            return (kind, domains, _key(body, inner, free))
        case Op(op=op) if op in ("&", "|"):
            return (op, *(_key(each, bound, free) for each in operands(expr, op)))
        case Op(op=op, args=args):
            return (op, *(_key(each, bound, free) for each in args))
        case _:
            return (type(expr).__name__, *(_key(each, bound, free) for each in children(expr)))


def same(one: Expr, other: Expr) -> bool:
    """Whether both are written alike, with the same symbols."""
    symbols: dict[int, Symbol] = {}
    return _key(one, {}, symbols) == _key(other, {}, symbols)


def _size(expr: Expr) -> int:
    """How many operators, cells and constants it takes to write it down."""
    return sum(1 for _ in _tree(expr))


def _tree(expr: Expr) -> Iterator[Expr]:
    todo = [expr]
    while todo:
        each = todo.pop()
        yield each
        if not isinstance(each, (Read, Lookup, Let)):
            todo += children(each)


def _helper(expr: Expr, own: set[str]) -> str | None:
    """The function that built it, if that is no action or property (``own``) itself."""
    name = _function_at(expr.at)
    return None if name is None or name in own or name.startswith("__") else name.strip("_") or name


def _name(expr: Expr, own: set[str]) -> str:
    """A name from the function that built ``expr``, or from its parts."""
    helper = _helper(expr, own)
    if helper is not None:
        return helper
    read = dict.fromkeys(e.variable.name for e in walk(expr) if isinstance(e, Read))
    kind = expr.kind if isinstance(expr, Quantified) else "value" if expr.type == INT else "condition"
    return "_".join([kind, "of", *list(read)[:3]])


def _function_at(at: Location) -> str | None:
    """The innermost function that line ``at`` is in."""
    found = [f for f in _functions(at.file) if f[1] <= at.line <= f[2]]
    return min(found, key=lambda f: f[2] - f[1])[0] if found else None


@functools.lru_cache(maxsize=64)
def _functions(file: str) -> tuple[tuple[str, int, int], ...]:
    """Name, first and last line of every function in ``file``."""
    try:
        tree = ast.parse("".join(linecache.getlines(file)))
    except SyntaxError:
        return ()
    return tuple(
        (node.name, node.lineno, node.end_lineno or node.lineno)
        for node in ast.walk(tree)
        if isinstance(node, ast.FunctionDef)
    )
