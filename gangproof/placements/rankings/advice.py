"""Decides which policy a ranking advises, and which rows it shows."""

import re
from dataclasses import replace
from fractions import Fraction
from typing import Final

from gangproof.placements.rankings.record import RankedPolicy, RankingRecord, is_clearly_positive

_PACKING: Final = re.compile(r"\+pack(-gpus|-strong|-no-spread)*$")
_MANY_COPIES: Final = 5
"""If one policy starts this many copies of a shape and another none, that is hardly chance."""


def subject_of(ranking: RankingRecord) -> RankedPolicy:
    """Return the policy that the answer is about. If that has failed, the best takes its place."""
    ranked = (policy for policy in ranking.policies if policy.rank)
    return next((policy for policy in ranked if policy.name == ranking.subject), ranking.policies[0])


def does_harm(policy: RankedPolicy, subject: RankedPolicy) -> bool:
    """Return whether clearly more gangs wait under ``policy``, or it never starts a shape that ``subject`` starts."""
    pairs = zip(policy.samples, subject.samples, strict=True)
    if is_clearly_positive([Fraction(own.waiting_gangs - other.waiting_gangs, own.gangs) for own, other in pairs]):
        return True
    return any(copies >= _MANY_COPIES and shape not in policy.started for shape, copies in subject.started.items())


def advised(ranking: RankingRecord) -> RankedPolicy | None:
    """Return the simplest of the best policies that do no harm. A setting is easier to adopt than another scheduler."""
    subject = subject_of(ranking)
    better = [p for p in ranking.policies if p.rank and subject.is_worse_than(p) and not does_harm(p, subject)]
    if settings := [policy for policy in better if policy.policy == subject.policy]:
        best = (policy for policy in settings if not any(map(policy.is_worse_than, settings)))
        return min(best, key=lambda policy: policy.complexity)
    # Another scheduler must not win only by ignoring the subject's rules.
    by_packing = tuple(replace(sample, waiting=sample.waiting - sample.held_back) for sample in subject.samples)
    return next(filter(replace(subject, samples=by_packing).is_worse_than, better), None)


def shown_policies(ranking: RankingRecord) -> list[RankedPolicy]:
    """Leave out each added variant of ``+pack`` that shares its rank with a simpler one, unless it is advised."""
    variants = [
        policy for policy in ranking.policies if policy.rank and policy.setting and _PACKING.search(policy.name)
    ]
    hidden = {
        policy.name
        for policy in variants
        if any(other.rank == policy.rank and other.complexity < policy.complexity for other in variants)
    }
    advice = advised(ranking)
    return [policy for policy in ranking.policies if policy is advice or policy.name not in hidden]
