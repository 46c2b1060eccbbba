"""Watches the code that declares a machine for an ``is`` on a value of the state, whichever way the value arrives.

    def pool():
        m = Machine("pool")                     # the watch begins
        phase = m.scalar("phase", Phase, init=Phase.IDLE)
        (busy,) = map(is_running, [phase])      # `is_running` has `phase is Phase.RUNNING`
        return m                                # and ends, unless `Machine.finish` has ended it before

That code is already running when we are first called, so we attach a trace function to its frames. Tracing makes a
build about three times as slow, and a search over sizes builds hundreds of machines. So only code that may run an
``is`` is watched, and only until it has passed once with the same booleans and enum members as its arguments.

There is no watch under a debugger, nor between the statements of a cell. `outside_bodies` reads the source there.
"""

import contextlib
import enum
import sys
from collections.abc import Hashable, Iterator
from contextvars import ContextVar
from types import CellType, CodeType, FrameType, FunctionType

from gangproof.runtime.owners import owner_of
from model.language.python import bytecode, stack
from model.language.python.errors import Location, line_of, user_frame
from model.language.python.watching import Tracer
from model.language.terms.environments import Environment
from model.language.terms.identity import is_users_identity_test, mistake_outside_bodies, needs_watching
from model.language.terms.tracing import OPEN

type Findings = dict[Location, str]

_PAUSED: ContextVar[_Watch | None] = ContextVar("the watch that is suspended", default=None)


def watch(declarer: FrameType) -> Findings:
    """Watch ``declarer`` and the functions that have called it. Return the findings, which grow while they run."""
    if (running := _running_watch()) is not None:
        return running.findings
    if sys.gettrace() is not None or not owner_of(declarer).is_users or not stack.can_read_stacks():
        return {}
    frames = _with_callers(declarer)
    environment = Environment(tuple(map(_as_function, frames)))
    if not environment.may_call_any(is_users_identity_test):
        return {}
    # In a notebook, a helper may have been edited since the same function last ran.
    testers = frozenset(function.__code__ for function in filter(is_users_identity_test, environment.functions()))
    situation = testers, tuple(map(_switches, frames))
    if situation in _passed(frames[-1].f_code):
        return {}
    return _Watch(frames, situation).findings


def stop_watching() -> None:
    """End the watch of this thread, if there is one. What follows is the work of an engine."""
    if (running := _running_watch()) is not None:
        running.stop()


@contextlib.contextmanager
def paused() -> Iterator[None]:
    """Suspend the watch while the language reads an action or a property.

    The watch ignores their code, but any tracer slows down all of Python, and reading a cycle takes a million calls.
    """
    running = _running_watch()
    if running is None or _PAUSED.get() is not None:
        yield
        return
    token, tracer = _PAUSED.set(running), sys.gettrace()
    sys.settrace(None)
    try:
        yield
    finally:
        _PAUSED.reset(token)
        sys.settrace(tracer)


class _Watch:
    """Traces ``frames``, and the user's functions that they call, until the last of them returns."""

    def __init__(self, frames: list[FrameType], situation: Hashable) -> None:
        self.findings: Findings = {}
        self._frames = frames
        self._situation = situation
        sys.settrace(self._on_call)
        for frame in frames:
            if needs_watching(frame):
                stack.trace_instructions(frame, self._on_event)
        frames[-1].f_trace = self._on_event

    def stop(self) -> None:
        sys.settrace(None)
        for frame in self._frames:
            frame.f_trace = None
            frame.f_trace_opcodes = False

    def _on_call(self, frame: FrameType, _event: str, _argument: object) -> Tracer | None:
        if OPEN.recording is not None or not needs_watching(frame):  # a body with such a test is translated
            return None
        stack.trace_instructions(frame, self._on_event)
        return self._on_event

    def _on_event(self, frame: FrameType, event: str, result: object) -> Tracer | None:
        if event == "opcode" and (message := mistake_outside_bodies(frame)):
            self.findings.setdefault(line_of(frame), message)
        if event == "return" and frame is self._frames[-1]:
            self.stop()
            has_ended_early = result is None  # as after a ValueError that rejects the sizes
            if not (self.findings or has_ended_early):
                _passed(frame.f_code).add(self._situation)
            return None
        return self._on_event


def _running_watch() -> _Watch | None:
    owner = getattr(sys.gettrace(), "__self__", None)
    return owner if isinstance(owner, _Watch) else _PAUSED.get()


@bytecode.per_code
def _passed(_outermost: CodeType) -> set[Hashable]:
    """The situations in which a watched call of this code has ended without a finding."""
    return set()


def _with_callers(declarer: FrameType) -> list[FrameType]:
    """A helper may create the machine, and its caller may go on with it. A script's top level may run for hours."""
    frames = [declarer]
    while not bytecode.is_module_code(frames[-1].f_code) and (below := frames[-1].f_back) is not None:
        caller = user_frame(below)
        if not owner_of(caller).is_users or bytecode.is_module_code(caller.f_code):
            break
        frames.append(caller)
    return frames


def _as_function(frame: FrameType) -> tuple[FunctionType, tuple[object, ...]]:
    """Return what ``frame`` can reach: a function with its code, and the present values of its variables."""
    code, variables = frame.f_code, frame.f_locals
    closure = tuple(CellType(variables.get(name)) for name in code.co_freevars)
    own = () if variables is frame.f_globals else tuple(variables.values())
    return FunctionType(code, frame.f_globals, closure=closure), own


def _switches(frame: FrameType) -> tuple[object, ...]:
    """Return the arguments that usually select the code that runs."""
    code = frame.f_code
    arguments = map(frame.f_locals.get, code.co_varnames[: code.co_argcount + code.co_kwonlyargcount])
    return code, *(argument for argument in arguments if issubclass(type(argument), bool | enum.Enum))
