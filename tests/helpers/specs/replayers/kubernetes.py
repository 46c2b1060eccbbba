"""Replays the runs of the kubernetes spec on the reference scheduler. The composite replayer builds on this.

The spec takes a cycle pod by pod, with other events in between, but the scheduler decides atomically. So each step of a
cycle is compared with the scheduler's current decision, and applied when the cycle ends. The scheduler runs PreEnqueue
at once, ahead of the spec.
"""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import ClassVar, Protocol, Self

from model.language import Machine
from model.results.trace import NamedState, Value
from model.semantics import State
from specs._support.walking import Call, Divergence, walked
from specs.kubernetes.conformance.binding import Setup
from tests.helpers.specs.replayers.replaying import Excused


class Code(Protocol):
    """A binding's subject."""

    def copy(self) -> Self: ...

    def events(self) -> list[Call]: ...

    def apply(self, event: Call) -> list[Call]: ...

    def observed(self) -> dict[str, Value]: ...


DECIDE: Call = ("decide", ())


class Decision[C: Code]:
    """The lazily computed result of the running cycle: its steps, including its end, and the code afterwards."""

    def __init__(self, before: C) -> None:
        self.before = before

    @cached_property
    def after(self) -> tuple[Sequence[Call], C]:
        made = self.before.copy()
        return made.apply(DECIDE), made


@dataclass(frozen=True)
class Rerun[C: Code]:
    """The code in a state of the spec, with the steps that the spec has taken in the running cycle.

    ``is_late``: an event since the first step would have changed the scheduler's decision.
    """

    decision: Decision[C]
    state: State
    cycle: tuple[Call, ...] = ()
    is_late: bool = False

    @property
    def code(self) -> C:
        """Return the code, before the decision of a running cycle."""
        return self.decision.before


class CycleReplayer[C: Code]:
    """The base of both specs' replayers.

    A cycle is ``steps`` followed by one of ``ends``. ``free`` steps are ties, which can be excused. ``gates`` maps the
    actions that the scheduler takes at once to their cells. ``hidden`` variables show a cycle in progress.
    """

    code: ClassVar[str] = "scheduler"
    excuses: ClassVar[Mapping[str, str]] = {}
    steps: ClassVar[frozenset[str]]
    ends: ClassVar[frozenset[str]]
    free: ClassVar[Mapping[str, str]]
    hidden: ClassVar[frozenset[str]]

    def __init__(self, machine: Machine, code: C, gates: Mapping[str, Call]) -> None:
        self.spec = walked(machine)
        self.first = code
        self.gates = gates

    def start(self) -> Rerun[C]:
        return Rerun(Decision(self.first), self.spec.initial)

    def perform(self, subject: Rerun[C], call: Call, before: NamedState, after: NamedState) -> Rerun[C] | Excused:
        there = replace(subject, state=self.spec.step(subject.state, call))
        if call in self.gates.values() or self.is_done_already(subject, call, before):
            return there
        if call[0] in self.steps or call[0] in self.ends:
            return self._in_cycle(there, subject.state, call)
        if call not in subject.code.events():
            return self.refused(subject, call)
        made = subject.code.copy()
        if made.apply(call)[0] != call:
            raise Divergence(f"the scheduler does not perform {_shown(call)}")
        done = replace(there, decision=Decision(made))
        if there.cycle and done.decision.after[0] != subject.decision.after[0]:
            done = replace(done, is_late=True)
        return Excused("gate_at_once") if self._is_passed(subject, done, after) else done

    def _in_cycle(self, there: Rerun[C], state: State, call: Call) -> Rerun[C] | Excused:
        """Check that ``call`` is the scheduler's next step in this cycle, and that an end is its last."""
        calls, decided = there.decision.after
        cycle = (*there.cycle, call)
        told = self.told(cycle, calls)
        differing = next((i for i, (a, b) in enumerate(zip(told, calls, strict=False)) if a != b), None)
        if differing is None:
            if call[0] not in self.ends:
                return replace(there, cycle=cycle)
            if len(told) == len(calls):
                return Rerun(Decision(decided), there.state)
            differing = len(told)
        instead = calls[differing]
        if there.is_late:
            return Excused("one_instant")
        if call[0] in self.free and instead[0] == call[0] and self.spec.after(state, instead) is not None:
            return Excused(self.free[call[0]])
        raise Divergence(f"the scheduler's next step is {_shown(instead)}")

    def told(self, cycle: tuple[Call, ...], calls: Sequence[Call]) -> tuple[Call, ...]:
        """Return those of the spec's steps that the scheduler reports if it decides on ``calls``."""
        raise NotImplementedError

    def refused(self, subject: Rerun[C], call: Call) -> Excused:
        """Return the excuse for a call that the environment does not allow now, or raise Divergence."""
        raise Divergence("this event is not possible in the scheduler's current state")

    def is_done_already(self, subject: Rerun[C], call: Call, before: NamedState) -> bool:
        """Whether the code performed ``call`` as part of an earlier step."""
        return False

    def _ahead(self, rerun: Rerun[C], shown: NamedState) -> Iterator[str]:
        """Return the cells of roots that the scheduler has enqueued and the spec has not."""
        seen = rerun.code.observed()
        for cell, gate in self.gates.items():
            due = self.spec.after(rerun.state, gate) is not None
            if due and (shown[cell], seen[cell]) == ("OUTSIDE", "ACTIVE"):
                yield cell

    def _is_passed(self, subject: Rerun[C], done: Rerun[C], after: NamedState) -> bool:
        """Whether the two now disagree on a root that only the scheduler had enqueued."""
        before = self.spec.shown(subject.state)
        seen, still = done.code.observed(), set(self._ahead(done, after))
        return any(seen[cell] != after[cell] and cell not in still for cell in self._ahead(subject, before))

    def observed(self, subject: Rerun[C], shown: NamedState) -> Mapping[str, Value]:
        """Return the scheduler's state, except for a cycle in progress and for roots that it enqueued early."""
        ahead = set(self._ahead(subject, shown))
        return {
            cell: value
            for cell, value in subject.code.observed().items()
            if cell not in ahead and not (subject.cycle and cell.partition("[")[0] in self.hidden)
        }


