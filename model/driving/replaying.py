"""Sends the inputs of a saved failing run to the scheduler's code again, to learn whether the bug is repaired.

A scheduler may depend on chance or on timing, so one lucky replay would pass a scheduler that is not repaired. The file
says how often the run failed when it was saved, and that decides the number of replays:

    it failed in     replays needed
    10 of 10         30, the minimum
    4 of 40          70, in which it would have failed 7 times
    1 of 40          280

One failing replay is a failure. A pass needs that many replays that each sent all the inputs. Anything else, such as an
input that is no longer possible, gives a reason, and the answer is UNKNOWN.
"""

import io
import itertools
import math
import sys
from contextlib import nullcontext
from dataclasses import dataclass
from typing import Final

from gangproof.runtime.streams import redirected
from model.conform.candidates import BudgetSpent
from model.driving.failures import Failure, SavedRun, explained
from model.driving.flaws import unshown_reason
from model.driving.runs import DriverRun, FailureKind
from model.driving.search import DriverSearch
from model.driving.vocabulary import call_text

_LEAST_REPLAYS: Final = 30
"""Even a failure that came every time may have become rare through a partial repair."""
_EXPECTED_FAILURES: Final = 7
"""A rare failure is replayed until it would have happened this often. It is then missed in 0.1 % of the cases."""
_MAX_REPLAYS: Final = 300
"""Each replay starts a process, so this bounds the time."""
_ATTEMPTS_PER_REPLAY: Final = 3
"""Chance may also make an input impossible. Such an attempt shows nothing."""


@dataclass(frozen=True, kw_only=True)
class Replays:
    """The result of so many ``attempts``. Without a ``failure`` or a ``reason``, it is a pass."""

    attempts: int
    failure: Failure | None = None
    reason: str = ""
    """Why there is neither a failure nor a pass."""
    is_obsolete: bool = False
    """Whether a saved input is no longer possible."""


class _Attempts:
    """Replays a saved run, and counts the results."""

    def __init__(self, search: DriverSearch, saved: SavedRun) -> None:
        self._search = search
        self._saved = saved
        self.count = 0
        self.failed = 0
        self.passed = 0
        """Those that have sent all inputs without a failure."""
        self.example: DriverRun | None = None
        """The first run that has failed, or else the latest that has passed, or else the first."""

    def replay(self) -> DriverRun:
        """Replay in a new process. Only the first run, and the first that fails, show what the driver prints."""
        printed = io.StringIO()
        with redirected("stderr", printed) if self.count else nullcontext():
            run = self._search.play(self._saved.seed, lambda _: self._saved.inputs, is_fresh=True)
        has_failed = run.kind not in (None, FailureKind.UNSHOWN)
        has_passed = run.kind is None and run.inputs == self._saved.inputs and not run.missing_element

        if self.example is None or (not self.failed and (has_failed or has_passed)):
            self.example = run
        if has_failed and not self.failed:
            sys.stderr.write(printed.getvalue())
        self.count += 1
        self.failed += has_failed
        self.passed += has_passed
        return run

    def limit(self, needed: int) -> int:
        """Return how many attempts to make. More than ``needed`` help only while a pass is possible."""
        may_pass = self.passed > 0 and not self.failed
        return needed * _ATTEMPTS_PER_REPLAY if may_pass else needed


def replayed(search: DriverSearch, saved: SavedRun) -> Replays:
    """Replay ``saved`` as often as is needed, or until the time limit."""
    needed = _replays_needed(saved)
    attempts = _Attempts(search, saved)
    why_stopped = ""
    try:
        while attempts.count < attempts.limit(needed):
            run = attempts.replay()
            if run.kind is FailureKind.UNSHOWN and not attempts.failed:
                why_stopped = unshown_reason(run)
                break
            if run.kind is FailureKind.TIMEOUT or attempts.passed == needed:
                break
    except BudgetSpent as spent:
        why_stopped = str(spent)

    example = attempts.example
    if example is None:  # the time limit came before the first replay had ended
        return Replays(attempts=0, reason=why_stopped)
    search.count(example)
    if attempts.failed:
        failure = explained(search.vocabulary, example, attempts=attempts.count, failed=attempts.failed)
        return Replays(attempts=attempts.count, failure=failure)
    if why_stopped:
        return Replays(attempts=attempts.count, reason=why_stopped)
    return Replays(
        attempts=attempts.count,
        reason=_why_no_pass(saved, example, attempts, needed),
        is_obsolete=not attempts.passed and not example.missing_element,
    )


def _replays_needed(saved: SavedRun) -> int:
    if saved.failed <= 0:
        return _LEAST_REPLAYS
    needed = math.ceil(_EXPECTED_FAILURES * saved.attempts / saved.failed)
    return min(max(needed, _LEAST_REPLAYS), _MAX_REPLAYS)


def _why_no_pass(saved: SavedRun, example: DriverRun, attempts: _Attempts, needed: int) -> str:
    """Return why replays without a failure are no pass, or "" if they are one."""
    if not attempts.passed and example.missing_element:
        return f"the saved run needs {example.missing_element}"
    for number, (wanted, sent) in enumerate(itertools.zip_longest(saved.inputs, example.inputs), 1):
        if wanted != sent:
            return f"input {number} of the saved run, {call_text(wanted)}, is no longer possible"
    if attempts.passed < needed:
        return f"only {attempts.passed} of {attempts.count} replays could send all inputs of the saved run"
    if saved.attempts and not saved.failed:
        return f"the saved run did not fail again in {saved.attempts} attempts even then, so a replay shows no repair"
    return ""
