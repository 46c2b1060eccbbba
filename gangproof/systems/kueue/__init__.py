"""Kueue."""

from gangproof.systems.profile import Profile

PROFILE = Profile(
    "kueue",
    "kueue",
    remedies="gangproof.systems.kueue.remedies:KueueRemedies",
    arrivals="gangproof.systems.kueue.arrivals:KueueArrivals",
    scheduler="gangproof.systems.kueue.dynamics:KueueScheduler",
)
