"""Groups pending gangs by cause and by outlook. Only codes and figures decide that, never text."""

from __future__ import annotations

from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from reference.cluster import Reason, ReasonCode

_OUTLOOKS: Final = {
    Outlook.STUCK: "blocked by work that cannot finish, so waiting will not help",
    Outlook.NEVER: "waiting will not help",
    Outlook.EXTERNAL: "a user or controller must act",
    Outlook.UNKNOWN: "unknown whether waiting will help",
    Outlook.WAIT: "can start after others finish",
}


def outlook_in_words(gang: Diagnosis) -> str:
    """Say whether waiting helps, in words that fit every gang with the same outlook."""
    if gang.depends_on_order:
        return "whether waiting helps depends on the order of events"
    if gang.is_one_by_one:
        return "its pods start one by one as running pods finish"
    if gang.likely:
        return "probably starts, but that is not proved" if gang.likely is Outlook.WAIT else "probably stays pending"
    return "a timeout must pass first" if gang.after_timeouts else _OUTLOOKS[gang.outlook]


def cause_key(reason: Reason) -> tuple[str, ...]:
    """Return what a gang lacks and where. A timeout counts as the shortage that led to it."""
    details = reason.details
    code = str(details.get("cause", reason.code.value))
    code = ReasonCode.QUOTA.value if code == ReasonCode.QUOTA_HELD.value else code
    return code, *(str(details.get(key, "")) for key in ("queue", "quota", "user", "group", "resource"))
