"""Describes all that a change does to a cluster: who gains, who loses, which verdicts change, and whether it lasts.

A change that resolves its problem may still harm others, so each gang's prospect before it is compared with the one
after. For example, a higher weight for one queue starts its gang, and a gang of another queue that was sure to start
now only may. That gang is listed as losing. "No gang is worse off" needs a decided answer for every gang.

Gangs are reported by their old names, although a gang that is submitted again may get a new one.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from gangproof.analysis.conditions import Condition
from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.doubt_kinds import doubt_from
from gangproof.analysis.lasting import lasting, may_not_last
from gangproof.analysis.policies import admission_conditions
from gangproof.analysis.support import exceeds_limit
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.review.fixes.forecast import Forecast, Prospect
from gangproof.review.fixes.results import Fix, Harm, PendingPods
from gangproof.review.fixes.trial import Trial
from reference.cluster import Effect, ReasonCode, RunningPod
from reference.errors import series
from reference.manifests.core.release_table import is_beyond_compared
from reference.manifests.core.releases import version_of
from reference.manifests.yunikorn.labels import is_placeholder

_ABOUT_STARTING = (Question.DEADLOCK, Question.NEVER_STARTS)

VerdictChange = tuple[Question, Verdict, Verdict]
"""A check, with its verdict before and after."""


class _BetterOff(NamedTuple):
    at_once: set[str]
    later: set[str]
    """They start after other work ends, in whatever order."""
    likely: set[str]
    """They start sooner in all the orders that were tried."""


class _WorseOff(NamedTuple):
    losing: dict[str, Harm]
    at_risk: set[str]
    """They can be left behind work that may never end."""
    undecided: set[str]


class Effects:
    """Compares the forecast ``before`` a change with that of its trial."""

    def __init__(self, before: Forecast, trial: Trial) -> None:
        self._before = before
        self._after = trial.after
        self._trial = trial

    def as_fix(self, *, diff: str) -> Fix | None:
        """Return the fix. If it makes a gang hopeless it is none, and the trial's ``harm`` says so."""
        trial, after, plan = self._trial, self._after, self._trial.plan
        verdicts = self._changed_verdicts()
        not_retried = trial.not_retried(self._before)
        if not_retried:
            claim = (Question.NEVER_STARTS, Verdict.HOLDS)
            verdicts = [(question, old, new) for question, old, new in verdicts if (question, new) != claim]
        hopeless = self._made_hopeless()
        if hopeless:
            trial.harm = f"{series(hopeless)} could never start"
            return None

        # A start in the scheduler's own order is no promise if a counterexample has the gang wait forever.
        doubtful = {name for question in _ABOUT_STARTING for name in after.result(question).gangs}
        better = self._better_off(doubtful | {trial.names[name] for name in not_retried})
        worse = self._worse_off([question for question, _, new in verdicts if new is Verdict.VIOLATED])
        violated = [question for question in Question if self._before.result(question).verdict is Verdict.VIOLATED]
        helped = sorted(better.at_once | better.later | better.likely | self._in_resolved_checks())
        changes = plan.changes
        return Fix(
            changes=tuple(change.text for change in changes),
            gains=tuple(sorted(better.at_once)),
            loses=tuple(sorted(worse.losing)),
            verdicts=tuple(verdicts),
            diff=diff,
            patches=plan.patches,
            manual=tuple(change.text for change in changes if not plan.is_patched(change)),
            steps=plan.steps(),
            unblocks=tuple(sorted(better.later)),
            risk=max((change.risk for change in changes), key=lambda risk: risk.level),
            at_risk=tuple(sorted(worse.at_risk)),
            undecided=tuple(sorted(worse.undecided)),
            likely_holds=tuple(question for question in violated if after.result(question).likely is Verdict.HOLDS),
            likely_starts=tuple(sorted(better.likely)),
            cautions=tuple(dict.fromkeys(change.caution for change in changes if change.caution)),
            still_pending=tuple(self._still_pending(helped)),
            may_time_out=tuple(name for name in helped if _may_time_out(after, trial.names.get(name, name))),
            deleted_pods=len(self._deleted_pods()),
            prices=tuple(dict.fromkeys(change.price for change in changes if change.price)),
            assumptions=tuple(self._assumptions()),
            edits_workloads=any(change.edits_workloads for change in changes),
            provided=self._policy_conditions(),
            harms=tuple((name, worse.losing[name]) for name in sorted(worse.losing)),
        )

    def _changed_verdicts(self) -> list[VerdictChange]:
        """From VIOLATED to UNKNOWN is no change worth reporting."""
        changed = []
        for question in Question:
            old, new = self._before.result(question).verdict, self._after.result(question).verdict
            if old is not new and (old, new) != (Verdict.VIOLATED, Verdict.UNKNOWN):
                changed.append((question, old, new))
        return changed

    def _assumptions(self) -> Iterator[str]:
        """Yield what the fix depends on, and we cannot check. With any of them, it is only a suggestion."""
        launches = (change.launch for change in self._trial.plan.changes if change.launch)
        yield from (launch.assumption for launch in launches if launch.assumption)
        cluster = self._after.analysis.cluster
        if is_beyond_compared(cluster.system, version_of(cluster.release)):
            yield f"release {cluster.release} schedules like the ones that were compared with the model"

    def _policy_conditions(self) -> tuple[Condition, ...]:
        """An admission policy that matches only evictions and replacements is harmless if no pod can be lost."""
        policies = self._trial.policies
        may_lose_pods = policies and (self._after.may_evict or self._after.analysis.at_risk.gangs)
        caveats = (caveat for caveat in policies if may_lose_pods or Effect.BLOCKS in caveat.effects)
        return admission_conditions(caveats, "the gangs")

    # Gains

    def _better_off(self, doubtful: set[str]) -> _BetterOff:
        before, after, trial = self._before, self._after, self._trial
        regrouped = {name: name for name in after.starting - set(trial.names.values())}  # single pods that are one gang
        better = _BetterOff(at_once=set(), later=set(), likely=set())
        for name, new_name in (regrouped | dict(trial.names)).items():
            if new_name in doubtful:
                continue
            old = before.prospect(name) if name in trial.names else Prospect.BLOCKED
            was_blocked = old > Prospect.WAITS and not (name in trial.names and before.likely_orders(name))
            if old > Prospect.RUNS and new_name in after.starting:
                rivals = trial.rivals(new_name)
                if rivals == set():
                    better.at_once.add(name)
                elif old > Prospect.WAITS:  # a gang that can be overtaken is starting only if it is proved to start
                    better.later.add(name)
                elif rivals is None:
                    better.likely.add(name)
            elif was_blocked and after.prospect(new_name) is Prospect.RUNS and name not in before.leaks:
                better.at_once.add(name)  # the pods that it has are enough now
            elif was_blocked and after.prospect(new_name) is Prospect.WAITS:
                better.later.add(name)
            elif old > Prospect.RUNS and after.likely_orders(new_name):
                if was_blocked or after.starts_first(new_name):
                    better.likely.add(name)
        return better

    def _in_resolved_checks(self) -> set[str]:
        """Return the gangs that could deadlock or starve, in the checks that hold after the trial."""
        resolved = [question for question in _ABOUT_STARTING if self._after.result(question).verdict is Verdict.HOLDS]
        return {name for question in resolved for name in self._before.result(question).gangs}

    def _still_pending(self, gangs: Sequence[str]) -> Iterator[PendingPods]:
        for name in gangs:
            left = self._after.pods_left(self._trial.names.get(name, name))
            if left:
                pods, _ = left
                yield replace(pods, gang=name)

    # Losses

    def _made_hopeless(self) -> list[str]:
        """Return the gangs that can never start after the trial, and could before."""
        never = {name for name, diagnosis in self._after.diagnoses.items() if _never_starts(diagnosis)}
        names = [name for name, new_name in self._trial.names.items() if new_name in never]
        return [name for name in names if not _never_starts(self._before.diagnosis(name))]

    def _worse_off(self, broken: Sequence[Question]) -> _WorseOff:
        """``broken`` are the checks that the change violates."""
        before, after, new_names = self._before, self._after, self._trial.names
        old = {name: before.prospect(name) for name in new_names}
        new = {name: after.prospect(new_name) for name, new_name in new_names.items()}
        old_names = {new_name: name for name, new_name in new_names.items()}

        def by_old_name(names: Iterable[str]) -> set[str]:
            return {old_names.get(name, name) for name in names}

        victims, possible_victims = after.victims_in_any_order()
        unsure = {name for name in old if new[name] is old[name] is Prospect.UNSURE}
        worse = (name for name in old if new[name] > old[name] and not self._keeps_risk(name))
        losing = {name: self._harm(name, new[name]) for name in worse}
        if victims:
            victims_anyway, _ = before.victims_in_any_order()
            losing |= dict.fromkeys(by_old_name(victims) - victims_anyway, Harm.EVICTED)
        losing |= dict.fromkeys(self._stopped(), Harm.STOPPED)
        for name, has_known_rival in self._overtaken():
            if has_known_rival:
                losing.setdefault(name, Harm.OVERTAKEN)
            else:
                unsure.add(name)
        blocked = {name for name, prospect in old.items() if prospect is Prospect.BLOCKED}
        for name in by_old_name(name for question in broken for name in after.result(question).gangs) - blocked:
            losing.setdefault(name, Harm.IN_VIOLATION)

        at_risk = by_old_name(after.result(Question.NEVER_STARTS).doubtful) - set(losing)
        at_risk.difference_update(before.result(Question.NEVER_STARTS).doubtful)
        return _WorseOff(losing, at_risk, undecided=(unsure | by_old_name(possible_victims)) - set(losing) - at_risk)

    def _harm(self, name: str, prospect: Prospect) -> Harm:
        """Describe the new ``prospect`` of a gang, which is worse than its old one."""
        if _may_time_out(self._after, self._trial.names[name]):
            return Harm.TIMES_OUT
        return {Prospect.WAITS: Harm.WAITS, Prospect.UNSURE: Harm.UNSURE}.get(prospect, Harm.BLOCKED)

    def _keeps_risk(self, name: str) -> bool:
        """A gang that may time out both before and after is no worse off, whichever of the two has a proof."""
        return _may_time_out(self._before, name) and _may_time_out(self._after, self._trial.names[name])

    def _overtaken(self) -> Iterator[tuple[str, bool]]:
        """Yield the gangs that were sure to start at once and no longer are, each with whether a rival is known."""
        before, new_names = self._before, self._trial.names
        for gang in before.cluster.applications:
            if gang.name in new_names and before.prospect(gang.name) is Prospect.RUNS:
                rivals = self._after.rivals(new_names[gang.name])
                if rivals != set() and before.rivals(gang.name) == set():
                    yield gang.name, bool(rivals)

    def _stopped(self) -> set[str]:
        """Return the gangs and the single pods whose work the steps themselves end."""
        deleted = {name for change in self._trial.plan.changes for name in change.deletes}
        with_work = deleted & self._gangs_with_work() if deleted else set()
        return with_work | {pod.application or pod.name for pod in self._deleted_pods()}

    def _gangs_with_work(self) -> set[str]:
        cluster = self._before.cluster
        with_pods = {gang.name for gang in cluster.gangs().values() if gang.definition.task_groups}
        suspended = {name for name, hold in cluster.on_hold().items() if hold.code is ReasonCode.SUSPENDED}
        return with_pods - suspended - self._before.leaks

    def _deleted_pods(self) -> list[RunningPod]:
        """Return the running pods that the steps end, whichever remedy they come from."""
        before, after = self._before.cluster, self._after.cluster
        kept = {pod.name for pod in (*after.running, *after.foreign)}
        evicted = {name for change in self._trial.plan.changes for name in change.evicts}
        leftovers = (
            pod for leftover in self._before.source.collection.derived.leftovers.found for pod in leftover.pods
        )
        kept.update(pod.full_name for pod in leftovers if is_placeholder(pod))  # they run no work
        real = (pod for pod in (*before.running, *before.foreign) if not (pod.is_placeholder or pod.is_terminating))
        return [pod for pod in real if pod.name not in kept or pod.application in evicted]


