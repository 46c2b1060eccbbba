"""The schedule with the least mean completion time, when all arrivals and durations are known and nothing is preempted.

`problem` states the jobs as tasks on bins, `search` improves the best baseline, `bounds` and `prices` prove a lower
bound, and `branching` and `exact` close the gap on small traces. `replay` validates the schedule and plays it in a
simulation.
"""

from solver_placement.over_time.replay import PlannedScheduler, Schedule, Start, violations
from solver_placement.over_time.solve import BestSchedule, best_schedule

__all__ = ["BestSchedule", "PlannedScheduler", "Schedule", "Start", "best_schedule", "violations"]
