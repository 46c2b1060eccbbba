"""Notices where a spec's function could learn something about a stand-in without asking it.

After ``gate = by_size(lambda: Gate.QUICK if quota > 16 else Gate.EXACT)``, the name ``gate`` holds a stand-in, so
``gate is Gate.QUICK`` would be false for every quota. So the function is traced, and each of these records a use:

- An instruction that calls no method of its operand: those of ``is`` and ``match``, and reading ``__class__``.
- A call of foreign code, such as ``type`` or ``operator.is_``, unless `callees` lists it.
- Giving a result of `by_size` to a bundled spec, which is not traced.

The operands come from the interpreter's stack, so it does not matter how the spec names or stores them.
"""

from __future__ import annotations

import contextlib
import inspect
import sys
import threading
from collections.abc import Iterable, Iterator, Sequence
from types import CodeType, FrameType, FunctionType, GeneratorType
from typing import Any, Final

from model.language.python import stack
from model.language.python.checking import catching_lines
from model.language.python.errors import Location, where
from model.language.terms.environments import is_library, spec_frames
from model.language.terms.open_tuples import BUILTINS
from model.language.terms.open_values import Open, OpenItems, OpenRange
from model.language.terms.sizes import Opaque, Record, Size, Use
from model.language.terms.tracing import OPEN
from model.prove.any_size.family.callees import is_foreign, is_transparent, is_users, unlisted_code, with_contents
from model.prove.any_size.logic.terms import Unreadable

_RESULTS: Final = (Opaque, OpenRange)
"""The stand-ins that do not pass for their class, and whose class may even depend on a parameter."""
_STAND_INS: Final = (*_RESULTS, OpenItems, Open, Size)
_OWN_ATTRIBUTES: Final = frozenset(name for kind in _STAND_INS for name in dir(kind))
"""A stand-in has these itself, and so is not asked for those of its value."""
_TESTS_OF_FIRST_ARGUMENT: Final = ("dataclasses.is_dataclass", "functools.singledispatch")


@contextlib.contextmanager
def watched(record: Record, *, replaces_builtins: bool = False) -> Iterator[None]:
    """Record the probes of the spec function that the block calls. If it ``replaces_builtins``, the modules of the
    spec have those of `open_tuples` meanwhile."""
    if not stack.can_read_stacks():
        raise Unreadable("following a spec's parameters needs CPython 3.11 to 3.14")
    tracer = _Tracer(record, BUILTINS if replaces_builtins else {})
    record.catching = tracer.catching
    earlier = sys.gettrace()
    stack.allow_instruction_events()
    sys.settrace(tracer.on_call)
    try:
        yield
    finally:
        if sys.gettrace() != tracer.on_call:  # a debugger replaces it, and Python removes one that has raised
            tracer.refuse("cannot be followed, because tracing ended")
        sys.settrace(earlier)
        tracer.close()


