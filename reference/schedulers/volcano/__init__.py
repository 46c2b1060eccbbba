"""Volcano's scheduler as of August 2026, and two earlier designs (``Edition``). Start at `scheduler` and `session`.

Upstream copies the state for each session. Here statements change the state in place, so the tests can check that a
discarded statement leaves no trace. Plugins use exact fractions where upstream uses floats. ``Session.best_of`` is the
rule for choosing a node, and `index` computes the same answer incrementally.
"""

from reference.schedulers.volcano.api import (
    ROOT,
    HyperNode,
    Job,
    JobSpec,
    NetworkTopology,
    PodGroupPhase,
    Queue,
    Task,
    TaskSpec,
    TaskStatus,
    TopologyMode,
)
from reference.schedulers.volcano.batch import SUPPORTED_FEATURES, schedule
from reference.schedulers.volcano.options import Configuration, Edition, Options, PluginOption, Point, tiers
from reference.schedulers.volcano.scheduler import EventName, Record, Scheduler
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import Statement, Step, StepKind
from reference.schedulers.volcano.ties import Ties

__all__ = [
    "SUPPORTED_FEATURES",
    "ROOT",
    "Configuration",
    "Edition",
    "EventName",
    "HyperNode",
    "Job",
    "JobSpec",
    "NetworkTopology",
    "Options",
    "PluginOption",
    "PodGroupPhase",
    "Point",
    "Queue",
    "Record",
    "Scheduler",
    "Session",
    "Statement",
    "Step",
    "StepKind",
    "Task",
    "TaskSpec",
    "TaskStatus",
    "Ties",
    "TopologyMode",
    "schedule",
    "tiers",
]
