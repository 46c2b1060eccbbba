"""`Reading`: the state of one run of a translated body.

A loop first tries its simplest form. If that turns out not to fit, `Replan` ends the run, and the body runs again from
its start with the next form for that loop. So nothing ever has to be undone.
"""

import enum
import sys
from collections.abc import Hashable
from contextvars import ContextVar
from dataclasses import dataclass, field
from types import FrameType
from typing import Any, NoReturn

from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Symbol
from model.language.terms.partial import Definedness
from model.language.terms.sorts import Sort
from model.language.terms.tracing import OPEN, Kind, Recording, Stage
from model.language.translation.facts import Literal, Shapes

type Place = tuple[FrameType, str]
"""A local name of a running function."""


class Form(enum.IntEnum):
    """The forms of a loop, from the simplest to the most general."""

    AT_ONCE = 0
    STAGED = 1
    UNROLLED = 2


@dataclass
class Plan:
    """What earlier runs of the body have learnt about one loop."""

    form: Form = Form.AT_ONCE
    sorts: dict[str, type[Sort]] = field(default_factory=dict)
    """For a name that is None before the loop, the sort of the element that it holds later."""
    collections: set[str] = field(default_factory=set)
    """The names of the lists and sets to which its passes add, and which they also read."""
    error: Exception | None = None
    """The error that has ended a simpler form, if any."""


class Replan(BaseException):
    """A `Plan` has changed, so the body must run again."""


@dataclass(eq=False)
class Repetition:
    """Code that runs once for many elements: a loop with a ``plan``, or else a comprehension or a key."""

    plan: Plan | None = None
    form: Form | None = None
    item: Any = None
    """The `Item` of a loop's one pass."""
    of_generator: Plan | None = None
    """The plan of a comprehension over a sort. It is unrolled if each element needs a container of its own."""
    filled: list[Any] = field(default_factory=list)
    """The containers from outside the loop to which its pass has added."""
    read: list[Any] = field(default_factory=list)
    """Those that its pass has read."""

    names: dict[str, Any] = field(default_factory=dict)
    """For a loop, the values that the names of its function had before it."""
    added: dict[int, list[Any]] = field(default_factory=dict)
    """For a staged loop, what its pass has added to each of `Plan.collections`, by the identity of that."""

    def need_sequence_for(self, container: object) -> NoReturn:
        """Read the body again, because a pass depends on what earlier ones have added to ``container``."""
        assert self.plan is not None
        name = next((name for name, value in self.names.items() if value is container), None)
        if name is None or name in self.plan.collections:
            self.give_up(Form.UNROLLED)
        self.plan.collections.add(name)
        self.give_up(Form.STAGED)

    def give_up(self, next_form: Form | None = None) -> NoReturn:
        """Read the body again, with a more general form of this loop."""
        self.demote(next_form)
        raise Replan

    def demote(self, next_form: Form | None = None, error: Exception | None = None) -> None:
        """Plan a more general form of this loop."""
        assert self.plan is not None
        assert self.form is not None
        self.plan.form = next_form or Form(self.form + 1)
        self.plan.error = self.plan.error or error


