"""Looks for a setting that removes a flaw for all drawn workloads, and not only for the one that showed it.

The candidates are the usual remedies of ``gangproof/systems``, without those that change a workload or add nodes. A
remedy that suits one workload is often beaten by the next: raise a quota from 4 to 8, and gangs of twice the size
deadlock. So each candidate gets new draws, which are sized for the changed configuration. If those show another flaw,
the remedies of that flaw are tried on top of it. A candidate under which ordinary work no longer starts is never
advised.
"""

import contextlib
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from gangproof.analysis.editing.edits import address, origin, remove
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.text import NotEditable
from gangproof.analysis.verification.budget import task_out_of_time
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.flaws import Flaw
from gangproof.review.draws.gangs import Workload
from gangproof.review.draws.judge import Judge, status_of
from gangproof.review.draws.ordinary import Effect, OrdinaryWork
from gangproof.review.draws.results import SettingSearch, TriedSetting
from gangproof.review.draws.search import Tally, try_workloads
from gangproof.review.draws.tenants import quota_resource
from gangproof.review.fixes.candidates import edited_places
from gangproof.review.fixes.forecast import remedies_of
from gangproof.review.fixes.patches import base_directory, patched_texts, unified_diff
from gangproof.review.fixes.plan import Plan, Refused
from gangproof.review.instructions import Instructions
from gangproof.runtime.deadline import OutOfTime
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, SettingChange
from reference.cluster import Reason
from reference.errors import InputError, series
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import section
from reference.manifests.quantity import base_name

