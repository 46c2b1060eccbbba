"""Explains a divergence: the steps that the spec allows there, and the nearest miss."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np

from model.conform.answer import Divergence
from model.conform.candidates import History, Layer, LayerSteps
from model.conform.log import Record
from model.conform.matching import States, StepMatcher
from model.conform.naming import LogNames, World
from model.explore.packing import PackedProgram
from model.explore.walks.stepper import Packed
from model.language.terms.types import SortType, domain_type
from model.semantics import Fault, Instance, Semantics, State

_MAX_STATES: Final = 200
"""The number of candidates searched for the nearest miss."""


@dataclass(frozen=True, slots=True)
class DivergencePoint:
    """The point of divergence: its candidates, their observed steps, and the tied records, of which ``matched`` could
    be explained."""

    closed: Layer
    steps: LayerSteps
    group: tuple[Record, ...]
    matched: int
    worlds: Sequence[World]


class Teller:
    """Tells of one `DivergencePoint`."""

    def __init__(
        self, program: PackedProgram, semantics: Semantics, naming: LogNames, states: States, steps: StepMatcher
    ) -> None:
        self._program: Final = program
        self._semantics: Final = semantics
        self._naming: Final = naming
        self._states: Final = states
        self._steps: Final = steps

    def divergence(self, place: DivergencePoint, number: int, history: History) -> Divergence:
        """Record ``number`` (from 1) could not be explained."""
        layer = place.closed
        best = int(layer.matched.tolist().index(max(layer.matched.tolist(), key=int.bit_count)))
        done = int(layer.matched[best])
        record = next(r for bit, r in enumerate(place.group) if not done >> bit & 1)
        near = list(self._near(place, record))
        fault = next((fault for fault, *_ in near if fault is not None), None)
        by_action: dict[str, tuple[str, State]] = {}
        for _, call, state in sorted((miss for _, miss in near), key=lambda miss: miss[0]):
            by_action.setdefault(call.partition("(")[0], (call, state))
        misses = list(by_action.values())
        return Divergence(
            number,
            record.where,
            str(record),
            len(place.group),
            self._expected(place),
            self._seen(place, record),
            fault,
            misses[0] if misses else None,
            history.trace(layer.first + best, self._semantics, self._program.layout),
            len({row.tobytes() for row in layer.states}),
            tuple(misses[1:]) if record.patterns else (),
        )

    def _expected(self, place: DivergencePoint) -> tuple[str, ...]:
        worlds = place.closed.worlds[place.steps.rows].tolist()
        pairs = sorted(set(zip(place.steps.instances.tolist(), worlds, strict=True)))
        return tuple(sorted({self._call(self._semantics.instances[i], place.worlds[w]) for i, w in pairs}))

    def _call(self, instance: Instance, world: World) -> str:
        """``allocate(job-7, node2)``: with the log's names."""
        told = []
        for symbol, (_, shown), raw in zip(
            instance.action.symbols, self._semantics.arguments(instance), instance.values, strict=True
        ):
            kind = domain_type(symbol.domain)
            told.append(self._naming.shown(world, kind.sort, raw) if isinstance(kind, SortType) else shown)
        return f"{instance.action.name}({', '.join(told)})"

    def _seen(self, place: DivergencePoint, record: Record) -> Mapping[str, tuple[str, ...]]:
        """The actual values of the logged cells, in the matching successors that differ in the fewest of them."""
        by_distance: dict[int, dict[str, set[str]]] = {}
        for world in sorted(set(place.closed.worlds.tolist())):
            targets, told = self._targets(place, record, world), self._states.told(record, place.worlds[world])
            if not told or not len(targets):
                continue
            wrong = {cell: ~self._states.showing(targets, {cell: value}, record.where) for cell, value in told.items()}
            distance = np.sum(list(wrong.values()), axis=0)
            found = by_distance.setdefault(int(distance.min()), {})
            for cell in record.state:
                inner = self._naming.cell_in(place.worlds[world], cell, record.where)
                nearest = targets[wrong[inner] & (distance == distance.min())]
                found.setdefault(cell, set()).update(self._states.shown(nearest, inner))
        found = by_distance[min(by_distance)] if by_distance else {}
        return {cell: tuple(sorted(values)) for cell, values in found.items() if values}

    def _targets(self, place: DivergencePoint, record: Record, world: int) -> Packed:
        layer = place.closed
        if not record.patterns:
            here: Packed = layer.states[layer.worlds == world]
            return here
        fits = self._steps.fitting(record.patterns, place.worlds[world], record.where)
        taken = (layer.worlds[place.steps.rows] == world) & fits[place.steps.instances]
        fitting: Packed = place.steps.targets[taken]
        return fitting

    def _near(self, place: DivergencePoint, record: Record) -> Iterator[tuple[str | None, tuple[int, str, State]]]:
        """For the steps that match the record: any fault, and the number of failing conjuncts with the call and
        state."""
        layer, unpack = place.closed, self._program.layout.unpack
        patterns = record.patterns or record.disabled
        fitting = {
            world: np.flatnonzero(self._steps.fitting(patterns, place.worlds[world], record.where)).tolist()
            for world in sorted(set(layer.worlds.tolist()))
        }
        for row, world in list(zip(layer.states.tolist(), layer.worlds.tolist(), strict=True))[:_MAX_STATES]:
            state = unpack(row)
            for number in fitting[world]:
                instance = self._semantics.instances[number]
                env = instance.environment()
                failing = sum(not self._semantics.evaluate(g.condition, state, env) for g in instance.action.guards)
                fault = None if failing else self._semantics.fire(instance, state)
                call = self._semantics.call(instance)
                yield fault.message if isinstance(fault, Fault) else None, (failing, call, state)
