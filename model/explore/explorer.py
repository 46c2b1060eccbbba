"""`explore`: decides the properties of a machine by visiting every reachable state."""

from __future__ import annotations

import functools
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import Native
from model.explore.coverage.audit import audited
from model.explore.coverage.unseen import unseen
from model.explore.liveness.liveness import Liveness
from model.explore.packing import PackedProgram, pack
from model.explore.possible import first_stuck
from model.explore.search.budget import Budget, OutOfBudget
from model.explore.search.checkpoint import machine_to_resume, read
from model.explore.search.limits import Limits, Progress, workers
from model.explore.search.saving import Saving
from model.explore.search.search import Occurrence, Search
from model.explore.search.spill import Spill
from model.explore.traces.recover import Recovery
from model.explore.traces.simplest import MAX_BEFORE_GOAL, MAX_STATES
from model.language import Machine, Property, PropertyKind
from model.language.machine.out_of_date import Note
from model.language.printing.helpers import premise_text
from model.language.terms.expressions import Expr
from model.language.terms.properties import DOES_NOT_APPLY
from model.lowering.lower import BUILT_IN_EVENTS, Event, EventKind, Program, lower
from model.results.coverage import Unseen
from model.results.trace import in_steps
from model.results.verdict import NOT_REACHED, Coverage, Outcome, PropertyVerdict, Verdict, doubted

_SHORT_RUN = 1_000  # witness traces up to this length are built even after the time limit


def explore(
    machine: Machine,
    *,
    max_states: int | None = None,
    max_memory: int | None = None,
    time_limit: float | None = None,
    stop_at_first: bool = False,
    threads: int | None = None,
    symmetry: bool = False,
    progress: Callable[[Progress], None] | None = None,
    coverage: bool = False,
    stop: Callable[[], bool] | None = None,
    saving: Saving | None = None,
    resume: Path | None = None,
    spill: Path | None = None,
    time_spent: float = 0.0,
) -> Verdict:
    """Explore ``machine`` exhaustively. Raises SpecError if it cannot be compiled.

    ``coverage`` adds a coverage report as the verdict's ``unseen``. See `Exploration` for the other arguments.
    """
    exploration = Exploration(
        machine,
        max_states=max_states,
        max_memory=max_memory,
        time_limit=time_limit,
        stop_at_first=stop_at_first,
        threads=threads,
        symmetry=symmetry,
        progress=progress,
        stop=stop,
        saving=saving,
        resume=resume,
        spill=spill,
        time_spent=time_spent,
    )
    return exploration.with_coverage() if coverage else exploration.audited


def unexplored(machine: Machine, why: str) -> Verdict:
    """Return the verdict of a search that never began, in which every property is UNKNOWN."""
    kinds = {claim.name: claim.kind.value for claim in machine.properties}
    kinds |= {event.name: event.kind.value for event in BUILT_IN_EVENTS}
    how = f"{why} before the search began"
    return Verdict(
        machine.name,
        dict(machine.parameters),
        tuple(PropertyVerdict(name, kind, Outcome.UNKNOWN, how) for name, kind in kinds.items()),
        Coverage(0, 0, 0, {action.name: 0 for action in machine.actions}, complete=False, budget=why),
        machine.warnings,
        need_not_fire=tuple(action.name for action in machine.actions if not action.must_fire),
        defaults=machine.defaults,
    )


