"""Follows a log while it is still being written, for a test that chooses each input from the steps so far.

A log does not always determine the state of the spec: a record may fit several instances of an action, and some actions
leave no record. So we keep *candidates*, the set of all states that the spec may be in, and update it at each record:

    candidates = tracker.initial
    candidates = tracker.closed(candidates)             # unobserved steps may have happened
    candidates = tracker.after(candidates, instances)   # the log has a step that is one of these instances
    candidates = tracker.showing(candidates, cells)     # the log has the values of some cells

If no candidate is left, the spec does not allow the log. Each candidate also has the properties that the run to it has
violated. The log violates a property only if all candidates do, since any of their runs may be the real one.

A test plays many short runs through the same states, so we compute the steps from a state once, and cache them.
We keep no runs, and so cannot say why a log is rejected. `Tracker.conform` replays the log to explain that.
"""

import functools
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final, NamedTuple

import numpy as np

from model.conform.answer import Conformance
from model.conform.candidates import BudgetSpent
from model.conform.conform import answer
from model.conform.follower import Limits, Work
from model.conform.log import Log, Pattern, Record, Told
from model.conform.matching import States, StepMatcher
from model.conform.naming import LogNames
from model.explore.codegen.native import Native
from model.explore.packing import pack
from model.explore.search.initial import initial_batches
from model.explore.walks.stepper import Packed, Stepper, Successors
from model.language import Machine, Property, PropertyKind
from model.lowering.lower import EventKind
from model.semantics import Fault, Semantics, State

_MAX_CANDIDATES: Final = 20_000
"""Each record costs a pass over the candidates. With more of them, the log says too little to be worth following."""
_CACHE_SIZE: Final = 20_000
"""Enough for the steps from the largest set of candidates."""
_WORD_BYTES: Final = 8
_WORD_BITS: Final = 64

type Candidates = frozenset[tuple[int, frozenset[str]]]
"""Pairs of a state and the properties that a run to it has violated. A state is its packed bits, as one integer."""


class _Expansion(NamedTuple):
    """What holds in one state, and the steps from it. An instance is an action with its arguments, as a number."""

    targets: dict[int, int]
    """The state after each enabled instance."""
    faulty_instances: frozenset[int]
    """The enabled instances without a target, because their step is an error in the spec."""
    violated_invariants: frozenset[str]
    failing_step_properties: tuple[Property, ...]
    """Some step from here violates each of these. The compiled code does not say which step."""
    witnessed: frozenset[str]
    """The `sometimes` properties whose condition holds."""


