"""Ray. Its autoscaler launches nodes, and kube-scheduler places the pods of a RayCluster."""

from gangproof.systems.profile import Profile

PROFILE = Profile("ray", "kubernetes", releases="gangproof.systems.ray.releases:RELEASES")
