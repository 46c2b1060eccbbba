"""kube-scheduler's entry in the policy registry."""

from __future__ import annotations

from reference.framework import Policy
from reference.schedulers.kubernetes.batch import KNOWS, schedule

POLICY = Policy(
    "kubernetes", schedule, KNOWS, simulator="reference.simulation.schedulers.kubernetes:KubernetesScheduler"
)
