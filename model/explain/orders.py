"""Says why one element goes before another: ``job2 goes before job1 by age (0 against 1), after a tie in prio``.

It reads the keys from the condition that `ranking` has built, because a variation may have changed that since.
"""

import ast
import math
import operator
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from fractions import Fraction

from model.explain.naming import Naming, source_at
from model.language import Const, Expr, Ite, Op, Share
from model.language.terms.expressions import Let
from model.language.terms.types import INT
from model.language.terms.walking import free_symbols
from model.language.vocabulary.shares import ShareComparison
from model.results.trace import show
from model.semantics import Environment, Semantics

Evaluate = Callable[[Expr, Environment], int]


@dataclass(frozen=True, slots=True, eq=False)
class Key:
    """One part of a key, with its ``values`` for two elements. ``expr`` compares them."""

    name: str
    values: tuple[str, ...]
    expr: Expr


@dataclass(frozen=True, slots=True, eq=False)
class Order:
    """``first`` goes before ``second`` by the key that is ``deciding``, if there is one."""

    first: str
    second: str
    ties: tuple[Key, ...]
    deciding: Key | None

    @property
    def is_by_key(self) -> bool:
        """Whether the spec has given a key, so that more than the numbers of the elements has counted."""
        return bool(self.ties or (self.deciding and self.deciding.values))

    def __str__(self) -> str:
        ties = " and ".join(f"{key.name} (both {key.values[0]})" for key in self.ties)
        if self.deciding is None:
            return f"{self.first} ties with {self.second}" + (f" in {ties}" if ties else "")
        values = f" ({' against '.join(self.deciding.values)})" if self.deciding.values else ""
        text = f"{self.first} goes before {self.second} by {self.deciding.name}{values}"
        return f"{text}, after a tie in {ties}" if ties else text


class Orders:
    """Compares elements and shares in the state that ``value`` reads."""

    def __init__(self, semantics: Semantics, naming: Naming, value: Evaluate) -> None:
        self._semantics, self._naming, self._value = semantics, naming, value

    def between(self, is_no_worse: Expr, element: Expr, rival: Expr, env: Environment) -> Order | None:
        """Return the order of two elements, or None if the rival is no candidate."""
        match is_no_worse:
            case Op(op="|", args=(Op(op="~") as is_no_candidate, keys)):
                if self._value(is_no_candidate, env):
                    return None
                is_no_worse = keys
        first, second = (element, rival) if self._value(is_no_worse, env) else (rival, element)
        names = self._naming.text(first, env), self._naming.text(second, env)
        ties: list[Key] = []
        for comparison in _comparisons(is_no_worse):
            if (key := self._key(comparison, first is rival, rival, env)) is None:
                continue
            if len(set(key.values)) != 1:
                return Order(*names, tuple(ties), key)
            ties.append(key)
        return Order(*names, tuple(ties), None)

    def share(self, share: Share, env: Environment) -> Fraction | float:
        """Return the value of a share. Only an infinite one is a float."""
        cases = ((ratio, env | inner) for ratio in share.ratios for inner in self._semantics.bindings(ratio.symbols))
        pairs = [(self._value(ratio.amount, case), self._value(ratio.total, case)) for ratio, case in cases]
        greatest = max(math.inf if amount and not total else Fraction(amount, total or 1) for amount, total in pairs)
        return -greatest if share.is_negated else greatest

    def value_text(self, part: Share | Expr, env: Environment) -> str:
        """Return the value of a share or of an expression."""
        if isinstance(part, Share):
            return str(self.share(part, env)).replace("inf", "infinite")
        return show(self._naming.value(part, self._value(part, env)))

    def _key(self, comparison: Op, is_rival_first: bool, rival: Expr, env: Environment) -> Key | None:
        """Return None for a key that is the same for all elements, as one is that a parameter has switched off."""
        if not isinstance(comparison, ShareComparison) and comparison.args[0].type != INT:
            return Key("its number", (), comparison)
        sides: list[Share | Expr]
        if isinstance(comparison, ShareComparison):
            sides = list(comparison.shares)
        else:
            sides = [_unwrapped(side, comparison) for side in comparison.args]
        rivals = [any(symbol is rival for symbol in _symbols(side)) for side in sides]
        if not any(rivals):
            return None
        node = _source_of_key(sides[0], comparison)
        # The text says who goes first, so ``-prio[j]`` reads better as prio. A sign within a helper belongs to it.
        while isinstance(node, ast.UnaryOp):
            operands = [operand for operand in map(_without_sign, sides) if operand is not None]
            if len(operands) < len(sides):
                break
            node, sides = node.operand, operands
        if rivals[0] != is_rival_first:
            sides.reverse()
        return Key(_name(node), tuple(self.value_text(side, env) for side in sides), comparison)


def _source_of_key(key: Share | Expr, comparison: Op) -> ast.expr | None:
    """Find ``key`` in the key's function, which is the outermost call that has ended when the keys are compared."""
    if key.origin is None:
        return None
    around = list(comparison.origin.call.stack()) if comparison.origin else []
    frames = zip(key.origin.call.stack(), key.origin.stack(), strict=True)
    places = [place for call, place in frames if call not in around]
    return source_at(*places[-1]) if places else None


def _without_sign(key: Share | Expr) -> Share | Expr | None:
    match key:
        case Share():
            return -key
        case Op(op="-", args=(Const(raw=0), operand)) | Op(op="~", args=(operand,)):
            return operand
    return None


def _name(node: ast.expr | None) -> str:
    """Name a part of a key by its source, as in ``prio`` for ``prio[w]``."""
    match node:
        case ast.Call(func=ast.Name(id=name)) if name in ("ite", "share", "dominant") or name.endswith("_"):
            return ast.unparse(node)  # a word of the language says nothing by itself
        case ast.Call(func=named) | ast.Subscript(value=named):
            return ast.unparse(named)
    return "the key" if node is None else ast.unparse(node)


def _symbols(side: Share | Expr) -> Iterator[Expr]:
    parts = (
        [part for ratio in side.ratios for part in (ratio.amount, ratio.total)] if isinstance(side, Share) else [side]
    )
    return (symbol for part in parts for symbol in free_symbols(part))


def _comparisons(is_no_worse: Expr) -> Iterator[Op]:
    """Undo the encoding of a tuple of keys, ``(a < b) | ((a <= b) & rest)``."""
    while True:
        match is_no_worse:
            case Op(op="|", args=(Op() as is_better, Op(op="&", args=(_, rest)))):
                yield is_better
                is_no_worse = rest
            case ShareComparison() | Op(op="<="):
                yield is_no_worse
                return
            case _:
                return


def _unwrapped(key: Expr, comparison: Op) -> Expr:
    """Undo the encoding of a key: its definition, and the number that stands for a condition."""
    match key:
        case Let(definition=definition, arguments=arguments) if definition.is_encoding and definition.name == "key":
            is_as_built = all(map(operator.is_, arguments, definition.parameters, strict=False))
            return _unwrapped(definition.body, comparison) if is_as_built else key
        case Ite(condition=condition, then=Const(raw=1), otherwise=Const(raw=0)) if key.origin is comparison.origin:
            return _unwrapped(condition, comparison)
    return key
