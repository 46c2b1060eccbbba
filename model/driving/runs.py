"""One run of a scheduler's code, through the user's *driver*. Each input and reply is judged by the spec as it happens.

    run = DriverRun(vocabulary, driver, seed=7)   # starts a new scheduler
    run.offers                                    # [("submit", "app1"), ("submit", "app2")]
    run.send(("submit", "app1"))                  # the driver replies with the step allocate(app1, node1)
    run.kind                                      # None, or FailureKind.STEP if the spec forbids that step

An *input* is an action of the environment, or an *event*: something that only the driver knows, such as a clock tick.
A reply has the scheduler's own steps, and may have an *observation*: the values of some cells of the spec's state.

A driver need not report everything, so the spec may be in any of several states, the *candidates*. Each step or
observation becomes a record of a log, and keeps the candidates that explain it. The run fails if none is left, or if
all of them have violated a property. `failures` later explains that with `model.conform`, so the records must say
exactly what was judged here.

A run also notes what it has exercised, and where the scheduler came to rest. From that, `progress` tells whether it
stopped short of a goal.
"""

import enum
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import NamedTuple

from model.conform import Record
from model.conform.tracking import Candidates, violated_in_all
from model.driving.declined import Acceptance
from model.driving.growth import SpecTooSmall
from model.driving.protocol import Call, Connection, Crash, Hang, Reply
from model.driving.vocabulary import DISABLED, Vocabulary
from model.results.errors import FileError
from model.results.trace import Trace


# These values are in the published schema, so run `make generated` after a change. `failures.explained` must list each
# kind that `model.conform` cannot reproduce, and `detail` is then the whole message.
class FailureKind(enum.Enum):
    """Why a run fails."""

    STEP = "forbidden step"
    STATE = "different state"
    PROPERTY = "violated property"
    URGENT = "missing step"
    VALUE = "value out of range"
    CRASH = "crash"
    TIMEOUT = "timeout"
    UNSHOWN = "unshown violation"
    """The spec's run violates the property that is sought, but perhaps only in the spec. No answer has this kind."""

    @classmethod
    def of(cls, error: Crash) -> FailureKind:
        """Return CRASH or TIMEOUT."""
        return cls.TIMEOUT if isinstance(error, Hang) else cls.CRASH


@dataclass(frozen=True, slots=True)
class Exchange:
    """An input, and the steps that the scheduler then took, up to the first that fails."""

    input: Call
    steps: list[Call] = field(default_factory=list)

    @property
    def names(self) -> tuple[object, ...]:
        """The name of the input, and that of each step."""
        return tuple(call[0] for call in (self.input, *self.steps))


class Rest(NamedTuple):
    """A point at which the scheduler does nothing more, unless an action of the environment changes the state."""

    candidates: Candidates
    without_effect: frozenset[object]
    """The names of the inputs and events that were sent there, and changed nothing."""


class OfferedInput(NamedTuple):
    """An action of the environment that was offered to the driver, and the ``candidates`` at that time."""

    call: Call
    candidates: Candidates
    is_applied: bool


@dataclass
class RunCoverage:
    """What a run has exercised. A test without a failure is a pass only if its runs have exercised enough."""

    covered: Counter[str] = field(default_factory=Counter)
    """How often each action was taken."""
    acceptance: Acceptance = field(default_factory=Acceptance)
    attempts: list[OfferedInput] = field(default_factory=list)
    """The actions of the environment, whether the driver has applied them or not."""
    observations: int = 0
    """How often the driver reported cells of the state after an input."""
    has_urgent: bool = False
    """Whether the driver has required any step of the scheduler."""
    had_choice: bool = False
    """Whether there ever were several offers. If not, the driver only plays one fixed run."""
    visited: list[Candidates] = field(default_factory=list)
    """The candidates after each record, and those that unobserved steps may have passed."""
    rests: list[Rest] = field(default_factory=list)


