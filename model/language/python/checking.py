"""Recognises Python that only checks values: a loop that can do nothing but raise, with nobody to catch the error.

If such a loop raises for one item alone, then it raises for every tuple with that item. These qualify::

    for size in sizes:
        if size > quota:
            raise ValueError(...)

    assert all(size * request <= quota for size, request in zip(sizes, requests))

``if not any(size <= quota for size in sizes): raise`` does not, because a second item may prevent the error.
"""

import ast
from collections.abc import Collection, Iterator
from types import FrameType
from typing import Final

from model.language.python import bytecode
from model.language.python.errors import Location
from model.language.python.source import Source, source_of

_PURE: Final = frozenset({"all", "any", "enumerate", "isinstance", "len", "max", "min", "sum", "zip"})
_GROWS_WITH_ITEMS: Final = {"any": True, "max": True, "all": False, "min": False}


def begins_checking_loop(frame: FrameType) -> bool:
    """Return whether ``frame`` is about to run a loop or a comprehension that only checks its items."""
    instructions, index = bytecode.executing(frame)
    source = source_of(frame.f_code)
    if source is None or not bytecode.begins_loop(frame):
        return False
    loop = _loop_at(source, instructions[index].positions)
    if loop is None or not _has_plain_names(loop if isinstance(loop, ast.For) else source.parents[loop], frame):
        return False
    if isinstance(loop, ast.For):
        own = (*frame.f_code.co_varnames, *frame.f_code.co_cellvars)
        variables = [name for inner in ast.walk(loop) if isinstance(inner, ast.For) for name in _names(inner.target)]
        return _only_checks(loop) and all(
            name in own and not _is_read_outside(source, loop, name) for name in variables
        )
    match source.parents[loop]:
        case ast.Call(func=ast.Name(id=name), args=[_], keywords=[]) as call if name in _GROWS_WITH_ITEMS:
            return _leads_to_error(source, call, grows=_GROWS_WITH_ITEMS[name])
    return False


def _loop_at(source: Source, span: tuple[int | None, ...]) -> ast.AST | None:
    """Depending on Python's version, ``span`` is that of the loop or of what it iterates over."""
    for node in source.parents:
        if isinstance(node, ast.For) and span in (_span_of(node), _span_of(node.iter)):
            return node
        if isinstance(node, ast.GeneratorExp | ast.ListComp):
            if span in map(_span_of, [node, *(clause.iter for clause in node.generators)]):
                return node
    return None


def _has_plain_names(loop: ast.AST, frame: FrameType) -> bool:
    """An iterator would be used up by the first item, and the spec may have an ``any`` of its own."""
    values = {**frame.f_globals, **frame.f_locals}
    for name in values.keys() & _names(loop):
        is_redefined = name in _PURE and not str(getattr(values[name], "__module__", "")).startswith("model.language")
        if is_redefined or isinstance(values[name], Iterator):
            return False
    return True


def _span_of(node: ast.expr | ast.stmt) -> tuple[int | None, ...]:
    """Return the place of ``node`` in the form of `Instruction.positions`."""
    return node.lineno, node.end_lineno, node.col_offset, node.end_col_offset


def _only_checks(statement: ast.stmt) -> bool:
    match statement:
        case ast.If(test=head) | ast.For(iter=head, target=ast.Name() | ast.Tuple(), orelse=[]):
            return _is_pure(head) and all(map(_only_checks, [*statement.body, *statement.orelse]))
        case ast.Assert():
            return _is_pure(statement.test)
    return isinstance(statement, ast.Raise | ast.Continue)


def _is_pure(expression: ast.expr) -> bool:
    for node in ast.walk(expression):
        if isinstance(node, ast.NamedExpr | ast.Yield | ast.YieldFrom):
            return False
        if isinstance(node, ast.Call) and not (isinstance(node.func, ast.Name) and node.func.id in _PURE):
            return False
    return True


def _leads_to_error(source: Source, node: ast.expr, *, grows: bool) -> bool:
    """Whether further items can only bring an error nearer. With them, ``node`` ``grows`` or else shrinks."""
    match parent := source.parents[node]:
        case ast.Compare(ops=[ast.Gt() | ast.GtE() | ast.Lt() | ast.LtE() as sign]):
            is_greater_side = (parent.left is node) == isinstance(sign, ast.Gt | ast.GtE)
            return _leads_to_error(source, parent, grows=grows == is_greater_side)
        case _ if isinstance(node, ast.Call) and ast.unparse(node.func) in ("max", "min"):
            return False  # the truth of a number does not grow with it
        case ast.BoolOp():
            return _leads_to_error(source, parent, grows=grows)
        case ast.UnaryOp(op=ast.Not()):
            return _leads_to_error(source, parent, grows=not grows)
        case ast.If(body=[ast.Raise()]):
            return grows and _is_pure(node)
        case ast.Assert():
            return not grows and _is_pure(node)
    return False


def _names(target: ast.AST) -> Collection[str]:
    return {node.id for node in ast.walk(target) if isinstance(node, ast.Name)}


def _is_read_outside(source: Source, loop: ast.For, name: str) -> bool:
    """Whether the last value of the variable ``name`` of ``loop`` may be used."""
    for statement in ast.iter_child_nodes(source.enclosing(loop)):
        if _reads(statement, name):
            return True
        match statement:
            case ast.Assign(targets=[ast.Name(id=assigned)]) if assigned == name and statement.lineno > loop.lineno:
                return False
    return False


def _reads(node: ast.AST, name: str) -> bool:
    """Whether ``node`` reads ``name``, other than as a loop variable or a parameter of its own."""
    match node:
        case ast.Name(id=found, ctx=ast.Load()) | ast.AugAssign(target=ast.Name(id=found)) if found == name:
            return True
        case ast.For(orelse=[]) if name in _names(node.target):
            return _reads(node.iter, name)
        case ast.GeneratorExp() | ast.ListComp() if any(name in _names(clause.target) for clause in node.generators):
            return _reads(node.generators[0].iter, name)
        case ast.FunctionDef() | ast.Lambda() if any(parameter.arg == name for parameter in node.args.args):
            return _reads(node.args, name)
    return any(_reads(child, name) for child in ast.iter_child_nodes(node))


def catching_lines(frame: FrameType) -> Iterator[Location]:
    """Yield each ``try`` or ``with suppress`` that would let ``frame`` go on after an error in its present line."""
    instructions, index = bytecode.executing(frame)
    code = frame.f_code
    if bytecode.handler(code, index) is None:
        return
    source = source_of(code)
    start = None
    if source is not None:
        start = source.expression(code, frame.f_lasti) or _loop_at(source, instructions[index].positions)
    if source is None or start is None:
        yield Location(code.co_filename, frame.f_lineno)
        return
    for around in source.ancestors(start):
        match around:
            case ast.Try() if not all(isinstance(handler.body[0], ast.Raise) for handler in around.handlers):
                yield Location(code.co_filename, around.lineno)
            case ast.With() if any("suppress" in ast.unparse(item) for item in around.items):
                yield Location(code.co_filename, around.lineno)
