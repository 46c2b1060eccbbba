"""The codes of the warnings of a result, and what a warning does to a green answer about a spec.

CI reads only the exit status, so a warning beside HOLDS is lost. There is one rule: **a warning makes a green answer
UNKNOWN, unless it is a note.** Whoever calls `Diagnostic.note` must be able to say why it cannot make the answer wrong:

- It is about the run, and not about the spec: "no checkpoint in run.checkpoint: No space left on device".
- It is about something that the answer does not claim: a violation with ``quota=0``, beside "for all values from 1".
- Its cause has a place of its own in the verdict: a ``when`` block that is never entered makes that VACUOUS.

The outcome of each result ends with `earned`. Commands, sweeps, assertions and CI reports take it from there.
"""

import enum
from collections.abc import Iterable, Mapping
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic, first_doubt, with_code
from model.results.outcome import Outcome
from model.results.wording import format_values

HOW_TO_ALLOW_END: Final = "If a run may end in that state, say so with @m.terminal"


class ResultCode(enum.StrEnum):
    """What a search or a proof has noticed. The values appear in the JSON, so they never change.

    The warnings about the spec's own Python have a `MachineCode`.
    """

    # About the spec:
    HIDDEN_DEADLOCK = enum.auto()
    """Steps that go on for ever may hide a deadlock."""
    BLOCK_NEVER_ENTERED = enum.auto()
    IDLE_ACTION = enum.auto()
    """Some steps of an action change nothing."""
    COST_NOT_COUNTED = enum.auto()
    SPEC_FAILS = enum.auto()
    """The spec's function raises an unintended error at some parameters."""
    UNSELECTED_VIOLATION = enum.auto()
    """A property is violated that the user has not asked about."""

    # About what was covered:
    SCOPE_NOT_CHECKED = enum.auto()
    UNFINISHED = enum.auto()
    """A limit has ended an analysis that follows the search."""
    NOT_REPRODUCED = enum.auto()
    """The draws have found a fault that a plain check does not show."""
    SHRUNK_TABLE = enum.auto()
    """Each point of a sweep gives one number to a parameter that has one for each element by default."""
    NO_EFFECT = enum.auto()
    """The change that `diff` compares has no effect at these sizes."""
    OTHER_PARAMETERS = enum.auto()
    """Two things that are compared have different parameters."""

    # About the run:
    EARLIER_RELEASE = enum.auto()
    """A stored file belongs to the spec of an earlier release."""
    CHECKPOINT_NOT_WRITTEN = enum.auto()
    NATIVE_CODE = enum.auto()
    """The compiled code of the search, or its cache, has a problem that only costs time."""
    PARTIAL_CERTIFICATE = enum.auto()
    """The certificate covers less than the proof."""


def hidden_deadlocks(warnings: Iterable[Diagnostic]) -> list[Diagnostic]:
    """Return those of the ``warnings`` that are about a hidden deadlock."""
    return with_code(warnings, ResultCode.HIDDEN_DEADLOCK)


def at_values(warning: Diagnostic, values: Mapping[str, object]) -> Diagnostic:
    """Return a warning about one set of parameter ``values``, for an answer about several sets."""
    if not values:
        return warning
    details = {**warning.details, "values": dict(values)}
    return Diagnostic(warning.code, f"with {format_values(values)}, {warning}", is_doubt=warning.is_doubt, **details)


def earned(outcome: Outcome, warnings: Iterable[Diagnostic]) -> Outcome:
    """Return ``outcome``, or UNKNOWN if it is green and one of the ``warnings`` puts it in doubt."""
    return Outcome.UNKNOWN if outcome and first_doubt(warnings) is not None else outcome
