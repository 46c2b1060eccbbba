"""The rule that the pods of one job have distinct nodes, as in Slurm.

It is written as an anti-affinity, so the solver, the validator and the reference schedulers need nothing new. The
packers support no other rule between pods, and recognise this one.
"""

from typing import Final

from reference.cluster.cluster import Cluster
from reference.cluster.features import repelling_terms
from reference.cluster.neighbours import ALONE, InterPodConstraints, PodAffinityTerm
from reference.cluster.node import Operator, Requirement

HOSTNAME: Final = "kubernetes.io/hostname"
_JOB: Final = "gangproof.dev/job"


def on_distinct_nodes(job: str) -> InterPodConstraints:
    """Return the rule for the pods of a job. The nodes need the label ``HOSTNAME``."""
    term = PodAffinityTerm(HOSTNAME, (Requirement(_JOB, Operator.IN, (job,)),))
    return InterPodConstraints(((_JOB, job),), anti_affinity=(term,))


def needs_distinct_nodes(pod: InterPodConstraints) -> bool:
    """Return whether this is a result of ``on_distinct_nodes``."""
    return len(pod.labels) == 1 and pod.labels[0][0] == _JOB and pod == on_distinct_nodes(pod.labels[0][1])


def has_only_distinct_nodes(cluster: Cluster) -> bool:
    """Return whether the waiting pods have this rule and no other, and it concerns only pods of their own gang."""
    rules = [rule for gang in cluster.applications for rule in {g.neighbours for g in gang.task_groups} - {ALONE}]
    if not rules or not all(map(needs_distinct_nodes, rules)) or len(set(rules)) < len(rules):
        return False
    return not repelling_terms(cluster) and all(node.labels.get(HOSTNAME) == node.name for node in cluster.nodes)
