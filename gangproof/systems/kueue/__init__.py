"""Kueue, which admits by quota, and kube-scheduler, which then places the pods one by one."""
