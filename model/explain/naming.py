"""Prints an expression for a reader who has not seen the spec, in the names that its author has chosen.

A listing must be exact, so it expands a helper that is given a lambda. Here a helper always keeps its name, a
parameter is no bare number, and ``nominal[home[job1], cpu]`` becomes ``nominal[queue2, cpu]``.
"""

import ast
import operator
from collections.abc import Mapping
from types import CodeType, FunctionType
from typing import Final

from model.explain.edits import Edits
from model.language import Const, Expr, Ite, Lookup, Machine, Op, Quantified, Read, Share, Symbol
from model.language.printing.helpers import HelperWording, is_opaque, not_passed
from model.language.printing.wording import ATOM
from model.language.python.origins import Call, Site
from model.language.python.source import source_of
from model.language.terms.amendments import OLD
from model.language.terms.definitions import Definition
from model.language.terms.expressions import Let
from model.language.terms.indexing import ComputedElement, bound_symbol
from model.language.terms.types import INT
from model.language.terms.walking import children, free_symbols
from model.semantics import Semantics

_MAX_LAMBDA: Final = 30
"""Characters. A longer one would hide the call that it stands in."""
_MAX_CHARACTERS: Final = 200
_ARITHMETIC: Final = {ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul}
_ORDERINGS: Final = {ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">="}
_SUM: Final = 5
"""The precedence of ``+``, which is the least that the source of a number can have."""


