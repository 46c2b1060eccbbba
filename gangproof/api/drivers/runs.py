"""One run of a driver. Its inputs and replies become a log, which is judged record by record."""

from __future__ import annotations

import enum
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from gangproof.api.drivers.growth import Outgrown
from gangproof.api.drivers.vocabulary import DISABLED, Vocabulary
from model.conform import Record
from model.conform.tracking import Candidates, violated_in_all
from model.errors import FileError
from reference.external.drivers import Call, Connection, Reply
from reference.external.errors import PolicyError, PolicyTimeout


class Kind(enum.Enum):
    """Why a run fails."""

    STEP = "forbidden step"
    STATE = "different state"
    PROPERTY = "violated property"
    URGENT = "missing step"
    VALUE = "value out of range"
    CRASH = "crash"
    TIMEOUT = "timeout"

    @classmethod
    def of(cls, error: PolicyError) -> Kind:
        """Return CRASH or TIMEOUT."""
        return cls.TIMEOUT if isinstance(error, PolicyTimeout) else cls.CRASH


@dataclass(frozen=True, slots=True)
class Exchange:
    """An input, and the steps that the scheduler then took, up to the first that fails."""

    input: Call
    steps: list[Call] = field(default_factory=list)


class Rest(NamedTuple):
    """A point at which no event moves the scheduler. ``futile`` names the inputs that have changed nothing there."""

    candidates: Candidates
    futile: frozenset[object]


class _Rejected(Exception):
    """Its arguments are the ``kind`` and ``detail`` of the run."""


class Run:
    """Starts a scheduler. After a failure, ``kind`` is set, and ``detail`` has the step, property or error."""

    def __init__(self, words: Vocabulary, driver: Connection, seed: int) -> None:
        self._words, self._tracker, self._driver, self.seed = words, words.tracker, driver, seed
        self.candidates = self._tracker.initial
        self.exchanges: list[Exchange] = []
        self.records: list[Record] = []
        self.covered: Counter[str] = Counter()
        self.visited: list[Candidates] = []
        """The candidates after each record, and those that unobserved steps may have passed."""
        self.rests: list[Rest] = []
        self._futile: set[Call] = set()
        self.observations = 0
        """Those after an input."""
        self.offers: list[Call] = []
        """The inputs that may come next. Each is enabled in whichever of the candidates the scheduler is."""
        self.had_choice = False
        """Whether there ever were several offers."""
        self.declined: set[object] = set()
        self.kind: Kind | None = None
        self.detail = ""
        self.outgrown = ""
        """The element that has ended the run because the spec lacks it, in words."""
        self.urgent: tuple[str, ...] = ()
        self.has_urgent = False
        """Whether the driver has required any step."""
        self._judge(self._start)

    @property
    def inputs(self) -> list[Call]:
        """The inputs so far."""
        return [each.input for each in self.exchanges]

    @property
    def dead_end(self) -> Rest | None:
        """The latest rest, if the run is still there and has tried every offer in vain."""
        is_resting = self.rests and self.rests[-1].candidates == self.candidates and not self.outgrown
        return self.rests[-1] if is_resting and self._futile.issuperset(self.offers) else None

    def send(self, call: Call) -> None:
        """Apply one of ``offers``. If the driver declines it, it only leaves the offers."""
        self._judge(partial(self._exchange, call))

    def _judge(self, advance: Callable[[], None]) -> None:
        try:
            advance()
        except _Rejected as rejected:
            self.kind, self.detail = rejected.args
        except Outgrown as element:
            self.outgrown = str(element)
        except PolicyError as error:
            self.kind, self.detail = Kind.of(error), str(error)
        except FileError as error:
            self.kind, self.detail = Kind.VALUE, str(error)
        if self.kind or self.outgrown:
            self.offers = []

    def _start(self) -> None:
        reply = self._driver.start(self.seed)
        self.urgent = reply.urgent or ()
        for each in reply.steps or ():
            self._report(each)
        self._observe(reply.observed or {}, at_once=True)
        self._offer(reply)

    def _exchange(self, call: Call) -> None:
        before = self.candidates
        self.exchanges.append(Exchange(call))
        reply = self._driver.perform(call)
        if reply.declined:
            self.exchanges.pop()
            self.offers.remove(call)
            if call[0] in self._words.inputs:  # an event may have the name of an action that it causes
                self.declined.add(call[0])
            return
        if call[0] in self._words.inputs:
            self._step(call, at_once=True)
        for each in reply.steps or ():
            self._report(each)
        self._observe(reply.observed or {})
        if reply.urgent is not None:
            self.urgent = reply.urgent
        if self.urgent:
            self._require_disabled((DISABLED + "|".join(self.urgent),))
        self._offer(reply)
        self._note_rest(call, before)

    def _note_rest(self, call: Call, before: Candidates) -> None:
        if self.candidates == before:
            self._futile.add(call)
        else:
            self._futile.clear()
        futile = frozenset(tried[0] for tried in self._futile)
        if all(offer[0] in futile or offer[0] in self._words.inputs for offer in self.offers):
            self.rests.append(Rest(self.candidates, futile))

    def _require_disabled(self, call: Call) -> None:
        self.has_urgent = True
        patterns, instances = self._words.step(call)
        stopped = self._tracker.disabling(self.candidates, instances)
        self._advance(Record("", disabled=patterns, at_once=True), stopped, Kind.URGENT)

    def _report(self, item: Call | Mapping[str, object]) -> None:
        if not isinstance(item, tuple):
            self._observe(item)
        elif item and str(item[0]).startswith(DISABLED):
            self._require_disabled(item)
        else:
            if self.exchanges:
                self.exchanges[-1].steps.append(item)
            self._step(item)

    def _step(self, call: Call, *, at_once: bool = False) -> None:
        patterns, instances = self._words.step(call)
        after = self._tracker.after(before := self._before(at_once), instances)
        if after and len(patterns) > 1:  # an alternative that is not enabled must not count as covered
            own = ((each, instances & self._words.instances((each.action,))) for each in patterns)
            patterns = tuple(each for each, some in own if self._tracker.after(before, some))
        self.covered.update(pattern.action for pattern in patterns)
        self._advance(Record("", patterns, at_once=at_once), after, Kind.STEP, str(call[0]))

    def _observe(self, observed: Mapping[str, object], *, at_once: bool = False) -> None:
        cells = self._words.cells(observed)
        self.observations += bool(cells and self.exchanges)
        after: Candidates = frozenset()
        try:
            after = self._tracker.showing(self._before(at_once), cells)
        finally:
            if not after:  # a set or a reference may hold a further element
                self._words.growth.check_text(repr(list(cells.values())))
        self._advance(Record("", state=cells, at_once=at_once), after, Kind.STATE)

    def _before(self, at_once: bool) -> Candidates:
        if at_once or not self._words.unobserved:
            return self.candidates
        closed = self._tracker.closed(self.candidates)
        self.visited.append(closed)
        return closed

    def _advance(self, record: Record, after: Candidates, kind: Kind, detail: str = "") -> None:
        self.records.append(record)
        if not after:
            raise _Rejected(kind, detail)
        if violated := violated_in_all(after):
            raise _Rejected(Kind.PROPERTY, min(violated))
        self.candidates = after
        self.visited.append(after)

    def _offer(self, reply: Reply) -> None:
        enabled = self._tracker.enabled(self.candidates, self._words.instances(self._words.inputs))
        self.offers = [*(self._words.calls[each] for each in sorted(enabled)), *self._words.events(reply)]
        self.had_choice |= len(self.offers) > 1
