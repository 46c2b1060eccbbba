"""Notices where a spec's function could learn something about a stand-in without asking it.

After ``gate = by_size(lambda: Gate.QUICK if quota > 16 else Gate.EXACT)``, the name ``gate`` holds a stand-in, so
``gate is Gate.QUICK`` would be false for every quota. So the function is traced, and each of these records a use:

- An instruction that calls no method of its operand: those of ``is`` and ``match``, and reading ``__class__``.
- A call of compiled code, such as ``operator.is_``, unless `callees` lists it.
- Giving a result of `by_size` to a bundled spec, which is not traced.

A test with the same outcome for all values is no use. So ``type`` and ``isinstance`` get the true answer if the class
of the value cannot vary. Once a library has got a stand-in, the Python of libraries is traced like the spec's own.

The operands come from the interpreter's stack, so it does not matter how the spec names or stores them.
"""

import abc
import contextlib
import enum
import inspect
import sys
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from types import CodeType, FrameType, FunctionType, GeneratorType, MethodType, UnionType
from typing import Any, Final

from gangproof.runtime.owners import Owner, owner_of
from model.language.python import stack
from model.language.python.checking import catching_lines
from model.language.python.errors import Location, where
from model.language.python.watching import WHY_INCOMPLETE, Watch
from model.language.terms.environments import spec_frames
from model.language.terms.open_tuples import BUILTINS, open_range
from model.language.terms.open_values import BOUNDS, Open, OpenItems, OpenRange
from model.language.terms.sizes import SET_ASIDE, DerivedName, Opaque, Record, Size, Use, UseKind
from model.language.terms.tracing import OPEN
from model.parameters.family.callees import is_transparent, unlisted_code, with_contents
from model.parameters.family.excuses import PATCHING
from model.parameters.smt.terms import Unreadable

_RESULTS: Final = (Opaque, OpenRange)
"""The stand-ins that do not pass for their class, and whose class may even depend on a parameter."""
_STAND_INS: Final = (*_RESULTS, OpenItems, Open, Size)
_GENERATOR_OR_CLOSURE: Final = inspect.CO_GENERATOR | inspect.CO_NESTED
_OWN_ATTRIBUTES: Final = frozenset(name for kind in _STAND_INS for name in dir(kind))
"""A stand-in has these itself, and so is not asked for those of its value."""


def call_watched[T](spec: Callable[[], T], record: Record, *, replaces_builtins: bool = False) -> T:
    """Call ``spec``, and record its probes. If it ``replaces_builtins``, the modules of the spec have those of
    `open_tuples` meanwhile."""
    if not stack.can_read_stacks():
        raise Unreadable("following a spec's parameters needs CPython 3.14 or 3.15")
    tracer = _Tracer(record, BUILTINS if replaces_builtins else {})
    record.catching = tracer.catching
    with PATCHING:
        return tracer.follow(spec)


