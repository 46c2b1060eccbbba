"""Translates kernels from a small subset of Python to LLVM text.

Numba would do this, but importing it takes longer than most checks do. The subset:

- Values are 64-bit integers that wrap. Comparisons are signed and give 0 or 1, ``>>`` shifts in zeros, and ``//`` is
  for operands that are not negative. ``min``, ``max`` and ``a if c else b`` evaluate both operands and do not branch.
- A variable is a pointer if it is annotated or first assigned as one: see `model.explore.kernels.primitives`.
- Statements: assignment, ``if``, ``while``, ``for`` over a ``range`` with a constant step, ``match`` on constants,
  ``break``, ``continue``, ``return``, and calls of other kernels.
"""

import ast
import functools
import itertools
import string
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from model.explore.kernels.primitives import Pointer

Kernel = Callable[..., Any]
Value = tuple[str, type[Pointer] | None]
"""An LLVM operand, and its type if it is a pointer."""

_BINARY: Final = {
    ast.Add: "add",
    ast.Sub: "sub",
    ast.Mult: "mul",
    ast.FloorDiv: "udiv",
    ast.BitAnd: "and",
    ast.BitOr: "or",
    ast.BitXor: "xor",
    ast.LShift: "shl",
    ast.RShift: "lshr",
}
_COMPARE: Final = {ast.Eq: "eq", ast.NotEq: "ne", ast.Lt: "slt", ast.LtE: "sle", ast.Gt: "sgt", ast.GtE: "sge"}


def signed(word: int) -> int:
    """The low 64 bits of ``word`` as a signed integer."""
    return (word + 2**63) % 2**64 - 2**63


def translate(entries: Sequence[Kernel], constants: Mapping[str, int]) -> str:
    """A module that exports ``entries``. ``constants`` replace the global names that they use."""
    functions = list(entries)
    texts = []
    # Writing a function appends those that it calls.
    for function in functions:
        names = function.__code__.co_varnames[: function.__code__.co_argcount]
        body = getattr(function, "llvm", None) or _Writer(function, constants, functions).text(names)
        linkage = "" if function in entries else "internal "
        inlining = "alwaysinline" if hasattr(function, "inline") else "noinline"
        parameters = ", ".join(f"i64 %{name}" for name in names)
        head = f"define {linkage}i64 @{function.__name__}({parameters}) {inlining} nounwind"
        texts.append(f"{head} {{\n{body if isinstance(body, str) else body(constants)}\n}}")
    return string.Template("\n\n".join(texts)).substitute(constants)


@functools.cache
def _definitions(file: str) -> dict[str, ast.FunctionDef]:
    return {n.name: n for n in ast.parse(Path(file).read_bytes(), file).body if isinstance(n, ast.FunctionDef)}


