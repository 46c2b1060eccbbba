"""Turns a trial that has met its goal into the `Fix` that the user sees.

A *trial* is a change that was tried on a copy of the input, such as "raise the quota from 4 to 5". Its `Fix` adds what
the user needs in order to decide on it:

    the diff           queues.yaml, in which 4 becomes 5
    its effects        gang b starts at once, and no gang is evicted (effects.py)
    whether it lasts   it does not: with one more gang like b, the deadlock is back

A fix *lasts* if the check that it repairs still holds when more gangs of the same shapes arrive. A `Question` names
such a check, for example whether gangs can deadlock. One trial can repair several checks, and last for only some.
"""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from gangproof.analysis.verification import Question, Verdict
from gangproof.review.fixes.effects import Effects, with_lasting
from gangproof.review.fixes.forecast import Forecast, after_changes
from gangproof.review.fixes.patches import base_directory, patched_texts, unified_diff
from gangproof.review.fixes.results import Fix
from gangproof.review.fixes.trial import Trial
from gangproof.systems.remedies.scope import is_small
from reference.errors import InputError


class Describer:
    """Describes the trials of the input that ``before`` has analysed.

    ``seconds`` limits the search for whether a fix lasts. Without ``has_files``, the fixes get no diff.
    """

    def __init__(self, before: Forecast, seconds: float, *, has_files: bool) -> None:
        self._before = before
        self._seconds = seconds
        self._has_files = has_files
        self._documents = before.source.collection.documents
        self.base = base_directory([root.document.file for root in self._documents])
        """The directory to which the paths in a diff are relative."""

    def fix(self, trial: Trial, question: Question | None) -> Fix | None:
        """Return the fix for a trial that repairs ``question``. A question of None means the problem of one gang.

        The result is None if the patched files do not give the cluster that was verified. It is kept in the trial.
        """
        if question not in trial.fixes:
            if not trial.fixes:  # the first question: the diff and the effects are the same for all
                trial.described = self._with_diff_and_effects(trial)
                trial.fixes[question] = None  # so that they are not made again if the time runs out below
            trial.fixes[question] = trial.described and self._with_lasting(trial.described, trial, question)
        return trial.fixes[question]

    def _with_diff_and_effects(self, trial: Trial) -> Fix | None:
        plan = trial.plan
        texts = patched_texts(self._documents, plan.edits, plan.additions) if self._has_files else {}
        # Reading the patched files again is a check of our own patches, and too slow for a large cluster.
        if texts and is_small(self._before.cluster) and not self._agrees_with_files(texts, trial):
            return None
        return Effects(self._before, trial).as_fix(diff=unified_diff(texts, self.base))

    def _agrees_with_files(self, texts: Mapping[Path, str], trial: Trial) -> bool:
        """Return False if the patched files are invalid, or give another cluster than the one that was verified."""
        source = self._before.source
        try:
            reloaded = source.reloaded(texts)
        except InputError:
            return False
        if reloaded is None:  # some input is a pipe, which cannot be read twice
            return True
        from_files = after_changes(source, reloaded, trial.plan.changes)
        return replace(from_files, caveats=()) == replace(trial.after.cluster, caveats=())

    def _with_lasting(self, fix: Fix, trial: Trial, question: Question | None) -> Fix:
        """Return ``fix`` with the verdict on whether it lasts.

        A fix for one gang lasts if all gangs of the same shapes start. If the cluster had a deadlock that can return
        after the fix, they do not, and that verdict is used.
        """
        question = question or Question.NEVER_STARTS
        if question is Question.NEVER_STARTS and self._before.result(Question.DEADLOCK).verdict is Verdict.VIOLATED:
            for_deadlock = self.fix(trial, Question.DEADLOCK)
            if for_deadlock and for_deadlock.lasting and for_deadlock.lasting.violations:
                return replace(fix, lasting=for_deadlock.lasting)
        return with_lasting(fix, trial, question, self._seconds)
