"""kube-scheduler with the PodGroups of Kubernetes."""
