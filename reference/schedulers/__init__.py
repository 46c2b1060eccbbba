"""The reference schedulers. ``reference.framework.registry`` lists them by name.

``ray`` is not a policy: an autoscaler decides which nodes to launch, not where pods go.
"""

from typing import Final

from reference.cluster import Cluster
from reference.cluster.features import refuse
from reference.framework.registry import get_policy
from reference.framework.result import ScheduleResult

POLICIES: Final = ("yunikorn", "yunikorn-current", "volcano", "kubernetes")
"""The policies that are bound to a spec."""


def schedule(cluster: Cluster, policy: str = "yunikorn", **options: object) -> ScheduleResult:
    """Run ``policy`` on ``cluster`` until nothing more can be placed.

    Raises InputError for an unknown policy, a bad option or an unsupported rule. ``Policy.run`` drops such rules.
    """
    chosen = get_policy(policy)
    refuse(cluster, chosen.supported_on(cluster, options), policy)
    return chosen.schedule(cluster, **options)
