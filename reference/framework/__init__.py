"""The parts that all schedulers share: the policy registry, node accounting, filters and scores."""

from reference.framework.policy import Policy, PolicyLike, PolicyRun
from reference.framework.registry import get_policy, policy_names, register

__all__ = ["Policy", "PolicyLike", "PolicyRun", "get_policy", "policy_names", "register"]
