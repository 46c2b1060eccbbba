"""The profile of Kueue."""

from gangproof.analysis.profiles.profile import Profile
from gangproof.systems.kubernetes.freed_room import race_caveats
from gangproof.systems.kueue.arrivals import KueueArrivals
from gangproof.systems.kueue.dynamics import KueueScheduler
from gangproof.systems.kueue.loop_changes import loop_changes
from gangproof.systems.kueue.rules import KueueRules
from gangproof.systems.kueue.suspects import KueueCounting

PROFILE = Profile(
    rules=KueueRules,
    remedies="gangproof.systems.kueue.remedies:KueueRemedies",
    arrivals=KueueArrivals,
    scheduler=KueueScheduler,
    counting=KueueCounting,
    loop_changes=loop_changes,
    decision_caveats=race_caveats,
)
