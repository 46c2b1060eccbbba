"""Rejects Python values that seem to differ from element to element, or from step to step.

A loop or generator over a sort runs once, for a symbol. So ``str(a)``, ``next(weights)`` and ``weights.pop()`` give one
value for all elements, and the spec would silently mean something else. An action runs once too, so a Python counter
that it increments is not part of the state.
"""

import itertools
import sys
from collections.abc import Iterator
from types import FrameType, FunctionType

from gangproof.runtime.owners import Owner, owner_of
from model.language.python import bytecode
from model.language.python.errors import Location, SpecError, is_diagnostic, line_of
from model.language.python.origins import ORIGINS
from model.language.python.python_state import Snapshot, Watched, usage_of_loop

_HINT = 'm.constant("weight", Job, [4, 1])'
_ABSENT = object()
_TRUSTED = ("logging", "pdb", "bdb")
"""Loggers and debuggers, which build no part of a spec from a text."""


def refuse_text(what: str) -> None:
    """Raise SpecError if a body asks for the name or text of a symbolic value, other than to print it."""
    if ORIGINS.get() is None:
        return
    frame = sys._getframe(2)  # the caller of the symbolic value's method
    while frame.f_code.co_name == "__repr__" and frame.f_back is not None:
        frame = frame.f_back
    if not _is_trusted(frame) and not is_diagnostic(line_of(frame)):
        raise SpecError(
            f"{what} stands for any value while the spec is read, so its name or text is the same for every element "
            f"and in every state. Compare values with ==. For a value per element, declare a constant, as in {_HINT}",
            line_of(frame),
        )


def _is_trusted(frame: FrameType) -> bool:
    return owner_of(frame) is Owner.MODEL or frame.f_globals.get("__name__", "").partition(".")[0] in _TRUSTED


class LoopState:
    """The Python state of the loop over ``sort`` that starts in ``frame``. Call `check` after its one round.

    Raises SpecError at once if the loop uses an iterator or a random generator.
    """

    def __init__(self, frame: FrameType, sort: str) -> None:
        self._sort = sort
        self._at = line_of(frame)
        self._snapshot = Snapshot()
        if _is_trusted(frame):
            return
        _, start = bytecode.executing(frame)
        usage = usage_of_loop(frame.f_code, start)
        if usage.carried and frame.f_code.co_name == "<genexpr>":  # `blocks` checks a for statement
            raise self._error(usage.carried[0])
        self._snapshot.add_names(usage.variables, usage.attributes, [frame.f_locals, frame.f_globals, {"id": id}])
        if self._snapshot.sources:
            raise self._error(self._snapshot.sources[0])

    def check(self) -> None:
        """Raise SpecError if the round has changed a Python value."""
        for watched in self._snapshot.watched:
            if watched.has_changed():
                raise self._error(watched.name)

    def _error(self, name: str) -> SpecError:
        once = f"gangproof runs a loop or generator over {self._sort} only once, for all elements together"
        return SpecError(
            f"{name} would give every element the same value, because {once}. For a value per element, declare a "
            f"constant, as in {_HINT}",
            self._at,
        )


class ActionState:
    """The Python state outside the action ``body``. Call `check` after the body has run.

    An action may use an iterator, because one value for the whole action is just a constant.
    """

    def __init__(self, body: FunctionType, at: Location) -> None:
        self._action = body.__name__
        self._at = at
        self._snapshot = Snapshot()
        self._snapshot.add(body.__name__, body, attributes=(), owner={})

    def check(self) -> None:
        """Raise SpecError if the action has used a Python value as a variable."""
        for watched in self._snapshot.watched:
            if watched.has_changed() and not _is_harmless(watched):
                raise SpecError(
                    f"action {self._action} changes {watched.name}, a Python value that is not part of the state, so "
                    f"gangproof cannot track it from step to step. Declare {watched.name} with m.scalar, m.variable, "
                    "m.set or m.queue",
                    self._at,
                )

    def handed_out(self) -> Iterator[tuple[str, object]]:
        """Yield the values that the action has stored outside itself, each with the name of its place."""
        for watched in self._snapshot.watched:
            for old, new in itertools.zip_longest(watched.before, watched.now):
                if old is not new:
                    yield watched.name, new


def _is_harmless(changed: Watched) -> bool:
    """Return whether an action has only reordered a list, or stored values that count nothing."""
    if sorted(map(id, changed.before)) == sorted(map(id, changed.now)):
        return True
    pairs = itertools.zip_longest(changed.before, changed.now, fillvalue=_ABSENT)
    return all(old is new or _may_store(new, in_place_of=old) for old, new in pairs)


def _may_store(value: object, *, in_place_of: object) -> bool:
    from model.language.terms.expressions import Expr, Symbol

    if isinstance(value, Expr):
        # An action may hand out its guard. Storing its parameter is an attempt to remember an element.
        return not isinstance(value, Symbol)
    if in_place_of is not _ABSENT:
        return in_place_of is None  # a value that is initialised on first use
    if type(value) is tuple:
        return all(_may_store(item, in_place_of=_ABSENT) for item in value)
    return type(value) is str  # a line of a log
