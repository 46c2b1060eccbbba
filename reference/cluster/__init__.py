"""Nodes, queues, gangs and placements, shared by the schedulers, the solver and the validator.

A gang is a group of pods that must be placed together. Amounts of resources are integers.

A topology domain, such as a rack, is a set of nodes that agree on some labels. Volcano describes its network as a tree
of HyperNodes. Each tier of that tree becomes one label, so the topology of every scheduler follows the same rule.

With the module `features`, a scheduler or the solver states which rules it supports, so that none is ignored silently.
"""

from reference.cluster.budgets import DisruptionBudget
from reference.cluster.cluster import Cluster, RunningPod
from reference.cluster.gang import NOBODY, Application, CompositeGroup, GangStyle, TaskGroup, User
from reference.cluster.neighbours import ALONE, HostPort, InterPodConstraints, PodAffinityTerm, SpreadConstraint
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
from reference.cluster.reasons import Caveat, Effect, Reason, ReasonCode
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
    "InterPodConstraints",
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
    "Effect",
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
