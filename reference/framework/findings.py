"""What is wrong with a policy's behaviour although each of its placements is valid."""

import enum
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Caveat
from reference.cluster.reasons import Effect
from reference.framework.options import parse_names


class Check(enum.Enum):
    """The checks beyond the validator's rules."""

    BELOW_MINIMUM = "victim below its minimum"
    PENDING_PREEMPTOR = "eviction for a pending gang"
    NEVER_RETRIED = "never retried"
    NEEDLESS_EVICTION = "needless eviction"
    """It is reported, but is never a violation."""
    PROPERTY = "property"


ACCEPTABLE: Final = (Check.BELOW_MINIMUM, Check.PENDING_PREEMPTOR, Check.NEVER_RETRIED)
"""The violations that a policy can declare to accept."""


@dataclass(frozen=True, slots=True)
class Finding:
    """One failed check. ``where`` names the gang or the property."""

    rule: Check
    where: str
    message: str
    is_accepted: bool = False

    def __str__(self) -> str:
        return f"{self.rule.value}: {self.where}: {self.message}"

    @property
    def is_violation(self) -> bool:
        """Whether it fails the policy."""
        return not self.is_accepted and self.rule is not Check.NEEDLESS_EVICTION


def parse_accepted(given: object) -> frozenset[Check]:
    """Convert checks, their names, or a comma-separated list of names. Raises InputError."""
    names = parse_names("check", given, [each.name.lower() for each in ACCEPTABLE])
    return frozenset(Check[name.upper()] for name in names)


def accepting(findings: Iterable[Finding], accepted: Collection[Check]) -> tuple[Finding, ...]:
    """Mark the findings of the ``accepted`` checks."""
    return tuple(replace(each, is_accepted=True) if each.rule in accepted else each for each in findings)


def as_caveats(findings: Collection[Finding]) -> Iterator[Caveat]:
    """Yield the first finding of each kind, with the number of the others."""
    for rule in Check:
        if found := [each for each in findings if each.rule is rule]:
            more = f" (and {len(found) - 1:,} more)" if found[1:] else ""
            accepted = "; the policy accepts this" if found[0].is_accepted else ""
            yield Caveat(rule.value, f"{found[0]}{more}{accepted}", effects=Effect.NONE)
