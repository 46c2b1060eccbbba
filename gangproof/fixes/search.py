"""Searches for the smallest change of settings that resolves each problem, and verifies it."""

from __future__ import annotations

import bisect
import time
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from pathlib import Path
from typing import Final

from gangproof.analysis.verification import Question, Result, Verdict, verify
from gangproof.fixes.edits import NotEditable, outermost
from gangproof.fixes.patches import ObjectPatch, base_directory, object_patches, patched_texts, unified_diff
from gangproof.fixes.remedies import remedies, unplaceable
from gangproof.fixes.setting import Change, Remedy, Scope
from gangproof.fixes.source import Source
from gangproof.systems import run_scheduler
from reference.cluster import Cluster, Placement, ReasonCode
from reference.errors import InputError
from reference.manifests import System
from reference.parsing.pruning import REMOVED

MAX_ALTERNATIVES: Final = 3
_TRIAL_SECONDS: Final = 3.0
"""One undecidable candidate must not use up the time of all the others."""
_MAX_CACHED: Final = 50_000
"""The most nodes and pods to keep in the clusters of earlier trials."""


@dataclass(frozen=True, slots=True)
class Fix:
    """A verified change and its other effects. ``diff`` is empty if the input cannot be edited as text."""

    changes: tuple[str, ...]
    gains: tuple[str, ...]
    """Gangs that the scheduler admits only after the change."""
    loses: tuple[str, ...]
    """Gangs that it no longer admits, or that now lose pods."""
    verdicts: tuple[tuple[Question, Verdict, Verdict], ...]
    """The checks whose verdict changes, with the verdict before and after."""
    diff: str
    patches: tuple[ObjectPatch, ...]
    manual: tuple[str, ...] = ()
    """The changes that no patch of a live object can make."""


@dataclass(frozen=True, slots=True)
class Problem:
    """A violated check, or one pending gang if ``question`` is None. ``fixes`` are alternatives, best first."""

    question: Question | None
    gangs: tuple[str, ...]
    fixes: tuple[Fix, ...] = ()
    complete: bool = False
    """Whether the search ended within the time limit."""
    queues: tuple[str, ...] = ()
    unplaceable: tuple[str, ...] = ()
    """Those of the gangs that have a pod which fits no node."""
    has_placeholders: bool = False
    """Whether those pods are YuniKorn placeholders, which a task group describes."""

    @property
    def name(self) -> str:
        """The name of the check or of the gang."""
        return self.question.value if self.question else self.gangs[0]


@dataclass(frozen=True, slots=True)
class Fixes:
    """The result of a search. The paths in the diffs start at ``base``."""

    problems: tuple[Problem, ...] = ()
    base: Path = Path()
    is_quick: bool = False


def find_fixes(*paths: str | Path, system: str | None = None, time_limit: float = 60.0, quick: bool = False) -> Fixes:
    """Search for fixes of each violated check and of each pending gang. Nothing is written.

    ``quick`` skips the pending gangs, and stops at the first fix of each check.
    Traces and native files have no settings to change, and give no problems. Raises InputError for bad input.
    """
    source = Source([str(each) for each in paths], System(system) if system else None)
    if not source.has_settings:
        return Fixes()
    search = _Search(source, time.monotonic() + time_limit)
    problems = [each for each in search.problems(time_limit) if each.question or not quick]
    return Fixes(tuple(search.solve(each, quick) for each in problems), search.base, quick)


class _OutOfTime(Exception):
    pass