class KubernetesReplayer(CycleReplayer[Setup]):
    """The scheduler does not report a failed preemption, so any steps are accepted for one that ends in failure."""

    excuses: ClassVar[Mapping[str, str]] = {
        "another_node": "the spec allows any node; the scheduler takes the best node, or the first by name",
        "another_victim": "the spec can evict any lower-priority group; the scheduler spares the more important one",
        "older_first": "the spec breaks ties in activeQ arbitrarily; the scheduler pops the oldest group",
        "gate_at_once": "PreEnqueue is a step of the spec; the scheduler queues an eligible group at once",
        "one_instant": "a cycle of the spec can see events that arrive during it; the scheduler's cycle is atomic",
        "alone": "a group's only pod cannot have a mismatched schedulerName",
        "seed_priority": "the documentation lets the pods of a group differ in priority, and sorts them by it",
    }
    steps: ClassVar[frozenset[str]] = frozenset(("place_pod", "fail_pod", "post_filter"))
    ends: ClassVar[frozenset[str]] = frozenset(("decide_success", "decide_unschedulable", "preempt"))
    free: ClassVar[Mapping[str, str]] = {"place_pod": "another_node", "post_filter": "another_victim"}
    hidden: ClassVar[frozenset[str]] = frozenset(("proposed", "todo", "candidate", "snapshot", "memory_snapshot"))

    def __init__(self, machine: Machine) -> None:
        code = Setup(machine)
        super().__init__(machine, code, {f"queue[{g}]": ("pre_enqueue", (g,)) for g in code.groups})

    def told(self, cycle: tuple[Call, ...], calls: Sequence[Call]) -> tuple[Call, ...]:
        """Omit a failed preemption."""
        last = len(calls) - 1
        if calls[last][0] != "decide_unschedulable" or len(cycle) <= last or cycle[last][0] != "post_filter":
            return cycle
        return (*cycle[:last], *(call for call in cycle[-1:] if call[0] in self.ends))

    def refused(self, subject: Rerun[Setup], call: Call) -> Excused:
        """Excuse a call if the scheduler pops another root, or a pod cannot mismatch."""
        name, arguments = call
        if name in ("pop", "reject_invalid"):
            for instead in subject.code.events():
                if instead[0] in ("pop", "reject_invalid") and instead[1] != arguments:
                    tied = self.spec.after(subject.state, instead) is not None
                    due = self.spec.after(subject.state, ("pre_enqueue", instead[1])) is not None
                    if tied or due:
                        return Excused("older_first" if tied else "gate_at_once")
        if name == "create_misfit":
            return Excused("alone" if arguments[1] == "SCHEDULER_NAME" else "seed_priority")
        if name == "victims_leave" and subject.code.is_alone(arguments[0]):
            return Excused("alone")
        return super().refused(subject, call)

    def is_done_already(self, subject: Rerun[Setup], call: Call, before: NamedState) -> bool:
        """A mismatched pod leaves with the rest of its finished group."""
        return call[0] == "replace_misfit" and before[f"done[{call[1][0]}]"] is True

    def observed(self, subject: Rerun[Setup], shown: NamedState) -> Mapping[str, Value]:
        """Omit the mismatch of a finished group."""
        done = {f"misfit[{g}]" for g in subject.code.groups if shown[f"done[{g}]"] is True}
        return {cell: value for cell, value in super().observed(subject, shown).items() if cell not in done}

    def key(self, subject: Rerun[Setup]) -> Hashable:
        """Pods differ only in their nominated nodes. The queue's order matters."""
        return subject.is_late, *subject.code.key()


def _shown(call: Call) -> str:
    return f"{call[0]}({', '.join(call[1])})"