class Naming(HelperWording):
    """The wording of explanations. It collects the ``parameters`` of the spec that it has named."""

    def __init__(self, semantics: Semantics, base: Machine | None = None) -> None:
        super().__init__(semantics.machine, constructs=True, functions=True)
        self._semantics = semantics
        self._reads: dict[int, tuple[Expr, bool]] = {}
        self._numbers: dict[int, tuple[ast.expr, dict[str, int]]] = {}
        self._names_numbers = True
        self._scalars = {variable.label for variable in semantics.machine.variables if not variable.sorts}
        """A parameter of such a name would read as that variable."""
        self.parameters: Final[dict[str, int]] = {}
        self.edits: Final = Edits(semantics.machine, base)

    def short(self, expr: Expr, env: Mapping[int, int]) -> str:
        """Return the text of ``expr``, within a few lines."""
        text = self.text(expr, env)
        return text if len(text) <= _MAX_CHARACTERS else f"{text[:_MAX_CHARACTERS]}..."

    def with_numbers(self, expr: Expr, env: Mapping[int, int]) -> str:
        """Return the text of ``expr`` with the value of each parameter in place of its name, as in a listing."""
        self._names_numbers = False
        text = self.short(expr, env)
        self._names_numbers = True
        return text

    def negated(self, condition: Expr, env: Mapping[int, int]) -> str:
        """Return the text of the opposite of ``condition``."""
        if isinstance(condition, Op) and condition.op == "~" and not self.is_named(condition):
            return self.short(condition.args[0], env)
        text = self.short(condition, env)
        return f"not {text}" if self._text(condition, env)[1] == ATOM else f"not ({text})"

    def reads_state(self, expr: Expr) -> bool:
        """Return whether ``expr`` depends on more than constants."""
        if id(expr) not in self._reads:
            found, todo, seen = False, [expr], set()
            while todo and not found:
                if id(part := todo.pop()) not in seen:
                    seen.add(id(part))
                    found = isinstance(part, Read)
                    todo += children(part)
            self._reads[id(expr)] = expr, found
        return self._reads[id(expr)][1]

    def helper_name(self, expr: Expr) -> str:
        """Return the name that a helper or ``let`` has given to ``expr``, or nothing."""
        if isinstance(expr, Let) and _has_users_name(expr.definition):
            return expr.definition.label or expr.definition.name
        return call.code.co_name if (call := self._helpers.get(id(expr))) else ""

    def operands(self, expr: Op, env: Mapping[int, int]) -> list[str]:
        """Return the text of each side of a comparison. Its value stands beside it, so it is not collected."""
        self._name_numbers(expr)
        sources = [self._numbers.get(id(side), (None,))[0] for side in expr.args]
        if isinstance(expr.args[1], Const) and sources[1] is None:
            limit = _local_limit(expr)
            sources[1] = None if limit is None or limit.id in self._scalars else limit
        return [
            source.id if isinstance(source, ast.Name) else self.short(side, env)
            for side, source in zip(expr.args, sources, strict=True)
        ]

    def expanded(self, expr: Expr, env: Mapping[int, int]) -> str:
        """Return the body of the helper whose result is ``expr``."""
        outer, self._defined = self._defined, expr
        text = self.short(expr, env)
        self._defined = outer
        return text

    def share_text(self, share: Share, user: Site | None, env: Mapping[int, int]) -> str:
        """Return the call of the helper that has built a share for ``user``, or nothing if there is none."""
        running = list(user.call.stack()) if user else []
        calls = share.origin.call.stack() if share.origin else ()
        helpers = [call for call in calls if call.is_helper and call not in running and self._can_show(call)]
        return self._call_text(helpers[-1], share.ratios[0].amount, env) if helpers else ""

    def _can_show(self, call: Call) -> bool:
        return not call.code.co_name.startswith("__") and call.has_its_arguments

    def _text(self, expr: Expr, env: Mapping[int, int]) -> tuple[str, int]:
        if self._names_numbers and isinstance(expr, Const) and id(expr) in self._numbers:
            source, named = self._numbers[id(expr)]
            self.parameters.update(named)
            return ast.unparse(source), _SUM if isinstance(source, ast.BinOp) else ATOM
        if isinstance(expr, Let) and _has_users_name(expr.definition) and not expr.definition.is_generated:
            return self._indexed(expr.definition.label or expr.definition.name, expr.arguments, env), ATOM
        if expr is not self._defined and (call := self._helpers.get(id(expr))) is not None:
            return self._call_text(call, expr, env), ATOM
        if (cell := self._selected_cell(expr, env)) is not None:
            return cell, ATOM
        match expr:
            case Op(op="-", args=(Const(raw=0), operand)):
                return f"-{self._within(operand, env, ATOM)}", _SUM
            case Op() | Ite():
                self._name_numbers(expr)
        return super()._text(expr, env)

    def _call_text(self, call: Call, result: Expr, env: Mapping[int, int]) -> str:
        """Show the arguments that the caller has written, and then the other elements that the result depends on."""
        # `replace_helper` adds the helper as it was, which no caller writes.
        names = [name for name, value in call.arguments.items() if not (name == OLD and callable(value))]
        node = source_at(call.caller.code, call.offset) if call.caller else None
        if isinstance(node, ast.Call) and names[:1] != ["self"] and not any(_is_starred(arg) for arg in node.args):
            names = names[: len(node.args)] + [keyword.arg for keyword in node.keywords if keyword.arg in names]
        given = [self._argument(call.arguments[name], result, env) for name in names] + self._rest(call)
        shown = {symbol.uid for name in names for symbol in self._symbols_in(call.arguments[name])}
        given += [self.text(symbol, env) for symbol in not_passed(call, result) if symbol.uid not in shown]
        return f"{call.code.co_name}({', '.join(filter(None, given))})"

    def _symbols_in(self, value: object) -> list[Symbol]:
        """Return the elements that the text of a function or a container shows."""
        if isinstance(value, tuple | list | dict):
            items = value.values() if isinstance(value, dict) else value
            return [symbol for item in items for symbol in self._symbols_in(item)]
        if isinstance(value, FunctionType) and (made := _maker(value)):
            return [symbol for held in made[1] for symbol in self._symbols_in(held)]
        return [value] if isinstance(value, Symbol) else []

    def _argument(self, value: object, result: Expr, env: Mapping[int, int]) -> str:
        if isinstance(value, FunctionType) and value.__name__ == "<lambda>":
            if made := _maker(value):
                return f"{made[0]}({', '.join(filter(None, (self._argument(held, result, env) for held in made[1])))})"
            source = source_of(value.__code__)
            text = ast.unparse(node) if source and (node := source.function(value.__code__)) else "..."
            return text if len(text) <= _MAX_LAMBDA else "..."
        if isinstance(value, dict) and is_opaque(value):
            return "{" + ", ".join(f"{key}: {self._argument(item, result, env)}" for key, item in value.items()) + "}"
        if isinstance(value, tuple | list) and is_opaque(value):
            items = ", ".join(self._argument(item, result, env) for item in value)
            return f"({items})" if isinstance(value, tuple) else f"[{items}]"
        if isinstance(value, ComputedElement):
            symbol = bound_symbol(value._sort)
            if (bound := self._only_case(value._holds(symbol), (symbol,), env)) is not None:
                return self.text(symbol, bound)
        return super()._argument(value, result, env)

    def _selected_cell(self, expr: Expr, env: Mapping[int, int]) -> str | None:
        """Undo the encoding of an index that constants decide, such as ``quota[home[j]]``; see `Selection.read`."""
        match expr:
            case Quantified(kind="sum", body=Ite(condition=selected, then=Read() | Lookup() as cell)):
                pass
            case Quantified(kind="any", body=Op(op="&", args=(selected, Read() as cell))):
                pass
            case _:
                return None
        if not self.is_construct(expr) or not isinstance(_node_of(expr.origin), ast.Subscript):
            return None
        if (bound := self._only_case(selected, expr.symbols, env)) is None:
            return None
        return self._indexed(cell.variable.label if isinstance(cell, Read) else cell.table.name, cell.indices, bound)

    def _only_case(self, condition: Expr, symbols: tuple[Symbol, ...], env: Mapping[int, int]) -> dict[int, int] | None:
        """Return ``env`` with the values of ``symbols`` that satisfy a condition on constants."""
        known = frozenset({*env, *(symbol.uid for symbol in symbols)})
        if self.reads_state(condition) or next(free_symbols(condition, known), None) is not None:
            return None
        cases = ({**env, **inner} for inner in self._semantics.bindings(symbols))
        return next((case for case in cases if self._semantics.evaluate(condition, (), case)), None)

    def _name_numbers(self, expr: Op | Ite) -> None:
        """Remember the source of each operand that is a number, if names in it give exactly that number."""
        numbers = [operand for operand in children(expr) if isinstance(operand, Const) and operand.type == INT]
        match _node_of(expr.origin) if numbers else None:
            case ast.Compare(left=left, comparators=[right]) | ast.BinOp(left=left, right=right):
                sides = [left, right]
            case ast.Call(args=sides):
                pass
            case _:
                return
        assert expr.origin is not None
        for side in sides:
            named: dict[str, int] = {}
            found = self._number(side, expr.origin.call, named)
            equal = [number for number in numbers if found and number.raw == found[0]]
            if found and named and len(equal) == 1:
                self._numbers[id(equal[0])] = found[1], named

    def _number(self, node: ast.expr, call: Call, named: dict[str, int]) -> tuple[int, ast.expr] | None:
        """Return the value of arithmetic on parameters, and its source in their names. Add those to ``named``."""
        match node:
            case ast.Constant(value=int(literal)):
                return literal, node
            case ast.BinOp(left=left, op=op, right=right) if type(op) in _ARITHMETIC:
                first, second = self._number(left, call, named), self._number(right, call, named)
                if first and second:
                    return _ARITHMETIC[type(op)](first[0], second[0]), ast.BinOp(first[1], op, second[1])
            case ast.Name(id=name) if name in call.arguments:
                passed = _passed_as(name, call)
                return self._number(passed, call.caller, named) if passed and call.caller else None
            case ast.Name(id=name) | ast.Attribute(attr=name):
                is_global = isinstance(node, ast.Name) and name in call.code.co_names
                value = call.globals.get(name) if is_global else self._machine.parameters.get(name)
                if type(value) is int and name not in self._scalars:
                    named[name] = value
                    return value, ast.Name(name)
        return None


