"""A watch notices each way of missing an instruction, and no ordinary control flow looks like one."""

import contextlib
import sys

import pytest

from model.language.python.watching import Watch

pytestmark = pytest.mark.no_cover


def is_complete(function, *, shares_events: bool = False) -> bool:
    watch = Watch(lambda frame: frame.f_code.co_filename == __file__, lambda *_: None)
    watch.call(function, shares_events=shares_events)
    return watch.is_complete


def numbers():
    try:
        yield from (number for number in range(3))
    finally:
        len([])


def depth(number: int) -> int:
    return number and depth(number - 1) + (number is not None)


def ordinary() -> None:
    any(numbers())
    with contextlib.suppress(KeyError):
        raise KeyError(depth(sum(numbers())))


def pauses() -> None:
    frame = sys._getframe()
    frame.f_trace_opcodes = False
    len([])
    frame.f_trace_opcodes = True


def test_ordinary_code_is_seen_whole() -> None:
    assert is_complete(ordinary)


@pytest.mark.parametrize("function", [pauses, lambda: sys.settrace(None)])
def test_a_missed_instruction_is_noticed(function) -> None:
    assert not is_complete(function)


def test_nothing_is_seen_at_the_prompt_of_a_debugger() -> None:
    answers = []
    Watch(lambda _: answers.append(is_complete(ordinary)), print).call(lambda: None)
    assert answers
    assert not any(answers)


def test_a_debugger_keeps_its_events() -> None:
    seen = []

    def debugger(frame, event, _):
        if frame.f_code is depth.__code__:
            seen.append(event)
        return debugger

    earlier = sys.gettrace()
    sys.settrace(debugger)
    try:
        assert is_complete(lambda: depth(0), shares_events=True)
    finally:
        sys.settrace(earlier)
    assert seen == ["call", "line", "return"]
