"""The profile of KAI."""

from gangproof.analysis.profiles.profile import Profile

PROFILE = Profile()
