"""Prints the writes of an action as Python source, for `describe`.

A machine holds a flat list of writes (`Update`). Each knows its condition, the variables of the plain ``for`` loops
around it (its ``binders``), and its stage. A *stage* is a part of an action that sees the writes before it: an
``in_order`` loop, or what follows such a loop or ``then()``. So printing groups the list by stage, and then by loop::

    for j in Job:
        with when(runs[j]):
            used.next -= size[j]

Within a stage all writes read the state before it, but the language refuses a read that stands after a write of the
same variable. Such a read is *hoisted*: it is printed earlier, and saved. So a swap comes out as::

    before = x.now
    x.next = y
    y.next = before

Stored files have hashes of this text, so no character of it may change.
"""

import itertools
from collections.abc import Iterable, Iterator

from model.language.printing.source.expressions import ExpressionPrinter
from model.language.printing.source.names import INDENT, Locals, Names, fresh
from model.language.terms.expressions import Const, Expr, Let, Op, Quantified, Read, Symbol
from model.language.terms.tracing import Stage, Update
from model.language.terms.walking import children, free_symbols, walk

type _Hoisted = dict[int, list[Expr]]
"""The reads to hoist, by the ``id`` of their write."""


class WritePrinter:
    """Its methods yield lines. ``scope`` has the local names at that place."""

    def __init__(self, names: Names, expressions: ExpressionPrinter) -> None:
        self._names = names
        self._expressions = expressions

    def lines(self, writes: Iterable[Update], scope: Locals) -> Iterator[str]:
        """Yield the writes, one stage after the other. Those before the first stage have the stage None."""
        previous: Stage | None = None
        for stage, group in itertools.groupby(writes, lambda update: update.stage):
            updates = list(group)
            inner = dict(scope)
            if stage is not None:
                for symbol in stage.bound:
                    inner[symbol.uid] = self._names.for_bound(symbol, inner)
                yield from self._opening(stage, previous, inner)
            indent = INDENT if stage is not None and stage.symbols else ""
            lines = self._loops(updates, _reads_to_hoist(updates), 0, inner)
            yield from (indent + line for line in lines)
            previous = stage

    def _opening(self, stage: Stage, previous: Stage | None, scope: Locals) -> Iterator[str]:
        """Yield the lines that begin ``stage``.

        ``stage.symbols`` are the variables of the ``in_order`` loops around it. Loops are never printed nested: each
        stage gets one loop over all its symbols, and a comment names those that it shares with the stage before.
        """
        previous_uids = set() if previous is None else {symbol.uid for symbol in previous.symbols}
        continued = [scope[symbol.uid] for symbol in stage.symbols if symbol.uid in previous_uids]
        if continued:
            yield f"# in the same pass of {', '.join(continued)}"
        # If the order of a loop depends on the state, a *pick* says which element has the turn.
        for pick in stage.picks:
            yield f"# where {self._expressions.bare(pick.has_turn, scope)}"
        if stage.symbols:
            targets = [scope[symbol.uid] for symbol in stage.symbols]
            domains = [self._names.domain(symbol.domain) for symbol in stage.symbols]
            yield f"for {', '.join(targets)} in in_order({', '.join(domains)}):"
        elif not previous_uids:
            # No printed loop separates this stage from the one before, so an empty loop does.
            yield from ("for _ in in_order(range(1)):", f"{INDENT}pass")

    def _loops(self, updates: list[Update], hoisted: _Hoisted, depth: int, scope: Locals) -> Iterator[str]:
        """Yield ``updates``, which share their first ``depth`` plain loops. Those are open already."""
        scope = dict(scope)
        for read in _hoistable_here(updates, hoisted, depth):
            if id(read) not in scope:
                name = fresh("before", {*self._names.taken, *scope.values()})
                # For a variable without indices, ``before = x`` would only be another name for x.
                now = ".now" if isinstance(read, Read) and not read.indices else ""
                yield f"{name} = {self._expressions.bare(read, scope)}{now}"
                scope[id(read)] = name

        def next_loop(update: Update) -> int | None:
            return update.binders[depth].uid if len(update.binders) > depth else None

        for loop, group in itertools.groupby(updates, next_loop):
            neighbours = list(group)
            if loop is None:
                for update in neighbours:
                    yield from self._write(update, scope)
            else:
                binder = neighbours[0].binders[depth]
                inner = {**scope, binder.uid: self._names.for_bound(binder, scope)}
                yield f"for {inner[binder.uid]} in {self._names.classes[type(binder)]}:"
                yield from (INDENT + line for line in self._loops(neighbours, hoisted, depth + 1, inner))

    def _write(self, update: Update, scope: Locals) -> Iterator[str]:
        """Yield one write, under ``when`` if it has a condition. Adding a negative amount is printed as ``-=``."""
        indent = ""
        is_unconditional = isinstance(update.condition, Const) and update.condition.raw
        if not is_unconditional:
            yield f"with when({self._expressions.bare(update.condition, scope)}):"
            indent = INDENT
        target = self._names.of_array(update.variable)
        indices = [scope[index.uid] for index in update.indices if isinstance(index, Symbol)]
        target += f"[{', '.join(indices)}]" if update.indices else ".next"
        value = update.value
        sign = "+=" if update.adds else "="
        match value:
            case Const(value=int(amount)) if update.adds and amount < 0:
                value, sign = Const(-amount), "-="
            case Op(op="-", args=(Const(raw=0), amount)) if update.adds:
                value, sign = amount, "-="
        yield f"{indent}{target} {sign} {self._expressions.bare(value, scope)}"


def _reads_to_hoist(updates: Iterable[Update]) -> _Hoisted:
    """Find, for each update, its reads of variables that earlier updates write."""
    written: set[int] = set()
    result: _Hoisted = {}
    for update in updates:
        result[id(update)] = [*_parts_reading(update.condition, written), *_parts_reading(update.value, written)]
        written.add(id(update.variable))
    return result


def _parts_reading(expr: Expr, written: set[int]) -> Iterator[Expr]:
    """Yield the smallest parts of ``expr`` that read ``written`` variables and can stand outside every quantifier."""
    if not any(isinstance(part, Read) and id(part.variable) in written for part in walk(expr)):
        return
    if isinstance(expr, Read | Quantified | Let):
        yield expr
    else:
        for child in children(expr):
            yield from _parts_reading(child, written)


def _hoistable_here(updates: list[Update], hoisted: _Hoisted, depth: int) -> Iterator[Expr]:
    """Yield the reads that need no variable of a loop which is not open yet."""
    not_yet_bound = {symbol.uid for update in updates for symbol in update.binders[depth:]}
    for update in updates:
        for read in hoisted[id(update)]:
            if not any(symbol.uid in not_yet_bound for symbol in free_symbols(read)):
                yield read