def source_at(code: CodeType, offset: int) -> ast.expr | None:
    """Return the expression that the instruction at ``offset`` evaluates, if the source is known."""
    source = source_of(code)
    return None if source is None else source.expression(code, offset)


def _node_of(site: Site | None) -> ast.expr | None:
    return None if site is None else source_at(site.call.code, site.offset)


def _local_limit(comparison: Op) -> ast.Name | None:
    """Return the local name of a limit, as in ``used() <= room``. Python would have reflected ``room >= used()``."""
    site = comparison.origin
    match _node_of(site):
        case ast.Compare(ops=[op], comparators=[ast.Name() as limit]) if _ORDERINGS.get(type(op)) == comparison.op:
            return limit if site and not site.is_construct and limit.id not in site.call.arguments else None
    return None


def _is_starred(node: ast.expr) -> bool:
    return isinstance(node, ast.Starred)


def _passed_as(name: str, call: Call) -> ast.expr | None:
    """Return the source of the argument for the parameter ``name`` of ``call``."""
    node = source_at(call.caller.code, call.offset) if call.caller else None
    if not isinstance(node, ast.Call) or any(map(_is_starred, node.args)):
        return None
    parameters = [parameter for parameter in call.arguments if parameter != "self"]
    passed = dict(zip(parameters, node.args, strict=False)) | {keyword.arg: keyword.value for keyword in node.keywords}
    return passed.get(name)


def _maker(function: FunctionType) -> tuple[str, list[object]] | None:
    """For a lambda that a helper has returned, as in ``plus(running, j)``, return that name and those arguments."""
    source = source_of(function.__code__)
    node = source.function(function.__code__) if source else None
    if source is None or node is None or not isinstance(source.parents[node], ast.Return):
        return None
    if not isinstance(maker := source.enclosing(node), ast.FunctionDef):
        return None
    held = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
    return maker.name, [held[arg.arg].cell_contents for arg in maker.args.args if arg.arg in held]


def _has_users_name(definition: Definition) -> bool:
    return not (definition.is_encoding or definition.is_anonymous) and definition.stage is None
