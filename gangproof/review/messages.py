"""Sentences about the real scheduler: its own message, and its version."""

from gangproof.analysis.diagnosis import Diagnosis
from gangproof.analysis.doubt_kinds import doubt_from
from gangproof.analysis.profiles.releases import Release
from gangproof.analysis.support import CONTRADICTION
from reference.cluster import Caveat


def evidence(gang: Diagnosis) -> list[str]:
    """Return the scheduler's own message, unless the reason quotes it."""
    return [] if gang.message in str(gang.reason) else [f"The cluster reports: {gang.message}"]


def is_in_reason(caveat: Caveat, gang: Diagnosis) -> bool:
    """Return whether the gang's reason has stated this caveat, so that no note needs to."""
    return caveat.gang == gang.gang and (caveat.subject == CONTRADICTION or doubt_from(caveat) == gang.reason_doubt)


def release_sentence(release: Release | None) -> str:
    """Say which version of the scheduler the answer is about, if it has a scheduler."""
    return release.sentence() if release else ""
