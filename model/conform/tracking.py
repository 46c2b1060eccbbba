"""Tracks the candidates of `conform` while a log is still being written.

Many short runs visit the same states, so every result is cached. Only `conform` explains a rejected log.
"""

from __future__ import annotations

import functools
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final, NamedTuple, TypeAlias

import numpy as np

from model.conform.answer import Conformance
from model.conform.candidates import BudgetSpent
from model.conform.conform import answer
from model.conform.follower import Limits, Work
from model.conform.log import Log, Pattern, Record, Told
from model.conform.matching import States, Steps
from model.conform.naming import Naming
from model.explore.codegen.native import Native
from model.explore.packing import pack
from model.explore.search.initial import initial_batches
from model.explore.walks.stepper import Packed, Stepper, Successors
from model.language import Machine, Property, PropertyKind
from model.lowering.lower import EventKind
from model.semantics import Fault, Semantics, State

_MAX_CANDIDATES: Final = 20_000
_CACHED: Final = 20_000

Candidates: TypeAlias = frozenset[tuple[int, frozenset[str]]]
"""Each packed state as one integer, with the properties that a run to it has violated."""


class _Expanded(NamedTuple):
    targets: dict[int, int]
    """By instance."""
    violated: frozenset[str]
    suspects: tuple[Property, ...]
    """The properties of steps that some step from here violates."""
    faulty: frozenset[int]
    """The enabled instances without a target, because their step is an error in the spec."""
    witnessed: frozenset[str]


