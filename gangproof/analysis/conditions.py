"""The named assumptions under which a gang is proved to start."""

import enum
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final


class ConditionCode(enum.Enum):
    """What is assumed. The values are part of the JSON output."""

    EVICTIONS_END = "evictions_end"
    EVICTED_JOBS_END = "evicted_jobs_end"
    RAYJOBS_DELETED = "rayjobs_deleted"
    BEFORE_TIMEOUT = "before_timeout"
    PLACEMENT_GROUPS_END = "placement_groups_end"
    EMPTY_GROUPS_FINISH = "empty_groups_finish"
    POLICY_ADMITS = "policy_admits"


@dataclass(frozen=True, slots=True)
class Condition:
    """An assumption of a proof. ``text`` completes "It starts, provided that"."""

    code: ConditionCode
    text: str


EVICTIONS_END: Final = Condition(ConditionCode.EVICTIONS_END, "workloads do not evict each other forever")
EVICTED_JOBS_END: Final = Condition(ConditionCode.EVICTED_JOBS_END, "every evicted job later finishes or fails")
RAYJOBS_DELETED: Final = Condition(ConditionCode.RAYJOBS_DELETED, "finished RayJobs are deleted")
EMPTY_GROUPS_FINISH: Final = Condition(
    ConditionCode.EMPTY_GROUPS_FINISH, "each PodGroup that lacks its pods gets them and finishes"
)
PLACEMENT_GROUPS_END: Final = Condition(
    ConditionCode.PLACEMENT_GROUPS_END, "a placement group that reserves what it needs can finish without it"
)


def provided_that(conditions: Sequence[Condition]) -> str:
    """Return the conditions as one clause."""
    *others, last = (each.text for each in conditions)
    return f"provided that {', '.join(others)}, and {last}" if others else f"provided that {last}"
