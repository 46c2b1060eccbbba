"""Follows a log of state changes instead of steps.

The observed variables change only as the records say. One step may change several cells, so it consumes one or more
consecutive records. A step that changes no observed cell consumes none. Records of one step must not contradict each
other unless the earlier one is transient; otherwise any wrong value could hide before the right one.
"""

from collections.abc import Sequence
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.conform.candidates import NO_STEP, Layer, LayerSteps, both
from model.conform.diverging import DivergencePoint
from model.conform.follower import Follower, Work
from model.conform.log import Record, Told
from model.language import Property
from model.results.errors import FileError

MAX_MERGED: Final = 16
"""The most records that one step can consume."""

type _Bucket = dict[tuple[bytes, int], tuple[int, int]]
"""The predecessor and step of each candidate, by state and world."""


class Changes(Follower):
    """One pass over such a log."""

    def __init__(self, work: Work, avoid: Property | None = None, deadline: float | None = None) -> None:
        super().__init__(work, avoid, deadline)
        labels = {c.variable.label for c in work.semantics.cells}
        for name in work.log.observed:
            if name not in labels:
                raise FileError(
                    f"observed: {work.program.machine.name} has no variable {name!r}: {', '.join(sorted(labels))}"
                )
        cells = zip(work.semantics.cells, work.program.layout.fields, strict=True)
        self._mask: Final = np.zeros(work.program.layout.words, np.uint64)
        for cell, field in cells:
            if cell.variable.label in work.log.observed:
                self._mask[field.word] |= np.uint64(field.mask)

    def _quiet(self, layer: Layer, steps: LayerSteps) -> NDArray[np.bool_]:
        """The steps that change no observed cell, and so need no record."""
        changed = (layer.states[steps.rows] ^ steps.targets) & self._mask
        return np.asarray(~changed.any(axis=1))

    def after(self, layer: Layer, group: Sequence[Record]) -> Layer | DivergencePoint:
        """The candidates after ``group``, the records between two gaps."""
        if group[0].forget or group[0].gap or group[0].end:
            return super().after(layer, group)
        self.checked += sum(r.says_something for r in group)
        buckets: list[_Bucket] = [{} for _ in range(len(group) + 1)]
        reached = (layer, LayerSteps(np.zeros(0, np.int64), np.zeros(0, np.int64), layer.states[:0]), 0)
        for position in range(len(group)):
            if position:
                if not buckets[position]:
                    continue
                layer = self._layer(buckets[position])
            window = group[position : position + MAX_MERGED]
            layer = self._named(layer, window)
            new, steps = self._closed(layer)
            closed = both(layer, self.history.keep(new))
            self.tell(position, len(closed))
            reached = (closed, steps, position)
            for world in sorted(set(closed.worlds.tolist())):
                self._take_some(closed, steps, window, world, buckets[position + 1 :])
        if not buckets[-1]:
            closed, steps, position = reached
            return self._place(closed, steps, (group[position],), position)
        return self._layer(buckets[-1])

    def _layer(self, bucket: _Bucket) -> Layer:
        builder = self._builder()
        for (state, world), (parent, instance) in bucket.items():
            builder.add(state, world, 0, parent, instance)
        return self.history.keep(builder.layer())

    def _take_some(
        self, closed: Layer, steps: LayerSteps, window: Sequence[Record], world: int, after: Sequence[_Bucket]
    ) -> None:
        """Add to ``after`` the candidates that consume one or more of the first records of ``window``."""
        here = np.flatnonzero(closed.worlds[steps.rows] == world)
        sources, targets = closed.states[steps.rows[here]], steps.targets[here]
        changed = (sources ^ targets) & self._mask
        told = np.zeros_like(self._mask)
        cells: dict[str, Told] = {}
        lasting: dict[str, Told] = {}
        possible = np.ones(len(here), np.bool_)
        for record, bucket in zip(window, after, strict=False):
            some = self.states.told(record, self.worlds[world])
            if any(lasting.get(cell, value) != value for cell, value in some.items()):
                break
            if not record.transient:
                lasting |= {cell: value for cell, value in some.items() if value is not None}
            if record.new and all(cells.get(cell, value) == value for cell, value in some.items()):
                possible &= ~self.states.showing(sources, {c: some[c] for c in some if c not in cells}, record.where)
            cells |= some
            for cell in some:
                field = self.states.field(cell, record.where)
                told[field.word] |= np.uint64(field.mask)
            fits = possible & ~(changed & ~told).any(axis=1) & self.states.showing(targets, cells, record.where)
            if record.cut:  # the missing records may change other cells, and overwrite transient values
                is_begun = possible & changed.any(axis=1) & self.states.showing(targets, lasting, record.where)
                for cell in cells.keys() - lasting.keys():
                    field = self.states.field(cell, record.where)
                    is_begun &= (cells[cell] is None) | (changed[:, field.word] & np.uint64(field.mask) != 0)
                fits |= is_begun
            for row, instance, target in zip(
                steps.rows[here[fits]].tolist(), steps.instances[here[fits]].tolist(), targets[fits], strict=True
            ):
                bucket.setdefault((target.tobytes(), world), (closed.first + row, instance))
        if window[0].new:
            return
        # A record may repeat the current value.
        same = np.flatnonzero(closed.worlds == world)
        same = same[self.states.fitting(closed.states[same], window[0], self.worlds[world])]
        for row in same.tolist():
            after[0].setdefault((closed.states[row].tobytes(), world), (closed.first + row, NO_STEP))


def stretches(records: Sequence[Record]) -> list[list[Record]]:
    """Group consecutive records. A gap, an end or a forget record is a group by itself."""
    found: list[list[Record]] = []
    for record in records:
        alone = record.gap or record.end or bool(record.forget)
        if found and not alone and not (found[-1][-1].gap or found[-1][-1].end or found[-1][-1].forget):
            found[-1].append(record)
        else:
            found.append([record])
    return found
