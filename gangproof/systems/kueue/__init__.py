"""Kueue, which admits by quota, and kube-scheduler, which then places the pods one by one."""

from gangproof.systems.profile import Profile

PROFILE = Profile(
    "kueue",
    "kueue",
    rules="gangproof.systems.kueue.rules:KueueRules",
    remedies="gangproof.systems.kueue.remedies:KueueRemedies",
    arrivals="gangproof.systems.kueue.arrivals:KueueArrivals",
    scheduler="gangproof.systems.kueue.dynamics:KueueScheduler",
    counting="gangproof.systems.kueue.suspects:KueueCounting",
    loop_changes="gangproof.systems.kueue.loop_changes:loop_changes",
    releases="gangproof.systems.kueue.releases:RELEASES",
    decision_caveats="gangproof.systems.kubernetes.freed_room:race_caveats",
)
