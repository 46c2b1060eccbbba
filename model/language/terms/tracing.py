"""Records an action or property while its body runs once, on symbols.

Variables, sorts and statements report to the one open `Recording`.
"""

from __future__ import annotations

import ast
import enum
import functools
import itertools
import operator
import pkgutil
import sys
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from types import CodeType, FrameType
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from model.language.python.bytecode import line_at
from model.language.python.discarded import check_statements
from model.language.python.errors import ERRORS, Location, SpecError, raised_at, where
from model.language.python.explaining import explained
from model.language.python.origins import ORIGINS, STAGE, Origins, Site, current_site
from model.language.python.redirection import TRANSLATOR, as_read
from model.language.terms.amendments import is_rerun, reader, redirected_helpers
from model.language.terms.expressions import Const, Expr, Read, Symbol, read_here
from model.language.terms.identity import call_checked
from model.language.terms.sizes import SET_ASIDE
from model.language.terms.walking import conjunction, unused_name, walk

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.variables import VariableBase


_ENDLESS_RECURSION = (
    "a helper calls itself without end, because a test of the state cannot stop a recursion. Give it a limit that is "
    "a Python int, as in `def total(q, levels=depth)`. Return early `if levels == 0`, and else call total(child, "
    "levels - 1)"
)


class Kind(enum.Enum):
    """The kind of a body. An action writes, a property only reads, and a step property also reads the next state."""

    ACTION = "action"
    PROPERTY = "property"
    STEP = "step property"

    @property
    def with_article(self) -> str:
        """An action, a property."""
        return f"an {self.value}" if self is Kind.ACTION else f"a {self.value}"


@dataclass(frozen=True, slots=True)
class Guard:
    """One conjunct of an action's guard, and its line."""

    condition: Expr
    at: Location
    name: str = ""
    origin: Site | None = field(default=None, repr=False, compare=False)
    position: int | None = field(default=None, repr=False, compare=False)
    """Its place among the arguments of ``require``."""
    node: ast.expr | None = field(default=None, repr=False, compare=False)
    """Its source, if it is one operand of such an argument."""
    stage: Stage | None = field(default=None, repr=False, compare=False)
    """Where it stands, if that is after a loop or ``then()``. In an `Action`, ``condition`` accounts for this."""


@dataclass(frozen=True, slots=True, eq=False)
class Pick:
    """The element of a loop whose order depends on the state. In each ``turn``, at most one element ``has_turn``."""

    turn: Symbol
    element: Symbol
    has_turn: Expr


@dataclass(frozen=True, slots=True, eq=False)
class Stage:
    """Statements whose writes happen at once. ``symbols`` and ``picks`` are those of the ``in_order`` loops around.

    Its writes happen once for each value of the symbols, and read the state that the writes before them have made.
    """

    symbols: tuple[Symbol, ...]
    at: Location
    picks: tuple[Pick, ...] = ()

    @property
    def bound(self) -> tuple[Symbol, ...]:
        """The symbols and the picked elements."""
        return (*self.symbols, *(each.element for each in self.picks))


class Alias(NamedTuple):
    """A second Python name for ``variable`` that outlives the stage with the number ``since``."""

    name: str
    variable: VariableBase
    since: int
    at: Location


@dataclass(frozen=True, slots=True)
class Update:
    """A write: ``variable[indices] = value`` or, with ``adds``, ``+= value``; for all values of ``binders``; where
    ``condition`` (of the open ``when`` blocks) holds. Without a ``stage``, it reads the state before the step."""

    variable: VariableBase
    indices: tuple[Expr, ...]
    adds: bool
    value: Expr
    binders: tuple[Symbol, ...]
    condition: Expr
    at: Location
    origin: Site | None = field(default=None, repr=False, compare=False)
    stage: Stage | None = None

    @property
    def is_copy(self) -> bool:
        """Whether it saves a variable for a later stage; see `carrying`."""
        return self.variable.is_local and self.variable.is_generated and isinstance(self.value, Read)


@dataclass(frozen=True, slots=True)
class Block:
    """A ``when`` block. ``conditions`` include those of the block at ``outer``, and ``binders`` are the open loops."""

    conditions: tuple[Expr, ...]
    binders: tuple[Symbol, ...]
    at: Location
    outer: Location | None
    is_audited: bool
    """Whether the verdict is VACUOUS if no step enters it."""
    stage: Stage | None = None


@dataclass(slots=True)
class Quantifier:
    """A quantifier that is consuming its generator: the generator's frame, and the symbols of its open loops."""

    frame: FrameType
    symbols: list[Symbol] = field(default_factory=list)
    has_sort: bool = False


