"""PodGroups and quotas of kube-scheduler and its coscheduling plugin."""
