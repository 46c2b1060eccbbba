"""The profile of the coscheduling plugin."""

from gangproof.analysis.profiles.profile import Profile

PROFILE = Profile(remedies="gangproof.systems.kubernetes.remedies:KubernetesRemedies")