class Pending(Protocol):
    """Writes of one body that depend on each other, such as several messages sent into one channel."""

    def settle(self, recording: Recording) -> None:
        """Record the writes, at the end of the body."""


@dataclass(slots=True)
class Recording:
    """One body being read."""

    name: str
    kind: Kind
    arguments: tuple[Symbol, ...] = ()
    guards: list[Guard] = field(default_factory=list)
    updates: list[Update] = field(default_factory=list)
    choices: list[Symbol] = field(default_factory=list)
    loops: list[Symbol] = field(default_factory=list)
    conditions: list[Expr] = field(default_factory=list)
    left_early: Location | None = None
    unentered: dict[int, tuple[object, Location]] = field(default_factory=dict)
    late_reads: dict[int, tuple[Expr, SpecError]] = field(default_factory=dict)
    pending: dict[object, Pending] = field(default_factory=dict)
    unwritten: dict[int, tuple[Expr, SpecError]] = field(default_factory=dict)
    """Results of ``+=`` that no write has consumed."""
    machine: Machine | None = None
    blocks: list[Block] = field(default_factory=list)
    open_blocks: list[Block] = field(default_factory=list)
    stage: Stage | None = None
    """The open stage, or None for the first."""
    stages: list[Stage] = field(default_factory=list)
    written_later: dict[str, Location] = field(default_factory=dict)
    """The variables that ``pending`` will write in this stage."""
    aliases: list[Alias] = field(default_factory=list)
    written_aliases: list[tuple[Alias, bool]] = field(default_factory=list, kw_only=True)
    """The second names that are written, and whether the way in which each is given and used suggests a copy."""
    repeated_locals: dict[Location, str] = field(default_factory=dict, kw_only=True)
    """The name of each Python container that holds one local variable twice, by the line that has set it."""
    passed: list[object] = field(default_factory=list, kw_only=True)
    """What counts as used although the body may not have it, such as the arguments of replaced helpers."""
    ended: list[Symbol] = field(default_factory=list, kw_only=True)
    """The variables of the loops that have ended."""
    is_translated: bool = field(default=False, kw_only=True)
    """Whether the body is read as plain Python; see `model.language.translation`."""
    is_hard_to_list: bool = field(default=False, kw_only=True)
    """Whether its translation is so unlike its source that listings quote the source."""
    functions: list[CodeType] = field(default_factory=list, kw_only=True)
    """If it is translated: the body and the helpers that have run."""
    doubts: dict[Location, str] = field(default_factory=dict, kw_only=True)
    """The lines that the core has accepted, but that Python may run differently. They are likely slips."""
    _names: set[str] = field(default_factory=set)
    _labels: set[str] = field(default_factory=set, kw_only=True)
    _first_update: int = 0
    _fixed: tuple[int, int] = (0, 0)

    @property
    def has_open_writes(self) -> bool:
        """Whether the open stage has any write."""
        return bool(self.pending) or len(self.updates) > self._first_update

    def unique(self, name: str) -> str:
        """Reserve ``name`` for a local value, with a number if the body or the machine has that name already."""
        found = unused_name(name, self._taken_names())
        self._names.add(found)
        return found

    def unique_label(self, label: str) -> str:
        """Like `unique`, for a text that only readers see. It changes no later name, and so no digest."""
        found = unused_name(label, self._taken_names() | self._labels)
        self._labels.add(found)
        return found

    def _taken_names(self) -> set[str]:
        if self.machine is None:
            return self._names
        return self._names | {array.name for array in self.machine.variables} | {t.name for t in self.machine.tables}

    def spent_names(self) -> dict[int, str]:
        """Return the name of each variable of a loop that has ended, by identity. `checks` rejects any use of it."""
        return {id(symbol): symbol._name for symbol in self.ended}

    def note_read(self, read: Expr, variable: VariableBase) -> None:
        """Remember a read of a variable that this body wrote before; ``+=`` takes its own read back."""
        writes = (u.at for u in self.updates[self._first_update :] if u.variable is variable)
        written = next(writes, None) or self.written_later.get(variable.name)
        if written is not None and STAGE.get() not in self.stages[:-1]:
            how = "" if variable.sorts else f" (old = {variable.name}.now)"
            message = (
                f"{variable.name} is read after it was written at line {written.line}. Reads see the state before the "
                f"step, so read it first{how}, or write it with +=. To read the new value, call then() before"
            )
            self.late_reads[id(read)] = (read, SpecError(message, where()))

    def take_back_read(self, read: Expr, variable: VariableBase) -> None:
        """The read of ``variable`` belongs to a ``+=``."""
        self.late_reads.pop(id(read), None)
        writes = (u.origin for u in self.updates[self._first_update :] if u.variable is variable and u.origin)
        if read.origin is not None and any(write.number > read.origin.number for write in writes):
            self.doubts[where()] = (
                f"the right side of this += also writes {variable.name}, and in Python that write could be lost. "
                "Compute the right side first"
            )

    def write(self, variable: VariableBase, indices: tuple[Expr, ...], adds: bool, value: Expr) -> None:
        """Record a write."""
        condition = conjunction(tuple(self.conditions))
        self.updates.append(
            Update(variable, indices, adds, value, tuple(self.loops), condition, where(), current_site())
        )

    def expressions(self, result: object) -> Iterator[Expr]:
        """Yield every expression in the guards, the writes and the body's ``result``."""
        roots = list(result) if isinstance(result, tuple) else [result]
        roots += self.passed
        roots += [guard.condition for guard in self.guards]
        roots += [part for update in self.updates for part in (update.condition, update.value)]
        for root in roots:
            if isinstance(root, Expr):
                yield from walk(root)

    def attribute(self, sites: list[Site]) -> None:
        """Give the guards and writes of data constructs their sites. Some are recorded only at the end of the body."""
        by_line = {
            (each.call.code.co_filename, line_at(each.call.code, each.offset)): each
            for each in sites
            if each.is_construct and each.has_effect
        }
        if by_line:
            self.guards = [replace(g, origin=g.origin or by_line.get((g.at.file, g.at.line))) for g in self.guards]
            self.updates = [replace(u, origin=u.origin or by_line.get((u.at.file, u.at.line))) for u in self.updates]

    def begin(self, stage: Stage) -> None:
        """End the current stage, and begin ``stage``."""
        self._end_stage()
        self.conditions[:] = map(read_here, self.conditions)
        self.blocks += [
            replace(each, conditions=tuple(self.conditions[: len(each.conditions)]), stage=stage)
            for each in self.open_blocks
        ]
        self.stage, self._first_update = stage, len(self.updates)
        self.stages.append(stage)
        STAGE.set(stage)
        self._fixed = len(self.guards), len(self.choices)

    def _end_stage(self) -> None:
        for each in self.pending.values():
            each.settle(self)
        self.pending, self.written_later = {}, {}
        if self.stage is None:
            return
        guards, choices = self._fixed
        late = [each.at for each in self.guards[guards:]] + [each.at for each in self.choices[choices:]]
        if late and self.stage.symbols:
            raise SpecError(
                f"{self.name}: guards and choices, including those of channels and timers, come before or after an "
                "in_order loop. Inside it, use when()",
                late[0],
            )
        self.guards[guards:] = [replace(each, stage=self.stage) for each in self.guards[guards:]]
        own = self.updates[self._first_update :]
        self.updates[self._first_update :] = [replace(each, stage=self.stage) for each in own]

    def finish(self) -> None:
        """Settle the pending writes, and raise the errors that show only at the end of the body."""
        self._end_stage()
        if self.left_early is not None:
            raise SpecError(f"{self.name}: a for statement over a sort was left early (break, return)", self.left_early)
        for _, at in self.unentered.values():
            raise SpecError(f"{self.name}: when() without 'with' does nothing. Write 'with when(...):'", at)
        for _, error in (*self.unwritten.values(), *self.late_reads.values()):
            raise error