class _Tracer:
    """Follows one call of a spec's function."""

    def __init__(self, record: Record, builtins: dict[str, Any]) -> None:
        self._record: Final = record
        self._builtins: Final = builtins
        self._watch: Final = Watch(self._enter, self._on_event)
        self._library_files: Final[set[str]] = set()
        """Those that were traced. There are none until a library gets a stand-in."""
        self._library_calls: Final[dict[FrameType, int]] = {}
        """For each library function that the spec is calling, the number of earlier uses."""
        self._replaced: Final[list[tuple[dict[str, Any], str, Any]]] = []
        self._last_operands: Sequence[Any] = ()
        """Those of the latest call or ``in``, which may raise TypeError without asking them."""
        self._latest_line = where()
        self._consumers: Final[dict[CodeType, str]] = {}
        """The unlisted code that gets the results of a function or generator, as in ``map(type, gates())``."""

    def follow[T](self, spec: Callable[[], T]) -> T:
        try:
            return self._watch.call(spec)
        finally:
            if not self._watch.is_complete:
                self.refuse(f"cannot be followed, because {WHY_INCOMPLETE}", UseKind.UNTRACED)
            self.close()

    def catching(self) -> Location | None:
        frames = (frame for frame in _callers(sys._getframe()) if frame in self._watch.frames)
        return next((at for frame in frames for at in catching_lines(frame)), None)

    def refuse(self, what: str, kind: UseKind = UseKind.OTHER) -> None:
        """Record a use that may concern any parameter, at the spec's latest line."""
        self._record.uses.append(Use(DerivedName("a parameter"), what, self._latest_line, kind))

    def close(self) -> None:
        self._last_operands = ()
        for names, name, replacement in self._replaced:
            if names.get(name) is replacement:
                del names[name]

    def _enter(self, frame: FrameType) -> bool:
        """Prepare ``frame``, and return whether to trace it."""
        owner = owner_of(frame)
        if owner.is_spec and OPEN.recording is None:
            self._replace(frame.f_globals, self._builtins)
            if owner is Owner.BUNDLED and BOUNDS.get() is not None:
                # Our specs only call it. A user's may test `type(x) is range`, so `_check_call` redirects its calls.
                self._replace(frame.f_globals, {"range": open_range})
            if owner is Owner.BUNDLED and self._record.has_by_size:
                _enter_bundled_spec(frame)
        return self._enter_library(frame) if owner is Owner.LIBRARY else owner.is_users

    def _on_event(self, frame: FrameType, event: str, argument: Any) -> None:
        if event == "opcode":
            self._before(stack.instructions(frame.f_code)[frame.f_lasti], frame)
        elif event == "line" and owner_of(frame).is_users:
            self._latest_line = _location(frame)
        elif event == "return" and self._consumers and (name := self._consumers.get(frame.f_code)):
            _note(f"is passed to `{name}`", with_contents([argument]), _STAND_INS, frame)
        elif event == "exception" and self.catching():
            self._record.has_caught = True
            if argument[0] is TypeError:
                _note_test("except TypeError", with_contents(self._last_operands), _RESULTS, frame)
        if event == "return" and frame in self._library_calls:
            self._leave_library(frame)

    def _before(self, instruction: stack.StackInstruction, frame: FrameType) -> None:
        match instruction.opname:
            case call if call in stack.CALLS:
                self._last_operands = stack.call_operands(frame, instruction)
                callee, *arguments = self._last_operands
                self._check_call(callee, arguments, frame)
            case "CONTAINS_OP":
                self._last_operands = stack.operands(frame, 2)
            case _:
                _check_instruction(instruction, frame)

    def _check_call(self, callee: Any, arguments: Sequence[Any], frame: FrameType) -> None:
        if type(callee) not in (FunctionType, MethodType):  # Python code is watched itself
            self._record.examined.update(value._name for value in arguments if type(value) is OpenItems)
        if _asks_for_fixed_class(callee, arguments):
            stack.replace_callee(frame, lambda subject, *classes: callee(subject._value, *classes))
        elif callee is range and BOUNDS.get() is not None and any(type(value) is Open for value in arguments):
            stack.replace_callee(frame, open_range)
        elif callee is type or callee is id:
            _note_test(callee.__name__, arguments, _STAND_INS, frame)
        elif callee is callable:
            _note_test("callable", arguments, _RESULTS, frame)
        elif callee is isinstance and len(arguments) == 2:
            _check_class("isinstance", arguments[0], arguments[1], frame)
        elif (callee is hasattr or callee is getattr) and len(arguments) > 1:
            owner, field, *_ = arguments
            is_wrong = type(owner) in _STAND_INS and not hasattr(owner._value, field)
            _note_test(callee.__name__, [owner], _STAND_INS if is_wrong else (*_RESULTS, Size), frame)
        elif name := unlisted_code(callee, arguments):
            given = with_contents([callee, *arguments])
            _note(f"is passed to `{name}`", given, _STAND_INS, frame)
            self._consumers.update((value.__code__, name) for value in given if type(value) is FunctionType)
            self._consumers.update((value.gi_code, name) for value in given if type(value) is GeneratorType)

    def _enter_library(self, frame: FrameType) -> bool:
        """Return whether to trace ``frame``."""
        code = frame.f_code
        if code is threading.Thread.start.__code__ and _works_for_user(frame):  # our solver starts one too
            self.refuse("may be used by another thread")
        is_called_by_user = frame.f_back is not None and owner_of(frame.f_back).is_users
        # A library may have returned a generator or a closure, which the language runs later.
        is_deferred = code.co_filename in self._library_files and code.co_flags & _GENERATOR_OR_CLOSURE
        if not (is_called_by_user or is_deferred or (self._library_files and _works_for_user(frame))):
            return False
        # `isinstance` has its own rule.
        if is_transparent(frame.f_globals["__name__"], code.co_qualname) or code.co_name == "__instancecheck__":
            return False
        if not self._library_files:
            given = [value for value in with_contents(_arguments(frame)) if type(value) in _STAND_INS]
            if not given or SET_ASIDE.get() is not None:  # `by_size` allows every use, so tracing would only take time
                _note(f"is passed to `{_function_name(frame)}`", given, _STAND_INS, frame.f_back or frame)
                return False
        self._library_files.add(code.co_filename)
        if is_called_by_user:
            self._library_calls[frame] = len(self._record.uses)
        return True

    def _leave_library(self, frame: FrameType) -> None:
        """Move the uses in libraries to the line of the spec that has called ``frame``."""
        uses = self._record.uses
        for index in range(self._library_calls.pop(frame), len(uses)):
            use = uses[index]
            if use.at.file in self._library_files:
                # A read can be followed only in the spec's own modules, whose built-in functions we replace.
                kind = UseKind.OTHER if use.kind is UseKind.READ else use.kind
                what = f"{use.what} by `{_function_name(frame)}`"
                uses[index] = Use(use.name, what, _location(frame.f_back or frame), kind)

    def _replace(self, names: dict[str, Any], builtins: dict[str, Any]) -> None:
        for name in builtins.keys() - names.keys():
            names[name] = builtins[name]
            self._replaced.append((names, name, builtins[name]))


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


