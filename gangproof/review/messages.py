"""Quotes the real scheduler."""

from gangproof.analysis.diagnosis import Diagnosis


def evidence(gang: Diagnosis) -> list[str]:
    """Return the scheduler's own message, unless the reason quotes it."""
    return [] if gang.message in str(gang.reason) else [f"The cluster reports: {gang.message}"]
