"""Apache YuniKorn."""

from gangproof.systems.profile import Profile

PROFILE = Profile("yunikorn", "yunikorn-current", rules="gangproof.systems.yunikorn.rules:YuniKornRules")
