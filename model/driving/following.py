"""Leads a scheduler's code along a counterexample of its spec, to learn whether the code fails there too.

We choose only the *inputs*, such as ``submit``. The scheduler chooses its own steps, and need not take those of the
counterexample, which delays steps that code takes at once and picks its own nodes:

    counterexample   submit(a)  submit(b)  allocate(a, node1)  allocate(b, node2)
    the code         submit(a)  allocate(a, node2)  submit(b)  allocate(b, node1)

So we measure the *distance* of a run from the counterexample, whatever the order: 1 for each step that is missing, and
a little for each extra step or other node. A best-first search extends the closest run by one input at a time. Its
first attempt sends exactly the counterexample's inputs.

Code cannot be copied in the middle of a run, so going back means starting again and repeating the earlier inputs.

This module only chooses inputs, and `DriverSearch.play` judges the runs. A bad weight here can make us miss a
violation, but cannot invent one.
"""

import heapq
import itertools
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final, NamedTuple

from model.driving.protocol import Call
from model.driving.runs import DriverRun, Exchange, FailureKind
from model.driving.search import DriverSearch
from model.driving.vocabulary import ANY, actions_of, argument_text

type SpecCall = tuple[str, ...]
"""An action and its arguments, as a trace names them."""

_MAX_VISITS: Final = 3
"""The code has state that the spec lacks, such as a clock, so the search goes on from a state several times."""
_OTHER_STEP: Final = 0.1
"""What a step outside the counterexample adds to the distance. A missing step adds 1."""
_OTHER_ARGUMENTS: Final = 0.2
"""The same for a step that differs only after its first argument, as on another node."""

# By how much an input is expected to reduce the distance. The order matters, and the numbers hardly do.
_NEXT_STEP: Final = 1.0
"""The input is the first missing step."""
_EVENT: Final = 0.6
"""It is no action of the spec, such as a clock tick, and may cause a missing step."""
_LATER_STEP: Final = 0.5
"""It is another missing step. The later that comes in the counterexample, the less of this it gains."""


class _Match(NamedTuple):
    """A run beside the counterexample. ``missing`` are the positions of the steps that it has not taken."""

    missing: tuple[int, ...]
    distance: float


class _Attempt(NamedTuple):
    """The ``inputs`` of a run to try. Attempts are ordered by their first two fields."""

    expected_distance: float
    number: int
    """It counts down. So among equals the latest comes first, which needs no new start."""
    inputs: list[Call]
    has_strayed: bool
    """Whether the environment has done something that it does not do in the counterexample."""


class _Counterpart(NamedTuple):
    """The step of the counterexample that a call stands for. Unless it ``is_exact``, later arguments differ."""

    position: int
    is_exact: bool


