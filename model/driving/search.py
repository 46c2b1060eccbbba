"""Runs a driver at one set of sizes until a run fails."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, nullcontext, suppress
from dataclasses import dataclass, field, replace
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
"""The first runs are short, and differ from each other."""


@dataclass
class DriverSearch:
    """``check_time`` raises BudgetSpent, and ``show_progress`` gets the number of inputs in each run."""

    vocabulary: Vocabulary
    driver: Connection
    seed: int
    check_time: Callable[[], None]
    show_progress: Callable[[int], None]
    flaw: SoughtViolation | None = None
    """What a counterexample shows, if one is played."""
    steers: bool = True
    """Whether some inputs follow a plan. In a short test, planning costs more than it finds."""
    hangs: Hangs = field(default_factory=Hangs)
    """Those of the whole test, at all sets."""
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
    def _company(self) -> ConcurrencyMeter:
        return ConcurrencyMeter(self.vocabulary)

    @functools.cached_property
    def _generator(self) -> InputGenerator:
        return InputGenerator(self.vocabulary, self.counts, self.seed, steers=self.steers)

    def explore(self, inputs: int) -> DriverRun | None:
        """Go on until this many inputs have been offered in all, and return the next run that fails."""
        empty_runs = 0

        def choose(prefix: list[Call], run: DriverRun) -> Iterator[Call]:
            for call in itertools.islice(self._generator.inputs(run, prefix), inputs - self.offered):
                self.offered += 1
                yield call

        while self.offered < inputs:
            before = self.offered
            run_seed, prefix = self._generator.beginning()
            run = self.play(run_seed, partial(choose, prefix), is_fresh=self.is_isolated)
            self.count(run)
            if run.kind and not self._is_leftover(run):
                return run
            if run.kind:
                self.is_isolated = True
            else:
                self.goals.add(run)
                if len(self.samples) < _SAMPLES:
                    self.samples.append(run)
            empty_runs = empty_runs + 1 if self.offered == before else 0
            if empty_runs == _EMPTY_RUNS:
                self.has_stalled = self.offered > 0
                break
        return None

    def count(self, run: DriverRun) -> None:
        """Add a run that has ended to the totals."""
        self.counts.add(run)
        self.counts.arrivals.include(self._company.arrivals(run))
        self.show_progress(len(run.exchanges))

    def play(self, seed: int, choose: Callable[[DriverRun], Iterable[Call]], *, is_fresh: bool) -> DriverRun:
        """Send those of the inputs that are possible when their turn comes.

        The first hang of a test may be due to load. From then on the connection waits longer, so only a later hang is
        a failure.
        """
        run = self._play_once(seed, choose, is_fresh=is_fresh)
        if run.kind is not FailureKind.TIMEOUT or self.hangs.have_occurred:
            return run
        self.hangs.add(run.detail)
        inputs = run.inputs
        unhurried = replace(self, check_time=lambda: None)  # a real hang may have used up the time limit
        for _ in range(REPEATS):
            run = unhurried._play_once(seed, lambda _: inputs, is_fresh=True)
            if run.kind:
                break
        return run

    def _play_once(self, seed: int, choose: Callable[[DriverRun], Iterable[Call]], *, is_fresh: bool) -> DriverRun:
        self.check_time()
        with closing(self.driver.fresh()) if is_fresh else nullcontext(self.driver) as driver:
            run = DriverRun(self.vocabulary, driver, seed, may_decline=self.flaw is not None)
            if not self._has_failed(run):
                self._send_until_failure(run, choose(run))
        return run

    def repeat(self, run: DriverRun) -> DriverRun:
        """Send the inputs of an earlier run, which may be from another search."""
        return self.play(run.seed, lambda _: run.inputs, is_fresh=self.is_isolated)

    def _send_until_failure(self, run: DriverRun, calls: Iterable[Call]) -> None:
        for call in calls:
            self.check_time()
            if call in run.offers:
                run.send(call)
                if self._has_failed(run):  # before the time limit can discard it
                    break

    def _has_failed(self, run: DriverRun) -> bool:
        if self.flaw:
            self.flaw.judge(run)
        return run.kind is not None

    def _repeats(self, failure: DriverRun, *, is_fresh: bool) -> Iterator[bool]:
        for _ in range(_REPLAYS):
            yield bool(self.play(failure.seed, lambda _: failure.inputs, is_fresh=is_fresh).kind)

    def _is_leftover(self, failure: DriverRun) -> bool:
        """Whether it fails always in the used process, and never in a new one. A failure by chance is still one."""
        if self.is_isolated or failure.kind in (FailureKind.TIMEOUT, FailureKind.UNSHOWN):
            return False
        with suppress(BudgetSpent):
            return not any(self._repeats(failure, is_fresh=True)) and all(self._repeats(failure, is_fresh=False))
        return False
