"""Checks at one size that every step of the full machine is a step of its slice."""

import textwrap
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.search.limits import Progress
from model.explore.traces.steps import Steps
from model.export.graph import whole_search
from model.language import Machine
from model.language.terms.walking import in_text
from model.parameters.smt.solving import Deadline
from model.results.errors import GraphTooLarge
from model.results.json_types.slices import BadStepJson, RefinementJson
from model.results.trace import NamedState, named_state, show, summary
from model.semantics import Fault, Instance, Semantics
from model.semantics import State as Raw
from specs._support.slices import Slice
from specs._support.slices.follows import check_follows
from specs._support.slices.view import Projection, projection_of

MAX_STATES: Final = 2_000_000
_PART: Final = 1 << 16
_WIDTH: Final = 80


@dataclass(frozen=True, slots=True)
class BadStep:
    """A full step, at depth ``distance``, that the slice does not allow. ``call`` is empty for an initial state."""

    call: str
    distance: int
    full_before: NamedState
    full_after: NamedState
    before: NamedState
    after: NamedState
    why: str

    @property
    def text(self) -> str:
        """Describe what the step changes in the full machine and in the slice."""
        if not self.call:
            return "\n    ".join(
                [f"an initial state of the full spec is not one of the slice: {self.why}", *summary(self.after)]
            )
        return "\n".join(
            [
                textwrap.fill(
                    f"step {self.distance + 1}, {self.call}, is not a step of the slice: {self.why}",
                    _WIDTH,
                    subsequent_indent="  ",
                ),
                _format_change("in the full spec", self.full_after, self.full_before),
                _format_change("in the slice", self.after, self.before),
            ]
        )

    def to_json(self) -> BadStepJson:
        return {
            "call": self.call or None,
            "step": self.distance + 1 if self.call else 0,
            "why": self.why,
            "full": {"before": dict(self.full_before), "after": dict(self.full_after)},
            "slice": {"before": dict(self.before), "after": dict(self.after)},
        }


def _format_change(title: str, after: NamedState, before: NamedState) -> str:
    changed = [
        f"{cell}: {show(before[cell])} -> {show(value)}" for cell, value in after.items() if before[cell] != value
    ]
    return "\n    ".join([f"  {title}:", *(changed or ["nothing changes"])])


@dataclass(frozen=True, slots=True)
class SliceReport:
    """The result of a comparison.

    The full machine's ``states`` project to ``slice_states``, and ``stutters`` of its ``steps`` are invisible to the
    slice. ``seen_as`` maps each full action to the slice's actions that matched it. ``first_bad`` is a disallowed step
    at the smallest depth. Deeper steps are not compared then.
    """

    states: int
    slice_states: int
    steps: int
    stutters: int
    seen_as: Mapping[str, tuple[str, ...]]
    first_bad: BadStep | None

    @property
    def is_slice(self) -> bool:
        """Whether the slice allows every step."""
        return self.first_bad is None

    def to_json(self) -> RefinementJson:
        return {
            "states": self.states,
            "slice_states": self.slice_states,
            "steps": self.steps,
            "stutters": self.stutters,
            "seen_as": {name: list(others) for name, others in self.seen_as.items()},
            "first_bad": None if self.first_bad is None else self.first_bad.to_json(),
        }


def compare(
    slice_: Slice,
    full: Machine,
    small: Machine,
    *,
    max_states: int = MAX_STATES,
    progress: Callable[[Progress], None] | None = None,
    deadline: Deadline | None = None,
) -> SliceReport:
    """Compare two given machines. ``full`` may be a mutant, whose faulty steps are skipped.

    If the slice allows every step, also run `check_follows`. Raise OutOfTime after ``deadline``.
    """
    deadline = deadline or Deadline(None)
    projection = projection_of(slice_, full, small)
    try:
        search = whole_search(full, max_states, progress, seconds=deadline.left, stop=deadline.stop)
    except GraphTooLarge:
        deadline.check()
        raise
    report = _Comparison(slice_, full, projection, Steps(search), deadline).report()
    if report.is_slice:
        check_follows(slice_, full, small, deadline)
    return report


