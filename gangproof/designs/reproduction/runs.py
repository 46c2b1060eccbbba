"""Continues a counterexample until its effect shows, and replays it on the design that the real scheduler has."""

from collections.abc import Iterator
from typing import Final

from gangproof.analysis.verification.budget import Budget
from gangproof.designs.reproduction.kubernetes import Kubernetes
from gangproof.designs.reproduction.translation import RunTranslation
from gangproof.designs.reproduction.volcano import FairShare, PredicateCache, Reclaim
from gangproof.designs.reproduction.yunikorn import YuniKorn
from gangproof.runtime.arguments import value_text
from gangproof.runtime.owners import owner_of
from gangproof.runtime.signatures import signature_of
from model.difference.declarations import edits_between
from model.explain.scenes import illustrated
from model.language import Machine
from model.results.trace import NamedState, Step, Trace, named_state
from model.semantics import Fault, Instance, Semantics, State

_TRANSLATIONS: Final[dict[str, type[RunTranslation]]] = {
    "yunikorn_design": YuniKorn,
    "yunikorn_current": YuniKorn,
    "volcano": FairShare,
    "volcano_reclaim": Reclaim,
    "predicate_cache": PredicateCache,
    "kubernetes": Kubernetes,
}


class NotExpressible(Exception):
    """Manifests cannot cause the run. The message is a sentence."""

    def __init__(self, message: str, step: int | None = None) -> None:
        super().__init__(message)
        self.step = step


class _Design(Semantics):
    def __init__(self, machine: Machine, ignored: tuple[str, ...] = ()) -> None:
        super().__init__(machine)
        self._ignored = ignored
        self.calls = {self.call(each): each for each in self.instances}

    def after(self, state: State, instance: Instance | None) -> State | None:
        result = self.fire(instance, state) if instance and self.is_enabled(instance, state) else None
        return None if isinstance(result, Fault) else result

    def agrees(self, state: State, other: NamedState) -> bool:
        """Compare the variables that both designs have."""
        own = named_state(self.machine, state).items()
        return all(other.get(cell, value) == value for cell, value in own if cell not in self._ignored)

    def follow(self, trace: Trace) -> Iterator[State]:
        """Yield the states of the run, as far as this design has it."""
        state = next((each for each in self.initial_states() if self.agrees(each, trace.initial)), None)
        if state is None:
            return
        yield state
        for step in trace.steps:
            state = self.after(state, self.calls.get(step.call))
            if state is None or step.fault or not self.agrees(state, step.state):
                return
            yield state


class Designs:
    """The machine that was checked, and the bundled spec behind it with the real scheduler's design."""

    def __init__(self, machine: Machine, budget: Budget) -> None:
        origin = machine.origin
        if origin is None or origin.func.__name__ not in _TRANSLATIONS:
            raise NotExpressible(
                f"The steps of {machine.name} are not mapped to a real scheduler. Those of yunikorn, volcano, "
                "volcano_reclaim, predicate_cache and kubernetes are, also in variations."
            )
        self._translation, self._budget = _TRANSLATIONS[origin.func.__name__], budget
        given = signature_of(origin.func).bind(*origin.args, **origin.keywords)
        given.apply_defaults()
        self._parameters = {**given.arguments, **self._translation.as_shipped(given.arguments)}
        self._checked = _Design(machine)
        self._shipped = _Design(origin.func(**self._parameters), self._translation.bookkeeping)
        changes = [f"{n}={value_text(v)}" for n, v in self._parameters.items() if v != given.arguments[n]]
        self._real = "the bundled spec"
        if changes:
            self._real += f" with {' '.join(changes)}"

    def left_out(self) -> list[str]:
        """Return the actions that a variation has added, removed or changed. No real scheduler has those changes."""
        machine = self._checked.machine
        assert machine.origin is not None
        return [edit.name for edit in edits_between(machine.origin(), machine) if edit.kind == "action"]

    def is_bundled(self, name: str) -> bool:
        """Return whether a property still means what it does in the bundled spec."""
        return all(owner_of(each.at.file).is_ours for each in self._checked.machine.properties if each.name == name)

    def continued(self, trace: Trace, *, with_inputs: bool) -> Trace:
        """Let the system go on until it rests or repeats. ``with_inputs``, work also finishes, and arrives if the
        system has nothing else to do."""
        design, kind = self._checked, self._translation
        if trace.loop_start is not None:
            return trace
        left_out = {*kind.inexpressible, *(() if with_inputs else (*kind.submits, *kind.finishes))}
        offered = [each for each in design.instances if each.action.name not in left_out]
        offered.sort(key=lambda i: (i.action.name in kind.submits, i.action.name not in kind.urgent + kind.finishes))
        *_, state = design.follow(trace)
        steps, seen = list(trace.steps), dict[State, int]()
        while state not in seen:
            self._budget.check()
            seen[state] = len(steps)
            for instance in offered:
                if (after := design.after(state, instance)) not in (None, state):
                    steps.append(design.step(instance, state := after))
                    break
        return Trace(trace.initial, tuple(steps), seen[state])

    def translated(self, trace: Trace, printed: int) -> RunTranslation:
        """Raise NotExpressible at the first step that manifests cannot cause. The user sees ``printed`` steps."""
        shipped, states = self._shipped, list(self._shipped.follow(trace))
        real = f"The real scheduler is like {self._real}"
        if not states:
            raise NotExpressible(f"The initial state needs another design. {real}.", 0)
        for number, step in enumerate(trace.steps, 1):
            subject = f"Step {number}, {step.call}," + (" which continues the run," if number > printed else "")
            if needed := self._translation.inexpressible.get(step.action):
                raise NotExpressible(f"{subject} needs {needed}. Manifests cannot express that.", number)
            if number == len(states):
                raise NotExpressible(f"{subject} needs another design. {real}, which does not do that.", number)
        # A design can also cause a fault by a step that it does not take.
        own = list(self._checked.follow(trace))
        for number in range(len(trace) if trace.loop_start is None else trace.loop_start, len(states)):
            self._budget.check()
            if call := self._withheld(own[number], states[number]):
                text = f"The run needs another design after step {number}. {real}, which can go on with {call}."
                raise NotExpressible(text, number)
        initial, *named = (named_state(shipped.machine, each) for each in states)
        steps = tuple(Step(step.action, step.arguments, state) for step, state in zip(trace.steps, named, strict=True))
        drawn = illustrated(shipped.machine, Trace(initial, steps)).illustration
        if drawn is None or drawn.error:
            raise NotExpressible(f"The run cannot be mapped to a cluster: {drawn and drawn.error}.")
        return self._translation(self._parameters, steps, drawn.scenes)

    def _withheld(self, own: State, real: State) -> str:
        """Return a step of the real design that the checked one lacks, or takes differently."""
        for call, instance in self._shipped.calls.items():
            if (after := self._shipped.after(real, instance)) is not None:
                ours = self._checked.after(own, self._checked.calls.get(call))
                if ours is None or not self._shipped.agrees(after, named_state(self._checked.machine, ours)):
                    return call
        return ""
