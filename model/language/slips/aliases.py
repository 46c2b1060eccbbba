"""Finds a second Python name for a variable that is kept while the variable changes: ``before = free``.

Python does not report the assignment, so the name is read where it is used, but its author may mean the earlier value.
A name through which the variable is written is left to `working_copies`. This reads bytecode, so it needs no source.
"""

import functools
import gc
from collections import deque
from collections.abc import Iterable, Iterator, MappingView
from types import CodeType, FrameType, FunctionType, GeneratorType, MethodType, ModuleType
from typing import Any

from gangproof.runtime.owners import Owner, owner_of
from model.language.data.base import Handle
from model.language.machine.traps import operand_before, static_attribute
from model.language.python import bytecode
from model.language.python.blocks import identities_inside, is_read
from model.language.python.errors import Location, is_language, line_of
from model.language.slips import working_copies
from model.language.slips.working_copies import WRITING, assignment
from model.language.terms.expressions import Expr, Read
from model.language.terms.indexing import Selection
from model.language.terms.refused import NoPythonValue
from model.language.terms.tracing import Alias, Recording, record
from model.language.terms.variables import VariableBase
from model.language.terms.walking import walk

_ENDS_OF_STATEMENTS = ("STORE_", "POP_TOP", "FOR_ITER", "TEST_", "JUMP")


def note_aliases(recording: Recording, frame: FrameType) -> None:
    """Record the second names that outlive the open stage, which ``frame`` is ending."""
    if recording.is_translated:  # a name then holds the value that the variable had
        return
    frames = list(_running(frame))
    finder = _Finder(recording, frames)
    for depth, each in enumerate(frames):
        code, own = each.f_code, dict(each.f_locals)
        for name, value in own.items():
            if name not in code.co_freevars and _holds_a_local_twice(value):
                recording.repeated_locals.setdefault(assignment(each, name), name)
            has_twin = sum(other is value for other in own.values()) > 1
            is_outer = name in code.co_freevars
            if (is_outer and not has_twin) or not (variables := list(finder.variables(value))):
                continue
            if any(_targets(code, name, _depth(value))):
                is_python_copy = finder.is_python_copy(value)
                for variable in variables:
                    working_copies.note_copy(recording, frames[depth:], name, variable, is_python_copy)
            if is_outer or (finder.is_declared_as(name, value) and not has_twin):
                continue
            found = finder.variables(_only_read(code, name, value))
            # A helper may take a variable under the variable's own name, unless it also reaches it in another way.
            others = [variable for variable in found if variable.name != name or has_twin or name in code.co_names]
            if others and is_read(code, each.f_lasti, name):
                _note(recording, name, others, assignment(each, name))
        for value in _waiting_operands(each):
            if isinstance(value, Expr | Handle):
                _note(recording, "an operand", finder.variables(value), line_of(each))


def note_handed_out(recording: Recording, values: Iterable[tuple[str, object]], at: Location) -> None:
    """Record the variables that a finished action has stored in Python objects outside it."""
    finder = _Finder(recording, [])
    for name, value in values:
        recording.aliases += [Alias(name, each, 0, at) for each in finder.variables(value)]


def findings(recording: Recording) -> Iterator[tuple[Location, str]]:
    """Yield the line of each second name whose variable changes, with the problem."""
    kept: set[int] = set()
    for name, variable, since, at in recording.aliases:
        stages = recording.stages[since:-1]  # nothing reads the writes of the last stage
        if any(u.variable is variable and (u.stage or recording.stages[0]) in stages for u in recording.updates):
            problem = f"{name} refers to {variable.label} itself, so it changes with each later write"
            yield at, f"{problem}. To keep the value that it has here, use let()"
            kept.add(id(variable))
    yield from working_copies.findings(recording, kept)
    for at, name in recording.repeated_locals.items():
        problem = f"{name} holds one local variable several times, so a write to one item changes all"
        yield at, f"{problem}. Call local() for each"


def _holds_a_local_twice(value: object) -> bool:
    """Return whether ``value`` is like ``[local(0)] * 2`` or ``dict.fromkeys(Kind, local(0))``."""
    held = [id(item) for item in _leaves(value) if issubclass(type(item), VariableBase) and item.is_local]
    return len(set(held)) < len(held)


def _leaves(value: Any, limit: int = 4) -> Iterator[Any]:
    """Yield what nested containers hold. The ``limit`` on their depth ends the search in one that holds itself."""
    if not issubclass(type(value), list | tuple | dict | deque):
        yield value
    elif limit:
        for item in value.values() if isinstance(value, dict) else value:
            yield from _leaves(item, limit - 1)


def _note(recording: Recording, name: str, variables: Iterable[VariableBase], at: Location) -> None:
    recording.aliases += [Alias(name, each, len(recording.stages) - 1, at) for each in variables]


