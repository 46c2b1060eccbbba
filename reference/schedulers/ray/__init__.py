"""Ray's autoscaler v2, releases 2.60 and 2.48. Start at `scheduler` for one decision, and `autoscaler` for the loop.

`node` states how a node is filled and scored, and `candidates` computes the same answer incrementally. Arithmetic uses
doubles where Ray does, because its answer depends on them; ``EXACT`` shows where rounding alone decides. Requests and
scripts are JSON, so the same input can be run on the real Ray.
"""

from reference.schedulers.ray.arithmetic import DOUBLES, EXACT, Arithmetic
from reference.schedulers.ray.autoscaler import Autoscaler, Loop
from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.instance_manager.config import AutoscalingConfig, ReconcileConfig
from reference.schedulers.ray.node import NodeStatus, SchedulingNode, Source, TerminationCause
from reference.schedulers.ray.read import load, load_files, read_problem
from reference.schedulers.ray.reply import SchedulingReply, reply_json
from reference.schedulers.ray.request import (
    GangResourceRequest,
    Instance,
    InstanceStatus,
    LabelConstraint,
    NodeKind,
    NodeTypeConfig,
    Operator,
    ResourceRequest,
    SchedulingRequest,
    Strategy,
)
from reference.schedulers.ray.scheduler import ResourceDemandScheduler, schedule

__all__ = [
    "DOUBLES",
    "EXACT",
    "Arithmetic",
    "Autoscaler",
    "AutoscalingConfig",
    "Edition",
    "GangResourceRequest",
    "Instance",
    "InstanceStatus",
    "LabelConstraint",
    "Loop",
    "NodeKind",
    "NodeStatus",
    "NodeTypeConfig",
    "Operator",
    "ReconcileConfig",
    "ResourceDemandScheduler",
    "ResourceRequest",
    "SchedulingNode",
    "SchedulingReply",
    "SchedulingRequest",
    "Source",
    "Strategy",
    "TerminationCause",
    "load",
    "load_files",
    "read_problem",
    "reply_json",
    "schedule",
]
