"""Finds code that does not run, or does not run to its end, whatever the spec's parameters are."""

import ast
import contextlib
import enum
import inspect
import itertools
from collections.abc import Collection, Iterator

from model.language.python.errors import Location, SpecError, quoted
from model.language.python.source import nodes_in
from model.language.slips.names import UNKNOWN, File
from model.language.terms.refused import NoPythonValue

type Findings = Iterator[tuple[ast.stmt | ast.expr | ast.excepthandler | ast.pattern, str]]

_MISTAKES = (BaseException, Exception, AttributeError, NameError, TypeError, ValueError, SpecError)


def findings(node: ast.AST, file: File, reached: Collection[Location]) -> Findings:
    """Yield the places in ``node`` itself, not in its children, with their problems."""
    yield from _after_way_out(node)
    if isinstance(node, ast.FunctionDef):
        yield from _defined_twice(node, file.source.parents[node])
    for test in _tests(node):
        if (why := _why_fixed(test, file)) is not None:
            problem = f"{quoted(test)} is a test with a fixed result, so some code never runs. The reason is that {why}"
            yield test, problem
    match node:
        case ast.If():
            yield from _repeated_tests(node)
        case ast.For(body=[*_, last]) if isinstance(way_out := _way_out(last), ast.Return | ast.Break):
            if not any(isinstance(each, ast.Continue) for each in nodes_in(node)):
                yield way_out, f"this ends the loop of line {node.lineno} in its first round. Check its indentation"
        case ast.Expr(value=value) if _is_stray(value) and not isinstance(file.source.parents[node], ast.Module):
            yield node, f"{quoted(value)} stands alone, so it has no effect. Continue a line inside parentheses"
        case ast.Expr(value=value) if file.is_iterator(value):
            yield node, f"{quoted(value)} is lazy, so its code never runs. Use a for statement"
        case ast.FunctionDef(name=name, decorator_list=[_, *_] as decorators) if not file.mentions(name):
            is_pythons = all(
                getattr(file.value(each), "__module__", "") in ("builtins", "functools") for each in decorators
            )
            if is_pythons and isinstance(file.source.parents[node], ast.FunctionDef) and not name.startswith("_"):
                problem = (
                    f"{name} is never used, and its decorator is not one of the machine's, such as @m.action or "
                    "@m.always"
                )
                yield node, problem
        case ast.Try(body=body, handlers=handlers):
            for handler in handlers:
                if not isinstance(_way_out(handler.body[-1]), ast.Raise):
                    yield from _swallowed(body, handler, handler.type, file, reached)
        case ast.With(body=body, items=[ast.withitem(context_expr=ast.Call() as manager), *_]):
            if file.value(manager.func) is contextlib.suppress:
                yield from _swallowed(body, manager, manager, file, reached)
    if isinstance(node, ast.For | ast.comprehension) and _is_empty(node.iter, file):
        yield node.iter, f"{quoted(node.iter)} is always empty, so its loop never runs"


def _after_way_out(node: ast.AST) -> Findings:
    """Yield the first statement of each block that follows a return, raise, break or continue."""
    for field in ("body", "orelse", "finalbody"):
        block = getattr(node, field, None)
        if not isinstance(block, list):
            continue
        for before, statement in itertools.pairwise(block):
            if (way_out := _way_out(before)) is not None:
                word = type(way_out).__name__.lower()
                yield statement, f"this never runs, because it comes after the {word} in line {way_out.lineno}"
                break


def _is_stray(value: ast.expr) -> bool:
    """Return whether a statement is arithmetic, like ``+ 1``, which Python does not take as part of the line before."""
    if isinstance(value, ast.BinOp):
        return _is_stray(value.left)
    return isinstance(value, ast.UnaryOp) and isinstance(value.op, ast.UAdd | ast.USub)