class _Finder:
    """Finds the variables that a Python value would read later."""

    def __init__(self, recording: Recording, frames: list[FrameType]) -> None:
        assert recording.machine is not None
        self._scopes = [values for _, values in recording.machine._audit.scopes.values()]
        self._locals = [each.f_locals for each in frames]
        outside = [*(each for scope in self._scopes for each in scope.values()), *recording.machine._attached.values()]
        outside += [each.f_locals.get(name) for each in frames[-1:] for name in each.f_code.co_freevars]
        outside += [each.__self__ for each in outside if isinstance(each, MethodType)]
        owners = (each for each in outside if not isinstance(each, type | ModuleType))
        parts = [part for each in owners for part in _attributes(each).values()]
        self._older = {id(each): each for each in (*outside, *parts)}
        """The objects in which the spec keeps its variables."""

    def is_declared_as(self, name: str, value: object) -> bool:
        return any(name in scope and scope[name] is value for scope in self._scopes)

    def is_python_copy(self, value: object) -> bool:
        """Return whether ``value`` is a new container with the same contents as another, like ``dict(pools)``."""
        contents = identities_inside(value)
        if not contents or id(value) in self._older:
            return False
        others = (*self._older.values(), *(each for names in self._locals for each in names.values()))
        alike = (each for each in others if type(each) is type(value) and each is not value)
        return any(identities_inside(each) == contents for each in alike)

    def variables(self, value: object) -> Iterator[VariableBase]:
        todo, seen = [value], set[int]()
        while todo:
            each = todo.pop()
            if id(each) in seen:
                continue
            seen.add(id(each))
            if isinstance(each, VariableBase):
                yield each
            else:
                todo += self._inside(each)

    def _inside(self, value: object) -> Iterable[object]:
        if isinstance(value, Expr):  # one that was built outside all actions is read where it is used
            return [each.variable for each in walk(value) if isinstance(each, Read)] if value.stage is None else ()
        if isinstance(value, Handle):
            return _parts_of_handle(value)
        if isinstance(value, NoPythonValue | Selection):  # the same holds for an element, a set or a share
            return vars(value).values() if vars(value).get("_stage") is None else ()
        if id(value) in self._older or isinstance(value, type | ModuleType):
            return ()
        if isinstance(value, dict):
            return value.values()
        if isinstance(value, list | tuple | deque):
            return value
        if isinstance(value, functools.partial):
            return (*value.args, *value.keywords.values())
        if isinstance(value, FunctionType):
            return (*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values(), *self._captured(value))
        if isinstance(value, Iterator | MappingView) and not isinstance(value, GeneratorType):
            return gc.get_referents(value)  # to iterate would use up a zip()
        return _attributes(value).values()

    def _captured(self, function: FunctionType) -> Iterator[object]:
        """Yield what a function keeps from a helper that has returned."""
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
            try:
                value = cell.cell_contents
            except ValueError:  # the name has no value yet
                continue
            if not self.is_declared_as(name, value) and all(each.get(name) is not value for each in self._locals):
                yield value


def _attributes(value: object) -> dict[str, object]:
    if owner_of(type(value)) is Owner.MODEL:
        return {}
    slots = {name: getattr(value, name, None) for name in getattr(type(value), "__slots__", ())}
    return {**getattr(value, "__dict__", {}), **slots}


def _parts_of_handle(handle: Handle) -> list[object]:
    own = vars(handle)
    if "_store" in own:  # every change of a channel writes its length
        return [own["_store"].length]
    return [each for each in own.values() if isinstance(each, VariableBase | Handle | dict)]


def _running(frame: FrameType | None) -> Iterator[FrameType]:
    """Yield the frames of the action and its helpers, innermost first."""
    while frame is not None and frame.f_code is not record.__code__:
        if not is_language(frame.f_code):
            yield frame
        frame = frame.f_back


def _only_read(code: CodeType, name: str, value: object) -> list[object]:
    """Return the parts of ``value`` that are not written through ``name``, such as ``self.before``."""
    targets = list(_targets(code, name, _depth(value)))
    if not targets:
        return [value]
    written = {each.argval for target in targets for each in target if each.opname == "LOAD_ATTR"}
    others = ((key, each) for key, each in _attributes(value).items() if key not in written)
    return [each for key, each in others if not (isinstance(each, VariableBase) and each.name == key)]


def _targets(code: CodeType, name: str, depth: int) -> Iterator[list[bytecode.Instruction]]:
    """Yield the target of each write that ``name`` starts, as in ``pool.next = 1`` and ``pools[0].add(a)``."""
    found = bytecode.instructions(code)
    for start in {each.positions[::2] for each in found if each.opname == "LOAD_LOCAL" and each.argval == name}:
        target = [each for each in found if each.positions[::2] == start]
        # saved[0] = free and saved.append(free) change a Python container, so a write needs more steps.
        is_inside = sum(each.opname == "BINARY_SUBSCR" for each in target) >= depth
        changes = any(e.opname == "STORE_SUBSCR" or (e.opname == "LOAD_ATTR" and e.argval in WRITING) for e in target)
        if (changes and is_inside) or any(each.opname == "STORE_ATTR" and each.argval == "next" for each in target):
            yield target
    for each in code.co_consts:
        if isinstance(each, CodeType) and name in each.co_freevars:
            yield from _targets(each, name, depth)


def _depth(value: object, limit: int = 4) -> int:
    """Return how many subscripts it takes at least to leave the Python containers."""
    if not limit or not isinstance(value, list | dict | deque):
        return 0
    inside = value.values() if isinstance(value, dict) else value
    return 1 + min((_depth(each, limit - 1) for each in inside), default=0)


def _waiting_operands(frame: FrameType) -> Iterator[object]:
    """Yield the named values that wait for the result of the running call, like ``free`` in ``free - place_all()``."""
    found, i = bytecode.executing(frame)
    stop = operand_before(found, i + 1).start if found[i].opname == "CALL" else 0
    while stop > 0 and not found[stop - 1].opname.startswith(_ENDS_OF_STATEMENTS):
        start = operand_before(found, stop).start
        first, *rest = found[start:stop]
        is_path = first.opname in ("LOAD_LOCAL", "LOAD_GLOBAL") and all(each.opname == "LOAD_ATTR" for each in rest)
        if is_path and found[stop].opname != "COPY":  # which begins x.next += ...
            value = frame.f_locals.get(first.argval, frame.f_globals.get(first.argval))
            yield functools.reduce(static_attribute, (each.argval for each in rest), value)
        stop = start
