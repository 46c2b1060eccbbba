"""Runs a driver until a run fails, and shrinks that run."""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, nullcontext, suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Final

from gangproof.api.drivers.generation import Generator
from gangproof.api.drivers.runs import Kind, Run
from gangproof.api.drivers.vocabulary import Vocabulary
from model.conform.candidates import BudgetSpent
from reference.external.drivers import Call, Connection

_REPEATS: Final = 3
_SHRINK_INPUTS: Final = 10_000
_PROCESS_COST: Final = 50
"""A new process counts as this many inputs of the shrinker's budget."""


@dataclass
class Search:
    """The counts of one test. ``check_time`` raises BudgetSpent."""

    words: Vocabulary
    driver: Connection
    check_time: Callable[[], None]
    runs: int = 0
    inputs: int = 0
    steps: int = 0
    observations: int = 0
    covered: Counter[object] = field(default_factory=Counter)
    has_urgent: bool = False
    is_isolated: bool = False
    """Whether each run gets a new process, because the driver keeps state between runs."""

    def explore(self, inputs: int, seed: int, progress: Callable[[int], None] | None) -> Run | None:
        """Send this many inputs, and return the first run that fails."""
        generator = Generator(self.words.tracker, seed)
        offered = 0

        def choose(prefix: list[Call], run: Run) -> Iterator[Call]:
            nonlocal offered
            for call in itertools.islice(generator.inputs(run, prefix), inputs - offered):
                offered += 1
                yield call

        while offered < inputs:
            before, (run_seed, prefix) = offered, generator.beginning()
            run = self.play(run_seed, partial(choose, prefix), is_fresh=self.is_isolated)
            self.count(run)
            if run.kind and not self._is_leftover(run):
                return run
            if run.kind:
                self.is_isolated = True
            elif offered == before:
                break
            if progress:
                progress(self.inputs)
        return None

    def count(self, run: Run) -> None:
        """Add a run to the counts."""
        self.runs += 1
        self.inputs += len(run.exchanges)
        self.steps += sum(len(each.steps) for each in run.exchanges)
        self.observations += run.observations
        self.has_urgent |= bool(run.urgent)
        self.covered.update(pattern.action for record in run.records for pattern in record.patterns)

    def play(self, seed: int, choose: Callable[[Run], Iterable[Call]], *, is_fresh: bool) -> Run:
        """Send those of the inputs that are possible when their turn comes."""
        with closing(self.driver.fresh()) if is_fresh else nullcontext(self.driver) as driver:
            run = Run(self.words, driver, seed)
            for call in choose(run):
                self.check_time()
                if call in run.offers:
                    run.send(call)
        return run

    def _repeats(self, failure: Run, *, is_fresh: bool) -> Iterator[bool]:
        for _ in range(_REPEATS):
            yield bool(self.play(failure.seed, lambda _: failure.inputs, is_fresh=is_fresh).kind)

    def _is_leftover(self, failure: Run) -> bool:
        """Whether it fails always in the used process, and never in a new one. A failure by chance is still one."""
        if self.is_isolated or failure.kind is Kind.TIMEOUT or any(self._repeats(failure, is_fresh=True)):
            return False
        return all(self._repeats(failure, is_fresh=False))

    def smallest(self, failure: Run) -> tuple[Run, bool, bool]:
        """Return a shorter run that fails alike, whether it is minimal, and whether it fails each time."""
        if failure.kind is Kind.TIMEOUT:  # each attempt would take as long again
            return failure, False, True
        shrinker = _Shrinker(self, failure, self.is_isolated)
        with suppress(BudgetSpent):
            is_minimal = shrinker.shrink()
            if all(self._repeats(shrinker.best, is_fresh=True)):
                return shrinker.best, is_minimal, True
            if not all(self._repeats(failure, is_fresh=True)):
                return shrinker.best, False, False
            shrinker = _Shrinker(self, failure, is_fresh=True)  # the shorter run needed the state of earlier ones
            is_minimal = shrinker.shrink()
            return shrinker.best, is_minimal, True
        return failure, False, True


@dataclass
class _Shrinker:
    """Delta debugging. An input that a removal makes impossible is dropped too."""

    search: Search
    best: Run
    is_fresh: bool
    left: int = _SHRINK_INPUTS

    def shrink(self) -> bool:
        """Return whether it has ended within its budget."""
        while self.left > 0:
            before = len(self.best.exchanges)
            self._remove_elements()
            self._remove_blocks()
            if len(self.best.exchanges) == before and not any(map(self._accepts, self._without_pairs())):
                break
        return self.left > 0

    def _remove_elements(self) -> None:
        for word in dict.fromkeys(word for call in self.best.inputs for word in call):
            self._accepts([call for call in self.best.inputs if word not in call])

    def _remove_blocks(self) -> None:
        size = len(self.best.exchanges)
        while size := size // 2 if size > 8 else max(size - 1, 0):
            first = 0
            while self.left > 0 and first < len(inputs := self.best.inputs):
                if not self._accepts(inputs[:first] + inputs[first + size :]):
                    first += size if size > 8 else 1

    def _without_pairs(self) -> Iterator[list[Call]]:
        inputs = self.best.inputs
        for pair in itertools.combinations(range(len(inputs)), 2) if len(inputs) <= 25 else ():
            yield [call for at, call in enumerate(inputs) if at not in pair]

    def _accepts(self, inputs: list[Call]) -> bool:
        if self.left <= 0 or len(inputs) >= len(self.best.exchanges):
            return False
        run = self.search.play(self.best.seed, lambda _: inputs, is_fresh=self.is_fresh)
        self.left -= 1 + len(run.exchanges) + (_PROCESS_COST if self.is_fresh else 0)
        if run.kind is Kind.TIMEOUT:
            self.left = 0
        if _signature(run) != _signature(self.best):
            return False
        self.best = run
        return True


def _signature(run: Run) -> tuple[Kind | None, str]:
    """Return the kind, with the action, the property or the line of a crash."""
    return run.kind, "" if run.kind is Kind.VALUE else run.detail.partition("\n")[0].partition(": ")[0]
