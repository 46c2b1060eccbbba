"""The coscheduling plugin of scheduler-plugins. It has no reference scheduler."""

from gangproof.systems.profile import Profile

PROFILE = Profile(
    "coscheduling", "kubernetes", is_stand_in=True, remedies="gangproof.systems.kubernetes.remedies:KubernetesRemedies"
)
