"""Which of several fixes for one problem is the best."""

from typing import Final

from gangproof.analysis.verification import Question, Verdict
from gangproof.review.fixes.results import Fix
from gangproof.systems.remedies.setting import Risk

_SERIOUS: Final = frozenset({Question.DEADLOCK, Question.NEVER_STARTS})


def is_harmless(fix: Fix) -> bool:
    """Return whether a fix costs nothing, and leaves no check and no gang worse off."""
    return not (fix.risk.is_costly or fix.worsens or fix.loses or fix.at_risk)


def blocks_other_gangs(fix: Fix) -> bool:
    """Return whether a fix may cause a deadlock, or leave a gang waiting for ever."""
    return not _SERIOUS.isdisjoint(fix.worsens)


def _tier(fix: Fix) -> int:
    if fix.risk.is_costly or fix.worsens:
        return max(fix.risk.level, Risk.EVICTION.level)
    if fix.deleted_pods or fix.still_pending:
        return 2
    return 0 if fix.risk is Risk.CAUSE else 1


def rank(fix: Fix) -> tuple[object, ...]:
    """Removing the cause comes first and costly changes last. Between them, a fix that lasts is better.

    A fix that makes another verdict worse counts as costly. One that is only likely follows all the verified ones.
    One that ends running pods, or leaves pods pending, follows the other fixes that are not costly.
    """
    lasts = Verdict.HOLDS if fix.lasts_for else fix.lasting.verdict if fix.lasting else Verdict.UNKNOWN
    return (
        fix.orders_tried > 0,
        len(_SERIOUS.intersection(fix.worsens)),
        _tier(fix),
        len(fix.worsens),
        lasts is not Verdict.HOLDS,
        lasts is Verdict.VIOLATED,
        len(fix.loses) + len(fix.at_risk),
        fix.risk.level,
        len(fix.changes),
    )