@dataclass
class Reading:
    """One run of a body. Its *path*, the conditions of the branches around, is ``recording.conditions``."""

    plans: dict[Hashable, Plan]
    was_core: bool
    """Whether a variation reads the body again, and the core had accepted it before."""
    has_bundled_cause: bool = field(default=False, kw_only=True)
    """Whether the core has stopped at a line of a bundled spec. A user's body that led there may be in core words."""
    is_apart: bool = field(default=False, kw_only=True)
    """Whether it is only a helper, whose caller is in core words. Its writes then begin no stage; see `boundary`."""
    is_alive: bool = True
    """False from a ``return``, ``break`` or ``continue`` to the end of its branch."""
    has_sequence: bool = False
    """Whether a loop goes through the elements of a sort one by one."""
    has_unrolled: bool = False
    """Whether it does so with a copy of some code for each element."""
    has_names: bool = False
    """Whether it has an expression so large that it has got a name of its own."""
    scopes: list[Repetition] = field(default_factory=list)
    functions: list[Any] = field(default_factory=list)
    branches: list[Any] = field(default_factory=list)
    loops: list[Any] = field(default_factory=list)
    calls: list[Any] = field(default_factory=list)
    """These four have what has begun and not yet ended, innermost last."""
    variables: dict[int, tuple[object, Any]] = field(default_factory=dict)
    """By identity, each value that was read from a variable of one cell, with that variable."""
    cells: dict[int, tuple[object, Any]] = field(default_factory=dict)
    """By identity, each value that was read by an index, with its variable or constant."""
    constants: dict[int, object] = field(default_factory=dict, kw_only=True)
    """By identity, the constants that count as conditions on the state, and so are not simplified away."""
    depths: dict[int, tuple[object, int]] = field(default_factory=dict)
    sizes: dict[int, tuple[object, int]] = field(default_factory=dict)
    """By identity, the expressions whose depth or size is known."""
    definedness: Definedness = field(default_factory=Definedness)
    """One for the whole body, because each pass of an unrolled loop builds on the expressions of the last."""
    shapes: Shapes = field(default_factory=Shapes)
    needs: list[Any] = field(default_factory=list)
    """Where Python may raise an error; see `demands`."""
    noted_needs: int = 0
    """How many of those there have been, since some are settled at once."""
    premises: list[Literal] = field(default_factory=list)
    """What must hold, besides the path, for Python to run the present operation."""
    binders: list[Symbol] = field(default_factory=list)
    """The symbols of the loops and comprehensions for whose values it runs at once."""
    passes: int = 0
    """How many passes have been unrolled."""
    is_finished: bool = False
    placeholders: set[int] = field(default_factory=set)
    """The uids of the symbols that stand for a name's value at the start of a pass; see `at_once`."""
    effects: int = 0
    """How often the body has required, chosen or changed something."""
    disturbed: frozenset[Any] = frozenset()
    """The running loops whose container has been changed on the way here."""
    _recorded: tuple[int, ...] = (0, 0, 0, 0)

    @property
    def recording(self) -> Recording:
        """What the body has recorded so far."""
        assert OPEN.recording is not None
        return OPEN.recording

    @property
    def may_write(self) -> bool:
        """Whether a statement of an action is running, and no comprehension."""
        is_in_comprehension = OPEN.quantifiers or any(scope.plan is None for scope in self.scopes)
        return self.recording.kind is Kind.ACTION and not is_in_comprehension

    def note_effects(self) -> None:
        """Call this after anything that may have written. The code that follows then sees the new values."""
        recording = self.recording
        if self._recorded == self._counts():
            return
        if any(scope.plan is None for scope in self.scopes):
            raise SpecError("a comprehension or a key must not write, require or choose. Use a for statement", where())
        self.effects += 1
        if not self.is_apart and (recording.pending or len(recording.updates) > self._recorded[0]):
            self.begin_stage(recording.stage)
        self._recorded = self._counts()

    def begin_stage(self, loops: Stage | None) -> None:
        """Begin a stage inside the same loops as the stage ``loops``."""
        self.recording.begin(Stage(loops.symbols, where(), loops.picks) if loops else Stage((), where()))
        self._recorded = self._counts()

    def skip_effects(self) -> None:
        """What has been recorded so far is the work of the core, which begins its own stages."""
        self._recorded = self._counts()

    def _counts(self) -> tuple[int, ...]:
        body = self.recording
        return len(body.updates), len(body.guards), len(body.choices), len(body.pending)

    def plan_for(self, construct: Hashable) -> Plan:
        """Return the plan of the running loop or comprehension. Each call of its function has another."""
        callers = tuple((id(function.frame.f_code), function.frame.f_lasti) for function in self.functions)
        return self.plans.setdefault((callers, construct), Plan())

    def unroll_loops(self, *forms: Form) -> None:
        """Give up the innermost loop that has one of ``forms``, if there is any."""
        for scope in reversed(self.scopes):
            if scope.form in forms:
                scope.give_up(Form.UNROLLED)


READING = ContextVar[Reading | None]("the translated body that is running", default=None)


def current() -> Reading:
    """Return the running body."""
    reading = READING.get()
    if reading is None:
        raise SpecError("this function was defined inside an action or property, and cannot run outside it", where())
    return reading


def caller() -> FrameType:
    """Return the frame of the translated code that has called the runtime."""
    frame = sys._getframe(1)
    while frame.f_globals.get("__package__") == __package__ and frame.f_back is not None:
        frame = frame.f_back
    return frame


def refuse(problem: str) -> NoReturn:
    """Raise the error for Python that cannot be translated."""
    raise SpecError(problem, where())
