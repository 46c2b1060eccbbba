"""A condition on a spec's parameters, as in ``--assume "boot_time < idle_timeout"``.

It means what ``raise ValueError`` means in the spec, because it becomes that statement:

    def require(boot_time, idle_timeout):
        if not (boot_time < idle_timeout):
            raise Excluded

The function has its source, like one that the user has written, so ranges and proofs follow it on open parameters.
A certificate stores the text, so a text may only compute: it has no attributes, and calls only `_FUNCTIONS`.
"""

import ast
import builtins
import dis
import functools
import linecache
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from types import CodeType, FunctionType
from typing import Any, Final

from gangproof.runtime.errors import UserError
from gangproof.runtime.signatures import signature_of
from model.language.python.source import source_of

_FUNCTIONS: Final = ("abs", "all", "any", "enumerate", "len", "max", "min", "range", "set", "sorted", "sum", "zip")
_REFUSED: Final = (ast.Attribute, ast.Lambda, ast.NamedExpr, ast.Await, ast.Yield, ast.YieldFrom, ast.JoinedStr)
_COLLECTIONS: Final = (
    ast.Tuple,
    ast.List,
    ast.Set,
    ast.Dict,
    ast.GeneratorExp,
    ast.ListComp,
    ast.SetComp,
    ast.DictComp,
)
_CALLED: Final = "_condition"
"""The name by which the generated source calls the user's function."""


class Excluded(ValueError):
    """The assumption is false for a set. Every search takes that for the spec's own rejection."""


class AssumptionError(UserError):
    """The assumption cannot be read or evaluated. This is no ValueError, so that no search takes it for a rejection."""


@dataclass(frozen=True)
class Assumption:
    """The Python ``expression`` over the parameters ``names``. It calls ``function``, if that has no text."""

    expression: str
    names: tuple[str, ...]
    function: Callable[..., object] | None = None

    @classmethod
    def of(cls, condition: str | Callable[..., object] | Assumption) -> Assumption:
        """Read a text, or a function whose parameters are some of the spec's. Raises AssumptionError."""
        if isinstance(condition, Assumption):
            return condition
        if isinstance(condition, str):
            tree = _parsed(condition)
            text = ast.unparse(tree) if "\n" in condition or "#" in condition else condition.strip()
            return cls(text, tuple(_free_names(tree)))
        if not callable(condition):
            raise AssumptionError(f"an assumption is a text or a function, not {type(condition).__name__}")
        names = tuple(signature_of(condition).parameters)
        if body := _text_of(condition):
            return cls(body, names)
        return cls(f"{_CALLED}({', '.join(f'{name}={name}' for name in names)})", names, condition)

    @property
    def text(self) -> str:
        """How an answer quotes it."""
        if self.function is None:
            return self.expression
        return f"{getattr(self.function, '__name__', 'a function')}({', '.join(self.names)})"

    @property
    def numbers(self) -> list[int]:
        """The integers in it. Values near them are worth a try."""
        constants = (node.value for node in ast.walk(ast.parse(self.expression)) if isinstance(node, ast.Constant))
        return [value for value in constants if type(value) is int]

    @property
    def used_as_numbers(self) -> set[str]:
        """The names that it uses whole, as in ``size <= quota``, and not only by their items."""
        tree = ast.parse(self.expression)
        free = set(_free_nodes(tree))
        operands = (operand for node in ast.walk(tree) for operand in _number_operands(node))
        return {operand.id for operand in operands if isinstance(operand, ast.Name) and operand in free}

    def negated(self) -> Assumption:
        """The assumption that keeps just the sets which this one excludes."""
        return replace(self, expression=f"not ({self.expression})")

    def require(self, values: Mapping[str, Any]) -> None:
        """Raise Excluded unless it is true of ``values``, which has each of ``names``."""
        self._compiled["require"](**values)

    def holds(self, values: Mapping[str, Any], judge: Callable[[Callable[[], object]], bool]) -> bool:
        """Whether it is true of ``values``. ``judge`` evaluates the whole, and each item of an ``all`` or ``any``."""
        return judge(functools.partial(self._compiled["holds"], judge, **values))

    @functools.cached_property
    def _compiled(self) -> dict[str, Any]:
        file = f"<assume {self.expression}>"
        expression = _with_tuples_after_in(self.expression)
        lines = [
            f"def require({', '.join(self.names)}):\n",
            f"    if not ({expression}):\n",
            "        raise _Excluded('the assumption is false')\n",
            f"def holds(_judge, {', '.join(self.names)}):\n",
            f"    return {_with_judged_items(expression)}\n",
        ]
        linecache.cache[file] = (0, None, lines, file)
        namespace: dict[str, Any] = {
            "__name__": "gangproof_assumption",
            "__builtins__": {name: getattr(builtins, name) for name in _FUNCTIONS},
            "_Excluded": Excluded,
            _CALLED: self.function,
        }
        exec(compile("".join(lines), file, "exec", dont_inherit=True), namespace)  # noqa: S102 - `_parsed` has checked it
        return namespace