_MAX_TRIALS: Final = 16
_MAX_CHANGES: Final = 3
"""How many remedies one candidate may combine."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Candidate:
    changes: tuple[SettingChange, ...] = ()
    witnesses: tuple[Workload, ...] = ()
    """The workloads that it is meant to mend. They are tried first, since they are the likeliest to refute it."""

    @property
    def texts(self) -> tuple[str, ...]:
        return tuple(change.text for change in self.changes)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Trial:
    candidate: _Candidate
    judge: Judge
    tally: Tally
    flaw: Flaw
    """The flaw that the candidate is meant to remove."""
    effect: Effect | None
    """None if it was not played, as when the candidate leaves its witnesses as bad as they were."""

    @property
    def is_safe(self) -> bool:
        return self.effect is not None and not self.effect.stopped

    @property
    def undecided(self) -> set[Workload]:
        return self.tally.undecided_about(self.flaw)

    @property
    def is_sure(self) -> bool:
        """A change that only makes the known bad workloads undecided has not been shown to mend them."""
        return self.tally.is_complete and self.undecided.isdisjoint(self.candidate.witnesses)


class SettingsTrials:
    """The search for a setting against ``flaw``. ``files`` is the whole input, and ``judge`` has it without its gangs.

    ``new_drawer`` makes the workloads of a changed configuration, of which ``count`` are tried.
    """

    def __init__(
        self, files: Source, judge: Judge, flaw: Flaw, new_drawer: Callable[[Judge], Drawer], count: int
    ) -> None:
        self._files, self._judge, self._flaw = files, judge, flaw
        self._new_drawer, self._count = new_drawer, count
        self._remedies = remedies_of(judge.source.cluster)
        self._documents = {origin(root.document) for root in judge.source.collection.documents}
        self._untried: list[str] = []
        self._gave_up = False
        self._as_bad = [other for other in Flaw if other.rank <= flaw.rank]

    @cached_property
    def _drawer(self) -> Drawer:
        return self._new_drawer(self._judge)

    @cached_property
    def _ordinary_work(self) -> OrdinaryWork:
        return OrdinaryWork(self._files.cluster, self._judge, self._drawer)

    def search(self, workload: Workload) -> SettingSearch:
        """Return the first safe setting with no violation. Failing that, return one that leaves only a milder flaw."""
        failed: list[_Trial] = []
        found, timed_out = None, False
        try:
            for trial in self._trials(workload):
                if not trial.tally.witnesses and trial.is_sure and trial.is_safe:
                    found = trial
                    break
                failed.append(trial)
            found = found or self._second_best(failed)
        except OutOfTime:
            timed_out = True
        refuted = (trial for trial in failed if found is None or trial.candidate != found.candidate)
        return SettingSearch(
            found=self._with_patches(found) if found else None,
            refuted=tuple(map(_in_words, refuted)),
            timed_out=timed_out,
            gave_up=self._gave_up,
            untried=tuple(dict.fromkeys(self._untried)),
            workaround="" if found else self._remedies.workaround(self._flaw.question),
        )

    def for_ordinary_pods(self) -> TriedSetting | None:
        """Return the setting with which the queues admit requests of CPUs and memory, if there is a safe one."""
        refused = tuple(self._drawer.refused_gangs.values())
        with contextlib.suppress(OutOfTime):
            changes = tuple(self._remedies(_scope_of(self._judge, refused)).for_ordinary_pods())
            trial = self._whole_trial(_Candidate(changes=changes)) if changes else None
            if trial and trial.is_safe and not self._new_drawer(trial.judge).refused_gangs:
                return self._with_patches(self._with_less_doubt(trial) or trial)
        return None

    def _trials(self, workload: Workload) -> Iterator[_Trial]:
        """Try single remedies first, and then their combinations."""
        waiting = deque(self._extensions(_Candidate(), self._judge, self._flaw, workload))
        for candidate, judge, of_witnesses in self._in_turn(waiting):
            is_refuted = not of_witnesses.witnesses.keys().isdisjoint(self._as_bad)
            effect = None if is_refuted else self._effect(candidate, judge)
            trial = _Trial(candidate=candidate, judge=judge, tally=of_witnesses, flaw=self._flaw, effect=effect)
            if trial.is_safe:
                trial = replace(trial, tally=self._tally(candidate, judge, stop_at=tuple(Flaw)))
                trial = self._with_less_doubt(trial) or trial
            yield trial
            tally = trial.tally
            if tally.worst and len(candidate.witnesses) < _MAX_CHANGES and not _only_moves_a_limit(candidate):
                witness = tally.witnesses[tally.worst]
                if witness not in candidate.witnesses or tally.worst is not self._flaw:
                    waiting += self._extensions(candidate, judge, tally.worst, witness)

    def _with_less_doubt(self, trial: _Trial) -> _Trial | None:
        """Return the trial of the candidate with its second setting, if that one is safe and decides more draws."""
        if trial.tally.witnesses or not trial.undecided:
            return None
        workload = next(workload for workload in trial.tally.tried if workload in trial.undecided)
        candidate = self._against_doubt(trial.candidate, trial.judge, workload)
        other = self._whole_trial(candidate) if candidate else None
        if other and other.is_safe and not other.tally.witnesses and len(other.undecided) < len(trial.undecided):
            return other
        return None

    def _against_doubt(self, candidate: _Candidate, judge: Judge, undecided: Workload) -> _Candidate | None:
        """A setting may need a second one before its draws are decided, as Kueue's Topology needs a common cohort."""
        more = tuple(self._remedies(_scope_of(judge, undecided)).against_doubt())
        return replace(candidate, changes=(*candidate.changes, *more)) if more else None

    def _whole_trial(self, candidate: _Candidate) -> _Trial | None:
        if (judge := self._judge_after(candidate)) is None:
            return None
        tally, effect = self._tally(candidate, judge, stop_at=tuple(Flaw)), self._effect(candidate, judge)
        return _Trial(candidate=candidate, judge=judge, tally=tally, flaw=self._flaw, effect=effect)

    def _effect(self, candidate: _Candidate, judge: Judge) -> Effect | None:
        """Return None if the input cannot take the changes while it has its own gangs."""
        if not self._ordinary_work.has_own_work:
            return self._ordinary_work.effect(judge, None)
        try:
            plan = Plan(self._files, candidate.changes, self._remedies)
            own = self._files.changed(plan.edits, plan.additions).cluster
        except InputError, Refused, NotEditable:
            return None
        return self._ordinary_work.effect(judge, own)

    def _in_turn(self, waiting: deque[_Candidate]) -> Iterator[tuple[_Candidate, Judge, Tally]]:
        """Yield the candidates that are worth a trial, each with its judge and what its witnesses now show.

        One that leaves a witness undecided cannot become sure, so it comes only when no other is waiting. The caller
        may add to ``waiting``.
        """
        reached = _reached(self._drawer)
        seen: set[frozenset[str]] = set()
        postponed: deque[tuple[_Candidate, Judge, Tally]] = deque()
        while True:
            while waiting and len(seen) < _MAX_TRIALS:
                candidate = waiting.popleft()
                judge = None if frozenset(candidate.texts) in seen else self._judge_after(candidate)
                if judge is None:
                    continue
                seen.add(frozenset(candidate.texts))
                drawer = self._new_drawer(judge)
                # What starts nothing violates nothing, and a question that fails without gangs is not asked.
                if not _reached(drawer) >= reached or not set(judge.questions) >= set(self._judge.questions):
                    continue
                of_witnesses = try_workloads(judge, drawer, len(candidate.witnesses), first=candidate.witnesses)
                if of_witnesses.timed_out:
                    raise task_out_of_time()
                if of_witnesses.worst or of_witnesses.undecided.isdisjoint(candidate.witnesses):
                    yield candidate, judge, of_witnesses
                else:
                    postponed.append((candidate, judge, of_witnesses))
                    if extended := self._against_doubt(candidate, judge, candidate.witnesses[-1]):
                        waiting.appendleft(extended)
            if not postponed:
                self._gave_up = any(frozenset(candidate.texts) not in seen for candidate in waiting)
                return
            yield postponed.popleft()

    def _tally(self, candidate: _Candidate, judge: Judge, stop_at: Sequence[Flaw]) -> Tally:
        tally = try_workloads(judge, self._new_drawer(judge), self._count, first=candidate.witnesses, stop_at=stop_at)
        if tally.timed_out:
            raise task_out_of_time()
        return tally

    def _second_best(self, failed: Sequence[_Trial]) -> _Trial | None:
        """A trial has stopped at its first flaw. If that is a mild one, the serious one may still be gone."""
        as_bad, safe = self._as_bad, [trial for trial in failed if trial.is_safe]
        for trial in sorted(safe, key=lambda trial: bool(trial.tally.witnesses)):
            if trial.tally.witnesses.keys().isdisjoint(as_bad) and not _only_moves_a_limit(trial.candidate):
                tally = self._tally(trial.candidate, trial.judge, as_bad)
                if tally.witnesses.keys().isdisjoint(as_bad):
                    return replace(trial, tally=tally)
        return None

    def _extensions(self, base: _Candidate, judge: Judge, flaw: Flaw, workload: Workload) -> Iterator[_Candidate]:
        """Yield ``base`` with each remedy for a flaw that it leaves."""
        base = replace(base, witnesses=(*base.witnesses, workload))
        options = [*self._against_loop(judge, workload), *self._against_violation(judge, flaw, workload)]
        taken = edited_places(base.changes)  # a second change of one value would undo the first
        for changes in sorted(options, key=lambda changes: changes[0].risk.level):
            is_new = all(change.text not in base.texts for change in changes)
            if is_new and taken.isdisjoint(edited_places(changes)):
                yield replace(base, changes=(*base.changes, *changes))

    def _against_loop(self, judge: Judge, workload: Workload) -> Iterator[list[SettingChange]]:
        if judge.judgement(workload).loops:
            yield from ([change] for change in self._remedies(_scope_of(judge, workload)).against_loop())

    def _against_violation(self, judge: Judge, flaw: Flaw, workload: Workload) -> Iterator[list[SettingChange]]:
        if flaw.question is None:
            return
        result = judge.judgement(workload).results[flaw.question]
        causes = {gang: Reason.of(why) for violation in result.violations for gang, why in violation.reasons.items()}
        scope = Scope(judge.source_with(workload), result.question, causes, result.queues, result.resources)
        remedies = self._remedies(scope)
        self._untried += remedies.untried()
        for remedy in (*remedies.all(), *([setting] for setting in remedies.safeguards())):
            changes = [setting.at(max(setting.guess, 1)) for setting in remedy]
            if changes and self._is_setting(changes[0]):
                yield list(filter(self._is_setting, changes))
        yield from ([removal] for removal in _quota_removals(scope))

    def _is_setting(self, change: SettingChange) -> bool:
        """Return whether it changes the configuration alone."""
        if change.risk in (Risk.WORKLOAD, Risk.NODES) or change.resubmits or change.deletes or change.requeues:
            return False
        objects = filter(None, map(self._judge.source.object_of, change.edits))
        if any(edited.kind in ("Node", "ResourceQuota") for edited in objects):
            return False  # more room only moves a limit; see also _quota_removals
        return all(address(edit)[0] in self._documents for edit in (*change.edits, *change.effects))

    def _judge_after(self, candidate: _Candidate) -> Judge | None:
        """Return None if the cluster would refuse the changes, or the input cannot take them."""
        source = self._judge.source
        try:
            plan = Plan(source, candidate.changes, self._remedies)
            plan.steps()
            return Judge(source.changed(plan.edits, plan.additions), candidate.witnesses)
        except InputError, Refused, NotEditable:
            return None

    def _with_patches(self, trial: _Trial) -> TriedSetting:
        plan = Plan(self._files, trial.candidate.changes, self._remedies)
        documents = self._files.collection.documents
        base = base_directory([root.document.file for root in documents])
        diff = unified_diff(patched_texts(documents, plan.edits, plan.additions), base)
        setting = _in_words(trial)
        return replace(setting, instructions=replace(setting.instructions, steps=plan.steps(), diff=diff, base=base))


