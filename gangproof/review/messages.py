"""Sentences about the real scheduler: its own message, and its version."""

from gangproof.analysis.diagnosis import Diagnosis
from gangproof.analysis.profiles.releases import Release


def evidence(gang: Diagnosis) -> list[str]:
    """Return the scheduler's own message, unless the reason quotes it."""
    return [] if gang.message in str(gang.reason) else [f"The cluster reports: {gang.message}"]


def release_sentence(release: Release | None) -> str:
    """Say which version of the scheduler the answer is about, if it has a scheduler."""
    return release.sentence() if release else ""
