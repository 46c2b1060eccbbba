"""Tests a scheduler's code against a spec at one set of sizes, by sending it inputs until a run fails.

The code is behind a *driver*, the user's adapter. One `DriverRun` starts a new scheduler and judges its replies. This
module makes run after run:

    run = search.explore(inputs=1000)                 # generated inputs; the first run that fails, or None
    search.play(seed, lambda _: calls, is_fresh=True) # given inputs, for shrinking and replaying

Two kinds of failure may be no fault of the scheduler, and are tried again before they count:

- Runs share one process, which is fast. A driver that keeps state in a global variable then fails only because of an
  earlier run. Once we have seen that, each run gets a new process.
- The first hang of a test may be due to the machine's load. So it is repeated with a longer timeout.
"""

import functools
import itertools
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, nullcontext
from dataclasses import dataclass, field
from functools import partial
from typing import Final

from gangproof.runtime.hangs import REPEATS, Hangs
from model.conform.candidates import BudgetSpent
from model.driving.concurrency import ConcurrencyMeter
from model.driving.counts import RunTotals
from model.driving.flaws import SoughtViolation
from model.driving.generation import InputGenerator
from model.driving.progress import ProgressCheck
from model.driving.protocol import Call, Connection
from model.driving.runs import DriverRun, FailureKind
from model.driving.vocabulary import Vocabulary

_REPLAYS: Final = 3
"""How often a failure is played again, to learn whether it is one by chance."""
_EMPTY_RUNS: Final = 100
"""A test ends after this many runs in a row without a possible input. A start may depend on its seed."""
_SAMPLES: Final = 40
"""So many passing runs are kept, to be repeated with other parameters. The first runs are short, and differ most."""


@dataclass
class DriverSearch:
    """The runs of one driver at one set of sizes."""

    vocabulary: Vocabulary
    driver: Connection
    seed: int
    check_time: Callable[[], None]
    """Raises BudgetSpent at the time limit."""
    show_progress: Callable[[int], None]
    """Gets the number of inputs in each run that has ended."""
    flaw: SoughtViolation | None = None
    """What a counterexample shows, if one is played."""
    steers: bool = True
    """Whether some inputs follow a plan. In a short test, planning costs more than it finds."""
    hangs: Hangs = field(default_factory=Hangs)
    """Those of the whole test, at all sets."""

    # What the runs have done so far.
    counts: RunTotals = field(default_factory=RunTotals)
    samples: list[DriverRun] = field(default_factory=list)
    """Some runs that have passed."""
    offered: int = 0
    """The generated inputs, including those that the driver has declined."""
    has_stalled: bool = False
    """Whether the test ended early, because runs no longer had a possible input."""
    is_isolated: bool = False
    """Whether each run gets a new process, because the driver keeps state between runs."""

    @functools.cached_property
    def goals(self) -> ProgressCheck:
        """How far the generated runs have got."""
        return ProgressCheck(self.vocabulary, self.counts)

    @functools.cached_property
    def _concurrency(self) -> ConcurrencyMeter:
        return ConcurrencyMeter(self.vocabulary)

    @functools.cached_property
    def _generator(self) -> InputGenerator:
        return InputGenerator(self.vocabulary, self.counts, self.seed, steers=self.steers)

    def explore(self, inputs: int) -> DriverRun | None:
        """Go on until this many inputs have been offered in all, and return the next run that fails."""
        empty_runs = 0
        while self.offered < inputs:
            offered_before = self.offered
            beginning = self._generator.beginning()
            choose = partial(self._generated_inputs, beginning.inputs, inputs)
            run = self.play(beginning.seed, choose, is_fresh=self.is_isolated)
            self.count(run)
            if not run.kind:
                self.goals.add(run)
                if len(self.samples) < _SAMPLES:
                    self.samples.append(run)
            elif self._is_due_to_earlier_runs(run):
                self.is_isolated = True
            else:
                return run

            empty_runs = empty_runs + 1 if self.offered == offered_before else 0
            if empty_runs == _EMPTY_RUNS:
                self.has_stalled = self.offered > 0
                break
        return None

    def _generated_inputs(self, prefix: list[Call], total: int, run: DriverRun) -> Iterator[Call]:
        """Yield the inputs of one run, but no more than are left of the ``total``."""
        for call in itertools.islice(self._generator.inputs(run, prefix), total - self.offered):
            self.offered += 1
            yield call

    def count(self, run: DriverRun) -> None:
        """Add a run that has ended to the totals."""
        self.counts.add(run)
        self.counts.arrivals.include(self._concurrency.arrivals(run))
        self.show_progress(len(run.exchanges))

    def repeat(self, run: DriverRun) -> DriverRun:
        """Send the inputs of an earlier run, which may be from another search."""
        return self.play(run.seed, lambda _: run.inputs, is_fresh=self.is_isolated)

    def play(self, seed: int, choose: Callable[[DriverRun], Iterable[Call]], *, is_fresh: bool) -> DriverRun:
        """Make one run, in a new process if it ``is_fresh``. Raises BudgetSpent.

        ``choose`` gets the run once it has started, and gives the inputs. One that is not possible then is skipped.
        """
        run = self._play_once(seed, choose, self.check_time, is_fresh=is_fresh)
        if run.kind is FailureKind.TIMEOUT and not self.hangs.have_occurred:
            self.hangs.add(run.detail)  # from now on, the connection waits longer
            return self._retry_hang(run)
        return run

    def _retry_hang(self, hung: DriverRun) -> DriverRun:
        """Return the first repetition that fails, or else the last. A real hang may have used up the time limit."""
        run = hung
        for _ in range(REPEATS):
            run = self._play_once(hung.seed, lambda _: hung.inputs, check_time=lambda: None, is_fresh=True)
            if run.kind:
                break
        return run

    def _play_once(
        self,
        seed: int,
        choose: Callable[[DriverRun], Iterable[Call]],
        check_time: Callable[[], None],
        *,
        is_fresh: bool,
    ) -> DriverRun:
        check_time()
        with closing(self.driver.fresh()) if is_fresh else nullcontext(self.driver) as driver:
            run = DriverRun(self.vocabulary, driver, seed, is_playing=self.flaw is not None)
            has_failed = self._judge(run)
            if has_failed:
                return run
            for call in choose(run):
                check_time()
                if call in run.offers:
                    run.send(call)
                    has_failed = self._judge(run)
                    if has_failed:  # before the time limit can discard the failure
                        break
        return run

    def _judge(self, run: DriverRun) -> bool:
        """Look for the sought violation, if there is one. Return whether the run has failed, in that way or another."""
        if self.flaw:
            self.flaw.judge(run)
        return run.kind is not None

    def _fails_again(self, failure: DriverRun, *, is_fresh: bool) -> Iterator[bool]:
        """Play the run several times, and yield each time whether it has failed."""
        for _ in range(_REPLAYS):
            run = self.play(failure.seed, lambda _: failure.inputs, is_fresh=is_fresh)
            yield run.kind is not None

    def _is_due_to_earlier_runs(self, failure: DriverRun) -> bool:
        """Whether it fails never in a new process, and always in the used one. A failure by chance still counts."""
        if self.is_isolated or failure.kind in (FailureKind.TIMEOUT, FailureKind.UNSHOWN):
            return False
        try:
            if any(self._fails_again(failure, is_fresh=True)):
                return False
            return all(self._fails_again(failure, is_fresh=False))
        except BudgetSpent:
            return False
