"""Groups pending gangs by cause and by outlook. Only codes and figures decide that, never text."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.samples import PoolSamples
from gangproof.output.rows import Row, number
from gangproof.runtime.english import counted, plural
from reference.cluster import Reason, ReasonCode
from reference.errors import series

_OUTLOOKS: Final = {
    Outlook.STUCK: "{is} blocked by work that cannot finish",
    Outlook.NEVER: "will not start, however long {it} wait{s}",
    Outlook.EXTERNAL: "must wait for a user or controller to act",
    Outlook.UNKNOWN: "may or may not start",
    Outlook.WAIT: "can start after other work finishes",
}
_MAX_SAMPLED_GANGS: Final = 3
_URGENCY: Final = tuple(_OUTLOOKS)


def outlook_in_words(gang: Diagnosis, count: int = 1) -> str:
    """Say whether waiting helps, as the end of a sentence about ``count`` gangs with the same outlook."""
    text = _OUTLOOKS[gang.outlook]
    if gang.depends_on_order:
        text = "start{s} only in some orders of events"
    elif gang.risk:
        text = "{is} at risk of failing or waiting forever"
    elif gang.provided and gang.outlook is Outlook.UNKNOWN:
        text = "start{s} if a condition holds"
    elif gang.likely and gang.is_probable:
        text = f"probably {'start{s}' if gang.likely is Outlook.WAIT else 'stay{s} pending'}, but that is not proved"
    elif gang.is_one_by_one:
        text = "start{s} {its} pods one by one as running pods finish"
    elif gang.after_timeouts and gang.outlook in (Outlook.WAIT, Outlook.STUCK):
        text = "cannot start before a timeout passes"
    return text.format_map(
        {"s": "s", "is": "is", "its": "its", "it": "it"}
        if count == 1
        else {"s": "", "is": "are", "its": "their", "it": "they"}
    )


def by_outlook(gangs: Iterable[Diagnosis]) -> list[list[Diagnosis]]:
    """Group the gangs for which ``outlook_in_words`` says the same, the most urgent first."""
    groups: dict[tuple[Outlook, str], list[Diagnosis]] = {}
    for each in gangs:
        groups.setdefault((each.outlook, outlook_in_words(each)), []).append(each)
    return sorted(groups.values(), key=_urgency)


def _urgency(alike: Sequence[Diagnosis]) -> tuple[int, bool, bool, int]:
    first = alike[0]
    outlook = Outlook.UNKNOWN if first.risk else first.outlook
    is_hopeful = not first.risk and (first.likely is Outlook.WAIT or bool(first.provided))
    return _URGENCY.index(outlook), not first.depends_on_order, is_hopeful, -len(alike)


def samples_in_words(samples: Sequence[PoolSamples]) -> Iterator[str]:
    """Yield one sentence for each pool in which a gang was left waiting or evicted, or else one for all."""

    def gangs(counts: Mapping[str, int]) -> str:
        return series([f"{name} (in {counted(count, 'run')})" for name, count in counts.items()], _MAX_SAMPLED_GANGS)

    eventful = [each for each in samples if each.left_waiting or each.evicted]
    for each in eventful:
        waiting = (
            f"the scheduler left {gangs(each.left_waiting)} waiting" if each.left_waiting else "every gang started"
        )
        evicted = f" The scheduler evicted {gangs(each.evicted)}." if each.evicted else ""
        where = f" of node {plural('pool', len(each.pools))} {series(each.pools, 3)}" if each.pools else ""
        yield f"In {counted(each.runs, 'random run')}{where}, {waiting}.{evicted}"
    if samples and not eventful:
        yield f"In {counted(min(each.runs for each in samples), 'random run')}, the uncertain gangs always started."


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


def outlook_row(diagnosis: Diagnosis | None) -> Row:
    """Return the columns about a pending gang, for the rows of a result. They are empty for a gang that starts."""
    return {
        "outlook": diagnosis.outlook.value if diagnosis else "",
        "cause": diagnosis.reason.code.value if diagnosis else "",
        "reason": str(diagnosis.reason) if diagnosis else "",
        "advice": diagnosis.advice if diagnosis else "",
        "bound_pods": number(diagnosis.bound if diagnosis else None),
        "minimum_pods": number(diagnosis.minimum if diagnosis else None),
    }
