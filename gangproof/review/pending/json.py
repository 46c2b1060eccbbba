"""The JSON of ``explain-pending``.

Each `View` below is one JSON object, and lists its keys in the order in which they are written. The same declaration
gives the schema, which takes the type of a key from the annotation of its attribute or function. Start at `PENDING`:

    PendingAnswer        the whole answer
      pending            a Diagnosis for each gang that waits: its cause, and whether waiting helps
      gang, blocking...  the keys of an Explanation, if the user asked about one gang
        blocking         the Constraints that keep it out
        corrections      the Corrections that would let it in
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from gangproof.output.json_views import DIAGNOSTICS, At, Key, View, each
from gangproof.placements.json import PendingJson, pending_json
from gangproof.placements.wording.placement import VALIDATION_KEY
from reference.cluster import Assignment

if TYPE_CHECKING:
    from gangproof.analysis.diagnosis import Diagnosis
    from solver_placement.explain import Explanation


def _cause_keys(diagnosis: Diagnosis) -> PendingJson:
    """Return ``gang``, ``reason``, ``code`` and ``details``, which every command writes for a pending gang."""
    return pending_json(diagnosis.gang, diagnosis.reason)


def _modelled_code(diagnosis: Diagnosis) -> str:
    return diagnosis.cause.code.value


def _placements_if_it_fits(explanation: Explanation) -> Sequence[Assignment]:
    if explanation.placement is None:
        return ()
    return explanation.placement.assignments


# Plain ``dict`` would write the same, but the schema needs the types of the values.
def _counts_by_name(pairs: Iterable[tuple[str, int]]) -> dict[str, int]:
    return dict(pairs)


def _messages_by_name(pairs: Iterable[tuple[str, str]]) -> dict[str, str]:
    return dict(pairs)


_DIAGNOSIS_KEYS = (
    _cause_keys,
    Key("outlook", "Whether waiting helps."),
    Key("advice", "The outlook in words, with what to do."),
    Key("message", "What the real scheduler has reported about the gang."),
    Key("bound", "How many of its pods have a node."),
    Key("minimum", "How many of its pods must run."),
    Key("depends_on_order", "True if it starts in some orders of events only."),
    Key("after_timeouts", "The gangs whose timeout must pass first."),
    Key("holders", "The workloads that have most of what it lacks."),
    Key("is_sampled", "True if only some orders of events were tried. The outlook is then unknown."),
    Key("owner", "The Job or other object that the user created."),
    Key("likely", "The outlook in the orders that were tried, if those were not all."),
    Key("orders_tried", "How many orders likely rests on."),
    Key("provided", "The conditions under which it is proved to start."),
    Key("modelled_code", "The cause in the model, which differs from code if that is unsupported.", _modelled_code),
    Key("may_start_now", "True if a race, or something that is not modelled, may start it now.", "status.is_open"),
)
_DIAGNOSIS = View("Diagnosis", "The present cause of a pending gang, and whether waiting helps.", *_DIAGNOSIS_KEYS)

_CONSTRAINT = View(
    "Constraint",
    "A constraint that blocks a gang.",
    Key("kind", "The kind of rule."),
    Key("where", "Its queue, task group, composite or gang. Empty for a rule of the nodes."),
    Key("what", "The resource, label, taint or topology keys."),
    Key("text", "The rule in words."),
)

_CORRECTION = View(
    "Correction",
    "A minimal set of changes, and the placement that it allows.",
    Key("steps", "The changes in words, one for each constraint."),
    Key("constraints", "The constraints to lift.", each("constraints", _CONSTRAINT)),
    Key("placements", "Where the gang's pods go afterwards.", "placement.assignments"),
)

_CONSTRAINT_SET = each("", _CONSTRAINT)  # the empty path is the sequence itself
_EXPLANATION_KEYS = (
    Key("gang", "The gang that was asked about."),
    Key("status", "Whether it fits."),
    Key("minimal", "True if each set of constraints is proved minimal."),
    Key("complete", "True if all such sets are listed."),
    Key("in_time", "True if the time limit cut nothing short."),
    Key("questions", "How many sets of constraints were decided."),
    Key("seconds", "How long that took."),
    Key("blocking", "A minimal set of constraints that block the gang.", each("blocking", _CONSTRAINT)),
    Key("other_blocking", "Further such sets.", each("other_blocking", _CONSTRAINT_SET)),
    Key("corrections", "The ways to make it fit, the smallest first.", each("corrections", _CORRECTION)),
    Key("placements", "Where its pods go, if it fits.", _placements_if_it_fits),
)
_EXPLANATION = View("Explanation", "Why one gang is pending.", *_EXPLANATION_KEYS)

_PENDING_KEYS = (
    At("explanation", _EXPLANATION),  # it has no key of its own, so its keys join these
    Key("caveats", "What is not known or not modelled, and could change an answer."),
    Key("warnings", "What was assumed or skipped while reading the input."),
    DIAGNOSTICS,
    VALIDATION_KEY,
    Key("release", "The running and the modelled release of the scheduler."),
    Key("owner", "The owner of the gang that was asked about."),
    Key("samples", "The sample runs of the pools with a gang that is undecided."),
    Key("loops", "The eviction loops that some run enters."),
    Key("doubts", "The pending gangs that may start now after all, with the reason."),
    Key("after", "The policy under which the gangs are pending.", "policy"),
    Key("pending", "The gangs that do not start now, or may not.", each("pending", _DIAGNOSIS)),
    Key("admitted", "The gangs that start with nothing else happening.", "starting"),
    Key("to_launch", "How many nodes of each type Ray's autoscaler launches.", At("to_launch", _counts_by_name)),
    Key(
        "last_reported",
        "The real scheduler's last message about each admitted gang that has one.",
        At("last_reported", _messages_by_name),
    ),
)
PENDING = View(
    "PendingAnswer", "Why gangs are pending. The optional keys are present if a GANG is given.", *_PENDING_KEYS
)
