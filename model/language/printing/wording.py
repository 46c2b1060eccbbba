"""Formats expressions with element names and minimal parentheses.

`model.explain.query` can parse the result if the names are identifiers, and no value is named by ``let``.
"""

from collections.abc import Mapping

from model.language.machine.machine import Machine
from model.language.terms.expressions import After, Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.types import BOOL, EnumType
from model.language.terms.variables import BooleanTable
from model.language.terms.walking import free_symbols, unused_name

_STRENGTH = {
    "|": 1,
    "&": 2,
    "~": 3,
    **dict.fromkeys(("==", "!=", "<", "<=", ">", ">="), 4),
    "+": 5,
    "-": 5,
    **dict.fromkeys(("*", "//", "%"), 6),
}
_WORDS = {"|": "or", "&": "and"}
COMPARISON = 4
ATOM = 8


class Wording:
    """Formats the expressions of one machine."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._bound: dict[int, str] = {}
        """The names of the open quantifiers' symbols, by uid. Generated quantifiers reuse a name."""

    def text(self, expr: Expr, env: Mapping[int, int]) -> str:
        """``expr`` with the values of the symbols in ``env`` (raw, by uid); other symbols by their names."""
        return self._text(expr, env)[0]

    def value(self, expr: Expr, raw: int) -> int | bool | str:
        """``raw`` as a value of the type of ``expr``."""
        if isinstance(expr.type, EnumType):
            return expr.type.members[raw].name
        return bool(raw) if expr.type == BOOL else raw

    def _text(self, expr: Expr, env: Mapping[int, int]) -> tuple[str, int]:
        """The text and its precedence."""
        match expr:
            case Const(value=value):
                shown = getattr(value, "name", None) or (str(value).lower() if isinstance(value, bool) else str(value))
                return str(shown), ATOM
            case Symbol(uid=uid, name=name, domain=domain):
                return (self._machine.show(domain, env[uid]) if uid in env else self._bound.get(uid, name)), ATOM
            case Read(variable=variable, indices=indices):
                return self._indexed(variable.label, indices, env), ATOM
            case Lookup(table=table, indices=indices):
                return self._indexed(table.name, indices, env), ATOM
            case Op(op="==", args=(Lookup(table=BooleanTable()) as entry, Const(raw=1))):
                return self._text(entry, env)
            case Let(definition=definition, arguments=arguments):
                if definition.stage is not None:
                    return f"afterwards({self.text(expr.body, env)})", ATOM
                if definition.is_encoding:
                    return self._text(expr.body, env)
                return self._indexed(definition.label or definition.name, arguments, env), ATOM
            case After(body=body):
                return f"after({self.text(body, env)})", ATOM
            case Ite() if word := extreme(expr):
                return f"{word}({', '.join(self.text(value, env) for value in _candidates(expr))})", ATOM
            case Ite(condition=c, then=t, otherwise=e):
                return f"ite({', '.join(self.text(x, env) for x in (c, t, e))})", ATOM
            case Op(op="=>", args=args):
                return f"implies({', '.join(self.text(x, env) for x in args)})", ATOM
            case Op(op="~", args=(arg,)):
                return f"not {self._within(arg, env, COMPARISON)}", _STRENGTH["~"]
            case Op(op=op, args=(left, right)):
                strength = _STRENGTH[op]
                # A comparison of a comparison would read as a chain.
                first = self._within(left, env, strength + (strength == COMPARISON))
                return f"{first} {_WORDS.get(op, op)} {self._within(right, env, strength + 1)}", strength
            case Quantified(kind=kind, symbols=symbols):
                outer, self._bound = self._bound, dict(self._bound)
                visible = self._visible_names(expr, env)
                for symbol in symbols:
                    self._bound[symbol.uid] = unused_name(symbol.name, {*visible, *self._bound.values()})
                loops = " ".join(f"for {self._bound[s.uid]} in {self._domain(s)}" for s in symbols)
                body, condition = self._filtered(expr)
                if condition is not None:
                    loops += f" if {self.text(condition, env)}"
                text, self._bound = self.text(body, env), outer
                return f"{kind}({text} {loops})", ATOM
        raise TypeError(f"not an expression: {expr!r}")

    def _filtered(self, expr: Quantified) -> tuple[Expr, Expr | None]:
        """The body of ``expr``, and a condition to write after its loops, as in ``sum(x for a in App if c)``."""
        return expr.body, None

    def _visible_names(self, expr: Expr, env: Mapping[int, int]) -> set[str]:
        """The names of the parameters that ``expr`` mentions. A helper's quantifier may use the same ones."""
        return {symbol.name for symbol in free_symbols(expr) if symbol.uid not in env and symbol.uid not in self._bound}

    def _within(self, expr: Expr, env: Mapping[int, int], strength: int) -> str:
        text, own = self._text(expr, env)
        return text if own >= strength else f"({text})"

    def _indexed(self, name: str, indices: tuple[Expr, ...], env: Mapping[int, int]) -> str:
        return name + (f"[{', '.join(self.text(i, env) for i in indices)}]" if indices else "")

    def _domain(self, symbol: Symbol) -> str:
        domain = symbol.domain
        return f"{domain.start}..{domain.stop - 1}" if isinstance(domain, range) else domain.__name__


def extreme(expr: Expr) -> str | None:
    """Return "min" or "max" if ``expr`` chooses one of the two values that it compares, as ``min_`` and ``max_`` do."""
    match expr:
        case Ite(condition=Op(op="<" | ">" as op, args=(left, right))) if left is expr.then and right is expr.otherwise:
            return "min" if op == "<" else "max"
    return None


def _candidates(expr: Ite) -> list[Expr]:
    """Return the values that one call of ``min_`` or ``max_`` was given."""
    found = []
    for part in (expr.then, expr.otherwise):
        if isinstance(part, Ite) and part.origin is expr.origin and extreme(part) == extreme(expr):
            found += _candidates(part)
        else:
            found.append(part)
    return found
