"""The result type of the reference schedulers, which ``reference.framework.result`` defines."""

from reference.framework.result import LogEntry, ScheduleResult

__all__ = ["LogEntry", "ScheduleResult"]
