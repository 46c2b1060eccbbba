"""The operands that a tracer reads are those that the interpreter uses."""

import importlib
import inspect
import sys
from types import CodeType

import pytest

from model.language.python import stack

pytestmark = pytest.mark.no_cover


def nested(code):
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from nested(constant)


@pytest.mark.parametrize("module", ["argparse", "asyncio.tasks", "contextlib", "dataclasses", "traceback"])
def test_the_heights_agree_with_the_compiler(module):
    for code in nested(compile(inspect.getsource(importlib.import_module(module)), module, "exec")):
        for step in stack.instructions(code).values():
            assert 0 <= step.height <= code.co_stacksize
            assert step.opname != "RETURN_VALUE" or step.height == 1


BODIES = {
    "plain": "return left is right",
    "nested": "return [1, 2, max(0, left is right)]",
    "closure": "return (lambda: left is right)()",
    "cell": "keep = lambda: left\n return left is right",
    "comprehension": "return [(item is right, lambda: item) for item in [left]]",
    "generator": "return list(item is right for item in [left])",
    "resumed": "def inner():\n  yield from [1]\n  yield left is right\n return list(inner())",
    "handler": "try:\n  1 / 0\n except ZeroDivisionError:\n  return left is right",
    "with": "with memoryview(b''):\n  for _ in [0]:\n   return left is right",
    "class": "class Inner:\n  same = left is right",
    "recursive": "return left and (function(None, None) or left is right)",
    "many variables": "".join(f"v{number} = left\n " for number in range(300)) + "return v299 is right",
}


@pytest.mark.parametrize("name", BODIES)
def test_the_operands_are_read(name):
    names = {}
    exec(f"def function(left, right):\n {BODIES[name]}", names)  # noqa: S102
    pair = [object(), object()]
    seen = []

    def tracer(frame, event, _):
        if event == "call":
            stack.trace_instructions(frame, tracer)
        elif event == "opcode" and stack.instructions(frame.f_code)[frame.f_lasti].opname == "IS_OP":
            seen.append(stack.operands(frame, 2))
        return tracer

    for _ in range(3):
        for _ in range(100):  # the interpreter specializes code that runs often
            names["function"](*pair)
        stack.call_traced(lambda: names["function"](*pair), tracer)
    assert seen.count(pair) == 3


@pytest.mark.parametrize("call", ["type(value)", "kind(value)", "type(*[value])", "[type(x) for x in [value]][0]"])
def test_a_callee_is_replaced_for_one_call(call):
    function = eval(f"lambda value=7, kind=type: {call}")  # noqa: S307

    def doubled(value):
        return 2 * value

    def tracer(frame, event, _):
        if event == "call":
            stack.trace_instructions(frame, tracer)
        elif event == "opcode" and (step := stack.instructions(frame.f_code)[frame.f_lasti]).opname in stack.CALLS:
            if stack.call_operands(frame, step)[0] is type:
                stack.replace_callee(frame, doubled)
        return tracer

    references = sys.getrefcount(doubled)
    for _ in range(3):
        assert {function() for _ in range(100)} == {int}
        assert stack.call_traced(lambda: {function() for _ in range(100)}, tracer) == {14}
    assert sys.getrefcount(doubled) == references
