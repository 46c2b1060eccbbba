"""Finds an ``is`` that is applied to a value of the state, by watching the operands while a body runs.

``phase is Phase.DONE`` is right if ``phase`` is one of Python's own members. If it is a cell of a variable, the test is
false in every state. The text of a helper does not show which of the two it gets, and no class can overload ``is``.
"""

from __future__ import annotations

import ast
import contextlib
import enum
from collections.abc import Callable
from types import CodeType, FrameType
from typing import Final

from gangproof._owners import owner_of
from model.language.python import bytecode, stack
from model.language.python.errors import LANGUAGE, Location, SpecError, definition, line_of, nodes_at
from model.language.python.redirection import BORROWING
from model.language.python.watching import Watch
from model.language.terms.refused import NoPythonValue

USE_EQUALITY: Final = "'is' compares Python objects, not values of the state; use == or !="
USE_IS_NONE: Final = "'is' compares Python objects, not values of the state; use .is_none()"

_COMPARABLE: Final = (NoPythonValue, enum.Enum, int, str)
"""What a value of the state may equal. Any other operand is a marker, such as the default of a parameter."""


def call_checked(body: Callable[[], object]) -> tuple[object, bool]:
    """Return the result of ``body``, and whether all of it was seen. Raise SpecError for the first wrong ``is``."""
    mistakes: list[tuple[str, Location]] = []  # an error in a tracer would end all tracing

    def check(frame: FrameType, event: str, _argument: object) -> None:
        if event == "opcode" and (message := _mistake(frame)):
            mistakes.append((message, line_of(frame)))

    def enter(frame: FrameType) -> bool:
        code = frame.f_code
        # Nearly every frame is the language's, so that test comes first.
        if code.co_filename.startswith(LANGUAGE) or not (owner_of(frame).is_users and tests_identity(code)):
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


@bytecode.per_code
def tests_identity(code: CodeType) -> bool:
    """Return whether ``code``, or a function nested in it, has an ``is``."""
    nested = (constant for constant in code.co_consts if isinstance(constant, CodeType))
    has_test = any(step.opname in ("IS_OP", "TEST_NONE") for step in bytecode.instructions(code))
    return has_test or any(map(tests_identity, nested))


def _mistake(frame: FrameType) -> str | None:
    """Return what is wrong with the instruction that ``frame`` is about to run."""
    operation = stack.steps(frame.f_code)[frame.f_lasti].opname
    if operation != "IS_OP" and not operation.endswith("_NONE"):
        return None
    pair = stack.operands(frame, 2) if operation == "IS_OP" else [*stack.operands(frame, 1), None]
    # Not `isinstance`, because a proof's stand-in for a parameter records the question for its class.
    for value, other in (pair, pair[::-1]):
        if issubclass(type(value), NoPythonValue) and issubclass(type(other), _COMPARABLE):
            return USE_EQUALITY
        if other is None and _is_required_element(value, frame):
            return f"{USE_IS_NONE}. If the argument is optional, annotate it with '| None'"
    return None


def _is_required_element(value: object, frame: FrameType) -> bool:
    """Whether ``value`` is an element that depends on the state, and an argument of a helper that takes no None."""
    from model.language.terms.indexing import ComputedElement

    code = frame.f_code
    parameters = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    if not issubclass(type(value), ComputedElement) or all(frame.f_locals.get(p) is not value for p in parameters):
        return False
    header = definition(code)
    functions = (node for node in nodes_at(header) if isinstance(node, ast.FunctionDef | ast.Lambda))
    signatures = [ast.unparse(function.args) for function in functions if function.lineno == header.line]
    return bool(signatures) and not any("None" in text or "Optional" in text for text in signatures)
