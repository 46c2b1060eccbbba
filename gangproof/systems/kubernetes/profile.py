"""The profile of kube-scheduler."""

from gangproof.analysis.profiles.profile import Profile
from gangproof.systems.kubernetes.arrivals import KubernetesArrivals
from gangproof.systems.kubernetes.dynamics import KubernetesScheduler
from gangproof.systems.kubernetes.freed_room import race_caveats
from gangproof.systems.kubernetes.rules import KubernetesRules

PROFILE = Profile(
    rules=KubernetesRules,
    remedies="gangproof.systems.kubernetes.remedies:KubernetesRemedies",
    arrivals=KubernetesArrivals,
    scheduler=KubernetesScheduler,
    decision_caveats=race_caveats,
)