def _works_for_user(frame: FrameType) -> bool:
    return next(
        (owner for owner in map(owner_of, _callers(frame)) if owner is not Owner.LIBRARY), Owner.LIBRARY
    ).is_users


def _function_name(frame: FrameType) -> str:
    return f"{frame.f_globals['__name__']}.{frame.f_code.co_qualname.partition('.<locals>')[0]}"


def _possible_classes(value: Any) -> frozenset[type]:
    """The classes of all that ``value`` stands for, as in `result_classes`."""
    if type(value) is Opaque:
        return value._classes
    return frozenset([type(value._value if type(value) in _STAND_INS else value)])


def _asks_for_fixed_class(callee: Any, arguments: Sequence[Any]) -> bool:
    """Whether this is ``type`` or ``isinstance`` of a stand-in, with the same answer for all its values."""
    if not arguments or type(arguments[0]) not in _STAND_INS:
        return False
    subject, *others = arguments
    is_about_class = (callee is type and not others) or (callee is isinstance and all(map(_ignores_value, others)))
    return is_about_class and _possible_classes(subject) == {type(subject._value)}


def _ignores_value(classes: Any) -> bool:
    """Any other metaclass could make ``isinstance`` depend on the value."""
    if type(classes) is UnionType:
        return _ignores_value(classes.__args__)
    if type(classes) is tuple:
        return all(map(_ignores_value, classes))
    return type(classes) in (type, abc.ABCMeta, enum.EnumType)


def _may_be_same(first: Any, second: Any) -> bool:
    """Whether ``is`` could be true for some values of the stand-ins."""
    for one, other in ((first, second), (second, first)):
        if type(one) is Opaque and object in one._classes and other is not None:
            return True
    return not _possible_classes(first).isdisjoint(_possible_classes(second))


def _note(what: str, values: Iterable[Any], misjudged: tuple[type, ...], frame: FrameType) -> None:
    """Record a use of those ``values`` that are of one of the classes ``misjudged``."""
    for value in values:
        if type(value) in misjudged:
            value._used(what, _location(frame))


def _note_test(test: str, values: Iterable[Any], misjudged: tuple[type, ...], frame: FrameType) -> None:
    """Like `_note`, for a ``test`` of class or identity, such as "isinstance"."""
    for value in values:
        if type(value) in misjudged:
            value._used(f"is tested with `{test}`", _location(frame), kind=UseKind.TYPE_TEST)


def _check_instruction(instruction: stack.StackInstruction, frame: FrameType) -> None:
    match instruction.opname:
        case test if test == "IS_OP" or test.endswith("_NONE"):
            pair = stack.operands(frame, 2) if test == "IS_OP" else [*stack.operands(frame, 1), None]
            if any(type(value) in _STAND_INS for value in pair) and _may_be_same(*pair):
                _note_test("is", pair, _STAND_INS, frame)
        case "MATCH_CLASS":
            subject, kind, _ = stack.operands(frame, 3)
            _check_class("match", subject, kind, frame)
        case "MATCH_MAPPING":
            _note_test("match", stack.operands(frame, 1), _RESULTS, frame)
        case "MATCH_SEQUENCE":
            _note_test("match", stack.operands(frame, 1), (*_RESULTS, OpenItems), frame)
        case "LOAD_ATTR" if instruction.argval in _OWN_ATTRIBUTES:
            misjudged = (*_RESULTS, Size) if instruction.argval == "__class__" else _STAND_INS
            _note(f"is queried for its {instruction.argval}", stack.operands(frame, 1), misjudged, frame)


def _check_class(word: str, subject: Any, classes: Any, frame: FrameType) -> None:
    """An open number or tuple passes for its class, but a `Size` is no int."""
    is_wrong = False
    with contextlib.suppress(TypeError):  # for `tuple[int, ...]`, which the spec's own call is about to refuse too
        is_wrong = type(subject) in _STAND_INS and isinstance(subject, classes) != isinstance(subject._value, classes)
    _note_test(word, [subject], _STAND_INS if is_wrong else _RESULTS, frame)


def _enter_bundled_spec(frame: FrameType) -> None:
    """Our specs take open numbers and tuples, but test their other parameters with ``is``."""
    caller = next((outer for outer in spec_frames() if outer is not frame), None)
    if caller is not None and owner_of(caller).is_users:
        _note("is passed to a bundled spec", with_contents(_arguments(frame)), _RESULTS, caller)
