"""Decides what a warning does to a green answer about a spec.

CI reads only the exit status, so a warning beside HOLDS is lost. There is one rule: **a warning makes a green answer
UNKNOWN, unless it is a `Note`.** Whoever makes a `Note` must be able to say why it cannot make the answer wrong:

- It is about the run, and not about the spec: "no checkpoint in run.checkpoint: No space left on device".
- It is about something that the answer does not claim: a violation with ``quota=0``, beside "for all values from 1".
- Its cause has a place of its own in the verdict: a ``when`` block that is never entered makes that VACUOUS.

The outcome of each result ends with `earned`. Commands, sweeps, assertions and CI reports take it from there.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from model.language.machine.out_of_date import Note
from model.results.outcome import Outcome
from model.results.wording import format_values


class HiddenDeadlock(str):
    """The warning that steps which go on for ever may hide a deadlock. It is about one set of parameter values."""

    def at(self, values: Mapping[str, object]) -> HiddenDeadlock:
        """Return the same warning for an answer about several sets, naming the ``values`` of its own."""
        return HiddenDeadlock(f"with {format_values(values)}, {self}") if values else self


def hidden_deadlocks(warnings: Iterable[str]) -> list[HiddenDeadlock]:
    """Return those of the ``warnings`` that are about a hidden deadlock."""
    return [warning for warning in warnings if isinstance(warning, HiddenDeadlock)]


def first_doubt(warnings: Iterable[str]) -> str | None:
    """Return the first warning that could make a green answer wrong."""
    doubts = (warning for warning in warnings if getattr(warning, "is_doubt", not isinstance(warning, Note)))
    return next(doubts, None)


def earned(outcome: Outcome, warnings: Iterable[str]) -> Outcome:
    """Return ``outcome``, or UNKNOWN if it is green and one of the ``warnings`` puts it in doubt."""
    return Outcome.UNKNOWN if outcome and first_doubt(warnings) is not None else outcome