def _defined_twice(second: ast.FunctionDef, parent: ast.AST) -> Findings:
    """Yield ``second`` if it hides an earlier ``def`` of its block before any code can have called that."""
    block = next(block for _, block in ast.iter_fields(parent) if isinstance(block, list) and second in block)
    before = block[: block.index(second)]
    helpers = [found for found in before if isinstance(found, ast.FunctionDef) and not found.decorator_list]
    for first in helpers:
        if first.name == second.name and not second.decorator_list:
            running = [statement for statement in before[before.index(first) :] if statement not in helpers]
            if first.name not in _reachable_names([*running, second.args], helpers):
                yield second, f"{first.name} is defined again, so its definition in line {first.lineno} never runs"


def _reachable_names(nodes: list[ast.AST], helpers: list[ast.FunctionDef]) -> set[str]:
    """Return the names that ``nodes`` mention, directly or through ``helpers``."""
    names: set[str] = set()
    for node in nodes:  # which grows
        new = {part.id for part in nodes_in(node) if isinstance(part, ast.Name)} - names
        names |= new
        nodes += [helper for helper in helpers if helper.name in new]
    return names


def _repeated_tests(first: ast.If) -> Findings:
    """Yield each elif that has the test of the ``first`` branch."""
    branch = first
    while len(branch.orelse) == 1 and isinstance(following := branch.orelse[0], ast.If):
        branch = following
        if ast.dump(branch.test) == ast.dump(first.test):
            yield branch, f"this branch never runs, because line {first.lineno} has the same test"


def _way_out(statement: ast.stmt) -> ast.stmt | None:
    """Return a statement by which every path through ``statement`` leaves the block."""
    match statement:
        case ast.Return() | ast.Raise() | ast.Break() | ast.Continue():
            return statement
        case ast.If(body=[*_, then], orelse=[*_, otherwise]):
            return _way_out(then) and _way_out(otherwise)
        case ast.With(body=[*_, ast.Return() as last]):
            return last
    return None


def _tests(node: ast.AST) -> list[ast.expr]:
    """Return the children of ``node`` whose truth Python tests."""
    match node:
        case ast.While(test=ast.Constant(value=True | 1)):
            return []
        case ast.If(test=test) | ast.IfExp(test=test) | ast.While(test=test):
            return _operands(test)
        case ast.comprehension(ifs=tests):
            return [each for test in tests for each in _operands(test)]
        case ast.BoolOp(values=[*tested, _]):
            return [each for each in tested if not isinstance(each, ast.BoolOp)]  # as in `c and a or b`
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return _operands(operand)
    return []


def _operands(test: ast.expr) -> list[ast.expr]:
    return [each for value in test.values for each in _operands(value)] if isinstance(test, ast.BoolOp) else [test]


def _why_fixed(test: ast.expr, file: File) -> str | None:
    """Return why no parameter can change the result of ``test``. A named constant counts as a parameter."""
    value = file.value(test)
    match test:
        case ast.UnaryOp(op=ast.Invert()) if not file.is_symbolic(test):
            return "on a Python bool, ~ gives -1 or -2, which are both true. Use 'not'"
        case ast.BinOp(op=ast.BitOr(), left=left, right=right):
            return next((_why_fixed(each, file) for each in (left, right) if isinstance(each, ast.UnaryOp)), None)
        case ast.Attribute(value=owner) if isinstance(value, enum.Enum) and isinstance(file.value(owner), type):
            return "it is a constant. To compare with several members, write 'x in (A, B)'"
        case ast.Name(id=name) if _is_constant(test, file):
            return f"{name} is always true"
        case ast.Name() if file.always(test, lambda each: isinstance(getattr(each, "op", None), ast.Invert)):
            return _why_fixed(file.assigned(test)[0], file)
        case ast.Constant() | ast.Lambda() | ast.Dict(keys=[ast.expr(), *_]):
            return "it is a constant"
        case ast.Tuple(elts=items) | ast.List(elts=items) | ast.Set(elts=items):
            return None if any(isinstance(each, ast.Starred) for each in items) else "it tests the length of a literal"
        case ast.Call(func=function) if file.is_language(function, "require"):
            return "require() returns None"
        case ast.Compare(left=left, ops=[op], comparators=[right]):
            return _why_same_answer(left, op, right, file)
    if inspect.isfunction(value) and isinstance(test, ast.Attribute) and not hasattr(value, "__gangproof_action__"):
        return "the method is not called"
    return "an iterator is always true" if file.is_iterator(test) else None


