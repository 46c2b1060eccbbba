"""`explore`: decides the properties of a machine by visiting every reachable state.

At fixed sizes a machine has finitely many states. So a breadth-first search decides an invariant, and the first
violation that it meets has a shortest trace::

    verdict = explore(machine, time_limit=60)
    verdict["quota_holds"].how        # such as "all 1,204 states", or "violated after 5 steps"

An `Exploration` only connects the four steps, each of which has its own module:

1. `pack` unrolls the machine into a program over states that are packed into words.
2. `Native` compiles that program to machine code.
3. `Search` visits the states. It notes where each *event* first occurs: a violation, a goal or a premise. The states
   are divided among *shards*, so that threads can work side by side.
4. `Judge` turns those events into a verdict for each property, and `Recovery` rebuilds the traces.
"""

import functools
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.deadline import OutOfBudget, as_stop
from gangproof.runtime.diagnostic import Diagnostic
from model.explore.codegen.native import Native
from model.explore.coverage.audit import audited
from model.explore.coverage.endless import able_to_end, must_reach_its_end
from model.explore.coverage.idle import IdleSteps, idle_steps
from model.explore.coverage.unseen import unseen
from model.explore.graph import Flags
from model.explore.judging import Judge
from model.explore.liveness.liveness import Liveness
from model.explore.packing import PackedProgram, pack
from model.explore.possible import able_to_reach
from model.explore.search.budget import Budget
from model.explore.search.checkpoint.earlier_releases import machine_to_resume
from model.explore.search.checkpoint.reading import read
from model.explore.search.limits import Limits, Progress, workers
from model.explore.search.saving import Saving
from model.explore.search.search import Search
from model.explore.search.spill import Spill
from model.explore.traces.recover import Recovery
from model.explore.traces.simplest import MAX_STATES
from model.language import Machine
from model.lowering.lower import BUILT_IN_EVENTS, Event, Program, lower
from model.results.audit import Audit
from model.results.background import Background
from model.results.coverage import Unseen
from model.results.doubts import ResultCode
from model.results.property_verdict import doubted
from model.results.verdict import Coverage, Outcome, PropertyVerdict, Verdict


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
    costs: bool = False,
) -> Verdict:
    """Explore ``machine`` exhaustively. Raises SpecError if it cannot be compiled.

    ``coverage`` adds a coverage report as the verdict's ``unseen``, and ``costs`` adds the totals of the spec's costs.
    See `Exploration` for the other arguments.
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
        costs=costs,
    )
    verdict = exploration.with_coverage() if coverage else exploration.audited
    return exploration.with_costs(verdict) if costs and machine.costs else verdict


def unexplored(machine: Machine, why: str) -> Verdict:
    """Return the verdict of a search that never began, in which every property is UNKNOWN."""
    kinds = {claim.name: claim.kind.value for claim in machine.properties}
    kinds |= {event.name: event.kind.value for event in BUILT_IN_EVENTS}
    how = f"{why} before the search began"
    never_fired = {action.name: 0 for action in machine.actions}
    return Verdict(
        spec=machine.name,
        parameters=dict(machine.parameters),
        properties=tuple(PropertyVerdict(name, kind, Outcome.UNKNOWN, how) for name, kind in kinds.items()),
        coverage=Coverage(
            distinct_states=0, transitions=0, depth=0, actions=never_fired, complete=False, budget=as_stop(why)
        ),
        warnings=machine.warnings,
        audit=Audit(need_not_fire=tuple(action.name for action in machine.actions if not action.must_fire)),
        background=Background(defaults=machine.defaults),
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
    - ``costs``: keep the steps for `with_costs`.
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
        costs: bool = False,
        lowering: Callable[[Machine], Program] = lower,
        time_spent: float = 0.0,
        memory_held: int = 0,
        compiling: Callable[[PackedProgram], Native] = Native,
        recovering: type[Recovery] = Recovery,
    ) -> None:
        for name, value in (("max_states", max_states), ("max_memory", max_memory), ("time_limit", time_limit)):
            if value is not None and value < 0:
                raise ValueError(f"{name} must not be negative, got {value}")
        thread_count = workers(threads)
        started = time.perf_counter()
        notes: tuple[Diagnostic, ...] = ()
        if resume is not None:  # a checkpoint of an earlier release needs the machine of that release
            machine, notes = machine_to_resume(resume, machine)
        self.program: PackedProgram = pack(machine, symmetry=symmetry, lowering=lowering)
        native = compiling(self.program)
        compiled = time.perf_counter()

        limits = Limits(
            memory=max_memory,
            states=max_states,
            seconds=time_limit,
            stop_at_first=stop_at_first,
            spent=time_spent,
            held=memory_held,
        )
        disk = None if spill is None else Spill(spill, native.shards)
        must_end = must_reach_its_end(machine)
        self._counts_costs = costs and bool(machine.costs) and not symmetry
        # Only these need the graph of steps.
        edges = bool(self.program.possible or self.program.live) or must_end or self._counts_costs
        self.search = Search(
            self.program,
            native,
            limits,
            progress,
            threads=thread_count,
            stop=stop,
            saving=saving,
            spill=disk,
            edges=edges,
        )
        if resume is not None:
            read(resume, self.search)
        self.search.run()

        self.budget = Budget(self.search)
        """What the limits leave for analyses of the states."""
        self._recovery = recovering(self.search, 0 if any_traces else MAX_STATES, self.budget)
        self._judge = Judge(self.search, self._recovery, self.budget)
        verdicts = self._judge.verdicts()
        if not ((must_end or self._counts_costs) and self.search.complete):  # otherwise they are needed later
            self.search.take_edges()  # frees them, if no property needed them
        undecided = any(verdict.outcome is Outcome.UNKNOWN for verdict in verdicts)
        if saving is not None and self.search.complete and self.search.clock.is_interrupted and undecided:
            saving.at_end(self.search, interrupted=True)
        about_the_spec = (*machine.warnings, *machine.notes)
        properties = tuple(doubted(verdict, about_the_spec) for verdict in verdicts)
        about_the_run = [Diagnostic.note(ResultCode.NATIVE_CODE, problem) for problem in native.problems]
        if saving is not None:
            about_the_run += [Diagnostic.note(ResultCode.CHECKPOINT_NOT_WRITTEN, why) for why in saving.warnings]
        warnings = (*notes, *about_the_spec, *about_the_run)
        self.verdict = self._verdict(properties, compiled - started, time.perf_counter() - compiled, warnings)

    # ---- the states, for tests and analyses

    @property
    def states(self) -> NDArray[np.int64]:
        """The raw values of all states, nearest first. Columns follow ``machine.cells()``."""
        by_shard = [self.program.layout.unpack_all(shard.states) for shard in self.search.shards]
        return np.concatenate(by_shard)[self._order]

    @property
    def distances(self) -> NDArray[np.int64]:
        """The length of a shortest path to each of `states`."""
        return np.sort(self._depths)

    @property
    def _depths(self) -> NDArray[np.int64]:
        """The distances shard by shard."""
        depths = []
        # A shard numbers its states in the order found, and ``starts`` has the first number at each depth.
        for starts, count in zip(self.search.levels.starts.columns, self.search.counts, strict=True):
            depths.append(np.searchsorted(np.array(starts), np.arange(count), side="right") - 1)
        return np.concatenate(depths)

    @property
    def _order(self) -> NDArray[np.int64]:
        """States by distance, then by number, then by shard."""
        numbers = np.concatenate([np.arange(count) for count in self.search.counts])
        return np.lexsort((numbers, self._depths))

    def has_occurred(self, event: Event) -> bool:
        """Whether ``event`` occurred in an explored state or step."""
        return self._judge.first(event) is not None

    @property
    def liveness(self) -> Liveness:
        """The analysis of the liveness properties."""
        return self._judge.liveness

    @functools.cached_property
    def unseen(self) -> Unseen:
        """The coverage report: blocked actions, values never taken, and steps that change nothing."""
        return unseen(self.search, lambda: self._idle_steps, self.budget)

    @functools.cached_property
    def audited(self) -> Verdict:
        """The verdict, in which a property or a ``when`` block that checks or does nothing is VACUOUS."""
        return audited(
            self.search, self._recovery, self.budget, self.verdict, lambda: self._idle_steps, self._able_to_end
        )

    def _able_to_end(self) -> Flags:
        """Flag the states from which a run reaches a terminal condition. Raises OutOfBudget."""
        if self.program.possible or self.program.live or self._counts_costs:  # their graph of steps is at hand
            return able_to_reach(self.search, self.liveness.graphs, self.program.terminal, self.budget)
        return able_to_end(self.search, self.program.terminal, self.budget)

    @functools.cached_property
    def _idle_steps(self) -> IdleSteps:
        """Raises OutOfTime."""
        return idle_steps(self.search, self._recovery, self.budget)

    def with_coverage(self) -> Verdict:
        """The verdict with the coverage report. `deadlock_free` also counts the states that have only idle steps."""
        started = time.perf_counter()
        verdict, found = self.audited, self.unseen
        seconds = verdict.coverage.seconds + time.perf_counter() - started
        properties = verdict.properties
        if found.stuck is not None:
            suffix = f"; in {found.stuck.states:,} of them every step changes nothing"
            properties = tuple(
                replace(result, how=result.how + suffix)
                if result.kind == "deadlock" and result.outcome is Outcome.HOLDS
                else result
                for result in properties
            )
        return replace(
            verdict,
            properties=properties,
            coverage=replace(verdict.coverage, seconds=seconds),
            warnings=(*verdict.warnings, *found.warnings),
            audit=replace(verdict.audit, unseen=found),
        )

    def with_costs(self, verdict: Verdict) -> Verdict:
        """Add the totals of the costs, or a note on why they are unknown. Raises SpecError for a negative amount."""
        if not (self.search.complete and self._counts_costs):
            return verdict
        # Only now, because most specs have no cost, and loading these takes a twentieth of a small check.
        from model.explore.costs.totals import totals_of
        from model.lowering.amounts import forgetful_action

        machine = self.program.machine
        notes = [
            Diagnostic.note(
                ResultCode.COST_NOT_COUNTED,
                f"{cost.name} is not counted, because {action} was declared anew and no longer adds to it, not even 0",
            )
            for cost in machine.costs
            if (action := forgetful_action(machine, cost))
        ]
        try:
            totals = totals_of(self.search, self.liveness.graphs.whole, self._recovery, self.budget.part())
        except OutOfBudget as out:
            totals, notes = {}, [Diagnostic.note(ResultCode.UNFINISHED, f"{out} before the costs were counted")]
        return replace(verdict, costs=totals, warnings=(*verdict.warnings, *notes))

    def _verdict(
        self,
        properties: tuple[PropertyVerdict, ...],
        compile_seconds: float,
        seconds: float,
        warnings: tuple[Diagnostic, ...],
    ) -> Verdict:
        search = self.search
        machine = self.program.machine
        canonical = self.program.canonical
        coverage = Coverage(
            distinct_states=search.count,
            transitions=search.transitions,
            depth=search.levels.depth,
            actions={action.name: count for action, count in zip(machine.actions, search.fired, strict=True)},
            complete=search.complete,
            budget=search.budget,
            seconds=seconds,
            compile_seconds=compile_seconds,
            bytes_per_state=search.memory / max(1, search.count),
            symmetry=None if canonical is None else canonical.symmetry.describe(machine),
        )
        excused = tuple(action.name for action in machine.actions if not action.must_fire)
        return Verdict(
            spec=machine.name,
            parameters=dict(machine.parameters),
            properties=properties,
            coverage=coverage,
            warnings=warnings,
            audit=Audit(need_not_fire=excused),
            background=Background(defaults=machine.defaults, changes=machine.changes_in_force),
        )