class Tracker:
    """Follows logs that use the spec's own names, and whose ``unobserved`` actions have no records."""

    def __init__(self, machine: Machine, unobserved: Iterable[str], ignored: Collection[str] = ()) -> None:
        self.semantics: Final = Semantics(machine)
        names = {sort.__name__: {name: name for name in each.names} for sort, each in machine.sorts.items()}
        self.header: Final = Log((), tuple(map(Pattern, unobserved)), names)
        self._program: Final = pack(machine)
        self.layout: Final = self._program.layout
        native = Native(self._program)
        self._stepper: Final = Stepper(self._program, native)
        self._naming: Final = Naming(machine, self.header)
        self._steps: Final = Steps(self.semantics, self._naming)
        self._states: Final = States(self._program, self._naming)
        self.properties: Final = {each.name: each for each in machine.properties if each.name not in ignored}
        """Those that are not ignored."""
        self._ignored: Final = ignored
        self._silent: Final = self.instances(self.header.unobserved)
        self._expanded: Final = functools.lru_cache(_CACHED)(self._expand)
        self._shows: Final[dict[tuple[str, str, int], bool]] = {}
        self.masks: Final = self._masks(machine)
        """The bits of each cell, by its name in traces."""
        self.closed: Final = functools.lru_cache(_CACHED)(self._closed) if self._silent else frozenset
        """Adds the states that unobserved steps lead to."""
        self._native: Final = native

    @functools.cached_property
    def initial(self) -> Candidates:
        """The initial states. Raises BudgetSpent."""
        states: list[int] = []
        for batch in initial_batches(self._program, self._native, _MAX_CANDIDATES):
            states += state_numbers(batch)
            _check_size(states)
        return frozenset((state, self._expanded(state).violated) for state in states)

    def instances(self, patterns: Iterable[Pattern]) -> frozenset[int]:
        """Return the numbers of the action instances that match."""
        return frozenset(np.flatnonzero(self._steps.fitting(patterns, self._naming.start, "step")).tolist())

    def after(self, candidates: Candidates, instances: frozenset[int]) -> Candidates:
        """Return the candidates after one of ``instances``."""
        found = []
        for state, violated in candidates:
            expanded = self._expanded(state)
            for instance in expanded.targets.keys() & instances:
                target = expanded.targets[instance]
                failed = [each.name for each in expanded.suspects if not self._holds(each, state, target)]
                found.append((target, violated.union(self._expanded(target).violated, failed)))
        _check_size(distinct := frozenset(found))
        return distinct

    def showing(self, candidates: Candidates, cells: Mapping[str, Told]) -> Candidates:
        """Return the candidates with these values. Raises FileError for a value that a cell cannot have."""
        return frozenset(each for each in candidates if self._has_values(each[0], cells))

    def disabling(self, candidates: Candidates, instances: frozenset[int]) -> Candidates:
        """Return the candidates in which none of ``instances`` is enabled."""
        return frozenset(each for each in candidates if instances.isdisjoint(self._expanded(each[0]).targets))

    def enabled(self, candidates: Candidates, instances: frozenset[int]) -> frozenset[int]:
        """Return those of ``instances`` that are enabled in every candidate."""
        expanded = (self._expanded(state) for state, _ in candidates)
        return instances.intersection(*(each.faulty.union(each.targets) for each in expanded))

    def conform(self, records: Iterable[Record]) -> Conformance:
        """Return the answer of `conform`. Raises FileError as that does."""
        log = replace(self.header, records=tuple(records))
        return answer(Work(self._program, self._native, self.semantics, self._naming, log, Limits()))

    def unpacked(self, state: int) -> State:
        """Return the raw value of each cell."""
        return self.layout.unpack(self.rows([state])[0].tolist())

    def rows(self, states: Iterable[int]) -> Packed:
        """Return the states in the explorer's form."""
        data = b"".join(state.to_bytes(8 * self.layout.words, "little") for state in states)
        return np.frombuffer(data, "<u8").reshape(-1, self.layout.words)

    def targets(self, state: int) -> Mapping[int, int]:
        """Return the state after each enabled instance."""
        return self._expanded(state).targets

    def witnessed(self, state: int) -> frozenset[str]:
        """Return the `sometimes` properties whose condition holds in ``state``."""
        return self._expanded(state).witnessed

    def successors(self, states: Packed) -> Successors:
        """Return all steps from these states. Nothing is cached."""
        return self._stepper.successors(states)

    def _closed(self, candidates: Candidates) -> Candidates:
        new = candidates
        while new := self.after(new, self._silent) - candidates:
            candidates |= new
            _check_size(candidates)
        return candidates

    def _expand(self, state: int) -> _Expanded:
        self._stepper.forget()
        found = self._stepper.successors(self.rows([state]))
        instances, targets = found.pick(np.arange(found.counts[0]))
        events = [self._program.events[each.event] for each in self._stepper.noted()]
        has_fault = any(each.kind in (EventKind.RANGE, EventKind.WRITE) for each in events)
        names = {each.name for each in events if each.kind in (EventKind.ALWAYS, EventKind.STEP)}
        failed = [self.properties[name] for name in names if name in self.properties]
        return _Expanded(
            dict(zip(instances.tolist(), state_numbers(targets), strict=True)),
            frozenset(each.name for each in failed if each.kind is PropertyKind.ALWAYS),
            tuple(each for each in failed if each.kind is PropertyKind.STEP),
            frozenset(self._faulty(self.unpacked(state)) if has_fault else ()),
            frozenset(event.name for event in events if event.kind is EventKind.SOMETIMES),
        )

    def _faulty(self, state: State) -> Iterator[int]:
        for number, instance in enumerate(self.semantics.instances):
            result = self.semantics.is_enabled(instance, state) and self.semantics.fire(instance, state)
            if isinstance(result, Fault) and result.kind.value not in self._ignored:
                yield number

    def _holds(self, claim: Property, state: int, target: int) -> bool:
        return bool(self.semantics.evaluate(claim.condition, self.unpacked(state), {}, self.unpacked(target)))

    def _has_values(self, state: int, cells: Mapping[str, Told]) -> bool:
        for cell, value in cells.items():
            key = cell, repr(value), state & self.masks[cell]
            if (shows := self._shows.get(key)) is None:
                self._naming.names_of(Record("observed", state={cell: value}))  # checks the value's shape
                shows = self._shows[key] = bool(self._states.showing(self.rows([state]), {cell: value}, "observed")[0])
            if not shows:
                return False
        return True

    def _masks(self, machine: Machine) -> dict[str, int]:
        cells = self.semantics.cells
        bits = [(cell, at.mask << 64 * at.word) for cell, at in zip(cells, self.layout.fields, strict=True)]
        held = {variable.name for view in machine.views for variable in view.variables}
        masks = {machine.show_cell(cell): mask for cell, mask in bits if cell.variable.name not in held}
        values = {(cell.variable.name, cell.indices): machine.values(cell.variable.domain)[0] for cell in cells}
        for view in machine.views:
            own = {variable.name for variable in view.variables}
            masks |= dict.fromkeys(view.show(values), sum(mask for cell, mask in bits if cell.variable.name in own))
        return masks


def least_state(candidates: Candidates) -> int:
    """Return one of the states, the same in every process."""
    return min(state for state, _ in candidates)


def violated_in_all(candidates: Candidates) -> frozenset[str]:
    """Return the properties that every run to ``candidates`` has violated. There must be a candidate."""
    return frozenset.intersection(*(violated for _, violated in candidates))


def state_numbers(states: Packed) -> list[int]:
    """Return each state as one integer. This is the inverse of `Tracker.rows`."""
    data, size = states.tobytes(), 8 * states.shape[1]
    return [int.from_bytes(data[at : at + size], "little") for at in range(0, len(data), size)]


def _check_size(candidates: Collection[object]) -> None:
    if len(candidates) > _MAX_CANDIDATES:
        raise BudgetSpent(f"the spec may be in more than {_MAX_CANDIDATES:,} states, so the driver must report more")