class _Tracer:
    """Follows one call of a spec's function."""

    def __init__(self, record: Record, builtins: dict[str, Any]) -> None:
        self._record: Final = record
        self._builtins: Final = builtins
        self._outside: Final = set(_callers(sys._getframe()))
        self._replaced: Final[list[tuple[dict[str, Any], str, Any]]] = []
        self._last_operands: Sequence[Any] = ()
        """Those of the latest call or ``in``, which may raise TypeError without asking them."""
        self._latest_line = where()
        self._consumers: Final[dict[CodeType, str]] = {}
        """The unlisted code that gets the results of a function or generator, as in ``map(type, gates())``."""

    def catching(self) -> Location | None:
        return next((at for frame in self._users_frames() for at in catching_lines(frame)), None)

    def refuse(self, what: str) -> None:
        """Record a use that may concern any parameter, at the spec's latest line."""
        self._record.uses.append(Use("a parameter", what, self._latest_line))

    def close(self) -> None:
        self._outside.clear()
        self._last_operands = ()
        for names, name, replacement in self._replaced:
            if names.get(name) is replacement:
                del names[name]

    def on_call(self, frame: FrameType, _event: str, _argument: object) -> Any:
        module = frame.f_globals.get("__name__")
        if is_library(module):
            if is_foreign(module):
                self._enter_library(frame)
            return None
        if OPEN.recording is None:
            self._replace(frame.f_globals, self._builtins)
        if not is_users(frame):
            if self._record.has_by_size and OPEN.recording is None:
                _enter_bundled_spec(frame)
            return None
        self._replace(frame.f_globals, {name: _vars for name in ("locals", "vars") if name in frame.f_code.co_names})
        stack.trace_instructions(frame, self._on_event)
        return self._on_event

    def _on_event(self, frame: FrameType, event: str, argument: Any) -> Any:
        if event == "opcode":
            self._before(stack.steps(frame.f_code)[frame.f_lasti], frame)
        elif event == "line":
            self._latest_line = _location(frame)
        elif event == "return" and self._consumers and (name := self._consumers.get(frame.f_code)):
            _note(f"is passed to `{name}`", with_contents([argument]), _STAND_INS, frame)
        elif event == "exception" and argument[0] is TypeError and self.catching():
            _note("is tested with `except TypeError`", with_contents(self._last_operands), _RESULTS, frame)
        return self._on_event

    def _before(self, step: stack.Step, frame: FrameType) -> None:
        match step.opname:
            case "CALL" | "CALL_KW" | "CALL_FUNCTION_EX":
                self._last_operands = _callee_and_arguments(step, frame)
                callee, *arguments = self._last_operands
                self._check_call(callee, arguments, frame)
            case "CONTAINS_OP":
                self._last_operands = stack.operands(frame, 2)
            case _:
                _check_instruction(step, frame)

    def _check_call(self, callee: Any, arguments: Sequence[Any], frame: FrameType) -> None:
        if callee is type or callee is id:
            _note(f"is tested with `{callee.__name__}`", arguments, _STAND_INS, frame)
        elif callee is callable:
            _note("is tested with `callable`", arguments, _RESULTS, frame)
        elif callee is isinstance and len(arguments) == 2:
            _check_class("isinstance", arguments[0], arguments[1], frame)
        elif (callee is hasattr or callee is getattr) and len(arguments) > 1:
            owner, field, *_ = arguments
            is_wrong = type(owner) in _STAND_INS and not hasattr(owner._value, field)
            _note(f"is tested with `{callee.__name__}`", [owner], _STAND_INS if is_wrong else (*_RESULTS, Size), frame)
        elif name := unlisted_code(callee, arguments):
            given = with_contents([callee, *arguments])
            _note(f"is passed to `{name}`", given, _STAND_INS, frame)
            self._consumers.update((value.__code__, name) for value in given if type(value) is FunctionType)
            self._consumers.update((value.gi_code, name) for value in given if type(value) is GeneratorType)

    def _enter_library(self, frame: FrameType) -> None:
        caller, module, code = frame.f_back, frame.f_globals["__name__"], frame.f_code
        if code is threading.Thread.start.__code__:
            starter = next(outer for outer in _callers(frame) if not is_foreign(outer.f_globals.get("__name__")))
            if is_users(starter):  # the solver that decides the spec's comparisons starts one too
                self.refuse("may be used by another thread")
        if caller is None or not is_users(caller) or is_transparent(module, code.co_qualname):
            return
        name = f"{module}.{code.co_qualname.partition('.<locals>')[0]}"
        if name in _TESTS_OF_FIRST_ARGUMENT:
            _note(f"is tested with `{name}`", _arguments(frame)[:1], _STAND_INS, caller)
        elif code.co_name != "__instancecheck__":  # `isinstance` has its own rule
            _note(f"is passed to `{name}`", with_contents(_arguments(frame)), _STAND_INS, caller)

    def _users_frames(self) -> Iterator[FrameType]:
        return (frame for frame in _callers(sys._getframe()) if frame not in self._outside and is_users(frame))

    def _replace(self, names: dict[str, Any], builtins: dict[str, Any]) -> None:
        for name in builtins.keys() - names.keys():
            names[name] = builtins[name]
            self._replaced.append((names, name, builtins[name]))


