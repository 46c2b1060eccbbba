"""The profile of KAI."""

from gangproof.systems.profile import Profile

PROFILE = Profile()
