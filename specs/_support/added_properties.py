"""The properties that each design.py has gained since its first release, 0.3.0.

A user's variation of that release cannot know them, so it is not VACUOUS if it leaves one of them untested.
"""

from __future__ import annotations

from typing import Final

ADDED_PROPERTIES: Final = {
    "kubernetes": ("gangs_run_and_leave_whole",),
    "predicate_cache": ("no_job_that_fits_is_given_up",),
    "ray": (
        "a_busy_cluster_shrinks",
        "inputs_are_current",
        "launches_are_counted",
        "*_is_left_as_published",  # 0.3.0 had these, but later releases have let variations leave them untested
    ),
    "volcano": ("a_ready_job_ends_its_turn",),
    "yunikorn": (
        "asks_that_fit_are_scheduled",
        "gangs_start_whole",
        "placeholders_can_be_replaced",
        "same_node_is_tried",
        "timers_can_expire",
    ),
}
"""Names or `fnmatch` patterns, by the design's folder."""
