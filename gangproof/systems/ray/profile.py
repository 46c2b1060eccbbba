"""The profile of Ray."""

from gangproof.analysis.profiles.profile import Profile

PROFILE = Profile()
