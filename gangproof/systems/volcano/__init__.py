"""Volcano."""

from gangproof.systems.profile import Profile

PROFILE = Profile(
    "volcano",
    "volcano",
    rules="gangproof.systems.volcano.rules:VolcanoRules",
    remedies="gangproof.systems.volcano.remedies:VolcanoRemedies",
    arrivals="gangproof.systems.volcano.arrivals:VolcanoArrivals",
    scheduler="gangproof.systems.volcano.dynamics:VolcanoScheduler",
    loop_changes="gangproof.systems.volcano.loop_changes:loop_changes",
    releases="gangproof.systems.volcano.releases:RELEASES",
)
