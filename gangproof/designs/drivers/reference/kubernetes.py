"""Drives kube-scheduler's reference. The spec and the subject each propose events, which the other must allow."""

from collections.abc import Collection
from types import NotImplementedType

from gangproof.designs.drivers.reference.calls import Report, disabled, flat
from model.language import Machine
from model.results.trace import Value
from specs._support.walking import Call
from specs.kubernetes.conformance.binding import INTERNAL, Setup


class KubernetesDriver:
    """The names of the subject's own events begin with ``own_``."""

    parameters = (
        "edition", "groups", "pods", "min_count", "nodes", "capacity", "failures", "misfits", "ranked", "memory",
        "needs",
    )  # fmt: skip

    def __init__(self, machine: Machine) -> None:
        self.subject = Setup(machine)
        actions = {action.name for action in machine.actions}
        self._internal = actions & INTERNAL
        # The subject breaks the ties of activeQ, and does not create every kind of misfit.
        self.inputs = actions - INTERNAL - {"pop", "reject_invalid", "create_misfit"}
        self.unobserved = actions & {"post_filter", "place_pod", "fail_pod"}  # of a preemption that fails

    def events(self) -> list[Report]:
        """Return what the subject may do next. A flush ends all backoffs, as the queue's timer does."""
        events = self.subject.events()
        flushes: list[Report] = [("flush",)] if any(name == "backoff_expires" for name, _ in events) else []
        return [*((f"own_{name}", *arguments) for name, arguments in events), *flushes]

    def urgent(self) -> Collection[str]:
        """Between two cycles, no step of a cycle may be enabled."""
        return () if self.subject.scheduler.running else self._internal

    def perform(self, name: str, *arguments: str) -> list[Report] | NotImplementedType:
        """Apply one event, and return the steps of the spec that follow from it."""
        if name == "flush":
            activated = self.subject.scheduler.advance(0).activated
            return [*(("backoff_expires", group) for group in activated), disabled(["backoff_expires"])]
        event = name.removeprefix("own_"), arguments
        if name == "victims_leave" and self.subject.is_alone(*arguments):
            return NotImplemented  # type: ignore[no-any-return]
        assert event in self.subject.events()
        steps = self._decide(event) if name == "own_decide" else flat(self.subject.apply(event))
        return steps[1:] if name in self.inputs else steps

    def _decide(self, event: Call) -> list[Report]:
        """Also report the state after the first pass, so that no unobserved step can stand in for one of it."""
        before = self.observed()
        calls = self.subject.apply(event)
        first_pass = next(at for at, (action, _) in enumerate(calls) if action not in ("place_pod", "fail_pod"))
        pods = int(before["todo"])
        failed = sum(action == "fail_pod" for action, _ in calls[:first_pass])
        assert first_pass == pods or int(before["counted"]) + pods - failed < self.subject.parameters["min_count"]
        state = {"todo": pods - first_pass, **{f"candidate[{group}]": False for group in self.subject.groups}}
        return [*flat(calls[:first_pass]), state, *flat(calls[first_pass:])]

    def observed(self) -> dict[str, Value]:
        """Return the subject's state."""
        return self.subject.observed()
