"""Volcano."""

from gangproof.systems.profile import Profile

PROFILE = Profile("volcano", "volcano", rules="gangproof.systems.volcano.rules:VolcanoRules")
