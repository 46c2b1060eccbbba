"""The JSON of ``explain-pending``."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from gangproof.render.answers.placement import (
    PendingJson,
    pending_json,
)
from gangproof.render.answers.views import At, View, each
from reference.cluster import Assignment

if TYPE_CHECKING:
    from gangproof.analysis.diagnosis import Diagnosis
    from solver_placement.explain import Explanation


def _reason(diagnosis: Diagnosis) -> PendingJson:
    return pending_json(diagnosis.gang, diagnosis.reason)


def _modelled_code(diagnosis: Diagnosis) -> str:
    return diagnosis.cause.code.value


def _assignments(found: Explanation) -> Sequence[Assignment]:
    return () if found.placement is None else found.placement.assignments


# These two differ only in their annotations, which give the types in the schema.
def _counts(pairs: Iterable[tuple[str, int]]) -> dict[str, int]:
    return dict(pairs)


def _messages(pairs: Iterable[tuple[str, str]]) -> dict[str, str]:
    return dict(pairs)


_DIAGNOSIS = View(
    "Diagnosis",
    """The present cause of a pending gang, and whether waiting helps. message is the real scheduler's.
    depends_on_order is true if it starts in some orders of events only. after_timeouts are the gangs whose timeout
    must pass first. holders have most of what it lacks. is_sampled is true if only some orders were tried:
    the outlook is then unknown, and likely is that of the orders_tried.
    provided has the conditions under which it is proved to start.
    may_start_now is true if a race, or something that is not modelled, may start it now after all.
    If code is unsupported, modelled_code has the cause in the model.""",
    _reason,
    "outlook advice message bound minimum depends_on_order after_timeouts holders is_sampled owner",
    "likely orders_tried provided",
    modelled_code=_modelled_code,
    may_start_now="status.is_open",
)
_CONSTRAINT = View("Constraint", "A constraint that blocks a gang.", "kind where what text")
_CORRECTION = View(
    "Correction",
    "A minimal set of changes, and the placement that it allows.",
    "steps",
    constraints=each("constraints", _CONSTRAINT),
    placements="placement.assignments",
)
_EXPLANATION = View(
    "Explanation",
    "",
    "gang status minimal complete in_time questions seconds",
    blocking=each("blocking", _CONSTRAINT),
    other_blocking=each("other_blocking", each("", _CONSTRAINT)),
    corrections=each("corrections", _CORRECTION),
    placements=_assignments,
)
PENDING = View(
    "PendingAnswer",
    """Why gangs are pending under the policy in after. The optional keys are present if a GANG is given.
    blocking is a minimal set of constraints that block it, and other_blocking are further such sets.
    last_reported has the real scheduler's last message about each admitted gang that has one.
    doubts has the pending gangs that may start now after all, with the reason.""",
    At("explanation", _EXPLANATION),
    "caveats warnings release owner samples doubts",
    after="policy",
    pending=each("pending", _DIAGNOSIS),
    admitted="starting",
    to_launch=At("to_launch", _counts),
    last_reported=At("last_reported", _messages),
)
