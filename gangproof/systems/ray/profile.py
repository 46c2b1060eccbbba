"""The profile of Ray."""

from gangproof.systems.profile import Profile

PROFILE = Profile()