class Exploration:
    """Runs an exhaustive search, and keeps its verdict and states.

    When a budget runs out, undecided properties are UNKNOWN. The states already found are still checked, unless the
    budget was time. The time limit also ends the analyses after the search, but violations always get their traces.

    - ``max_states``, ``max_memory``, ``time_limit``: budgets, in states, bytes and seconds. The default for memory is a
      share of what is free.
    - ``time_spent``: the part of ``time_limit`` that earlier searches have used.
    - ``memory_held``: the part of ``max_memory`` that they still hold.
    - ``stop_at_first``: stop at the first violation, and leave the other properties UNKNOWN.
    - ``symmetry``: enable symmetry reduction. Counts are then up to symmetry, and liveness properties are UNKNOWN.
    - ``progress``: called about ten times a second, and at the end.
    - ``stop``: polled between batches, up to some tenths of a second apart. True acts like an exhausted budget.
    - ``saving``: writes checkpoints.
    - ``resume``: a checkpoint to continue from, with any number of threads. The results equal those of an uninterrupted
      run. Raises CheckpointError if it is unusable.
    - ``spill``: a directory for states that do not fit in memory. Raises SpillError if it is unusable.
    - ``any_traces``: accept any shortest trace instead of one that changes few cells.
    - ``lowering``, ``compiling``: replace `lower` and `Native`, to share work between similar machines.
    - ``recovering``: replaces `Recovery`, for a program that the interpreter cannot replay.
    """

    def __init__(
        self,
        machine: Machine,
        *,
        max_states: int | None = None,
        max_memory: int | None = None,
        time_limit: float | None = None,
        stop_at_first: bool = False,
        threads: int | None = None,
        symmetry: bool = False,
        progress: Callable[[Progress], None] | None = None,
        stop: Callable[[], bool] | None = None,
        saving: Saving | None = None,
        resume: Path | None = None,
        spill: Path | None = None,
        any_traces: bool = False,
        lowering: Callable[[Machine], Program] = lower,
        time_spent: float = 0.0,
        memory_held: int = 0,
        compiling: Callable[[PackedProgram], Native] = Native,
        recovering: type[Recovery] = Recovery,
    ) -> None:
        for name, value in (("max_states", max_states), ("max_memory", max_memory), ("time_limit", time_limit)):
            if value is not None and value < 0:
                raise ValueError(f"{name} must not be negative, got {value}")
        together = workers(threads)
        started = time.perf_counter()
        machine, notes = (machine, ()) if resume is None else machine_to_resume(resume, machine)
        self.program: PackedProgram = pack(machine, symmetry=symmetry, lowering=lowering)
        native = compiling(self.program)
        compiled = time.perf_counter()
        limits = Limits(max_memory, max_states, time_limit, stop_at_first, spent=time_spent, held=memory_held)
        disk = None if spill is None else Spill(spill, native.shards)
        edges = bool(self.program.possible or self.program.live)
        self.search = Search(
            self.program, native, limits, progress, threads=together, stop=stop, saving=saving, spill=disk, edges=edges
        )
        if resume is not None:
            read(resume, self.search)
        self.search.run()
        self.budget = Budget(self.search)
        """What the limits leave for analyses of the states."""
        self._recovery = recovering(self.search, 0 if any_traces else MAX_STATES, self.budget)
        properties = tuple(map(self._property, machine.properties)) + tuple(
            self._universal(event.name, event.kind.value, event.kind, []) for event in BUILT_IN_EVENTS
        )
        self.search.take_edges()  # frees them, if no property needed them
        undecided = any(p.outcome is Outcome.UNKNOWN for p in properties)
        if saving is not None and self.search.complete and self.search.stopped and undecided:
            saving.at_end(self.search, interrupted=True)
        own = (*machine.warnings, *machine.notes)
        properties = tuple(doubted(each, own) for each in properties)
        about_the_run = (*native.problems, *(saving.warnings if saving is not None else ()))
        warnings = (*notes, *own, *map(Note, about_the_run))
        self.verdict = self._verdict(properties, compiled - started, time.perf_counter() - compiled, warnings)

    # ---- the states, for tests and analyses

    @property
    def states(self) -> NDArray[np.int64]:
        """The raw values of all states, nearest first. Columns follow ``machine.cells()``."""
        return np.concatenate([self.program.layout.unpack_all(s.states) for s in self.search.shards])[self._order]

    @property
    def distances(self) -> NDArray[np.int64]:
        """The length of a shortest path to each of `states`."""
        return np.sort(self._depths)

    @property
    def _depths(self) -> NDArray[np.int64]:
        """The distances shard by shard."""
        columns = zip(self.search.starts.columns, self.search.counts, strict=True)
        return np.concatenate([np.searchsorted(np.array(c), np.arange(n), side="right") - 1 for c, n in columns])

    @property
    def _order(self) -> NDArray[np.int64]:
        """States by distance, then by number, then by shard."""
        numbers = np.concatenate([np.arange(n) for n in self.search.counts])
        return np.lexsort((numbers, self._depths))

    def has_occurred(self, event: Event) -> bool:
        """Whether ``event`` occurred in an explored state or step."""
        return self._first(event) is not None

    @functools.cached_property
    def unseen(self) -> Unseen:
        """The coverage report: blocked actions, values never taken, and steps that change nothing."""
        return unseen(self.search, self._recovery, self.budget)

    @functools.cached_property
    def audited(self) -> Verdict:
        """The verdict, in which a property or a ``when`` block that checks or does nothing is VACUOUS."""
        return audited(self.search, self.budget, self.verdict)

    def with_coverage(self) -> Verdict:
        """The verdict with the coverage report. `deadlock_free` also counts the states that have only idle steps."""
        started = time.perf_counter()
        verdict, found = self.audited, self.unseen
        seconds = verdict.coverage.seconds + time.perf_counter() - started
        properties = verdict.properties
        if found.stuck is not None:
            suffix = f"; in {found.stuck.states:,} of them every step changes nothing"
            properties = tuple(
                replace(p, how=p.how + suffix) if p.kind == "deadlock" and p.outcome is Outcome.HOLDS else p
                for p in properties
            )
        return replace(
            verdict,
            properties=properties,
            coverage=replace(verdict.coverage, seconds=seconds),
            warnings=(*verdict.warnings, *found.warnings),
            unseen=found,
        )

    # ---- verdicts

    def _verdict(
        self,
        properties: tuple[PropertyVerdict, ...],
        compile_seconds: float,
        seconds: float,
        warnings: tuple[str, ...],
    ) -> Verdict:
        search, machine, canonical = self.search, self.program.machine, self.program.canonical
        coverage = Coverage(
            distinct_states=search.count,
            transitions=search.transitions,
            depth=search.depth,
            actions={a.name: n for a, n in zip(machine.actions, search.fired, strict=True)},
            complete=search.complete,
            budget=search.budget,
            seconds=seconds,
            compile_seconds=compile_seconds,
            bytes_per_state=search.memory / max(1, search.count),
            symmetry=None if canonical is None else canonical.symmetry.describe(machine),
        )
        excused = tuple(each.name for each in machine.actions if not each.must_fire)
        return Verdict(
            machine.name,
            dict(machine.parameters),
            properties,
            coverage,
            warnings,
            need_not_fire=excused,
            defaults=machine.defaults,
            changes=machine.changes_in_force,
        )

    def _property(self, p: Property) -> PropertyVerdict:
        if p.kind is PropertyKind.SOMETIMES:
            return self._sometimes(p)
        if p.kind is PropertyKind.POSSIBLE:
            return self._possible(p)
        if p.kind.is_liveness:
            if self.program.canonical is not None:
                how = "liveness cannot be checked with symmetry reduction: run without --symmetry"
                return PropertyVerdict(p.name, p.kind.value, Outcome.UNKNOWN, how)
            undecided = self._undecided(p.name, p.kind.value)
            return self.liveness.verdict(p) if undecided is None else undecided
        kind = EventKind.STEP if p.kind is PropertyKind.STEP else EventKind.ALWAYS
        return self._universal(p.name, p.kind.value, kind, list(enumerate(p.premises)), p.must_apply)

    def _universal(
        self, name: str, kind: str, event: EventKind, premises: list[tuple[int, Expr]], must_apply: bool = True
    ) -> PropertyVerdict:
        """The verdict of a property of all states or all steps."""
        found = self._first(Event(event, name))
        if found is not None:
            return self._violated(kind, found, Event(event, name))
        undecided = self._undecided(name, kind)
        if undecided is not None:
            return undecided
        for number, premise in premises:
            if self._first(Event(EventKind.PREMISE, name, number)) is None:
                if not must_apply:
                    return PropertyVerdict(name, kind, Outcome.HOLDS, DOES_NOT_APPLY)
                how = f"premise never true: {premise_text(self.program.machine, premise)}"
                return PropertyVerdict(name, kind, Outcome.VACUOUS, how)
        steps = event in (EventKind.STEP, EventKind.RANGE, EventKind.WRITE)
        return PropertyVerdict(name, kind, Outcome.HOLDS, self._all_transitions() if steps else self._all_states())

    @functools.cached_property
    def liveness(self) -> Liveness:
        """The analysis of the liveness properties."""
        return Liveness(self.search, self._recovery, self._all_states(), self.budget)

    def _sometimes(self, p: Property) -> PropertyVerdict:
        found = self._first(Event(EventKind.SOMETIMES, p.name))
        if found is not None:
            depth = self.search.depth_of(found.state)
            how = f"reached after {in_steps(depth)}"
            out = self._recovery.time_out
            if out is not None and depth > _SHORT_RUN:
                reason = f"the trace was not built: {out}"
                return PropertyVerdict(p.name, p.kind.value, Outcome.HOLDS, how, None, reason)
            trace, _, note = self._recovery.simple_trace(found, Event(EventKind.SOMETIMES, p.name), MAX_BEFORE_GOAL)
            return PropertyVerdict(p.name, p.kind.value, Outcome.HOLDS, how, trace, note)
        how = NOT_REACHED + self._all_states()
        undecided = self._undecided(p.name, p.kind.value)
        return PropertyVerdict(p.name, p.kind.value, Outcome.VACUOUS, how) if undecided is None else undecided

    def _possible(self, p: Property) -> PropertyVerdict:
        kind = p.kind.value
        undecided = self._undecided(p.name, kind)
        if undecided is not None:
            return undecided
        try:
            stuck = first_stuck(self.search, self.liveness.graphs, dict(self.program.possible)[p.name], self.budget)
        except OutOfBudget as out:
            how = f"{out} while checking reachability in {self._all_states()}"
            return PropertyVerdict(p.name, kind, Outcome.UNKNOWN, how)
        if stuck is None:
            return PropertyVerdict(p.name, kind, Outcome.HOLDS, f"from {self._all_states()}")
        trace, _, note = self._recovery.simple_trace(Occurrence(stuck, None))
        how = f"unreachable after {in_steps(len(trace))}"
        return PropertyVerdict(p.name, kind, Outcome.VIOLATED, how, trace, note)

    def _violated(self, kind: str, found: Occurrence, event: Event) -> PropertyVerdict:
        trace, fault, note = self._recovery.simple_trace(found, event)
        where = "" if fault is None else f", at {fault.at}: {fault.message}"
        how = f"violated after {in_steps(len(trace))}{where}"
        return PropertyVerdict(event.name, kind, Outcome.VIOLATED, how, trace, note)

    def _undecided(self, name: str, kind: str) -> PropertyVerdict | None:
        """An UNKNOWN verdict if the search is incomplete, else None."""
        search = self.search
        if not search.complete:
            how = f"{search.budget}; {search.count:,} states found, complete to depth {search.complete_depth}"
            if search.complete_depth < 0:
                how = f"{search.budget} before all initial states were found"
            return PropertyVerdict(name, kind, Outcome.UNKNOWN, how)
        return None

    def _first(self, event: Event) -> Occurrence | None:
        return self.search.first.get(self.program.events.index(event))

    def _all_states(self) -> str:
        count = self.search.count
        words = "the only state" if count == 1 else f"all {count:,} states"
        return words + self._up_to() + self._fault_note()

    def _up_to(self) -> str:
        return "" if self.program.canonical is None else " up to symmetry"

    def _all_transitions(self) -> str:
        count = self.search.transitions
        return (f"all {count:,} steps" if count != 1 else "the only step") + self._up_to()

    def _fault_note(self) -> str:
        """A qualifier for "all states" if there is a faulty step, which has no successor."""
        faulty = (Event(EventKind.RANGE, "values_in_range"), Event(EventKind.WRITE, "one_write_per_cell"))
        return " reached without a faulty step" if any(self._first(f) is not None for f in faulty) else ""
