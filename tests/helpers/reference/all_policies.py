"""Every registered policy as a function from a cluster to a placement, and the features of the real schedulers."""

import functools
from typing import Final

from reference.cluster import Cluster, Placement
from reference.framework.registry import get_policy, policy_names
from reference.schedulers import POLICIES


def _place(policy: str, cluster: Cluster) -> Placement:
    return get_policy(policy).schedule(cluster).placement


ALL_POLICIES: Final = {name: functools.partial(_place, name) for name in policy_names()}
SUPPORTED_FEATURES: Final = {name: get_policy(name).features for name in POLICIES}
