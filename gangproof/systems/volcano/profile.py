"""The profile of Volcano."""

from gangproof.analysis.profiles.profile import Profile
from gangproof.systems.volcano.arrivals import VolcanoArrivals
from gangproof.systems.volcano.dynamics import VolcanoScheduler
from gangproof.systems.volcano.loop_changes import loop_changes
from gangproof.systems.volcano.rules import VolcanoRules

PROFILE = Profile(
    rules=VolcanoRules,
    remedies="gangproof.systems.volcano.remedies:VolcanoRemedies",
    arrivals=VolcanoArrivals,
    scheduler=VolcanoScheduler,
    loop_changes=loop_changes,
)
