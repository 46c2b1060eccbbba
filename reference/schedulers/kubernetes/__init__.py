"""kube-scheduler with the PodGroup scheduling cycle. Start at `scheduler`, then `algorithm`.

`snapshot` keeps a journal, so rolling back a tried gang, domain or preemption is exact and cheap. `findnode` tries
every node. `index` gives the same answer incrementally, except where other pods matter.
"""

from reference.schedulers.kubernetes.api import (
    Pod,
    PodGroup,
    PodSpec,
)
from reference.schedulers.kubernetes.scheduler import Scheduler

__all__ = ["Pod", "PodGroup", "PodSpec", "Scheduler"]
