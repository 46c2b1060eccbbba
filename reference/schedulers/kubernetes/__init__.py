"""kube-scheduler with the PodGroup scheduling cycle. Start at `scheduler`, then `algorithm`.

`snapshot` keeps a journal, so rolling back a tried gang, domain or preemption is exact and cheap. `findnode` tries
every node. `index` gives the same answer incrementally, except where other pods matter.
"""

from reference.cluster.neighbours import PodAffinityTerm
from reference.cluster.settings.kubernetes import ScoringStrategy
from reference.schedulers.kubernetes.algorithm import Code, Result, placement_feasible
from reference.schedulers.kubernetes.api import (
    CompositePodGroup,
    Condition,
    DisruptionMode,
    Pod,
    PodAffinity,
    PodGroup,
    PodSpec,
    PreemptionPolicy,
    PreferredSchedulingTerm,
    Reason,
    TopologySpreadConstraint,
    WeightedPodAffinityTerm,
    WhenUnsatisfiable,
)
from reference.schedulers.kubernetes.batch import SUPPORTED_FEATURES, schedule
from reference.schedulers.kubernetes.events import EventName, Outcome, Record
from reference.schedulers.kubernetes.groups import Phase, TrackedPod
from reference.schedulers.kubernetes.options import DEFAULT_WEIGHTS, Edition, Options, Plugin
from reference.schedulers.kubernetes.queue import Place
from reference.schedulers.kubernetes.scheduler import Scheduler

__all__ = [
    "DEFAULT_WEIGHTS",
    "SUPPORTED_FEATURES",
    "Code",
    "CompositePodGroup",
    "Condition",
    "DisruptionMode",
    "Edition",
    "EventName",
    "Options",
    "Outcome",
    "Phase",
    "Place",
    "Plugin",
    "Pod",
    "PodAffinity",
    "PodAffinityTerm",
    "PodGroup",
    "PodSpec",
    "PreemptionPolicy",
    "PreferredSchedulingTerm",
    "Reason",
    "Record",
    "Result",
    "Scheduler",
    "ScoringStrategy",
    "TopologySpreadConstraint",
    "TrackedPod",
    "WeightedPodAffinityTerm",
    "WhenUnsatisfiable",
    "placement_feasible",
    "schedule",
]
