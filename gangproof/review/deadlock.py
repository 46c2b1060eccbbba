"""Who holds what in a deadlock, and what each gang waits for."""

from dataclasses import dataclass
from typing import Final

from gangproof.analysis.verification import Violation
from gangproof.review.causes import cause_key
from gangproof.review.overview import with_unit
from gangproof.runtime.english import counted
from reference.cluster import PODS, Cluster, Reason, ReasonCode

_NAMED: Final = 3
_LIMITS: Final = (ReasonCode.QUOTA, ReasonCode.QUOTA_HELD, ReasonCode.USER_LIMIT)


@dataclass(frozen=True, slots=True)
class Member:
    """A gang that holds ``pods`` of its ``minimum``, and waits for room in ``place``."""

    gang: str
    pods: int
    minimum: int
    holds: str
    needs: str
    place: str


@dataclass(frozen=True, slots=True)
class Deadlock:
    """``limit`` describes the one limit that stops all the members, or is empty."""

    members: tuple[Member, ...]
    limit: str
    in_snapshot: bool = True

    @property
    def verb(self) -> str:
        """Tells a deadlock that has happened from one that is only possible."""
        return "holds" if self.in_snapshot else "can hold"

    def sentences(self) -> list[str]:
        """Say what the gangs share, and how much each has."""
        parts = [f"{each.gang} {self.verb} {each.holds}" for each in self.members[:_NAMED]]
        more = f" The deadlock has {counted(len(self.members) - _NAMED, 'more gang')}." if self.members[_NAMED:] else ""
        return [f"{self.limit}. {', and '.join(parts)}.{more}"]


def deadlock_of(violation: Violation, cluster: Cluster) -> Deadlock | None:
    """Return the deadlock in a violation, or None if it does not record what the gangs hold."""
    if not violation.holdings:
        return None
    gangs = cluster.gangs()

    def lacks(gang: str, resource: str) -> int:
        whole = gangs[gang].definition.placeholder_ask.amount(resource) if gang in gangs else 0
        return whole - violation.holdings[gang].resources.amount(resource)

    members = []
    for gang, holding in violation.holdings.items():
        reason = violation.reasons[gang]
        resource, needed = str(reason.details.get("resource", PODS)), reason.details.get("needed")
        holds = f"{holding.pods} of {holding.minimum} pods"
        if resource != PODS and (amount := holding.resources.amount(resource)):
            holds += f" ({with_unit(resource, amount)})"
        missing = holding.minimum - holding.pods
        needs = counted(missing, "more pod") if missing > 0 else "room"
        if isinstance(needed, int) and resource != PODS:  # ``needed`` is often only for the next pod
            needs += f" ({with_unit(resource, max(needed, lacks(gang, resource)))})"
        members.append(Member(gang, holding.pods, holding.minimum, holds, needs, _place(reason)))
    first, *others = violation.reasons.values()
    is_shared = all(cause_key(each) == cause_key(first) for each in others)
    return Deadlock(tuple(members), _limit(first, violation) if is_shared else "", violation.in_snapshot)


def _place(reason: Reason) -> str:
    if reason.code not in _LIMITS:
        return "on the nodes" if reason.code is ReasonCode.NO_NODE_FITS else f"({reason.code.value.replace('_', ' ')})"
    if "quota" in reason.details:
        return f"in ResourceQuota {reason.details['quota']}"
    return f"in queue {reason.details['queue']}" if "queue" in reason.details else "in its quota"


def _limit(reason: Reason, violation: Violation) -> str:
    """Describe a queue's own maximum, or its limit for a user or group. The reason itself describes any other."""
    details = reason.details
    if reason.code not in _LIMITS or "quota" in details or not {"queue", "resource", "limit"} <= details.keys():
        return ""
    resource, limit = str(details["resource"]), int(details["limit"])
    owners = [f" for {kind} {details[kind]}" for kind in ("user", "group") if kind in details]
    if reason.code is ReasonCode.USER_LIMIT and not owners:
        return ""
    text = f"Queue {details['queue']} allows {with_unit(resource, limit)}{''.join(owners)}"
    held = sum(each.resources.amount(resource) for each in violation.holdings.values())
    taken = limit - int(details.get("available", limit)) - held
    return (
        f"{text}, and other work takes {with_unit(resource, taken)} of that" if taken > 0 and resource != PODS else text
    )
