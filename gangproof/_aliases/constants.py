"""Released constants that the current code does not name."""

from typing import Final

KUEUE: Final = "kueue"
MOST_ATOMS: Final = 200
MOST_POSSIBLE: Final = 63
NEVER_PREEMPTED: Final = 2**31
Want = list[tuple[str, int]]

# The subjects of caveats
POD_LOSS: Final = "pod loss"
LEAKED_GROUP: Final = "leaked PodGroup"
EVICTION_OUTCOME: Final = "eviction outcome"
DELETED_PLACEHOLDERS: Final = "deleted placeholders"
ABANDONED: Final = "abandoned Workload"

# YuniKorn
APPLICATION_LABELS: Final = ("yunikorn.apache.org/app-id", "spark-app-selector", "applicationId")
PLACEHOLDER: Final = "internal.yunikorn.apache.org/placeholder"
QUEUE_LABELS: Final = ("yunikorn.apache.org/queue", "queue")
SCHEDULER: Final = "yunikorn"
TASK_GROUP_NAME: Final = "yunikorn.apache.org/task-group-name"

# Volcano
JOB_GROUP: Final = "batch.volcano.sh"
JOB_NAME: Final = "volcano.sh/job-name"
TIER_LABEL: Final = "topology.volcano.sh/tier-"
VOLCANO_JOB: Final = (JOB_GROUP, "Job")

# KAI
KAI_QUEUE: Final = "kai.scheduler/queue"
TOPOLOGY_GROUP: Final = "kai.scheduler"

# Kueue
PREFERRED: Final = "kueue.x-k8s.io/podset-preferred-topology"
REQUIRED: Final = "kueue.x-k8s.io/podset-required-topology"

# KubeRay
CLUSTER: Final = "ray.io/cluster"
GROUP: Final = "ray.io"
HEAD: Final = "headgroup"
PRIORITY: Final = "ray.io/priority-class-name"
WORKER_GROUP: Final = "ray.io/group"
