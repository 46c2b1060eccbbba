"""kube-scheduler's entry in the policy registry."""

from reference.framework import Policy
from reference.schedulers.kubernetes.batch import SUPPORTED_FEATURES, schedule

POLICY = Policy(
    "kubernetes",
    schedule,
    SUPPORTED_FEATURES,
    simulator="reference.simulation.schedulers.kubernetes:KubernetesScheduler",
    accepts=("below_minimum", "pending_preemptor", "never_retried"),
)
