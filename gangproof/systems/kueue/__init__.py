"""Kueue."""

from gangproof.systems.profile import Profile

PROFILE = Profile("kueue", "kueue")
