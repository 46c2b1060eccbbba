"""The profile of YuniKorn."""

from gangproof.analysis.profiles.profile import Profile
from gangproof.systems.yunikorn.arrivals import YuniKornArrivals
from gangproof.systems.yunikorn.counting import YuniKornCounting
from gangproof.systems.yunikorn.dynamics import YuniKornScheduler
from gangproof.systems.yunikorn.rules import YuniKornRules
from gangproof.systems.yunikorn.volumes import reservation_caveats

PROFILE = Profile(
    rules=YuniKornRules,
    counting=YuniKornCounting,
    remedies="gangproof.systems.yunikorn.remedies:YuniKornRemedies",
    arrivals=YuniKornArrivals,
    scheduler=YuniKornScheduler,
    caveats=reservation_caveats,
)