class _Open(threading.local):
    """A thread's open recording and quantifiers. Bodies do not nest, so a stack would only hide mistakes."""

    recording: Recording | None = None
    quantifiers: list[Quantifier]

    def __init__(self) -> None:
        self.quantifiers = []


OPEN = _Open()


def record(
    name: str, kind: Kind, body: Any, arguments: tuple[Symbol, ...], machine: Machine | None = None
) -> tuple[Recording, object]:
    """Run ``body`` on ``arguments``, and return its recording and result. Any exception becomes a SpecError.

    A body that the core does not accept as it stands runs again, translated from plain Python.
    """
    machine = None if machine is None else reader(machine)

    def run(finish: Callable[[Recording], None]) -> tuple[Recording, object]:
        return _record(name, kind, body, arguments, machine, finish)

    try:
        return run(check_writes)
    except SpecError as error:
        refusal = error
    was_core = is_rerun() and machine is not None and name not in machine._audit.translated
    recorded: tuple[Recording, object] = _translation()(run, refusal, was_core=was_core)
    return recorded


@functools.cache
def _translation() -> Any:
    """By name, because that package imports this one. A spec in core words never loads it."""
    return pkgutil.resolve_name("model.language.translation.bodies:record_translated")


def check_writes(recording: Recording) -> None:
    """Reject writes that clash in every instance. The engines detect the other clashes."""
    plain = [u for u in recording.updates if isinstance(u.condition, Const) and u.condition.raw]
    for update in plain:
        idle = [symbol for symbol in update.binders if all(symbol is not index for index in update.indices)]
        if idle and not update.adds and recording.machine is not None:
            if any(type(s) in recording.machine.sorts and len(recording.machine.values(s.domain)) > 1 for s in idle):
                raise SpecError(f"{update.variable.name} is written once for each {type(idle[0]).__name__}", update.at)
    for first, second in itertools.combinations(plain, 2):
        is_same_cell = first.variable is second.variable and all(
            map(operator.is_, first.indices, second.indices, strict=True)
        )
        if is_same_cell and first.stage is second.stage and not (first.adds and second.adds):
            raise SpecError(f"{first.variable.name} is written at line {first.at.line} and again here", second.at)


