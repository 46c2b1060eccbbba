"""The profile of the coscheduling plugin."""

from gangproof.systems.profile import Profile

PROFILE = Profile(remedies="gangproof.systems.kubernetes.remedies:KubernetesRemedies")
