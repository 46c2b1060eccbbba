"""Finds out whether a proof fails only for want of a built-in property, and then names the variable and the action."""

from collections.abc import Sequence
from dataclasses import replace

from model.language.terms.properties import IN_RANGE, ONE_WRITE
from model.parameters.smt.signature import End
from model.prove.any_size.logic.invariant import Keeping
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.printing import expression_text
from model.prove.any_size.search.failures import Blocking
from model.prove.any_size.search.support import Support


def missing_built_in(claim: str, supports: Sequence[Support], read: Translation) -> tuple[str, Blocking] | None:
    """The reason for UNKNOWN and the step that fails, or None if ``claim`` has no proof for another reason."""
    support = supports[-1]
    may_clash = claim != ONE_WRITE and all(attempt.invariant([]) is None for attempt in supports)
    if may_clash and (found := support.blocking(ONE_WRITE, read.candidates)):
        return f"{found.step.name} may write a variable twice in one step, which violates {ONE_WRITE}", found
    # To try every end with lemmas is slow, and usually no end is the cause. The first attempt has no lemmas.
    doubtful = [end for end in read.ends if supports[0].invariant([end]) is None]
    if not doubtful or not (claim == IN_RANGE or _follows_from(doubtful, claim, support, read)):
        return None
    unproved = [end for end in doubtful if all(attempt.invariant([end]) is None for attempt in supports)]
    if claim != IN_RANGE:
        if not unproved or not _follows_from(unproved, claim, support, read):
            return None
        for end in unproved[::-1]:
            others = [other for other in unproved if other is not end]
            if others and _follows_from(others, claim, support, read):
                unproved = others
    assumed = list(dict.fromkeys([*read.ends, *support.holding]))
    for end in unproved:
        for keeping in support.keeping:
            if (found := support.failure(keeping, end, assumed)) is not None:
                beyond = f"{'above' if end.is_upper else 'below'} {expression_text(end.bound)}"
                return f"{found.step.name} may take {end.variable.label} {beyond}, out of its range", found
    return None


def _follows_from(ends: Sequence[End], claim: str, support: Support, read: Translation) -> bool:
    """Whether ``claim`` would have a proof if no step went beyond ``ends``."""
    restricted = []
    for keeping, goals in zip(support.keeping, read.goals, strict=True):
        step = keeping.step
        kept = [(end.symbols, step.after(end.body)) for end in ends if end.variable.name in step.written]
        within = replace(step, known=(*step.known, *kept))
        restricted.append(Keeping(within, read.patterns, goals, keeping) if kept else keeping)
    supposing = Support(restricted, support.tried, read.signature.deadline, support.budget)
    return supposing.of(claim, read.candidates) is not None
