"""Kueue's admission, followed by kube-scheduler. Start reading at ``policy.py``, then ``admission.py``."""