class Tracker:
    """Follows logs that use the spec's own names, and whose ``unobserved`` actions have no records.

    It keeps no candidates itself, so all runs of a test can share it. A method that returns candidates may raise
    BudgetSpent.
    """

    def __init__(self, machine: Machine, unobserved: Iterable[str], ignored: Collection[str] = ()) -> None:
        self.semantics: Final = Semantics(machine)
        self.properties: Final = {claim.name: claim for claim in machine.properties if claim.name not in ignored}
        """Those that are not ignored."""
        self._ignored: Final = ignored

        # The compiled spec computes the steps.
        self._program: Final = pack(machine)
        self.layout: Final = self._program.layout
        self._native: Final = Native(self._program)
        self._stepper: Final = Stepper(self._program, self._native)
        self.cell_bits: Final = [
            (cell, field.mask << (_WORD_BITS * field.word))
            for cell, field in zip(self.semantics.cells, self.layout.fields, strict=True)
        ]
        self.masks: Final = self._cell_masks(machine)
        """The bits of each cell in a packed state, by the cell's name in traces."""

        # Records are matched by the code of `conform`, so that the two agree.
        self.header: Final = _empty_log(machine, unobserved)
        self._naming: Final = LogNames(machine, self.header)
        self._step_matcher: Final = StepMatcher(self.semantics, self._naming)
        self._state_matcher: Final = States(self._program, self._naming)
        self._unobserved: Final = self.instances(self.header.unobserved)

        # Each tracker has its own caches, which go when it goes.
        self._expansion: Final = functools.lru_cache(_CACHE_SIZE)(self._expand)
        self._closure: Final = functools.lru_cache(_CACHE_SIZE)(self._add_unobserved_steps)
        self._cell_matches: Final[dict[tuple[str, str, int], bool]] = {}

    @functools.cached_property
    def initial(self) -> Candidates:
        """The initial states."""
        states: list[int] = []
        for batch in initial_batches(self._program, self._native, _MAX_CANDIDATES):
            states += state_numbers(batch)
            _check_size(states)
        return frozenset((state, self._expansion(state).violated_invariants) for state in states)

    @functools.cached_property
    def cells_by_name(self) -> dict[str, frozenset[int]]:
        """For each name in ``masks``, the positions of its cells in an unpacked state. A set or a channel has many."""
        bits = [field.mask << (_WORD_BITS * field.word) for field in self.layout.fields]
        return {
            name: frozenset(cell for cell, own in enumerate(bits) if own & mask) for name, mask in self.masks.items()
        }

    def instances(self, patterns: Iterable[Pattern]) -> frozenset[int]:
        """Return the numbers of the action instances that match."""
        is_matching = self._step_matcher.fitting(patterns, self._naming.start, "step")
        return frozenset(np.flatnonzero(is_matching).tolist())

    # Updating the candidates

    def after(self, candidates: Candidates, instances: frozenset[int]) -> Candidates:
        """Return the candidates after a step by one of ``instances``."""
        reached = []
        for state, violated_before in candidates:
            expansion = self._expansion(state)
            for instance in expansion.targets.keys() & instances:
                target = expansion.targets[instance]
                by_step = self._violated_by_step(expansion.failing_step_properties, state, target)
                in_target = self._expansion(target).violated_invariants
                reached.append((target, violated_before.union(by_step, in_target)))
        distinct = frozenset(reached)
        _check_size(distinct)
        return distinct

    def closed(self, candidates: Candidates) -> Candidates:
        """Return the candidates, together with all that any number of unobserved steps lead to."""
        return self._closure(candidates) if self._unobserved else candidates

    def showing(self, candidates: Candidates, cells: Mapping[str, Told]) -> Candidates:
        """Return the candidates with these values. Raises FileError for a value that a cell cannot have."""
        return frozenset((state, violated) for state, violated in candidates if self._has_values(state, cells))

    def disabling(self, candidates: Candidates, instances: frozenset[int]) -> Candidates:
        """Return the candidates in which none of ``instances`` leads to a state."""
        return frozenset(
            (state, violated) for state, violated in candidates if instances.isdisjoint(self.targets(state))
        )

    # Asking about candidates and states

    def enabled(self, candidates: Candidates, instances: frozenset[int]) -> frozenset[int]:
        """Return those of ``instances`` that are enabled in every candidate, even if their step is an error."""
        for state, _ in candidates:
            expansion = self._expansion(state)
            instances &= expansion.faulty_instances.union(expansion.targets)
        return instances

    def targets(self, state: int) -> Mapping[int, int]:
        """Return the state after each enabled instance."""
        return self._expansion(state).targets

    def witnessed(self, state: int) -> frozenset[str]:
        """Return the `sometimes` properties whose condition holds in ``state``."""
        return self._expansion(state).witnessed

    def successors(self, states: Packed) -> Successors:
        """Return all steps from these states. Nothing is cached."""
        return self._stepper.successors(states)

    def conform(self, records: Iterable[Record]) -> Conformance:
        """Return the answer of `conform` for a whole log. Raises FileError as that does."""
        log = replace(self.header, records=tuple(records))
        return answer(Work(self._program, self._native, self.semantics, self._naming, log, Limits()))

    # Converting a state from its integer

    def unpacked(self, state: int) -> State:
        """Return the state in the interpreter's form: the raw value of each cell."""
        words = self.rows([state])[0].tolist()
        return self.layout.unpack(words)

    def rows(self, states: Iterable[int]) -> Packed:
        """Return the states in the explorer's form: a row of 64-bit words for each."""
        data = b"".join(state.to_bytes(_WORD_BYTES * self.layout.words, "little") for state in states)
        return np.frombuffer(data, "<u8").reshape(-1, self.layout.words)

    # Computing what the caches hold

    def _add_unobserved_steps(self, candidates: Candidates) -> Candidates:
        frontier = candidates
        while frontier := self.after(frontier, self._unobserved) - candidates:
            candidates |= frontier
            _check_size(candidates)
        return candidates

    def _expand(self, state: int) -> _Expansion:
        """Run the compiled spec on one state. Beside the steps, it reports events: faults, violations and witnesses."""
        self._stepper.forget()  # it reports each event only once
        successors = self._stepper.successors(self.rows([state]))
        instances, targets = successors.pick(np.arange(successors.counts[0]))
        events = [self._program.events[noted.event] for noted in self._stepper.noted()]

        has_fault = any(event.kind in (EventKind.RANGE, EventKind.WRITE) for event in events)
        violated_names = {event.name for event in events if event.kind in (EventKind.ALWAYS, EventKind.STEP)}
        violated = [self.properties[name] for name in violated_names if name in self.properties]
        return _Expansion(
            targets=dict(zip(instances.tolist(), state_numbers(targets), strict=True)),
            faulty_instances=frozenset(self._faulty_instances(self.unpacked(state))) if has_fault else frozenset(),
            violated_invariants=frozenset(claim.name for claim in violated if claim.kind is PropertyKind.ALWAYS),
            failing_step_properties=tuple(claim for claim in violated if claim.kind is PropertyKind.STEP),
            witnessed=frozenset(event.name for event in events if event.kind is EventKind.SOMETIMES),
        )

    def _faulty_instances(self, state: State) -> Iterator[int]:
        """The compiled code names only the first step with each fault, so the interpreter tries them all."""
        for number, instance in enumerate(self.semantics.instances):
            if self.semantics.is_enabled(instance, state):
                result = self.semantics.fire(instance, state)
                if isinstance(result, Fault) and result.kind.value not in self._ignored:
                    yield number

    def _violated_by_step(self, claims: Iterable[Property], state: int, target: int) -> list[str]:
        return [
            claim.name
            for claim in claims
            if not self.semantics.evaluate(claim.condition, self.unpacked(state), {}, self.unpacked(target))
        ]

    def _has_values(self, state: int, cells: Mapping[str, Told]) -> bool:
        for cell, value in cells.items():
            # Only the cell's own bits matter, so many states share one entry. A value may be a list, which has no hash.
            key = cell, repr(value), state & self.masks[cell]
            if key not in self._cell_matches:
                self._cell_matches[key] = self._has_value(state, cell, value)
            if not self._cell_matches[key]:
                return False
        return True

    def _has_value(self, state: int, cell: str, value: Told) -> bool:
        self._naming.names_of(Record("observed", state={cell: value}))  # raises for a value of the wrong shape
        return bool(self._state_matcher.showing(self.rows([state]), {cell: value}, "observed")[0])

    def _cell_masks(self, machine: Machine) -> dict[str, int]:
        """A trace shows the variables of a set or a channel as one view, which gets the bits of them all."""
        cells, bits = self.semantics.cells, self.cell_bits
        in_views = {variable.name for view in machine.views for variable in view.variables}
        masks = {machine.show_cell(cell): mask for cell, mask in bits if cell.variable.name not in in_views}
        # A view tells its names only by showing a state, and any state will do.
        any_values = {(cell.variable.name, cell.indices): machine.values(cell.variable.domain)[0] for cell in cells}
        for view in machine.views:
            variables = {variable.name for variable in view.variables}
            view_mask = sum(mask for cell, mask in bits if cell.variable.name in variables)
            masks |= dict.fromkeys(view.show(any_values), view_mask)
        return masks


def _empty_log(machine: Machine, unobserved: Iterable[str]) -> Log:
    """Return a log without records, in which each element has the name that the spec gives it."""
    names = {sort.__name__: {name: name for name in elements.names} for sort, elements in machine.sorts.items()}
    return Log((), tuple(map(Pattern, unobserved)), names)


def least_state(candidates: Candidates) -> int:
    """Return one of the states, the same in every process."""
    return min(state for state, _ in candidates)


def violated_in_all(candidates: Candidates) -> frozenset[str]:
    """Return the properties that every run to ``candidates`` has violated. There must be a candidate."""
    return frozenset.intersection(*(violated for _, violated in candidates))


def state_numbers(states: Packed) -> list[int]:
    """Return each state as one integer. This is the inverse of `Tracker.rows`."""
    data = states.tobytes()
    row_bytes = _WORD_BYTES * states.shape[1]
    return [int.from_bytes(data[start : start + row_bytes], "little") for start in range(0, len(data), row_bytes)]


def _check_size(candidates: Collection[object]) -> None:
    if len(candidates) > _MAX_CANDIDATES:
        raise BudgetSpent(f"the spec may be in more than {_MAX_CANDIDATES:,} states, so the driver must report more")
