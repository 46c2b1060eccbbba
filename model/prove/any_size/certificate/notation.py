"""Prints a lemma in the syntax of Python, and reads it back. The text is only parsed, never evaluated."""

import ast
import enum
import keyword
import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any, Final

from model.language import Const, Expr, Ite, Lookup, Op, Quantified, Read, Sort, Symbol
from model.language.terms.types import BOOL, INT, EnumType, SortType, Type
from model.language.terms.variables import Parameter, Table, VariableBase
from model.language.terms.walking import conjunction, disjunction, operands
from model.parameters.family.sizes import Family
from model.prove.any_size.certificate.formulas import Inexpressible

_ARITHMETIC: Final = {ast.Add: "+", ast.Sub: "-", ast.Mult: "*", ast.FloorDiv: "//", ast.Mod: "%"}
_COMPARISONS: Final = {ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">="}
_BODIES: Final[Mapping[str, Type]] = {"all": BOOL, "any": BOOL, "count": BOOL, "sum": INT, "min": INT, "max": INT}
# The numbers of a spec have at most 40 bits, and a lemma may have a product of a few.
_MAX_BITS: Final = 256


class NotationError(Exception):
    """The text is no expression about this spec."""


def _unused(name: str, taken: Collection[str]) -> str:
    stem = found = re.sub(r"\W|^(?=\d)", "_", name, flags=re.ASCII)
    number = 1
    while found in taken or keyword.iskeyword(found):
        number += 1
        found = f"{stem}{number}"
    return found


def _type(expr: Expr) -> Type:
    return INT if isinstance(expr.type, EnumType) else expr.type


