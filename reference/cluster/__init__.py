"""Nodes, queues, gangs and placements: the vocabulary that schedulers, solver and judge share."""

from reference.cluster.cluster import Cluster, DisruptionBudget, RunningPod
from reference.cluster.gang import NOBODY, Application, CompositeGroup, GangStyle, TaskGroup, User
from reference.cluster.neighbours import ALONE, HostPort, Neighbours, PodAffinityTerm, SpreadConstraint
from reference.cluster.node import (
    ANYWHERE,
    Constraints,
    Node,
    Operator,
    Requirement,
    Taint,
    TaintEffect,
    Toleration,
)
from reference.cluster.node_type import NodeType
from reference.cluster.placement import Assignment, Eviction, EvictionRule, Move, Placement
from reference.cluster.queue import Limit, Queue, QueueTree, SortPolicy
from reference.cluster.reasons import Caveat, Reason, ReasonCode
from reference.cluster.resources import MEMORY, NOTHING, PODS, VCORE, Resources, total
from reference.cluster.settings import Settings
from reference.cluster.status import GangState, GangStatus
from reference.cluster.topology import Topology, TopologyConstraint

__all__ = [
    "ALONE",
    "ANYWHERE",
    "MEMORY",
    "NOTHING",
    "PODS",
    "VCORE",
    "Application",
    "Assignment",
    "Cluster",
    "CompositeGroup",
    "Constraints",
    "GangStyle",
    "Move",
    "Limit",
    "User",
    "NOBODY",
    "Neighbours",
    "Node",
    "NodeType",
    "Operator",
    "Placement",
    "PodAffinityTerm",
    "Queue",
    "QueueTree",
    "Requirement",
    "Resources",
    "RunningPod",
    "SortPolicy",
    "SpreadConstraint",
    "Taint",
    "TaintEffect",
    "TaskGroup",
    "Toleration",
    "Topology",
    "TopologyConstraint",
    "Caveat",
    "DisruptionBudget",
    "Eviction",
    "EvictionRule",
    "GangState",
    "GangStatus",
    "HostPort",
    "Reason",
    "ReasonCode",
    "Settings",
    "total",
]
