"""Ray. Its autoscaler launches nodes, and kube-scheduler places the pods of a RayCluster."""