def _is_constant(name: ast.Name, file: File) -> bool:
    """Return whether ``name`` is a sort, an action that is always declared, or a global name for an enum member."""
    value, owner, definition = file.value(name), file.owner(name), file.definition(name)
    if isinstance(value, enum.Enum):
        return owner is file.source.tree and name.id == value.name
    if definition is not None and not file.uses(name, ast.Store):
        return not any(map(file.is_decision, file.source.ancestors(definition)))
    return file.is_sort(name) and name.id == getattr(value, "__name__", "")


def _why_same_answer(left: ast.expr, op: ast.cmpop, right: ast.expr, file: File) -> str | None:
    if ast.dump(left) == ast.dump(right):
        return "both sides are the same"
    options = [right] if isinstance(op, ast.Eq | ast.NotEq | ast.Is | ast.IsNot) else getattr(right, "elts", [])
    for option in options:
        for a, b in itertools.permutations((file.value(left), file.value(option))):
            if b is UNKNOWN or b is None or isinstance(a, type(b)) or isinstance(b, type(a)):
                continue
            if isinstance(b, NoPythonValue):  # which makes the comparison itself, or refuses it
                continue
            if (isinstance(a, enum.Enum) and not isinstance(a, int)) or (isinstance(a, int) and isinstance(b, str)):
                return f"a value of type {type(a).__name__} never equals one of type {type(b).__name__}"
    return None


def _is_empty(values: ast.expr, file: File) -> bool:
    match values:
        case ast.Call(func=function, args=[_, *_] as bounds) if file.value(function) is range:
            try:
                return not range(*map(ast.literal_eval, bounds))
            except ValueError, TypeError:
                match bounds:  # range(size, 0) lacks its step, and range(k, k) a second bound
                    case [_, ast.Constant(value=0)]:
                        return not isinstance(bounds[0], ast.UnaryOp)
                return len(bounds) == 2 and ast.dump(bounds[0]) == ast.dump(bounds[1])
    return isinstance(values, ast.List | ast.Tuple) and not values.elts


def _swallowed(
    body: list[ast.stmt],
    handler: ast.ExceptHandler | ast.expr,
    caught: ast.expr | None,
    file: File,
    reached: Collection[Location],
) -> Findings:
    """The language cannot see an error of Python's that the spec catches, but it knows which lines have run."""
    statements = [
        each for top in body for each in nodes_in(top) if isinstance(each, ast.stmt) and _is_effect(each, file)
    ]
    if statements and (
        caught is None
        or any(file.value(each) in _MISTAKES for each in nodes_in(caught) if isinstance(file.value(each), type))
    ):
        problem = (
            f"this would hide a mistake in line {statements[0].lineno}, and the spec would go on without that line"
        )
        yield handler, problem
    for each in statements:
        lines = range(each.lineno, (each.end_lineno or each.lineno) + 1)
        around = itertools.takewhile(lambda node: node is not file.source.parents[body[0]], file.source.ancestors(each))
        if not isinstance(each, ast.FunctionDef) and not any(map(file.is_decision, around)):
            if reached and not any(Location(file.source.file, line) in reached for line in lines):
                yield handler, f"this has caught an error, so line {each.lineno} is not part of the spec"


def _is_effect(statement: ast.stmt, file: File) -> bool:
    """Return whether ``statement`` seems to declare, require, write or return a part of the machine."""
    if isinstance(statement, ast.FunctionDef):
        return any(isinstance(node, ast.Attribute) for each in statement.decorator_list for node in nodes_in(each))
    if not isinstance(statement, ast.Expr | ast.Assign | ast.AugAssign | ast.Return):
        return False
    uses = (
        each for each in nodes_in(statement) if isinstance(each, ast.Call | ast.Subscript | ast.Compare | ast.Attribute)
    )
    return any(file.is_symbolic(node) for each in uses for node in nodes_in(each) if isinstance(node, ast.expr))
