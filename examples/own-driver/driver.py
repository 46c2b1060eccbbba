"""Connects scheduler.py to the spec `gang`."""

from scheduler import Generous, Scheduler


class Driver:
    """The scheduler allocates. Everything else is up to its environment."""

    inputs = ("submit", "replace", "finish", "timeout")
    urgent = ("allocate",)
    scheduler_class = Scheduler

    def __init__(self, size, nodes, capacity, quota):
        self.size = size
        self.scheduler = self.scheduler_class({f"node{n + 1}": capacity for n in range(nodes)}, quota)

    def perform(self, action, app, node=None):
        if action == "submit":
            self.scheduler.add(app, self.size)
        elif action in ("finish", "timeout"):
            self.scheduler.remove(app)
        return [("allocate", gang, node) for gang, node in self.scheduler.cycle()]

    def observed(self):
        slots = self.scheduler.slots
        return {f"state[{app}]": "RUNNING" if len(slots[app]) == self.size else "PENDING" for app in slots}


class OverQuota(Driver):
    """Drives the scheduler that miscounts its quota."""

    scheduler_class = Generous


class LostWakeUp(Driver):
    """Bug: no cycle follows a timeout."""

    def perform(self, action, app, node=None):
        return self.scheduler.remove(app) if action == "timeout" else super().perform(action, app, node)
