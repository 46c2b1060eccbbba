"""Shortens a run in which a scheduler's code has failed, and measures how often the short run fails.

This is delta debugging: remove some inputs, send the rest again, and keep the result if it fails in the same way.

    submit(a) submit(b) finish(a) submit(c) finish(c) timeout(b)   as it was found
    submit(b) submit(c) finish(c) timeout(b)                       without all inputs for `a`
    submit(b) timeout(b)                                           without submit(c), so finish(c) drops out too

Three passes are repeated until none removes anything: all inputs with one name, blocks of neighbours, and any two.

Real code makes this harder in two ways:

- It may depend on chance or on timing. If the run fails only sometimes, we shrink again, and try each shorter run
  several times.
- It may keep state from run to run. The short run may then fail only in the process that has been used so far. So the
  result is measured in new processes. If it never fails there, we begin again, with a new process for every try.
"""

import itertools
import math
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from model.conform.candidates import BudgetSpent
from model.driving.failures import Failure, explained
from model.driving.protocol import Call
from model.driving.runs import DriverRun, FailureKind
from model.driving.search import DriverSearch

_SHRINK_INPUTS: Final = 10_000
"""The budget of one shrinking, in inputs. That is a third of a default test, so shrinking adds little time."""
_MAX_BUDGET_FACTOR: Final = 3
"""The budget grows with the number of tries for each shorter run, but by no more than this."""
_PROCESS_COST: Final = 50
"""A new process counts as this many inputs of the budget."""
_FIRST_ATTEMPTS: Final = 10
"""A run that fails this often in a row is taken to fail always."""
_ATTEMPTS: Final = 40
"""Any other run is sent this often, which gives its rate of failure roughly."""
_MAX_TRIES: Final = 30
"""With more tries for each shorter run, the budget would cover too few of them."""
_EXPECTED_FAILURES: Final = 4
"""A shorter run is tried until it would have failed this often. It is then missed in 2 % of the cases."""
_SMALL_BLOCK: Final = 8
"""Up to this size, blocks of every size are tried at every position. For larger ones, that would cost too much."""
_MAX_LENGTH_FOR_PAIRS: Final = 25
"""The number of pairs grows with the square of the length. This many inputs have 300."""


class Shrinker:
    """Shrinks one failing run. Use `of`. With ``is_fresh``, each try gets a new process."""

    def __init__(self, search: DriverSearch, failure: DriverRun, *, is_fresh: bool) -> None:
        self._search = search
        self._is_fresh = is_fresh
        self._tries = 1
        """How often a shorter run is sent before it is given up."""
        self._inputs_left = 0

        self.best = failure
        """The shortest failing run so far."""
        self.is_minimal = False
        self.attempts = 0
        """How often ``best`` was sent again in a new process."""
        self.failed = 0
        """How many of those attempts have failed."""

    @classmethod
    def of(cls, search: DriverSearch, failure: DriverRun) -> Shrinker:
        """Shrink ``failure`` as far as the time limit allows."""
        shrinker = cls(search, failure, is_fresh=search.is_isolated)
        if failure.kind is FailureKind.TIMEOUT:  # each attempt would take as long again
            return shrinker
        with suppress(BudgetSpent):
            shrinker.shrink()
            if not shrinker.failed and shrinker.best is not failure:
                original = cls(search, failure, is_fresh=True)
                original.measure()
                if original.failed:  # the shorter run needed the state of earlier ones
                    shrinker = original
                    shrinker.shrink()
            if shrinker.is_flaky:
                shrinker.shrink()  # with several tries, which it now knows to need
            if not shrinker.failed:  # for a run that does not repeat, a removal that passes means nothing
                shrinker.is_minimal = False
        return shrinker

    @property
    def is_flaky(self) -> bool:
        """Whether ``best`` has failed in some attempts, but not in all."""
        return 0 < self.failed < self.attempts

    def failure(self) -> Failure:
        """Explain the shortest run."""
        return explained(
            self._search.vocabulary, self.best, is_minimal=self.is_minimal, attempts=self.attempts, failed=self.failed
        )

    def shrink(self) -> None:
        """Shorten ``best`` within a new budget, and then `measure` it. Raises BudgetSpent at the time limit."""
        if self.is_flaky:
            self._tries = min(math.ceil(_EXPECTED_FAILURES * self.attempts / self.failed), _MAX_TRIES)
        self._inputs_left = _SHRINK_INPUTS * min(self._tries, _MAX_BUDGET_FACTOR)
        self.is_minimal = False  # in case the time limit comes first
        while self._inputs_left > 0:
            length_before = len(self.best.exchanges)
            self._remove_names()
            self._remove_blocks()
            if len(self.best.exchanges) == length_before and not self._remove_a_pair():
                break
        self.is_minimal = self._inputs_left > 0
        self.measure()

    def measure(self) -> None:
        """Send ``best`` in new processes, and count how often it fails. Raises BudgetSpent at the time limit."""
        inputs = self.best.inputs
        while self.attempts < (_FIRST_ATTEMPTS if self.failed == self.attempts else _ATTEMPTS):
            run = self._search.play(self.best.seed, lambda _: inputs, is_fresh=True)
            self.attempts += 1
            if run.kind not in (None, FailureKind.UNSHOWN):
                self.failed += 1
            if run.kind is FailureKind.TIMEOUT:
                return

    def _remove_names(self) -> None:
        """For each action and each argument, try the run without the inputs that have it."""
        for name in dict.fromkeys(name for call in self.best.inputs for name in call):
            self._keep_if_failing([call for call in self.best.inputs if name not in call])

    def _remove_blocks(self) -> None:
        """Try the run without some neighbouring inputs, the largest blocks first."""
        for size in _block_sizes(len(self.best.exchanges)):
            start = 0
            while self._inputs_left > 0 and start < len(self.best.exchanges):
                inputs = self.best.inputs
                if not self._keep_if_failing(inputs[:start] + inputs[start + size :]):
                    start += size if size > _SMALL_BLOCK else 1

    def _remove_a_pair(self) -> bool:
        """Try the run without any two inputs, such as a fault and its repair. Return whether a pair was removed."""
        inputs = self.best.inputs
        if len(inputs) > _MAX_LENGTH_FOR_PAIRS:
            return False
        for pair in itertools.combinations(range(len(inputs)), 2):
            if self._keep_if_failing([call for position, call in enumerate(inputs) if position not in pair]):
                return True
        return False

    def _keep_if_failing(self, inputs: list[Call]) -> bool:
        """Make the run with these inputs the ``best`` if it is shorter and fails in the same way. Return whether so."""
        if len(inputs) >= len(self.best.exchanges):
            return False
        for _ in range(self._tries):
            if self._inputs_left <= 0:
                break
            run = self._search.play(self.best.seed, lambda _: inputs, is_fresh=self._is_fresh)
            self._inputs_left -= 1 + len(run.exchanges)  # the start counts too
            if self._is_fresh:
                self._inputs_left -= _PROCESS_COST
            if run.kind is FailureKind.TIMEOUT:  # each further hang would take as long again
                self._inputs_left = 0
            if run.fault == self.best.fault:
                self.best = run
                self.attempts = 0
                self.failed = 0
                return True
        return False


def _block_sizes(length: int) -> Iterator[int]:
    """Halve the size until it is small, and then count down. For a run of 40 inputs: 20, 10, 5, 4, 3, 2, 1."""
    size = length
    while size > 1:
        size = size // 2 if size > _SMALL_BLOCK else size - 1
        yield size
