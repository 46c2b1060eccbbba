"""Finds the proofs that say nothing, because the *premise* of their property is never true.

``implies(runs[j], held[j] == need[j])`` holds if no job ever runs. So each premise, here ``runs[j]``, is sought in the
explored states or in short runs. That one which was not seen never comes true is a claim like any other. If that is
proved, the property is VACUOUS. Otherwise its answer mentions that the premise was not seen.

An `Event` names one premise of one property.
"""

from collections.abc import Collection
from dataclasses import replace
from typing import Final

from model.explore import Exploration
from model.language.printing.helpers import premise_text
from model.lowering.lower import Event
from model.parameters.smt.solving import OutOfTime
from model.prove.bounded import Bounded
from model.prove.claims import premises
from model.prove.one_size.grounded import Grounded
from model.prove.strengthen.infer import Inference
from model.results.basis import Basis
from model.results.claimed import Claimed
from model.results.verdict import Outcome

_MAX_LEMMAS: Final = 48
"""To show that premises are never true. It is a count, so that the verdict is the same on a busy machine."""


class Premises:
    """The premises of the properties ``names``."""

    def __init__(self, grounded: Grounded, names: Collection[str]) -> None:
        self._grounded: Final = grounded
        self.unseen: Final = {
            event: never for event, never in premises(grounded.program).items() if event.name in names
        }
        """Those that were not seen to be true yet, each with the claim that it never is."""
        self.sought_in: str | None = None
        """Where they were sought, such as "2,000 states"."""
        self._never_true: set[Event] = set()

    def seek_in_states(self, explored: Exploration) -> None:
        """Drop those that are true in an ``explored`` state or step."""
        self.sought_in = f"{explored.verdict.coverage.distinct_states:,} states"
        for event in list(filter(explored.has_occurred, self.unseen)):
            del self.unseen[event]

    def seek_in_runs(self, length: int) -> None:
        """Drop those that are true in a run of up to ``length`` steps, if the search gets that far in time."""
        found = self._search(length)
        if found.why is None:
            self.sought_in = f"runs of up to {length} steps"
            self._drop(found.traces)

    def prove_never_true(self, inference: Inference) -> None:
        """Try to prove that the unseen ones never come true. Raises OutOfTime."""
        at_start = self._search(0)  # the base case, since the samples may miss an initial state
        self._drop(at_start.traces)
        if at_start.why is not None:
            raise OutOfTime(at_start.why)
        if self.unseen:
            proved = inference.provable(list(self.unseen.values()), _MAX_LEMMAS)
            self._never_true = {event for event, never in self.unseen.items() if never.name in proved}

    def _search(self, length: int) -> Bounded:
        search = self._grounded.runs(list(self.unseen.values()))
        search.run(length)
        return search.found

    def _drop(self, violated: Collection[str]) -> None:
        for event in [event for event, never in self.unseen.items() if never.name in violated]:
            del self.unseen[event]

    def qualified(self, claimed: Claimed) -> Claimed:
        """``claimed``, as VACUOUS if a premise is proved never true, or with a remark on one that was not seen."""
        verdict, machine = claimed.verdict, self._grounded.machine
        event = next((event for event in self.unseen if event.name == verdict.name), None)
        if verdict.outcome is not Outcome.HOLDS or self.sought_in is None or event is None:
            return claimed
        claim = next(claim for claim in machine.properties if claim.name == event.name)
        premise = premise_text(machine, claim.premises[event.premise])
        if event in self._never_true:
            how = f"its condition is never true: {premise}"
            if claim.must_apply:
                verdict = verdict.revised(Outcome.VACUOUS, how)
            else:  # the spec has excused it
                verdict = verdict.revised(Outcome.HOLDS, how, Basis.RESERVATION)
        else:
            verdict = verdict.with_reservation(f"its condition was not seen to be true in {self.sought_in}: {premise}")
        return replace(claimed, verdict=verdict)