class EndlessViolation(NamedTuple):
    """A deadlock or a loop that violates a property. The inputs from ``first_repeated`` on can be repeated."""

    trace: Trace
    first_repeated: int


class _Violation(NamedTuple):
    """The property ``name`` is violated after so many ``records``, and so many ``steps`` of the last reply."""

    name: str
    records: int
    steps: int


class _Rejected(Exception):
    """The spec does not allow what the driver has reported."""

    def __init__(self, kind: FailureKind, detail: str) -> None:
        super().__init__(kind, detail)
        self.kind = kind
        self.detail = detail


class DriverRun:
    """Starts a scheduler, and judges what it does with each input. A failure raises nothing, but sets ``kind``.

    ``is_playing`` is for a run that plays a counterexample of the spec. The code may then avoid the flaw by leaving out
    a step, so no step is urgent. And a violation counts only if the rest of the reply fits the spec too: the flaw may
    be in the effect of a step, and only that rest shows if the code has the same effect.
    """

    def __init__(self, vocabulary: Vocabulary, driver: Connection, seed: int, *, is_playing: bool = False) -> None:
        self._is_playing = is_playing
        self._vocabulary = vocabulary
        self._tracker = vocabulary.tracker
        self._driver = driver
        self.seed = seed

        # What has happened so far.
        self.exchanges: list[Exchange] = []
        self.records: list[Record] = []
        self.evidence = RunCoverage()
        self.pauses: list[int] = []
        """The position in ``evidence.visited`` of the candidates before each input."""

        # Where the run is now.
        self.candidates = self._tracker.initial
        self.offers: list[Call] = []
        """The inputs that may come next. Each is enabled in whichever of the candidates the scheduler is."""
        self.urgent: tuple[str, ...] = ()
        """The actions that must not be enabled after a reply."""
        self._without_effect: set[Call] = set()
        """The calls since the candidates last changed."""
        self._unconfirmed: _Violation | None = None
        """While playing, a violation that the rest of the present reply must still confirm."""

        # Why it has ended, if it has.
        self.kind: FailureKind | None = None
        self.detail = ""
        """The step, property or error of a failure."""
        self._crash_origin: str | int | None = None
        self.ending: EndlessViolation | None = None
        """If the failure is a deadlock or a loop, the spec's run to it."""
        self.whole_log: list[Record] = []
        """If ``records`` were cut at a violation, they and the rest of that reply."""
        self.unshown: list[str] = []
        """For `FailureKind.UNSHOWN`, the cells that the driver would have to report."""
        self.missing_element = ""
        """The element that the scheduler created and the spec lacks, in words. That is no failure."""

        with self._ending_on_error():
            self._start()

    @property
    def inputs(self) -> list[Call]:
        """The inputs so far."""
        return [exchange.input for exchange in self.exchanges]

    @property
    def fault(self) -> tuple[FailureKind | None, str | int | None]:
        """The identity of the failure: its kind, with the action, the property, or the origin of a crash.

        Shrinking keeps a shorter run only if this is equal, so that it does not slip from one bug to another.
        """
        if self.kind in (FailureKind.CRASH, FailureKind.TIMEOUT):
            return self.kind, self._crash_origin
        if self.kind is FailureKind.VALUE:  # the detail has the value and its element, which may change
            return self.kind, None
        return self.kind, self.detail

    @property
    def is_error_in_spec(self) -> bool:
        """Whether it has failed at a step that is enabled, and so only by a fault such as a value out of range."""
        if self.kind is not FailureKind.STEP:
            return False
        last_step = self._tracker.instances(self.records[-1].patterns)
        return bool(self._tracker.enabled(self.candidates, last_step))

    @property
    def dead_end(self) -> Rest | None:
        """The latest rest, if the run is still there and has tried every offer in vain."""
        if self.missing_element or not self.evidence.rests:
            return None
        rest = self.evidence.rests[-1]
        is_stuck = rest.candidates == self.candidates and self._without_effect.issuperset(self.offers)
        return rest if is_stuck else None

    def send(self, call: Call) -> None:
        """Apply one of ``offers``. If the driver declines it, it is only removed from the offers."""
        with self._ending_on_error():
            self._exchange(call)

    def end_in(self, ending: EndlessViolation, violated: str, length: int) -> None:
        """Fail because the run could go on like this forever. Only ``length`` inputs are needed to see that."""
        del self.exchanges[length:]
        self.ending = ending
        self._fail(FailureKind.PROPERTY, violated)

    def mark_unshown(self, unshown: list[str]) -> None:
        """Take back the violation, because it rests on these cells, which the driver has not reported."""
        self.kind = FailureKind.UNSHOWN
        self.unshown = unshown

    @contextmanager
    def _ending_on_error(self) -> Iterator[None]:
        """Turn what goes wrong in one reply into the end of the run. At its end, a violation in it is confirmed."""
        try:
            yield
        except _Rejected as rejected:
            self._fail(rejected.kind, rejected.detail)
        except SpecTooSmall as error:
            self.missing_element = str(error)
            self.offers = []
        except Crash as error:
            self._crash_origin = error.origin
            self._fail(FailureKind.of(error), str(error))
        except FileError as error:  # the reply has a value that the spec does not know
            self._fail(FailureKind.VALUE, str(error))
        if self._unconfirmed and (self.kind is None or self.is_error_in_spec):
            self._end_at(self._unconfirmed)

    def _end_at(self, violation: _Violation) -> None:
        """Cut the run back to the step that has violated the property."""
        ends_with_error_in_spec = self.kind is not None
        self.whole_log = self.records[:-1] if ends_with_error_in_spec else self.records[:]
        del self.records[violation.records :]
        if self.exchanges:
            del self.exchanges[-1].steps[violation.steps :]
        self.missing_element = ""
        self._fail(FailureKind.PROPERTY, violation.name)

    def _fail(self, kind: FailureKind, detail: str) -> None:
        self.kind = kind
        self.detail = detail
        self.offers = []

    # ---- talking to the driver

    def _start(self) -> None:
        reply = self._driver.start(self.seed)
        self.urgent = reply.urgent or ()
        for item in reply.steps or ():
            self._judge_item(item)
        self._judge_observation(reply.observed or {}, at_once=True)
        self._update_offers(reply)

    def _exchange(self, call: Call) -> None:
        # An event, such as a clock tick, is no action of the spec, although it may have the name of one that it causes.
        is_action = call[0] in self._vocabulary.inputs
        before = self.candidates
        self.exchanges.append(Exchange(call))  # first, so that the run has the input if the scheduler crashes
        reply = self._driver.perform(call)
        if is_action:
            self.evidence.attempts.append(OfferedInput(call, before, is_applied=not reply.declined))
        if reply.declined:
            self.exchanges.pop()
            self.offers.remove(call)
            self.evidence.acceptance.declined[call] += 1
            return

        self.evidence.acceptance.applied.add(call)
        self.pauses.append(len(self.evidence.visited) - 1)
        if is_action:
            self._judge_step(call, at_once=True)
        for item in reply.steps or ():
            self._judge_item(item)
        self._judge_observation(reply.observed or {})
        if reply.urgent is not None:
            self.urgent = reply.urgent
        if self.urgent:
            any_urgent_action = "|".join(self.urgent)
            self._judge_disabled((DISABLED + any_urgent_action,))
        self._update_offers(reply)
        self._record_rest(call, before)

    def _update_offers(self, reply: Reply) -> None:
        vocabulary = self._vocabulary
        enabled = self._tracker.enabled(self.candidates, vocabulary.instances(vocabulary.inputs))
        actions = [vocabulary.calls[instance] for instance in sorted(enabled)]
        self.offers = [*actions, *vocabulary.events(reply)]
        self.evidence.had_choice |= len(self.offers) > 1

    def _record_rest(self, call: Call, before: Candidates) -> None:
        """Record a rest if each event on offer has been tried without effect."""
        if self.candidates == before:
            self._without_effect.add(call)
        else:
            self._without_effect.clear()
        tried = frozenset(earlier[0] for earlier in self._without_effect)
        events = {offer[0] for offer in self.offers if offer[0] not in self._vocabulary.inputs}
        if events <= tried:
            self.evidence.rests.append(Rest(self.candidates, tried))

    # ---- judging a reply. With `at_once`, no unobserved step may come before the record.

    def _judge_item(self, item: Call | Mapping[str, object]) -> None:
        """Judge one of a reply's steps. It may also be an observation, or a step that must be disabled."""
        if not isinstance(item, tuple):
            self._judge_observation(item)
        elif item and str(item[0]).startswith(DISABLED):
            self._judge_disabled(item)
        else:
            if self.exchanges:  # the steps of the start belong to no input
                self.exchanges[-1].steps.append(item)
            self._judge_step(item)

    def _judge_step(self, call: Call, *, at_once: bool = False) -> None:
        patterns, instances = self._vocabulary.step(call)
        before = self._candidates_before_record(at_once)
        after = self._tracker.after(before, instances)
        if after and len(patterns) > 1:
            # The step is "this|that". An alternative that is not enabled must not count as covered.
            patterns = tuple(
                pattern
                for pattern in patterns
                if self._tracker.after(before, instances & self._vocabulary.instances((pattern.action,)))
            )
        self.evidence.covered.update(pattern.action for pattern in patterns)
        self._advance(Record("", patterns, at_once=at_once), after, FailureKind.STEP, str(call[0]))

    def _judge_observation(self, observed: Mapping[str, object], *, at_once: bool = False) -> None:
        cells = self._vocabulary.cells(observed)
        if cells and self.exchanges:
            self.evidence.observations += 1
        after: Candidates = frozenset()
        try:
            after = self._tracker.showing(self._candidates_before_record(at_once), cells)
        finally:
            # A set or a reference may hold an element that the spec lacks. That explains an unknown value as well as
            # a different state, and is then the reason why the run ends.
            if not after:
                self._vocabulary.growth.check_text(repr(list(cells.values())))
        self._advance(Record("", state=cells, at_once=at_once), after, FailureKind.STATE)

    def _judge_disabled(self, call: Call) -> None:
        """Require that the spec enables no such step here. Otherwise the scheduler has stopped too early."""
        if self._is_playing:
            return
        self.evidence.has_urgent = True
        patterns, instances = self._vocabulary.step(call)
        after = self._tracker.disabling(self.candidates, instances)
        self._advance(Record("", disabled=patterns, at_once=True), after, FailureKind.URGENT)

    def _candidates_before_record(self, at_once: bool) -> Candidates:
        """Return the candidates, with all that unobserved steps can have led to since the last record."""
        if at_once or not self._vocabulary.unobserved:
            return self.candidates
        reachable = self._tracker.closed(self.candidates)
        self.evidence.visited.append(reachable)
        return reachable

    def _advance(self, record: Record, after: Candidates, failure: FailureKind, detail: str = "") -> None:
        """Log the record, and go on with the candidates that explain it. If there are none, fail with ``failure``."""
        self.records.append(record)
        if not after:
            raise _Rejected(failure, detail)
        violated = violated_in_all(after)
        if violated and not self._is_playing:
            raise _Rejected(FailureKind.PROPERTY, min(violated))
        if violated and not self._unconfirmed:
            steps = self.exchanges[-1].steps if self.exchanges else []
            self._unconfirmed = _Violation(min(violated), records=len(self.records), steps=len(steps))
        self.candidates = after
        self.evidence.visited.append(after)