def with_lasting(fix: Fix, trial: Trial, question: Question, seconds: float) -> Fix:
    """Add whether ``question`` still holds after the fix when more gangs of the same shapes arrive."""
    after = (trial.part or trial).after
    results = lasting(after.cluster, [after.result(question)], time_limit=seconds)
    if not results or results[0].verdict is not Verdict.HOLDS:
        return replace(fix, lasting=results[0] if results else None)

    (lasts,) = results
    if question is Question.NEVER_STARTS and trial.policies and not fix.provided:  # they may refuse new gangs
        return replace(fix, lasting=Result.unknown(question, doubt_from(trial.policies[0])))
    deleted = sorted({name for change in trial.plan.changes for name in change.deletes})
    if deleted:
        text = f"the fix deletes {series(deleted)}, and another such gang may bring the problem back"
        return replace(fix, lasting=may_not_last(question, text))
    if fix.edits_workloads:
        lasts = replace(lasts, summary=f"if new gangs get the same change: {lasts.summary}")
    if not trial.part:
        return replace(fix, lasting=lasts)
    gangs = tuple(after.cluster.gangs())
    text = f"it holds for gangs like {series(list(gangs), 3)} ({lasts.summary}), but other gangs were not examined"
    return replace(fix, lasting=may_not_last(question, text), lasts_for=gangs)


def _never_starts(diagnosis: Diagnosis | None) -> bool:
    if diagnosis is None:
        return False
    is_too_large = diagnosis.outlook is Outlook.EXTERNAL and exceeds_limit(diagnosis.reason)
    return diagnosis.outlook is Outlook.NEVER or is_too_large


def _may_time_out(forecast: Forecast, gang: str) -> bool:
    diagnosis = forecast.diagnosis(gang)
    return diagnosis is not None and bool(diagnosis.risk)
