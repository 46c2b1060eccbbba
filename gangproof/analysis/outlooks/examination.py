"""Proves or searches what becomes of the waiting gangs, all at once, because they share their runs.

There are two questions. A gang that starts at once in the likeliest run may not do so in another: if two new gangs each
need the whole quota, the scheduler may see either first. Such a gang is racing. The runs up to the first end of any
work decide that (see first_idle.py). For the racing gangs and those that do not start now, the question is whether
they start in every run. A proof answers it if one applies, and otherwise a search.

The searches keep their own findings, in ``Analysis.starts``.
"""

# float: seconds only
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import Final

from gangproof.analysis.conditions import Condition
from gangproof.analysis.doubts import StartDoubts
from gangproof.analysis.inquiry import Attempt, investigate
from gangproof.analysis.outlooks.present import Present
from gangproof.analysis.policies import POLICY_CODES
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster.reasons import CaveatCode
from reference.dynamics import State

CONDITIONAL_CAVEATS: Final = (CaveatCode.LEAKED_GROUP, *POLICY_CODES)
"""A start that only these caveats put in doubt is proved under a condition."""
_FIRST_IDLE_SHARE: Final = 0.5
"""The most of the time for the first idle states. The later proofs decide most gangs even if that search fails."""


@dataclass(slots=True)
class Examination:
    """What is known beyond the searches' own findings. If the time runs out, it has what was known by then."""

    racing: set[str]
    """The gangs that start at once in the likeliest run, and are not known to do so in every run."""
    overtaken: dict[str, State] = field(default_factory=dict)
    """Those of them that another gang can overtake, each with a state that shows it."""
    proved: set[str] = field(default_factory=set)
    """The gangs that are proved to start without a search."""
    conditional: dict[str, tuple[Condition, ...]] = field(default_factory=dict)
    """The gangs that are proved to start under conditions on evictions."""
    limit: str = ""
    """Why the gangs that are still open have no answer."""


def examine(
    analysis: Analysis, present: Present, budget: Budget, waiting: Sequence[str], starting: Collection[str]
) -> Examination:
    """Examine the ``waiting`` gangs. Those that are ``starting`` get their minimum in the likeliest run."""
    at_once = [name for name in waiting if name in starting or present.state.has_started(name)]
    found = Examination(racing=set(at_once))
    try:
        _find_races(analysis, present, budget, at_once, found)
        asked = [name for name in waiting if name not in at_once or name in found.racing]
        if not asked:
            return found
        unproved = analysis.proofs.may_wait(budget)
        if any(timer.is_harmless for timer in present.timers):  # one run shows who waits for those
            analysis.starts.ask(asked)
            analysis.starts.attempt(Attempt.FIRST_RUN, budget, lambda: False)
        found.proved = {name for name in asked if name not in unproved}
        to_search = [name for name in asked if name in unproved]
        if to_search:
            analysis.starts.ask(to_search)
            found.conditional = _prove_under_conditions(analysis, budget)
            found.limit = investigate([analysis.starts], budget)
    except Exhausted as error:
        found.limit = str(error)
    return found


def _find_races(
    analysis: Analysis, present: Present, budget: Budget, at_once: Sequence[str], found: Examination
) -> None:
    """Set ``found.overtaken``, and narrow ``found.racing`` to the gangs whose start can depend on the order."""
    racing = {name for name in at_once if _has_later_stage(analysis, present, name) or present.may_need_more(name)}
    contended = [name for name in at_once if not analysis.contention.is_uncontended(name)]
    if contended:
        if not _knows_every_first_idle_state(analysis, budget):
            racing.update(contended)
        found.overtaken = analysis.first_idle.overtaken(contended)
    for state in (present.state, *analysis.first_idle.ends):
        # A gang that starts and is evicted again may be in a loop.
        racing.update(name for name in contended if name in state.gangs and state.gangs[name].losses)
    racing.update(analysis.victim_races.keys() & contended)
    found.racing = racing | analysis.first_idle.delayed(contended) | found.overtaken.keys()


def _has_later_stage(analysis: Analysis, present: Present, name: str) -> bool:
    gang = present.state.gangs.get(name)
    return gang is not None and bool(gang.uncreated) and analysis.model.workloads[gang.workload].has_stages


def _knows_every_first_idle_state(analysis: Analysis, budget: Budget) -> bool:
    try:
        return analysis.first_idle.is_complete(budget.with_time(_FIRST_IDLE_SHARE))
    except Exhausted:
        budget.check()
        return False


def _prove_under_conditions(analysis: Analysis, budget: Budget) -> dict[str, tuple[Condition, ...]]:
    """This comes before the searches that can use up the time, but after those that are quicker than the solver."""
    starts = analysis.starts
    if all(region.is_small for region in starts.regions):
        for attempt in (Attempt.FIRST_RUN, Attempt.LIKELY_RUNS, Attempt.BRIEF_SEARCH):
            starts.attempt(attempt, budget, lambda: False)
    names = [name for region in starts.regions for name in starts.open_gangs(region) if name not in starts.bad]
    if not names:
        return {}
    unsure = StartDoubts(analysis, analysis.support.without(*CONDITIONAL_CAVEATS), budget).unsure
    return analysis.proofs.starts_provided(budget, names, unsure)
