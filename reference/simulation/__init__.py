"""Discrete-event simulation of arrivals, failures and autoscaling over any scheduler. Start at `engine`.

Events at one instant have a total order. Each gang and node has its own random stream, so policies see identical
random failures. The tests recompute the metrics from the log alone.
"""

from reference.simulation.engine import Run, simulate
from reference.simulation.metrics import Metrics
from reference.simulation.scheduler import OnlineScheduler
from reference.simulation.schedulers import make
from reference.simulation.settings import Settings
from reference.simulation.workload import Job, Workload

__all__ = ["Job", "Metrics", "OnlineScheduler", "Run", "Settings", "Workload", "make", "simulate"]
