"""Kueue's admission, followed by kube-scheduler. Start reading at ``policy.py``, then ``admission.py``."""

from reference.schedulers.kueue.policy import KNOWS, LEFT_OUT, POLICY, place, schedule

__all__ = ["KNOWS", "LEFT_OUT", "POLICY", "place", "schedule"]