class _Writer:
    """Writes the body of one function. Variables live in stack slots, which LLVM promotes to registers."""

    def __init__(self, function: Kernel, constants: Mapping[str, int], called: list[Kernel]) -> None:
        self._file: Final = function.__code__.co_filename
        self._tree: Final = _definitions(self._file)[function.__name__]
        self._globals: Final = {**function.__globals__, **constants}
        self._called: Final = called
        self._variables: Final[dict[str, type[Pointer] | None]] = {}
        self._lines: Final[list[str]] = []
        self._loops: Final[list[tuple[str, str]]] = []
        self._numbers: Final = itertools.count()

    def text(self, parameters: Sequence[str]) -> str:
        for name, argument in zip(parameters, self._tree.args.args, strict=True):
            kind = self._globals.get(argument.annotation.id) if isinstance(argument.annotation, ast.Name) else None
            self._assign(name, (f"%{name}", kind))
        self._block(self._tree.body[ast.get_docstring(self._tree) is not None :])
        return "\n".join([*(f"%{name}.at = alloca i64" for name in self._variables), *self._lines, "ret i64 0"])

    def _unsupported(self, node: ast.stmt | ast.expr) -> SyntaxError:
        return SyntaxError(f"{self._file}:{node.lineno}: not supported in a kernel: {ast.unparse(node)}")

    def _let(self, instruction: str) -> str:
        name = f"%v.{next(self._numbers)}"
        self._lines.append(f"{name} = {instruction}")
        return name

    def _labels(self, count: int) -> list[str]:
        return [f"b.{next(self._numbers)}" for _ in range(count)]

    def _jump(self, target: str, following: str | None = None) -> None:
        """End the block with a jump to ``target``, and start the block ``following``."""
        self._lines.extend([f"br label %{target}", f"{following or self._labels(1)[0]}:"])

    # ---- statements

    def _block(self, statements: Sequence[ast.stmt]) -> None:
        for statement in statements:
            self._statement(statement)

    def _statement(self, node: ast.stmt) -> None:
        match node:
            case ast.Assign(targets=[ast.Tuple(elts=targets)], value=ast.Tuple(elts=values)):
                for target, found in zip(targets, [self._value(each) for each in values], strict=True):
                    self._store(target, found)
            case ast.Assign(targets=[target], value=value):
                self._store(target, self._value(value))
            case ast.AugAssign(target=target, op=op, value=value):
                self._store(target, self._value(ast.BinOp(target, op, value)))
            case ast.Expr(value=value):
                self._value(value)
            case ast.If(test=test, body=body, orelse=orelse):
                then, otherwise, after = self._labels(3)
                self._branch(test, then, otherwise)
                self._block(body)
                self._jump(after, otherwise)
                self._block(orelse)
                self._jump(after, after)
            case ast.While(test=test, body=body, orelse=[]):
                self._loop(test, body, [])
            case ast.For(target=ast.Name(id=name), iter=ast.Call(func=ast.Name(id="unrolled"), args=[bound])):
                for number in range(int(self._int(bound))):
                    self._assign(name, (str(number), None))
                    self._block(node.body)
            case ast.For(target=ast.Name(id=name), iter=ast.Call(func=ast.Name(id="range"), args=bounds), orelse=[]):
                self._range(name, [self._int(each) for each in bounds], node.body)
            case ast.Match(subject=subject, cases=cases):
                self._match(self._int(subject), cases)
            case ast.Break():
                self._jump(self._loops[-1][1])
            case ast.Continue():
                self._jump(self._loops[-1][0])
            case ast.Return(value=result):
                self._lines.extend([f"ret i64 {0 if result is None else self._int(result)}", f"{self._labels(1)[0]}:"])
            case _:
                raise self._unsupported(node)

    def _assign(self, name: str, value: Value) -> None:
        if self._variables.setdefault(name, value[1]) is not value[1]:
            raise SyntaxError(f"{self._file}: {name} changes its type in {self._tree.name}")
        self._lines.append(f"store i64 {value[0]}, ptr %{name}.at")

    def _store(self, target: ast.expr, value: Value) -> None:
        if isinstance(target, ast.Name):
            self._assign(target.id, value)
            return
        address, kind = self._element(target)
        narrowed = value[0] if kind.bits == 64 else self._let(f"trunc i64 {value[0]} to i{kind.bits}")
        self._lines.append(f"store i{kind.bits} {narrowed}, ptr {address}")

    def _branch(self, test: ast.expr, then: str, otherwise: str) -> None:
        """Jump on ``test``, with short-circuit evaluation, and start the block ``then``."""
        if isinstance(test, ast.BoolOp) and isinstance(test.op, ast.And):
            for operand, label in zip(test.values, [*self._labels(len(test.values) - 1), then], strict=True):
                self._branch(operand, label, otherwise)
        else:
            self._lines.extend([f"br i1 {self._truth(test)}, label %{then}, label %{otherwise}", f"{then}:"])

    def _loop(self, test: ast.expr, body: Sequence[ast.stmt], advance: Sequence[ast.stmt]) -> None:
        # The test is repeated at the end, so an iteration takes one jump.
        start, following, after, again = self._labels(4)
        self._branch(test, start, after)
        self._loops.append((following, after))
        self._block(body)
        self._loops.pop()
        self._jump(following, following)
        self._block(advance)
        self._branch(test, again, after)
        self._jump(start, after)

    def _range(self, name: str, bounds: list[str], body: Sequence[ast.stmt]) -> None:
        start, stop, step = ["0", *bounds, "1"] if len(bounds) == 1 else [*bounds, "1"][:3]
        variable, limit = ast.Name(name), ast.Name(f"stop.{next(self._numbers)}")
        self._assign(name, (start, None))
        self._assign(limit.id, (stop, None))
        test = ast.Compare(variable, [ast.Lt() if int(step) > 0 else ast.Gt()], [limit])
        self._loop(test, body, [ast.AugAssign(variable, ast.Add(), ast.Constant(int(step)))])

    def _match(self, subject: str, cases: Sequence[ast.match_case]) -> None:
        *labels, after = self._labels(len(cases) + 1)
        targets = [
            f"i64 {self._int(case.pattern.value)}, label %{label}"
            for case, label in zip(cases, labels, strict=True)
            if isinstance(case.pattern, ast.MatchValue)
        ]
        default = after if len(targets) == len(cases) else labels[-1]
        self._lines.extend([f"switch i64 {subject}, label %{default} [ {' '.join(targets)} ]", f"{labels[0]}:"])
        for case, following in zip(cases, [*labels[1:], after], strict=True):
            self._block(case.body)
            self._jump(after, following)

    # ---- expressions

    def _int(self, node: ast.expr) -> str:
        return self._value(node)[0]

    def _truth(self, node: ast.expr) -> str:
        return self._let(f"icmp ne i64 {self._int(node)}, 0")

    def _element(self, node: ast.expr) -> tuple[str, type[Pointer]]:
        """The address and type of ``array[index]``."""
        if not isinstance(node, ast.Subscript):
            raise self._unsupported(node)
        array, kind = self._value(node.value)
        if kind is None:
            raise self._unsupported(node)
        base = self._let(f"inttoptr i64 {array} to ptr")
        return self._let(f"getelementptr i{kind.bits}, ptr {base}, i64 {self._int(node.slice)}"), kind

    def _global(self, node: ast.expr) -> Any:
        if isinstance(node, ast.Attribute):
            return getattr(self._global(node.value), node.attr)
        if isinstance(node, ast.Name) and node.id in self._globals:
            return self._globals[node.id]
        raise self._unsupported(node)

    def _value(self, node: ast.expr) -> Value:
        match node:
            case ast.Constant(value=int(number)):
                return str(signed(number)), None
            case ast.UnaryOp(op=ast.USub(), operand=ast.Constant(value=int(number))):
                return str(-number), None
            case ast.Name(id=name) if name in self._variables:
                return self._let(f"load i64, ptr %{name}.at"), self._variables[name]
            case ast.Name() | ast.Attribute():
                return str(signed(self._global(node))), None
            case ast.Subscript():
                address, element = self._element(node)
                loaded = self._let(f"load i{element.bits}, ptr {address}")
                extend = "sext" if element.signed else "zext"
                return loaded if element.bits == 64 else self._let(f"{extend} i{element.bits} {loaded} to i64"), None
            case ast.BinOp(left=left, op=op, right=right) if type(op) in _BINARY:
                (first, kind), second = self._value(left), self._int(right)
                if kind is None or not isinstance(op, ast.Add):
                    return self._let(f"{_BINARY[type(op)]} i64 {first}, {second}"), None
                return self._let(f"add i64 {first}, {self._let(f'mul i64 {second}, {kind.bits // 8}')}"), kind
            case ast.UnaryOp(op=ast.USub(), operand=operand):
                return self._let(f"sub i64 0, {self._int(operand)}"), None
            case ast.UnaryOp(op=ast.Invert(), operand=operand):
                return self._let(f"xor i64 {self._int(operand)}, -1"), None
            case ast.UnaryOp(op=ast.Not(), operand=operand):
                return self._value(ast.Compare(operand, [ast.Eq()], [ast.Constant(0)]))
            case ast.Compare(left=left, ops=[comparison], comparators=[right]) if type(comparison) in _COMPARE:
                bit = self._let(f"icmp {_COMPARE[type(comparison)]} i64 {self._int(left)}, {self._int(right)}")
                return self._let(f"zext i1 {bit} to i64"), None
            case ast.IfExp(test=test, body=body, orelse=orelse):
                return self._let(f"select i1 {self._truth(test)}, i64 {self._int(body)}, i64 {self._int(orelse)}"), None
            case ast.Call(func=ast.Name(id="min" | "max" as name), args=[left, right]):
                return self._let(f"call i64 @llvm.s{name}.i64(i64 {self._int(left)}, i64 {self._int(right)})"), None
            case ast.Call(func=func, args=arguments, keywords=[]):
                function, operands = self._global(func), [self._int(each) for each in arguments]
                if isinstance(function, type) and issubclass(function, Pointer):
                    return operands[0], function
                if function not in self._called:
                    self._called.append(function)
                return self._let(f"call i64 @{function.__name__}({', '.join(f'i64 {x}' for x in operands)})"), None
        raise self._unsupported(node)
