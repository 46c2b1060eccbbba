"""Shrinks a failing run, and measures how often it fails. A real scheduler may depend on chance or on timing."""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from model.conform.candidates import BudgetSpent
from model.driving.failures import Failure, explained
from model.driving.protocol import Call
from model.driving.runs import DriverRun, FailureKind
from model.driving.search import DriverSearch

_SHRINK_INPUTS: Final = 10_000
_PROCESS_COST: Final = 50
"""A new process counts as this many inputs of the budget."""
_FIRST_ATTEMPTS: Final = 10
"""A run that fails this often in a row is taken to fail always."""
_ATTEMPTS: Final = 40
_MAX_TRIES: Final = 30
_EXPECTED_FAILURES: Final = 4
"""A shorter run is tried until it would have failed this often. It is then missed in 2 % of the cases."""


@dataclass
class Shrinker:
    """Delta debugging. An input that a removal makes impossible is dropped too.

    ``best`` is the shortest failing run so far. It has failed again in ``failed`` of ``attempts`` new processes.
    """

    search: DriverSearch
    best: DriverRun
    is_fresh: bool
    is_minimal: bool = False
    attempts: int = 0
    failed: int = 0
    _tries: int = 1
    _left: int = 0

    @classmethod
    def of(cls, search: DriverSearch, failure: DriverRun) -> Shrinker:
        """Shrink ``failure`` as far as the time limit allows."""
        shrinker = cls(search, failure, search.is_isolated)
        if failure.kind is FailureKind.TIMEOUT:  # each attempt would take as long again
            return shrinker
        with suppress(BudgetSpent):
            shrinker._shrink()
            if not shrinker.failed and shrinker.best is not failure:
                original = cls(search, failure, is_fresh=True)
                original._measure()
                if original.failed:  # the shorter run needed the state of earlier ones
                    shrinker = original
                    shrinker._shrink()
            if 0 < shrinker.failed < shrinker.attempts:
                shrinker._shrink()  # with several tries, which it now knows to need
            shrinker.is_minimal &= shrinker.failed > 0
        return shrinker

    def failure(self) -> Failure:
        """Explain the shortest run."""
        return explained(self.search.vocabulary, self.best, self.is_minimal, self.attempts, self.failed)

    def _shrink(self) -> None:
        if 0 < self.failed < self.attempts:
            self._tries = min(math.ceil(_EXPECTED_FAILURES * self.attempts / self.failed), _MAX_TRIES)
        self._left = _SHRINK_INPUTS * min(self._tries, 3)
        self.is_minimal = False
        while self._left > 0:
            before = len(self.best.exchanges)
            self._remove_elements()
            self._remove_blocks()
            if len(self.best.exchanges) == before and not any(map(self._accepts, self._without_pairs())):
                break
        self.is_minimal = self._left > 0
        self._measure()

    def _measure(self) -> None:
        inputs = self.best.inputs
        while self.attempts < (_FIRST_ATTEMPTS if self.failed == self.attempts else _ATTEMPTS):
            run = self.search.play(self.best.seed, lambda _: inputs, is_fresh=True)
            self.attempts += 1
            self.failed += run.kind not in (None, FailureKind.UNSHOWN)
            if run.kind is FailureKind.TIMEOUT:
                return

    def _remove_elements(self) -> None:
        for word in dict.fromkeys(word for call in self.best.inputs for word in call):
            self._accepts([call for call in self.best.inputs if word not in call])

    def _remove_blocks(self) -> None:
        size = len(self.best.exchanges)
        while size := size // 2 if size > 8 else max(size - 1, 0):
            first = 0
            while self._left > 0 and first < len(inputs := self.best.inputs):
                if not self._accepts(inputs[:first] + inputs[first + size :]):
                    first += size if size > 8 else 1

    def _without_pairs(self) -> Iterator[list[Call]]:
        inputs = self.best.inputs
        if len(inputs) <= 25:
            for pair in itertools.combinations(range(len(inputs)), 2):
                yield [call for at, call in enumerate(inputs) if at not in pair]

    def _accepts(self, inputs: list[Call]) -> bool:
        if len(inputs) >= len(self.best.exchanges):
            return False
        for _ in range(self._tries):
            if self._left <= 0:
                break
            run = self.search.play(self.best.seed, lambda _: inputs, is_fresh=self.is_fresh)
            self._left -= 1 + len(run.exchanges) + (_PROCESS_COST if self.is_fresh else 0)
            if run.kind is FailureKind.TIMEOUT:
                self._left = 0
            if run.fault == self.best.fault:
                self.best = run
                self.attempts = self.failed = 0
                return True
        return False
