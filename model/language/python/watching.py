"""Traces the instructions of chosen frames, and notices if Python keeps one of them from the tracer.

A debugger may replace the trace function, and nothing is traced at its prompt. CPython also switches the events of
instructions on and off for a whole function, so a profiler or another thread can suppress them. A check that has seen
nothing must not pass. So each reported instruction has to be a successor of the one before it.
"""

import sys
from collections.abc import Callable
from types import CodeType, FrameType
from typing import Any, Final

from model.language.python import stack
from model.language.python.errors import LANGUAGE

type Tracer = Callable[[FrameType, Any, Any], Any]
type Listener = Callable[[FrameType, str, Any], None]

WHY_INCOMPLETE: Final = "a debugger, a profiler or another thread has disturbed Python's tracing"

_UNREPORTED: Final = frozenset(
    ("RESUME", "NOP", "NOT_TAKEN", "END_FOR", "END_SEND", "POP_TOP", "POP_ITER", "JUMP_BACKWARD_NO_INTERRUPT")
)
"""CPython may run these without an event. None of them can test a value."""


class Watch:
    """One traced call. ``listener`` gets the events of each frame that ``is_wanted`` when it starts or resumes.

    The frames of the language itself are never wanted.
    """

    def __init__(self, is_wanted: Callable[[FrameType], bool], listener: Listener) -> None:
        self.is_complete = False
        """Whether the listener has got every instruction of those frames."""
        self.frames: Final[dict[FrameType, int | None]] = {}
        """The running frames that are wanted, each with its latest offset. That is None after an exception."""
        self._is_wanted: Final = is_wanted
        self._listener: Final = listener
        self._outer: Tracer | None = None
        self._outer_requests: Final[dict[FrameType, bool]] = {}
        self._has_started = False
        self._has_gap = False

    def call[T](self, function: Callable[[], T], *, shares_events: bool = False) -> T:
        """Call ``function``. If it ``shares_events``, the present tracer goes on working, as a debugger's should."""
        self._outer = sys.gettrace() if shares_events else None
        return stack.call_traced(lambda: self._run(function), self._on_call)

    def _run[T](self, function: Callable[[], T]) -> T:
        try:
            return function()
        finally:
            is_installed = sys.gettrace() == self._on_call  # Python also removes a tracer that has raised
            self.is_complete = self._has_started and is_installed and not self._has_gap

    def _on_call(self, frame: FrameType, event: str, argument: object) -> Tracer | None:
        self._has_started = True
        outer: Tracer | None = None
        if self._outer is not None:
            outer = self._outer(frame, event, argument)
            if sys.gettrace() is self._outer:  # coverage.py installs itself at each call
                sys.settrace(self._on_call)
        if frame.f_code.co_filename.startswith(LANGUAGE):  # most calls, so they are dismissed at once
            return outer
        return self._follow(frame, outer) if self._is_wanted(frame) else outer

    def _follow(self, frame: FrameType, outer: Tracer | None) -> Tracer:
        # A generator that resumes still has our own request.
        outer_wants_instructions = self._outer_requests.setdefault(frame, frame.f_trace_opcodes)

        def on_event(frame: FrameType, event: str, argument: object) -> Tracer:
            self._note_progress(frame, event)
            self._listener(frame, event, argument)
            if outer is not None and (event != "opcode" or outer_wants_instructions):
                outer(frame, event, argument)
            if event == "return":
                self.frames.pop(frame, None)
            return on_event

        self.frames[frame] = frame.f_lasti
        stack.trace_instructions(frame, on_event)
        return on_event

    def _note_progress(self, frame: FrameType, event: str) -> None:
        if event == "line":
            return
        latest, now = self.frames.get(frame), None if event == "exception" else frame.f_lasti
        if latest is not None and now is not None and latest != now and not _may_follow(frame.f_code, latest, now):
            self._has_gap = True
        self.frames[frame] = now


def _may_follow(code: CodeType, earlier: int, later: int) -> bool:
    """Return whether the instruction at the offset ``later`` can be the next that is reported after ``earlier``."""
    instructions = stack.instructions(code)
    # These reach a handler without the event "exception".
    if instructions[earlier].opname in ("RERAISE", "CLEANUP_THROW"):
        return True
    if instructions[earlier] is instructions[later]:  # a prefix and its instruction
        return True
    return any(
        instructions[offset] is instructions[later]
        or (instructions[offset].opname in _UNREPORTED and _may_follow(code, offset, later))
        for offset in instructions[earlier].successors
    )
