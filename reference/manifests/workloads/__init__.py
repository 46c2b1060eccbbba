"""One adapter per workload kind. To add a kind, write a module and register it in ``ADAPTERS``."""

from reference.manifests.workloads import apps, job, ray, volcano
from reference.manifests.workloads.base import Adapter, GangRequest, PodSet, Workload

ADAPTERS: dict[tuple[str, str], Adapter] = {
    ("batch", "Job"): job.job,
    ("batch", "CronJob"): job.cron_job,
    ("apps", "Deployment"): apps.replicated,
    ("apps", "ReplicaSet"): apps.replicated,
    ("apps", "StatefulSet"): apps.replicated,
    ("batch.volcano.sh", "Job"): volcano.job,
    ("ray.io", "RayCluster"): ray.cluster,
}
"""Adapters by API group and kind."""
SUPPORTING_KINDS = (("node.k8s.io", "RuntimeClass"),)
"""The kinds that adapters and admission look up."""

__all__ = ["ADAPTERS", "SUPPORTING_KINDS", "Adapter", "GangRequest", "PodSet", "Workload"]