def _record(
    name: str,
    kind: Kind,
    body: Any,
    arguments: tuple[Symbol, ...],
    machine: Machine | None,
    finish: Callable[[Recording], None],
) -> tuple[Recording, object]:
    """Run ``body`` once. ``finish`` gets the complete recording, and may reject or rewrite it."""
    is_translated = TRANSLATOR.get() is not None
    recording = Recording(
        name, kind, arguments, machine=machine, stages=[Stage((), where())], is_translated=is_translated
    )
    origins, errors = Origins(sys._getframe()), list[SpecError]()
    tokens = ORIGINS.set(origins), ERRORS.set(errors), STAGE.set(recording.stages[0])
    try:
        OPEN.recording = recording
        with redirected_helpers() as recording.passed:
            result = _run(recording, lambda: as_read(body)(*arguments))
        for each in errors:
            if each.was_caught:
                raise SpecError(f"{each.message} (the spec caught this error, and went on)", each.at)
        recording.finish()
        recording.attribute(origins.sites)
        check_statements([site for site in origins.sites if not site.call.is_translated], recording.expressions(result))
        finish(recording)
        if machine is not None:
            machine._audit.note_body(recording, origins.sites, result)
    except SpecError:
        raise
    except RecursionError as error:
        raise SpecError(f"{name}: {_ENDLESS_RECURSION}", raised_at(error.__traceback__)) from error
    except Exception as error:
        raise SpecError(f"{name}: {explained(error)}", raised_at(error.__traceback__)) from error
    finally:
        OPEN.recording = None  # first, because an interrupt here must not make every later spec fail
        OPEN.quantifiers.clear()
        origins.release_frames()
        ORIGINS.reset(tokens[0])
        ERRORS.reset(tokens[1])
        STAGE.reset(tokens[2])
    return recording, result


def _run(recording: Recording, body: Callable[[], object]) -> object:
    machine = recording.machine
    if machine is not None and not machine._audit.watched.includes_this_run():
        return body()
    result, is_complete = call_checked(body, recording.doubts)
    if machine is not None and not is_complete:
        machine._audit.unwatched[recording.name] = where()
    return result


def outside_by_size(use: str) -> None:
    """Raise a SpecError that names ``use`` inside `by_size`, where a proof would not see that it depends on a size."""
    if SET_ASIDE.get() is not None:
        raise SpecError(f"{use} is declared inside by_size(), which may only compute a value or excuse", where())


def closed(use: str, *, is_excuse: bool = False) -> None:
    """Raise a SpecError that names ``use`` if a body is open. `by_size` is a body that allows only excuses."""
    if not is_excuse:
        outside_by_size(use)
    if OPEN.recording is not None:
        raise SpecError(
            f"{use} is declared inside {OPEN.recording.name}. Declare it before, in the spec's function", where()
        )


def recording(use: str, *kinds: Kind) -> Recording:
    """The open recording. Raises a SpecError that names ``use`` unless it is one of ``kinds``."""
    current = OPEN.recording
    if current is None or current.kind not in kinds:
        found = "outside of any action and property" if current is None else f"in {current.kind.with_article}"
        allowed = " or ".join(k.with_article for k in kinds)
        raise SpecError(f"{use} is allowed only in {allowed}, not {found}", where())
    if current.kind is Kind.ACTION and (site := current_site()) is not None and not site.has_effect:
        site.has_effect, site.loops, site.conditions = True, tuple(current.loops), tuple(current.conditions)
    return current
