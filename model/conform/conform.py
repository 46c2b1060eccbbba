"""Follows a log through a spec and computes the verdict."""

from collections.abc import Callable, Sequence
from typing import Final

from model.conform.answer import Broken, Conformance, Divergence, Ending
from model.conform.candidates import BudgetSpent, Layer
from model.conform.changes import Changes, stretches
from model.conform.diverging import DivergencePoint, Teller
from model.conform.follower import Follower, Limits, Work
from model.conform.log import Log, Record, groups
from model.conform.naming import LogNames
from model.explore.codegen.native import Native
from model.explore.packing import pack
from model.language import Machine, Property
from model.lowering.lower import EventKind
from model.results.trace import named_state
from model.semantics import Semantics

_SAMPLES: Final = 10

type Progress = Callable[[int, int, int], None]
"""Called with the numbers of explained records, of all records and of candidates."""


def conform(machine: Machine, log: Log, limits: Limits | None = None, progress: Progress | None = None) -> Conformance:
    """Check whether ``log`` is a run of ``machine``, and find the first divergence.

    Raises FileError for a name that the machine lacks, and SpecError if the machine cannot be compiled.
    """
    naming = LogNames(machine, log)
    program = pack(machine)
    work = Work(program, Native(program), Semantics(machine), naming, log, limits or Limits())
    return answer(work, progress)


def answer(work: Work, progress: Progress | None = None) -> Conformance:
    """The same for a machine that is already compiled."""
    return _Pass(work, progress).answer()


def _follower(work: Work, avoid: Property | None = None, deadline: float | None = None) -> Follower:
    return (Changes if work.log.observed else Follower)(work, avoid, deadline)


class _Pass:
    """One pass over the log, and the answer."""

    def __init__(self, work: Work, progress: Progress | None) -> None:
        self._work: Final = work
        self._records: Final = work.log.records
        self._groups: Final = stretches(self._records) if work.log.observed else groups(self._records)
        self._progress: Final = progress
        self._follower: Final = _follower(work)
        self._matched = 0

    def answer(self) -> Conformance:
        """The answer, with the properties that the log breaks."""
        layer: Layer | None = None
        try:
            self._follower.tell = self._tell
            layer = self._follower.initial()
            for group in self._groups:
                place = self._follower.after(layer, group)
                if isinstance(place, DivergencePoint):
                    return self._diverged(place, group)
                layer = place
                self._matched += len(group)
                self._tell(0, len(layer))
            layer = self._follower.at_end(layer)
            broken = self._broken(self._groups)
        except BudgetSpent as spent:
            return self._result(Ending.UNKNOWN, layer, budget=str(spent))
        # where no record could be refused, nothing was asked
        return self._result(Ending.CONFORMS if self._follower.checked else Ending.VACUOUS, layer, broken=broken)

    def _tell(self, more: int, candidates: int) -> None:
        if self._progress is not None:
            self._progress(self._matched + more, len(self._records), candidates)

    def _diverged(self, place: DivergencePoint, group: Sequence[Record]) -> Conformance:
        follower = self._follower
        before = self._groups[: next(i for i, g in enumerate(self._groups) if g is group)]
        if self._work.log.observed and place.matched:
            before.append(list(group[: place.matched]))
        teller = Teller(self._work.program, self._work.semantics, self._work.naming, follower.states, follower.steps)
        self._matched += place.matched
        divergence = teller.divergence(place, self._matched + 1, follower.history)
        try:
            broken = self._broken(before)
        except BudgetSpent:  # The divergence is already proved. Only its explanation ran out of time.
            broken = ()
        return self._result(Ending.DIVERGES, place.closed, divergence=divergence, broken=broken)

    def _broken(self, records: Sequence[Sequence[Record]]) -> tuple[Broken, ...]:
        """The properties that every run explaining ``records`` violates.

        Each property that was violated in some candidate gets a pass restricted to runs that satisfy it.
        """
        events = self._work.program.events
        kinds = (EventKind.ALWAYS, EventKind.STEP)
        names = {events[n.event].name for n in self._follower.stepper.noted() if events[n.event].kind in kinds}
        found = []
        for p in self._work.semantics.machine.properties:
            if p.name in names:
                record = _follower(self._work, p, self._follower.deadline).first_refused(records)
                if record is not None:
                    found.append(Broken(p.name, record.where, str(record)))
        return tuple(found)

    def _result(
        self,
        ending: Ending,
        layer: Layer | None,
        *,
        divergence: Divergence | None = None,
        broken: tuple[Broken, ...] = (),
        budget: str | None = None,
    ) -> Conformance:
        unpack, machine = self._work.program.layout.unpack, self._work.semantics.machine
        states: list[tuple[int, ...]] = []
        run, names = None, {}
        if layer is not None and len(layer):
            states = sorted({unpack(row) for row in layer.states.tolist()})
            run = self._follower.history.trace(layer.first, self._work.semantics, self._work.program.layout)
            names = self._follower.names(layer)
        return Conformance(
            ending,
            self._matched,
            len(self._records),
            len(states),
            self._follower.most,
            names,
            divergence,
            broken,
            run,
            tuple(named_state(machine, s) for s in states[:_SAMPLES]),
            budget,
            self._work.log.not_checked,
        )


__all__ = ["Limits", "Progress", "conform"]
