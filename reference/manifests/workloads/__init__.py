"""The pods that controllers will create.

A manifest describes pods that do not exist yet, and each kind does so in its own way. An adapter turns one object into
``Workload``s of pod sets, which every queue system can read. For a RayJob, those are the head, each worker group and
the submitter. To add a kind, write a module and register it in ``ADAPTERS``.

A *pod set* is a number of pods made from one template. A *queue system* is the reader for one scheduler, such as Kueue
or Volcano, and makes gangs of the pod sets. base.py defines the types. ``SUPPORTING_KINDS`` lists the objects that
create no pods but affect them.
"""

import functools

from reference.manifests.core import attachments, device_claims, devices, mounts, storage
from reference.manifests.workloads import (
    app_wrapper,
    apps,
    job,
    jobset,
    kubeflow,
    leader_worker_set,
    ray,
    spark,
    train_job,
    volcano,
)
from reference.manifests.workloads.base import Adapter, GangRequest, PodSet, Workload
from reference.manifests.workloads.cron import scheduled

ADAPTERS: dict[tuple[str, str], Adapter] = {
    ("batch", "Job"): job.job,
    ("batch", "CronJob"): scheduled(job.job),
    ("apps", "Deployment"): apps.replicated,
    ("apps", "ReplicaSet"): apps.replicated,
    ("apps", "StatefulSet"): apps.replicated,
    ("batch.volcano.sh", "Job"): volcano.job,
    ("batch.volcano.sh", "CronJob"): scheduled(volcano.job),
    ("jobset.x-k8s.io", "JobSet"): jobset.job_set,
    ("leaderworkerset.x-k8s.io", "LeaderWorkerSet"): leader_worker_set.leader_worker_set,
    ("ray.io", "RayCluster"): ray.cluster,
    ("ray.io", "RayJob"): ray.job,
    ("ray.io", "RayCronJob"): scheduled(ray.job),
    ("ray.io", "RayService"): ray.service,
    ("sparkoperator.k8s.io", "SparkApplication"): spark.application,
    ("sparkoperator.k8s.io", "ScheduledSparkApplication"): scheduled(spark.application, "template", copies_labels=True),
    **{("kubeflow.org", kind): kubeflow.training_job for kind in kubeflow.REPLICA_SPECS},
    (train_job.GROUP, "TrainJob"): train_job.train_job,
}
"""Adapters by API group and kind. ``scheduled`` turns the adapter of a job into one for a CronJob's next run."""
# An AppWrapper holds objects of the other kinds, so its adapter needs the finished table.
ADAPTERS["workload.codeflare.dev", "AppWrapper"] = functools.partial(app_wrapper.app_wrapper, adapters=ADAPTERS)
SUPPORTING_KINDS = (
    ("node.k8s.io", "RuntimeClass"),
    ("", "LimitRange"),
    devices.DEVICE_CLASS,
    devices.RESOURCE_SLICE,
    devices.TAINT_RULE,
    device_claims.RESOURCE_CLAIM,
    device_claims.CLAIM_TEMPLATE,
    mounts.CLAIM,
    storage.VOLUME,
    storage.STORAGE_CLASS,
    storage.CSI_DRIVER,
    storage.CSI_NODE,
    storage.STORAGE_CAPACITY,
    attachments.ATTACHMENT,
    (train_job.GROUP, "TrainingRuntime"),
    (train_job.GROUP, "ClusterTrainingRuntime"),
)
"""The API group and kind of the objects that pods and workloads depend on. The core group is the empty string.

They are read along with the workloads, and looked up when needed: a LimitRange for default requests, for example, or a
TrainingRuntime for the pod templates of a TrainJob.
"""

__all__ = ["ADAPTERS", "SUPPORTING_KINDS", "Adapter", "GangRequest", "PodSet", "Workload"]