def _vars(*owner: Any) -> Any:
    """Up to 3.12, tracing would keep adding to the dictionary that ``locals()`` has returned."""
    if owner:
        return vars(*owner)
    frame = sys._getframe(1)
    return dict(frame.f_locals) if frame.f_code.co_flags & inspect.CO_OPTIMIZED else frame.f_locals


def _callers(frame: FrameType | None) -> Iterator[FrameType]:
    while frame is not None:
        yield frame
        frame = frame.f_back


def _location(frame: FrameType) -> Location:
    return Location(frame.f_code.co_filename, frame.f_lineno)


def _arguments(frame: FrameType) -> list[Any]:
    given = inspect.getargvalues(frame)
    positional = [*map(given.locals.get, given.args), *given.locals.get(given.varargs or "", ())]
    return [*positional, given.locals.get(given.keywords or "")]


def _callee_and_arguments(call: stack.Step, frame: FrameType) -> list[Any]:
    values = stack.operands(frame, 1 - call.effect)  # they all make way for one result
    if call.opname != "CALL_FUNCTION_EX":
        return values
    callee, positional, *keywords = values
    named = [value for table in keywords for value in table.values()]
    if type(positional) in (tuple, list):
        return [callee, *positional, *named]
    return [map, callee, positional, *named]  # reading an iterator would use it up, so it is judged as `map` is


def _note(what: str, values: Iterable[Any], misjudged: tuple[type, ...], frame: FrameType) -> None:
    """Record a use of those ``values`` that are of one of the classes ``misjudged``."""
    for value in values:
        if type(value) in misjudged:
            value._used(what, _location(frame))


def _check_instruction(step: stack.Step, frame: FrameType) -> None:
    match step.opname:
        case "IS_OP":
            pair = stack.operands(frame, 2)
            may_be_same = all(type(value) in (int, tuple, *_STAND_INS) for value in pair)  # `quota is DEFAULT_QUOTA`
            _note("is tested with `is`", pair, _STAND_INS if may_be_same else (Opaque,), frame)
        case jump if jump.endswith("_NONE"):
            _note("is tested with `is`", stack.operands(frame, 1), (Opaque,), frame)
        case "MATCH_CLASS":
            subject, kind, _ = stack.operands(frame, 3)
            _check_class("match", subject, kind, frame)
        case "MATCH_MAPPING":
            _note("is tested with `match`", stack.operands(frame, 1), _RESULTS, frame)
        case "MATCH_SEQUENCE":
            _note("is tested with `match`", stack.operands(frame, 1), (*_RESULTS, OpenItems), frame)
        case "LOAD_ATTR" | "LOAD_METHOD" if step.argval in _OWN_ATTRIBUTES:
            _note(f"is queried for its {step.argval}", stack.operands(frame, 1), _STAND_INS, frame)


def _check_class(word: str, subject: Any, classes: Any, frame: FrameType) -> None:
    """An open number or tuple passes for its class, but a `Size` is no int."""
    is_wrong = False
    with contextlib.suppress(TypeError):  # for `tuple[int, ...]`, which the spec's own call is about to refuse too
        is_wrong = type(subject) in _STAND_INS and isinstance(subject, classes) != isinstance(subject._value, classes)
    _note(f"is tested with `{word}`", [subject], _STAND_INS if is_wrong else _RESULTS, frame)


def _enter_bundled_spec(frame: FrameType) -> None:
    """Our specs take open numbers and tuples, but test their other parameters with ``is``."""
    caller = next((outer for outer in spec_frames() if outer is not frame), None)
    if caller is not None and is_users(caller):
        _note("is passed to a bundled spec", with_contents(_arguments(frame)), _RESULTS, caller)
