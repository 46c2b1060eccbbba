"""Advances the candidate states through a log, record by record."""

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.deadline import out_of_time
from model.conform.avoiding import Avoiding
from model.conform.candidates import NO_STEP, BudgetSpent, Builder, History, Layer, LayerSteps, both, expand, rows_of
from model.conform.diverging import DivergencePoint
from model.conform.log import Log, Record
from model.conform.matching import States, StepMatcher
from model.conform.naming import LogNames, World
from model.explore.codegen.native import Native
from model.explore.packing import PackedProgram
from model.explore.search.initial import initial_batches
from model.explore.walks.stepper import Stepper
from model.language import Property
from model.semantics import Semantics

_BATCH: Final = 1 << 14


@dataclass(frozen=True, slots=True)
class Limits:
    """Budgets: ``candidates`` at one point of the log, ``seconds`` for the whole check, and candidates ``kept`` for
    reconstructing runs."""

    candidates: int = 200_000
    seconds: float | None = None
    kept: int = 5_000_000


@dataclass(frozen=True, slots=True)
class Work:
    """State shared by the main pass and the passes for single properties."""

    program: PackedProgram
    native: Native
    semantics: Semantics
    naming: LogNames
    log: Log
    limits: Limits


class Follower:
    """One pass over the log, restricted to runs that satisfy ``avoid`` if it is given.

    ``tell`` reports progress within a long group of records.
    """

    def __init__(self, work: Work, avoid: Property | None = None, deadline: float | None = None) -> None:
        self._work: Final = work
        self.stepper: Final = Stepper(work.program, work.native)
        self.steps: Final = StepMatcher(work.semantics, work.naming)
        self.states: Final = States(work.program, work.naming)
        self._avoiding: Final = None if avoid is None else Avoiding(work.program, work.native, work.semantics, avoid)
        self.history: Final = History(work.limits.kept)
        self.worlds: Final[list[World]] = [work.naming.start]
        self._world_numbers: Final[dict[World, int]] = {work.naming.start: 0}
        self._silent: Final = self.steps.fitting(work.log.unobserved, work.naming.start, "unobserved")
        limits = work.limits
        start = time.perf_counter()
        self.deadline: Final = deadline if deadline or limits.seconds is None else start + limits.seconds
        self.most = 0
        self.checked = 0
        self.tell: Callable[[int, int], None] = lambda done, candidates: None

    def _check_time(self) -> None:
        if self.deadline is not None and time.perf_counter() > self.deadline:
            raise BudgetSpent(out_of_time(self._work.limits.seconds or 0))

    # -- layers

    def _builder(self) -> Builder:
        return Builder(self.history.next, self._work.program.layout.words, self._work.limits.candidates)

    def initial(self) -> Layer:
        builder = self._builder()
        for batch in initial_batches(self._work.program, self._work.native, _BATCH):
            if self._avoiding is not None:
                batch = batch[self._avoiding.states(batch)]
            for state in batch:
                builder.add(state.tobytes(), 0, 0, NO_STEP, NO_STEP)
        return self.history.keep(builder.layer())

    def _quiet(self, layer: Layer, steps: LayerSteps) -> NDArray[np.bool_]:
        """For each of the ``steps`` whether it may be taken without a record."""
        return self._silent[steps.instances]

    def _closed(self, layer: Layer, *, gap: bool = False, at_once: bool = False) -> tuple[Layer, LayerSteps]:
        """Close ``layer`` under unobserved steps, or under all steps in a gap.

        Returns the new candidates, which are not yet in the history, and the steps of the old and new ones, with rows
        counted over both. With ``at_once`` there are no new candidates.
        """
        builder = self._builder_after(layer)
        frontier = layer
        every: list[LayerSteps] = []
        base = 0
        while len(frontier):
            self._check_time()
            steps = self._sound(frontier, expand(self.stepper, frontier))
            quiet = np.ones(len(steps.rows), np.bool_) if gap else self._quiet(frontier, steps)
            every.append(LayerSteps(steps.rows + base, steps.instances, steps.targets))
            if at_once:
                break
            begin = len(builder)
            worlds, matched = frontier.worlds.tolist(), frontier.matched.tolist()
            for row, instance, target in zip(
                steps.rows[quiet].tolist(), steps.instances[quiet].tolist(), steps.targets[quiet], strict=True
            ):
                builder.add(target.tobytes(), worlds[row], matched[row], frontier.first + row, instance)
            base += len(frontier)
            frontier = builder.layer(begin)
        new = builder.layer(len(layer))
        self.most = max(self.most, len(builder))
        rows = np.concatenate([e.rows for e in every])
        instances = np.concatenate([e.instances for e in every])
        return new, LayerSteps(rows, instances, np.concatenate([e.targets for e in every]))

    def _builder_after(self, layer: Layer) -> Builder:
        """A builder that knows the candidates of ``layer``, the last that was kept, and numbers new ones after them."""
        builder = Builder(layer.first, self._work.program.layout.words, self._work.limits.candidates)
        for state, world, matched, _ in rows_of(layer):
            builder.add(state, world, matched, NO_STEP, NO_STEP)
        return builder

    def _sound(self, layer: Layer, steps: LayerSteps) -> LayerSteps:
        """The steps that satisfy the property in ``avoid``, if there is one."""
        if self._avoiding is None:
            return steps
        kept = self._avoiding.steps(layer.states[steps.rows], steps.targets)
        return LayerSteps(steps.rows[kept], steps.instances[kept], steps.targets[kept])

    def at_end(self, layer: Layer) -> Layer:
        """All candidates, when no record is left."""
        return both(layer, self.history.keep(self._closed(layer)[0]))

    # -- records

    def after(self, layer: Layer, group: Sequence[Record]) -> Layer | DivergencePoint:
        """The candidates after the records of ``group`` in any order, or the point of divergence."""
        if group[0].forget:
            return self._moved(layer, [[(w.forget(group[0].forget))] for w in self.worlds])
        if group[0].gap:
            new, _ = self._closed(layer, gap=True)
            self.history.keep(new)
            return self._joined(layer, new, matched=False)
        layer = self._named(layer, group)
        if group[0].end:
            return self._ended(layer, group)
        self.checked += sum(r.says_something for r in group)
        for level in range(len(group)):
            new, steps = self._closed(layer, at_once=group[0].at_once)
            self.history.keep(new)
            closed = both(layer, new)
            after = self._consumed(closed, steps, group)
            if not len(after):
                return self._place(closed, steps, group, level)
            layer = self.history.keep(after)
        return layer if len(group) == 1 else self._joined(layer, None, matched=True)

    def _place(self, closed: Layer, steps: LayerSteps, group: Sequence[Record], matched: int) -> DivergencePoint:
        loud = ~self._quiet(closed, steps)
        told = LayerSteps(steps.rows[loud], steps.instances[loud], steps.targets[loud])
        return DivergencePoint(closed, told, tuple(group), matched, self.worlds)

    def _ended(self, layer: Layer, group: Sequence[Record]) -> Layer | DivergencePoint:
        self.checked += 1
        new, steps = self._closed(layer)
        self.history.keep(new)
        closed = both(layer, new)
        unpack, terminal = self._work.program.layout.unpack, self._work.semantics.is_terminal
        builder = self._builder()
        for (state, world, _, number), row in zip(rows_of(closed), closed.states, strict=True):
            if terminal(unpack(row.tolist())):
                builder.add(state, world, 0, number, NO_STEP)
        return self.history.keep(builder.layer()) if len(builder) else self._place(closed, steps, group, 0)

    def _named(self, layer: Layer, group: Sequence[Record]) -> Layer:
        """Split the candidates over all ways to bind the new names in ``group``."""
        keys = list(dict.fromkeys(key for record in group for key in self._work.naming.names_of(record)))
        there = sorted(set(layer.worlds.tolist()))
        if all(self.worlds[w].element(*key) is not None for w in there for key in keys):
            return layer
        worlds = [
            self._work.naming.worlds(world, keys, group[0].where) if number in there else [world]
            for number, world in enumerate(self.worlds)
        ]
        return self._moved(layer, worlds)

    def _moved(self, layer: Layer, worlds: Sequence[Sequence[World]]) -> Layer:
        """Move the candidates of each world to its successor worlds."""
        numbers = [[self._number(w) for w in some] for some in worlds]
        builder = self._builder()
        for state, world, _, number in rows_of(layer):
            for new in numbers[world]:
                builder.add(state, new, 0, number, NO_STEP)
        return self.history.keep(builder.layer())

    def _number(self, world: World) -> int:
        number = self._world_numbers.setdefault(world, len(self.worlds))
        if number == len(self.worlds):
            self.worlds.append(world)
        return number

    def _joined(self, layer: Layer, new: Layer | None, *, matched: bool) -> Layer:
        """Merge two layers without duplicates, after all tied records are consumed."""
        builder = self._builder()
        for part in (layer, *(() if new is None else (new,))):
            for state, world, _, number in rows_of(part):
                builder.add(state, world, 0, number, NO_STEP)
        return self.history.keep(builder.layer())

    def _consumed(self, closed: Layer, steps: LayerSteps, group: Sequence[Record]) -> Layer:
        """The candidates after one more record of ``group``."""
        builder = self._builder()
        for bit, record in enumerate(group):
            for world in sorted(set(closed.worlds.tolist())):
                here = (closed.worlds == world) & ((closed.matched >> bit) & 1 == 0)
                self._take(builder, closed, steps, record, 1 << bit, world, here, len(group) == 1)
        return builder.layer()

    def _take(
        self,
        builder: Builder,
        closed: Layer,
        steps: LayerSteps,
        record: Record,
        bit: int,
        world: int,
        here: NDArray[np.bool_],
        alone: bool,
    ) -> None:
        """Add the successors under ``record`` of the candidates selected by ``here``."""
        if record.patterns:
            fits = self.steps.fitting(record.patterns, self.worlds[world], record.where)
            taken = here[steps.rows] & fits[steps.instances]
            rows, instances, targets = steps.rows[taken], steps.instances[taken], steps.targets[taken]
        else:
            rows = np.flatnonzero(here)
            if record.disabled:
                fits = self.steps.fitting(record.disabled, self.worlds[world], record.where)
                rows = np.setdiff1d(rows, steps.rows[fits[steps.instances]])
            instances, targets = np.full(len(rows), NO_STEP), closed.states[rows]
        kept = self.states.fitting(targets, record, self.worlds[world])
        matched = closed.matched
        for row, instance, target in zip(rows[kept].tolist(), instances[kept].tolist(), targets[kept], strict=True):
            done = 0 if alone else int(matched[row]) | bit
            builder.add(target.tobytes(), world, done, closed.first + row, instance)

    # ---- the final answer

    def first_refused(self, records: Sequence[Sequence[Record]]) -> Record | None:
        """The first group of ``records`` that no run satisfying the property explains."""
        layer = self.initial()
        for group in records:
            place = self.after(layer, group) if len(layer) else None
            if not isinstance(place, Layer):
                return group[0] if place is None else place.group[0]
            layer = place
        return None

    def names(self, layer: Layer) -> dict[str, str]:
        """The bindings on which all worlds of ``layer`` agree."""
        first, *others = sorted(set(layer.worlds.tolist()))
        shared = set(self.worlds[first].elements)
        for world in others:
            shared &= set(self.worlds[world].elements)
        return {name: self._work.naming.own_name(sort, e) for (sort, name), e in sorted(shared)}