def _scope_of(judge: Judge, workload: Workload) -> Scope:
    """Return the scope of all gangs of a workload, for remedies that read no cause."""
    source = judge.source_with(workload)
    statuses = filter(None, (status_of(source.cluster, position) for position in range(len(workload))))
    return Scope(source, None, {status.name: Reason("it may not start") for status in statuses})


def _quota_removals(scope: Scope) -> Iterator[SettingChange]:
    """A ResourceQuota also counts the pods that wait, so enough gangs fill one of any size. Raising it is no remedy."""
    namespaces = {gang.namespace for gang in scope.gangs}
    for quota in scope.index.of(CORE, "ResourceQuota"):
        stated = section(quota.spec, "hard").mapping()
        keys = [key for key in stated if scope.need.amount(base_name(quota_resource(key)))]
        if keys and quota.namespace in namespaces:
            yield SettingChange(
                f"remove {series(keys)} from ResourceQuota {quota.full_name}",
                Risk.SCHEDULER,
                tuple(remove(quota.spec, "hard", key) for key in keys),
                price=f"namespace {quota.namespace} loses that limit",
            )


def _reached(drawer: Drawer) -> set[tuple[str, str]]:
    """Return each queue with each node that its gangs can use."""
    return {(pool.allowance.title, node) for pool in drawer.pools for node in pool.nodes}


def _only_moves_a_limit(candidate: _Candidate) -> bool:
    return any(change.only_relaxes for change in candidate.changes)


def _in_words(trial: _Trial) -> TriedSetting:
    candidate, tally = trial.candidate, trial.tally
    prices = [change.price for change in candidate.changes if change.price]
    return TriedSetting(
        changes=candidate.texts,
        prices=tuple(dict.fromkeys(prices)),
        cautions=tuple(dict.fromkeys(change.caution for change in candidate.changes if change.caution)),
        tried=len(tally.tried),
        undecided=len(trial.undecided),
        is_sure=trial.is_sure,
        remaining=tally.worst.text if tally.worst else "",
        stopped=trial.effect.stopped if trial.effect else (),
        waits=trial.effect.waits if trial.effect else None,
        instructions=Instructions(stem="setting", steps=()),
    )
