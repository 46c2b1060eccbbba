"""Groups pending gangs by cause and by outlook. Only codes and figures decide that, never text."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from reference.cluster import Reason, ReasonCode

_OUTLOOKS: Final = {
    Outlook.STUCK: "{is} blocked by work that cannot finish",
    Outlook.NEVER: "will not start by waiting",
    Outlook.EXTERNAL: "must wait for a user or controller to act",
    Outlook.UNKNOWN: "may or may not start (unknown)",
    Outlook.WAIT: "can start after other work finishes",
}
_URGENCY: Final = tuple(_OUTLOOKS)
_VERBS: Final = ("has ", "holds ", "runs ", "starts ")
"""A reason that begins with one of these has the gang as its subject."""


def outlook_in_words(gang: Diagnosis, count: int = 1) -> str:
    """Say whether waiting helps, as the end of a sentence about ``count`` gangs with the same outlook."""
    text = _OUTLOOKS[gang.outlook]
    if gang.depends_on_order:
        text = "start{s} only in some orders of events"
    elif gang.likely:
        text = f"probably {'start{s}' if gang.likely is Outlook.WAIT else 'stay{s} pending'} (no proof)"
    elif gang.is_one_by_one:
        text = "start{s} {its} pods one by one as running pods finish"
    elif gang.after_timeouts and gang.outlook in (Outlook.WAIT, Outlook.STUCK):
        text = "cannot start before a timeout passes"
    return text.format_map(
        {"s": "s", "is": "is", "its": "its"} if count == 1 else {"s": "", "is": "are", "its": "their"}
    )


def by_outlook(gangs: Iterable[Diagnosis]) -> list[list[Diagnosis]]:
    """Group the gangs for which ``outlook_in_words`` says the same, the most urgent first."""
    groups: dict[tuple[Outlook, str], list[Diagnosis]] = {}
    for each in gangs:
        groups.setdefault((each.outlook, outlook_in_words(each)), []).append(each)
    return sorted(groups.values(), key=_urgency)


def _urgency(alike: Sequence[Diagnosis]) -> tuple[int, bool, bool, int]:
    first = alike[0]
    return _URGENCY.index(first.outlook), not first.depends_on_order, first.likely is Outlook.WAIT, -len(alike)


def about(gang: str, reason: str) -> str:
    """Join a gang and its reason."""
    return f"{gang}{' ' if reason.startswith(_VERBS) else ': '}{reason}"


def cause_sentence(reason: str) -> str:
    """State the reason of a gang that has just been named."""
    return f"{'It' if reason.startswith(_VERBS) else 'Cause:'} {reason}."


def is_same_quota(one: Reason, other: Reason) -> bool:
    """Return whether two gangs lack the same resource under the same limit of the same queue."""
    is_quota = one.code in (ReasonCode.QUOTA, ReasonCode.QUOTA_HELD) and {"queue", "resource"} <= one.details.keys()
    return is_quota and cause_key(one) == cause_key(other)


def cause_key(reason: Reason) -> tuple[str, ...]:
    """Return what a gang lacks and where. A timeout counts as the shortage that led to it."""
    details = reason.details
    code = str(details.get("cause", reason.code.value))
    code = ReasonCode.QUOTA.value if code == ReasonCode.QUOTA_HELD.value else code
    return code, *(str(details.get(key, "")) for key in ("queue", "quota", "user", "group", "resource"))
