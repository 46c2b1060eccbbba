"""Finds an ``is`` that is applied to a value of the state, by watching the operands while a body or a quantifier runs.

``phase is Phase.DONE`` is right if ``phase`` is one of Python's own members. If it is a cell of a variable, the test is
false in every state. The text of a helper does not show which of the two it gets, and no class can overload ``is``.
"""

import ast
import contextlib
import enum
import itertools
import linecache
import operator
from collections.abc import Callable
from dataclasses import dataclass
from types import CodeType, FrameType, FunctionType
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from model.language.python import bytecode, stack
from model.language.python.errors import LANGUAGE, Location, SpecError, definition, is_diagnostic, line_of, nodes_at
from model.language.python.marks import INTENDED
from model.language.python.origins import ORIGINS
from model.language.python.redirection import BORROWING, TRANSLATOR, code_of, needs_translation
from model.language.python.watching import Watch
from model.language.terms.environments import Environment
from model.language.terms.expressions import Expr, Symbol
from model.language.terms.refused import NoPythonValue
from model.language.terms.types import INT, EnumType

USE_EQUALITY: Final = "'is' compares Python objects, not values of the state. Use == or !="
USE_IS_NONE: Final = "'is' compares Python objects, not values of the state. Use .is_none()"
_NO_CLASS_PATTERN: Final = "a class pattern cannot match a value of the state. Use values, None or an if statement"
_NONE_OR_ABSENT: Final = (
    "this 'is None' asks whether an optional argument or variable exists, and not whether the element is none in "
    "this state. For that, use .is_none()"
)

_IDENTITY_FUNCTIONS: Final = {"is_": operator.is_, "is_not": operator.is_not}
_NONE_FUNCTIONS: Final = {"is_none": operator.is_none, "is_not_none": operator.is_not_none}


@dataclass(frozen=True)
class WatchedRuns:
    """Which runs of a machine's bodies may reach Python's own ``is``. Watching makes a build three times as slow."""

    in_core: bool = False
    translated: bool = False

    def including(self, function: FunctionType) -> WatchedRuns:
        """Return the runs to watch once ``function`` is a body of the machine, or replaces a helper."""
        if self.in_core and self.translated:
            return self
        environment = Environment(function)
        if not environment.may_call_any(is_users_identity_test):
            return self
        return WatchedRuns(
            in_core=self.in_core or not needs_translation(function),
            translated=self.translated or environment.may_call_implicitly(),
        )

    def includes_this_run(self) -> bool:
        """Return whether the body that is about to run must be watched."""
        return self.in_core if TRANSLATOR.get() is None else self.translated


def call_checked[T](body: Callable[[], T], doubts: dict[Location, str] | None = None) -> tuple[T, bool]:
    """Return the result of ``body``, and whether all of it was seen. Raise SpecError for the first wrong ``is``.

    Each ``is None`` that may have been meant in another way is added to ``doubts``.
    """
    mistakes: list[tuple[str, Location]] = []  # an error in a tracer would end all tracing

    def check(frame: FrameType, event: str, _argument: object) -> None:
        if event != "opcode":
            return
        if message := _mistake(frame):
            mistakes.append((message, line_of(frame)))
        elif doubts is not None and _may_ask_for_element(frame):
            doubts[line_of(frame)] = _NONE_OR_ABSENT

    def enter(frame: FrameType) -> bool:
        if not needs_watching(frame):
            return False
        locks.enter_context(BORROWING)  # two threads that trace one function would disturb each other
        return True

    watch = Watch(enter, check)
    try:
        with contextlib.ExitStack() as locks:
            result = watch.call(body, shares_events=True)
    finally:
        if mistakes:  # which may also be the cause of a later error
            raise SpecError(*mistakes[0])
    return result, watch.is_complete


def needs_watching(frame: FrameType) -> bool:
    """Return whether ``frame`` runs code of a user that has an ``is``."""
    code = frame.f_code
    # Nearly every frame is the language's, so that test comes first.
    return not code.co_filename.startswith(LANGUAGE) and owner_of(frame).is_users and tests_identity(code)


def is_users_identity_test(function: FunctionType) -> bool:
    """Return whether a user has written ``function``, and it has an ``is``."""
    return owner_of(function).is_users and tests_identity(code_of(function))


@bytecode.per_code
def tests_identity(code: CodeType) -> bool:
    """Return whether ``code``, or a function nested in it, has an ``is``."""
    nested = (constant for constant in code.co_consts if isinstance(constant, CodeType))
    instructions = bytecode.instructions(code)
    has_test = any(instruction.opname in ("IS_OP", "TEST_NONE") for instruction in instructions)
    has_test = has_test or _names_a_test_for_none(instructions)
    return has_test or not _IDENTITY_FUNCTIONS.keys().isdisjoint(code.co_names) or any(map(tests_identity, nested))


