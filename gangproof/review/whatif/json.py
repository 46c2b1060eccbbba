"""The JSON of ``what-if``."""

from collections.abc import Sequence
from dataclasses import dataclass

from gangproof.analysis.diagnosis import Diagnosis
from gangproof.output.json_views import DIAGNOSTICS, At, View, each
from gangproof.placements.compare.stranding_json import ADVISED_PLAN
from gangproof.placements.json import MOVE
from gangproof.placements.wording.placement import VALIDATION_KEY
from gangproof.review.change import Change
from gangproof.review.whatif.record import GangAnswer, WhatIfRecord
from gangproof.review.whatif.timing import StartTime
from reference.cluster import ReasonCode


@dataclass(frozen=True, slots=True)
class UsedDuration:
    """The seconds that a workload takes in all. source is file, finished_jobs or deadline."""

    workload: str
    shortest: int
    longest: int
    source: str


def _durations(time: StartTime) -> list[UsedDuration]:
    return [UsedDuration(name, own.shortest, own.longest, own.source) for name, own in time.durations]


def _reason(diagnosis: Diagnosis) -> str:
    return str(diagnosis.reason)


def _code(answer: GangAnswer) -> ReasonCode | None:
    return answer.diagnosis.reason.code if answer.diagnosis else None


def _changes(result: WhatIfRecord) -> Sequence[Change]:
    return (*result.comparison.effects, *result.comparison.settings) if result.comparison else ()


_PENDING = View(
    "Pending",
    "Why a gang does not start now.",
    "outlook advice depends_on_order after_timeouts likely orders_tried provided",
    reason=_reason,
)
_START = View(
    "StartTime",
    "Seconds after the snapshot, if all work takes its shortest or its longest duration and no new gang arrives.",
    "earliest latest assumed_running",
    durations=_durations,
)
_MOVES = View(
    "Moves",
    "The fewest pods to move so that the gang fits. restarts and lost are the workloads that this restarts or fails.",
    "fits is_proved restarts lost may_be_lost",
    moves=each("moves", MOVE),
)
_GANG = View(
    "GangAnswer",
    "A submitted or named gang. starts means that it runs or has finished, or starts with nothing else happening.",
    "gang owner starts has_finished nodes evicts waits_for",
    code=_code,
    pending=At("diagnosis", _PENDING),
    start_time=At("start_time", _START),
    moves=At("moves", _MOVES),
    advised_plan=At("advised_plan", ADVISED_PLAN),
)
WHAT_IF = View(
    "WhatIfAnswer",
    "What follows from the supposed changes. changes compares the reviews before and after, if the cluster changes.",
    "supposed policy delays requeued lost may_be_lost refusing_budgets delaying_budgets unanswered caveats warnings "
    "release owners loops",
    DIAGNOSTICS,
    VALIDATION_KEY,
    gangs=each("gangs", _GANG),
    changes=_changes,
)
