"""Kueue's admission, followed by kube-scheduler. Start reading at ``policy.py``, then ``admission.py``."""

from typing import TYPE_CHECKING

from reference.schedulers.kueue.policy import LEFT_OUT, POLICY, SUPPORTED_FEATURES, place, schedule

__all__ = ["SUPPORTED_FEATURES", "LEFT_OUT", "POLICY", "place", "schedule"]

if TYPE_CHECKING:  # deprecated names, which gangproof._aliases resolves
    KNOWS = SUPPORTED_FEATURES