class CounterexampleFollower:
    """Searches for a run like ``steps`` that fails."""

    def __init__(self, search: DriverSearch, steps: Sequence[SpecCall]) -> None:
        self._search = search
        self._steps = steps
        reported = tuple(at for at, step in enumerate(steps) if step[0] not in search.vocabulary.unobserved)
        self._start = _Match(missing=reported, distance=len(reported))
        self._numbers = itertools.count(0, -1)
        self._waiting = [_Attempt(expected_distance=0, number=next(self._numbers), inputs=[], has_strayed=False)]
        """A heap."""
        self._visits: Counter[object] = Counter()
        self._sent = 0
        """The inputs of all attempts so far."""

        # For the answer, if no run fails as it should.
        self._closest = self._start
        """Of the runs that have not strayed."""
        self.obstacle: DriverRun | None = None
        """The run that came closest, if it was ended by a failure and not by a step that the code left out."""

    @property
    def parting(self) -> int | None:
        """The position of the first step that the code left out when it came closest without other inputs."""
        return min(self._closest.missing, default=None)

    def failures(self, max_inputs: int) -> Iterator[DriverRun]:
        """Yield the runs that fail within so many inputs."""
        search = self._search
        while self._waiting and self._sent < max_inputs:
            attempt = heapq.heappop(self._waiting)
            run = search.play(search.seed, partial(self._inputs, attempt, max_inputs), is_fresh=True)
            search.count(run)
            if run.kind:
                match, has_strayed = self._advanced(self._start, run.exchanges)
                self._keep_if_closest(run, match, has_strayed=has_strayed)
                yield run

    def _inputs(self, attempt: _Attempt, max_inputs: int, run: DriverRun) -> Iterator[Call]:
        """Yield the inputs of ``attempt``, and go on while the best next attempt extends this run.

        The caller sends each input before it asks for the next, so ``run`` grows meanwhile.
        """
        match = self._start
        while True:
            done = len(run.exchanges)
            self._sent += len(attempt.inputs) - done
            yield from attempt.inputs[done:]

            match, has_strayed = self._advanced(match, run.exchanges[done:])
            has_strayed |= attempt.has_strayed
            self._keep_if_closest(run, match, has_strayed=has_strayed)
            if len(run.exchanges) >= len(attempt.inputs):  # otherwise the driver has declined one
                self._add_extensions(run, match, has_strayed=has_strayed)

            if self._sent >= max_inputs or not self._waiting:
                return
            best = self._waiting[0]
            if best.inputs[:-1] != run.inputs:  # it needs a new start
                return
            attempt = heapq.heappop(self._waiting)

    def _keep_if_closest(self, run: DriverRun, match: _Match, *, has_strayed: bool) -> None:
        if not has_strayed and match.distance < self._closest.distance:
            self._closest = match
            self.obstacle = None if run.kind in (None, FailureKind.UNSHOWN) else run

    def _add_extensions(self, run: DriverRun, match: _Match, *, has_strayed: bool) -> None:
        """Add an attempt for each input that may come next."""
        situation = run.candidates, tuple(run.offers), match.missing
        self._visits[situation] += 1
        if self._visits[situation] > _MAX_VISITS:
            return
        inputs = run.inputs
        for call in reversed(run.offers):  # so that, among equals, the first offer is tried first
            distance = match.distance - self._expected_gain(match, call)
            heapq.heappush(self._waiting, _Attempt(distance, next(self._numbers), [*inputs, call], has_strayed))

    def _expected_gain(self, match: _Match, call: Call) -> float:
        if call[0] not in self._search.vocabulary.inputs:
            return _EVENT
        counterpart = self._counterpart(match, call)
        if counterpart is None:
            return -_OTHER_STEP
        if counterpart.position == match.missing[0]:
            gain = _NEXT_STEP
        else:
            gain = _LATER_STEP * (1 - counterpart.position / len(self._steps))
        return gain if counterpart.is_exact else gain * (1 - _OTHER_ARGUMENTS)

    # ---- measuring the distance

    def _advanced(self, match: _Match, exchanges: Sequence[Exchange]) -> tuple[_Match, bool]:
        """Return the match after ``exchanges``, and whether the environment strays in one of them."""
        has_strayed = False
        for exchange in exchanges:
            is_action = exchange.input[0] in self._search.vocabulary.inputs
            steps = [exchange.input, *exchange.steps] if is_action else exchange.steps
            # The first step is the environment's: either the input, or the action that an event stands for.
            if steps and self._counterpart(match, steps[0]) is None:
                has_strayed = True
            for step in steps:
                match = self._after(match, step)
        return match, has_strayed

    def _after(self, match: _Match, step: Call) -> _Match:
        counterpart = self._counterpart(match, step)
        if counterpart is None:
            return _Match(match.missing, match.distance + _OTHER_STEP)
        missing = tuple(position for position in match.missing if position != counterpart.position)
        gain = 1 if counterpart.is_exact else 1 - _OTHER_ARGUMENTS
        return _Match(missing, match.distance - gain)

    def _counterpart(self, match: _Match, call: Call) -> _Counterpart | None:
        """Return the first missing step that ``call`` is, or else the first with its action and first argument."""
        for position in match.missing:
            if _fits(call, self._steps[position]):
                return _Counterpart(position, is_exact=True)
        for position in match.missing:
            if _fits(call[:2], self._steps[position]):
                return _Counterpart(position, is_exact=False)
        return None


def _fits(call: Call, step: SpecCall) -> bool:
    """Whether ``call`` may be ``step``. A call may leave out its last arguments, or have ``*`` for some."""
    arguments = zip(map(argument_text, call[1:]), step[1:], strict=False)
    return step[0] in actions_of(call) and all(given in (ANY, wanted) for given, wanted in arguments)