class _Comparison:
    """The steps of the full machine, grouped by their projection."""

    def __init__(self, slice_: Slice, full: Machine, projection: Projection, steps: Steps, deadline: Deadline) -> None:
        self._deadline: Final = deadline
        self._slice: Final = slice_
        self._projection: Final = projection
        self._steps: Final = steps
        self._full: Final = Semantics(full)
        self._small: Final = Semantics(projection.small)
        self._actions: Final = [a.name for a in full.actions]
        self._rows, self._classes = self._classified()
        self._after: dict[tuple[int, str], frozenset[Raw]] = {}

    def _classified(self) -> tuple[list[Raw], NDArray[np.int64]]:
        known: dict[Raw, int] = {}
        classes = np.empty(self._steps.count, np.int64)
        for first in range(0, self._steps.count, _PART):
            self._deadline.check()
            numbers = np.arange(first, min(first + _PART, self._steps.count), dtype=np.int64)
            rows, inverse = np.unique(self._projection.of(self._steps.raw(numbers)), axis=0, return_inverse=True)
            place = np.array([known.setdefault(tuple(row), len(known)) for row in rows.tolist()], np.int64)
            classes[numbers] = place[inverse.reshape(-1)]
        return list(known), classes

    def report(self) -> SliceReport:
        """Compare steps in order of depth, up to the first that the slice does not allow."""
        number_of = {name: i for i, name in enumerate(self._actions)}
        action_of = np.array([number_of[i.action.name] for i in self._full.instances], np.int64)
        seen: dict[str, set[str]] = {}
        checked: set[tuple[int, int, int]] = set()
        count = stutters = 0
        bad = self._bad_start()
        for depth in range(self._steps.depth + 1):
            if bad is not None:
                break
            for batch in self._steps.batches(self._steps.at_depth(depth)):
                sources, targets = self._classes[batch.sources], self._classes[batch.targets]
                self._deadline.check()
                count += len(sources)
                stutters += int((sources == targets).sum())
                ends = np.stack([sources, targets, action_of[batch.instances]], axis=1)
                distinct, first = np.unique(ends, axis=0, return_index=True)
                for (source, target, action), at in zip(distinct.tolist(), first.tolist(), strict=True):
                    if source == target or (source, target, action) in checked:
                        continue
                    self._deadline.check()
                    checked.add((source, target, action))
                    name = self._actions[action]
                    found = {other for other in self._slice.actions.get(name, ()) if self._leads(source, target, other)}
                    seen.setdefault(name, set()).update(found)
                    if not found and bad is None:
                        bad = self._bad(int(batch.sources[at]), int(batch.targets[at]), int(batch.instances[at]), depth)
        return SliceReport(
            states=self._steps.count,
            slice_states=len(self._rows),
            steps=count,
            stutters=stutters,
            seen_as={name: tuple(sorted(seen[name])) for name in self._actions if name in seen},
            first_bad=bad,
        )

    def _leads(self, source: int, target: int, action: str) -> bool:
        """Whether ``action`` of the slice leads from one of its states to another."""
        if self._projection.outside(self._rows[source]):
            return False
        key = (source, action)
        if key not in self._after:
            row = self._rows[source]
            results = [
                self._small.fire(i, row)
                for i in self._small.instances
                if i.action.name == action and self._small.is_enabled(i, row)
            ]
            self._after[key] = frozenset(r for r in results if not isinstance(r, Fault))
        return self._rows[target] in self._after[key]

    def _bad_start(self) -> BadStep | None:
        starts = set(self._small.initial_states())
        for number in self._steps.at_depth(0).tolist():
            row = self._rows[self._classes[number]]
            if row not in starts:
                state = self._named(number)
                why = self._projection.outside(row) or "the slice has other initial states"
                named = self._projection.named(row)
                return BadStep(
                    call="", distance=0, full_before=state, full_after=state, before=named, after=named, why=why
                )
        return None

    def _bad(self, source: int, target: int, instance: int, depth: int) -> BadStep:
        before, after = (self._rows[self._classes[number]] for number in (source, target))
        called = self._full.instances[instance]
        others = self._slice.actions.get(called.action.name, ())
        near = [self._differs(i, before, after) for i in self._small.instances if i.action.name in others]
        is_none = min(near)[1] if near else f"{called.action.name} must not change the slice's state"
        return BadStep(
            call=self._full.call(called),
            distance=depth,
            full_before=self._named(source),
            full_after=self._named(target),
            before=self._projection.named(before),
            after=self._projection.named(after),
            why=self._projection.outside(after) or is_none,
        )

    def _differs(self, instance: Instance, before: Raw, after: Raw) -> tuple[tuple[int, int], str]:
        """Return how far an action instance of the slice is from this step, and why it does not match."""
        call, env = self._small.call(instance), instance.environment()
        needed = [g.condition for g in instance.action.guards if not self._small.evaluate(g.condition, before, env)]
        if needed:
            return (len(needed), 0), f"{call} needs {'; '.join(map(in_text, needed))}"
        result = self._small.fire(instance, before)
        if isinstance(result, Fault):
            return (0, len(after) + 1), f"by {call} {result.message}"
        mine, theirs = self._projection.named(result), self._projection.named(after)
        other = [f"{cell} = {show(value)}" for cell, value in mine.items() if value != theirs[cell]]
        return (0, len(other)), f"{call} makes {', '.join(other)}"

    def _named(self, number: int) -> NamedState:
        raw = self._steps.raw(np.array([number], np.int64))[0]
        return named_state(self._full.machine, raw.tolist())
