"""Sends the inputs of a saved run many times, because one lucky replay would pass a scheduler that is not repaired."""

from __future__ import annotations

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
_EXPECTED_FAILURES: Final = 7
"""A rare failure is replayed until it would have happened this often. It is then missed in 0.1 % of the cases."""
_MAX_REPLAYS: Final = 300
_ATTEMPTS_PER_REPLAY: Final = 3
"""Chance may also make an input impossible. Such an attempt shows nothing."""


@dataclass
class Replays:
    """``shown`` is the first run that fails, or else one that sends all inputs, or else the first.

    Of the ``attempts``, some have ``failed``, and some have ``passed`` with all inputs. ``reason`` says why they are
    too few for a pass.
    """

    shown: DriverRun | None = None
    attempts: int = 0
    failed: int = 0
    passed: int = 0
    reason: str = ""
    is_obsolete: bool = False
    """Whether a saved input is no longer possible."""
    failure: Failure | None = None


def replayed(search: DriverSearch, saved: SavedRun) -> Replays:
    """Replay ``saved`` in new processes. Only the first run, and the first that fails, show what the driver prints."""
    found = Replays()
    needed = _LEAST_REPLAYS
    if saved.failed > 0:
        needed = min(max(needed, math.ceil(_EXPECTED_FAILURES * saved.attempts / saved.failed)), _MAX_REPLAYS)
    try:
        while found.attempts < needed * (_ATTEMPTS_PER_REPLAY if found.passed and not found.failed else 1):
            run = _attempt(search, saved, found)
            if run.kind is FailureKind.UNSHOWN and not found.failed:
                found.reason = unshown_reason(run)
                break
            if run.kind is FailureKind.TIMEOUT or found.passed == needed:
                break
    except BudgetSpent as spent:
        found.reason = str(spent)
    if found.shown:
        search.count(found.shown)
    if found.shown and found.failed:
        found.failure = explained(search.vocabulary, found.shown, attempts=found.attempts, failed=found.failed)
        found.reason = ""
    elif not found.reason:
        assert found.shown
        found.is_obsolete = not found.passed and not found.shown.missing_element
        found.reason = _doubt(saved, found, needed)
    return found


def _attempt(search: DriverSearch, saved: SavedRun, found: Replays) -> DriverRun:
    printed = io.StringIO()
    with redirected("stderr", printed) if found.attempts else nullcontext():
        run = search.play(saved.seed, lambda _: saved.inputs, is_fresh=True)
    found.attempts += 1
    found.shown = found.shown or run
    if run.kind is FailureKind.UNSHOWN:
        return run
    if run.kind:
        if not found.failed:
            found.shown = run
            sys.stderr.write(printed.getvalue())
        found.failed += 1
    elif run.inputs == saved.inputs and not run.missing_element:
        if not found.failed:
            found.shown = run
        found.passed += 1
    return run


def _doubt(saved: SavedRun, found: Replays, needed: int) -> str:
    """Return why replays without a failure are no pass, or ""."""
    assert found.shown
    if not found.passed and found.shown.missing_element:
        return f"the saved run needs {found.shown.missing_element}"
    for number, (wanted, sent) in enumerate(itertools.zip_longest(saved.inputs, found.shown.inputs), 1):
        if wanted != sent:
            return f"input {number} of the saved run, {call_text(wanted)}, is no longer possible"
    if found.passed < needed:
        return f"only {found.passed} of {found.attempts} replays could send all inputs of the saved run"
    if saved.attempts and not saved.failed:
        return f"the saved run did not fail again in {saved.attempts} attempts even then, so a replay shows no repair"
    return ""
