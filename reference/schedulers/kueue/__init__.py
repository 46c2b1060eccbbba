"""Kueue's admission, followed by kube-scheduler. Start reading at ``policy.py``, then ``admission.py``."""

from reference.schedulers.kueue.policy import LEFT_OUT, POLICY, SUPPORTED_FEATURES, place, schedule

__all__ = ["SUPPORTED_FEATURES", "LEFT_OUT", "POLICY", "place", "schedule"]
