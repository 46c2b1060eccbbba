"""Leads a scheduler along a counterexample.

A shortest run of a spec delays steps that code takes at once, and picks its own nodes. So the code need not take the
steps in their order. A run is *close* if it has many steps of the counterexample and few others, and a best-first
search extends the closest run by one input at a time. Its first attempt sends exactly the counterexample's inputs.

Code cannot be copied in the middle of a run, so going back means starting again and repeating the earlier inputs.
"""

from __future__ import annotations

import heapq
import itertools
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final, NamedTuple

from model.driving.protocol import Call
from model.driving.runs import DriverRun, Exchange, FailureKind
from model.driving.search import DriverSearch
from model.driving.vocabulary import ANY, argument_text

type SpecCall = tuple[str, ...]
"""An action and its arguments, as a trace names them."""

_VISITS: Final = 3
"""The code has state that the spec lacks, such as a clock, so the search goes on from a state several times."""
_OTHER_STEP: Final = 0.1
"""What a step outside the counterexample adds to the distance. A missing step adds 1."""
_OTHER_ARGUMENTS: Final = 0.2
"""The same for a step that differs only after its first argument, as on another node."""

# What an input is expected to gain. The order matters, and the numbers hardly do.
_NEXT_STEP: Final = 1.0
_EVENT: Final = 0.6
_LATER_STEP: Final = 0.5


class _Match(NamedTuple):
    """A run beside the counterexample. ``missing`` are the positions of the steps that it has not taken."""

    missing: tuple[int, ...]
    distance: float


class _Attempt(NamedTuple):
    expected_distance: float
    number: int
    """Among equals, the latest comes first, because it needs no new start."""
    inputs: list[Call]
    has_strayed: bool
    """Whether the environment has done something that it does not do in the counterexample."""


class CounterexampleFollower:
    """Searches for a run like ``steps`` that fails."""

    def __init__(self, search: DriverSearch, steps: Sequence[SpecCall]) -> None:
        self._search = search
        self._steps = steps
        visible = tuple(at for at, step in enumerate(steps) if step[0] not in search.vocabulary.unobserved)
        self._start = _Match(visible, len(visible))
        self._closest = self._start
        self.obstacle: DriverRun | None = None
        """The run that came closest, if it was ended by a failure and not by a step that the code left out."""
        self._numbers = itertools.count(0, -1)
        self._waiting = [_Attempt(0, next(self._numbers), [], has_strayed=False)]
        self._visits: Counter[object] = Counter()
        self._sent = 0

    @property
    def parting(self) -> int | None:
        """The position of the first step that the code left out when it came closest without other inputs."""
        return min(self._closest.missing, default=None)

    def failures(self, inputs: int) -> Iterator[DriverRun]:
        """Yield the runs that fail within so many inputs."""
        search = self._search
        while self._waiting and self._sent < inputs:
            attempt = heapq.heappop(self._waiting)
            run = search.play(search.seed, partial(self._inputs, attempt, inputs), is_fresh=True)
            search.count(run)
            if run.kind:
                self._note(run, *self._advanced(self._start, run.exchanges))
                yield run

    def _inputs(self, attempt: _Attempt, limit: int, run: DriverRun) -> Iterator[Call]:
        """Yield the inputs of ``attempt``, and go on while the best next attempt extends this run."""
        match = self._start
        while True:
            known = len(run.exchanges)
            self._sent += len(attempt.inputs) - known
            yield from attempt.inputs[known:]
            match, has_strayed = self._advanced(match, run.exchanges[known:])
            has_strayed |= attempt.has_strayed
            self._note(run, match, has_strayed)
            if len(run.exchanges) >= len(attempt.inputs):  # otherwise the driver has declined one
                self._extend(run, match, has_strayed=has_strayed)
            if self._sent >= limit or not self._waiting or self._waiting[0].inputs[:-1] != run.inputs:
                return
            attempt = heapq.heappop(self._waiting)

    def _advanced(self, match: _Match, exchanges: Sequence[Exchange]) -> tuple[_Match, bool]:
        """Return the match after ``exchanges``, and whether one of them strays."""
        has_strayed = False
        for exchange in exchanges:
            has_strayed |= self._strays(match, exchange)
            match = self._after(match, exchange)
        return match, has_strayed

    def _note(self, run: DriverRun, match: _Match, has_strayed: bool) -> None:
        if not has_strayed and match.distance < self._closest.distance:
            self._closest = match
            self.obstacle = None if run.kind in (None, FailureKind.UNSHOWN) else run

    def _extend(self, run: DriverRun, match: _Match, *, has_strayed: bool) -> None:
        place = run.candidates, tuple(run.offers), match.missing
        self._visits[place] += 1
        if self._visits[place] <= _VISITS:
            inputs = run.inputs
            for call in reversed(run.offers):
                distance = match.distance - self._gain(match, call)
                heapq.heappush(self._waiting, _Attempt(distance, next(self._numbers), [*inputs, call], has_strayed))

    def _gain(self, match: _Match, call: Call) -> float:
        if call[0] not in self._search.vocabulary.inputs:
            return _EVENT
        position, is_exact = self._position(match, call)
        if position is None:
            return -_OTHER_STEP
        gain = _NEXT_STEP if position == match.missing[0] else _LATER_STEP * (1 - position / len(self._steps))
        return gain if is_exact else gain * (1 - _OTHER_ARGUMENTS)

    def _steps_of(self, exchange: Exchange) -> list[Call]:
        is_action = exchange.input[0] in self._search.vocabulary.inputs
        return [exchange.input, *exchange.steps] if is_action else exchange.steps

    def _strays(self, match: _Match, exchange: Exchange) -> bool:
        """An event may stand for an action of the environment, which is then the first step of its reply."""
        return any(self._position(match, step)[0] is None for step in self._steps_of(exchange)[:1])

    def _after(self, match: _Match, exchange: Exchange) -> _Match:
        for step in self._steps_of(exchange):
            position, is_exact = self._position(match, step)
            if position is None:
                match = _Match(match.missing, match.distance + _OTHER_STEP)
            else:
                missing = tuple(other for other in match.missing if other != position)
                match = _Match(missing, match.distance - (1 if is_exact else 1 - _OTHER_ARGUMENTS))
        return match

    def _position(self, match: _Match, call: Call) -> tuple[int | None, bool]:
        """Return the first missing step that ``call`` is, or else resembles, and whether it is that step."""
        for candidate, is_exact in ((call, True), (call[:2], False)):
            for position in match.missing:
                if _fits(candidate, self._steps[position]):
                    return position, is_exact
        return None, False


def _fits(call: Call, step: SpecCall) -> bool:
    arguments = zip(map(argument_text, call[1:]), step[1:], strict=False)
    return step[0] in str(call[0]).split("|") and all(own in (ANY, wanted) for own, wanted in arguments)