class _Outcome:
    """The scheduler's and the verifier's answers for one cluster, each computed on first use."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self._results: dict[Question, Result] = {}

    @cached_property
    def placement(self) -> Placement:
        return run_scheduler(self.cluster).placement

    def result(self, question: Question, seconds: float) -> Result:
        if question not in self._results:
            self._results[question] = verify(self.cluster, questions=(question,), time_limit=seconds)[question]
        return self._results[question]

    def victims(self) -> set[str]:
        evicted = {each.victim for each in self.placement.evictions if each.preemptor}
        return {
            pod.application or pod.name for pod in (*self.cluster.running, *self.cluster.foreign) if pod.name in evicted
        }


class _Search:
    def __init__(self, source: Source, deadline: float) -> None:
        self._source, self._deadline, self._before = source, deadline, _Outcome(source.cluster)
        self._patience = _TRIAL_SECONDS
        self._tried: dict[Hashable, _Outcome] = {}
        """Related problems try the same changes."""
        self.base = base_directory([root.document.file for root in source.collection.documents])

    @cached_property
    def _deadlocked(self) -> set[str]:
        """The gangs that are stuck now. The scheduler's run admits one only because another times out."""
        violations = self._before.result(Question.DEADLOCK, self._patience).violations
        return {name for each in violations if each.in_snapshot for name in each.reasons}

    def problems(self, seconds: float) -> Iterator[Problem]:
        for question in Question:
            began = time.monotonic()
            if (result := self._before.result(question, seconds)).verdict is Verdict.VIOLATED:
                self._patience = max(self._patience, 10 * (time.monotonic() - began))
                yield Problem(question, result.gangs, queues=result.queues)
        gangs = self._source.cluster.gangs()
        for name in sorted(self._before.placement.pending, key=lambda name: -gangs[name].definition.priority):
            hold = gangs[name].hold
            if hold is None or hold.code is ReasonCode.QUOTA:
                yield Problem(None, (name,))

    def solve(self, problem: Problem, quick: bool) -> Problem:
        found: dict[tuple[str, ...], Fix] = {}
        try:
            self._seconds()
            gangs = self._source.cluster.gangs()
            scope = Scope(self._source, tuple(gangs[name].definition for name in problem.gangs), problem.queues)
            names = tuple(unplaceable(scope))
            reserves = self._source.cluster.system == "yunikorn" and any(gangs[n].definition.is_gang for n in names)
            problem = replace(problem, unplaceable=names, has_placeholders=reserves)
            for remedy in remedies(scope):
                if (fix := self._smallest(problem, [each for each in remedy if each.steps > 0])) is not None:
                    found.setdefault(fix.changes, fix)
                    if quick:
                        break
            problem = replace(problem, complete=True)
        except _OutOfTime:
            pass
        return replace(problem, fixes=tuple(sorted(found.values(), key=_harm)[:MAX_ALTERNATIVES]))

    def _smallest(self, problem: Problem, remedy: Remedy) -> Fix | None:
        """Start with every setting at its extreme, then take each back as far as the problem stays resolved."""
        best: tuple[list[Change], _Outcome] | None = None
        steps = [each.steps for each in remedy]

        def resolves(position: int, step: int) -> bool:
            nonlocal best
            trial = [*steps[:position], step, *steps[position + 1 :]]
            changes = [setting.at(n) for setting, n in zip(remedy, trial, strict=True) if n]
            outcome = self._try(problem, changes) if changes else None
            if outcome is not None:
                best, steps[position] = (changes, outcome), step
            return outcome is not None

        if remedy and resolves(0, steps[0]):
            for i in range(len(remedy)):
                if not resolves(i, 0):
                    bisect.bisect_left(range(1, steps[i]), True, key=partial(resolves, i))
        return self._fix(problem, *best) if best else None

    def _try(self, problem: Problem, changes: Sequence[Change]) -> _Outcome | None:
        self._seconds()
        try:
            key = tuple((each.text, *(edit.path for edit in each.edits)) for each in changes)
            if (after := self._tried.get(key)) is None:
                edits = outermost(edit for each in changes for edit in each.edits)
                after = _Outcome(self._source.changed(edits, [new for each in changes for new in each.additions]))
                if len(self._tried) * (len(after.cluster.nodes) + len(after.cluster.running)) < _MAX_CACHED:
                    self._tried[key] = after
            return after if self._resolves(problem, after) else None
        except (InputError, NotEditable):
            return None

    def _resolves(self, problem: Problem, after: _Outcome) -> bool:
        before = self._source.cluster
        # A gang that is rejected or missing cannot violate anything, but that is no fix. Nor is a lost queue.
        queues = {queue.name for queue in before.queues}.difference(queue.name for queue in after.cluster.queues)
        if queues or before.gangs().keys() - after.cluster.gangs().keys():
            return False
        if problem.question is None:
            return problem.name in after.placement.admitted
        if after.cluster.on_hold().keys() - before.on_hold().keys():
            return False
        return after.result(problem.question, min(self._seconds() / 4, self._patience)).verdict is Verdict.HOLDS

    def _fix(self, problem: Problem, changes: Sequence[Change], after: _Outcome) -> Fix | None:
        """Confirm the changes on patched copies of the files, and describe their effects."""
        before, documents = self._before, self._source.collection.documents
        edits = outermost(edit for each in changes for edit in each.edits)
        texts = patched_texts(documents, edits, [added for each in changes for added in each.additions])
        try:
            reloaded = self._source.reloaded(texts) if texts else None
        except InputError:
            return None
        if reloaded and reloaded != after.cluster and not self._resolves(problem, after := _Outcome(reloaded)):
            return None
        old, new = set(before.placement.admitted), set(after.placement.admitted)
        seconds = min(self._seconds() / 4, self._patience)
        verdicts = ((q, before.result(q, seconds).verdict, after.result(q, seconds).verdict) for q in Question)
        # Volcano's webhook checks each patch against the queue's relatives. The search changes the maxima of children
        # first and the guarantees of parents first; the reverse order is valid at every step.
        # A patch made from a snapshot's copy of a configuration would erase the values that the snapshot left out.
        erases = any(REMOVED in str(each.value) for each in edits)
        patches = list(object_patches(documents, [] if erases or any(c.recreates for c in changes) else edits))[::-1]
        return Fix(
            tuple(each.text for each in changes),
            tuple(sorted(new - old)),
            tuple(sorted((old - new - self._deadlocked) | (after.victims() - before.victims()))),
            tuple(
                each for each in verdicts if each[1] is not each[2] and each[1:] != (Verdict.VIOLATED, Verdict.UNKNOWN)
            ),
            unified_diff(texts, self.base),
            tuple(patches),
            tuple(each.text for each in changes if each.additions or each.recreates or erases),
        )

    def _seconds(self) -> float:
        if (left := self._deadline - time.monotonic()) <= 0:
            raise _OutOfTime
        return left


def _harm(fix: Fix) -> tuple[int, int]:
    return sum(after is not Verdict.HOLDS for _, _, after in fix.verdicts), len(fix.loses)