class Notation:
    """The expressions about one family. Each of its parts has its own name, if that is a free identifier."""

    def __init__(self, family: Family) -> None:
        self.machine: Final = family.machine
        self._parts: Final[dict[str, Any]] = {"bool": bool}
        self._names: Final[dict[object, str]] = {bool: "bool"}
        enums = [variable.domain for variable in self.machine.variables if isinstance(variable.domain, enum.EnumType)]
        for domain in dict.fromkeys([*self.machine.sorts, *enums]):
            self._add(domain, domain.__name__, domain)
        arrays: list[VariableBase | Table[Any]] = [*self.machine.variables, *family.known.parameters.values()]
        arrays += self.machine.tables
        for array in arrays:
            self._add(array.name, array.label if isinstance(array, Parameter) else array.name, array)

    def _add(self, key: object, name: str, part: object) -> None:
        self._names[key] = _unused(name, self._parts)
        self._parts[self._names[key]] = part

    def _named(self, symbols: Sequence[Symbol], outer: Mapping[int, str]) -> dict[int, str]:
        names = dict(outer)
        for symbol in symbols:
            letter = type(symbol).__name__[0].lower() if isinstance(symbol, Sort) else "value"
            names[symbol.uid] = _unused(letter, [*self._parts, *names.values()])
        return names

    # ---- printing

    def text(self, expr: Expr, free: Sequence[Symbol] = ()) -> str:
        """``expr``, whose symbols are bound or ``free``."""
        return self._text(expr, self._named(free, {}))

    def _text(self, expr: Expr, names: Mapping[int, str]) -> str:
        def operand(part: Expr, *, ties: bool = False) -> str:
            is_tighter = _precedence(part) + ties > _precedence(expr)
            return self._text(part, names) if is_tighter else f"({self._text(part, names)})"

        match expr:
            case Const(value=enum.Enum() as member):
                has_name = type(member) in self._names and member.name == _unused(member.name, ())
                return f"{self._names[type(member)]}.{member.name}" if has_name else str(expr.raw)
            case Const():
                return str(expr.value)
            case Symbol():
                return names[expr.uid]
            case Read() | Lookup():
                name = self._names[expr.variable.name if isinstance(expr, Read) else expr.table.name]
                return f"{name}[{', '.join(self._text(i, names) for i in expr.indices)}]" if expr.indices else name
            case Op(op="~"):
                return f"not {operand(expr.args[0])}"
            case Op(op="=>"):
                return f"implies({', '.join(self._text(arg, names) for arg in expr.args)})"
            case Op(op="&" | "|"):
                return (" and " if expr.op == "&" else " or ").join(map(operand, operands(expr, expr.op)))
            case Op(args=(left, right)):
                return f"{operand(left, ties=expr.type == INT)} {expr.op} {operand(right)}"
            case Ite():
                return f"{operand(expr.then)} if {operand(expr.condition)} else {operand(expr.otherwise)}"
            case Quantified():
                inner = self._named(expr.symbols, names)
                domains = {s.uid: self._names.get(s.domain) or self.machine.values(s.domain) for s in expr.symbols}
                loops = " ".join(f"for {inner[uid]} in {domain}" for uid, domain in domains.items())
                return f"{expr.kind}({self._text(expr.body, inner)} {loops})"
        raise Inexpressible(f"a lemma uses {expr!r}")

    # ---- reading

    def parse(self, text: str, wanted: Type = BOOL, free: Sequence[Symbol] = ()) -> Expr:
        """The expression of the type ``wanted``. Raises NotationError."""
        scope = dict(zip(self._named(free, {}).values(), free, strict=True))
        try:
            return self._typed(ast.parse(text, mode="eval").body, wanted, scope)
        except SyntaxError, ValueError:
            raise NotationError("not an expression") from None
        except RecursionError, MemoryError:
            raise NotationError("nested too deeply") from None

    def _typed(self, node: ast.expr, wanted: Type, scope: Mapping[str, Symbol]) -> Expr:
        expr = self._read(node, scope)
        if _type(expr) != wanted:
            raise NotationError(f"expected {wanted}, found {ast.unparse(node):.60}")
        return expr

    def _read(self, node: ast.expr, scope: Mapping[str, Symbol]) -> Expr:
        def typed(wanted: Type, *parts: ast.expr) -> tuple[Expr, ...]:
            return tuple(self._typed(part, wanted, scope) for part in parts)

        match node:
            case ast.Constant(value=int(value)) if value.bit_length() <= _MAX_BITS:
                return Const(value)
            case ast.UnaryOp(op=ast.USub(), operand=ast.Constant(value=int(value))) if value.bit_length() <= _MAX_BITS:
                return Const(-value)
            case ast.Attribute(value=ast.Name(id=name)) if isinstance(self._parts.get(name), enum.EnumType):
                if node.attr in self._parts[name].__members__:
                    return Const(self._parts[name][node.attr])
            case ast.Name(id=name):
                return scope[name] if name in scope else self._cell(name, [], scope)
            case ast.Subscript(value=ast.Name(id=name), slice=index):
                return self._cell(name, index.elts if isinstance(index, ast.Tuple) else [index], scope)
            case ast.UnaryOp(op=ast.Not()):
                return Op("~", BOOL, *typed(BOOL, node.operand))
            case ast.BoolOp():
                parts = typed(BOOL, *node.values)
                return conjunction(parts) if isinstance(node.op, ast.And) else disjunction(parts)
            case ast.BinOp() if type(node.op) in _ARITHMETIC:
                return Op(_ARITHMETIC[type(node.op)], INT, *typed(INT, node.left, node.right))
            case ast.Compare(ops=[sign], comparators=[right]) if type(sign) in _COMPARISONS:
                left = self._read(node.left, scope)
                if left.type != BOOL or isinstance(sign, ast.Eq | ast.NotEq):
                    return Op(_COMPARISONS[type(sign)], BOOL, left, *typed(_type(left), right))
            case ast.IfExp():
                then = self._read(node.body, scope)
                if not isinstance(then.type, SortType):
                    return Ite(self._typed(node.test, BOOL, scope), then, *typed(_type(then), node.orelse))
            case ast.Call(func=ast.Name(id="implies"), args=[_, _], keywords=[]):
                return Op("=>", BOOL, *typed(BOOL, *node.args))
            case ast.Call(func=ast.Name(id=kind), args=[ast.GeneratorExp() as loops], keywords=[]) if kind in _BODIES:
                symbols = tuple(map(self._symbol, loops.generators))
                inner = {**scope, **{symbol.name: symbol for symbol in symbols}}
                return Quantified(kind, symbols, self._typed(loops.elt, _BODIES[kind], inner))
        raise NotationError(f"unsupported term {ast.unparse(node):.60}")

    def _cell(self, name: str, indices: Sequence[ast.expr], scope: Mapping[str, Symbol]) -> Expr:
        part = self._parts.get(name)
        if not isinstance(part, VariableBase | Table):
            raise NotationError(f"the spec has no variable, constant or open parameter {name:.60}")
        if len(indices) != len(part.sorts):
            raise NotationError(f"wrong number of indices for {name}")
        cell = tuple(self._typed(index, SortType(sort), scope) for index, sort in zip(indices, part.sorts, strict=True))
        return Read(part, cell) if isinstance(part, VariableBase) else Lookup(part, cell)

    def _symbol(self, loop: ast.comprehension) -> Symbol:
        match loop.target, loop.iter, loop.ifs:
            case ast.Name(id=name), ast.Name(id=over), [] if isinstance(self._parts.get(over), type):
                domain = self._parts[over]
                return domain(name) if issubclass(domain, Sort) else Symbol(name, self._parts[over])
            case ast.Name(id=name), ast.Call(func=ast.Name(id="range"), args=[start, stop], keywords=[]), []:
                return Symbol(name, range(int(ast.unparse(start)), int(ast.unparse(stop))))
        raise NotationError(f"unsupported loop{ast.unparse(loop):.60}")


def _precedence(expr: Expr) -> int:
    """Greater for what Python binds more tightly."""
    sign = "if" if isinstance(expr, Ite) else expr.op if isinstance(expr, Op) else None
    order = (["if"], ["|"], ["&"], ["~"], _COMPARISONS.values(), ["+", "-"], ["*", "//", "%"])
    return next((level for level, signs in enumerate(order) if sign in signs), len(order))
