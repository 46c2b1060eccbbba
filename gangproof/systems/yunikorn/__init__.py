"""Apache YuniKorn."""

from gangproof.systems.profile import Profile

PROFILE = Profile(
    "yunikorn",
    "yunikorn-current",
    rules="gangproof.systems.yunikorn.rules:YuniKornRules",
    counting="gangproof.systems.yunikorn.counting:YuniKornCounting",
    remedies="gangproof.systems.yunikorn.remedies:YuniKornRemedies",
    arrivals="gangproof.systems.yunikorn.arrivals:YuniKornArrivals",
    scheduler="gangproof.systems.yunikorn.dynamics:YuniKornScheduler",
    releases="gangproof.systems.yunikorn.releases:RELEASES",
    caveats="gangproof.systems.yunikorn.volumes:reservation_caveats",
)
