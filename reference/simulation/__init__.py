"""Plays jobs on a virtual clock, to measure how long they wait under a scheduler. Start at `engine`.

The clock jumps from one event to the next: a job arrives or ends, a pod fails, a node comes or goes. After the events
of an instant, the scheduler runs until it changes nothing. On a node with 4 GPUs, for example::

    0 s      long arrives and needs 4 GPUs      it starts
    1 s      short arrives and needs 2 GPUs     it waits
    100 s    long ends                          short starts, after a wait of 99 s

The same input and seed give the same run, because the events of an instant have a total order. Each job and node has
its own random stream, so all policies see the same failures. The tests recompute the metrics from the log alone.
"""

from reference.simulation.engine import Run, simulate
from reference.simulation.metrics import Metrics
from reference.simulation.scheduler import OnlineScheduler
from reference.simulation.schedulers import make
from reference.simulation.settings import Settings
from reference.simulation.workload import Job, Workload

__all__ = ["Job", "Metrics", "OnlineScheduler", "Run", "Settings", "Workload", "make", "simulate"]
