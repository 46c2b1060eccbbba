"""Which actions and premises the runs of a proof have reached. A scheduler that starts nothing violates nothing."""

from collections.abc import Collection
from dataclasses import replace
from typing import Final

from model.explore import Exploration, simulate
from model.language import Machine
from model.lowering.lower import Event, EventKind
from model.parameters.smt.solving import Deadline
from model.results.proof import Proof, Unreached

# Enough to finish several gangs, and about as costly as compiling the machine.
_WALKS: Final = 200
_STEPS: Final = 300


class Sightings:
    """Collects the explorations of one spec, at any sizes and values."""

    def __init__(self) -> None:
        self._expected: Final[dict[str, None]] = {}
        self._fired: Final[set[str]] = set()
        self._fired_without_zeros: Final[set[str]] = set()
        self._has_occurred: Final[dict[Event, bool]] = {}
        self._properties: Final[set[str]] = set()
        self._need_a_case: Final[set[str]] = set()
        self._unfinished: Final[list[tuple[Machine, bool]]] = []
        self.has_complete_search = False

    def note(self, machine: Machine, explored: Exploration, *, has_zero: bool = False) -> None:
        """Add an exploration. An action is expected if one of the machines does not excuse it.

        ``has_zero`` says that a size or a capacity was set to 0. A gang without pods can start where no other can.
        """
        coverage = explored.verdict.coverage
        self._expected.update(dict.fromkeys(action.name for action in machine.actions if action.must_fire))
        self.note_fired(coverage.fired, has_zero=has_zero)
        self._properties.update(result.name for result in explored.verdict.properties)
        self._need_a_case.update(claim.name for claim in machine.properties if claim.must_apply)
        self._need_a_case.update(machine.main_marks)
        for event in explored.program.events:
            if event.kind is EventKind.PREMISE and not self._has_occurred.get(event):
                self._has_occurred[event] = explored.has_occurred(event)
        if coverage.complete:
            self.has_complete_search = True
        else:
            self._unfinished.append((machine, has_zero))

    def note_fired(self, actions: Collection[str], *, has_zero: bool = False) -> None:
        """Add the actions that some other run has taken."""
        self._fired.update(actions)
        if not has_zero:
            self._fired_without_zeros.update(actions)

    def walk(self, deadline: Deadline) -> None:
        """Look for the `unseen` actions in random walks, since an unfinished exploration has only short runs."""
        for machine, has_zero in self._unfinished:
            seen = self._fired if has_zero else self._fired_without_zeros
            if any(action.must_fire and action.name not in seen for action in machine.actions):
                deadline.check()
                walked = simulate(machine, walks=_WALKS, steps=_STEPS, time_limit=deadline.left)
                self.note_fired([name for name, count in walked.seen.actions.items() if count], has_zero=has_zero)

    @property
    def unseen(self) -> tuple[str, ...]:
        """The expected actions that no run has taken."""
        return tuple(name for name in self._expected if name not in self._fired)

    def added_to(self, proof: Proof, dead: Collection[str]) -> Proof:
        """Return ``proof`` with what was not reached. The ``dead`` actions are proved never to fire."""
        without_case = self._without_case([result.name for result in proof.properties])
        only_with_zeros = self._fired - self._fired_without_zeros
        unreached = Unreached(
            never_fired=tuple(dead),
            not_seen_to_fire=self.unseen,
            without_case=without_case,
            fired_only_with_zeros=tuple(name for name in self._expected if name in only_with_zeros),
        )
        return replace(proof, unreached=unreached)

    def _without_case(self, proved: Collection[str]) -> tuple[str, ...]:
        if not self.has_complete_search:
            return ()
        names = dict.fromkeys(event.name for event, has_occurred in self._has_occurred.items() if not has_occurred)
        are_most = 2 * len(names) > len(self._properties)
        return tuple(name for name in names if are_most or (name in proved and name in self._need_a_case))
