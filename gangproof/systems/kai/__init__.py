"""The KAI scheduler. It has no reference scheduler."""

from gangproof.systems.profile import Profile

PROFILE = Profile("kai", "volcano", is_stand_in=True)