def _names_a_test_for_none(instructions: list[bytecode.Instruction]) -> bool:
    """The name alone does not tell, because many specs have ``holder.is_none()``, which needs no watch."""
    names = [instruction.argval for instruction in instructions if instruction.opname == "LOAD_GLOBAL"]
    pairs = itertools.pairwise(instructions)
    names += [
        instruction.argval
        for before, instruction in pairs
        if instruction.opname == "LOAD_ATTR" and before.argval == "operator"
    ]
    return not _NONE_FUNCTIONS.keys().isdisjoint(names)


def mistake_outside_bodies(frame: FrameType) -> str | None:
    """Like `_mistake`, but two variables may be told apart there, as in ``[v for v in pools if v is not free]``."""
    are_symbolic = [issubclass(type(operand), NoPythonValue) for operand in _compared(frame)]
    return None if all(are_symbolic) else _mistake(frame)


def _mistake(frame: FrameType) -> str | None:
    """Return what is wrong with the instruction that ``frame`` is about to run."""
    if stack.instructions(frame.f_code)[frame.f_lasti].opname == "MATCH_CLASS":
        subject, kind, _ = stack.operands(frame, 3)
        is_of_values = isinstance(kind, type) and issubclass(kind, int | enum.Enum | Symbol) and kind is not Symbol
        is_missed = issubclass(type(subject), NoPythonValue) and is_of_values and not isinstance(subject, kind)
        return _NO_CLASS_PATTERN if is_missed and not isinstance(subject, Symbol) else None
    pair = _compared(frame)
    for value, other in zip(pair, reversed(pair), strict=True):
        if _may_equal(value, other):
            return USE_EQUALITY
        if other is None and _asks_for_element(value, frame):
            return USE_IS_NONE
    return None


def _compared(frame: FrameType) -> list[object]:
    """Return the two operands, if ``frame`` is about to test their identity."""
    instruction = stack.instructions(frame.f_code)[frame.f_lasti]
    if instruction.opname == "IS_OP":
        return stack.operands(frame, 2)
    if instruction.opname.endswith("_NONE"):
        return [*stack.operands(frame, 1), None]
    if instruction.opname == "CALL" and instruction.argval == 2:
        *callees, left, right = stack.operands(frame, 4)
        if any(callee is function for callee in callees for function in _IDENTITY_FUNCTIONS.values()):
            return [left, right]
    if instruction.opname == "CALL" and instruction.argval == 1:
        *callees, value = stack.operands(frame, 3)
        if any(callee is function for callee in callees for function in _NONE_FUNCTIONS.values()):
            return [value, None]
    return []


def _may_equal(value: Any, other: object) -> bool:
    """Whether ``value`` is of the state, and may equal ``other``. If it cannot, then ``other`` is a marker."""
    # Not `isinstance`, because a proof's stand-in for a parameter records the question for its class.
    kind = type(other)
    if not issubclass(type(value), NoPythonValue):
        return False
    if issubclass(kind, enum.Enum) and issubclass(type(value), Expr):
        if type(value.type) is EnumType:
            return value.type.cls.__name__ == kind.__name__  # a variation may have given the enum more members
        return issubclass(kind, int) and value.type == INT
    return issubclass(kind, NoPythonValue | int | str)


def _may_ask_for_element(frame: FrameType) -> bool:
    """Whether ``frame`` is about to compare None with an element that is none in some states."""
    pair = _compared(frame)
    has_none = any(operand is None for operand in pair)
    return has_none and any(map(_may_be_none, pair)) and not is_diagnostic(line_of(frame))


def _may_be_none(value: object) -> bool:
    from model.language.terms.indexing import ComputedElement

    return isinstance(value, ComputedElement) and value._may_be_none


def _asks_for_element(value: object, frame: FrameType) -> bool:
    """Whether ``value is None`` asks about an element that depends on the state.

    It may instead ask whether a helper got an optional argument, or whether the spec has declared a variable.
    """
    if not _may_be_none(value):
        return False
    code = frame.f_code
    parameters = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    names = [name for name in parameters if frame.f_locals.get(name) is value]
    if not names:
        at = line_of(frame)
        is_accepted = is_diagnostic(at) or INTENDED.search(linecache.getline(at.file, at.line))
        is_variable = hasattr(type(value), "now")
        return ORIGINS.get() is not None and not is_variable and not is_accepted
    header = definition(code)
    functions = (node for node in nodes_at(header) if isinstance(node, ast.FunctionDef | ast.Lambda))
    signatures = [function.args for function in functions if function.lineno == header.line]
    return bool(signatures) and not any(name in _with_none_as_default(found) for found in signatures for name in names)


def _with_none_as_default(signature: ast.arguments) -> list[str]:
    positional = zip(reversed(signature.posonlyargs + signature.args), reversed(signature.defaults), strict=False)
    pairs = (*positional, *zip(signature.kwonlyargs, signature.kw_defaults, strict=True))
    return [
        parameter.arg for parameter, default in pairs if isinstance(default, ast.Constant) and default.value is None
    ]
