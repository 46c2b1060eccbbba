"""Makes the translated copy of a user's function. It shares the function's names, file and positions."""

import ast
import copy
import functools
import importlib
import operator
import warnings
from collections.abc import Iterator
from types import CodeType, FunctionType, MethodType
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from model.language.python import bytecode
from model.language.python.errors import SpecError, definition
from model.language.python.redirection import TRANSLATED, code_of, is_translated_code, original
from model.language.python.source import first_line, source_of
from model.language.terms.environments import CACHE
from model.language.translation.cache import kept
from model.language.translation.syntax import RUNTIME, Function, copied, place, rewritten

_TELLING: Final = ("LOAD_GLOBAL", "LOAD_LOCAL", "LOAD_ATTR", "COMPARE_OP", "BINARY_OP", "IS_OP", "CONTAINS_OP")
"""The instructions by which an edit of the source is noticed. Others depend on how a file or a cell was compiled."""


class NoSource(SpecError):
    """A function's text is not known, as under ``exec``."""


def translated(function: Any) -> Any:
    """Return the translated copy of a user's function or method. Anything else is returned as it is."""
    function = original(function)
    kind = type(function)
    if kind is MethodType:
        inner = translated(function.__func__)
        return function if inner is function.__func__ else MethodType(inner, function.__self__)
    if kind is functools.partial:
        return functools.partial(translated(function.func), *function.args, **function.keywords)
    if kind is CACHE:  # its results depend on the state
        return translated(function.__wrapped__)
    if kind is not FunctionType:
        is_callable_object = owner_of(kind).is_spec and callable(function) and not isinstance(function, type)
        return translated(function.__call__) if is_callable_object else function
    code = function.__code__
    # A helper that a variation has replaced must go its way through `amendments`.
    if not owner_of(function).is_spec or code is not code_of(function) or is_translated(function):
        return function
    new = _translated_code(code)
    cells = dict(zip(code.co_freevars, function.__closure__ or (), strict=True))
    closure = tuple(cells[name] for name in new.co_freevars)
    return FunctionType(
        new, function.__globals__, function.__name__, function.__defaults__, closure, function.__kwdefaults__
    )


def is_translated(function: Any) -> bool:
    """Return whether ``function`` runs translated code."""
    while isinstance(function, MethodType | functools.partial):
        function = function.__func__ if isinstance(function, MethodType) else function.func
    return type(function) is FunctionType and is_translated_code(function.__code__)


@bytecode.per_code
def _translated_code(code: CodeType) -> CodeType:
    return _with_runtime(kept(code, _from_source)).replace(co_name=code.co_name, co_qualname=code.co_qualname)


def _from_source(code: CodeType) -> CodeType:
    function = next((node for node in _definitions(code) if _is_source_of(node, code)), None)
    if function is None:
        raise NoSource(
            f"gangproof cannot read {code.co_name}, because its source is missing or has changed since Python read "
            "it. Keep the spec in a file or a notebook cell, and load it again after an edit",
            definition(code),
        )
    return _compiled(rewritten(_bare(function)), code)


def _definitions(code: CodeType) -> list[Function]:
    """Return the functions that begin in the first line of ``code``. Several lambdas may."""
    source = source_of(code)
    return [] if source is None else source.functions_at(code.co_firstlineno)


def _is_source_of(function: Function, code: CodeType) -> bool:
    if any(name.startswith("@py") for name in (*code.co_varnames, *code.co_names)):  # pytest has rewritten an assert
        return isinstance(function, ast.FunctionDef)
    try:
        compiled = _compiled(_bare(function), code)
    except SyntaxError:
        return False
    is_equal = compiled.replace(co_name=code.co_name, co_flags=code.co_flags) == code  # which is quick, and usual
    return is_equal or list(_fingerprint(compiled)) == list(_fingerprint(code))


def _fingerprint(code: CodeType) -> Iterator[object]:
    yield code.co_varnames[: code.co_argcount]
    for step in bytecode.instructions(code):
        if step.opname in _TELLING or (step.opname == "LOAD_CONST" and isinstance(step.argval, int)):
            yield step.opname, step.argval, step.positions
        elif isinstance(step.argval, CodeType) and step.argval.co_name != "__annotate__":
            yield from _fingerprint(step.argval)


def _bare(function: Function) -> Function:
    """Return ``function`` without what Python evaluates at its definition. The two share their statements."""
    bare = copy.copy(function)
    bare.args = copied(function.args)
    bare.args.defaults, bare.args.kw_defaults = [], [None] * len(bare.args.kwonlyargs)
    for parameter in ast.walk(bare.args):
        if isinstance(parameter, ast.arg):
            parameter.annotation = None
    if isinstance(bare, ast.FunctionDef):
        bare.name = "<function>"  # its own name must still mean what it means outside
        bare.lineno = first_line(bare)
        bare.decorator_list, bare.returns, bare.type_params = [], None, []
    return bare


def _compiled(function: Function, model: CodeType) -> CodeType:
    """Compile ``function`` inside one that has the names which ``model`` captures."""
    parameters = ast.arguments(args=[ast.arg(name) for name in model.co_freevars])
    statement = function if isinstance(function, ast.FunctionDef) else ast.Expr(function)
    outer = ast.FunctionDef("<outer>", parameters, [statement])
    place(outer, function)
    with warnings.catch_warnings(action="ignore"):  # Python has shown them when it compiled the file
        code: CodeType = compile(ast.Module([outer]), model.co_filename, "exec", dont_inherit=True)
    for _ in range(2):
        code = next(constant for constant in code.co_consts if isinstance(constant, CodeType))
    return code


def _with_runtime(code: CodeType) -> CodeType:
    runtime = importlib.import_module("model.language.translation.runtime")  # which imports this module

    def replaced(constant: object) -> object:
        if isinstance(constant, CodeType):
            return _with_runtime(constant)
        return runtime if constant == RUNTIME else constant

    constants = tuple(map(replaced, code.co_consts))
    if all(map(operator.is_, constants, code.co_consts, strict=True)):  # such as a method of a local class
        return code
    return code.replace(co_consts=(*constants, TRANSLATED))
