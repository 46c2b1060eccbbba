"""Runs a driver until a run fails."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, nullcontext, suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Final

from gangproof.designs.drivers.counts import Counts
from gangproof.designs.drivers.generation import Generator
from gangproof.designs.drivers.progress import Progress, Shortfall
from gangproof.designs.drivers.runs import Kind, Run
from gangproof.designs.drivers.vocabulary import Vocabulary
from model.conform.candidates import BudgetSpent
from reference.external.drivers import Call, Connection

_REPEATS: Final = 3
_EMPTY_RUNS: Final = 100
"""A test ends after this many runs in a row without a possible input. A start may depend on its seed."""


@dataclass
class Search:
    """One test. ``check_time`` raises BudgetSpent."""

    words: Vocabulary
    driver: Connection
    check_time: Callable[[], None]
    counts: Counts = field(default_factory=Counts)
    shortfall: Shortfall | None = None
    has_stalled: bool = False
    """Whether the test ended early, because runs no longer had a possible input."""
    is_isolated: bool = False
    """Whether each run gets a new process, because the driver keeps state between runs."""

    def explore(self, inputs: int, seed: int, progress: Callable[[int], None] | None) -> Run | None:
        """Send this many inputs, and return the first run that fails."""
        generator = Generator(self.words, self.counts, seed)
        goals = Progress(self.words, self.counts)
        offered = 0
        empty_runs = 0

        def choose(prefix: list[Call], run: Run) -> Iterator[Call]:
            nonlocal offered
            for call in itertools.islice(generator.inputs(run, prefix), inputs - offered):
                offered += 1
                yield call

        while offered < inputs:
            before, (run_seed, prefix) = offered, generator.beginning()
            run = self.play(run_seed, partial(choose, prefix), is_fresh=self.is_isolated)
            self.counts.add(run)
            if run.kind and not self._is_leftover(run):
                return run
            if run.kind:
                self.is_isolated = True
            else:
                goals.add(run)
            empty_runs = empty_runs + 1 if offered == before else 0
            if empty_runs == _EMPTY_RUNS:
                self.has_stalled = offered > 0
                break
            if progress:
                progress(self.counts.inputs)
        self.shortfall = goals.shortfall()
        return None

    def play(self, seed: int, choose: Callable[[Run], Iterable[Call]], *, is_fresh: bool) -> Run:
        """Send those of the inputs that are possible when their turn comes."""
        self.check_time()
        with closing(self.driver.fresh()) if is_fresh else nullcontext(self.driver) as driver:
            run = Run(self.words, driver, seed)
            if not run.kind:
                self._send_until_failure(run, choose(run))
        return run

    def _send_until_failure(self, run: Run, calls: Iterable[Call]) -> None:
        for call in calls:
            self.check_time()
            if call in run.offers:
                run.send(call)
            if run.kind:  # before the time limit can discard it
                break

    def _repeats(self, failure: Run, *, is_fresh: bool) -> Iterator[bool]:
        for _ in range(_REPEATS):
            yield bool(self.play(failure.seed, lambda _: failure.inputs, is_fresh=is_fresh).kind)

    def _is_leftover(self, failure: Run) -> bool:
        """Whether it fails always in the used process, and never in a new one. A failure by chance is still one."""
        if self.is_isolated or failure.kind is Kind.TIMEOUT:
            return False
        with suppress(BudgetSpent):
            return not any(self._repeats(failure, is_fresh=True)) and all(self._repeats(failure, is_fresh=False))
        return False