def _with_tuples_after_in(expression: str) -> str:
    """Write ``x in {a, b}`` as ``x in (a, b)``. An open number has no hash, and a misspelt word must be compared."""
    tree = ast.parse(expression)
    for node in ast.walk(tree):
        match node:
            case ast.Compare(ops=[ast.In() | ast.NotIn()], comparators=[ast.Set(elts=items)]):
                node.comparators = [ast.Tuple(items)]
    return ast.unparse(tree)


def _with_judged_items(expression: str) -> str:
    """Write ``all(a or b for ...)`` as ``all(_judge(lambda: a or b) for ...)``."""
    tree = ast.parse(expression)
    for node in list(ast.walk(tree)):
        match node:
            case ast.Call(func=ast.Name(id="all" | "any"), args=[ast.GeneratorExp() | ast.ListComp() as items]):
                call: Any = ast.parse("_judge(lambda: None)", mode="eval").body
                call.args[0].body, items.elt = items.elt, call
    return ast.unparse(tree)


def _parsed(text: str) -> ast.expr:
    try:
        tree = ast.parse(text.strip(), mode="eval").body
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        raise AssumptionError(f"the assumption {text!r} is no Python expression: {error.args[0]}") from None
    for node in ast.walk(tree):
        if isinstance(node, _REFUSED) or (isinstance(node, ast.Call) and ast.unparse(node.func) not in _FUNCTIONS):
            allowed = f"parameters, operators, comprehensions and the functions {', '.join(_FUNCTIONS)}"
            raise AssumptionError(f"an assumption cannot have {ast.unparse(node)}; it may use {allowed}")
    if isinstance(tree, _COLLECTIONS):
        raise AssumptionError(f"the assumption {text!r} is a collection, and no condition; use all(...) or `and`")
    return tree


def _number_operands(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the operands that ``node`` takes for numbers or truth values."""
    match node:
        case ast.BinOp(left=left, right=right):
            yield from (left, right)
        case ast.BoolOp(values=values) | ast.comprehension(ifs=values):
            yield from values
        case ast.UnaryOp(operand=value) | ast.IfExp(test=value) | ast.Expr(value=value):
            yield value
        case ast.Compare(left=first, ops=operators, comparators=others):
            for left, operator, right in zip([first, *others], operators, others, strict=False):
                if isinstance(operator, ast.In | ast.NotIn):
                    if not _has_tuples(right):
                        yield left
                elif not (isinstance(operator, ast.Eq | ast.NotEq) and ast.Tuple in (type(left), type(right))):
                    yield from (left, right)


def _has_tuples(node: ast.expr) -> bool:
    return any(isinstance(item, ast.Tuple) for item in ast.iter_child_nodes(node))


def _free_names(tree: ast.AST) -> list[str]:
    return list(dict.fromkeys(node.id for node in _free_nodes(tree)))


def _free_nodes(node: ast.AST, bound: frozenset[str] = frozenset()) -> Iterator[ast.Name]:
    """Yield the names that ``node`` reads, apart from functions and the variables of its comprehensions."""
    match node:
        case ast.Name(id=name) if name not in bound:
            yield node
        case ast.GeneratorExp() | ast.ListComp() | ast.SetComp() | ast.DictComp():
            yield from _free_nodes(node.generators[0].iter, bound)
            targets = (part for clause in node.generators for part in ast.walk(clause.target))
            bound |= {target.id for target in targets if isinstance(target, ast.Name)}
    for child in ast.iter_child_nodes(node):
        if not (isinstance(node, ast.Call) and child is node.func):
            yield from _free_nodes(child, bound)


def _text_of(function: Callable[..., object]) -> str | None:
    """The body of a function that is one expression, if it means the same as a text. A proof can follow more then."""
    if not isinstance(function, FunctionType) or (source := source_of(function.__code__)) is None:
        return None
    code = function.__code__
    match source.function(code):
        case ast.Lambda(body=body) | ast.FunctionDef(body=[*_, ast.Return(value=ast.expr() as body)]):
            written = ast.get_source_segment("\n".join(source.lines), body) or "\n"
        case _:
            return None
    text, names = ast.unparse(body) if "\n" in written else written, code.co_varnames[: code.co_argcount]
    try:
        is_closed = set(_free_names(_parsed(text))) <= set(names)
    except AssumptionError:
        return None
    called = (ast.unparse(call.func) for call in ast.walk(body) if isinstance(call, ast.Call))
    if not is_closed or not function.__globals__.keys().isdisjoint(called):
        return None
    # The line may have another lambda, the function may have further statements, and its file may have been edited.
    (again,) = (part for part in compile(f"lambda {', '.join(names)}: {text}", "", "eval").co_consts if _is_code(part))
    return text if _instructions(again) == _instructions(code) else None


def _is_code(value: object) -> bool:
    return isinstance(value, CodeType)


def _instructions(code: CodeType) -> list[tuple[str, object]]:
    steps = dis.get_instructions(code)
    return [(step.opname, _instructions(step.argval) if _is_code(step.argval) else step.argval) for step in steps]
