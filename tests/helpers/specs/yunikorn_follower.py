"""Follows the reference scheduler in the yunikorn spec, step by step."""

from collections.abc import Iterator

from model.language import Machine
from model.semantics import State
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import Event, EventName, Record
from specs._support.walking import Call, SpecWalk
from specs.yunikorn import design as spec
from specs.yunikorn.conformance.binding import calls, observed
from specs.yunikorn.parameters import Timers


class Follower(SpecWalk):
    """Follows a core in the spec.

    ``state`` is the spec's raw state, and ``unseen`` counts each application's real asks that only the core has.
    Followers of one machine share a cache.
    """

    code = "core"

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self.unseen = dict.fromkeys(machine.sorts[spec.App].names, 0)
        self._timers = Timers(machine.parameters["timers"])

    def fork(self) -> Follower:
        """Return an independent copy."""
        other = Follower(self.machine)
        other.state, other.unseen = self.state, dict(self.unseen)
        return other

    def ways(self, state: State) -> Iterator[tuple[Call, State]]:
        """Return each enabled action with its successor. Raise Divergence at a faulty step."""
        for call in self.walked.instances:
            if self.walked.after(state, call) is not None:
                yield call, self.after(state, call)

    def after(self, state: State, call: Call) -> State:
        """Return the state after ``call``. Raise Divergence if it is disabled or faulty."""
        return self.walked.step(state, call)

    def may_happen(self, core: Core, event: Event) -> bool:
        """Whether the spec models ``event``.

        It submits in order. Its shim requests a real pod only for an existing placeholder, or late a limited number of
        times.
        """
        match event.name:
            case EventName.SUBMIT | EventName.ASK_PLACEHOLDERS:
                mine = [a.name for a in core.cluster.applications]
                earlier = mine[: mine.index(event.application)]
                return all(self.shown()[f"state[{b}]"] != spec.AppState.NEW.name for b in earlier)
            case EventName.ASK_REAL:
                return self._has_free_placeholder(core, event.application) or self.is_enabled(
                    ("ask_late", (event.application,))
                )
            case EventName.PLACEHOLDER_TIMEOUT:
                return self._timers is not Timers.OFF
        return True

    def follow(self, core: Core, record: Record) -> list[Call]:
        """Take and return the steps of the core's last ``record``. Raise Divergence on any difference."""
        name = record.event.application
        taken = calls(record)
        if record.event.name is EventName.ASK_REAL and self._has_free_placeholder(core, name):
            self.unseen[name] += 1
            taken = []
        elif record.event.name is EventName.START_REPLACEMENT:
            # Asks are interchangeable, so the spec takes an unseen one if there is any.
            if self.unseen[name]:
                self.unseen[name] -= 1
            else:
                taken = [("replace_pending", arguments) for _, arguments in taken]
        self.take(record, taken)
        self._compare(core, record)
        return taken

    def _compare(self, core: Core, record: Record) -> None:
        expected = dict(self.shown())
        for name, unseen in self.unseen.items():
            if unseen:
                expected[f"real_asks[{name}]"] = int(expected[f"real_asks[{name}]"]) + unseen
                if expected[f"state[{name}]"] == spec.AppState.WAITING.name:
                    expected[f"state[{name}]"] = spec.AppState.RUNNING.name
        self.compare(record, observed(core), expected)

    def _has_free_placeholder(self, core: Core, name: str) -> bool:
        """Whether a placeholder is left for another real ask, after the unseen ones."""
        unmarked = sum(not p.marked for p in core.applications[name].placeholders.values())
        return unmarked > self.unseen[name]
