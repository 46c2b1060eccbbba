"""Reads off the form of a few conditions what else must hold. It may miss a consequence, but never invents one.

After ``if not sizes: return``, the call ``min(sizes)`` cannot fail, and so needs no check. See `demands`.
"""

from collections.abc import Iterable

from model.language.terms.expressions import Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.partial import Definedness, Demand, Partial
from model.language.terms.tracing import Stage
from model.language.terms.walking import children

type Literal = tuple[Expr, bool]
"""A condition, and whether it is true or false."""


class Shapes:
    """Numbers expressions such that two have one number only if they always have the same value."""

    def __init__(self) -> None:
        self._numbers: dict[object, int] = {}
        self._known: dict[object, tuple[Expr, int]] = {}  # holding an expression keeps its identity unique

    def of(self, expr: Expr, stage: Stage | None = None, bound: tuple[int, ...] = ()) -> int:
        """Return the number of ``expr``. A symbol whose uid is in ``bound`` counts by its place there."""
        stage = expr.stage or stage
        key = id(expr), stage, bound
        if key not in self._known:
            self._known[key] = expr, self._numbers.setdefault(self._shape(expr, stage, bound), len(self._numbers))
        return self._known[key][1]

    def _shape(self, expr: Expr, stage: Stage | None, bound: tuple[int, ...]) -> object:
        def parts(operands: Iterable[Expr]) -> tuple[int, ...]:
            return tuple(self.of(operand, stage, bound) for operand in operands)

        match expr:
            case Symbol(uid=uid):
                return ("bound", bound.index(uid)) if uid in bound else ("free", uid)
            case Const(raw=raw):
                return "literal", raw
            case Read(variable=variable):
                return id(variable), stage, parts(expr.indices)
            case Lookup(table=table):
                return id(table), parts(expr.indices)
            case Quantified(symbols=symbols):
                body = self.of(expr.body, stage, (*(symbol.uid for symbol in symbols), *bound))
                return expr.kind, tuple(symbol.domain for symbol in symbols), body
            case Let(definition=definition) if definition.stage is None:
                body = self.of(definition.body, stage, tuple(symbol.uid for symbol in definition.parameters))
                return "let", body, parts(expr.arguments)
            case Let():
                return id(expr)
            case Op(op=op):
                return op, parts(expr.args)
        return type(expr), parts(children(expr))


class Facts:
    """What is known at one point of a body."""

    def __init__(self, shapes: Shapes, known: Iterable[Literal]) -> None:
        self._shapes = shapes
        self._known: set[tuple[object, bool]] = set()
        self._answers: dict[tuple[object, bool], bool] = {}
        for condition, truth in known:
            self._assume(condition, truth)

    def _key(self, condition: Expr, truth: bool) -> tuple[object, bool]:
        if isinstance(condition, Op) and condition.op in ("==", "!="):
            operands = frozenset(self._shapes.of(operand, condition.stage) for operand in condition.args)
            return operands, truth == (condition.op == "==")
        return self._shapes.of(condition), truth

    def _assume(self, condition: Expr, truth: bool) -> None:
        if (key := self._key(condition, truth)) in self._known:
            return
        self._known.add(key)
        self._answers.clear()
        parts, needs_all = _split(condition, truth)
        if not needs_all:
            parts = [(part, value) for part, value in parts if not self.holds(part, not value)]
        if needs_all or len(parts) == 1:
            for part, value in parts:
                self._assume(part, value)

    def holds(self, condition: Expr, truth: bool = True) -> bool:
        """Return whether ``condition`` is known to have the value ``truth``."""
        if isinstance(condition, Const):
            return bool(condition.raw) == truth
        if (key := self._key(condition, truth)) in self._known:
            return True
        if key not in self._answers:
            parts, needs_all = _split(condition, truth)
            results = (self.holds(part, value) for part, value in parts)
            self._answers[key] = all(results) if needs_all else any(results)
        return self._answers[key]

    def evaluation_needs(self, root: Expr, condition: Expr, definedness: Definedness) -> bool:
        """Return whether ``root`` is undefined wherever these facts hold and ``condition`` does not."""
        todo, seen = [root], set()
        while todo:
            expr = todo.pop()
            if id(expr) in seen or definedness.of(expr) is None:
                continue
            seen.add(id(expr))
            if isinstance(expr, Partial) and Facts(self._shapes, [(expr.condition, True)]).holds(condition):
                return True
            todo += self._evaluated(expr)
        return False

    def _evaluated(self, expr: Expr) -> Iterable[Expr]:
        """Return the operands that engines are known to evaluate."""
        match expr:
            case Demand():
                return ()
            case Partial(condition=condition, then=then):
                return condition, then
            case Ite(condition=condition):
                branches = ((expr.then, True), (expr.otherwise, False))
                return condition, *(branch for branch, truth in branches if self.holds(condition, truth))
            case Op(op="&" | "=>" | "|" as op, args=(left, _)):
                return expr.args if self.holds(left, op != "|") else (left,)
            case Let():
                return (expr.definition.body,) if _is_name(expr) else ()
            case Op() | Quantified():
                return children(expr)
        return ()


def _is_name(use: Let) -> bool:
    """Whether ``use`` means just what the body of its definition does."""
    definition = use.definition
    has_own_symbols = list(map(id, use.arguments)) == list(map(id, definition.parameters))
    return has_own_symbols and definition.stage is None and definition.body.stage is not None


def _split(condition: Expr, truth: bool) -> tuple[list[Literal], bool]:
    """Return the literals that this one is made of, and whether it means all of them, or any."""
    match condition:
        case Op(op="~", args=(operand,)):
            return [(operand, not truth)], True
        case Op(op="&" | "|" as op, args=operands):
            return [(operand, truth) for operand in operands], truth == (op == "&")
        case Let() if _is_name(condition):
            return [(condition.definition.body, truth)], True
    return [], False
